//! The rendered Terraform with the provider's schema, and the scripts against a mock of AWS.

use std::path::Path;

use rancher_topology::change::resources::{Effect, ResourceChanges};

use crate::support::examples::{onto, rendered, top, topology, without_docs};
use crate::support::fixtures::aws_load_balancers::{SITE, edited, says};
use crate::support::terraform::{Folder, lift_guards};
use crate::support::terraform_state::{of_kind, resources};
use crate::support::tools::{program, python, run};

#[test]
fn the_state_is_audited_and_survives_renames() {
    let folder = Folder::new(&rendered(SITE).tree);
    std::fs::write(folder.path().join("terraform.tfvars"), "site  = \"arn:site\"\nother = \"arn:other\"\n")
        .unwrap();
    folder.check_format();
    let state = folder.applied(&[]);
    for (port, expected) in
        [(0, "the state matches"), (8080, "the state matches"), (8081, "8080/http, 8081 on id-")]
    {
        let mut state = state.clone();
        let all = state["values"]["root_module"]["resources"].as_array_mut().unwrap();
        let target = all.iter_mut().find(|one| one["index"] == "443 to 8080/http at 10.20.1.10").unwrap();
        target["values"]["port"] = port.into();
        says("audit site.yaml new", &state.to_string(), &[expected]);
    }
    // With null, the real provider refuses to change an HTTP check to TCP.
    let group = resources(&state, "aws_lb_target_group").find(|one| one["name"] == "intake").unwrap();
    assert_eq!(
        ["path", "matcher"].map(|key| group["values"]["health_check"][0][key].as_str()),
        [Some(""); 2]
    );
    assert!(std::fs::read_to_string(folder.path().join("versions.tf")).unwrap().contains("~> 6.29"));
    let state = state.to_string();
    says("audit site.yaml new", &state, &["the state matches the topology"]);
    for (from, to, expected) in [
        ("/v1/*", "/v2/*", "listener rules"),
        ("/ready", "/up", "HTTP:9000/up"),
        ("TLS13-1-2-Res-2021-06", "2016-08", "TLS policies"),
        ("\"preserve_client_ip\":\"false", "\"preserve_client_ip\":\"true", "preserved client address"),
        (
            "\"enable_deletion_protection\":true",
            "\"enable_deletion_protection\":false",
            "deletion protection",
        ),
    ] {
        says("audit site.yaml new", &state.replace(from, to), &["differs", expected]);
    }

    let renamed = edited(&[
        ("back", "api"),
        ("api: {", "api: {renamed-from: back, "),
        ("front:", "edge:\n    renamed-from: front"),
    ]);
    folder.put(&rendered(&renamed).tree);
    assert_eq!(of_kind(&folder.changes(), "delete"), [""; 0]);
    assert_eq!(ResourceChanges::between(&topology(SITE), &topology(&renamed)).changes, []);

    folder.put(&without_docs(SITE).tree);
    update_finds_a_node_that_a_targeted_apply_replaced(&folder);
}

fn update_finds_a_node_that_a_targeted_apply_replaced(folder: &Folder) {
    let node = r#"'aws_instance.web["web-2"]'"#;
    let steps = format!("apply -auto-approve -replace={node} -target={node} >&2 && show -json");
    let state = serde_json::from_str(&run(&mut folder.terraform(&[], &steps))).unwrap();
    let instance = resources(&state, "aws_instance").find(|one| one["index"] == "web-2").unwrap();
    let found = run(python()
        .args(["-c", "import update; print(update.read_deployment(None)['instances']['web-2'])"])
        .env("PATH", Path::new(program("terraform").get_program()).parent().unwrap())
        .env("CHECKPOINT_DISABLE", "1")
        .current_dir(folder.path()));
    assert_eq!(instance["values"]["id"], found.trim());
}

#[test]
fn a_change_of_kind_is_announced_and_guarded() {
    let start = SITE.split_once("  back:").unwrap().0;
    let classic = format!(
        "{start}load-balancers:\n  front: {{targets: web, listeners: {{listen: 80/http, forward: 80/http}}}}\n"
    );
    let application = classic.replace("{targets", "{kind: application, targets");
    assert_eq!(
        ResourceChanges::between(&topology(&classic), &topology(&application)).changes[0].effect,
        Effect::Replaced
    );
    let folder = Folder::new(&rendered(&classic).tree);
    run(&mut folder.terraform(&[], "apply -auto-approve"));
    folder.put(&rendered(&application).tree);
    let refused = folder.terraform(&[], "plan").output().unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("prevent_destroy"), "{refused:?}");
    lift_guards(folder.path(), &topology(&classic));
    assert_eq!(of_kind(&folder.changes(), "delete"), ["aws_elb.front[0]"]);

    run(&mut folder.terraform(&[], "apply next.plan"));
    let back = classic.replace("front: {", "edge: {kind: classic, renamed-from: front, ");
    folder.put(&rendered(&back).tree);
    let refused = folder.terraform(&[], "fmt -check && plan").output().unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("aws_lb.edge"), "{refused:?}");
    lift_guards(folder.path(), &topology(&back.replace("classic", "application")));
    run(&mut folder.terraform(&[], "plan"));
    says(
        "diff site.yaml new",
        &classic,
        &["Without `kind`, the apply deletes the listeners", "nothing stops the plan"],
    );
}

#[test]
fn the_scripts_drain_all_but_the_last_healthy_target() {
    let folder = tempfile::tempdir().unwrap();
    onto(&without_docs(SITE).tree, folder.path());
    run(program("shellcheck").arg(folder.path().join("ansible/drain.sh")));
    run(python().arg(top().join("tests/data/aws_load_balancers/draining.py")).arg(folder.path()));
}
