//! The images of services with `build`: which of them need a new build, and their way to the nodes.
//!
//! An image keeps its name, and the result of a build is pinned like any other. So no rendered file depends on it.

mod archive;
mod commit;
mod docker;
mod input;
mod shipping;

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::topology::{self, Service};

use self::docker::Image;
use self::input::Input;
pub(super) use self::shipping::Shipping;
use super::identity;
use super::obstacle::Obstacle;
use super::options::Options;
use super::progress::Progress;
use super::secrets::Secrets;
use super::survey::Survey;
use super::version::{Build, DIRTY, short, split_image};
use crate::answers::failure::words::listed;

/// The users of one build: services by their names and the architectures of their nodes.
type Users<'a> = BTreeMap<(&'a str, &'a str), &'a Service>;

/// Adds the build of each source to the survey, or an obstacle. Returns the images that were built for that.
pub(super) fn build(
    topology: &Topology,
    survey: &mut Survey,
    secrets: &Secrets,
    options: &Options,
    progress: &Progress,
) -> Vec<Image> {
    let (mut images, mut builds) = (Vec::new(), Vec::new());
    let sources = sources(topology, survey);
    if sources.is_empty()
        || options.rolls_back()
        || options.maintenance.is_some()
        || survey.members().any(|(_, one)| one.problem.is_some())
        || !identity::obstacles(&survey.machines, options).is_empty()
    {
        return images;
    }
    let builder = Builder { survey, secrets, options, progress };
    let result = sources.iter().try_for_each(|((spec, platform), users)| {
        let (provided, image) = builder.provide(spec, platform, users)?;
        builds.extend(provided);
        images.extend(image);
        Ok::<(), String>(())
    });
    survey.failed_build = result.err().map(|reason| Obstacle::new("build-failed", reason));
    survey.fetched.extend(builds);
    images
}

struct Builder<'a> {
    survey: &'a Survey,
    secrets: &'a Secrets,
    options: &'a Options,
    progress: &'a Progress,
}

impl Builder<'_> {
    /// Returns the build of a source for each of its users, and the image if it had to be built.
    fn provide(
        &self,
        spec: &topology::Build,
        platform: &str,
        users: &Users<'_>,
    ) -> Result<(Vec<Build>, Option<Image>), String> {
        let Self { survey, secrets, options, progress } = *self;
        if !options.restore.is_empty()
            && let Some(builds) = deployed(users, survey)
        {
            return Ok((builds, None));
        }
        let mut names: Vec<&str> = users.keys().map(|(name, _)| *name).collect();
        names.dedup();
        let pulls = options.pull.iter().any(|name| names.contains(&name.as_str()));
        let names = listed(&names);
        let failed = |reason| format!("The image of {names} cannot be built: {reason}");
        let input = Input::new(spec, platform, &options.folder, secrets).map_err(failed)?;
        let mut source = input.digest();
        if !pulls && let Some(mut builds) = source.as_ref().and_then(|digest| known(digest, users, survey)) {
            for build in &mut builds {
                build.commit = best_commit(build.commit.take(), input.commit.as_deref());
            }
            return Ok((builds, None));
        }

        progress.notice(&format!("building the image of {names} for {platform}"));
        let show = |line: &str| progress.notice(&format!("  {line}"));
        let image = Image::build(&input, pulls, options.dry_run, &show).map_err(failed)?;
        progress.notice(&format!("the image of {names} is the build {}", short(&image.build)));
        let mut commit = input.commit.clone();
        // After an edit during the build, it is unknown which files the image has.
        if input.digest() != source {
            source = None;
            commit = commit.map(|commit| format!("{}{DIRTY}", commit.trim_end_matches(DIRTY)));
        }
        let (mut builds, mut pushed) = (Vec::new(), BTreeMap::new());
        for ((_, architecture), service) in users {
            let repository = split_image(&service.image).0;
            if !service.is_sent_directly() && !options.dry_run && !pushed.contains_key(repository) {
                pushed.insert(repository, image.push(repository, &show)?);
            }
            builds.push(Build {
                image: service.image.clone(),
                architecture: (*architecture).to_owned(),
                id: image.build.clone(),
                digest: pushed.get(repository).cloned(),
                source: source.clone(),
                commit: commit.clone(),
            });
        }
        Ok((builds, Some(image)))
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
    let mut all: BTreeMap<_, Users<'_>> = BTreeMap::new();
    for (node, machine) in survey.members() {
        let architecture = machine.reply.architecture.as_str();
        for service in topology.instances_on(node).iter().map(|one| &topology[topology[*one].service]) {
            let Some(spec) = &service.build else { continue };
            let mut same = topology.services.iter().filter(|own| own.image == service.image);
            let platform =
                same.find_map(|own| own.options.platform.clone()).unwrap_or_else(|| platform(architecture));
            all.entry((spec, platform)).or_default().insert((&service.name, architecture), service);
        }
    }
    all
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

/// Returns the builds of the last healthy deployment, if all users can still get them. A restore releases no new source.
fn deployed(users: &Users<'_>, survey: &Survey) -> Option<Vec<Build>> {
    let of_user = |((_, architecture), service): (&(&str, &str), &&Service)| {
        let build = survey
            .history
            .versions
            .first()?
            .builds
            .iter()
            .find(|one| one.is_of(&service.image, architecture))?;
        (build.digest.is_some() && !service.is_sent_directly() || survey.holder_of(&build.id).is_some())
            .then(|| build.clone())
    };
    users.iter().map(of_user).collect()
}

/// Returns the recorded builds of a source, if all its users can still get them. Without Docker's cache, as in CI,
/// another build would have other layers, and replace the containers for nothing.
fn known(source: &str, users: &Users<'_>, survey: &Survey) -> Option<Vec<Build>> {
    let of_user = |((_, architecture), service): (&(&str, &str), &&Service)| {
        let mut recorded = survey.history.all_builds().filter(|one| one.source.as_deref() == Some(source));
        let build = if service.is_sent_directly() {
            Build { digest: None, ..recorded.find(|one| survey.holder_of(&one.id).is_some())?.clone() }
        } else {
            recorded.find(|one| one.image == service.image && one.digest.is_some())?.clone()
        };
        Some(Build { image: service.image.clone(), architecture: (*architecture).to_owned(), ..build })
    };
    users.iter().map(of_user).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use crate::deploy::healthy;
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
            machine.reply.architecture = architecture.to_owned();
        }
        let all = super::sources(&version.topology, &survey);
        let builds: Vec<_> =
            all.iter().map(|((_, platform), users)| (platform.as_str(), users.len())).collect();
        assert_eq!(builds, [("linux/amd64", 2), ("linux/arm64", 2)]);
    }
}
