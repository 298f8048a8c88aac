//! What a first deployment meets: ports that other programs hold, new named volumes, and a database that initialises.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;

fn topology(services: &str) -> String {
    let head = PAIR.split_once("services:").unwrap().0;
    format!("{head}services:\n{services}")
}

/// Its health check passes at once, while it has only a Unix socket.
const DATABASE: &str = "#!/bin/bash
redis-server --port 0 --unixsocket /tmp/socket &
until [ -e /tmp/initialised ]; do sleep 0.2; done
kill $! && wait
exec redis-server --protected-mode no --unixsocket /tmp/socket
";

#[test]
fn a_job_waits_for_the_port_of_a_database_on_another_node() {
    let Pair { cluster, .. } = &Pair::new(2);
    cluster.build("n-1", "lab/db:1", DATABASE);
    let file = topology(
        "  db: {placement: n-1, image: 'lab/db:1', publish: '6379:6379', health: {probe: {command: [redis-cli, -s, /tmp/socket, ping]}}}
  migrate: {placement: n-2, image: 'lab/servers:1', job: true, traffic-to: db, environment: {KEY: {secret: KEY}},
    command: [sh, -c, 'seq 50; echo \"the key is $KEY\"; redis-cli -h 10.50.1.11 incrby runs 700']}
",
    )
    .edited("purpose: operator}", "purpose: operator}, {port: 6379/tcp, from: self, purpose: database}");
    std::fs::write(cluster.desk().join("secrets.env"), "KEY=correct-horse\n").unwrap();
    // The database finishes only after the deployment has said that it waits.
    cluster.write(&file);
    let mut deployment =
        cluster.rancher_gen("deploy --yes --secrets secrets.env").stdout(Stdio::piped()).spawn().unwrap();
    let mut printed = String::new();
    for line in BufReader::new(deployment.stdout.take().unwrap()).lines().map(Result::unwrap) {
        if line.contains("waiting for db to accept clients") {
            cluster.run("n-1", "docker exec db touch /tmp/initialised");
        }
        printed += &line;
        printed.push('\n');
    }
    assert!(deployment.wait().unwrap().success(), "{printed}");
    assert_says(&printed, "waiting for db to accept clients on port 6379, before the job migrate");
    assert_says(
        &printed,
        "the output of the job migrate on n-2: ... (`rancher-gen logs topology.yaml --ssh-config ssh_config migrate` has the earlier",
    );
    assert_says(&printed, "49 50 the key is *** 700");
}

/// The images have the user `app`. In `lab/rooted:1`, `/empty` and `/seeded` are folders of root.
const IMAGES: &str =
    "docker run --name user --entrypoint sh lab/idle:1 -c 'groupadd -g 1600 staff2 && useradd -u 1500 app'
docker commit -c 'USER app' -c 'ENTRYPOINT [\"/script\"]' -c 'CMD []' user lab/app:1
docker run --name rooted -u 0 --entrypoint sh lab/app:1 -c 'mkdir /empty /seeded && touch /seeded/.keep'
docker commit -c 'USER app' -c 'ENTRYPOINT [\"/script\"]' -c 'CMD []' rooted lab/rooted:1
docker rm user rooted
docker run --rm -v old:/old --entrypoint touch lab/idle:1 /old/file
docker volume create unused";

#[test]
fn a_port_of_another_program_is_refused_and_new_volumes_belong_to_their_users() {
    let Pair { cluster, .. } = &Pair::new(1);
    let run = |command: &str| cluster.run("n-1", command);
    run(&format!("set -e\n{IMAGES}"));
    let file = topology(
        "  web: {placement: n-1, image: 'lab/app:1', publish: '8001:80', volumes: ['media:/app/media', 'old:/old', 'unused:/unused']}
  worker: {placement: n-1, image: 'lab/app:1', volumes: 'media:/uploads'}
  reader: {placement: n-1, image: 'lab/idle:1', after: web, volumes: 'media:/srv:ro'}
  rooted: {placement: n-1, image: 'lab/rooted:1', volumes: ['empty:/empty', 'seeded:/seeded']}
  numeric: {placement: n-1, image: 'lab/app:1', user: '1700:staff2', volumes: 'numeric:/data'}
  stated: {placement: n-1, image: 'lab/idle:1', volume-owner: '1800:1801', volumes: 'stated:/data'}
  agent: {placement: n-1, run: [/usr/bin/python3, -m, http.server, '8002'], listen: 8002}
load-balancers:
  front: {kind: haproxy, placement: n-1, targets: n-1, listeners: [{listen: 80/tcp, forward: 8002/tcp}, {listen: 81/tcp, forward: 8002/tcp}]}
",
    )
    .replace("count: 2", "count: 1");

    // The package's own HAProxy has port 81, and the deployment replaces it.
    run(
        "printf 'listen own\\n bind :81\\n' >>/etc/haproxy/haproxy.cfg && systemctl unmask haproxy && systemctl start haproxy",
    );
    run("for port in 8001 8002; do systemd-run --unit old-$port python3 -m http.server $port; done");
    run("docker run -d --name legacy -p 80:80 lab/idle:1");
    cluster.wait_for("n-1", "[ $(ss -ltn4 | grep -cE ':(80|81|8001|8002) ') = 4 ]");
    let printed = cluster.deploy_fails(&file, "--accept edited-files", "ports are in use on n-1");
    assert_says(&printed, "web needs the port 8001/tcp, but python3 (process");
    assert_says(&printed, "agent needs the port 8002/tcp, but python3 (process");
    assert_says(&printed, "systemctl stop old-8002.service");
    assert_says(&printed, "haproxy needs the port 80/tcp, but the container legacy has it");
    assert!(!printed.contains("81/tcp"), "{printed}");
    run("[ ! -e /etc/rancher-gen ]");

    run("systemctl stop old-8001 old-8002 && docker rm -f legacy");
    cluster.deploy(&file, "--accept edited-files");
    run("docker exec web touch /app/media/a /unused/a && docker exec worker touch /uploads/b");
    run("docker exec rooted touch /empty/a /seeded/.keep /seeded/a");
    let owners =
        "cd /var/lib/docker/volumes && stat -c %u:%g {numeric,stated,old}/_data old/_data/file | xargs";
    assert_eq!(run(owners), "1700:1600 1800:1801 0:0 0:0");
    // Its own services hold the ports now.
    assert_says(&cluster.deploy(&file, ""), "nothing to do");
}
