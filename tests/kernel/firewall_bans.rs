//! Rules that an operator adds to a loaded firewall. Only the rules that can open a port count as a gap.

use std::fs;

use crate::support::lab::Lab;
use crate::support::netns::BACK_ENDS;

fn add(lab: &Lab, rules: &str) {
    lab.restore(&format!("*mangle\n{rules}\nCOMMIT\n"));
}

#[test]
fn a_ban_before_our_jump_stays_and_is_no_gap() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.done(&["load"]);
        lab.restore("*filter\n-I INPUT -s 192.0.2.3 -j REJECT\nCOMMIT\n");
        for rules in [
            "-I PREROUTING -s 203.0.113.9 -j DROP",
            r#"-I PREROUTING -s 192.0.2.1 -m comment --comment "counts \" * -j ACCEPT ""#,
            ":BANS - [0:0]\n-A BANS -s 192.0.2.2 -j LOG\n-A BANS -s 192.0.2.2 -j DROP\n-A BANS -j RETURN\n-I PREROUTING -j BANS",
        ] {
            add(&lab, rules);
            assert_eq!(lab.firewall(&["status"]).status.code(), Some(0), "{rules}");
            assert_eq!(lab.done(&["repair"]), "", "{rules}");
        }
        lab.done(&["load"]);
        lab.dropped(|timeout| lab.far.ask_tcp("172.22.1.210:22", timeout));
    }
}

#[test]
fn a_ban_in_our_chains_is_removed_and_is_no_gap() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.done(&["load"]);
        let deployed = lab.loaded();
        add(&lab, "-I RANCHER-GEN-HOST 2 -s 203.0.113.9 -j DROP");
        lab.done(&["repair"]);
        assert_eq!(lab.loaded(), deployed);
        assert!(!lab.state().join("repaired").exists());
        assert!(lab.state().join("unbanned").exists());
    }
}

#[test]
fn a_rule_that_only_resembles_a_ban_is_a_gap() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.done(&["load"]);
        for rules in [
            r#"-I PREROUTING -m comment --comment "was -j LOG once" -j ACCEPT"#,
            "-I PREROUTING -j RETURN",
            ":EMPTY - [0:0]\n-I PREROUTING -g EMPTY",
            ":OUTER - [0:0]\n:INNER - [0:0]\n-A INNER -j ACCEPT\n-A OUTER -j INNER\n-I PREROUTING -j OUTER",
            "-F RANCHER-GEN-HOST\n-A RANCHER-GEN-HOST -s 192.0.2.1 -j DROP",
        ] {
            add(&lab, rules);
            lab.done(&["repair"]);
            assert!(fs::remove_file(lab.state().join("repaired")).is_ok(), "{rules}");
            assert_eq!(lab.firewall(&["status"]).status.code(), Some(0), "{rules}");
        }
    }
}
