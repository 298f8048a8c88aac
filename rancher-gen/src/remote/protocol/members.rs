//! The members of a host process, and the requests that change them.

use std::fmt;
use std::net::Ipv4Addr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Done, Input, Invocation, NodeRequest};

/// The part that a member has in its cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum MemberRole {
    /// It takes the writes.
    Leader,
    /// A replica that has each write before the leader confirms it.
    Synchronous,
    /// A replica that can lack the latest writes.
    Replica,
    /// It counts towards the majority.
    Voter,
    /// It is joining, and has no vote yet.
    Learner,
    /// A role that only its product knows.
    #[serde(other)]
    Other,
}

/// A row of the script `list` of a product.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ListedMember {
    pub(crate) service: String,
    pub(crate) role: MemberRole,
    pub(crate) name: String,
    /// A cluster that was configured by hand can have a host name here.
    pub(crate) address: String,
    /// Its meaning depends on the role.
    pub(crate) number: String,
}

impl ListedMember {
    pub(crate) fn is_at(&self, address: Ipv4Addr) -> bool {
        self.address.parse() == Ok(address)
    }

    /// False for a voter or a learner that was announced, and has never run.
    pub(crate) fn has_started(&self) -> bool {
        self.number != "0"
    }

    /// Returns the bytes of log that a replica lacks.
    pub(crate) fn lag(&self) -> Option<u64> {
        self.number
            .parse()
            .ok()
            .filter(|_| matches!(self.role, MemberRole::Synchronous | MemberRole::Replica))
    }
}

/// A member that joins or leaves.
#[derive(Debug, Clone)]
pub(crate) struct Member {
    pub(crate) service: String,
    pub(crate) name: String,
    pub(crate) address: String,
}

#[derive(Debug)]
pub(crate) enum ChangeMembers {
    /// These three go to a member that stays.
    Add(Member),
    Promote(Member),
    Remove(Member),
    /// The node hands over the lead of this service, and stops it.
    Stop(String),
    /// The node sets the data of this service aside.
    Reset(String),
    /// The node keeps the variables for the first start. An empty text removes them.
    Join {
        service: String,
        variables: String,
    },
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct ChangedMembers {
    /// The reply to `Add`.
    pub(crate) join_variables: String,
}

impl NodeRequest for ChangeMembers {
    type Reply = ChangedMembers;

    fn invocation(&self) -> Invocation<'_> {
        let about = |action, Member { service, name, address }: &Member| {
            format!("{action} {service} {name} {address}")
        };
        let (words, input) = match self {
            Self::Add(member) => (about("add", member), Input::Nothing),
            Self::Promote(member) => (about("promote", member), Input::Nothing),
            Self::Remove(member) => (about("remove", member), Input::Nothing),
            Self::Stop(service) => (format!("stop {service}"), Input::Nothing),
            Self::Reset(service) => (format!("reset {service}"), Input::Nothing),
            Self::Join { service, variables } => (format!("join {service}"), Input::Text(variables.clone())),
        };
        Invocation { input, ..Invocation::locked(&["--members", &words]) }
    }
}

/// The private key that signs the certificates of a database's members.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct MemberKey {
    #[serde(rename = "member-key")]
    text: String,
}

impl fmt::Debug for MemberKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("MemberKey(***)")
    }
}

/// Asks for the key. A node without one creates it.
#[derive(Debug)]
pub(crate) struct ExportMemberKey;

impl NodeRequest for ExportMemberKey {
    type Reply = MemberKey;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--members", "export-key"])
    }
}

#[derive(Debug)]
pub(crate) struct ImportMemberKey(pub(crate) MemberKey);

impl NodeRequest for ImportMemberKey {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation {
            input: Input::Text(self.0.text.clone()),
            ..Invocation::locked(&["--members", "import-key"])
        }
    }
}
