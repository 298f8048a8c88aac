//! Parses the output of `docker inspect` and `docker ps --all --format json`.
//!
//! `docker ps` prints JSON since Docker 23. Older versions need `inspect` (Docker Engine release notes, 23.0).

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use rancher_topology::audit::{LiveContainer, LiveNetwork, Published};
use rancher_topology::scalar::Protocol;
use rancher_topology::{Diagnostic, Span};
use serde_json::Value;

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
        let all: Vec<Value> = serde_json::from_str(text)
            .map_err(|error| vec![wrong(format!("invalid JSON array: {error}"), whole)])?;
        let names = all.iter().filter_map(|one| Some((one["Id"].as_str()?, name_of(one)?))).collect();
        for one in &all {
            if !read.inspected(one, &names) {
                let message = "a container has no `Name`, `Config` or `State`".to_owned();
                return Err(vec![wrong(message, whole)]);
            }
        }
        return Ok(read);
    }
    for (_, line, span) in super::lines(text) {
        if line.trim().is_empty() {
            continue;
        }
        let one: Value = serde_json::from_str(line)
            .map_err(|error| vec![wrong(format!("invalid JSON on this line: {error}"), span)])?;
        if !read.listed(&one) {
            return Err(vec![wrong(
                "this line does not describe a container: `Names` or `Image` is missing".to_owned(),
                span,
            )]);
        }
    }
    Ok(read)
}

/// Returns the names of the containers that ended with exit code 0, from a text that [`read`] accepts.
#[must_use]
pub fn succeeded(text: &str) -> BTreeSet<String> {
    let all: Vec<Value> = serde_json::from_str(text).unwrap_or_else(|_| {
        super::lines(text).filter_map(|(_, line, _)| serde_json::from_str(line).ok()).collect()
    });
    let has_succeeded = |one: &&Value| {
        (one["State"]["Status"] == "exited" && one["State"]["ExitCode"] == 0)
            || one["Status"].as_str().is_some_and(|status| status.starts_with("Exited (0)"))
    };
    let names =
        all.iter().filter(has_succeeded).filter_map(|one| name_of(one).or_else(|| one["Names"].as_str()));
    names.flat_map(|names| names.split(',')).map(str::to_owned).collect()
}

impl Read {
    /// Adds a container from `docker inspect`. `names` maps container ids to names.
    fn inspected(&mut self, one: &Value, names: &BTreeMap<&str, &str>) -> bool {
        let (Some(name), Some(image)) = (name_of(one), one["Config"]["Image"].as_str()) else { return false };
        let state = &one["State"];
        if !state.is_object() {
            return false;
        }
        let name = name.to_owned();
        let running = self.runs(&name, &state["Status"]);
        // Docker Engine API, ContainerInspect: `HostConfig.NetworkMode`.
        let network = match one["HostConfig"]["NetworkMode"].as_str() {
            Some("host") => LiveNetwork::Node,
            Some("none") => LiveNetwork::Nothing,
            Some(mode) if !mode.is_empty() => {
                mode.strip_prefix("container:").map_or(LiveNetwork::Engine, |of| {
                    // A container that was deleted or not inspected is known only by its id.
                    LiveNetwork::Of(Some((*names.get(of).unwrap_or(&of)).to_owned()))
                })
            }
            _ => {
                self.notes.push(format!("{name}: its network mode is {}", one["HostConfig"]["NetworkMode"]));
                LiveNetwork::Unknown
            }
        };
        // A stopped container has no active ports, so use the configured ones.
        let is_up = state["Running"] == true || running == Some(true);
        let ports = if is_up { &one["NetworkSettings"]["Ports"] } else { &one["HostConfig"]["PortBindings"] };
        let is_known = match running {
            _ if is_up => ports.is_object() || network != LiveNetwork::Engine,
            running => running.is_some(),
        };
        if is_up && !is_known {
            self.notes.push(format!("{name}: its ports are {ports} (`NetworkSettings.Ports`)"));
        }
        let mut published = BTreeSet::new();
        for (key, bindings) in ports.as_object().into_iter().flatten() {
            for binding in bindings.as_array().into_iter().flatten() {
                let host = binding["HostPort"].as_str().unwrap_or_default();
                let address = binding["HostIp"].as_str().unwrap_or_default();
                match port(address, host, key) {
                    Some(all) => published.extend(all),
                    None => self.notes.push(format!("{name}: the port {key}: {binding}")),
                }
            }
        }
        if one["HostConfig"]["PublishAllPorts"] == true {
            self.notes.push(format!("{name}: it publishes all exposed ports on random host ports"));
        }
        let published = is_known.then_some(published);
        self.containers.push(LiveContainer {
            name,
            image: image.to_owned(),
            running,
            published,
            network,
            options: super::docker_options::read(one),
        });
        true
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

    fn listed(&mut self, one: &Value) -> bool {
        let (Some(names), Some(image)) = (one["Names"].as_str(), one["Image"].as_str()) else { return false };
        // A linked container has names of the form `other/alias` too.
        let name = names.split(',').find(|name| !name.contains('/')).unwrap_or(names).to_owned();
        let mut published = BTreeSet::new();
        for word in one["Ports"].as_str().unwrap_or_default().split(", ").filter(|word| !word.is_empty()) {
            // A port without an arrow is exposed but not published.
            let Some((host, container)) = word.split_once("->") else { continue };
            let read = host.rsplit_once(':').and_then(|(address, host)| port(address, host, container));
            match read {
                Some(all) => published.extend(all),
                None => self.notes.push(format!("{name}: the port {word}")),
            }
        }
        let status = one["Status"].as_str().unwrap_or_default();
        let state = match &one["State"] {
            Value::Null => of_status(status).map_or_else(|| one["Status"].clone(), Value::from),
            state => state.clone(),
        };
        let running = self.runs(&name, &state);
        // `docker ps` omits the ports of stopped containers.
        let is_known = running == Some(true) || !published.is_empty();
        let network = match one["Networks"].as_str() {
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
        let published = is_known.then_some(published);
        self.containers.push(LiveContainer {
            name,
            image: image.to_owned(),
            running,
            published,
            network,
            options: super::docker_options::read_listed(one),
        });
        true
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

fn name_of(inspected: &Value) -> Option<&str> {
    inspected["Name"].as_str().map(|name| name.trim_start_matches('/'))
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
