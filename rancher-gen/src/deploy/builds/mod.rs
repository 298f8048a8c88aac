//! The one build that each image names in a deployment, on all nodes of an architecture.

mod digests;
mod users;

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use self::digests::Digests;
use self::users::{ImageUsers, NodesByBuild, only_build};
use super::history::{Build, Record, short};
use super::refusal::{Obstacle, Refusal};
use super::request::{Options, Request};
use super::survey::Survey;
use crate::answers::failure::words::listed;
use crate::remote::protocol::images::{PulledImages, TaggedBuild};
use crate::remote::protocol::state::NodeState;

#[derive(Debug, Clone, Default)]
pub(super) struct Builds {
    /// The builds that are known before the nodes pull.
    chosen: Vec<Build>,
    /// The builds that each node has to use.
    pub(super) pins: BTreeMap<NodeId, Vec<Build>>,
    /// The images that keep their name, and get another build.
    pub(super) changed: BTreeSet<String>,
    /// The images of which each node runs its own build.
    mixed: BTreeSet<String>,
    /// The sentences that name those images.
    pub(super) warnings: Vec<String>,
}

impl Builds {
    /// `record` is that of the new version. It has builds only in a rollback.
    pub(super) fn choose(
        topology: &Topology,
        record: &Record,
        survey: &Survey,
        request: &Request,
        options: &Options,
    ) -> (Self, Vec<Obstacle>) {
        let mut builds = Self::default();
        let mut obstacles = Vec::new();
        let digests = Digests::of_survey(survey);
        for users in ImageUsers::of_each_image(topology, survey) {
            let candidates = users.candidates(record);
            if candidates.is_empty() {
                continue;
            }
            // An unrelated deployment neither has to wait for one build, nor restarts a database for it.
            let tagged = users.tagged();
            if tagged.len() > 1 && users.are_settled(record) {
                builds.warnings.push(format!("{} {}", users.describe_several(&tagged), users.remedy()));
                builds.pin_tagged_builds(&users, survey, &digests);
                continue;
            }
            let pinned = match only_build(&candidates) {
                Some(id) => builds.pin_everywhere(&users, users.build(id, &digests), survey, request),
                None => Err(users.describe_several(&candidates)),
            };
            if let Err(problem) = pinned {
                if options.accepts(Refusal::OtherBuild) {
                    builds.warnings.push(problem);
                } else {
                    obstacles.push(users.obstacle(&problem, request));
                }
                builds.pin_tagged_builds(&users, survey, &digests);
            }
        }
        (builds, obstacles)
    }

    /// Returns the id of the build that a node has to use for an image.
    pub(super) fn on(&self, node: NodeId, image: &str) -> Option<&str> {
        self.pin_of(node, image).map(|build| build.id.as_str())
    }

    pub(super) fn pin_of(&self, node: NodeId, image: &str) -> Option<&Build> {
        self.pins_on(node).iter().find(|build| build.image == image)
    }

    pub(super) fn pins_on(&self, node: NodeId) -> &[Build] {
        self.pins.get(&node).map_or(&[], Vec::as_slice)
    }

    /// Returns whether a node has to fetch one of its builds.
    pub(super) fn are_missing(&self, node: NodeId, state: &NodeState) -> bool {
        self.pins_on(node).iter().any(|build| !state.has_build(&build.id))
    }

    /// Returns the builds of all images. It fails if a tag has named different builds for the nodes that have
    /// pulled it.
    pub(super) fn after_pulls(
        &self,
        topology: &Topology,
        survey: &Survey,
        request: &Request,
        options: &Options,
        pulled: &BTreeMap<NodeId, PulledImages>,
    ) -> Result<Vec<Build>, Obstacle> {
        let mut digests = Digests::of_survey(survey);
        for images in pulled.values() {
            digests.add_stored(&images.builds);
        }
        let mut builds = Vec::new();
        for users in ImageUsers::of_each_image(topology, survey) {
            let found = self.found_after_pulls(&users, survey, pulled);
            let may_differ = self.mixed.contains(users.image) || options.accepts(Refusal::OtherBuild);
            if found.len() > 1 && !may_differ {
                return Err(users.obstacle(&users.describe_several(&found), request));
            }
            if let Some(id) = only_build(&found) {
                builds.push(users.build(id, &digests));
            }
        }
        Ok(builds)
    }

    /// Gives all users of an image one build, or says which nodes cannot get it.
    fn pin_everywhere(
        &mut self,
        users: &ImageUsers<'_>,
        build: Build,
        survey: &Survey,
        request: &Request,
    ) -> Result<(), String> {
        let is_supplied = users.can_be_supplied_with(&build);
        let mut pinned_nodes = Vec::new();
        let mut lacking_nodes = Vec::new();
        for node in users.nodes() {
            let machine = survey.of(node);
            // A node without the image pulls its tag, and `after_pulls` compares the result.
            let pulls_tag = !request.is_rollback() && machine.state.tagged(users.image).is_none();
            if is_supplied || machine.state.has_build(&build.id) {
                pinned_nodes.push(node);
            } else if !pulls_tag {
                lacking_nodes.push(&machine.host.name);
            }
        }
        if !lacking_nodes.is_empty() {
            return Err(format!(
                "The build {} of {} is not on {}, and no registry is known to have it.",
                short(&build.id),
                build.image,
                listed(&lacking_nodes)
            ));
        }
        if users.had_other_build_than(&build.id) {
            self.changed.insert(build.image.clone());
        }
        for node in pinned_nodes {
            self.pins.entry(node).or_default().push(build.clone());
        }
        self.chosen.push(build);
        Ok(())
    }

    /// Lets each node use the build that the tag of the image names there.
    fn pin_tagged_builds(&mut self, users: &ImageUsers<'_>, survey: &Survey, digests: &Digests<'_>) {
        self.mixed.insert(users.image.to_owned());
        for node in users.nodes() {
            let pins = self.pins.entry(node).or_default();
            if let Some(id) = survey.of(node).state.tagged(users.image) {
                pins.push(users.build(id, digests));
            }
        }
    }

    /// Returns the builds that the users of an image would start with.
    fn found_after_pulls<'a>(
        &'a self,
        users: &ImageUsers<'a>,
        survey: &'a Survey,
        pulled: &'a BTreeMap<NodeId, PulledImages>,
    ) -> NodesByBuild<'a> {
        let tagged_on = |node: NodeId| match pulled.get(&node) {
            Some(images) => TaggedBuild::find(&images.tags, users.image),
            None => survey.of(node).state.tagged(users.image),
        };
        let mut found =
            users.by_build(|user| self.on(user.node, users.image).or_else(|| tagged_on(user.node)));
        if let Some(id) = users.id_among(&self.chosen) {
            found.entry(id).or_insert_with(|| BTreeSet::from(["the earlier nodes"]));
        }
        found
    }
}

/// Returns the builds of a topology on which all its running containers agree.
pub(super) fn running(topology: &Topology, survey: &Survey) -> Vec<Build> {
    let mut image_of_service = BTreeMap::new();
    for service in &topology.services {
        image_of_service.extend(service.image().map(|image| (service.name.as_str(), image)));
    }
    let mut ids_by_image: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
    for machine in &survey.machines {
        let state = &machine.state;
        for running in &state.running_builds {
            let image_in_file =
                image_of_service.get(topology.service_name_of(machine.node, &running.container)).copied();
            if let Some(image) = state.image_of(&running.container).or(image_in_file) {
                ids_by_image.entry((image, &state.architecture)).or_default().insert(&running.build);
            }
        }
    }
    let digests = Digests::of_survey(survey);
    let mut builds = Vec::new();
    for ((image, architecture), ids) in ids_by_image {
        if ids.len() == 1
            && let Some(id) = ids.first()
        {
            builds.push(digests.build(image, architecture, id));
        }
    }
    builds
}
