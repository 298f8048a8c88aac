//! A new user's way from `rancher-gen init` to a running cluster, with Debian 13, `deploy` and the newest Ansible.

use std::fs;
use std::path::Path;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::cluster::{Cluster, People, System};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::tools::{feed, installed, run};
use crate::support::visitor::get;
use crate::support::wait::eventually;

const NODES: [(&str, &str); 2] = [("web-1", "10.20.1.10/16"), ("web-2", "10.20.1.11/16")];

/// The edits that the comments in the file ask for. The machines reach only Debian's own packages, so they get its Docker.
const EDITS: [(&str, &str); 9] = [
    ("\n  provider: aws", ""),
    ("  unique-names:", "  # unique-names:"),
    ("count: 3", "count: 2"),
    (", b: 10.20.2.10, c: 10.20.3.10", ""),
    ("203.0.113.0/24", "10.20.9.0/28"),
    ("  front:\n", "  front:\n    kind: haproxy\n    placement: web\n    address: 10.20.1.100\n"),
    ("registry.example.com/", "127.0.0.1:5000/"),
    ("image: redis", "image: 127.0.0.1:5000/redis"),
    ("docker-29", "docker-26.1"),
];

/// The name, the tag and the script of each image.
const IMAGES: [[&str; 3]; 2] = [
    ["app", "1.4.2", "echo $SESSION_KEY >index.html; echo >health; exec /busybox httpd -f -p 8080"],
    ["redis", "7.4.11", "exec /busybox nc -ll -p 6379 -e /busybox sh -c 'read line; echo +PONG'"],
];

/// Gives a machine the user `admin` with sudo, and a registry with the images.
fn prepare(cluster: &Cluster, node: &str) {
    let machine = &cluster.machines[node];
    let registry = fs::File::open(installed("registry/usr/bin/docker-registry")).unwrap();
    run(machine.command("install /dev/stdin /root/registry").stdin(registry));
    cluster.run(
        node,
        "set -e; useradd -m admin; cp -r /root/.ssh /home/admin; chown -R admin /home/admin
        echo 'admin ALL=NOPASSWD: ALL' >/etc/sudoers.d/admin
        echo '{version: 0.1, storage: {inmemory: {}}, http: {addr: \"127.0.0.1:5000\"}}' >/root/registry.yaml
        systemd-run /root/registry serve /root/registry.yaml; ! command -v docker haproxy",
    );
    for [name, tag, script] in IMAGES {
        let mut push = machine.network.command("bash");
        push.arg(top().join("tests/data/cluster/push-image")).args([name, tag]);
        run(push.arg(installed("docker/bin/busybox")).arg(script));
    }
}

fn write_and_render(folder: &Path) {
    assert_eq!(rancher_gen(folder, &["init", "web.yaml"]).code, Some(0));
    let mut text = fs::read_to_string(folder.join("web.yaml")).unwrap();
    for (from, to) in EDITS {
        text = text.edited(from, to);
    }
    fs::write(folder.join("web.yaml"), text).unwrap();
    let ran = rancher_gen(folder, &["render", "web.yaml", "--out", "rendered"]);
    assert!(ran.code == Some(0) && !ran.err.contains("warning"), "{}", ran.err);

    fs::write(folder.join("secrets.yaml"), "secrets: {SESSION_KEY: 'from the vault'}").unwrap();
    fs::write(folder.join("password"), "a-long-password").unwrap();
    run(std::process::Command::new(installed("newest/bin/ansible-vault"))
        .args(["encrypt", "secrets.yaml", "--vault-password-file", "password"])
        .env("HOME", folder)
        .current_dir(folder));
}

#[test]
fn the_topology_of_init_becomes_a_running_cluster() {
    let folder = tempfile::tempdir().unwrap();
    write_and_render(folder.path());
    let people = People { operator: "10.20.9.1/16", stranger: "10.20.8.1/16" };
    let mut cluster = Cluster::with_system(System::Debian13, &people, &NODES);
    // `deploy` and the playbook have to get the same file.
    cluster.makes_decisions = false;
    for (node, _) in NODES {
        prepare(&cluster, node);
    }

    let mut vault = std::process::Command::new(installed("newest/bin/ansible-vault"));
    vault.args(["view", "secrets.yaml", "--vault-password-file", "password"]);
    let secrets = run(vault.env("HOME", folder.path()).current_dir(folder.path()));
    cluster.write(&fs::read_to_string(folder.path().join("web.yaml")).unwrap());
    let printed = feed(&mut cluster.rancher_gen("deploy --yes --user admin --secrets -"), &secrets);
    assert!(!printed.contains("note:"), "{printed}");
    eventually("the page", || is_served(&cluster));
    assert_eq!(page(&cluster, "10.20.1.10:8080"), None);

    cluster.refused(&folder.path().join("rendered"), &["-e", "ansible_user=admin"], "Add -b");

    // The playbook takes over, and keeps the secrets. It ends with a warning about ufw.
    cluster.run("web-2", "apt-get -qy install ufw && ufw allow ssh && ufw allow from 10.20.1.10 && ufw allow 80 && ufw --force enable");
    let printed = cluster.update(&folder.path().join("rendered"), &["-b", "-e", "ansible_user=admin"]);
    assert_eq!(printed.matches("changed=0").count(), 2);
    assert_says(printed.split_once("WARNING: ufw").unwrap().1, "[web-2] => msg: 'ufw is enabled");
    cluster.run("web-2", "ufw disable");
    assert_says(&cluster.run("web-1", "docker exec app /busybox env"), "SESSION_KEY=from the vault");
    assert!(!cluster.run("web-1", "cat /etc/rancher-gen/secrets.env").contains("None"));

    let has_address = |node| !cluster.run(node, "ip -o address show to 10.20.1.100").is_empty();
    let (active, standby) = if has_address("web-1") { ("web-1", "web-2") } else { ("web-2", "web-1") };
    cluster.run(active, "systemctl stop haproxy");
    eventually("the address on the other node", || has_address(standby) && is_served(&cluster));

    // The playbook installs a new machine, with the secrets from the vault. It then serves alone.
    let (_, address) = NODES.into_iter().find(|(node, _)| *node == active).unwrap();
    cluster.replace(active, address);
    prepare(&cluster, active);
    let words = "-b -e ansible_user=admin -e @../../secrets.yaml --vault-password-file ../../password";
    cluster.update(&folder.path().join("rendered"), &words.split(' ').collect::<Vec<_>>());
    cluster.off(standby);
    eventually("the page from the new machine", || is_served(&cluster));
}

fn page(cluster: &Cluster, address: &'static str) -> Option<String> {
    cluster.stranger.inside(move || get(address.parse().unwrap()))
}

fn is_served(cluster: &Cluster) -> bool {
    page(cluster, "10.20.1.100:80").as_deref() == Some("from the vault\n")
}
