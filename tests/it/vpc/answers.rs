//! Errors, findings and the answers of the commands.

use proptest::test_runner::TestRunner;
use rancher_topology::fix::Editor;
use rancher_topology::scalar::Bucket;
use rancher_topology::topology::SubnetId;
use rancher_topology::validate;

use super::{SINGLE, says};
use crate::support::examples::topology;
use crate::support::fixtures::vpc::{ANSIBLE, DATABASE, Edit, NO_BASTION, NO_NAT, SESSIONS, edited};

fn ids(text: &str) -> Vec<&'static str> {
    validate(text).findings.iter().map(|finding| finding.id).collect()
}

#[test]
fn working_networks_have_no_findings() {
    let typed =
        [("per-zone", "'Per-Zone'"), ("s3,", "S3,"), ("private: true", "private: \"True\""), ("\n", "\r\n")];
    for edits in [&[][..], &[SINGLE], &[ANSIBLE], &[NO_BASTION], &[ANSIBLE, NO_BASTION, SESSIONS], &typed] {
        assert_eq!(ids(&edited(edits)), [""; 0], "{edits:?}");
    }
}

#[test]
fn defaults_follow_the_kind_of_subnet() {
    let shop = topology(&edited(&[DATABASE, ("  nat: per-zone\n", "")]));
    let names = |ids: &[SubnetId]| ids.iter().map(|id| shop[*id].name.as_str()).collect::<Vec<_>>();
    assert_eq!(names(&shop.load_balancers[0].subnets), ["outer-a", "outer-b"]);
    assert_eq!(names(&shop.databases[0].subnets), ["inner-a", "inner-b"]);
    assert_eq!(shop.nat_gateways().len(), 2);
    assert!(*shop.pools[0].public_address && !*shop.pools[1].public_address);
    let internal = topology(&edited(&[("targets:", "scheme: internal, targets:")]));
    assert_eq!(names(&internal.load_balancers[0].subnets), ["inner-a", "inner-b"]);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn contradictions_are_errors() {
    let many: Vec<String> = (0..40).map(|number| format!("b{number:062}")).collect();
    let many = format!("[{}]", many.join(", "));
    let no_outer = ("    outer-b: {cidr: 10.20.2.0/24, zone: eu-central-1b}\n", "");
    for (edit, message) in [
        (("  provider: aws\n", ""), "`private` has an effect only on AWS"),
        (("count: 2", "count: 2\n    public-address: true"), "`public-address` needs a public subnet"),
        (("count: 2", "count: 2\n    bastion: true"), "another pool is the bastion"),
        (("bastion: true", "public-address: false"), "`elastic-ip` contradicts"),
        (("inner-b: 10.20.12.10", "outer-b: 10.20.2.10"), "and in the public subnet `outer-b`"),
        (no_outer, "no public subnet for the NAT gateway of `inner-b`"),
        (no_outer, "`front` has targets in eu-central-1b"),
        ((", private: true", ""), "`nat` needs a private"),
        (("targets:", "subnets: [inner-a, outer-b], targets:"), "the internet cannot reach `front`"),
        ((".amazonaws.com", ".example.com"), "has an image in ECR"),
        (
            ("\nservices:", "\nendpoints: {office: {addresses: 203.0.113.0/24, traffic-to: app}}\nservices:"),
            "cannot reach `app` in private subnets",
        ),
        (("ecr: true", "session-manager: false"), "always accept sessions"),
        (("assets", "'assets*'"), "not the name of a bucket"),
        (("assets", many.as_str()), "do not fit"),
    ] {
        assert_ne!(says(&[edit], "validate new", message).code, Some(0));
    }
}

#[test]
fn a_bucket_name_has_no_special_meaning_in_a_policy() {
    let check = |text: String| {
        let is_special = text.contains(['*', '?', '$', '/', ':', '"', 'é']);
        assert_eq!(text.parse::<Bucket>().ok().map(|name| name.to_string()), (!is_special).then_some(text));
        Ok(())
    };
    TestRunner::deterministic().run(&"a[a-z0-9*?$/:\"é-]{1,8}1", check).unwrap();
}

#[test]
fn each_finding_has_a_fix_that_leaves_none() {
    let office = [
        ANSIBLE,
        NO_BASTION,
        ("count: 2", "count: 2\n    groups: [door, app]"),
        (
            "  door:",
            "  app: {inbound: [{port: 8080/tcp, from: lb}]}\n  lb: {inbound: [{port: 80/tcp, from: internet}]}\n  door:",
        ),
        ("targets:", "groups: lb, targets:"),
    ];
    let cases: [(&[Edit<'_>], &str); 10] = [
        (&[NO_NAT], "aws-no-internet"),
        (&[ANSIBLE, NO_BASTION], "administrators-blocked"),
        (&office, "administrators-blocked"),
        (&[office[3], office[4], ("count: 2", "count: 2\n    groups: app")], "flow-not-admitted"),
        (&[("203.0.113.0/24", "10.20.0.0/16")], "administrators-blocked"),
        (&[("ecr: true, ", "")], "aws-access-incomplete"),
        (&[("    access:", "    # access:")], "aws-access-incomplete"),
        (&[(", containers: true", "")], "aws-access-incomplete"),
        (
            &[("internet:443", "[]"), ("count: 2", "count: 2\n    traffic-to: []")],
            "undeclared-node-connection",
        ),
        (&[("targets:", "subnets: outer-a, targets:")], "aws-target-zone"),
    ];
    for (edits, id) in cases {
        let text = edited(edits);
        assert_eq!(ids(&text), [id], "{edits:?}");
        let fix = validate(&text).findings.remove(0).fix.unwrap();
        assert_eq!(ids(&Editor::new(&text).unwrap().apply(&[&fix]).unwrap()), [""; 0], "{edits:?}");
    }
}

#[test]
fn nat_works_outbound_only() {
    let out = "reach new web-2 internet --port 443";
    assert_eq!(says(&[], out, "NAT gateway NAT address of eu-central-1b").code, Some(0));
    says(&[SINGLE], out, "NAT address of eu-central-1a");
    assert_eq!(says(&[NO_NAT], out, "write `nat: per-zone`").code, Some(1));
    let inbound = says(&[], "reach new internet web --port 22", "are in private subnets");
    assert!(inbound.code == Some(1) && !inbound.out.contains("to allow it"), "{}", inbound.out);
    says(&[], "reach new internet app --port 8080", "through front:80");
    assert!(!inbound.out.contains("public address of"), "{}", inbound.out);
    says(&[], "flows new", "gate web 22/tcp direct bastion");
    says(&[], "reach new gate web --port 22", "gate reaches web");
}

#[test]
fn a_single_gateway_fails_with_its_zone() {
    let zone = "simulate new --fail eu-central-1a";
    says(&[], zone, "1 component is lost LOST WHY SSH access through gate");
    says(&[SINGLE], "simulate new --fail eu-central-1b", "nothing is lost");
    let ran = says(&[SINGLE], zone, "internet access of web needs the NAT gateway in eu-central-1a");
    assert_eq!(ran.code, Some(1));
    let possible = ran.out.split_once("FLOW STILL POSSIBLE").unwrap().1;
    assert!(!possible.contains("443"), "{}", ran.out);
    says(&[SINGLE], "simulate new", "internet access of web");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn lost_addresses_routes_and_permissions_are_announced() {
    for (edit, phrase) in [
        (SINGLE, "this Elastic IP is deleted: nat-eu-central-1b"),
        (NO_NAT, "from the NAT gateway in eu-central-1a to none"),
        ((", elastic-ip: true", ""), "this Elastic IP is deleted: gate"),
        (("write-buckets: uploads, ", ""), "no longer allows reading uploads, writing uploads"),
        (("    access:", "    # access:"), "Write `access: {}`"),
        (("s3, ", ""), "this VPC endpoint is deleted: s3"),
        (("10.20.1.10", "10.20.1.11"), "-target='aws_eip_association.gate[\"gate\"]'"),
    ] {
        says(&[edit], "diff old new", phrase);
        says(&[edit], "plan old new", phrase);
    }
    says(&[SINGLE], "plan old new", "# STOP");
    says(&[(", private: true", ""), NO_NAT], "diff new old", "`private` changes from false to true");
}
