//! `patch` and the JSON Schema accept the output of `rancher-gen tighten`.

use std::fs;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::AS_WRITTEN;
use crate::support::fixtures::tighten::{folder, run};
use crate::support::tools::against_schema;

#[test]
fn patch_applies_the_diff() {
    let folder = folder(AS_WRITTEN);
    let ran = run(&folder, &[]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    assert!(ran.out.starts_with("--- a/cluster.yaml\n+++ b/cluster.yaml\n@@ "), "{}", ran.out);
    fs::write(folder.path().join("rules.diff"), &ran.out).unwrap();
    let input = fs::File::open(folder.path().join("rules.diff")).unwrap();
    let mut patch = Command::new("patch");
    patch.arg("cluster.yaml").current_dir(folder.path()).stdin(input).stdout(Stdio::null());
    assert!(patch.status().expect("install it with `apt-get install patch`").success());
    let patched = fs::read_to_string(folder.path().join("cluster.yaml")).unwrap();
    assert_eq!(patched, rancher_topology::tighten(AS_WRITTEN).unwrap().text);
    let again = run(&folder, &[]);
    assert_eq!((again.code, again.out.as_str()), (Some(0), ""), "{}", again.err);
    assert!(again.err.starts_with("cluster.yaml: 17 rules, nothing to tighten\n"), "{}", again.err);
}

#[test]
fn json_matches_the_text_output_and_its_schema() {
    let folder = folder(AS_WRITTEN);
    let ran = run(&folder, &["--format", "json"]);
    assert_eq!((ran.code, ran.err.as_str()), (Some(1), ""));
    let value: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(value["diff"], run(&folder, &[]).out);
    assert_eq!(value["text"], rancher_topology::tighten(AS_WRITTEN).unwrap().text);
    assert_eq!(
        (&value["tight"], &value["rules-before"], &value["rules-after"]),
        (&false.into(), &15.into(), &17.into())
    );
    let closed = &value["closed"][0];
    assert_eq!((&closed["rule"]["line"], &closed["rule"]["port"]), (&39.into(), &"81/tcp".into()));
    assert_eq!(closed["example"]["to"], "mgmt-host-1");
    assert_eq!(value["kept"].as_array().unwrap().len(), 5);
    let schema: Value =
        serde_json::from_str(&rancher_gen(folder.path(), &["schema", "tighten"]).out).unwrap();
    assert_eq!(schema["title"], "Tightening");
    assert_eq!(against_schema(&schema, &value), 0);
    let mut other = value;
    other.as_object_mut().unwrap().remove("tight");
    other["closed"][0]["rule"]["line"] = "39".into();
    assert_eq!(against_schema(&schema, &other), 2);
}

#[test]
fn patch_applies_the_diff_of_an_absolute_path() {
    let (folder, elsewhere) = (folder(AS_WRITTEN), tempfile::tempdir().unwrap());
    let path = folder.path().join("cluster.yaml");
    let path = path.to_str().unwrap();
    let text = AS_WRITTEN.edited("optional: true}", "optional: true, allow: {host-bits: There were some}}");
    for arguments in [&["tighten", path][..], &["validate", path, "--fix", "--diff"]] {
        fs::write(path, &text).unwrap();
        let ran = rancher_gen(elsewhere.path(), arguments);
        assert!(ran.out.starts_with(&format!("--- a{path}\n+++ b{path}\n@@ ")), "{}", ran.out);
        fs::write(elsewhere.path().join("rules.diff"), &ran.out).unwrap();
        let input = fs::File::open(elsewhere.path().join("rules.diff")).unwrap();
        let mut patch = Command::new("patch");
        patch.args(["-p1", "-d", "/"]).current_dir(elsewhere.path()).stdin(input).stdout(Stdio::null());
        assert!(patch.status().expect("install it with `apt-get install patch`").success());
        assert_ne!(fs::read_to_string(path).unwrap(), text);
        assert_eq!(rancher_gen(elsewhere.path(), arguments).out, "");
    }
}
