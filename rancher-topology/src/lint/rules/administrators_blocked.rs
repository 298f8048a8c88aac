//! Nodes that administrators cannot log in to.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use ipnet::IpNet;

use super::{is_forgotten, list, ssh_endpoint};
use crate::diagnostic::{Diagnostic, Edit, Severity, Span};
use crate::document::{Document, Provider, VpcEndpoint, WrittenKey};
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::policy::{
    Direction, EffectiveRule, GroupRef, Member, RulePeer, reaches_aws, reaches_systems_manager,
};
use crate::resolve::ssh_entry;
use crate::scalar::{PortNumber, Protocol, Traffic};
use crate::topology::PoolId;

pub(crate) const LINT: Lint = Lint {
    id: "administrators-blocked",
    severity: Severity::Warning,
    summary: "No rule lets administrators log in to a node.",
    reason: "The rendered firewall blocks every port that no rule allows. Without an SSH rule, every login times out \
        once the firewall is installed. Allow SSH from the administrators' network, or from a group of nodes that \
        they can log in to. For a pool without `groups`, declare that network under `endpoints` with \
        `traffic-to: \"POOL:22\"`: a group would replace the derived inbound rules. Nodes on AWS that reach Systems \
        Manager need no rule. A bastion needs a rule that allows SSH from outside. A rule for public addresses does \
        not make a private subnet reachable. If you use other access, such as a serial console, accept this finding \
        with `allow` and give that as the reason.",
    source: "RFC 4253, section 4.1: SSH uses port 22; AWS, Amazon VPC User Guide, \"Control traffic to your AWS \
        resources using security groups\": traffic that no rule allows is dropped.",
    bad: "\
security-groups:
  nodes:
    inbound:
      - {port: 80/tcp, from: internet, purpose: website}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
",
    good: "\
security-groups:
  nodes:
    inbound:
      - {port: 80/tcp, from: internet, purpose: website}
      - {port: 22/tcp, from: 203.0.113.0/24, purpose: administrators}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Stands for the addresses of the administrators, which only the user knows. RFC 5737 reserves it for documentation.
const PLACEHOLDER: &str = "203.0.113.0/24";

fn check(cx: &Context<'_>, findings: &mut Findings) {
    // All other pools are behind the bastion, and `flow-not-admitted` reports the rules that they lack.
    if let Some(bastion) = cx.topology.bastion() {
        if !has_entrance(cx, bastion, &addresses(cx)) {
            findings.push(finding(cx, stated_groups(cx, bastion), &[bastion]));
        }
        return;
    }
    let open = open(cx);
    // Pools in the same groups lack the same rule, and pools without groups the same endpoint.
    let mut closed: BTreeMap<(&[GroupRef], Option<usize>), Vec<PoolId>> = BTreeMap::new();
    for pool in cx.topology.pool_ids().filter(|pool| !open.contains(pool)) {
        if cx.topology.is_private(pool) {
            findings.push(private_finding(cx, pool));
            continue;
        }
        let groups = stated_groups(cx, pool);
        closed.entry((groups, cx.allowed(&LINT, name(cx, pool)))).or_default().push(pool);
    }
    findings.found.extend(closed.iter().map(|((groups, _), pools)| finding(cx, groups, pools)));
}

/// Checks a file that has errors. It reports only the certain case: the file says nothing about any rule.
pub(crate) fn check_unresolved(document: &Document, findings: &mut Findings) {
    let is_about_rules = |key: &WrittenKey| match &key.path[..] {
        [section] => !SECTIONS_WITHOUT_RULES.contains(&&**section),
        _ => ["nodes * groups", "nodes * bastion", "nodes * traffic-to", "network provider"]
            .iter()
            .any(|path| key.is(path)),
    };
    let Some((first, _)) =
        document.nodes.first().filter(|_| !document.written_keys.iter().any(is_about_rules))
    else {
        return;
    };
    let logins = document.nodes.iter().map(|(name, pool)| ssh_entry(document, name, pool));
    let (text, edit) = ssh_endpoint::endpoint_for(document, PLACEHOLDER, logins);
    let names: Vec<String> = document.nodes.keys().map(|name| format!("`{}`", name.value)).collect();
    findings.push(locked_out(&names, first.span).help(declare(&text)).suggest(vec![edit]));
}

/// Any other key at the top of a file has rules, or can be a wrong name for a section that has some.
const SECTIONS_WITHOUT_RULES: [&str; 12] = [
    "name",
    "title",
    "network",
    "nodes",
    "services",
    "bridges",
    "acme",
    "backups",
    "alerts",
    "registries",
    "logging",
    "allow",
];

fn locked_out(pools: &[String], place: Span) -> Diagnostic {
    LINT.finding(format!("no rule lets administrators log in to {}", list(pools)), place)
        .why("after the firewall is loaded, new SSH connections are dropped")
}

fn declare(endpoint: &str) -> String {
    format!(
        "declare your administrators, which keeps the derived rules, with their addresses in place of {PLACEHOLDER}: {endpoint}"
    )
}

fn stated_groups<'c>(cx: &'c Context<'_>, pool: PoolId) -> &'c [GroupRef] {
    if cx.topology[pool].groups.is_empty() { &[] } else { cx.policy.groups_of(Member::Pool(pool)) }
}

fn name(cx: &Context<'_>, pool: PoolId) -> Span {
    cx.document.nodes.get_index(pool.position()).map_or(cx.topology[pool].span, |(name, _)| name.span)
}

/// The pools that administrators can log in to, from outside the cluster or from another node.
fn open(cx: &Context<'_>) -> BTreeSet<PoolId> {
    let topology = cx.topology;
    let nodes = addresses(cx);
    // `behind` has the groups that each pool can log in to.
    let mut behind: BTreeMap<PoolId, Vec<GroupRef>> = BTreeMap::new();
    for group in cx.policy.group_refs() {
        for rule in cx.policy[group].inbound.iter().filter(|rule| {
            cx.policy[group]
                .members
                .iter()
                .any(|own| matches!(own, Member::Pool(pool) if is_ssh(cx, *pool, rule)))
        }) {
            let pools = match rule.peer {
                RulePeer::Network(IpNet::V4(net)) => {
                    nodes.range(net.network()..=net.broadcast()).map(|(_, pool)| *pool).collect()
                }
                peer => clients(cx, peer, &nodes).unwrap_or_default(),
            };
            for pool in pools {
                behind.entry(pool).or_default().push(group);
            }
        }
    }
    let mut open: BTreeSet<PoolId> = topology
        .pool_ids()
        .filter(|pool| {
            has_entrance(cx, *pool, &nodes) || reaches_systems_manager(topology, &cx.policy, *pool)
        })
        .collect();
    let mut next: Vec<GroupRef> = open.iter().filter_map(|pool| behind.remove(pool)).flatten().collect();
    let mut done = BTreeSet::new();
    while let Some(group) = next.pop() {
        if !done.insert(group) {
            continue;
        }
        for member in &cx.policy[group].members {
            if let Member::Pool(pool) = member
                && open.insert(*pool)
            {
                next.extend(behind.remove(pool).into_iter().flatten());
            }
        }
    }
    open
}

fn addresses(cx: &Context<'_>) -> BTreeMap<Ipv4Addr, PoolId> {
    cx.topology.nodes.iter().map(|node| (node.address, node.pool)).collect()
}

/// Returns whether a rule lets administrators log in to a pool without passing another node.
fn has_entrance(cx: &Context<'_>, pool: PoolId, nodes: &BTreeMap<Ipv4Addr, PoolId>) -> bool {
    let is_inside = |net| cx.topology.network.contains(net);
    let has_route = |peer| match peer {
        // A private range outside the network is a VPN or a peered network.
        RulePeer::Network(IpNet::V4(net)) if cx.topology.is_private(pool) => {
            net.addr().is_private() && !is_inside(net)
        }
        RulePeer::Network(IpNet::V4(net)) => !(is_public_bastion(cx, pool) && is_inside(net)),
        RulePeer::Network(IpNet::V6(_)) => !cx.topology.is_private(pool),
        RulePeer::Group(_) => true,
    };
    let mut rules =
        cx.policy.groups_of(Member::Pool(pool)).iter().flat_map(|group| &cx.policy[*group].inbound);
    rules
        .any(|rule| is_ssh(cx, pool, rule) && has_route(rule.peer) && clients(cx, rule.peer, nodes).is_none())
}

fn is_public_bastion(cx: &Context<'_>, pool: PoolId) -> bool {
    cx.topology[pool].bastion.is_some() && *cx.topology.network.provider == Provider::Aws
}

fn private_finding(cx: &Context<'_>, pool: PoolId) -> Diagnostic {
    let own = cx.topology[pool].name.as_str();
    let finding = LINT
        .finding(format!("administrators cannot log in to `{own}`"), name(cx, pool))
        .why("the internet cannot reach a private subnet, whatever the rules allow");
    let bastion = "or add a pool with `bastion: true` in a public subnet";
    if reaches_aws(cx.topology, &cx.policy, pool, VpcEndpoint::SystemsManager) {
        return finding
            .help(format!("write `session-manager: true` under `access` of the pool, {bastion}"))
            .suggest(vec![Edit::set(None, ["nodes", own, "access", "session-manager"], "true")]);
    }
    finding.help(format!(
        "for Session Manager, allow outbound HTTPS through `nat` or `vpc-endpoints`; {bastion}"
    ))
}

/// Returns whether a rule allows the port of a pool's sshd, or mentions SSH in its purpose.
fn is_ssh(cx: &Context<'_>, pool: PoolId, rule: &EffectiveRule) -> bool {
    let mentions_ssh = rule.purpose.as_ref().is_some_and(|text| text.as_str().to_lowercase().contains("ssh"));
    rule.traffic.admits(Protocol::Tcp, cx.topology[pool].ssh().range)
        || mentions_ssh && !matches!(rule.traffic, Traffic::Icmp | Traffic::Protocol(_))
}

/// Returns the pools that a peer covers. `None` if administrators can use the rule directly, from outside the cluster
/// or through a load balancer that forwards SSH.
fn clients(cx: &Context<'_>, peer: RulePeer, nodes: &BTreeMap<Ipv4Addr, PoolId>) -> Option<BTreeSet<PoolId>> {
    match peer {
        RulePeer::Network(IpNet::V6(_)) => None,
        RulePeer::Network(IpNet::V4(net)) => {
            let size = 1_usize.checked_shl(u32::from(net.max_prefix_len() - net.prefix_len()))?;
            // A range with more addresses than there are nodes must include other hosts.
            let known = (size <= nodes.len()).then(|| nodes.range(net.network()..=net.broadcast()))?;
            (known.clone().count() == size).then(|| known.map(|(_, pool)| *pool).collect())
        }
        RulePeer::Group(group) => {
            let pool = |member: &Member| match member {
                Member::Pool(pool) => Some(Some(*pool)),
                Member::LoadBalancer(id) => {
                    let listeners = &cx.topology[*id].listeners;
                    (!listeners.iter().any(|listener| listener.forward.port == PortNumber::SSH.get()))
                        .then_some(None)
                }
                Member::Database(_) => Some(None),
            };
            let pools: Option<Vec<_>> = cx.policy[group].members.iter().map(pool).collect();
            Some(pools?.into_iter().flatten().collect())
        }
    }
}

fn finding(cx: &Context<'_>, groups: &[GroupRef], pools: &[PoolId]) -> Diagnostic {
    let topology = cx.topology;
    let names: Vec<String> = pools.iter().map(|pool| format!("`{}`", topology[*pool].name)).collect();
    let finding = locked_out(&names, name(cx, pools[0]));
    let Some(group) = groups.iter().min_by_key(|group| cx.policy[**group].members.len()) else {
        let (text, edit) = ssh_endpoint::endpoint(cx, PLACEHOLDER, pools);
        let other = cx
            .flows
            .to(FlowEndpoint::Pool(pools[0]))
            .find(|flow| flow.external(topology).is_some() && flow.ports.protocol == Protocol::Tcp);
        let other = other.map(|flow| {
            format!(
                "if sshd listens on {0}, write `ssh-port: {0}` in the pool. Otherwise ",
                flow.ports.range.first()
            )
        });
        let other = other.unwrap_or_default();
        let finding = finding.help(other + &declare(&text));
        // `group-without-members` can put these pools into a group, which would block the endpoint.
        let may_get_group = cx.policy.group_refs().any(|group| is_forgotten(cx, group));
        return if may_get_group { finding } else { finding.suggest(vec![edit]) };
    };
    let own = format!(
        "{{port: {}/tcp, from: {PLACEHOLDER}, purpose: administrators}}",
        *topology[pools[0]].ssh_port
    );
    let group_name = cx.policy[*group].name.as_str();
    let span = cx.document.security_groups.get_index(group.position()).map(|(name, _)| name.span);
    span.into_iter()
        .fold(finding, |finding, span| finding.also(span, "its group"))
        .help(format!(
            "add to `inbound` of `{group_name}`, with the addresses of your administrators in place of \
             {PLACEHOLDER}: `- {own}`"
        ))
        .suggest(vec![edit::add_rules(group_name, Direction::Inbound, [own])])
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::diagnostic::{Diagnostic, Severity};
    use crate::fix::Editor;

    /// A bastion and a pool behind it.
    fn text(edge: &str, web: &str) -> String {
        format!(
            "\
name: example
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}, b: {{cidr: 10.0.2.0/24}}}}}}
nodes:
  edge: {{first-address: {{a: 10.0.1.50}}, os: debian-13, engine: docker-29, groups: edge}}
  web: {{count: 2, first-address: {{a: 10.0.1.10, b: 10.0.2.10}}, os: debian-13, engine: docker-29, groups: web}}
security-groups:
  edge: {{inbound: [{edge}]}}
  web: {{inbound: [{web}]}}
"
        )
    }

    fn found(text: &str) -> Vec<Diagnostic> {
        let report = crate::validate(text);
        assert!(report.topology.is_some(), "{report:#?}");
        report.findings.into_iter().filter(|finding| finding.id == LINT.id).collect()
    }

    fn blocked(edge: &str, web: &str) -> Vec<String> {
        let names = |one: Diagnostic| one.message.rsplit(" to ").next().unwrap_or_default().to_owned();
        found(&text(edge, web)).into_iter().map(names).collect()
    }

    #[test]
    fn nodes_are_reached_from_outside_or_through_a_reachable_node() {
        let office = "{port: 22/tcp, from: 203.0.113.0/24}";
        assert_eq!(blocked("", ""), ["`edge`", "`web`"]);
        assert_eq!(blocked(office, ""), ["`web`"]);
        assert_eq!(blocked(office, "{port: 22/tcp, from: edge}"), [""; 0]);
        assert_eq!(blocked(office, "{port: 22/tcp, from: 10.0.1.50/32}"), [""; 0]);
        assert_eq!(blocked("", "{port: 22/tcp, from: [edge, self]}"), ["`edge`", "`web`"]);
        assert_eq!(blocked("{port: 22/tcp, from: web}", "{port: 20-30/tcp, from: 10.0.0.0/16}"), [""; 0]);
        assert_eq!(
            blocked("{port: any, from: 10.0.9.0/24}", "{port: 2222/tcp, from: edge, purpose: SSH}"),
            [""; 0]
        );
        assert_eq!(
            blocked("{port: 22/udp, from: internet}", "{port: icmp, from: internet}"),
            ["`edge`", "`web`"]
        );
    }

    #[test]
    fn systems_manager_replaces_ssh_for_nodes_that_reach_it() {
        let aws = text("", "")
            .replace("name: lab,", "name: lab, provider: aws,")
            .replace(".0/24}", ".0/24, zone: eu-west-1a}");
        assert_eq!(found(&aws).len(), 0);
        assert_eq!(found(&format!("{aws}deploy: ssh\n")).len(), 2);
        for isolated in ["public-address: false", "traffic-to: []"] {
            let text = aws.replace("groups: web", &format!("groups: web, {isolated}"));
            assert_eq!(found(&text).len(), 1, "{isolated}");
            let behind = text.replace("web: {inbound: []", "web: {inbound: [{port: 22/tcp, from: edge}]");
            assert_eq!(found(&behind).len(), 0, "{isolated}");
        }
    }

    #[test]
    fn a_chain_of_nodes_is_reached_hop_by_hop() {
        let row = |first: &str| {
            let peer = |n: usize| if n == 40 { first.to_owned() } else { format!("10.0.1.{}/32", 11 + n) };
            let nodes = (1..=40).map(|n| {
                format!("  n{n}: {{first-address: {{a: 10.0.1.{}}}, os: debian-13, engine: docker-29, groups: g{n}}}\n", 10 + n)
            });
            let groups =
                (1..=40).map(|n| format!("  g{n}: {{inbound: [{{port: 22/tcp, from: {}}}]}}\n", peer(n)));
            found(&format!(
                "name: row\nnetwork: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}\n\
                 nodes:\n{}security-groups:\n{}",
                nodes.collect::<String>(),
                groups.collect::<String>()
            ))
            .len()
        };
        assert_eq!(row("203.0.113.0/24"), 0);
        // A ring has no entry point.
        assert_eq!(row("10.0.1.11/32"), 40);
    }

    #[test]
    fn nodes_in_no_group_keep_the_rules_of_their_flows() {
        let text = "\
name: example
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}, b: {cidr: 10.0.2.0/24}}}
nodes:
  web: {count: 2, first-address: {a: 10.0.1.10, b: 10.0.2.10}, os: debian-13, engine: docker-29}
  store: {first-address: {a: 10.0.1.50}, os: debian-13, engine: docker-29, groups: nodes}
services:
  shop: {image: 'shop:1.4.2', placement: web, publish: ['8080:80'], traffic-to: [shop, cache]}
  cache: {image: 'cache:7.2.4', placement: store, publish: ['7000:7000'], traffic-to: shop}
security-groups:
  nodes: {inbound: [{port: 22/tcp, from: 10.0.0.0/16}, {port: 7000/tcp, from: 10.0.0.0/16}]}
";
        let found = found(text);
        let [one] = found.as_slice() else { panic!("{found:#?}") };
        let fixed = Editor::new(text).unwrap().apply(&[one.fix.as_ref().unwrap()]).unwrap();
        let report = crate::validate(&fixed);
        assert!(
            report.findings.iter().all(|one| one.severity == Severity::Note),
            "{fixed}{:#?}",
            report.findings
        );
    }
}
