//! Converts the mounts of the project's configuration to `files`, so that `deploy` brings it to the nodes.
//!
//! In any doubt, a mount keeps its path on the node. It can have data or secrets, which do not belong into a topology.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use rancher_topology::{Topology, foreign};
use walkdir::WalkDir;

use super::{Converter, Service};
use crate::import::compose::{Value, joined};

/// The images of databases only read this folder, so projects often omit `:ro`.
const INITIAL_SCRIPTS: &str = "/docker-entrypoint-initdb.d";

impl Converter<'_> {
    /// Returns true if a mount has become an entry of `files`. `targets` has the paths of all the container's mounts.
    pub(super) fn ships(
        &mut self,
        service: &mut Service<'_>,
        mount: &Value,
        options: &str,
        targets: &[String],
    ) -> bool {
        let (source, target) = (mount["source"].word(), mount["target"].word());
        // A running project has its files on the node already, and they can differ from any copy here.
        let Some(project_folder) = &self.site.source_folder else { return false };
        if mount["type"].word() != "bind" || source.starts_with(['/', '~']) {
            return false;
        }
        let source = &format!("./{source}");
        let path = Path::new(&self.site.project.folder).join(source);
        let is_read_only = only_reads(options, target);
        let obstacle = if !is_read_only {
            Some("it is not read-only".to_owned())
        } else if self.has_writer(source) {
            Some("another mount can write to it".to_owned())
        } else if targets.iter().any(|neighbour| neighbour != target && overlap(neighbour, target)) {
            Some("it overlaps another mount of the container".to_owned())
        } else if path.exists() && !is_inside(&path, &Path::new(&self.site.project.folder).join(".")) {
            Some("it is not a part of the project's folder".to_owned())
        } else {
            self.obstacle_in(&path, [source, target])
        };
        if let Some(obstacle) = obstacle {
            let mut text =
                format!("{source} stays a path on the node, because {obstacle}. Copy it to any new node");
            // Only a new import checks the contents for secrets, so this does not advise `files`.
            if !is_read_only && path.exists() {
                text.push_str(". If no container writes to it, add `:ro` and import again");
            }
            self.files.doubt(mount.place, text);
            return false;
        }
        let mut file = mount.with_fields(&[("path", target), ("source", &joined(project_folder, source))]);
        if options.split(',').any(|option| option.eq_ignore_ascii_case("z")) {
            let text = format!(
                "the project's files under `files` of `{}` get no label for SELinux, which matters if Docker enforces it",
                service.key
            );
            self.files.doubt(service.old["volumes"].place, text);
        }
        if is_program(&path) {
            file.set("mode", mount.with("0755"));
        }
        service.new.push("files", file);
        true
    }

    fn has_writer(&self, source: &str) -> bool {
        let project = self.site.project;
        let on_node = |path: &str| joined(&project.folder_on_node, path);
        let mut mounts =
            project.file["services"].entries().flat_map(|(_, service)| service["volumes"].items());
        mounts.any(|mount| {
            mount["type"].word() == "bind"
                && !only_reads(mount["options"].word(), mount["target"].word())
                && overlap(&on_node(mount["source"].word()), &on_node(source))
        })
    }

    /// Returns the reason why the contents of a file or a folder cannot be shipped as they are.
    ///
    /// `names` has its paths in the project and in the container. Either can show a login, as `.docker/config.json` does.
    fn obstacle_in(&self, path: &Path, names: [&str; 2]) -> Option<String> {
        if path.is_dir() {
            if let Err(error) = crate::tree::pack(path) {
                return Some(format!("it cannot be sent ({error})"));
            }
        } else if !path.is_file() {
            return Some("it is missing here".to_owned());
        } else if !is_plain_text(path) {
            return Some("it is large or binary, or contains `${{`".to_owned());
        }
        let mut has_files = false;
        for entry in WalkDir::new(path)
            .sort_by_file_name()
            .into_iter()
            .flatten()
            .filter(|entry| entry.path().is_file())
        {
            let name = entry.file_name().to_string_lossy();
            let text = std::fs::read_to_string(entry.path()).unwrap_or_default();
            let inner = entry.path().strip_prefix(path).unwrap_or(entry.path()).to_string_lossy();
            if foreign::file_has_secret(&names.map(|outer| joined(outer, &inner)), &text)
                || self.draft.secrets.is_within(&Value::new(text))
            {
                return Some(format!("{name} seems to have a secret"));
            }
            has_files |= !name.starts_with(".git");
        }
        if has_files { None } else { Some("it is empty here".to_owned()) }
    }
}

fn only_reads(options: &str, target: &str) -> bool {
    options.split(',').any(|option| option == "ro") || Path::new(target).starts_with(INITIAL_SCRIPTS)
}

fn is_inside(path: &Path, folder: &Path) -> bool {
    let (Ok(path), Ok(folder)) = (path.canonicalize(), folder.canonicalize()) else { return false };
    path != folder && path.starts_with(folder)
}

fn overlap(first: &str, second: &str) -> bool {
    Path::new(first).starts_with(second) || Path::new(second).starts_with(first)
}

/// True if a single file would arrive unchanged.
fn is_plain_text(path: &Path) -> bool {
    path.metadata().is_ok_and(|metadata| metadata.len() <= Topology::MOST_OF_A_FILE as u64)
        && std::fs::read_to_string(path).is_ok_and(|text| !text.contains('\0') && !text.contains("${{"))
}

fn is_program(path: &Path) -> bool {
    path.metadata().is_ok_and(|metadata| metadata.is_file() && metadata.permissions().mode() & 0o100 != 0)
}
