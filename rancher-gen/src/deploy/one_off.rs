//! The definition of a one-off container: an installed one, without all that leads clients to it or keeps it running.
//!
//! It comes from the node's compose file and never from the topology, which can be of another version.
//! The node chooses the image, the environment and the mounts, and writes them into an override file.

use std::fmt::Write as _;

use rancher_topology::foreign::{self, Kind, NodeId, Tree};
use rancher_topology::scalar::Mount;

use crate::quote;

/// The keys by which a client could find the container.
const KEYS_FOR_CLIENTS: [&str; 6] =
    ["container_name", "hostname", "mac_address", "ports", "expose", "labels"];

/// The keys that start, watch or attach the service's own program.
const KEYS_OF_PROGRAM: [&str; 7] =
    ["command", "depends_on", "restart", "healthcheck", "logging", "stdin_open", "tty"];

/// The files that `install.sh --one-off` needs.
#[derive(Debug, Default)]
pub(super) struct OneOffDefinition {
    /// It has the service `one-off`.
    pub(super) compose_file: String,
    /// The values for the override file. `templates/node/tables/one-off.sh` describes the lines.
    pub(super) table: String,
}

impl OneOffDefinition {
    /// Returns the reason if the installed file cannot be read. `name` is that of a container or a job.
    pub(super) fn of(installed_file: &str, name: &str) -> Result<Self, String> {
        let file = ComposeFile(foreign::parse(installed_file).map_err(|_| "it is not valid YAML")?);
        let mut definition = Self::default();
        let mut services = Vec::new();
        let mut has_health_checks = true;
        for (key, value) in file.entries(file.0.root) {
            match key {
                "services" => services = file.entries(value),
                // The container is a project of its own.
                "name" => {}
                _ => {
                    let _ = writeln!(definition.compose_file, "{}: {}", word(key)?, file.in_one_line(value)?);
                }
            }
            if key == "version" {
                has_health_checks = !matches!(file.text(value), "2" | "2.0");
                definition.add_row("version", &file.in_one_line(value)?);
            }
        }
        // The file of a job has one service, whose key need not be the job's name.
        let service = match services[..] {
            [(_, only)] => only,
            _ => services.iter().find(|(key, _)| *key == name).ok_or("it lacks that service")?.1,
        };

        definition.compose_file.push_str("services:\n  one-off:\n");
        definition.add_key("logging", "{driver: none}");
        if has_health_checks {
            definition.add_key("healthcheck", "{disable: true}");
        }
        for (key, value) in file.entries(service) {
            if !KEYS_FOR_CLIENTS.contains(&key) && !KEYS_OF_PROGRAM.contains(&key) {
                definition.add_setting(&file, key, value)?;
            }
        }
        Ok(definition)
    }

    fn add_setting(&mut self, file: &ComposeFile, key: &str, value: NodeId) -> Result<(), String> {
        match (key, &file.0.nodes[value].kind) {
            ("image", _) => self.add_row("image", file.text(value)),
            ("environment", _) => self.add_row("environment", &file.in_one_line(value)?),
            ("volumes", Kind::Sequence(entries)) => self.add_volumes(file, entries)?,
            // The values of the mapping have the aliases and the fixed addresses.
            ("networks", Kind::Mapping(networks)) => {
                let names: Vec<NodeId> = networks.iter().map(|(name, _)| *name).collect();
                self.add_key(key, &file.list(&names)?);
            }
            ("network_mode" | "pid" | "ipc", _)
                if let Some(owner) = file.text(value).strip_prefix("service:") =>
            {
                self.add_key(key, &quoted(&format!("container:{owner}"))?);
            }
            _ => self.add_key(&word(key)?, &file.in_one_line(value)?),
        }
        Ok(())
    }

    fn add_volumes(&mut self, file: &ComposeFile, entries: &[NodeId]) -> Result<(), String> {
        let mut others = Vec::new();
        for entry in entries {
            let Some(mount) = Mount::of(file.text(*entry)) else {
                others.push(*entry);
                continue;
            };
            // Compose reads `$$` as one dollar sign.
            let source = mount.source.replace("$$", "$");
            self.add_row("mount", &format!("{source}\t{}", file.in_one_line(*entry)?));
            if !mount.is_read_only {
                self.add_row("writable", &source);
            }
        }
        self.add_key("volumes", &file.list(&others)?);
        Ok(())
    }

    fn add_key(&mut self, key: &str, value: &str) {
        let _ = writeln!(self.compose_file, "    {key}: {value}");
    }

    fn add_row(&mut self, kind: &str, value: &str) {
        let _ = writeln!(self.table, "{kind}\t{value}");
    }
}

struct ComposeFile(Tree);

impl ComposeFile {
    /// Returns nothing for a collection.
    fn text(&self, node: NodeId) -> &str {
        self.0.scalar(node).unwrap_or_default()
    }

    fn entries(&self, node: NodeId) -> Vec<(&str, NodeId)> {
        match &self.0.nodes[node].kind {
            Kind::Mapping(entries) => entries.iter().map(|(key, value)| (self.text(*key), *value)).collect(),
            Kind::Scalar { .. } | Kind::Sequence(_) => Vec::new(),
        }
    }

    /// Writes a value in the flow style of YAML, with its aliases expanded.
    fn in_one_line(&self, node: NodeId) -> Result<String, String> {
        match &self.0.nodes[node].kind {
            kind @ Kind::Scalar { .. } if kind.is_null() => Ok("null".to_owned()),
            Kind::Scalar { text, plain: true } => word(text),
            Kind::Scalar { text, plain: false } => quoted(text),
            Kind::Sequence(items) => self.list(items),
            Kind::Mapping(entries) => {
                let mut written = Vec::new();
                for (key, value) in entries {
                    written.push(format!("{}: {}", self.in_one_line(*key)?, self.in_one_line(*value)?));
                }
                Ok(format!("{{{}}}", written.join(", ")))
            }
        }
    }

    fn list(&self, items: &[NodeId]) -> Result<String, String> {
        let written = items.iter().map(|item| self.in_one_line(*item)).collect::<Result<Vec<_>, _>>()?;
        Ok(format!("[{}]", written.join(", ")))
    }
}

/// Leaves a number, a boolean and the merge key `<<` without quotes, so that they keep their meaning.
fn word(text: &str) -> Result<String, String> {
    let is_simple = text.chars().all(|sign| sign.is_ascii_alphanumeric() || "_.+-<".contains(sign));
    if is_simple { Ok(text.to_owned()) } else { quoted(text) }
}

fn quoted(text: &str) -> Result<String, String> {
    quote::yaml(text).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::OneOffDefinition;

    const INSTALLED: &str = r#"
name: "rancher-gen-person"
services:
  db: {image: "db:1", ulimits: &limits {nofile: 1024}}
  web:
    container_name: "web"
    image: "web:1"
    command: ["serve"]
    networks:
      shop: {aliases: ["www"], ipv4_address: "10.0.0.5"}
    pid: "service:db"
    ports: ["80:80"]
    labels: {route: "/"}
    environment:
      KEY: # a secret
      PRICE: "5 $$\n"
    volumes: ["/srv/$$web:/data", "/etc/site:/site:z,ro", "/cache"]
    ulimits: *limits
    privileged: true
    user: "1000"
    restart: "always"
networks:
  shop:
    external: true
"#;

    #[test]
    fn it_has_nothing_that_leads_clients_to_it_or_keeps_it_running() {
        let definition = OneOffDefinition::of(INSTALLED, "web").unwrap();
        let compose_file = r#"networks: {shop: {external: true}}
services:
  one-off:
    logging: {driver: none}
    healthcheck: {disable: true}
    networks: [shop]
    pid: "container:db"
    volumes: ["/cache"]
    ulimits: {nofile: 1024}
    privileged: true
    user: "1000"
"#;
        assert_eq!(definition.compose_file, compose_file);
        let table = r#"image|web:1
environment|{KEY: null, PRICE: "5 $$\n"}
mount|/srv/$web|"/srv/$$web:/data"
writable|/srv/$web
mount|/etc/site|"/etc/site:/site:z,ro"
"#;
        assert_eq!(definition.table.replace('\t', "|"), table);
    }

    #[test]
    fn format_2_0_has_no_health_check() {
        let installed = "version: \"2.0\"\nservices: {migrate_1: {image: 'app:1'}}";
        let definition = OneOffDefinition::of(installed, "migrate").unwrap();
        assert_eq!(
            definition.compose_file,
            "version: \"2.0\"\nservices:\n  one-off:\n    logging: {driver: none}\n"
        );
        assert_eq!(definition.table, "version\t\"2.0\"\nimage\tapp:1\n");
    }

    #[test]
    fn a_file_without_the_service_is_refused() {
        assert_eq!(OneOffDefinition::of(INSTALLED, "mail").unwrap_err(), "it lacks that service");
        assert_eq!(OneOffDefinition::of("{", "web").unwrap_err(), "it is not valid YAML");
    }
}
