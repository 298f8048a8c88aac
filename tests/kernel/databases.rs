//! The nodes' script creates users in real database servers, from the bundles that Terraform uploads.

use std::fs;
use std::path::PathBuf;

use rancher_gen::tree::Tree;
use serde_json::Value;

use crate::support::examples::{onto, rendered, top};
use crate::support::fixtures::databases::SHOP;
use crate::support::terraform::Folder;
use crate::support::terraform_state::{resources, values};
use crate::support::tools::{program, run};

#[test]
fn nodes_create_users_in_real_servers() {
    let folder = Folder::new(&Tree::default());
    let root = folder.path().join("rendered");
    onto(&rendered(SHOP).tree, &root);
    let steps = "apply -auto-approve >&2 && show -json";
    let state = run(folder.terraform(&[], steps).current_dir(root.join("terraform")));
    fs::write(folder.path().join("state.json"), &state).unwrap();
    let state: Value = serde_json::from_str(&state).unwrap();
    for bundle in resources(&state, "aws_s3_object").filter(|one| one["name"] == "bundle") {
        let [key, content] = ["key", "content_base64"].map(|key| bundle["values"][key].as_str().unwrap());
        fs::write(folder.path().join(key.trim_start_matches("nodes/")), content).unwrap();
    }
    let aws = PathBuf::from(program("aws").get_program());
    // The limit only ends a test that hangs.
    run(program("timeout")
        .args(["--signal=KILL", "1200", "unshare", "--net", "--pid", "--mount-proc", "--kill-child", "bash"])
        .args(["tests/data/databases/users.sh", "tests/data/first_boot/aws.py"].map(|file| top().join(file)))
        .args(
            ["aws_db_instance.store", "aws_db_instance.blog"]
                .map(|one| values(&state, one)["address"].as_str().unwrap()),
        )
        .env_clear()
        .env("PATH", format!("/usr/sbin:/usr/bin:{}", aws.parent().unwrap().display()))
        .current_dir(folder.path()));
}
