//! Fails the questions of `mesh.sh` to `ip`, `wg` and systemd. The device is a veth, and `wg` is a stub.

use std::fs;
use std::os::unix::fs::symlink;

use super::{INSTALLER, OUTPUTS, Outcome, perform};
use crate::support::cli::assert_says;
use crate::support::examples::top;
use crate::support::lab::script;
use crate::support::machine::{Machine, rendered};
use crate::support::tools::program;

const CLUSTER: &str = "
name: club
mesh: wireguard
nodes: {app: {os: debian-12, engine: docker-1.12.6, hosts: {mgmt-host-1: 172.22.1.210, friend: 172.22.2.210}}}
services:
  web: {image: 'app:1'}
";

const MESH: &str = "bash /var/lib/rancher-gen/mesh/mesh.sh";
const JOIN: &str = "bash ${NEW%/*}/mesh/mesh.sh join </var/lib/members";
/// `silent` asks nothing during the first seconds of a tunnel.
const AGE_TUNNEL: &str = "touch -d '1 hour ago' /var/lib/rancher-gen/mesh/members";

/// It runs the unit of the mesh, and leaves the other units to the stub of [`Machine`].
const SYSTEMCTL: &str = r#"#!/bin/bash
unit=rancher-gen-mesh@wireguard.service
case $* in
"restart $unit") bash /var/lib/rancher-gen/mesh/mesh.sh start && other-systemctl start "$unit" ;;
"is-active $unit") other-systemctl "$@" && echo active ;;
*) exec other-systemctl "$@" ;;
esac
"#;

/// Returns an installed node whose tunnel is intact.
fn joined_node() -> Machine {
    let machine = Machine::new();
    let (bin, stubs) = (machine.path("bin"), top().join("tests/data/installer"));
    fs::rename(bin.join("systemctl"), bin.join("other-systemctl")).unwrap();
    script(&bin, "reliable-systemctl", SYSTEMCTL);
    script(&bin, "wireguard-go", "#!/bin/bash\nip link add \"$1\" type veth peer name far-end\n");
    symlink(program("ip").get_program(), bin.join("reliable-ip")).unwrap();
    fs::copy(stubs.join("wg"), bin.join("reliable-wg")).unwrap();
    for name in ["systemctl", "ip", "wg"] {
        fs::copy(stubs.join("unreliable"), bin.join(name)).unwrap();
    }
    rendered(CLUSTER, &OUTPUTS, None, &machine.out());
    let friend = format!("friend 10.213.0.2 172.22.2.210:51820 {:043}=", 2);
    let setup = format!(
        "set -e; {{ bash ${{NEW%/*}}/mesh/mesh.sh key; echo {friend}; }} >/var/lib/members
        {JOIN}; {MESH} await; bash $NEW; {AGE_TUNNEL}"
    );
    let outcome = perform(&machine, &setup, 0);
    assert!(outcome.succeeds, "{}", outcome.output);
    machine
}

/// Runs an action, and appends its exit code to its output.
fn run_action(machine: &Machine, action: &str, failing: usize) -> Outcome {
    perform(machine, &format!("{action} 2>&1; echo exit $?"), failing)
}

#[test]
fn a_failed_question_is_no_answer_and_changes_nothing() {
    let machine = joined_node();
    for (action, usual_output) in [
        (format!("{MESH} fault"), "exit 1\n"),
        (format!("{MESH} silent"), "exit 0\n"),
        (format!("{MESH} is-current"), "exit 0\n"),
        (format!("{MESH} start"), "exit 0\n"),
        (JOIN.to_owned(), "exit 0\n"),
    ] {
        assert_eq!(run_action(&machine, &action, 0).output, usual_output, "{action}");
        let questions = fs::read_to_string(machine.path("logs/questions")).unwrap();
        assert!(!questions.is_empty(), "{action} asks nothing");
        let before = perform(&machine, &format!("{MESH} await; {AGE_TUNNEL}"), 0).files;
        for (position, question) in questions.lines().enumerate() {
            let outcome = run_action(&machine, &action, position + 1);
            let context = format!("{action}\nafter `{question}`:\n{}\n{}", outcome.output, outcome.changes);
            assert!(outcome.output.starts_with("mesh.sh: "), "{context}");
            assert!(outcome.output.ends_with("\nexit 3\n"), "{context}");
            // `start` sets the route against clear text before it asks anything.
            let mut changes = outcome.changes.lines();
            assert!(changes.all(|change| change.starts_with("ip route replace unreachable")), "{context}");
            assert!(outcome.files == before, "{context}");
        }
    }
}

#[test]
fn a_wait_for_handshakes_asks_again() {
    let machine = joined_node();
    assert_eq!(run_action(&machine, &format!("{MESH} await"), 2).output, "exit 0\n");
    let questions = fs::read_to_string(machine.path("logs/questions")).unwrap();
    assert_eq!(questions.matches("latest-handshakes").count(), 2);
}

#[test]
fn the_reason_reaches_the_user_and_nothing_is_repaired() {
    let machine = joined_node();
    script(&machine.path("bin"), "reliable-wg", "#!/bin/bash\necho 'Protocol error' >&2; exit 1\n");
    let reason = "`wg show rgen-mesh listen-port` has failed, so the state of the mesh is unknown";

    let status = perform(&machine, &format!("bash {INSTALLER} --status --result"), 0);
    assert!(status.succeeds, "{}", status.output);
    assert_says(&status.output, &format!("the WireGuard tunnel cannot be checked. {reason}: Protocol error"));

    // An alert quotes no program.
    let alerts = perform(&machine, &format!("bash {INSTALLER} --problems"), 0).output;
    assert_says(&alerts, &format!("{reason}. To see the tunnel"));
    assert!(alerts.contains("undecided\ttunnel\tfriend"), "{alerts}");

    for action in ["bash $NEW --inspect --result", "bash /etc/rancher-gen/guard.sh round"] {
        let outcome = perform(&machine, action, 0);
        assert_says(&outcome.output, &format!("{reason}: Protocol error"));
        assert!(!outcome.succeeds && !outcome.output.contains("joins-mesh"), "{}", outcome.output);
        assert_eq!(outcome.changes, "", "{action}");
    }
}

#[test]
fn a_tunnel_that_hangs_is_down_and_is_restarted() {
    let machine = joined_node();
    // This is the exit code of `timeout`.
    script(&machine.path("bin"), "reliable-wg", "#!/bin/bash\nexit 124\n");
    assert_says(&perform(&machine, &format!("bash {INSTALLER} --status --result"), 0).output, "is down");
    assert_says(&perform(&machine, "bash $NEW --inspect --result", 0).output, "joins-mesh");
    assert_says(&perform(&machine, "bash /etc/rancher-gen/guard.sh round", 0).changes, "systemctl restart");
}

#[test]
fn a_missing_device_is_an_answer_and_is_repaired() {
    let machine = joined_node();
    machine.lab.node.ip("link delete rgen-mesh");
    assert_says(&perform(&machine, &format!("bash {INSTALLER} --problems"), 0).output, "tunnel is down");
    assert_says(&perform(&machine, "bash $NEW --inspect --result", 0).output, "\"joins-mesh\":true");
    assert_says(&perform(&machine, "bash /etc/rancher-gen/guard.sh round", 0).output, "is restored");
    assert!(perform(&machine, &format!("{MESH} is-current"), 0).succeeds);
}
