//! The certificates that the proxies lack, and the plan's note on the terms that an order accepts.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use crate::answers::failure::words::listed;
use crate::deploy::plan::PlanInput;
use crate::deploy::report::Certificate;
use crate::deploy::step::order_certificates::ProxyOrder;

pub(in crate::deploy) fn note(input: PlanInput<'_>) -> Option<String> {
    let acme = input.topology.acme.as_ref()?;
    let missing: BTreeSet<String> = orders(input).into_iter().flat_map(|order| order.missing).collect();
    if missing.is_empty() {
        return None;
    }
    let terms = if acme.is_lets_encrypt() {
        "the Subscriber Agreement of Let's Encrypt: https://letsencrypt.org/repository/"
    } else {
        "the terms that this directory names in `termsOfService`"
    };
    let proof = acme
        .dns
        .as_ref()
        .map(|dns| format!(", and write TXT records through the DNS provider {}", dns.provider));
    Some(format!(
        "at the end, the proxies order certificates for {} from {}{}. \
         A name without an earlier order has a self-signed certificate until then. With an order, you accept {terms}",
        listed(&Vec::from_iter(missing)),
        *acme.directory,
        proof.unwrap_or_default()
    ))
}

/// Returns each proxy that takes part, also if it lacks nothing.
pub(in crate::deploy::plan) fn orders(PlanInput { topology, survey, .. }: PlanInput<'_>) -> Vec<ProxyOrder> {
    let mut orders = Vec::new();
    for (node, machine) in survey.members() {
        if !topology.acme.as_ref().is_some_and(|acme| acme.proxies.contains(&node)) {
            continue;
        }
        let earlier: Vec<_> = survey.earlier.iter().map(|old| ordered_earlier(old, topology, node)).collect();
        let mut missing = Vec::new();
        for certificate in Certificate::all_on(topology, node, &machine.state.domains) {
            // A plan without the nodes assumes that the old version has got its certificates.
            let is_assumed =
                survey.is_assumed && earlier.iter().all(|domains| domains.contains(&certificate.domain));
            if !certificate.is_valid() && !is_assumed {
                missing.push(certificate.domain);
            }
        }
        orders.push(ProxyOrder { node, missing });
    }
    orders
}

/// Returns the domains that the old version has ordered on the same node, and from the same authority.
fn ordered_earlier(old: &Topology, new: &Topology, node: NodeId) -> BTreeSet<String> {
    match (&old.acme, &new.acme, old.node_named(&new[node].name)) {
        (Some(old_acme), Some(new_acme), Some(node)) if *old_acme.directory == *new_acme.directory => {
            old.ordered_on(node).into_keys().collect()
        }
        _ => BTreeSet::new(),
    }
}
