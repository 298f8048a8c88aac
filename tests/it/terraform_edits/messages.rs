//! Errors in `renamed-from`, and the steps and notes around an apply.

use rancher_topology::load;

use crate::support::fixtures::terraform_edits::{Project, SHOP, edited};

#[test]
fn all_ambiguous_former_names_are_reported_in_one_run() {
    let text = edited(
        SHOP,
        &[
            ("  zone-a: {", "  zone-a: {renamed-from: old, "),
            ("  zone-b: {", "  zone-b: {renamed-from: old, "),
            ("web: {", "web: {renamed-from: {web-9: x}, "),
            ("jobs: {", "jobs: {renamed-from: web-2, "),
            ("servers: {", "servers: {renamed-from: entrance, "),
        ],
    );
    let messages: Vec<String> = load(&text).unwrap_err().into_iter().map(|error| error.message).collect();
    assert_eq!(
        messages,
        [
            "subnets `zone-a` and `zone-b` are both renamed from `old`",
            "there is no node of this pool called `web-9`",
            "node `jobs` is renamed from `web-2`, which still exists",
            "security group `servers` is renamed from `entrance`, which still exists",
        ]
    );
}

#[test]
fn a_replaced_node_is_installed_again_and_its_single_service_is_interrupted() {
    let plan = Project::new().plan(SHOP, &edited(SHOP, &[("jobs: {", "jobs: {instance-type: m7g.large, ")]));
    assert_eq!([&plan["steps"][0]["action"], &plan["steps"][0]["node"]], ["install", "jobs"]);
    assert_eq!(plan["interruptions"][0]["name"], "queue");
    assert_eq!(plan["terraform"]["needs-preparation"], true);
}

#[test]
fn a_plan_promises_nothing_from_a_node_that_terraform_deletes_first() {
    let new = edited(SHOP, &[("  jobs: {", "#"), ("placement: jobs", "placement: web-1")]);
    let plan = Project::new().compare(&["plan"], SHOP, &new);
    assert!(plan.contains("data loss: queue") && plan.contains("# STOP"), "{plan}");
    assert!(!plan.contains("the update copies") && !plan.contains("--uninstall"), "{plan}");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn render_compares_with_the_last_render_that_included_terraform() {
    let project = Project::new();
    let fewer = edited(SHOP, &[("count: 3", "count: 2")]);
    let warns = |text: &str, options: &[&str]| project.render(text, options).contains("with its disk: web-3");
    assert!(!warns(&fewer, &[]) && !warns(SHOP, &["--only", "terraform"]));
    assert!(warns(&fewer, &["--only", "compose"]));
    assert!(!warns(&fewer, &[]));
    std::fs::remove_file(project.path().join("rendered/.rancher-gen/topology.yaml")).unwrap();
    assert!(project.render(SHOP, &[]).contains("does not record its previous topology"));
}

#[test]
fn machines_outside_aws_are_never_replaced() {
    let old = edited(SHOP, &[("provider: aws", "provider: plain")]);
    let plan = Project::new().plan(&old, &edited(&old, &[("web", "host")]));
    assert_eq!(plan["terraform"]["changes"], serde_json::json!([]));
    assert!(plan["steps"].as_array().unwrap().iter().all(|step| step["action"] != "install"));
}

#[test]
fn a_node_is_out_of_its_load_balancer_while_it_stops() {
    let new = edited(SHOP, &[("web: {", "web: {instance-type: m5.4xlarge, ")]);
    let plan = Project::new().compare(&["plan"], SHOP, &new);
    let lines: Vec<&str> = plan.lines().filter(|line| line.contains("[\"web-1\"]")).collect();
    let expected = [
        "elb deregister-",
        "wait instance-deregistered",
        "apply -target",
        "elb register-",
        "wait instance-in-service",
    ];
    assert_eq!(lines.len(), expected.len(), "{plan}");
    assert!(lines.iter().zip(expected).all(|(line, part)| line.contains(part)), "{plan}");
}

#[test]
fn a_rename_is_suggested_first_and_needs_no_new_secret() {
    let old = include_str!("../../../templates/init/topology.yaml");
    let new = edited(
        old,
        &[
            ("nodes:\n  web:", "nodes:\n  srv:"),
            ("targets: web", "targets: srv"),
            ("placement: web", "placement: srv"),
        ],
    );
    let plan = Project::new().compare(&["plan"], old, &new);
    assert!(plan.contains("TERRAFORM APPLY\n  if this is a rename"), "{plan}");
    assert!(!plan.contains("SESSION_KEY"), "{plan}");
    let plan = Project::new().plan(old, &edited(old, &[("SESSION_KEY", "TOKEN")]));
    assert_eq!(plan["secrets"][0]["name"], "TOKEN");
}
