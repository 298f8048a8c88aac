//! The applied deployment: from the state of the rendered folder, or from a saved output.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::tree::{self, Tree};
use serde::Deserialize;
use serde_json::Value;

use crate::remote::Host;

#[derive(Debug, Default)]
pub(super) struct Applied {
    /// `None` with `deploy: ssh`.
    pub(super) deployment: Option<Deployment>,
    /// The environment that was applied, if the topology has `environments`.
    pub(super) environment: Option<String>,
    /// The output `load_balancers`, by the names in the topology.
    pub(super) load_balancers: BTreeMap<String, LoadBalancer>,
    /// The ids of the instances. An address identifies a node, because it stays when the node is renamed.
    pub(super) instances: BTreeMap<Ipv4Addr, String>,
}

/// The output `deployment` of `setup.tf`.
#[derive(Debug, Deserialize)]
pub(super) struct Deployment {
    /// The name of the topology. The Terraform of version 0.1.1 does not state it.
    pub(super) topology: Option<String>,
    pub(super) region: String,
    pub(super) bucket: String,
    pub(super) nodes: Vec<Node>,
    /// The digest of each node's bundle.
    pub(super) digests: BTreeMap<Ipv4Addr, String>,
    /// The digests of the applied `.tf` files. Without them, as up to 0.1.2, nodes boot only their applied bundles.
    pub(super) resources: Option<BTreeMap<String, String>>,
    #[serde(default)]
    pub(super) secrets_path: String,
    instances: BTreeMap<String, String>,
    pub(super) load_balancers: Vec<Registration>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) address: Ipv4Addr,
}

/// A classic load balancer or a target group, with its nodes.
#[derive(Debug, Deserialize)]
pub(super) struct Registration {
    pub(super) name: String,
    pub(super) nodes: Vec<String>,
    pub(super) target_group: Option<String>,
    pub(super) drain_timeout: Option<u64>,
}

#[derive(Debug, Deserialize)]
pub(super) struct LoadBalancer {
    pub(super) name: String,
    #[serde(default)]
    pub(super) target_group_arns: BTreeMap<String, String>,
}

impl Applied {
    /// Asks Terraform, or else OpenTofu, for the state of a folder.
    pub(super) fn of_folder(folder: &Path) -> Result<Self, String> {
        if !folder.is_dir() {
            return Err(format!("{} is not a folder", folder.display()));
        }
        let mut problem = None;
        for program in ["terraform", "tofu"] {
            let mut pull = Command::new(program);
            match pull.args(["state", "pull"]).current_dir(folder).stdin(Stdio::null()).output() {
                Ok(output) if output.status.success() => return Self::read(&output.stdout),
                Ok(output) => {
                    let said = anstream::adapter::strip_bytes(&output.stderr).into_vec();
                    let said = String::from_utf8_lossy(&said);
                    problem.get_or_insert(format!("`{program} state pull` failed: {}", said.trim()));
                }
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => drop(problem.get_or_insert(format!("`{program}` cannot be started: {error}"))),
            }
        }
        Err(problem.unwrap_or_else(|| "neither `terraform` nor `tofu` is installed".to_owned()))
    }

    /// Reads a state, all outputs as JSON, or the output `deployment` alone.
    pub(super) fn read(text: &[u8]) -> Result<Self, String> {
        if text.trim_ascii().is_empty() {
            return Err("nothing is applied yet".to_owned());
        }
        let all: Value =
            serde_json::from_slice(text).map_err(|error| format!("this is not JSON: {error}"))?;
        let outputs = all.get("outputs").unwrap_or(&all);
        let unreadable = |error| format!("the outputs do not come from the rendered Terraform: {error}");
        let deployment = if all.get("digests").is_some() { &all } else { &outputs["deployment"]["value"] };
        let environment = outputs["environment"]["value"].as_str().or(deployment["environment"].as_str());
        let environment = environment.map(str::to_owned);
        let deployment = Option::<Deployment>::deserialize(deployment).map_err(unreadable)?;
        let load_balancers = Option::deserialize(&outputs["load_balancers"]["value"]).map_err(unreadable)?;
        let pair =
            |address: &Value, id: &Value| Some((address.as_str()?.parse().ok()?, id.as_str()?.to_owned()));
        let instances = match (all["resources"].as_array(), &deployment) {
            // `apply -target` does not update the outputs.
            (Some(resources), _) => (resources.iter())
                .filter(|one| {
                    one["type"] == "aws_instance" && one["mode"] == "managed" && one["module"].is_null()
                })
                .flat_map(|one| one["instances"].as_array().into_iter().flatten())
                .filter(|one| one["deposed"].is_null() && one["index_key"].is_string())
                .filter_map(|one| pair(&one["attributes"]["private_ip"], &one["attributes"]["id"]))
                .collect(),
            (None, Some(own)) => (own.nodes.iter())
                .filter_map(|node| Some((node.address, own.instances.get(&node.name)?.clone())))
                .collect(),
            (None, None) => (outputs["nodes"]["value"].as_object().into_iter().flatten())
                .filter_map(|(_, node)| pair(&node["private"], &node["id"]))
                .collect(),
        };
        Ok(Self { deployment, environment, load_balancers: load_balancers.unwrap_or_default(), instances })
    }
}

/// Returns the digest of a node's bundle, as `setup.tf` computes it.
pub(super) fn digest(tree: &Tree, host: &Host) -> String {
    let hex = |text: &str| tree::digest(text.as_bytes());
    let folder = format!("nodes/{}/", host.name);
    let own = tree.below(&folder).chain(tree.below("cluster/")).map(|(_, file)| file);
    let shared = ["terraform/node.sh", "terraform/data"].into_iter().filter_map(|path| tree.get(path));
    let mut digests: Vec<String> = own.chain(shared).map(|file| hex(&file.contents)).collect();
    digests.sort();
    hex(&digests.concat())
}
