//! Runs `firewall.sh` in a network namespace: loading, coexistence with other rules, and rollback.

use std::fs;
use std::time::Duration;

use crate::support::edit::Edit as _;
use crate::support::lab::{Lab, document, script, with_peers};
use crate::support::netns::{BACK_ENDS, BackEnd};
use crate::support::tools::{program, run};
use crate::support::wait::eventually;

/// Rules of other software, placed where they could interfere.
const FOREIGN: &str = "*mangle\n:RANCHER-GENERIC - [0:0]\n-A PREROUTING -i eth0 -j MARK --set-xmark 0x1/0x1\n\
    -A PREROUTING -j RANCHER-GENERIC\n-A RANCHER-GENERIC -p tcp -j RETURN\nCOMMIT\n\
    *nat\n-A POSTROUTING -d 192.0.2.1/32 -j ACCEPT\nCOMMIT\n*filter\n-A INPUT -s 192.0.2.2/32 -j DROP\nCOMMIT\n";

fn jump_line(lab: &Lab, save: &str) -> String {
    let all = run(&mut lab.on_node(save));
    let mangle = all.split("*mangle").nth(1).unwrap_or_default();
    mangle.lines().find(|line| line.starts_with("-A PREROUTING")).unwrap_or_default().to_owned()
}

#[test]
fn loading_is_idempotent_and_keeps_foreign_rules() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.render(&with_peers(12));
        lab.restore(FOREIGN);
        let before = lab.loaded();
        lab.done(&["load"]);
        let once = lab.loaded();
        let kept: Vec<&str> = once.lines().filter(|line| before.lines().any(|old| old == *line)).collect();
        assert_eq!(
            kept,
            before.lines().collect::<Vec<_>>(),
            "foreign rules are unchanged and keep their order"
        );
        lab.done(&["load"]);
        lab.done(&["start"]);
        assert_eq!(lab.loaded(), once);
        for save in ["iptables-save", "ip6tables-save"] {
            assert_eq!(jump_line(&lab, save), "-A PREROUTING -j RANCHER-GEN");
        }
        // Another program inserts a rule before the jump, and duplicates the jump.
        run(lab.on_node("iptables").args(["-t", "mangle", "-I", "PREROUTING", "-j", "RANCHER-GENERIC"]));
        run(lab.on_node("iptables").args(["-t", "mangle", "-A", "PREROUTING", "-j", "RANCHER-GEN"]));
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(3));
        lab.done(&["load"]);
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
        let saved = run(&mut lab.on_node("iptables-save"));
        assert_eq!(jump_line(&lab, "iptables-save"), "-A PREROUTING -j RANCHER-GEN");
        assert_eq!(saved.matches("-A PREROUTING -j RANCHER-GEN\n").count(), 1);
        assert_eq!(saved.matches("-A PREROUTING -j RANCHER-GENERIC").count(), 2);
        run(lab.on_node("iptables").args(["-t", "mangle", "-D", "PREROUTING", "-j", "RANCHER-GENERIC"]));

        lab.done(&["stop"]);
        assert_eq!(lab.loaded(), before);
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(3));
        assert!(!lab.state().exists());
        lab.done(&["stop"]);
    }
}

#[test]
fn a_wrong_interface_or_address_is_refused_before_anything_is_loaded() {
    let lab = Lab::new(BackEnd::Nft);
    let before = lab.loaded();
    let with = |pool: &str| {
        lab.render(
            &document()
                .edited("    groups: server-nodes\n", &format!("    groups: server-nodes\n    {pool}\n")),
        );
    };
    let refused_by = |commands: &[&[&str]], why: &str| {
        for words in commands {
            let messages = lab.refused(words);
            assert!(messages.contains(why), "{messages}");
        }
        assert_eq!(lab.loaded(), before);
    };
    let by_hand = [&["load"][..], &["check"], &["load", "--way-back", "60"]];
    let refused = |why: &str| refused_by(&[&by_hand[..], &[&["start"]]].concat(), why);
    with("interfaces: ens5");
    refused_by(&by_hand, "there is no interface ens5 here");
    // At boot, a missing interface may still appear. The default route shows that it was renamed instead.
    refused_by(
        &[&["start"]],
        "the default route is on eth0, which is not among the interfaces of the firewall (ens5)",
    );
    lab.node.ip("link add dummy0 type bridge");
    with("interfaces: dummy0");
    refused("the default route is on eth0, which is not among the interfaces of the firewall (dummy0)");
    lab.node.ip("route del default");
    lab.node.ip("-6 route del default");
    refused("172.22.1.210 is on eth0, which is not among");
    with("interfaces: [dummy0, eth0]");
    lab.node.ip("route add default nexthop via 172.22.0.1 dev eth0 nexthop via 172.17.0.9 dev docker0");
    refused("the default route is on docker0");
    lab.node.ip("route del default");
    // `ip` finds an interface by its altname, but iptables does not.
    lab.node.ip("link property add dev eth0 altname enp0s5");
    with("interfaces: [eth0, enp0s5]");
    refused_by(&by_hand, "there is no interface enp0s5 here");
    lab.node.ip("address del 172.22.1.210/16 dev eth0");
    with("interfaces: eth0");
    refused_by(&by_hand, "this host does not have the address 172.22.1.210 of mgmt-host-1");
    lab.node.address("eth0", "172.22.1.210/16");
    lab.done(&["load"]);
}

#[test]
fn loading_is_refused_while_firewalld_is_active() {
    let lab = Lab::new(BackEnd::Nft);
    let shims = lab.folder().join("back-end");
    script(&shims, "systemctl", "#!/bin/bash\n[ \"$*\" = '-q is-active firewalld.service' ]\n");
    let messages = lab.refused(&["load"]);
    assert!(
        messages.contains("firewalld.service is active")
            && messages.contains("`systemctl disable firewalld`"),
        "{messages}"
    );
    // A boot must not end without the rules.
    lab.done(&["start"]);
}

#[test]
fn a_unit_that_flushes_rules_has_to_be_disabled_and_not_stopped() {
    let lab = Lab::new(BackEnd::Nft);
    let shims = lab.folder().join("back-end");
    script(&shims, "systemctl", "#!/bin/bash\n[ \"$3\" = nftables.service ]\n");
    assert!(lab.refused(&["load"]).contains("Run `systemctl disable nftables`, and do not stop it"));
    script(&shims, "systemctl", "#!/bin/bash\n[ \"$*\" = '-q is-active nftables.service' ]\n");
    lab.done(&["load"]);
}

#[test]
fn a_repair_brings_back_the_last_intended_rules() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        let damage = |rule: &str| lab.restore(&format!("*mangle\n{rule}\nCOMMIT\n"));
        lab.render(&with_peers(12));
        lab.done(&["load"]);
        let first = lab.loaded();
        assert_eq!(lab.done(&["repair"]), "");
        damage("-F");
        assert!(lab.done(&["repair"]).contains("loaded again"));
        assert_eq!(lab.loaded(), first);

        // New files do not count until they are loaded, and no longer after their rollback.
        lab.render(&with_peers(9).edited("purpose: redis", "purpose: another"));
        lab.done(&["load", "--way-back", "20"]);
        lab.done(&["way-back"]);
        assert_eq!(lab.done(&["repair"]), "");
        damage("-I RANCHER-GEN -j RETURN");
        lab.done(&["repair"]);
        assert_eq!(lab.loaded(), first);

        lab.done(&["stop"]);
        let stopped = lab.loaded();
        assert_eq!((lab.done(&["repair"]).as_str(), lab.loaded()), ("", stopped));
    }
}

#[test]
fn unconfirmed_rules_are_rolled_back() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.restore(FOREIGN);
        lab.render(&with_peers(12));
        lab.done(&["load"]);
        let before = lab.loaded();

        lab.render(&with_peers(9).edited("purpose: redis", "purpose: another"));
        let messages = lab.done(&["load", "--way-back", "3"]);
        assert!(messages.contains("are restored in 3 s unless you confirm"), "{messages}");
        let new = lab.loaded();
        assert_ne!(new, before);
        eventually("the rollback", || lab.loaded() == before);
        eventually("the rollback is recorded", || {
            fs::read_to_string(lab.state().join("unconfirmed")).unwrap() == "taken back\n"
        });
        // The files still have the unconfirmed rules, but neither the unit nor a reboot loads them.
        lab.done(&["start"]);
        assert_eq!(lab.loaded(), before);
        let messages = lab.refused(&["confirm"]);
        assert!(messages.contains("too late"), "{messages}");
        assert_eq!(lab.firewall(&["status"]).status.code(), Some(3));

        // The second attempt is confirmed.
        lab.done(&["load", "--way-back", "60"]);
        assert_eq!(lab.loaded(), new);
        lab.done(&["start"]);
        assert_eq!(lab.loaded(), new, "the unit may start while a rollback is pending");
        lab.done(&["confirm"]);
        assert!(!lab.state().join("unconfirmed").exists());
        lab.done(&["way-back", "0", "another token"]);
        assert_eq!(lab.loaded(), new, "a rollback with the wrong token does nothing");
    }
}

#[test]
fn a_rollback_is_announced_at_login_and_on_terminals() {
    let lab = Lab::new(BackEnd::Nft);
    let script = fs::read_to_string(lab.rendered("../installer/profile.d/rancher-gen.sh")).unwrap();
    let script = script.replace("/var/lib/rancher-gen/firewall", lab.state().to_str().unwrap());
    let login = |option: &str| run(program("bash").args(["--norc", option, &script]));
    assert_eq!(login("-ic"), "");
    lab.done(&["load", "--way-back", "600"]);
    assert!(login("-ic").contains("The new firewall of mgmt-host-1 is not confirmed yet"));
    assert_eq!(login("-c"), "", "scripts and copies over ssh get no text that they do not expect");
    lab.done(&["load", "--way-back", "0"]);
    let terminals = lab.folder().join("wall");
    eventually("the rollback", || terminals.exists() && !fs::read_to_string(&terminals).unwrap().is_empty());
    let messages = fs::read_to_string(&terminals).unwrap();
    assert!(messages.contains("so it was rolled back: this host has no rancher-gen firewall"), "{messages}");
    assert_eq!(login("-ic"), messages);
    lab.done(&["load", "--way-back", "600"]);
    lab.done(&["confirm"]);
    assert_eq!(login("-ic"), "");
}

#[test]
fn a_confirmed_firewall_stays() {
    let lab = Lab::new(BackEnd::Nft);
    lab.done(&["load", "--way-back", "3"]);
    lab.done(&["confirm"]);
    let loaded = lab.loaded();
    std::thread::sleep(Duration::from_millis(3_500));
    assert_eq!(lab.loaded(), loaded);
    assert!(lab.done(&["confirm"]).contains("there is nothing to confirm"));
    // A manual rollback takes effect immediately.
    lab.done(&["way-back"]);
    assert!(!lab.loaded().contains("RANCHER-GEN"));
}

#[test]
fn a_reboot_before_confirmation_restores_the_previous_rules() {
    let lab = Lab::new(BackEnd::Nft);
    let reboot = || {
        run(lab.on_node("iptables").args(["-t", "mangle", "-F"]));
        run(lab.on_node("iptables").args(["-t", "mangle", "-X"]));
        run(lab.on_node("ip6tables").args(["-t", "mangle", "-F"]));
        run(lab.on_node("ip6tables").args(["-t", "mangle", "-X"]));
        run(lab.on_node("ipset").arg("destroy"));
        let unconfirmed = lab.state().join("unconfirmed");
        if let Ok(text) = fs::read_to_string(&unconfirmed) {
            fs::write(&unconfirmed, format!("another-{text}")).unwrap();
        }
    };
    // The first installation. Existing containers ran without a firewall, so Docker starts without one.
    lab.done(&["load", "--way-back", "600"]);
    reboot();
    let messages = lab.done(&["start"]);
    assert!(
        messages.contains("was not confirmed")
            && messages.contains("this host has no rancher-gen firewall, as before"),
        "{messages}"
    );
    assert!(!lab.loaded().contains("RANCHER-GEN"));

    lab.render(&with_peers(12));
    lab.done(&["load"]);
    let confirmed = lab.loaded();
    reboot();
    lab.done(&["start"]);
    assert_eq!(lab.loaded(), confirmed);
    assert!(!lab.state().join("unconfirmed").exists(), "starting the unit schedules no rollback");

    lab.render(&with_peers(30));
    lab.done(&["load", "--way-back", "600"]);
    assert_ne!(lab.loaded(), confirmed);
    reboot();
    lab.done(&["start"]);
    assert_eq!(lab.loaded(), confirmed);

    // An installation is interrupted after writing the new files and before loading them.
    lab.render(&with_peers(12));
    lab.done(&["load"]);
    lab.done(&["prepare"]);
    assert_eq!(lab.loaded(), confirmed);
    lab.render(&with_peers(30));
    reboot();
    lab.done(&["start"]);
    assert_eq!(lab.loaded(), confirmed);
    lab.done(&["load"]);
    assert_ne!(lab.loaded(), confirmed);
    assert!(!lab.state().join("unconfirmed").exists());
}

#[test]
fn a_failed_load_restores_the_previous_rules() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.render(&with_peers(12));
        lab.done(&["load"]);
        let before = lab.loaded();
        // The IPv6 rules fail after the sets and the IPv4 rules have been loaded.
        lab.render(&with_peers(30));
        let rules = fs::read_to_string(lab.rendered("chains.v6")).unwrap();
        fs::write(lab.rendered("chains.v6"), rules.edited("-j DROP", "-j NO-SUCH-CHAIN")).unwrap();
        for words in [&["load"][..], &["load", "--way-back", "60"], &["start"]] {
            let messages = lab.refused(words);
            assert!(messages.contains("restoring the previous rules"), "{messages}");
            assert_eq!(lab.loaded(), before);
            assert!(!lab.state().join("unconfirmed").exists());
        }
        // A truncated set file.
        lab.render(&with_peers(30));
        let set = lab.rendered("rgen-server-nodes.ipset");
        let text = fs::read_to_string(&set).unwrap();
        fs::write(&set, format!("{text}add rgen-server-nodes 172.22.1.")).unwrap();
        lab.refused(&["load"]);
        assert_eq!(lab.loaded(), before);
        fs::remove_file(&set).unwrap();
        assert!(lab.refused(&["load"]).contains("rgen-server-nodes.ipset is missing"));
        assert!(lab.refused(&["check"]).contains("rgen-server-nodes.ipset is missing"));
        assert_eq!(lab.loaded(), before);
    }
}

#[test]
fn leftovers_of_a_killed_loader_are_cleaned_up() {
    let lab = Lab::new(BackEnd::Legacy);
    lab.render(&with_peers(12));
    run(lab.on_node("ipset").args(["create", "rgen-server-nodes.new", "hash:net", "maxelem", "4"]));
    run(lab.on_node("ipset").args(["create", "rgen-gone", "hash:net"]));
    run(lab.on_node("iptables").args(["-t", "mangle", "-N", "RANCHER-GEN-OLD"]));
    run(lab.on_node("iptables").args(["-t", "mangle", "-A", "RANCHER-GEN-OLD", "-j", "DROP"]));
    lab.done(&["load"]);
    let loaded = lab.loaded();
    for gone in ["rgen-server-nodes.new", "rgen-gone", "RANCHER-GEN-OLD"] {
        assert!(!loaded.contains(gone), "{gone}");
    }
}

#[test]
fn check_finds_invalid_rules_and_changes_nothing() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        lab.render(&with_peers(12));
        let before = lab.loaded();
        lab.done(&["check"]);
        assert_eq!(lab.loaded(), before);
        let rules = lab.rendered("chains.v4");
        let text = fs::read_to_string(&rules).unwrap();
        fs::write(&rules, text.edited("--dport", "--dprt")).unwrap();
        lab.refused(&["check"]);
        assert_eq!(lab.loaded(), before);
    }
}

#[test]
fn the_loader_works_with_iptables_1_4_21() {
    // This iptables-restore has neither --wait nor -w, and fails while another program changes the table.
    let lab = Lab::new(BackEnd::Legacy);
    let shims = lab.folder().join("back-end");
    let multi = fs::read_link(shims.join("iptables-restore")).unwrap();
    for tool in ["iptables-restore", "ip6tables-restore"] {
        fs::remove_file(shims.join(tool)).unwrap();
        let text = format!(
            "#!/bin/bash\nfor word; do case $word in\n--help) echo 'Usage: {tool} [-b] [-c] [-v] [-t] [-h]'; exit 1 ;;\n\
             --noflush|--test) ;;\n*) echo \"{tool}: unrecognized option '$word'\" >&2; exit 1 ;;\nesac; done\n\
             if [ ! -e {once} ]; then touch {once}; exit 1; fi\nexec {} {tool} \"$@\"\n",
            multi.display(),
            once = lab.folder().join("once").display(),
        );
        script(&shims, tool, &text);
    }
    lab.render(&with_peers(12));
    lab.done(&["load"]);
    assert_eq!(lab.firewall(&["status"]).status.code(), Some(0));
}

#[test]
fn under_systemd_a_rollback_leaves_a_failed_unit() {
    let lab = Lab::new(BackEnd::Nft);
    let shims = lab.folder().join("back-end");
    let log = lab.folder().join("log");
    // Like the real systemd-run, the stub runs its command in the background.
    script(
        &shims,
        "systemd-run",
        &format!(
            "#!/bin/bash\necho \"systemd-run $1\" >>{0}\nshift\n( \"$@\"; echo \"ended $?\" >>{0} ) </dev/null >/dev/null 2>&1 &\n",
            log.display()
        ),
    );
    script(
        &shims,
        "systemctl",
        &format!("#!/bin/bash\n[ \"$1\" != -q ] || exit 3\necho \"systemctl $*\" >>{}\n", log.display()),
    );
    let run_d =
        "mount -t tmpfs tmpfs /run && mkdir -p /run/systemd/system && exec bash \"$0\" load --way-back 0";
    let output = lab
        .on_node("unshare")
        .args(["-m", "bash", "-c", run_d])
        .arg(lab.rendered("firewall.sh"))
        .output()
        .unwrap();
    assert!(output.status.success(), "{output:?}");
    let messages = || fs::read_to_string(&log).unwrap();
    eventually("the rollback", || messages().contains("ended"));
    assert_eq!(
        messages(),
        "systemctl stop rancher-gen-way-back.service\nsystemctl reset-failed rancher-gen-way-back.service\n\
         systemd-run --unit=rancher-gen-way-back\nended 1\n"
    );
    assert!(!lab.loaded().contains("RANCHER-GEN"));
}

#[test]
fn invalid_arguments_print_the_usage() {
    let lab = Lab::new(BackEnd::Nft);
    for words in [
        &[][..],
        &["sart"],
        &["load", "--way-bak", "3"],
        &["load", "--way-back"],
        &["load", "--way-back", "1m"],
    ] {
        let output = lab.firewall(words);
        assert_eq!(output.status.code(), Some(2), "{words:?}");
        assert!(String::from_utf8_lossy(&output.stderr).contains("firewall.sh load [--way-back SECONDS]"));
    }
}
