//! The commands that carry out a plan.

use std::fmt::Write as _;
use std::path::Path;

use crate::deploy::{Consent, Obstacle, Refusal};
use crate::output::{needs_deploy, ssh};
use crate::quote::sh;
use indexmap::IndexSet;
use rancher_topology::change;
use rancher_topology::change::Fate;
use rancher_topology::change::resources::lost_machines;
use rancher_topology::document::Deploy;
use rancher_topology::failure::Thing;
use rancher_topology::rollout::{Action, Plan, Reason};
use rancher_topology::topology::{NodeId, Service, ServiceId, Topology};

use super::Planned;
use crate::cli::environment;

/// The program that updates the nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tool {
    /// `rancher-gen deploy`. Unless its command is complete, it accepts only harmless copies: a script reads no STOP.
    Deploy { is_complete: bool },
    /// The playbook or `update.py`.
    Rendered,
}

/// Returns the commands in the order to run them.
pub(super) fn commands(planned: &Planned<'_>, tool: Tool) -> Vec<String> {
    let tool = if tool == Tool::Rendered && needs_deploy(planned.new).is_some() {
        Tool::Deploy { is_complete: false }
    } else {
        tool
    };
    let mut all = Vec::new();
    if planned.is_empty() {
        return all;
    }
    let file = quoted(Path::new(&planned.file));
    if !planned.errors.is_empty() {
        all.push("# STOP: first fix the new errors, which `rancher-gen validate` explains".to_owned());
    }
    if !planned.without_data().is_empty() {
        all.push("# STOP: first save the stored data that the update does not copy".to_owned());
    }
    let mut refused = copied(planned);
    refused.retain(|id| changes_voters(planned.new, &planned.plan, *id));
    for id in planned.plan.losing_voters.iter().filter(|id| !refused.contains(id)) {
        let name = &planned.new[*id].name;
        all.push(format!("# STOP: change one member of {name} per update: it can lose its quorum and data"));
    }
    for id in refused {
        let name = &planned.new[id].name;
        all.push(format!(
            "# STOP: move one member of {name} per update: its data can hold the old addresses"
        ));
        all.push("# The update below refuses to copy that data, unless you add the option `move`".to_owned());
    }
    all.extend(kubernetes(planned));
    let is_harmful = |obstacle: &Obstacle| match obstacle.option {
        Some(Consent::Move(_)) => false,
        Some(Consent::Upgrade(_)) => tool != Tool::Deploy { is_complete: true },
        _ => true,
    };
    if !all.iter().any(|line| line.starts_with("# STOP")) {
        let reasons = planned
            .obstacles
            .iter()
            .filter(|one| is_harmful(one))
            .filter_map(|one| one.reason.lines().next());
        all.extend(reasons.map(|reason| format!("# STOP: {reason}")));
    }
    all.extend(engine_versions(planned));
    let updates_nodes = planned.changes_folders || planned.updates_remaining_nodes();
    let has_bucket = *planned.new.deploy == Deploy::SystemsManager;
    let applies = (tool == Tool::Rendered || !planned.is_release)
        && (planned.changes_terraform || (updates_nodes && has_bucket));
    if tool == Tool::Rendered || applies || (updates_nodes && has_certificates(planned)) {
        all.push(format!(
            "rancher-gen render {file}{}{} --out {}",
            environment::option(planned.new.environment.as_deref()),
            planned.sources.repeated(),
            quoted(planned.folder)
        ));
    }
    if updates_nodes && has_certificates(planned) {
        all.push(format!(
            "{} pki # the folder with this cluster's certificates",
            quoted(&planned.folder.join("certificates.sh"))
        ));
    }
    if has_bucket {
        let manual = concat!(
            env!("CARGO_PKG_REPOSITORY"),
            "/blob/main/docs/configuration/secrets.md#in-parameter-store"
        );
        let reminder = |name| format!("# put the secret {name} into Parameter Store: see {manual}");
        all.extend(planned.secrets.keys().filter(|name| !planned.nodes_supply(name)).map(reminder));
    }
    if applies {
        all.extend(planned.apply.commands.iter().cloned());
    }
    let uninstalls = planned.uninstalled();
    let updates_clients = has_bucket && planned.updates_database_clients();
    if updates_nodes || updates_clients || (tool != Tool::Rendered && !uninstalls.is_empty()) {
        all.push(update(planned, tool));
    }
    for node in &planned.engines {
        let login = if has_bucket {
            format!("# in a session on {}: sudo", planned.new[*node].name)
        } else {
            ssh::as_root(planned.new, *node)
        };
        all.push(format!(
            "{login} systemctl restart docker # reads new settings, and restarts all containers there"
        ));
    }
    for node in uninstalls.into_iter().filter(|_| tool == Tool::Rendered) {
        let login = ssh::as_root(planned.old, node);
        all.push(format!("{login} /var/lib/rancher-gen/folder/install.sh --uninstall"));
    }
    all
}

impl Planned<'_> {
    /// True if the steps change nodes, apart from removing those that leave.
    fn updates_remaining_nodes(&self) -> bool {
        let tasks = &self.deployment.tasks;
        for step in tasks.chunk_by(|task, next| task.step == next.step) {
            // A node that leaves can be drained first, in the same step.
            let removes_node = step.iter().any(|task| task.action == "uninstall");
            let changes_node = step.iter().any(|task| !matches!(task.action, "build" | "order-certificates"));
            if changes_node && !removes_node {
                return self.deployment.changes_nodes();
            }
        }
        false
    }

    /// Returns the old nodes that leave the topology, and whose machines go on running.
    fn uninstalled(&self) -> Vec<NodeId> {
        let deleted = lost_machines(self.old, self.new);
        let nodes = self.plan.steps.iter().filter_map(|step| match step.action {
            Action::Uninstall(node) => Some(node),
            _ => None,
        });
        nodes.filter(|node| !deleted.contains(node)).collect()
    }
}

/// Returns a reminder for each pool whose existing nodes need another version of Docker.
pub(super) fn engine_versions(planned: &Planned<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    for pool in planned.new.pools.iter().filter(|pool| pool.has_docker()) {
        if let Some(old) = planned.old.pools.iter().find(|old| old.name == pool.name)
            && old.has_docker()
            && old.engine.version != pool.engine.version
        {
            lines.push(format!("# pool {}: replace {} with {} yourself", pool.name, old.engine, pool.engine));
        }
    }
    if !lines.is_empty() {
        lines.push("# install.sh does not change an installed engine".to_owned());
    }
    lines
}

/// Returns the comments about a Kubernetes cluster.
pub(super) fn kubernetes(planned: &Planned<'_>) -> Vec<String> {
    let (old, new) = (planned.old, planned.new);
    let mut stops = change::kubernetes::stops(old, new);
    // Terraform deletes a machine at once, so `deploy` would come too late to drain it.
    let deleted = lost_machines(old, new).into_iter().filter(|node| old.kubernetes_on(*node).is_some());
    for name in deleted
        .map(|node| &old[node].name)
        .filter(|name| new.kubernetes.is_some() && new.node_named(name).is_none())
    {
        stops.push(format!(
            "first take {name} out of the cluster: rancher-gen kubernetes remove OLD-FILE {name}"
        ));
    }
    let notes = change::kubernetes::notes(old, new).into_iter().map(|text| format!("# {text}"));
    stops.into_iter().map(|text| format!("# STOP: {text}")).chain(notes).collect()
}

fn has_certificates(planned: &Planned<'_>) -> bool {
    planned.new.services.iter().any(|service| service.certificate.is_some())
}

/// Returns the services whose data the update can copy.
fn copied(planned: &Planned<'_>) -> Vec<ServiceId> {
    let is_copied = |id| {
        planned
            .plan
            .fates
            .iter()
            .any(|(_, fate)| matches!(fate, Fate::Copied { service, .. } if *service == id))
    };
    let copied =
        planned.plan.data.iter().filter(|change| change.can_be_copied() && is_copied(change.service));
    let mut copied: Vec<ServiceId> = copied.map(|change| change.service).collect();
    copied.dedup();
    copied.retain(|id| !planned.refuses_copy(*id));
    copied
}

/// Returns true if a quorum of several members gets other voters. With copied data, etcd looks for its peers at their old addresses.
pub(super) fn changes_voters(new: &Topology, plan: &Plan, id: ServiceId) -> bool {
    let mut interruptions = plan.interruptions.iter();
    new[id].placement.len() > 1
        && interruptions.any(|own| own.thing == Thing::Service(id) && own.reason == Reason::VotersChange)
}

/// Returns false for a copy of data that would break a quorum, and for a risk that an edit of the file avoids. No
/// printed command has these options.
pub(super) fn is_proposed(new: &Topology, plan: &Plan, consent: &Consent) -> bool {
    if let Consent::Accept(ids) = consent {
        let avoidable = [Refusal::MemberIndex.id(), Refusal::UnsafeVersion.id()];
        return !ids.iter().any(|id| avoidable.contains(&id.as_str()));
    }
    let Consent::Move(name) = consent else { return true };
    !new.service_ids().any(|id| new[id].name.as_str() == name && changes_voters(new, plan, id))
}

/// Returns the command that updates the nodes.
pub(super) fn update(planned: &Planned<'_>, tool: Tool) -> String {
    let mut copied = copied(planned);
    copied.retain(|id| !changes_voters(planned.new, &planned.plan, *id));
    let has_bucket = *planned.new.deploy == Deploy::SystemsManager;
    let is_new =
        planned.new.services.iter().flat_map(Service::secrets).any(|name| planned.secrets.contains_key(name))
            || planned.secrets.keys().any(|name| name.as_str() == crate::rollout::WITHHELD_SECRET);
    if let Tool::Deploy { is_complete } = tool {
        let mut command = format!(
            "rancher-gen deploy {}{}{}",
            quoted(Path::new(&planned.file)),
            environment::option(planned.new.environment.as_deref()),
            planned.sources.repeated()
        );
        for (is_needed, file) in
            [(is_new, "secrets.env"), (has_certificates(planned), "pki/certificates.yaml")]
        {
            command.extend([" --secrets ", file].into_iter().filter(|_| is_needed && !has_bucket));
        }
        let consents = planned.obstacles.iter().filter_map(|one| one.option.as_ref());
        let consents = consents.filter(|one| {
            is_proposed(planned.new, &planned.plan, one) && (is_complete || matches!(one, Consent::Move(_)))
        });
        command.extend(consents.map(|one| format!(" {one}")).collect::<IndexSet<_>>());
        return command;
    }
    let options = |prefix: &str| {
        let mut options = String::new();
        for (option, services) in [("move", &copied), ("leave", &planned.plan.replicated)] {
            let names: Vec<&str> = services.iter().map(|id| planned.new[*id].name.as_str()).collect();
            if !names.is_empty() {
                let _ = write!(options, " {prefix}{option}={}", names.join(","));
            }
        }
        options
    };
    if has_bucket {
        return format!("{}{}", quoted(&planned.folder.join("terraform/update.py")), options("--"));
    }
    let secrets = if is_new { " -e @../../secrets.yaml --ask-vault-pass" } else { "" };
    let certificates = if has_certificates(planned) { " -e @\"$OLDPWD/pki/certificates.yaml\"" } else { "" };
    let folder = quoted(&planned.folder.join("ansible"));
    format!("(cd {folder} && ansible-playbook site.yaml{secrets}{certificates}{})", options("-e "))
}

fn quoted(path: &Path) -> String {
    let text = path.display().to_string();
    sh(&text).unwrap_or(text)
}
