//! The tool that brings rendered files to the nodes.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The tool that deploys the rendered files to the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Deploy {
    /// `deploy` or the rendered playbook connects over ssh. `ansible` is a synonym of this value. On AWS,
    /// Terraform creates the nodes with nothing installed.
    #[serde(alias = "ansible")]
    Ssh,
    /// AWS Systems Manager. Nodes install themselves at their first boot, and need no SSH.
    SystemsManager,
}

impl fmt::Display for Deploy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Ssh => "ssh",
            Self::SystemsManager => "systems-manager",
        })
    }
}
