//! Times `rancher-gen import` for compose files up to its limit of 10 MiB.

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
    println!("| input | services | time |\n| ---: | ---: | ---: |");
    for (megabytes, variables) in [(1, 200), (5, 200), (10, 200), (1, 20), (5, 20), (10, 20)] {
        let (text, services) = project(megabytes * 1_000_000, variables);
        std::fs::write(folder.path().join("compose.yaml"), text).unwrap();
        let mut import = Command::new(env!("CARGO_BIN_EXE_rancher-gen"));
        import.args(["import", "--out", "-"]).current_dir(folder.path()).stdout(Stdio::null());
        let start = Instant::now();
        let output = import.output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        println!("| {megabytes} MB | {services} | {:.2} s |", start.elapsed().as_secs_f64());
    }
}
