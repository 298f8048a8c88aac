//! A site whose replicas each have their own volume, or whose worker has its own on another node.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::document::{Product, Provider, Quorum};
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{named_or_recognised, stored_data};
use crate::topology::{ServiceId, Topology};

macro_rules! placed_on {
    ($placement:literal) => {
        concat!(
            "nodes:
  node: {count: 2, first-address: {a: 10.0.1.10, b: 10.0.2.10}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  web: {image: press:1.4.2, placement: ",
            $placement,
            ", domain: press.example.com, listen: 8000, health: /up, volumes: media:/app/media}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "data-divided",
    severity: Severity::Error,
    summary: "A site runs on several nodes, or on a different node from its worker, and each node has its own volume.",
    reason: "A volume belongs to one node, and a new replica starts with an empty one. The load balancer sends each request \
             to any replica. So an upload is stored on one node, and the other nodes answer 404 for it. A worker or a job \
             with the same image and the same volume on another node never sees the upload. Likewise, several database \
             containers without replication are separate databases. The file does not show whether a volume is on a \
             network file system.",
    source: "Docker documentation, \"Volumes\": share data between machines; The Twelve-Factor App, \"Processes\".",
    bad: placed_on!("node"),
    good: placed_on!("node-1"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    check_replicas(cx, findings);
    check_workers(cx, findings);
    check_databases(cx, findings);
}

/// These official images replicate only with a command, a mounted script, or MariaDB's variable `MARIADB_MASTER_HOST`.
fn check_databases(cx: &Context<'_>, findings: &mut Findings) {
    for (service, written) in cx.topology.services.iter().zip(cx.document.services.values()) {
        let repository = service.image_reference().map_or("", |image| image.repository);
        let is_plain = ["mariadb", "mongo", "mysql", "postgres"].contains(&repository)
            && service.environment.iter().all(|(name, _)| name.as_str() != "MARIADB_MASTER_HOST")
            && service.command.is_empty()
            && written.entrypoint.is_none()
            && service.files.is_empty()
            && service.volumes.len() == 1
            && !*service.active_passive;
        if is_plain && service.placement.len() > 1 {
            let name = &service.name;
            let mut help = "keep one node in `placement`".to_owned();
            if repository == "postgres" && *cx.topology.network.provider != Provider::Aws {
                let database = format!("databases: {{{name}: {{engine: postgres-17, placement: POOL}}}}");
                help =
                    format!("{help}. For a failover on three nodes, replace the service with `{database}`");
            }
            findings.push(
                LINT.finding(
                    format!("the {} containers of `{name}` are separate databases", service.placement.len()),
                    service.span,
                )
                .why("nothing copies a row from one to the others, so clients see different data")
                .help(help),
            );
        }
    }
}

/// Only the same image shows that two volumes with one name are meant to be one.
fn check_workers(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let sites =
        topology.service_ids().filter(|id| topology[*id].has_domain && !may_be_cluster(topology, *id));
    for site_id in sites {
        let site = &topology[site_id];
        for (id, written) in topology.service_ids().zip(cx.document.services.values()) {
            let worker = &topology[id];
            let is_apart = !worker.placement.iter().any(|node| site.placement.contains(node));
            if worker.has_domain || !worker.is_container() || worker.image() != site.image() || !is_apart {
                continue;
            }
            for source in stored_data(topology, site_id) {
                if source.starts_with("/var/log/") || !topology.mounts_data(id, source) {
                    continue;
                }
                let volume = written.volumes.iter().find(|text| text.starts_with(source));
                let message = format!(
                    "`{}` and `{}` do not share `{source}`, because they run on different nodes",
                    site.name, worker.name
                );
                findings.push(
                    LINT.finding(message, volume.map_or(worker.span, |volume| volume.span))
                        .why(format!(
                            "a file that `{}` stores there, such as an upload, is missing for `{}`",
                            site.name, worker.name
                        ))
                        .help(
                            "give both the same `placement`, or store uploads in a bucket or a database. \
                             For a network file system, accept this finding with `allow`",
                        ),
                );
            }
        }
    }
}

fn check_replicas(cx: &Context<'_>, findings: &mut Findings) {
    for (id, written) in cx.topology.service_ids().zip(cx.document.services.values()) {
        let service = &cx.topology[id];
        let nodes: BTreeSet<_> = service.placement.iter().collect();
        if written.domain.is_empty() || nodes.len() < 2 || may_be_cluster(cx.topology, id) {
            continue;
        }
        for source in stored_data(cx.topology, id) {
            // A replica is meant to have its own log.
            if source.starts_with("/var/log/") {
                continue;
            }
            let mut volumes = written.volumes.iter();
            let volume = volumes.find(|text| {
                text.split(':').next().is_some_and(|on_node| on_node.trim_end_matches('/') == source)
            });
            let span = volume.map_or(service.span, |volume| volume.span);
            findings.push(
                LINT.finding(format!("each of the {} nodes of `{}` has its own `{source}`", nodes.len(), service.name), span)
                    .why("a file that one replica stores there, such as an upload, is missing on the others")
                    .help(format!(
                        "store uploads in a bucket or a database, or keep one node in `placement` and write `update: start-first`. \
                         For a cache, write `disposable: {source}`. For a network file system, accept this finding with `allow`"
                    )),
            );
        }
    }
}

/// Returns whether the instances of a service may be members of a cluster, which each need their own data.
///
/// A hint is enough here, because it only prevents a finding. `change::replicates` lets a deployment leave data
/// behind, and so accepts only products that are known to copy it.
fn may_be_cluster(topology: &Topology, id: ServiceId) -> bool {
    let service = &topology[id];
    *service.active_passive
        || *service.quorum == Quorum::Majority
        || named_or_recognised(topology, id).is_some_and(Product::has_single_writer)
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn a_worker_on_another_node_is_reported_if_it_has_the_image_and_the_data_of_the_site() {
        for (keys, expected) in [
            ("image: 'wiki:1.0.0', placement: node-2, volumes: '/srv/wiki:/data'", 1),
            ("image: 'wiki:1.0.0', placement: node-2, volumes: '/srv/wiki/new:/data:ro', job: true", 1),
            ("image: 'wiki:1.0.0', placement: node-1, volumes: '/srv/wiki:/data'", 0),
            ("image: 'wiki:1.0.0', placement: node-2, volumes: '/srv/queue:/data'", 0),
            ("image: 'mail:1.0.0', placement: node-2, volumes: '/srv/wiki:/data'", 0),
        ] {
            let report = crate::validate(&complete(&format!(
                "nodes:
  node: {{count: 2, first-address: {{a: 10.0.1.10, b: 10.0.2.10}}, os: debian-13, engine: docker-29}}
security-groups: {{}}
services:
  site: {{image: 'wiki:1.0.0', placement: node-1, domain: wiki.example.com, listen: 80, volumes: '/srv/wiki:/data'}}
  worker: {{{keys}}}
"
            )));
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            let found = report.findings.iter().filter(|finding| finding.id == "data-divided");
            assert_eq!(found.count(), expected, "{keys}");
        }
    }
}
