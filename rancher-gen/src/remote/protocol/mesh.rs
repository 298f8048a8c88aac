//! The requests that connect the nodes with WireGuard. No private key is part of any.

use std::net::{Ipv4Addr, SocketAddrV4};

use rancher_topology::topology::{NodeId, Topology, Wireguard};
use serde::{Deserialize, Serialize};

use super::{Done, Input, Invocation, NodeRequest};

/// A machine with access to the mesh.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct MeshMember {
    pub(crate) name: String,
    /// Its address in the tunnel.
    pub(crate) address: Ipv4Addr,
    pub(crate) endpoint: SocketAddrV4,
    pub(crate) key: PublicKey,
}

impl MeshMember {
    pub(crate) fn of(topology: &Topology, mesh: &Wireguard, node: NodeId, key: PublicKey) -> Self {
        Self {
            name: topology[node].name.to_string(),
            address: topology[node].address,
            endpoint: mesh.endpoint(node),
            key,
        }
    }

    /// Returns the values that WireGuard gets. The name is only for messages.
    pub(crate) const fn peer(&self) -> (Ipv4Addr, SocketAddrV4, &PublicKey) {
        (self.address, self.endpoint, &self.key)
    }
}

/// It passes from one node to the others, so it is checked: any other text could add a member.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct PublicKey(String);

impl PublicKey {
    /// Returns a key for a machine that is only assumed or simulated.
    pub(crate) fn invented(number: usize) -> Self {
        Self(format!("{number:043}="))
    }
}

impl TryFrom<String> for PublicKey {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_base64 = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte));
        if is_base64 && text.len() == 44 { Ok(Self(text)) } else { Err("this is no public key of WireGuard") }
    }
}

/// Asks for the public key. A node without a private key creates one.
#[derive(Debug)]
pub(crate) struct ProvideKey;

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct ProvidedKey {
    #[serde(rename = "mesh-key")]
    pub(crate) key: PublicKey,
}

impl NodeRequest for ProvideKey {
    type Reply = ProvidedKey;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--mesh", "key"])
    }
}

/// Starts the tunnel, or changes the running one. All machines that are not listed lose their access.
#[derive(Debug)]
pub(crate) struct JoinMesh {
    pub(crate) members: Vec<MeshMember>,
}

impl NodeRequest for JoinMesh {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        let mut lines = Vec::new();
        for MeshMember { name, address, endpoint, key } in &self.members {
            lines.push(format!("{name} {address} {endpoint} {}\n", key.0));
        }
        Invocation { input: Input::Text(lines.concat()), ..Invocation::locked(&["--mesh", "join"]) }
    }
}

/// Waits until the node has a session with each of these members.
#[derive(Debug)]
pub(crate) struct AwaitHandshakes {
    pub(crate) names: Vec<String>,
}

impl NodeRequest for AwaitHandshakes {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--mesh", &format!("await={}", self.names.join(","))])
    }
}

/// Takes back the last [`JoinMesh`], if it has changed the endpoint of a member.
#[derive(Debug)]
pub(crate) struct RevertMesh;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RevertedMesh {
    #[serde(rename = "changed")]
    pub(crate) is_reverted: bool,
}

impl NodeRequest for RevertMesh {
    type Reply = RevertedMesh;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--mesh", "revert"])
    }
}

/// Removes the tunnel and the key.
#[derive(Debug)]
pub(crate) struct LeaveMesh;

impl NodeRequest for LeaveMesh {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--mesh", "leave"])
    }
}
