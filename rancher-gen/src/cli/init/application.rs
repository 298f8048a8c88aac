//! Writes a topology for the application of a Dockerfile.

use std::collections::BTreeSet;
use std::path::Path;

use crate::exit::Exit;
use crate::quote;
use minijinja::syntax::SyntaxConfig;

use super::dockerfile::Stage;
use crate::cli::{Failure, input};
use crate::template::built_in_file;

const TEMPLATE: &str = "init/application.yaml";

/// Leaves room for the names that are derived from it.
const LONGEST_NAME: usize = 24;

/// A volume there holds no data that a release has to keep.
const TEMPORARY_FOLDERS: [&str; 4] = ["/tmp", "/run", "/var/tmp", "/var/run"];

#[derive(Debug, Default, clap::Args)]
#[group(skip)]
pub(super) struct Options {
    /// The port on which that application listens [default: its EXPOSE]
    #[arg(long, requires = "dockerfile", value_parser = clap::value_parser!(u16).range(1..))]
    port: Option<u16>,
    /// Add a database, and give the application its URL
    #[arg(long, requires = "dockerfile", value_name = "PRODUCT", value_parser = ["postgresql", "mysql"])]
    database: Option<String>,
    /// Add a worker that runs this command in the same image
    #[arg(long, requires = "dockerfile", value_name = "COMMAND", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    worker: Option<String>,
}

pub(super) fn topology(folder: &Path, options: &Options) -> Result<String, Failure> {
    let path = folder.join("Dockerfile");
    let stage = Stage::last_of(&input::source(&path)?.text);
    let Some(port) = options.port.or_else(|| stage.web_port()) else {
        return Err(Failure::said(
            Exit::Usage,
            format!("{} has no `EXPOSE` with a TCP port in its last stage", path.display()),
        )
        .and("name the port on which the application listens, for example: --port 8000"));
    };
    let folder = Path::new(".").join(folder).canonicalize().unwrap_or_default();
    let name = name_of(&folder.file_name().unwrap_or_default().to_string_lossy());
    text_of(&name, port, &stage, options).map_err(|error| Failure::said(Exit::Usage, error.to_string()))
}

fn text_of(
    name: &str,
    port: u16,
    stage: &Stage,
    options: &Options,
) -> Result<String, Box<dyn std::error::Error>> {
    let mut paths: BTreeSet<&str> = stage.volumes.iter().map(|path| path.trim_end_matches('/')).collect();
    paths.retain(|path| !TEMPORARY_FOLDERS.iter().any(|folder| Path::new(path).starts_with(folder)));
    let has_data = !paths.is_empty() || options.database.is_some();
    let (mut volumes, mut unclear_volumes) = (Vec::new(), Vec::new());
    for path in paths {
        if !path.starts_with('/') || path.contains(['$', ':']) {
            unclear_volumes.push(quote::yaml(path)?);
        } else if volumes.is_empty() {
            volumes.push(quote::yaml(&format!("data:{path}"))?);
        } else {
            volumes.push(quote::yaml(&format!("data-{}:{path}", volumes.len() + 1))?);
        }
    }
    let other_ports: BTreeSet<u16> = stage.tcp_ports.iter().copied().filter(|other| *other != port).collect();
    let mut environment = minijinja::Environment::new();
    environment.set_syntax(SyntaxConfig::builder().trim_blocks(true).build()?);
    let view = minijinja::context! {
        name, port, other_ports, volumes, unclear_volumes,
        has_data,
        database => options.database.as_deref(),
        worker => options.worker.as_deref().map(command_of).transpose()?,
    };
    Ok(environment.render_str(built_in_file(TEMPLATE), view)?)
}

/// A `command` has no shell, unless it starts one.
fn command_of(line: &str) -> Result<String, quote::Unquotable> {
    let needs_shell = line.contains(['$', '&', '|', ';', '<', '>', '`']);
    let quoted = quote::yaml(line)?;
    Ok(if needs_shell { format!("[sh, -c, {quoted}]") } else { quoted })
}

/// Returns a name that is also a label in DNS, and that YAML reads as text.
fn name_of(folder: &str) -> String {
    let lower = folder.to_ascii_lowercase();
    let words: Vec<&str> =
        lower.split(|sign: char| !sign.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let name = words.join("-");
    let is_usable = name.len() <= LONGEST_NAME
        && name.starts_with(|sign: char| sign.is_ascii_lowercase())
        && !matches!(name.as_str(), "true" | "false" | "null");
    if is_usable { name } else { "site".to_owned() }
}

#[cfg(test)]
mod tests {
    use super::{Options, Stage, name_of, text_of};

    #[test]
    fn each_folder_gives_a_valid_file() {
        for folder in ["My Shop_2", "2048", "日本", "null", "web", "app", "no", &"a".repeat(200)] {
            let text = text_of(&name_of(folder), 80, &Stage::default(), &Options::default()).unwrap();
            assert_eq!(rancher_topology::validate(&text).findings, [], "{folder}");
        }
    }

    #[test]
    fn data_stays_on_one_server() {
        for (dockerfile, database, worker, nodes, expected) in [
            ("EXPOSE 22 80", None, Some("work --queues 'a: #b'"), 2, "also exposes 22"),
            ("VOLUME /b /a/ /a", None, None, 1, r#"["data:/a", "data-2:/b"]"#),
            ("VOLUME /tmp", None, Some("prepare && work $QUEUE"), 2, "[sh, -c, "),
            ("VOLUME $HOME/x", None, None, 1, "$HOME/x"),
            ("", Some("mysql"), None, 1, "mysql://app:"),
            ("VOLUME /a", Some("postgresql"), Some("work"), 1, "postgres://app:"),
        ] {
            let options = Options {
                port: None,
                database: database.map(str::to_owned),
                worker: worker.map(str::to_owned),
            };
            let text = text_of("shop", 80, &Stage::last_of(dockerfile), &options).unwrap();
            let report = rancher_topology::validate(&text);
            assert!(
                report.findings.iter().all(|finding| finding.severity == rancher_topology::Severity::Note),
                "{text}{:?}",
                report.findings
            );
            assert_eq!(report.topology.unwrap().nodes.len(), nodes, "{text}");
            assert!(text.contains(expected), "{text}");
        }
    }
}
