//! Reports listeners that bind the same port.

use std::collections::BTreeMap;

use super::socket::{Socket, SocketSource, mesh_sockets, names, nodes, published, stated_listens};
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity};
use crate::flow::declared_of_nodes;
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::scalar::{PortRange, Ports, Protocol, Publish};
use crate::topology::derived::ShortForm;
use crate::topology::{MeshId, NodeId, ServiceId, ServiceKind, ServiceNetwork, Topology};

pub(super) const LINT: Lint = Lint {
    id: "port-conflict",
    severity: Severity::Error,
    summary: "Two listeners bind the same port in one network namespace.",
    reason: "The second listener fails with `address already in use`, or Docker does not start its container because \
        the port is already allocated. The start order can change with every boot. Containers that share a network \
        namespace share its ports, regardless of what they publish. Published ports share the node's namespace with \
        the services in the host network. A listener on all addresses conflicts with a listener on any single \
        address. TCP does not conflict with UDP, and a port published only for IPv4 does not conflict with a port \
        published only for IPv6.",
    source: "bind(2), EADDRINUSE; ipv6(7), IPV6_V6ONLY; docker-run(1), `--network container:NAME` and `--publish`; \
             rootless-containers/rootlesskit#231: the engine runs a proxy for `0.0.0.0` and one for `::`.",
    bad: "\
security-groups:
  nodes: {inbound: [{port: 8080-8081/tcp, from: 203.0.113.0/24}]}
services:
  shop: {image: nginx:1.27.2, placement: node, publish: [\"8080:80\"]}
  blog: {image: nginx:1.27.2, placement: node, publish: [\"8080-8081:80-81\"]}
",
    good: "\
security-groups:
  nodes: {inbound: [{port: 8080-8082/tcp, from: 203.0.113.0/24}]}
services:
  shop: {image: nginx:1.27.2, placement: node, publish: [\"8080:80\"]}
  blog: {image: nginx:1.27.2, placement: node, publish: [\"8081-8082:80-81\"]}
",
    instead_of: &["replicas-share-node"],
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::Connections],
    ..Lint::DEFAULTS
};

/// Nodes, grouped by their services and the container count of each service. Nodes of one class have the same
/// conflicts.
type Classes = BTreeMap<Vec<(ServiceId, usize)>, Vec<NodeId>>;

/// The listeners that conflict with the first listener on a port.
struct Conflict {
    others: Vec<SocketSource>,
    ports: Ports,
    /// The service that owns the namespace. `None` for the host network.
    namespace: Option<ServiceId>,
    first_node: NodeId,
    nodes: usize,
    last_class: usize,
}

/// Containers of one service that bind the same ports on one node.
struct ReplicaConflict {
    source: Vec<SocketSource>,
    most: usize,
    first_node: NodeId,
    nodes: usize,
}

fn check(cx: &Context, findings: &mut Findings) {
    let topology = cx.topology;
    let mut meshes: Vec<Vec<MeshId>> = vec![Vec::new(); topology.services.len()];
    for id in topology.mesh_ids() {
        meshes[topology[id].carries.position()].push(id);
    }
    let classes = classes(topology);
    let allowed = |source: SocketSource| cx.allowed(&LINT, source.span(cx));
    for (holder, conflict) in conflicts(cx, &meshes, &classes, |source| allowed(source).is_none()) {
        findings.push(conflict.finding(cx, holder, None));
    }
    // Conflicts with a listener that has an `allow` entry get a separate finding for each entry.
    let with_allowed =
        if cx.allows(&LINT) { conflicts(cx, &meshes, &classes, |_| true) } else { BTreeMap::new() };
    for (holder, conflict) in with_allowed {
        let all = [holder].into_iter().chain(conflict.others.iter().copied());
        let mut reported: BTreeMap<usize, SocketSource> = BTreeMap::new();
        for (allowance, source) in
            all.filter_map(|source| allowed(source).map(|allowance| (allowance, source)))
        {
            reported.entry(allowance).or_insert(source);
        }
        findings
            .found
            .extend(reported.into_values().map(|source| conflict.finding(cx, holder, Some(source))));
    }
    for (service, conflict) in replica_conflicts(cx, classes) {
        findings.push(conflict.finding(cx, service));
    }
}

/// Returns the distinct conflicts among the listeners that `counts` selects.
fn conflicts(
    cx: &Context,
    meshes: &[Vec<MeshId>],
    classes: &Classes,
    counts: impl Fn(SocketSource) -> bool,
) -> BTreeMap<SocketSource, Conflict> {
    let mut conflicts: BTreeMap<SocketSource, Conflict> = BTreeMap::new();
    for (class, (services, on)) in classes.iter().enumerate() {
        let Some(first_node) = on.first().copied() else { continue };
        for (namespace, mut sockets) in sockets_of(cx, meshes, services) {
            sockets.retain(|socket| counts(socket.source));
            sweep(cx.topology, &mut sockets, |holder, other, ports| {
                let conflict = conflicts.entry(holder).or_insert_with(|| Conflict {
                    others: Vec::new(),
                    ports,
                    namespace,
                    first_node,
                    nodes: 0,
                    last_class: usize::MAX,
                });
                if conflict.last_class != class {
                    conflict.last_class = class;
                    conflict.nodes += on.len();
                }
                conflict.others.push(other);
            });
        }
    }
    for conflict in conflicts.values_mut() {
        conflict.others.sort_unstable();
        conflict.others.dedup();
    }
    let reported: Vec<SocketSource> = conflicts
        .iter()
        .filter(|(holder, conflict)| is_reported_elsewhere(&conflicts, **holder, conflict))
        .map(|(holder, _)| *holder)
        .collect();
    conflicts.retain(|holder, _| reported.binary_search(holder).is_err());
    conflicts
}

fn replica_conflicts(cx: &Context, classes: Classes) -> BTreeMap<ServiceId, ReplicaConflict> {
    let mut replica_conflicts: BTreeMap<ServiceId, ReplicaConflict> = BTreeMap::new();
    for (services, on) in classes {
        let Some(first_node) = on.first().copied() else { continue };
        for (service, count) in services.into_iter().filter(|(_, count)| *count > 1) {
            let source = shared_sockets(cx, service);
            if !source.is_empty() {
                let conflict = replica_conflicts.entry(service).or_insert_with(|| ReplicaConflict {
                    source,
                    most: 0,
                    first_node,
                    nodes: 0,
                });
                conflict.most = conflict.most.max(count);
                conflict.nodes += on.len();
            }
        }
    }
    replica_conflicts
}

fn classes(topology: &Topology) -> Classes {
    let mut classes = Classes::new();
    for node in topology.node_ids() {
        let mut services: Vec<(ServiceId, usize)> = Vec::new();
        for instance in topology.instances_on(node) {
            let service = topology[*instance].service;
            // Tunnels follow from the services that they carry.
            if topology[service].kind != ServiceKind::Declared {
                continue;
            }
            match services.last_mut() {
                Some((last, count)) if *last == service => *count += 1,
                _ => services.push((service, 1)),
            }
        }
        if !services.is_empty() {
            classes.entry(services).or_default().push(node);
        }
    }
    classes
}

/// Returns a node's sockets, grouped by the service that owns their namespace. The host network (`None`) comes first.
fn sockets_of(
    cx: &Context,
    meshes: &[Vec<MeshId>],
    services: &[(ServiceId, usize)],
) -> BTreeMap<Option<ServiceId>, Vec<Socket>> {
    let topology = cx.topology;
    let mut namespaces: BTreeMap<Option<ServiceId>, Vec<Socket>> = BTreeMap::new();
    for (id, _) in services {
        let own = namespaces.entry(inside(topology, *id)).or_default();
        own.extend(stated_listens(cx, *id));
        own.extend(meshes[id.position()].iter().flat_map(|mesh| mesh_sockets(topology, *mesh)));
        namespaces.entry(None).or_default().extend(published(topology, *id));
    }
    namespaces
}

/// Returns the owner of a service's network namespace, or `None` for the host network.
fn inside(topology: &Topology, id: ServiceId) -> Option<ServiceId> {
    let owner = topology.namespace_service(id);
    (topology[owner].network != ServiceNetwork::Host).then_some(owner)
}

/// Returns the sockets that each container of a service binds in a namespace shared with its replicas on the same node.
fn shared_sockets(cx: &Context, id: ServiceId) -> Vec<SocketSource> {
    let shares = inside(cx.topology, id) != Some(id);
    let listens = stated_listens(cx, id).filter(|_| shares);
    listens.chain(published(cx.topology, id)).map(|socket| socket.source).collect()
}

/// Visits the sockets in port order, and calls `clash` with the earlier and the later socket of each conflict.
///
/// If three sockets conflict, both later ones are paired with the first, and not with each other.
fn sweep(
    topology: &Topology,
    sockets: &mut [Socket],
    mut clash: impl FnMut(SocketSource, SocketSource, Ports),
) {
    sockets.sort_by_key(|socket| (socket.ports, socket.source));
    let mut open: Vec<(Socket, bool)> = Vec::new();
    for socket in sockets.iter() {
        open.retain(|(holder, _)| {
            holder.ports.protocol == socket.ports.protocol
                && socket.ports.range.first() <= holder.ports.range.last()
        });
        let clashing = |at_the_front: bool| {
            open.iter()
                .filter(move |(holder, front)| *front == at_the_front && clashes(topology, holder, socket))
        };
        let mut reported: Vec<Socket> = clashing(true).map(|(holder, _)| *holder).collect();
        if reported.is_empty() {
            reported.extend(clashing(false).map(|(holder, _)| *holder).next());
        }
        for holder in &reported {
            clash(holder.source, socket.source, common(holder.ports, socket.ports));
        }
        open.push((*socket, reported.is_empty()));
    }
}

fn clashes(topology: &Topology, holder: &Socket, other: &Socket) -> bool {
    let one_process = match (holder.source, other.source) {
        (SocketSource::Listen(one, _), SocketSource::Listen(two, _)) => one == two,
        (SocketSource::Listen(service, _), SocketSource::Carried(mesh))
        | (SocketSource::Carried(mesh), SocketSource::Listen(service, _)) => {
            topology[mesh].carries == service && topology[topology[mesh].pool].nodes.len() == 1
        }
        _ => false,
    };
    let addresses_meet = match (holder.address, other.address) {
        // Docker binds IPv4 and IPv6 separately.
        (Some(one), Some(two)) => {
            let any = one.is_unspecified() || two.is_unspecified();
            one == two || any && one.is_ipv4() == two.is_ipv4()
        }
        _ => true,
    };
    !one_process && addresses_meet
}

/// Returns the intersection of two overlapping port ranges.
fn common(one: Ports, two: Ports) -> Ports {
    let first = one.range.first().max(two.range.first());
    let last = one.range.last().min(two.range.last());
    Ports { range: PortRange::new(first, last).unwrap_or(one.range), ..one }
}

/// Returns whether a larger conflict includes this one. That happens when the first listener differs between nodes.
fn is_reported_elsewhere(
    conflicts: &BTreeMap<SocketSource, Conflict>,
    holder: SocketSource,
    conflict: &Conflict,
) -> bool {
    conflicts.range(..holder).any(|(_, other)| {
        other.others.binary_search(&holder).is_ok()
            && conflict.others.iter().all(|source| other.others.binary_search(source).is_ok())
    })
}

impl Conflict {
    /// Builds the finding. Its primary location is `main`, or by default the second listener that the file has.
    fn finding(&self, cx: &Context, holder: SocketSource, main: Option<SocketSource>) -> Diagnostic {
        let topology = cx.topology;
        let mut all: Vec<SocketSource> = [holder].into_iter().chain(self.others.iter().copied()).collect();
        all.sort_unstable();
        let mut owners: Vec<&str> = all.iter().map(|source| source.owner(topology)).collect();
        owners.dedup();
        let place = match self.namespace {
            Some(owner) => format!("in the network of `{}`", topology[owner].name),
            None => format!("of {}", nodes(&topology[self.first_node].name, self.nodes)),
        };
        let who = match owners.as_slice() {
            [one] => format!("is used twice by `{one}`"),
            [one, two] => format!("is used by both `{one}` and `{two}`"),
            more => format!("is used by {}", names(more.iter().copied())),
        };
        // The user can change only a listener that the file has.
        let written = all[1..].iter().chain(&all[..1]).find(|source| source.short_form(topology).is_none());
        let changed = main.filter(|source| source.short_form(topology).is_none()).or(written.copied());
        let help = match changed {
            Some(source) => self.help(cx, source),
            None => separate(topology, &all),
        };
        let main = main.or(changed).unwrap_or(all[1]);
        let others = all.iter().filter(|source| **source != main);
        let finding = LINT
            .finding(format!("port {} {place} {who}", self.ports), main.span(cx))
            .here(label(cx, main))
            .why("only one listener can bind a port: the second fails, and the order can change with every boot")
            .help(help);
        let finding = match self
            .moved(cx, main)
            .filter(|_| !main.is_published_by_product(topology) && main.cause(topology).is_none())
        {
            Some(publish) => finding.suggest(vec![Edit::replace(main.span(cx), publish.to_string())]),
            None => finding,
        };
        finding.also_up_to(MOST_PLACES, others.map(|source| (source.span(cx), label(cx, *source))))
    }

    /// Returns the `publish` entry with a free host port.
    fn moved(&self, cx: &Context, main: SocketSource) -> Option<Publish> {
        let SocketSource::Publish(id, at) = main else { return None };
        let publish = cx.topology[id].publish[at];
        let host = free_ports(cx, self.ports.protocol, publish.host)?;
        Some(Publish { host, ..publish })
    }

    fn help(&self, cx: &Context, main: SocketSource) -> String {
        match main {
            SocketSource::Publish(id, _) if main.cause(cx.topology).is_some() => {
                format!(
                    "let `{}` listen on another port, or write `publish` for it with a free host port",
                    cx.topology[id].name
                )
            }
            SocketSource::Publish(id, _) if main.is_published_by_product(cx.topology) => {
                format!(
                    "write `publish` for `{}`, which replaces the host ports of its product",
                    cx.topology[id].name
                )
            }
            SocketSource::Publish(..) => match self.moved(cx, main) {
                Some(publish) => format!("use another host port: `{publish}` is free"),
                None => "use another host port".to_owned(),
            },
            SocketSource::Listen(id, _) if self.namespace.is_some() => {
                format!(
                    "make `{}` listen on another port, or give it a separate network namespace",
                    cx.topology[id].name
                )
            }
            SocketSource::Listen(id, _) => {
                format!("make `{}` listen on another port, or change its `placement`", cx.topology[id].name)
            }
            SocketSource::Carried(mesh) => {
                let count = cx.topology[cx.topology[mesh].pool].nodes.len();
                format!(
                    "set `port` to the first of {count} consecutive free ports, one for each node of the pool"
                )
            }
            SocketSource::Entry(_) => "choose another `entry` port, and publish it".to_owned(),
        }
    }
}

/// Returns the help for listeners that all follow from short forms, so that no key changes their ports.
fn separate(topology: &Topology, sources: &[SocketSource]) -> String {
    let mut places: Vec<&str> =
        sources.iter().filter_map(|source| source.short_form(topology)).map(ShortForm::nodes).collect();
    places.dedup();
    format!("these ports are fixed, so keep {} apart", places.join(" and "))
}

impl ReplicaConflict {
    fn finding(&self, cx: &Context, service: ServiceId) -> Diagnostic {
        let topology = cx.topology;
        let name = &topology[service].name;
        let span = |source: &SocketSource| source.span(cx);
        let message = format!(
            "{} containers of `{name}` on {} use the same port",
            self.most,
            nodes(&topology[self.first_node].name, self.nodes)
        );
        let finding = LINT
            .finding(message, self.source.first().map_or(topology[service].span, span))
            .here(self.source.first().map_or(String::new(), |source| label(cx, *source)))
            .why("only one listener can bind a port: one container starts, and the others on its node fail");
        let written = cx.document.services.get_index(service.position()).map(|(_, written)| written);
        let observed =
            written.and_then(|written| Some((written.observed_on.first()?, written.observed_on.last()?)));
        let is_more = topology[service].placement.len() > topology[service].eligible;
        let finding = match (written.and_then(|written| written.scale.as_ref()), observed) {
            (Some(scale), _) if is_more && topology[service].has_domain => finding
                .also(scale.span, "more containers than nodes")
                .help(format!(
                    "write `scale: {}`: the proxy reaches one container on each node. With `health`, a new version still \
                     starts before the old one stops. For more load, start more workers in the container, or add nodes",
                    topology[service].eligible
                ))
                .suggest(vec![Edit::replace(scale.span, topology[service].eligible.to_string())]),
            (Some(scale), _) if is_more => finding
                .also(scale.span, "more containers than nodes")
                .help("lower `scale` to the number of nodes, or place the service on more nodes")
                .suggest(vec![Edit::replace(scale.span, topology[service].eligible.to_string())]),
            (Some(_), Some((first, last))) => finding
                .also(first.span.to(last.span), "a node is listed more than once")
                .help("list each node once, or remove `observed-on`"),
            _ => finding.help("place only one container on each node"),
        };
        finding.also_up_to(
            MOST_PLACES,
            self.source.iter().skip(1).map(|source| (span(source), label(cx, *source))),
        )
    }
}

/// Describes a listener and its ports for a label.
fn label(cx: &Context, source: SocketSource) -> String {
    let topology = cx.topology;
    let owner = source.owner(topology);
    match source {
        SocketSource::Listen(id, at) => format!("`{owner}` listens on {}", topology[id].listen[at]),
        SocketSource::Publish(id, at) => {
            format!("`{owner}` publishes {}", topology[id].publish[at].as_docker_prints())
        }
        SocketSource::Carried(mesh) => {
            let range = super::socket::local_range(topology, &topology[mesh]);
            format!("`{owner}` uses {}/tcp", range.map_or(String::new(), |range| range.to_string()))
        }
        SocketSource::Entry(mesh) => {
            format!("the tunnel entry of `{owner}` listens on {}/tcp", topology[mesh].entry)
        }
    }
}

/// Returns the next range above `taken` that has the same length and is free on all nodes.
fn free_ports(cx: &Context, protocol: Protocol, taken: PortRange) -> Option<PortRange> {
    let topology = cx.topology;
    let meshes = topology.mesh_ids().filter(|id| inside(topology, topology[*id].carries).is_none());
    let listeners = topology.haproxies().flat_map(|(id, _)| &topology[id].listeners);
    let mut used: Vec<PortRange> = topology
        .service_ids()
        .flat_map(|id| {
            let listens = stated_listens(cx, id).filter(move |_| inside(topology, id).is_none());
            listens.chain(published(topology, id)).collect::<Vec<_>>()
        })
        .chain(meshes.flat_map(|id| mesh_sockets(topology, id)))
        .map(|socket| socket.ports)
        .chain(listeners.flat_map(|listener| listener.listen.sockets()))
        .chain(declared_of_nodes(topology).map(|(_, ports)| ports))
        .chain(topology.pools.iter().map(crate::topology::Pool::ssh))
        .filter(|ports| ports.protocol == protocol)
        .map(|ports| ports.range)
        .collect();
    used.sort_unstable();
    let length = taken.last() - taken.first();
    let mut first = taken.last().checked_add(1)?;
    for range in used {
        let last = first.checked_add(length)?;
        if range.last() >= first && range.first() <= last {
            first = range.last().checked_add(1)?;
        }
    }
    PortRange::new(first, first.checked_add(length)?).ok()
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn messages(services: &str) -> Vec<String> {
        let report = validate(&complete(services));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report
            .findings
            .into_iter()
            .filter(|finding| finding.id == "port-conflict")
            .map(|finding| finding.message)
            .collect()
    }

    #[test]
    fn the_help_distinguishes_a_repeated_node_from_too_high_a_scale() {
        let web = |scale: &str| {
            let more = "publish: ['80:80'], naming: numbered";
            let text =
                format!("services: {{a: {{image: 'a:1', placement: node, {more}, scale: {scale}}}}}\n");
            let findings = validate(&complete(&text)).findings;
            let ids: Vec<_> = findings.iter().map(|finding| finding.id).collect();
            assert!(!ids.contains(&"replicas-share-node"), "{ids:?}");
            let conflict = findings.into_iter().find(|finding| finding.id == "port-conflict").unwrap();
            conflict.help.unwrap()
        };
        assert_eq!(web("3, observed-on: [1, 1, 2]"), "list each node once, or remove `observed-on`");
        assert!(web("4").contains("lower `scale`"));
    }

    #[test]
    fn conflicts_depend_on_address_and_protocol() {
        let two = |one: &str, two: &str| {
            messages(&format!(
                "services:\n  one: {{image: 'a:1', placement: node, publish: ['{one}']}}\n  \
                 two: {{image: 'a:1', placement: node, publish: ['{two}']}}\n"
            ))
            .len()
        };
        assert_eq!(two("80:80", "127.0.0.1:80:81"), 1);
        assert_eq!(two("80:80", "[::1]:80:81"), 1);
        assert_eq!(two("127.0.0.1:80:80", "127.0.0.1:80:81"), 1);
        assert_eq!(two("127.0.0.1:80:80", "10.0.1.10:80:81"), 0);
        // Docker binds IPv4 and IPv6 separately.
        assert_eq!(two("0.0.0.0:80:80", "[::]:80:80"), 0);
        assert_eq!(two("0.0.0.0:80:80", "[::1]:80:80"), 0);
        assert_eq!(two("[::]:80:80", "127.0.0.1:80:80"), 0);
        assert_eq!(two("[::]:80:80", "[::1]:80:80"), 1);
        assert_eq!(two("0.0.0.0:80:80", "127.0.0.1:80:80"), 1);
        assert_eq!(two("80:80", "[::]:80:80"), 1);
        assert_eq!(two("80:80", "0.0.0.0:80:80"), 1);
        assert_eq!(two("53:53", "53:53/udp"), 0);
        assert_eq!(two("80-90:80-90", "85:1"), 1);
        assert_eq!(two("80-90:80-90", "91:91"), 0);
        assert_eq!(two("8080:80", "8081:80"), 0);
    }

    #[test]
    fn a_host_listener_conflicts_with_both_address_families() {
        for address in ["0.0.0.0", "[::]", "127.0.0.1"] {
            let found = messages(&format!(
                "services:\n  one: {{image: 'a:1', placement: node, publish: ['{address}:80:80']}}\n  \
                 two: {{image: 'a:1', placement: node, network: host, listen: [80]}}\n"
            ));
            assert_eq!(found.len(), 1, "{address}");
        }
    }

    #[test]
    fn many_listeners_on_one_port_are_one_finding() {
        let services: Vec<String> = (1..=9)
            .map(|i| format!("  s{i}: {{image: 'a:1', placement: node, publish: ['80:{i}']}}\n"))
            .collect();
        let many = services.concat();
        let report = validate(&complete(&format!("services:\n{many}")));
        let all: Vec<_> = report.findings.iter().filter(|finding| finding.id == "port-conflict").collect();
        assert_eq!(all.len(), 1, "{all:#?}");
        assert_eq!(all[0].labels.len(), 6);
        assert!(all[0].labels[5].text.ends_with(", and 3 more"), "{:?}", all[0].labels);
        assert_eq!(
            all[0].message,
            "port 80/tcp of `node-1` and 2 more nodes is used by `s1`, `s2`, `s3`, `s4`, `s5` and 4 more"
        );
        assert_eq!(all[0].help.as_deref(), Some("use another host port: `81:2` is free"));
    }

    #[test]
    fn each_overlap_in_a_chain_is_reported() {
        let found = messages(
            "services:
  a: {image: 'a:1', placement: node, publish: ['80-89:80-89']}
  b: {image: 'a:1', placement: node, publish: ['85-95:85-95']}
  c: {image: 'a:1', placement: node, publish: ['92:92']}
",
        );
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(found.iter().any(|message| message.contains("85-89/tcp")), "{found:?}");
        assert!(found.iter().any(|message| message.contains("92/tcp")), "{found:?}");
    }

    #[test]
    fn only_services_on_the_same_node_conflict() {
        let on = |one: &str, two: &str| {
            messages(&format!(
                "services:\n  one: {{image: 'a:1', placement: {one}, publish: ['80:80']}}\n  \
                 two: {{image: 'a:1', placement: {two}, publish: ['80:80']}}\n"
            ))
        };
        assert_eq!(on("node-1", "node-2"), Vec::<String>::new());
        assert_eq!(on("node", "node-2"), ["port 80/tcp of `node-2` is used by both `one` and `two`"]);
        let three = messages(
            "services:
  a: {image: 'a:1', placement: node-1, publish: ['80:80']}
  b: {image: 'a:1', placement: node, publish: ['80:80']}
  c: {image: 'a:1', placement: node, publish: ['80:80']}
",
        );
        assert_eq!(three, ["port 80/tcp of `node-1` is used by `a`, `b` and `c`"]);
    }

    #[test]
    fn containers_of_one_namespace_share_its_ports() {
        let pod = |parent: &str, second: &str| {
            messages(&format!(
                "services:
  pause: {{image: 'a:1', placement: node, {parent}}}
  one: {{image: 'a:1', placement: node, network-of: pause, listen: [8080]}}
  two: {{image: 'a:1', placement: node, network-of: pause, listen: ['{second}']}}
"
            ))
        };
        let listens = "publish: ['80:8080'], listen: []";
        assert_eq!(
            pod(listens, "8080"),
            ["port 8080/tcp in the network of `pause` is used by both `one` and `two`"]
        );
        assert_eq!(pod(listens, "8080/udp").len(), 0);
        // The listener that `publish` implies belongs to the other container.
        assert_eq!(pod("publish: ['80:8080']", "81").len(), 0);
        // Host port 8080 does not conflict with container port 8080.
        assert_eq!(pod("publish: ['8080:80'], listen: []", "80").len(), 0);
        // In the host network they are the same port.
        let host = "services:
  pause: {image: 'a:1', placement: node, network: host, listen: []}
  one: {image: 'a:1', placement: node, network-of: pause, listen: [8080]}
  two: {image: 'a:1', placement: node, publish: ['8080:1']}
";
        assert_eq!(messages(host).len(), 1);
    }

    #[test]
    fn a_mesh_takes_a_port_for_each_node() {
        let mesh = |cache: &str, port: u16, other: &str| {
            messages(&format!(
                "services:
  pause: {{image: 'a:1', placement: node, publish: ['6379:16379'], listen: []}}
  cache: {{image: 'a:1', placement: node, network-of: pause{cache}}}
  other: {{image: 'a:1', placement: node, network-of: pause, listen: [{other}]}}
tunnels:
  mesh: {{carries: cache, port: {port}, entry: 16379}}
"
            ))
        };
        assert_eq!(mesh("", 6379, "6382").len(), 0);
        assert_eq!(
            mesh("", 6379, "6381"),
            ["port 6381/tcp in the network of `pause` is used by both `other` and `mesh`"]
        );
        assert_eq!(mesh("", 6379, "16379").len(), 1);
        assert_eq!(
            mesh("", 16377, "80"),
            ["port 16379/tcp in the network of `pause` is used twice by `mesh`"]
        );
        // On the second node the cache listens on 6380, and the tunnel to the first node on 6379.
        assert_eq!(mesh(", listen: [6379]", 6379, "80").len(), 1);
    }

    #[test]
    fn the_listener_implied_by_publish_belongs_to_the_tunnel() {
        let text = "services:
  cache: {image: 'a:1', placement: node, publish: ['6379:16379']}
tunnels:
  mesh: {carries: cache, port: 6379, entry: 16379}
";
        assert_eq!(messages(text), Vec::<String>::new());
    }

    #[test]
    fn replicas_on_one_node_are_reported_once() {
        let text = |scale: usize, more: &str| {
            format!(
                "services:\n  web: {{image: 'a:1', placement: node, naming: numbered, scale: {scale}, {more}}}\n"
            )
        };
        let publish = "publish: ['80:80', '443:443']";
        assert_eq!(messages(&text(3, publish)), Vec::<String>::new());
        assert_eq!(messages(&text(4, publish)), ["2 containers of `web` on `node-1` use the same port"]);
        assert_eq!(messages(&text(4, "network: host, listen: [80]")).len(), 1);
        assert_eq!(messages(&text(4, "listen: [80]")), Vec::<String>::new());
    }

    #[test]
    fn one_service_can_clash_with_itself() {
        let found = messages(
            "services:\n  web: {image: 'a:1', placement: node, publish: ['80:80', '80:81'], listen: [80, 80-81]}\n",
        );
        assert_eq!(found, ["port 80/tcp of `node-1` and 2 more nodes is used twice by `web`"]);
    }
}
