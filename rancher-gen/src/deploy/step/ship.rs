//! Brings nodes the builds that no registry has: from this machine, or else from another node.
//!
//! This precedes the node's `Pull`. `templates/node/actions/images.sh` is the node's part.

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{Errors, Stage, Step, StepContext, at_once};
use crate::deploy::builds::Builds;
use crate::deploy::history::Build;
use crate::deploy::report::Task;
use crate::deploy::source::{Archives, Image, known_layers};
use crate::remote::Host;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::images::{Archive, ListLayers, LoadImage};

const ACTION: &str = "ship";

pub(in crate::deploy) struct Ship {
    pub(in crate::deploy) deliveries: Vec<Delivery>,
}

/// The builds that one node receives.
pub(in crate::deploy) struct Delivery {
    pub(in crate::deploy) node: NodeId,
    pub(in crate::deploy) shipments: Vec<Shipment>,
}

pub(in crate::deploy) struct Shipment {
    pub(in crate::deploy) build: Build,
    /// Its name for people, such as `the image of web`.
    pub(in crate::deploy) title: String,
    /// The node that sends it. `None` if this run has built it.
    pub(in crate::deploy) holder: Option<Host>,
}

impl Step for Ship {
    fn tasks(&self, topology: &Topology, _: &Builds) -> Vec<Task> {
        let mut tasks = Vec::new();
        for Delivery { node, shipments } in &self.deliveries {
            let sentences: Vec<String> = shipments.iter().map(Shipment::describe).collect();
            tasks.push(Task::new(&topology[*node].name, ACTION, sentences.join("; ")));
        }
        tasks
    }

    fn stage(&self) -> Stage {
        Stage::Download
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let archives = Archives::default();
        at_once(&self.deliveries, |delivery| {
            let host = context.host(delivery.node);
            context.task(number, ACTION, &host.name, || {
                for shipment in &delivery.shipments {
                    shipment
                        .deliver(context, host, &archives)
                        .map_err(|problem| vec![problem.of(&host.name)])?;
                }
                Ok(())
            })
        })
    }
}

impl Shipment {
    fn describe(&self) -> String {
        match &self.holder {
            Some(holder) => format!("receives {} from {}", self.title, holder.name),
            None => format!("receives {}", self.title),
        }
    }

    fn deliver(&self, context: &StepContext<'_>, host: &Host, archives: &Archives) -> Result<(), Problem> {
        // This also gives a new node Docker, so it precedes both kinds of delivery.
        let stored = context.progress.ask(context.nodes, host, &ListLayers, &host.name)?;
        if let Some(holder) = &self.holder {
            let what = format!("{} ({}) from {}", self.title, self.build.name(), holder.name);
            return self.load(context, host, Archive::FromNode(holder.clone()), &what);
        }
        let Some(image) = context.images.iter().find(|image| image.build == self.build.id) else {
            return Err(Problem::failed(format!("{} is not on this machine", self.title)));
        };
        let known = known_layers(&image.layers, &stored.layers);
        match self.send(context, host, archives, image, known) {
            // The store of containerd can lack the form of a layer that the archive names.
            Err(Problem::Failed(_)) if known > 0 => self.send(context, host, archives, image, 0),
            result => result,
        }
    }

    fn send(
        &self,
        context: &StepContext<'_>,
        host: &Host,
        archives: &Archives,
        image: &Image,
        omitted_layers: usize,
    ) -> Result<(), Problem> {
        let title = &self.title;
        context.progress.detail(&host.name, &format!("packing {title}"));
        let packed = archives.pack(image, omitted_layers).map_err(|error| {
            Problem::failed(format!(
                "{title} cannot be packed on this machine: {error}\nIf room is missing, name another folder in TMPDIR"
            ))
        })?;
        let size = if packed.bytes < 10_000_000 {
            format!("{} kB", packed.bytes.div_ceil(1_000))
        } else {
            format!("{} MB", packed.bytes / 1_000_000)
        };
        let layers = image.layers.len();
        let what = format!("{} of {layers} layers of {title} ({size})", layers - omitted_layers);
        self.load(context, host, Archive::File(packed.path), &what)
    }

    fn load(
        &self,
        context: &StepContext<'_>,
        host: &Host,
        archive: Archive,
        what: &str,
    ) -> Result<(), Problem> {
        context.progress.detail(&host.name, &format!("receiving {what}"));
        let request = LoadImage { image: self.build.image.clone(), build: self.build.id.clone(), archive };
        context.progress.ask(context.nodes, host, &request, &host.name)?;
        context.progress.note(format!("{} has received {what}", host.name));
        Ok(())
    }
}
