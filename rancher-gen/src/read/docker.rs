//! Parses the output of `docker inspect` and `docker ps --all --format json`.
//!
//! `docker ps` prints JSON since Docker 23. Older versions need `inspect` (Docker Engine release notes, 23.0).

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use rancher_topology::audit::{LiveContainer, LiveNetwork, Published};
use rancher_topology::scalar::Protocol;
use rancher_topology::{Diagnostic, Span};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::docker_json::{Inspected, Listed};
use super::docker_options::Options;

/// The parsed containers of one host.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Read {
    /// The containers, in input order.
    pub containers: Vec<LiveContainer>,
    /// Values that were not understood, each with its container's name.
    pub notes: Vec<String>,
}

/// Parses the output of either command.
///
/// # Errors
/// If the text is not JSON or does not describe containers.
pub fn read(text: &str) -> Result<Read, Vec<Diagnostic>> {
    let mut read = Read::default();
    let wrong = |message: String, span: Span| {
        Diagnostic::error("unreadable-containers", message, span)
            .help("pass the output of `docker inspect` or `docker ps --all --format json`")
    };
    if text.trim_start().starts_with('[') {
        let whole = Span { start: 0, end: text.len() };
        let values: Vec<Value> = serde_json::from_str(text)
            .map_err(|error| vec![wrong(format!("invalid JSON array: {error}"), whole)])?;
        let containers: Vec<Inspected> =
            values.iter().map(Inspected::deserialize).collect::<Result<_, _>>().map_err(|error| {
                vec![wrong(format!("an item does not describe a container: {error}"), whole)]
            })?;
        let names = containers
            .iter()
            .filter_map(|container| Some((container.id.as_deref()?, container.name())))
            .collect();
        for (container, value) in containers.iter().zip(&values) {
            read.add_inspected(container, super::docker_options::read(value), &names);
        }
        return Ok(read);
    }
    for (_, line, span) in super::lines(text) {
        if line.trim().is_empty() {
            continue;
        }
        let container = serde_json::from_str(line).map_err(|error| {
            let problem = if error.is_data() {
                "this line does not describe a container"
            } else {
                "invalid JSON on this line"
            };
            vec![wrong(format!("{problem}: {error}"), span)]
        })?;
        read.add_listed(&container);
    }
    Ok(read)
}

/// Returns the names of the containers that ended with exit code 0, from a text that [`read`] accepts.
#[must_use]
pub fn succeeded(text: &str) -> BTreeSet<String> {
    if let Ok(containers) = serde_json::from_str::<Vec<Inspected>>(text) {
        let succeeded = containers
            .iter()
            .filter(|container| container.state.status == "exited" && container.state.exit_code == Some(0));
        return succeeded.map(|container| container.name().to_owned()).collect();
    }
    let mut names = BTreeSet::new();
    for container in super::lines(text).filter_map(|(_, line, _)| serde_json::from_str::<Listed>(line).ok()) {
        if container.status.as_str().is_some_and(|status| status.starts_with("Exited (0)")) {
            names.extend(container.names.split(',').map(str::to_owned));
        }
    }
    names
}

impl Read {
    /// Adds a container from `docker inspect`. `names` maps container ids to names.
    fn add_inspected(&mut self, container: &Inspected, options: Options, names: &BTreeMap<&str, &str>) {
        let Inspected { state, host_config, .. } = container;
        let name = container.name().to_owned();
        let running = self.runs(&name, &state.status);
        let network = match host_config.network_mode.as_str() {
            Some("host") => LiveNetwork::Node,
            Some("none") => LiveNetwork::Nothing,
            Some(mode) if !mode.is_empty() => {
                mode.strip_prefix("container:").map_or(LiveNetwork::Engine, |of| {
                    // A container that was deleted or not inspected is known only by its id.
                    LiveNetwork::Of(Some((*names.get(of).unwrap_or(&of)).to_owned()))
                })
            }
            _ => {
                self.notes.push(format!("{name}: its network mode is {}", host_config.network_mode));
                LiveNetwork::Unknown
            }
        };
        // A stopped container has no active ports, so use the configured ones.
        let is_up = state.running == Some(true) || running == Some(true);
        let ports = if is_up { &container.network_settings.ports } else { &host_config.port_bindings };
        let is_known =
            if is_up { ports.is_some() || network != LiveNetwork::Engine } else { running.is_some() };
        if is_up && !is_known {
            self.notes.push(format!("{name}: its ports are null (`NetworkSettings.Ports`)"));
        }
        let mut published = BTreeSet::new();
        for (key, bindings) in ports.iter().flatten() {
            for binding in bindings.iter().flatten() {
                let [address, host] =
                    [&binding.host_ip, &binding.host_port].map(|text| text.as_deref().unwrap_or_default());
                match port(address, host, key) {
                    Some(ports) => published.extend(ports),
                    None => self.notes.push(format!("{name}: the port {key}: {}", json!(binding))),
                }
            }
        }
        if host_config.publish_all_ports == Some(true) {
            self.notes.push(format!("{name}: it publishes all exposed ports on random host ports"));
        }
        let (image, published) = (container.config.image.clone(), is_known.then_some(published));
        self.containers.push(LiveContainer { name, image, running, published, network, options });
    }

    /// Returns whether `state` means running. The flag `Running` is not enough: it is also true for paused and
    /// restarting containers (Docker Engine API, ContainerState).
    fn runs(&mut self, name: &str, state: &Value) -> Option<bool> {
        match state.as_str() {
            Some("running") => Some(true),
            Some("created" | "dead" | "exited" | "paused" | "removing" | "restarting") => Some(false),
            _ => {
                self.notes.push(format!("{name}: its state is {state}"));
                None
            }
        }
    }

    fn add_listed(&mut self, container: &Listed) {
        let Listed { names, status, .. } = container;
        // A linked container has names of the form `other/alias` too.
        let name = names.split(',').find(|name| !name.contains('/')).unwrap_or(names).to_owned();
        let mut published = BTreeSet::new();
        for word in container.ports.iter().flat_map(|ports| ports.split(", ")) {
            // A port without an arrow is exposed but not published.
            let Some((host, container)) = word.split_once("->") else { continue };
            let read = host.rsplit_once(':').and_then(|(address, host)| port(address, host, container));
            match read {
                Some(ports) => published.extend(ports),
                None => self.notes.push(format!("{name}: the port {word}")),
            }
        }
        let state = match &container.state {
            Value::Null => status.as_str().and_then(of_status).map_or_else(|| status.clone(), Value::from),
            state => state.clone(),
        };
        let running = self.runs(&name, &state);
        // `docker ps` omits the ports of stopped containers.
        let is_known = running == Some(true) || !published.is_empty();
        let network = match container.networks.as_deref() {
            Some("host") => LiveNetwork::Node,
            Some("none") => LiveNetwork::Nothing,
            Some("") => {
                self.notes
                    .push(format!("{name}: only `docker inspect` shows which container's network it shares"));
                LiveNetwork::Of(None)
            }
            Some(_) => LiveNetwork::Engine,
            None => {
                self.notes.push(format!("{name}: its network is missing (`Networks`)"));
                LiveNetwork::Unknown
            }
        };
        self.containers.push(LiveContainer {
            name,
            image: container.image.clone(),
            running,
            published: is_known.then_some(published),
            network,
            options: super::docker_options::read_labels(container.labels.as_deref().unwrap_or_default()),
        });
    }
}

/// Returns the state for a status such as `Up 3 days (Paused)` or `Exited (0) 2 hours ago` (moby,
/// `container.State.String`).
fn of_status(status: &str) -> Option<&'static str> {
    match status.split_whitespace().next()? {
        "Up" if status.ends_with("(Paused)") => Some("paused"),
        "Up" => Some("running"),
        "Restarting" => Some("restarting"),
        "Exited" => Some("exited"),
        "Created" => Some("created"),
        "Dead" => Some("dead"),
        "Removal" => Some("removing"),
        _ => None,
    }
}

/// Parses a binding such as `0.0.0.0`, `18080`, `8080/tcp`. Host and container ranges must have the same length.
fn port(address: &str, host: &str, container: &str) -> Option<Vec<Published>> {
    let address = address.trim_matches(['[', ']']);
    let address = match address {
        // Some versions print the IPv6 wildcard as `:::80->80/tcp`.
        "" | "*" | "::" => None,
        word => Some(word.parse::<IpAddr>().ok()?).filter(|address| !address.is_unspecified()),
    };
    let (container, protocol) = container.split_once('/').unwrap_or((container, "tcp"));
    let protocol = match protocol {
        "tcp" => Protocol::Tcp,
        "udp" => Protocol::Udp,
        _ => return None,
    };
    let range = |word: &str| {
        let (first, last) = word.split_once('-').unwrap_or((word, word));
        Some((first.parse::<u16>().ok()?, last.parse::<u16>().ok()?))
    };
    let ((first, last), (inner, inner_last)) = (range(host)?, range(container)?);
    if last.checked_sub(first)? != inner_last.checked_sub(inner)? {
        return None;
    }
    let all = (first..=last).zip(inner..=inner_last);
    Some(all.map(|(host, container)| Published { host, protocol, address, container }).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn inspect_and_ps_give_the_same_result() {
        let inspected = r#"[{"Name": "/web", "Config": {"Image": "nginx:1.27"}, "State": {"Status": "running"},
            "NetworkSettings": {"Ports": {"80/tcp": [{"HostIp": "0.0.0.0", "HostPort": "8080"}, {"HostIp": "::", "HostPort": "8080"}],
                                          "81/tcp": [{"HostIp": "127.0.0.1", "HostPort": "81"}], "443/tcp": null}}, "HostConfig": {"NetworkMode": "default"}}]"#;
        let listed = r#"{"Names":"web","Image":"nginx:1.27","State":"running","Ports":"0.0.0.0:8080->80/tcp, [::]:8080->80/tcp, 127.0.0.1:81->81/tcp, 443/tcp","Networks":"bridge"}"#;
        let one = read(inspected).unwrap();
        assert_eq!(one, read(listed).unwrap());
        assert_eq!(one.containers[0].published.as_ref().unwrap().len(), 2);
        let old = listed.replace("[::]:8080", ":::8080");
        assert_eq!(one, read(&old).unwrap());
    }

    #[test]
    fn network_mode_is_read_from_both_formats() {
        let inspected = r#"[{"Id": "0a", "Name": "/parent", "Config": {"Image": "x"}, "State": {"Status": "running"}, "HostConfig": {"NetworkMode": "front"}, "NetworkSettings": {"Ports": {}}},
            {"Id": "0b", "Name": "/child", "Config": {"Image": "x"}, "State": {"Status": "running"}, "HostConfig": {"NetworkMode": "container:0a"}},
            {"Id": "0c", "Name": "/agent", "Config": {"Image": "x"}, "State": {"Status": "running"}, "HostConfig": {"NetworkMode": "host"}},
            {"Id": "0d", "Name": "/odd", "Config": {"Image": "x"}, "State": {"Status": "running"}, "HostConfig": {"NetworkMode": null}}]"#;
        let read = super::read(inspected).unwrap();
        let networks: Vec<&LiveNetwork> = read.containers.iter().map(|one| &one.network).collect();
        let parent = LiveNetwork::Of(Some("parent".to_owned()));
        assert_eq!(networks, [&LiveNetwork::Engine, &parent, &LiveNetwork::Node, &LiveNetwork::Unknown]);
        assert_eq!(read.notes, ["odd: its network mode is null"]);
        let listed = r#"{"Names":"child","Image":"x","State":"running","Ports":"","Networks":""}
            {"Names":"agent","Image":"x","State":"running","Ports":"","Networks":"host"}"#;
        let read = super::read(listed).unwrap();
        let networks: Vec<&LiveNetwork> = read.containers.iter().map(|one| &one.network).collect();
        assert_eq!(networks, [&LiveNetwork::Of(None), &LiveNetwork::Node]);
        assert_eq!(read.notes.len(), 1);
    }

    #[test]
    fn ranges_are_expanded_and_unsupported_ports_are_noted() {
        let listed = r#"{"Names":"a/b,web","Image":"x","Status":"Up 3 days","Ports":"0.0.0.0:80-81->90-91/udp, 0.0.0.0:5->5/sctp","Networks":"bridge"}"#;
        let read = read(listed).unwrap();
        assert_eq!(read.containers[0].name, "web");
        assert_eq!(
            read.containers[0]
                .published
                .iter()
                .flatten()
                .map(|one| (one.host, one.container))
                .collect::<Vec<_>>(),
            [(80, 90), (81, 91)]
        );
        assert_eq!(read.notes, ["web: the port 0.0.0.0:5->5/sctp"]);
        for text in ["{}", "[{}]", "nonsense", "[1]"] {
            assert!(super::read(text).is_err(), "{text}");
        }
    }
}
