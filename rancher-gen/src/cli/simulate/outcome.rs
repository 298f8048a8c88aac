//! The text output of `simulate --fail`.

use crate::answers::failure::outcome::{self, Members, failovers, lost, members, notes};
use crate::answers::failure::{partition, verdict, writes};
use crate::answers::flows::{Row, row};
use rancher_topology::Topology;
use rancher_topology::document::Quorum;
use rancher_topology::failure::{Outcome, Simulation, Thing};
use rancher_topology::flow::Flow;

use crate::cli::table::{narrow_table, note};

/// Formats the losses and their causes, followed by the state of every component.
pub(super) fn human(simulation: &Simulation<'_>, outcome: &Outcome) -> String {
    let topology = simulation.topology();
    let lost = lost(simulation, outcome);
    let mut out = verdict::headline(simulation, outcome, lost.len()) + "\n\n";
    out.push_str(&narrow_table(["LOST", "WHY"], &lost));
    let heads = ["PROXY ON", "ACCEPTS VISITORS, BUT CANNOT SERVE"];
    out.push_str(&narrow_table(heads, &partition::failing_proxies(simulation, outcome)));
    out.push_str(&narrow_table(["CANNOT WORK", "ON", "WHY"], &partition::stranded(simulation, outcome)));
    out.push_str(&narrow_table(["SPLIT QUORUM", "KEPT BY"], &partition::quorum_sides(simulation, outcome)));
    let heads = ["FAILOVER", "CLIENTS ARE BRIEFLY INTERRUPTED IF"];
    out.push_str(&narrow_table(heads, &failovers(simulation, outcome)));
    out.push_str(&narrow_table(["CONFIRMED WRITES", "", "WHY"], &writes::rows(simulation, outcome)));
    out.extend(notes(simulation, outcome).iter().map(|text| note(text)));
    let (quorums, services): (Vec<Members>, Vec<Members>) =
        members(topology, outcome).into_iter().partition(|own| own.quorum == Quorum::Majority);
    out.push_str(&narrow_table(
        ["QUORUM", "LEFT", "NEEDED", ""],
        &quorums.iter().map(member).collect::<Vec<_>>(),
    ));
    let entries: Vec<[String; 3]> = outcome
        .entries
        .iter()
        .map(|state| {
            let state_of = if state.of == 0 {
                "has no service behind it"
            } else {
                outcome::state(state.works, outcome, Thing::Entry(state.entry))
            };
            let name = simulation.thing_name(Thing::Entry(state.entry));
            [name, format!("{} of {}", state.left, state.of), state_of.to_owned()]
        })
        .collect();
    out.push_str(&narrow_table(["ENTRY POINT", "TARGETS LEFT", ""], &entries));
    let beside =
        |thing, works| [simulation.thing_name(thing), outcome::state(works, outcome, thing).to_owned()];
    let databases: Vec<[String; 2]> =
        outcome.databases.iter().map(|own| beside(Thing::Database(own.database), own.works)).collect();
    out.push_str(&narrow_table(["DATABASE", ""], &databases));
    let balancers: Vec<[String; 2]> =
        outcome.balancers.iter().map(|own| beside(Thing::LoadBalancer(own.balancer), own.works)).collect();
    out.push_str(&narrow_table(["LOAD BALANCER", ""], &balancers));
    out.push_str(&narrow_table(
        ["SERVICE", "LEFT", "NEEDED", ""],
        &services.iter().map(member).collect::<Vec<_>>(),
    ));
    out.push_str(&flows("LOST FLOW", topology, &outcome.lost_flows));
    out.push_str(&flows("FLOW ON SAME NODE ONLY", topology, &outcome.within_nodes));
    out.push_str(&flows("FLOW CUT BETWEEN SIDES", topology, &outcome.split.cut_flows));
    let is_whole =
        |flow: &&Flow| !outcome.within_nodes.contains(flow) && !outcome.split.cut_flows.contains(flow);
    let whole: Vec<Flow> = outcome.possible.iter().filter(is_whole).cloned().collect();
    out.push_str(&flows("FLOW STILL POSSIBLE", topology, &whole));
    out.truncate(out.trim_end().len());
    out.push('\n');
    out
}

fn member(own: &Members) -> [String; 4] {
    [own.name.clone(), format!("{} of {}", own.left, own.of), own.needed.clone(), own.state.clone()]
}

fn flows(head: &str, topology: &Topology, flows: &[Flow]) -> String {
    let cells = |flow: &Flow| {
        let Row { client, server, ports, route, .. } = row(topology, flow);
        [client.to_owned(), server.to_owned(), ports, route]
    };
    let mut rows: Vec<[String; 4]> = Vec::new();
    for row in flows.iter().map(cells) {
        // A health check and a listener can produce the same row.
        if !rows.contains(&row) {
            rows.push(row);
        }
    }
    narrow_table([head, "SERVER", "PORTS", "ROUTE"], &rows)
}
