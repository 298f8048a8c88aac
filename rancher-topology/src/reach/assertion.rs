//! Checks the assertions of a topology and finds counterexamples.

use super::Reach;
use super::answer::{Alike, Cause, ReachEndpoint, Way};
use crate::flow::ConnectionEndpoint;
use crate::policy::{Endpoints, Verdict};
use crate::scalar::Ports;
use crate::topology::{Assertion, Endpoint};

/// A connection that contradicts an assertion.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Counterexample {
    /// The endpoint that opens the connection.
    pub client: ReachEndpoint,
    /// The endpoint that accepts the connection, or should accept it.
    pub server: ReachEndpoint,
    /// The ports; `None` when the server listens on none.
    pub ports: Option<Ports>,
    /// False if the assertion only possibly fails.
    pub certain: bool,
    /// The path that is allowed or blocked.
    pub way: Way,
}

impl Reach<'_> {
    /// Returns a counterexample, or `None` if the assertion holds.
    ///
    /// `can` requires every client to reach every server on all given ports. Without ports, one reachable port is
    /// enough.
    ///
    /// `cannot` requires that no client reaches any server on any of the ports. An explicit port of a node, load
    /// balancer or database must be blocked even if it has no listener. If the rules forbid the connection and nothing
    /// enforces them, the counterexample's path has [`Way::unenforced`].
    #[must_use]
    pub fn contradicted(&self, assertion: &Assertion) -> Option<Counterexample> {
        let mut answer = self.ask(&assertion.subject, &assertion.object, assertion.ports);
        if !assertion.can {
            answer.alike.extend(self.ask_over_v6(assertion));
        }
        let found = if assertion.can {
            let worst = |alike: &&Alike| {
                let others = answer.alike.iter().filter(|other| {
                    assertion.ports.is_none()
                        && other.pairs == alike.pairs
                        && alike.clients.iter().all(|own| other.clients.contains(own))
                        && alike.servers.iter().all(|own| other.servers.contains(own))
                });
                others.map(|other| other.verdict).chain([alike.verdict]).min()
            };
            let failed = answer.alike.iter().filter(|alike| worst(alike) != Some(Verdict::Yes));
            failed.max_by_key(|alike| alike.verdict)
        } else {
            let passes = |alike: &&Alike| passes(alike, assertion.ports.is_some()).map(|found| rank(&found));
            answer.alike.iter().filter(|alike| passes(alike).is_some()).min_by_key(passes)
        }?;
        let (verdict, way) = match passes(found, assertion.ports.is_some()) {
            Some(passed) if !assertion.can => passed,
            _ => (found.verdict, found.ways.first()?),
        };
        let client = found.clients.first()?.clone();
        // The client can be among the servers, but is never paired with itself.
        let other = found.servers.iter().find(|server| **server != client);
        Some(Counterexample {
            server: other.or(found.servers.first())?.clone(),
            client,
            ports: found.ports,
            certain: verdict != Verdict::Possible,
            way: way.clone(),
        })
    }

    /// Repeats the query for IPv6 clients. The topology has no IPv6 addresses, so the answer is "unknown" if a
    /// rule allows the traffic and "blocked" otherwise.
    fn ask_over_v6(&self, assertion: &Assertion) -> Vec<Alike> {
        if self.over_v6().is_empty() {
            return Vec::new();
        }
        let v6 = Endpoints::networks([ipnet::Ipv6Net::default().into()]);
        let clients = assertion.subject.iter().filter_map(|client| match client {
            Endpoint::Internet => Some(self.gates.public().difference(&self.named_addresses())),
            Endpoint::External(id) => Some(Endpoints::from(&self.topology[*id])),
            _ => None,
        });
        let networks = Endpoints::union_of(clients).intersection(&v6).as_networks();
        let clients: Vec<Endpoint> = networks.into_iter().map(Endpoint::Network).collect();
        self.ask(&clients, &assertion.object, assertion.ports).alike
    }
}

/// Returns the best path on which packets arrive, with its verdict. An explicit port of a node, load balancer or
/// database counts as reachable even without a listener.
fn passes(alike: &Alike, are_written: bool) -> Option<(Verdict, &Way)> {
    let is_machine = |end: &ReachEndpoint| {
        matches!(
            end,
            ReachEndpoint::End(
                ConnectionEndpoint::Node(_)
                    | ConnectionEndpoint::LoadBalancer(_)
                    | ConnectionEndpoint::Database(_)
            )
        )
    };
    let verdict = |way: &Way| {
        let is_doubted = way.hops.iter().any(|hop| !hop.doubts.is_empty());
        let only_nobody_listens = way.refusals().all(|refusal| refusal.cause == Cause::NothingListens);
        match way.verdict {
            Verdict::No if are_written && only_nobody_listens && alike.servers.iter().all(is_machine) => {
                Some(if is_doubted { Verdict::Possible } else { Verdict::Yes })
            }
            Verdict::No => None,
            verdict => Some(verdict),
        }
    };
    let ways = alike.ways.iter().filter_map(|way| Some((verdict(way)?, way)));
    ways.min_by_key(rank)
}

/// A path that the rules allow is a better counterexample than one that nothing blocks.
fn rank((verdict, way): &(Verdict, &Way)) -> (bool, Verdict) {
    (way.unenforced().next().is_some(), *verdict)
}
