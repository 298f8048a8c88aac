//! Converts `build`.

use itertools::Itertools as _;
use rancher_topology::foreign;
use rancher_topology::topology::Build;

use super::{Converter, Service};
use crate::import::compose::{Map, Value, joined};

impl Converter<'_> {
    /// Returns whether the service has got a `build`.
    pub(super) fn build(&mut self, service: &mut Service<'_>) -> bool {
        let old = &service.old["build"];
        if old.is_null() {
            return false;
        }
        let Some(folder) = self.site.source_folder.as_ref().filter(|_| old["dockerfile_inline"].is_null())
        else {
            let reason = "its Dockerfile is not a file on this machine. Write `build: FOLDER` for your copy of the source";
            self.leave_out(service, old, "`build`", reason);
            self.comment(service, "image", "built on the old host; a new node needs `build` to get it");
            return false;
        };
        let context = old["context"].word();
        let context = if Build::is_url(context) { context.to_owned() } else { joined(folder, context) };
        let mut new = old.with_fields(&[("context", if context.is_empty() { "." } else { &context })]);
        for (key, value) in old.entries().filter(|(key, value)| !value.is_null() && !key.starts_with("x-")) {
            match key {
                "context" | "args" => {}
                "dockerfile" | "target" => new.set(key, value.clone()),
                "secrets" => {
                    for entry in value.items() {
                        if let Some(secret) = self.build_secret(service, entry) {
                            new.push(key, secret);
                        }
                    }
                }
                "cache_from" | "cache_to" => {
                    for cache in value.items() {
                        if cache.word().split(',').any(|setting| self.draft.secrets.is_in("", setting)) {
                            let what = format!("an entry of `build.{key}`");
                            self.leave_out(service, cache, &what, "it seems to have a secret");
                        } else {
                            new.push(&key.replace('_', "-"), cache.clone());
                        }
                    }
                }
                _ => self.leave_out(service, value, &format!("`build.{key}`"), "a topology has no such key"),
            }
        }
        let mut args = Map::new();
        let variables = &self.site.project.variables;
        for (name, value) in old["args"].entries() {
            let what = format!("the build argument {name}");
            // The shell overrides `.env`. Its values are not copied, because tokens are usually passed that way.
            let from_file = variables.written.get(name).filter(|_| !variables.shell.contains_key(name));
            match value.text().or(from_file.map(Value::word)) {
                None => self.leave_out(
                    service,
                    value,
                    &what,
                    "its value comes from the shell. Write it into `args`",
                ),
                Some(text) if self.draft.secrets.is_in_build_argument(name, text) => {
                    self.leave_out(
                        service,
                        value,
                        &what,
                        "it seems to have a secret. List it under `secrets` of `build`, and mount it in the Dockerfile",
                    );
                }
                Some(text) => drop(args.insert(name.to_owned(), value.with(text))),
            }
        }
        if self.draft.secrets.is_in("context", &context) {
            self.leave_out(service, old, "`build`", "its context seems to have a secret");
            return false;
        }
        if !service.old["image"].is_null() && !matches!(service.old["pull_policy"].word(), "build" | "never")
        {
            let text = format!(
                "Compose can pull the `image` of `{}`, and `deploy` always builds it. To run the published image, remove `build`",
                service.key
            );
            self.files.doubt(old.place, text);
        }
        new.set("args", old["args"].with(args));
        service.new.set("build", new);
        true
    }

    /// Converts an entry of `build.secrets`. The Dockerfile keeps its id, whatever name the secret gets.
    fn build_secret(&mut self, service: &Service<'_>, entry: &Value) -> Option<Value> {
        let project = self.site.project;
        let key = entry.text().or(entry["source"].text())?;
        let declared = &project.file["secrets"][key];
        let variable = declared["environment"].word();
        let wanted = if variable.is_empty() { key } else { variable };
        let from_shell = project.variables.shell.get(variable).map(String::as_str);
        let value = from_shell.or_else(|| Some(project.variables.written.get(variable)?.word()));
        let name = if let Some(value) = value.filter(|value| !value.is_empty()) {
            self.draft.secrets.name(value, wanted, service.name)
        } else {
            let name = foreign::secret_name(wanted);
            let origin = declared["file"]
                .text()
                .map_or_else(|| "its value".to_owned(), |path| format!("the contents of {path}"));
            self.files.doubt(
                entry.place,
                format!(
                    "the build of `{}` needs the secret {name}: add {origin} to the file for --secrets",
                    service.key
                ),
            );
            name
        };
        let id = entry["target"].text().unwrap_or(key);
        Some(entry.with_fields(&[("source", &name), ("target", id)]))
    }
}

/// Returns the path from one folder to another. Both start in the current folder.
pub(in crate::import) fn between(from: &str, to: &str) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let [from, to] = [from, to].map(|path| joined(&here.to_string_lossy(), path));
    let [from, to] = [&from, &to].map(|path| path.split('/').filter(|part| !part.is_empty()));
    let common = from.clone().zip(to.clone()).take_while(|(one, other)| one == other).count();
    from.skip(common).map(|_| "..").chain(to.skip(common)).join("/")
}
