//! The user's Docker, with the user's context, builder and logins.

use std::io::{self, BufRead as _, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use rancher_topology::topology::Build;

use crate::deploy::version::short;
use crate::tree::digest;

/// An image in the user's Docker.
pub(in crate::deploy) struct Image {
    /// Docker's id, which can be another one on a node.
    id: String,
    pub(super) build: String,
    /// The digests of its layers, from the lowest one.
    pub(super) layers: Vec<String>,
}

impl Image {
    /// Builds an image, and passes Docker's output to `show`. `pulls` renews the base images.
    pub(super) fn build(
        spec: &Build,
        platform: &str,
        folder: &Path,
        pulls: bool,
        show: &dyn Fn(&str),
    ) -> Result<Self, String> {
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
        // The user's own tags stay. This one keeps the newest result, which is the cache of the classic builder.
        let key = format!("{} {platform} {spec:?}", context.display());
        let tag = format!("rancher-gen-build:{}", short(&digest(key.as_bytes())));
        let mut command = docker(&["build", "--tag", &tag, "--platform", platform]);
        // A builder in a container would keep its result, and the tag would name the build before.
        command.args(output(&["build", "--help"])?.contains("--load").then_some("--load"));
        command.args(pulls.then_some("--pull")).args(spec.target.iter().flat_map(|name| ["--target", name]));
        command.args(spec.args.iter().map(|(name, value)| format!("--build-arg={name}={value}")));
        command.args(label);
        // An attestation has a time, and turns the image into a list of manifests.
        command.env("BUILDX_NO_DEFAULT_ATTESTATIONS", "1").arg("--file").arg(dockerfile).arg(context);
        run(command, show)
            .map_err(|reason| format!("{reason}\nCorrect the cause, and run the same command again"))?;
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

/// Returns the installer's format that defines a build. The node compares the results.
fn contents_format() -> String {
    let lines = include_str!("../../../templates/install/build-format.sh").lines();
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
