//! The decisions of the program beside Patroni, without a server.

use std::fs;
use std::process::Command;

use crate::support::examples::top;
use crate::support::tools::run;

const SETUP: &str = "examples/rendered/three-servers/nodes/s1/processes/db-setup/files/etc/patroni/setup.py";
const SETTINGS: &str =
    "examples/rendered/three-servers/nodes/s1/processes/db/files/etc/patroni/member/settings.json";

#[test]
fn the_tables_of_its_decisions_hold() {
    let folder = tempfile::tempdir().unwrap();
    for entry in fs::read_dir(top().join("templates/postgres/member")).unwrap().map(Result::unwrap) {
        fs::copy(entry.path(), folder.path().join(entry.file_name())).unwrap();
    }
    fs::copy(top().join(SETTINGS), folder.path().join("settings.json")).unwrap();
    fs::copy(top().join(SETUP), folder.path().join("setup.py")).unwrap();
    run(Command::new("/usr/bin/python3")
        .arg(top().join("tests/data/postgres/test_member.py"))
        .env("PYTHONPATH", folder.path()));
}
