//! The links to the rendered files.

use std::borrow::Cow;
use std::collections::BTreeSet;

use rancher_topology::collections::CollectBTree as _;
use rancher_topology::scalar::Name;
use rancher_topology::topology::NodeId;

use super::Page;
use super::panel::{Block, Cell, Form, Panel};
use crate::output::files_of;
use crate::output::map::rows::Subject;
use crate::tree::Tree;

/// The most columns whose files a row lists.
const MOST_NODES: usize = 3;

impl Page<'_> {
    /// Returns the files of the cluster, and those of the first node of each column.
    fn tree(&self) -> &Tree {
        self.tree.get_or_init(|| {
            let nodes: Vec<NodeId> = self.map.columns.all.iter().map(|column| column.nodes[0]).collect();
            Cow::Owned(files_of(self.report, self.templates, &nodes))
        })
    }

    /// Lists the files below a folder that `is_wanted` accepts by their names and contents.
    fn folder(&self, folder: &str, is_wanted: impl Fn(&str, &str) -> bool) -> Block {
        let files = self.tree().below(folder).map(|(path, file)| (&path.as_str()[folder.len()..], file));
        let files = files.filter(|(name, file)| is_wanted(name, &file.contents));
        Block::new(Form::Files, folder, files.map(|(name, _)| vec![name.into()]))
    }

    pub(super) fn files(&self) -> Panel {
        let documents =
            ["README.md", "assumptions.md", "map.svg", "topology.mmd"].map(|name| vec![name.into()]);
        let nodes = self.map.columns.all.iter().map(|column| Cell::about(&column.name, &column.id)).collect();
        let others = self.tree().folders().into_iter().filter(|folder| !["docs/", "nodes/"].contains(folder));
        let blocks = [
            Block::new(Form::Text, "The files of each node", [vec![Cell::List(nodes)]]),
            Block::new(Form::Files, "docs/", documents),
        ];
        Panel::new("Files", blocks.into_iter().chain(others.map(|folder| self.folder(folder, |_, _| true))))
    }

    pub(super) fn files_of_node(&self, node: NodeId) -> Block {
        self.folder(&format!("nodes/{}/", self.analysis.topology[node].name), |_, _| true)
    }

    /// Lists the files that define a row.
    pub(super) fn files_of_row(&self, position: usize) -> Vec<Block> {
        let (topology, row) = (self.analysis.topology, &self.map.rows[position]);
        let services = row.subject.services(topology);
        let nodes: Vec<NodeId> =
            row.cells.keys().take(MOST_NODES).map(|column| self.map.columns.all[*column].nodes[0]).collect();
        let instances =
            nodes.iter().flat_map(|node| services.iter().filter_map(|id| topology.instance_on(*id, *node)));
        let containers: Vec<_> = instances.map(|id| topology.container_name(id)).collect();
        let names: BTreeSet<&str> = services
            .iter()
            .map(|id| &topology[*id].name)
            .chain(&containers)
            .map(Name::as_str)
            .collect_btree();
        // A service has folders and units with its name, or else an entry in a compose file.
        let is_own = |file: &str, text: &str| {
            let owner = file
                .strip_prefix("files/")
                .or(file.strip_prefix("processes/"))
                .and_then(|rest| rest.split('/').next());
            let job = file.split_once("job@").and_then(|(_, rest)| Some(rest.rsplit_once('.')?.0));
            let keys = text.lines().filter_map(|line| line.strip_prefix("  ")?.strip_suffix(':'));
            owner.or(job).is_some_and(|name| names.contains(name))
                || file.starts_with("compose.")
                    && keys.map(|key| key.trim_matches('"')).any(|key| names.contains(key))
        };
        let mut blocks: Vec<Block> = nodes
            .into_iter()
            .filter(|_| !names.is_empty())
            .map(|node| self.folder(&format!("nodes/{}/", topology[node].name), is_own))
            .collect();
        let (_, name) = row.subject.named(topology);
        let is_wanted = |file: &str, _: &str| match row.subject {
            Subject::Balancer(_) => file.starts_with("load-balancers"),
            Subject::Database(id) if topology[id].create_as.is_cache() => file == "caches.tf",
            Subject::Database(_) => file == "databases.tf",
            Subject::Pool(_) => file == format!("nodes-{name}.tf") || file == "security-groups.tf",
            _ => false,
        };
        blocks.extend(
            (!matches!(row.subject, Subject::Service(_))).then(|| self.folder("terraform/", is_wanted)),
        );
        blocks
    }
}
