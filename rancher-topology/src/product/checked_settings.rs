//! Reads the values of a product's `checked-settings`, as each member gets them.

use std::collections::{BTreeMap, BTreeSet};

use super::configuration::folded;
use super::named_or_recognised;
use super::setting_words::words_of;
use super::words::Words;
use crate::document::{CheckedSetting, Meaning};
use crate::scalar::Text;
use crate::topology::{EnvironmentValue, NodeId, Service, ServiceId, Topology, TrafficTarget};

/// The value of a setting on one member.
#[derive(Debug, Clone)]
pub(crate) struct MemberValue<'t> {
    pub(crate) service: ServiceId,
    pub(crate) node: NodeId,
    pub(crate) source: Source,
    /// The name of the setting, as the product has it.
    pub(crate) name: &'t str,
    /// One word, or all entries of a list of voters.
    pub(crate) words: Vec<String>,
}

/// The part of a service that has a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Command,
    /// The position in `environment`.
    Variable(usize),
    /// The position in `files`.
    File(usize),
}

impl MemberValue<'_> {
    /// Returns false if a shell or the server itself completes the value, as Kafka does for the id -1, or if it goes on in a
    /// block of YAML.
    pub(crate) fn is_final(&self) -> bool {
        self.words.iter().all(|word| word != "-1" && !word.contains(['$', '`', '{', '%', '>', '|']))
    }

    pub(crate) fn number(&self) -> Option<usize> {
        self.words.first()?.parse().ok()
    }
}

/// Returns the services of a cluster that a row applies to. Without `product`, each service is one cluster.
pub(crate) fn services_with(topology: &Topology, id: ServiceId, row: &CheckedSetting) -> Vec<ServiceId> {
    let Some(product) = &topology[id].product else { return vec![id] };
    let has_role = |member: &ServiceId| topology[*member].product.iter().any(|own| own.has_role(&row.role));
    product.members.iter().copied().filter(has_role).collect()
}

/// Returns the values of a setting on all nodes of these services.
pub(crate) fn member_values<'t>(
    topology: &Topology,
    services: &[ServiceId],
    row: &'t CheckedSetting,
) -> Vec<MemberValue<'t>> {
    values_named(topology, services, row, &row.set_by)
}

/// Returns the values that the clients of these services have for a shared setting.
pub(crate) fn client_values<'t>(
    topology: &Topology,
    servers: &[ServiceId],
    row: &'t CheckedSetting,
) -> Vec<MemberValue<'t>> {
    if row.in_clients.is_empty() {
        return Vec::new();
    }
    let clients: BTreeSet<ServiceId> =
        servers.iter().flat_map(|server| clients_of(topology, *server)).collect();
    values_named(topology, &Vec::from_iter(clients), row, &row.in_clients)
}

/// Returns the services whose only server of its product is this one, or its cluster. Their settings cannot mean another.
pub(crate) fn clients_of(topology: &Topology, server: ServiceId) -> impl Iterator<Item = ServiceId> {
    let title = move |id| named_or_recognised(topology, id).map(|product| &product.title);
    let is_member = move |id: &ServiceId| {
        *id == server || topology[server].product.iter().any(|product| product.members.contains(id))
    };
    topology.service_ids().filter(move |client| {
        let targets = topology[*client].traffic_to.iter().filter_map(|traffic| match &traffic.to {
            TrafficTarget::Services(servers) => Some(servers),
            _ => None,
        });
        let mut servers = targets.flatten();
        !is_member(client)
            && servers.clone().any(|id| *id == server)
            && servers.all(|id| is_member(id) || title(*id) != title(server))
    })
}

/// Returns the first part of a service that has one of these words.
pub(crate) fn source_with(topology: &Topology, id: ServiceId, words: &[impl AsRef<str>]) -> Option<Source> {
    let (service, node) = (&topology[id], *topology[id].placement.first().filter(|_| !words.is_empty())?);
    let variables = (0..service.environment.len()).map(Source::Variable);
    let mut sources =
        [Source::Command].into_iter().chain(variables).chain((0..service.files.len()).map(Source::File));
    sources.find(|source| {
        let text = folded(&text_on(topology, service, *source, node));
        let text = Words::of(std::iter::once(text.as_str()));
        // Folding turns the dashes of an option into underscores.
        words.iter().any(|word| text.contain(&folded(word.as_ref().trim_start_matches('-'))))
    })
}

fn values_named<'t>(
    topology: &Topology,
    services: &[ServiceId],
    row: &CheckedSetting,
    names: &'t [Text],
) -> Vec<MemberValue<'t>> {
    let mut all = Vec::new();
    for &service in services {
        if source_with(topology, service, &row.unless).is_some() {
            continue;
        }
        let mut own = Vec::new();
        for (source, name) in sources_with(&topology[service], names) {
            for &node in &topology[service].placement {
                let words = words_of(&text_on(topology, &topology[service], source, node), name, row);
                if !words.is_empty() {
                    own.push(MemberValue { service, node, source, name, words });
                }
            }
        }
        all.extend(without_overridden(own, row));
    }
    all
}

/// An option overrides a variable, and that a file. A list in several numbered parts is not judged.
fn without_overridden<'t>(mut values: Vec<MemberValue<'t>>, row: &CheckedSetting) -> Vec<MemberValue<'t>> {
    let places: BTreeSet<(Source, &str)> = values.iter().map(|value| (value.source, value.name)).collect();
    values.retain(|value| {
        // All names of an id are spellings of one setting.
        let mut others = places.iter().filter(|(source, name)| {
            *source != value.source && (*name == value.name || row.holds == Meaning::Id)
        });
        others.all(|(source, _)| value.source < *source && !value.name.ends_with('.'))
    });
    values
}

/// Returns whether the copies of a service's data are each in another zone, and enough of them outlast any zone.
pub(super) fn has_copies_by_zone(topology: &Topology, id: ServiceId) -> bool {
    let Some(product) = named_or_recognised(topology, id) else { return false };
    let values_of = |meaning: Meaning| {
        let rows = product.checked_settings.iter().filter(move |row| row.holds == meaning);
        rows.flat_map(move |row| member_values(topology, &[id], row))
    };
    let mut nodes = BTreeSet::new();
    let mut zone_of_rack = BTreeMap::new();
    for value in values_of(Meaning::Zone) {
        let Some(zone) = &topology[value.node].zone else { return false };
        nodes.insert(value.node);
        if *zone_of_rack.entry(value.words).or_insert(zone) != zone {
            return false;
        }
    }
    // A zone with two racks can get two copies.
    let zones: BTreeSet<_> = zone_of_rack.values().collect();
    let numbers = |meaning| values_of(meaning).map(|value| value.number()).collect::<Vec<_>>();
    let copies = numbers(Meaning::Copies);
    zones.len() == zone_of_rack.len()
        && nodes.len() == topology[id].placement.len()
        && !copies.is_empty()
        && copies.iter().all(|copies| copies.is_some_and(|copies| (3..=zones.len()).contains(&copies)))
        && numbers(Meaning::Required)
            .iter()
            .all(|required| required.is_some() && copies.iter().all(|copies| required < copies))
}

/// Finds the settings in the written texts, so that only those are expanded for each node.
fn sources_with<'t>(service: &Service, names: &'t [Text]) -> Vec<(Source, &'t str)> {
    let mut texts = vec![(Source::Command, service.arguments().join(" "))];
    for (position, (name, value)) in service.environment.iter().enumerate() {
        let text = if let EnvironmentValue::Literal(text) = value { text.as_str() } else { "" };
        texts.push((Source::Variable(position), format!("{name}={text}")));
    }
    for (position, file) in service.files.iter().enumerate() {
        texts.extend(file.text.as_ref().map(|text| (Source::File(position), text.to_string())));
    }
    let mut found = Vec::new();
    for (source, text) in texts {
        let text = folded(&text);
        let is_written = |name: &&str| text.contains(&folded(name.trim_start_matches('-')));
        let names =
            names.iter().map(Text::as_str).filter(|name| source == Source::Command || !is_option(name));
        found.extend(names.filter(is_written).map(|name| (source, name)));
    }
    found
}

/// Java reads its options from variables too.
fn is_option(name: &str) -> bool {
    name.starts_with('-') && !name.starts_with("-X")
}

fn text_on(topology: &Topology, service: &Service, source: Source, node: NodeId) -> String {
    match source {
        Source::Command => topology.text_on(node, &service.arguments().join(" ")),
        Source::Variable(position) => {
            let (name, value) = &service.environment[position];
            match value {
                EnvironmentValue::Secret(secret) => format!("{name}=${secret}"),
                _ => format!("{name}={}", topology.environment_on(node, value).unwrap_or_default()),
            }
        }
        Source::File(position) => {
            topology.file_on(node, &service.files[position]).map_or_default(|text| text.to_string())
        }
    }
}
