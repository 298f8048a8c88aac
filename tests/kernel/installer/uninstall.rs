//! `install.sh --uninstall`.

use std::fs;

use crate::support::examples::HARDENED;
use crate::support::machine::{Machine, UNINSTALL, deadly, killed, rendered};
use crate::support::tools::run;

#[test]
fn uninstalling_leaves_the_machine_as_it_was() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    // Empty folders that existed before must stay.
    fs::create_dir_all(machine.path("var-lib/rancher")).unwrap();
    fs::create_dir_all(machine.path("etc/systemd/system/multi-user.target.wants")).unwrap();
    let (before, loaded) = (machine.state(), machine.lab.loaded());
    machine.done(&node, &["--no-way-back"]);
    machine.log();
    let secrets = machine.path("etc/rancher-gen/secrets.env");
    fs::write(&secrets, "A=b\n").unwrap();
    machine.docker("ps*=rancher-gen-person) echo c1 ;;\n");
    machine.done(&node, &UNINSTALL);
    assert_eq!(fs::read_to_string(&secrets).unwrap(), "A=b\n");
    fs::remove_file(&secrets).unwrap();
    fs::remove_dir(machine.path("etc/rancher-gen")).unwrap();
    let log = machine.log();
    let place =
        |line: &str| log.iter().position(|own| own == line).unwrap_or_else(|| panic!("{line}: {log:?}"));
    assert!(place("stop rancher-gen-managed.target") < place("stop rancher-gen-person.service"));
    // The engine would start a stopped container again.
    assert!(place("stop rancher-gen-person.service") < place("docker rm c1"));
    // Containers that a starter launched would be exposed without the firewall. Only the parent exists here.
    place("docker rm -f rancher-ha-parent");
    assert_eq!(log.iter().filter(|line| line.starts_with("docker rm")).count(), 2, "{log:?}");
    assert!(!log.contains(&"stop rancher-gen-firewall.service".to_owned()), "the engine would stop with it");
    assert_eq!(log.last().unwrap(), "daemon-reload");
    machine.is_as(&before, "on the disk");
    assert!(!machine.path("var-lib/rancher-gen").exists());
    assert_eq!(machine.lab.loaded(), loaded);
    assert!(machine.done(&node, &UNINSTALL).contains("nothing is installed here"));
}

#[test]
fn containers_with_data_in_anonymous_volumes_stay() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let volume = "0123456789abcdef".repeat(4);
    machine.docker(&format!(
        "ps*=rancher-gen-person) echo c1 ;;\n*Running*/*) echo true/always ;;\n\
         inspect*Mounts*) state true ' {volume}' ;;\n*.Name}}}}\\ c1) echo /shop ;;\n"
    ));
    machine.log();
    let told = machine.done(&node, &UNINSTALL);
    assert!(
        told.contains("stop the container shop and keep it: it has data in an anonymous volume"),
        "{told}"
    );
    let log = machine.log();
    for line in ["docker stop c1", "docker update --restart=unless-stopped c1"] {
        assert!(log.contains(&line.to_owned()), "{log:?}");
    }
    assert!(!log.iter().any(|line| line.starts_with("docker rm") && line.ends_with("c1")), "{log:?}");
}

#[test]
fn an_uninstallation_that_was_killed_is_finished_by_the_next_run() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let clean = machine.state();
    for (name, call) in [("rm", 20), ("systemctl", 9)] {
        machine.done(&node, &["--no-way-back"]);
        deadly(&machine, name, call);
        killed(&machine, &node, &UNINSTALL, name);
        machine.done(&node, &UNINSTALL);
        machine.is_as(&clean, &format!("{name}, call {call}"));
        assert!(!machine.lab.loaded().contains("RANCHER-GEN"));
    }
}

#[test]
fn another_node_s_folder_uninstalls_nothing() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let before = machine.state();
    let other = node.parent().unwrap().join("mgmt-host-2");
    let told = machine.refused(&other, &["--uninstall"]);
    assert!(told.contains("this host is mgmt-host-1, and this folder is of mgmt-host-2"), "{told}");
    machine.is_as(&before, "after the wrong folder");
    // The copy on the node is enough.
    let own = "/var/lib/rancher-gen/folder/install.sh";
    run(machine.command("bash").arg(own).args(UNINSTALL));
    assert!(!machine.path("var-lib/rancher-gen").exists());
}
