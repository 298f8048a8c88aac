//! The transcript of a command: its plan, the script that each node gets, and its report.
//!
//! With `TRANSCRIPTS=FOLDER`, each test appends the transcripts of all its commands to a file there. Two such folders show
//! what a change of the code does to some hundred deployments.

use std::fmt::Write as _;
use std::io::Write as _;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::Mutex;

use serde_json::Value;

use super::{Options, Outcome, Report, Request, Version, run_session};
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::{NodeRequest, Remarks};
use crate::remote::{Connection, Host, IN_ORDER, Installer, Nodes, Output, Script, locked};

/// The texts that differ between two runs, each between a start and an end.
const VARYING: [(&str, &str); 8] = [
    ("/run/rancher-gen-deployment.", "/ ;'"),
    ("\"cluster\":\"", "\""),
    ("\"who\":\"", "\""),
    ("\"time\":\"", "\""),
    ("\"seconds\":", ",}"),
    ("--copy ", " "),
    ("< backup-terms ", "\n"),
    (" at 20", " \n"),
];

/// A connection that notes each script, and runs none.
#[derive(Default)]
struct ScriptLog(Mutex<String>);

impl Connection for ScriptLog {
    fn run(&self, host: &Host, script: &Script<'_>) -> Result<Output, String> {
        let mut log = locked(&self.0);
        // The lines before the last one define the function that unpacks the files.
        let (command, has_files) = match script.text.rsplit_once('\n') {
            Some((_, command)) => (command, true),
            None => (script.text.as_str(), false),
        };
        let connection = if script.reconnects { " (new connection)" } else { "" };
        let _ = writeln!(log, "{}{connection}$ {command}", host.name);
        if !has_files {
            for line in String::from_utf8_lossy(script.input).lines() {
                let _ = writeln!(log, "  < {line}");
            }
        }
        Ok(Output::default())
    }

    fn pipe(&self, from: (&Host, &str), to: (&Host, &str), _: &str) -> Result<[Output; 2], String> {
        let _ = writeln!(locked(&self.0), "{}$ {} |\n{}$ {}", from.0.name, from.1, to.0.name, to.1);
        Ok(Default::default())
    }

    fn attach(&self, _: &Host, _: &str, _: Stdio, _: bool) -> Result<Child, String> {
        Err("a deployment needs no streams".to_owned())
    }
}

/// Nodes whose requests also go to the real installer, for their scripts.
struct Recorded<'a> {
    nodes: &'a dyn Nodes,
    installer: Installer<'a>,
}

impl Nodes for Recorded<'_> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        // Other threads only poll, at times that vary.
        if IN_ORDER.get() {
            let _ = self.installer.send(host, request, &|_| {});
        }
        self.nodes.send(host, request, on_line)
    }

    fn send_both(
        &self,
        host: &Host,
        first: &dyn NodeRequest,
        second: &dyn NodeRequest,
        on_line: &dyn Fn(&str),
    ) -> Result<Value, Problem> {
        let _ = self.installer.send_both(host, first, second, &|_| {});
        self.nodes.send_both(host, first, second, on_line)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        let _ = self.installer.copy(from, to, folder);
        self.nodes.copy(from, to, folder)
    }
}

/// Runs a command, and also returns the scripts of its nodes.
pub(super) fn run_with_scripts(
    nodes: &dyn Nodes,
    version: &Version,
    options: &Options,
) -> (Outcome, Report, String) {
    run_request_with_scripts(nodes, version, &Request::deployment(options), options)
}

pub(super) fn run_request_with_scripts(
    nodes: &dyn Nodes,
    version: &Version,
    request: &Request,
    options: &Options,
) -> (Outcome, Report, String) {
    let log = ScriptLog::default();
    let installer = Installer::new(
        &log,
        Some("HOLDER".to_owned()),
        request.installer_options(options, &version.topology),
    );
    IN_ORDER.set(true);
    let (outcome, report) = run_session(&Recorded { nodes, installer }, version, request, options);
    IN_ORDER.set(false);
    let scripts = without_varying_texts(&locked(&log.0));
    (outcome, report, scripts)
}

pub(super) fn run_and_append(
    folder: &Path,
    nodes: &dyn Nodes,
    version: &Version,
    request: &Request,
    options: &Options,
) -> (Outcome, Report) {
    let (outcome, report, scripts) = run_request_with_scripts(nodes, version, request, options);
    let json = serde_json::to_string(&report).unwrap().replace("},{", "},\n{");
    let text = without_varying_texts(&format!("=== plan\n{}=== report\n{json}\n", outcome.schedule.plan));
    let path = folder.join(std::thread::current().name().unwrap().replace("::", "."));
    let mut file = std::fs::OpenOptions::new().create(true).append(true).open(path).unwrap();
    write!(file, "{text}=== scripts\n{scripts}\n").unwrap();
    (outcome, report)
}

pub(super) fn without_varying_texts(text: &str) -> String {
    let mut text = text.to_owned();
    for (start, ends) in VARYING {
        let mut parts = text.split(start);
        let mut replaced = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let end = part.find(|character| ends.contains(character)).unwrap_or(part.len());
            replaced.extend([start, "*", &part[end..]]);
        }
        text = replaced;
    }
    text
}
