//! The user's Docker, with the user's context, builder and logins.

use std::collections::BTreeMap;
use std::io::{self, BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use rancher_topology::topology::Build;

use super::input::Input;
use crate::deploy::history::short;
use crate::tree::digest;

/// An image in the user's Docker.
pub(in crate::deploy) struct Image {
    /// Docker's id, which can be another one on a node.
    id: String,
    pub(in crate::deploy) build: String,
    /// The digests of its layers, from the lowest one.
    pub(in crate::deploy) layers: Vec<String>,
}

/// Only a release reaches a registry, or a cache outside Docker.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Release,
    DryRun,
    Trial,
}

impl Image {
    /// Builds an image, and passes Docker's output to `show`. `pulls` renews the base images.
    pub(super) fn build(
        input: &Input<'_>,
        pulls: bool,
        purpose: Purpose,
        show: &dyn Fn(&str),
    ) -> Result<Self, String> {
        let Input { spec, platform, folder, .. } = *input;
        let (context, dockerfile, label) = if Build::is_url(&spec.context) {
            (spec.context.clone().into(), spec.dockerfile.clone().into(), None)
        } else {
            let missing = |path: &Path, error| {
                format!(
                    "{}: {error}\nCorrect `build`: the context starts in the folder of the topology file",
                    path.display()
                )
            };
            let context = folder.join(&spec.context);
            let context = context.canonicalize().map_err(|error| missing(&context, error))?;
            let dockerfile = context.join(&spec.dockerfile);
            let text = std::fs::read(&dockerfile).map_err(|error| missing(&dockerfile, error))?;
            // `contents_format` lacks some settings, such as `HEALTHCHECK --start-period`, but has the labels.
            (context, dockerfile, Some(format!("--label=rancher-gen.dockerfile={}", digest(&text))))
        };
        let tag = cache_tag(spec, platform, &context);
        let mut command = docker(&["build", "--tag", &tag, "--platform", platform]);
        let help = build_help(spec, &mut command)?;
        // A builder in a container would keep its result, and the tag would name the build before.
        command.args(help.contains("--load").then_some("--load"));
        command.args(pulls.then_some("--pull")).args(spec.target.iter().flat_map(|name| ["--target", name]));
        command.args(input.args.iter().map(|(name, value)| format!("--build-arg={name}={value}")));
        command.args(label);
        add_secrets(&mut command, &input.secret_values()?);
        if purpose == Purpose::Trial && !spec.secrets.is_empty() {
            // BuildKit's cache ignores the values of secrets, but not host names. Otherwise a release would get the layers
            // that a trial has built with invented values.
            command.arg("--add-host=trial.invalid:127.0.0.1");
        }
        add_caches(&mut command, input, purpose);
        // An attestation has a time, and turns the image into a list of manifests.
        command.env("BUILDX_NO_DEFAULT_ATTESTATIONS", "1").arg("--file").arg(dockerfile).arg(context);
        let mask = input.mask()?;
        run(command, &|line| show(&mask.apply(line))).map_err(|reason| {
            format!("{}\nCorrect the cause, and run the same command again", mask.apply(&reason))
        })?;
        let format =
            [r#"{{index . "Id"}}|{{range .RootFS.Layers}}{{.}} {{end}}|"#, &contents_format()].concat();
        let printed = output(&["inspect", "--type=image", "--format", &format, &tag])?;
        let [id, layers, contents] = printed.trim_end_matches('\n').splitn(3, '|').collect::<Vec<_>>()[..]
        else {
            return Err(format!("`docker inspect` does not describe {tag}"));
        };
        let layers = layers.split_whitespace().map(str::to_owned).collect();
        Ok(Self { id: id.to_owned(), build: digest(format!("{contents}\0").as_bytes()), layers })
    }

    /// Pushes the image under a tag of its own, so that nobody gets it by accident. Returns its name with the digest.
    pub(super) fn push(&self, repository: &str, show: &dyn Fn(&str)) -> Result<String, String> {
        let tag = format!("{repository}:rancher-gen-{}", self.build);
        let printed = output(&["tag", &self.id, &tag]).and_then(|_| run(docker(&["push", &tag]), show));
        // The tag would keep each build on this machine for ever.
        let _ = output(&["rmi", &tag]);
        let digest = printed.and_then(|lines| {
            let digest = lines.iter().rev().find_map(|line| line.split_once("digest: ")?.1.split(' ').next());
            Ok(format!("{repository}@{}", digest.ok_or("`docker push` has printed no digest")?))
        });
        digest.map_err(|reason| {
            let host = repository.split('/').next().unwrap_or_default();
            format!("The image cannot be pushed to {repository}: {reason}\nCheck that the repository exists, and log in with: docker login {host}")
        })
    }

    /// Writes an archive without any name of the image.
    pub(super) fn save(&self, file: std::fs::File) -> Result<(), String> {
        finish(docker(&["save", &self.id]).stdout(file)).map(drop)
    }
}

/// Returns the tag that keeps the newest result, which is the cache of the classic builder. The user's own tags stay.
///
/// The user's Docker has images under this tag, which another key would leave there for ever. Commits, secrets and caches
/// do not change it.
fn cache_tag(spec: &Build, platform: &str, root: &Path) -> String {
    let Build { context, dockerfile, target, args, .. } = spec;
    let key = format!(
        "{} {platform} Build {{ context: {context:?}, dockerfile: {dockerfile:?}, target: {target:?}, args: {args:?} }}",
        root.display()
    );
    format!("rancher-gen-build:{}", short(&digest(key.as_bytes())))
}

/// Returns the help of the builder that `build` will use. It turns `BuildKit` on for the keys that need it.
fn build_help(spec: &Build, build: &mut Command) -> Result<String, String> {
    let mut needs = Vec::new();
    if !spec.secrets.is_empty() {
        needs.push(("secrets", "--secret"));
    }
    if !spec.cache_to.is_empty() {
        needs.push(("cache-to", "--cache-to"));
    }
    let mut help = docker(&["build", "--help"]);
    if needs.is_empty() {
        return finish(&mut help);
    }
    // Before Docker 23, the classic builder is the default.
    if std::env::var_os("DOCKER_BUILDKIT").is_none() {
        help.env("DOCKER_BUILDKIT", "1");
        build.env("DOCKER_BUILDKIT", "1");
    }
    // Without buildx, a newer client fails here.
    let printed = help.output().map_err(|error| not_started(&error))?.stdout;
    let printed = String::from_utf8_lossy(&printed).into_owned();
    for (key, option) in needs {
        if !printed.contains(option) {
            return Err(format!(
                "`{key}` needs BuildKit, and `docker build` has no option {option} on this machine\n\
                 Install Docker 23 or later with its plugin buildx, and do not set DOCKER_BUILDKIT=0"
            ));
        }
    }
    Ok(printed)
}

/// Only the environment of the client has the values. Their own names could be settings of Docker.
fn add_secrets(build: &mut Command, values: &BTreeMap<&str, &str>) {
    for (position, (id, value)) in values.iter().enumerate() {
        let variable = format!("RANCHER_GEN_BUILD_SECRET_{position}");
        build.arg(format!("--secret=id={id},env={variable}")).env(variable, value);
    }
}

fn add_caches(build: &mut Command, Input { spec, folder, .. }: &Input<'_>, purpose: Purpose) {
    build.args(spec.cache_from.iter().map(|cache| format!("--cache-from={cache}")));
    if purpose == Purpose::Release {
        build.args(spec.cache_to.iter().map(|cache| format!("--cache-to={cache}")));
    }
    // The path of a local cache starts where the context does.
    let has_cache = !spec.cache_from.is_empty() || !spec.cache_to.is_empty();
    if has_cache && !folder.as_os_str().is_empty() {
        build.current_dir(folder);
    }
}

/// Returns the installer's format that defines a build. The node compares the results.
fn contents_format() -> String {
    let lines = crate::template::built_in_file("node/system/build-format.sh").lines();
    lines.filter(|line| !line.starts_with('#')).filter_map(|line| line.split('\'').nth(1)).collect()
}

fn docker(arguments: &[&str]) -> Command {
    let mut command = Command::new("docker");
    command.args(arguments).stdin(Stdio::null());
    command
}

fn not_started(error: &io::Error) -> String {
    format!("`docker` cannot be started: {error}\n`build` needs Docker on the machine that runs `deploy`")
}

fn output(arguments: &[&str]) -> Result<String, String> {
    finish(&mut docker(arguments))
}

fn finish(command: &mut Command) -> Result<String, String> {
    let output = command.output().map_err(|error| not_started(&error))?;
    if output.status.success() {
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    } else {
        Err(String::from_utf8_lossy(&output.stderr).trim().to_owned())
    }
}

/// Shows both streams while a command runs, and returns their lines. The error is Docker's last message.
fn run(mut command: Command, show: &dyn Fn(&str)) -> Result<Vec<String>, String> {
    let started = io::pipe().and_then(|(reader, writer)| {
        Ok((reader, command.stdout(writer.try_clone()?).stderr(writer).spawn()?))
    });
    // The command holds the pipe open.
    drop(command);
    let (reader, mut child) = started.map_err(|error| not_started(&error))?;
    let lines = BufReader::new(reader).split(b'\n').map_while(Result::ok);
    let lines = lines
        .filter_map(|line| Some(String::from_utf8_lossy(&line).trim_end().rsplit('\r').next()?.to_owned()));
    let lines: Vec<String> = lines.filter(|line| !line.is_empty()).inspect(|line| show(line)).collect();
    if child.wait().is_ok_and(|status| status.success()) {
        return Ok(lines);
    }
    let reason = lines.iter().rfind(|line| line.starts_with("ERROR")).or(lines.last());
    Err(reason.map_or("Docker has ended without a message", String::as_str).to_owned())
}
