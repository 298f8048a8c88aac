//! The key `deploy`, and the files with which nodes on AWS install themselves.

use std::fs;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::deploy::SITE;

#[test]
fn systems_manager_is_refused_outside_aws() {
    let plain = SITE.edited("provider: aws", "provider: plain") + "deploy: systems-manager\n";
    let errors = rancher_topology::load(&plain).unwrap_err();
    assert_eq!(errors[0].message, "Systems Manager needs nodes on AWS");
}

#[test]
fn nodes_that_cannot_install_themselves_are_named() {
    let notes = |from, to| rendered(&SITE.replace(from, to)).notes.join("\n");
    assert!(!notes("", "").contains("themselves"));
    assert!(notes("interfaces: eth0", "public-address: false").contains("the nodes of `n` need HTTPS"));
    assert!(notes("docker-20.10.24", "docker-1.12.6").contains("cannot install Docker 1.12.6"));
}

#[test]
fn a_plan_applies_only_for_resources_or_for_update_py() {
    let folder = tempfile::tempdir().unwrap();
    let plan = |key: &str, from, to| {
        fs::write(folder.path().join("old.yaml"), format!("{SITE}{key}")).unwrap();
        fs::write(folder.path().join("new.yaml"), SITE.replace(from, to) + key).unwrap();
        rancher_gen(folder.path(), &["plan", "old.yaml", "new.yaml"]).out
    };
    let changed = plan("", "hello", "welcome");
    assert!(
        changed.ends_with(
            "COMMANDS\nrancher-gen deploy new.yaml\n\nIN PLACE OF DEPLOY\nrancher-gen render new.yaml --out rendered\n\
             terraform -chdir=rendered/terraform apply\nrendered/terraform/update.py\n"
        ),
        "{changed}"
    );
    for (from, to, applies) in [
        ("servers:1", "servers:2", false),
        ("services:", "services:\n  migrate: {image: 'a:1', placement: n-2, job: true}", false),
        ("count: 2", "count: 2, title: Servers", false),
        ("count: 2", "count: 2, root-volume: 99", true),
        ("count: 2", "count: 3", true),
        ("DB_PASSWORD", "OTHER", true),
    ] {
        let printed = plan("", from, to);
        assert_eq!(
            printed.split("IN PLACE").next().unwrap().contains("terraform -chdir"),
            applies,
            "{printed}"
        );
    }
    let moved = plan("", "placement: n-1", "placement: n-2");
    assert!(moved.ends_with("update.py --move=db\n"), "{moved}");
    let ansible = plan("deploy: ansible\n", "hello", "welcome");
    assert!(ansible.contains("ansible-playbook") && !ansible.contains("terraform"), "{ansible}");
}

#[test]
fn edits_that_need_prepared_nodes_are_announced() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("old.yaml"), SITE).unwrap();
    for (from, to, expected) in [
        ("name: site", "name: shop", "set the variable secrets_path"),
        ("name: site", "name: site\ndeploy: ansible", "is deleted, with the bucket and the role"),
        ("8080/index.html", "8080/ready", "can stop working after the apply: front"),
        ("forward: 8080", "forward: 9090", "`forward` changes from 8080/http to 9090/http"),
        ("docker-20.10.24", "docker-29", "upgrade Docker with the package manager"),
    ] {
        fs::write(folder.path().join("new.yaml"), SITE.replace(from, to)).unwrap();
        let printed = rancher_gen(folder.path(), &["plan", "old.yaml", "new.yaml"]).out;
        assert!(printed.split_whitespace().collect::<Vec<_>>().join(" ").contains(expected), "{printed}");
    }
}

/// A certificate from an RSA authority exceeds the 4 KB of a standard parameter.
#[test]
fn the_command_for_a_missing_secret_accepts_a_long_value() {
    let tree = rendered(SITE).tree;
    let advice = file(&tree, "terraform/node.sh").lines().find(|line| line.contains("file://FILE")).unwrap();
    assert!(advice.contains("--tier Intelligent-Tiering"), "{advice}");
}

/// Each of these commands ends before it would start Terraform or the AWS CLI.
#[test]
fn deploy_names_what_it_needs_on_aws() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("site.yaml"), SITE).unwrap();
    for name in ["site", "shop"] {
        let saved = serde_json::json!({"topology": name, "region": "eu-west-1", "bucket": "files", "load_balancers": [],
            "nodes": [{"name": "n-1", "address": "10.50.1.11"}], "instances": {"n-1": "i-1"}, "digests": {"10.50.1.11": "old"}});
        fs::write(folder.path().join(format!("{name}.json")), saved.to_string()).unwrap();
    }
    for (command, code, expected) in [
        ("status --rendered rendered", 1, "rendered/terraform is not a folder"),
        ("deploy --rendered out", 1, "terraform -chdir=out/terraform apply"),
        ("deploy --secrets none.env", 2, "read their secrets from Parameter Store"),
        ("status --user admin", 2, "write `deploy: ssh`"),
        ("rollback --deployment shop.json", 1, "the applied cluster is shop"),
        ("deploy --deployment site.yaml", 1, "site.yaml: this is not JSON"),
        ("deploy --deployment site.json --skip n-2", 1, "has not applied this version for n-1, and"),
        (
            "deploy --deployment site.json --image web=web:2 --dry-run",
            1,
            "output -json deployment >site.json",
        ),
        ("deploy --deployment site.json --image web=web:2", 2, "add --yes"),
        ("logs --since yesterday", 2, "expected a duration such as 10m"),
        ("logs --since 2026-02-29", 2, "expected a duration such as 10m"),
        ("logs --since 2026-13-01T10:00", 2, "expected a duration such as 10m"),
        ("deploy --deployment site.json --image web=web:2 --yes", 1, "has the new image now"),
    ] {
        assert_eq!(fs::read_to_string(folder.path().join("site.yaml")).unwrap(), SITE);
        let ran = rancher_gen(folder.path(), &command.split(' ').chain(["site.yaml"]).collect::<Vec<_>>());
        assert!(ran.code == Some(code) && ran.err.contains(expected), "{command}: {ran:?}");
    }
    assert!(fs::read_to_string(folder.path().join("site.yaml")).unwrap().contains("web:2"));
}

#[test]
fn mistakes_are_named_before_any_connection() {
    let folder = tempfile::tempdir().unwrap();
    let site = "name: site
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {n: {first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
services: {store: {image: 'store:1', placement: n, environment: {KEY: {secret: KEY}}}}
";
    fs::write(folder.path().join("site.yaml"), site).unwrap();
    for (secrets, option, expected) in [
        ("KYE=value", "--yes", "no service uses these secrets, so they are ignored: KYE"),
        ("KEY=one\nKEY=two", "--yes", "secrets:2: KEY has another value above"),
        ("KEY=abcd\nefg=", "--yes", "ignored: a line that ends in `=`"),
        ("", "--yes", "it has no secret"),
        ("KEY=value", "--move=stoer", "did you mean `store`?"),
        ("KEY=value", "--image=store=2", "its whole image with a tag"),
    ] {
        fs::write(folder.path().join("secrets"), secrets).unwrap();
        // The missing configuration of ssh ends the runs that get so far.
        let words = ["deploy", "site.yaml", "--secrets=secrets", "--ssh-config=missing", option];
        let ran = rancher_gen(folder.path(), &words);
        assert!(ran.code != Some(0) && ran.err.contains(expected), "{ran:?}");
    }
}

#[test]
fn a_folder_that_terraform_uses_starts_no_search_by_tags() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("site.yaml"), SITE).unwrap();
    fs::create_dir_all(folder.path().join("rendered/terraform")).unwrap();
    fs::write(folder.path().join("rendered/terraform/own.auto.tfvars"), "").unwrap();
    let said = rancher_gen(folder.path(), &["history", "site.yaml"]).err;
    assert!(said.contains("does not name the nodes") && !said.contains(", and "), "{said}");
}

#[test]
fn the_digests_cover_the_settings_of_a_service() {
    let digests = |setting| {
        let text = file(&rendered(&with_app(setting)).tree, "terraform/digests.json").to_owned();
        serde_json::from_str::<serde_json::Value>(&text).unwrap()["nodes"].take()
    };
    let plain = digests("");
    for setting in
        ["user: app", "read-only: true", "publish: ['81:81']", "job: true", "health: {probe: {tcp: 81}}"]
    {
        assert_ne!(digests(setting), plain, "{setting}");
    }
}

fn with_app(setting: &str) -> String {
    SITE.edited(
        "services:",
        &format!("services:\n  app: {{image: 'example.com/a:1', placement: n-2, {setting}}}"),
    )
}
