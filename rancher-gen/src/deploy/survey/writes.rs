//! The members of a database that have its confirmed writes. `templates/postgres/member/fence.py` applies the same rule without `deploy`.

use rancher_topology::Topology;
use rancher_topology::document::DatabaseReplication;
use rancher_topology::topology::DatabaseCluster;

use super::Machine;
use super::members::listed_by;
use crate::answers::failure::words::listed;
use crate::deploy::request::PointInTime;
use crate::remote::protocol::database::{ConfirmedWrites, DatabaseState};

/// A member that has reported its state.
#[derive(Clone, Copy)]
pub(in crate::deploy) struct DataMember<'a> {
    pub(in crate::deploy) machine: &'a Machine,
    pub(in crate::deploy) state: &'a DatabaseState,
}

impl<'a> DataMember<'a> {
    pub(in crate::deploy) fn name(self) -> &'a str {
        &self.machine.host.name
    }
}

pub(in crate::deploy) struct Writes<'a> {
    cluster: &'a DatabaseCluster,
    /// The number of members in the file.
    size: usize,
    pub(in crate::deploy) members: Vec<DataMember<'a>>,
    /// The newest record that any of them knows.
    pub(in crate::deploy) confirmed: Option<&'a ConfirmedWrites>,
    /// True if its etcd has a majority.
    pub(in crate::deploy) has_majority: bool,
}

impl<'a> Writes<'a> {
    pub(in crate::deploy) fn of(
        topology: &Topology,
        cluster: &'a DatabaseCluster,
        machines: &'a [Machine],
    ) -> Self {
        let placement = &topology[cluster.server].placement;
        let mut members = Vec::new();
        for machine in placement.iter().filter_map(|node| machines.get(node.position())) {
            if let (Some(state), None) = (&machine.state.database, &machine.problem) {
                members.push(DataMember { machine, state });
            }
        }
        let records = members.iter().filter_map(|member| member.state.confirmed.as_ref());
        let confirmed = records.max_by_key(|record| (record.timeline, record.lsn, record.time));
        let has_majority =
            machines.iter().any(|machine| !listed_by(machine, &topology[cluster.store].name).is_empty());
        Self { cluster, size: placement.len(), members, confirmed, has_majority }
    }

    pub(in crate::deploy) fn leader(&self) -> Option<DataMember<'a>> {
        self.members
            .iter()
            .copied()
            .filter(|member| member.state.leads)
            .max_by_key(|member| member.state.position())
    }

    /// Returns the member with the latest writes. Of equal ones, it is a former leader or synchronous replica.
    pub(in crate::deploy) fn latest(&self, has_to_run: bool) -> Option<DataMember<'a>> {
        let with_data = self.members.iter().copied().filter(|member| member.state.position().is_some());
        let able = with_data.filter(|member| member.state.runs || !has_to_run);
        // A stopped member knows only the position of its last record.
        able.rev().max_by_key(|member| {
            (!has_to_run && self.is_holder(*member), member.state.position(), self.is_holder(*member))
        })
    }

    /// True if a member was the leader or its synchronous replica, and still has those writes.
    pub(in crate::deploy) fn is_holder(&self, member: DataMember<'_>) -> bool {
        self.confirmed.is_some_and(|record| {
            member.state.has(record) && record.holders.iter().any(|name| name == member.name())
        })
    }

    /// True if a running member can lead without the loss of a confirmed write.
    pub(in crate::deploy) fn are_all_on(&self, member: DataMember<'_>) -> bool {
        let running = || self.members.iter().copied().filter(|other| other.state.runs);
        let is_latest = running().all(|other| other.state.position() <= member.state.position());
        let Some(record) =
            self.confirmed.filter(|_| *self.cluster.replication != DatabaseReplication::Asynchronous)
        else {
            return is_latest;
        };
        // The record is some seconds old, and only its holders are sure to have the writes since then.
        let has_witness = running().any(|other| self.is_holder(other)) || running().count() == self.size;
        member.state.has(record) && is_latest && has_witness
    }

    /// Returns the holders of the record whose PostgreSQL does not answer.
    pub(in crate::deploy) fn absent_holders(&self) -> Vec<&'a str> {
        let holders = self.confirmed.iter().flat_map(|record| &record.holders).map(String::as_str);
        holders
            .filter(|name| !self.members.iter().any(|member| member.name() == *name && member.state.runs))
            .collect()
    }

    /// Returns sentences about the writes that a member may lack, and about the members that have them.
    pub(in crate::deploy) fn describe_loss(&self, member: DataMember<'_>) -> String {
        let (name, database) = (member.name(), &self.cluster.name);
        let Some(record) = self.confirmed else {
            return format!("It is not known whether {name} has all confirmed writes of {database}.");
        };
        let time = PointInTime::from_seconds(record.time);
        let mut text = if member.state.has(record) {
            format!("{name} can lack the writes that {database} has confirmed since {time}.")
        } else {
            format!("{name} lacks writes that {database} has confirmed up to {time}.")
        };
        let absent: Vec<&str> = self.absent_holders().into_iter().filter(|holder| *holder != name).collect();
        let ahead = self
            .members
            .iter()
            .filter(|other| other.state.runs && other.state.position() > member.state.position());
        let ahead: Vec<&str> = ahead.map(|other| other.name()).collect();
        if !ahead.is_empty() {
            text = format!("{text} There are later ones on {}.", listed(&ahead));
        }
        if !absent.is_empty() {
            text = format!("{text} They were on {}, where {database} does not answer.", listed(&absent));
        }
        text
    }
}
