//! Reports a connection that Docker or the installation opens from a node, and that the rules block.

use std::collections::BTreeMap;

use super::addresses::{self, Address};
use super::gaps::Gaps;
use super::servers::{Connection, Host};
use crate::diagnostic::{Diagnostic, MOST_PLACES, Severity, Span};
use crate::document::{Deploy, Provider};
use crate::flow::FlowEndpoint;
use crate::lint::aws::needs;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::allows_aws;
use crate::provider::arn::ecr_repository;
use crate::scalar::{Image, PortNumber, Protocol};
use crate::topology::{NodeId, PoolId, ServiceId};

pub(super) const LINT: Lint = Lint {
    id: "undeclared-node-connection",
    severity: Severity::Warning,
    summary: "Nodes cannot reach their log collector, registry, package mirror or an AWS service.",
    reason: "Docker pulls images and sends logs from the node, and a container does not start if either fails. On AWS, a \
        node also downloads packages, and reads its files and secrets over HTTPS. A pool's `traffic-to` replaces the \
        default connections to the internet, so it has to list every connection that the nodes need. If your machine \
        image has the packages or names your own mirror, allow this finding with that reason.",
    source: "Docker Docs, \"Configure logging drivers\" and the page of each driver; moby/moby, issues 15757 and 21966.",
    bad: "\
nodes:
  app: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
  logs: {first-address: {a: 10.0.1.20}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  web: {image: web:1.4.2, placement: app, logging: {driver: gelf, options: {gelf-address: \"udp://10.0.1.20:12201\"}}}
  collector: {image: collector:1.9.0, placement: logs, publish: [\"12201:12201/udp\"]}
",
    good: "\
nodes:
  app:
    first-address: {a: 10.0.1.10}
    os: debian-13
    engine: docker-29
    traffic-to: [collector, \"internet:443\", \"internet:80\", \"internet:123/udp\"]
  logs: {first-address: {a: 10.0.1.20}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  web: {image: web:1.4.2, placement: app, logging: {driver: gelf, options: {gelf-address: \"udp://10.0.1.20:12201\"}}}
  collector: {image: collector:1.9.0, placement: logs, publish: [\"12201:12201/udp\"]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The ends of the names of logging options that have a collector as their value. Plugins follow the same pattern.
const COLLECTOR_OPTIONS: [&str; 6] = ["-address", "-url", "-endpoint", "-host", "-hosts", "brokers"];

/// The drivers whose address needs no port, with the default. Source: Docker Docs, the page of each driver.
const DEFAULT_PORTS: [(&str, u16); 2] = [("syslog", 514), ("fluentd", FLUENTD)];
const FLUENTD: u16 = 24_224;

/// A blocked connection of a pool.
struct Gap {
    connection: Connection,
    /// The purpose: `its packages`.
    purpose: String,
    span: Span,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let gaps = Gaps::of(cx);
    for pool in cx.topology.pool_ids() {
        let mut all = of_aws(cx, pool);
        all.extend(of_packages(&gaps, pool));
        for id in cx.topology.services_on(pool) {
            all.extend(of_service(&gaps, pool, id, findings));
        }
        // One edit changes the pool's `traffic-to`, so its connections share a finding.
        let mut together: BTreeMap<_, Vec<Gap>> = BTreeMap::new();
        for gap in all {
            let alone = gap.connection.entry(cx.topology).is_none().then(|| gap.connection.clone());
            together.entry((cx.allowed(&LINT, gap.span), alone)).or_default().push(gap);
        }
        findings.found.extend(together.values().map(|all| finding(&gaps, pool, all)));
    }
}

fn finding(gaps: &Gaps<'_>, pool: PoolId, all: &[Gap]) -> Diagnostic {
    let topology = gaps.cx.topology;
    let label = |gap: &Gap| format!("{} for {}", gap.connection.port, gap.purpose);
    let (first, name) = (&all[0], &topology[pool].name);
    let mut places: BTreeMap<Span, Vec<String>> = BTreeMap::new();
    for gap in all {
        let labels = places.entry(gap.span).or_default();
        labels.extend(Some(label(gap)).filter(|own| !labels.contains(own)));
    }
    let here = places.remove(&first.span).unwrap_or_default().join(", ");
    let finding = LINT
        .finding(format!("no rule lets the nodes of `{name}` connect to {}", first.purpose), first.span)
        .here(here)
        .also_up_to(MOST_PLACES, places.into_iter().map(|(span, labels)| (span, labels.join(", "))))
        .why("the packets are dropped, so an installation, an update or the start of a container fails");
    let connections: Vec<Connection> = all.iter().map(|gap| gap.connection.clone()).collect();
    let mut declaration = gaps.declaration(FlowEndpoint::Pool(pool), &connections);
    // `aws-no-internet` reports an entry for the internet, although it also covers VPC endpoints.
    if !topology.has_internet_route(pool)
        && connections.iter().any(|own| own.server == FlowEndpoint::Internet)
    {
        declaration.help += ". It covers the VPC endpoints, so allow `aws-no-internet` too";
        declaration.edits.clear();
    }
    declaration.on(finding)
}

/// Returns the location of a pool's `traffic-to`, or else of the pool's name.
fn place(cx: &Context<'_>, pool: PoolId) -> Span {
    let pool = &cx.topology[pool];
    pool.traffic_to.first().filter(|_| !pool.traffic_to.is_assumed()).map_or(pool.span, |first| first.span)
}

fn to_internet(name: &str, port: u16) -> Connection {
    let port = PortNumber::saturating(port).tcp();
    Connection { host: Host::Name(name.to_owned()), server: FlowEndpoint::Internet, port, listener: port }
}

/// Returns the services of AWS that have a route and no rule. Other lints report missing routes and declared flows.
fn of_aws(cx: &Context<'_>, pool: PoolId) -> Vec<Gap> {
    let topology = cx.topology;
    let connection = to_internet("amazonaws.com", 443);
    let mut declared = cx.flows.from(FlowEndpoint::Pool(pool));
    if declared.any(|flow| flow.server == connection.server && flow.ports == connection.port) {
        return Vec::new();
    }
    let mut all = needs::of(cx, pool);
    all.retain(|need| {
        need.has_route(topology, pool) && !allows_aws(topology, &cx.policy, pool, need.endpoint)
    });
    let gap = |need: needs::Need| Gap {
        connection: connection.clone(),
        purpose: need.service.to_owned(),
        span: place(cx, pool),
    };
    all.into_iter().map(gap).collect()
}

fn of_packages(gaps: &Gaps<'_>, id: PoolId) -> Vec<Gap> {
    let topology = gaps.cx.topology;
    let pool = &topology[id];
    let has_packages = |own: &ServiceId| topology[*own].process().is_some_and(|own| !own.packages.is_empty());
    let installs = *topology.deploy == Deploy::SystemsManager
        || pool.has_engine()
        || topology.services_on(id).iter().any(has_packages);
    if *topology.network.provider != Provider::Aws || !installs || !topology.has_internet_route(id) {
        return Vec::new();
    }
    let system = pool.platform().package_ports_on_aws.iter().map(|port| (*port, pool.os.title()));
    let docker = pool.platform().docker_repository.filter(|_| pool.has_docker()).map(|_| (443, "Docker"));
    let online = topology.kubernetes.as_ref().filter(|own| own.air_gap.is_none());
    let kubernetes = online.and(pool.engine.distribution()).map(|own| (443, own.title()));
    let all = system.chain(docker).chain(kubernetes).map(|(port, title)| Gap {
        connection: to_internet("packages.example", port),
        purpose: format!("the package mirror of {title}"),
        span: place(gaps.cx, id),
    });
    all.filter(|gap| gaps.is_gap(FlowEndpoint::Pool(id), &gap.connection)).collect()
}

/// Returns the blocked connections for a service's image and logs. Reports those that no declaration would repair.
fn of_service(gaps: &Gaps<'_>, pool: PoolId, id: ServiceId, findings: &mut Findings) -> Vec<Gap> {
    let (cx, topology) = (gaps.cx, gaps.cx.topology);
    let service = &topology[id];
    let (Some((_, written)), Some(image)) = (cx.document.services.get_index(id.position()), service.image())
    else {
        return Vec::new();
    };
    let is_first = service.placement.first().is_some_and(|node| topology[*node].pool == pool);
    let mut wanted = Vec::new();
    if let Some(address) = registry(image).filter(|_| !service.is_sent_directly()) {
        wanted.push((address, format!("the registry {}", Image::of(image).authority()), written.image.span));
    }
    let logging = written.logging.as_ref().or(cx.document.logging.as_ref());
    let span = logging.map_or(service.span, |own| own.span);
    for address in collectors(gaps, id) {
        if address.is_loopback() {
            findings.found.extend(is_first.then(|| without_collector(gaps, id, &address, span)).flatten());
            continue;
        }
        let is_container = gaps.servers.named(&address.host).iter().any(|own| topology[*own].is_container());
        if !is_container || gaps.servers.host(&address).is_some() {
            wanted.push((address.clone(), format!("the logging driver's collector {}", address.host), span));
        } else if is_first {
            findings.push(
                LINT.finding(format!("the logging driver of `{}` cannot resolve `{}`", service.name, address.host), span)
                    .why("the driver runs in Docker itself, and only containers resolve the names of services")
                    .help("write the address of the collector's node and its host port, and name the collector in `traffic-to` of the pool"),
            );
        }
    }
    let mut all = Vec::new();
    for (address, purpose, span) in wanted {
        let Some(host) = gaps.servers.host(&address) else { continue };
        let connections = gaps.servers.connections(&host, &address);
        let Some(connection) = connections.into_iter().next() else { continue };
        let clients = [FlowEndpoint::Service(id), FlowEndpoint::Pool(pool)];
        if clients.iter().any(|client| gaps.is_declared(*client, &connection)) {
            continue;
        }
        let is_public = connection.server == FlowEndpoint::Internet && connection.entry(topology).is_some();
        if let Some(finding) = gaps.unpublished(&LINT, clients[0], &connection, span) {
            findings.found.extend(is_first.then_some(finding));
        } else if (!is_public || topology.has_internet_route(pool))
            && clients.iter().all(|own| gaps.is_gap(*own, &connection))
        {
            all.push(Gap { connection, purpose, span });
        }
    }
    all
}

/// Returns the connections that Docker opens for a service's image and logs.
pub(super) fn connections(gaps: &Gaps<'_>, id: ServiceId) -> impl Iterator<Item = Connection> {
    // A host process has neither a registry nor a logging driver.
    let image = gaps.cx.topology[id].image();
    let all =
        image.into_iter().flat_map(move |image| registry(image).into_iter().chain(collectors(gaps, id)));
    all.filter_map(|address| {
        gaps.servers.connections(&gaps.servers.host(&address)?, &address).into_iter().next()
    })
}

/// Returns the address of a service's registry. A pull from ECR is among the services of AWS.
fn registry(name: &str) -> Option<Address> {
    let image = Image::of(name);
    let port = image.authority().split_once(':').and_then(|(_, port)| addresses::port(port));
    ecr_repository(name).is_none().then(|| Address::of(image.registry(), port.unwrap_or(443)))
}

/// Reports a logging driver that sends to a port of its own node, if a node of the service has no listener there.
fn without_collector(gaps: &Gaps<'_>, id: ServiceId, address: &Address, span: Span) -> Option<Diagnostic> {
    let (topology, port) = (gaps.cx.topology, address.port?);
    let service = &topology[id];
    // The operating system can have a syslog daemon.
    if service.logging.driver.as_deref() == Some("syslog") {
        return None;
    }
    let is_bound = |own: ServiceId| {
        let is_on_host = topology.is_in_host_network(own);
        topology[own].publish.iter().any(|publish| publish.host.contains(port))
            || is_on_host && topology[own].listen.iter().any(|ports| ports.range.contains(port))
    };
    let has_collector =
        |node: &&NodeId| topology.instances_on(**node).iter().any(|one| is_bound(topology[*one].service));
    let node = service.placement.iter().find(|node| !has_collector(node))?;
    let suffix = if address.protocol == Some(Protocol::Udp) { "/udp" } else { "" };
    let message = format!(
        "`{}` sends its logs to port {port} of `{}`, where nothing listens",
        service.name, topology[*node].name
    );
    Some(LINT.finding(message, span).why("the container does not start, or its logs are lost").help(format!(
        "run a collector on each node of `{}`, with `publish: \"127.0.0.1:{port}:{port}{suffix}\"` or as a `unit` with \
         `listen`; or give the driver the address of your collector",
        service.name
    )))
}

/// Returns the addresses to which a service's logging driver sends.
fn collectors(gaps: &Gaps<'_>, id: ServiceId) -> Vec<Address> {
    let logging = &gaps.cx.topology[id].logging;
    let driver = logging.driver.as_deref().unwrap_or_default();
    if driver == "gcplogs" {
        return vec![Address::of("logging.googleapis.com", 443)];
    }
    if driver == "fluentd" && logging.options.iter().all(|(key, _)| key.as_str() != "fluentd-address") {
        return vec![Address::of("localhost", FLUENTD)];
    }
    let default = DEFAULT_PORTS.iter().find(|(name, _)| *name == driver).map(|(_, port)| *port);
    let options =
        logging.options.iter().filter(|(key, _)| COLLECTOR_OPTIONS.iter().any(|end| key.ends_with(end)));
    // An option cannot contain a reference, which `reference-not-expanded` reports.
    let options = options.filter(|(_, value)| !value.contains("${{"));
    let all = options.flat_map(|(_, value)| addresses::in_text("address", value));
    all.map(|address| Address { port: address.port.or(default), ..address }).collect()
}
