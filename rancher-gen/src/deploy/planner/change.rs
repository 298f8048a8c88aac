//! The effects of an installation on the services of one node.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::topology::{NodeId, Service, ServiceNetwork};

use crate::deploy::builds::Builds;
use crate::deploy::steps::{Change, Effect, ServiceChange};
use crate::deploy::survey::Survey;
use crate::deploy::version::Version;
use crate::output::compose;
use crate::remote::Reply;

/// Returns the changes of the nodes that have any.
pub(super) fn all(version: &Version, survey: &Survey, builds: &Builds) -> BTreeMap<NodeId, Change> {
    let topology = &version.topology;
    let mut installed = BTreeMap::new();
    for (_, machine) in survey.members() {
        let path = |name| format!("nodes/{}/{name}", machine.host.name);
        installed.extend(machine.reply.compose_files.iter().map(|[name, text]| (path(name), text)));
    }
    let groups =
        compose::recreated(topology, &version.tree, |path| installed.get(path).map(|text| (*text).clone()));
    let redefined: BTreeMap<&str, &[String]> = groups
        .iter()
        .flat_map(|group| group.nodes.iter().map(|node| (node.as_str(), &group.containers[..])))
        .collect();
    let changes = survey.members().map(|(node, machine)| {
        let redefined = redefined.get(machine.host.name.as_str()).copied().unwrap_or_default();
        let mut change = on(version, node, &machine.reply, redefined, builds);
        // The installation records the new address, and the new folder of lost data.
        change.installs |= machine.former_address().is_some() || !machine.reply.lost_data.is_empty();
        change.installs |= !machine.reply.stand_ins.is_empty();
        change.add_stand_ins(topology, &|name| {
            machine.reply.is_healthy(name) && why_no_stand_in(name, &machine.reply).is_none()
        });
        (node, change)
    });
    changes.filter(|(_, change)| change.installs || !change.outdated.is_empty()).collect()
}

/// Returns what keeps a container from starting first on a node.
pub(super) fn why_no_stand_in(name: &str, reply: &Reply) -> Option<&'static str> {
    if reply.with_anonymous_volumes.iter().any(|own| own == name) {
        return Some(
            "its image has an anonymous volume. To share it, name it in `volumes`, and write `update: start-first`",
        );
    }
    reply
        .put
        .iter()
        .any(|path| path.contains("/rancher-gen-network@"))
        .then_some("the unit that creates its node's Docker networks changes")
}

fn on(version: &Version, node: NodeId, reply: &Reply, redefined: &[String], builds: &Builds) -> Change {
    let topology = &version.topology;
    let by_name: BTreeMap<String, &Service> = (topology.instances_on(node).iter())
        .map(|one| (topology.container_name(*one).to_string(), &topology[topology[*one].service]))
        .collect();
    let other_build = |name: &str| {
        let own = by_name.get(name)?;
        let present = if own.is_job() {
            reply.image_of(name).and_then(|image| reply.tagged(image))
        } else {
            reply.build_of(name)
        }?;
        builds.on(node, &own.image).filter(|id| *id != present)
    };
    let rebuilt = reply.wanted.iter().filter(|name| other_build(name).is_some());
    let replaced = replaced(version, node, reply, redefined.iter().chain(rebuilt).cloned().collect());
    let health: BTreeMap<&str, bool> =
        reply.health.iter().map(|(name, why)| (name.as_str(), why.is_none())).collect();
    let change = |name: &str, effect| {
        let mut change = ServiceChange::new(name, effect);
        change.old = reply.image_of(name).map(str::to_owned);
        change.new = by_name
            .get(name)
            .filter(|own| own.is_container() && effect != Effect::Remove)
            .map(|own| own.image.clone());
        change.build =
            other_build(name).filter(|_| change.old.is_none() || change.old == change.new).map(str::to_owned);
        change
    };
    let (mut services, mut outdated) = (Vec::new(), Vec::new());
    for name in &reply.wanted {
        let folder = format!("/etc/rancher-gen/files/{name}/");
        let is_outdated =
            reply.outdated.contains(name) || reply.put.iter().any(|path| path.starts_with(&folder));
        let effect = match health.get(name.as_str()) {
            None => Some(Effect::Start),
            _ if replaced.contains(name) => Some(Effect::Replace),
            // Its new definition is installed already, so the files show no difference.
            _ if reply.held.contains(name) && by_name.get(name).is_some_and(|own| own.is_container()) => {
                Some(Effect::Replace)
            }
            _ if reply.restarts.contains(name) => Some(Effect::Restart),
            Some(false) => Some(Effect::Repair),
            _ if reply.reloads.contains(name) => Some(Effect::Reload),
            _ if reply.interrupted && by_name.get(name).is_some_and(|own| own.is_container()) => {
                Some(Effect::Finish)
            }
            _ => None,
        };
        services.extend(effect.map(|effect| change(name, effect)));
        // Compose keeps a held container whose definition has not changed.
        let may_stay = effect == Some(Effect::Replace) && !replaced.contains(name);
        if is_outdated && (may_stay || matches!(effect, None | Some(Effect::Finish | Effect::Repair))) {
            outdated.push(change(name, Effect::Restart));
        }
    }
    for (name, _) in by_name.iter().filter(|(_, own)| own.is_job() && !own.runs_once()) {
        let marks = [format!("job@{name}."), format!("/files/{name}/"), format!("/processes/{name}/")];
        if other_build(name).is_some()
            || reply.put.iter().any(|path| marks.iter().any(|mark| path.contains(mark)))
        {
            services.push(change(name, Effect::Schedule));
        }
    }
    let removed = health.keys().filter(|name| !reply.wanted.iter().any(|own| own == *name));
    services.extend(removed.map(|name| change(name, Effect::Remove)));
    let jobs = reply.jobs.iter().filter(|job| !by_name.get(&job.name).is_some_and(|own| own.is_job()));
    services.extend(jobs.map(|job| change(&job.name, Effect::RemoveJob)));
    services.sort_by(|one, other| (one.effect, &one.name).cmp(&(other.effect, &other.name)));
    outdated.sort_by(|one, other| one.name.cmp(&other.name));
    let moves_tag =
        reply.tags.iter().any(|[image, tagged]| builds.on(node, image).is_some_and(|id| id != tagged));
    let installs = reply.changed || !reply.was_healthy || !services.is_empty() || moves_tag;
    Change {
        installs,
        is_new: !reply.installed,
        firewall: reply.firewall,
        services,
        outdated,
        ..Change::without_effects(node)
    }
}

/// Adds the containers that Compose creates again for their secrets, or for another container.
fn replaced(version: &Version, node: NodeId, reply: &Reply, mut all: BTreeSet<String>) -> BTreeSet<String> {
    let topology = &version.topology;
    let name = |instance| topology.container_name(instance).to_string();
    for stack in compose::stacks(topology, node) {
        let is_changed =
            reply.put.contains(&stack.path()) || stack.instances.iter().any(|one| all.contains(&name(*one)));
        let stops_together = stack.supervised() && (is_changed || !reply.changed_secrets.is_empty());
        for instance in &stack.instances {
            let service = &topology[topology[*instance].service];
            // The password of a registry comes last, and does not reach the container.
            let used = service.secrets().count() - usize::from(service.registry.is_some());
            let mut secrets = service.secrets().take(used);
            if stops_together
                || secrets.any(|secret| reply.changed_secrets.iter().any(|own| own == secret.as_str()))
            {
                all.insert(name(*instance));
            }
        }
    }
    for instance in topology.instances_on(node) {
        if let ServiceNetwork::Of(owner) = topology[topology[*instance].service].network
            && topology.instance_on(owner, node).is_some_and(|owner| all.contains(&name(owner)))
        {
            all.insert(name(*instance));
        }
    }
    all
}
