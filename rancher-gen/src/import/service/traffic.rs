//! Guesses the connections between the services of a project, for the map and the analysis. They open no port.

use std::collections::{BTreeSet, HashMap};

use indexmap::IndexSet;
use rancher_topology::collections::CollectBTree as _;
use rancher_topology::foreign::client_port;
use rancher_topology::scalar::{Ports, Publish};

use super::super::compose::Value;
use super::Converter;
use super::networks::joined_by;

impl Converter<'_> {
    pub(super) fn traffic(&mut self) {
        let (services, names) = (&self.site.project.file["services"], &self.site.names);
        let mut hosts: HashMap<&str, &str> = HashMap::new();
        for (key, service) in services.entries().filter(|(key, _)| !self.jobs.contains(key)) {
            let aliases = joined_by(service)
                .into_iter()
                .flat_map(|(_, entry)| entry["aliases"].items())
                .map(Value::word);
            hosts
                .extend(aliases.chain(service["container_name"].text()).chain([key]).map(|host| (host, key)));
        }
        let (mut usual, mut heard) = (HashMap::new(), BTreeSet::new());
        for (key, service) in services.entries() {
            let mut wanted: IndexSet<(&str, Option<Ports>)> = IndexSet::new();
            for section in ["environment", "command"] {
                service[section].each_text(&mut |text| {
                    wanted.extend(
                        addresses(text).filter_map(|(host, port)| Some((*hosts.get(host)?, Some(port)))),
                    );
                });
            }
            let with_port: BTreeSet<&str> = wanted.iter().map(|(server, _)| *server).collect_btree();
            let named = service["environment"]
                .entries()
                .filter(|(name, _)| name.to_ascii_uppercase().contains("HOST"));
            let others = named
                .map(|(_, value)| value.word())
                .chain(service["depends_on"].entries().map(|(name, _)| name));
            wanted.extend(
                others
                    .filter_map(|host| hosts.get(host))
                    .filter(|server| !with_port.contains(*server))
                    .map(|server| (*server, None)),
            );

            let own = joined_by(service);
            for (server, port) in wanted {
                let is_near = joined_by(&services[server])
                    .iter()
                    .any(|(network, _)| own.iter().any(|(other, _)| other == network));
                let port = port.or_else(|| {
                    *usual.entry(server).or_insert_with(|| usual_port(&self.draft.services[&names[server]]))
                });
                if let (Some(port), true) = (port, is_near && server != key) {
                    self.draft.services[&names[key]]
                        .push("traffic-to", Value::new(format!("{}:{port}", names[server])));
                    heard.insert((server, port));
                }
            }
            self.draft.layout.comment(&["services", &names[key], "traffic-to"], "a guess");
        }
        for (server, port) in heard {
            let new = &mut self.draft.services[&names[server]];
            let published = published(new);
            if !published
                .iter()
                .any(|own| own.protocol == port.protocol && own.range.contains(port.range.first()))
            {
                // `listen` replaces its default, which is the published ports.
                let defaults = published.into_iter().filter(|_| new["listen"].is_null()).collect::<Vec<_>>();
                for port in defaults.into_iter().chain([port]) {
                    new.push("listen", Value::new(port.to_string()));
                }
            }
        }
    }
}

/// Returns each `HOST:PORT` in a text.
fn addresses(text: &str) -> impl Iterator<Item = (&str, Ports)> {
    text.split(|sign: char| !sign.is_ascii_alphanumeric() && !"._-:".contains(sign)).filter_map(|word| {
        let (host, port) = word.rsplit_once(':')?;
        port.parse::<u16>().ok()?;
        Some((host, port.parse().ok()?))
    })
}

fn published(service: &Value) -> IndexSet<Ports> {
    let all = service["publish"].items().iter().filter_map(|port| port.word().parse::<Publish>().ok());
    all.map(|port| Ports { protocol: port.protocol, range: port.container }).collect()
}

/// Returns the port of a service's product, or else its only port.
fn usual_port(service: &Value) -> Option<Ports> {
    let mut all = published(service);
    all.extend(service["expose"].items().iter().filter_map(|port| port.word().parse::<Ports>().ok()));
    let known = client_port(service["image"].word()).filter(|port| all.is_empty() || all.contains(port));
    known.or_else(|| all.first().copied().filter(|_| all.len() == 1))
}
