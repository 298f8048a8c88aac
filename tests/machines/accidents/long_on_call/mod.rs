//! Ordinary administration: clones, snapshots, disks and replaced servers, with a pipeline that deploys at any moment.
//!
//! After each accident, the operator pastes the first advised command. Within three commands the cluster is healthy, and a client
//! outside finds each confirmed write that still existed. No backup is gone, and a clone has not changed its original.

mod pasting;

use std::fs;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use fastrand::Rng;

use self::pasting::{Outcome, follow};
use super::tell;
use crate::series::Series;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, Disk, People, on_machines};
use crate::support::tools::{feed, installed};
use crate::support::wait::eventually;
use crate::support::webhook::Webhook;

const TOPOLOGY: &str = "
name: club
container-firewall: enforce
nodes: {n: {os: debian-12, engine: docker-20.10.24, hosts: {HOSTS}}}
endpoints:
  operator: {addresses: 10.50.1.70, ports: 8065, traffic-to: 'n:22'}
  box: {addresses: 10.50.1.12, ports: 22}
  client: {addresses: 10.50.1.99, traffic-to: store}
backups: {to: 'sftp:root@10.50.1.12:/srv', traffic-to: box}
alerts: {webhook: {secret: HOOK}, heartbeat: {secret: BEAT}, traffic-to: 'operator:8065'}
x-server: &server {image: 'lab/store:1', command: [/server], stop-signal: KILL, health: {probe: {tcp: 7000}}}
services:
  web: {<<: *server, placement: n, listen: 7000, environment: {VERSION: 'RELEASE'}}
  store:
    <<: *server
    placement: n1
    publish: '7000:7000'
    volumes: ['rows:/data', 'exports:/exports']
    backup: {schedule: '@yearly', copy: running}
";

/// The first node has the data.
const NODES: [(&str, &str); 3] = [("n1", "10.50.1.21"), ("n2", "10.50.1.22"), ("n3", "10.50.1.23")];
const SPARE: (&str, &str) = ("spare", "10.50.1.31");

const PIPELINE: &str = "deploy --rollback-on-failure --secrets secrets.env";
const BACKUP: &str = "systemctl start rancher-gen-job@backup-store";

type Accident = fn(&mut Club);

const ACCIDENTS: [(&str, Accident); 6] = [
    ("a rehearsal on a clone", Club::rehearse),
    ("a reset to a snapshot", Club::reset),
    ("Docker moves to another folder", Club::move_docker),
    ("the disk is full", Club::fill_disk),
    ("the server is replaced", Club::replace_server),
    ("something is stopped after a rollback", Club::stop_after_rollback),
];

struct Club {
    cluster: Cluster,
    hook: Webhook,
    random: Rng,
    nodes: &'static [(&'static str, &'static str)],
    release: u32,
    /// The confirmed writes that have to exist.
    rows: Vec<String>,
}

#[test]
fn the_first_advice_repairs_one_server() {
    play(1);
}

#[test]
fn the_first_advice_repairs_three_servers() {
    play(3);
}

fn play(node_count: usize) {
    let series = Series::chosen(1, ACCIDENTS.len(), ACCIDENTS.len());
    let mut club = Club::new(&NODES[..node_count], series.seed);
    let mut upcoming = Vec::new();
    for count in 1..=series.length {
        if upcoming.is_empty() {
            upcoming = ACCIDENTS.to_vec();
            club.random.shuffle(&mut upcoming);
        }
        let (began, (title, accident)) = (Instant::now(), upcoming.pop().unwrap());
        tell(&format!("{count} of {node_count} nodes: {title}"));
        club.write();
        accident(&mut club);

        let backups = club.stored_backups();
        let first_command = if club.random.bool() { club.next_release() } else { "status" };
        assert_eq!(follow(&club.cluster, first_command, "topology.yaml"), Outcome::Healthy);
        assert_eq!(
            club.ask("read").unwrap().lines().collect::<Vec<_>>(),
            [&club.rows[..], &["end".to_owned()]].concat()
        );
        let remaining = club.stored_backups();
        assert!(backups.iter().all(|backup| remaining.contains(backup)));
        tell(&format!(
            "{count} of {node_count} nodes: ok after {:.0?}, with {first_command}",
            began.elapsed()
        ));
    }
    club.cluster.run("n1", BACKUP);
}

impl Club {
    fn new(nodes: &'static [(&'static str, &'static str)], seed: u64) -> Self {
        let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
        let mut cluster = Cluster::new(&people, &[("box", "10.50.1.12/24")]);
        for (name, address) in nodes.iter().chain([&SPARE]) {
            cluster.add_with_own_disk(name, &format!("{address}/24"), Disk::Loop);
        }
        let hook = cluster.webhook("10.50.1.70:8065");
        cluster.off(SPARE.0);
        let key = fs::read_to_string(installed("debian-12").join("key")).unwrap();
        let secrets = format!("BACKUP_PASSWORD=of-the-club\nBACKUP_SSH_KEY='{key}'\n{}", hook.secrets());
        fs::write(cluster.desk().join("secrets.env"), secrets).unwrap();

        let mut club =
            Self { cluster, hook, random: Rng::with_seed(seed), nodes, release: 0, rows: Vec::new() };
        for (name, _) in nodes {
            club.provide(name);
        }
        let pipeline = club.next_release();
        assert_eq!(follow(&club.cluster, pipeline, "topology.yaml"), Outcome::Healthy);
        club.write();
        club.cluster.run("n1", BACKUP);
        club
    }

    /// Gives an empty machine its packages and the image. Without the lab's other images, Docker's folder is quick to copy.
    fn provide(&self, node: &str) {
        self.cluster.offer(node, "restic");
        let build = format!(
            "set -e; mkdir -p /tmp/image/bin; cd /tmp/image; install /dev/stdin server; cp {}/bin/busybox bin
             for name in sh nc cat sync wc sleep; do ln -s busybox bin/$name; done
             docker image prune -af; tar -c --sort=name --mtime=@1 . | docker import - lab/store:1",
            on_machines("docker")
        );
        feed(&mut self.cluster.machines[node].command(&build), include_str!("../scripts/server"));
    }

    fn topology(&self, nodes: &[(&str, &str)]) -> String {
        let hosts: Vec<String> = nodes.iter().map(|(name, address)| format!("{name}: {address}")).collect();
        TOPOLOGY.replace("HOSTS", &hosts.join(", ")).replace("RELEASE", &self.release.to_string())
    }

    /// Changes the file, and returns the pipeline's command.
    fn next_release(&mut self) -> &'static str {
        self.release += 1;
        self.cluster.write(&self.topology(self.nodes));
        PIPELINE
    }

    fn ask(&self, request: &str) -> Option<String> {
        let request = format!("{request}\n");
        self.cluster.stranger.inside(move || {
            let socket = format!("{}:7000", NODES[0].1).parse().unwrap();
            let mut stream = TcpStream::connect_timeout(&socket, Duration::from_secs(5)).ok()?;
            stream.write_all(request.as_bytes()).ok()?;
            let mut answer = String::new();
            stream.read_to_string(&mut answer).ok()?;
            Some(answer)
        })
    }

    fn write(&mut self) {
        let row = format!("row-{}", self.random.u32(..));
        assert!(self.ask(&row).is_some_and(|answer| answer.contains(" / ")), "the client cannot write");
        self.rows.push(row);
    }

    /// Returns their ids, the newest first.
    fn stored_backups(&self) -> Vec<String> {
        let files = self.cluster.run("box", "ls -t /srv/club/store/snapshots");
        files.lines().map(|name| name[..8].to_owned()).collect()
    }

    fn await_containers(&self, machine: &str) {
        self.cluster.wait_for(machine, "/etc/rancher-gen/alerts/install.sh --health");
    }

    fn on_all_nodes(&self, command: &str) -> Vec<String> {
        self.nodes.iter().map(|(name, _)| self.cluster.run(name, command)).collect()
    }

    fn rehearse(&mut self) {
        let state = "docker inspect -f '{{.Id}} {{.State.StartedAt}}' $(docker ps -q); cat /var/lib/rancher-gen/{history,installed}";
        self.cluster.take_snapshot("n1");
        self.write();
        self.on_all_nodes("systemctl stop rancher-gen-alerts.{timer,service}");
        let before = (self.on_all_nodes(state), self.stored_backups(), self.hook.beats());

        self.cluster.boot_snapshot(SPARE.0);
        if self.random.bool() {
            self.cluster.run(SPARE.0, "tr -d - </proc/sys/kernel/random/uuid >/etc/machine-id");
        }
        self.cluster.run(SPARE.0, &format!("! {BACKUP}"));
        self.cluster.watch(&[SPARE.0], 4);
        assert_says(self.hook.texts().last().unwrap(), "so it can be a copy");

        let (file, spare) = (self.cluster.desk().join("spare.yaml"), self.topology(&[("n1", SPARE.1)]));
        fs::write(&file, &spare).unwrap();
        let outcome = follow(&self.cluster, "status", "spare.yaml");
        assert!(
            matches!(&outcome, Outcome::Decision(text) if text.contains("Remove `heartbeat`")),
            "{outcome:?}"
        );
        assert_ne!(follow(&self.cluster, "rollback", "spare.yaml"), Outcome::Healthy);
        assert_eq!(self.stored_backups(), before.1);
        fs::write(&file, spare.replace("heartbeat: {secret: BEAT}, ", "")).unwrap();
        assert_eq!(follow(&self.cluster, PIPELINE, "spare.yaml"), Outcome::Healthy);

        // The clone's own backup is the only new one.
        assert_eq!(
            (self.on_all_nodes(state), self.stored_backups()[1..].to_vec(), self.hook.beats()),
            before
        );
        self.cluster.off(SPARE.0);
        self.on_all_nodes("systemctl start rancher-gen-alerts.timer");
    }

    /// The writes since the snapshot then exist only in a backup.
    fn reset(&mut self) {
        self.cluster.take_snapshot("n1");
        let rows = self.rows.clone();
        if self.random.bool() {
            self.cluster.ends_with(0, &format!("restore store --yes --backup {}", self.stored_backups()[0]));
        }
        self.write();
        self.cluster.run("n1", BACKUP);
        self.cluster.boot_snapshot("n1");
        self.await_containers("n1");
        self.rows = rows;

        let choice = format!("--backup {}", self.stored_backups()[0]);
        assert_says(&self.cluster.ends_with(1, "restore store --yes"), &choice);
        self.cluster.run("n1", &format!("! {BACKUP}"));
    }

    fn move_docker(&mut self) {
        let copy = r#"set -e; old=$(docker info -f {{.DockerRootDir}}); new=$(mktemp -d /var/lib/docker/.XXXX)
            systemctl stop docker.socket docker; cp -a "$old"/* "$new"; rm -r "$old"/*; mkdir -p /etc/docker
            python3 -c 'import json, os, sys; path = "/etc/docker/daemon.json"
settings = json.load(open(path)) if os.path.exists(path) else {}
json.dump(settings | {"data-root": sys.argv[1]}, open(path, "w"))' "$new""#;
        self.cluster.run("n1", copy);
        if self.random.bool() {
            self.cluster.run("n1", "systemctl start docker");
        }
    }

    /// The file still has the release that was rolled back.
    fn stop_after_rollback(&mut self) {
        let version = "docker inspect -f {{.Config.Env}} web | grep -o 'VERSION=[0-9]*'";
        let before = self.cluster.run("n1", version);
        let pipeline = self.next_release();
        self.cluster.ends_with(0, &format!("{pipeline} --yes"));
        self.cluster.ends_with(0, "rollback --yes");
        for command in ["docker stop store", "/etc/rancher-gen/iptables/firewall.sh stop"] {
            self.cluster.run("n1", command);
            assert_eq!(follow(&self.cluster, "status", "topology.yaml"), Outcome::Healthy);
        }
        assert_eq!(self.cluster.run("n1", version), before);
    }

    /// Only a person knows which files can go.
    fn fill_disk(&mut self) {
        self.cluster.leave_room("n1", Some(0));
        self.cluster.run("n1", &format!("{BACKUP} || true"));
        if self.random.bool() {
            let pipeline = self.next_release();
            assert_ne!(follow(&self.cluster, pipeline, "topology.yaml"), Outcome::Healthy);
        }
        if self.random.bool() {
            self.cluster.run("n1", "systemctl restart docker || true");
            eventually("the last start of Docker", || {
                self.cluster.run("n1", "systemctl is-active docker || true") != "activating"
            });
        }
        self.cluster.leave_room("n1", None);
    }

    /// The backup comes after the last write, so that the restore has to bring back every confirmed one.
    fn replace_server(&mut self) {
        self.cluster.run("n1", BACKUP);
        self.cluster.off("n1");
        self.cluster.wipe("n1");
        self.cluster.offer("n1", "curl");
        self.provide("n1");
        // After a reset, or beside the backups of a clone, the right backup is the user's decision.
        if let Outcome::Decision(printed) = follow(&self.cluster, PIPELINE, "topology.yaml") {
            let choice = format!("--backup {}", self.stored_backups()[0]);
            assert_says(&printed, &choice);
            tell(&format!("    the user chooses {choice}"));
            self.cluster.ends_with(0, &format!("restore store --yes --secrets secrets.env {choice}"));
        }
    }
}
