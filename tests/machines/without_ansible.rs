//! The commands in docs/operation/ansible.md bring rendered files to complete machines without Ansible.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::examples::{onto, rendered_with_firewall_off, top};
use crate::support::tools::installed;

const TOPOLOGY: &str = "
name: pair
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
nodes: {n: {count: 2, first-address: {lan: 10.50.1.11}, os: debian-12, engine: docker-20.10.24, interfaces: eth0, groups: n}}
security-groups: {n: {inbound: [{port: 22/tcp, from: 10.50.1.70/32, purpose: operator}]}}
services:
  web:
    image: lab/servers:1
    command: [sh, -c, 'cp /etc/greeting /tmp/greeting; trap exit TERM; sleep infinity & wait']
    placement: n
    files: [{path: /etc/greeting, text: hello}]
  db:
    image: lab/servers:1
    command: [sh, -c, 'echo started >>/data/log; trap exit TERM; sleep infinity & wait']
    placement: n-1
    volumes: ['/srv/db:/data']
";

/// The block of commands on the page that begins with these words.
fn commands(beginning: &str) -> String {
    let page = fs::read_to_string(top().join("docs/operation/ansible.md")).unwrap();
    let blocks = page.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next());
    blocks.into_iter().find(|block| block.starts_with(beginning)).unwrap().to_owned()
}

/// An `ssh` that knows the machines by their names.
fn ssh(folder: &Path) {
    let config = "Host n-1\nHostName 10.50.1.11\nHost n-2\nHostName 10.50.1.12\nHost *\nStrictHostKeyChecking no\n\
                  UserKnownHostsFile /dev/null\nLogLevel ERROR\n";
    fs::write(folder.join("config"), config).unwrap();
    let program = folder.join("ssh");
    let key = installed("debian-12/key");
    let (config, key) = (folder.join("config"), key.display());
    let text = format!("#!/bin/sh\nexec /usr/bin/ssh -F {} -i {key} \"$@\"\n", config.display());
    fs::write(&program, text).unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn the_commands_in_the_docs_install_and_update_a_cluster() {
    let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
    let cluster = Cluster::new(&people, &[("n-1", "10.50.1.11/24"), ("n-2", "10.50.1.12/24")]);
    let folder = tempfile::tempdir().unwrap();
    ssh(folder.path());
    let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
    let run = |script: &str| {
        fs::write(folder.path().join("update.sh"), script).unwrap();
        let mut bash = cluster.operator.command("bash");
        bash.args(["-eo", "pipefail", "update.sh"]).current_dir(&folder).env("PATH", &path);
        let output = bash.output().unwrap();
        let told =
            [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned()).concat();
        assert!(output.status.success(), "{told}");
    };
    let names = "docker ps --format '{{.Names}}' | sort | xargs";

    let update = commands("nodes=").replace("n-1 n-2 n-3", "n-1 n-2");
    onto(&rendered_with_firewall_off(TOPOLOGY).tree, &folder.path().join("rendered"));
    run(&update);
    assert_eq!(cluster.run("n-1", names), "db web");
    assert_eq!(cluster.run("n-2", names), "web");

    // Another file, and the database moves with its data.
    let new = TOPOLOGY.edited("text: hello", "text: welcome").edited("placement: n-1", "placement: n-2");
    onto(&rendered_with_firewall_off(&new).tree, &folder.path().join("rendered"));
    run(&commands("ssh root@n-1 docker stop db"));
    run(&update);
    assert_eq!(cluster.run("n-1", names), "web");
    assert_eq!(cluster.run("n-2", names), "db web");
    assert_eq!(cluster.run("n-2", "cat /srv/db/log | xargs"), "started started");
    for node in ["n-1", "n-2"] {
        assert_eq!(cluster.run(node, "docker exec web cat /tmp/greeting"), "welcome");
    }

    // The playbook finds the data of a cluster that it has never seen.
    onto(&rendered_with_firewall_off(TOPOLOGY).tree, &folder.path().join("rendered"));
    cluster.refused(&folder.path().join("rendered"), &[], "db moves from n-2 to n-1");
}
