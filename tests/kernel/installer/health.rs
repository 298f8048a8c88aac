//! `install.sh --health`, and the wait for health in an installation.

use std::fs;

use super::{WEB, shop};
use crate::support::edit::Edit as _;
use crate::support::machine::{Machine, rendered};

#[test]
fn an_unhealthy_container_is_reported_with_its_reason_and_the_next_step() {
    let machine = Machine::new();
    let text = shop(WEB);
    let node = rendered(&text, &["compose", "systemd", "install"], None, &machine.out());
    let conf = fs::read_to_string(node.join("node.conf")).unwrap();
    assert!(conf.contains("\nPATIENCE=60\n"), "{conf}");
    fs::write(node.join("node.conf"), conf.edited("PATIENCE=60", "PATIENCE=1")).unwrap();
    for (state, reason) in [
        (
            "true|true|137|always|2020-01-01T00:00:00Z|false|",
            "exit code 137, and Docker starts it again and again",
        ),
        ("false|false|0|always|2020-01-01T00:00:00Z|false|", "it ended with exit code 0"),
        ("false|false|1|no|2020-01-01T00:00:00Z|true|", "because the host or its limit had no more memory"),
        (
            "false|false|128|no|2020-01-01T00:00:00Z|false|port 80 is in use",
            "exit code 128: port 80 is in use",
        ),
    ] {
        machine
            .docker(&format!("*State.Running*Policy*) state '{state}' ;;\nlogs*) echo 'no such table' ;;\n"));
        let told = machine.refused(&node, &[]);
        for words in ["not healthy: web: ", reason, "\n    no such table\n", "run this again: "] {
            assert!(told.contains(words), "{words}\n{told}");
        }
    }
    machine.docker("");
    machine.done(&node, &[]);
    // A task that is done, and the version before this one.
    machine
        .docker("*State.Running*Policy*) state 'false|false|0|on-failure|2020-01-01T00:00:00Z|false|' ;;\n");
    machine.done(&node, &[]);
    machine.docker("*State.Running*Policy*) echo 'Error: No such container: web' >&2; exit 1 ;;\n");
    let told = machine.refused(&node, &[]);
    assert!(told.contains("web: it was not created"), "{told}");
    assert!(told.contains("/var/lib/rancher-gen/folder/install.sh"), "{told}");
}

#[test]
fn health_is_about_the_installed_containers_and_changes_nothing() {
    let machine = Machine::new();
    let text = shop(WEB);
    let old = rendered(&text, &[], None, &machine.out());
    let new = rendered(&text.edited("web: ", "site: "), &[], None, &machine.path("new"));
    let health = || {
        let output = machine.install(&new, &["--health"]);
        (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap())
    };
    assert_eq!(health().0, 3);
    machine.done(&old, &[]);
    assert_eq!(health().0, 3, "only the firewall is there");
    machine.done(&old, &["--confirm"]);
    machine.log();
    let before = machine.state();
    assert_eq!(health().0, 0);
    machine.docker("*State.Running*Policy*) state 'false|false|7|always|2020-01-01T00:00:00Z|false|' ;;\n");
    assert_eq!(health(), (1, "not healthy: web: it ended with exit code 7\n".to_owned()));
    machine.docker("*) exit 1 ;;\n");
    assert_eq!(health(), (1, "not healthy: web: Docker does not answer\n".to_owned()));
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.log(), Vec::<String>::new());
}
