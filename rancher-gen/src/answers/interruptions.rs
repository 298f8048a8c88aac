//! The interruptions of an update as sentences.

use rancher_topology::change::DataRisk;
use rancher_topology::failure::{Simulation, Thing};
use rancher_topology::product::member_commands;
use rancher_topology::rollout::{Interruption, Plan, Reason};
use rancher_topology::topology::{NodeId, Topology};

use super::failure::words::listed;

/// Returns the reason for an interruption. `is_copied` is true if the update copies the data that has to move.
pub(crate) fn reason(
    (old, new): (&Topology, &Topology),
    plan: &Plan,
    simulation: &Simulation<'_>,
    interruption: &Interruption,
    is_copied: bool,
) -> String {
    let Interruption { thing, steps, .. } = interruption;
    let nodes: &[NodeId] = if let Thing::Service(id) = thing { &new[*id].placement } else { &[] };
    let noun = |count| if let Thing::Service(id) = thing { new[*id].noun(count) } else { "containers" };
    let targets = plan.data.iter().find_map(|change| match &change.risk {
        DataRisk::OtherNode { to, .. } if Thing::Service(change.service) == *thing => Some(&to[..]),
        _ => None,
    });
    let on =
        || listed(&targets.unwrap_or(nodes).iter().map(|node| new[*node].name.as_str()).collect::<Vec<_>>());
    let reason = match &interruption.reason {
        Reason::TooFew { .. } if steps.is_some_and(|(first, last)| first != last) => {
            format!("it stops on its old node before it starts on {}", on())
        }
        Reason::TooFew { of: 1, .. } => format!("its only {} stops and starts again", noun(1)),
        Reason::TooFew { left, of, needed, .. } => {
            format!("only {left} of {of} {} stay up, and it needs {needed}", noun(2))
        }
        Reason::DataMoves if !is_copied => {
            format!("it moves to {}, and leaves data behind", on())
        }
        Reason::FailsOver => "clients have to reconnect when its active member stops".to_owned(),
        Reason::FollowsServer => "it restarts if a dependency on its node gets another address".to_owned(),
        Reason::NoCopy => "some of its data can lack a current copy while a member is down".to_owned(),
        Reason::RestartWarning(warning) => warning.clone(),
        Reason::DataMoves => format!("its data is copied to {} before it starts there", on()),
        Reason::SharesMovingData(path) => format!("it uses {path} too, so it stops while that is copied"),
        Reason::PortChanges(server) => {
            format!(
                "the port of {} and the settings that refer to it change in different steps",
                new[*server].name
            )
        }
        Reason::Needs(thing) => format!("it needs {}", simulation.thing_name(*thing)),
        Reason::AddressChanges(address) => {
            format!("{address} stops answering, so all clients need the new address")
        }
        Reason::VotersChange => {
            let mut sentences = vec![
                "its voters change, so it can lose its quorum permanently: change one member per \
                 update, and add or remove it with the server's own tool"
                    .to_owned(),
            ];
            if let Thing::Service(id) = interruption.thing {
                sentences.extend(member_commands(old, new, id));
            }
            sentences.join(". ")
        }
        Reason::NotAwaited => {
            format!(
                "it has no health check, so the next {} may stop before the previous one is ready",
                noun(1)
            )
        }
        Reason::ServerMoves { server, settings } => {
            let names: Vec<&str> = settings.iter().map(|setting| setting.name.as_str()).collect();
            let node = settings.first().map(|setting| &old[setting.node]);
            let node = node.map_or_default(|node| format!("{} ({})", node.name, node.address));
            let (server, verb) = (&new[*server], if names.len() == 1 { "points" } else { "point" });
            let address = server.placement.first().map(|node| new[*node].address.to_string());
            format!(
                "{} {verb} to {node}, but {} moves: use {} to reach {}",
                listed(&names),
                server.name,
                address.unwrap_or_default(),
                server.name
            )
        }
        other => mismatch(old, new, other),
    };
    let clients: Vec<&str> = interruption.clients.iter().map(|id| new[*id].name.as_str()).collect();
    match clients.len() {
        0 => reason,
        1 => format!("{reason}; {} uses it", clients[0]),
        _ => format!("{reason}; {} use it", listed(&clients)),
    }
}

/// Describes an interruption on the way between two things.
fn mismatch(old: &Topology, new: &Topology, reason: &Reason) -> String {
    match reason {
        Reason::StaleMembers { server, all: true, restarts: true, .. }
            if !rancher_topology::product::stored_data(new, *server).is_empty()
                && new[*server].placement.len() == 1 =>
        {
            format!("it has the old address of {} until it is replaced", new[*server].name)
        }
        Reason::StaleMembers { server, all, restarts, .. } => {
            let server = &new[*server].name;
            let problem = if *all {
                format!("{server} runs at none of the addresses in its list")
            } else {
                format!("its list has addresses at which {server} has stopped, so it has to try another one")
            };
            match (restarts, all) {
                (false, _) => format!("{problem}: restart it, because the update does not"),
                (true, true) => {
                    format!("{problem}: add the new nodes in one update, and remove the old ones in the next")
                }
                (true, false) => problem,
            }
        }
        Reason::NoTarget { since_apply: true, .. } => {
            "after the apply, none of its targets runs the service yet".to_owned()
        }
        Reason::NoTarget { .. } => "none of its targets runs the service".to_owned(),
        Reason::Blocked(server) => {
            format!("the new firewall of {server} blocks its old instances before they stop")
        }
        Reason::FormerPeers(nodes) => {
            let names: Vec<&str> = nodes.iter().map(|node| old[*node].name.as_str()).collect();
            format!("keepalived on {} also claims the virtual address: stop it there first", listed(&names))
        }
        Reason::FirstAddress { balancer, node, all, .. } => {
            let clients = if *all { "it connects" } else { "some of its instances connect" };
            format!("{clients} to {} on {}, which reboots", new[*balancer].name, new[*node].name)
        }
        Reason::StuckAddress(node) => {
            format!("its virtual address cannot move to another subnet while {} reboots", new[*node].name)
        }
        _ => String::new(),
    }
}
