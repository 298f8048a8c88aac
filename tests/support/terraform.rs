//! Terraform with the provider's schema and no cloud behind it, and a mock of AWS to replay its state into.

use std::path::{Path, PathBuf};
use std::process::Command;

use rancher_gen::tree::Tree;
use rancher_topology::Topology;
use rancher_topology::topology::LoadBalancer;
use serde_json::Value;

use super::terraform_state::{data, files};
use super::tools::{program, python, run};

/// Terraform has a small heap, so by default it spends much of its time collecting garbage.
pub const FEWER_COLLECTIONS: (&str, &str) = ("GOGC", "400");

/// A Terraform working directory. Each command starts and stops the stub provider.
pub struct Folder {
    files: tempfile::TempDir,
    program: PathBuf,
}

impl Folder {
    pub fn new(tree: &Tree) -> Self {
        Self::with_program(program("terraform").get_program().into(), tree)
    }

    /// Like `new`, with another version of Terraform or with OpenTofu.
    pub fn with_program(program: PathBuf, tree: &Tree) -> Self {
        let folder = Self { files: tempfile::tempdir().unwrap(), program };
        folder.put(tree);
        folder
    }

    pub fn path(&self) -> &Path {
        self.files.path()
    }

    /// Replaces the folder's rendered files.
    pub fn put(&self, tree: &Tree) {
        for entry in std::fs::read_dir(self.path()).unwrap() {
            let path = entry.unwrap().path();
            if path.extension().is_some_and(|ending| ending == "tf" || ending == "sh") {
                std::fs::remove_file(path).unwrap();
            }
        }
        for (name, contents) in files(tree) {
            let path = self.path().join(&name);
            std::fs::write(&path, contents).unwrap();
            if path.extension().is_some_and(|ending| ending == "sh") {
                use std::os::unix::fs::PermissionsExt as _;
                std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
            }
        }
    }

    /// Checks the format of the folder's files.
    pub fn check_format(&self) {
        let mut fmt = Command::new(&self.program);
        run(fmt.args(["fmt", "-check", "-diff"]).env("CHECKPOINT_DISABLE", "1").current_dir(self.path()));
    }

    /// Returns a command that runs Terraform subcommands in order, with the stub provider. It needs no `init`.
    pub fn terraform(&self, variables: &[(&str, &str)], subcommands: &str) -> Command {
        let script: Vec<String> = subcommands.split("&&").map(|words| format!("\"$0\" {words}")).collect();
        let mut command = python();
        command
            .arg(data("schema_provider.py"))
            .arg(data("aws-provider-schema.json"))
            .args(["--", "sh", "-ec", &script.join("\n")])
            .arg(&self.program)
            .current_dir(self.path())
            .env("TF_IN_AUTOMATION", "1")
            .env("TF_INPUT", "0")
            // `put` writes only the folder `terraform`.
            .env("TF_VAR_allow_missing_nodes", "true")
            .env("TF_CLI_ARGS", "-no-color")
            .env("CHECKPOINT_DISABLE", "1")
            .envs([FEWER_COLLECTIONS])
            .env_remove("TF_CLI_CONFIG_FILE")
            .envs(variables.iter().copied());
        command
    }

    /// Applies the files, checks that the next plan is empty, and returns the state. `apply` validates first.
    pub fn applied(&self, variables: &[(&str, &str)]) -> Value {
        let steps = "apply -auto-approve >&2 && plan -detailed-exitcode >&2 && show -json";
        let state = run(&mut self.terraform(variables, steps));
        std::fs::write(self.path().join("state.json"), &state).unwrap();
        serde_json::from_str(&state).unwrap()
    }

    /// Returns the planned changes by address.
    pub fn changes(&self) -> Value {
        let plan = run(&mut self.terraform(&[], "plan -out=next.plan >&2 && show -json next.plan"));
        serde_json::from_str(&plan).unwrap()
    }

    /// Replays the state into an AWS mock and returns the mock's description of it.
    pub fn mock(&self, script: Option<&Path>) -> Value {
        let mut command = python();
        command.arg(data("mock_aws.py")).arg(self.path().join("state.json")).args(script);
        serde_json::from_str(&run(&mut command)).unwrap()
    }
}

/// Writes the override file of docs/aws/changes.md, which lets Terraform destroy the load balancers.
pub fn lift_guards(folder: &Path, topology: &Topology) {
    let block = |balancer: &LoadBalancer| {
        let (kind, name) = (if balancer.kind.is_v2() { "aws_lb" } else { "aws_elb" }, &balancer.name);
        format!("resource \"{kind}\" \"{name}\" {{\n  lifecycle {{ prevent_destroy = false }}\n}}\n")
    };
    let blocks: String = topology.load_balancers.iter().map(block).collect();
    std::fs::write(folder.join("destroy_override.tf"), blocks).unwrap();
}
