//! The members with the last confirmed writes are away, or a clone takes the place of one.

use std::thread::sleep;
use std::time::Duration;

use super::servers::{SFTP, Servers};
use super::shop::SECRETS;
use super::{await_roles, leads};
use crate::support::cli::assert_says;
use crate::support::wait::eventually;

/// Returns the leader, the synchronous replica and the third member, which all have order 1.
fn with_one_order(servers: &mut Servers) -> [String; 3] {
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    servers.sql(&servers.leader(), "create table orders (id int); insert into orders values (1)");
    await_roles(&servers.cluster).try_into().unwrap()
}

#[test]
fn an_accepted_loss_erases_the_later_writes_of_no_member() {
    let mut servers = Servers::new(3, SFTP);
    let [leader, synchronous, third] = &with_one_order(&mut servers);
    let cluster = &servers.cluster;
    cluster.run(third, "systemctl stop patroni");
    servers.sql(leader, "insert into orders values (2)");
    // The leader records the confirmed writes every two seconds.
    sleep(Duration::from_secs(6));
    cluster.run(synchronous, "systemctl stop patroni");
    cluster.run(leader, "systemctl stop patroni");
    cluster.run(third, "systemctl start patroni");
    let command = format!("promote db {third} --accept lost-writes");
    eventually("the advice", || {
        cluster.ends_with(1, "status").replace(" topology.yaml", "").contains(&command)
    });
    assert_says(&cluster.ends_with(1, "promote db --yes"), "--accept lost-writes");
    assert!(!leads(&servers.cluster, third));
    cluster.ends_with(0, &format!("{command} --yes"));

    for holder in [leader, synchronous] {
        cluster.run(holder, "systemctl start patroni");
    }
    eventually("two members that keep their writes", || {
        cluster.ends_with(1, "status").matches("db has confirmed writes here").count() == 2
    });
    for holder in [leader, synchronous] {
        assert_says(&cluster.run(holder, "/etc/patroni/member/run dump shop"), "FROM stdin; 1 2 \\.");
    }
    assert_says(&cluster.ends_with(1, &format!("deploy --yes {SECRETS}")), "--accept lost-writes");
    cluster.ends_with(0, &format!("deploy --yes {SECRETS} --accept lost-writes"));
    servers.sql(third, "insert into orders values (3)");
    servers.assert_orders_on_all("1,3");
    for holder in [leader, synchronous] {
        cluster.run(holder, "ls /var/lib/postgresql/17/set-aside/*/PG_VERSION");
    }
}

#[test]
fn a_clone_of_the_leader_discards_no_write() {
    let mut servers = Servers::new(3, SFTP);
    let [leader, synchronous, third] = &with_one_order(&mut servers);
    servers.cluster.take_snapshot(leader);
    servers.sql(leader, "insert into orders values (2)");
    sleep(Duration::from_secs(6));
    servers.cluster.off(leader);
    // The clone has the leader's key of the mesh, and a public address that the firewalls accept.
    servers.cluster.load_snapshot(third);
    servers.cluster.on_without_majority(third);
    for _ in 0..60 {
        assert!(!leads(&servers.cluster, third));
        sleep(Duration::from_secs(1));
    }
    assert_says(&servers.cluster.ends_with(1, "status"), &format!("{third} "));

    servers.discard(third);
    servers.cluster.on(leader);
    servers.rent();
    eventually("a leader", || leads(&servers.cluster, leader) || leads(&servers.cluster, synchronous));
    servers.deploy();
    servers.assert_orders_on_all("1,2");
}
