//! Finds the projects and their nodes: in local files, or on running hosts.

use std::io::{self, Read as _};
use std::path::Path;

use ipnet::Ipv4Net;
use itertools::Itertools as _;

use super::Options;
use super::addresses::is_public;
use super::compose::{self, Files, MOST_INPUT, Project, Read, Request, Variables, joined, split};
use super::frame::{Node, PLACEHOLDER, RESERVED, valid_name};
use super::host::{Container, Remote, Survey};
use crate::error::Error;
use crate::exit::Exit;

/// The nodes, and each project with the position of its node.
pub(super) type Found = (Vec<Node>, Vec<(usize, Project)>);

pub(super) fn find(options: &Options, read: Read<'_>, files: &mut Files) -> Result<Found, Error> {
    let (mut nodes, projects) =
        if options.hosts.is_empty() { in_files(options, read, files)? } else { on_hosts(options, files)? };
    files.check()?;
    for (at, project) in &projects {
        if nodes[*at].projects.contains(&project.name) {
            let message = format!("two projects on {} have the name {}", nodes[*at].name, project.name);
            return Err(
                Error::said(Exit::Usage, message).and("set COMPOSE_PROJECT_NAME in the .env of one of them")
            );
        }
        nodes[*at].projects.push(project.name.clone());
    }
    Ok((nodes, projects))
}

/// Refuses the values that the command line cannot pass. `ssh` would read a host with a dash as an option.
pub(super) fn check(options: &Options) -> Result<(), Error> {
    if let Some(host) = options.hosts.iter().find(|host| host.is_empty() || host.starts_with('-')) {
        return Err(usage(&format!("`{host}` is not a host; write a host as for ssh")));
    }
    if let Some(folder) = options.project_directories.iter().find(|folder| !folder.starts_with('/')) {
        return Err(usage(&format!("`{folder}` is relative; write the absolute path on the node")));
    }
    if !options.hosts.is_empty() && (!options.profiles.is_empty() || !options.project_directories.is_empty())
    {
        return Err(usage("--profile and --project-directory cannot be used with --from"));
    }
    Ok(())
}

/// The first local file, which tells Compose from Kamal. It can be a pipe, so it is read only once.
pub(super) struct FirstFile(Option<(String, Vec<u8>)>);

impl FirstFile {
    pub(super) fn of(options: &Options) -> Self {
        let Some(path) = options.paths.first().filter(|_| options.hosts.is_empty()) else {
            return Self(None);
        };
        let path = joined("", path);
        Self(read_local(&path, MOST_INPUT + 1).ok().map(|bytes| (path, bytes)))
    }

    pub(super) fn is_of_kamal(&self) -> bool {
        let Some((path, bytes)) = self.0.clone() else { return false };
        rancher_topology::foreign::is_kamal_file(&crate::input::decoded(path, bytes).source.text)
    }

    /// Reads this file or any other.
    pub(super) fn read(&self, path: &str, most: usize) -> io::Result<Vec<u8>> {
        match &self.0 {
            Some((first, bytes)) if first == path => Ok(bytes[..bytes.len().min(most)].to_vec()),
            _ => read_local(path, most),
        }
    }
}

fn read_local(path: &str, most: usize) -> io::Result<Vec<u8>> {
    let source: Box<dyn io::Read> =
        if path == "-" { Box::new(io::stdin()) } else { Box::new(std::fs::File::open(path)?) };
    let mut bytes = Vec::new();
    source.take(most as u64).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the requests for the local paths: one for each folder, or one for all files.
fn local_requests<'r>(options: &Options, read: Read<'r>) -> Result<Vec<Request<'r>>, Error> {
    let folders = options.paths.iter().filter(|path| Path::new(path).is_dir()).count();
    let paths: Vec<String> =
        options.paths.iter().map(|path| joined("", &path.replace(std::path::MAIN_SEPARATOR, "/"))).collect();
    let projects: Vec<(String, Vec<String>)> = match paths.first() {
        None => vec![Default::default()],
        Some(first) if folders == 0 => vec![(split(first).0.to_owned(), paths.clone())],
        Some(_) if folders == paths.len() => paths.into_iter().map(|folder| (folder, Vec::new())).collect(),
        Some(_) => return Err(usage("name either the files of one project, or the folders of several")),
    };
    if projects.len() > 1 && options.project_name.is_some() {
        return Err(usage(
            "--project-name is for one project; for several, set COMPOSE_PROJECT_NAME in each .env",
        ));
    }
    if ![0, projects.len()].contains(&options.project_directories.len()) {
        return Err(usage("give --project-directory once for each project, in their order"));
    }
    let here = std::env::current_dir().map_err(|error| Error::io("the current folder", &error))?;
    let request = |(position, (folder, paths)): (usize, (String, Vec<String>))| {
        let mut request = request(options, read, folder, paths);
        request.variables.shell.clone_from(&options.variables);
        if let Some(folder) = options.project_directories.get(position) {
            place(&mut request, folder);
        } else {
            request.folder_on_node = joined(&here.to_string_lossy(), &request.folder);
            request.variables.fixed.insert("PWD".to_owned(), request.folder_on_node.clone());
        }
        request
    };
    Ok(projects.into_iter().enumerate().map(request).collect())
}

fn request<'r>(options: &Options, read: Read<'r>, folder: String, paths: Vec<String>) -> Request<'r> {
    Request {
        read,
        folder,
        folder_on_node: String::new(),
        paths,
        is_complete: false,
        env_files: options.env_files.iter().map(|path| (&read_local as Read<'r>, path.clone())).collect(),
        name: options.project_name.clone(),
        profiles: options.profiles.clone(),
        running: None,
        variables: Variables::default(),
    }
}

/// Sets the folder of a project on its node. A folder in a home folder also tells that one.
fn place(request: &mut Request<'_>, folder: &str) {
    request.folder_on_node = joined("/", folder);
    let user = request.folder_on_node.strip_prefix("/home/").and_then(|rest| rest.split('/').next());
    let home = user.map_or_else(|| "/root".to_owned(), |user| format!("/home/{user}"));
    request
        .variables
        .fixed
        .extend([("HOME".to_owned(), home), ("PWD".to_owned(), request.folder_on_node.clone())]);
}

fn usage(message: &str) -> Error {
    Error::said(Exit::Usage, message)
}

fn add_node(
    nodes: &mut Vec<Node>,
    name: &str,
    address: Ipv4Net,
    survey: Option<Survey>,
) -> Result<usize, Error> {
    if let Some(at) = nodes.iter().position(|own| own.address.addr() == address.addr()) {
        if survey.is_some() || nodes[at].name != name {
            return Err(usage(&format!(
                "two nodes have the address {}; name each host once. In `import`, --node can give each its own address",
                address.addr()
            )));
        }
        return Ok(at);
    }
    let name = valid_name(name, |name| RESERVED.contains(&name) || nodes.iter().any(|own| own.name == name));
    nodes.push(Node { name, address, survey, ..Node::default() });
    Ok(nodes.len() - 1)
}

fn in_files(options: &Options, read: Read<'_>, files: &mut Files) -> Result<Found, Error> {
    let requests = local_requests(options, read)?;
    if options.nodes.len() > 1 && options.nodes.len() != requests.len() {
        return Err(usage("pass --node once for all projects, or once for each folder"));
    }
    let (mut nodes, mut projects) = (Vec::new(), Vec::new());
    for (at, request) in requests.into_iter().enumerate() {
        let (name, address) = options
            .nodes
            .get(at)
            .or(options.nodes.first())
            .map_or(("node", PLACEHOLDER.into()), |(name, address)| (name.as_str(), *address));
        projects.push((add_node(&mut nodes, name, address, None)?, compose::load(request, files)));
    }
    Ok((nodes, projects))
}

/// Asks the hosts, and makes a node of each. `name` gets the destination, and names a node that `--node` does not.
pub(super) fn surveyed(
    options: &Options,
    name: fn(&str, &Survey) -> String,
) -> Result<(Vec<Remote>, Vec<Node>), Error> {
    let (remotes, surveys): (Vec<_>, Vec<_>) = Remote::all(options)?.into_iter().unzip();
    let all_private = surveys
        .iter()
        .all(|own| own.addresses.for_peers(None, true).is_some_and(|own| !is_public(own.addr())));
    let public: Vec<_> = surveys.iter().flat_map(|own| own.addresses.public()).collect();
    let mut nodes = Vec::new();
    for (at, (remote, survey)) in remotes.iter().zip(surveys).enumerate() {
        let (stated, destination) = (options.nodes.get(at), &remote.host.destination);
        let address = survey.addresses.for_peers(stated.map(|(_, own)| *own), all_private);
        let address = address
            .ok_or_else(|| usage(&format!("{destination} has no IPv4 address, which a node needs")))?;
        let name = stated.map_or_else(|| name(destination, &survey), |(name, _)| name.to_string());
        // An address that several hosts share is that of their router.
        let mut own = survey.addresses.public();
        own.retain(|own| public.iter().filter(|other| *other == own).count() == 1);
        add_node(&mut nodes, &name, address, Some(survey))?;
        let default = own.first().copied().unwrap_or(address.addr().into());
        nodes[at].ssh = Some(destination.clone()).filter(|own| *own != default.to_string());
        nodes[at].public = own.into_iter().filter(|own| *own != address.addr()).collect();
    }
    Ok((remotes, nodes))
}

fn on_hosts(options: &Options, files: &mut Files) -> Result<Found, Error> {
    if !options.nodes.is_empty() && options.nodes.len() != options.hosts.len()
        || !options.paths.is_empty() && options.hosts.len() > 1
    {
        return Err(usage(
            "with --from, pass --node once for each host or not at all, and files only for one host",
        ));
    }
    let (remotes, nodes) = surveyed(options, |_, survey| survey.name.clone())?;
    let mut projects = Vec::new();
    for (at, (remote, survey)) in remotes.iter().zip(nodes.iter().flat_map(|own| &own.survey)).enumerate() {
        if survey.listeners.is_empty() {
            let name = &remote.host.name;
            files.doubt(
                None,
                format!(
                    "`ss` lists no port on {name}, so the firewall closes all but 22 and the published ones"
                ),
            );
        }
        if remotes.len() > 1 {
            files.prefix = format!("{}:", remote.host.name);
        }
        projects
            .extend(projects_on(options, remote, survey, files)?.into_iter().map(|project| (at, project)));
    }
    if projects.is_empty() {
        let failure = Error::said(Exit::Topology, "no running Compose project was found with its files");
        return Err(files.remarks().flat_map(|(_, lines)| lines).fold(failure, Error::and));
    }
    Ok((nodes, projects))
}

/// Reads the running projects of a host, from the files that Compose has recorded in their labels.
fn projects_on(
    options: &Options,
    remote: &Remote,
    survey: &Survey,
    files: &mut Files,
) -> Result<Vec<Project>, Error> {
    let host = &remote.host.name;
    let read = |path: &str, most| remote.read(path, most);
    let mut running = survey.projects();
    running.retain(|name, _| options.project_name.as_ref().is_none_or(|wanted| wanted == name));
    let mut local = if options.paths.is_empty() { Vec::new() } else { local_requests(options, &read_local)? };
    if local.len() > 1 || !local.is_empty() && running.len() > 1 {
        let names = running.keys().copied().join(", ");
        return Err(usage(&format!(
            "{host} runs {names}; name the files of one project, and that project with --project-name"
        )));
    }
    let mut projects = Vec::new();
    for (name, containers) in &running {
        let folder = containers[0].label("project.working_dir");
        let listed = |label: &str| -> Vec<String> {
            let longest = containers
                .iter()
                .map(|own| own.label(label))
                .max_by_key(|list| list.len())
                .unwrap_or_default();
            longest.split(',').filter(|path| !path.is_empty()).map(|path| joined(folder, path)).collect()
        };
        let mut request = if let Some(request) = local.pop() {
            request
        } else {
            let paths = listed("project.config_files");
            if paths.is_empty() || paths.iter().any(|path| read(path, 0).is_err()) {
                let advice = format!(
                    "import a copy with: rancher-gen import FILE --from {host} --project-name {name}"
                );
                files.leave_out(None, format!("the project {name}: its files are not on {host}; {advice}"));
                continue;
            }
            let mut request =
                Request { is_complete: true, ..request(options, &read, folder.to_owned(), paths) };
            if request.env_files.is_empty() {
                request.env_files.extend(
                    listed("project.environment_file").into_iter().map(|path| (&read as Read<'_>, path)),
                );
            }
            request
        };
        place(&mut request, folder);
        request.name = Some((*name).to_owned());
        request.running = Some(
            containers
                .iter()
                .filter(|own| own.is_running())
                .map(|own| own.label("service").to_owned())
                .collect(),
        );
        let variables = containers.iter().flat_map(|own| own.variables());
        request.variables.running =
            variables.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        projects.push(compose::load(request, files));
    }
    for container in survey.containers.iter().filter(|own| own.is_running()) {
        let project = projects.iter().find(|own| own.name == container.label("project"));
        note_stranger(container, project, host, files);
    }
    Ok(projects)
}

/// Lists a running container that no imported service stands for.
fn note_stranger(container: &Container, project: Option<&Project>, host: &str, files: &mut Files) {
    let fate = match project {
        Some(project) if !project.file["services"][container.label("service")].is_null() => return,
        Some(_) => "its service is in no file, and the take-over stops it",
        None => "it keeps running, and its ports stay open",
    };
    files.leave_out(None, format!("the container {} on {host}: {fate}", container.name()));
}

#[cfg(test)]
mod tests {
    use super::{Options, check};

    #[test]
    fn options_are_checked_without_the_command_line() {
        let list = |words: &str| words.split_whitespace().map(str::to_owned).collect();
        for (hosts, folders, profiles, is_valid) in [
            ("web", "", "", true),
            ("", "/srv/shop", "debug", true),
            ("-V", "", "", false),
            ("", "shop", "", false),
            ("web", "/srv/shop", "", false),
            ("web", "", "debug", false),
        ] {
            let options = Options {
                hosts: list(hosts),
                project_directories: list(folders),
                profiles: list(profiles),
                ..Options::default()
            };
            assert_eq!(check(&options).is_ok(), is_valid, "{hosts} {folders} {profiles}");
        }
    }
}
