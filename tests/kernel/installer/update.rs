//! An installation on a node that has another version or mode.

use std::fs;

use super::{WEB, shop};
use crate::support::edit::Edit as _;
use crate::support::examples::HARDENED;
use crate::support::machine::{Machine, UNINSTALL, rendered};
use crate::support::tools::{program, run};

#[test]
fn obsolete_files_are_removed_with_their_units() {
    let machine = Machine::new().with_secret();
    let old = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&old, &["--no-way-back", "--mode", "static"]);
    machine.log();
    // A newer Docker runs health checks itself, and a starter can no longer be replaced.
    let document = HARDENED
        .edited("docker-1.10.3", "docker-1.13.1")
        .edited("    replaceable: true", "    replaceable: false");
    let new = rendered(&document, &[], None, &machine.path("new"));
    let told = machine.done(&new, &["--no-way-back"]);
    for path in [
        "/etc/rancher-gen/health.sh",
        "/etc/systemd/system/rancher-gen-static.target",
        "/etc/systemd/system/rancher-gen-rancher-ha.service",
    ] {
        assert!(told.contains(&format!("remove {path}")), "{told}");
        assert!(!machine.path(&path[1..]).exists());
    }
    let log = machine.log();
    for line in [
        "stop rancher-gen-static.target",
        "disable rancher-gen-static.target",
        "stop rancher-gen-rancher-ha.service",
        "disable rancher-gen-health.timer",
    ] {
        assert!(
            log.iter().position(|own| own == line) < log.iter().position(|own| own == "daemon-reload"),
            "{line}: {log:?}"
        );
        assert!(log.contains(&line.to_owned()), "{line}: {log:?}");
    }
    assert_eq!(
        machine.enabled(),
        [
            "rancher-gen-firewall.service",
            "rancher-gen-firewall@boot.service",
            "rancher-gen-guard@node.timer",
            "rancher-gen-managed.target"
        ]
    );
    assert!(machine.done(&new, &[]).contains("nothing to do"));
    machine.done(&new, &UNINSTALL);
}

#[test]
fn new_comments_reload_no_firewall_and_restart_no_container() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let edit = |file: &str, from: &str, to: &str| {
        let text = std::fs::read_to_string(node.join(file)).unwrap();
        std::fs::write(node.join(file), text.edited(from, to)).unwrap();
    };
    for file in ["iptables/chains.v4", "iptables/firewall.sh", "compose.yaml"] {
        edit(file, "Rendered by", "Written by");
    }
    edit("iptables/chains.v4", "everything else", r#"the \"rest\" -j RETURN"#);
    let printed = machine.done(&node, &[]);
    assert!(printed.contains("put /etc/rancher-gen/iptables/chains.v4"), "{printed}");
    assert!(!printed.contains("firewall.sh load") && !printed.contains("compose.yaml"), "{printed}");
    assert!(machine.done(&node, &[]).contains("nothing to do"));

    edit("iptables/chains.v4", "--dport 68", "--dport 69");
    assert!(machine.done(&node, &["--no-way-back"]).contains("firewall.sh load"));
}

#[test]
fn a_changed_compose_file_updates_running_containers() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    machine.log();
    let node = rendered(
        &HARDENED.edited("rancher/server:v1.1.4", "rancher/server:v1.1.3"),
        &[],
        None,
        &machine.out(),
    );
    let told = machine.done(&node, &[]);
    let log = machine.log();
    assert!(log.contains(&"reload rancher-gen-person.service".to_owned()), "{log:?}");
    assert!(
        !log.iter().any(|line| line.contains("rancher-gen-rancher-ha.service")),
        "it does not run: {log:?}"
    );
    assert!(!told.contains("firewall.sh load"), "no rule has changed, so nobody has to confirm\n{told}");
}

#[test]
fn edited_files_are_reported_and_kept() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let conf = machine.path("var-lib/rancher/etc/server.conf");
    fs::create_dir_all(conf.parent().unwrap()).unwrap();
    fs::write(&conf, "of rancher-ha.sh\n").unwrap();
    let before = machine.state();
    assert!(machine.refused(&node, &[]).contains("  /var/lib/rancher/etc/server.conf\n"));
    machine.is_as(&before, "on the disk");
    machine.done(&node, &["--force", "--no-way-back"]);
    assert_ne!(fs::read_to_string(&conf).unwrap(), "of rancher-ha.sh\n");

    let compose = machine.path("etc/rancher-gen/compose.yaml");
    let health = machine.path("etc/rancher-gen/health.sh");
    for path in [&compose, &health] {
        fs::write(path, "edited\n").unwrap();
    }
    let before = machine.state();
    assert!(machine.refused(&node, &[]).contains("  /etc/rancher-gen/compose.yaml\n"));
    // An edited file is kept even if it is no longer rendered.
    let new = rendered(&HARDENED.edited("docker-1.10.3", "docker-1.13.1"), &[], None, &machine.path("new"));
    let told = machine.refused(&new, &[]);
    assert!(
        told.contains("  /etc/rancher-gen/compose.yaml\n") && told.contains("  /etc/rancher-gen/health.sh\n"),
        "{told}"
    );
    machine.is_as(&before, "on the disk");

    let told = machine.refused(&node, &UNINSTALL);
    assert!(told.contains("some files were edited and are still there"), "{told}");
    assert_eq!(fs::read_to_string(&compose).unwrap(), "edited\n");
    assert!(!machine.path("etc/rancher-gen/iptables").exists());
    machine.done(&node, &[&UNINSTALL[..], &["--force"]].concat());
    assert!(!machine.path("etc/rancher-gen").exists());
}

#[test]
fn exactly_one_mode_is_enabled_and_stays() {
    let machine = Machine::new().with_secret();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--mode", "static", "--no-way-back"]);
    let modes = || {
        let mut names = machine.enabled();
        names.retain(|name| name.ends_with(".target"));
        names
    };
    assert_eq!(modes(), ["rancher-gen-static.target"]);
    // The cluster manager would delete the static containers, so an omitted option must not start it.
    assert!(machine.done(&node, &[]).contains("nothing to do"));
    assert_eq!(modes(), ["rancher-gen-static.target"]);
    let told = machine.done(&node, &["--mode", "managed"]);
    assert_eq!(modes(), ["rancher-gen-managed.target"]);
    assert!(!told.contains("firewall.sh load"), "the rules are as they were\n{told}");
    assert!(machine.refused(&node, &["--mode", "manual"]).contains("it has: managed static"));
    for words in [&["--way-back", "soon"][..], &["--way-back"], &["--mode"], &["--nonsense"]] {
        assert_eq!(machine.install(&node, words).status.code(), Some(2), "{words:?}");
    }
}

#[test]
fn containers_of_services_that_left_are_removed_and_their_data_is_named() {
    let machine = Machine::new();
    let all = "web: {image: 'shop/web:1', placement: mgmt-host-1}, db: {image: 'shop/db:1', placement: mgmt-host-1, volumes: ['/srv/db:/data']}";
    let only = ["compose", "systemd", "install"];
    machine.done(&rendered(&shop(all), &only, None, &machine.out()), &[]);
    assert_eq!(fs::read_to_string(machine.path("var-lib/rancher-gen/data")).unwrap(), "db\t/srv/db\n");
    machine.docker(
        "ps*=rancher-gen-person) echo c1 c2 ;;\n*.Name}}\\ c1) echo /web ;;\n*.Name}}\\ c2) echo /db ;;\n",
    );
    machine.log();
    let node = rendered(&shop(all.split_once(", db").unwrap().0), &only, None, &machine.out());
    let told = machine.done(&node, &[]);
    assert!(
        told.contains("remove the container db") && told.contains("the data of db stays in /srv/db"),
        "{told}"
    );
    let log = machine.log();
    assert!(log.contains(&"docker rm c2".to_owned()) && !log.contains(&"docker rm c1".to_owned()), "{log:?}");
    assert_eq!(machine.done(&node, &["--data"]), "left\tdb\t/srv/db\n");
}

#[test]
fn a_full_disk_leaves_the_installed_files_and_their_list() {
    let machine = Machine::new();
    let text = shop(WEB);
    let only = ["compose", "systemd", "install"];
    machine.done(&rendered(&text, &only, None, &machine.out()), &[]);
    let before = machine.state();
    let node = rendered(&text.edited("web:1", "web:2"), &only, None, &machine.out());
    // The state folder is on a separate disk, which is full.
    let full = "own=/var/lib/rancher-gen; cp -a $own /tmp/own.$$ && mount -t tmpfs -o size=64k tmpfs $own && cp /tmp/own.$$/installed $own/ &&\n\
        rm -r /tmp/own.$$; cat /dev/zero >$own/fill 2>/dev/null; bash \"$1\"; echo \"$? $(sha256sum <$own/installed)\"";
    let list = fs::read(machine.path("var-lib/rancher-gen/installed")).unwrap();
    let output =
        machine.command("bash").args(["-c", full, "-"]).arg(node.join("install.sh")).output().unwrap();
    let told = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(told.contains("Make room on the disk"), "{told}");
    let digest = crate::support::tools::feed(&mut program("sha256sum"), std::str::from_utf8(&list).unwrap());
    assert!(told.contains(&format!("1 {digest}")), "{told}");
    machine.is_as(&before, "after a full disk");

    fs::write(machine.path("var-lib/rancher-gen/installed"), "").unwrap();
    assert!(
        machine.refused(&node, &["--uninstall"]).contains("is empty, so nothing tells which files to remove")
    );
    assert!(machine.refused(&node, &[]).contains("is empty: a full disk did that"));
    machine.done(&node, &["--force"]);
    machine.done(&node, &UNINSTALL);
}

#[test]
fn a_node_of_the_released_version_is_updated_without_force() {
    let machine = Machine::new();
    let clean = machine.state();
    // The commit of 0.1.0 has the tree that its program rendered.
    let old = crate::support::tools::installed("released/examples/rancher-1-ha-aws/rendered/hardened");
    machine.done(&old.join("nodes/mgmt-host-1"), &["--no-way-back"]);
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--way-back", "60"]);
    machine.done(&node, &["--confirm"]);
    assert!(machine.done(&node, &[]).contains("nothing to do"));
    machine.done(&node, &UNINSTALL);
    machine.is_as(&clean, "after the released version and this one");
}

#[test]
fn the_table_comes_to_a_node_of_0_1_3_without_a_restart_and_goes_with_a_downgrade() {
    let machine = Machine::new();
    let topology = shop("db: {image: 'db:1', placement: mgmt-host-1}");
    fs::write(machine.path("shop.yaml"), &topology).unwrap();
    let released = crate::support::tools::released_program("0.1.3");
    run(std::process::Command::new(released)
        .arg("render")
        .arg(machine.path("shop.yaml"))
        .arg("--out")
        .arg(machine.path("old")));
    let old_node = machine.path("old/nodes/mgmt-host-1");
    machine.done(&old_node, &["--no-way-back"]);
    // A newer compose file would restart supervised containers.
    let modified = || fs::metadata(machine.path("etc/rancher-gen/compose.yaml")).unwrap().modified().unwrap();
    let before = modified();
    machine.log();

    let told = machine.done(&rendered(&topology, &[], None, &machine.out()), &["--no-way-back"]);
    assert!(told.contains("put /etc/rancher-gen/definitions.list"), "{told}");
    let mut log = machine.log();
    log.retain(|line| !line.contains("way-back"));
    assert!(!log.iter().any(|line| line.contains("restart") || line.contains("stop")), "{log:?}");
    assert_eq!(modified(), before);

    machine.done(&old_node, &["--no-way-back"]);
    assert!(!machine.path("etc/rancher-gen/definitions.list").exists());
}

#[test]
fn new_secrets_come_with_the_containers_and_leave_the_other_lines() {
    let machine = Machine::new().with_secret();
    let text = shop(&WEB.replace('}', ", environment: {A: {secret: A}}}"));
    let node = rendered(&text, &[], None, &machine.out());
    let given = machine.path("given.env");
    let words = ["--secrets", given.to_str().unwrap(), "--diff"];
    let installed = || fs::read_to_string(machine.path("etc/rancher-gen/secrets.env")).unwrap();
    let before = installed();
    fs::write(&given, "A=\" 'first\"\n").unwrap();
    machine.done(&node, &words);
    assert_eq!(installed(), before, "the firewall is not confirmed yet");
    machine.done(&node, &["--confirm"]);
    assert_eq!(installed(), format!("{before}A=\" 'first\"\n"));
    assert!(machine.done(&node, &words).contains("nothing to do"));
    fs::write(&given, "A=\n").unwrap();
    assert!(machine.refused(&node, &words).contains("\n  A\n"));
    fs::write(&given, "A=rotated\n").unwrap();
    assert!(!machine.done(&node, &words).contains("rotated"));
    assert_eq!(installed(), format!("{before}A=rotated\n"));
}

#[test]
fn a_change_of_mode_first_names_the_anonymous_volumes_that_it_leaves() {
    let machine = Machine::new().with_secret();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let volume = "0123456789abcdef".repeat(4);
    machine.docker(&format!("inspect*Mounts*rancher-ha-zk) state true ' {volume}' ;;\n"));
    assert!(!machine.done(&node, &["--dry-run"]).contains(&volume));
    let printed = machine.done(&node, &["--mode", "static", "--dry-run"]);
    let first = printed.lines().next().unwrap();
    assert!(first.contains("rancher-ha-zk starts with an empty") && first.ends_with(&volume), "{printed}");
}
