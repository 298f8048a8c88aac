//! PostgreSQL with backups over SFTP, and a client outside the cluster that remembers its confirmed writes.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

use crate::backups::ENTRYPOINT;
use crate::support::cluster::{Cluster, People};
use crate::support::edit::Edit as _;
use crate::support::tools::{feed, installed};
use crate::support::wait::eventually;

/// The storage, which also runs the client.
pub(crate) const BOX: &str = "box";

const TOPOLOGY: &str = r#"
name: shop
nodes: {n: {os: debian-12, engine: docker-20.10.24, hosts: {HOSTS}}}
endpoints:
  operator: {addresses: 10.50.1.70, ports: 8065, traffic-to: "n:22"}
  box: {addresses: 10.50.1.12, ports: 22, traffic-to: db}
backups: {to: "sftp:root@10.50.1.12:/srv", keep: 30d, traffic-to: box}
services:
  db:
    image: postgres:MAJOR.1
    placement: DB_NODE
    publish: ["5432:5432"]
    volumes: rows:/var/lib/postgresql/data
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: {secret: PASSWORD}}
    health: {probe: {tcp: 5432}, interval: 2s}
    backup: "@yearly"
"#;

pub(crate) struct Shop {
    pub(crate) cluster: Cluster,
    /// The nodes in the file.
    pub(crate) nodes: Vec<&'static str>,
    pub(crate) db_node: &'static str,
    pub(crate) major: u32,
    /// Further lines for the end of the file.
    pub(crate) more: String,
    /// The client's password, and the rows that the database has to have.
    pub(crate) password: String,
    pub(crate) rows: Vec<u64>,
    last_row: u64,
}

pub(crate) fn address(machine: &str) -> &'static str {
    match machine {
        "app" => "10.50.1.11",
        BOX => "10.50.1.12",
        "d1" => "10.50.1.21",
        "d2" => "10.50.1.22",
        _ => "10.50.1.31",
    }
}

impl Shop {
    /// Boots the machines. The first one gets the database.
    pub(crate) fn new(machines: &[&'static str]) -> Self {
        let addresses: Vec<(&str, String)> =
            machines.iter().chain(&[BOX]).map(|name| (*name, format!("{}/24", address(name)))).collect();
        let addresses: Vec<(&str, &str)> =
            addresses.iter().map(|(name, address)| (*name, &address[..])).collect();
        let cluster =
            Cluster::new(&People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" }, &addresses);
        cluster
            .run(BOX, "docker run -d --name client --network host --entrypoint sleep lab/servers:1 infinity");
        let key = fs::read_to_string(installed("debian-12").join("key")).unwrap();
        let secrets =
            format!("PASSWORD=of-the-owner\nBACKUP_PASSWORD=of-production\nBACKUP_SSH_KEY='{key}'\n");
        fs::write(cluster.desk().join("secrets.env"), secrets).unwrap();
        let shop = Self {
            cluster,
            nodes: vec![machines[0]],
            db_node: machines[0],
            major: 15,
            more: String::new(),
            password: "first-one".to_owned(),
            rows: Vec::new(),
            last_row: 0,
        };
        for machine in machines {
            shop.cluster.offer(machine, "restic");
            shop.build_database(machine);
        }
        shop
    }

    pub(crate) fn build_database(&self, machine: &str) {
        let script = ENTRYPOINT.edited("MAJOR=15", &format!("MAJOR={}", self.major));
        self.cluster.build(machine, &format!("postgres:{}.1", self.major), &script);
    }

    pub(crate) fn topology(&self, nodes: &[&str], db_node: &str) -> String {
        let hosts: Vec<String> = nodes.iter().map(|node| format!("{node}: {}", address(node))).collect();
        let topology = TOPOLOGY.replace("HOSTS", &hosts.join(", ")).replace("DB_NODE", db_node);
        topology.replace("MAJOR", &self.major.to_string()) + &self.more
    }

    /// Writes the file, and runs a command that has to end with this code.
    #[track_caller]
    pub(crate) fn ends_with(&self, code: i32, words: &str) -> String {
        self.cluster.write(&self.topology(&self.nodes, self.db_node));
        self.cluster.ends_with(code, words)
    }

    /// Deploys the file, and creates the client's account and table.
    pub(crate) fn start(&mut self) {
        self.ends_with(0, "deploy --yes --secrets secrets.env");
        self.create_account();
    }

    pub(crate) fn create_account(&mut self) {
        let account = format!("create role app login password '{}'", self.password);
        self.as_owner(&format!(
            "{account}; create table orders (id bigint); alter table orders owner to app"
        ));
        self.write();
    }

    #[track_caller]
    pub(crate) fn as_owner(&self, statements: &str) -> String {
        let psql = "docker exec -i db psql -U shop -qAt -v ON_ERROR_STOP=1";
        feed(&mut self.cluster.machines[self.db_node].command(psql), statements).trim_end().to_owned()
    }

    /// Returns `None` if the client gets no answer, or an error.
    pub(crate) fn ask(&self, node: &str, statement: &str) -> Option<String> {
        let url = format!("postgres://app:{}@{}/shop?connect_timeout=3", self.password, address(node));
        let psql = format!("docker exec client /usr/lib/postgresql/15/bin/psql '{url}' -qAtc '{statement}'");
        let output = self.cluster.machines[BOX].command(&psql).output().unwrap();
        output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
    }

    #[track_caller]
    pub(crate) fn write(&mut self) {
        self.last_row += 1;
        let insert = format!("insert into orders values ({})", self.last_row);
        assert!(self.ask(self.db_node, &insert).is_some(), "the client cannot write");
        self.rows.push(self.last_row);
    }

    /// Writes without a pause while some work runs.
    pub(crate) fn write_during(&mut self, work: impl FnOnce(&Self)) {
        let has_ended = AtomicBool::new(false);
        let (last_row, confirmed) = std::thread::scope(|scope| {
            let writer = scope.spawn(|| {
                let (mut row, mut confirmed) = (self.last_row, Vec::new());
                while !has_ended.load(Ordering::Relaxed) {
                    row += 1;
                    confirmed.extend(
                        self.ask(self.db_node, &format!("insert into orders values ({row})")).map(|_| row),
                    );
                    std::thread::sleep(std::time::Duration::from_millis(500));
                }
                (row, confirmed)
            });
            let result = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| work(self)));
            has_ended.store(true, Ordering::Relaxed);
            result.unwrap();
            writer.join().unwrap()
        });
        self.last_row = last_row;
        self.rows.extend(confirmed);
        // A write whose answer was cut can have arrived too.
        let stored = self.stored();
        let lost: Vec<&u64> = self.rows.iter().filter(|row| !stored.contains(row)).collect();
        assert!(lost.is_empty(), "these confirmed writes are lost: {lost:?}");
        self.rows = stored;
    }

    #[track_caller]
    fn stored(&self) -> Vec<u64> {
        let rows =
            self.ask(self.db_node, "select id from orders order by id").expect("the client cannot read");
        rows.lines().map(|row| row.parse().unwrap()).collect()
    }

    /// Checks that the database has exactly these rows, and takes a new one.
    #[track_caller]
    pub(crate) fn expect(&mut self, rows: &[u64]) {
        assert_eq!(self.stored(), rows);
        self.rows = rows.to_vec();
        self.write();
    }

    pub(crate) fn change_password(&mut self, password: &str) {
        self.as_owner(&format!("alter role app password '{password}'"));
        password.clone_into(&mut self.password);
    }

    /// Makes a backup, and returns its rows.
    #[track_caller]
    pub(crate) fn save(&self) -> Vec<u64> {
        self.ends_with(0, "run backup-db");
        self.rows.clone()
    }

    /// Like `save`, with a wrong `date` for that one process. All machines share one clock.
    #[track_caller]
    pub(crate) fn save_at(&self, time: &str) -> Vec<u64> {
        let date =
            format!("#!/bin/sh\n[ \"$*\" = +%s ] || exec /bin/date \"$@\"\nexec /bin/date -d '{time}' +%s\n");
        let install = "install -D /dev/stdin /opt/clock/date";
        feed(&mut self.cluster.machines[self.db_node].command(install), &date);
        self.cluster.run(self.db_node, "PATH=/opt/clock:$PATH /etc/rancher-gen/backup.sh save db");
        self.rows.clone()
    }

    /// Returns the ids of the backups that the node counts as its own, the newest first.
    pub(crate) fn own_backups(&self) -> Vec<String> {
        let ids = self
            .cluster
            .run(self.db_node, "/etc/rancher-gen/backup.sh list db | awk '$12 == \"own\" { print $2 }'");
        ids.lines().map(str::to_owned).collect()
    }

    pub(crate) fn await_database(&self, node: &str) {
        eventually("the database", || self.ask(node, "select 1").is_some());
    }
}
