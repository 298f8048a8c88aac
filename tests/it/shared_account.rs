//! Several topologies and environments in one AWS account: their names, and the policy for Terraform.

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use rancher_topology::load_in;
use serde_json::Value;

use crate::support::edit::Edit as _;
use crate::support::examples::file;

/// A topology with every kind of resource.
const SHOP: &str = "name: shop
network:
  name: test
  provider: aws
  unique-names: true
  cidr: 10.0.0.0/16
  subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}, b: {cidr: 10.0.2.0/24, zone: eu-west-1b}}
nodes:
  web: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, elastic-ip: true, data-disk: {size: 9, mount: /srv}}
load-balancers:
  front: {kind: application, targets: web, listeners: [{listen: 443/https, forward: 80/http, domain: example.com}]}
databases: {orders: {engine: postgres-17}, cache: {engine: redis-7.1, password: {secret: AUTH}}}
services: {site: {image: 'a:1', placement: web, traffic-to: cache, environment: {AUTH: {secret: AUTH}}}}
environments: {production: {}, staging: {}, internal: {}}
";

fn rendered(text: &str, environment: &str, name: &str) -> String {
    let selection = Selection { only: vec!["terraform"], node: None };
    let tree =
        render(&load_in(text, Some(environment)).unwrap(), &Templates::embedded(), &selection).unwrap().tree;
    file(&tree, &format!("terraform/{name}")).to_owned()
}

fn policy_of_staging(text: &str) -> Value {
    serde_json::from_str(&rendered(text, "staging", "terraform-policy.json")).unwrap()
}

fn is_like(pattern: &[u8], text: &[u8]) -> bool {
    match (pattern, text) {
        ([b'*', rest @ ..], _) => (0..=text.len()).any(|at| is_like(rest, &text[at..])),
        ([sign, rest @ ..], [own, others @ ..]) => [*own, b'?'].contains(sign) && is_like(rest, others),
        _ => pattern.is_empty() && text.is_empty(),
    }
}

fn has(patterns: &Value, text: &str) -> bool {
    match patterns {
        Value::Array(all) => all.iter().any(|own| has(own, text)),
        one => is_like(one.as_str().unwrap().as_bytes(), text.as_bytes()),
    }
}

/// Evaluates a policy for `SERVICE:ACTION RESOURCE...`. The context has the ends of condition keys, with their values.
fn allows(policy: &Value, call: &str, context: &[(&str, &str)]) -> bool {
    let (action, resources) = call.split_once(' ').unwrap();
    let start = match action.split_once(':').unwrap().0 {
        "s3" => "s3::".to_owned(),
        "iam" => "iam::1".to_owned(),
        service => format!("{service}:eu-west-1:1"),
    };
    let holds = |(operator, keys): (&String, &Value)| {
        keys.as_object().unwrap().iter().all(|(key, wanted)| {
            match context.iter().find(|(end, _)| key.ends_with(end)) {
                found if operator == "Null" => has(wanted, &found.is_none().to_string()),
                Some((_, value)) => has(wanted, value),
                None => operator.ends_with("IfExists") || operator.starts_with("ForAllValues"),
            }
        })
    };
    resources.split(' ').all(|resource| {
        policy["Statement"].as_array().unwrap().iter().any(|own| {
            has(&own["Action"], action)
                && has(&own["Resource"], &format!("arn:aws:{start}:{resource}"))
                && own["Condition"].as_object().into_iter().flatten().all(holds)
        })
    })
}

const STAGING: &[(&str, &str)] = &[("Topology", "shop"), ("Environment", "staging")];
const PRODUCTION: &[(&str, &str)] = &[("Topology", "shop"), ("Environment", "production")];
const OTHER_TEAM: &[(&str, &str)] = &[("Topology", "mail"), ("Environment", "staging")];

#[test]
fn staging_changes_and_tags_only_its_own_resources() {
    let policy = policy_of_staging(SHOP);
    assert!(policy.to_string().len() <= 6_144, "{}", policy.to_string().len());
    let answers = |call| [STAGING, PRODUCTION, OTHER_TEAM, &[]].map(|tags| allows(&policy, call, tags));
    for call in [
        "ec2:CreateTags instance/i",
        "ec2:CreateTags volume/v",
        "ec2:DeleteTags volume/v",
        "ec2:ModifyInstanceAttribute instance/i",
        "ec2:TerminateInstances instance/i",
        "ec2:DetachVolume volume/v",
        "ec2:CreateSnapshot volume/v snapshot/s",
        "ec2:AuthorizeSecurityGroupIngress security-group/g security-group-rule/r",
        "ec2:RevokeSecurityGroupEgress security-group/g",
        "ec2:ReplaceRoute route-table/t",
        "ec2:CreateSubnet vpc/v subnet/s",
        "ec2:DeleteNatGateway natgateway/n",
        "ec2:AssociateAddress elastic-ip/e network-interface/n",
        "elasticloadbalancing:AddTags loadbalancer/app/a",
        "elasticloadbalancing:CreateListener loadbalancer/app/a",
        "elasticloadbalancing:DeleteLoadBalancer loadbalancer/a",
        "rds:AddTagsToResource db:orders",
        "rds:ModifyDBInstance db:orders og:default:a",
        "rds:DeleteDBInstance db:orders",
        "elasticache:AddTagsToResource replicationgroup:cache",
        "elasticache:DeleteReplicationGroup replicationgroup:cache snapshot:s",
        "rds:AddTagsToResource pg:orders-archive",
        "elasticache:AddTagsToResource snapshot:shop-staging-cache-two-final",
        "elasticache:IncreaseReplicaCount replicationgroup:cache",
        "elasticache:ModifyUser user:u",
        "acm:DeleteCertificate certificate/c",
        "dlm:UpdateLifecyclePolicy policy/p",
    ] {
        assert_eq!(answers(call), [true, false, false, false], "{call}");
    }
    for call in [
        "rds:AddTagsToResource db:shop-staging-orders subgrp:shop-staging-orders-subnets",
        "rds:AddTagsToResource pg:orders-20260101000000000000000001 snapshot:shop-staging-orders-final",
        "ec2:DisassociateAddress */*",
        "elasticache:AddTagsToResource replicationgroup:shop-staging-cache user:shop-staging-cache",
        "acm:AddTagsToCertificate certificate/c",
        "iam:PutRolePolicy role/rancher-gen-1",
    ] {
        assert_eq!(answers(call), [true, false, false, true], "{call}");
    }
    assert!(allows(&policy, "ec2:CreateTags instance/i", &[("CreateAction", "RunInstances")]));
    assert!(!allows(&policy, "ec2:TerminateInstances instance/i", &[("Topology", "shop")]));
    assert!(!allows(&policy, "elasticache:DeleteSnapshot snapshot:shop-staging-cache-final", STAGING));
}

#[test]
fn an_interface_endpoint_gets_its_private_zone() {
    let nodes = SHOP.split_once("load-balancers").unwrap().0.to_owned() + "environments: {staging: {}}";
    for (service, expected) in [("s3", false), ("logs", true)] {
        let policy =
            policy_of_staging(&nodes.edited("unique-names: true", &format!("vpc-endpoints: [{service}]")));
        assert_eq!(allows(&policy, "route53:AssociateVPCWithHostedZone hostedzone/z", &[]), expected);
    }
}

#[test]
fn records_and_buckets_are_limited_by_name() {
    let policy = policy_of_staging(SHOP);
    for (name, kind, expected) in [
        ("example.com", "A", true),
        ("example.com", "MX", false),
        ("www.example.com", "A", false),
        ("_HASH.example.com", "CNAME", true),
        ("_HASH.www.example.com", "CNAME", false),
        ("orders.test.internal", "CNAME", true),
    ] {
        let name = name.replace("HASH", &"a".repeat(32));
        let context = [("Names", name.as_str()), ("Types", kind)];
        assert_eq!(
            allows(&policy, "route53:ChangeResourceRecordSets hostedzone/z", &context),
            expected,
            "{name}"
        );
    }
    let prefixes = ["staging", "production"].map(|own| {
        let setup = rendered(SHOP, own, "setup.tf");
        setup.split_once("bucket_prefix = ").unwrap().1.split('"').nth(1).unwrap().to_owned()
    });
    let writes =
        |prefix: &str| allows(&policy, &format!("s3:PutObject {prefix}{}/nodes/data", "2".repeat(26)), &[]);
    assert_eq!([writes(&prefixes[0]), writes(&prefixes[1]), writes("rancher-gen-")], [true, false, true]);
}

#[test]
fn an_existing_network_is_only_used() {
    let policy = policy_of_staging(include_str!("../data/terraform/company.yaml"));
    assert!(!allows(&policy, "ec2:CreateRoute route-table/t", STAGING));
    assert!(!allows(&policy, "ec2:AuthorizeSecurityGroupIngress security-group/sg-00000002", &[]));
    assert!(allows(&policy, "ec2:ModifyNetworkInterfaceAttribute security-group/sg-00000002", &[]));
}

#[test]
fn the_manual_names_each_right_without_a_limit() {
    let policy = policy_of_staging(SHOP);
    let is_open =
        |own: &&Value| ["Unlimited", "Interfaces", "Disassociate"].contains(&own["Sid"].as_str().unwrap());
    let open: Vec<&Value> = policy["Statement"].as_array().unwrap().iter().filter(is_open).collect();
    assert_eq!(open.len(), 3);
    for action in open.iter().flat_map(|own| own["Action"].as_array().unwrap()) {
        assert!(include_str!("../../docs/aws/permissions.md").contains(action.as_str().unwrap()), "{action}");
    }
}

#[test]
fn unique_names_fit_into_aws_and_leave_the_secrets_in_place() {
    let prefix = |text: &str, environment| load_in(text, Some(environment)).unwrap().unique_prefix();
    let mut seen = std::collections::BTreeSet::new();
    for name in
        ["shop", "Shop", "a.b", "a_b", "3d", "internal", "customer-invoicing-one", "customer-invoicing-two"]
    {
        let own = prefix(&SHOP.edited("shop", name), "production") + "production-front";
        assert!(
            own.len() <= 32 && own.starts_with(char::is_lowercase) && !own.starts_with("internal-"),
            "{own}"
        );
        assert!(!own.contains(['.', '_']) && seen.insert(own.clone()), "{own}");
    }
    for name in ["load-balancers.tf", "databases.tf", "caches.tf"] {
        let text = rendered(SHOP, "staging", name);
        assert!(text.contains("[\"shop-\", var.name_prefix") && !text.contains("[var.name_prefix"), "{text}");
    }
    let plain = SHOP.edited("  unique-names: true\n", "");
    assert_eq!([prefix(&plain, "staging"), prefix(&plain, "internal")], ["", "shop-"]);
    assert_eq!(rendered(&plain, "staging", "setup.tf"), rendered(SHOP, "staging", "setup.tf"));
}
