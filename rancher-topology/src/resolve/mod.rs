//! Turns a document into a topology: resolves names, fills in defaults and rejects invalid values.
//!
//! Every step continues after an error, so that one run reports all errors.

mod access;
mod acme;
mod alerts;
mod archives;
mod assertions;
mod assets;
mod aws;
mod backups;
mod bridges;
mod build;
mod carried;
mod certificate;
mod commands;
mod data_disk;
mod database_clusters;
mod database_users;
mod databases;
pub(crate) mod default_backups;
mod denied_paths;
mod deploy;
mod disposable;
mod domains;
mod engine_service;
mod entry;
mod existing;
mod external;
mod files;
mod fronts;
mod haproxy;
mod haproxy_metrics;
mod haproxy_processes;
mod health;
mod hosts;
mod indexes;
mod jobs;
mod kubernetes;
mod listener;
mod listener_keys;
mod listener_rules;
mod logging;
mod network;
mod nodes;
mod options;
mod own_networks;
mod process;
mod products;
mod rancher;
mod remote_names;
mod renamed;
mod requirements;
mod rule_settings;
mod second_ports;
pub(crate) mod secret;
mod service_network;
mod services;
mod short_forms;
mod sites;
mod system;
mod tags;
mod traffic;
mod tunnels;
mod units;
mod update;
mod variables;
mod volumes;
mod vpc;
mod wireguard;

use std::collections::BTreeSet;

use indexmap::IndexMap;

pub(crate) use self::hosts::ssh_entry;
pub(crate) use self::remote_names::PUBLIC_TRAFFIC;
use crate::diagnostic::{Diagnostic, Edit, MOST_MISTAKES, Span, nearest};
use crate::document::{Document, Lost, Named, OrNone, Spanned};
use crate::scalar::{Name, means_internet};
use crate::topology::derived::DerivedEntry;
use crate::topology::references::Checker;
use crate::topology::{
    GroupId, HostPorts, Indexes, Instance, InstanceId, NodeId, Parts, ServiceId, SubnetId, Topology,
    TrafficTarget,
};

/// The maximum number of containers in a topology.
///
/// A tunnel mesh grows quadratically: ten thousand nodes would need four hundred million containers.
pub(crate) const MOST_INSTANCES: usize = 2_000_000;

/// The spare node on which each of these jobs runs.
pub(crate) type MovedJobs = IndexMap<Name, NodeId>;

/// The result of [`resolve`].
#[derive(Debug)]
pub(crate) struct Resolution {
    /// The topology, or `None` if the document has errors. Violations of a provider's limits still give a topology.
    pub(crate) topology: Option<Topology>,
    /// All errors, in file order.
    pub(crate) refused: Vec<Diagnostic>,
    /// The errors that `allow` accepts.
    pub(crate) accepted: Vec<Diagnostic>,
    /// The document with the entries that follow from `domain`, `kubernetes` and `backup`. The topology has its items in the same positions.
    pub(crate) expanded: Option<Document>,
}

/// Resolves a document. Errors caused only by the `lost` parts are not reported.
pub(crate) fn resolve(document: &Document, lost: &Lost) -> Resolution {
    resolve_with(document, lost, MovedJobs::new())
}

pub(crate) fn resolve_with(document: &Document, lost: &Lost, moved_jobs: MovedJobs) -> Resolution {
    let mut resolution = without_default_backups(document, lost, moved_jobs.clone());
    let Some(topology) = resolution.topology.as_ref().filter(|_| !lost.values) else { return resolution };
    let defaults = default_backups::find(document, topology);
    if !defaults.is_empty() {
        return without_default_backups(&default_backups::add(document, defaults), lost, moved_jobs);
    }
    resolution.refused.extend(default_backups::unused_storage(document));
    resolution
}

pub(crate) fn without_default_backups(document: &Document, lost: &Lost, moved_jobs: MovedJobs) -> Resolution {
    let mut errors = Vec::new();
    let expansion = short_forms::Expansion::of(document, lost, &mut errors);
    let document = expansion.document();
    let mut resolver = Resolver {
        diagnostics: errors,
        moved_jobs,
        placed_databases: &expansion.placed_databases,
        derived: &expansion.derived,
        ..Resolver::new(document, lost)
    };
    let mut topology = resolver.topology();
    topology.indexes.host_ports = HostPorts::of(&topology);
    let mut refused = resolver.diagnostics;
    let accepted = secret::take_accepted(document, &mut refused);
    let is_whole = refused.is_empty();
    aws::refuse(document, &topology, lost, &mut refused);
    expansion.report_taken_names(&mut refused);
    topology.explain_derived_names(&mut refused);
    refused.sort_by_key(|d| d.labels.first().map(|label| label.span));
    // A YAML alias repeats the errors of its anchor. Report each once.
    let mut reported = BTreeSet::new();
    refused.retain(|d| reported.insert((d.id, d.message.clone(), d.labels.first().map(|label| label.span))));
    Resolution { topology: is_whole.then_some(topology), refused, accepted, expanded: expansion.expanded }
}

struct Resolver<'d> {
    document: &'d Document,
    lost: &'d Lost,
    placed_databases: &'d [database_clusters::Placed],
    derived: &'d [DerivedEntry],
    diagnostics: Vec<Diagnostic>,
    /// The number of containers so far, counted before they are created.
    instances: usize,
    /// Pools and single nodes by name.
    nodes_named: IndexMap<Name, Vec<NodeId>>,
    moved_jobs: MovedJobs,
    /// The traffic targets by name.
    targets: IndexMap<Name, (TrafficTarget, Span)>,
}

impl<'d> Resolver<'d> {
    fn new(document: &'d Document, lost: &'d Lost) -> Self {
        Self {
            document,
            lost,
            placed_databases: &[],
            derived: &[],
            diagnostics: Vec::new(),
            instances: 0,
            nodes_named: IndexMap::new(),
            moved_jobs: MovedJobs::new(),
            targets: IndexMap::new(),
        }
    }

    /// Each step reads only the results of the steps before it. The fields of later steps are still empty.
    fn topology(&mut self) -> Topology {
        let document = self.document;

        // The nodes and the names of all targets come first, because the other sections refer to them.
        let (network, subnets) = self.network();
        let (pools, nodes) = self.nodes(&network, &subnets);
        self.collect_targets();
        let externals = self.externals(&nodes);
        let groups = self.groups(&pools);
        let bridges = self.bridges(&network);

        // `builds` can set the image, which the products read. A product can add the mounts that `disposable` and `assets` check.
        // The services of tunnels come last, so that each declared service keeps its position in the document.
        let mut services = self.services(&pools, &nodes);
        self.builds(&mut services);
        let products = self.products(&mut services);
        self.disposable(&mut services);
        self.assets(&mut services);
        let meshes = self.meshes(&pools, &nodes, &mut services);
        services.iter_mut().for_each(crate::topology::Service::find_secrets);

        // These sections need no resolved service.
        let overlays = self.overlays();
        let starters = self.starters();
        let databases = self.databases(&subnets, nodes.len());
        let load_balancers = self.load_balancers(&subnets);
        let parts = Parts {
            name: document.name.value.clone(),
            renamed_from: renamed::former_names(&document.name, &document.renamed_from),
            title: document.title.as_ref().map(|title| title.value.clone()),
            environment: document.chosen.as_ref().map(|chosen| chosen.name.clone()),
            deploy: self.deploy(*network.provider),
            network,
            container_firewall: document.container_firewall_mode(),
            subnets,
            overlays,
            bridges,
            pools,
            nodes,
            externals,
            groups,
            databases,
            database_clusters: Vec::new(),
            load_balancers,
            starters,
            products,
            services,
            meshes,
            backups: None,
            instances: Vec::new(),
            wireguard: None,
            acme: None,
            alerts: None,
            needs_no_alerts: matches!(document.alerts, Some(OrNone::None)),
            kubernetes: None,
            rancher_1: None,
            assertions: Vec::new(),
            derived: self.derived.to_vec(),
            inherited_traffic: std::collections::BTreeMap::new(),
        };
        let mut topology = Topology { parts, indexes: Indexes::default() };

        // A proxy can trust the addresses of a tunnel's network.
        self.own_networks(&mut topology);

        // References between entries need both ends. `traffic` sets `after`, which `jobs` follows, and
        // assigns `traffic_to`, which `member_traffic` extends. `backups` gives an archive only to a database cluster.
        self.renamed(&mut topology);
        self.traffic(&mut topology);
        self.jobs(&mut topology);
        self.database_clients(&mut topology);
        self.database_clusters(&mut topology);
        self.member_traffic(&mut topology);
        self.backups(&mut topology);

        // `haproxies` needs the finished listeners, and adds the last services. `acme` and `kubernetes` read its proxies.
        self.rule_settings(&mut topology);
        self.check_denied_paths(&topology);
        self.haproxies(&mut topology);
        self.check_container_clients(&topology);
        topology.parts.acme = self.acme(&topology);
        acme::add_secrets(&mut topology);
        self.kubernetes(&mut topology);

        // From here on, no step may add or move a service: the instances and the look-up by name are built once.
        self.populate(&mut topology);
        // These steps derive ports and settings. After an error, they would do so from incomplete services.
        if self.diagnostics.is_empty() {
            remote_names::derive(document, &mut topology);
            sites::publish(document, &mut topology);
            products::needs::apply(document, &mut topology);
            self.implied_requirements(&mut topology);
        }

        // Each of these needs a port that no service uses, so all published ports have to be known.
        topology.parts.alerts = self.alerts(&topology);
        topology.parts.wireguard = self.wireguard(&topology);
        self.updates(&mut topology);

        // The checks see the derived entries too. They come after `updates` and the other steps that do less after an error.
        // `access` also sets the permissions of the pools, which include the bucket of the backups.
        self.vpc(&topology);
        self.distinct_domains(&topology);
        self.placement_of_data(&topology);
        self.distinct_destinations();
        self.access(&mut topology);
        self.namespaces(&topology);
        self.check_bridges(&topology);
        self.check_builds(&topology);
        self.check_options(&topology);
        self.units(&topology);
        self.engine_services(&topology);
        self.carried(&topology);
        self.check_certificates(&topology);
        self.diagnostics.extend(Checker::new(&topology, !self.has_lost("services")).document(document));

        // No step above reads these two, and an assertion can name any endpoint.
        if let Some(spec) = &document.rancher_1 {
            topology.parts.rancher_1 = self.rancher_1(spec, &topology);
        }
        topology.parts.assertions = self.assertions(&topology);
        topology
    }

    fn error(&mut self, diagnostic: Diagnostic) {
        self.diagnostics.push(diagnostic);
    }

    fn has_lost(&self, section: &str) -> bool {
        self.lost.names.iter().any(|lost| lost == section)
    }

    /// Returns the position of a name in a section, or reports the name as undefined.
    fn find<T>(
        &mut self,
        what: &str,
        section: &str,
        things: &Named<T>,
        name: &Spanned<Name>,
    ) -> Option<usize> {
        let found = things.get_index_of(name);
        if found.is_none() {
            self.dangling(what, &[section], name, things.keys().map(|key| key.value.as_str()));
        }
        found
    }

    /// Reports an undefined name.
    fn dangling<'n>(
        &mut self,
        what: &str,
        sections: &[&str],
        name: &Spanned<Name>,
        known: impl Iterator<Item = &'n str> + Clone,
    ) {
        if sections.iter().any(|section| self.has_lost(section)) || self.diagnostics.len() >= MOST_MISTAKES {
            return;
        }
        // Suggesting the node's pool would change the meaning: `node-address` of a pool is the client's own address.
        if what == "pool" && self.nodes_named.contains_key(name.as_str()) {
            let error = Diagnostic::error(
                "unknown-name",
                format!("`{}` is a single node, and a pool is needed here", name.value),
                name.span,
            );
            self.error(
                error
                    .help("write the name of a pool; for the address of this node, write the address itself"),
            );
            return;
        }
        let is_internet = sections.contains(&"security-groups") && means_internet(name);
        let near = if is_internet { Some("internet") } else { nearest(name, known.clone()) };
        let help = match near {
            Some(near) if is_internet => format!("to allow any address, write `{near}`"),
            Some(near) => format!("did you mean `{near}`?"),
            None => match known.take(12).map(|name| format!("`{name}`")).collect::<Vec<_>>() {
                names if names.is_empty() => format!("none is defined yet: add it under `{}`", sections[0]),
                names => format!("defined names: {}", names.join(", ")),
            },
        };
        let error = Diagnostic::error(
            "unknown-name",
            format!("there is no {what} called `{}`", name.value),
            name.span,
        )
        .help(help);
        // The span may cover more than the name: `web:80`.
        let is_alone = name.span.end - name.span.start <= name.as_str().len() + 2;
        self.error(match near {
            Some(near) if is_alone => error.suggest(vec![Edit::replace(name.span, near)]),
            _ => error,
        });
    }

    fn subnet(&mut self, name: &Spanned<Name>) -> Option<SubnetId> {
        let document = self.document;
        if document.network.is_derived() && *name == document.network.name {
            return Some(SubnetId(0));
        }
        self.find("subnet", "network", &document.network.subnets, name).map(SubnetId)
    }

    fn group(&mut self, name: &Spanned<Name>) -> Option<GroupId> {
        let document = self.document;
        self.find("security group", "security-groups", &document.security_groups, name).map(GroupId)
    }

    fn group_list(&mut self, names: &[Spanned<Name>]) -> Vec<GroupId> {
        let named: Vec<_> = names.iter().filter(|name| self.attached_group(name).is_none()).collect();
        named.into_iter().filter_map(|name| self.group(name)).collect()
    }

    /// Resolves pool and node names to nodes, without duplicates and in topology order.
    fn node_list(&mut self, names: &[Spanned<Name>]) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        for name in names {
            if let Some(found) = self.nodes_named.get(&name.value) {
                nodes.extend(found);
            } else {
                let known: Vec<String> = self.nodes_named.keys().map(ToString::to_string).collect();
                self.dangling("pool or node", &["nodes"], name, known.iter().map(String::as_str));
            }
        }
        nodes.sort_unstable();
        nodes.dedup();
        nodes
    }

    /// Creates the instances of every service.
    fn populate(&mut self, topology: &mut Topology) {
        let count: usize = topology.services.iter().map(|service| service.placement.len()).sum();
        if count > MOST_INSTANCES {
            let span = topology.meshes.first().map_or(self.document.name.span, |mesh| mesh.span);
            self.error(
                Diagnostic::error(
                    "instance-count",
                    format!("the topology would have {count} containers"),
                    span,
                )
                .why(format!("the limit is {MOST_INSTANCES}, and a tunnel mesh grows quadratically"))
                .help("use the mesh on a smaller pool"),
            );
            topology.parts.services.iter_mut().for_each(|service| service.placement.clear());
        }
        topology.indexes.instances_of_nodes = vec![Vec::new(); topology.nodes.len()];
        for (position, service) in topology.parts.services.iter().enumerate() {
            topology.indexes.first_instances.push(topology.parts.instances.len());
            for name in BTreeSet::from([&service.name, &service.role]) {
                topology
                    .indexes
                    .services_by_name
                    .entry(name.to_string())
                    .or_default()
                    .push(ServiceId(position));
            }
            let aliases = service.options.aliases.iter().chain(&service.options.container_name);
            for name in aliases.map(|name| name.to_ascii_lowercase()).collect::<BTreeSet<_>>() {
                topology.indexes.services_by_alias.entry(name).or_default().push(ServiceId(position));
            }
            for (number, node) in service.placement.iter().enumerate() {
                topology.indexes.instances_of_nodes[node.0].push(InstanceId(topology.parts.instances.len()));
                topology.parts.instances.push(Instance {
                    service: ServiceId(position),
                    node: *node,
                    number: number + 1,
                });
            }
        }
        topology.indexes.host_ports = HostPorts::unknown(topology);
        for id in topology.service_ids() {
            let owner = topology.namespace_service(id);
            topology.indexes.services_by_namespace.entry(owner).or_default().push(id);
        }
        for instance in (0..topology.instances.len()).map(InstanceId) {
            let name = topology.container_name(instance);
            topology.indexes.instances_by_container.entry(name).or_default().push(instance);
        }
    }
}
