//! A site with one feature, its changes, and its topology file.

use serde_json::{Value, json};

use super::super::site::NODES;

pub(super) const IMAGE: &str = "lab/application:1";
pub(super) const DOMAIN: &str = "site.lan";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Feature {
    /// A second service writes to a subfolder of the site's folder. They move together.
    SharedVolume,
    /// A worker has the site's volume, and moves alone.
    Worker,
    /// A migration has the site's volume.
    Job,
    /// Each change also brings a version that is private, or public again.
    Rules,
    Replicas,
    /// The site and a worker stop for the copy of their volume.
    Backup,
    /// The site keeps its rows in a store behind a virtual address. The changes are those of the store.
    InternalBalancer,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    Release,
    Rename,
    NodeMore,
    Move,
    NodeLess,
    LostNode,
}

/// The changes with their names for `PAIRS`. Each starts from the result of the one before.
pub(super) const CHANGES: [(&str, Change); 6] = [
    ("release", Change::Release),
    ("rename", Change::Rename),
    ("node-more", Change::NodeMore),
    ("move", Change::Move),
    ("node-less", Change::NodeLess),
    ("lost-node", Change::LostNode),
];

#[derive(Debug, Clone)]
pub(super) struct Site {
    pub(super) feature: Feature,
    pub(super) version: u32,
    /// The name of the service that changes.
    pub(super) name: &'static str,
    /// Each of them runs a proxy.
    pub(super) nodes: Vec<&'static str>,
    /// The node of the services that move.
    pub(super) home: &'static str,
}

impl Site {
    pub(super) fn with(feature: Feature) -> Self {
        Self { feature, version: 0, name: "web", nodes: vec!["n1", "n2"], home: "n1" }
    }

    pub(super) fn after(&self, change: Change) -> Self {
        let mut site = self.clone();
        match change {
            Change::Release => site.version += 1,
            Change::Rename => site.name = "shop",
            Change::NodeMore => site.nodes.push("n3"),
            Change::Move => site.home = self.nodes[self.nodes.len() - 1],
            Change::NodeLess => {
                site.nodes.retain(|node| *node != "n3");
                if self.home == "n3" {
                    site.home = "n2";
                }
            }
            Change::LostNode => return site,
        }
        if self.feature == Feature::Rules {
            site.version = self.version + 1;
        }
        site
    }

    /// True if no stranger may ever get an answer from this version.
    pub(super) fn is_private(&self, version: u32) -> bool {
        self.feature == Feature::Rules && version % 2 == 1
    }

    pub(super) fn stores_rows(&self) -> bool {
        !matches!(self.feature, Feature::Rules | Feature::Replicas)
    }

    /// Returns the name of the service with the domain.
    pub(super) fn front(&self) -> &'static str {
        if self.feature == Feature::InternalBalancer { "front" } else { self.name }
    }

    pub(super) fn topology(&self) -> String {
        let hosts: serde_json::Map<_, _> = NODES
            .into_iter()
            .filter(|(name, _)| self.nodes.contains(name))
            .map(|(name, address)| (name.to_owned(), json!(address)))
            .collect();
        let mut file = json!({
            "name": "site",
            "network": {"name": "rack", "cidr": "10.50.0.0/16", "subnets": {"lan": {"cidr": "10.50.1.0/24"}}},
            "nodes": {"app": {"os": "debian-12", "engine": "docker-20.10.24", "interfaces": "eth0", "hosts": hosts}},
            "endpoints": {"operator": {"addresses": "10.50.1.70", "traffic-to": "app:22"}},
            "load-balancers": {"sites": {"placement": "app"}},
            "backups": "none",
            "alerts": "none",
        });
        let mut web = self.server(json!({"domain": DOMAIN, "https": false}));
        match self.feature {
            Feature::SharedVolume => {
                web["volumes"] = json!("/srv/site:/data");
                file["services"]["thumbnails"] =
                    self.container("work", json!({"volumes": "/srv/site/images:/data"}));
            }
            Feature::Worker => {
                web["volumes"] = json!("rows:/data");
                web["placement"] = json!("n1");
                web["update"] = json!("start-first");
                file["services"]["worker"] = self.container("work", json!({"volumes": "rows:/data"}));
                if self.home != "n1" {
                    file["allow"] = json!({"data-divided": "the worker needs no row of the site"});
                }
            }
            Feature::Job => {
                web["volumes"] = json!("rows:/data");
                web["after"] = json!("migrate");
                file["services"]["migrate"] =
                    self.container("migrate", json!({"volumes": "rows:/data", "job": true}));
            }
            Feature::Rules => match self.version % 6 {
                1 => web["basic-auth"] = json!({"team": {"secret": "TEAM"}}),
                3 => web["clients"] = json!("operator"),
                5 => web["maintenance"] = json!(true),
                _ => {}
            },
            Feature::Replicas => web["placement"] = json!(self.replicas()),
            Feature::Backup => {
                web["volumes"] = json!("rows:/data");
                web["backup"] = json!({"schedule": "@yearly", "copy": "stopped"});
                file["backups"] = json!({"to": "/var/backups"});
                file["services"]["worker"] = self.container("work", json!({"volumes": "rows:/data"}));
            }
            Feature::InternalBalancer => {
                web["placement"] = json!(["n1", "n2"]);
                web["environment"] = json!({"STORE": "10.50.1.100:7000"});
                web["traffic-to"] = json!("inner:7000");
                web["requires"] = json!(self.name);
                file["services"][self.name] =
                    self.server(json!({"volumes": "rows:/data", "publish": "7001:8080"}));
                file["load-balancers"]["inner"] = json!({
                    "kind": "haproxy", "placement": "app", "address": "10.50.1.100", "targets": self.home,
                    "listeners": [{"listen": "7000/tcp", "forward": "7001/tcp"}],
                });
            }
        }
        file["services"][self.front()] = web;
        format!("{file:#}\n")
    }

    /// The replicas run on all nodes, until a move takes the one from n1.
    fn replicas(&self) -> Vec<&'static str> {
        let mut nodes = self.nodes.clone();
        if self.home == "n3" {
            nodes.retain(|node| *node != "n1");
        }
        nodes
    }

    fn server(&self, keys: Value) -> Value {
        let mut server = self.container("serve", keys);
        server["listen"] = json!(8080);
        server["health"] = json!("/");
        server
    }

    fn container(&self, command: &str, mut keys: Value) -> Value {
        keys["image"] = json!(IMAGE);
        keys["command"] = json!(["/www/cgi-bin/app", command]);
        keys["placement"] = json!(self.home);
        keys["environment"] = json!({"VERSION": self.version});
        keys["stop-signal"] = json!("SIGKILL");
        keys
    }
}
