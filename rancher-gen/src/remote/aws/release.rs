//! The object `nodes/release`: the last healthy deployment, for the first boot of a node. `fetch_release` in `node.sh` reads it.
//!
//! It is one object for all nodes, so an interrupted upload leaves the whole earlier version.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::scalar::Name;
use rancher_topology::topology::NodeId;

use super::applied::Deployment;
use crate::output::compose;
use crate::output::terraform::Digests;
use crate::remote::quoted;
use crate::tree::{Mode, Tree};

/// The release that lets every new node wait for a deployment.
pub(super) const UNFINISHED: &str = "# unfinished\n";

/// Returns a script that unpacks the files of one node. Its comments list the digests of the machines and of their software,
/// and `builds`: each has an architecture, followed by a pin of `install.sh`.
pub(super) fn script(deployment: &Deployment, topology: &Topology, tree: &Tree, builds: &[String]) -> String {
    let mut text = include_str!("release.sh").to_owned();
    let nodes = Digests::of(tree).into_iter().flat_map(|all| all.nodes.into_values());
    for digest in
        nodes.flat_map(|node| node.software.into_iter().chain([node.machine])).collect::<BTreeSet<_>>()
    {
        let _ = writeln!(text, "# {digest}");
    }
    for build in builds {
        // The words come from a node, and must not end the comment.
        let _ = writeln!(text, "# build {}", build.replace('\n', " "));
    }
    // Most files are the same on all nodes.
    let mut paths: BTreeMap<_, Vec<String>> = BTreeMap::new();
    let starts = ["nodes/", "cluster/", "terraform/node.sh"];
    for (path, file) in tree.iter().map(|(path, file)| (path.as_str(), file)) {
        if path == "terraform/data" || starts.iter().any(|start| path.starts_with(start)) {
            let mode = if file.mode == Mode::Executable { "755" } else { "644" };
            paths.entry((&*file.contents, mode)).or_default().push(quoted(path));
        }
    }
    for ((contents, mode), paths) in paths {
        let _ = writeln!(text, "put '{}' {mode} {}", STANDARD.encode(contents), paths.join(" "));
    }
    for id in topology.node_ids() {
        let (name, own) = (quoted(&topology[id].name), STANDARD.encode(settings(deployment, topology, id)));
        let _ = writeln!(text, "[ \"$node\" != {name} ] || put {own} 644 terraform/node.conf");
    }
    text
}

/// Returns the file `node.conf` for `node.sh`.
pub(super) fn settings(deployment: &Deployment, topology: &Topology, node: NodeId) -> String {
    let secrets = compose::secrets(topology, node);
    format!(
        "NODE={} ADDRESS={} BUCKET={} SECRETS_PATH={} SECRETS={}\n",
        quoted(&topology[node].name),
        topology[node].address,
        quoted(&deployment.bucket),
        quoted(&deployment.secrets_path),
        quoted(&secrets.iter().map(Name::as_str).join(" ")),
    )
}
