//! Unattended loads. They need no disk, and the guard repeats a failed load.

use std::fs;

use crate::support::edit::Edit as _;
use crate::support::lab::{Lab, script, with_peers};
use crate::support::netns::BackEnd;
use crate::support::tools::run;

fn assert_closed(lab: &Lab) {
    lab.dropped(|timeout| lab.stranger.ask_tcp("172.22.1.210:9100", timeout));
}

/// Runs `firewall.sh` while `ip6tables-restore` runs this shell command instead of its work.
fn fail(lab: &Lab, action: &str, fault: &str) {
    let shims = lab.folder().join("back-end");
    let (tool, aside) = (shims.join("ip6tables-restore"), shims.join("aside"));
    fs::rename(&tool, &aside).unwrap();
    script(
        &shims,
        "ip6tables-restore",
        &format!("#!/bin/bash\n[ \"$1\" != --help ] || exec echo --wait\n{fault}\n"),
    );
    assert!(!lab.firewall(&[action]).status.success(), "{action}");
    fs::rename(aside, tool).unwrap();
}

#[test]
fn the_rules_load_on_a_disk_that_cannot_be_written() {
    let lab = Lab::new(BackEnd::Nft);
    lab.render(&with_peers(12));
    for accident in [
        "firewall load; ! cat /dev/zero >/var/lib/log",
        "firewall load; mount -o remount,ro /var/lib",
        // `stop` removes the folder with the lock.
        "firewall stop; mount -o remount,ro /var/lib",
    ] {
        let steps = format!(
            r#"firewall() {{ bash "$0" "$@"; }}
            flush() {{ iptables -t mangle -F; ip6tables -t mangle -F; }}
            mount -t tmpfs tmpfs /run
            mount -t tmpfs -o size=256k tmpfs /var/lib
            {accident}
            flush; rm -rf /run/rancher-gen-firewall
            firewall boot; firewall status; firewall start
            if firewall load --way-back 60; then exit 1; fi
            flush; firewall repair; firewall status
            firewall allow 192.0.2.7; firewall start
            firewall status | grep '192.0.2.7 is allowed'"#
        );
        let mut shell = lab.on_node("unshare");
        shell.env_remove("RANCHER_GEN_STATE");
        run(shell.args(["-m", "bash", "-ec", &steps]).arg(lab.rendered("firewall.sh")));
        assert_closed(&lab);
    }
}

#[test]
fn the_guard_repeats_a_failed_load_unless_the_firewall_was_stopped() {
    let lab = Lab::new(BackEnd::Nft);
    for fault in ["exit 1", "kill -9 $PPID"] {
        fail(&lab, "boot", fault);
        fail(&lab, "repair", "exit 1");
        assert!(lab.done(&["repair"]).contains("an earlier load had failed"));
        assert_closed(&lab);
        assert!(lab.state().join("repaired").exists());
        assert_eq!(lab.done(&["repair"]), "");
        lab.done(&["stop"]);
    }

    fail(&lab, "boot", "exit 1");
    lab.done(&["stop"]);
    lab.refused(&["way-back"]);
    assert_eq!(lab.done(&["repair"]), "");
    assert!(!lab.loaded().contains("RANCHER-GEN"));
    lab.done(&["boot"]);
    assert_closed(&lab);
}

#[test]
fn the_guard_finishes_a_failed_rollback_and_never_loads_unconfirmed_rules() {
    let lab = Lab::new(BackEnd::Nft);
    lab.done(&["load"]);
    let confirmed = lab.loaded();
    lab.render(&with_peers(12).edited("fd00:113::/64", "fd00:114::/64"));
    lab.done(&["load", "--way-back", "600"]);
    fail(&lab, "way-back", "exit 1");
    assert_ne!(lab.loaded(), confirmed);
    lab.done(&["repair"]);
    assert_eq!(lab.loaded(), confirmed);
}
