//! The tunnels of the first example, as its compose files start them.

use rancher_gen::tree::Tree;
use serde_json::Value;

use super::compose::yaml;
use super::examples::{AS_WRITTEN, file, rendered};

/// Each service with its port on the first node. The inbound tunnel listens on that port plus 10,000.
pub const MESHES: [(&str, u16); 4] =
    [("redis", 6379), ("zk-client", 2181), ("zk-leader", 3888), ("zk-quorum", 2888)];

pub fn with_nodes(count: u16) -> Tree {
    rendered(&AS_WRITTEN.replace("count: 3 ", &format!("count: {count} "))).tree
}

/// Returns the services in the cluster manager's compose file for a node.
pub fn services(tree: &Tree, node: u16) -> Value {
    let text = file(tree, &format!("nodes/mgmt-host-{node}/compose.rancher-ha.yaml"));
    yaml(&[text], None)[0]["services"].clone()
}

pub fn words(value: &Value) -> Vec<String> {
    value.as_array().unwrap().iter().map(|word| word.as_str().unwrap().to_owned()).collect()
}
