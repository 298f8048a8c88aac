//! Reports that the server's API port is open to the internet.

use super::Cluster;
use crate::diagnostic::{Edit, Severity};
use crate::lint::rules::Written;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::{Direction, Services, StatedRule, yaml};
use crate::scalar::{PortNumber, Traffic};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-api-open",
    severity: Severity::Error,
    summary: "Port 18080 of the nodes is open to the internet.",
    reason: "Port 18080 bypasses the load balancer and serves the whole API over plain HTTP. Passwords and keys cross \
        the internet unencrypted. Until access control is set up, the first visitor becomes administrator. The port \
        is intended for the node's own agents and for debugging a broken stack.",
    source: "Rancher's documentation of v1.1, \"Installing Rancher Server (multi nodes)\": 18080 is optional; \
             rancher/rancher#4738.",
    bad: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
        "  parent: {image: \"rancher/server:v1.1.4\", placement: node, publish: [18080:8080]}\n",
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 80-81/tcp, from: balancer}\n",
        "      - {port: 444/tcp, from: balancer}\n",
        "      - {port: 18080/tcp, from: 0.0.0.0/0}\n",
        "  database:\n",
        "    inbound: [{port: 3306/tcp, from: nodes}]\n",
    ),
    good: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
        "  parent: {image: \"rancher/server:v1.1.4\", placement: node, publish: [18080:8080]}\n",
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 80-81/tcp, from: balancer}\n",
        "      - {port: 444/tcp, from: balancer}\n",
        "      - {port: 18080/tcp, from: 203.0.113.0/24}\n",
        "  database:\n",
        "    inbound: [{port: 3306/tcp, from: nodes}]\n",
    ),
    instead_of: &["world-open", "rule-wider-than-flows"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The host port of the server's API.
const PORT: u16 = 18_080;

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx).filter(|cluster| cluster.answers(PORT)) else { return };
    let api = Services::from(PortNumber::saturating(PORT).tcp());
    let pools = cluster.pools();
    for exposure in cx.admission.exposed() {
        let ours = exposure
            .members
            .iter()
            .any(|member| matches!(member, crate::policy::Member::Pool(id) if pools.contains(id)));
        if !ours || !api.is_subset(&exposure.services) {
            continue;
        }
        let rules = exposure.rules.iter().map(|id| &cx.admission[*id]);
        let mut inbound = rules.filter(|rule| rule.direction == Direction::Inbound);
        let Some((rule, written)) = inbound.find_map(|rule| Some((rule, Written::of(cx, rule)?))) else {
            continue;
        };
        let help = if rule.traffic == Traffic::Ports(PortNumber::saturating(PORT).tcp()) {
            "remove the rule, or restrict it to your administrators' network"
        } else {
            "take 18080 out of the rule's ports, or restrict the rule to your administrators' network"
        };
        let finding = LINT
            .finding("the internet may reach the server's API on 18080", written.span)
            .why("the port serves the whole API over plain HTTP and bypasses the load balancer")
            .help(help);
        findings.push(match closed(rule, &written, &api) {
            Some(edits) => finding.suggest(edits),
            None => finding,
        });
    }
}

/// Returns the edits that block `api` for one peer of a rule, and keep its other ports and peers. `any` cannot be split.
fn closed(rule: &StatedRule, written: &Written<'_>, api: &Services) -> Option<Vec<Edit>> {
    let Traffic::Ports(ports) = rule.traffic else { return None };
    let peer = [written.peers.get(rule.place.peer)?.value.to_string()];
    let rest = Services::from(ports).difference(api).ranges();
    let (first, added) = match rest.split_first() {
        Some((kept, added)) if written.peers.len() == 1 => {
            (Edit::replace(written.port, kept.to_string()), added)
        }
        _ => (Edit::Remove { span: written.place(rule) }, &rest[..]),
    };
    let mut edits = vec![first];
    if !added.is_empty() {
        let items = added.iter().map(|ports| yaml::rule(*ports, Direction::Inbound, &peer)).collect();
        edits.push(Edit::Insert { after: written.span, items });
    }
    Some(edits)
}
