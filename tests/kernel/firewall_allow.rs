//! `firewall.sh allow`, with real connections.

use std::fs;

use crate::support::lab::Lab;
use crate::support::netns::{BACK_ENDS, BackEnd, answered};

/// Ssh in both families, and a published port.
const CLOSED_PORTS: [&str; 3] = ["172.22.1.210:22", "[fd00:22::210]:22", "172.22.1.210:2181"];

#[track_caller]
fn assert_allowed(lab: &Lab) {
    for port in CLOSED_PORTS {
        answered(|timeout| lab.stranger.ask_tcp(port, timeout));
    }
    assert_eq!(lab.done(&["repair"]), "");
}

#[track_caller]
fn assert_blocked(lab: &Lab) {
    for port in CLOSED_PORTS {
        lab.dropped(|timeout| lab.stranger.ask_tcp(port, timeout));
    }
}

#[test]
fn an_address_is_allowed_until_new_rules_are_confirmed() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.done(&["load"]);
        let deployed = lab.loaded();
        // The operator's first attempt must not become a part of the guarded rules.
        lab.restore("*mangle\n-I RANCHER-GEN -j RETURN\nCOMMIT\n");
        for address in ["172.22.1.99", "fd00:22::99", "FD00:22:0::99"] {
            lab.done(&["allow", address]);
        }
        assert_allowed(&lab);
        lab.dropped(|timeout| lab.far.ask_tcp("172.22.1.210:9100", timeout));
        assert_eq!(
            String::from_utf8(lab.firewall(&["status"]).stdout).unwrap(),
            "IPv4: loaded\n172.22.1.99 is allowed until the next deployment\n\
             IPv6: loaded\nfd00:22::99 is allowed until the next deployment\n"
        );

        let with_exception = lab.loaded();
        lab.restore("*mangle\n-F\nCOMMIT\n");
        lab.done(&["repair"]);
        assert_eq!(lab.loaded(), with_exception);
        lab.restore("*mangle\n-F\nCOMMIT\n");
        fs::remove_dir_all(lab.state().join("loaded")).unwrap();
        lab.done(&["boot"]);
        assert_eq!(lab.loaded(), with_exception);

        // A deployment that would lock the operator out.
        lab.done(&["open"]);
        assert_allowed(&lab);
        lab.done(&["load", "--way-back", "600"]);
        lab.done(&["start"]);
        assert!(lab.refused(&["allow", "172.22.1.99"]).contains("firewall.sh way-back"));
        assert_blocked(&lab);
        lab.done(&["way-back"]);
        assert_allowed(&lab);

        lab.done(&["load", "--way-back", "600"]);
        lab.done(&["confirm"]);
        lab.done(&["boot"]);
        assert_eq!(lab.loaded(), deployed);
    }
}

#[test]
fn only_a_single_address_is_allowed_and_a_stopped_firewall_stays_off() {
    let lab = Lab::new(BackEnd::Nft);
    for text in [
        "",
        "0.0.0.0/0",
        "::/0",
        "10.1",
        "010.0.0.1",
        "10.0.0.256",
        "localhost",
        ":::",
        "../x",
        "10.0.0.1,10.0.0.2",
    ] {
        assert_eq!(lab.firewall(&["allow", text]).status.code(), Some(2), "{text}");
    }
    assert_eq!(lab.firewall(&["allow"]).status.code(), Some(2));
    assert_eq!(lab.firewall(&["allow", "10.0.0.1", "22"]).status.code(), Some(2));

    assert!(lab.done(&["allow", "172.22.1.99"]).contains("no firewall is loaded"));
    lab.done(&["repair"]);
    assert!(!lab.loaded().contains("RANCHER-GEN"));
    lab.done(&["start"]);
    assert_eq!(lab.loaded().matches("until the next deployment").count(), 1);
}
