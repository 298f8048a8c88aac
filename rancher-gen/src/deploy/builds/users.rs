//! The containers and jobs that share an image, and the builds that its name can mean for them.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Service};

use super::digests::Digests;
use crate::answers::failure::words::listed;
use crate::deploy::history::{Build, Record, short};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::request::Request;
use crate::deploy::survey::{Machine, Survey};

/// The names of nodes, by the id of a build.
pub(super) type NodesByBuild<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

/// The containers and jobs with one image on one architecture.
pub(super) struct ImageUsers<'a> {
    pub(super) image: &'a str,
    architecture: &'a str,
    /// The service of the first user.
    service: &'a Service,
    users: Vec<ImageUser<'a>>,
    survey: &'a Survey,
}

/// A container or a job on a node.
pub(super) struct ImageUser<'a> {
    pub(super) node: NodeId,
    machine: &'a Machine,
    name: String,
}

impl<'a> ImageUsers<'a> {
    /// Groups the containers and jobs on the nodes that take part, in the order of their images.
    pub(super) fn of_each_image(topology: &'a Topology, survey: &'a Survey) -> Vec<Self> {
        let mut groups = BTreeMap::new();
        for (node, machine) in survey.members() {
            for instance in topology.instances_on(node) {
                let service = &topology[topology[*instance].service];
                let name = topology.container_name(*instance).to_string();
                let is_wanted = service.is_job() || machine.pending.wanted.contains(&name);
                if !is_wanted {
                    continue;
                }
                let Some(image) = service.image() else { continue };
                let architecture = machine.state.architecture.as_str();
                let empty_group = Self { image, architecture, service, users: Vec::new(), survey };
                let group = groups.entry((image, architecture)).or_insert(empty_group);
                group.users.push(ImageUser { node, machine, name });
            }
        }
        groups.into_values().collect()
    }

    pub(super) fn nodes(&self) -> BTreeSet<NodeId> {
        self.users.iter().map(|user| user.node).collect()
    }

    /// Returns the builds that the image can mean. The first source that has any decides.
    pub(super) fn candidates(&self, record: &'a Record) -> NodesByBuild<'a> {
        let history = &self.survey.history;
        // A rollback, `--pull` and `build` ask for a certain one.
        if let Some(id) = self.id_among(&record.builds).or_else(|| self.id_among(&self.survey.fetched)) {
            return without_nodes(id);
        }
        let rebuilt = self.by_build(|user| self.rebuilt_for(user));
        if !rebuilt.is_empty() {
            return rebuilt;
        }
        // The playbook and `install.sh` can have changed all nodes without a record.
        let running = self.running();
        if !history.is_unfinished
            && let Some(id) = only_build(&running)
        {
            return without_nodes(id);
        }
        if let Some(id) = self.id_among(&history.builds) {
            return without_nodes(id);
        }
        if running.is_empty() { self.tagged() } else { running }
    }

    /// True if no build is asked for or recorded, and all users run what their tags name.
    pub(super) fn are_settled(&self, record: &Record) -> bool {
        let has_named_build = self.id_among(&record.builds).is_some()
            || self.id_among(&self.survey.fetched).is_some()
            || self.id_among(&self.survey.history.builds).is_some();
        !has_named_build && self.users.iter().all(|user| user.runs_tag_of(self.image))
    }

    /// True if a node that lacks a build can get it: from a registry, from this machine, or from another node.
    pub(super) fn can_be_supplied_with(&self, build: &Build) -> bool {
        let is_built_here = self.service.build().is_some() && self.id_among(&self.survey.fetched).is_some();
        let is_sent_by_node = self.service.is_sent_directly() && self.survey.holder_of(&build.id).is_some();
        build.digest.is_some() || is_built_here || is_sent_by_node
    }

    /// True if the last deployment has recorded another build. Without a record, the running containers decide.
    pub(super) fn had_other_build_than(&self, id: &str) -> bool {
        match self.id_among(&self.survey.history.builds) {
            Some(recorded) => recorded != id,
            None => self.running().into_keys().any(|running| running != id),
        }
    }

    /// Returns the builds that the tag of the image names on the nodes.
    pub(super) fn tagged(&self) -> NodesByBuild<'a> {
        self.by_build(|user| user.machine.state.tagged(self.image))
    }

    /// Groups the nodes by a build of their users. It leaves out the users without one.
    pub(super) fn by_build(&self, build_of: impl Fn(&ImageUser<'a>) -> Option<&'a str>) -> NodesByBuild<'a> {
        let mut nodes = NodesByBuild::new();
        for user in &self.users {
            if let Some(id) = build_of(user) {
                nodes.entry(id).or_default().insert(&user.machine.host.name);
            }
        }
        nodes
    }

    /// Returns the id of the first build that is one of this image and architecture.
    pub(super) fn id_among<'b>(&self, builds: &'b [Build]) -> Option<&'b str> {
        let build = builds.iter().find(|build| build.is_of(self.image, self.architecture))?;
        Some(&build.id)
    }

    /// Returns all that is known about the build with an id.
    pub(super) fn build(&self, id: &str, digests: &Digests<'_>) -> Build {
        // A build that a deployment has made from source stays as it was recorded, because the store of
        // containerd also reports a digest for an image that no registry has.
        if self.service.build().is_some() {
            for build in self.survey.fetched.iter().chain(self.survey.history.all_builds()) {
                if build.is_of(self.image, self.architecture) && build.id == id {
                    return build.clone();
                }
            }
        }
        digests.build(self.image, self.architecture, id)
    }

    pub(super) fn describe_several(&self, builds: &NodesByBuild<'_>) -> String {
        let mut places = Vec::new();
        for (id, nodes) in builds {
            places.push(format!("{} on {}", short(id), listed(&Vec::from_iter(nodes))));
        }
        format!("{} names several builds: {}.", self.image, places.join("; "))
    }

    pub(super) fn remedy(&self) -> String {
        format!(
            "Give all nodes one build with `docker save` and `docker load`, or take the one in the registry \
             with: --pull {}",
            self.service.name
        )
    }

    pub(super) fn obstacle(&self, problem: &str, request: &Request) -> Obstacle {
        let remedy = if request.is_rollback() {
            "Deploy the earlier file with an image of that version instead"
        } else {
            &self.remedy()
        };
        Obstacle::new(Refusal::OtherBuild, format!("{problem}\n{remedy}"))
            .unless_accepted("To let each node run the build that its tag names")
    }

    fn running(&self) -> NodesByBuild<'a> {
        self.by_build(|user| if user.is_installed_with(self.image) { user.running_build() } else { None })
    }

    /// Returns the build that the tag names on the node of a user, if someone has put a new one there.
    fn rebuilt_for(&self, user: &ImageUser<'a>) -> Option<&'a str> {
        // A node that is new to the image can have any old build under its tag.
        if !user.is_installed_with(self.image) {
            return None;
        }
        let history = &self.survey.history;
        let tagged = user.machine.state.tagged(self.image)?;
        if self.id_among(&history.builds) == Some(tagged) {
            return None;
        }
        let is_known = match user.running_build() {
            Some(running) => running == tagged,
            None => history.healthy().any(|record| self.id_among(&record.builds) == Some(tagged)),
        };
        if is_known { None } else { Some(tagged) }
    }
}

impl<'a> ImageUser<'a> {
    fn running_build(&self) -> Option<&'a str> {
        self.machine.state.build_of(&self.name)
    }

    fn is_installed_with(&self, image: &str) -> bool {
        match self.machine.state.image_of(&self.name) {
            Some(installed) => installed == image,
            // A node names the images of its containers only if its files change.
            None => self.running_build().is_some(),
        }
    }

    fn runs_tag_of(&self, image: &str) -> bool {
        let tagged = self.machine.state.tagged(image);
        self.is_installed_with(image) && self.running_build().is_none_or(|id| tagged == Some(id))
    }
}

/// Returns the id of the build if there is exactly one.
pub(super) fn only_build<'a>(builds: &NodesByBuild<'a>) -> Option<&'a str> {
    if builds.len() == 1 { builds.keys().next().copied() } else { None }
}

fn without_nodes(id: &str) -> NodesByBuild<'_> {
    BTreeMap::from([(id, BTreeSet::new())])
}
