//! A first installation: its order, its parts, and its repetition after an interruption.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use super::{WEB, shop};
use crate::support::edit::Edit as _;
use crate::support::examples::HARDENED;
use crate::support::lab::script;
use crate::support::machine::{Machine, UNINSTALL, deadly, killed, rendered, snapshot};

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
            && !["README.md", "install.sh", "node.conf", "ports.list", "probe.sh"].contains(&name)
            && !path.starts_with("iptables/complete")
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
    machine.done(&node, &UNINSTALL);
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
        machine.done(&node, &UNINSTALL);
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
    machine.done(&node, &UNINSTALL);

    let node = rendered(HARDENED, &["iptables", "install"], None, &machine.path("firewall"));
    let told = machine.done(&node, &["--no-way-back"]);
    assert!(machine.firewall_is_loaded());
    assert!(machine.enabled().is_empty() && !told.contains("enable"), "{told}");
    machine.done(&node, &UNINSTALL);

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
    machine.done(&node, &[&words[..2], &UNINSTALL].concat());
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
        machine.done(&node, &UNINSTALL);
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
        let text = text.edited("docker-1.12.6", engine);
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
