//! Single reachability queries, as a reference for code that answers many at once.

use rancher_topology::flow::FlowGraph;
use rancher_topology::load;
use rancher_topology::policy::{SecurityPolicy, Verdict};
use rancher_topology::reach::{Cause, Reach};
use rancher_topology::scalar::Ports;
use rancher_topology::topology::{Endpoint, Topology};

/// Loads a topology and passes it to `then`, together with its `Reach`.
pub(crate) fn with<T>(text: &str, then: impl FnOnce(&Topology, &Reach<'_>) -> T) -> T {
    let topology = load(text).unwrap();
    let flows = FlowGraph::of(&topology);
    let policy = SecurityPolicy::of(&topology, &flows);
    then(&topology, &Reach::of(&topology, &flows, &policy))
}

/// Returns the verdict for direct packets between two endpoints, ignoring listeners, and whether they reach a listener.
pub(crate) fn direct(reach: &Reach<'_>, from: &Endpoint, to: &Endpoint, ports: Ports) -> (Verdict, bool) {
    let answer = reach.ask(&[*from], &[*to], Some(ports));
    let ways = &answer.alike[0].ways;
    let direct = ways.iter().filter(|way| way.hops.iter().all(|hop| hop.kind.as_str() != "load balancer"));
    let verdicts = direct.map(|way| {
        let mut causes = way.refusals().map(|refusal| refusal.cause);
        let no_listener =
            way.refusals().next().is_some() && causes.all(|cause| cause == Cause::NothingListens);
        let doubted = way.hops.iter().any(|hop| !hop.doubts.is_empty());
        match (way.verdict, no_listener) {
            (Verdict::No, true) if doubted => (Verdict::Possible, false),
            (Verdict::No, true) => (Verdict::Yes, false),
            (verdict, _) => (verdict, verdict != Verdict::No),
        }
    });
    verdicts.min_by_key(|(verdict, _)| *verdict).unwrap()
}
