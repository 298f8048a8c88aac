//! Converts a topology to the output of `show`, in the order of the topology file.

use crate::Topology;
use crate::scalar::Name;
use crate::topology::{Acme, AcmeDns, Alerts, Backup, BackupMethod, Backups, Mesh};

use super::Shown;
use super::databases::{database, database_cluster};
use super::kubernetes::kubernetes;
use super::load_balancers::load_balancer;
use super::network::{external, groups, network, wireguard};
use super::nodes::pool;
use super::services::service;
use super::values::{Fields, count, known, number, text, traffic, word};

/// Returns the resolved topology: the file's values, derived values, and every default with its reason.
#[must_use]
pub fn resolved(topology: &Topology) -> Shown {
    let mut all = Fields::default();
    all.add("name", text(&topology.name));
    all.maybe("environment", topology.environment.as_ref().map(text));
    all.maybe("title", topology.title.as_ref().map(text));
    all.list("renamed-from", topology.renamed_from.iter().map(text));
    all.add("deploy", known(&topology.deploy, word));
    all.add("network", network(topology));
    all.add("container-firewall", known(&topology.container_firewall, text));
    all.maybe("mesh", topology.wireguard.as_ref().map(wireguard));
    all.named(
        "overlays",
        topology.overlays.iter().map(|overlay| {
            let mut own = Fields::default();
            own.add("cidr", text(&overlay.cidr));
            own.list("carried-by", overlay.carried_by.iter().map(|id| text(&topology[*id].name)));
            (overlay.name.to_string(), own.done())
        }),
    );
    all.named(
        "bridges",
        topology.bridges.iter().map(|bridge| {
            let mut own = Fields::default();
            own.add("name-in-docker", text(&bridge.docker_name()));
            own.truth("internal", bridge.internal);
            own.truth("existing", bridge.existing);
            if bridge.existing && bridge.is_created {
                own.truth("create", true);
                own.maybe(
                    "create-options",
                    (!bridge.create_options.is_empty()).then(|| text(&bridge.create_options.join(" "))),
                );
            }
            own.maybe("mtu", bridge.mtu.as_ref().map(text));
            own.maybe("cidr", bridge.cidr.as_ref().map(|range| known(range, text)));
            own.maybe("ipv6-cidr", bridge.ipv6_cidr.as_ref().map(|range| known(range, text)));
            (bridge.name.to_string(), own.done())
        }),
    );
    all.named("nodes", topology.pools.iter().map(|own| (own.name.to_string(), pool(topology, own))));
    all.named(
        "endpoints",
        topology.externals.iter().map(|own| (own.name.to_string(), external(topology, own))),
    );
    all.named("security-groups", groups(topology));
    all.named(
        "databases",
        topology.databases.iter().map(|own| (own.name.to_string(), database(topology, own))).chain(
            topology
                .database_clusters
                .iter()
                .map(|own| (own.name.to_string(), database_cluster(topology, own))),
        ),
    );
    all.named(
        "load-balancers",
        topology.load_balancers.iter().map(|own| (own.name.to_string(), load_balancer(topology, own))),
    );
    all.maybe("acme", topology.acme.as_ref().map(acme));
    all.maybe("alerts", topology.alerts.as_ref().map(|own| alerts(topology, own)));
    all.maybe("backups", topology.backups.as_ref().map(|own| backups(topology, own)));
    all.maybe("kubernetes", topology.kubernetes.as_ref().map(|own| kubernetes(topology, own)));
    all.maybe(
        "rancher-1",
        topology.rancher_1.as_ref().map(|rancher| {
            let mut own = Fields::default();
            own.add("cluster-manager", text(&topology[rancher.cluster_manager].name));
            own.add("size", count(rancher.size(topology)));
            own.add("database", text(&topology[rancher.database].name));
            own.add("load-balancer", text(&topology[rancher.load_balancer].name));
            own.add("registration-url", known(&rancher.registration_url, text));
            own.add("database-name", known(&rancher.database_name, text));
            own.add("database-user", known(&rancher.database_user, text));
            own.done()
        }),
    );
    all.named(
        "starters",
        topology.starters.iter().map(|starter| {
            let mut own = Fields::default();
            own.list("services", starter.services.iter().map(|id| text(&topology[*id].name)));
            own.add("replaceable", Shown::Truth(starter.replaceable));
            own.add("because", text(&starter.because));
            (starter.name.to_string(), own.done())
        }),
    );
    let declared =
        topology.service_ids().filter(|id| !topology.meshes.iter().any(|mesh| mesh.services.contains(id)));
    let ways = crate::rollout::replacements(topology);
    all.named(
        "services",
        declared.map(|id| (topology[id].name.to_string(), service(topology, id, ways[&id]))),
    );
    all.named("tunnels", topology.meshes.iter().map(|own| (own.name.to_string(), mesh(topology, own))));
    all.list("assert", topology.assertions.iter().map(|own| text(&own.sentence)));
    all.done()
}

fn acme(acme: &Acme) -> Shown {
    let mut own = Fields::default();
    own.add("directory", known(&acme.directory, text));
    own.add("email", known(&acme.email, text));
    own.maybe("dns", acme.dns.as_ref().map(acme_dns));
    own.done()
}

fn acme_dns(dns: &AcmeDns) -> Shown {
    let settings = dns.settings.iter().map(|(name, value)| (name.clone(), text(value)));
    let secrets = dns.secrets.iter().map(|(name, value)| (name.clone(), secret(value)));
    let mut fields = Fields::default();
    fields.add("provider", text(&dns.provider));
    fields.named("environment", settings.chain(secrets));
    fields.list("resolvers", dns.resolvers.iter().map(text));
    fields.done()
}

fn secret(name: &Name) -> Shown {
    Shown::Map(vec![("secret".to_owned(), text(name))])
}

fn alerts(topology: &Topology, alerts: &Alerts) -> Shown {
    let mut own = Fields::default();
    own.add("webhook", secret(&alerts.webhook));
    own.maybe("heartbeat", alerts.heartbeat.as_ref().map(secret));
    own.add(
        "reporters",
        known(&alerts.reporters, |all| Shown::List(all.iter().map(|id| text(&topology[*id].name)).collect())),
    );
    own.add(
        "traffic-to",
        known(&alerts.traffic_to, |all| Shown::List(all.iter().map(|to| traffic(topology, to)).collect())),
    );
    own.maybe("port", alerts.port.as_ref().map(|port| known(port, number)));
    own.done()
}

fn backups(topology: &Topology, backups: &Backups) -> Shown {
    let mut all = Fields::default();
    all.add("to", text(&backups.to));
    all.add("keep", known(&backups.keep, text));
    all.maybe("region", backups.region.as_ref().map(text));
    let service = |backup: &Backup| {
        let mut own = Fields::default();
        let assumed_if = |is_assumed, value, reason: &str| {
            if is_assumed { Shown::Assumed(Box::new(value), reason.to_owned()) } else { value }
        };
        let reason = "with `backups`, a known database is dumped each night";
        own.add("schedule", assumed_if(backup.has_assumed_schedule, text(&backup.schedule), reason));
        if let BackupMethod::Copy(state) = &backup.method {
            own.add("copy", word(state));
        }
        own.list("data", backup.folders.iter().map(text));
        own.list("exclude", backup.exclude.iter().map(text));
        own.add("repository", text(&backup.repository));
        if topology.database_with_server(backup.service).is_some() {
            let reason = match backup.archive {
                Some(_) => "a lost server then costs a minute of writes instead of a day",
                None => "this storage cannot hold one. `archive: true` prints the reason",
            };
            let archives = Shown::Truth(backup.archive.is_some());
            own.add("archive", assumed_if(backup.has_assumed_archive, archives, reason));
        }
        own.maybe("secret-suffix", backup.secret_suffix.as_ref().map(text));
        (topology[backup.service].name.to_string(), own.done())
    };
    all.named("services", backups.services.iter().map(service));
    all.done()
}

fn mesh(topology: &Topology, mesh: &Mesh) -> Shown {
    let nodes = topology[mesh.pool].nodes.len();
    let mut own = Fields::default();
    own.add("carries", text(&topology[mesh.carries].name));
    own.add("between", text(&topology[mesh.pool].name));
    own.add("port", number(&mesh.port));
    own.add("last-port", number(&mesh.local_port(nodes)));
    own.add("published", number(&mesh.published));
    own.add("entry", number(&mesh.entry));
    own.add("namespace", text(&topology[mesh.namespace].name));
    own.add("tunnels", count(nodes * nodes));
    own.done()
}
