//! The cluster that the operator wants, and its topology file.

use std::collections::BTreeMap;

use serde_json::{Value, json};

/// The nodes, in the order of the file, with their addresses.
pub(super) const NODES: [(&str, &str); 3] =
    [("n1", "10.50.1.11"), ("n2", "10.50.1.12"), ("n3", "10.50.1.13")];

/// The services, with their published ports. `side` never changes, so nothing may ever interrupt it.
pub(super) const SERVICES: [(&str, u16); 4] = [("web", 7001), ("side", 7002), ("db", 7003), ("files", 7004)];

/// The services with data: name, mount and restart policy. Docker starts both at boot.
pub(super) const STORES: [(&str, &str, &str); 2] =
    [("db", "rows:/data", "always"), ("files", "/srv/files:/data", "unless-stopped")];

/// A published port that the client may not reach.
pub(super) const CLOSED_PORT: u16 = 7005;

pub(super) const IMAGE: &str = "lab/site:1";

#[derive(Debug, Clone)]
pub(super) struct Site {
    /// The nodes in the file. Each runs `web` and `side`.
    pub(super) nodes: Vec<&'static str>,
    /// The node of each service with data.
    pub(super) stores: BTreeMap<&'static str, &'static str>,
    pub(super) web: Web,
    /// The version of the job that `web` waits for, if there is one.
    pub(super) job: Option<u32>,
    /// The value of the secret of `web`.
    pub(super) key: u32,
    /// With backups, `db` has a second folder, `/srv/marks`.
    pub(super) has_backups: bool,
    /// True if a released program has installed it, without the container firewall.
    pub(super) runs_since_a_release: bool,
    /// The secrets of the alerts, if the site has some. `side` then also publishes `CLOSED_PORT`.
    pub(super) webhook: Option<String>,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Web {
    pub(super) version: u32,
    pub(super) crashes: bool,
    pub(super) stop_seconds: u8,
    pub(super) is_after_side: bool,
    pub(super) starts_first: bool,
}

impl Site {
    /// Returns a site with all data on n2.
    pub(super) fn on(nodes: &[&'static str]) -> Self {
        let stores = STORES.iter().map(|(name, ..)| (*name, "n2")).collect();
        Self {
            nodes: nodes.to_vec(),
            stores,
            web: Web::default(),
            job: None,
            key: 0,
            has_backups: false,
            runs_since_a_release: false,
            webhook: None,
        }
    }

    /// Returns the version with which a service answers on a node, or `None` if it does not run there.
    pub(super) fn version(&self, service: &str, node: &str) -> Option<String> {
        let runs = self.stores.get(service).map_or(self.nodes.contains(&node), |own| *own == node);
        runs.then(|| {
            if service == "web" { format!("{}/key-{}", self.web.version, self.key) } else { "/".into() }
        })
    }

    /// Returns the stores that are elsewhere in another site, each with its old and its new node.
    pub(super) fn moves(&self, new: &Self) -> Vec<[&'static str; 3]> {
        let all = self.stores.iter().map(|(name, from)| [*name, *from, new.stores[name]]);
        all.filter(|[_, from, to]| from != to).collect()
    }

    pub(super) fn secrets(&self) -> String {
        format!(
            "KEY=key-{}\n{}{}",
            self.key,
            self.webhook.as_deref().unwrap_or_default(),
            if self.has_backups { "BACKUP_PASSWORD=secret-words" } else { "" }
        )
    }

    pub(super) fn topology(&self) -> String {
        let mut file = self.released_file();
        if self.has_backups {
            file["services"]["files"]["backup"] = json!("none");
        } else {
            file["backups"] = json!("none");
        }
        if self.webhook.is_none() {
            file["alerts"] = json!("none");
        }
        if self.runs_since_a_release {
            file["container-firewall"] = json!("off");
        }
        format!("{file:#}\n")
    }

    /// Returns the file without the decisions that no release of 0.1 knows.
    pub(super) fn released_file(&self) -> Value {
        // A firewall must not hide a server that runs on the wrong node.
        let ports = self.nodes.iter().flat_map(|node| SERVICES.map(|(_, port)| format!("{node}:{port}")));
        let ssh: Vec<_> = self.nodes.iter().map(|node| format!("{node}:22")).collect();
        let mut file = json!({
            "name": "site",
            "network": {"name": "rack", "cidr": "10.50.0.0/16", "subnets": {"lan": {"cidr": "10.50.1.0/24"}}},
            "endpoints": {
                "operator": {"addresses": "10.50.1.70", "traffic-to": ssh},
                "client": {"addresses": "10.50.1.99", "traffic-to": ports.collect::<Vec<_>>()},
            },
            "services": self.services(),
        });
        for (name, address) in NODES.into_iter().filter(|(name, _)| self.nodes.contains(name)) {
            file["nodes"][name] = json!({"first-address": address, "os": "debian-12", "engine": "docker-20.10.24", "interfaces": "eth0"});
        }
        if self.has_backups {
            file["backups"] = json!({"to": "/var/backups"});
            file["services"]["db"]["backup"] = json!({"schedule": "@yearly", "copy": "running"});
            file["services"]["db"]["volumes"] = json!([STORES[0].1, "/srv/marks:/marks"]);
        }
        if self.webhook.is_some() {
            file["alerts"] = json!({"webhook": {"secret": "HOOK"}, "traffic-to": "operator:8065"});
            file["services"]["side"]["publish"] = json!(["7002:7000", format!("{CLOSED_PORT}:7000")]);
        }
        file
    }

    fn services(&self) -> Value {
        let mut all = json!({});
        for (name, port) in SERVICES {
            all[name] = json!({
                "image": IMAGE, "command": ["/server"], "placement": self.nodes, "publish": [format!("{port}:7000")],
                "health": {"probe": {"tcp": 7000}},
            });
        }
        for (name, mount, restart) in STORES {
            all[name]["placement"] = json!(self.stores[name]);
            all[name]["volumes"] = json!([mount]);
            all[name]["restart"] = json!(restart);
        }
        let Web { version, crashes, stop_seconds, is_after_side, starts_first } = self.web;
        if starts_first {
            all["web"]["update"] = json!("start-first");
        }
        all["web"]["environment"] = json!({
            "VERSION": version, "CRASHES": if crashes { "yes" } else { "" }, "STOP_SECONDS": stop_seconds,
            "KEY": {"secret": "KEY"},
        });
        let after = [is_after_side.then_some("side"), self.job.map(|_| "migrate")];
        all["web"]["after"] = after.into_iter().flatten().collect();
        if let Some(version) = self.job {
            all["migrate"] = json!({
                "image": IMAGE, "command": ["sleep", "1"], "placement": self.nodes[0], "job": true, "traffic-to": "db",
                "environment": {"VERSION": version},
            });
        }
        all
    }
}
