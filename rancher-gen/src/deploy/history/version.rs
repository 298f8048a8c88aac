//! Versions of a cluster, and how the nodes record them.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::sync::Arc;

use rancher_topology::rollout::with_jobs_on_spare_nodes;
use rancher_topology::scalar::Days;
use rancher_topology::topology::{ConfigFile, NodeId, Sources};
use rancher_topology::validate::validate_in;
use rancher_topology::{Severity, Topology};
use serde::{Deserialize, Serialize};

use crate::environment;
use crate::error::Error;
use crate::output::{self, Selection};
use crate::report::Source;
use crate::template::Templates;
use crate::tree::{Tree, digest};

/// The end of a Git commit whose files had further changes.
pub(in crate::deploy) const DIRTY: &str = "-dirty";

/// The format of a new [`Record`].
const FORMAT: u8 = 1;

/// A topology with its rendered files.
pub struct Version {
    pub(in crate::deploy) topology: Topology,
    pub(in crate::deploy) tree: Tree,
    pub(in crate::deploy) record: Record,
    /// They also render the version that a failure goes back to.
    pub(in crate::deploy) templates: Arc<Templates>,
}

/// All that is needed to render a version again. It has no value of a secret.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(in crate::deploy) struct Record {
    /// The text of the topology file.
    pub(in crate::deploy) topology: String,
    /// The digest of each `source` file, by its path.
    digests: BTreeMap<String, String>,
    /// The contents of `source` files, by their digests. A node keeps only the files that its services use.
    texts: BTreeMap<String, String>,
    /// In a history, the number of the deployment that installed it first.
    #[serde(default)]
    pub(in crate::deploy) number: u64,
    /// 0 if its text relies on the defaults of rancher-gen 0.1. [`Record::migrate`] converts it.
    #[serde(default)]
    format: u8,
    /// In a history, the builds of its images.
    #[serde(default)]
    pub(in crate::deploy) builds: Vec<Build>,
}

/// The build that an image names on one architecture.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::deploy) struct Build {
    pub(in crate::deploy) image: String,
    pub(in crate::deploy) architecture: String,
    /// A digest of its layers and its configuration.
    pub(in crate::deploy) id: String,
    /// The name under which a registry has exactly this build.
    pub(in crate::deploy) digest: Option<String>,
    /// A digest of the files and arguments from which a deployment has built it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(in crate::deploy) source: Option<String>,
    /// The Git commit of those files, followed by `-dirty` if they differed from it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(in crate::deploy) commit: Option<String>,
}

impl Build {
    pub(in crate::deploy) fn is_of(&self, image: &str, architecture: &str) -> bool {
        self.image == image && self.architecture == architecture
    }

    pub(in crate::deploy) fn name(&self) -> String {
        build_name(&self.id, self.commit.as_deref())
    }
}

impl Version {
    /// Checks and renders the text of a topology file. `sources` reads the files that its services name in `source`.
    ///
    /// # Errors
    /// Returns the findings if one of them is an error.
    pub fn load(text: &str, environment: Option<&str>, sources: Option<&dyn Sources>) -> Result<Self, Error> {
        let mut report = validate_in(text, environment, sources);
        if let Some(topology) = report.topology.take()
            && report.worst() != Some(Severity::Error)
        {
            return Self::new(topology, text.to_owned(), &Arc::new(Templates::embedded()));
        }
        let source = Source { name: "the topology".to_owned(), text: text.to_owned() };
        Err(Error::Topology(source, report.findings))
    }

    /// Wraps files that are rendered already. It serves only for a plan without the nodes.
    #[must_use]
    pub(crate) fn rendered(topology: Topology, tree: Tree) -> Self {
        Self { topology, tree, record: Record::default(), templates: Arc::new(Templates::embedded()) }
    }

    /// Returns the topology.
    #[must_use]
    pub const fn topology(&self) -> &Topology {
        &self.topology
    }

    /// Renders a checked topology whose `source` files are read. `text` is its file.
    ///
    /// # Errors
    /// Returns the error of a template.
    pub fn new(topology: Topology, text: String, templates: &Arc<Templates>) -> Result<Self, Error> {
        let needed =
            output::built_in().into_iter().filter(|output| output.is_deployed()).map(output::Output::name);
        let tree =
            output::render(&topology, templates, &Selection { only: needed.collect(), node: None })?.tree;
        let mut record = Record::of(text);
        for file in topology.services.iter().flat_map(|service| &service.files) {
            if let (Some(path), Some(text)) = (&file.source, file.contents()) {
                let digest = record.digests.entry(path.clone()).or_insert_with(|| digest(text.as_bytes()));
                record.texts.entry(digest.clone()).or_insert_with(|| text.to_owned());
            }
        }
        Ok(Self { topology, tree, record, templates: Arc::clone(templates) })
    }

    /// Renders a recorded version. `read` returns a file of the project, which serves if no node has its contents.
    pub(in crate::deploy) fn restore(
        record: &Record,
        records: &[&Record],
        chosen: Option<&str>,
        least_keep: Option<Days>,
        read: impl Fn(&str) -> io::Result<Vec<u8>>,
        templates: &Arc<Templates>,
    ) -> Result<Self, Error> {
        let source = || Source { name: "the earlier version".to_owned(), text: record.topology.clone() };
        let mut topology = environment::load_earlier(&record.topology, chosen)
            .map_err(|errors| Error::Topology(source(), errors))?;
        topology.set_environment(chosen.and_then(|name| name.parse().ok()));
        topology.confirm_container_firewall();
        if let Some(days) = least_keep {
            topology.keep_backups_at_least(days);
        }
        let errors = topology.read_sources(|path| record.source_file(path, records, &read));
        if !errors.is_empty() {
            return Err(Error::Topology(source(), errors));
        }
        let mut version = Self::new(topology, record.topology.clone(), templates)?;
        version.record.number = record.number;
        version.record.builds.clone_from(&record.builds);
        Ok(version)
    }

    /// Renders the version with the defaults that its file had in rancher-gen 0.1. Returns `None` if they make no difference.
    pub(in crate::deploy) fn as_deployed_by_0_1(&self) -> Result<Option<Self>, Error> {
        let chosen = self.topology.environment.as_deref();
        let topology = environment::migrated(&self.record.topology, chosen);
        if topology == self.record.topology {
            return Ok(None);
        }
        let record = Record { topology, ..self.record.clone() };
        let no_file = |_: &str| Err(io::ErrorKind::NotFound.into());
        Self::restore(&record, &[&record], chosen, None, no_file, &self.templates).map(Some)
    }

    /// Renders the version with the jobs of skipped nodes on their spare nodes. Returns `None` if no job moves.
    pub(in crate::deploy) fn without_nodes(&self, skipped: &[String]) -> Result<Option<Self>, Error> {
        let Self { record, templates, .. } = self;
        let text = record.topology.clone();
        let Some(mut topology) = with_jobs_on_spare_nodes(&self.topology, &text, skipped) else {
            return Ok(None);
        };
        let no_file = |_: &str| Err(io::ErrorKind::NotFound.into());
        let errors = topology.read_sources(|path| record.source_file(path, &[record], no_file));
        if !errors.is_empty() {
            return Err(Error::Topology(Source { name: "the topology".to_owned(), text }, errors));
        }
        Self::new(topology, text, templates).map(Some)
    }

    /// Returns the digests of the `source` files that a node keeps for a rollback.
    ///
    /// Every command reads and writes the history, so a large folder stays out of it.
    pub(in crate::deploy) fn digests_on(&self, node: NodeId) -> BTreeSet<&str> {
        let topology = &self.topology;
        let instances = topology.instances_on(node).iter();
        let files = instances.flat_map(|instance| &topology[topology[*instance].service].files);
        files
            .filter(|file| !is_too_large_to_keep(file))
            .filter_map(|file| self.record.digests.get(file.source.as_ref()?))
            .map(String::as_str)
            .collect()
    }
}

pub(in crate::deploy) fn is_too_large_to_keep(file: &ConfigFile) -> bool {
    file.archive.as_ref().is_some_and(|archive| archive.len() > Topology::MOST_OF_A_FILE)
}

impl Record {
    pub(in crate::deploy) fn of(topology: String) -> Self {
        Self { topology, format: FORMAT, ..Self::default() }
    }

    /// Converts a record to the present format. `known` has the results for other records, because most nodes store the same texts.
    pub(in crate::deploy) fn migrate(&mut self, chosen: Option<&str>, known: &mut HashMap<String, String>) {
        if self.format < FORMAT {
            let text = std::mem::take(&mut self.topology);
            self.topology
                .clone_from(known.entry(text).or_insert_with_key(|text| environment::migrated(text, chosen)));
            self.format = FORMAT;
        }
    }

    pub(in crate::deploy) fn is_same_version(&self, other: &Self) -> bool {
        self.is_same(other) && self.has_builds(&other.builds)
    }

    /// An unknown build is no difference.
    pub(in crate::deploy) fn has_builds(&self, builds: &[Build]) -> bool {
        for build in builds {
            let mut recorded =
                self.builds.iter().filter(|known| known.is_of(&build.image, &build.architecture));
            if recorded.any(|known| known.id != build.id) {
                return false;
            }
        }
        true
    }

    /// Compares only the files.
    pub(in crate::deploy) fn is_same(&self, other: &Self) -> bool {
        self.digests == other.digests && self.topology == other.topology
    }

    pub(in crate::deploy) fn known_texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.texts.iter().map(|(digest, text)| (digest.as_str(), text.as_str()))
    }

    /// Returns a copy with the contents that `text_of` knows for the digests.
    pub(in crate::deploy) fn with_texts<'t>(&self, mut text_of: impl FnMut(&str) -> Option<&'t str>) -> Self {
        let texts =
            self.digests.values().filter_map(|digest| Some((digest.clone(), text_of(digest)?.to_owned())));
        Self {
            topology: self.topology.clone(),
            digests: self.digests.clone(),
            texts: texts.collect(),
            number: self.number,
            format: self.format,
            builds: self.builds.clone(),
        }
    }

    pub(in crate::deploy) fn text(&self, digest: &str) -> Option<&str> {
        self.texts.get(digest).map(String::as_str)
    }

    /// Returns the contents that a `source` file had in this version, from any record or else from the project.
    fn source_file(
        &self,
        path: &str,
        records: &[&Self],
        read: impl Fn(&str) -> io::Result<Vec<u8>>,
    ) -> io::Result<Vec<u8>> {
        if let Some(wanted) = self.digests.get(path) {
            if let Some(text) = records.iter().find_map(|record| record.text(wanted)) {
                return Ok(text.as_bytes().to_vec());
            }
            if let Ok(contents) = read(path)
                && digest(&contents) == *wanted
            {
                return Ok(contents);
            }
        }
        Err(io::Error::other("no node has its earlier contents. Deploy that version from Git"))
    }
}

/// Returns the start of a build's id or a commit, which is enough for people.
pub(in crate::deploy) fn short(id: &str) -> &str {
    id.get(..12).unwrap_or(id)
}

/// Names a build from source for people. A commit with further changes does not tell two builds apart.
#[must_use]
pub(crate) fn build_name(id: &str, commit: Option<&str>) -> String {
    let Some(commit) = commit else { return format!("build {}", short(id)) };
    match commit.strip_suffix(DIRTY) {
        Some(base) => format!("commit {}{DIRTY}, build {}", short(base), short(id)),
        None => format!("commit {}", short(commit)),
    }
}

/// Splits an image into its repository and its version. A digest is shortened.
#[must_use]
pub(crate) fn split_image(image: &str) -> (&str, &str) {
    let start = image.rfind('/').map_or(0, |slash| slash + 1);
    let Some(at) = image[start..].find([':', '@']).map(|at| start + at) else { return (image, "latest") };
    let end = image.find("@sha256:").map_or(image.len(), |digest| digest + "@sha256:".len() + 12);
    (&image[..at], image.get(at + 1..end).unwrap_or(&image[at + 1..]))
}

#[test]
fn an_image_has_a_repository_and_a_version() {
    assert_eq!(split_image("registry:5000/shop/app:1.2"), ("registry:5000/shop/app", "1.2"));
    assert_eq!(split_image("registry:5000/app"), ("registry:5000/app", "latest"));
    assert_eq!(split_image(&format!("app:1@sha256:{}", "a".repeat(64))), ("app", "1@sha256:aaaaaaaaaaaa"));
}
