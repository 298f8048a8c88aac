//! Joins the entries of a builder into a document, with the checks that need all of them.

use super::mistakes::Mistakes;
use super::{Builder, Section};
use crate::LoadError;
use crate::document::{Document, Named};
use crate::scalar::{EndpointKind, Name};

pub(super) fn document(builder: Builder) -> Result<Document, LoadError> {
    let (mut document, mut mistakes) = (builder.document, builder.mistakes);
    if document.network.is_derived() && !builder.subnets.is_empty() {
        mistakes.add("network", "missing-key", "subnets need a network", Some("call `Builder::network`"));
    }
    append(builder.subnets, &mut document.network.subnets, &mut mistakes);
    append(builder.pools, &mut document.nodes, &mut mistakes);
    append(builder.endpoints, &mut document.endpoints, &mut mistakes);
    append(builder.security_groups, &mut document.security_groups, &mut mistakes);
    append(builder.databases, &mut document.databases, &mut mistakes);
    append(builder.load_balancers, &mut document.load_balancers, &mut mistakes);
    append(builder.services, &mut document.services, &mut mistakes);
    refuse_roles_with_names_of_services(&document, &mut mistakes);
    if !mistakes.found.is_empty() {
        return Err(LoadError::at_paths(mistakes.found));
    }
    drop_needless_prefixes(&mut document);
    Ok(document)
}

fn append<T>(entries: Section<T>, section: &mut Named<T>, mistakes: &mut Mistakes) {
    for (name, mut entry) in entries {
        if section.insert(name.into(), entry.value.into()).is_some() {
            entry.mistakes.name_is_taken("", &entry.name);
        }
        mistakes.found.append(&mut entry.mistakes.found);
    }
}

/// The handle of such a service would refer to the services of the role.
fn refuse_roles_with_names_of_services(document: &Document, mistakes: &mut Mistakes) {
    for (name, service) in &document.services {
        let Some(role) =
            service.role.as_ref().filter(|role| *role != name && document.services.contains_key(*role))
        else {
            continue;
        };
        let mut own = Mistakes::at(["services", name].into());
        own.name_is_taken("role", role);
        mistakes.found.append(&mut own.found);
    }
}

/// A handle refers to a pool as `pool:NAME`. A person writes that prefix only if another entry has the same name.
fn drop_needless_prefixes(document: &mut Document) {
    let roles = document.services.values().filter_map(|service| service.role.as_ref());
    let servers = (document.services.keys().chain(roles))
        .chain(document.databases.keys())
        .chain(document.load_balancers.keys())
        .chain(document.endpoints.keys());
    let shared_names: Vec<Name> =
        servers.filter(|name| document.nodes.contains_key(*name)).map(|name| name.value.clone()).collect();
    let of_services = document.services.values_mut().map(|service| &mut service.traffic_to);
    let of_endpoints = document.endpoints.values_mut().map(|endpoint| &mut endpoint.traffic_to);
    for traffic in of_services.chain(of_endpoints).flat_map(|list| &mut list.0) {
        if traffic.to.kind == Some(EndpointKind::Pool) && !shared_names.contains(&traffic.to.to) {
            traffic.to.kind = None;
        }
    }
}
