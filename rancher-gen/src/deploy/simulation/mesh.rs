//! The tunnel of a simulated node.

use std::net::Ipv4Addr;
use std::sync::atomic::{AtomicUsize, Ordering};

use serde_json::Value;

use super::files::{Files, below, value};
use crate::remote::protocol::mesh::{
    AwaitHandshakes, JoinMesh, LeaveMesh, MeshMember, ProvideKey, ProvidedKey, PublicKey, RevertMesh,
    RevertedMesh,
};
use crate::remote::protocol::{Done, NodeRequest, encode};

const FOLDER: &str = "mesh/";

#[derive(Clone, Default)]
pub(in crate::deploy) struct Tunnel {
    pub(in crate::deploy) key: Option<PublicKey>,
    pub(in crate::deploy) members: Vec<MeshMember>,
    files: Files,
    is_unproven: bool,
}

impl Tunnel {
    pub(super) fn address(&self) -> Option<Ipv4Addr> {
        value(&self.files, "mesh/mesh.conf", "ADDRESS=")?.parse().ok()
    }

    pub(super) fn is_current(&self, folder: &Files) -> bool {
        !self.is_unproven && self.files == below(folder, FOLDER)
    }

    /// Returns `None` for a request that is about something else.
    pub(super) fn answer(&mut self, request: &dyn NodeRequest, folder: &Files) -> Option<Value> {
        static KEYS: AtomicUsize = AtomicUsize::new(0);
        if request.is::<ProvideKey>() {
            let key =
                self.key.get_or_insert_with(|| PublicKey::invented(KEYS.fetch_add(1, Ordering::Relaxed)));
            return Some(encode(&ProvidedKey { key: key.clone() }));
        }
        // A simulated tunnel has no endpoints.
        if request.is::<RevertMesh>() {
            return Some(encode(&RevertedMesh { is_reverted: false }));
        }
        if let Some(JoinMesh { members }) = request.downcast() {
            self.members.clone_from(members);
            self.files = below(folder, FOLDER);
            self.is_unproven = true;
        } else if request.is::<AwaitHandshakes>() {
            self.is_unproven = false;
        } else if request.is::<LeaveMesh>() {
            *self = Self::default();
        } else {
            return None;
        }
        Some(encode(&Done {}))
    }
}
