//! The one build that each image names in a deployment, on all nodes of an architecture.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;
use rancher_topology::topology::{NodeId, Service};

use super::obstacle::Obstacle;
use super::options::{Consent, OTHER_BUILD, Options};
use super::survey::Survey;
use super::version::{Build, Version, short};
use crate::answers::failure::words::listed;
use crate::remote::{Reply, service_of};

#[derive(Debug, Clone, Default)]
pub(super) struct Builds {
    /// The builds that are known before the nodes pull.
    chosen: Vec<Build>,
    /// The builds that each node has to use.
    pub(super) pins: BTreeMap<NodeId, Vec<Build>>,
    /// The images that keep their name, and get another build.
    pub(super) changed: BTreeSet<String>,
    /// The images of which each node runs its own build, and the sentences that say so.
    mixed: BTreeSet<String>,
    pub(super) warnings: Vec<String>,
}

/// The containers and jobs with one image on one architecture.
struct Users<'a> {
    image: &'a str,
    architecture: &'a str,
    service: &'a Service,
    /// The builds that deployments have made from its source.
    built: Vec<&'a Build>,
    instances: Vec<(NodeId, String)>,
}

impl Builds {
    pub(super) fn choose(version: &Version, survey: &Survey, options: &Options) -> (Self, Vec<Obstacle>) {
        let (mut all, mut obstacles) = (Self::default(), Vec::new());
        let digests = digests(survey, survey.machines.iter().map(|one| &one.reply));
        for users in users(&version.topology, survey) {
            let (candidates, tagged) = (users.candidates(version, survey), users.tagged(survey));
            let problem = match candidates.keys().collect::<Vec<_>>()[..] {
                [] => continue,
                // An unrelated deployment neither has to wait for this, nor restarts a database for it.
                _ if tagged.len() > 1 && users.is_settled(version, survey) => None,
                [id] => match all.pin(&users, users.build(id, &digests), survey, options) {
                    Ok(()) => continue,
                    Err(problem) => Some(problem),
                },
                _ => Some(users.several(&candidates)),
            };
            match problem.as_ref().and_then(|problem| users.obstacle(problem, options)) {
                Some(obstacle) => obstacles.push(obstacle),
                None => all.warnings.push(
                    problem.unwrap_or_else(|| format!("{} {}", users.several(&tagged), users.remedy())),
                ),
            }
            all.mixed.insert(users.image.to_owned());
            for node in users.nodes() {
                let own = survey.of(node).reply.tagged(users.image).map(|id| users.build(id, &digests));
                all.pins.entry(node).or_default().extend(own);
            }
        }
        (all, obstacles)
    }

    /// Gives all users of an image one build, or says which nodes cannot get it.
    fn pin(
        &mut self,
        users: &Users<'_>,
        build: Build,
        survey: &Survey,
        options: &Options,
    ) -> Result<(), String> {
        let is_supplied = build.digest.is_some()
            || users.service.build.is_some() && users.among(&survey.fetched).is_some()
            || users.service.is_sent_directly() && survey.holder_of(&build.id).is_some();
        let (able, mut unable): (Vec<NodeId>, Vec<NodeId>) = users
            .nodes()
            .into_iter()
            .partition(|node| is_supplied || survey.of(*node).reply.has_build(&build.id));
        // A node without the image pulls its tag, and the driver compares the result.
        unable.retain(|node| options.rolls_back() || survey.of(*node).reply.tagged(users.image).is_some());
        if !unable.is_empty() {
            let names = listed(&unable.iter().map(|node| &survey.of(*node).host.name).collect::<Vec<_>>());
            return Err(format!(
                "The build {} of {} is not on {names}, and no registry is known to have it.",
                short(&build.id),
                build.image
            ));
        }
        let before = users
            .among(&survey.history.builds)
            .or_else(|| users.running(survey).into_keys().find(|id| *id != build.id));
        self.changed.extend(before.is_some_and(|id| id != build.id).then(|| build.image.clone()));
        for node in able {
            self.pins.entry(node).or_default().push(build.clone());
        }
        self.chosen.push(build);
        Ok(())
    }

    /// Returns the id of the build that a node has to use for an image.
    pub(super) fn on(&self, node: NodeId, image: &str) -> Option<&str> {
        self.pin_of(node, image).map(|build| build.id.as_str())
    }

    pub(super) fn pin_of(&self, node: NodeId, image: &str) -> Option<&Build> {
        self.pins.get(&node)?.iter().find(|build| build.image == image)
    }

    /// Returns whether a node has to fetch one of its builds.
    pub(super) fn are_missing(&self, node: NodeId, reply: &Reply) -> bool {
        self.pins.get(&node).into_iter().flatten().any(|one| !reply.has_build(&one.id))
    }

    /// Returns the builds of all images. It fails if a tag has named different builds for the nodes that have pulled it.
    pub(super) fn after_pulls(
        &self,
        topology: &Topology,
        survey: &Survey,
        options: &Options,
        pulled: &BTreeMap<NodeId, Reply>,
    ) -> Result<Vec<Build>, Obstacle> {
        let reply = |node: &NodeId| pulled.get(node).unwrap_or(&survey.of(*node).reply);
        let digests = digests(survey, survey.machines.iter().map(|one| &one.reply).chain(pulled.values()));
        let mut all = Vec::new();
        for users in users(topology, survey) {
            let mut found = users.by_build(survey, |node, _| {
                self.on(node, users.image).or_else(|| reply(&node).tagged(users.image))
            });
            if let Some(id) = users.among(&self.chosen) {
                found.entry(id).or_insert_with(|| BTreeSet::from(["the earlier nodes"]));
            }
            match found.keys().collect::<Vec<_>>()[..] {
                [] => {}
                [id] => all.push(users.build(id, &digests)),
                _ if self.mixed.contains(users.image) => {}
                _ => users.obstacle(&users.several(&found), options).map_or(Ok(()), Err)?,
            }
        }
        Ok(all)
    }
}

/// The names of nodes, by the id of a build.
type ByBuild<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

impl<'a> Users<'a> {
    /// Returns the builds that the image can mean. The first source that has any decides.
    fn candidates(&self, version: &'a Version, survey: &'a Survey) -> ByBuild<'a> {
        let history = &survey.history;
        let only =
            |id: Option<&'a str>| id.map(|id| (id, BTreeSet::new())).into_iter().collect::<ByBuild<'a>>();
        let (recorded, running) = (self.among(&history.builds), self.running(survey));
        let is_known = |id| history.healthy().any(|record| self.among(&record.builds) == Some(id));
        // A node that is new to the image can have any old build under its tag.
        let rebuilt = self.by_build(survey, |node, name| {
            let reply = &survey.of(node).reply;
            let tagged = reply
                .tagged(self.image)
                .filter(|id| Some(*id) != recorded && self.is_installed(reply, name))?;
            reply.build_of(name).map_or_else(|| !is_known(tagged), |id| id != tagged).then_some(tagged)
        });
        // The playbook and `install.sh` can have changed all nodes without a record.
        let agreed = running.keys().next().copied().filter(|_| running.len() == 1 && !history.is_unfinished);
        let asked_for = self.among(&version.record.builds).or_else(|| self.among(&survey.fetched));
        let sources = [only(asked_for), rebuilt, only(agreed), only(recorded), running, self.tagged(survey)];
        sources.into_iter().find(|own| !own.is_empty()).unwrap_or_default()
    }

    /// True if no build is asked for or recorded, and all users run what their tags name.
    fn is_settled(&self, version: &Version, survey: &Survey) -> bool {
        let runs_tag = |(node, name): &(NodeId, String)| {
            let reply = &survey.of(*node).reply;
            self.is_installed(reply, name)
                && reply.build_of(name).is_none_or(|id| reply.tagged(self.image) == Some(id))
        };
        [&version.record.builds, &survey.fetched, &survey.history.builds]
            .iter()
            .all(|own| self.among(own).is_none())
            && self.instances.iter().all(runs_tag)
    }

    fn nodes(&self) -> BTreeSet<NodeId> {
        self.instances.iter().map(|(node, _)| *node).collect_btree()
    }

    fn tagged(&self, survey: &'a Survey) -> ByBuild<'a> {
        self.by_build(survey, |node, _| survey.of(node).reply.tagged(self.image))
    }

    /// A node names the images of its containers only if its files change.
    fn is_installed(&self, reply: &Reply, name: &str) -> bool {
        reply.image_of(name).map_or_else(|| reply.build_of(name).is_some(), |image| image == self.image)
    }

    fn running(&self, survey: &'a Survey) -> ByBuild<'a> {
        self.by_build(survey, |node, name| {
            let reply = &survey.of(node).reply;
            reply.build_of(name).filter(|_| self.is_installed(reply, name))
        })
    }

    fn by_build(&self, survey: &'a Survey, build: impl Fn(NodeId, &str) -> Option<&'a str>) -> ByBuild<'a> {
        let mut all = ByBuild::new();
        for (node, id) in self.instances.iter().filter_map(|(node, name)| Some((*node, build(*node, name)?)))
        {
            all.entry(id).or_default().insert(&survey.of(node).host.name);
        }
        all
    }

    fn among(&self, builds: &'a [Build]) -> Option<&'a str> {
        builds.iter().find(|one| one.is_of(self.image, self.architecture)).map(|one| one.id.as_str())
    }

    fn build(&self, id: &str, digests: &BTreeMap<&str, &str>) -> Build {
        // The store of containerd also reports a digest for an image that no registry has.
        let built = self.built.iter().copied().find(|one| one.id == id).cloned();
        built.unwrap_or_else(|| build(self.image, self.architecture, id, digests))
    }

    fn several(&self, builds: &ByBuild<'_>) -> String {
        let places =
            builds.iter().map(|(id, nodes)| format!("{} on {}", short(id), listed(&Vec::from_iter(nodes))));
        format!("{} names several builds: {}.", self.image, places.collect::<Vec<_>>().join("; "))
    }

    fn remedy(&self) -> String {
        format!(
            "Give all nodes one build with `docker save` and `docker load`, or take the one in the registry with: --pull {}",
            self.service.name
        )
    }

    /// Returns `None` if the user has accepted it.
    fn obstacle(&self, problem: &str, options: &Options) -> Option<Obstacle> {
        let remedy = if options.rolls_back() {
            "Deploy the earlier file with an image of that version instead"
        } else {
            &self.remedy()
        };
        let obstacle = Obstacle::new(OTHER_BUILD, format!("{problem}\n{remedy}")).unless(
            "To let each node run the build that its tag names",
            Consent::Accept(vec![OTHER_BUILD.to_owned()]),
        );
        options.accept.iter().all(|id| id != OTHER_BUILD).then_some(obstacle)
    }
}

fn users<'a>(topology: &'a Topology, survey: &'a Survey) -> impl Iterator<Item = Users<'a>> {
    let mut all = BTreeMap::new();
    for (node, machine) in survey.members() {
        for instance in topology.instances_on(node) {
            let (own, name) =
                (&topology[topology[*instance].service], topology.container_name(*instance).to_string());
            if own.is_container() && (own.is_job() || machine.reply.wanted.contains(&name)) {
                let (image, architecture) = (own.image.as_str(), machine.reply.architecture.as_str());
                let built = survey.fetched.iter().chain(survey.history.all_builds());
                let built =
                    built.filter(|one| own.build.is_some() && one.is_of(image, architecture)).collect();
                let users = Users { image, architecture, service: own, built, instances: Vec::new() };
                all.entry((image, architecture)).or_insert(users).instances.push((node, name));
            }
        }
    }
    all.into_values()
}

/// Returns the digests in registries, by the ids of their builds.
fn digests<'a>(survey: &'a Survey, replies: impl Iterator<Item = &'a Reply>) -> BTreeMap<&'a str, &'a str> {
    let recorded = survey.history.healthy().flat_map(|record| &record.builds).chain(&survey.history.builds);
    let reported = replies.flat_map(|reply| &reply.builds).filter(|[_, digest]| !digest.is_empty());
    (recorded.filter_map(|one| Some((one.id.as_str(), one.digest.as_deref()?))))
        .chain(reported.map(|[id, digest]| (id.as_str(), digest.as_str())))
        .collect_btree()
}

/// Returns the builds of a topology on which all its running containers agree.
pub(super) fn running(topology: &Topology, survey: &Survey) -> Vec<Build> {
    let digests = digests(survey, survey.machines.iter().map(|one| &one.reply));
    let images: BTreeMap<&str, &str> =
        topology.services.iter().map(|own| (own.name.as_str(), own.image.as_str())).collect_btree();
    let mut found: BTreeMap<_, BTreeSet<&String>> = BTreeMap::new();
    for reply in survey.machines.iter().map(|one| &one.reply) {
        for [name, id] in &reply.running_builds {
            if let Some(image) = reply.image_of(name).or_else(|| images.get(service_of(name)).copied()) {
                found.entry((image, &reply.architecture)).or_default().insert(id);
            }
        }
    }
    let agreed = found.into_iter().filter(|(_, ids)| ids.len() == 1);
    agreed
        .flat_map(|((image, architecture), ids)| ids.into_iter().map(move |id| (image, architecture, id)))
        .map(|(image, architecture, id)| build(image, architecture, id, &digests))
        .collect()
}

fn build(image: &str, architecture: &str, id: &str, digests: &BTreeMap<&str, &str>) -> Build {
    let digest = digests.get(id).copied().map(str::to_owned);
    Build {
        image: image.to_owned(),
        architecture: architecture.to_owned(),
        id: id.to_owned(),
        digest,
        source: None,
        commit: None,
    }
}
