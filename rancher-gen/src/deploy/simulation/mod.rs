//! Nodes in memory, for the tests of this crate and of programs that use it. They start no process, and open no connection.
//!
//! There are three layers, each around the one before: `containers`, `processes` and `machines`.

pub(super) mod containers;
pub(super) mod files;
pub(super) mod machines;
mod members;
mod mesh;
pub(super) mod node;
pub(super) mod processes;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use self::machines::Machines;
use crate::remote::Nodes;

/// Nodes in memory, against which a program can test its code with [`Cluster::simulated`](super::Cluster::simulated).
///
/// Each address of a topology is an empty machine at first. It gets the same requests and the same rendered files as a real
/// node, and keeps its containers, host processes, jobs, data folders and history from one command to the next. So the plans,
/// the refusals, the events and the reports come from the real code. A clone is another handle to the same nodes.
///
/// ```
/// use rancher_gen::deploy::{Cluster, Options, Secrets, SimulatedNodes, Version};
///
/// let file = "
/// name: shop
/// nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
/// services: {web: {image: 'shop/web:1', placement: n}}
/// ";
/// let first = Version::load(file, None, None)?;
/// let second = Version::load(&file.replace("web:1", "web:2"), None, None)?;
///
/// let nodes = SimulatedNodes::default();
/// let cluster = Cluster::simulated(second.topology(), &nodes, |_| {});
/// for version in [&first, &second] {
///     let report = cluster.deploy(version, &Secrets::default(), &Options::default(), |_| Ok(true))?;
///     assert!(report.is_success(), "{:?}", report.errors);
/// }
///
/// assert_eq!(nodes.running_images("a")["web"], "shop/web:2");
/// assert!(cluster.status().is_healthy());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// # What is not simulated
///
/// A success here does not show that the cluster would work.
///
/// - **Packets.** No firewall rule, load balancer or DNS record has an effect. Each order of a certificate succeeds.
/// - **Real health.** No program runs. A service is healthy and a job succeeds, unless its image is [broken](Self::break_image).
///   Containers that another service starts, and the pods of Kubernetes, do not exist.
/// - **Builds.** No image is built or fetched. Every tag exists, and never moves.
/// - **Backups.** There are none, so a restore is refused. The same goes for snapshots of Kubernetes.
/// - **AWS.** Neither Terraform, Systems Manager nor the load balancers there are asked.
/// - **Secrets.** None is ever missing, and a new value restarts nothing.
/// - **Locks.** They keep no other command out. Run one deployment or dry run at a time.
#[derive(Clone, Default)]
pub struct SimulatedNodes {
    machines: Arc<Machines>,
}

impl SimulatedNodes {
    /// Makes the node with this name stop answering. It keeps its state.
    pub fn switch_off(&self, node: &str) {
        self.machines.switch_off(node);
    }

    /// Makes a node answer again, with the services that it had.
    pub fn switch_on(&self, node: &str) {
        self.machines.switch_on(node);
    }

    /// Makes each installation fail that starts a container with this image, such as `shop/web:2`, and each job with it.
    ///
    /// The new container has replaced the old one by then, and does not run. This is the case for
    /// [`Options::rollback_on_failure`](super::Options::rollback_on_failure). Containers that run already are not affected.
    pub fn break_image(&self, image: &str) {
        self.machines.break_image(image);
    }

    /// Returns the image of each running container of a node, by the container's name.
    ///
    /// It is empty for a node that is switched off, and for a name that no command has asked yet.
    #[must_use]
    pub fn running_images(&self, node: &str) -> BTreeMap<String, String> {
        self.machines.running_images(node)
    }

    pub(super) fn nodes(&self) -> &dyn Nodes {
        &*self.machines
    }
}

impl fmt::Debug for SimulatedNodes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SimulatedNodes").finish_non_exhaustive()
    }
}
