//! The return of a database to a point in time, over SFTP and with a real S3 server.

use super::bucket::{BUCKET, on_s3, start_s3, trust_s3};
use super::servers::{ORDERS, SFTP, STORAGE, Servers};
use super::shop::SECRETS;
use super::{await_roles, leads};
use crate::support::cli::assert_says;
use crate::support::wait::eventually;

/// Orders 1 and 2 come before a failover, and 3 after it. Returns the second before all of them are deleted, and 4 is added.
fn delete_after_a_failover(servers: &mut Servers) -> String {
    servers.await_spans(1);
    let roles = await_roles(&servers.cluster);
    servers.sql(&roles[1], "create table orders (id int); insert into orders values (1), (2)");
    servers.cluster.off(&roles[0]);
    eventually("a leader", || leads(&servers.cluster, &roles[1]));
    servers.sql(&roles[1], "insert into orders values (3)");
    let time = servers.moment(&roles[1]);
    servers.sql(&roles[1], "delete from orders; insert into orders values (4)");
    servers.cluster.on(&roles[0]);
    await_roles(&servers.cluster);
    time
}

#[test]
fn a_delete_is_undone_over_sftp_and_so_is_that_restore() {
    let mut servers = Servers::new(3, SFTP);
    servers.deploy();
    servers.cluster.ends_with(0, "run backup-db");
    let refusal = servers.cluster.ends_with(1, "restore db --yes --undo");
    assert_says(&refusal, "there is nothing to undo");
    assert_says(&refusal, "The data of db was not changed");
    servers.add_archive();
    assert_says(&servers.deploy(), "the change of archive_mode needs a restart");
    let time = delete_after_a_failover(&mut servers);
    let (cluster, leader) = (&servers.cluster, servers.leader());
    assert_eq!(cluster.run(STORAGE, "cd /root/backups && grep -rl orders . | wc -l"), "0");

    assert_says(
        &cluster.ends_with(0, &format!("restore db --yes --beside --at {time}")),
        "psql -h /var/lib/postgresql/17/copy",
    );
    let of_copy =
        format!("runuser -u postgres -- psql -h /var/lib/postgresql/17/copy -p 15432 shop -Atc \"{ORDERS}\"");
    assert_eq!(cluster.run(&leader, &of_copy), "1,2,3");
    assert_eq!(servers.sql(&leader, ORDERS), "4");
    assert_says(&cluster.ends_with(0, "status"), "a copy of db takes room");
    cluster.run(&leader, "/etc/patroni/member/run remove-copy");

    assert_says(&cluster.ends_with(1, "restore db --yes"), "has later writes than its dumps");
    assert_says(
        &cluster.ends_with(1, "restore db --yes --at 2020-01-01T00:00Z"),
        "before its first base backup",
    );
    cluster.ends_with(0, &format!("restore db --yes --at {time}"));
    servers.assert_orders_on_all("1,2,3");
    servers.await_spans(2);
    assert_says(&cluster.ends_with(0, "run check-backup-db"), "ends with the right transaction");

    cluster.ends_with(0, "restore db --yes --undo");
    servers.assert_orders_on_all("4");

    // The dump from before the archive has no table.
    let dump = cluster.run(&leader, "/etc/rancher-gen/backup.sh list db | cut -d' ' -f2");
    cluster.ends_with(0, &format!("restore db --yes --backup {dump}"));
    assert_eq!(servers.sql(&leader, "select to_regclass('orders') is null"), "t");
    cluster.ends_with(0, "restore db --yes --undo");
    servers.assert_orders_on_all("4");
}

#[test]
fn a_deposed_leader_follows_although_it_has_removed_the_log_since_the_last_common_checkpoint() {
    let mut servers = Servers::new(3, SFTP);
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    let (cluster, roles) = (&servers.cluster, await_roles(&servers.cluster));
    let (leader, successor) = (&roles[0], &roles[1]);
    servers.sql(leader, "create table orders (id int); insert into orders values (1)");

    // A few minutes of writes end as many segments, which is more than `wal_keep_size`.
    let psql = "runuser -u postgres -- psql -p 15432 -At -c 'set synchronous_commit = local'";
    let first_segment = cluster.run(
        leader,
        &format!("{psql} -qc checkpoint -c 'select redo_wal_file from pg_control_checkpoint()'"),
    );
    for _ in 0..12 {
        cluster.run(leader, &format!("{psql} -c 'select txid_current()' -c 'select pg_switch_wal()'"));
    }
    servers.sql(leader, "insert into orders values (2)");
    let log = "/var/lib/postgresql/17/rancher-gen/pg_wal";
    cluster.wait_for(leader, &format!("! ls {log}/archive_status | grep ready"));
    let lag = "select max(pg_current_wal_lsn() - restart_lsn) < 32e6 from pg_replication_slots";
    cluster.wait_for(leader, &format!("{psql} -c '{lag}' | grep -x t"));

    // Without its tunnel, the leader stops, and its last checkpoint reaches no replica.
    let rule = "OUTPUT -p udp --dport 51820 -j DROP";
    cluster.run(leader, &format!("iptables -I {rule}"));
    eventually("a leader", || leads(cluster, successor) || leads(cluster, &roles[2]));
    cluster.wait_for(leader, &format!("[ ! -e {log}/{first_segment} ]"));
    cluster.run(leader, &format!("iptables -D {rule}"));
    servers.assert_orders_on_all("1,2");
    cluster.run(leader, "journalctl -u patroni | grep 'pg_rewind exit code=0'");
}

#[test]
fn a_hung_storage_delays_no_write_and_leaves_a_gap_that_is_shown() {
    let mut servers = Servers::new(3, SFTP);
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    let first = servers.leader();
    servers.sql(&first, "create table orders (id int); insert into orders values (1)");
    let before = servers.moment(&first);
    servers.sql(&first, "insert into orders values (2)");
    assert_says(&servers.cluster.ends_with(0, "run backup-db"), "a base backup of db is in its archive");

    servers.cluster.machines[STORAGE].set_frozen(true);
    let next_segment = "runuser -u postgres -- psql -p 15432 -c 'select txid_current()' -c 'select pg_switch_wal()' -c checkpoint";
    servers.cluster.run(&first, next_segment);
    assert_says(&servers.cluster.ends_with(0, "promote db --yes"), "leads db");
    let leader = servers.leader();
    assert_ne!(leader, first);
    let inside = servers.moment(&leader);
    servers.sql(&leader, "insert into orders values (3)");

    // The waiting log would take more than the room that is left.
    servers.cluster.leave_room(&leader, Some(300 << 20));
    for _ in 0..14 {
        servers.cluster.run(&leader, next_segment);
    }
    eventually("the alert", || {
        servers
            .cluster
            .run(&leader, "/var/lib/rancher-gen/folder/install.sh --problems")
            .contains("Its waiting log was dropped")
    });
    assert_says(&servers.cluster.ends_with(1, "status"), "storage does not take the archive of db");
    assert_eq!(servers.sql(&leader, &format!("insert into orders values (4); {ORDERS}")), "1,2,3,4");

    servers.cluster.leave_room(&leader, None);
    servers.cluster.machines[STORAGE].set_frozen(false);
    servers.await_spans(2);
    assert_says(&servers.cluster.ends_with(1, &format!("restore db --yes --at {inside}")), "inside a gap");
    servers.cluster.ends_with(0, &format!("restore db --yes --at {before}"));
    servers.assert_orders_on_all("1");
}

#[test]
fn a_copy_leaves_its_reserve_to_the_database_and_a_storage_that_ends_idle_connections_is_named() {
    let mut servers = Servers::new(1, SFTP);
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    let cluster = &servers.cluster;
    servers.sql(
        "s1",
        "create table orders as select id, (select string_agg(md5(id || '.' || part), '') from generate_series(1, 30) part) from generate_series(1, 250000) id",
    );
    let time = servers.moment("s1");
    cluster.wait_for("s1", "! ls /var/lib/postgresql/17/*/pg_wal/archive_status | grep ready");

    // That is enough for the base backup, and not for the 250 MB of log after it.
    cluster.leave_room("s1", Some(650 << 20));
    let refusal = cluster.ends_with(1, &format!("restore db --yes --beside --at {time}"));
    assert_says(&refusal, "the copy of db was stopped and removed");
    cluster.run("s1", "[ ! -e /var/lib/postgresql/17/copy ]");
    servers.await_spans(1);
    cluster.leave_room("s1", None);

    let limit = "/etc/ssh/sshd_config.d/idle.conf";
    // If `sftp-server` were a child of sshd, each pause would signal sshd, and restart its interval.
    let settings = "ClientAliveInterval 1\nClientAliveCountMax 1\nSubsystem sftp timeout 1h /usr/lib/openssh/sftp-server";
    cluster.run(STORAGE, &format!("echo '{settings}' >{limit} && systemctl reload ssh"));
    // A table of one file keeps the first connection idle, and the slow `sftp-server` makes that last.
    let brake = "while sleep 0.1; do pkill -STOP -x sftp-server; sleep 0.4; pkill -CONT -x sftp-server; done";
    cluster.run(
        STORAGE,
        &format!("systemd-run -u brake -p 'ExecStopPost=-pkill -CONT -x sftp-server' sh -c '{brake}'"),
    );
    assert_says(
        &cluster.run("s1", "! /etc/patroni/member/run back-up 2>&1"),
        "Set ClientAliveInterval 0 there",
    );
    assert_says(&cluster.ends_with(1, "status"), "limits idle connections");
    cluster.run(STORAGE, &format!("systemctl stop brake && rm {limit} && systemctl reload ssh"));
    cluster.run("s1", "/etc/patroni/member/run back-up");
    assert_eq!(servers.leader(), "s1");
}

/// Overwrites and deletes each file with the login of the nodes, and then tries each version, alone and in a batch.
const DESTRUCTION: &str = r#"
rclone lsf -R --files-only node:shop-backups | grep -E '/(config|archive.info)$' | while read -r key; do s3 node PUT "shop-backups/$key" --data junk; done
rclone delete node:shop-backups
s3 node GET 'shop-backups?versions=' | grep -oP '<Version><Key>\K[^<]+</Key><VersionId>[^<]+' | sed 's/<.*>/ /' >/tmp/versions
[ -s /tmp/versions ]
while read -r key version; do
    s3 node DELETE "shop-backups/$key?versionId=$version" || true
    s3 node POST 'shop-backups?delete=' --data "<Delete><Object><Key>$key</Key><VersionId>$version</VersionId></Object></Delete>"
done </tmp/versions >/dev/null 2>&1
[ -z "$(rclone lsf -R --files-only node:shop-backups)" ]
"#;

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn a_versioned_bucket_outlasts_a_thief_and_all_servers() {
    let mut servers = Servers::new(3, BUCKET);
    start_s3(&servers);
    servers.addresses.keys().for_each(|server| trust_s3(&servers, server));
    servers.edit("archive: false", "secret-suffix: DB");
    servers.set_secret("BACKUP_PASSWORD_DB", "other");
    servers.set_secret("BACKUP_ACCESS_KEY_ID_DB", "node");
    servers.set_secret("BACKUP_SECRET_ACCESS_KEY_DB", "node-secret");
    servers.deploy();
    let time = delete_after_a_failover(&mut servers);
    servers.cluster.ends_with(0, &format!("restore db --yes --at {time}"));
    servers.assert_orders_on_all("1,2,3");

    servers.await_spans(2);
    servers.cluster.ends_with(0, "run backup-db");
    // The restore at the end has only the new password.
    servers.set_secret("BACKUP_PASSWORD_DB", "third");
    assert_says(&servers.deploy(), "all services stay available");
    let leader = servers.leader();
    servers.sql(&leader, "insert into orders values (5)");
    std::thread::sleep(std::time::Duration::from_secs(60));
    let before_theft = servers.moment(&leader);
    on_s3(&servers, DESTRUCTION);
    servers.cluster.ends_with(1, "run backup-db");
    let status = servers.cluster.ends_with(1, "status");
    assert_says(&status, "1 of the backups of db have vanished");
    assert_says(&status, "base backups of db have vanished");
    assert!(
        !status.lines().any(|row| row.contains(&format!(" {leader} ")) && row.contains("last proven")),
        "{status}"
    );

    for server in servers.addresses.clone().keys() {
        servers.discard(server);
        let successor = servers.rent();
        trust_s3(&servers, &successor);
    }
    on_s3(
        &servers,
        &format!(
            "rclone copy --s3-version-at {before_theft} admin:shop-backups /srv/rescued && rclone copy /srv/rescued admin:rescued-backups"
        ),
    );
    servers.edit("/shop-backups", "/rescued-backups");
    assert_says(&servers.cluster.ends_with(1, &format!("deploy --yes {SECRETS}")), "db --at latest");
    servers.cluster.ends_with(0, &format!("restore db --yes --at latest {SECRETS}"));
    servers.assert_orders_on_all("1,2,3,5");
    let leader = servers.leader();
    let dump = servers.cluster.run(&leader, "/etc/rancher-gen/backup.sh list db | cut -d' ' -f2");
    servers.cluster.ends_with(0, &format!("restore db --yes --backup {dump}"));
    servers.assert_orders_on_all("1,2,3");
}

#[test]
fn five_minutes_of_full_load_cause_no_failover() {
    let mut servers = Servers::new(3, SFTP);
    servers.add_archive();
    servers.deploy();
    servers.await_spans(1);
    let leader = servers.leader();
    let as_postgres = |command: &str| {
        servers.cluster.run(&leader, &format!("runuser -u postgres -- env PGPORT=15432 {command}"))
    };
    let timeline =
        "psql -Atc 'select left(pg_walfile_name(pg_current_wal_lsn()), 8), pg_postmaster_start_time()'";
    let before = as_postgres(timeline);
    as_postgres("pgbench -i -s 10 shop");
    let mut ratios = Vec::new();
    for pair in 0..5 {
        let mut rates = [0.0; 2];
        // The order alternates, so that a trend favours neither.
        for has_archive in [pair % 2 == 0, pair % 2 == 1] {
            // The monitor would find the gap, and make a base backup during the run.
            servers.cluster.run(
                &leader,
                &format!("systemctl {} rancher-gen-database", if has_archive { "start" } else { "stop" }),
            );
            let settings = if has_archive {
                "-c 'alter system reset all'"
            } else {
                "-c \"alter system set archive_command = '/bin/true'\" -c 'alter system set archive_timeout = 0'"
            };
            as_postgres(&format!("psql {settings} -c 'select pg_reload_conf()' -c checkpoint"));
            if has_archive {
                eventually("an archive without a gap at its end", || {
                    servers.status()["recovery-spans"]
                        .as_array()
                        .unwrap()
                        .iter()
                        .any(|span| span["is-open"] == true)
                });
            }
            let printed = as_postgres("pgbench -c 16 -j 2 -T 30 shop");
            rates[usize::from(has_archive)] =
                printed.split_once("tps = ").unwrap().1.split(' ').next().unwrap().parse::<f64>().unwrap();
        }
        println!("{:.0} transactions a second without the archive, {:.0} with it", rates[0], rates[1]);
        ratios.push(rates[1] / rates[0]);
    }
    ratios.sort_by(f64::total_cmp);
    println!("the archive costs {:.1} % in the median", 100.0 * (1.0 - ratios[2]));
    assert_eq!(as_postgres(timeline), before);
}
