//! Compares the options of a live container with those of its service.

use std::collections::BTreeMap;

use super::{ContainerDifference, LiveContainer};
use crate::topology::{Bridge, NodeId, Segment, Service, ServiceNetwork, StartedBy, Topology, is_read_only};

pub(super) fn differences(
    topology: &Topology,
    node: NodeId,
    service: &Service,
    live: &LiveContainer,
) -> Vec<ContainerDifference> {
    // A starter chooses the options of its containers.
    if service.started_by != StartedBy::Person {
        return Vec::new();
    }
    let stated = service.options.stated_on(topology, node).into_iter();
    let mut stated: BTreeMap<_, _> = stated.map(|(key, value)| (key, value.into_words())).collect();
    stated.extend(service.user.iter().map(|user| ("user", vec![user.clone()])));
    stated.extend(service.privileged.then(|| ("privileged", vec!["true".to_owned()])));
    stated.insert("volumes", service.volumes.iter().filter_map(|volume| named_volume(volume)).collect());
    let Some(id) = topology.service_named(&service.name) else { return Vec::new() };
    let networks = topology.docker_bridges(id).into_iter().map(Bridge::docker_name);
    stated.insert(
        "network",
        networks.chain(topology.joins_shared_network(id).then(|| topology.service_network_name())).collect(),
    );
    let written = service.options.addresses.iter().map(ToString::to_string);
    let instance = topology
        .containers_on(node)
        .find(|instance| topology.container_name(*instance) == live.name.as_str());
    let derived = instance.and_then(|instance| topology.own_address(instance));
    stated.insert("address", written.chain(derived.map(|address| address.to_string())).collect());
    stated.extend(service.options.restart_limit.map(|limit| ("restart-limit", vec![limit.to_string()])));
    // The aliases of a container with `network-of` belong to the owner of the network.
    if !matches!(service.network, ServiceNetwork::Of(_)) {
        stated.insert("aliases", service.options.aliases.iter().map(ToString::to_string).collect());
    }
    let entrypoint: Vec<_> =
        service.options.entrypoint.iter().flatten().map(|word| topology.segments_on(node, word)).collect();
    let different = live.options.iter().filter_map(|(&key, found)| {
        let expected = stated.get(key).cloned().unwrap_or_default();
        let has_all = expected.iter().all(|word| found.contains(word));
        let is_same = match key {
            "entrypoint" if entrypoint.iter().any(|word| word.len() > 1) => {
                let is_same = found.len() == entrypoint.len()
                    && found.iter().zip(&entrypoint).all(|(word, segments)| fits(word, segments));
                let hidden = vec!["(not shown: it can contain a secret)".to_owned()];
                return (!is_same)
                    .then(|| ContainerDifference::Option(live.name.clone(), key, hidden, expected));
            }
            "oom-score-adj" if expected == ["0"] => found.is_empty(),
            // The image or the daemon has a default.
            "entrypoint" | "hostname" | "user" | "shm-size" | "stop-signal" | "stop-grace-period"
            | "runtime" | "working-dir" | "memswap-limit" | "init" | "oom-score-adj" => {
                !stated.contains_key(key) || *found == expected
            }
            "ipc" if expected.is_empty() => found.iter().all(|mode| mode != "host"),
            // Docker stores "no limit" and its defaults as 0 or not at all.
            "pids-limit" if expected.iter().all(|limit| limit == "-1" || limit == "0") => {
                found.iter().all(|limit| limit == "-1")
            }
            // An installed container can still be on Docker's default bridge.
            "network" if topology.docker_bridges(id).is_empty() => {
                !found.iter().any(|name| name.starts_with("rancher-gen_"))
            }
            // Compose adds aliases of its own, and the project is no option.
            "aliases" | "project" => has_all,
            // `docker inspect` includes the daemon's defaults (moby/moby#26405).
            "ulimits" if has_all => {
                let extra: Vec<_> = found.iter().filter(|word| !expected.contains(word)).cloned().collect();
                return (!extra.is_empty())
                    .then(|| ContainerDifference::ExtraUlimits(live.name.clone(), extra));
            }
            // Compose replaces the path of a seccomp profile with its contents, and can change the separator.
            "security-opt" => {
                let plain = |word: &String| word.replacen('=', ":", 1).trim_end_matches(":true").to_owned();
                let mut words = expected.iter().map(plain).filter(|word| !word.starts_with("seccomp:/"));
                // Docker can add entries, but never an `unconfined` one.
                let mut unconfined = found.iter().map(plain).filter(|word| word.ends_with(":unconfined"));
                words.all(|word| found.iter().any(|other| plain(other) == word))
                    && unconfined.all(|word| expected.iter().any(|other| plain(other) == word))
            }
            _ => has_all && found.iter().all(|word| expected.contains(word)),
        };
        (!is_same).then(|| ContainerDifference::Option(live.name.clone(), key, found.clone(), expected))
    });
    different.collect()
}

/// Returns whether `word` has the texts of `segments`, with any value for each secret.
fn fits(word: &str, segments: &[Segment]) -> bool {
    let [first, middle @ .., last] = segments else { return segments.iter().all(|only| only.text == word) };
    let inner = word.strip_prefix(&first.text).and_then(|rest| rest.strip_suffix(&last.text));
    inner.is_some_and(|inner| {
        middle.iter().try_fold(inner, |rest, one| Some(rest.split_once(&one.text)?.1)).is_some()
    })
}

/// Returns an entry of `volumes` as `NAME:PATH` or `NAME:PATH:ro`, or `None` for a folder of the node.
fn named_volume(volume: &str) -> Option<String> {
    let mut parts = volume.split(':');
    let name = parts.next().filter(|source| !source.starts_with('/'))?;
    let path: Vec<&str> = parts.next()?.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
    Some(format!("{name}:/{}{}", path.join("/"), if is_read_only(volume) { ":ro" } else { "" }))
}
