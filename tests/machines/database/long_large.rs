//! Each way back, with a database of 2 GB in 2,000 tables and a volume of 100,000 files.

use std::time::Instant;

use serde_json::Value;

use super::bucket::{BUCKET, start_s3, trust_s3};
use super::servers::{SFTP, STORAGE, Servers};
use super::shop::SECRETS;
use crate::support::cluster::Disk;
use crate::support::tools::{feed, run};

const NOTES: &str = "services:
  notes: {run: [sleep, infinity], placement: s1, data: /srv/notes, backup: {schedule: '@yearly', copy: stopped}}
databases:";

/// pgBackRest stores each file above 2 MiB alone, and the others in bundles.
const TABLES: &str = r"select format('create table t%s as select id, repeat(md5(random()::text) || md5(id::text) || md5(random()::text), 10) as note
    from generate_series(1, %s) id', number, case when number <= 1000 then 2000 else 1 end),
    format('alter table t%s add primary key (id)', number) from generate_series(1, 2000) number \gexec";

const FILES: &str = r#"
import pathlib, random
random.seed(1)
for number in range(100_000):
    path = pathlib.Path(f"/srv/notes/{number // 100}/{number}")
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(random.randbytes(random.randrange(4000)))
"#;

/// `pgbackrest restore` leaves the replay of the log to the first start of PostgreSQL.
const PLAIN_RECOVERY: &str = r#"
import os, pathlib, sys, time
import recovery, repository, standalone
folder, target = pathlib.Path("/srv/plain"), sys.argv[1].replace("T", " ").replace("Z", "+00")
os.chdir(folder)
start = time.monotonic()
with repository.open_repository() as storage:
    options = [f"--stanza={list(storage.archives())[0]}", f"--pg1-path={folder}/data", f"--process-max={min(4, os.cpu_count())}"]
    storage.call("restore", *options, "--type=time", f"--target={target}", "--target-action=promote", seconds=None)
    print(f"pgbackrest restore alone takes {time.monotonic() - start:.1f} s")
    recovery.start(folder, storage.variables)
standalone.control(folder, "stop", "--mode=fast")
"#;

const CHECKSUMS: &str = r"select format('select %L, count(*), sum(hashtext(note)) from %I', tablename, tablename)
    from pg_tables where schemaname = 'public' order by 1 \gexec";

const PSQL: &str = "runuser -u postgres -- psql -p 15432 -qAt -v ON_ERROR_STOP=1 shop";
const COPY_OF_DUMP: &str = "/var/lib/rancher-gen/backups/db/copy/backup.sh";

/// A server with the large data, and the checksums of that data.
struct Large {
    servers: Servers,
    node: String,
    tables: String,
    files: String,
}

impl Large {
    fn fill(mut servers: Servers) -> Self {
        servers.edit("placement: all", "placement: s1");
        servers.edit("databases:", NOTES);
        servers.cluster.run("s1", "mkdir /srv/notes && touch /srv/notes/first");
        servers.deploy();
        servers.sql("s1", TABLES);
        feed(&mut servers.cluster.machines["s1"].command("python3"), FILES);
        assert_eq!(servers.sql("s1", "select pg_database_size('shop') > 2e9"), "t");
        servers.add_archive();
        servers.deploy();
        servers.await_spans(1);

        let mut large = Self { servers, node: "s1".to_owned(), tables: String::new(), files: String::new() };
        (large.tables, large.files) = (large.tables_in(PSQL), large.files_in("/srv/notes"));
        assert_eq!(large.tables.lines().count(), 2000);
        large.perform("run backup-db");
        large.perform("run backup-notes");
        large
    }

    #[track_caller]
    fn on_node(&self, command: &str) -> String {
        self.servers.cluster.run(&self.node, command)
    }

    fn tables_in(&self, client: &str) -> String {
        feed(&mut self.servers.cluster.machines[&self.node].command(client), CHECKSUMS)
    }

    fn files_in(&self, folder: &str) -> String {
        self.on_node(&format!("cd {folder} && find . -type f | sort | xargs md5sum | md5sum"))
    }

    #[track_caller]
    fn has_tables(&self, client: &str) -> bool {
        self.tables_in(client) == self.tables
    }

    #[track_caller]
    fn has_files(&self, folder: &str) -> bool {
        self.files_in(folder) == self.files
    }

    #[track_caller]
    #[expect(clippy::print_stdout, reason = "docs/reference/performance.md has these figures")]
    fn perform(&self, words: &str) {
        let start = Instant::now();
        self.servers.cluster.ends_with(0, words);
        println!("{:4} s  {words}", start.elapsed().as_secs());
    }

    /// Restores, and compares the first step, which alone depends on the size, with plain commands.
    #[expect(clippy::print_stdout, reason = "docs/reference/performance.md has these figures")]
    fn compare(&self, words: &str, name: &str, plain: &str) {
        self.on_node("install -d -o postgres /srv/plain && sync");
        let start = Instant::now();
        println!("{}", self.on_node(plain));
        let plain_seconds = start.elapsed().as_secs_f64();
        self.on_node("rm -r /srv/plain && sync");

        let start = Instant::now();
        let report: Value =
            run(&mut self.servers.cluster.rancher_gen(&format!("{words} --format json"))).parse().unwrap();
        let tasks = report["plan"]["tasks"].as_array().or(report["tasks"].as_array()).unwrap();
        let seconds =
            tasks.iter().find(|task| task["action"] == "restore").unwrap()["seconds"].as_f64().unwrap();
        println!(
            "{:4} s  {words}: {seconds} s for the copy, {:.2} times the {plain_seconds:.1} s of {name}",
            start.elapsed().as_secs(),
            seconds / plain_seconds
        );
    }

    /// Returns the second before the damage.
    fn damage(&self) -> String {
        let time = self.servers.moment(&self.node);
        self.servers.sql(&self.node, "drop table t1; delete from t2000");
        self.on_node("rm -r /srv/notes/7");
        time
    }

    fn restore_archive_and_volume(&self, time: &str) {
        feed(&mut self.servers.cluster.machines[&self.node].command("cat >/srv/plain.py"), PLAIN_RECOVERY);
        let plain = format!(
            "runuser -u postgres -- env PYTHONPATH=/etc/patroni/member python3 -B /srv/plain.py {time}"
        );
        self.compare(&format!("restore db --yes --at {time}"), "pgbackrest restore and the replay", &plain);
        assert!(self.has_tables(PSQL));

        let plain = "/etc/rancher-gen/backup.sh restic notes restore latest --target /srv/plain";
        self.compare("restore notes --yes", "restic restore", plain);
        assert!(self.has_files("/srv/notes"));
    }

    fn restore_dump(&self) {
        let id = self.on_node("/etc/rancher-gen/backup.sh list db | cut -d' ' -f2");
        self.servers.sql(&self.node, "drop table if exists t2");
        self.perform(&format!("restore db --yes --backup {id}"));
        assert!(self.has_tables(PSQL));
    }

    /// Puts an empty server in place of all others, and returns its name.
    fn lose_all(&mut self, node_of_notes: &str) -> String {
        for server in self.servers.addresses.clone().keys() {
            self.servers.discard(server);
        }
        self.node = self.servers.rent();
        self.servers.edit("placement: s1\n", &format!("placement: {}\n", self.node));
        self.servers.edit(&format!("placement: {node_of_notes},"), &format!("placement: {},", self.node));
        self.node.clone()
    }

    fn restore_all(&self) {
        self.perform(&format!("restore db notes --yes --at latest {SECRETS}"));
        assert!(self.has_tables(PSQL) && self.has_files("/srv/notes"));
    }
}

fn limit_open_files(servers: &Servers, limit: u32) {
    let subsystem = format!("Subsystem sftp prlimit --nofile={limit} /usr/lib/openssh/sftp-server");
    let command =
        format!("sed -i 's|^Subsystem.*|{subsystem}|' /etc/ssh/sshd_config && systemctl reload ssh");
    servers.cluster.run(STORAGE, &command);
}

#[test]
fn every_way_back_works_over_sftp() {
    let mut large = Large::fill(Servers::with_disks(1, SFTP, Disk::Large));
    let time = large.damage();

    // With this limit, none of our connections gets through its share of the files.
    limit_open_files(&large.servers, 200);
    large.perform(&format!("restore db --yes --beside --at {time}"));
    assert!(large.has_tables(&format!("{PSQL} -h /var/lib/postgresql/17/copy")));
    large.on_node("/etc/patroni/member/run remove-copy");
    large.perform("restore db --yes --beside");
    assert!(large.has_tables(&format!("{COPY_OF_DUMP} read-copy db -qAt shop")));
    large.on_node(&format!("{COPY_OF_DUMP} remove-copy db"));
    large.perform("restore notes --yes --beside");
    assert!(large.has_files("/srv/notes.rancher-gen-copy"));
    assert!(!large.has_tables(PSQL) && !large.has_files("/srv/notes"));

    // Plain pgBackRest needs a higher one.
    limit_open_files(&large.servers, 8192);
    large.restore_archive_and_volume(&time);
    large.perform("restore db notes --yes --undo");
    assert!(!large.has_tables(PSQL) && !large.has_files("/srv/notes"));
    large.perform("restore notes --yes --undo");
    large.restore_dump();

    let successor = large.servers.rent();
    large.servers.edit("placement: s1,", &format!("placement: {successor},"));
    large.perform(&format!("deploy --yes --move notes {SECRETS}"));
    large.node.clone_from(&successor);
    assert!(large.has_files("/srv/notes"));

    large.servers.leader();
    large.perform("run backup-notes");
    limit_open_files(&large.servers, 200);
    large.lose_all(&successor);
    large.restore_all();
}

/// `--undo` and `--move` do not use the storage.
#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn every_way_back_works_over_s3() {
    let servers = Servers::with_disks(1, BUCKET, Disk::Large);
    start_s3(&servers);
    trust_s3(&servers, "s1");
    servers.set_secret("BACKUP_ACCESS_KEY_ID", "node");
    servers.set_secret("BACKUP_SECRET_ACCESS_KEY", "node-secret");
    let mut large = Large::fill(servers);
    let time = large.damage();

    large.perform(&format!("restore db --yes --beside --at {time}"));
    assert!(large.has_tables(&format!("{PSQL} -h /var/lib/postgresql/17/copy")));
    large.restore_archive_and_volume(&time);
    large.servers.await_spans(2);

    let successor = large.lose_all("s1");
    trust_s3(&large.servers, &successor);
    large.restore_all();
    large.restore_dump();
}
