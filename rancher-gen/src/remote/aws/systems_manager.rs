//! The connection to nodes with `deploy: systems-manager`.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::process::{Child, Stdio};
use std::sync::Arc;

use crate::tree::Tree;
use rancher_topology::Topology;

use super::applied::{Deployment, digest};
use super::cli::Cli;
use super::commands::{Answer, Commands};
use super::{AwsBalancers, release};
use crate::output::terraform::Digests;
use crate::remote::{Bundle, Connection, Host, Notify, Output, Prerequisite, Script, quoted};

/// The seconds until a new node has its agent.
const BOOT_TIME: u64 = 300;

pub(crate) struct SystemsManager {
    commands: Commands,
    deployment: Deployment,
    instances: BTreeMap<Ipv4Addr, String>,
}

impl SystemsManager {
    pub(super) fn new(
        cli: Arc<dyn Cli>,
        deployment: Deployment,
        instances: BTreeMap<Ipv4Addr, String>,
        notify: Arc<Notify>,
    ) -> Self {
        Self {
            commands: Commands::new(cli, &deployment.region, &deployment.bucket, notify),
            deployment,
            instances,
        }
    }

    /// True if Terraform has a machine with this address.
    pub(crate) fn has(&self, address: Ipv4Addr) -> bool {
        self.instances.contains_key(&address)
    }

    /// True if a node exists, and Terraform has uploaded these files for it.
    pub(crate) fn is_applied(&self, tree: &Tree, host: &Host) -> bool {
        self.has(host.address) && self.deployment.digests.get(&host.address) == Some(&digest(tree, host))
    }

    /// Returns the `.tf` files whose resources are not the applied ones, or `None` if the nodes cannot boot a release.
    pub(crate) fn changed_resources(&self, tree: &Tree) -> Option<BTreeSet<String>> {
        let (applied, own) = (self.deployment.resources.as_ref()?, Digests::of(tree)?.resources);
        Some(
            applied
                .keys()
                .chain(own.keys())
                .filter(|path| applied.get(*path) != own.get(*path))
                .cloned()
                .collect(),
        )
    }

    /// Adds a version's own `node.sh` to a bundle, in place of the applied one. It can have other secrets and database users.
    pub(crate) fn with_steps(
        &self,
        bundle: &Bundle,
        host: &Host,
        topology: &Topology,
        tree: &Tree,
    ) -> Option<Bundle> {
        let settings = release::settings(&self.deployment, topology, topology.node_named(&host.name)?);
        let files = [
            ("node.sh", Arc::clone(&tree.get("terraform/node.sh")?.contents)),
            ("node.conf", settings.into()),
        ];
        let mut bundle = bundle.clone();
        bundle.files.extend(files.map(|(name, text)| (format!("steps/terraform/{name}"), text, 0o644)));
        Some(bundle)
    }

    /// Lets new nodes boot a version.
    pub(crate) fn publish(&self, topology: &Topology, tree: &Tree, builds: &[String]) -> Result<(), String> {
        self.write_release(&release::script(&self.deployment, topology, tree, builds))
    }

    /// Lets new nodes wait for a deployment.
    pub(crate) fn withdraw(&self) -> Result<(), String> {
        self.write_release(release::UNFINISHED)
    }

    fn write_release(&self, text: &str) -> Result<(), String> {
        if self.deployment.resources.is_none() {
            return Ok(());
        }
        let url = format!("{}/nodes/release", self.commands.bucket);
        self.commands.cli.call(&["s3", "cp", "--only-show-errors", "-", &url], text.as_bytes()).map(drop)
    }

    /// Waits for nodes that have never connected, and passes their names to `announce` before that.
    pub(crate) fn wait_for_new(&self, hosts: &[Host], announce: impl Fn(&[&str], u64)) -> Result<(), String> {
        let known: Vec<(&Host, &str)> =
            hosts.iter().filter_map(|host| Some((host, self.instance(host).ok()?))).collect();
        let missing = || {
            let connected = self.commands.connected(&known.iter().map(|(_, id)| *id).collect::<Vec<_>>())?;
            let missing = known.iter().filter(|(_, id)| !connected.contains_key(*id));
            Ok::<Vec<&str>, String>(missing.map(|(host, _)| host.name.as_str()).collect())
        };
        let names = missing()?;
        if !names.is_empty() {
            announce(&names, BOOT_TIME);
            self.commands.cli.wait_for(BOOT_TIME, || Ok(missing()?.is_empty()))?;
        }
        Ok(())
    }

    pub(crate) fn balancers(&self, topology: &Topology) -> AwsBalancers {
        AwsBalancers::of_deployment(
            Arc::clone(&self.commands.cli),
            topology,
            &self.deployment,
            &self.instances,
        )
    }

    /// Returns the bucket's record of stored data. A line has an address, a service and a folder.
    pub(crate) fn recorded_data(&self) -> Result<String, String> {
        let text = self.commands.cli.call(&["s3", "cp", "--only-show-errors", &self.data_url(), "-"], &[])?;
        Ok(String::from_utf8_lossy(&text).into_owned())
    }

    /// Replaces that record. A new node reads it to decide whether it waits for data.
    pub(crate) fn record_data(&self, lines: &str) -> Result<(), String> {
        self.commands
            .cli
            .call(&["s3", "cp", "--only-show-errors", "-", &self.data_url()], lines.as_bytes())
            .map(drop)
    }

    pub(crate) fn remove_old_objects(&self) -> Result<(), String> {
        self.commands.remove_old_objects()
    }

    /// Runs a script whose own text can have a secret, and returns its output unchanged.
    pub(crate) fn relay(&self, host: &Host, script: &str, input: &[u8]) -> Result<Answer, String> {
        let reader = r#"IFS= read -r -d '' script && exec bash -c "$script""#;
        self.commands.run(self.instance(host)?, reader, &[script.as_bytes(), b"\0", input].concat())
    }

    /// Returns the command that opens a shell on a node.
    pub(crate) fn login(&self, host: &Host) -> Result<String, String> {
        Ok(format!(
            "aws ssm start-session --region {} --target {}",
            self.deployment.region,
            self.instance(host)?
        ))
    }

    fn data_url(&self) -> String {
        format!("{}/nodes/data", self.commands.bucket)
    }

    fn instance(&self, host: &Host) -> Result<&str, String> {
        let instance = self.instances.get(&host.address).map(String::as_str);
        instance.ok_or_else(|| format!("Terraform has no instance with the address {}", host.address))
    }
}

impl Connection for SystemsManager {
    /// Every command is a new connection. Its output arrives when it has ended.
    fn run(&self, host: &Host, script: &Script<'_>) -> Result<Output, String> {
        let answer = self.commands.run(self.instance(host)?, &script.text, script.input)?;
        let [stdout, stderr] =
            [&answer.stdout, &answer.stderr].map(|text| String::from_utf8_lossy(text).into_owned());
        stdout.lines().for_each(script.on_line);
        Ok(Output { succeeded: answer.code == 0, stdout, stderr })
    }

    fn pipe(&self, from: (&Host, &str), to: (&Host, &str), data: &str) -> Result<[Output; 2], String> {
        self.commands.with_object(|url| {
            let (url, copy) = (quoted(url), "aws s3 cp --only-show-errors");
            let path = if data.starts_with('/') {
                quoted(data)
            } else {
                format!(
                    r#""$(docker volume inspect {} | grep '"Mountpoint":' | cut -d'"' -f4)""#,
                    quoted(data)
                )
            };
            // Without a size, the CLI uploads 50 GB at most.
            let size = format!("size=$(du -sb {path}/ | cut -f1)");
            let send = format!(
                "{size}; set -o pipefail; {{ {}; }} | {copy} --expected-size $((2 * size)) - {url}",
                from.1
            );
            let sent = self.run(from.0, &Script::new(send))?;
            if !sent.succeeded {
                return Ok([sent, Output::default()]);
            }
            Ok([
                sent,
                self.run(to.0, &Script::new(format!("set -o pipefail; {copy} {url} - | {{ {}; }}", to.1)))?,
            ])
        })
    }

    fn attach(&self, _: &Host, _: &str, _: Stdio, _: bool) -> Result<Child, String> {
        Err("Systems Manager passes no streams on".to_owned())
    }

    /// A call takes seconds, and AWS limits their rate.
    fn lease(&self) -> u64 {
        300
    }

    fn preparation(&self, host: &Host, prerequisite: Prerequisite, folder: &str) -> String {
        let node = format!("NEW_SECRETS={folder}/secrets.env bash {folder}/steps/terraform/node.sh");
        match prerequisite {
            // A version with other resources brings no `steps`: only the applied bundle knows the present parameters and databases.
            Prerequisite::Secrets => {
                let bundle = quoted(&format!("{}/nodes/{}.sh.gz", self.commands.bucket, host.address));
                format!(
                    "{{ [ -d {folder}/steps ] || (set -o pipefail; aws s3 cp --only-show-errors {bundle} - | gunzip >{folder}/bundle.sh && \
                     bash {folder}/bundle.sh {folder}/steps) && {node} secrets; }} || {{ rm -rf {folder}; exit 1; }}; "
                )
            }
            // A first boot that still tries again would bring its own version back.
            Prerequisite::EndOfFirstBoot => "rm -f /var/lib/rancher-gen/first-boot.sh; ".to_owned(),
            Prerequisite::DatabaseUsers => format!("{node} users || exit; "),
            Prerequisite::FoundedCluster => format!("{node} founded && {node} users || exit; "),
            Prerequisite::Nothing => String::new(),
        }
    }

    fn systems_manager(&self) -> Option<&SystemsManager> {
        Some(self)
    }
}
