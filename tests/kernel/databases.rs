//! The applied configuration: its state, its audit, and the nodes' script.

use std::fs;
use std::path::PathBuf;

use crate::support::database_state::{STATE, values};
use crate::support::examples::top;
use crate::support::terraform_state::resources;
use crate::support::tools::{program, run};

#[test]
fn nodes_create_users_in_real_servers() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("state.json"), STATE.to_string()).unwrap();
    for bundle in resources(&STATE, "aws_s3_object").filter(|one| one["name"] == "bundle") {
        let [key, content] = ["key", "content_base64"].map(|key| bundle["values"][key].as_str().unwrap());
        fs::write(folder.path().join(key.trim_start_matches("nodes/")), content).unwrap();
    }
    let aws = PathBuf::from(program("aws").get_program());
    run(program("timeout")
        .args(["--signal=KILL", "240", "unshare", "--net", "--pid", "--mount-proc", "--kill-child", "bash"])
        .args(["tests/data/databases/users.sh", "tests/data/first_boot/aws.py"].map(|file| top().join(file)))
        .args(
            ["aws_db_instance.store", "aws_db_instance.blog"]
                .map(|one| values(one)["address"].as_str().unwrap()),
        )
        .env_clear()
        .env("PATH", format!("/usr/sbin:/usr/bin:{}", aws.parent().unwrap().display()))
        .current_dir(folder.path()));
}
