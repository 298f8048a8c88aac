//! Two environments in a VPC that another configuration owns, with domains, data disks and a cache.

use std::collections::BTreeMap;
use std::fs;

use serde_json::Value;

use super::account::Account;
use crate::support::cli::{assert_says, rancher_gen};
use crate::support::fixtures::terraform_edits::{Project, edited};
use crate::support::terraform_state::{data, values};
use crate::support::tools::run;

const CACHE: &str = "production:
    databases: {sessions: {engine: redis-7.1, password: {secret: CACHE_PASSWORD}}}
    services: {site: {traffic-to: sessions, environment: {AUTH: {secret: CACHE_PASSWORD}}}}";

const MOCK_ACCOUNT: &str = "123456789012";

/// The password of the cache, which company.tf stores.
const PASSWORD: &str = "only-in-the-parameter";

/// Checks that the manual's provider override refuses another account, and then allows the mock's account.
fn restrict_staging(project: &Project, account: &Account) {
    let mut blocks = include_str!("../../../docs/aws/cluster.md").split("```");
    let settings = blocks.find(|block| block.starts_with("hcl\nprovider")).unwrap().trim_start_matches("hcl");
    let own_file = project.path().join("staging/terraform/provider_override.tf");
    fs::write(&own_file, settings).unwrap();
    let refusal = account.shell("terraform -chdir=staging/terraform plan -no-color").output().unwrap();
    assert_says(&String::from_utf8(refusal.stderr).unwrap(), "account ID not allowed");
    fs::write(&own_file, settings.replace("111122223333", MOCK_ACCOUNT)).unwrap();
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn two_environments_live_in_an_existing_vpc_and_leave_it_as_it_was() {
    let project = Project::new();
    let account = Account::start(&project);
    let shell = |script: &str| run(&mut account.shell(script));
    let refused = |script: &str| String::from_utf8(account.shell(script).output().unwrap().stderr).unwrap();
    fs::copy(data("company.tf"), project.path().join("company.tf")).unwrap();
    let ids = shell("terraform apply >&2; : >\"$CALLS\"; terraform output -json ids");
    let ids: BTreeMap<String, String> = serde_json::from_str(&ids).unwrap();
    let ids: Vec<(&str, &str)> = ids.iter().map(|(from, to)| (from.as_str(), to.as_str())).collect();
    let text =
        edited(&fs::read_to_string(data("company.yaml")).unwrap(), &ids).replace("production: {}", CACHE);
    let command = |text: &str, words: &str| {
        fs::write(project.path().join("shop.yaml"), text).unwrap();
        rancher_gen(project.path(), &words.split(' ').collect::<Vec<_>>())
    };
    let render = |text: &str, name: &str| {
        let ran = command(text, &format!("render shop.yaml --environment {name} --out {name}"));
        assert_eq!(ran.code, Some(0), "{ran:?}");
    };
    let (production, staging) =
        ("terraform -chdir=production/terraform", "terraform -chdir=staging/terraform");
    let state = || shell(&format!("{production} show -json | tee state.json")).parse::<Value>().unwrap();

    render(&text, "production");
    render(&text, "staging");
    restrict_staging(&project, &account);
    shell(&format!("terraform fmt -check -diff -recursive; {staging} apply & {production} apply && wait $!"));
    let before = state();
    let cache = values(&before, "aws_elasticache_replication_group.sessions");
    assert_eq!(
        cache["user_group_ids"][0],
        values(&before, r#"aws_elasticache_user_group.sessions["default"]"#)["id"]
    );
    assert!(!shell("cat production/terraform/terraform.tfstate").contains(PASSWORD));
    assert!(shell("cat \"$CALLS\"").contains(&format!("elasticache:CreateUser '{PASSWORD}'\n")));
    let certificate = &values(&before, r#"aws_acm_certificate._domain["shop.example.com"]"#)["arn"];
    assert_eq!(&values(&before, r#"aws_lb_listener.front["443"]"#)["certificate_arn"], certificate);
    let record = r#"aws_route53_record._validation["shop.example.com"]"#;
    assert_says(values(&before, record)["records"][0].as_str().unwrap(), "acm-validations.aws");
    let replace = format!("{production} apply -replace='{record}'");
    assert_says(&refused(&replace), &format!("apply with -replace='{record}'"));

    // These are the targets that `plan` prints.
    let [node, disk, attachment] = ["aws_instance", "aws_ebs_volume", "aws_volume_attachment"]
        .map(|kind| format!(r#"{kind}.web["web-1"]"#));
    shell(&format!(
        "{production} apply -replace='{node}' -target='{node}' -target='{disk}' -target='{attachment}'"
    ));
    let after = state();
    assert_ne!(values(&after, &node)["id"], values(&before, &node)["id"]);
    assert_eq!(values(&after, &attachment)["instance_id"], values(&after, &node)["id"]);
    assert_eq!(values(&after, &attachment)["volume_id"], values(&before, &disk)["id"]);

    shell(&format!("{replace}; {production} plan -detailed-exitcode"));
    state();
    for (edits, code, expected) in [
        (&[][..], 0, "not compared, because another configuration owns them: the routes of vpc-"),
        (&[("size: 100", "size: 200")], 1, "data disk web-2: the size in GiB: 100, expected 200"),
        (&[("[shop.", "[www.")], 1, "the host name shop.example.com is not in the topology"),
        (&[("snapshots: 0", "snapshots: 3")], 1, "the snapshot schedule web is missing"),
    ] {
        let ran = command(&edited(&text, edits), "audit shop.yaml state.json --environment production");
        assert!(ran.code == Some(code) && ran.out.contains(expected), "{ran:?}");
    }
    assert_says(
        &command(&text, "audit shop.yaml state.json --environment staging").err,
        "of the environment production",
    );

    // The mock has no Data Lifecycle Manager, so the schedule is only planned.
    render(
        &edited(
            &text,
            &[
                (", snapshots: 0}", "}\n    renamed-from: web"),
                ("provider: aws", "provider: aws\n  unique-names: true"),
                ("web:\n", "app:\n"),
                ("targets: web", "targets: app"),
                ("placement: web", "placement: app"),
                ("{web:", "{app:"),
            ],
        ),
        "production",
    );
    let tags = r#"-var 'tags={"Cost Center" = "7", Environment = "prd"}'"#;
    let plan = shell(&format!("{production} plan -no-color -refresh=false {tags}"));
    let schedule = plan.split("\n  # ").find(|own| own.starts_with("aws_dlm_")).unwrap();
    assert!(plan.contains("Cost Center") && !schedule.contains("Cost Center"), "{plan}");
    assert!(plan.contains("Environment stays production") && !plan.contains("\"prd\""), "{plan}");
    assert!(plan.contains(r#"aws_dlm_lifecycle_policy.app["daily"] will be created"#), "{plan}");
    assert!(!plan.contains("must be replaced") && plan.contains(" 0 to destroy"), "{plan}");

    render(&text.replace("10.40.1.0/24", "10.40.9.0/24"), "production");
    let told = refused(&format!(
        "{production} plan -no-color -refresh=false -state=../../staging/terraform/terraform.tfstate"
    ));
    assert_says(&told, "This state belongs to the environment staging");
    assert_says(&told, "The topology has the subnet outer-b as 10.40.9.0/24 in eu-west-1b");

    let guards = ["aws_lb\" \"front", "aws_ebs_volume\" \"web"];
    let guards = guards
        .map(|block| format!("resource \"{block}\" {{\n  lifecycle {{ prevent_destroy = false }}\n}}\n"));
    fs::write(project.path().join("staging/terraform/destroy_override.tf"), guards.concat()).unwrap();
    let unprotected = r#"-var 'unprotected_load_balancers=["front"]'"#;
    shell(&format!(
        "{staging} apply {unprotected} -target=aws_lb.front; {staging} destroy -auto-approve {unprotected}"
    ));
    assert_eq!(account.unallowed_calls("production"), "");
    shell("terraform plan -detailed-exitcode");
}
