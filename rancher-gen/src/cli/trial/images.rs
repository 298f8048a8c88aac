//! The image of the nodes, and the images of the services. All come from the user's Docker, because no node reaches a registry.

use std::collections::BTreeSet;
use std::process::Stdio;

use crate::exit::Exit;
use crate::template::built_in_file;
use crate::tree::digest;
use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::{NODE_SCRIPT, docker};
use crate::cli::{Failure, tell};

pub(super) const DEFAULT_BASE: &str = "debian:13";

/// The files of the nodes' image, in `templates/trial`. A running trial keeps those of the release that created it,
/// so the program may only rely on what every release has put there.
const CONTEXT: [&str; 5] = ["Dockerfile", "packages", "internet", "node", "web.py"];

fn context_file(name: &str) -> &'static str {
    built_in_file(&format!("trial/{name}"))
}

/// Returns the name of the nodes' image. It changes with the base and with the program's scripts.
fn node_image(base: &str) -> String {
    let text: String = CONTEXT.map(context_file).concat() + base;
    format!("rancher-gen-trial:{}", &digest(text.as_bytes())[..12])
}

/// Returns true if the nodes' image has a package.
pub(super) fn has_package(name: &str) -> bool {
    let lines = context_file("packages").lines().filter(|line| !line.starts_with('#'));
    lines.flat_map(str::split_whitespace).any(|package| package == name)
}

/// Builds the nodes' image, unless Docker has it, and returns its name.
pub(super) fn build_node_image(base: &str) -> Result<String, Failure> {
    let image = node_image(base);
    if id_of(&image).is_some() {
        return Ok(image);
    }
    tell(&format!("building the nodes' image {image} from {base}; later trials use it again\n"));
    let context = write_context().map_err(|error| Failure::io("a temporary folder", &error))?;
    let mut build = docker::command(&["build", "--tag", &image, "--build-arg", &format!("BASE={base}")]);
    // A builder in a container would keep its result.
    if docker::run(&["build", "--help"])?.contains("--load") {
        build.arg("--load");
    }
    if docker::run_visibly(build.arg(context.path()))? {
        return Ok(image);
    }
    Err(Failure::said(Exit::Io, "the nodes' image cannot be built").and(format!(
        "Docker has to reach {base} and Debian's packages. --base names another image of Debian 13"
    )))
}

fn write_context() -> std::io::Result<tempfile::TempDir> {
    let folder = tempfile::tempdir()?;
    for name in CONTEXT {
        std::fs::write(folder.path().join(name), context_file(name))?;
    }
    Ok(folder)
}

/// Returns the images of a node's containers and jobs, apart from those that `deploy` builds and sends itself.
pub(super) fn needed_on(topology: &Topology, node: NodeId) -> BTreeSet<&str> {
    let is_built = |image: &str| {
        topology.services.iter().any(|service| service.image() == Some(image) && service.build().is_some())
    };
    let instances = topology.instances_on(node).iter();
    let images = instances.filter_map(|instance| topology[topology[*instance].service].image());
    images.filter(|image| !is_built(image)).collect()
}

/// Returns the id of an image in the user's Docker, which first pulls one that is missing or has another platform.
pub(super) fn fetch(topology: &Topology, image: &str) -> Result<String, Failure> {
    let mut users = topology.services.iter().filter(|service| service.image() == Some(image));
    let platform = users.find_map(|service| service.options.platform.as_deref());
    if let Some(id) = id_of(image)
        && platform.is_none_or(|platform| has_platform(image, platform))
    {
        return Ok(id);
    }
    tell(&format!("pulling {image}\n"));
    let option = platform.map(|platform| format!("--platform={platform}"));
    docker::run_visibly(docker::command(&["pull"]).args(option).arg(image))?;
    id_of(image).ok_or_else(|| {
        Failure::said(Exit::No, format!("your Docker lacks the image {image}, and cannot pull it"))
            .and("correct its name, log in to its registry, or build it under this name. An image for another processor needs `platform`")
    })
}

fn has_platform(image: &str, platform: &str) -> bool {
    let architecture =
        docker::run(&["image", "inspect", "--format", "{{.Architecture}}", image]).unwrap_or_default();
    platform.split('/').any(|part| part == architecture.trim())
}

fn id_of(image: &str) -> Option<String> {
    let id = docker::run(&["image", "inspect", "--format", "{{.Id}}", image]).ok()?;
    Some(id.trim().to_owned())
}

/// Copies an image into the Docker of a node, unless it is there.
pub(super) fn copy(image: &str, id: &str, container: &str) -> Result<(), Failure> {
    if docker::run(&["exec", container, NODE_SCRIPT, "has-image", image, id]).is_ok() {
        return Ok(());
    }
    // Without a tag, `save` would write all tags of the repository.
    let has_tag = image.rsplit('/').next().is_some_and(|name| name.contains(':'));
    let tagged = if has_tag { image.to_owned() } else { format!("{image}:latest") };
    let save = docker::command(&["save", &tagged]).stdout(Stdio::piped()).spawn();
    let mut save = save.map_err(|error| Failure::io("docker save", &error))?;
    let archive = save.stdout.take().map_or_else(Stdio::null, Stdio::from);
    let load = ["exec", "--interactive", container, NODE_SCRIPT, "load-image", image, id];
    let loaded = docker::finish(docker::command(&load).stdin(archive).stdout(Stdio::null()), &[]);
    let _ = save.wait();
    loaded.map(drop)
}
