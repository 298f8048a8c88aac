//! Today's program opens the records, the backups and the archive that each release has left: see tests/stored/README.md.

use std::fs::{self, File};
use std::path::Path;

use super::servers::{ORDERS, SFTP, STORAGE, Servers};
use super::shop::SECRETS;
use crate::released::run_released;
use crate::support::cli::assert_says;
use crate::support::fixtures::stored::samples;
use crate::support::tools::{NEWEST_RELEASE, program, run};

const NOTES: &str = "services:
  notes: {run: [sleep, infinity], placement: s1, data: /srv/notes, backup: {schedule: '@yearly', copy: stopped}}
databases:";

const FILES: &str = "cd /srv/notes && stat -c '%N %u %a' * && cat 'a note'";

/// The dump has the orders 1 and 2, and only the archive has 3.
fn record(sample: &Path) {
    let mut servers = Servers::new(1, SFTP);
    servers.edit("databases:", NOTES);
    let released = |servers: &Servers, words: &str| run_released(&servers.cluster, NEWEST_RELEASE, words);
    servers.cluster.run(
        "s1",
        "mkdir /srv/notes && cd /srv/notes && echo kept >'a note' && chown 7 'a note' && ln -s 'a note' link",
    );
    servers.add_archive();
    released(&servers, &format!("deploy --yes {SECRETS}"));
    servers.edit("infinity", "inf");
    released(&servers, "deploy --yes");
    servers.sql("s1", "create table orders (id int); insert into orders values (1), (2)");
    released(&servers, "run backup-db");
    released(&servers, "run backup-notes");
    servers.sql("s1", "insert into orders values (3)");
    let segment = servers
        .cluster
        .run("s1", "runuser -u postgres -- psql -p 15432 -Atc 'select pg_walfile_name(pg_switch_wal())'");
    servers.cluster.wait_for(STORAGE, &format!("find /root/backups -name '{segment}-*.zst' | grep -q ."));

    let parts = tempfile::tempdir().unwrap();
    fs::copy(servers.cluster.desk().join("topology.yaml"), parts.path().join("topology.yaml")).unwrap();
    fs::write(parts.path().join("history.txt"), released(&servers, "history --format json")).unwrap();
    fs::write(parts.path().join("files.txt"), servers.cluster.run("s1", FILES)).unwrap();
    // The secrets have the key of the lab.
    let records = "tar -C / -c --exclude='secrets*' --exclude=processes --exclude=jobs --exclude=cache --exclude=mesh \
        --exclude=member-key var/lib/rancher-gen";
    for (machine, command, name) in
        [("s1", records, "records.tar"), (STORAGE, "tar -C /root -c backups", "storage.tar")]
    {
        run(servers.cluster.machines[machine]
            .command(command)
            .stdout(File::create(parts.path().join(name)).unwrap()));
    }
    run(program("tar").arg("-czf").arg(sample).arg(".").current_dir(parts.path()));
}

#[test]
fn stored_records_backups_and_archives_open_whole() {
    for sample in samples("server.tar.gz", NEWEST_RELEASE, record) {
        let servers = Servers::new(1, SFTP);
        let (cluster, desk) = (&servers.cluster, servers.cluster.desk());
        run(program("tar").arg("-xzf").arg(sample).arg("--no-overwrite-dir").current_dir(desk));
        let stored = |name: &str| fs::read_to_string(desk.join(name)).unwrap();
        let unpack = |machine: &str, command: &str, name: &str| {
            run(cluster.machines[machine].command(command).stdin(File::open(desk.join(name)).unwrap()));
        };

        unpack("s1", "tar -C / -x", "records.tar");
        let history = run(&mut cluster.rancher_gen("history --format json"));
        assert_contains(&history.parse().unwrap(), &stored("history.txt").parse().unwrap());
        cluster.run("s1", "rm -r /var/lib/rancher-gen");

        unpack(STORAGE, "tar -C /root -x", "storage.tar");
        cluster.ends_with(0, &format!("restore db notes --yes --at latest {SECRETS}"));
        assert_eq!(servers.sql("s1", ORDERS), "1,2,3");
        assert_eq!(cluster.run("s1", FILES), stored("files.txt"));

        let id = cluster.run("s1", "/etc/rancher-gen/backup.sh list db | cut -d' ' -f2");
        let as_postgres =
            |words: &str| format!("runuser -u postgres -- psql -p 15432 -qAt -v ON_ERROR_STOP=1 {words}");
        cluster.ends_with(0, &format!("restore db --fetch db.sql --backup {id}"));
        cluster.run("s1", &as_postgres("-c 'create database rescue'"));
        unpack("s1", &as_postgres("rescue"), "db.sql");
        assert_eq!(cluster.run("s1", &as_postgres(&format!("rescue -c \"{ORDERS}\""))), "1,2");

        let program = "/var/lib/rancher-gen/backups/db/copy/backup.sh";
        assert_says(&cluster.ends_with(0, &format!("restore db --yes --beside --backup {id}")), program);
        assert_eq!(cluster.run("s1", &format!("{program} read-copy db shop -Atc \"{ORDERS}\"")), "1,2");
        cluster.run("s1", &format!("{program} remove-copy db && ! pgrep -f '[r]ancher-gen-copy'"));
        assert_eq!(servers.sql("s1", ORDERS), "1,2,3");

        // The release's `--fetch` wrote the stored dump as it is.
        let fetched = cluster.run("s1", &format!("/etc/rancher-gen/backup.sh restic db dump {id} /dump"));
        fs::write(desk.join("fetched.sql"), fetched + "\n").unwrap();
        cluster.ends_with(0, "restore db --yes --from-file fetched.sql");
        assert_eq!(servers.sql("s1", ORDERS), "1,2");
    }
}

/// Today's JSON can have further keys.
#[track_caller]
fn assert_contains(today: &serde_json::Value, stored: &serde_json::Value) {
    use serde_json::Value::{Array, Object};
    match stored {
        Object(entries) => entries.iter().for_each(|(key, value)| assert_contains(&today[key], value)),
        Array(items) => items.iter().enumerate().for_each(|(at, item)| assert_contains(&today[at], item)),
        _ => assert_eq!(today, stored),
    }
}
