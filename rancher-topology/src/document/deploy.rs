//! The tool that brings rendered files to the nodes.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The tool that brings rendered files to the nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Deploy {
    /// ssh, for `deploy` or the rendered playbook. `ssh` means the same. On AWS, Terraform creates empty nodes.
    #[serde(alias = "ssh")]
    Ansible,
    /// AWS Systems Manager. Nodes install themselves at their first boot, and need no SSH.
    SystemsManager,
}

impl fmt::Display for Deploy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Ansible => "ansible",
            Self::SystemsManager => "systems-manager",
        })
    }
}
