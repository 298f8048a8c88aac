//! The nodes and folders in the nodes' `cluster.json`. They describe the machines that cannot answer.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::change::Folder;
use serde::{Deserialize, Serialize};

use super::Machine;
use crate::deploy::history::Place;
use crate::remote::Host;
use crate::remote::protocol::state::ClusterRecord;

#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Recorded {
    /// The addresses of the nodes.
    addresses: BTreeSet<Ipv4Addr>,
    /// The folders, with the addresses of their nodes.
    data: BTreeSet<Place>,
    /// The folders of nodes without a recorded address. The playbook leaves out those outside `--limit`.
    unplaced: BTreeSet<RecordedFolder>,
}

/// A line in the `data` of `cluster.json`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct RecordedFolder {
    node: String,
    service: String,
    path: String,
}

/// The `cluster.json` of a node.
#[derive(PartialEq, Eq)]
struct ReportedRecord<'a> {
    record: &'a ClusterRecord,
    /// True if no node has a newer history.
    is_newest: bool,
}

impl Recorded {
    /// Reads the records that the nodes of the topology have.
    pub(super) fn read(topology: &Topology, machines: &[Machine]) -> Self {
        let mut recorded = Self::default();
        for ReportedRecord { record, is_newest } in reported_records(machines) {
            recorded.addresses.extend(record.nodes.values());
            // A node that has missed deployments can name folders that never got data, or that have moved since.
            if is_newest {
                recorded.add_folders(topology, record);
            }
        }
        recorded
    }

    /// A machine at a new address has brought the folders along that it reports.
    pub(super) fn forget_data_at_former_addresses(&mut self, machines: &[Machine]) {
        for machine in machines {
            let Some(address) = machine.former_address() else { continue };
            for claim in &machine.state.data {
                self.data.remove(&(address, claim.service.clone(), claim.path.clone()));
            }
        }
    }

    pub(super) fn has_node_at(&self, address: Ipv4Addr) -> bool {
        self.addresses.contains(&address)
    }

    pub(super) fn data_at(&self, address: Ipv4Addr) -> impl Iterator<Item = &Place> {
        self.data
            .range((address, String::new(), String::new())..)
            .take_while(move |(recorded_address, _, _)| *recorded_address == address)
    }

    /// Returns the folders of the machines without an installation, and then those without an address.
    pub(super) fn unreported_folders(&self, machines: &[Machine]) -> Vec<Folder> {
        let mut folders = Vec::new();
        for machine in machines.iter().filter(|machine| !machine.state.installed) {
            for (_, service, path) in self.data_at(machine.host.address) {
                folders.push(Folder::new(&machine.host.name, service, path));
            }
        }
        for folder in &self.unplaced {
            folders.push(Folder::new(&folder.node, &folder.service, &folder.path));
        }
        folders
    }

    fn add_folders(&mut self, topology: &Topology, record: &ClusterRecord) {
        for folder in record.data.iter().filter_map(|line| RecordedFolder::parse(line)) {
            match address_of(&folder.node, record, topology) {
                Some(address) => self.data.insert((address, folder.service, folder.path)),
                None => self.unplaced.insert(folder),
            };
        }
    }
}

impl RecordedFolder {
    fn parse(line: &str) -> Option<Self> {
        let mut columns = line.splitn(3, '\t').map(str::to_owned);
        Some(Self { node: columns.next()?, service: columns.next()?, path: columns.next()? })
    }
}

/// Returns the recorded machines that the topology lacks. `machines` are its nodes.
pub(super) fn former_hosts(topology: &Topology, machines: &[Machine]) -> Vec<Host> {
    let mut names = BTreeMap::new();
    let mut destinations = BTreeMap::new();
    for ReportedRecord { record, .. } in reported_records(machines) {
        names.extend(record.nodes.iter().map(|(name, address)| (*address, name)));
        destinations.extend(&record.ssh);
    }
    for machine in machines {
        names.remove(&machine.host.address);
        // A node that still has its former address would otherwise be uninstalled through it.
        if machine.state.installed {
            for address in &machine.state.addresses {
                names.remove(address);
            }
        }
    }
    let mut hosts = Vec::new();
    for (address, name) in names {
        hosts.push(Host::former(topology, name, address, destinations.get(&address).copied()));
    }
    hosts
}

/// Returns the `data` of `cluster.json`.
pub(super) fn lines(folders: &BTreeSet<Folder>) -> Vec<String> {
    folders.iter().map(|folder| format!("{}\t{}\t{}", folder.node, folder.service, folder.path)).collect()
}

fn reported_records(machines: &[Machine]) -> Vec<ReportedRecord<'_>> {
    let asked = machines.iter().filter(|machine| !machine.is_skipped && machine.state.cluster.is_some());
    let newest_serial = asked.clone().map(|machine| machine.history.serial).max();
    let mut records = Vec::new();
    for machine in asked {
        if let Some(record) = &machine.state.cluster {
            records.push(ReportedRecord { record, is_newest: Some(machine.history.serial) == newest_serial });
        }
    }
    records.dedup();
    records
}

/// Returns the recorded address of a node, or else the one in the topology.
fn address_of(name: &str, record: &ClusterRecord, topology: &Topology) -> Option<Ipv4Addr> {
    if let Some(address) = record.nodes.get(name) {
        return Some(*address);
    }
    topology.node_named(name).map(|node| topology[node].machine_address)
}
