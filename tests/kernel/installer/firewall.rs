//! The firewall in an installation, `--confirm` and `--open`.

use std::fs;

use super::{WEB, shop};
use crate::support::edit::Edit as _;
use crate::support::examples::HARDENED;
use crate::support::lab::with_peers;
use crate::support::machine::{Machine, UNINSTALL, deadly, killed, rendered};
use crate::support::tools::{program, run};
use crate::support::wait::eventually;

#[test]
fn the_firewall_is_rolled_back_unless_confirmed() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let loaded = machine.lab.loaded();
    machine.done(&node, &["--way-back", "1"]);
    let timer = machine.log().into_iter().find(|line| line.starts_with("systemd-run")).unwrap();
    assert!(timer.contains(" way-back 1 "), "{timer}");
    eventually("the earlier rules", || machine.lab.loaded() == loaded);
    assert!(machine.refused(&node, &["--confirm"]).contains("too late"));
    // The files are unchanged, but the loaded rules differ.
    assert!(machine.done(&node, &["--way-back", "60"]).contains("load --way-back 60"));
    assert!(
        !machine.log().iter().any(|line| line.starts_with("start ")),
        "nothing is started before it is confirmed"
    );
    machine.done(&node, &["--confirm", "--dry-run"]);
    assert!(machine.done(&node, &[]).contains("--confirm"), "a second run says what is still to be done");
    machine.done(&node, &["--confirm"]);
    assert!(machine.firewall_is_loaded());
    assert!(machine.log().contains(&"start rancher-gen-managed.target".to_owned()));
    assert!(machine.done(&node, &[]).contains("nothing to do"));
}

#[test]
fn sets_come_from_the_whole_tree_or_from_the_node_s_folder() {
    let machine = Machine::new();
    let document = with_peers(12);
    let whole = rendered(&document, &[], None, &machine.out());
    let alone = rendered(&document, &[], Some("mgmt-host-1"), &machine.path("alone"));
    let moved = machine.path("moved");
    run(program("cp").args(["-a".as_ref(), alone.as_os_str(), moved.as_os_str()]));
    machine.done(&whole, &["--no-way-back"]);
    let set = machine.path("etc/rancher-gen/iptables/rgen-server-nodes.ipset");
    assert!(set.exists() && machine.firewall_is_loaded());
    assert!(machine.done(&moved, &[]).contains("nothing to do"), "both hold the same");
    fs::remove_file(moved.join("iptables/rgen-server-nodes.ipset")).unwrap();
    assert!(
        machine.refused(&moved, &[]).contains("the set rgen-server-nodes is neither in this folder nor in")
    );
    machine.done(&whole, &UNINSTALL);
    assert!(!machine.lab.loaded().contains("rgen-"));
}

#[test]
fn rules_that_were_put_there_and_not_loaded_are_loaded_by_the_next_run() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let node = rendered(
        &HARDENED
            .edited("6379/tcp, from: self, purpose: redis", "6379-6380/tcp, from: self, purpose: another"),
        &[],
        None,
        &machine.out(),
    );
    // The rules are loaded after daemon-reload.
    deadly(&machine, "systemctl", 1);
    killed(&machine, &node, &["--no-way-back"], "systemctl");
    let rules = fs::read_to_string(machine.path("etc/rancher-gen/iptables/chains.v4")).unwrap();
    assert!(rules.contains("another"));
    let loaded = machine.lab.loaded();
    assert!(!loaded.contains("another") && loaded.contains("RANCHER-GEN"));
    machine.done(&node, &["--no-way-back"]);
    assert!(machine.lab.loaded().contains("another") && machine.firewall_is_loaded());
}

#[test]
fn a_firewall_with_the_same_rules_is_not_opened() {
    let machine = Machine::new();
    let node = rendered(&shop(WEB), &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    machine.done(&node, &["--open"]);
    assert!(machine.done(&node, &[]).contains("nothing to do"));
}

#[test]
fn the_confirmation_keeps_the_options_of_the_installation() {
    let machine = Machine::new().with_secret();
    let node = rendered(HARDENED, &[], None, &machine.out());
    fs::write(machine.path("var-lib/rancher/etc/server.conf"), "edited\n").unwrap();
    machine.done(&node, &["--mode", "static", "--force"]);
    machine.done(&node, &["--confirm"]);
    assert!(machine.enabled().contains(&"rancher-gen-static.target".to_owned()));
}

#[test]
fn emergency_rules_give_warnings_and_an_installation_announces_the_end_of_an_exception() {
    let machine = Machine::new();
    let node = rendered(&shop(WEB), &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let firewall = |words: &[&str]| run(machine.command("/etc/rancher-gen/iptables/firewall.sh").args(words));
    let assert_warns = |text: &str| {
        let status = String::from_utf8(machine.install(&node, &["--status", "--result"]).stdout).unwrap();
        assert!(status.contains(text) && !status.contains("firewall is unfinished"), "{status}");
        let alerts = machine.done(&node, &["--problems"]);
        assert!(!alerts.contains("\tgap\t") && !alerts.contains("\tfirewall\t"), "{alerts}");
    };
    machine.lab.restore("*mangle\n-I RANCHER-GEN -s 192.0.2.66 -j DROP\nCOMMIT\n");
    assert_warns("the guard removes such rules");
    firewall(&["repair"]);
    assert_warns("the guard removes such rules");
    firewall(&["allow", "172.22.1.99"]);
    assert_warns("172.22.1.99 can reach all ports");

    for words in [&["--dry-run"][..], &[]] {
        let told = machine.done(&node, words);
        assert!(told.contains("note: this ends `firewall.sh allow 172.22.1.99`"), "{told}");
    }
    machine.done(&node, &["--confirm"]);
    assert!(!machine.lab.loaded().contains("172.22.1.99"));
    assert!(machine.done(&node, &[]).contains("nothing to do"));
}
