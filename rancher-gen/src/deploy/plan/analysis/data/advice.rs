//! The remedies that several obstacles about data name.

use rancher_topology::topology::{Backup, ServiceId};

use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Advice, AdviceEffect, Obstacle};
use crate::deploy::survey::{Machine, unfinished};

pub(super) fn move_instead_of_rollback(service: &str) -> String {
    format!("A rollback moves no data. Deploy the earlier file instead, with: --move {service}")
}

/// Adds the advice for a service with backups. The command names all services that lack their data.
pub(super) fn with_restore(input: PlanInput<'_>, service: ServiceId, obstacle: Obstacle) -> Obstacle {
    let PlanInput { topology, request, options, survey, .. } = input;
    if topology.backup_of(service).is_none() {
        return obstacle;
    }
    let (mut names, mut with_data) = (Vec::new(), Vec::new());
    let mut has_archive = false;
    for backup in topology.all_backups() {
        let name = topology[backup.service].name.as_str();
        let is_in = |names: &[String]| names.iter().any(|named| named == name);
        let is_lost = is_gone_everywhere(input, backup) && !is_in(&options.leave);
        let is_restored = request.restores_own_backups() && is_in(request.restored_services());
        if backup.service != service && !is_lost && !is_restored {
            continue;
        }
        names.push(name);
        has_archive |= backup.archive.is_some();
        if survey.machines.iter().any(|machine| has_files(machine, name)) {
            with_data.push(name);
        }
    }
    // The newest data has the mistake that an interrupted restore was to remove.
    if survey.unfinished_choice(&topology[service].name).is_some() {
        let owned: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        if let Some(advice) =
            unfinished::restore(topology, &survey.machines, &survey.history, &owned.iter().collect())
        {
            return obstacle.advising_with_care(advice);
        }
    }
    if has_archive {
        names.extend(["--at", "latest"]);
    }
    if with_data.is_empty() {
        return obstacle.advising(Advice::run(
            "To restore its backup",
            AdviceEffect::Repairs,
            "restore",
            &names,
        ));
    }
    let purpose = format!(
        "To restore its backup, which discards the later writes that {} still has",
        listed(&with_data)
    );
    obstacle.advising_with_care(Advice::run(&purpose, AdviceEffect::Discards, "restore", &names))
}

fn has_files(Machine { state, pending, .. }: &Machine, service: &str) -> bool {
    let mut claims = state.data.iter().filter(|claim| claim.service == service);
    claims.any(|claim| !state.lost_data.contains(&claim.path) && !pending.empty_data.contains(&claim.path))
}

/// True if each node of a service lacks one of the folders of its backup.
fn is_gone_everywhere(input: PlanInput<'_>, backup: &Backup) -> bool {
    let service = &input.topology[backup.service];
    let mut machines = service.placement.iter().map(|node| input.survey.of(*node));
    machines.all(|machine| backup.folders.iter().any(|path| is_gone(machine, &service.name, path)))
}

fn is_gone(machine: &Machine, service: &str, path: &str) -> bool {
    let is_lost = machine.state.lost_data.iter().any(|lost| lost == path);
    let is_empty = machine.pending.empty_data.iter().any(|empty| empty == path);
    is_lost || (is_empty && !machine.state.claims(service, path))
}
