//! The real nodes: turns each request into a script that calls `install.sh`, and reads its result.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::sync::Mutex;
use std::time::Duration;

use serde_json::Value;

use super::protocol::failure::{Problem, read_result};
use super::protocol::lock::RenewLock;
use super::protocol::maintenance::RebootSoon;
use super::protocol::reports::{CheckHealth, ProbeReport, TakeLock};
use super::protocol::{Done, Form, Input, Invocation, NodeRequest, Nodes, Remarks, decode, encode};
use super::{Bundle, Connection, Host, Output, Script, locked, quoted, random_id};
use crate::tree::digest;

/// The seconds after which a node that only has to report counts as stuck, for example because Docker hangs.
const REPORT_TIME: u32 = 240;

/// It defines the function `unpack`, which reads a bundle from the standard input.
const UNPACK: &str = include_str!("unpack.sh");

/// `templates/node/state/folder.sh` keeps it.
const KEPT_INSTALLER: &str = "/var/lib/rancher-gen/folder/install.sh";

const LACKS_INSTALLER: &str = "the node needs the installer";

pub(crate) struct Installer<'c> {
    connection: &'c dyn Connection,
    /// The folder of this run on each node. It is in memory, because it holds secrets.
    folder: String,
    /// The name under which this run holds the locks. `None` if it changes nothing.
    holder: Option<String>,
    /// The nodes mix it into the digests of secrets, so that these can be compared only within this run.
    salt: String,
    /// The options of `install.sh` that each request gets.
    options: Vec<String>,
    /// The nodes that reboot. The wait for one of them would delay the renewal of the other locks.
    rebooting: Mutex<BTreeSet<Ipv4Addr>>,
}

impl Nodes for Installer<'_> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        if request.is::<RebootSoon>() {
            locked(&self.rebooting).insert(host.address);
        } else if request.is::<TakeLock>() {
            locked(&self.rebooting).remove(&host.address);
        } else if request.is::<RenewLock>() && locked(&self.rebooting).contains(&host.address) {
            return Ok(encode(&Done {}));
        }

        let invocation = request.invocation();
        let output = self.run(host, &invocation, on_line)?;
        if matches!(invocation.form, Form::Probe) {
            return Ok(encode(&differences_of_probe(&output)));
        }
        result_of(request, &output)
    }

    /// The call has the form and the input of `first`.
    fn send_both(
        &self,
        host: &Host,
        first: &dyn NodeRequest,
        second: &dyn NodeRequest,
        on_line: &dyn Fn(&str),
    ) -> Result<Value, Problem> {
        let mut invocation = first.invocation();
        invocation.options.push("--then".to_owned());
        invocation.options.extend(second.invocation().options);
        result_of(first, &self.run(host, &invocation, on_line)?)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        let send = self.command(from, self.holder.as_deref(), &["--send", folder]);
        let receive = self.command(to, self.holder.as_deref(), &["--receive", folder, "--result"]);
        decode(read_result(&self.pipe((from, &send), (to, &receive), folder)?)?)
    }

    fn renewal(&self) -> Duration {
        Duration::from_secs(self.connection.lease() / 4)
    }
}

impl<'c> Installer<'c> {
    pub(crate) fn new(
        connection: &'c dyn Connection,
        holder: Option<String>,
        mut options: Vec<String>,
    ) -> Self {
        options.extend(["--lease".to_owned(), connection.lease().to_string()]);
        let folder = format!("/run/rancher-gen-deployment.{}", &random_id()[..16]);
        Self { connection, folder, holder, salt: random_id(), options, rebooting: Mutex::default() }
    }

    fn run(
        &self,
        host: &Host,
        invocation: &Invocation<'_>,
        on_line: &dyn Fn(&str),
    ) -> Result<Output, Problem> {
        if let Some(output) = self.run_with_kept_installer(host, invocation, on_line)? {
            return Ok(output);
        }
        let text = self.script(host, invocation, "");
        let input = match (&invocation.input, invocation.form) {
            (Input::File(path), _) => {
                let file = std::fs::File::open(path)
                    .map_err(|error| Problem::failed(format!("{}: {error}", path.display())))?;
                return self.connection.feed(host, &text, file).map_err(Problem::Unreachable);
            }
            (Input::Build { holder, image, build }, _) => {
                let save = self.command(holder, self.holder.as_deref(), &["--save", build]);
                return self.pipe((holder, &save), (host, &text), image);
            }
            (Input::Text(lines), _) => lines.clone().into_bytes(),
            (Input::Nothing, Form::Opening(bundle) | Form::Visit { bundle, .. }) => {
                self.pack(host, bundle)?
            }
            (Input::Nothing, _) => Vec::new(),
        };
        self.run_script(
            host,
            invocation,
            &Script { text, input: &input, reconnects: invocation.reconnects, on_line },
        )
    }

    fn run_script(
        &self,
        host: &Host,
        invocation: &Invocation<'_>,
        script: &Script<'_>,
    ) -> Result<Output, Problem> {
        let output = if invocation.is_prompt {
            self.connection.run_promptly(host, script)
        } else {
            self.connection.run(host, script)
        };
        output.map_err(Problem::Unreachable)
    }

    /// `install.sh` is most of an upload, and a node usually has the same one. Returns `None` if it has to be sent.
    fn run_with_kept_installer(
        &self,
        host: &Host,
        invocation: &Invocation<'_>,
        on_line: &dyn Fn(&str),
    ) -> Result<Option<Output>, Problem> {
        let (Input::Nothing, Form::Opening(bundle) | Form::Visit { bundle, .. }) =
            (&invocation.input, invocation.form)
        else {
            return Ok(None);
        };
        // With Systems Manager, a second attempt would take longer than any upload.
        if self.connection.systems_manager().is_some() {
            return Ok(None);
        }
        let mut rest = bundle.clone();
        let Some(installer) = rest.remove(host, "install.sh") else { return Ok(None) };
        let folder = &self.folder;
        let path = format!("{folder}/nodes/{}/install.sh", quoted(&host.name));
        let completion = format!(
            "{{ install {KEPT_INSTALLER} {path} && [ \"$(sha256sum <{path})\" = '{}  -' ]; }} 2>/dev/null || \
             {{ rm -rf {folder}; echo {LACKS_INSTALLER}; exit 1; }}; ",
            digest(installer.as_bytes())
        );
        let text = self.script(host, invocation, &completion);
        let script =
            Script { text, input: &self.pack(host, &rest)?, reconnects: invocation.reconnects, on_line };
        let output = self.run_script(host, invocation, &script)?;
        if !output.succeeded && output.stdout.lines().last() == Some(LACKS_INSTALLER) {
            return Ok(None);
        }
        Ok(Some(output))
    }

    fn pack(&self, host: &Host, bundle: &Bundle) -> Result<Vec<u8>, Problem> {
        bundle
            .archive(host, &self.salt)
            .map_err(|error| Problem::failed(format!("its files cannot be packed: {error}")))
    }

    /// Returns the output of the receiver, unless the sender has failed.
    fn pipe(&self, from: (&Host, &str), to: (&Host, &str), data: &str) -> Result<Output, Problem> {
        let [sent, received] = self.connection.pipe(from, to, data).map_err(Problem::Unreachable)?;
        if !sent.succeeded {
            return Err(Problem::failed(format!("{}{}", received.stderr, sent.stderr).trim_end()));
        }
        Ok(received)
    }

    /// `completion` has the commands that add files to an upload.
    fn script(&self, host: &Host, invocation: &Invocation<'_>, completion: &str) -> String {
        let folder = &self.folder;
        let holder = match invocation.form {
            Form::Visit { .. } => None,
            Form::Closing { other_holder: Some(other_holder) } => Some(other_holder),
            _ => self.holder.as_deref(),
        };
        let mut options = vec!["--progress"];
        options.extend(invocation.options.iter().map(String::as_str));
        if matches!(invocation.form, Form::Reboot) {
            // The agent of Systems Manager has to upload the answer and to report the end first.
            options.push(if self.connection.systems_manager().is_some() { "reboot=15" } else { "reboot=2" });
        }
        options.push("--result");
        let command = self.command(host, holder, &options);
        let preparation = self.connection.preparation(host, invocation.prerequisite, folder);
        let cleanup = format!("trap 'rm -rf {folder}' EXIT; ");

        match invocation.form {
            Form::Locked | Form::Reboot => {
                // A reboot removes the folder, and the lock with it.
                let lost =
                    "this deployment has lost its files and its lock here. The node has probably restarted";
                format!("[ -d {folder} ] || {{ echo {lost} >&2; exit 1; }}; {preparation}{command}")
            }
            Form::Report => with_time_limit(&command),
            Form::Opening(_) | Form::Visit { .. } => {
                let is_unlimited = matches!(invocation.form, Form::Visit { has_time_limit: false, .. });
                let command = if is_unlimited { command } else { with_time_limit(&command) };
                // The release of a lock removes the files, so a run without a lock has to do that itself.
                let cleanup = if holder.is_none() { &cleanup } else { "" };
                format!(
                    "{UNPACK}{cleanup}umask 022; mkdir -p -m 700 {folder} && unpack {folder} || exit; {completion}{preparation}{command}"
                )
            }
            Form::Closing { .. } => cleanup + &command,
            Form::BootCheck => {
                format!(r#"if [ -d {folder} ]; then {command}; else echo 'result {{"changed":true}}'; fi"#)
            }
            Form::Probe => format!("bash {folder}/nodes/{}/probe.sh", quoted(&host.name)),
        }
    }

    fn command(&self, host: &Host, holder: Option<&str>, options: &[&str]) -> String {
        let folder = &self.folder;
        let mut command =
            format!("bash {folder}/nodes/{}/install.sh --secrets {folder}/secrets.env", quoted(&host.name));
        if let Some(holder) = holder {
            let _ = write!(command, " --holder {}", quoted(holder));
        }
        for option in self.options.iter().map(String::as_str).chain(options.iter().copied()) {
            let _ = write!(command, " {}", quoted(option));
        }
        command
    }
}

fn result_of(request: &dyn NodeRequest, output: &Output) -> Result<Value, Problem> {
    match read_result(output) {
        // The exit code only repeats that a service is not healthy.
        Err(Problem::Failed(failure)) if request.is::<CheckHealth>() && failure.message.is_empty() => {
            Ok(failure.result)
        }
        result => result,
    }
}

fn with_time_limit(command: &str) -> String {
    let stuck = format!(
        "echo it did not report within {REPORT_TIME} s. Check whether Docker and systemd answer there"
    );
    format!("timeout {REPORT_TIME} {command}; code=$?; [ $code != 124 ] || {stuck} >&2; exit $code")
}

/// `probe.sh` has no `result` line. It prints the differences, and fails if there are any.
fn differences_of_probe(output: &Output) -> ProbeReport {
    if output.succeeded {
        return ProbeReport::default();
    }
    ProbeReport { differences: output.stdout.lines().map(str::to_owned).collect() }
}
