//! `examples/shop` with an S3 server: the loss of the data node, and of all nodes.

use std::fs;

use super::ENTRYPOINT;
use crate::shop_example::{APP, MACHINES, PROXY};
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, on_machines};
use crate::support::edit::Edit as _;
use crate::support::tools::feed;
use crate::support::visitor::get;
use crate::support::wait::eventually;

/// The page has the orders and the cart. Each version needs its own column.
const PROGRAM: &str = r#"#!/usr/bin/python3
import http.server, os, signal, subprocess, sys
def run(*words): return subprocess.check_output(words).strip()
def sql(text): return run("/usr/lib/postgresql/15/bin/psql", os.environ["DATABASE_URL"], "-Atc", text)
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        page = b"" if self.path == "/up" else sql("select count(COLUMN), sum(id) from orders") + run("redis-cli", "-u", os.environ["REDIS_URL"], "get", "cart")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(page)
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
if sys.argv[1] == "/app/migrate": sql("create table if not exists orders (id int); alter table orders add if not exists COLUMN int default 1")
if sys.argv[1] == "/app/web": http.server.ThreadingHTTPServer(("", 3000), Page).serve_forever()
if sys.argv[1] == "/app/worker": signal.pause()
"#;

const SECRETS: &str = "DB_PASSWORD=a-long-password\nSECRET_KEY_BASE=a-long-key\nBACKUP_PASSWORD=a-long-phrase
BACKUP_ACCESS_KEY_ID=key-id\nBACKUP_SECRET_ACCESS_KEY=key-value\n";

const RESTIC: &str = "/etc/rancher-gen/backup.sh restic db";

const SAVED: &str = "1000|500500apples";

fn prepare(cluster: &Cluster, node: &str) {
    if node == "data" {
        cluster.offer(node, "restic");
        cluster.build(node, "postgres:17.6", ENTRYPOINT);
        return cluster.build(node, "redis:8.2.1", ENTRYPOINT);
    }
    cluster.run(node, "systemctl unmask haproxy");
    for (version, column) in [("1.0.0", "old"), ("1.0.1", "new")] {
        cluster.build(node, &format!("{APP}:{version}"), &PROGRAM.replace("COLUMN", column));
    }
}

fn start_s3(cluster: &mut Cluster) {
    cluster.add("s3", "10.70.7.1/16");
    let weed = on_machines("backup-servers") + "/weed";
    let keys = "-E AWS_ACCESS_KEY_ID=key-id -E AWS_SECRET_ACCESS_KEY=key-value";
    cluster.run("s3", &format!("systemd-run {keys} {weed} server -s3 -ip 10.70.7.1 -dir /srv -master.volumeSizeLimitMB 50 -volume.max 30"));
}

fn sql(cluster: &Cluster, text: &str) -> String {
    feed(
        &mut cluster.machines["data"].command("docker exec -i db psql -U shop -qAt -v ON_ERROR_STOP=1"),
        text,
    )
}

#[track_caller]
fn assert_page(cluster: &Cluster, expected: &str) {
    let page = || cluster.stranger.inside(|| get(PROXY.parse().unwrap()));
    eventually("the page", || page().is_some());
    assert_eq!(page().as_deref(), Some(expected));
}

fn replace(cluster: &mut Cluster, machines: &[(&str, &str)]) {
    for (name, address) in machines {
        cluster.replace(name, address);
        cluster.offer(name, "curl");
        prepare(cluster, name);
    }
    cluster.stranger.ip("neighbour flush all");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs conda-forge")]
fn the_shop_survives_the_loss_of_its_machines_with_every_saved_row() {
    let mut cluster = Cluster::new(&People { operator: "10.70.8.1/16", stranger: "10.70.9.1/16" }, &MACHINES);
    start_s3(&mut cluster);
    for (node, _) in MACHINES {
        prepare(&cluster, node);
    }
    let topology = include_str!("../../../examples/shop/topology.yaml")
        .edited("os: debian-13, engine: docker-29", "os: debian-12, engine: docker-20.10.24")
        .edited("https://s3.example.com", "http://10.70.7.1:8333")
        .edited("0 * * * *", "@yearly")
        .edited("0 3 * * *", "@yearly")
        .edited(
            "alerts: none",
            "alerts: {webhook: {secret: HOOK}, heartbeat: {secret: BEAT}, traffic-to: 'office:8065'}",
        );
    let (hook, nodes) = (cluster.webhook("10.70.8.1:8065"), MACHINES.map(|(name, _)| name));
    fs::write(cluster.desk().join("secrets.env"), hook.secrets() + SECRETS).unwrap();
    cluster.wait_for("s3", ": </dev/tcp/10.70.7.1/8333");
    assert_says(
        &cluster.deploy(&topology, "--secrets secrets.env"),
        "keep BACKUP_PASSWORD outside the cluster",
    );
    sql(
        &cluster,
        "insert into orders select generate_series(1, 1000); alter role clerk login; create database \"it's mine\" owner clerk; alter database shop set work_mem = '7MB'",
    );
    cluster.run("data", "docker exec redis redis-cli set cart apples");
    for job in ["backup-db", "backup-redis", "check-backup-db"] {
        cluster.ends_with(0, &format!("run {job}"));
    }
    assert_says(&cluster.ends_with(0, "status"), "min old, last proven backup ");
    a_cut_dump_is_not_stored(&cluster);
    cluster.ends_with(0, &format!("deploy --yes --image web={APP}:1.0.1"));
    sql(&cluster, "insert into orders values (1)");
    assert_page(&cluster, "1001|500501apples");

    cluster.watch(&nodes, 3);
    let earlier = hook.texts().len();
    cluster.off("data");
    cluster.watch(&nodes[..2], 5);
    let [alert] = &hook.texts()[earlier..] else { panic!("{:?}", hook.texts()) };
    assert_says(alert, "data does not answer");
    assert_says(&cluster.ends_with(1, "status"), "UNKNOWN");
    replace(&mut cluster, &MACHINES[2..]);
    assert_says(&cluster.ends_with(1, "status"), "MISSING");
    assert_says(
        &cluster.ends_with(1, "deploy --yes --secrets secrets.env"),
        "rancher-gen restore topology.yaml --secrets secrets.env db redis",
    );
    cluster.ends_with(0, "restore --secrets secrets.env db redis --yes");
    assert_page(&cluster, SAVED);
    assert_eq!(
        sql(
            &cluster,
            "show work_mem; select datname from pg_database where datdba = (select usesysid from pg_user where usename = 'clerk')"
        ),
        "7MB\nit's mine\n"
    );

    replace(&mut cluster, &MACHINES);
    assert_says(&cluster.ends_with(1, "restore redis --yes --secrets secrets.env"), "--leave db");
    cluster.ends_with(0, "restore redis --leave db --yes --secrets secrets.env");
    cluster.ends_with(0, "run backup-db");
    let refusal = cluster.ends_with(1, "restore db --dry-run");
    let id = &refusal.split("add: --backup ").nth(1).expect(&refusal)[..8];
    cluster.ends_with(0, &format!("restore db --yes --backup {id}"));
    assert_page(&cluster, SAVED);
    a_damaged_backup_fails_its_check_and_replaces_nothing(&cluster);
    cluster.watch(&nodes, 7);
    assert_says(
        &hook.texts().concat(),
        "job check-backup-db: its last run ended with exit code 1. The newest backup may not restore",
    );
    let failed = || cluster.run("data", "systemctl --failed --no-legend list-units 'rancher-gen-*'");
    assert_says(&failed(), "check-backup-db");
    cluster.ends_with(0, "uninstall --yes");
    assert_eq!(failed(), "");
}

fn a_cut_dump_is_not_stored(cluster: &Cluster) {
    let (real, link) = ("/tmp/pg_dump", "/usr/lib/postgresql/15/bin/pg_dump");
    cluster.run("data", &format!("docker exec db mv {link} {real}"));
    let mut install =
        cluster.machines["data"].command(&format!("docker exec -i db install /dev/stdin {link}"));
    feed(&mut install, &format!("#!/bin/sh\n{real} \"$@\" | head -n 500"));
    assert_says(&cluster.ends_with(1, "run backup-db"), "no backup was stored");

    // A dump that is stopped ends in the container too, and the server does not take that for a crash.
    feed(&mut install, "#!/bin/sh\npsql -c 'select pg_sleep(999)'");
    cluster.run("data", "systemctl start --no-block rancher-gen-job@backup-db");
    eventually("the dump", || {
        !sql(cluster, "select 1 from pg_stat_activity where wait_event = 'PgSleep'").is_empty()
    });
    cluster.run("data", "systemctl stop rancher-gen-job@backup-db");
    assert_eq!(sql(cluster, "select query from pg_stat_activity where wait_event = 'PgSleep'"), "");
    cluster.run("data", "! docker logs db 2>&1 | grep reinitializing");
    assert_eq!(cluster.run("data", &format!("{RESTIC} -q list snapshots")).lines().count(), 1);
    cluster.run("data", &format!("docker exec db ln -sf {real} {link}"));
    cluster.ends_with(0, "run backup-db");
}

fn a_damaged_backup_fails_its_check_and_replaces_nothing(cluster: &Cluster) {
    sql(cluster, "insert into orders select generate_series(1, 100)");
    cluster.ends_with(0, "run backup-db");
    let weed = on_machines("backup-servers") + "/weed";
    cluster.run(
        "s3",
        &format!("echo fs.rm -r /buckets/shop-backups/shop/db/data | {weed} shell -master 10.70.7.1:9333"),
    );
    assert_says(&cluster.ends_with(1, "run check-backup-db"), "cannot be restored");
    assert_says(&cluster.ends_with(1, "restore db --yes"), "The data of db was not changed");
    assert_page(cluster, "1100|505550apples");
    assert_eq!(cluster.run("data", "{ docker ps -a; docker volume ls; } | grep -c scratch || true"), "0");
}
