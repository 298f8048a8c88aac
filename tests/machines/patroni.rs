//! `examples/patroni` on six machines, with the commands of its README.

use std::collections::BTreeSet;
use std::fs;
use std::net::TcpStream;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use rancher_topology::rollout::{ActiveCheck, active_check};

use crate::support::cli::{assert_says, lines_without_waits};
use crate::support::cluster::{Cluster, People, System};
use crate::support::edit::Edit as _;
use crate::support::examples::{top, topology};
use crate::support::fixtures::processes;
use crate::support::netns::Namespace;
use crate::support::tools::{installed, program, run};
use crate::support::wait::eventually;

const MACHINES: [(&str, &str); 6] = [
    ("db-1", "10.60.1.11/16"),
    ("db-2", "10.60.1.12/16"),
    ("db-3", "10.60.1.13/16"),
    ("lb-1", "10.60.1.21/16"),
    ("lb-2", "10.60.1.22/16"),
    ("monitor", "10.60.1.31/16"),
];

const README: &str = include_str!("../../examples/patroni/README.md");

const PASSWORD: &str = "p$ss \"word\"";

struct Lab {
    cluster: Cluster,
}

impl Lab {
    fn new() -> Self {
        let people = People { operator: "10.60.8.1/16", stranger: "10.60.7.1/16" };
        let mut lab = Self { cluster: Cluster::with_system(System::Debian13, &people, &MACHINES) };
        // This system has psql.
        lab.cluster.add_with_system(System::Debian12WithoutDocker, "client", "10.60.9.1/16");
        run(program("cp").arg("-rT").arg(top().join("examples/patroni")).arg(lab.cluster.desk()));
        let key = fs::read_to_string(installed("debian-12").join("key")).unwrap();
        let secrets = format!(
            "secrets: {{POSTGRES_PASSWORD: '{PASSWORD}', REPLICATION_PASSWORD: k3Jx9qLm, BACKUP_PASSWORD: kept, BACKUP_SSH_KEY: {key:?}}}"
        );
        fs::write(lab.cluster.desk().join("secrets.yaml"), secrets).unwrap();
        lab.edit("backup@10.60.2.5", "root@10.60.9.1");
        lab.edit("\nservices:", "\ncontainer-firewall: enforce\nservices:");
        lab
    }

    fn replace(&mut self, (name, address): (&str, &str)) {
        self.cluster.replace(name, address);
    }

    fn edit(&self, old: &str, new: &str) {
        let file = self.cluster.desk().join("topology.yaml");
        let text = fs::read_to_string(&file).unwrap();
        fs::write(file, text.edited_once(old, new)).unwrap();
    }

    fn deploy(&self) -> String {
        let (folder, rendered) = (self.cluster.desk(), self.cluster.desk().join("rendered"));
        run(Command::new(env!("CARGO_BIN_EXE_rancher-gen"))
            .args(["render", "topology.yaml", "--out", "rendered"])
            .current_dir(folder));
        run(Command::new(rendered.join("certificates.sh")).arg("pki").current_dir(folder));
        self.cluster.ends_with(0, "deploy --yes --secrets secrets.yaml --secrets pki/certificates.yaml")
    }

    fn sql(&self, statement: &str) -> Command {
        let server =
            "host=10.60.1.100 user=postgres sslmode=verify-full sslrootcert=/root/ca.crt connect_timeout=2";
        self.cluster.machines["client"].command(&format!(
            "PGPASSWORD='{PASSWORD}' timeout 2 /usr/lib/postgresql/15/bin/psql '{server}' -qAtc '{statement}'"
        ))
    }

    fn query(&self, statement: &str) -> String {
        let mut rows = String::new();
        eventually(statement, || {
            let output = self.sql(statement).output().unwrap();
            rows = String::from_utf8(output.stdout).unwrap();
            output.status.success()
        });
        rows.trim().to_owned()
    }

    /// Writes rows until the cluster has recovered from an event. Prints the longest outage, and checks the rows.
    #[allow(clippy::print_stdout, reason = "the seconds go into the README of the example")]
    fn during(&mut self, title: &str, event: impl FnOnce(&mut Self)) {
        let mut insert = self.sql("insert into writes default values returning id");
        let (stop, streak) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(1)));
        let (stopped, successes) = (Arc::clone(&stop), Arc::clone(&streak));
        let writer = std::thread::spawn(move || {
            let (mut confirmed, mut outage, mut last) = (Vec::new(), Duration::ZERO, Instant::now());
            while !stopped.load(Ordering::Relaxed) && Arc::strong_count(&stopped) > 1 {
                let output = insert.output().unwrap();
                if output.status.success() {
                    confirmed.push(String::from_utf8(output.stdout).unwrap());
                    if successes.fetch_add(1, Ordering::Relaxed) == 0 {
                        outage = outage.max(last.elapsed());
                    }
                    last = Instant::now();
                } else {
                    successes.store(0, Ordering::Relaxed);
                }
                std::thread::sleep(Duration::from_millis(500));
            }
            (confirmed, outage)
        });
        eventually("writes before the event", || streak.load(Ordering::Relaxed) > 2);
        event(self);
        streak.fetch_min(1, Ordering::Relaxed);
        eventually("writes after the event", || streak.load(Ordering::Relaxed) > 10);
        stop.store(true, Ordering::Relaxed);
        let (confirmed, outage) = writer.join().unwrap();
        let stored = self.query("select id from writes");
        let lost = confirmed.iter().filter(|id| !stored.contains(id.trim())).count();
        assert_eq!(lost, 0, "{title}: of {} confirmed writes", confirmed.len());
        println!("patroni, {title}: {:.0} s without writes", outage.as_secs_f64());
    }

    fn wait_for_replicas(&self) {
        eventually("two replicas", || {
            self.query("select sync_state from pg_stat_replication order by 1") == "async\nsync"
        });
    }

    fn power_cycle(&mut self, title: &str, node: &str) {
        self.during(title, |lab| {
            // Otherwise the kernel would close the connections, which a machine without power cannot do.
            lab.cluster.run(node, "ip link set eth0 down");
            lab.cluster.off(node);
        });
        self.cluster.on(node);
        self.cluster.wait_for(node, "/var/lib/rancher-gen/folder/install.sh --health");
        self.wait_for_replicas();
    }

    /// Takes the leader away until its successor has confirmed writes, and then lets it return with its old state.
    fn outlast_leader(&mut self, title: &str, set_absent: impl Fn(&Self, &str, bool)) {
        let leader = self.leader();
        self.during(title, |lab| {
            set_absent(lab, leader, true);
            eventually("the failover", || lab.leader() != leader);
            let count = |lab: &Self| lab.query("select count(*) from writes").parse::<usize>().unwrap();
            let before = count(lab);
            eventually("writes to the successor", || count(lab) > before + 10);
            set_absent(lab, leader, false);
            // The writes are in danger until the old leader has become a replica.
            lab.wait_for_replicas();
        });
    }

    fn leader(&self) -> &'static str {
        let address = self.query("select inet_server_addr()");
        MACHINES.iter().find(|(_, own)| own.starts_with(&address)).unwrap().0
    }

    fn having(&self, nodes: &[&'static str], command: &str) -> Vec<&'static str> {
        let succeeds =
            |node: &&str| self.cluster.machines[*node].command(command).output().unwrap().status.success();
        nodes.iter().copied().filter(succeeds).collect()
    }

    fn etcd_processes(&self) -> [String; 3] {
        ["db-1", "db-2", "db-3"].map(|node| self.cluster.run(node, "systemctl show -p MainPID etcd"))
    }

    fn assert_etcd_members(&self, count: usize) {
        let healthy =
            format!("[ $(etcdctl endpoint health --cluster 2>&1 | grep -c 'is healthy') = {count} ]");
        self.cluster.wait_for("db-1", &with_variables(&healthy));
        assert_eq!(self.cluster.run("db-1", &with_variables("etcdctl member list")).lines().count(), count);
    }
}

fn documented(start: &str) -> String {
    let lines: Vec<_> = README.lines().map(str::trim).filter(|line| line.starts_with(start)).collect();
    assert!(!lines.is_empty(), "{start}");
    lines.join("\n")
}

fn with_variables(command: &str) -> String {
    format!("{}\n{command}", documented("export ETCDCTL"))
}

/// Returns the sockets of the cluster that accept a connection.
fn open_for(client: &Namespace) -> BTreeSet<String> {
    let sockets = [11, 21, 31, 100].into_iter().flat_map(|host| {
        [22, 2379, 2380, 2381, 5432, 8008, 9090, 9100].map(|port| format!("10.60.1.{host}:{port}"))
    });
    let connect = |socket: String| {
        client.thread(move || {
            TcpStream::connect_timeout(&socket.parse().unwrap(), Duration::from_secs(3)).ok().map(|_| socket)
        })
    };
    sockets.map(connect).collect::<Vec<_>>().into_iter().filter_map(|thread| thread.join().unwrap()).collect()
}

fn installation(lab: &Lab) {
    let printed = lab.deploy();
    let notes = lines_without_waits(&printed).into_iter().filter(|line| line.starts_with("note:"));
    assert_eq!(notes.count(), 2, "only those on the first backup: {printed}");
    assert_says(&lab.cluster.ends_with(0, "status"), "healthy; certificate until 20");
    let authority = fs::read_to_string(lab.cluster.desk().join("pki/ca.crt")).unwrap();
    lab.cluster.run("client", &format!("echo '{authority}' >/root/ca.crt"));
    lab.query("create table if not exists writes (id uuid default gen_random_uuid())");
    lab.wait_for_replicas();
    assert_eq!(open_for(&lab.cluster.stranger), BTreeSet::new());
    let office = ["10.60.1.11:22", "10.60.1.21:22", "10.60.1.31:22", "10.60.1.31:9090"];
    assert_eq!(Vec::from_iter(open_for(&lab.cluster.operator)), office);
    lab.cluster.wait_for("monitor", "promtool query instant http://localhost:9090 'sum(up)' | grep '=> 12 '");
    lab.cluster.run("db-1", "patronictl -c /etc/patroni/config.yml list | grep Leader");
    let anonymous =
        with_variables("unset ETCDCTL_CERT ETCDCTL_KEY; etcdctl --command-timeout 2s member list");
    assert_eq!(lab.having(&["db-1"], &anonymous), [""; 0]);
    // Connection tracking alone can let VRRP pass, so the rule itself has to count packets.
    let counted = "iptables-save -c -t mangle | grep -E -- '^.[1-9].* -p (112|vrrp) '";
    assert_ne!(lab.having(&["lb-1", "lb-2"], counted), [""; 0]);
}

fn failures(lab: &mut Lab) {
    let leader = lab.leader();
    lab.power_cycle("the leader", leader);
    assert_ne!(lab.leader(), leader);
    let replica = lab.query("select application_name from pg_stat_replication where sync_state = $$sync$$");
    lab.power_cycle("an etcd member with the sync replica", &replica);
    let holders = |lab: &Lab| lab.having(&["lb-1", "lb-2"], "ip address | grep -F 10.60.1.100/");
    let [active] = holders(lab)[..] else { panic!("{:?}", holders(lab)) };
    lab.power_cycle("the active load balancer", active);
    eventually("one node with the address", || holders(lab).len() == 1);
}

/// Cuts a node off from the other members. The load balancers, and so the clients, still reach it.
fn set_partitioned(lab: &Lab, node: &str, is_cut_off: bool) {
    let rules = if is_cut_off {
        "add table ip cut; add chain ip cut in { type filter hook prerouting priority -400; }; \
         add chain ip cut out { type filter hook output priority -400; }; \
         add rule ip cut in iif eth0 ip saddr 10.60.1.11-10.60.1.13 drop; \
         add rule ip cut out oif eth0 ip daddr 10.60.1.11-10.60.1.13 drop"
    } else {
        "delete table ip cut"
    };
    run(lab.cluster.machines[node].network.command("nft").arg(rules));
}

/// Without a replica, the leader must confirm nothing.
fn a_single_copy_confirms_no_write(lab: &Lab) {
    let leader = lab.leader();
    let replicas: Vec<&str> = ["db-1", "db-2", "db-3"].into_iter().filter(|node| *node != leader).collect();
    assert_eq!(lab.having(&replicas, "systemctl stop patroni"), replicas);
    // Patroni writes this once it has given up on both replicas.
    eventually("the end of synchronous replication", || lab.query("show synchronous_standby_names") == "*");
    assert!(!lab.sql("insert into writes default values").output().unwrap().status.success());
    assert_eq!(lab.having(&replicas, "systemctl start patroni"), replicas);
    lab.wait_for_replicas();
}

/// Patroni's own check finds the leader, and so does the command for plain PostgreSQL.
fn the_leader_comes_last(lab: &Lab) {
    let leader = lab.leader();
    let (old, new) = ("      PATRONI_SUPERUSER", "      TZ: UTC\n      PATRONI_SUPERUSER");
    lab.edit(old, new);
    let printed = lab.cluster.ends_with(0, "deploy --dry-run");
    lab.edit(new, old);
    assert_says(&printed, &format!("patroni is active on {leader}"));
    assert_says(&printed, &format!(", {leader} leaves its load balancers; restarts patroni"));

    let plain = topology(&processes::topology(
        "none",
        "  db: {unit: postgresql, product: postgresql, placement: n, active-passive: true}",
    ));
    let instance = plain.instances_on(plain.node_named("n-1").unwrap())[0];
    let Some(ActiveCheck::Command(command)) = active_check(&plain, instance) else { panic!("no command") };
    assert_eq!(lab.having(&["db-1", "db-2", "db-3"], &command), [leader]);
}

fn members(lab: &mut Lab) {
    lab.during("a fourth etcd member", |lab| {
        let before = lab.etcd_processes();
        lab.edit("placement: db", "placement: [db, lb-1]");
        lab.deploy();
        lab.assert_etcd_members(4);
        assert_eq!(lab.etcd_processes(), before);
    });
    lab.cluster.wait_for("monitor", "promtool query instant http://localhost:9090 'sum(up)' | grep '=> 13 '");
    lab.wait_for_replicas();
    lab.during("a replaced leader", |lab| {
        let leader = lab.leader();
        let position = MACHINES.iter().position(|(name, _)| *name == leader).unwrap();
        lab.replace(MACHINES[position]);
        eventually("the failover", || lab.leader() != leader);
        lab.deploy();
    });
    lab.assert_etcd_members(4);
    lab.wait_for_replicas();
}

#[test]
fn the_example_restores_a_backup_into_its_leader_and_after_the_loss_of_all_members() {
    let mut lab = Lab::new();
    installation(&lab);
    lab.query("create table if not exists kept as select 42 as answer");
    assert_eq!(lab.cluster.ends_with(0, "run backup-patroni").matches("is a standby").count(), 2);
    assert_says(&lab.cluster.ends_with(0, "run check-backup-patroni"), "was restored into a scratch copy");
    lab.query("update kept set answer = 0");
    lab.cluster.ends_with(0, "restore patroni --yes");
    assert_eq!(lab.query("table kept"), "42");
    assert_eq!(lab.query("select count(*) from pg_database where datname ~ $$^before-restore$$"), "1");
    lab.cluster.ends_with(0, "restore patroni --yes --undo");
    assert_eq!(lab.query("table kept"), "0");
    lab.replace(MACHINES[2]);
    for node in ["db-1", "db-2"] {
        lab.cluster.run(node, "systemctl stop patroni");
    }
    let refusal =
        lab.cluster.ends_with(1, "deploy --yes --secrets secrets.yaml --secrets pki/certificates.yaml");
    assert_says(&refusal, "The data is still on db-1, db-2");
    assert_says(&refusal, "A restore discards the writes");
    MACHINES[..2].iter().for_each(|machine| lab.replace(*machine));
    lab.cluster.ends_with(
        0,
        "restore patroni --leave etcd --yes --secrets secrets.yaml --secrets pki/certificates.yaml",
    );
    assert_eq!(lab.query("table kept"), "42");
    lab.wait_for_replicas();
}

#[test]
fn the_example_starts_fails_over_and_changes_its_members() {
    let mut lab = Lab::new();
    installation(&lab);
    failures(&mut lab);
    the_leader_comes_last(&lab);
    members(&mut lab);
}

#[test]
fn all_nodes_reboot_and_no_confirmed_write_is_lost() {
    let mut lab = Lab::new();
    installation(&lab);
    let (leader, nodes) = (lab.leader(), MACHINES.map(|(name, _)| name));
    assert_eq!(lab.having(&nodes, "touch /run/old"), nodes);
    lab.during("a reboot of all nodes", |lab| {
        let printed = lab.cluster.ends_with(0, "reboot --yes");
        let last = printed.lines().rfind(|line| line.starts_with('[') && line.contains("] db-"));
        assert_says(last.unwrap(), leader);
    });
    assert_eq!(lab.having(&nodes, "[ ! -e /run/old ]"), nodes);
    assert_eq!(open_for(&lab.cluster.stranger), BTreeSet::new());
    lab.wait_for_replicas();
}

#[test]
fn a_leader_returns_from_a_partition_and_a_freeze_and_no_confirmed_write_is_lost() {
    let mut lab = Lab::new();
    installation(&lab);
    assert_eq!(lab.query("show max_slot_wal_keep_size"), "10GB");
    lab.outlast_leader("a leader that is cut off", set_partitioned);
    lab.outlast_leader("a frozen leader", |lab, node, is_frozen| {
        lab.cluster.machines[node].set_frozen(is_frozen);
    });
    a_single_copy_confirms_no_write(&lab);
}

#[test]
fn the_patroni_of_debian_12_starts_no_new_cluster_and_a_running_one_gets_a_warning() {
    let people = People { operator: "10.60.8.1/16", stranger: "10.60.7.1/16" };
    let cluster = Cluster::with_system(System::Debian12WithoutDocker, &people, &MACHINES[..1]);
    // Patroni without a store never becomes healthy, so another program stands in for the server.
    let topology = "name: old
allow: {product-version: Only deploy can tell the real version}
nodes: {db: {os: debian-12, engine: none, hosts: {db-1: 10.60.1.11}}}
endpoints: {office: {addresses: 10.60.8.0/24, traffic-to: 'db:22'}}
services:
  patroni: {product: patroni, run: [/bin/sleep, infinity], packages: patroni, placement: db, health: {probe: {command: ['true']}}}
";
    cluster.run("db-1", "apt-get update");
    cluster.deploy_fails(topology, "", "patroni on db-1 has Patroni 3.0.2, which can lose data");
    cluster.run("db-1", "! command -v patroni");
    cluster.deploy(topology, "--accept unsafe-version");
    assert_says(&cluster.deploy(topology, ""), "install Patroni 3.0.3 or later");
}
