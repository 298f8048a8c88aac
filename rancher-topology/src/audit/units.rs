//! Compares a node's systemd units with its host processes. Source of the properties: org.freedesktop.systemd1(5).

use std::collections::BTreeMap;

use crate::topology::{Alerts, NodeId, Process, Service, Topology, Wireguard};

/// A live systemd unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveUnit {
    /// The full name: `etcd.service`.
    pub name: String,
    /// The known properties, as `systemctl show` prints them.
    pub properties: BTreeMap<String, String>,
}

impl LiveUnit {
    /// The properties that the comparison reads.
    pub const PROPERTIES: [&'static str; 9] = [
        "Id",
        "LoadState",
        "ActiveState",
        "UnitFileState",
        "NeedDaemonReload",
        "Restart",
        "User",
        "Group",
        "DropInPaths",
    ];

    fn drop_ins(&self) -> impl Iterator<Item = &str> {
        self.properties.get("DropInPaths").into_iter().flat_map(|paths| paths.split_whitespace())
    }

    fn is_rendered(&self) -> bool {
        self.name.starts_with("rancher-gen-run@")
            || self.drop_ins().any(|path| path.ends_with(Process::DROP_IN))
    }

    fn exists(&self) -> bool {
        self.properties.get("LoadState").is_none_or(|state| state != "not-found")
    }
}

/// A difference between a unit and the topology.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnitDifference {
    /// The unit of a process is not loaded.
    Missing,
    /// A unit has rendered settings, and belongs to no process of the node.
    Unknown,
    /// The unit of a package lacks the rendered drop-in.
    Unmanaged,
    /// An administrator added the drop-in with this path. Its effect is unknown.
    Overridden(String),
    /// A property has another value.
    Property {
        /// The property.
        name: &'static str,
        /// The value on the node.
        live: String,
        /// The value that follows from the topology.
        expected: String,
    },
    /// The input lacks these properties.
    NotShown(Vec<&'static str>),
}

impl UnitDifference {
    /// Returns false if the unit may still match the topology.
    #[must_use]
    pub const fn is_certain(&self) -> bool {
        !matches!(self, Self::Overridden(_) | Self::NotShown(_))
    }
}

/// Compares a node's live units with the topology. Returns each difference with the name of its unit.
#[must_use]
pub fn units(topology: &Topology, node: NodeId, live: &[LiveUnit]) -> Vec<(String, UnitDifference)> {
    let mut live: BTreeMap<&str, &LiveUnit> =
        live.iter().filter(|unit| unit.exists()).map(|unit| (unit.name.as_str(), unit)).collect();
    let mut found = watcher(topology, &live);
    found.extend(
        tunnel(topology, &live).into_iter().map(|difference| (Wireguard::UNIT.to_owned(), difference)),
    );
    for (instance, process) in topology.processes_on(node) {
        let service = &topology[topology[instance].service];
        let own = match live.remove(process.unit.as_str()) {
            // systemd unloads the unit of a job between its runs, unless the last one failed.
            unit if service.is_job() => unit.and_then(failure).into_iter().collect(),
            Some(unit) => compare(service, unit),
            None => vec![UnitDifference::Missing],
        };
        found.extend(own.into_iter().map(|one| (process.unit.clone(), one)));
    }
    let unknown = live.values().filter(|unit| unit.is_rendered());
    found.extend(unknown.map(|unit| (unit.name.clone(), UnitDifference::Unknown)));
    found
}

/// Compares the timer and the socket of the alerts.
fn watcher(topology: &Topology, live: &BTreeMap<&str, &LiveUnit>) -> Vec<(String, UnitDifference)> {
    let (alerts, mut found) = (topology.alerts.as_ref(), Vec::new());
    let has_only_services = live.contains_key(format!("{}.service", Alerts::UNIT).as_str())
        && live.keys().all(|name| name.rsplit('.').next() == Some("service"));
    for (ending, is_wanted) in
        [("timer", alerts.is_some()), ("socket", alerts.is_some_and(|own| own.port.is_some()))]
    {
        let name = format!("{}.{ending}", Alerts::UNIT);
        let own = match (live.get(name.as_str()), is_wanted) {
            (None, false) => Vec::new(),
            (Some(_), false) => vec![UnitDifference::Unknown],
            (None, true) if has_only_services => vec![UnitDifference::NotShown(vec!["ActiveState"])],
            (None, true) => vec![UnitDifference::Missing],
            (Some(unit), true) => stopped_or_disabled(unit),
        };
        found.extend(own.into_iter().map(|one| (name.clone(), one)));
    }
    found
}

fn tunnel(topology: &Topology, live: &BTreeMap<&str, &LiveUnit>) -> Vec<UnitDifference> {
    match (live.get(Wireguard::UNIT), &topology.wireguard) {
        (None, None) => Vec::new(),
        (Some(_), None) => vec![UnitDifference::Unknown],
        (None, Some(_)) => vec![UnitDifference::Missing],
        (Some(unit), Some(_)) => stopped_or_disabled(unit),
    }
}

fn stopped_or_disabled(unit: &LiveUnit) -> Vec<UnitDifference> {
    let differs = |(name, expected): (&'static str, &str)| match unit.properties.get(name) {
        None => Some(UnitDifference::NotShown(vec![name])),
        Some(live) => (live != expected).then(|| UnitDifference::Property {
            name,
            live: live.clone(),
            expected: expected.to_owned(),
        }),
    };
    [("ActiveState", "active"), ("UnitFileState", "enabled")].into_iter().filter_map(differs).collect()
}

fn failure(job: &LiveUnit) -> Option<UnitDifference> {
    let live = job.properties.get("ActiveState").filter(|state| *state == "failed")?.clone();
    Some(UnitDifference::Property { name: "ActiveState", live, expected: "inactive".to_owned() })
}

fn compare(service: &Service, unit: &LiveUnit) -> Vec<UnitDifference> {
    let always = [
        ("ActiveState", "active"),
        ("UnitFileState", "enabled"),
        ("NeedDaemonReload", "no"),
        ("Restart", service.restart.in_systemd()),
    ];
    let account = ["User", "Group"].into_iter().zip(service.user.iter().flat_map(|user| user.split(':')));
    let (mut found, mut not_shown) = (Vec::new(), Vec::new());
    for (name, expected) in always.into_iter().chain(account) {
        match unit.properties.get(name) {
            None => not_shown.push(name),
            Some(live) if live == expected => {}
            Some(live) => found.push(UnitDifference::Property {
                name,
                live: live.clone(),
                expected: expected.to_owned(),
            }),
        }
    }
    if !unit.properties.contains_key("DropInPaths") {
        not_shown.push("DropInPaths");
    } else if !unit.is_rendered() {
        found.push(UnitDifference::Unmanaged);
    }
    let is_declared = |path: &str| {
        path.ends_with(Process::DROP_IN)
            || path.ends_with(Process::DATA_DROP_IN)
            || service.files.iter().any(|file| file.path == path)
    };
    let folder = format!("/etc/systemd/system/{}.d/", unit.name);
    let added = unit.drop_ins().filter(|path| path.starts_with(&folder) && !is_declared(path));
    found.extend(added.map(|path| UnitDifference::Overridden(path.to_owned())));
    if !not_shown.is_empty() {
        found.push(UnitDifference::NotShown(not_shown));
    }
    found
}
