//! Each kind of backup, over SFTP with a new restic.

use std::fs;

use super::ENTRYPOINT;
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, on_machines};
use crate::support::edit::Edit as _;
use crate::support::tools::{feed, installed, run};

const TOPOLOGY: &str = r#"
name: products
nodes: {n: {hosts: {node: 10.50.1.11}, os: debian-12, engine: docker-20.10.24}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: "n:22"}}
backups: {to: "sftp://root@10.50.1.12:22//srv"}
services:
"#;

const MYSQL: &str = "{image: 'KIND:1', command: mysqld, backup: '@yearly', volumes: ['/srv/db:/var/lib/mysql', 'TOOLS/KIND:/opt/server:ro'],
    environment: {MYSQL_ROOT_PASSWORD: {secret: PASSWORD}}, health: {probe: {tcp: 3306}, start-period: 2m}}";

const SAVE: &str = "run backup-db";

fn deployed(image: &str, service: &str) -> Cluster {
    let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
    let cluster = Cluster::new(&people, &[("node", "10.50.1.11/24"), ("box", "10.50.1.12/24")]);
    let tools = on_machines("backup-servers");
    cluster.run("node", &format!("ln -s {tools}/restic /usr/local/bin/"));
    cluster.build("node", image, ENTRYPOINT);
    let key = fs::read_to_string(installed("debian-12").join("key")).unwrap();
    fs::write(
        cluster.desk().join("secrets.env"),
        format!("PASSWORD='a $b #c'\nWORD=one-word\nBACKUP_PASSWORD=first-one\nBACKUP_SSH_KEY='{key}'\n"),
    )
    .unwrap();
    cluster
        .deploy(&format!("{TOPOLOGY}  db: {}\n", service.replace("TOOLS", &tools)), "--secrets secrets.env");
    cluster
}

fn ask(cluster: &Cluster, client: &str, input: &str) -> String {
    feed(&mut cluster.machines["node"].command(&format!("docker exec -i db {client}")), input)
        .trim_end()
        .to_owned()
}

fn facts(cluster: &Cluster) -> String {
    cluster.run("node", "/etc/rancher-gen/backup.sh restic db dump latest /facts")
}

/// Data that both servers keep, and that their default settings refuse in a dump.
fn unusual_data() -> String {
    let columns: Vec<String> = (0..40).map(|number| format!("c{number} char(255)")).collect();
    format!(
        "create database odd; use odd;
         set global log_bin_trust_function_creators = 1; create function f() returns int return 1;
         create table large (a longblob); insert into large values (repeat('a', @@max_allowed_packet * 0.6));
         set innodb_strict_mode = 0; create table wide ({}) charset latin1 row_format compact;",
        columns.join(", ")
    )
}

fn read_copy(cluster: &Cluster, arguments: &str) -> String {
    cluster.ends_with(0, "restore db --yes --beside");
    let program = "/var/lib/rancher-gen/backups/db/copy/backup.sh";
    cluster.run("node", &format!("{program} read-copy db {arguments} && {program} remove-copy db"))
}

fn a_fetched_dump_and_a_copy_leave_the_server_alone(cluster: &Cluster, root: &dyn Fn(&str) -> String) {
    root("insert into `my shop`.t values ('later', null); create database rescue");
    assert_says(&cluster.ends_with(0, "restore db --fetch db.sql"), "its database my shop");
    let dump = fs::read_to_string(cluster.desk().join("db.sql")).unwrap();
    ask(cluster, "mysql '-pa $b #c' rescue", &dump);
    assert_eq!(read_copy(cluster, "-N 'my shop' -e 'select count(*) from t'"), "2");
    assert_eq!(root("select count(*) from rescue.t; select count(*) from `my shop`.t"), "2\n3");
    cluster.ends_with(0, "restore db --yes --from-file db.sql");
    assert_eq!(root("select count(*) from `my shop`.t"), "2");
}

fn a_new_password_reaches_the_server(cluster: &Cluster) {
    let secrets = cluster.desk().join("new.env");
    fs::write(secrets, r#"PASSWORD="it's \\ \"nëw\"""#).unwrap();
    cluster.ends_with(0, "deploy --yes --secrets new.env");
    assert_eq!(ask(cluster, r#"mysql -N -p"it's \\ \"nëw\"""#, "select 1"), "1");
    cluster.run("node", "! docker exec db mysql '-pa $b #c' -e 'select 1'");
    cluster.ends_with(0, "deploy --yes --secrets secrets.env --accept old-secret");
}

/// `more_data` is unusual data that only this kind of server has.
fn sql_server(kind: &str, more_data: &str) -> Cluster {
    let cluster = deployed(&format!("{kind}:1"), &MYSQL.replace("KIND", kind));
    let root = |input: &str| ask(&cluster, "mysql -N '-pa $b #c' --default-character-set=utf8mb4", input);
    root("create database `my shop`; use `my shop`; create table t (a text, b blob) charset utf8mb4; insert into t values ('🛒', 0x00ff), ('x\ny', null);
          create procedure p() select hex(concat(a, b)) from t limit 1; create role reader; grant select on t to reader;
          create user app@localhost identified by 'own'; grant execute on `my shop`.* to app@localhost; grant reader to app@localhost;
          create user clerk@localhost identified by 'old'; grant select on t to clerk@localhost;
          create table gone (a int); grant select on gone to app@localhost; drop table gone");
    cluster.ends_with(0, SAVE);
    assert_eq!(facts(&cluster), "my shop.t has about 2 rows");
    a_fetched_dump_and_a_copy_leave_the_server_alone(&cluster, &root);
    a_new_password_reaches_the_server(&cluster);
    root(&(unusual_data() + more_data));
    cluster.ends_with(0, SAVE);
    root(
        "drop database `my shop`; drop database odd; drop user app@localhost; alter user clerk@localhost identified by 'new'",
    );
    let printed = cluster.ends_with(0, "restore db --yes");
    assert_says(&printed, "the account 'app'@'localhost' of db has the password of the backup");
    assert_eq!(ask(&cluster, "mysql -N -uclerk -pnew", "select count(*) from `my shop`.t"), "2");
    assert_eq!(
        ask(&cluster, "mysql -N -uapp -pown 'my shop'", "call p(); set role reader; select count(*) from t"),
        "F09F9B9200FF\n2"
    );
    assert_eq!(root("select odd.f(), length(a) * 2 > @@max_allowed_packet from odd.large"), "1\t1");
    cluster
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn mariadb_gets_its_rows_procedures_and_accounts_back() {
    let cluster = sql_server(
        "mariadb",
        "set check_constraint_checks = 0; create table checked (a int check (a > 0)); insert into checked values (0);
         grant select on checked to public",
    );
    assert_eq!(ask(&cluster, "mysql -N -uapp -pown", "select a from odd.checked"), "0");

    let dump = cluster.run("node", "docker exec db mysqldump '-pa $b #c' --databases 'my shop' --hex-blob");
    fs::write(cluster.desk().join("old.sql"), dump.replace("my shop", "imported") + "\n").unwrap();
    cluster.ends_with(0, "restore db --yes --from-file old.sql");
    assert_eq!(ask(&cluster, "mysql -N '-pa $b #c'", "select count(*) from imported.t"), "2");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn mysql_gets_its_rows_procedures_and_accounts_back() {
    sql_server(
        "mysql",
        "set restrict_fk_on_non_standard_key = 0; create table parent (a int, key (a));
         create table child (a int, foreign key (a) references parent (a))",
    );
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn mongodb_gets_its_documents_back() {
    let cluster = deployed(
        "mongo:8",
        "{image: 'mongo:8', command: mongod, backup: '@yearly', volumes: ['db:/data/db', 'TOOLS/mongo:/opt/server:ro'], publish: ['27017:27017'],
    environment: {MONGO_INITDB_ROOT_USERNAME: root, MONGO_INITDB_ROOT_PASSWORD: {secret: PASSWORD}}}",
    );
    cluster.wait_for("node", "docker exec db grep -q bind_ip_all /proc/1/cmdline");
    let tool = |name: &str, input| {
        ask(
            &cluster,
            &format!("{name} -u root -p 'a $b #c' --authenticationDatabase admin -d shop -c orders"),
            input,
        )
    };
    // The document is older than the collection's validator.
    tool("mongoimport --bypassDocumentValidation", r#"{"_id":1}"#);
    cluster.ends_with(0, SAVE);
    assert_eq!(facts(&cluster), "shop.orders has 1 document");
    tool("mongoimport --drop", r#"{"_id":2}"#);
    assert_eq!(read_copy(&cluster, "mongoexport --quiet -d shop -c orders"), r#"{"_id":1}"#);
    let renaming = "--nsInclude 'OLD.*' --nsFrom 'OLD.*' --nsTo 'NEW.*' --archive";
    assert_says(&cluster.ends_with(0, "restore db --fetch db.archive"), renaming);
    let login = "-u root -p 'a $b #c' --authenticationDatabase admin";
    let load = format!("docker exec -i db mongorestore {login} --bypassDocumentValidation {renaming}");
    let archive = fs::File::open(cluster.desk().join("db.archive")).unwrap();
    run(cluster.machines["node"].command(&load.replace("OLD", "shop")).stdin(archive));
    assert_eq!(ask(&cluster, &format!("mongoexport {login} -d NEW -c orders"), ""), r#"{"_id":1}"#);
    assert_eq!(tool("mongoexport", ""), r#"{"_id":2}"#);
    cluster.ends_with(0, "restore db --yes");
    assert_eq!(tool("mongoexport", ""), r#"{"_id":1}"#);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn redis_with_a_password_in_a_file_gets_its_keys_back_on_a_disk_of_its_own() {
    let cluster = deployed(
        "redis:7",
        r#"{image: 'redis:7', command: redis-server /etc/r.conf, backup: '@yearly', volumes: ['/srv/db:/data', '/var/log/db:/logs'],
    files: {/etc/r.conf: {text: "logfile /logs/log\nrepl-diskless-sync-delay 0\nrequirepass \"${{ secret PASSWORD }}\"\n"}}}"#,
    );
    cluster.run("node", "mount -t tmpfs tmpfs /srv/db && docker restart db");
    cluster.wait_for("node", "docker exec db redis-cli ping");
    let redis = |input| ask(&cluster, "redis-cli -a 'a $b #c'", input);
    // A deployment records the new disk as the place of the data.
    redis("save");
    cluster.ends_with(0, "deploy --yes");
    redis("set a 1\nset soon 1 ex 8");
    cluster.run("node", "mount -o remount,size=200k /srv/db");
    assert_says(&cluster.ends_with(1, SAVE), "the dump can need");
    cluster.run("node", "mount -o remount,size=8g /srv/db");
    cluster.ends_with(0, SAVE);
    redis("set a 2");
    assert_says(&cluster.ends_with(2, "restore db"), "--yes");
    let log = || cluster.run("node", "cat /var/log/db/log");
    let before = log();
    cluster.ends_with(0, "run check-backup-db");
    assert_eq!(read_copy(&cluster, "get a"), "1");
    assert_eq!((log(), redis("get a")), (before, "2".to_owned()));
    cluster.ends_with(0, "restore db --yes");
    assert_eq!(redis("get a"), "1");
    cluster.run("node", "mountpoint /srv/db && ls /srv/db.before-restore-*/dump.rdb");

    cluster.ends_with(0, "restore db --fetch keys.rdb");
    redis("set a 3");
    cluster.ends_with(0, "restore db --yes --from-file keys.rdb");
    assert_eq!(redis("get a"), "1");

    // A server that loses keys at its start stands for any restore that fails silently.
    cluster.build("node", "redis:7", &ENTRYPOINT.edited("cd /data &&", "cd /data && rm -f dump.rdb &&"));
    assert_says(&cluster.ends_with(1, "run check-backup-db"), "1 keys do not expire");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn valkey_with_a_password_in_its_flags_gets_expiring_fields_back() {
    let cluster = deployed(
        "valkey/valkey:9",
        "{image: 'valkey/valkey:9', command: valkey-server, backup: '@yearly', volumes: ['db:/data', 'TOOLS/valkey:/opt/server:ro'],
    environment: {VALKEY_EXTRA_FLAGS: '--appendonly yes --requirepass ${{ secret WORD }}'}}",
    );
    let valkey = |input| ask(&cluster, "valkey-cli -a one-word", input);
    valkey("mset a 1 b 1 c 1 d 1\nhset late f 1\nhexpire late 9999 fields 1 f");
    cluster.ends_with(0, SAVE);
    assert_says(&facts(&cluster), "at least 2 keys do not expire");
    valkey("flushall");
    cluster.ends_with(0, "restore db --yes");
    assert_eq!(valkey("get a\nhget late f\nhpersist late fields 1 f"), "1\n1\n1");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn a_host_process_stops_for_the_copy_of_its_folders() {
    let cluster = deployed(
        "unused:1",
        "{run: [bash, -c, 'mkdir -p /srv/a; rm -f /srv/a/closed; trap \": >/srv/a/closed; exit\" TERM; sleep inf & wait'],
    data: [/srv/a, '/srv/b [1]'], backup: {schedule: '@yearly', copy: stopped, exclude: ['*.part', /cache, srv]}}",
    );
    cluster.run("node", "rm -rf /srv/b*");
    assert_says(&cluster.ends_with(1, SAVE), "/srv/b [1] is missing, and no backup was stored");
    cluster.run("node", "install -d -o 123 -m 750 '/srv/b [1]' && echo old >'/srv/b [1]/file'");
    cluster.run("node", "cd '/srv/b [1]' && mkdir -p cache kept/cache && touch x.part kept/y.part");

    // The node was off at the time of the last run.
    let timer = "rancher-gen-job@backup-db.timer";
    cluster.run("node", &format!("systemctl stop {timer} && touch -d '-2 years' /var/lib/systemd/timers/stamp-{timer} && systemctl daemon-reload && systemctl start {timer}"));
    cluster.wait_for("node", "grep ' 0$' /var/lib/rancher-gen/jobs/backup-db/last");
    assert_says(&cluster.run("node", "/etc/rancher-gen/backup.sh restic db ls latest"), "/srv/a/closed");
    cluster.run("node", "systemctl is-active rancher-gen-run@db && echo new >'/srv/b [1]/file'");
    assert_says(&cluster.ends_with(0, "restore db --yes --beside"), "is in /srv/a.rancher-gen-copy");
    assert_eq!(cluster.run("node", "cd /srv; cat 'b [1]'{.rancher-gen-copy,}/file"), "old\nnew");
    cluster.ends_with(0, "restore db --yes");
    assert_eq!(
        cluster.run("node", "cd /srv; stat -c '%u %a' 'b [1]'; cat 'b [1]/file' b*.before-restore-*/file"),
        "123 750\nold\nnew"
    );
    assert_eq!(cluster.run("node", "cd '/srv/b [1]' && find * | sort"), "file\nkept\nkept/cache");

    fs::write(cluster.desk().join("other.env"), "BACKUP_PASSWORD=second-one").unwrap();
    // No backup was made since the restore, so the plan looks for a reset of the server.
    let printed = cluster.ends_with(0, "deploy --yes --secrets other.env");
    assert_says(&printed, "removes the former password");
    assert!(!printed.contains("cannot be read"), "{printed}");
    cluster.run("box", "rm -r /srv/products");
    assert_says(&cluster.ends_with(1, SAVE), "cannot be read");
}
