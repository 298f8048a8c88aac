//! Every string either round-trips through a running systemd, or quoting it is an error.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::process::Command;

use rancher_gen::quote;

use crate::support::examples::top;
use crate::support::fixtures::quoting::{between_nuls, holds_nul, quoted, same};
use crate::support::tools::run;

#[test]
fn systemd_words_read_back_with_a_running_systemd() {
    let (texts, quoted) = quoted(quote::systemd_word, holds_nul);
    let folder = tempfile::tempdir().unwrap();
    let (dump, out) = (folder.path().join("dump"), folder.path().join("out"));
    fs::write(&dump, format!("#!/bin/sh\nprintf '%s\\0' \"$@\" >>{}\n", out.display())).unwrap();
    fs::set_permissions(&dump, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let mut unit = "[Unit]\nDefaultDependencies=no\nSuccessAction=exit-force\nFailureAction=exit-force\n[Service]\nType=oneshot\n".to_owned();
    for words in quoted.chunks(20) {
        let _ = writeln!(unit, "ExecStart={} {}", dump.display(), words.join(" "));
    }
    fs::write(folder.path().join("words.service"), unit).unwrap();
    run(Command::new(top().join("tests/support/pid1")).arg(folder.path()).arg("words.service"));
    same(&texts, &between_nuls(&fs::read_to_string(out).unwrap()));
}

#[test]
fn plain_values_of_units_read_back_with_systemd() {
    let cannot = |text: &str| {
        text.chars().any(|c| c.is_control() || matches!(c, '\u{FDD0}'..='\u{FDEF}' | '\u{FFFE}' | '\u{FFFF}'))
            || text.starts_with(' ')
            || text.ends_with([' ', '\\'])
    };
    let (texts, quoted) = quoted(quote::systemd_value, cannot);
    let folder = tempfile::tempdir().unwrap();
    fs::set_permissions(folder.path(), std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let wanted: Vec<String> = (0..quoted.len()).map(|number| format!("v{number}.target")).collect();
    let unit = |description: &str, rest: &str| {
        format!("[Unit]\nDefaultDependencies=no\nDescription={description}\n{rest}")
    };
    for (name, value) in wanted.iter().zip(&quoted) {
        fs::write(folder.path().join(name), unit(value, "")).unwrap();
    }
    fs::write(folder.path().join("all.target"), unit("all", &format!("Wants={}\n", wanted.join(" "))))
        .unwrap();
    // `systemd --test` dumps the units without starting them. It refuses to run as root.
    let mut command = Command::new("setpriv");
    command.args(["--reuid=65534", "--regid=65534", "--clear-groups", "/lib/systemd/systemd"]);
    command.args(["--test", "--system", "--unit=all.target"]).env("SYSTEMD_UNIT_PATH", folder.path());
    let unit_dump = run(command.env("HOME", "/nonexistent"));
    let mut read = BTreeMap::new();
    let mut lines = unit_dump.lines();
    while let Some(line) = lines.next() {
        let Some(name) = line.trim_start().strip_prefix("-> Unit ").and_then(|rest| rest.strip_suffix(':'))
        else {
            continue;
        };
        read.insert(name.to_owned(), lines.next().unwrap().split_once("Description: ").unwrap().1.to_owned());
    }
    for (name, text) in wanted.iter().zip(&texts) {
        // An empty description is the unit's name.
        assert_eq!(read[name], if text.is_empty() { name.clone() } else { text.clone() });
    }
}
