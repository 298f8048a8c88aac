//! An endpoint that stands for the internet opens ports beside the derived rules.

use rancher_topology::policy::{Member, RulePeer};
use rancher_topology::{Severity, tighten, validate};

use crate::edit::Edit as _;

fn text(endpoint: &str) -> String {
    format!(
        "\
name: lab
network: {{name: lan, cidr: 10.8.0.0/16, subnets: {{a: {{cidr: 10.8.1.0/24}}}}}}
endpoints:
  admins: {{addresses: 198.51.100.0/24, traffic-to: ['front:22', 'back:22']}}
  {endpoint}
nodes:
  front: {{first-address: 10.8.1.10, os: debian-13, engine: docker-29}}
  back: {{first-address: 10.8.1.30, os: debian-13, engine: docker-29}}
services:
  site: {{image: 'site:1.0.0', placement: back, publish: ['8443:443']}}
  store: {{image: 'redis:7.4.5', placement: back, publish: ['7001:6379'], volumes: 'store:/data'}}
  job: {{image: 'job:1.0.0', placement: front, listen: 9000, traffic-to: store}}
"
    )
}

fn ids(text: &str) -> Vec<&'static str> {
    let findings = validate(text).findings.into_iter();
    findings.filter(|one| one.severity <= Severity::Warning).map(|one| one.id).collect()
}

#[test]
fn a_public_port_keeps_the_derived_rules() {
    for (name, keys) in
        [("people", "addresses: internet, "), ("people", "addresses: 0.0.0.0/0, "), ("internet", "")]
    {
        let text = text(&format!("{name}: {{{keys}traffic-to: site}}"))
            + &format!(
                "assert: [internet can reach site, {name} can reach site, job can reach store, \
                 {name} cannot reach store, internet cannot reach back on 22]\n"
            );
        assert_eq!(ids(&text), [""; 0], "{text}");
        let report = validate(&text);
        let (topology, policy) = (report.topology.unwrap(), report.policy.unwrap());
        let group = policy.groups_of(Member::Pool(topology.pool_ids().last().unwrap()))[0];
        let public = policy[group].inbound.iter().filter_map(|rule| match rule.peer {
            RulePeer::Network(net) if net.prefix_len() == 0 => Some(format!("{} {net}", rule.traffic)),
            _ => None,
        });
        assert_eq!(public.collect::<Vec<_>>(), ["8443/tcp 0.0.0.0/0", "8443/tcp ::/0"]);
    }
}

#[test]
fn a_public_client_gets_the_findings_of_a_public_rule() {
    for (server, id) in [("store", "world-open"), ("'front:22'", "world-open"), ("job", "unheard-traffic")] {
        assert_eq!(
            ids(&text(&format!("people: {{addresses: internet, traffic-to: [site, {server}]}}"))),
            [id]
        );
    }
    let help = validate(&text("people: {addresses: anywhere}")).findings.remove(0).help.unwrap();
    assert!(help.contains("`internet`") && !help.contains("host"), "{help}");
}

#[test]
fn a_written_group_gets_the_rule_from_tighten() {
    let text = text("people: {addresses: internet, traffic-to: site}")
        .edited("10.8.1.30,", "10.8.1.30, groups: back,")
        + "security-groups: {back: {inbound: [{port: 22, from: admins}, {port: 7001, from: 10.8.1.10/32}]}}\n";
    assert_eq!(ids(&text), ["flow-not-admitted"]);
    let tight = tighten(&text).unwrap().text;
    assert!(tight.contains("from: internet"), "{tight}");
    assert_eq!(ids(&tight), [""; 0]);
}
