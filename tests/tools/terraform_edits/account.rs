//! The real provider in front of an empty mock of AWS.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use serde_json::Value;

use super::project::CERTIFICATE;
use crate::support::fixtures::terraform_edits::{PROVIDER, Project};
use crate::support::terraform::FEWER_COLLECTIONS;
use crate::support::terraform_state::data;
use crate::support::tools::{installed, program, python, run};

pub(crate) struct Account {
    server: Child,
    environment: BTreeMap<String, String>,
    folder: PathBuf,
}

impl Account {
    pub(crate) fn start(project: &Project) -> Self {
        Self::with_provider(project, PROVIDER)
    }

    pub(crate) fn with_provider(project: &Project, version: &str) -> Self {
        let provider = installed(&format!("conda/terraform-provider-aws-{version}"));
        let mut server = python()
            .arg(data("real_provider.py"))
            .arg(provider)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut line = String::new();
        BufReader::new(server.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        Self { server, environment: serde_json::from_str(&line).unwrap(), folder: project.path().to_owned() }
    }

    /// Returns a shell in the project's folder. It inherits no variables, so it cannot find a real account.
    pub(crate) fn shell(&self, script: &str) -> Command {
        let folder = |command: Command| PathBuf::from(command.get_program()).parent().unwrap().to_owned();
        let path = std::env::join_paths([python(), program("terraform"), program("tr")].map(folder)).unwrap();
        let mut shell = program("bash");
        shell
            .args(["-ec", script])
            .current_dir(&self.folder)
            .env_clear()
            .envs(&self.environment)
            .env("PATH", path)
            .envs([
                CERTIFICATE,
                ("CHECKPOINT_DISABLE", "1"),
                ("TF_INPUT", "0"),
                ("TF_CLI_ARGS_apply", "-auto-approve -no-color"),
                FEWER_COLLECTIONS,
            ]);
        shell
    }

    #[track_caller]
    pub(crate) fn terraform(&self, arguments: &str) -> String {
        run(&mut self.shell(&format!("terraform -chdir=rendered/terraform {arguments}")))
    }

    /// Runs `plan` or `apply`, and returns the planned changes as action and address.
    #[track_caller]
    pub(crate) fn changes(&self, arguments: &str) -> BTreeSet<(String, String)> {
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        self.terraform(&format!("{arguments} -json"))
            .lines()
            .map(|line| serde_json::from_str::<Value>(line).unwrap())
            .filter(|message| message["type"] == "planned_change")
            .map(|message| (text(&message["change"]["action"]), text(&message["change"]["resource"]["addr"])))
            .filter(|(_, address)| is_infrastructure(address))
            .collect()
    }

    /// Applies the rendered files, and returns the addresses that were deleted or replaced.
    #[track_caller]
    pub(crate) fn apply(&self) -> Vec<String> {
        let changes = self.changes("apply").into_iter();
        changes
            .filter(|(action, _)| action == "delete" || action == "replace")
            .map(|(_, address)| address)
            .collect()
    }

    /// Returns the calls of the provider that the policy in a rendered folder does not allow. The topology needs a data disk.
    #[track_caller]
    pub(crate) fn unallowed_calls(&self, rendered: &str) -> String {
        const SCRIPT: &str = r#"python -c 'if True:
            import fnmatch, json, os, sys
            statements = json.load(open(sys.argv[1]))["Statement"]
            allowed = [action for one in statements for action in one["Action"]] + ["sts:GetCallerIdentity", "iam:GetUser"]
            calls = {line.split()[0] for line in open(os.environ["CALLS"])}
            assert "ec2:AttachVolume" in calls
            print(*(call for call in calls if not any(fnmatch.fnmatch(call, one) for one in allowed)), end="")'"#;
        run(&mut self.shell(&format!("{SCRIPT} {rendered}/terraform/terraform-policy.json")))
    }

    /// Checks that `audit` finds no difference between the mock and the topology that was rendered last.
    #[track_caller]
    pub(crate) fn audit(&self) {
        self.terraform("apply -refresh-only");
        self.terraform("show -json > state.json");
        run(Command::new(env!("CARGO_BIN_EXE_rancher-gen"))
            .args(["audit", "new.yaml", "state.json"])
            .current_dir(&self.folder));
    }
}

impl Drop for Account {
    fn drop(&mut self) {
        // Waiting closes the standard input, which ends the server.
        let _ = self.server.wait();
    }
}

/// Returns true for the resources that carry traffic or data of the cluster.
pub(crate) fn is_infrastructure(address: &str) -> bool {
    let types = [
        "db_",
        "eip",
        "elasticache_",
        "elb",
        "instance",
        "internet_",
        "lb",
        "load_balancer",
        "nat_",
        "route",
        "security_group",
        "subnet",
        "vpc",
    ];
    address.strip_prefix("aws_").is_some_and(|rest| types.iter().any(|start| rest.starts_with(start)))
}
