//! Installations that stop before their first change.

use std::fs;

use super::{WEB, shop};
use crate::support::edit::Edit as _;
use crate::support::examples::HARDENED;
use crate::support::machine::{Machine, SECRETS, rendered};

#[test]
fn a_wrong_host_or_platform_is_rejected_before_any_change() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let before = machine.state();
    let other = node.parent().unwrap().join("mgmt-host-2");
    assert!(machine.refused(&other, &[]).contains("this host is not mgmt-host-2"));
    assert!(machine.refused(&other, &["--any-host"]).contains("the firewall could not be loaded here"));
    let elsewhere =
        HARDENED.edited("    groups: server-nodes\n", "    groups: server-nodes\n    interfaces: ens5\n");
    let wrong = rendered(&elsewhere, &[], None, &machine.path("wrong"));
    assert!(machine.refused(&wrong, &[]).contains("there is no interface ens5 here"));
    fs::remove_file(machine.path("bin/docker-compose")).unwrap();
    assert!(machine.refused(&node, &[]).contains("`/usr/local/bin/docker-compose` does not work here"));
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.log(), Vec::<String>::new());
}

#[test]
fn nothing_changes_while_a_secret_or_a_file_is_missing() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    for name in SECRETS {
        let path = machine.path("var-lib/rancher/etc").join(name);
        fs::remove_file(&path).unwrap();
        let before = machine.state();
        let told = machine.refused(&node, &[]);
        assert!(told.contains(&format!("  /var/lib/rancher/etc/{name}\n")), "{told}");
        machine.is_as(&before, "on the disk");
        fs::write(path, "").unwrap();
    }
    // Only static mode takes it.
    let secrets = machine.path("etc/rancher-gen/secrets.env");
    fs::create_dir_all(secrets.parent().unwrap()).unwrap();
    for (text, missing) in [
        (None, true),
        (Some("CATTLE_DB_CATTLE_PASSWORD=\n"), true),
        (Some("CATTLE_DB_CATTLE_PASSWORD=''\n"), true),
        (Some("MY_CATTLE_DB_CATTLE_PASSWORD=x\n"), true),
        (Some("CATTLE_DB_CATTLE_PASSWORD=\"x\"\n"), false),
    ] {
        if let Some(text) = text {
            fs::write(&secrets, text).unwrap();
        }
        let output = machine.install(&node, &["--mode", "static", "--dry-run"]);
        let told = String::from_utf8(output.stderr).unwrap();
        assert_eq!(told.contains("  CATTLE_DB_CATTLE_PASSWORD\n"), missing, "{text:?}: {told}");
        assert_eq!(output.status.success(), !missing, "{text:?}: {told}");
    }
}

#[test]
fn a_file_that_a_container_mounts_is_there_before_it_starts() {
    let machine = Machine::new();
    let text = shop(
        "web: {image: 'shop/web:1', placement: mgmt-host-1, volumes: ['/etc/shop.conf:/a:ro', '/etc/shop:/b']}",
    );
    let node = rendered(&text, &["compose", "systemd", "install"], None, &machine.out());
    let file = machine.path("etc/shop.conf");
    assert!(machine.refused(&node, &[]).contains("files that are not here:\n  /etc/shop.conf\n"));
    // Docker has made a folder of that name at an earlier start.
    fs::create_dir(&file).unwrap();
    assert!(
        machine
            .refused(&node, &[])
            .contains("  /etc/shop.conf (now an empty folder, which Docker made: rmdir it first)\n")
    );
    fs::remove_dir(&file).unwrap();
    fs::write(&file, "").unwrap();
    machine.done(&node, &["--dry-run"]);
}

#[test]
fn an_unavailable_image_changes_nothing() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let before = machine.state();
    machine.docker("'inspect --type=image'*) echo 'Error: No such image' >&2; exit 1 ;;\npull*) echo 'manifest unknown' >&2; exit 1 ;;\n");
    let told = machine.refused(&node, &["--no-way-back"]);
    assert!(
        told.contains("manifest unknown") && told.contains("rancher/server:v1.1.4 cannot be pulled"),
        "{told}"
    );
    machine.is_as(&before, "on the disk");
}

#[test]
fn a_node_refuses_the_files_of_another_environment() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let conf = fs::read_to_string(node.join("node.conf")).unwrap();
    let choose = |line: &str| fs::write(node.join("node.conf"), format!("{conf}{line}")).unwrap();
    choose("ENVIRONMENT=production\n");
    machine.done(&node, &["--no-way-back"]);
    let before = machine.state();
    for (line, action) in [
        ("", "--force"),
        ("ENVIRONMENT=staging", "--any-host"),
        ("ENVIRONMENT=staging", "--inspect"),
        ("ENVIRONMENT=staging", "--status"),
        ("ENVIRONMENT=staging", "--uninstall"),
    ] {
        choose(line);
        let told = machine.refused(&node, &[action]);
        assert!(told.contains("this host belongs to the environment production"), "{told}");
    }
    machine.is_as(&before, "after the wrong environment");
}

#[test]
fn later_steps_fail_for_a_folder_that_was_not_installed() {
    let machine = Machine::new();
    let node = rendered(&shop(WEB), &[], None, &machine.out());
    let before = machine.state();
    for step in ["--confirm", "--restart"] {
        assert!(machine.refused(&node, &[step]).contains("install.sh first"), "{step}");
    }
    machine.is_as(&before, "on the disk");
}
