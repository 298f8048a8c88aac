//! A database without Docker or a site, and a machine that stores its backups.

use std::collections::BTreeMap;
use std::fs;
use std::thread::sleep;
use std::time::Duration;

use serde_json::Value;

use super::shop::SECRETS;
use super::{PEOPLE, await_roles};
use crate::support::cluster::{Cluster, Disk, System};
use crate::support::edit::Edit as _;
use crate::support::tools::{feed, installed};
use crate::support::wait::eventually;

pub(super) const STORAGE: &str = "storage";
pub(super) const SFTP: &str = "sftp:root@198.51.100.201:backups";
pub(super) const ORDERS: &str = "select string_agg(id::text, ',' order by id) from orders";

const FILE: &str = "
name: shop
nodes:
  all: {os: debian-13, engine: none, hosts: {HOSTS}}
mesh: wireguard
endpoints:
  admins: {addresses: 198.51.100.200, traffic-to: 'all:22'}
backups: {to: 'TO'}
databases:
  db:
    engine: postgres-17
    placement: all
    users: {shop: {password: {secret: DB_PASSWORD}}}
    backup: {schedule: '15 3 * * *', archive: false}
";

pub(super) struct Servers {
    pub(super) cluster: Cluster,
    /// The public address of each server in the file.
    pub(super) addresses: BTreeMap<String, String>,
    file: String,
    disk: Disk,
    rented: usize,
}

impl Servers {
    pub(super) fn new(count: usize, storage: &str) -> Self {
        Self::with_disks(count, storage, Disk::Loop)
    }

    pub(super) fn with_disks(count: usize, storage: &str, disk: Disk) -> Self {
        let mut cluster = Cluster::with_system(System::Debian13, &PEOPLE, &[]);
        let disk_of_storage = if matches!(disk, Disk::Large) { disk } else { Disk::Memory };
        cluster.add_with_own_disk(STORAGE, "198.51.100.201/4", disk_of_storage);
        let key = fs::read_to_string(installed("debian-13/key")).unwrap();
        let secrets =
            format!("DB_PASSWORD=open-sesame\nBACKUP_PASSWORD='kept $ecret'\nBACKUP_SSH_KEY='{key}'\n");
        fs::write(cluster.desk().join("secrets.env"), secrets).unwrap();
        let mut servers =
            Self { cluster, addresses: BTreeMap::new(), file: FILE.replace("TO", storage), disk, rented: 0 };
        for _ in 0..count {
            servers.rent();
        }
        servers
    }

    pub(super) fn rent(&mut self) -> String {
        self.rented += 1;
        let (name, address) = (format!("s{}", self.rented), format!("203.0.113.{}", self.rented));
        self.cluster.add_with_own_disk(&name, &format!("{address}/4"), self.disk);
        self.addresses.insert(name.clone(), address);
        self.write();
        name
    }

    pub(super) fn discard(&mut self, name: &str) {
        self.addresses.remove(name);
        self.cluster.discard(name);
    }

    fn write(&self) {
        let hosts: Vec<String> =
            self.addresses.iter().map(|(name, address)| format!("{name}: {address}")).collect();
        self.cluster.write(&self.file.replace("HOSTS", &hosts.join(", ")));
    }

    #[track_caller]
    pub(super) fn edit(&mut self, old: &str, new: &str) {
        self.file = self.file.edited(old, new);
        self.write();
    }

    /// Replaces or adds a secret of one line.
    pub(super) fn set_secret(&self, name: &str, value: &str) {
        let path = self.cluster.desk().join("secrets.env");
        let secrets = fs::read_to_string(&path).unwrap();
        let others: Vec<&str> =
            secrets.lines().filter(|line| !line.starts_with(&format!("{name}="))).collect();
        fs::write(path, format!("{}\n{name}={value}\n", others.join("\n"))).unwrap();
    }

    pub(super) fn add_archive(&mut self) {
        self.edit("archive: false", "archive: true");
    }

    #[track_caller]
    pub(super) fn deploy(&self) -> String {
        self.cluster.ends_with(0, &format!("deploy --yes {SECRETS}"))
    }

    #[track_caller]
    pub(super) fn leader(&self) -> String {
        await_roles(&self.cluster).remove(0)
    }

    /// Runs statements as the application does, through the proxy of a server.
    #[track_caller]
    pub(super) fn sql(&self, server: &str, statements: &str) -> String {
        let machine = &self.cluster.machines[server];
        eventually("a connection", || {
            machine.command(&format!("{CLIENT} -c select")).output().unwrap().status.success()
        });
        feed(&mut machine.command(CLIENT), statements).trim_end().to_owned()
    }

    #[track_caller]
    pub(super) fn assert_orders_on_all(&self, expected: &str) {
        for server in await_roles(&self.cluster) {
            let question = format!("runuser -u postgres -- psql -p 15432 shop -Atc \"{ORDERS}\"");
            assert_eq!(self.cluster.run(&server, &question), expected, "{server}");
        }
    }

    /// Returns the present time as `--at` takes it. A second lies between it and any write.
    pub(super) fn moment(&self, server: &str) -> String {
        sleep(Duration::from_secs(1));
        let time = self.cluster.run(server, "date -u +%FT%TZ");
        sleep(Duration::from_secs(1));
        time
    }

    pub(super) fn status(&self) -> Value {
        serde_json::from_slice(&self.cluster.rancher_gen("status --format json").output().unwrap().stdout)
            .unwrap()
    }

    /// Waits until the archive grows, and has so many spans.
    #[track_caller]
    pub(super) fn await_spans(&self, count: usize) {
        eventually(&format!("{count} spans"), || {
            let status = self.status();
            let spans = status["recovery-spans"].as_array().unwrap();
            spans.len() == count && spans[count - 1]["is-open"] == true
        });
    }
}

pub(super) const CLIENT: &str = "PGPASSWORD=open-sesame psql -h 127.0.0.1 -U shop -qAt -v ON_ERROR_STOP=1";
