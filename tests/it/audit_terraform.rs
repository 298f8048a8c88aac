//! `rancher-gen audit` for Terraform states: an applied rendering has no drift, and every manual change is reported.

use serde_json::json;

use crate::support::fixtures::audit_terraform::Audited;

#[test]
fn a_network_that_is_not_aws_has_no_state() {
    let text = "name: plain\nnetwork: {name: net, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}\n\
                nodes: {web: {first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1}}\nservices: {}\n";
    let state = json!({"values": {"root_module": {"resources": []}}});
    let ran = Audited::of(text).audit(&state, &[]);
    assert_eq!(ran.code, Some(2), "{}{}", ran.out, ran.err);
    assert!(ran.err.contains("not on AWS"), "{}", ran.err);
}
