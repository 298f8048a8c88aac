//! The examples with Kubernetes on AWS, applied by the real provider to a mock.

use serde_json::Value;

use super::account::Account;
use super::sites::ZONE;
use crate::support::fixtures::terraform_edits::Project;
use crate::support::tools::run;

/// Applies a topology, checks that a second plan is empty, and returns the resources.
fn applied(text: &str) -> Vec<Value> {
    let project = Project::new();
    project.render(text, &[]);
    let account = Account::start(&project);
    account.terraform("apply -parallelism=30");
    account.terraform("plan -parallelism=30 -no-color -detailed-exitcode");
    let mut state: Value = serde_json::from_str(&account.terraform("show -json")).unwrap();
    serde_json::from_value(state["values"]["root_module"]["resources"].take()).unwrap()
}

fn of_type<'r>(resources: &'r [Value], kind: &'r str) -> impl Iterator<Item = &'r Value> {
    resources.iter().filter(move |own| own["type"] == kind).map(|own| &own["values"])
}

/// Returns the port of each target group, with the port of its check.
fn checks(resources: &[Value]) -> Vec<String> {
    let groups = of_type(resources, "aws_lb_target_group").map(|own| {
        // A server that connects to itself with its own address gets no answer.
        assert_eq!(own["preserve_client_ip"], "false");
        format!("{} {}", own["port"], own["health_check"][0]["port"].as_str().unwrap())
    });
    let mut all: Vec<String> = groups.collect();
    all.sort();
    all
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn rke2_is_applied_with_its_listeners_and_its_bucket() {
    let resources = applied(include_str!("../../../examples/rancher-rke2-aws/topology.yaml"));
    assert_eq!(checks(&resources), ["443 443", "6443 6443", "80 80", "9345 6443"]);
    let mut policies = resources.iter().filter_map(|own| own["values"]["policy"].as_str());
    assert!(policies.any(|policy| policy.contains("s3:PutObject") && policy.contains("example-snapshots/*")));
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn k3s_is_applied_with_its_database() {
    let resources = applied(include_str!("../../../examples/rancher-k3s-aws/topology.yaml"));
    assert_eq!(checks(&resources), ["443 443", "6443 6443", "80 80"]);
    assert_eq!(of_type(&resources, "aws_db_instance").next().unwrap()["multi_az"], true);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn rancher_is_applied_behind_a_load_balancer_that_ends_tls() {
    let project = Project::new();
    let account = Account::start(&project);
    std::fs::write(project.path().join("zone.tf"), ZONE).unwrap();
    run(&mut account.shell("terraform apply"));
    project.render(include_str!("../../data/kubernetes/application-load-balancer.yaml"), &[]);
    account.terraform("apply -parallelism=30");
    account.terraform("plan -parallelism=30 -no-color -detailed-exitcode");
    account.audit();
    let state: Value =
        serde_json::from_slice(&std::fs::read(project.path().join("state.json")).unwrap()).unwrap();
    let resources = state["values"]["root_module"]["resources"].as_array().unwrap();
    let find =
        |kind, key: &str, value: &str| of_type(resources, kind).find(|values| values[key] == value).unwrap();
    assert_eq!(find("aws_lb", "load_balancer_type", "application")["idle_timeout"], 3600);
    assert_eq!(find("aws_lb_listener", "protocol", "HTTP")["default_action"][0]["type"], "redirect");
    let certificate = find("aws_acm_certificate", "domain_name", "ui.example.com");
    assert_eq!(find("aws_lb_listener", "protocol", "HTTPS")["certificate_arn"], certificate["arn"]);
    assert_eq!(find("aws_lb_target_group", "protocol", "HTTP")["health_check"][0]["path"], "/healthz");
}
