//! A database that begins on one server, and the features of an ordinary PostgreSQL.

use std::fs;

use super::await_roles;
use super::servers::{CLIENT, SFTP, Servers};
use super::shop::SECRETS;
use crate::support::cli::assert_says;
use crate::support::tools::run;

const SORTED: &str =
    "select string_agg(word, ' ' order by word) from unnest(array['Zebra', 'apple', 'Émile']) word";

#[test]
fn the_archive_keeps_the_writes_that_a_single_server_has_lost_to_a_snapshot() {
    let mut servers = Servers::new(1, SFTP);
    servers.edit("mesh: wireguard\n", "");
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    servers.sql("s1", "create table orders (id int); insert into orders values (1)");
    servers.cluster.off("s1");
    servers.cluster.on("s1");
    servers.leader();
    servers.await_spans(1);

    servers.cluster.take_snapshot("s1");
    servers.sql("s1", "insert into orders values (2)");
    let time = servers.moment("s1");
    servers.sql("s1", "insert into orders values (3)");
    servers.cluster.ends_with(0, "run backup-db");
    servers.cluster.boot_snapshot("s1");
    assert_eq!(servers.sql("s1", "select sum(id) from orders"), "1");
    servers.await_spans(2);
    servers.cluster.ends_with(0, &format!("restore db --yes --at {time}"));
    assert_eq!(servers.sql("s1", "select sum(id) from orders"), "3");
}

#[test]
fn one_server_grows_to_three_with_its_writes_its_slot_and_its_sort_order() {
    let mut servers = Servers::new(1, SFTP);
    servers.edit("mesh: wireguard\n", "# no mesh\n");
    servers.edit("DB_PASSWORD}}}", "DB_PASSWORD}, slots: {search: test_decoding}}}\n    locale: en_US.UTF-8\n    extensions: pg_stat_statements");
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    assert_eq!(servers.sql("s1", SORTED), "apple Émile Zebra");
    assert_eq!(servers.sql("s1", "select count(*) > 0 from pg_stat_statements"), "t");
    servers.sql("s1", "create table orders (id int primary key); insert into orders values (1)");

    servers.cluster.off("s1");
    servers.cluster.on("s1");
    assert_eq!(servers.leader(), "s1");
    assert!(!servers.cluster.ends_with(0, "status").contains("failed over"));

    servers.edit("# no mesh\n", "mesh: wireguard\n");
    servers.rent();
    servers.rent();
    assert_says(
        &servers.cluster.ends_with(1, &format!("deploy --yes {SECRETS}")),
        "First deploy that change with its single node",
    );
    servers.edit("placement: all", "placement: s1");
    servers.deploy();
    servers.edit("placement: s1", "placement: all");
    servers.deploy();
    assert_eq!(await_roles(&servers.cluster).len(), 3);

    servers.sql("s1", "insert into orders values (2)");
    let replica = await_roles(&servers.cluster).remove(2);
    assert_says(
        &servers.cluster.ends_with(0, &format!("promote db {replica} --yes")),
        &format!("{replica} leads db"),
    );
    assert_eq!(servers.leader(), replica);
    servers.sql(&replica, "insert into orders values (3)");
    let changes = servers.sql(
        &replica,
        "select data from pg_logical_slot_get_changes('search', null, null) where data like 'table%'",
    );
    assert_eq!(
        changes.lines().map(|line| line.rsplit(':').next().unwrap()).collect::<Vec<_>>(),
        ["1", "2", "3"]
    );
    assert_eq!(servers.sql(&replica, SORTED), "apple Émile Zebra");
}

#[test]
fn a_consumer_and_an_ordinary_dump_work_as_with_any_postgresql() {
    let mut servers = Servers::new(3, SFTP);
    servers.edit("DB_PASSWORD}}}", "DB_PASSWORD}, slots: {search: test_decoding}}}");
    servers.deploy();
    servers.sql(&servers.leader(), "create table orders (id serial primary key)");
    a_logical_consumer_confirms_no_write(&servers);
    an_ordinary_dump_replaces_the_database(&servers);
}

fn a_logical_consumer_confirms_no_write(servers: &Servers) {
    let (cluster, roles) = (&servers.cluster, await_roles(&servers.cluster));
    let consumer = "systemd-run -u consumer -E PGPASSWORD=open-sesame /usr/lib/postgresql/17/bin/pg_recvlogical \
                    -h 127.0.0.1 -U shop -d shop --slot search --start -F 1 -s 1 -f /tmp/changes";
    cluster.run(&roles[0], consumer);
    roles[1..].iter().for_each(|replica| _ = cluster.run(replica, "systemctl stop patroni"));
    cluster.wait_for(
        &roles[0],
        "runuser -u postgres -- psql -p 15432 -Atc 'show synchronous_standby_names' | grep -v '^s[0-9]'",
    );
    let write = format!(
        "timeout 8 env {CLIENT} -c 'insert into orders default values'; echo $?; grep -c 'id.*:1' /tmp/changes"
    );
    assert_eq!(cluster.run(&roles[0], &write), "124\n1");
    cluster.run(&roles[0], "systemctl stop consumer");
    roles[1..].iter().for_each(|replica| _ = cluster.run(replica, "systemctl start patroni"));
}

fn an_ordinary_dump_replaces_the_database(servers: &Servers) {
    let (cluster, leader) = (&servers.cluster, servers.leader());
    for options in ["--no-owner --no-privileges", "-Fc", "--create"] {
        let path = cluster.desk().join("shop.dump");
        let mut dump = cluster.machines[&leader]
            .command(&format!("runuser -u postgres -- pg_dump -p 15432 {options} shop"));
        run(dump.stdout(fs::File::create(&path).unwrap()));
        let expected = servers.sql(&leader, "select max(id) + 1 from orders");
        servers.sql(&leader, "drop table orders");
        cluster.ends_with(0, "restore db --yes --from-file shop.dump");
        assert_eq!(
            servers.sql(&leader, "insert into orders default values returning id"),
            expected,
            "{options}"
        );
        assert_eq!(servers.sql(&leader, "select rolsuper from pg_roles where rolname ~ 'shop|restore'"), "f");
    }
}
