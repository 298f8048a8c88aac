//! The endpoints and the ports of an answer in words.

use std::collections::BTreeMap;

use crate::Topology;
use crate::flow::ConnectionEndpoint;
use crate::policy::Services;
use crate::reach::ReachEndpoint;
use crate::topology::{PoolId, ServiceId};
use crate::wording::with_and_at_most;

/// The maximum number of names per list in text output. JSON is complete.
const MOST: usize = 4;

/// Joins the result of [`all_names`]. A long list ends in "and N more".
#[must_use]
pub fn names(topology: &Topology, ends: &[ReachEndpoint]) -> String {
    with_and_at_most(&all_names(topology, ends), MOST)
}

/// Returns the names of endpoints. A complete pool or service is named once, with its size.
#[must_use]
pub fn all_names(topology: &Topology, ends: &[ReachEndpoint]) -> Vec<String> {
    let mut pools: BTreeMap<PoolId, usize> = BTreeMap::new();
    let mut services: BTreeMap<ServiceId, usize> = BTreeMap::new();
    for end in ends {
        match end {
            ReachEndpoint::End(ConnectionEndpoint::Node(id)) => {
                *pools.entry(topology[*id].pool).or_default() += 1;
            }
            ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => {
                *services.entry(topology[*id].service).or_default() += 1;
            }
            _ => {}
        }
    }
    pools.retain(|id, count| *count > 1 && *count == topology[*id].nodes.len());
    services.retain(|id, count| *count > 1 && *count == topology[*id].placement.len());
    let (mut words, mut last) = (Vec::<String>::new(), None);
    for end in ends {
        let whole = match end {
            ReachEndpoint::End(ConnectionEndpoint::Node(id)) => {
                let pool = topology[*id].pool;
                pools.get(&pool).map(|count| (&topology[pool].name, count, "nodes"))
            }
            ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => {
                let service = topology[*id].service;
                services.get(&service).map(|count| (&topology[service].name, count, "instances"))
            }
            _ => None,
        };
        match whole {
            None => words.push(end.name(topology)),
            Some(_) if whole == last => {}
            Some((name, count, members)) => words.push(format!("{name} ({count} {members})")),
        }
        last = whole;
    }
    words.dedup();
    words
}

/// Returns the fixed addresses of endpoints, as networks.
pub fn addresses_of(topology: &Topology, ends: &[ReachEndpoint]) -> Vec<String> {
    let (mut nodes, mut public) = (Vec::new(), Vec::new());
    let mut words: Vec<String> = Vec::new();
    for end in ends {
        match end {
            ReachEndpoint::End(ConnectionEndpoint::Node(id)) => {
                nodes.push(ipnet::Ipv4Net::from(topology[*id].address));
                public.extend(topology[*id].other_addresses().map(|own| ipnet::IpNet::from(own).to_string()));
            }
            ReachEndpoint::End(_) => {}
            ReachEndpoint::Internet(all) | ReachEndpoint::Addresses(all) => {
                words.extend(all.as_networks().iter().map(ToString::to_string));
            }
        }
    }
    words.extend(ipnet::Ipv4Net::aggregate(&nodes).iter().map(ToString::to_string).chain(public));
    words
}

/// Returns one string per port range or protocol: `2181/tcp`, `icmp`.
pub fn services(services: &Services) -> Vec<String> {
    services.ranges().iter().map(ToString::to_string).collect()
}
