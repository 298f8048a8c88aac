//! The first lines of a plan. They must not promise more than the sections below them.

use std::fmt::Write as _;

use crate::deploy::Consent;
use rancher_topology::change::DataRisk;
use rancher_topology::failure::{Simulation, Thing};
use rancher_topology::product::MismatchKind;
use rancher_topology::rollout::{Interruption, Reason};

use super::Planned;
use super::commands::{engine_versions, kubernetes};
use crate::cli::simulate::words::listed;
use crate::cli::table::paragraph;

pub(super) fn headline(planned: &Planned<'_>, simulation: &Simulation<'_>, commands: &[String]) -> String {
    let mut text = interruptions(planned, simulation);
    if planned.apply.is_disruptive() {
        text.insert_str(0, "terraform apply affects resources that may be in use\n");
    }
    if !planned.engines.is_empty() {
        let nodes = listed(&planned.names(&planned.engines));
        text += &paragraph("", &format!("Docker has to restart with all its containers on {nodes}"));
    }
    if !planned.deployment.unchecked.is_empty() {
        text.push_str("not everything could be checked: see NOT CHECKED below\n");
    }
    if commands.iter().any(|line| line.starts_with("# STOP")) {
        text.push_str("do not apply this yet: see STOP in the commands below\n");
    } else if text.is_empty() && has_warnings(planned) {
        text.push_str("the steps interrupt no service, but read the warnings below\n");
    } else if text.is_empty() {
        text.push_str("all services stay available\n");
    }
    text
}

fn has_warnings(planned: &Planned<'_>) -> bool {
    !planned.plan.stays_available()
        || !planned.deployment.stays_available()
        || !planned.apply.effects().is_empty()
        || planned.apply.commands.iter().any(|line| line.starts_with('#'))
        || !engine_versions(planned).is_empty()
        || !kubernetes(planned).is_empty()
}

/// Returns a summary line for each kind of interruption.
fn interruptions(planned: &Planned<'_>, simulation: &Simulation<'_>) -> String {
    let names = |include: &dyn Fn(&Interruption) -> bool| -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for one in planned.plan.interruptions.iter().filter(|one| include(one)) {
            let name = simulation.thing_name(one.thing);
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    };
    // The model does not know that another address is another machine, and finds only a restart there.
    let is_moved = |thing| {
        planned.obstacles.iter().any(|one| one.option == Some(Consent::Move(simulation.thing_name(thing))))
    };
    let copied = names(&|one| {
        matches!(one.reason, Reason::SharesMovingData(_))
            || planned.copies(one.thing)
                && (one.reason == Reason::DataMoves || one.reason.is_certain() && is_moved(one.thing))
    });
    let (stranded, misreading) = without_usable_data(planned, simulation);
    let shrunk =
        planned.plan.data.iter().filter(|change| matches!(change.risk, DataRisk::FewerMembers { .. }));
    let mut shrunk: Vec<String> =
        shrunk.map(|change| simulation.thing_name(Thing::Service(change.service))).collect();
    shrunk.dedup();
    let mut brief = names(&|one| {
        matches!(
            one.reason,
            Reason::TooFew { .. }
                | Reason::PortChanges(_)
                | Reason::StaleMembers { all: true, restarts: true, .. }
        )
    });
    let stale = names(&|one| matches!(one.reason, Reason::StaleMembers { all: true, restarts: false, .. }));
    let entries = names(&|one| matches!(one.reason, Reason::NoTarget { .. }));
    brief.retain(|name| !stranded.contains(name) && !copied.contains(name));
    let mut needs = names(&|one| matches!(one.reason, Reason::Needs(_)));
    needs.retain(|name| !brief.contains(name) && !entries.contains(name));
    let moved = names(&|one| matches!(one.reason, Reason::AddressChanges(_)));
    let voters = names(&|one| one.reason == Reason::VotersChange);
    let perhaps = names(&|one| !one.reason.is_certain() && one.reason != Reason::VotersChange);
    let mut text = String::new();
    let mut add = |names: &[String], one: &str, several: &str| {
        if !names.is_empty() {
            let words = if names.len() == 1 { one } else { several };
            let _ = writeln!(text, "{} {words}: {}", names.len(), listed(names));
        }
    };
    // The planner adds interruptions that the model does not find, such as those for a copy.
    let known = names(&|_| true);
    let further =
        planned.deployment.interruptions.iter().map(|one| &one.name).filter(|name| !known.contains(name));
    let mut perhaps: Vec<String> = perhaps.iter().chain(further).cloned().collect();
    let upgraded = planned.new.service_ids().filter(|id| planned.upgrades(*id));
    let upgraded: Vec<String> = upgraded.map(|id| simulation.thing_name(Thing::Service(id))).collect();
    perhaps.retain(|name| !upgraded.contains(name));
    add(
        &upgraded,
        "service is down while its data is converted",
        "services are down while their data is converted",
    );
    add(&stranded, "service does not start with its data", "services do not start with their data");
    add(&misreading, "service needs its data converted", "services need their data converted");
    add(&shrunk, "service can lose data", "services can lose data");
    add(&voters, "service can lose its quorum permanently", "services can lose their quorum permanently");
    add(&copied, "service is down while its data is copied", "services are down while their data is copied");
    add(&brief, "service is briefly down", "services are briefly down");
    add(&stale, "service fails until you restart it", "services fail until you restart them");
    add(&entries, "listener has no target for some time", "listeners have no target for some time");
    add(&moved, "load balancer changes its address", "load balancers change their addresses");
    add(&needs, "dependent service is also down", "dependent services are also down");
    add(&perhaps, "service may be interrupted", "services may be interrupted");
    text
}

/// Returns the services that do not start with their data, and those that start and would then use it wrongly.
fn without_usable_data(planned: &Planned<'_>, simulation: &Simulation<'_>) -> (Vec<String>, Vec<String>) {
    let (mut stranded, mut misreading) = (Vec::new(), Vec::new());
    for service in planned.without_data() {
        let changes = planned.plan.data.iter().filter(|change| change.service == service);
        let mut kinds = changes.filter_map(|change| Some(change.mismatch.as_ref()?.kind));
        let name = simulation.thing_name(Thing::Service(service));
        if kinds.any(|kind| matches!(kind, MismatchKind::SortOrder | MismatchKind::SystemTables)) {
            misreading.push(name);
        } else {
            stranded.push(name);
        }
    }
    (stranded, misreading)
}
