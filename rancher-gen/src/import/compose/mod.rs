//! Reads a Compose project as Compose does. The result has one form for each key, and no variables.
//!
//! Source: Compose Specification; Docker's manual, "Predefined environment variables".

mod files;
mod forms;
mod value;
mod variables;
mod yaml;

use std::collections::{BTreeSet, HashMap};

pub(super) use self::files::{Files, MOST_INPUT, Read, joined, split};
pub(super) use self::forms::{octal, words};
pub(super) use self::value::{Kind, Map, Place, Value};
pub(super) use self::variables::Variables;
pub(super) use self::yaml::Parsed;

/// The files that Compose looks for, in its order.
const NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];

/// The most steps of `extends` or `include`. A longer chain is a circle.
const LONGEST_CHAIN: usize = 32;

/// The place and the settings of a project.
pub(super) struct Request<'r> {
    pub(super) read: Read<'r>,
    /// The folder in which the project is read.
    pub(super) folder: String,
    /// The folder of the project on its node.
    pub(super) folder_on_node: String,
    /// The compose files. Without any, Compose's defaults apply.
    pub(super) paths: Vec<String>,
    /// True if `paths` has all files, so that no override file is added.
    pub(super) is_complete: bool,
    /// The files that replace `.env`, each with its reader.
    pub(super) env_files: Vec<(Read<'r>, String)>,
    pub(super) name: Option<String>,
    pub(super) profiles: Vec<String>,
    /// The services that have running containers, if they are known. They replace the profiles.
    pub(super) running: Option<BTreeSet<String>>,
    pub(super) variables: Variables,
}

pub(super) struct Project {
    pub(super) name: String,
    /// True if only the folder gave the name.
    pub(super) is_name_guessed: bool,
    /// The folder in which it was read.
    pub(super) folder: String,
    pub(super) folder_on_node: String,
    /// The merged files, with only the services that run.
    pub(super) file: Value,
    pub(super) variables: Variables,
}

struct Loader<'l> {
    read: Read<'l>,
    folder: &'l str,
    files: &'l mut Files,
    variables: Variables,
    /// The files that `extends` and `env_file` name, by path.
    bases: HashMap<String, Value>,
    env_files: HashMap<(String, bool), Map>,
}

pub(super) fn load(mut request: Request<'_>, files: &mut Files) -> Project {
    let mut loader = Loader {
        read: request.read,
        folder: &request.folder,
        files,
        variables: std::mem::take(&mut request.variables),
        bases: HashMap::new(),
        env_files: HashMap::new(),
    };
    if request.env_files.is_empty() {
        loader.add_variables(request.read, &joined(&request.folder, ".env"), None, false);
    }
    for (read, path) in &request.env_files {
        loader.add_variables(*read, path, None, true);
    }
    let paths = loader.paths(&request);
    let parsed: Vec<Parsed> = paths.iter().filter_map(|path| loader.parse(path, None)).collect();

    let written = parsed.iter().rev().find_map(Parsed::name);
    let stated = request.name.clone().or_else(|| loader.variables.get("COMPOSE_PROJECT_NAME", None));
    let stated = stated.filter(|name| !name.is_empty());
    let stated = stated.or_else(|| Some(loader.variables.expand(written?, None, loader.files)));
    let name = project_name(stated.as_deref().unwrap_or(split(&request.folder_on_node).1));
    if name.is_empty() {
        loader.files.error(None, "the project has no name. Pass --project-name");
    }
    loader.variables.fixed.insert("COMPOSE_PROJECT_NAME".to_owned(), name.clone());

    let mut file = loader.merged(&parsed, "", 0);
    if file["services"].entries().next().is_none() && !parsed.is_empty() {
        let text =
            "the file has no `services`. In a file of Compose's format 1, indent the services below that key";
        loader.files.error(file.place, text);
    }
    loader.select(&mut file, &request);
    for (name, service) in file.get_mut("services").and_then(Value::map_mut).into_iter().flatten() {
        loader.finish(name, service);
    }
    let Loader { mut variables, files, .. } = loader;
    for (name, (place, origin)) in std::mem::take(&mut variables.unwritten) {
        files.doubt(place, format!("the variable {name} {origin}"));
    }
    Project {
        name,
        is_name_guessed: stated.is_none(),
        folder: request.folder.clone(),
        folder_on_node: request.folder_on_node,
        file,
        variables,
    }
}

fn project_name(text: &str) -> String {
    let kept =
        text.to_lowercase().replace(|sign: char| !sign.is_ascii_alphanumeric() && !"_-".contains(sign), "");
    kept.trim_start_matches(['_', '-']).to_owned()
}

impl Loader<'_> {
    /// Reads a file with variables for interpolation.
    fn add_variables(&mut self, read: Read<'_>, path: &str, wanted_at: Option<Place>, is_required: bool) {
        let Some(file) = self.files.open(read, path, wanted_at, is_required) else { return };
        let mut all = Map::new();
        self.variables.read(&file, false, &mut all, self.files);
        self.variables.written.extend(all);
    }

    /// Returns the compose files. A single file with a default name gets the files that `docker compose up` adds.
    fn paths(&mut self, request: &Request<'_>) -> Vec<String> {
        let named = match &request.paths[..] {
            [] => None,
            [only] if !request.is_complete && NAMES.contains(&split(only).1) => Some(only),
            _ => return request.paths.clone(),
        };
        let separator = self.variables.get("COMPOSE_PATH_SEPARATOR", None).unwrap_or_else(|| ":".to_owned());
        if let Some(list) = self.variables.get("COMPOSE_FILE", None).filter(|list| !list.is_empty()) {
            let listed: Vec<String> = list.split(&separator).map(|path| joined(self.folder, path)).collect();
            return if named.is_none_or(|own| listed.contains(own)) { listed } else { request.paths.clone() };
        }
        let first = |names: [String; 4]| {
            names.into_iter().map(|name| joined(self.folder, &name)).find(|path| (self.read)(path, 0).is_ok())
        };
        let Some(main) = named.cloned().or_else(|| first(NAMES.map(str::to_owned))) else {
            let text = format!(
                "{} has no compose.yaml or docker-compose.yml. Name the compose file",
                request.folder_on_node
            );
            self.files.error(None, text);
            return Vec::new();
        };
        [main].into_iter().chain(first(NAMES.map(|name| name.replace(".y", ".override.y")))).collect()
    }

    fn parse(&mut self, path: &str, wanted_at: Option<Place>) -> Option<Parsed> {
        Parsed::of(self.files.open(self.read, path, wanted_at, true)?, self.files)
    }

    /// `folder` leads from the project's folder to the one that the paths in these files start in.
    fn merged(&mut self, parsed: &[Parsed], folder: &str, depth: usize) -> Value {
        let mut all = Value::default();
        for one in parsed {
            let mut file = one.value(&mut self.variables, self.files);
            forms::unfold(&mut file, folder, self.files);
            let extending = file["services"].entries().filter(|(_, service)| !service["extends"].is_null());
            let extended: Vec<(String, Value)> = extending
                .map(|(name, own)| (name.to_owned(), self.extended(own.clone(), &file, folder, 0)))
                .collect();
            if let Some(services) = file.get_mut("services").and_then(Value::map_mut) {
                services.extend(extended);
            }
            for entry in file.take("include").items() {
                let included = self.included(entry, folder, depth);
                forms::merge(&mut all, included, "");
            }
            forms::merge(&mut all, file, "");
        }
        all
    }

    fn extended(&mut self, mut service: Value, file: &Value, folder: &str, depth: usize) -> Value {
        let extends = service.take("extends");
        if extends.is_null() {
            return service;
        }
        let name = extends.text().unwrap_or(extends["service"].word());
        let path = extends["file"].text().map(|path| joined(folder, path));
        let folder = path.as_deref().map_or(folder, |path| split(path).0);
        if let Some(path) = path.as_ref().filter(|path| !self.bases.contains_key(*path)) {
            let parsed = self.parse(&joined(self.folder, path), extends.place);
            let mut base = parsed.map_or_default(|own| own.value(&mut self.variables, self.files));
            forms::unfold(&mut base, folder, self.files);
            self.bases.insert(path.clone(), base);
        }
        let other = path.as_ref().and_then(|path| self.bases.remove_entry(path));
        let file = other.as_ref().map_or(file, |(_, other)| other);
        let base = &file["services"][name];
        let mut base = if base.is_null() || depth > LONGEST_CHAIN {
            let problem = if base.is_null() {
                "does not exist. Correct the name"
            } else {
                "extends itself. Remove one `extends`"
            };
            self.files.error(extends.place, format!("the service `{name}` {problem}"));
            Value::default()
        } else if self.files.expand(base.size(), extends.place) {
            self.extended(base.clone(), file, folder, depth + 1)
        } else {
            Value::default()
        };
        self.bases.extend(other);
        base.place = service.place;
        forms::merge(&mut base, service, "");
        base
    }

    /// Reads an entry of `include`. Its variables are only defaults for those of the including project.
    fn included(&mut self, entry: &Value, folder: &str, depth: usize) -> Value {
        let listed = if entry.text().is_some() { entry } else { &entry["path"] };
        let paths: Vec<String> = listed.items().iter().map(|path| joined(folder, path.word())).collect();
        // An included file costs as much as a large one, so that a circle of small files ends soon.
        let (Some(first), true) =
            (paths.first(), depth <= LONGEST_CHAIN && self.files.expand(1 << 15, entry.place))
        else {
            self.files.error(
                entry.place,
                "`include` names no file, or leads back to its own file. Correct the path",
            );
            return Value::default();
        };
        let own = entry["project_directory"]
            .text()
            .map_or_else(|| split(first).0.to_owned(), |path| joined(folder, path));
        let outer = std::mem::take(&mut self.variables.written);
        let env_files = entry["env_file"].items();
        if env_files.is_empty() {
            self.add_variables(self.read, &joined(self.folder, &joined(&own, ".env")), None, false);
        }
        for path in env_files {
            self.add_variables(
                self.read,
                &joined(self.folder, &joined(folder, path.word())),
                path.place,
                true,
            );
        }
        self.variables.written.extend(outer.clone());
        let parsed: Vec<Parsed> =
            paths.iter().filter_map(|path| self.parse(&joined(self.folder, path), entry.place)).collect();
        let mut file = self.merged(&parsed, &own, depth + 1);
        for (_, service) in file.get_mut("services").and_then(Value::map_mut).into_iter().flatten() {
            self.pass_through(service);
        }
        self.variables.written = outer;
        file
    }

    /// Removes the services that do not run.
    fn select(&mut self, file: &mut Value, request: &Request<'_>) {
        let listed = self
            .variables
            .get("COMPOSE_PROFILES", None)
            .filter(|_| request.profiles.is_empty())
            .unwrap_or_default();
        let active: Vec<&str> =
            request.profiles.iter().map(String::as_str).chain(listed.split(',').map(str::trim)).collect();
        let all = file["services"].entries().flat_map(|(_, service)| service["depends_on"].entries());
        let jobs: BTreeSet<String> =
            all.filter(|(_, wait)| is_for_job(wait)).map(|(name, _)| name.to_owned()).collect();
        let Some(services) = file.get_mut("services").and_then(Value::map_mut) else { return };
        services.retain(|name, service| {
            let profiles = service["profiles"].items();
            let is_active = |profile: &Value| active.contains(&profile.word()) || active.contains(&"*");
            let reason = match (&request.running, profiles.first()) {
                (Some(running), _) if running.contains(name) => return true,
                // The container of a job can be removed after its run.
                (Some(_), _) if !jobs.contains(name) => {
                    "it has no running container. If it runs once for each version, add it with `job: true`"
                        .to_owned()
                }
                (_, Some(first)) if !profiles.iter().any(is_active) => {
                    format!("its profile is not active. To import it, pass --profile {}", first.word())
                }
                _ if [&service["scale"], &service["deploy"]["replicas"]]
                    .iter()
                    .any(|own| own.word() == "0") =>
                {
                    "it has 0 replicas".to_owned()
                }
                _ => return true,
            };
            self.files.leave_out(service.place, format!("the service `{name}`: {reason}"));
            false
        });
    }

    /// Gives the variables without a value that of the shell or of `.env`.
    fn pass_through(&mut self, service: &mut Value) {
        for (name, value) in service.get_mut("environment").and_then(Value::map_mut).into_iter().flatten() {
            if let Some(text) = value.is_null().then(|| self.variables.get(name, value.place)).flatten() {
                value.kind =
                    if self.files.expand(text.len(), value.place) { Kind::Text(text) } else { Kind::Null };
            }
        }
    }

    /// Copies the files of a service into its `environment` and `labels`.
    fn finish(&mut self, name: &str, service: &mut Value) {
        if service["image"].is_null() && service["build"].is_null() {
            self.files.error(
                service.place,
                format!("`{name}` has no image. Add `image`, or name all files of the project"),
            );
        }
        self.pass_through(service);
        for (list, key) in [("env_file", "environment"), ("label_file", "labels")] {
            let mut all = Map::new();
            for entry in service.take(list).items() {
                let (path, is_raw) =
                    (joined(self.folder, entry["path"].word()), entry["format"].word() == "raw");
                let own = self.env_files.entry((path, is_raw)).or_insert_with_key(|(path, _)| {
                    let mut own = all.clone();
                    if let Some(file) =
                        self.files.open(self.read, path, entry.place, !entry["required"].is_false())
                    {
                        self.variables.read(&file, is_raw, &mut own, self.files);
                    }
                    own.retain(|name, value| {
                        all.get(name).is_none_or(|earlier: &Value| earlier.place != value.place)
                    });
                    own
                });
                if self
                    .files
                    .expand(own.iter().map(|(name, value)| name.len() + value.size()).sum(), entry.place)
                {
                    all.extend(own.clone());
                }
            }
            if !all.is_empty() {
                all.extend(service.take(key).map_mut().map_or_default(std::mem::take));
                service.set(key, service.with(all));
            }
        }
    }
}

/// Returns whether an entry of `depends_on` waits for the end of the other service.
pub(super) fn is_for_job(wait: &Value) -> bool {
    wait["condition"].word() == "service_completed_successfully"
}
