//! A database with `placement`, over the mesh.

mod bucket;
mod claims;
mod customer;
mod long_accidents;
mod long_archive;
mod long_disasters;
mod long_growth;
mod long_large;
mod long_losses;
mod long_operation;
mod released;
mod servers;
mod shop;
mod stored;

use std::fs;
use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::on_call::Forward;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, System};
use crate::support::tools::run;
use crate::support::wait::eventually;

/// With this prefix, all public addresses are on one link.
const PEOPLE: People = People { operator: "198.51.100.200/4", stranger: "192.0.2.50/4" };

const SERVERS: [(&str, &str); 3] = [("s1", "203.0.113.17"), ("s2", "198.51.100.42"), ("s3", "192.0.2.201")];

const WITH_WITNESS: &str = "
name: shop
mesh: wireguard
nodes:
  all: {os: debian-13, engine: none, hosts: {s1: 203.0.113.17, s2: 198.51.100.42, s3: 192.0.2.201}}
endpoints:
  admins: {addresses: 198.51.100.200, traffic-to: 'all:22'}
alerts: {webhook: {secret: HOOK}}
databases:
  db:
    engine: postgres-17
    placement: [s1, s2]
    witness: s3
    replication: synchronous
    users: {shop: {password: {secret: DB_PASSWORD}}}
";

#[test]
fn the_replica_takes_over_with_the_confirmed_write() {
    let mut cluster = Cluster::with_system(System::Debian13, &PEOPLE, &[]);
    for (name, address) in SERVERS {
        cluster.add(name, &format!("{address}/4"));
    }
    fs::write(cluster.desk().join("secrets.env"), "DB_PASSWORD=open-sesame\nHOOK=https://192.0.2.50/\n")
        .unwrap();
    cluster.deploy(WITH_WITNESS, "--secrets secrets.env");
    let [leader, replica] = &await_roles(&cluster)[..] else { panic!("two nodes have the data") };
    let sql =
        |text: &str| format!("PGPASSWORD=open-sesame timeout 5 psql -h 127.0.0.1 -U shop -qAtc '{text}'");
    cluster.run(replica, &sql("create table orders as select 1 as id"));
    let uses_tls = sql("select ssl from pg_stat_ssl where pid = pg_backend_pid()");
    for (mode, expected) in [("require", "t"), ("disable", "f")] {
        assert_eq!(cluster.run(replica, &format!("PGSSLMODE={mode} {uses_tls}")), expected);
    }

    let forward = Forward::start(&cluster, &format!("db --node {replica}"));
    let server_behind_forward = |cluster: &Cluster| {
        let url = format!("postgresql://shop:open-sesame@{}/shop", forward.address);
        run(cluster.operator.command("psql").args([
            &url,
            "-qAtc",
            "select inet_server_addr(), pg_is_in_recovery()",
        ]))
    };
    let first_leader = server_behind_forward(&cluster);

    cluster.off(leader);
    let insert = sql("insert into orders values (2)");
    eventually("a write", || cluster.machines[replica].command(&insert).output().unwrap().status.success());
    assert_eq!(cluster.run(replica, &sql("select distinct id from orders order by 1")), "1\n2");
    let second_leader = server_behind_forward(&cluster);
    assert!(
        first_leader != second_leader
            && [first_leader, second_leader].iter().all(|row| row.trim().ends_with("|f"))
    );
    let of_watcher = cluster.run(replica, "bash /etc/rancher-gen/alerts/install.sh --problems");
    for problems in [cluster.ends_with(1, "status"), of_watcher] {
        assert_says(&problems, &format!("db has failed over to {replica}"));
        assert_says(&problems, "db has no synchronous replica, so its new writes have a single copy");
    }
}

/// Waits until `status` is healthy. Returns the nodes with data: the leader, the synchronous replica, and the other replicas.
#[track_caller]
fn await_roles(cluster: &Cluster) -> Vec<String> {
    let start = Instant::now();
    loop {
        let output = cluster.rancher_gen("status --format json").output().unwrap();
        let status: Value = serde_json::from_slice(&output.stdout).unwrap();
        let members: Vec<&Value> =
            status["services"].as_array().unwrap().iter().filter(|row| row["name"] == "db").collect();
        let with_role = |role: &'static str| members.iter().filter(move |row| row["role"] == role);
        let rows = ["leader", "synchronous", "replica"].into_iter().flat_map(with_role);
        let nodes: Vec<String> = rows.map(|row| row["node"].as_str().unwrap().to_owned()).collect();
        if output.status.success() && nodes.len() == members.len() {
            return nodes;
        }
        assert!(start.elapsed() < Duration::from_secs(420), "the cluster does not heal: {status:#}");
        sleep(Duration::from_secs(5));
    }
}

fn leads(cluster: &Cluster, server: &str) -> bool {
    let question = "runuser -u postgres -- psql -p 15432 -Atc 'select pg_is_in_recovery()'";
    cluster.machines[server].command(question).output().unwrap().stdout == b"f\n"
}
