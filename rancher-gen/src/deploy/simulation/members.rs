//! The members of simulated quorums, their leaders and their key.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rancher_topology::topology::DatabaseCluster;

use crate::deploy::survey::healthy::Files;
use crate::remote::Host;
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::database::{ChangeDatabase, DatabaseAction, DatabaseState};
use crate::remote::protocol::members::{
    ChangeMembers, ExportMemberKey, ImportMemberKey, ListedMember, Member, MemberRole,
};
use crate::remote::protocol::state::NodeState;

#[derive(Default)]
pub(super) struct Members {
    /// The members of all services, in the order in which they have joined. The first one of a service leads while it runs.
    listed: Vec<ListedMember>,
    /// The services with members that each machine has started.
    started: BTreeMap<Ipv4Addr, BTreeSet<String>>,
    /// The address at which the other members reach each installed machine.
    addresses: BTreeMap<Ipv4Addr, Ipv4Addr>,
    key_holders: BTreeSet<Ipv4Addr>,
    /// The services that are a database with `placement`.
    databases: BTreeSet<String>,
}

impl Members {
    /// Returns false for a request that is not about members.
    pub(super) fn perform(&mut self, host: &Host, request: &dyn NodeRequest) -> bool {
        if request.is::<ExportMemberKey>() || request.is::<ImportMemberKey>() {
            self.key_holders.insert(host.address);
            return true;
        }
        if let Some(ChangeDatabase { service, action }) = request.downcast() {
            let is_own = |listed: &ListedMember| listed.is_at(host.node_address());
            match action {
                DatabaseAction::Found { store, .. } => {
                    self.listed.retain(|listed| listed.service != *store || is_own(listed));
                }
                DatabaseAction::TakeLead { .. } => {
                    self.listed.sort_by_key(|listed| listed.service != *service || !is_own(listed));
                }
                DatabaseAction::Renew | DatabaseAction::StartCopy(_) => {}
            }
            return true;
        }
        match request.downcast() {
            Some(ChangeMembers::Add(member)) => _ = self.find_or_add(member, MemberRole::Learner),
            Some(ChangeMembers::Promote(member)) => {
                self.find_or_add(member, MemberRole::Learner).role = MemberRole::Voter;
            }
            Some(ChangeMembers::Remove(member)) => self.listed.retain(|listed| !is_same(listed, member)),
            Some(ChangeMembers::Stop(service)) => {
                self.started.entry(host.address).or_default().remove(service);
            }
            Some(ChangeMembers::Reset(_) | ChangeMembers::Join { .. }) => {}
            None => return false,
        }
        true
    }

    /// Starts the members of the installed files. One that was not announced counts as a founder.
    pub(super) fn install(&mut self, host: &Host, files: &Files) {
        let services =
            files.keys().filter_map(|path| path.strip_prefix("processes/")?.strip_suffix("/members/list"));
        let services: BTreeSet<String> = services.map(str::to_owned).collect();
        for service in &services {
            let votes = files.contains_key(&format!("processes/{service}/members/add"));
            if files
                .contains_key(&format!("processes/{service}/files{}/run", DatabaseCluster::MEMBER_PROGRAM))
            {
                self.databases.insert(service.clone());
            }
            let member = Member {
                service: service.clone(),
                name: host.name.clone(),
                address: host.node_address().to_string(),
            };
            let listed =
                self.find_or_add(&member, if votes { MemberRole::Voter } else { MemberRole::Replica });
            listed.number = u8::from(votes).to_string();
        }
        self.addresses.insert(host.address, host.node_address());
        self.started.insert(host.address, services);
    }

    pub(super) fn uninstall(&mut self, host: &Host) {
        self.started.remove(&host.address);
        self.key_holders.remove(&host.address);
    }

    pub(super) fn add_state(&self, host: &Host, switched_off: &BTreeSet<String>, state: &mut NodeState) {
        state.member_key_digest = self.key_holders.contains(&host.address).then(|| "simulated".to_owned());
        for service in self.started.get(&host.address).into_iter().flatten() {
            state.once_healthy.push(service.clone());
            let runs = |member: &ListedMember| {
                let mut machines = self.started.iter();
                !switched_off.contains(&member.name)
                    && machines
                        .any(|(address, all)| all.contains(service) && member.is_at(self.addresses[address]))
            };
            let mut members: Vec<ListedMember> =
                self.listed.iter().filter(|member| member.service == *service).cloned().collect();
            let voters: Vec<&ListedMember> =
                members.iter().filter(|member| member.role == MemberRole::Voter).collect();
            let knows_them = if voters.is_empty() {
                members.retain(runs);
                for (member, role) in members.iter_mut().zip([MemberRole::Leader, MemberRole::Synchronous]) {
                    member.role = role;
                }
                members.first().is_some_and(|leader| leader.is_at(self.addresses[&host.address]))
            } else {
                voters.iter().any(|voter| voter.is_at(self.addresses[&host.address]))
                    && 2 * voters.iter().filter(|voter| runs(voter)).count() > voters.len()
            };
            if self.databases.contains(service) {
                let leads = knows_them && self.has_majority(switched_off);
                state.database = Some(DatabaseState {
                    runs: true,
                    leads,
                    timelines: vec![(1, 1)],
                    ..DatabaseState::default()
                });
            }
            if knows_them {
                state.members.extend(members);
            }
        }
    }

    fn has_majority(&self, switched_off: &BTreeSet<String>) -> bool {
        let voters = || self.listed.iter().filter(|member| member.role == MemberRole::Voter);
        2 * voters().filter(|voter| !switched_off.contains(&voter.name)).count() > voters().count()
    }

    fn find_or_add(&mut self, member: &Member, role: MemberRole) -> &mut ListedMember {
        let position =
            self.listed.iter().position(|listed| is_same(listed, member)).unwrap_or(self.listed.len());
        if position == self.listed.len() {
            let Member { service, name, address } = member.clone();
            self.listed.push(ListedMember { service, role, name, address, number: "0".to_owned() });
        }
        &mut self.listed[position]
    }
}

fn is_same(listed: &ListedMember, member: &Member) -> bool {
    listed.service == member.service && listed.address == member.address
}
