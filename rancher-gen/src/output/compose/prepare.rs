//! Scripts that provide what a compose file needs before `up`: private images, named volumes, files with secrets,
//! encoded secrets, and the folders of `files`.
//!
//! Compose owns no named volume and no secret file, so it neither prefixes nor removes a volume.

use std::collections::BTreeSet;

use rancher_topology::scalar::{FileMode, FileOwner};
use rancher_topology::topology::{InstanceId, SecretReference, Service, Topology};
use serde::Serialize;

use super::twin::Twin;
use super::{Stack, files, options};
use crate::output::{Context, RenderError, Rendering, held, secrets};
use crate::tree::digest;

#[derive(Serialize)]
struct Script<'t> {
    file: &'t str,
    unit: String,
    images: BTreeSet<Pull<'t>>,
    volumes: BTreeSet<&'t str>,
    folder: String,
    secrets: Vec<SecretFile>,
    folders: Vec<Folder>,
    /// The secrets that the files and the encoded variables need.
    needed: BTreeSet<String>,
    /// The file for `variables`.
    encoded: Option<String>,
    /// The name and the template of each encoded secret.
    variables: BTreeSet<(String, String)>,
    /// `true` if a container can be held.
    waits: bool,
    plain: bool,
}

/// An image that a plain `docker pull` cannot get.
#[derive(Serialize, PartialEq, Eq, PartialOrd, Ord)]
struct Pull<'t> {
    image: &'t str,
    platform: Option<&'t str>,
    login: Option<Login<'t>>,
    /// The region of the registry, if the node's role logs in to ECR.
    region: Option<&'t str>,
}

#[derive(Serialize, PartialEq, Eq, PartialOrd, Ord)]
struct Login<'t> {
    /// The key of the registry in Docker's `config.json`.
    server: &'t str,
    /// The name, or `secret:NAME`. No user name has a colon.
    user: String,
    secret: &'t str,
}

/// A file that the node writes, because it is a secret or contains some.
#[derive(Serialize)]
pub(super) struct SecretFile {
    /// The secret, if it is the whole file.
    name: Option<String>,
    /// Otherwise, the path of the installed template.
    template: Option<String>,
    #[serde(rename = "file")]
    pub(super) on_node: String,
    pub(super) in_container: String,
    mode: String,
    owner: String,
    container: String,
    seconds: u64,
    /// `true` if the container can be held, and keeps its old files meanwhile.
    waits: bool,
}

/// A folder of `files`, which the node unpacks. Its name is a digest, so a change recreates the container, and no
/// running container sees a mix of two versions.
#[derive(Serialize)]
pub(super) struct Folder {
    /// The path of the installed archive.
    archive: String,
    on_node: String,
    in_container: String,
    container: String,
}

impl Folder {
    pub(super) fn volume(&self) -> String {
        format!("{}:{}:ro", self.on_node, self.in_container)
    }
}

pub(super) fn folders(topology: &Topology, stack: &Stack, instance: InstanceId) -> Vec<Folder> {
    let mut folders = Vec::new();
    for file in &topology[topology[instance].service].files {
        let Some(archive) = &file.archive else { continue };
        folders.push(Folder {
            archive: format!("{}/etc/rancher-gen/{}", stack.root(), files::place(topology, instance, file)),
            on_node: format!("{}/folders/{}", stack.secrets_folder(), crate::tree::id_of_archive(archive)),
            in_container: file.path.clone(),
            container: stack.container(topology, instance),
        });
    }
    folders
}

impl Stack {
    /// Returns the service of each container.
    pub(super) fn services<'t>(&self, topology: &'t Topology) -> impl Iterator<Item = &'t Service> {
        self.instances.iter().map(|instance| &topology[topology[*instance].service])
    }

    pub(super) fn named_volumes<'t>(&self, topology: &'t Topology) -> BTreeSet<&'t str> {
        self.services(topology).flat_map(Service::named_volumes).collect()
    }

    /// Returns the path of the script that has to run before `up`, if the stack needs one.
    pub(crate) fn preparation(&self, topology: &Topology) -> Option<String> {
        script(topology, self).map(|_| format!("/etc/rancher-gen/prepare.{}.sh", self.name))
    }

    /// Returns the path of the file in which that script stores encoded secrets, if Compose needs some.
    pub(crate) fn encoded_secrets(&self, topology: &Topology) -> Option<String> {
        self.encoded_references(topology).next().map(|_| format!("{}/encoded.env", self.secrets_folder()))
    }

    fn encoded_references(&self, topology: &Topology) -> impl Iterator<Item = SecretReference> {
        self.services(topology)
            .flat_map(Service::secrets_in_settings)
            .filter(|secret| secret.encoding.is_some())
    }

    /// The folder is on disk, because Docker restarts containers at boot before any unit of ours can fill `/run`.
    fn secrets_folder(&self) -> String {
        if self.twin.is_some() {
            self.root() + "/secrets"
        } else {
            format!("/var/lib/rancher-gen/secrets/{}", self.name)
        }
    }
}

fn keeps_old_files(topology: &Topology, stack: &Stack, instances: &[InstanceId]) -> bool {
    !stack.is_plain() && !stack.is_job(topology) && held::can_be_held(topology, instances)
}

/// Returns the secret files of a container, and its configuration files with secrets.
pub(super) fn secret_files(topology: &Topology, stack: &Stack, instance: InstanceId) -> Vec<SecretFile> {
    let (service, container) = (&topology[topology[instance].service], stack.container(topology, instance));
    // Mode and owner are in the name, so that their change recreates the container.
    let file = |name: &str, path: &str, mode: FileMode, owner: &FileOwner| SecretFile {
        name: None,
        template: None,
        on_node: format!(
            "{}/{container}.{name}.{mode}.{}",
            stack.secrets_folder(),
            owner.to_string().replace(':', "-")
        ),
        in_container: path.to_owned(),
        mode: mode.to_string(),
        owner: owner.to_string(),
        container: container.clone(),
        seconds: options::grace_seconds(service),
        waits: keeps_old_files(topology, stack, &[instance]),
    };
    let whole = service.options.secrets.iter().map(|own| SecretFile {
        name: Some(own.secret.to_string()),
        ..file(&own.secret, &own.path, *own.mode, &own.owner)
    });
    let filled = service.files.iter().filter(|own| own.has_secret()).map(|own| {
        // So is a digest of the template, which has no value of a secret.
        let text = secrets::file_on(topology, topology[instance].node, own).unwrap_or_default();
        let name = digest(format!("{}\0{text}", own.path).as_bytes());
        SecretFile {
            template: Some(format!(
                "{}/etc/rancher-gen/{}",
                stack.root(),
                files::place(topology, instance, own)
            )),
            ..file(&name[name.len() - 12..], &own.path, *own.mode, &own.owner)
        }
    });
    whole.chain(filled).collect()
}

fn pull(topology: &Topology, instance: InstanceId) -> Option<Pull<'_>> {
    let service = &topology[topology[instance].service];
    let login = service.registry().map(|registry| Login {
        server: if registry.host == "docker.io" { "https://index.docker.io/v1/" } else { &registry.host },
        user: match &registry.user_secret {
            Some(name) => format!("secret:{name}"),
            None => registry.user.clone(),
        },
        secret: registry.password.as_str(),
    });
    let region = topology.ecr_region(instance);
    let platform = service.options.platform.as_deref();
    (login.is_some() || region.is_some() || platform.is_some()).then_some(Pull {
        image: service.image()?,
        platform,
        login,
        region,
    })
}

fn script<'t>(topology: &'t Topology, stack: &'t Stack) -> Option<Script<'t>> {
    let secrets = stack.instances.iter().flat_map(|instance| secret_files(topology, stack, *instance));
    let in_files = stack.instances.iter().flat_map(|instance| {
        let service = &topology[topology[*instance].service];
        service.options.secrets.iter().map(|file| &file.secret).chain(service.secrets_in_files()).cloned()
    });
    let encoded = || stack.encoded_references(topology);
    let needed: BTreeSet<String> =
        in_files.chain(encoded().map(|secret| secret.name)).map(|name| name.to_string()).collect();
    let mut script = Script {
        plain: stack.is_plain(),
        file: &stack.file,
        unit: match stack.twin {
            Some(Twin::Scratch(_)) => "backup.sh".to_owned(),
            Some(Twin::StandIn(_)) => "install.sh".to_owned(),
            None => stack.unit(),
        },
        waits: !needed.is_empty() && keeps_old_files(topology, stack, &stack.instances),
        images: stack.instances.iter().filter_map(|instance| pull(topology, *instance)).collect(),
        volumes: stack.named_volumes(topology),
        folder: stack.secrets_folder(),
        secrets: secrets.collect(),
        folders: stack.instances.iter().flat_map(|instance| folders(topology, stack, *instance)).collect(),
        needed,
        encoded: stack.encoded_secrets(topology),
        variables: encoded().map(|secret| (secrets::variable(&secret), secret.to_string())).collect(),
    };
    if stack.is_plain() {
        // The unit creates the volumes, and Compose pulls the images.
        (script.images, script.volumes) = Default::default();
    }
    let is_empty = script.images.is_empty()
        && script.volumes.is_empty()
        && script.needed.is_empty()
        && script.folders.is_empty();
    (stack.startable && !is_empty).then_some(script)
}

pub(super) fn render(
    cx: &Context<'_>,
    path: &str,
    stack: &Stack,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let Some(view) = script(cx.topology, stack) else { return Ok(()) };
    out.template(cx, path, "compose/prepare.sh.j2", &view)
}
