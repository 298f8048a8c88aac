//! Nine network defects that a scanner of rendered files misses. Each must be reported once, at its line.
use rancher_topology::validate;

/// Each line with a defect ends with the id of the expected lint.
const DEFECTS: &str = "\
name: nine
network:
  name: lab
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.2.128/25, zone: c}       # subnet-overlap
    d: {cidr: 10.1.4.0/24, zone: a}         # subnet-outside-network
overlays:
  managed: {cidr: 10.0.64.0/18}             # overlay-collision
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10}
    os: debian-13
    engine: docker-29
    groups: nodes
  runner:
    first-address: {a: 10.0.1.11}           # duplicate-address
    os: debian-13
    engine: docker-29
    groups: nodes
  builder:
    first-address: {a: 10.0.3.10}           # address-outside-subnet
    os: debian-13
    engine: docker-29
    groups: nodes
security-groups:
  nodes:
    inbound:
      - {port: 2181/tcp, from: 0.0.0.0/0, purpose: coordination}     # world-open
      - {port: 6379/tcp, from: internet, purpose: store}             # world-open
      - {port: 3888-2888/tcp, from: self, purpose: quorum}           # wrong-value
      - {port: 7000/tcp, from: 10.0.1.7/24, purpose: cache}          # host-bits
services:
  cache: {image: cache:7.2.4, placement: node, publish: [7000:7000]}
  api: {image: api:1.4.2, placement: node, traffic-to: cache}
";

#[test]
fn exactly_the_marked_defects_are_reported() {
    let expected: Vec<(usize, &str)> = DEFECTS
        .lines()
        .zip(1..)
        .filter_map(|(line, number)| line.split_once("# ").map(|(_, id)| (number, id)))
        .collect();
    let report = validate(DEFECTS);
    let reported: Vec<(usize, &str)> = report
        .findings
        .iter()
        .map(|finding| {
            let start = finding.labels.first().unwrap().span.start;
            (DEFECTS[..start].matches('\n').count() + 1, finding.id)
        })
        .collect();
    assert_eq!(reported, expected, "{:#?}", report.findings);
    assert!(report.topology.is_none());
}
