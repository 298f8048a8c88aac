//! The choice of outputs, and what a part of the outputs needs from the others.

use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider};
use rancher_topology::topology::NodeId;

use super::docs::many;
use super::{Output, RenderError, built_in, install};

/// The outputs whose files the units run.
const NEEDED_BY_UNITS: [&str; 3] = ["compose", "iptables", "rancher"];

/// The outputs that make a node's folder complete.
const FOR_NODES: [&str; 4] = ["compose", "iptables", "systemd", "install"];

/// The outputs and nodes to render. The default selects everything.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// The names of the outputs. Empty means all. An unknown name is an error.
    ///
    /// Without `install`, the files of the nodes are plain: they work with Compose, systemd and `iptables-restore` alone.
    /// `systemd` then brings along the files that its units name, and [`Rendered::notes`](super::Rendered::notes) names each
    /// key that has no effect.
    pub only: Vec<&'static str>,
    /// If set, only this node's folder is rendered, and it is self-contained.
    pub node: Option<NodeId>,
}

impl Selection {
    /// Selects some outputs, for all nodes.
    ///
    /// ```
    /// let selection = rancher_gen::output::Selection::only(["iptables", "terraform"]);
    /// assert!(selection.has("terraform") && !selection.has("docs"));
    /// ```
    #[must_use]
    pub fn only(outputs: impl IntoIterator<Item = &'static str>) -> Self {
        Self { only: outputs.into_iter().collect(), node: None }
    }

    /// Returns whether an output is rendered.
    #[must_use]
    pub fn has(&self, output: &str) -> bool {
        self.only.is_empty()
            || self.only.contains(&output)
            || self.has_units_alone() && NEEDED_BY_UNITS.contains(&output)
    }

    pub(super) fn is_plain(&self) -> bool {
        !self.has("install")
    }

    /// With `install`, a missing output is a choice: the installer leaves out the firewall's units if there are no rules.
    /// Adding `iptables` to such a selection could lock out the users of a node that is meant to have no firewall.
    fn has_units_alone(&self) -> bool {
        self.only.contains(&"systemd") && !self.only.contains(&"install")
    }

    /// Returns the outputs to render, in their order.
    pub(super) fn outputs<'o>(&self, added: &[&'o dyn Output]) -> Result<Vec<&'o dyn Output>, RenderError> {
        let mut names = Vec::new();
        let mut outputs = Vec::new();
        for &output in built_in().iter().chain(added) {
            // The name decides which files of an earlier run are removed, so two outputs cannot share one.
            if names.contains(&output.name()) {
                return Err(RenderError::DuplicateOutput(output.name()));
            }
            names.push(output.name());
            if self.has(output.name()) {
                outputs.push(output);
            }
        }
        if let Some(name) = self.only.iter().find(|name| !names.contains(name)) {
            return Err(RenderError::UnknownOutput { name, known: names });
        }
        if self.has_units_alone() {
            outputs.push(&install::FilesOfUnits);
        }
        Ok(outputs)
    }

    /// Returns a line for each chosen output that needs more than the selection has.
    pub(super) fn notes(&self, topology: &Topology) -> Vec<String> {
        let mut notes = Vec::new();
        let missing = many::listed(FOR_NODES.iter().filter(|output| !self.has(output)));
        if missing.is_empty() {
            return notes;
        }
        if self.has("terraform") && *topology.network.provider != Provider::Aws {
            notes.push("terraform: it has files only for a network with `provider: aws`".to_owned());
        }
        if self.node.is_none() && self.has("terraform") && *topology.deploy == Deploy::SystemsManager {
            notes.push(format!(
                "terraform: it uploads the nodes' folders, so its plan also needs the outputs {missing}. For machines without software, write `deploy: ssh`"
            ));
        }
        if self.node.is_none() && self.has("ansible") {
            notes.push(format!(
                "ansible: it installs the nodes' folders, which also need the outputs {missing}"
            ));
        }
        if self.has("install") {
            notes.push(format!("install: for a complete node, install.sh also needs the outputs {missing}"));
        }
        let has_part_of_firewall = self.has("compose") || self.has("iptables");
        let has_whole_firewall = self.has("compose") && self.has("iptables") && self.has("systemd");
        if topology.has_container_firewall() && has_part_of_firewall && !has_whole_firewall {
            notes.push("the firewall for containers needs the outputs compose, iptables and systemd: without them, services cannot reach each other, or reach everything. To use a part, write `container-firewall: off`".to_owned());
        }
        if topology.rancher_1.is_some() && self.has("compose") && !self.has("rancher") {
            notes.push("compose: the cluster manager also needs the output rancher".to_owned());
        }
        notes
    }
}
