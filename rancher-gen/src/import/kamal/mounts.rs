//! `volumes`, `directories` and `files`. Data keeps its place on the server.

use std::path::Path;

use super::remarks::leave_out_rest;
use super::{Converter, Service, set_written};
use crate::import::compose::{Value, joined};

/// The ways to name the folder of the login, in which Kamal runs Docker.
const HOME: [&str; 6] = ["~", "$PWD", "${PWD}", "$(pwd)", "$HOME", "${HOME}"];

impl Converter<'_> {
    pub(super) fn volumes(&mut self, service: &mut Service, volumes: &Value) {
        for volume in volumes.items() {
            let (source, target) = volume.word().split_once(':').unwrap_or_default();
            let (first, rest) = source.split_once('/').unwrap_or((source, ""));
            let path = match first {
                "." | ".." => self.in_home(service, source, volume),
                _ if HOME.contains(&first) => self.in_home(service, &format!("./{rest}"), volume),
                _ => {
                    self.mount(service, volume.clone());
                    continue;
                }
            };
            self.mount(service, volume.with(format!("{path}:{target}")));
        }
    }

    /// With a literal variable in its path, a service would start without its data.
    fn mount(&mut self, service: &mut Service, volume: Value) {
        if volume.word().contains(['$', '`']) {
            self.files.error(volume.place, "the server's shell expands this path. Write the absolute path");
        }
        service.new.push("volumes", volume);
    }

    /// A relative directory is in a folder with the name of the accessory's `container`.
    pub(super) fn directories(&mut self, service: &mut Service, directories: &Value, container: &str) {
        // `volume-owner` applies to all folders of a service.
        let has_one_owner = service.new["volumes"].is_null()
            && directories.items().windows(2).all(|pair| pair[0]["owner"].word() == pair[1]["owner"].word());
        for entry in directories.items() {
            let mut directory = unfolded(entry);
            let mut path = directory.take("local").word().to_owned();
            if !path.starts_with('/') {
                path = self.in_home(service, &format!("{container}/{path}"), entry);
            }
            let (target, options) = (directory.take("remote"), directory.take("options"));
            let text = format!("{path}:{}:{}", target.word(), options.word());
            self.mount(service, entry.with(text.trim_end_matches(':')));
            if has_one_owner {
                set_written(&mut service.new, "volume-owner", directory.take("owner"));
            }
            leave_out_rest("directories", &directory, self.files);
        }
    }

    pub(super) fn project_files(&mut self, service: &mut Service, files: &Value) {
        for entry in files.items() {
            let mut old = unfolded(entry);
            let mut local = old.take("local").word().to_owned();
            if let Some(generated) = local.strip_suffix(".erb") {
                let text = format!(
                    "`deploy` runs no ERB, so write {generated} from {local}. A secret in it is `${{{{ secret NAME }}}}`"
                );
                self.files.doubt(entry.place, text);
                local = generated.to_owned();
            }
            let mut file = entry.with_fields(&[
                ("path", old.take("remote").word()),
                ("source", &self.deployment.source_path(&local)),
            ]);
            if !Path::new(&joined(&self.deployment.folder, &local)).is_dir() {
                // Kamal's default lets an image run the file as a script.
                file.set("mode", entry.with(format!("{:0>4}", old.take_text_or("mode", "755"))));
            }
            set_written(&mut file, "owner", old.take("owner"));
            if old["options"].word() == "ro" {
                old.take("options");
            }
            leave_out_rest("files", &old, self.files);
            service.new.push("files", file);
        }
    }

    /// With a wrong home folder, a database would start empty.
    fn in_home(&mut self, service: &Service, relative: &str, entry: &Value) -> String {
        let home = self.servers.home(&service.servers, &self.deployment.login);
        let path = joined(&home, relative);
        if home != "/root" {
            let text = format!(
                "the data has to be in {path}. For another home folder, import again with --project-directory"
            );
            self.files.doubt(entry.place, text);
        }
        path
    }
}

/// Returns `LOCAL:REMOTE:OPTIONS` as Kamal's mapping.
fn unfolded(entry: &Value) -> Value {
    let Some(text) = entry.text() else { return entry.clone() };
    let fields: Vec<(&str, &str)> =
        ["local", "remote", "options"].into_iter().zip(text.splitn(3, ':')).collect();
    entry.with_fields(&fields)
}
