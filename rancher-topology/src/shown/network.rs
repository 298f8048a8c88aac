//! The network, the endpoints and the security groups.

use crate::Topology;
use crate::flow::FlowGraph;
use crate::policy::{EffectiveRule, Member, RulePeer, SecurityPolicy};
use crate::topology::{External, Origin, Wireguard};

use super::Shown;
use super::values::{Fields, count, from, known, number, text, traffic, word};

pub(super) fn network(topology: &Topology) -> Shown {
    let network = &topology.network;
    let mut own = Fields::default();
    own.add("name", text(&network.name));
    own.list("renamed-from", network.renamed_from.iter().map(text));
    own.truth("terraform-module", network.terraform_module);
    own.truth("unique-names", network.unique_names);
    own.add("provider", known(&network.provider, word));
    own.maybe("id", network.id.as_ref().map(text));
    if network.is_derived() {
        let all = Shown::List(network.ranges.iter().map(text).collect());
        own.add(
            "addresses",
            from(Origin::Assumed("the file states no range, so only the nodes belong to it"), all),
        );
    } else {
        own.add("cidr", text(&network.cidr));
    }
    own.maybe("nat", topology.subnets.iter().any(|subnet| subnet.private).then(|| known(&network.nat, word)));
    own.list("vpc-endpoints", network.vpc_endpoints.iter().map(word));
    own.list("logs", network.logs.iter().map(word));
    if !network.logs.is_empty() {
        own.add("log-days", known(&network.log_days, number));
    }
    own.maybe("kms-key", network.kms_key.as_ref().map(text));
    own.maybe("stated-subnets", network.stated_subnets.map(count));
    if topology.uses_service_network() {
        own.add("service-network", known(&network.service_network, text));
    }
    own.named(
        "subnets",
        topology.stated_subnets().iter().map(|subnet| {
            let mut own = Fields::default();
            own.maybe("id", subnet.id.as_ref().map(text));
            own.add("cidr", text(&subnet.cidr));
            own.maybe("zone", subnet.zone.as_ref().map(text));
            own.truth("private", subnet.private);
            own.maybe("nat-gateway-in", subnet.nat.map(|id| text(&topology[id].name)));
            own.maybe("title", subnet.title.as_ref().map(text));
            own.list("renamed-from", subnet.renamed_from.iter().map(text));
            let shown = own.done();
            let shown = match &subnet.assumed {
                Some(why) => Shown::Assumed(Box::new(shown), why.to_string()),
                None => shown,
            };
            (subnet.name.to_string(), shown)
        }),
    );
    own.done()
}

pub(super) fn external(topology: &Topology, external: &External) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", external.title.as_ref().map(text));
    own.maybe("host", external.host.as_ref().map(text));
    let origin = if external.is_anywhere() && !external.is_internet() {
        Origin::Assumed("a rule cannot match a DNS name")
    } else {
        Origin::Stated
    };
    own.add("addresses", from(origin, Shown::List(external.networks().iter().map(text).collect())));
    own.list("ports", external.ports.iter().map(text));
    own.list("traffic-to", external.traffic_to.iter().map(|to| traffic(topology, to)));
    own.done()
}

pub(super) fn groups(topology: &Topology) -> impl Iterator<Item = (String, Shown)> + use<> {
    let policy = SecurityPolicy::of(topology, &FlowGraph::of(topology));
    let groups: Vec<_> = policy
        .groups
        .iter()
        .map(|group| {
            let mut own = Fields::default();
            own.maybe("title", group.title.as_ref().map(text));
            let stated = topology.groups.iter().filter(|stated| stated.name == group.name);
            own.maybe("id", stated.clone().find_map(|stated| stated.id.as_ref()).map(text));
            own.list("renamed-from", stated.flat_map(|stated| &stated.renamed_from).map(text));
            own.list("members", group.members.iter().map(|member| text(&member_name(topology, *member))));
            let rules = |key: &str, rules: &[EffectiveRule]| {
                Shown::List(rules.iter().map(|rule| self::rule(&policy, key, rule)).collect())
            };
            own.add("inbound", rules("from", &group.inbound));
            own.add("outbound", rules("to", &group.outbound));
            (group.name.to_string(), from(group.origin, own.done()))
        })
        .collect();
    groups.into_iter()
}

fn member_name(topology: &Topology, member: Member) -> String {
    match member {
        Member::Pool(id) => topology[id].name.to_string(),
        Member::LoadBalancer(id) => topology[id].name.to_string(),
        Member::Database(id) => topology[id].name.to_string(),
    }
}

fn rule(policy: &SecurityPolicy, peer_key: &str, rule: &EffectiveRule) -> Shown {
    let mut own = Fields::default();
    own.add("port", text(&rule.traffic));
    own.add(
        peer_key,
        match rule.peer {
            RulePeer::Network(net) => text(&net),
            RulePeer::Group(group) => text(&policy[group].name),
        },
    );
    own.maybe("purpose", rule.purpose.as_ref().map(text));
    own.truth("optional", rule.optional);
    from(rule.origin, own.done())
}

pub(super) fn wireguard(mesh: &Wireguard) -> Shown {
    let mut fields = Fields::default();
    fields.add("kind", text(&"wireguard"));
    fields.add("cidr", known(&mesh.cidr, text));
    fields.add("port", known(&mesh.port, |port| Shown::Number((*port).into())));
    fields.add("interface", text(&Wireguard::INTERFACE));
    fields.add("unit", text(&Wireguard::UNIT));
    fields.done()
}
