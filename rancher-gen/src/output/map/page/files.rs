//! The lists of the rendered files, and their text for `serve`.
//!
//! The server has no login, so it shows no file that can contain the value of a secret. It never reads a file from the disk.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools as _;
use rancher_topology::Diagnostic;
use rancher_topology::scalar::Name;
use rancher_topology::topology::NodeId;

use super::Page;
use super::panel::{Block, Cell, Form, Panel, Tone};
use crate::answers::InvalidQuestion;
use crate::output::files_of;
use crate::output::map::rows::Subject;
use crate::tree::{PICTURE, Tree};

/// The most columns whose files a row or the tab lists.
const MOST_NODES: usize = 3;

/// The lints that find the value of a secret in the topology file.
const SECRET_LINTS: [&str; 2] = ["literal-secret", "possible-secret"];

pub(super) type FilesByOwner = BTreeMap<(NodeId, String), Vec<String>>;

impl Page<'_> {
    /// Returns the files of the cluster, and those of the first node of each column.
    fn tree(&self) -> &Tree {
        self.tree.get_or_init(|| {
            let nodes: Vec<NodeId> = self.map.columns.all.iter().map(|column| column.nodes[0]).collect();
            Cow::Owned(files_of(self.report, self.templates, &nodes, self.is_served))
        })
    }

    /// Lists the files below a folder that `is_wanted` accepts by their names.
    fn folder(&self, folder: &str, is_wanted: impl Fn(&str) -> bool) -> Block {
        let names = self.tree().below(folder).map(|(path, _)| &path.as_str()[folder.len()..]);
        Block::new(Form::Files, folder, names.filter(|name| is_wanted(name)).map(|name| vec![name.into()]))
    }

    /// Lists the files of the nodes first, because those run the cluster.
    pub(super) fn files(&self) -> Panel {
        let columns = &self.map.columns.all;
        let (listed, linked) = columns.split_at(columns.len().min(MOST_NODES));
        let mut blocks: Vec<Block> =
            listed.iter().map(|column| self.files_of_node(column.nodes[0])).collect();
        if !linked.is_empty() {
            let links = linked.iter().map(|column| Cell::about(&column.name, &column.id)).collect();
            blocks.push(Block::new(Form::Text, "The files of the other nodes", [vec![Cell::List(links)]]));
        }
        let mut folders = self.tree().folders();
        folders.retain(|folder| !["docs/", "mkdocs/", "nodes/"].contains(folder));
        // `deploy` does not use the playbook.
        folders.sort_by_key(|folder| *folder == "ansible/");
        blocks.extend(folders.into_iter().map(|folder| self.folder(folder, |_| true)));
        let documents = [
            "README.md",
            "access.md",
            "failures.md",
            "runbook.md",
            "assumptions.md",
            "map.svg",
            "topology.mmd",
        ]
        .map(|name| vec![name.into()]);
        blocks.push(Block::new(Form::Files, "docs/", documents));
        Panel::new("Files", blocks)
    }

    /// Returns the text of a rendered file, or the reason why it stays closed.
    pub(super) fn file(&self, path: &str) -> Result<Panel, InvalidQuestion> {
        let text = match self.tree().get(path) {
            Some(file) => Some(file.contents.to_string()),
            None if path == PICTURE => self.picture().ok(),
            None => None,
        };
        let Some(text) = text else {
            return Err(InvalidQuestion::new(
                format!("there is no file `{path}`"),
                "the tab Files lists them",
            ));
        };
        let Some(reason) = self.reason_to_withhold(path) else {
            return Ok(Panel::new(path, [Block::new(Form::Listing, "", [vec![text.into()]])]));
        };
        let advice = "The server has no login, so it does not show the text. This command writes the file:";
        Ok(Panel { tone: Tone::Doubt, ..Panel::new(path, [Block::notes([reason.as_str(), advice])]) })
    }

    fn reason_to_withhold(&self, path: &str) -> Option<String> {
        if self.tree().is_withheld(path) {
            return Some("This file has text from a file of yours, which can contain a password.".to_owned());
        }
        // Each format quotes a value in its own way, so a search for the value could miss it. Firewall rules have no
        // settings of services.
        if self.tree().get(path).is_some_and(|file| file.output == "iptables") {
            return None;
        }
        let finding = self.plaintext_secret()?;
        Some(format!(
            "Line {} of the topology file seems to have a plaintext secret (`{}`), and this file can contain it.",
            self.line(finding),
            finding.id
        ))
    }

    /// An accepted finding counts too, because `allow` can accept a real password.
    fn plaintext_secret(&self) -> Option<&Diagnostic> {
        let accepted = self.report.allowed.iter().map(|allowed| &allowed.finding);
        self.report.findings.iter().chain(accepted).find(|finding| SECRET_LINTS.contains(&finding.id))
    }

    pub(super) fn files_of_node(&self, node: NodeId) -> Block {
        self.folder(&format!("nodes/{}/", self.analysis.topology[node].name), |_| true)
    }

    /// Returns the files in the folder of each column's first node, by the name of their service or container.
    fn files_by_owner(&self) -> &FilesByOwner {
        self.files_by_owner.get_or_init(|| {
            let mut files = FilesByOwner::new();
            for node in self.map.columns.all.iter().map(|column| column.nodes[0]) {
                let folder = format!("nodes/{}/", self.analysis.topology[node].name);
                for (path, file) in self.tree().below(&folder) {
                    let name = &path.as_str()[folder.len()..];
                    for owner in owners(name, &file.contents) {
                        files.entry((node, owner.to_owned())).or_default().push(name.to_owned());
                    }
                }
            }
            files
        })
    }

    /// Lists the files that define a row.
    pub(super) fn files_of_row(&self, position: usize) -> Vec<Block> {
        let (topology, row) = (self.analysis.topology, &self.map.rows[position]);
        let services = [&row.subject.services(topology), row.subject.backup_jobs(topology)].concat();
        let nodes: Vec<NodeId> =
            row.cells.keys().take(MOST_NODES).map(|column| self.map.columns.all[*column].nodes[0]).collect();
        let instances =
            nodes.iter().flat_map(|node| services.iter().filter_map(|id| topology.instance_on(*id, *node)));
        let containers: Vec<_> = instances.map(|id| topology.container_name(id)).collect();
        let names: BTreeSet<&str> =
            services.iter().map(|id| &topology[*id].name).chain(&containers).map(Name::as_str).collect();
        let mut blocks = Vec::new();
        for node in nodes.into_iter().filter(|_| !names.is_empty()) {
            let owned =
                names.iter().filter_map(|name| self.files_by_owner().get(&(node, (*name).to_owned())));
            let files = owned.flatten().sorted().dedup().map(|file| vec![file.as_str().into()]);
            blocks.push(Block::new(Form::Files, format!("nodes/{}/", topology[node].name).as_str(), files));
        }
        let (_, name) = row.subject.named(topology);
        let is_wanted = |file: &str| match row.subject {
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

/// A service has folders and units with its name, or else an entry in a compose file.
fn owners<'f>(file: &'f str, text: &'f str) -> Vec<&'f str> {
    let in_folder = file
        .strip_prefix("files/")
        .or(file.strip_prefix("processes/"))
        .and_then(|rest| rest.split('/').next());
    let job = file.split_once("job@").and_then(|(_, rest)| Some(rest.rsplit_once('.')?.0));
    let mut owners = Vec::from_iter(in_folder.or(job));
    if file.starts_with("compose.") {
        let keys = text.lines().filter_map(|line| line.strip_circumfix("  ", ':'));
        owners.extend(keys.map(|key| key.trim_matches('"')));
    }
    owners
}
