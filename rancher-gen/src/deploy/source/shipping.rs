//! Brings a node the builds that no registry has, in the step in which it fetches its images.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::path::PathBuf;
use std::sync::Mutex;
use std::time::Duration;

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;
use tempfile::NamedTempFile;

use super::archive::{known_layers, without_layers};
use super::docker::Image;
use crate::answers::failure::words::listed;
use crate::deploy::builds::Builds;
use crate::deploy::progress::Progress;
use crate::deploy::survey::Survey;
use crate::deploy::version::Build;
use crate::remote::{Action, Host, Nodes, Problem, Reply, locked};

/// Nodes that get their missing builds before `Action::Pull`: from this machine, or else from another node.
pub(in crate::deploy) struct Shipping<'a> {
    nodes: &'a dyn Nodes,
    topology: &'a Topology,
    images: &'a [Image],
    builds: &'a Builds,
    survey: &'a Survey,
    progress: &'a Progress,
    /// The archives by their builds and the numbers of omitted layers. Most nodes need the same one.
    archives: Mutex<BTreeMap<(String, usize), NamedTempFile>>,
}

impl<'a> Shipping<'a> {
    pub(in crate::deploy) fn new(
        nodes: &'a dyn Nodes,
        topology: &'a Topology,
        images: &'a [Image],
        builds: &'a Builds,
        survey: &'a Survey,
        progress: &'a Progress,
    ) -> Self {
        Self { nodes, topology, images, builds, survey, progress, archives: Mutex::default() }
    }

    fn supply(&self, host: &Host, on_line: &dyn Fn(&str)) -> Result<(), Problem> {
        let Some((node, machine)) = self.survey.members().find(|(_, one)| one.host == *host) else {
            return Ok(());
        };
        let pins = self.builds.pins.get(&node).into_iter().flatten();
        let missing = pins.filter(|one| one.digest.is_none() && !machine.reply.has_build(&one.id));
        for (id, build) in missing.map(|one| (&one.id, one)).collect_btree::<BTreeMap<_, _>>() {
            let present = self.nodes.watch(host, Action::Layers, on_line)?.layers;
            if let Some(image) = self.images.iter().find(|own| own.build == *id) {
                let known = known_layers(&image.layers, &present);
                match self.send(host, build, image, known, on_line) {
                    // The store of containerd can lack the form of a layer that the archive names.
                    Err(Problem::Failed { .. }) if known > 0 => self.send(host, build, image, 0, on_line),
                    result => result,
                }?;
            } else if let Some(holder) = self.survey.holder_of(id) {
                let what = format!("{} ({}) from {}", self.title(build), build.name(), holder.name);
                on_line(&format!("receiving {what}"));
                self.nodes.watch(host, Action::LoadFrom(&build.image, id, holder), on_line)?;
                self.progress.note(format!("{} has received {what}", host.name));
            }
        }
        Ok(())
    }

    /// Names an image by all its services, because each of them can have its own name for it.
    fn title(&self, build: &Build) -> String {
        let pins: Vec<&Build> =
            self.builds.pins.values().flatten().filter(|pin| pin.id == build.id).collect();
        let services = self.topology.services.iter();
        let users = services.filter(|service| pins.iter().any(|pin| pin.image == service.image));
        format!("the image of {}", listed(&users.map(|service| service.name.as_str()).collect::<Vec<_>>()))
    }

    fn send(
        &self,
        host: &Host,
        build: &Build,
        image: &Image,
        known: usize,
        on_line: &dyn Fn(&str),
    ) -> Result<(), Problem> {
        let (title, layers) = (self.title(build), image.layers.len());
        on_line(&format!("packing {title}"));
        let (path, bytes) = self.archive(image, known).map_err(|error| {
            Problem::failed(format!("{title} cannot be packed on this machine: {error}\nIf room is missing, name another folder in TMPDIR"))
        })?;
        let size = if bytes < 10_000_000 {
            format!("{} kB", bytes.div_ceil(1_000))
        } else {
            format!("{} MB", bytes / 1_000_000)
        };
        let what = format!("{} of {layers} layers of {title} ({size})", layers - known);
        on_line(&format!("receiving {what}"));
        self.nodes.watch(host, Action::Load(&build.image, &build.id, &path), on_line)?;
        self.progress.note(format!("{} has received {what}", host.name));
        Ok(())
    }

    /// Returns the path and the size of an archive without the lowest layers.
    fn archive(&self, image: &Image, known: usize) -> io::Result<(PathBuf, u64)> {
        let mut archives = locked(&self.archives);
        let file = match archives.entry((image.build.clone(), known)) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                let (saved, thin) =
                    (tempfile::tempfile()?, NamedTempFile::with_prefix("rancher-gen-image-")?);
                image.save(saved.try_clone()?).map_err(io::Error::other)?;
                without_layers(saved, known, thin.as_file())?;
                entry.insert(thin)
            }
        };
        Ok((file.path().to_owned(), file.as_file().metadata()?.len()))
    }
}

impl Nodes for Shipping<'_> {
    fn watch(&self, host: &Host, action: Action<'_>, on_line: &dyn Fn(&str)) -> Result<Reply, Problem> {
        if matches!(action, Action::Pull) {
            self.supply(host, on_line)?;
        }
        self.nodes.watch(host, action, on_line)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Reply, Problem> {
        self.nodes.copy(from, to, folder)
    }

    fn renewal(&self) -> Duration {
        self.nodes.renewal()
    }
}
