//! Checks that each node can start its services: containers have an engine, and units neither collide nor wait in a cycle.

use std::collections::BTreeSet;

use super::Resolver;
use super::process::first;
use crate::cycles::cycles;
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::scalar::NEWEST_DOCKER;
use crate::topology::{Service, ServiceId, ServiceKind, ServiceNetwork, Topology, contains};

impl Resolver<'_> {
    pub(super) fn units(&mut self, topology: &Topology) {
        self.without_engine(topology);
        self.only_containers(topology);
        let has_cycle = self.diagnostics.iter().any(|error| error.id == "start-circle");
        let nodes = topology.node_ids().filter(|node| topology.processes_on(*node).next().is_some());
        let sets: BTreeSet<BTreeSet<ServiceId>> = nodes
            .map(|node| topology.instances_on(node).iter().map(|one| topology[*one].service).collect())
            .collect();
        for services in sets {
            let services: Vec<ServiceId> = services.into_iter().collect();
            for (position, one) in services.iter().enumerate() {
                for other in &services[..position] {
                    self.collisions(topology, &topology[*one], &topology[*other]);
                }
            }
            if !has_cycle {
                self.unit_cycles(topology, &services);
            }
        }
    }

    fn without_engine(&mut self, topology: &Topology) {
        let document = self.document;
        for (pool, spec) in
            topology.pools.iter().zip(document.nodes.values()).filter(|(pool, _)| !pool.has_docker())
        {
            let is_kubernetes = pool.engine.distribution().is_some();
            let (missing, label) = if is_kubernetes {
                ("Docker", "the pool has no Docker")
            } else {
                ("containers", "the pool has no engine")
            };
            let networks = spec.container_networks.as_ref().and_then(first);
            for (key, span) in [
                ("container-networks", networks),
                ("routed", first(&spec.routed)),
                ("takes-over", first(&spec.takes_over)),
            ] {
                let Some(span) = span else { continue };
                self.error(
                    Diagnostic::error("no-engine", format!("`{key}` has no effect without {missing}"), span)
                        .also(spec.engine.span, label)
                        .help("remove the key"),
                );
            }
            let containers = pool.nodes.iter().flat_map(|node| topology.containers_on(*node));
            for id in containers.map(|one| topology[one].service).collect::<BTreeSet<_>>() {
                // A missing image was reported.
                if topology[id].image() == Some("") {
                    continue;
                }
                let message =
                    format!("the containers of `{}` cannot run on `{}`", topology[id].name, pool.name);
                let error =
                    Diagnostic::error("no-engine", message, topology[id].span).also(spec.engine.span, label);
                self.error(if is_kubernetes {
                    error.help("place the service on a pool with Docker, or run the image with `kubectl` or Rancher")
                } else {
                    error
                        .help("give the pool an engine, change `placement`, or replace `image` with `unit` or `run`")
                        .suggest(vec![Edit::replace(spec.engine.span, format!("docker-{NEWEST_DOCKER}"))])
                });
            }
        }
    }

    /// Rejects host processes where a key has to name a container.
    fn only_containers(&mut self, topology: &Topology) {
        let mut check = |id: ServiceId, span: Span, key: &str, help: &str| {
            if !topology[id].is_container() {
                let message =
                    format!("`{key}` needs a container, but `{}` is a host process", topology[id].name);
                self.error(Diagnostic::error("service-kind", message, span).help(help));
            }
        };
        for service in &topology.services {
            if let ServiceNetwork::Of(owner) = service.network {
                check(owner, service.span, "network-of", "write `network: host`");
            }
        }
        for starter in topology.starters.iter().filter(|starter| starter.replaceable) {
            for id in &starter.services {
                check(
                    *id,
                    starter.span,
                    "replaceable",
                    "remove the key: host processes run in both modes of a node",
                );
            }
        }
    }

    fn collisions(&mut self, topology: &Topology, one: &Service, other: &Service) {
        let (Some(own), Some(others)) = (one.process(), other.process()) else { return };
        let mut paths = one.files.iter().map(|file| &file.path);
        let path = paths.find(|path| {
            other.files.iter().any(|file| contains(&file.path, path) || contains(path, &file.path))
        });
        let shared = match path {
            _ if own.unit == others.unit => format!("the unit `{}`", own.unit),
            Some(path) => format!("the file `{path}`"),
            None => return,
        };
        let message = format!("`{}` and `{}` both use {shared} on a node", other.name, one.name);
        // Load balancers share their processes, except with a virtual address on the servers of Kubernetes.
        let are_balancers = one.kind == ServiceKind::Balancer && other.kind == ServiceKind::Balancer;
        let is_written = |service: &Service| {
            service.kind != ServiceKind::Balancer && topology.short_form_of(&service.name).is_none()
        };
        // The user can change only a service that the file has.
        let (one, other) = if is_written(other) && !is_written(one) { (other, one) } else { (one, other) };
        let help = if are_balancers && self.document.kubernetes.is_some() {
            "place the load balancer on nodes outside the Kubernetes cluster, or write a free IP address in `address` or `ingress` instead".to_owned()
        } else if is_written(one) && !is_written(other) {
            format!("place `{}` on other nodes, or give it another unit and other files", one.name)
        } else {
            "place them on different nodes, or give each its own unit and files".to_owned()
        };
        self.error(
            Diagnostic::error("process-conflict", message, one.span)
                .also(other.span, "the other service")
                .help(help),
        );
    }

    /// All containers of a starter are one unit. So units can have a cycle although their services have none.
    fn unit_cycles(&mut self, topology: &Topology, services: &[ServiceId]) {
        let stack = |id: &ServiceId| topology[*id].is_container().then_some(topology[*id].started_by);
        let unit = |id: &ServiceId| {
            services.binary_search(id).ok()?;
            services.iter().position(|other| other == id || stack(id).is_some() && stack(other) == stack(id))
        };
        let pairs = services.iter().flat_map(|id| topology[*id].after.iter().map(move |first| (id, first)));
        // The units of jobs are not ordered: `install.sh` runs them.
        let pairs = pairs.filter(|(id, first)| !topology[**id].is_job() && !topology[**first].is_job());
        let pairs = pairs.filter(|(id, first)| stack(id).is_none() || stack(first).is_none());
        let edges: Vec<_> = pairs.filter_map(|(id, first)| unit(id).zip(unit(first))).collect();
        for group in cycles(services.len(), &edges).into_iter().filter(|group| group.len() > 1) {
            let Some(process) =
                group.iter().map(|at| &topology[services[*at]]).find(|one| !one.is_container())
            else {
                continue;
            };
            let message =
                format!("`{}` would start both before and after the containers of its node", process.name);
            self.error(
                Diagnostic::error("start-circle", message, process.span)
                    .why("one unit starts all these containers, and systemd breaks a cycle by leaving out a unit")
                    .help("remove one of the `after` entries between containers and host processes"),
            );
        }
    }
}
