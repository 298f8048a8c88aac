//! The `update-delay` of services: the time between the start of one instance and the stop of the next.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use crate::deploy::step::{Effect, ServiceChange};
use crate::remote::locked;

pub(super) struct Pauses<'a> {
    topology: &'a Topology,
    /// The time at which each service last became healthy on a node.
    started: Mutex<BTreeMap<&'a str, Instant>>,
}

impl<'a> Pauses<'a> {
    pub(super) fn new(topology: &'a Topology) -> Self {
        Self { topology, started: Mutex::default() }
    }

    /// Returns the time that has to pass before these changes.
    pub(super) fn before(&self, node: Option<NodeId>, changes: &[ServiceChange]) -> Duration {
        let started = locked(&self.started);
        let mut longest = Duration::ZERO;
        for change in changes {
            if change.effect.stops()
                && let Some((service, delay)) = self.delay_of(node, change)
                && let Some(start) = started.get(service)
            {
                longest = longest.max(delay.saturating_sub(start.elapsed()));
            }
        }
        longest
    }

    /// Records that these changes are complete, and the services healthy.
    pub(super) fn after(&self, node: Option<NodeId>, changes: &[ServiceChange]) {
        let mut started = locked(&self.started);
        for change in changes {
            if !matches!(change.effect, Effect::Remove | Effect::Reload)
                && let Some((service, _)) = self.delay_of(node, change)
            {
                started.insert(service, Instant::now());
            }
        }
    }

    /// Returns the service of a change with its delay, if it has one.
    fn delay_of(&self, node: Option<NodeId>, change: &ServiceChange) -> Option<(&'a str, Duration)> {
        let service = &self.topology[self.topology.service_of_container(node, &change.name)?];
        Some((&service.name, Duration::from_millis(service.update_delay?.milliseconds)))
    }
}

#[test]
#[allow(clippy::unwrap_used)]
fn only_the_next_stop_of_the_same_service_waits() {
    let topology = rancher_topology::load(
        "name: lab
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {n: {count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
services: {web: {image: w:1, placement: n, update-delay: 10h}, mail: {image: m:1, placement: n}}",
    )
    .unwrap();
    let change = |name: &str, effect| [ServiceChange::new(name, effect)];
    let pauses = Pauses::new(&topology);
    pauses.after(None, &change("web", Effect::Remove));
    pauses.after(None, &change("mail", Effect::Replace));
    assert!(pauses.before(None, &change("web", Effect::Replace)).is_zero());
    pauses.after(None, &change("web_1", Effect::Start));
    assert_eq!(pauses.before(None, &change("web", Effect::Remove)).as_secs() / 3_600, 9);
    assert!(pauses.before(None, &change("web", Effect::Start)).is_zero());
    assert!(pauses.before(None, &change("mail", Effect::Replace)).is_zero());
}
