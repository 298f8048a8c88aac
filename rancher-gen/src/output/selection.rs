//! The choice of outputs, and what a part of the outputs needs from the others.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::document::{Deploy, Provider};
use rancher_topology::topology::{NodeId, Service};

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
    /// Without `install`, `systemd` brings along the files that its units name. [`Rendered::notes`](super::Rendered::notes)
    /// says what else the chosen outputs need.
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
        if topology.has_container_firewall() && self.has("compose") != self.has("iptables") {
            notes.push("the containers need both outputs compose and iptables, and firewall.sh has to load the rules. To use one alone, write `container-firewall: off`".to_owned());
        }
        if self.has("install") {
            notes.push(format!("install: for a complete node, install.sh also needs the outputs {missing}"));
            return notes;
        }

        let services = self.services(topology);
        if self.has("systemd") {
            let steps = steps_of_the_installer(topology, &services);
            if !steps.is_empty() {
                notes.push(format!("systemd: only install.sh or `deploy` sets up {}", steps.join("; ")));
            }
        } else if self.has("compose") {
            let processes = names(&services, |service| service.process().is_some());
            if !processes.is_empty() {
                notes.push(format!(
                    "compose: the output systemd has what runs outside containers: {processes}"
                ));
            }
            if topology.rancher_1.is_some() && !self.has("rancher") {
                notes.push("compose: the cluster manager also needs the output rancher".to_owned());
            }
        }
        let built = names(&services, |service| service.build().is_some());
        if self.has("compose") && !built.is_empty() {
            notes.push(format!(
                "compose: only `deploy` builds images, so bring those of {built} to the nodes yourself"
            ));
        }
        notes
    }

    fn services<'t>(&self, topology: &'t Topology) -> Vec<&'t Service> {
        let is_here = |service: &&Service| self.node.is_none_or(|node| service.placement.contains(&node));
        topology.services.iter().filter(is_here).collect()
    }
}

/// Returns the features that need more than their files in the right places.
fn steps_of_the_installer(topology: &Topology, services: &[&Service]) -> Vec<String> {
    let features = [
        (topology.kubernetes.is_some(), "Kubernetes"),
        (topology.wireguard.is_some(), "the keys of the mesh"),
        (!topology.database_clusters.is_empty(), "the members of databases"),
        (topology.acme.is_some(), "the account for certificates"),
        (topology.backups.is_some(), "backups"),
        (topology.alerts.is_some(), "alerts"),
    ];
    let mut steps = Vec::new();
    for (is_used, feature) in features {
        if is_used {
            steps.push(feature.to_owned());
        }
    }
    let with_certificate = names(services, |service| service.certificate.is_some());
    if !with_certificate.is_empty() {
        steps.push(format!("the certificates of {with_certificate}"));
    }
    // Compose passes the secrets of the other containers.
    let with_secrets = names(services, |service| {
        (service.process().is_some() || service.is_job()) && service.secrets().next().is_some()
    });
    if !with_secrets.is_empty() {
        steps.push(format!("the secrets of {with_secrets}"));
    }
    let waiting = names(services, Service::runs_once);
    if !waiting.is_empty() {
        steps.push(format!("the runs of {waiting}"));
    }
    steps
}

fn names(services: &[&Service], is_named: impl Fn(&Service) -> bool) -> String {
    let named = services.iter().filter(|service| is_named(service));
    many::some(named.map(|service| service.name.as_str()).collect::<BTreeSet<_>>())
}
