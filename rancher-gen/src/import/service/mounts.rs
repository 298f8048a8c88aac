//! Volumes, folders, secret files and configs. Each mount keeps the data that it has on the node.

use indexmap::IndexMap;

use super::super::compose::{Value, joined, octal};
use super::{Converter, Service, real_name};

/// The most services that `volumes_from` leads through.
const LONGEST_CHAIN: usize = 2;

/// An entry of `volumes`, without its target.
struct Mount<'m> {
    source: String,
    options: String,
    written: &'m Value,
}

impl<'c> Converter<'c> {
    pub(super) fn mounts(&mut self, service: &mut Service<'_>) {
        let mut all: IndexMap<String, Mount<'_>> = IndexMap::new();
        let mut other_targets = Vec::new();
        for (owner, written, is_read_only) in self.written_mounts(service, service.key, 0) {
            let (target, options) = (written["target"].word(), written["options"].word());
            let source = match (written["type"].word(), written["source"].word()) {
                _ if options.contains("subpath=") => {
                    other_targets.push(target);
                    self.leave_out(
                        service,
                        written,
                        &format!("the mount at {target}"),
                        "a volume is mounted only as a whole",
                    );
                    continue;
                }
                ("tmpfs", _) => {
                    service
                        .new
                        .push("tmpfs", written.with(format!("{target}:{options}").trim_end_matches(':')));
                    continue;
                }
                ("bind", path) => self.on_node(path),
                ("volume", "") => self.name_for_anonymous(service, owner, target),
                ("volume", key) => self.volume(key, written),
                (kind, _) => {
                    self.leave_out(
                        service,
                        written,
                        &format!("the mount at {target}"),
                        &format!("a topology has no `{kind}` mounts"),
                    );
                    continue;
                }
            };
            let options = if is_read_only { "ro" } else { options }.to_owned();
            all.insert(target.to_owned(), Mount { source, options, written });
        }

        for section in ["secrets", "configs"] {
            for written in service.old[section].items() {
                match self.file(service, section, written) {
                    Some(source) => drop(all.insert(
                        written["target"].word().to_owned(),
                        Mount { source, options: "ro".to_owned(), written },
                    )),
                    None => other_targets.push(written["target"].word()),
                }
            }
        }
        self.correct(service, &mut all, &other_targets);
        let tmpfs = service.new["tmpfs"].items().iter().filter_map(|entry| entry.word().split(':').next());
        let targets: Vec<String> =
            all.keys().map(String::as_str).chain(other_targets).chain(tmpfs).map(str::to_owned).collect();
        for (target, Mount { source, options, written }) in all {
            if self.ships(service, written, &options, &targets) {
                continue;
            }
            service
                .new
                .push("volumes", written.with(format!("{source}:{target}:{options}").trim_end_matches(':')));
        }
    }

    /// Returns the mounts of a service after those of its `volumes_from`: each with its service, and with `true` for `ro`.
    fn written_mounts(
        &mut self,
        service: &Service<'_>,
        key: &str,
        depth: usize,
    ) -> Vec<(&'c str, &'c Value, bool)> {
        let Some((key, _)) = self.site.names.get_key_value(key) else { return Vec::new() };
        let (own, mut all) = (&self.site.project.file["services"][*key], Vec::new());
        for from in own["volumes_from"].items() {
            let (other, mode) = from.word().split_once(':').unwrap_or((from.word(), ""));
            if !self.files.expand(from.size(), from.place) {
                break;
            } else if self.site.names.contains_key(other) && depth < LONGEST_CHAIN {
                let inherited = self.written_mounts(service, other, depth + 1).into_iter();
                all.extend(
                    inherited
                        .map(|(owner, mount, is_read_only)| (owner, mount, is_read_only || mode == "ro")),
                );
            } else {
                self.leave_out(service, from, "`volumes_from`", "write the volumes of that container");
            }
        }
        if depth > 0 && !self.files.expand(own["volumes"].size(), own.place) {
            return Vec::new();
        }
        all.extend(own["volumes"].items().iter().map(|mount| (*key, mount, false)));
        all
    }

    /// Uses the sources that the container really has, and names the anonymous volumes of its image.
    fn correct<'m>(
        &mut self,
        service: &Service<'m>,
        all: &mut IndexMap<String, Mount<'m>>,
        other_targets: &[&str],
    ) {
        let mut running: Vec<_> = service.container.into_iter().flat_map(super::Container::mounts).collect();
        running.sort_unstable();
        for (kind, target, source, is_writable) in running {
            let is_anonymous =
                kind == "volume" && source.len() == 64 && source.bytes().all(|sign| sign.is_ascii_hexdigit());
            let (target, options) = (joined("/", target), if is_writable { "" } else { "ro" }.to_owned());
            let source = if kind == "bind" { joined("/", source) } else { source.to_owned() };
            let written = match all.get(&target) {
                Some(own)
                    if own.source == source || is_anonymous && own.written["source"].word().is_empty() =>
                {
                    continue;
                }
                None if other_targets.contains(&target.as_str()) => continue,
                own => own.map(|own| own.written),
            };
            let source =
                if is_anonymous { self.name_for_anonymous(service, service.key, &target) } else { source };
            if written.is_some() || !is_anonymous {
                let text = format!(
                    "the container of `{}` has another mount at {target} than the file, which is kept",
                    service.key
                );
                self.files.doubt(written.unwrap_or(service.old).place, text);
            }
            let options = all.get(&target).map_or(options, |own| own.options.clone());
            all.insert(target, Mount { source, options, written: written.unwrap_or(service.old) });
        }
    }

    fn on_node(&mut self, path: &str) -> String {
        let project = self.site.project;
        let Some(rest) = path.strip_prefix('~') else { return joined(&project.folder_on_node, path) };
        let variables = &project.variables;
        let home = variables
            .fixed
            .get("HOME")
            .or_else(|| variables.shell.get("HOME"))
            .map_or("/root", String::as_str);
        if self.site.survey.is_none() {
            self.files.doubt(None, format!("`~` is taken as {home} on the node"));
        }
        joined(home, rest.trim_start_matches('/'))
    }

    fn name_for_anonymous(&mut self, service: &Service<'_>, owner: &str, target: &str) -> String {
        let folder = target.replace(|sign: char| !sign.is_ascii_alphanumeric(), "-");
        let wanted = format!("{}_{owner}_{}", self.site.project.name, folder.trim_matches('-'));
        let mut running = service.container.into_iter().flat_map(super::Container::mounts);
        let id = running.find(|(_, own, ..)| joined("/", own) == target).map(|(_, _, id, _)| id.to_owned());
        let name =
            self.anonymous.entry(id.unwrap_or_else(|| format!("{owner}:{target}"))).or_insert_with(|| {
                let uses = self.anonymous_uses.entry(wanted.clone()).or_default();
                *uses += 1;
                if *uses == 1 { wanted } else { format!("{wanted}.{uses}") }
            });
        let name = name.clone();
        self.comment(
            service,
            "volumes",
            &format!("The take-over copies the anonymous volume at {target} into {name}."),
        );
        name
    }

    fn volume(&mut self, key: &str, written: &Value) -> String {
        let declared = &self.site.project.file["volumes"][key];
        if declared.place.is_none() {
            self.files.error(
                written.place,
                format!(
                    "the volume `{key}` is not declared. Add it to `volumes`, or write `./{key}` for a folder"
                ),
            );
        }
        let name = real_name(&self.site.project.name, key, declared);
        if !declared["driver_opts"].is_null() || !matches!(declared["driver"].word(), "" | "local") {
            let text = format!(
                "the driver settings of the volume {name}: it works where it exists, but a new node gets an empty local one"
            );
            self.files.leave_out(declared.place, text);
        }
        name
    }

    /// Converts an entry of `secrets` or `configs`. Returns the path on the node if it stays a mount.
    fn file(&mut self, service: &mut Service<'_>, section: &str, written: &Value) -> Option<String> {
        let (project, key, target) = (self.site.project, written["source"].word(), written["target"].word());
        let declared = &project.file[section][key];
        if let Some(path) = declared["file"].text() {
            return Some(self.on_node(path));
        }
        let variable = declared["environment"].word();
        let of_variable = project
            .variables
            .shell
            .get(variable)
            .map(String::as_str)
            .or_else(|| Some(project.variables.written.get(variable)?.word()));
        let Some(text) = declared["content"].text().or(of_variable) else {
            self.leave_out(
                service,
                written,
                &format!("`{key}` in the `{section}`"),
                "it has no file and no value",
            );
            return None;
        };
        let (list, mut new) = if section == "secrets" && !text.is_empty() {
            let name =
                self.draft.secrets.name(text, if variable.is_empty() { key } else { variable }, service.name);
            ("secrets", written.with_fields(&[("source", &name), ("target", target)]))
        } else {
            let text = self.draft.secrets.replaced(&[text.to_owned()], key, service.name).concat();
            ("files", written.with_fields(&[("path", target), ("text", &text)]))
        };
        if let Some(mode) = written["mode"].text() {
            new.set("mode", written.with(octal(mode)));
        }
        if !written["uid"].is_null() || !written["gid"].is_null() {
            let [user, group] = ["uid", "gid"].map(|key| written[key].text().unwrap_or("0"));
            new.set("owner", written.with(format!("{user}:{group}")));
        }
        service.new.push(list, new);
        None
    }
}
