//! `apt.conf`, the settings of `unattended-upgrades`. `templates/node/facts/updates.sh` reads its list of held packages.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rancher_topology::document::Quorum;
use rancher_topology::product::stored_data;
use rancher_topology::topology::{NodeId, Topology};

use crate::output::{RenderError, Rendering};
use crate::tree::Mode;

const SETTINGS: &str = "\
// Daily updates of the system. Rendered by rancher-gen.
APT::Periodic::Enable \"1\";
APT::Periodic::Update-Package-Lists \"1\";
APT::Periodic::Unattended-Upgrade \"1\";
Unattended-Upgrade::Automatic-Reboot \"false\";
// An update of these would restart the engine, a database or a voter. `rancher-gen reboot --upgrade` installs them in turn.
Unattended-Upgrade::Package-Blacklist {
";

/// The first words of the units of databases and voters, for a service that names neither its `product` nor its `data`.
const SERVERS_WITH_STATE: &str = "cassandra clickhouse consul couchdb elasticsearch etcd influxdb mariadb mongod mysql opensearch patroni postgresql rabbitmq redis valkey vault zookeeper";

/// Returns whether a node installs updates by itself.
pub(crate) fn are_automatic(topology: &Topology, node: NodeId) -> bool {
    topology.pool_of(node).has_apt()
}

pub(super) fn render(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    if !are_automatic(topology, node) {
        return Ok(());
    }
    let mut text = SETTINGS.to_owned();
    for prefix in held_prefixes(topology, node) {
        // Each entry is a regular expression for the start of a name. A package's name has no other special character.
        let _ = writeln!(text, "    \"{}\";", prefix.replace('+', "[+]").replace('.', "[.]"));
    }
    text.push_str("};\n");
    out.file(&format!("nodes/{}/apt.conf", topology[node].name), text, Mode::Plain)
}

/// Returns the starts of the names of the packages that must not change by themselves.
fn held_prefixes(topology: &Topology, node: NodeId) -> BTreeSet<&str> {
    let mut prefixes = BTreeSet::new();
    if topology.pool_of(node).has_docker() {
        prefixes.extend(["containerd", "docker"]);
    }
    for (instance, process) in topology.processes_on(node).filter(|(_, process)| process.is_packaged) {
        let id = topology[instance].service;
        // `packages` can also have tools such as openssl, whose updates must not wait. The unit's name tells the server's own.
        let server = process.unit.split(['-', '.', '@']).next().unwrap_or(&process.unit);
        let keeps_state = *topology[id].quorum == Quorum::Majority
            || !stored_data(topology, id).is_empty()
            || SERVERS_WITH_STATE.split(' ').any(|known| known == server);
        if !keeps_state || topology.is_of_kubernetes(id) {
            continue;
        }
        prefixes.insert(server);
        if !process.packages.iter().any(|package| package.starts_with(server)) {
            prefixes.extend(process.packages.iter().map(String::as_str));
        }
        match server {
            // A running PostgreSQL would load the libraries of the new version.
            "patroni" => _ = prefixes.insert("postgresql"),
            // Debian's default-mysql-server is MariaDB.
            "mysql" => _ = prefixes.insert("mariadb"),
            _ => {}
        }
    }
    prefixes
}
