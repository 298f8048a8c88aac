//! Tests `install.sh` on an isolated test machine.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use crate::support::examples::HARDENED;
use crate::support::lab::{script, with_peers};
use crate::support::machine::{Machine, SECRETS, deadly, killed, rendered, snapshot};
use crate::support::tools::{program, run};
use crate::support::wait::eventually;

#[test]
fn a_node_is_installed_in_order_and_a_second_run_finds_nothing_to_do() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let clean = machine.state();
    let told = machine.done(&node, &["--way-back", "60"]);
    assert!(told.trim_end().ends_with("install.sh --confirm"), "{told}");
    assert!(machine.firewall_is_loaded());
    // No units or Docker settings are installed until the operator confirms access through the firewall.
    let mut installed = machine.state();
    installed.retain(|path, _| !clean.contains_key(path) && !path.starts_with("var-lib/rancher-gen"));
    let rules = ["etc/rancher-gen/iptables", "etc/profile.d"];
    installed.retain(|path, _| !rules.iter().any(|own| path.starts_with(own)));
    assert_eq!(installed.keys().collect::<Vec<_>>(), [Path::new("etc/rancher-gen")]);
    assert!(machine.log().iter().all(|line| line.contains("way-back")));
    machine.done(&node, &["--confirm"]);
    assert_eq!(
        machine.log().iter().filter(|line| !line.contains("way-back")).collect::<Vec<_>>(),
        [
            "daemon-reload",
            "enable rancher-gen-firewall.service --no-reload",
            "enable rancher-gen-firewall@boot.service --no-reload",
            "enable rancher-gen-guard@node.timer --no-reload",
            "enable rancher-gen-health.timer --no-reload",
            "enable rancher-gen-managed.target --no-reload",
            "disable rancher-gen-static.target --no-reload",
            "start rancher-gen-guard@node.timer",
            "start rancher-gen-health.timer",
            "start rancher-gen-managed.target",
        ],
    );
    assert_eq!(
        machine.enabled(),
        [
            "rancher-gen-firewall.service",
            "rancher-gen-firewall@boot.service",
            "rancher-gen-guard@node.timer",
            "rancher-gen-health.timer",
            "rancher-gen-managed.target"
        ]
    );
    assert!(machine.firewall_is_loaded());

    let at = |path: &str| machine.path(path);
    for (path, mode) in [
        ("etc/rancher-gen/iptables/firewall.sh", 0o755),
        ("etc/rancher-gen/health.sh", 0o755),
        ("etc/rancher-gen/compose.rancher-ha.yaml", 0o644),
        ("etc/systemd/system/docker.service.d/10-rancher-gen-firewall.conf", 0o644),
        ("var-lib/rancher/etc/server.conf", 0o644),
    ] {
        assert_eq!(fs::metadata(at(path)).unwrap().permissions().mode() & 0o7777, mode, "{path}");
    }
    let state = machine.state();
    for (path, (_, contents)) in snapshot(&node) {
        let name = path.file_name().unwrap().to_str().unwrap();
        if node.join(&path).is_file()
            && !["install.sh", "node.conf", "ports.list", "probe.sh"].contains(&name)
        {
            let installed = state.values().any(|(_, own)| *own == contents);
            assert!(installed, "{} is nowhere", path.display());
        }
    }

    let before = machine.state();
    let told = machine.done(&node, &["--way-back", "60"]);
    assert!(told.contains("mgmt-host-1: nothing to do"), "{told}");
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.log(), ["reload rancher-gen-person.service", "start rancher-gen-managed.target"]);
    // A changed file mode is restored.
    let script = at("etc/rancher-gen/iptables/firewall.sh");
    fs::set_permissions(&script, fs::Permissions::from_mode(0o600)).unwrap();
    machine.done(&node, &["--no-way-back"]);
    assert_eq!(fs::metadata(&script).unwrap().permissions().mode() & 0o7777, 0o755);
    machine.done(&node, &["--uninstall"]);
}

#[test]
fn a_dry_run_lists_all_steps_and_changes_nothing() {
    let machine = Machine::new().with_secret();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let before = machine.state();
    let loaded = machine.lab.loaded();
    let told = machine.done(&node, &["--dry-run"]);
    for words in [
        "put /etc/rancher-gen/compose.yaml",
        "load --way-back 120",
        "systemctl enable rancher-gen-managed.target",
        "systemctl start rancher-gen-managed.target",
    ] {
        assert!(told.contains(words), "{words}\n{told}");
    }
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.lab.loaded(), loaded);
    assert_eq!(machine.log(), Vec::<String>::new());

    machine.done(&node, &["--no-way-back"]);
    machine.log();
    let (before, loaded) = (machine.state(), machine.lab.loaded());
    assert!(
        machine.done(&node, &["--uninstall", "--dry-run"]).contains("remove /etc/rancher-gen/compose.yaml")
    );
    assert!(
        machine.done(&node, &["--mode", "static", "--dry-run"]).contains("enable rancher-gen-static.target")
    );
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.lab.loaded(), loaded);
    assert_eq!(machine.log(), Vec::<String>::new());
}

#[test]
fn no_action_changes_anything_in_a_dry_run() {
    let machine = Machine::new();
    let services = "db: {image: 'db:1', placement: mgmt-host-1, volumes: '/var/lib/db:/data'},
        backup: {image: 'db:1', placement: mgmt-host-1, schedule: '@daily'}";
    let node = rendered(&shop(services), &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let changed = format!(
        "{}, once: {{image: 'db:2', placement: mgmt-host-1, job: true}},
        site: {{image: 'db:2', placement: mgmt-host-1, listen: 80, health: /, update: start-first}}",
        services.replace(":1", ":2")
    );
    let node = rendered(&shop(&changed), &[], None, &machine.out());
    for (path, text) in [
        ("var-lib/db/rows", "1"),
        ("var-lib/rancher-gen/left", "old\t/var/lib/old"),
        ("var-lib/rancher-gen/images", "db:0"),
        ("var-lib/rancher-gen/stand-ins/site/settings", "drain 1"),
        ("var-lib/rancher-gen/stopped-for-move", ""),
        ("var-lib/rancher-gen/paused-for-move", "backup"),
        ("var-lib/rancher-gen/taken-over", "container\x1fid\x1fold\x1falways\x1ftrue"),
        ("var-lib/rancher-gen/firewall/unconfirmed", ""),
        ("run/rancher-gen-deployment", "me\n0\n/run/none"),
        ("run/rancher-gen-drained/10.0.0.1", "me\n1\nweb/a"),
        ("records", "cluster {}\nhistory {}\ninstalled\ncomplete\nimages db:2"),
    ] {
        fs::create_dir_all(machine.path(path).parent().unwrap()).unwrap();
        fs::write(machine.path(path), format!("{text}\n")).unwrap();
    }
    let actions = "--no-way-back, --confirm, --restart, --pull, --open, --health, --data, --job once, --run backup, --uninstall, \
        --maintain due, --hand-back --force, --kubernetes stop, --fetch a, --status, --inspect, --lock, --unlock, --send /var/lib/db, --resume, \
        --receive /var/lib/db, --checksum /var/lib/db, --received db /var/lib/new, --moved db /var/lib/db, \
        --drain 10.0.0.1 0, --undrain 10.0.0.1 0, --record, --revert, --acme order, --stand-in site, \
        --problems, --test-alert, --backup stop, --layers, --save a, --load a b, --await-servers once, --one-off db, \
        --take-lock, --add-gates, --remove-gates";
    for line in include_str!("../../templates/node/actions.txt").lines().filter(|line| line.starts_with("--"))
    {
        let option = line.split(' ').next().unwrap();
        assert!(actions.contains(option), "add {option} to this test");
    }
    machine.log();
    let state = || {
        ["etc/rancher-gen", "etc/systemd", "var-lib", "run", "rendered"]
            .map(|own| snapshot(&machine.path(own)))
    };
    let (before, loaded) = (state(), machine.lab.loaded());
    for action in actions.split(", ") {
        let mut command = machine.command("bash");
        command.arg(node.join("install.sh")).args(["--dry-run", "--holder", "me"]).args(action.split(' '));
        let output = command.stdin(fs::File::open(machine.path("records")).unwrap()).output().unwrap();
        let refuses = [
            "--restart",
            "--kubernetes stop",
            "--fetch a",
            "--save a",
            "--test-alert",
            "--maintain due",
            "--one-off db",
        ]
        .contains(&action);
        // The gates have no dry run, so that is a mistake in the options.
        let expected = if action.ends_with("-gates") { 2 } else { refuses.into() };
        assert_eq!(output.status.code(), Some(expected), "{action}: {output:?}");
        let mut calls = machine.log();
        calls.retain(|line| !line.starts_with("show ") && !line.starts_with("is-active "));
        assert!(calls.is_empty() && state() == before, "{action}: {calls:?}");
    }
    assert_eq!(machine.lab.loaded(), loaded);
}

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
    machine.done(&node, &["--uninstall"]);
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
    assert!(machine.done(&node, &["--uninstall"]).contains("nothing is installed here"));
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
    let told = machine.done(&node, &["--uninstall"]);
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
fn the_service_network_is_installed_alone_and_removed_again() {
    let machine = Machine::new();
    let document = "
name: x
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {mgmt-host-1: {first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-1.12.6}}
services: {shop: {image: shop, placement: mgmt-host-1}}
";
    let node = rendered(document, &["compose", "install"], None, &machine.out());
    let (unit, network) = ("rancher-gen-network@services.service", "rancher-gen-172.16.252.0-22");
    assert!(
        fs::read_to_string(node.join("compose.yaml"))
            .unwrap()
            .contains("#   docker network create --subnet ")
    );
    machine.done(&node, &["--any-host"]);
    assert_eq!(machine.enabled(), [unit]);
    assert!(machine.log().contains(&format!("start {unit}")));

    // It stays as long as a container needs it.
    for (mode, removed) in [(network, false), ("bridge", true)] {
        let docker = format!(
            "#!/bin/bash\ncase $* in\n'network ls') echo 'c0ffee   {network}   bridge    local' ;;\n'ps -aq') echo c1 ;;\ninspect*) echo {mode} ;;\n\
             network*) echo \"docker $*\" >>{} ;;\nesac\n",
            machine.path("log").display()
        );
        script(&machine.path("bin"), "docker", &docker);
        machine.done(&node, &["--any-host"]);
        machine.log();
        machine.done(&node, &["--uninstall"]);
        assert_eq!(machine.log().contains(&format!("docker network rm {network}")), removed);
    }
}

#[test]
fn settings_that_the_engine_refuses_are_not_installed() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    fs::create_dir(node.join("docker")).unwrap();
    fs::write(node.join("docker/daemon.json"), "{\"allow-direct-routing\": true}\n").unwrap();
    let installed = machine.path("etc/docker/daemon.json");
    let validates = "#!/bin/bash\n[ \"$1 $2\" = '--validate --config-file' ] && [ -e \"$3\" ] || exit 2\n";
    script(&machine.path("bin"), "dockerd", &format!("{validates}echo unknown option >&2\nexit 1\n"));
    let told = machine.done(&node, &["--no-way-back"]);
    assert!(told.contains("Docker would not start with it: unknown option"), "{told}");
    assert!(!installed.exists() && !told.contains("systemctl restart docker"), "{told}");
    script(&machine.path("bin"), "dockerd", validates);
    let told = machine.done(&node, &["--no-way-back"]);
    assert!(installed.exists() && told.contains("systemctl restart docker"), "{told}");
}

#[test]
fn obsolete_files_are_removed_with_their_units() {
    let machine = Machine::new().with_secret();
    let old = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&old, &["--no-way-back", "--mode", "static"]);
    machine.log();
    // A newer Docker runs health checks itself, and a starter can no longer be replaced.
    let document = HARDENED
        .replace("docker-1.10.3", "docker-1.13.1")
        .replace("    replaceable: true", "    replaceable: false");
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
    machine.done(&new, &["--uninstall"]);
}

#[test]
fn new_comments_reload_no_firewall_and_restart_no_container() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let edit = |file: &str, from: &str, to: &str| {
        let text = std::fs::read_to_string(node.join(file)).unwrap();
        assert!(text.contains(from), "{file}");
        std::fs::write(node.join(file), text.replace(from, to)).unwrap();
    };
    for file in ["iptables/rules.v4", "iptables/firewall.sh", "compose.yaml"] {
        edit(file, "Rendered by", "Written by");
    }
    edit("iptables/rules.v4", "everything else", r#"the \"rest\" -j RETURN"#);
    let printed = machine.done(&node, &[]);
    assert!(printed.contains("put /etc/rancher-gen/iptables/rules.v4"), "{printed}");
    assert!(!printed.contains("firewall.sh load") && !printed.contains("compose.yaml"), "{printed}");
    assert!(machine.done(&node, &[]).contains("nothing to do"));

    edit("iptables/rules.v4", "--dport 68", "--dport 69");
    assert!(machine.done(&node, &["--no-way-back"]).contains("firewall.sh load"));
}

#[test]
fn a_changed_compose_file_updates_running_containers() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    machine.log();
    let node = rendered(
        &HARDENED.replace("rancher/server:v1.1.4", "rancher/server:v1.1.3"),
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
    let new = rendered(&HARDENED.replace("docker-1.10.3", "docker-1.13.1"), &[], None, &machine.path("new"));
    let told = machine.refused(&new, &[]);
    assert!(
        told.contains("  /etc/rancher-gen/compose.yaml\n") && told.contains("  /etc/rancher-gen/health.sh\n"),
        "{told}"
    );
    machine.is_as(&before, "on the disk");

    let told = machine.refused(&node, &["--uninstall"]);
    assert!(told.contains("some files were edited and are still there"), "{told}");
    assert_eq!(fs::read_to_string(&compose).unwrap(), "edited\n");
    assert!(!machine.path("etc/rancher-gen/iptables").exists());
    machine.done(&node, &["--uninstall", "--force"]);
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
    machine.done(&whole, &["--uninstall"]);
    assert!(!machine.lab.loaded().contains("rgen-"));
}

#[test]
fn a_wrong_host_or_platform_is_rejected_before_any_change() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let before = machine.state();
    let other = node.parent().unwrap().join("mgmt-host-2");
    assert!(machine.refused(&other, &[]).contains("this host is not mgmt-host-2"));
    assert!(machine.refused(&other, &["--any-host"]).contains("the firewall could not be loaded here"));
    let elsewhere =
        HARDENED.replace("    groups: server-nodes\n", "    groups: server-nodes\n    interfaces: ens5\n");
    let wrong = rendered(&elsewhere, &[], None, &machine.path("wrong"));
    assert!(machine.refused(&wrong, &[]).contains("there is no interface ens5 here"));
    fs::remove_file(machine.path("bin/docker-compose")).unwrap();
    assert!(machine.refused(&node, &[]).contains("`/usr/local/bin/docker-compose` does not work here"));
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.log(), Vec::<String>::new());
}

#[test]
fn a_part_of_the_outputs_is_installed_as_far_as_it_goes() {
    let machine = Machine::new();
    // No firewall: its unit and the engine's drop-in would keep the engine from starting.
    let node =
        rendered(HARDENED, &["compose", "rancher", "systemd", "install"], None, &machine.path("no-firewall"));
    machine.done(&node, &[]);
    assert!(!machine.path("etc/systemd/system/rancher-gen-firewall.service").exists());
    assert!(!machine.path("etc/systemd/system/docker.service.d/10-rancher-gen-firewall.conf").exists());
    assert_eq!(
        machine.enabled(),
        ["rancher-gen-guard@node.timer", "rancher-gen-health.timer", "rancher-gen-managed.target"]
    );
    assert!(machine.done(&node, &[]).contains("nothing to do"));
    // Installing a partial render keeps the firewall of an earlier full install.
    let whole = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&whole, &["--no-way-back"]);
    assert!(machine.refused(&node, &[]).contains("the installed one would go"));
    machine.done(&node, &["--force"]);
    assert!(!machine.lab.loaded().contains("RANCHER-GEN"));
    machine.done(&node, &["--uninstall"]);

    let node = rendered(HARDENED, &["iptables", "install"], None, &machine.path("firewall"));
    let told = machine.done(&node, &["--no-way-back"]);
    assert!(machine.firewall_is_loaded());
    assert!(machine.enabled().is_empty() && !told.contains("enable"), "{told}");
    machine.done(&node, &["--uninstall"]);

    let node = rendered(HARDENED, &["systemd", "install", "iptables"], None, &machine.path("units"));
    assert!(machine.refused(&node, &[]).contains("was not rendered"));
    let node = rendered(HARDENED, &["install"], None, &machine.path("nothing"));
    assert!(machine.refused(&node, &[]).contains("there is nothing here to install"));
}

#[test]
fn an_image_is_filled_below_a_folder_and_nothing_is_started() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let root = machine.path("image");
    fs::create_dir(&root).unwrap();
    let (before, loaded) = (machine.state(), machine.lab.loaded());
    let words = ["--root", root.to_str().unwrap()];
    assert!(
        machine.refused(&node, &["--root", "no-such-folder"]).contains("--root needs a folder that is there")
    );
    let told = machine.done(&node, &words);
    assert!(told.contains("still to do"), "{told}");
    let links = snapshot(&root.join("etc/systemd/system"));
    for unit in [
        "multi-user.target.wants/rancher-gen-managed.target",
        "multi-user.target.wants/rancher-gen-firewall.service",
        "timers.target.wants/rancher-gen-health.timer",
    ] {
        assert!(links.contains_key(Path::new(unit)), "{unit}: {:?}", links.keys());
    }
    assert!(!links.contains_key(Path::new("multi-user.target.wants/rancher-gen-static.target")));
    assert!(machine.done(&node, &words).contains("nothing to do"));
    machine.done(&node, &[words[0], words[1], "--mode", "static"]);
    let links = snapshot(&root.join("etc/systemd/system"));
    assert!(links.contains_key(Path::new("multi-user.target.wants/rancher-gen-static.target")));
    assert!(!links.contains_key(Path::new("multi-user.target.wants/rancher-gen-managed.target")));
    machine.done(&node, &[words[0], words[1], "--uninstall"]);
    let mut left = snapshot(&root);
    // systemctl removes a link and not the folder that it made for it.
    left.retain(|path, _| !path.to_str().unwrap().ends_with(".wants"));
    assert_eq!(
        left.keys().filter(|path| !Path::new("etc/systemd/system").starts_with(path)).count(),
        0,
        "{left:?}"
    );
    machine.is_as(&before, "on the disk");
    assert_eq!(machine.lab.loaded(), loaded);
    assert_eq!(machine.log(), Vec::<String>::new());
}

#[test]
fn an_installation_that_was_killed_is_finished_by_the_next_run() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let clean = machine.state();
    machine.done(&node, &["--no-way-back"]);
    let installed = machine.state();
    for (name, call) in [("mv", 1), ("mv", 12), ("systemctl", 2)] {
        machine.done(&node, &["--uninstall"]);
        machine.is_as(&clean, "uninstalled");
        deadly(&machine, name, call);
        killed(&machine, &node, &["--no-way-back"], name);
        machine.done(&node, &["--no-way-back"]);
        machine.is_as(&installed, &format!("{name}, call {call}"));
        assert!(machine.firewall_is_loaded() && machine.enabled().len() == 5);
        assert!(machine.done(&node, &[]).contains("nothing to do"), "{name}, call {call}");
    }
}

#[test]
fn rules_that_were_put_there_and_not_loaded_are_loaded_by_the_next_run() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    machine.done(&node, &["--no-way-back"]);
    let node = rendered(
        &HARDENED
            .replace("6379/tcp, from: self, purpose: redis", "6379-6380/tcp, from: self, purpose: another"),
        &[],
        None,
        &machine.out(),
    );
    // The rules are loaded after daemon-reload.
    deadly(&machine, "systemctl", 1);
    killed(&machine, &node, &["--no-way-back"], "systemctl");
    let rules = fs::read_to_string(machine.path("etc/rancher-gen/iptables/rules.v4")).unwrap();
    assert!(rules.contains("another"));
    let loaded = machine.lab.loaded();
    assert!(!loaded.contains("another") && loaded.contains("RANCHER-GEN"));
    machine.done(&node, &["--no-way-back"]);
    assert!(machine.lab.loaded().contains("another") && machine.firewall_is_loaded());
}

#[test]
fn an_uninstallation_that_was_killed_is_finished_by_the_next_run() {
    let machine = Machine::new();
    let node = rendered(HARDENED, &[], None, &machine.out());
    let clean = machine.state();
    for (name, call) in [("rm", 20), ("systemctl", 9)] {
        machine.done(&node, &["--no-way-back"]);
        deadly(&machine, name, call);
        killed(&machine, &node, &["--uninstall"], name);
        machine.done(&node, &["--uninstall"]);
        machine.is_as(&clean, &format!("{name}, call {call}"));
        assert!(!machine.lab.loaded().contains("RANCHER-GEN"));
    }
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

const WEB: &str = "web: {image: 'shop/web:1', placement: mgmt-host-1}";

/// A node with these services.
fn shop(services: &str) -> String {
    format!(
        "
name: x
network: {{name: lab, cidr: 172.22.0.0/16, subnets: {{a: {{cidr: 172.22.1.0/24}}}}}}
nodes: {{mgmt-host-1: {{first-address: {{a: 172.22.1.210}}, os: debian-12, engine: docker-1.12.6}}}}
services: {{{services}}}
"
    )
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
fn an_unhealthy_container_is_reported_with_its_reason_and_the_next_step() {
    let machine = Machine::new();
    let text = shop(WEB);
    let node = rendered(&text, &["compose", "systemd", "install"], None, &machine.out());
    let conf = fs::read_to_string(node.join("node.conf")).unwrap();
    assert!(conf.contains("\nPATIENCE=60\n"), "{conf}");
    fs::write(node.join("node.conf"), conf.replace("PATIENCE=60", "PATIENCE=1")).unwrap();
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
    let node = rendered(&text.replace("web:1", "web:2"), &only, None, &machine.out());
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
    machine.done(&node, &["--uninstall"]);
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
    run(machine.command("bash").args([own, "--uninstall"]));
    assert!(!machine.path("var-lib/rancher-gen").exists());
}

#[test]
fn docker_is_installed_in_the_stated_version_where_there_is_none() {
    let machine = Machine::new();
    let bin = machine.path("bin");
    let text = shop(WEB);
    // The system's package fits, or only one of Docker's repository does, or none.
    for (engine, packages) in [
        ("docker-20.10", "docker.io=20.10.24+dfsg1-1 docker-compose-plugin"),
        (
            "docker-27.3.1",
            "docker-ce=5:27.3.1-1~debian docker-ce-cli=5:27.3.1-1~debian containerd.io docker-compose-plugin",
        ),
        (
            "docker-27.3",
            "docker-ce=5:27.3.10-1~debian docker-ce-cli=5:27.3.10-1~debian containerd.io docker-compose-plugin",
        ),
        ("docker-28", ""),
    ] {
        let _ = fs::remove_file(bin.join("docker"));
        let _ = fs::remove_file(machine.path("etc/apt/sources.list.d/docker.list"));
        script(
            &bin,
            "apt-cache",
            "#!/bin/bash\ncase $2 in\ndocker.io) echo ' docker.io | 20.10.24+dfsg1-1 | x' ;;\n\
             docker-ce) [ ! -e /etc/apt/sources.list.d/docker.list ] || \
             printf ' docker-ce | 5:%s-1~debian | x\\n' 27.3.10 27.3.1 2.7.3 ;;\nesac\n",
        );
        script(&bin, "curl", "#!/bin/bash\n");
        let apt = "#!/bin/bash\ncase $* in *docker*) echo \"$*\" >>LOG; printf '#!/bin/bash\\n' >/usr/local/bin/docker\n\
                   chmod +x /usr/local/bin/docker; printf '[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/docker.service ;; esac\n";
        script(&bin, "apt-get", &apt.replace("LOG", machine.path("log").to_str().unwrap()));
        let text = text.replace("docker-1.12.6", engine);
        let node = rendered(&text, &["compose", "systemd", "install"], None, &machine.out());
        machine.log();
        // Compose would be in /usr/bin, which is not this machine's own.
        let told = machine.refused(&node, &[]);
        let log = machine.log();
        if packages.is_empty() {
            assert!(
                told.contains("no package has Docker 28. Write one of these as `engine`: 27.3.10 27.3.1"),
                "{told}"
            );
            assert_eq!(log, Vec::<String>::new());
        } else {
            assert!(
                log[0].ends_with(&format!("install --no-install-recommends {packages}")),
                "{log:?}\n{told}"
            );
            assert!(log.contains(&"start docker".to_owned()), "{log:?}");
        }
    }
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
    machine.done(&node, &["--uninstall"]);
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
fn health_is_about_the_installed_containers_and_changes_nothing() {
    let machine = Machine::new();
    let text = shop(WEB);
    let old = rendered(&text, &[], None, &machine.out());
    let new = rendered(&text.replace("web: ", "site: "), &[], None, &machine.path("new"));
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
