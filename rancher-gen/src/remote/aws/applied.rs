//! The applied deployment: from the state of the rendered folder, or from a saved output.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::tree::{self, Tree};
use serde::Deserialize;
use serde::de::DeserializeOwned;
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
    /// The name of the topology. An applied state can lack it.
    pub(super) topology: Option<String>,
    environment: Option<String>,
    pub(super) region: String,
    pub(super) bucket: String,
    pub(super) nodes: Vec<Node>,
    /// The digest of each node's bundle.
    pub(super) digests: BTreeMap<Ipv4Addr, String>,
    /// The digests of the applied `.tf` files. If the state lacks them, nodes boot only their applied bundles.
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

/// The answer of `terraform state pull`.
#[derive(Deserialize)]
struct State {
    #[serde(default)]
    outputs: Outputs,
    resources: Option<Vec<Resource>>,
}

/// The answer of `terraform output -json`.
#[derive(Default, Deserialize)]
struct Outputs {
    deployment: Option<Output<Deployment>>,
    load_balancers: Option<Output<BTreeMap<String, LoadBalancer>>>,
    /// Where the rendered files lack these two, the user can have outputs of the same names.
    environment: Option<Output<Value>>,
    nodes: Option<Output<Value>>,
}

#[derive(Deserialize)]
struct Output<T> {
    value: Option<T>,
}

#[derive(Deserialize)]
struct NodeOutput {
    private: Option<String>,
    id: Option<String>,
}

#[derive(Deserialize)]
struct Resource {
    #[serde(rename = "type")]
    kind: String,
    mode: String,
    module: Option<String>,
    /// Their attributes depend on the type.
    #[serde(default)]
    instances: Vec<Value>,
}

/// An `aws_instance` with a name as its key, as the rendered files have them.
#[derive(Deserialize)]
struct Instance {
    #[serde(rename = "index_key")]
    _name: String,
    deposed: Option<String>,
    attributes: InstanceAttributes,
}

#[derive(Deserialize)]
struct InstanceAttributes {
    private_ip: Ipv4Addr,
    id: String,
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
        let unreadable = |error| format!("the outputs do not come from the rendered Terraform: {error}");
        let State { outputs, resources } = if all.get("digests").is_some() {
            let deployment = Some(Output { value: Some(Deployment::deserialize(&all).map_err(unreadable)?) });
            State { outputs: Outputs { deployment, ..Outputs::default() }, resources: None }
        } else if all["resources"].is_array() {
            State::deserialize(&all).map_err(unreadable)?
        } else {
            let outputs = Outputs::deserialize(all.get("outputs").unwrap_or(&all)).map_err(unreadable)?;
            State { outputs, resources: None }
        };
        let deployment = value(outputs.deployment);
        let environment =
            if_rendered(outputs.environment).or_else(|| deployment.as_ref()?.environment.clone());
        let load_balancers = value(outputs.load_balancers);
        let instances = match (resources, &deployment) {
            // `apply -target` does not update the outputs.
            (Some(resources), _) => instances_in(resources),
            (None, Some(deployment)) => (deployment.nodes.iter())
                .filter_map(|node| Some((node.address, deployment.instances.get(&node.name)?.clone())))
                .collect(),
            (None, None) => if_rendered::<BTreeMap<String, NodeOutput>>(outputs.nodes)
                .unwrap_or_default()
                .into_values()
                .filter_map(|node| Some((node.private?.parse().ok()?, node.id?)))
                .collect(),
        };
        Ok(Self { deployment, environment, load_balancers: load_balancers.unwrap_or_default(), instances })
    }
}

fn if_rendered<T: DeserializeOwned>(output: Option<Output<Value>>) -> Option<T> {
    serde_json::from_value(value(output)?).ok()
}

fn value<T>(output: Option<Output<T>>) -> Option<T> {
    output?.value
}

/// Returns the ids of the nodes' instances. The user's own instances can have another form.
fn instances_in(resources: Vec<Resource>) -> BTreeMap<Ipv4Addr, String> {
    let are_nodes = |resource: &Resource| {
        resource.kind == "aws_instance" && resource.mode == "managed" && resource.module.is_none()
    };
    let instances = resources.into_iter().filter(are_nodes).flat_map(|resource| resource.instances);
    instances
        .filter_map(|instance| Instance::deserialize(instance).ok())
        .filter(|instance| instance.deposed.is_none())
        .map(|instance| (instance.attributes.private_ip, instance.attributes.id))
        .collect()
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
