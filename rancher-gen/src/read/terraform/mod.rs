//! Parses a Terraform state from the output of `terraform show -json`
//! (<https://developer.hashicorp.com/terraform/internals/json-format>, "State Representation"; the resources' attributes are
//! defined by the provider `hashicorp/aws`).
//!
//! A data source describes a resource that is managed elsewhere. It is compared like a managed resource if the topology
//! declares it, and ignored otherwise.

mod groups;
mod resources;

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::audit::{LiveGroup, LiveResource};
use rancher_topology::{Diagnostic, Span};
use serde_json::Value;

/// A parsed state.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Read {
    /// The security groups, named by their `Name` tag or else by their group name.
    pub groups: Vec<LiveGroup>,
    /// The other resources that a topology can describe.
    pub resources: Vec<LiveResource>,
    /// Possibly relevant values that were not understood, each with its resource's address.
    pub notes: Vec<String>,
    /// The addresses of resources that are skipped because they do not affect traffic.
    pub aside: Vec<String>,
}

/// Reads a state.
///
/// # Errors
/// If the text is not the output of `terraform show -json` for a state.
pub fn read(text: &str) -> Result<Read, Vec<Diagnostic>> {
    let wrong = |message: String| {
        let span = Span { start: 0, end: text.len() };
        vec![
            Diagnostic::error("unreadable-state", message, span)
                .help("pass the output of `terraform show -json`, run without a plan file"),
        ]
    };
    let state: Value = serde_json::from_str(text).map_err(|error| wrong(format!("invalid JSON: {error}")))?;
    if state["planned_values"].is_object() {
        return Err(wrong("this is a plan, not a state".to_owned()));
    }
    let root = &state["values"]["root_module"];
    // For an empty state, Terraform prints only the format version.
    let is_empty = state["format_version"].is_string() && state["values"].is_null();
    if !root.is_object() && !is_empty {
        return Err(wrong("not a Terraform state: `values.root_module` is missing".to_owned()));
    }
    let mut resources = Vec::new();
    collect(root, &mut resources);
    let mut reader = Reader { names: BTreeMap::new(), read: Read::default() };
    resources.retain(|resource| reader.is_current(resource));
    let resources = once_each(resources);
    let others = || resources.iter().filter(|one| !resources::vpc::is_rendered(one));
    for resource in others().filter(|one| kind(one) == "aws_security_group") {
        reader.group(resource);
    }
    for resource in others() {
        if !reader.rules(resource) && !resources::is_read(kind(resource)) && !is_elsewhere(resource) {
            reader.unread(resource);
        }
    }
    reader.resources(&resources);
    Ok(reader.read)
}

/// Returns the whole address and the values of each managed resource, by its address within its module.
#[must_use]
pub fn managed(text: &str) -> BTreeMap<String, (String, Value)> {
    let state: Value = serde_json::from_str(text).unwrap_or_default();
    let mut resources = Vec::new();
    collect(&state["values"]["root_module"], &mut resources);
    let entry = |one: &Value| {
        let key = if one["index"].is_null() { String::new() } else { format!("[{}]", one["index"]) };
        let name = one["name"].as_str().unwrap_or_default();
        (format!("{}.{name}{key}", kind(one)), (address(one).to_owned(), one["values"].clone()))
    };
    resources
        .into_iter()
        .filter(|one| !is_elsewhere(one) && one["deposed_key"].is_null())
        .map(entry)
        .collect()
}

/// Collects the resources of a module and its descendants.
fn collect<'s>(module: &'s Value, resources: &mut Vec<&'s Value>) {
    resources.extend(module["resources"].as_array().into_iter().flatten());
    for child in module["child_modules"].as_array().into_iter().flatten() {
        collect(child, resources);
    }
}

/// Returns the managed resources, followed by the data sources that are not duplicates.
fn once_each(resources: Vec<&Value>) -> Vec<&Value> {
    let (read, mut all): (Vec<&Value>, Vec<&Value>) =
        resources.into_iter().partition(|one| is_elsewhere(one));
    let key = |one: &Value| Some((kind(one).to_owned(), one["values"]["id"].as_str()?.to_owned()));
    let mut known: BTreeSet<(String, String)> = all.iter().filter_map(|one| key(one)).collect();
    all.extend(read.into_iter().filter(|one| key(one).is_none_or(|key| known.insert(key))));
    all
}

struct Reader {
    /// Names of groups by the provider's id.
    names: BTreeMap<String, String>,
    read: Read,
}

/// Type prefixes of resources that do not affect traffic.
const ASIDE: [&str; 24] = [
    "aws_acm_",
    "aws_backup_",
    "aws_budgets_",
    "aws_cloudtrail",
    "aws_cloudwatch_",
    "aws_dlm_",
    "aws_dynamodb_",
    "aws_ebs_",
    "aws_ecr_",
    "aws_elasticache_user",
    "aws_iam_",
    "aws_key_pair",
    "aws_kms_",
    "aws_placement_group",
    "aws_s3_",
    "aws_secretsmanager_",
    "aws_sns_",
    "aws_sqs_",
    "aws_ssm_parameter",
    "aws_volume_attachment",
    "local_file",
    "null_resource",
    "random_",
    "tls_",
];

impl Reader {
    fn note(&mut self, resource: &Value, text: &str) {
        self.read.notes.push(format!("{}: {text}", address(resource)));
    }

    /// Returns false for a deposed object, which is left over from a replacement.
    fn is_current(&mut self, resource: &Value) -> bool {
        if !resource["deposed_key"].is_null() {
            self.note(resource, "it was replaced but still exists, and is not compared");
            return false;
        }
        if resource["tainted"] == true {
            self.note(resource, "it is tainted: the next apply replaces it");
        }
        true
    }

    /// Records a resource that is not compared.
    fn unread(&mut self, resource: &Value) {
        let kind = kind(resource);
        // setup.tf has an object for each node. Listing these would hide the user's own resources.
        let is_setup = match resource["name"].as_str() {
            Some("nodes") => kind.starts_with("aws_iam_"),
            Some("setup") => kind.starts_with("aws_s3_"),
            Some("applied" | "bundle" | "data") => kind == "aws_s3_object",
            Some("_domain" | "_logs" | "_snapshots") => true,
            Some("environment") => kind == "terraform_data",
            _ => false,
        };
        if is_setup {
            return;
        }
        if ASIDE.iter().any(|start| kind.starts_with(start)) {
            self.read.aside.push(address(resource).to_owned());
        } else {
            self.note(resource, &format!("`{kind}` may affect traffic, but is not compared"));
        }
    }
}

/// Returns true for a data source.
fn is_elsewhere(resource: &Value) -> bool {
    resource["mode"] == "data"
}

/// Returns true for a data source with which the rendered files read an existing network.
fn is_existing(resource: &Value) -> bool {
    is_elsewhere(resource) && resource["name"] == "_existing"
}

fn kind(resource: &Value) -> &str {
    resource["type"].as_str().unwrap_or_default()
}

fn address(resource: &Value) -> &str {
    resource["address"].as_str().unwrap_or("a resource")
}
