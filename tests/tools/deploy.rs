//! The key `deploy`, and the files with which nodes on AWS install themselves. `first_boot.rs` runs these files.

use std::fmt::Write as _;

use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered, terraform_tree, without_docs};
use crate::support::fixtures::deploy::SITE;
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;
use crate::support::tools::{feed, program, run};

#[test]
fn ansible_switches_it_off_and_restarts_no_node() {
    let folder = Folder::new(&without_docs(SITE).tree);
    let refused = folder.terraform(&[("TF_VAR_allow_missing_nodes", "false")], "plan").output().unwrap();
    assert!(
        String::from_utf8_lossy(&refused.stderr).contains("The files of some nodes are missing"),
        "{refused:?}"
    );
    let state = folder.applied(&[]);
    assert!(resources(&state, "aws_instance").all(|node| node["values"]["user_data"].is_string()));
    let next = &state["values"]["outputs"]["next_step"]["value"];
    assert!(
        next.as_str().unwrap().starts_with("The nodes get no files"),
        "only `terraform` is there: {next}"
    );

    let tree = rendered(&format!("{SITE}deploy: ansible\n")).tree;
    assert!(tree.get("terraform/update.py").is_none());
    folder.put(&tree);
    for change in folder.changes()["resource_changes"].as_array().unwrap() {
        let kind = change["type"].as_str().unwrap();
        let expected =
            if kind.starts_with("aws_s3_") || kind.starts_with("aws_iam_") { "delete" } else { "no-op" };
        assert_eq!(change["change"]["actions"][0], expected, "{}", change["address"]);
    }
}

#[test]
fn the_policy_stays_within_the_limit_of_iam() {
    for (count, is_exact) in [(55, true), (300, false)] {
        let mut variables = String::new();
        for number in 0..count {
            let _ = write!(variables, "V{number}: {{secret: SECRET_{number}}}, ");
        }
        let rendered = rendered(&SITE.edited("environment: {", &format!("environment: {{{variables}")));
        let state = Folder::new(&rendered.tree).applied(&[]);
        let policy =
            resources(&state, "aws_iam_role_policy").next().unwrap()["values"]["policy"].as_str().unwrap();
        assert!(policy.len() < 10_240);
        assert_eq!(policy.contains("parameter/rancher-gen/site/SECRET_7\""), is_exact);
        assert_eq!(rendered.notes.concat().contains("every node may read every secret"), !is_exact);
    }
}

#[test]
fn deploy_may_push_only_the_images_that_it_builds() {
    let image = "placement: n, image: 123456789012.dkr.ecr.eu-west-1.amazonaws.com";
    let text = format!("{SITE}  own: {{{image}/own, build: .}}\n  other: {{{image}/other}}\n");
    let folder = Folder::new(&terraform_tree(&text));
    folder.check_format();
    let policy = folder.applied(&[])["values"]["outputs"]["deploy_policy"]["value"].to_string();
    assert!(policy.contains("123456789012:repository/own") && !policy.contains("other"), "{policy}");
}

#[test]
fn shellcheck_accepts_the_scripts() {
    let tree = terraform_tree(SITE);
    for script in ["terraform/setup.sh", "terraform/node.sh"] {
        assert_eq!(feed(program("shellcheck").arg("-"), file(&tree, script)), "");
    }
}

#[test]
fn only_a_signed_download_is_installed() {
    let folder = tempfile::tempdir().unwrap();
    let script = format!(
        "{}
        export GNUPGHOME=$PWD
        base64 -d <<<\"$CLI_KEY\" | gpg --show-keys
        gpg -q --batch --passphrase '' --quick-gen-key stranger ed25519 && echo program >aws.zip && gpg -b aws.zip
        gpgconf --kill all
        (check_signature \"$PWD/aws.zip\") || echo refused
        CLI_KEY=$(gpg --export | base64)
        check_signature \"$PWD/aws.zip\" && echo accepted",
        include_str!("../../templates/setup/signature.sh.j2")
    );
    let told = run(program("bash").args(["-ec", &script]).current_dir(folder.path()));
    assert!(
        told.contains("FB5DB77FD5C118B80511ADA8A6310ACC4672475C") && told.ends_with("refused\naccepted\n"),
        "{told}"
    );
}
