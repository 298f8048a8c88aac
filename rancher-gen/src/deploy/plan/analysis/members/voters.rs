//! The difference between a quorum's list of voters and the file.

use crate::answers::failure::words::listed;
use rancher_topology::topology::{NodeId, ServiceId};

use super::{Members, has_survivor, is_empty, is_on, listed_by, stays};
use crate::deploy::plan::PlanInput;
use crate::deploy::step::members::MemberStep;
use crate::deploy::survey::Machine;
use crate::remote::Host;
use crate::remote::protocol::members::{ListedMember, Member, MemberRole};

/// A quorum that has a majority.
struct Quorum<'a> {
    input: PlanInput<'a>,
    id: ServiceId,
    name: &'a str,
    /// A healthy member that stays.
    voter: &'a Machine,
    members: Vec<&'a ListedMember>,
}

impl Members {
    /// The error is the reason for a refusal.
    pub(super) fn change_voters(&mut self, input: PlanInput<'_>, id: ServiceId) -> Result<(), String> {
        let is_derived = input.topology.database_cluster_of(id).is_some();
        // The user of a written service can have reasons for any state, and keeps the commands of its product.
        let quorum = match Quorum::find(input, id) {
            Some(quorum) if quorum.strangers().is_empty() => quorum,
            _ if !is_derived => return Ok(()),
            // The only voter takes its new address by itself.
            Some(quorum) if quorum.members.len() == 1 && input.topology[id].placement.len() == 1 => {
                return Ok(());
            }
            Some(quorum) => return Err(quorum.refuse_strangers()),
            None => return refuse_without_majority(input, id),
        };
        let leaving = quorum.leaving(is_derived);
        quorum.check_majority_without(&leaving)?;
        let voter = &quorum.voter.host;
        for listed in &leaving {
            let member = Member {
                service: quorum.name.to_owned(),
                name: listed.name.clone(),
                address: listed.address.clone(),
            };
            self.first_steps.push(MemberStep::Remove { voter: voter.clone(), member });
        }
        for (node, machine) in input.survey.members().filter(|(_, machine)| stays(input, id, machine)) {
            let known =
                quorum.member_on(machine).filter(|_| !leaving.iter().any(|member| is_on(member, machine)));
            self.join(input, id, node, voter, known);
        }
        self.managed.insert(id);
        Ok(())
    }

    /// Adds the steps that a node still needs to vote. `known` is its row in the list of the quorum.
    pub(super) fn join(
        &mut self,
        input: PlanInput<'_>,
        id: ServiceId,
        node: NodeId,
        voter: &Host,
        known: Option<&ListedMember>,
    ) {
        let host = &input.survey.of(node).host;
        let has_started = known.is_some_and(ListedMember::has_started);
        let member = Member {
            service: input.topology[id].name.to_string(),
            name: host.name.clone(),
            address: host.node_address().to_string(),
        };
        if !has_started {
            let step = MemberStep::Add {
                voter: voter.clone(),
                member: member.clone(),
                host: host.clone(),
                is_known: known.is_some(),
            };
            self.additions.entry(node).or_default().push(step);
        }
        if !has_started || known.is_some_and(|member| member.role == MemberRole::Learner) {
            let step = MemberStep::Promote { voter: voter.clone(), member, host: host.clone() };
            self.promotions.entry(node).or_default().push(step);
        }
    }
}

impl<'a> Quorum<'a> {
    fn find(input: PlanInput<'a>, id: ServiceId) -> Option<Self> {
        let name = input.topology[id].name.as_str();
        let mut staying =
            input.survey.members().map(|(_, machine)| machine).filter(|machine| stays(input, id, machine));
        let voter = staying.find(|machine| !listed_by(machine, name).is_empty())?;
        Some(Self { input, id, name, voter, members: listed_by(voter, name) })
    }

    fn member_on(&self, machine: &Machine) -> Option<&'a ListedMember> {
        self.members.iter().copied().find(|member| is_on(member, machine))
    }

    fn machine_of(&self, member: &ListedMember) -> Option<&'a Machine> {
        self.input.survey.machines.iter().find(|machine| is_on(member, machine))
    }

    fn is_healthy(&self, member: &ListedMember) -> bool {
        // A successor can have the `mesh-address` of its former machine.
        let mut machines = self.input.survey.machines.iter();
        machines.any(|machine| is_on(member, machine) && !listed_by(machine, self.name).is_empty())
    }

    /// Returns the nodes that work, although the quorum does not list them at their address.
    fn strangers(&self) -> Vec<&'a str> {
        let mut names = Vec::new();
        for machine in self.input.survey.machines.iter().filter(|machine| stays(self.input, self.id, machine))
        {
            let is_listed = self.member_on(machine).is_some();
            if !is_listed && !listed_by(machine, self.name).is_empty() {
                names.push(machine.host.name.as_str());
            }
        }
        names
    }

    fn refuse_strangers(&self) -> String {
        if self.members.len() == 1 {
            return format!(
                "{} on {} gets another address, as with a new `mesh`, and new members could not reach it.\n\
                 First deploy that change with its single node. Add the other nodes to `placement` in a second deployment.",
                self.name, self.voter.host.name
            );
        }
        format!(
            "{} on {} has another address than in this file, or belongs to another cluster than on {}.\n\
             Keep the addresses of running members. To change one, replace its node with a new one. To change all, as a new `mesh` does, \
             restore a backup onto empty servers.",
            self.name,
            listed(&self.strangers()),
            self.voter.host.name
        )
    }

    /// Returns the members to remove, the dead ones first. A voter that has lost its data, or the end of it, must not vote under its old id.
    fn leaving(&self, owns_all_members: bool) -> Vec<&'a ListedMember> {
        let Self { input, id, .. } = *self;
        let mut leaving = self.members.clone();
        leaving.retain(|member| match self.machine_of(member) {
            Some(machine) if stays(input, id, machine) => {
                // A written service can keep its data in another folder than the file says.
                let is_certain =
                    owns_all_members || !machine.state.installed || !machine.state.lost_data.is_empty();
                let has_lost_end =
                    owns_all_members && machine.state.has_crashing_voter && machine.takes_part();
                member.has_started() && (has_lost_end || (is_certain && is_empty(input, id, machine)))
            }
            Some(machine) => {
                owns_all_members
                    || machine.leaves()
                    || machine.state.health.names().any(|name| name == self.name)
            }
            // A written service can have members outside the file.
            None => {
                owns_all_members
                    || input.survey.machines.iter().any(|machine| machine.host.name == member.name)
            }
        });
        leaving.sort_by_key(|member| self.is_healthy(member));
        leaving
    }

    fn check_majority_without(&self, leaving: &[&ListedMember]) -> Result<(), String> {
        // The removal of a dead voter never costs the majority.
        if !leaving.iter().any(|member| self.is_healthy(member)) {
            return Ok(());
        }
        let mut voters = self.members.clone();
        voters.retain(|voter| {
            voter.role == MemberRole::Voter && leaving.iter().all(|member| member.address != voter.address)
        });
        let down: Vec<&str> =
            voters.iter().filter(|voter| !self.is_healthy(voter)).map(|voter| voter.name.as_str()).collect();
        if 2 * down.len() < voters.len() {
            return Ok(());
        }
        Err(format!(
            "{} would lose its majority with a healthy member, because it is down on {down}.\nRepair or replace {down} first.",
            self.name,
            down = listed(&down)
        ))
    }
}

/// Empty members would found a second cluster beside the survivors, with an empty database.
fn refuse_without_majority(input: PlanInput<'_>, id: ServiceId) -> Result<(), String> {
    let machines = input.topology[id].placement.iter().map(|node| input.survey.of(*node));
    let empty: Vec<&str> = machines
        .filter(|machine| is_empty(input, id, machine))
        .map(|machine| machine.host.name.as_str())
        .collect();
    if empty.is_empty() || !has_survivor(input, id) {
        return Ok(());
    }
    Err(format!(
        "{} has no majority that could accept {}, and another node can still have the data.\n\
         Start the missing members, and run the command again. A first deployment needs all of them.\n\
         If most members are gone for good, see {}/blob/main/docs/configuration/postgresql.md#two-servers-are-gone",
        input.topology[id].name,
        listed(&empty),
        env!("CARGO_PKG_REPOSITORY")
    ))
}
