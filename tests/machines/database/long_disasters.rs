//! Seeded accidents around the data: snapshots, lost servers, failing disks and storages, killed processes and new secrets.
//!
//! The test only ends the cause, and then follows the first advice of `status` as it is printed.

use std::thread::sleep;
use std::time::{Duration, Instant};

use fastrand::Rng;

use super::claims::{ARCHIVE_DELAY, await_archive_of, judge_latest_time};
use super::shop::{SECRETS, Shop};
use super::{await_roles, leads};
use crate::series::Series;
use crate::support::builder::BUILDER;
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::wait::eventually;

#[derive(Debug, Clone, Copy)]
enum Disaster {
    /// The leader and the third member die, and the leader returns with an old disk.
    LeaderFromSnapshot,
    /// The same, and the synchronous replica is the last to start again.
    LeaderFromSnapshotWithoutWitness,
    /// One member gets an old disk while the others run.
    MemberFromSnapshot,
    TwoServersLost,
    AllServersLost,
    HungDisk,
    FullDisk,
    /// The leader dies while the storage hangs.
    StorageDown,
    /// The next leader dies as soon as it has a synchronous replica.
    TwoFailovers,
    /// One process of the leader's node gets SIGKILL, as from a kernel without memory.
    Killed(Process),
    NewSecret(&'static str),
}

#[derive(Debug, Clone, Copy)]
enum Process {
    Backend,
    Archiver,
    MainOf(&'static str),
}

const ROUND: [Disaster; 20] = [
    Disaster::LeaderFromSnapshot,
    Disaster::LeaderFromSnapshotWithoutWitness,
    Disaster::MemberFromSnapshot,
    Disaster::TwoServersLost,
    Disaster::AllServersLost,
    Disaster::HungDisk,
    Disaster::FullDisk,
    Disaster::StorageDown,
    Disaster::TwoFailovers,
    Disaster::Killed(Process::Backend),
    Disaster::Killed(Process::Archiver),
    Disaster::Killed(Process::MainOf("patroni")),
    Disaster::Killed(Process::MainOf("rancher-gen-database")),
    Disaster::Killed(Process::MainOf("etcd")),
    Disaster::Killed(Process::MainOf("docker")),
    Disaster::Killed(Process::MainOf("haproxy")),
    Disaster::NewSecret("DB_PASSWORD"),
    Disaster::NewSecret("BACKUP_PASSWORD"),
    Disaster::NewSecret("BACKUP_SSH_KEY"),
    Disaster::NewSecret("HOOK"),
];

#[test]
fn no_confirmed_order_is_lost_that_a_server_still_has() {
    let series = Series::chosen(1, ROUND.len(), 2 * ROUND.len());
    let mut random = Rng::with_seed(series.seed);
    let mut shop = Shop::new();
    shop.deploy("");
    shop.cluster.ends_with(0, "run backup-db");
    shop.open();
    let mut roles = shop.assert_whole();
    let mut round = Vec::new();
    for number in 1..=series.length {
        if round.is_empty() {
            round = ROUND.to_vec();
            random.shuffle(&mut round);
        }
        let disaster = round.pop().unwrap();
        let start = Instant::now();
        suffer(&mut shop, disaster, &roles, &mut random);
        let end = Instant::now();
        judge_latest_time(&shop);
        let commands = follow_advice(&shop);
        shop.await_order("");
        roles = shop.assert_whole();
        let seconds = start.elapsed().as_secs();
        await_archive_of(&shop, end);
        let gap = shop.customer.longest_gap(start, "");
        println!(
            "{number}: {disaster:?}: {gap:.0} s without an order, healthy within {seconds} s, by {commands:?}"
        );
    }
    println!("none of {} confirmed orders is lost", shop.customer.confirmed().len());
}

fn suffer(shop: &mut Shop, disaster: Disaster, roles: &[String], random: &mut Rng) {
    let [leader, synchronous, third] = roles else { panic!("{roles:?}") };
    match disaster {
        Disaster::LeaderFromSnapshot => {
            let [leader, synchronous, third] = &take_snapshot_of_leader(shop);
            shop.cluster.off(leader);
            shop.cluster.off(third);
            shop.cluster.boot_snapshot(leader);
            eventually("a leader", || leads(&shop.cluster, synchronous));
            shop.cluster.on(third);
        }
        Disaster::LeaderFromSnapshotWithoutWitness => {
            let [leader, synchronous, third] = &take_snapshot_of_leader(shop);
            for server in roles {
                shop.cluster.off(server);
            }
            let start = Instant::now();
            shop.cluster.load_snapshot(leader);
            shop.cluster.on_without_majority(leader);
            shop.cluster.on_without_majority(third);
            // After a slow boot, the lease has expired, and Patroni refuses before the fence does.
            let refusals = "-e 'does not lead: it needs' -e 'not the healthiest node'";
            shop.cluster.wait_for(leader, &format!("journalctl -u patroni --since=-30s | grep {refusals}"));
            let status = shop.cluster.ends_with(1, "status");
            assert_says(&status, &format!("Start db on {synchronous} to keep them"));
            assert_says(&status, "--accept lost-writes");
            assert_eq!(shop.customer.times_since(start + Duration::from_secs(3), ""), []);
            shop.cluster.on(synchronous);
        }
        Disaster::MemberFromSnapshot => {
            let victim = random.choice(roles).unwrap();
            take_snapshot(shop, victim);
            shop.cluster.boot_snapshot(victim);
        }
        Disaster::TwoServersLost => {
            lose_two(shop, if random.bool() { [leader, synchronous] } else { [synchronous, leader] }, third);
        }
        Disaster::AllServersLost => lose_all(shop, roles),
        Disaster::HungDisk => {
            let hung = shop.cluster.hang_disk(leader);
            let status = shop.cluster.ends_with(1, "status");
            let first_problem = status.lines().find(|line| line.starts_with("problem: ")).unwrap();
            assert!(first_problem.contains(leader.as_str()) && first_problem.contains("disk"), "{status}");
            eventually("a leader", || leads(&shop.cluster, synchronous));
            shop.await_order(leader);
            drop(hung);
        }
        Disaster::FullDisk => {
            shop.cluster.leave_room(leader, Some(0));
            eventually("a leader", || leads(&shop.cluster, synchronous));
            shop.await_order(leader);
            shop.cluster.leave_room(leader, None);
        }
        Disaster::StorageDown => {
            shop.cluster.machines[BUILDER].set_frozen(true);
            sleep(Duration::from_secs(10));
            shop.cluster.off(leader);
            eventually("a leader", || leads(&shop.cluster, synchronous));
            shop.await_order(leader);
            shop.cluster.on(leader);
            shop.cluster.machines[BUILDER].set_frozen(false);
        }
        Disaster::TwoFailovers => fail_over_twice(shop, [leader, synchronous, third]),
        Disaster::Killed(process) => kill(shop, leader, process),
        Disaster::NewSecret(name) => rotate(shop, leader, name, &format!("new {}$\"", random.u32(..))),
    }
}

fn fail_over_twice(shop: &mut Shop, [first, second, third]: [&String; 3]) {
    // etcd would not outlast two dead servers.
    shop.cluster.run(first, "systemctl stop patroni");
    // PostgreSQL shows a synchronous replica before Patroni lets it take over.
    shop.cluster
        .wait_for(second, &format!("patronictl -c /etc/patroni/config.yml list | grep ' {third} .*Sync'"));
    shop.await_order(first);
    shop.cluster.off(second);
    shop.cluster.run(first, "systemctl start --no-block patroni");
    // The record of the confirmed writes can still name only the dead server as their holder.
    let is_waiting = format!("journalctl -u patroni --since=-20s | grep 'does not lead: it needs {second}'");
    eventually("a leader, or its reason to wait", || {
        leads(&shop.cluster, third)
            || shop.cluster.machines[third].command(&is_waiting).output().unwrap().status.success()
    });
    shop.cluster.on(second);
}

const PSQL: &str = "runuser -u postgres -- psql -p 15432 -Atc";

fn kill(shop: &Shop, server: &str, process: Process) {
    let command = match process {
        Process::Backend => format!(
            "{PSQL} 'select pg_sleep(600)' postgres & until pkill -9 -f '^postgres: .*postgres .local. SELECT'; do sleep 1; done; wait"
        ),
        Process::Archiver => "pkill -9 -f '^postgres: .*archiver'".to_owned(),
        Process::MainOf(unit) => format!("systemctl kill --signal=KILL --kill-whom=main {unit}"),
    };
    shop.cluster.run(server, &command);
    // The first order can have begun before the signal.
    sleep(Duration::from_secs(5));
    shop.await_order("");
}

/// Afterwards, the former value no longer works.
fn rotate(shop: &mut Shop, leader: &str, name: &'static str, password: &str) {
    let value = match name {
        "HOOK" => format!("{}#{}", shop.webhook.url(), shop.customer.confirmed().len()),
        "BACKUP_SSH_KEY" => shop.cluster.run(
            BUILDER,
            "cd /root/.ssh; rm -f next*; ssh-keygen -qt ed25519 -N '' -f next && cat next.pub >>authorized_keys && cat next",
        ),
        _ => password.to_owned(),
    };
    shop.cluster.run(leader, "cp /etc/rancher-gen/secrets.env /root/former.env");
    let postmaster = shop.cluster.run(leader, &format!("{PSQL} 'select pg_postmaster_start_time()'"));
    shop.set_secret(name, &value);
    shop.deploy("");
    assert_eq!(shop.cluster.run(leader, &format!("{PSQL} 'select pg_postmaster_start_time()'")), postmaster);
    if name == "BACKUP_SSH_KEY" {
        // The operator keeps the first key, for the builds.
        let keep = r#"cd /root/.ssh; first=$(grep -om1 'ssh-.*' authorized_keys); { echo "from=\"198.51.100.200\" $first"; cat next.pub; } >authorized_keys"#;
        shop.cluster.run(BUILDER, keep);
    }
    if name.starts_with("BACKUP_") {
        shop.cluster.ends_with(0, "run backup-db");
        for command in ["/etc/rancher-gen/backup.sh list db", "/etc/patroni/member/run spans"] {
            shop.cluster.run(leader, &format!("{command} && set -a && . /root/former.env && ! {command}"));
        }
    }
}

/// Returns when the snapshot lacks confirmed orders.
fn take_snapshot(shop: &Shop, server: &str) {
    shop.cluster.take_snapshot(server);
    sleep(Duration::from_secs(6));
    shop.await_order("");
}

/// Returns the roles afterwards. A snapshot pauses the disk, which can change them on a busy machine.
fn take_snapshot_of_leader(shop: &Shop) -> [String; 3] {
    let mut roles = await_roles(&shop.cluster);
    loop {
        let saved = roles.remove(0);
        take_snapshot(shop, &saved);
        roles = await_roles(&shop.cluster);
        if roles[0] == saved {
            return roles.try_into().unwrap();
        }
    }
}

fn lose_two(shop: &mut Shop, [last, other]: [&String; 2], third: &str) {
    shop.discard(other);
    shop.discard(third);
    shop.cluster.off(last);
    shop.cluster.on_without_majority(last);
    let dump = shop.cluster.run(last, "/etc/patroni/member/run dump shop");
    assert!(shop.customer.confirmed().iter().all(|order| dump.contains(&format!("\n{order}\t"))));

    let successors = [shop.rent(), shop.rent()];
    let refusal = shop.cluster.ends_with(1, &format!("deploy --yes {SECRETS}"));
    assert_says(&refusal, &format!("{last} has all writes that db had confirmed"));
    assert_says(&refusal, &format!("To rebuild db from {last}, add: --accept lost-majority"));
    shop.deploy("--accept lost-majority");
    for server in &successors {
        shop.visit(server);
    }
}

#[expect(clippy::print_stdout, reason = "docs/reference/performance.md has this figure")]
fn lose_all(shop: &mut Shop, roles: &[String]) {
    // The storage has to have worked: an earlier accident can have begun a new archive just now.
    eventually("an archive", || {
        shop.status()["recovery-spans"].as_array().unwrap().last().is_some_and(|span| span["is-open"] == true)
    });
    let spans = shop.status()["recovery-spans"].clone();
    let files = shop
        .cluster
        .run(BUILDER, "date; find / -xdev -path '*/archive/*' -name '0000*' -printf '%TT %f\\n' | sort");
    let end = Instant::now();
    for server in roles {
        shop.discard(server);
    }
    for _ in roles {
        shop.rent();
    }
    assert_says(&shop.cluster.ends_with(1, &format!("deploy --yes {SECRETS}")), "db --at latest");
    let restore = shop.cluster.ends_with(0, &format!("restore db --at latest --yes {SECRETS}"));
    let missing = shop.customer.forget(&shop.lost_orders());
    let seconds = missing.iter().min().map_or(Duration::ZERO, |first| end.saturating_duration_since(*first));
    println!("the archive lacked the {} orders of the last {} s", missing.len(), seconds.as_secs());
    assert!(seconds < ARCHIVE_DELAY, "{spans}\n{files}\n{restore}");
    shop.open();
}

/// Runs each first advice that repairs, until `status` has none. Returns the commands.
fn follow_advice(shop: &Shop) -> Vec<String> {
    let mut commands = Vec::new();
    eventually("a cluster that needs no advice", || {
        let status = shop.status();
        let advice = &status["advice"][0];
        assert_ne!(advice["effect"], "discards", "{status:#}");
        if advice["effect"] == "repairs" {
            if let Some(line) = advice["action"]["run"].as_str() {
                let confirmation = if line.starts_with("rancher-gen run ") { "" } else { " --yes" };
                let line = line.edited_once("FILE", "topology.yaml --ssh-config ssh_config") + confirmation;
                let line = line.replacen("rancher-gen", env!("CARGO_BIN_EXE_rancher-gen"), 1);
                let mut shell = shop.cluster.operator.command("sh");
                let output = shell
                    .args(["-c", &line])
                    .envs(shop.cluster.variables.clone())
                    .current_dir(shop.cluster.desk())
                    .output()
                    .unwrap();
                assert!(output.status.success(), "{status:#}\n{line}: {output:?}");
            } else {
                let action = &advice["action"]["run-on-node"];
                shop.cluster.run(action["node"].as_str().unwrap(), action["command"].as_str().unwrap());
            }
            commands.push(advice["purpose"].as_str().unwrap().to_owned());
        }
        advice.is_null()
    });
    commands
}
