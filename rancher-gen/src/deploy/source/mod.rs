//! The images of services with `build`: which of them need a new build, and Docker's part in that.
//!
//! An image keeps its name, and the result of a build is pinned like any other. So no rendered file depends on it.

mod archive;
mod archives;
mod commit;
mod docker;
mod input;

use std::collections::BTreeMap;
use std::time::Instant;

use rancher_topology::Topology;
use rancher_topology::topology::{self, Service};

pub(super) use self::archive::known_layers;
pub(super) use self::archives::Archives;
pub(super) use self::docker::Image;
use self::docker::Purpose;
use self::input::Input;
use super::history::{Build, DIRTY, short, split_image};
use super::locks::meanwhile;
use super::progress::{Progress, TICK};
use super::request::{Options, Request};
use super::secrets::Secrets;
use super::survey::{BuiltImage, Survey};
use crate::answers::failure::words::listed;

/// The users of one build: services by their names and the architectures of their nodes.
type Users<'a> = BTreeMap<(&'a str, &'a str), User<'a>>;

/// A service that is built from source, with its name for the image.
#[derive(Clone, Copy)]
struct User<'a> {
    service: &'a Service,
    image: &'a str,
}

pub(super) struct Builder<'a> {
    pub(super) topology: &'a Topology,
    pub(super) secrets: &'a Secrets,
    pub(super) request: &'a Request,
    pub(super) options: &'a Options,
    pub(super) progress: &'a Progress,
    /// True if no build may reach a registry or a cache.
    pub(super) is_trial: bool,
}

/// The builds of some sources.
#[derive(Default)]
struct Provided {
    /// The build for each user, whether it is new or recorded.
    builds: Vec<Build>,
    images: Vec<Image>,
    built: Vec<BuiltImage>,
}

impl Builder<'_> {
    /// Adds the build of each source to the survey, or the first failure. Returns the images that had to be built.
    pub(super) fn complete(&self, survey: &mut Survey) -> Vec<Image> {
        let mut provided = Provided::default();
        let mut failure = None;
        for ((spec, platform), users) in sources(self.topology, survey) {
            failure = self.provide(survey, spec, &platform, &users, &mut provided).err();
            if failure.is_some() {
                break;
            }
        }
        survey.failed_build = failure;
        survey.fetched.extend(provided.builds);
        survey.built = provided.built;
        provided.images
    }

    fn provide(
        &self,
        survey: &Survey,
        spec: &topology::Build,
        platform: &str,
        users: &Users<'_>,
        provided: &mut Provided,
    ) -> Result<(), String> {
        if self.request.goes_back_in_time()
            && let Some(builds) = available(last_healthy(survey), users, survey)
        {
            provided.builds.extend(builds);
            return Ok(());
        }
        let mut services: Vec<String> = users.keys().map(|(name, _)| (*name).to_owned()).collect();
        services.dedup();
        let names = listed(&services);
        if users.values().any(|user| self.options.keeps_build_of(self.topology, user.service)) {
            let Some(builds) = running(self.topology, users, survey) else {
                return Err(format!(
                    "--only-build leaves out {names}, but the nodes do not run one deployed image of that source for {platform}.\n\
                     To release it too, add: --only-build {}",
                    services.join(",")
                ));
            };
            provided.builds.extend(builds);
            return Ok(());
        }
        let failed = |reason| format!("The image of {names} cannot be built: {reason}");
        let input = Input::new(spec, platform, &self.options.folder, self.secrets).map_err(failed)?;
        let mut source = input.digest();
        let pulls = self.options.pull.iter().any(|name| services.contains(name));
        if !pulls
            && let Some(builds) =
                source.as_ref().and_then(|digest| known(digest, users, survey, self.is_trial))
        {
            for build in builds {
                let commit = best_commit(build.commit.clone(), input.commit.as_deref());
                provided.builds.push(Build { commit, ..build });
            }
            return Ok(());
        }

        let (start, purpose) = (Instant::now(), self.purpose());
        self.progress.notice(&format!("building the image of {names} for {platform}"));
        let image = self
            .with_progress("building", |show| Image::build(&input, pulls, purpose, show))
            .map_err(failed)?;
        self.progress.notice(&format!("the image of {names} is the build {}", short(&image.build)));
        let mut commit = input.commit.clone();
        // After an edit during the build, it is unknown which files the image has.
        if input.digest() != source {
            source = None;
            commit = commit.map(|commit| format!("{}{DIRTY}", commit.trim_end_matches(DIRTY)));
        }
        let digests = self.push(&image, users)?;
        for ((_, architecture), user) in users {
            provided.builds.push(Build {
                image: user.image.to_owned(),
                architecture: (*architecture).to_owned(),
                id: image.build.clone(),
                digest: digests.get(split_image(user.image).0).cloned(),
                source: source.clone(),
                commit: commit.clone(),
            });
        }
        provided.built.push(BuiltImage {
            services,
            platform: platform.to_owned(),
            id: image.build.clone(),
            commit,
            pushed_to: digests.into_keys().map(str::to_owned).collect(),
            seconds: start.elapsed().as_secs_f64(),
        });
        provided.images.push(image);
        Ok(())
    }

    /// Pushes an image to the repositories of its users, and returns its name in each one.
    ///
    /// This comes before the confirmation, so that a missing login is a refusal. No tag in use moves by it.
    fn push<'u>(&self, image: &Image, users: &Users<'u>) -> Result<BTreeMap<&'u str, String>, String> {
        let mut digests = BTreeMap::new();
        if self.purpose() != Purpose::Release {
            return Ok(digests);
        }
        for user in users.values() {
            let repository = split_image(user.image).0;
            if !user.service.is_sent_directly() && !digests.contains_key(repository) {
                let description = format!("pushing the image to {repository}");
                let digest = self.with_progress(&description, |show| image.push(repository, show))?;
                digests.insert(repository, digest);
            }
        }
        Ok(digests)
    }

    fn purpose(&self) -> Purpose {
        if self.is_trial {
            Purpose::Trial
        } else if self.options.dry_run {
            Purpose::DryRun
        } else {
            Purpose::Release
        }
    }

    /// `work` gets the function that takes Docker's output.
    fn with_progress<T>(
        &self,
        description: &str,
        work: impl FnOnce(&dyn Fn(&str)) -> Result<T, String>,
    ) -> Result<T, String> {
        let progress = self.progress;
        progress.docker(description, || {
            meanwhile(TICK, &|| progress.tick(), || work(&|line| progress.docker_line(line)))
        })
    }
}

/// A build keeps its name while its source stays the same, unless that source has been committed since.
fn best_commit(recorded: Option<String>, present: Option<&str>) -> Option<String> {
    let is_clean = |commit: &str| !commit.ends_with(DIRTY);
    if !recorded.as_deref().is_some_and(is_clean) && present.is_some_and(is_clean) {
        return present.map(str::to_owned);
    }
    recorded
}

/// Returns each source and platform with its users.
fn sources<'a>(
    topology: &'a Topology,
    survey: &'a Survey,
) -> BTreeMap<(&'a topology::Build, String), Users<'a>> {
    let mut sources: BTreeMap<_, Users<'_>> = BTreeMap::new();
    for (node, machine) in survey.members() {
        let architecture = machine.state.architecture.as_str();
        for service in
            topology.instances_on(node).iter().map(|instance| &topology[topology[*instance].service])
        {
            let (Some(spec), Some(image)) = (service.build(), service.image()) else { continue };
            let mut same = topology.services.iter().filter(|user| user.image() == service.image());
            let platform =
                same.find_map(|user| user.options.platform.clone()).unwrap_or_else(|| platform(architecture));
            sources
                .entry((spec, platform))
                .or_default()
                .insert((&service.name, architecture), User { service, image });
        }
    }
    sources
}

/// Returns Docker's name for the output of `uname -m`.
fn platform(architecture: &str) -> String {
    let name = match architecture {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        "armv7l" => "arm/v7",
        "armv6l" => "arm/v6",
        "i686" => "386",
        other => other,
    };
    format!("linux/{name}")
}

/// A restore releases no new source, and takes these builds.
fn last_healthy(survey: &Survey) -> &[Build] {
    survey.history.versions.first().map_or(&[], |version| &version.builds)
}

/// Returns the recorded builds that all containers of the users run. After `--skip` or a failure, the last
/// deployment's builds can differ from the last healthy ones.
fn running(topology: &Topology, users: &Users<'_>, survey: &Survey) -> Option<Vec<Build>> {
    let mut ids = Vec::new();
    for (_, machine) in survey.members() {
        for running in &machine.state.running_builds {
            if users.contains_key(&(
                topology.service_name_of(machine.node, &running.container),
                machine.state.architecture.as_str(),
            )) {
                ids.push(&running.build);
            }
        }
    }
    let mut candidates = [&survey.history.builds, last_healthy(survey)]
        .into_iter()
        .filter_map(|recorded| available(recorded, users, survey));
    candidates.find(|builds| ids.iter().all(|id| builds.iter().any(|build| build.id == **id)))
}

/// Returns the users' builds among the `recorded` ones, if all users can still get them.
fn available(recorded: &[Build], users: &Users<'_>, survey: &Survey) -> Option<Vec<Build>> {
    let of_user = |((_, architecture), &User { service, image }): (&(&str, &str), &User<'_>)| {
        let build = recorded.iter().find(|build| build.is_of(image, architecture))?;
        let is_in_registry = build.digest.is_some() && !service.is_sent_directly();
        if is_in_registry || survey.holder_of(&build.id).is_some() { Some(build.clone()) } else { None }
    };
    users.iter().map(of_user).collect()
}

/// Returns the recorded builds of a source, if all its users can still get them. Without Docker's cache, as in CI,
/// another build would have other layers, and replace the containers for nothing.
fn known(source: &str, users: &Users<'_>, survey: &Survey, is_trial: bool) -> Option<Vec<Build>> {
    let of_user = |((_, architecture), &User { service, image }): (&(&str, &str), &User<'_>)| {
        let mut recorded =
            survey.history.all_builds().filter(|build| build.source.as_deref() == Some(source));
        let build = if service.is_sent_directly() || is_trial {
            Build { digest: None, ..recorded.find(|build| survey.holder_of(&build.id).is_some())?.clone() }
        } else {
            recorded.find(|build| build.image == image && build.digest.is_some())?.clone()
        };
        Some(Build { image: image.to_owned(), architecture: (*architecture).to_owned(), ..build })
    };
    users.iter().map(of_user).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use crate::deploy::survey::healthy;
    use crate::deploy::tests::version_of;

    #[test]
    fn a_source_is_built_once_for_each_architecture() {
        let version = version_of(
            "name: a
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3, c: 10.0.0.4}}}
services: {web: {build: ., placement: n}, worker: {build: ., placement: n}}"
                .to_owned(),
        );
        let mut survey = healthy::survey(&version.topology, &BTreeMap::new(), &version);
        for (machine, architecture) in survey.machines.iter_mut().zip(["x86_64", "aarch64", "x86_64"]) {
            machine.state.architecture = architecture.to_owned();
        }
        let all = super::sources(&version.topology, &survey);
        let builds: Vec<_> =
            all.iter().map(|((_, platform), users)| (platform.as_str(), users.len())).collect();
        assert_eq!(builds, [("linux/amd64", 2), ("linux/arm64", 2)]);
    }
}
