//! Terraform with the provider's schema and no cloud behind it, and a mock of AWS to replay its state into.

use std::path::{Path, PathBuf};
use std::process::Command;

use rancher_gen::tree::Tree;
use rancher_topology::Topology;
use rancher_topology::topology::LoadBalancer;
use serde_json::Value;

use super::terraform_state::{data, files};
use super::tools::{program, python, run};

/// A Terraform working directory. Each command starts and stops the stub provider.
pub struct Folder(tempfile::TempDir);

impl Folder {
    pub fn new(tree: &Tree) -> Self {
        let folder = Self(tempfile::tempdir().unwrap());
        folder.put(tree);
        folder
    }

    pub fn path(&self) -> &Path {
        self.0.path()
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

    /// Returns a command that runs Terraform subcommands in order, with the stub provider.
    pub fn terraform(&self, variables: &[(&str, &str)], subcommands: &str) -> Command {
        let terraform = PathBuf::from(program("terraform").get_program());
        let mut path = terraform.parent().unwrap().as_os_str().to_owned();
        path.push(":");
        path.push(std::env::var_os("PATH").unwrap_or_default());
        let script = subcommands.split("&&").map(|words| format!("terraform {}", words.trim()));
        let script: Vec<String> = script.collect();
        let mut command = python();
        command
            .arg(data("schema_provider.py"))
            .arg(data("aws-provider-schema.json"))
            .args(["--", "sh", "-ec", &script.join("\n")])
            .current_dir(self.path())
            .env("PATH", path)
            .env("TF_IN_AUTOMATION", "1")
            .env("TF_INPUT", "0")
            .env("TF_CLI_ARGS", "-no-color")
            .env("CHECKPOINT_DISABLE", "1")
            .env_remove("TF_CLI_CONFIG_FILE")
            .envs(variables.iter().copied());
        command
    }

    /// Validates, plans and applies, checks that the next plan is empty, and returns the state.
    pub fn applied(&self, variables: &[(&str, &str)]) -> Value {
        run(&mut self.terraform(
            variables,
            "init -backend=false && validate && plan -out=first.plan && apply first.plan && plan -detailed-exitcode",
        ));
        let state = run(&mut self.terraform(variables, "show -json"));
        std::fs::write(self.path().join("state.json"), &state).unwrap();
        serde_json::from_str(&state).unwrap()
    }

    /// Returns the planned changes by address.
    pub fn changes(&self) -> Value {
        run(&mut self.terraform(&[], "plan -out=next.plan"));
        serde_json::from_str(&run(&mut self.terraform(&[], "show -json next.plan"))).unwrap()
    }

    /// Replays the state into an AWS mock and returns the mock's description of it.
    pub fn mock(&self, script: Option<&Path>) -> Value {
        let mut command = python();
        command.arg(data("mock_aws.py")).arg(self.path().join("state.json")).args(script);
        serde_json::from_str(&run(&mut command)).unwrap()
    }
}

/// Writes the override file of docs/aws.md, which lets Terraform destroy the load balancers.
pub fn lift_guards(folder: &Path, topology: &Topology) {
    let block = |balancer: &LoadBalancer| {
        let (kind, name) = (if balancer.kind.is_v2() { "aws_lb" } else { "aws_elb" }, &balancer.name);
        format!("resource \"{kind}\" \"{name}\" {{\n  lifecycle {{ prevent_destroy = false }}\n}}\n")
    };
    let blocks: String = topology.load_balancers.iter().map(block).collect();
    std::fs::write(folder.join("destroy_override.tf"), blocks).unwrap();
}
