//! `examples/three-servers` on machines that have only public addresses, and disks with a page cache.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::TcpListener;
use std::time::Instant;

use serde_json::Value;

use super::customer::{Customer, request};
use super::{PEOPLE, SERVERS, await_roles};
use crate::support::builder::BUILDER;
use crate::support::cluster::{Cluster, Disk, System, on_machines};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::tools::{installed, program, run};
use crate::support::wait::eventually;
use crate::support::webhook::Webhook;

pub(super) const SECRETS: &str = "--secrets secrets.env";

pub(super) struct Shop {
    pub(super) customer: Customer,
    pub(super) webhook: Webhook,
    pub(super) cluster: Cluster,
    /// The public address of each server in the file.
    pub(super) servers: BTreeMap<String, String>,
    /// The file, with `HOSTS` in place of the servers.
    pub(super) file: String,
    secrets: BTreeMap<&'static str, String>,
    rented: usize,
}

impl Shop {
    /// Boots the servers, and a machine that builds the image and stores the backups. It deploys nothing.
    pub(super) fn new() -> Self {
        let mut cluster = Cluster::with_system(System::Debian13, &PEOPLE, &[]);
        cluster.add_builder(System::Debian12, "198.51.100.201/4");
        cluster.run(BUILDER, &format!("docker import {}/python.tar python:3.13-slim", on_machines("django")));
        let source = cluster.desk().join("site");
        run(program("cp").arg("-r").arg(top().join("examples/three-servers")).arg(&source));
        let hosts = SERVERS.map(|(name, address)| format!("{name}: {address}")).join(", ");
        // The lab has no certificate authority, and no repository of Docker.
        let file = fs::read_to_string(source.join("topology.yaml"))
            .unwrap()
            .replace(&hosts, "HOSTS")
            .edited("mesh:", "container-firewall: enforce\nmesh:")
            .edited("docker-29", "docker-26")
            .edited("shop@storage.example.com:backups", "root@198.51.100.201:/srv")
            .edited("{secret: HOOK}", "{secret: HOOK}, traffic-to: 'internet:8080'")
            .edited("build: .", "build: site")
            .edited("listen: 3000", "https: false, listen: 3000");
        let webhook = Webhook::new(cluster.stranger.inside(|| TcpListener::bind("192.0.2.50:8080").unwrap()));
        let mut shop = Self {
            customer: Customer::default(),
            webhook,
            cluster,
            servers: BTreeMap::new(),
            file,
            secrets: BTreeMap::new(),
            rented: 0,
        };
        shop.set_secret("DB_PASSWORD", "first $ecret\"");
        shop.set_secret("BACKUP_PASSWORD", "kept");
        shop.set_secret("BACKUP_SSH_KEY", &fs::read_to_string(installed("debian-12/key")).unwrap());
        shop.set_secret("HOOK", &shop.webhook.url());
        for _ in SERVERS {
            shop.rent();
        }
        shop
    }

    pub(super) fn set_secret(&mut self, name: &'static str, value: &str) {
        self.secrets.insert(name, value.to_owned());
        let lines: Vec<String> =
            self.secrets.iter().map(|(name, value)| format!("{name}='{value}'\n")).collect();
        fs::write(self.cluster.desk().join("secrets.env"), lines.concat()).unwrap();
    }

    /// Adds an empty server with a new name and address to the file, and returns its name.
    pub(super) fn rent(&mut self) -> String {
        let address = SERVERS
            .get(self.rented)
            .map_or_else(|| format!("203.0.113.{}", 100 + self.rented), |server| server.1.to_owned());
        self.rented += 1;
        let name = format!("s{}", self.rented);
        self.cluster.add_with_own_disk(&name, &format!("{address}/4"), Disk::Loop);
        self.servers.insert(name.clone(), address);
        self.write();
        name
    }

    /// Destroys a server, and removes it from the file.
    pub(super) fn discard(&mut self, name: &str) {
        self.customer.leave(name);
        self.servers.remove(name);
        self.cluster.discard(name);
    }

    pub(super) fn write(&self) {
        let hosts: Vec<String> =
            self.servers.iter().map(|(name, address)| format!("{name}: {address}")).collect();
        self.cluster.write(&self.file.replace("HOSTS", &hosts.join(", ")));
    }

    #[track_caller]
    pub(super) fn edit(&mut self, old: &str, new: &str) {
        self.file = self.file.edited(old, new);
        self.write();
    }

    #[track_caller]
    pub(super) fn deploy(&self, options: &str) -> String {
        self.write();
        self.cluster.ends_with(0, &format!("deploy --yes {SECRETS} {options}"))
    }

    pub(super) fn status(&self) -> Value {
        serde_json::from_slice(&self.cluster.rancher_gen("status --format json").output().unwrap().stdout)
            .unwrap()
    }

    pub(super) fn visit(&self, server: &str) {
        self.customer.visit(&self.cluster.stranger, server, &self.servers[server]);
    }

    pub(super) fn open(&self) {
        self.servers.keys().for_each(|server| self.visit(server));
        self.await_order("");
    }

    /// Waits until another server than the victim confirms an order.
    pub(super) fn await_order(&self, victim: &str) {
        let start = Instant::now();
        eventually("a confirmed order", || !self.customer.times_since(start, victim).is_empty());
    }

    /// Returns the confirmed orders that the shop does not list.
    pub(super) fn lost_orders(&self) -> Vec<u64> {
        let confirmed = self.customer.confirmed();
        let mut page = None;
        eventually("the list of orders", || {
            let address = self.servers.values().next().unwrap().clone();
            page = self.cluster.stranger.inside(move || request(&address, "GET /"));
            page.is_some()
        });
        let stored: BTreeSet<u64> = page.unwrap().lines().map(|line| line.parse().unwrap()).collect();
        assert!(!confirmed.is_empty());
        confirmed.difference(&stored).copied().collect()
    }

    /// Waits until all is healthy, and checks that no order is lost. Returns the servers in the order of [`await_roles`].
    #[track_caller]
    pub(super) fn assert_whole(&self) -> Vec<String> {
        let roles = await_roles(&self.cluster);
        assert_eq!(self.lost_orders(), [0; 0]);
        roles
    }

    /// Drops all packets between two servers, or lets them pass again.
    pub(super) fn set_cut(&self, one: &str, other: &str, is_cut: bool) {
        // Frames for an address that no interface has vanish without an error, and no firewall of a node knows of it.
        for (from, to) in [(one, other), (other, one)] {
            let address = &self.servers[to];
            self.cluster.machines[from].network.ip(&if is_cut {
                format!("neighbour replace {address} lladdr 02:00:00:00:00:01 dev eth0 nud permanent")
            } else {
                format!("neighbour delete {address} dev eth0")
            });
        }
    }
}
