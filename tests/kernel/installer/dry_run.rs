//! `install.sh --dry-run`.

use std::fs;

use super::shop;
use crate::support::examples::HARDENED;
use crate::support::machine::{Machine, rendered, snapshot};

#[test]
fn a_dry_run_lists_all_steps_and_changes_nothing() {
    let machine = Machine::new().with_secret();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let before = machine.state();
    let loaded = machine.lab.loaded();
    let told = machine.done(&node, &["--dry-run"]);
    for words in [
        "put /etc/rancher-gen/compose.yaml",
        "load --way-back 120",
        "systemctl enable rancher-gen-managed.target",
        "systemctl start rancher-gen-managed.target",
    ] {
        assert!(told.contains(words), "{words}\n{told}");
    }
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.lab.loaded(), loaded);
    assert_eq!(machine.log(), Vec::<String>::new());

    machine.done(&node, &["--no-way-back"]);
    machine.log();
    let (before, loaded) = (machine.state(), machine.lab.loaded());
    assert!(
        machine.done(&node, &["--uninstall", "--dry-run"]).contains("remove /etc/rancher-gen/compose.yaml")
    );
    assert!(
        machine.done(&node, &["--mode", "static", "--dry-run"]).contains("enable rancher-gen-static.target")
    );
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.lab.loaded(), loaded);
    assert_eq!(machine.log(), Vec::<String>::new());
}

#[test]
fn no_action_changes_anything_in_a_dry_run() {
    let machine = Machine::new();
    let services = "db: {image: 'db:1', placement: mgmt-host-1, volumes: '/var/lib/db:/data'},
        backup: {image: 'db:1', placement: mgmt-host-1, schedule: '@daily'}";
    let node = rendered(&shop(services), &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let changed = format!(
        "{}, once: {{image: 'db:2', placement: mgmt-host-1, job: true}},
        site: {{image: 'db:2', placement: mgmt-host-1, listen: 80, health: /, update: start-first}}",
        services.replace(":1", ":2")
    );
    let node = rendered(&shop(&changed), &[], None, &machine.out());
    for (path, text) in [
        ("var-lib/db/rows", "1"),
        ("var-lib/rancher-gen/left", "old\t/var/lib/old"),
        ("var-lib/rancher-gen/images", "db:0"),
        ("var-lib/rancher-gen/stand-ins/site/settings", "drain 1"),
        ("var-lib/rancher-gen/stopped-for-move", ""),
        ("var-lib/rancher-gen/paused-for-move", "backup"),
        ("var-lib/rancher-gen/taken-over", "container\x1fid\x1fold\x1falways\x1ftrue"),
        ("var-lib/rancher-gen/firewall/unconfirmed", ""),
        ("run/rancher-gen-deployment", "me\n0\n/run/none"),
        ("run/rancher-gen-drained/10.0.0.1", "me\n1\nweb/a"),
        ("records", "cluster {}\nhistory {}\ninstalled\ncomplete\nimages db:2"),
    ] {
        fs::create_dir_all(machine.path(path).parent().unwrap()).unwrap();
        fs::write(machine.path(path), format!("{text}\n")).unwrap();
    }
    let actions = "--no-way-back, --confirm, --restart, --pull, --open, --health, --data, --job once, --run backup, --uninstall, \
        --maintain due, --hand-back --force, --kubernetes stop, --fetch a, --status, --inspect, --lock, --unlock, --send /var/lib/db, --resume, \
        --receive /var/lib/db, --checksum /var/lib/db, --received db /var/lib/new, --moved db /var/lib/db, \
        --drain 10.0.0.1 0, --undrain 10.0.0.1 0, --record, --revert, --acme order, --stand-in site, \
        --problems, --test-alert, --backup stop, --layers, --save a, --load a b, --await-servers once, --one-off db, \
        --compose-file db, --mesh leave, --members export-key, --database lead, --logins restrict, --passwords change, \
        --visit 127.0.0.1, --take-lock, --add-gates, --remove-gates, --records, --beside start,serve site, --follow 10.0.0.1:1:2, \
        --restore-files db, --erase-secrets A";
    for line in
        include_str!("../../../templates/node/actions.txt").lines().filter(|line| line.starts_with("--"))
    {
        let option = line.split(' ').next().unwrap();
        assert!(actions.contains(option), "add {option} to this test");
    }
    machine.log();
    let state = || {
        ["etc/rancher-gen", "etc/systemd", "var-lib", "run", "rendered"]
            .map(|own| snapshot(&machine.path(own)))
    };
    let (before, loaded) = (state(), machine.lab.loaded());
    for action in actions.split(", ") {
        let mut command = machine.command("bash");
        command.arg(node.join("install.sh")).args(["--dry-run", "--holder", "me"]).args(action.split(' '));
        let output = command.stdin(fs::File::open(machine.path("records")).unwrap()).output().unwrap();
        let refuses = [
            "--restart",
            "--kubernetes stop",
            "--fetch a",
            "--save a",
            "--test-alert",
            "--maintain due",
            "--one-off db",
            "--members export-key",
            "--database lead",
            "--logins restrict",
            "--passwords change",
            "--erase-secrets A",
        ]
        .contains(&action);
        // The gates have no dry run, so that is a mistake in the options.
        let expected = if action.ends_with("-gates") { 2 } else { refuses.into() };
        assert_eq!(output.status.code(), Some(expected), "{action}: {output:?}");
        let mut calls = machine.log();
        calls.retain(|line| !line.starts_with("show ") && !line.starts_with("is-active "));
        assert!(calls.is_empty() && state() == before, "{action}: {calls:?}");
    }
    assert_eq!(machine.lab.loaded(), loaded);
}
