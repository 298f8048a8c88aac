//! The reasons why nodes cannot take part in a deployment.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;

use crate::answers::failure::words::listed;
use crate::deploy::obstacle::Obstacle;
use crate::deploy::options::{Consent, Options};
use crate::deploy::survey::Survey;
use crate::remote::Problem;

/// Returns why nodes could not say what would change. Nodes with the same reason share a text.
pub(super) fn problems(topology: &Topology, survey: &Survey, options: &Options) -> Vec<Obstacle> {
    let (mut secrets, mut texts) = (BTreeMap::<&str, Vec<&str>>::new(), BTreeMap::<_, Vec<&str>>::new());
    let withheld = topology.withheld_secrets();
    let (mut locks, mut silent) = (BTreeMap::<&str, u64>::new(), BTreeMap::<_, Vec<&str>>::new());
    for machine in survey.machines.iter().filter(|one| !one.is_skipped) {
        let name = machine.host.name.as_str();
        match &machine.problem {
            Some(Problem::Failed { reply, .. }) if reply.lock.is_some() && !options.dry_run => {
                locks.extend(reply.lock.iter().map(|lock| (lock.holder.as_str(), lock.seconds)));
            }
            Some(Problem::Failed { reply, .. }) if !reply.missing_secrets.is_empty() => {
                for secret in reply.missing_secrets.iter().collect::<BTreeSet<_>>() {
                    let is_withheld = withheld.iter().any(|own| own.as_str() == secret);
                    let secret =
                        if is_withheld { "a secret of a `source` outside the project" } else { secret };
                    secrets.entry(secret).or_default().push(name);
                }
            }
            Some(problem @ Problem::Unreachable(_)) if machine.node.is_some() => {
                silent.entry(problem.of("")).or_default().push(name);
            }
            Some(problem) if machine.node.is_some() => {
                texts
                    .entry((problem.of(""), BTreeSet::from_iter(&machine.reply.refusals)))
                    .or_default()
                    .push(name);
            }
            _ => {}
        }
    }
    let mut all = Vec::from_iter(survey.failed_build.clone());
    for ((text, ids), nodes) in texts {
        let mut obstacle = Obstacle::new(ids.first().map_or("node-failed", |id| id), listed(&nodes) + &text);
        // The node's own message has the advice.
        obstacle.option = (!ids.is_empty()).then(|| Consent::Accept(ids.into_iter().cloned().collect()));
        all.push(obstacle);
    }
    if !silent.is_empty() {
        let lines: Vec<String> = silent.iter().map(|(text, nodes)| listed(nodes) + text).collect();
        let obstacle = Obstacle::new("unreachable", lines.join("\n"));
        let names: Vec<String> = silent.into_values().flatten().map(str::to_owned).collect();
        let leaves_some = names.len() < survey.members().count();
        all.push(if leaves_some {
            obstacle.unless(
                if options.maintenance.is_some() {
                    "To go on with the other nodes"
                } else {
                    "To deploy to the other nodes"
                },
                Consent::Skip(names),
            )
        } else {
            obstacle
        });
    }
    for (holder, seconds) in locks {
        let reason = format!(
            "Another deployment is running: {holder}.\nIf it was interrupted, its lock expires in {seconds} s"
        );
        all.push(Obstacle::new("locked", reason));
    }
    if options.rollback_from.is_some_and(|serial| serial < survey.history.serial) {
        all.push(Obstacle::new("locked", "Another deployment has run meanwhile. Run this again"));
    }
    if !secrets.is_empty() {
        let lines: Vec<String> =
            secrets.iter().map(|(name, nodes)| format!("\n  {name} on {}", listed(nodes))).collect();
        let reason = format!(
            "These secrets have no value:{}\nPass them as NAME=VALUE with: --secrets FILE",
            lines.concat()
        );
        all.push(Obstacle::new("missing-secret", reason));
    }
    all
}
