//! The member that can lead without the loss of a confirmed write. `fence.py` passes the same table.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use serde::Deserialize;

use crate::deploy::survey::Machine;
use crate::deploy::survey::writes::{DataMember, Writes};
use crate::remote::Host;
use crate::remote::protocol::database::{ConfirmedWrites, DatabaseState};
use crate::remote::protocol::reports::Inspection;

#[derive(Deserialize)]
struct Table {
    record: ConfirmedWrites,
    cases: Vec<Case>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Case {
    name: String,
    /// The running members, each with the end of its log on each timeline.
    members: BTreeMap<String, Vec<(u32, u64)>>,
    is_synchronous: bool,
    leader: Option<String>,
}

#[test]
fn the_member_with_the_confirmed_writes_is_that_of_the_shared_table() {
    let table: Table =
        serde_json::from_str(include_str!("../../../../tests/data/decisions/confirmed-writes.json")).unwrap();
    for case in &table.cases {
        let topology = three_members(case.is_synchronous);
        let mut machines = Vec::new();
        for node in topology.node_ids() {
            let mut inspection = Inspection::default();
            if let Some(timelines) = case.members.get(topology[node].name.as_str()) {
                inspection.state.database = Some(DatabaseState {
                    runs: true,
                    timelines: timelines.clone(),
                    confirmed: Some(table.record.clone()),
                    ..DatabaseState::default()
                });
            }
            machines.push(Machine::new(Host::of(&topology, node), Some(node), Ok(inspection)));
        }
        let writes = Writes::of(&topology, &topology.database_clusters[0], &machines);
        let leader = writes.latest(true).filter(|latest| writes.are_all_on(*latest));
        assert_eq!(leader.map(DataMember::name), case.leader.as_deref(), "{}", case.name);
    }
}

fn three_members(is_synchronous: bool) -> Topology {
    let replication = if is_synchronous { "synchronous" } else { "asynchronous" };
    let text = format!(
        "name: shop
nodes: {{all: {{os: debian-13, engine: docker-29, hosts: {{s1: 10.0.0.1, s2: 10.0.0.2, s3: 10.0.0.3}}}}}}
databases: {{db: {{engine: postgres-17, placement: all, replication: {replication}}}}}"
    );
    rancher_topology::load(&text).unwrap()
}
