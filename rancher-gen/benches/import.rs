//! Times `rancher-gen import` for compose files up to its limit of 10 MiB. An error in the last line ends it after the reading.

#![allow(clippy::unwrap_used, clippy::print_stdout, missing_docs)]

use std::fmt::Write as _;
use std::process::{Command, Stdio};
use std::time::Instant;

/// Returns a project of about `bytes` bytes, whose services have `variables` variables each.
fn project(bytes: usize, variables: usize) -> (String, usize) {
    let (mut text, mut count) = ("name: bench\nservices:\n".to_owned(), 0);
    while text.len() < bytes {
        writeln!(
            text,
            "  s{count}:\n    image: example.com/s{count}:${{TAG:-1.0}}\n    restart: always\n    \
             ports: ['{}:80']\n    volumes: ['./s{count}:/data']\n    environment:\n      \
             DB_PASSWORD: secret-of-s{count}",
            1024 + count
        )
        .unwrap();
        for at in 0..variables {
            writeln!(text, "      SETTING_{at}: ${{SETTING_{at}:-the value of setting {at}}}").unwrap();
        }
        count += 1;
    }
    (text, count)
}

fn main() {
    let folder = tempfile::tempdir().unwrap();
    let seconds = |text: &str, code: i32| {
        std::fs::write(folder.path().join("compose.yaml"), text).unwrap();
        let mut import = Command::new(env!("CARGO_BIN_EXE_rancher-gen"));
        import.args(["import", "--out", "-"]).current_dir(folder.path()).stdout(Stdio::null());
        let start = Instant::now();
        let output = import.output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{}", String::from_utf8_lossy(&output.stderr));
        start.elapsed().as_secs_f64()
    };
    println!("| input | services | reading | whole import |\n| ---: | ---: | ---: | ---: |");
    for (megabytes, variables) in [(1, 200), (10, 200), (1, 20), (10, 20)] {
        let (text, services) = project(megabytes * 1_000_000, variables);
        let reading = seconds(&format!("{text}  last: {{image: '${{MISSING:?}}'}}\n"), 3);
        println!("| {megabytes} MB | {services} | {reading:.1} s | {:.1} s |", seconds(&text, 0));
    }
}
