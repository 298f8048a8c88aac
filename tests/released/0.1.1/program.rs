//! A small tool as users write them, written against the API of 0.1.1. It has to build and run with every later version.
//!
//! Nothing here is adapted to a changed API: if it no longer builds, the API broke. No match has a wildcard, so a new
//! variant breaks it too.

use std::collections::BTreeMap;
use std::error::Error;

use rancher_gen::output::{Selection, render};
use rancher_gen::read::host::{self, Missing};
use rancher_gen::rollout::changed_files;
use rancher_gen::template::Templates;
use rancher_gen::tree::Mode;
use rancher_topology::change::resources::{Effect, ResourceChanges};
use rancher_topology::document::{LoadBalancerKind, Provider, Quorum, Restart, Scheme, Scope};
use rancher_topology::failure::{Failure, Simulation, Thing};
use rancher_topology::flow::{FlowEndpoint, FlowGraph, Reason, Route};
use rancher_topology::netfilter::open::Backend;
use rancher_topology::policy::{SecurityPolicy, Verdict};
use rancher_topology::reach::{Reach, Via};
use rancher_topology::rollout::{Action, Plan};
use rancher_topology::scalar::{ListenerProtocol, Peer, Protocol, Traffic};
use rancher_topology::topology::{
    Dependency, Endpoint, EnvironmentValue, Origin, Probe, Service, ServiceKind, ServiceNetwork, StartedBy,
    TrafficTarget,
};
use rancher_topology::{Severity, Topology, validate};

/// Describes a topology file in lines: its findings, parts, flows and answers.
pub(crate) fn describe(text: &str) -> Vec<String> {
    let report = validate(text);
    let findings = report.findings.iter().map(|finding| match finding.severity {
        Severity::Error => format!("error {}", finding.id),
        Severity::Warning | Severity::Note => format!("advice {}", finding.id),
    });
    let mut lines: Vec<_> = findings.collect();
    if let Some(topology) = &report.topology {
        lines.extend(topology.services.iter().flat_map(|one| service(topology, one)));
        lines.extend([network(topology), flows(topology), answers(topology)].concat());
    }
    lines
}

fn service(topology: &Topology, service: &Service) -> Vec<String> {
    let kind = match service.kind {
        ServiceKind::Declared if service.process.is_some() => "process",
        ServiceKind::Declared => "container",
        ServiceKind::Tunnel { mesh: _, peer: _ } | ServiceKind::Balancer => "helper",
    };
    let network = match &service.network {
        ServiceNetwork::Host => "host",
        ServiceNetwork::Bridge { overlays: _ } | ServiceNetwork::Overlays(_) | ServiceNetwork::Of(_) => "own",
    };
    let supervision = match (service.started_by, *service.restart) {
        (StartedBy::Starter(_), _) => "managed",
        (StartedBy::Person, Restart::Always | Restart::UnlessStopped | Restart::OnFailure) => "restarted",
        (StartedBy::Person, Restart::No) => "once",
    };
    let quorum = match *service.quorum {
        Quorum::One => "one",
        Quorum::Majority => "majority",
    };
    let mut lines = vec![format!("{kind}, {network} network, {supervision}, needs {quorum}")];
    lines.extend(service.health.iter().map(|health| match &health.probe {
        Probe::Tcp { port } => format!("checks {port}"),
        Probe::Http { port, path } => format!("checks {port}{path}"),
        Probe::Command { arguments } => format!("checks {}", arguments.join(" ")),
    }));
    lines.extend(service.environment.iter().map(|(name, value)| match value {
        EnvironmentValue::Literal(text) => format!("{name}={text}"),
        EnvironmentValue::Secret(secret) => format!("{name} is the secret {secret}"),
        EnvironmentValue::HostOf(id) | EnvironmentValue::PortOf(id) => {
            format!("{name} names {}", topology[*id].name)
        }
        EnvironmentValue::NodeIndex
        | EnvironmentValue::NodeAddress
        | EnvironmentValue::PoolSize(_)
        | EnvironmentValue::LocalEnds(_) => format!("{name} depends on the nodes"),
    }));
    lines.extend(service.requires.iter().map(|required| match &required.what {
        Dependency::Services(all) => format!("requires {} services", all.len()),
        Dependency::Database(id) => format!("requires {}", topology[*id].name),
        Dependency::LoadBalancer(id) => format!("requires {}", topology[*id].name),
    }));
    lines.extend(service.traffic_to.iter().map(|traffic| match traffic.to {
        TrafficTarget::Internet | TrafficTarget::External(_) => "leaves the cluster".to_owned(),
        TrafficTarget::Services(_)
        | TrafficTarget::Database(_)
        | TrafficTarget::LoadBalancer(_)
        | TrafficTarget::Pool(_) => "stays in the cluster".to_owned(),
    }));
    lines.iter().map(|line| format!("{}: {line}", service.name)).collect()
}

fn network(topology: &Topology) -> Vec<String> {
    let provider = match *topology.network.provider {
        Provider::Plain => "own machines",
        Provider::Aws => "AWS",
    };
    let mut lines = vec![match topology.network.provider.origin {
        Origin::Stated => format!("on {provider}"),
        Origin::Assumed(reason) => format!("on {provider}: {reason}"),
    }];
    for balancer in &topology.load_balancers {
        let kind = match (*balancer.kind, *balancer.scheme) {
            (LoadBalancerKind::Haproxy, _) => "own",
            (
                LoadBalancerKind::Classic | LoadBalancerKind::Application | LoadBalancerKind::Network,
                scheme,
            ) => match scheme {
                Scheme::InternetFacing => "public",
                Scheme::Internal => "private",
            },
        };
        lines.extend(balancer.listeners.iter().map(|listener| match listener.listen.protocol {
            ListenerProtocol::Ssl | ListenerProtocol::Https => {
                format!("{kind} TLS on {}", listener.listen.port)
            }
            ListenerProtocol::Tcp
            | ListenerProtocol::Http
            | ListenerProtocol::Udp
            | ListenerProtocol::TcpUdp => {
                format!("{kind} plain on {}", listener.listen.port)
            }
        }));
    }
    for rule in topology.groups.iter().flat_map(|group| &group.inbound) {
        let traffic = match rule.traffic {
            Traffic::Ports(ports) => ports.to_string(),
            Traffic::Protocol(number) => format!("protocol {number}"),
            Traffic::Icmp | Traffic::Any => "no port".to_owned(),
        };
        lines.extend(rule.peers.iter().map(|peer| match peer {
            Peer::Network(range) => format!("{traffic} from {range}"),
            Peer::Internet => format!("{traffic} from everywhere"),
            Peer::Itself | Peer::Group(_) => format!("{traffic} from a group"),
        }));
    }
    lines
}

fn flows(topology: &Topology) -> Vec<String> {
    let graph = FlowGraph::of(topology);
    let lines = graph.flows().map(|flow| {
        let side = match flow.client {
            FlowEndpoint::Internet | FlowEndpoint::External(_) => "outside",
            FlowEndpoint::LoadBalancer(_)
            | FlowEndpoint::Pool(_)
            | FlowEndpoint::Service(_)
            | FlowEndpoint::Database(_) => "inside",
        };
        let route = match flow.route {
            Route::Balanced { balancer: _, listen, forward } => format!("{listen} to {forward}"),
            Route::Published(ports) => format!("published {ports}"),
            Route::Loopback | Route::Bridge | Route::Direct | Route::Tunnels(_) | Route::Overlay(_) => {
                "direct".to_owned()
            }
            Route::Nowhere => "no route".to_owned(),
        };
        let reason = match flow.reason {
            Reason::Stated => "stated",
            Reason::Listener | Reason::HealthCheck => "derived",
        };
        let scope = match flow.scope {
            Scope::EveryNode => "all",
            Scope::OwnNode | Scope::OtherNodes => "some",
        };
        let protocol = match flow.ports.protocol {
            Protocol::Tcp => "stream",
            Protocol::Udp | Protocol::Ip => "packets",
        };
        format!("{side} to {}: {protocol}, {route}, {reason}, {scope}", flow.server.name(topology))
    });
    lines.collect()
}

fn answers(topology: &Topology) -> Vec<String> {
    let flows = FlowGraph::of(topology);
    let policy = SecurityPolicy::of(topology, &flows);
    let reach = Reach::of(topology, &flows, &policy);
    let mut lines = Vec::new();
    for balancer in &topology.load_balancers {
        let servers = topology.endpoints_named(&balancer.name).unwrap_or_default();
        assert!(servers.iter().all(|server| match server {
            Endpoint::LoadBalancer(_) => true,
            Endpoint::Internet
            | Endpoint::Network(_)
            | Endpoint::External(_)
            | Endpoint::Node(_)
            | Endpoint::Pool(_)
            | Endpoint::Service(_)
            | Endpoint::Instance(_)
            | Endpoint::Database(_) => false,
        }));
        let answer = reach.ask(&[Endpoint::Internet], &servers, "443/tcp".parse().ok());
        let paths = answer.alike.iter().flat_map(|alike| &alike.ways).filter(|path| match path.via {
            Via::Loopback | Via::Bridge => false,
            Via::Direct
            | Via::Routed
            | Via::Published(_)
            | Via::Balanced(_, _)
            | Via::Overlay(_)
            | Via::Tunnels(_)
            | Via::TunnelEntry(_) => true,
        });
        lines.push(match answer.verdict() {
            Verdict::Yes => format!("{} is open on {} paths", balancer.name, paths.count()),
            Verdict::Possible | Verdict::No => format!("{} is not open", balancer.name),
        });
    }
    let simulation = Simulation::of(topology);
    for failure in topology.node_ids().map(Failure::Node) {
        let scale = match failure {
            Failure::Zone(_) => "a zone",
            Failure::Node(_) | Failure::Service(_) | Failure::Database(_) | Failure::LoadBalancer(_) => {
                "one part"
            }
        };
        lines.extend(simulation.outcome(&[failure]).lost().map(|(lost, _)| match lost {
            Thing::Node(id) => format!("{scale} takes down {}", topology[id].name),
            Thing::Service(_) | Thing::Database(_) | Thing::LoadBalancer(_) => {
                format!("{scale} takes down a server")
            }
            Thing::Entry(_) | Thing::InternetAccess(_) | Thing::SshAccess(_) => {
                format!("{scale} takes down an access")
            }
        }));
    }
    lines
}

/// Lists the steps of an update, its effects on AWS, and the scripts of the new version.
pub(crate) fn update(old: &Topology, new: &Topology) -> Result<Vec<String>, Box<dyn Error>> {
    let (templates, all) = (Templates::embedded(), Selection::default());
    let (before, after) = (render(old, &templates, &all)?.tree, render(new, &templates, &all)?.tree);
    let before: BTreeMap<_, _> =
        before.iter().map(|(path, file)| (path.to_string(), file.contents.clone())).collect();
    let plan = Plan::between(old, new, &changed_files((old, &before), (new, &after)));
    let steps = plan.steps.iter().map(|step| match step.action {
        Action::Install(node) => format!("install {}", new[node].name),
        Action::Update(node) | Action::Restart(node) => format!("update {}", new[node].name),
        Action::Uninstall(node) => format!("uninstall {}", old[node].name),
    });
    let effects =
        ResourceChanges::between(old, new).changes.into_iter().filter_map(|change| match change.effect {
            Effect::Deleted | Effect::Replaced => Some("AWS loses a resource".to_owned()),
            Effect::Refused
            | Effect::Endangered
            | Effect::Interrupted
            | Effect::Deferred
            | Effect::Ignored => None,
        });
    let scripts = after.iter().filter_map(|(path, file)| match file.mode {
        Mode::Executable => Some(format!("script {path}")),
        Mode::Plain => None,
    });
    Ok(steps.chain(effects).chain(scripts).collect())
}

/// Lists the open ports of a host, and the input that is missing for a certain answer.
pub(crate) fn open_ports(text: &str) -> Result<Vec<String>, Box<dyn Error>> {
    let read = host::read(text, None).map_err(|all| format!("{all:?}"))?;
    let missing = read.missing.iter().map(|missing| match missing {
        Missing::Rules(_) | Missing::Table(_) | Missing::Nftables => "rules are missing".to_owned(),
        Missing::Addresses | Missing::Listeners(_) => "facts are missing".to_owned(),
    });
    let mut lines: Vec<_> = missing.collect();
    for open in read.hosts.iter().filter_map(|host| host.open_ports(None, None)).flatten() {
        lines.extend(open.backends.iter().map(|backend| match backend {
            Backend::Host { ports: _, process: _ } => format!("{} on the host", open.ports),
            Backend::Forwarded(_) => format!("{} forwarded", open.ports),
            Backend::Unknown => format!("{} unknown", open.ports),
        }));
    }
    Ok(lines)
}
