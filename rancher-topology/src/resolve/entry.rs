//! Security groups and load balancers.

use super::Resolver;
use super::renamed::former_names;
use crate::diagnostic::Diagnostic;
use crate::document::{self, LoadBalancerKind, Scheme, Spanned};
use crate::scalar::{Duration, HealthTarget, ListenerProtocol, Peer, Protocol, Text, Traffic};
use crate::topology::{
    Known, Listener, LoadBalancer, NodeId, Pool, PoolId, SecurityGroup, SecurityRule, Subnet,
};

impl Resolver<'_> {
    pub(super) fn groups(&mut self, pools: &[Pool]) -> Vec<SecurityGroup> {
        let document = self.document;
        let mut groups = Vec::new();
        for (position, (name, spec)) in document.security_groups.iter().enumerate() {
            let members = (0..pools.len())
                .map(PoolId)
                .filter(|pool| pools[pool.0].groups.iter().any(|group| group.0 == position))
                .collect();
            let inbound = spec
                .inbound
                .iter()
                .map(|rule| {
                    self.rule(
                        rule.span,
                        &rule.port,
                        &rule.from,
                        rule.kind.as_ref(),
                        rule.purpose.as_ref(),
                        rule.optional,
                    )
                })
                .collect();
            let outbound = spec.outbound.as_ref().map(|rules| {
                rules
                    .iter()
                    .map(|rule| {
                        self.rule(rule.span, &rule.port, &rule.to, None, rule.purpose.as_ref(), false)
                    })
                    .collect()
            });
            groups.push(SecurityGroup {
                name: name.value.clone(),
                title: spec.title.as_ref().map(|title| title.value.clone()),
                id: spec.id.as_deref().cloned(),
                inbound,
                outbound,
                pools: members,
                span: name.span,
                renamed_from: former_names(name, &spec.renamed_from),
            });
        }
        groups
    }

    fn rule(
        &mut self,
        span: crate::diagnostic::Span,
        port: &Spanned<Traffic>,
        peers: &[Spanned<Peer>],
        kind: Option<&Spanned<Text>>,
        purpose: Option<&Spanned<Text>>,
        optional: bool,
    ) -> SecurityRule {
        if peers.is_empty() {
            self.error(
                Diagnostic::error("no-peer", "this rule names no peer", span)
                    .help("write a CIDR, `internet`, `self` or a group"),
            );
        }
        for peer in peers {
            match &peer.value {
                Peer::Group(name) => self.peer_named(&Spanned::new(name.clone(), peer.span)),
                // The user may mean one address or the whole network. A wrong guess would allow too much or too little.
                Peer::Network(net) => self.host_bits(*net, peer.span, false),
                Peer::Internet | Peer::Itself => {}
            }
        }
        SecurityRule {
            kind: Known::or(
                kind.map(|kind| kind.value.clone()),
                || console_type(port.value),
                "the rule type of this port in the AWS console",
            ),
            traffic: port.value,
            peers: peers.iter().map(|peer| peer.value.clone()).collect(),
            purpose: purpose.map(|purpose| purpose.value.clone()),
            optional,
            span,
        }
    }

    pub(super) fn load_balancers(&mut self, subnets: &[Subnet]) -> Vec<LoadBalancer> {
        let document = self.document;
        let mut all = Vec::new();
        for (name, spec) in &document.load_balancers {
            let own = spec
                .subnets
                .as_ref()
                .map(|names| names.iter().filter_map(|name| self.subnet(name)).collect());
            let mut targets = self.node_list(&spec.targets);
            let listeners = self.listeners(name, spec, &targets);
            self.balancer_keys(*kind(spec), spec);
            if *kind(spec) != LoadBalancerKind::Classic {
                let groups = listeners.iter().flat_map(|listener| &listener.target_groups);
                targets = groups.flat_map(|group| &group.targets).copied().collect();
                targets.sort_unstable();
                targets.dedup();
            }
            all.push(LoadBalancer {
                name: name.value.clone(),
                kind: kind(spec),
                haproxy: None,
                targets,
                listeners,
                subnets: super::vpc::balancer_subnets(own, subnets, spec),
                groups: spec.groups.as_ref().map_or_default(|names| self.group_list(names)),
                attached_groups: spec.groups.as_ref().map_or_default(|names| self.attached_groups(names)),
                scheme: Known::or(
                    spec.scheme.as_ref().map(|scheme| scheme.value),
                    || Scheme::InternetFacing,
                    "users connect from outside the network",
                ),
                health_check: Known::or(
                    spec.health_check.as_ref().map(|target| target.value.clone()),
                    || default_health(&spec.listeners),
                    "the first listener's target port, as AWS would choose",
                ),
                drain_timeout: Known::or(
                    spec.drain_timeout.as_deref().copied(),
                    || Duration { milliseconds: if kind(spec).is_v2() { 60_000 } else { 300_000 } },
                    "enough for ordinary requests; an update waits this long for each node",
                ),
                idle_timeout: Known::or(
                    spec.idle_timeout.as_ref().map(|time| time.value),
                    || Duration {
                        milliseconds: if *kind(spec) == LoadBalancerKind::Network { 350_000 } else { 60_000 },
                    },
                    "the AWS default",
                ),
                title: spec.title.as_ref().map(|title| title.value.clone()),
                span: name.span,
                renamed_from: former_names(name, &spec.renamed_from),
            });
        }
        all
    }

    fn listeners(
        &mut self,
        name: &Spanned<crate::scalar::Name>,
        balancer: &document::LoadBalancer,
        targets: &[NodeId],
    ) -> Vec<Listener> {
        let spec = &balancer.listeners;
        if spec.is_empty() && !self.has_lost("kubernetes") {
            self.error(
                Diagnostic::error(
                    "no-listener",
                    format!("load balancer `{}` has no listener", name.value),
                    name.span,
                )
                .help("write one under `listeners`: `{listen: 80/tcp, forward: 80/tcp}`"),
            );
        }
        let mut listeners: Vec<Listener> = Vec::new();
        for listener in spec {
            let needs = listener.listen.protocol.needs_certificate();
            // An invalid `certificate` value has already been dropped and reported.
            let is_issued = !listener.domain.is_empty();
            if needs != (listener.certificate.is_some() || listener.certificate_secret.is_some())
                && !(needs && (is_issued || self.lost.values))
            {
                let message = if needs {
                    "this listener terminates TLS but has no certificate"
                } else {
                    "this listener has a certificate but does not terminate TLS"
                };
                let help = if needs && *kind(balancer) == LoadBalancerKind::Haproxy {
                    "write `domain: shop.example.com` for a new one, `certificate-secret: NAME`, or `certificate: NAME` for `/etc/haproxy/certs/NAME.pem` on its nodes"
                } else if needs {
                    "write `certificate: NAME`, the Terraform variable that holds its ARN; or `domain: shop.example.com` for a new one"
                } else {
                    "remove `certificate`"
                };
                self.error(Diagnostic::error("listener-certificate", message, listener.span).help(help));
            }
            if let Some(twin) = listeners.iter().find(|other| other.listen.port == listener.listen.port) {
                let diagnostic = Diagnostic::error(
                    "duplicate-listener",
                    format!("two listeners on port {}", listener.listen.port),
                    listener.listen.span,
                )
                .also(twin.span, "the other listener")
                .why("only one listener can receive the connections to a port")
                .help(
                    if twin.listen.protocol.transports() == listener.listen.protocol.transports() {
                        "remove one listener, or change its port"
                    } else {
                        "for both protocols, write one listener with `PORT/tcp-udp`"
                    },
                );
                self.error(diagnostic);
            }
            self.listener_keys(*kind(balancer), listener, spec);
            listeners.push(self.listener(*kind(balancer), balancer, targets, listener));
        }
        listeners
    }
}

/// Returns the rule type that the AWS console shows for these ports.
fn console_type(traffic: Traffic) -> Text {
    let name = match traffic {
        Traffic::Any => "All traffic",
        Traffic::Icmp => "ICMP",
        Traffic::Protocol(_) => "Custom protocol",
        Traffic::Ports(ports) => match (ports.protocol, ports.range.first(), ports.range.len()) {
            (Protocol::Tcp, 22, 1) => "SSH",
            (Protocol::Tcp, 80, 1) => "HTTP",
            (Protocol::Tcp, 443, 1) => "HTTPS",
            (Protocol::Tcp, ..) => "TCP",
            _ => "UDP",
        },
    };
    name.parse().unwrap_or_default()
}

fn kind(spec: &document::LoadBalancer) -> Known<LoadBalancerKind> {
    Known::or(spec.kind.as_deref().copied(), || LoadBalancerKind::Classic, "the file names no kind")
}

pub(super) fn default_health(listeners: &[Spanned<document::Listener>]) -> HealthTarget {
    let port =
        listeners.iter().find_map(|listener| listener.stated_forward()).map_or(80, |forward| forward.port);
    HealthTarget { protocol: ListenerProtocol::Tcp, port, path: String::new() }
}
