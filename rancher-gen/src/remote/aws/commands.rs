//! Commands of Systems Manager, and the objects in the bucket that carry their input and output.
//!
//! Systems Manager stores the parameters and the output of a command, and cuts the output. So it gets only the script, and
//! everything else travels in an object with a random name. Nodes cannot list the bucket.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::Deserialize;
use serde_json::json;

use super::cli::{Cli, random};
use crate::remote::{Notify, locked, quoted};

/// The time between two questions whether the node of a running command is still connected.
const PING: Duration = Duration::from_secs(30);

/// The time in which a node has to begin a command. AWS itself waits as long as the command may run.
const DELIVERY: Duration = Duration::from_secs(120);

/// The failures in a row after which the state of a command counts as unknown. AWS does not know one in its first moments.
const MOST_FAILURES: u32 = 8;

pub(super) struct Commands {
    pub(super) cli: Arc<dyn Cli>,
    region: String,
    /// The URL of the bucket.
    pub(super) bucket: String,
    removals: Mutex<Vec<JoinHandle<()>>>,
    notify: Arc<Notify>,
}

/// The output and the exit code of a script.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Answer {
    pub code: i32,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Invocation {
    status: String,
    status_details: Option<String>,
    standard_output_content: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct KnownInstances {
    instance_information_list: Vec<InstanceInformation>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct InstanceInformation {
    instance_id: String,
    ping_status: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct SentCommand {
    command: CommandInformation,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CommandInformation {
    command_id: String,
}

impl Commands {
    pub(super) fn new(cli: Arc<dyn Cli>, region: &str, bucket: &str, notify: Arc<Notify>) -> Self {
        Self {
            cli,
            region: region.to_owned(),
            bucket: format!("s3://{bucket}"),
            removals: Mutex::default(),
            notify,
        }
    }

    /// Runs a script as root. Only the script's own text reaches Systems Manager.
    pub(super) fn run(&self, instance: &str, script: &str, input: &[u8]) -> Result<Answer, String> {
        self.with_object(|url| {
            if !input.is_empty() {
                self.cli.call(&["s3", "cp", "--only-show-errors", "-", url], input)?;
            }
            self.command(instance, &wrapped(&self.region, script, url, !input.is_empty()))?;
            Answer::read(self.cli.call(&["s3", "cp", "--only-show-errors", url, "-"], &[])?)
                .ok_or_else(|| "its answer is incomplete".to_owned())
        })
    }

    /// Lends the URL of a new object, and removes the object afterwards. The caller does not wait for that.
    pub(super) fn with_object<R>(&self, work: impl FnOnce(&str) -> R) -> R {
        let url = format!("{}/moves/call-{}-{:016x}{:016x}", self.bucket, today(), random(), random());
        let result = work(&url);
        let (cli, notify) = (Arc::clone(&self.cli), Arc::clone(&self.notify));
        let removal = std::thread::spawn(move || {
            if let Err(error) = cli.call(&["s3", "rm", "--only-show-errors", &url], &[]) {
                notify(&format!("warning: {url} stays in the bucket: {error}\n"));
            }
        });
        let mut removals = locked(&self.removals);
        removals.retain(|earlier| !earlier.is_finished());
        removals.push(removal);
        result
    }

    /// Removes the objects that interrupted commands left. Objects from today and yesterday can be in use.
    pub(super) fn remove_old_objects(&self) -> Result<(), String> {
        let folder = format!("{}/moves/", self.bucket);
        let recent = [today(), today().saturating_sub(1)].map(|day| format!("call-{day}-*"));
        let mut words = vec!["s3", "rm", "--only-show-errors", "--recursive", &folder];
        words.extend([
            "--exclude",
            "*",
            "--include",
            "call-*",
            "--exclude",
            &recent[0],
            "--exclude",
            &recent[1],
        ]);
        self.cli.call(&words, &[]).map(drop)
    }

    /// Returns whether each of these instances is connected. An instance that Systems Manager does not know is left out.
    pub(super) fn connected(&self, instances: &[&str]) -> Result<BTreeMap<String, bool>, String> {
        let mut all = BTreeMap::new();
        for some in instances.chunks(50) {
            let only = json!([{"Key": "InstanceIds", "Values": some}]).to_string();
            let answer: KnownInstances =
                self.cli.ask(&["ssm", "describe-instance-information", "--filters", &only])?;
            for instance in answer.instance_information_list {
                all.insert(instance.instance_id, instance.ping_status == "Online");
            }
        }
        Ok(all)
    }

    fn command(&self, instance: &str, script: &str) -> Result<(), String> {
        let parameters =
            json!({"commands": script.lines().collect::<Vec<_>>(), "executionTimeout": ["172800"]})
                .to_string();
        let mut words = vec!["ssm", "send-command", "--instance-ids", instance, "--parameters", &parameters];
        words.extend([
            "--document-name",
            "AWS-RunShellScript",
            "--comment",
            "rancher-gen",
            "--timeout-seconds",
            "120",
        ]);
        let sent: SentCommand = self.cli.ask(&words).map_err(|error| {
            if error.contains("InvalidInstanceId") {
                format!("{instance} is not connected to Systems Manager. It has to run, and needs HTTPS to the internet")
            } else {
                error
            }
        })?;
        let id = &sent.command.command_id;
        let (mut waited, mut next_ping, mut failures) = (Duration::ZERO, PING, 0);
        loop {
            let pause = (Duration::from_millis(500) + waited / 4).min(Duration::from_secs(5));
            self.cli.pause(pause);
            waited += pause;
            let words = ["ssm", "get-command-invocation", "--command-id", id, "--instance-id", instance];
            let invocation: Invocation = match self.cli.ask(&words) {
                Err(error) if failures == MOST_FAILURES => return Err(error),
                Err(_) => {
                    failures += 1;
                    continue;
                }
                Ok(invocation) => invocation,
            };
            failures = 0;
            let mut is_lost = match invocation.status.as_str() {
                "Success" => return Ok(()),
                "Pending" | "Delayed" => waited > DELIVERY,
                "InProgress" | "Cancelling" => false,
                status => {
                    let (details, output) = (invocation.status_details, invocation.standard_output_content);
                    let status = details.as_deref().unwrap_or(status);
                    return Err(format!("Systems Manager reports {status}. {}", output.unwrap_or_default())
                        .trim_end()
                        .to_owned());
                }
            };
            if waited > next_ping {
                next_ping = waited + PING;
                // The command runs on, whatever happens to this question.
                is_lost |= self.connected(&[instance]).is_ok_and(|known| known.get(instance) != Some(&true));
            }
            if is_lost {
                // Otherwise the node would run it when it returns.
                let _ = self.cli.call(&["ssm", "cancel-command", "--command-id", id], &[]);
                return Err(format!("Systems Manager has lost the connection to {instance}"));
            }
        }
    }
}

impl Drop for Commands {
    fn drop(&mut self) {
        for removal in locked(&self.removals).drain(..) {
            let _ = removal.join();
        }
    }
}

impl Answer {
    /// Splits an object into the standard output, the standard error, and a last line with the exit code and the length
    /// of the standard error.
    fn read(mut object: Vec<u8>) -> Option<Self> {
        let last = object.split_off(object.iter().rposition(|byte| *byte == b'\n')?);
        let (code, length) = std::str::from_utf8(&last).ok()?.trim().split_once(' ')?;
        let stderr = object.split_off(object.len().checked_sub(length.trim().parse().ok()?)?);
        Some(Self { code: code.parse().ok()?, stdout: object, stderr })
    }
}

/// Returns the command that runs a script. The object at `url` has the input first, and the answer afterwards.
///
/// On a new node, the agent answers before `setup.sh` has installed the AWS CLI and unpacked the bundle.
fn wrapped(region: &str, script: &str, url: &str, has_input: bool) -> String {
    let [region, script, url] = [region, script, url].map(quoted);
    let input = if has_input { format!("aws s3 cp --only-show-errors {url} -") } else { "true".to_owned() };
    format!(
        r#"#!/bin/bash
exec 2>&1
set -o pipefail
export HOME=/root AWS_DEFAULT_REGION={region} PATH=$PATH:/usr/local/bin:/snap/bin
state=/var/lib/rancher-gen
until command -v aws >/dev/null && [ ! -e $state/first-boot.sh -o -e $state/first-boot ]; do
    if [ $SECONDS -gt 300 ] || [ ! -e $state/first-boot.sh ]; then
        echo setup.sh has not finished on this node
        journalctl -q -n 20 -o cat -u rancher-gen-first-boot
        exit 1
    fi
    sleep 3
done
errors=$(mktemp /run/rancher-gen-call.XXXXXX) || exit
trap 'rm -f "$errors"' EXIT
{{
    {{ {input} | {{ bash -c {script}; code=$?; cat >/dev/null; exit $code; }}; }} 2>"$errors"
    code=$?
    cat "$errors"
    printf '\n%s %s' $code "$(wc -c <"$errors")"
}} | aws s3 cp --only-show-errors - {url}"#
    )
}

/// Returns the number of days since 1970.
fn today() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |time| time.as_secs() / 86_400)
}
