//! The JSON of `rancher-gen diff` matches its schema.

use serde_json::{Value, json};

use crate::support::cli::rancher_gen;
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::fixtures::diff::diff;
use crate::support::tools::against_schema;

#[test]
fn json_matches_its_schema() {
    let ran = diff(AS_WRITTEN, HARDENED, &["--format", "json"]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    let printed: Value = serde_json::from_str(&ran.out).unwrap();
    let traffic = printed["traffic"].as_array().unwrap();
    let ssh = traffic
        .iter()
        .find(|one| one["services"] == json!(["22/tcp"]) && one["kind"] == "newly refused")
        .unwrap();
    assert_eq!(ssh["to"][0]["names"], json!(["mgmt-host (3 nodes)"]));
    assert_eq!(ssh["listening"], json!(["itself"]));
    assert_eq!(printed["result"], "differs");
    let files = printed["outputs"].as_array().unwrap();
    assert!(
        files.iter().any(|file| file["path"] == "terraform/load-balancers.tf" && file["change"] == "changed")
    );

    let folder = tempfile::tempdir().unwrap();
    let schema: Value = serde_json::from_str(&rancher_gen(folder.path(), &["schema", "diff"]).out).unwrap();
    assert_eq!(against_schema(&schema, &printed), 0);
}
