//! The JSON of `rancher-gen audit` matches its schema.

use serde_json::{Value, json};

use crate::support::cli::rancher_gen;
use crate::support::fixtures::audit::{audit, change, containers, folder, put};
use crate::support::tools::against_schema;

#[test]
fn json_matches_its_schema() {
    let folder = folder();
    let open = "-A RANCHER-GEN-HOST -s 198.51.100.0/24 -p tcp --dport 5000 -j RETURN\n";
    let first = "-A RANCHER-GEN-HOST -p icmp --icmp-type 3";
    change(folder.path(), first, &format!("{open}{first}"));
    let (listed, _) = containers();
    put(folder.path(), "containers.json", listed.lines().next().unwrap());
    let resource = json!({"address": "aws_instance.a", "type": "aws_instance", "values": {"id": "i-1"}});
    let vpc = json!({"address": "aws_vpc.a", "type": "aws_vpc",
        "values": {"id": "v-1", "tags": {"Name": "rancher-vpc"}, "cidr_block": "10.0.0.0/16"}});
    let group = json!({"address": "aws_security_group.a", "type": "aws_security_group",
        "values": {"id": "sg-1", "name": "server-nodes"}});
    let state = json!({"values": {"root_module": {"resources": [resource, vpc, group]}}});
    put(folder.path(), "state.json", &state.to_string());
    let ran = audit(folder.path(), &["containers.json", "state.json", "--format", "json"]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    let printed: Value = serde_json::from_str(&ran.out).unwrap();
    let of: Vec<&Value> = printed.as_array().unwrap().iter().map(|one| &one["of"]).collect();
    assert_eq!(of, ["rules", "containers", "state"]);
    for one in printed.as_array().unwrap() {
        assert_eq!(one["result"], "differs");
        assert!(!one["differences"].as_array().unwrap().is_empty(), "{one}");
    }
    let schema: Value = serde_json::from_str(&rancher_gen(folder.path(), &["schema", "audit"]).out).unwrap();
    assert_eq!(against_schema(&schema, &printed), 0);
    let mut wrong = printed;
    wrong[0]["differences"][0]["example"]["dport"] = json!("many");
    assert_eq!(against_schema(&schema, &wrong), 1);
}
