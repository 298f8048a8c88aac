//! Converts Compose projects, or Kamal's `deploy.yml`, into a topology file, as `rancher-gen import` does.
//!
//! `compose/` reads a project as Compose does, `host` asks a host, `service/` and `secrets` convert the services, and `frame`
//! adds nodes and endpoints. `draft` runs `validate`, and removes each refused value with the line that it came from. `servers`
//! is `init --from`. `kamal/` converts its own keys, and shares the reader, the secrets and `draft`. `differences` names the
//! defaults that change.

mod addresses;
// `sources` finds the projects, `compose` reads each, and `service` converts it. `frame` adds the nodes and the open
// ports, and `draft` makes a valid document of both.
mod compose;
mod differences;
mod draft;
mod frame;
mod host;
mod kamal;
mod secrets;
mod servers;
mod service;
mod sources;
mod upkeep;

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt::Write as _;
use std::path::PathBuf;

use ipnet::Ipv4Net;
use rancher_topology::prelude::{Layout, Name, Report};

use self::compose::{Files, Project, Read, Value};
use self::frame::{Node, PLACEHOLDER, RESERVED, valid_name};
pub use self::servers::servers;
pub(crate) use self::servers::servers_and_warnings;
use self::service::{Draft, Site};
use crate::error::Error;

/// The projects to import. The default is the project in the current folder.
#[derive(Clone, Default)]
#[non_exhaustive]
pub struct Options {
    /// The compose files of one project, the folders of several, or `-` for the standard input.
    /// Or Kamal's `deploy.yml`, followed by the file of a destination.
    pub paths: Vec<String>,
    /// Further applications or destinations of Kamal on the same servers, each with a name and its files (`--with`).
    pub further_deployments: Vec<(Name, Vec<String>)>,
    /// The hosts whose running projects are imported, as `ssh` names them (`--from`).
    pub hosts: Vec<String>,
    /// The name and address of one node for all projects, or of a node for each folder or host (`--node`).
    pub nodes: Vec<(Name, Ipv4Net)>,
    /// The name of the project. With `hosts`, only this project is imported.
    pub project_name: Option<String>,
    /// The absolute folder of each project on its node, in which relative mounts start. Not for `hosts`.
    pub project_directories: Vec<String>,
    /// The files with variables that replace `.env`.
    pub env_files: Vec<String>,
    /// The profiles whose services are imported too. Not for `hosts`.
    pub profiles: Vec<String>,
    /// The variables that Compose would get from the shell, for local files. Those of this process are not read.
    pub variables: HashMap<String, String>,
    /// The login user on the hosts, who has to be root or may use sudo without a password.
    pub user: Option<String>,
    /// The configuration file of `ssh`, instead of `~/.ssh/config`.
    pub ssh_config: Option<PathBuf>,
    /// The folder of the new topology file, in which the paths of `build` start. Default: the current folder.
    pub folder: PathBuf,
}

/// The result of [`import`].
#[non_exhaustive]
pub struct Imported {
    /// The topology file. It refers to the secrets by name.
    pub text: String,
    /// The names of the files that were read.
    pub files: Vec<String>,
    /// The names of the secrets in `text` whose values were in the input.
    pub secrets: Vec<String>,
    /// The file with their values, for `deploy --secrets`. `None` if there are no secrets.
    pub secrets_file: Option<String>,
    /// The topology and the findings of `text`. The findings can include errors.
    pub report: Report,
    /// The things that were left out, need a check or behave differently, under their headings. `text` has them as a comment.
    pub remarks: Vec<(&'static str, Vec<String>)>,
    /// `true` if the address of a node is a placeholder, because neither `nodes` nor `hosts` gave one.
    pub has_placeholder: bool,
    /// `true` if the input is a configuration of Kamal. Its secrets are not read, and `text` has no `takes-over`.
    pub is_from_kamal: bool,
}

/// Leaves out the variables, which can be secret.
impl std::fmt::Debug for Options {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Options")
            .field("paths", &self.paths)
            .field("hosts", &self.hosts)
            .finish_non_exhaustive()
    }
}

/// Leaves out the values of the secrets.
impl std::fmt::Debug for Imported {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Imported")
            .field("text", &self.text)
            .field("secrets", &self.secrets)
            .finish_non_exhaustive()
    }
}

/// Reads Compose projects from files or from running hosts, or a `deploy.yml` of Kamal. The caller writes the result, and no host changes.
///
/// # Errors
///
/// Fails if the options contradict each other, or if a file or a host cannot be read. Messages name the options as the
/// command line does.
///
/// ```
/// use rancher_gen::import::{Options, import};
///
/// let folder = tempfile::tempdir()?;
/// let file = folder.path().join("compose.yaml");
/// std::fs::write(&file, "services: {web: {image: 'shop/web:${TAG}', environment: {DB_PASSWORD: k3Jx9qLm2v}}}")?;
///
/// let mut options = Options::default();
/// options.paths.push(file.display().to_string());
/// options.nodes.push(("box".parse()?, "10.0.1.10/24".parse()?));
/// options.variables.insert("TAG".into(), "1.4.2".into());
///
/// let imported = import(&options)?;
/// assert!(imported.text.contains("shop/web:1.4.2"));
/// assert_eq!(imported.secrets, ["DB_PASSWORD"]);
/// assert!(imported.secrets_file.is_some_and(|text| text.contains("k3Jx9qLm2v")));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
pub fn import(options: &Options) -> Result<Imported, Error> {
    sources::check(options)?;
    let mut files = Files::default();
    let first_file = sources::FirstFile::of(options);
    let read = |path: &str, most: usize| first_file.read(path, most);
    let is_from_kamal = first_file.is_of_kamal();
    let Converted { mut checked, secrets, projects, has_placeholder } = if is_from_kamal {
        kamal::convert(options, &read, &mut files)?
    } else {
        convert_compose(options, &read, &mut files)?
    };
    checked.layout.comment(&[], &heading(options, &projects, &files));
    let text = checked.document.to_yaml_with(&checked.layout);
    let secrets = secrets.within(&text);
    Ok(Imported {
        secrets: secrets.iter().map(|(name, _)| (*name).to_owned()).collect(),
        secrets_file: (!secrets.is_empty()).then(|| secrets::file(&secrets)),
        // The locations of the draft's findings do not fit the text with its comments.
        report: rancher_topology::validate(&text),
        remarks: files.remarks().collect(),
        files: files.names,
        has_placeholder,
        is_from_kamal,
        text,
    })
}

/// A valid topology that lacks only its heading.
struct Converted {
    checked: draft::Checked,
    secrets: secrets::Secrets,
    /// The projects of Compose, each with the position of its node.
    projects: Vec<(usize, Project)>,
    has_placeholder: bool,
}

fn convert_compose(options: &Options, read: Read<'_>, files: &mut Files) -> Result<Converted, Error> {
    if !options.further_deployments.is_empty() {
        return Err(Error::said(crate::exit::Exit::Usage, "--with is only for Kamal")
            .and("for several Compose projects, name their folders"));
    }
    let (nodes, projects) = sources::find(options, read, files)?;
    let draft = convert(options, &nodes, &projects, files);
    files.check()?;
    let name = valid_name(if let [(_, only)] = &projects[..] { &only.name } else { "cluster" }, |_| false);
    let mut sections = Value::default();
    sections.set("services", Value::new(draft.services));
    sections.set("bridges", Value::new(draft.bridges));
    let frame = |services: &Value, layout: &mut Layout| {
        frame::document(&name, &nodes, services, &draft.closed, layout)
    };
    let checked = draft::check(sections, &draft.layout, frame, files)?;
    files.differences = differences::from_compose(&checked.topology);
    Ok(Converted {
        checked,
        secrets: draft.secrets,
        projects,
        has_placeholder: nodes.iter().any(|node| node.address.addr() == PLACEHOLDER),
    })
}

fn convert(options: &Options, nodes: &[Node], projects: &[(usize, Project)], files: &mut Files) -> Draft {
    let (mut uses, mut external) = (HashMap::<&str, usize>::new(), BTreeSet::new());
    for (_, project) in projects {
        for (key, service) in project.file["services"].entries() {
            let container = service["container_name"].text().filter(|own| *own != key);
            container.into_iter().chain([key]).for_each(|name| *uses.entry(name).or_default() += 1);
        }
        let declared = project.file["networks"].entries().filter(|(_, own)| service::is_external(own));
        external.extend(declared.map(|(key, own)| service::real_name(&project.name, key, own)));
    }
    // A container gets the name of its service, so the containers that stay on a host count too.
    for node in nodes {
        let all = node.survey.iter().flat_map(|survey| &survey.containers);
        for container in all.filter(|own| !node.projects.iter().any(|name| name == own.label("project"))) {
            *uses.entry(container.name()).or_default() += 1;
        }
    }
    let (mut draft, mut taken) = (Draft::default(), HashSet::new());
    for (at, project) in projects {
        draft.ports.reserve(&nodes[*at].name, project);
    }
    for (at, project) in projects {
        let mut name = |key: &str| {
            let is_free = uses[key] == 1 && !RESERVED.contains(&key);
            let wanted = if is_free { key.to_owned() } else { format!("{}-{key}", project.name) };
            let name =
                valid_name(&wanted, |name| taken.contains(name) || name != key && uses.contains_key(name));
            taken.insert(name.clone());
            name
        };
        let node = &nodes[*at];
        let site = Site {
            project,
            node: &node.name,
            survey: node.survey.as_ref(),
            source_folder: node
                .survey
                .is_none()
                .then(|| service::between(&options.folder.to_string_lossy(), &project.folder)),
            names: project.file["services"].entries().map(|(key, _)| (key, name(key))).collect(),
            is_one_of_several: projects.len() > 1,
            shares_node: node.projects.len() > 1,
            external: &external,
        };
        service::convert(&site, &mut draft, files);
    }
    service::note_shared_secrets(&draft, files);
    draft
}

/// Returns the comment at the top of the file.
fn heading(options: &Options, projects: &[(usize, Project)], files: &Files) -> String {
    // `.env` can also be an `env_file`.
    let names: indexmap::IndexSet<&str> = files.names.iter().map(String::as_str).collect();
    let mut text = format!("Imported from {}", Vec::from_iter(names).join(", "));
    if !options.hosts.is_empty() {
        let _ = write!(text, ", as they run on {}", options.hosts.join(", "));
    }
    text.push('.');
    for (_, project) in projects.iter().filter(|_| options.hosts.is_empty()) {
        let (name, folder) = (&project.name, &project.folder_on_node);
        if project.is_name_guessed {
            let _ = write!(
                text,
                "\nA guess: the project is called {name}, and so its volumes start with {name}_. If `docker compose ls` \
                shows another name, import again with --project-name."
            );
        }
        if options.project_directories.is_empty() {
            let _ = write!(
                text,
                "\nA guess: its folder on the node is {folder}. If not, import again with --project-directory."
            );
        }
    }
    if options.hosts.is_empty() {
        text.push_str("\nThe images were not read. If one keeps data in an anonymous volume, the take-over asks for an entry in `volumes`.");
    }
    for (title, lines) in files.remarks() {
        let _ = write!(text, "\n\n{title}\n  {}", lines.join("\n  "));
    }
    text
}
