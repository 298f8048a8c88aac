//! The output of `diff` for two topologies.

use std::collections::BTreeMap;
use std::path::Path;

use rancher_gen::answers::names::{addresses_of, all_names, names, services};
use rancher_gen::exit::Exit;
use rancher_gen::output::compose::{Recreated, outdated, recreated};
use rancher_gen::output::install::restarted;
use rancher_gen::tree::Tree;
use rancher_topology::Topology;
use rancher_topology::change::{
    Changes, Ends, Example, Life, ListeningChange, PlacementChange, Quorum, QuorumChange, TrafficChange,
    ValueChange,
};
use rancher_topology::netfilter::Kind;
use rancher_topology::policy::ServiceRange;
use rancher_topology::topology::NodeId;
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::Format;
use super::data::{self, Data};
use super::sections::{self, Section};
use crate::cli::apply::{self, Apply};
use crate::cli::input::Input;
use crate::cli::project::SourceArgs;
use crate::cli::versions::{self, Version};
use crate::cli::{Compared, Failure};

/// The maximum number of names per list in text output.
const MOST: usize = 4;

/// The differences between two topologies.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Diff")]
#[serde(rename_all = "kebab-case")]
struct Printed {
    result: Compared,
    /// IPv4 traffic that only one topology allows; null if there are too many distinct endpoints to compare.
    traffic: Option<Vec<Traffic>>,
    /// Changes to IPv6 rules. A topology has no IPv6 addresses.
    over_ipv6: Vec<Value>,
    /// Ports whose listener changes, on machines that are in both topologies.
    listening: Vec<Listening>,
    /// Listeners and targets of load balancers.
    load_balancers: Vec<Value>,
    /// Changes to nodes and to the placement of services.
    placement: Vec<Placement>,
    /// Stored data that services can no longer find or read, and how to keep it.
    data: Vec<Data>,
    /// Changes to the number of containers that a service needs.
    quorum: Vec<QuorumOf>,
    /// Changes to addresses and networks.
    addresses: Vec<Value>,
    /// Changes to the versions of Kubernetes, Rancher and cert-manager.
    versions: Vec<Value>,
    /// Rendered files.
    outputs: Vec<RenderedFile>,
    /// Containers that are recreated because their definition changes.
    restarts: Vec<Restart>,
    /// Host processes that restart because their settings change. Their names are under `containers`.
    processes: Vec<Restart>,
    /// Containers that read changed configuration files only after a restart: `install.sh --restart`.
    outdated: Vec<Restart>,
    terraform: apply::Printed,
    /// A sentence for each `source` file that could not be compared.
    unchecked: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Traffic {
    /// `newly admitted`, `newly refused`, `possibly newly admitted`, `possibly newly refused`.
    kind: &'static str,
    from: Vec<Parties>,
    to: Vec<Parties>,
    /// Ports and protocols: `2181/tcp`, `8000-8100/udp`, `icmp`, `other protocols`.
    services: Vec<String>,
    /// The current or former listeners on these ports; empty if there are none, null if unknown.
    listening: Option<Vec<String>>,
    example: Packet,
}

/// Endpoints that both topologies treat as one class.
#[derive(Serialize, JsonSchema)]
struct Parties {
    /// The nodes, load balancer or database; `internet` for public addresses; empty for other addresses.
    names: Vec<String>,
    /// Addresses, as networks.
    addresses: Vec<String>,
    /// `stays`, `comes` or `goes`.
    life: &'static str,
}

/// A packet.
#[derive(Serialize, JsonSchema)]
struct Packet {
    /// An address, or the endpoint's name if it has no fixed address.
    source: String,
    /// An address or a name, like `source`.
    destination: String,
    /// `2181/tcp`, `icmp`, `other protocols`.
    service: String,
}

#[derive(Serialize, JsonSchema)]
struct Listening {
    at: Parties,
    services: Vec<String>,
    before: Vec<String>,
    after: Vec<String>,
}

/// A changed value. `before` is null if it was added, `after` if it was removed.
#[derive(Serialize, JsonSchema)]
struct Value {
    what: String,
    before: Option<String>,
    after: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct Placement {
    /// `node` or `service`.
    what: &'static str,
    /// The name of the node or service.
    name: String,
    /// `comes` or `goes`; `grows`, `shrinks` or `moves` (a service); `is renamed` (a node).
    change: &'static str,
    /// The nodes that a service is added to, or the old name of a renamed node.
    more: Vec<String>,
    /// The nodes that a service is removed from.
    gone: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct QuorumOf {
    service: String,
    before: Option<Members>,
    after: Option<Members>,
}

/// The size of a quorum, in containers.
#[derive(Serialize, JsonSchema)]
struct Members {
    members: usize,
    needed: usize,
    tolerated: usize,
}

/// Containers that are recreated or restarted on each of `nodes`.
#[derive(Serialize, JsonSchema)]
struct Restart {
    containers: Vec<String>,
    nodes: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct RenderedFile {
    output: &'static str,
    path: String,
    /// `added`, `removed` or `changed`.
    change: &'static str,
}

/// Returns the JSON Schema of the output.
pub(in crate::cli) fn schema() -> Schema {
    schemars::schema_for!(Printed)
}

/// Prints the differences between two topologies.
pub(super) fn run(old: &Input, new: &Input, sources: SourceArgs, format: Format) -> Result<Exit, Failure> {
    let file = new.file().map_or("FILE".into(), Path::to_string_lossy);
    let (Version { topology: earlier, tree: before, .. }, unchecked) = versions::old(old, new, sources)?;
    let Version { topology: new, tree: after, .. } = versions::new(new, old, sources)?;
    let old = earlier;
    let contents = |path: &str| before.get(path).map(|file| file.contents.to_string());
    let shown = Shown {
        apply: Apply::between(&old, &new, apply::FOLDER, &file),
        unchecked: unchecked.iter().map(ToString::to_string).collect(),
        changes: Changes::between(&old, &new),
        files: files(&before, &after),
        restarts: recreated(&new, &after, contents),
        processes: restarted(&new, &after, contents),
        outdated: outdated(&new, &after, contents),
        old: &old,
        new: &new,
    };
    let exit = shown.exit();
    let result = match exit {
        Exit::Done if !shown.unchecked.is_empty() => "nothing changes, unless a `source` file does",
        Exit::Done => "nothing changes",
        Exit::Uncertain => "the topologies may differ, depending on unknown addresses or routes",
        _ => "the topologies differ",
    };
    crate::cli::print(&match format {
        Format::Text => sections::text(result, &shown.sections()),
        Format::Markdown => sections::markdown("Topology", result, &shown.sections()),
        Format::Json => crate::cli::json(&shown.printed(exit)),
    })?;
    Ok(exit)
}

/// Returns the added, changed and removed files.
fn files(before: &Tree, after: &Tree) -> Vec<RenderedFile> {
    let mut all = Vec::new();
    for (path, file) in after.iter() {
        let change = match before.get(path.as_str()) {
            None => "added",
            Some(old) if old.contents != file.contents || old.mode != file.mode => "changed",
            Some(_) => continue,
        };
        all.push(RenderedFile { output: file.output, path: path.to_string(), change });
    }
    let gone = before.iter().filter(|(path, _)| after.get(path.as_str()).is_none());
    all.extend(gone.map(|(path, file)| RenderedFile {
        output: file.output,
        path: path.to_string(),
        change: "removed",
    }));
    all
}

/// Both topologies and their differences.
struct Shown<'a> {
    apply: Apply,
    unchecked: Vec<String>,
    changes: Changes,
    files: Vec<RenderedFile>,
    restarts: Vec<Recreated>,
    processes: Vec<Recreated>,
    outdated: Vec<Recreated>,
    old: &'a Topology,
    new: &'a Topology,
}

impl Shown<'_> {
    fn exit(&self) -> Exit {
        // If traffic was not compared, the rendered rules still were, and equal rules allow equal traffic.
        let traffic = self.changes.traffic.as_deref().unwrap_or_default();
        let certain = traffic.iter().any(|change| change.kind.is_certain());
        if certain || !self.changes.is_only_traffic() || !self.files.is_empty() {
            Exit::No
        } else if traffic.is_empty() {
            Exit::Done
        } else {
            Exit::Uncertain
        }
    }

    fn topology(&self, life: Life) -> &Topology {
        if life == Life::Goes { self.old } else { self.new }
    }

    fn sections(&self) -> Vec<Section> {
        let changes = &self.changes;
        let mut all = Vec::from_iter(Section::verbatim("terraform apply", self.apply.text()));
        let mut add = |title: &str, lines: Vec<(String, Option<String>)>| {
            all.extend(Section::of(title, lines, true));
        };
        for kind in Kind::ALL {
            let own = changes.traffic.iter().flatten().filter(|change| change.kind == kind);
            let line = |change: &TrafficChange| (self.traffic(change), Some(example(&change.example)));
            add(traffic_title(kind), own.map(line).collect());
        }
        if changes.traffic.is_none() && !self.files.is_empty() {
            let line = "not compared: too many distinct endpoints";
            add("traffic", vec![(line.to_owned(), None)]);
        }
        let plain = |line: String| (line, None);
        add("not compared", self.unchecked.iter().cloned().map(plain).collect());
        add("IPv6 rules", changes.over_v6.iter().map(value).map(plain).collect());
        add("listening", changes.listening.iter().map(|change| plain(self.listening(change))).collect());
        add("load balancers", changes.load_balancers.iter().map(value).map(plain).collect());
        add("placement", self.placed().into_iter().map(plain).collect());
        let data = data::all(self.old, self.new, &changes.data);
        add("stored data", data.into_iter().map(|data| plain(data.message)).collect());
        add("quorum", changes.quorum.iter().map(quorum).map(plain).collect());
        add("addresses", changes.addresses.iter().map(value).map(plain).collect());
        add("versions", changes.versions.iter().map(value).map(plain).collect());
        add("recreated containers", self.restarts.iter().map(restart).map(plain).collect());
        add("restarted processes", self.processes.iter().map(restart).map(plain).collect());
        let outdated = self.outdated.iter().map(restart).map(plain).collect();
        add("containers that read changed files after a restart", outdated);
        add("outputs", self.outputs().into_iter().map(plain).collect());
        all
    }

    /// `2181/tcp from internet to mgmt-host-4 (new), where zookeeper listens`.
    fn traffic(&self, change: &TrafficChange) -> String {
        let listening = match change.listening.as_deref() {
            Some([]) => ", with no listener".to_owned(),
            Some(owners) if owners != ["itself"] => format!(", where {} listens", owners.join(", ")),
            _ => String::new(),
        };
        let all = |ends: &[Ends]| ends.iter().map(|ends| self.ends(ends)).collect::<Vec<_>>().join("; ");
        let ends = if change.from == change.to && change.from.len() == 1 {
            format!("between {}", all(&change.to))
        } else {
            format!("from {} to {}", all(&change.from), all(&change.to))
        };
        format!("{} {ends}{listening}", change.services)
    }

    fn ends(&self, ends: &Ends) -> String {
        let name = names(self.topology(ends.life), &ends.members);
        match ends.life {
            Life::Stays => name,
            Life::Comes => format!("{name} (new)"),
            Life::Goes => format!("{name} (removed)"),
        }
    }

    fn listening(&self, change: &ListeningChange) -> String {
        let who = |owners: &[String]| {
            if owners.is_empty() { "no listener".to_owned() } else { owners.join(", ") }
        };
        let (before, after) = (who(&change.before), who(&change.after));
        format!("{} of {}: {after}, was {before}", change.services, self.ends(&change.at))
    }

    /// Returns the placement changes. Nodes or services with the same change share a line.
    fn placed(&self) -> Vec<String> {
        let mut groups: Vec<(Placement, Vec<String>)> = Vec::new();
        for change in &self.changes.placement {
            let own = self.placement(change);
            let same = |known: &&mut (Placement, Vec<String>)| {
                let known = &known.0;
                (known.what, known.change) == (own.what, own.change)
                    && known.more == own.more
                    && known.gone == own.gone
            };
            match groups.iter_mut().find(same) {
                Some((_, names)) => names.push(own.name),
                None => groups.push((Placement { name: String::new(), ..own }, vec![own.name])),
            }
        }
        let line = |(own, names): (Placement, Vec<String>)| {
            let Placement { what, change, more, gone, .. } = own;
            let word = if change == "is renamed" { "was" } else { "now on" };
            let words = [
                (!more.is_empty()).then(|| format!("{word} {}", few(&more))),
                (!gone.is_empty()).then(|| format!("no longer on {}", few(&gone))),
            ];
            let words: Vec<String> = words.into_iter().flatten().collect();
            let colon = if words.is_empty() { "" } else { ": " };
            let change = match change {
                "comes" => "added",
                "goes" => "removed",
                "is renamed" => "renamed",
                other => other,
            };
            format!("{what} {change}: {}{colon}{}", few(&names), words.join("; "))
        };
        groups.into_iter().map(line).collect()
    }

    fn placement(&self, change: &PlacementChange) -> Placement {
        let (old, new) = (self.old, self.new);
        let nodes = |topology: &Topology, nodes: &[NodeId]| {
            nodes.iter().map(|node| topology[*node].name.to_string()).collect::<Vec<_>>()
        };
        let row = |what, name: &str, change| Placement {
            what,
            name: name.to_owned(),
            change,
            more: Vec::new(),
            gone: Vec::new(),
        };
        match change {
            PlacementChange::NodeComes(id) => row("node", &new[*id].name, "comes"),
            PlacementChange::NodeGoes(id) => row("node", &old[*id].name, "goes"),
            PlacementChange::NodeRenamed(before, after) => {
                Placement { more: nodes(old, &[*before]), ..row("node", &new[*after].name, "is renamed") }
            }
            PlacementChange::ServiceComes(id) => {
                Placement { more: nodes(new, &new[*id].placement), ..row("service", &new[*id].name, "comes") }
            }
            PlacementChange::ServiceGoes(id) => {
                Placement { gone: nodes(old, &old[*id].placement), ..row("service", &old[*id].name, "goes") }
            }
            PlacementChange::ServiceMoves { service, comes, goes } => Placement {
                more: nodes(new, comes),
                gone: nodes(old, goes),
                ..row(
                    "service",
                    &new[*service].name,
                    match (comes.is_empty(), goes.is_empty()) {
                        (false, true) => "grows",
                        (true, false) => "shrinks",
                        _ => "moves",
                    },
                )
            },
            _ => row("cluster", "", "changes"),
        }
    }

    fn outputs(&self) -> Vec<String> {
        let mut outputs: BTreeMap<&str, BTreeMap<&str, Vec<String>>> = BTreeMap::new();
        for file in &self.files {
            let of_output = outputs.entry(file.output).or_default();
            of_output.entry(file.change).or_default().push(file.path.clone());
        }
        let mut lines = Vec::new();
        for (output, changes) in outputs {
            for (change, paths) in changes {
                lines.push(format!("{output}: {} {change}: {}", paths.len(), few(&paths)));
            }
        }
        lines
    }

    fn printed(&self, exit: Exit) -> Printed {
        let changes = &self.changes;
        let traffic = |change: &TrafficChange| Traffic {
            kind: change.kind.as_str(),
            from: change.from.iter().map(|ends| self.parties(ends)).collect(),
            to: change.to.iter().map(|ends| self.parties(ends)).collect(),
            services: services(&change.services),
            listening: change.listening.clone(),
            example: Packet {
                source: change.example.source.clone(),
                destination: change.example.destination.clone(),
                service: change.example.service.to_string(),
            },
        };
        let listening = |change: &ListeningChange| Listening {
            at: self.parties(&change.at),
            services: services(&change.services),
            before: change.before.clone(),
            after: change.after.clone(),
        };
        let value = |change: &ValueChange| Value {
            what: change.what.clone(),
            before: change.before.clone(),
            after: change.after.clone(),
        };
        let members = |quorum: Quorum| Members {
            members: quorum.members,
            needed: quorum.needed,
            tolerated: quorum.tolerated(),
        };
        let quorum = |change: &QuorumChange| QuorumOf {
            service: change.service.clone(),
            before: change.before.map(members),
            after: change.after.map(members),
        };
        let file = |file: &RenderedFile| RenderedFile { path: file.path.clone(), ..*file };
        Printed {
            result: Compared::of(exit),
            traffic: changes.traffic.as_ref().map(|all| all.iter().map(traffic).collect()),
            over_ipv6: changes.over_v6.iter().map(value).collect(),
            listening: changes.listening.iter().map(listening).collect(),
            load_balancers: changes.load_balancers.iter().map(value).collect(),
            placement: changes.placement.iter().map(|change| self.placement(change)).collect(),
            data: data::all(self.old, self.new, &changes.data),
            quorum: changes.quorum.iter().map(quorum).collect(),
            addresses: changes.addresses.iter().map(value).collect(),
            versions: changes.versions.iter().map(value).collect(),
            outputs: self.files.iter().map(file).collect(),
            restarts: restarts(&self.restarts),
            processes: restarts(&self.processes),
            outdated: restarts(&self.outdated),
            terraform: self.apply.printed(),
            unchecked: self.unchecked.clone(),
        }
    }

    fn parties(&self, ends: &Ends) -> Parties {
        let topology = self.topology(ends.life);
        Parties {
            names: all_names(topology, &ends.members),
            addresses: addresses_of(topology, &ends.members),
            life: match ends.life {
                Life::Stays => "stays",
                Life::Comes => "comes",
                Life::Goes => "goes",
            },
        }
    }
}

const fn traffic_title(kind: Kind) -> &'static str {
    match kind {
        Kind::Admits => "traffic that is now allowed",
        Kind::Refuses => "traffic that is now blocked",
        Kind::MayAdmit => "traffic that may now be allowed",
        Kind::MayRefuse => "traffic that may now be blocked",
    }
}

/// `tcp 203.0.113.1 → 172.22.1.210:22`.
fn example(example: &Example) -> String {
    let Example { source, destination, service, .. } = example;
    match service {
        ServiceRange::Ports(ports) if ports.whole_protocol().is_none() => {
            format!("{} {source} → {destination}:{}", ports.protocol, ports.range)
        }
        other => format!("{other} {source} → {destination}"),
    }
}

fn value(change: &ValueChange) -> String {
    let what = &change.what;
    match (&change.before, &change.after) {
        (Some(before), Some(after)) => format!("{what}: {after}, was {before}"),
        (None, Some(after)) => format!("{what} added: {after}"),
        (Some(before), None) => format!("{what} removed: {before}"),
        (None, None) => what.clone(),
    }
}

fn quorum(change: &QuorumChange) -> String {
    let words = |quorum: Quorum| {
        let survives = match quorum.tolerated() {
            0 => "no failure".to_owned(),
            1 => "1 failure".to_owned(),
            more => format!("{more} failures"),
        };
        format!("{} of {} (survives {survives})", quorum.needed, quorum.members)
    };
    let name = &change.service;
    match (change.before, change.after) {
        (Some(before), Some(after)) => format!("{name}: needs {}, was {}", words(after), words(before)),
        (None, Some(after)) => format!("{name} added: needs {}", words(after)),
        (Some(before), None) => format!("{name} removed: needed {}", words(before)),
        (None, None) => name.clone(),
    }
}

fn restarts(all: &[Recreated]) -> Vec<Restart> {
    all.iter().map(|own| Restart { containers: own.containers.clone(), nodes: own.nodes.clone() }).collect()
}

/// `web, db on node-1`.
pub(in crate::cli) fn restart(recreated: &Recreated) -> String {
    format!("{} on {}", few(&recreated.containers), few(&recreated.nodes))
}

fn few(names: &[String]) -> String {
    if names.len() <= MOST {
        return names.join(", ");
    }
    format!("{} and {} more", names[..MOST - 1].join(", "), names.len() - (MOST - 1))
}
