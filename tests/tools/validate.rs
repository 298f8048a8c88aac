//! The JSON and SARIF of `rancher-gen validate` match their schemas.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::support::cli::{rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::fixtures::validate::{GOOD, REFUSED, WARNED, WRONG};
use crate::support::tools::{feed, installed, python};

/// Validates topologies with all kinds of findings, and returns the parsed output.
fn printed(format: &str) -> Vec<Value> {
    let allowed = WARNED.edited("name: x #", "allow: {unused-allow: It waits}\nname: x #");
    let texts = [GOOD, WARNED, WRONG, REFUSED, "", "name: [", AS_WRITTEN, HARDENED, &allowed];
    let print = |text: &&str| {
        let ran = rancher_gen_fed(Path::new("."), &["validate", "-", "--format", format], text);
        serde_json::from_str(&ran.out).unwrap_or_else(|error| panic!("{error}\n{}{}", ran.out, ran.err))
    };
    texts.iter().map(print).collect()
}

/// Returns the schema violations in `documents`.
fn mistakes(schema: &Value, documents: &[Value]) -> String {
    let script = "
import json, sys
from jsonschema import validators
asked = json.load(sys.stdin)
reader = validators.validator_for(asked['schema'])
reader.check_schema(asked['schema'])
for document in asked['documents']:
    for error in reader(asked['schema']).iter_errors(document): print(error.json_path, error.message)
";
    feed(python().args(["-c", script]), &json!({"schema": schema, "documents": documents}).to_string())
}

#[test]
fn json_output_matches_its_schema() {
    let schema = rancher_gen(Path::new("."), &["schema", "findings"]).out;
    let schema: Value = serde_json::from_str(&schema).unwrap();
    let all = printed("json");
    assert_eq!(mistakes(&schema, &all), "");
    assert_ne!(mistakes(&schema, &[json!({"findings": [{"id": 1}]})]), "");
    let finding = &all[1]["findings"][0];
    assert_eq!(finding["id"], "unused-allow");
    assert_eq!(finding["severity"], "warning");
    let start = WARNED.find("unused-allow").unwrap();
    assert_eq!(finding["labels"][0]["start"], json!({"line": 3, "column": 49, "byte": start}));
    assert_eq!(finding["labels"][0]["end"], json!({"line": 3, "column": 61, "byte": start + 12}));
    // Applying the edits as plain text gives the same result as `--fix`.
    let mut text = WARNED.to_owned();
    for edit in finding["fix"]["edits"].as_array().unwrap().iter().rev() {
        let byte = |point: &str| usize::try_from(edit[point]["byte"].as_u64().unwrap()).unwrap();
        text.replace_range(byte("start")..byte("end"), edit["text"].as_str().unwrap());
    }
    let fixed = rancher_gen_fed(Path::new("."), &["validate", "-", "--fix"], WARNED).out;
    assert_eq!(text, fixed);
}

#[test]
fn sarif_output_matches_its_schema() {
    let schema = fs::read_to_string(installed("schemas/sarif-schema-2.1.0.json")).unwrap();
    let schema: Value = serde_json::from_str(&schema).unwrap();
    let all = printed("sarif");
    assert_eq!(mistakes(&schema, &all), "");
    let run = &all[1]["runs"][0];
    let result = &run["results"][0];
    assert_eq!(result["level"], "warning");
    let index = usize::try_from(result["ruleIndex"].as_u64().unwrap()).unwrap();
    assert_eq!(run["tool"]["driver"]["rules"][index]["id"], result["ruleId"]);
    let rules = run["tool"]["driver"]["rules"].as_array().unwrap();
    let has_example = |rule: &&Value| rule["help"]["markdown"].as_str().unwrap().contains("```yaml");
    assert_eq!(rules.iter().filter(has_example).collect::<Vec<_>>(), [&rules[index]]);
    // A crab is one character and two UTF-16 code units.
    let deleted = &result["fixes"][0]["artifactChanges"][0]["replacements"][0]["deletedRegion"];
    assert_eq!(deleted["endColumn"], json!(87), "{deleted}");
    let refused = &all[3]["runs"][0]["invocations"][0];
    assert_eq!(refused["executionSuccessful"], false);
    let waiting = all[3]["runs"][0]["invocations"][0]["toolExecutionNotifications"].as_array().unwrap();
    let json = &printed("json")[3]["unchecked"];
    assert_eq!(waiting.len(), json.as_array().unwrap().len());
}
