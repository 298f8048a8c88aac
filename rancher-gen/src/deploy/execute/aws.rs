//! The additional work of a deployment on AWS. Terraform owns the resources, and `deploy` the release that a new node boots.
//!
//! It compares the resources, and keeps the bucket's `release` and its record of data.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::time::Duration;

use rancher_topology::Topology;
use rancher_topology::document::Provider;
use serde_json::Value;

use crate::answers::failure::words::listed;
use crate::deploy::balancers::Balancers;
use crate::deploy::history::{Build, Version};
use crate::deploy::request::{Options, Request};
use crate::error::Error;
use crate::exit::Exit;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::reports::Inspect;
use crate::remote::protocol::state::ClusterRecord;
use crate::remote::protocol::{NodeRequest, Remarks, decode, encode};
use crate::remote::{Access, Connection, Host, Nodes, SystemsManager, is_access_denied};

/// Returns the reason why a version needs Terraform first.
pub(in crate::deploy) fn unapplied(
    manager: &SystemsManager,
    version: &Version,
    skip: &[String],
) -> Option<String> {
    let changed = manager.changed_resources(&version.tree);
    if let Some(files) = changed.as_ref().filter(|files| !files.is_empty()) {
        return Some(format!("Terraform has not applied this version of {}", listed(&Vec::from_iter(files))));
    }
    let mut names = Vec::new();
    for host in Host::all(&version.topology, skip) {
        let is_applied = if changed.is_some() {
            manager.has(host.address)
        } else {
            manager.is_applied(&version.tree, &host)
        };
        if !is_applied {
            names.push(host.name);
        }
    }
    if names.is_empty() {
        return None;
    }
    Some(format!("Terraform has not applied this version for {}", listed(&names)))
}

/// Returns the load balancers of AWS. Over ssh, a deployment also works without them.
pub(in crate::deploy) fn balancers(
    access: &Access,
    connection: &dyn Connection,
    topology: &Topology,
) -> Balancers {
    let mut balancers = Balancers::default();
    let has_some = topology.load_balancers.iter().any(|balancer| balancer.haproxy.is_none());
    let found = match connection.systems_manager() {
        Some(manager) => Ok(manager.balancers(topology)),
        None if has_some && *topology.network.provider == Provider::Aws => access.balancers(topology),
        None => return balancers,
    };
    match found {
        Ok(aws) => balancers.aws = Some(aws),
        Err(reason) => {
            balancers.unchecked = Some(format!(
                "the nodes stay in their load balancers: {reason}. To leave them, `deploy` needs the AWS CLI, \
                 and Terraform's outputs from --rendered or --deployment"
            ));
        }
    }
    balancers
}

/// The nodes behind Systems Manager, with the bucket's release and its record of stored data.
///
/// The first boot and `update.py` keep no `cluster.json`, and Terraform deletes a node before a deployment can ask it.
pub(in crate::deploy) struct Recorded<'a> {
    nodes: &'a dyn Nodes,
    manager: &'a SystemsManager,
    version: &'a Version,
    /// The bucket's record of stored data.
    data: String,
    /// True if the version has the applied resources.
    is_release: bool,
    notice: &'a (dyn Fn(&str) + Sync),
}

impl<'a> Recorded<'a> {
    /// Waits for new nodes, and reads the record.
    pub(in crate::deploy) fn new(
        nodes: &'a dyn Nodes,
        manager: &'a SystemsManager,
        version: &'a Version,
        options: &Options,
        notice: &'a (dyn Fn(&str) + Sync),
    ) -> Result<Self, Error> {
        let announce = |names: &[&str], seconds| {
            let list = listed(names);
            let option = names.join(",");
            notice(&format!(
                "waiting up to {seconds} s for {list} to connect to Systems Manager. To go on without that, add: --skip {option}\n"
            ));
        };
        let data = manager
            .wait_for_new(&Host::all(&version.topology, &options.skip), announce)
            .and_then(|()| manager.recorded_data());
        let data = data.map_err(|reason| Error::said(Exit::No, reason))?;
        let is_release = manager.changed_resources(&version.tree).is_some_and(|files| files.is_empty());
        Ok(Self { nodes, manager, version, data, is_release, notice })
    }

    /// Withdraws the release if data leaves its place. After a failure, a replaced node would start on the old copy on its data disk.
    /// A new node must not bring an uninstalled cluster back either.
    pub(in crate::deploy) fn begin(&self, request: &Request) -> Result<(), Error> {
        let withdraws = if request.installs_version() {
            self.data_leaves()
        } else {
            matches!(request, Request::Uninstall)
        };
        if !withdraws {
            return Ok(());
        }
        self.published(self.manager.withdraw())
            .map_err(|reason| Error::said(Exit::No, reason).and("no node was changed"))
    }

    /// Records that the nodes run the version. The successor of a skipped node boots it too.
    pub(in crate::deploy) fn complete(&self, builds: &[Build], skip: &[String]) -> Result<(), String> {
        let data = self.new_data();
        if skip.is_empty() && data != self.data {
            self.manager
                .record_data(data)
                .map_err(|reason| format!("the places of the data cannot be recorded: {reason}"))?;
        }
        // The next deployment tries it again.
        let _ = self.manager.remove_old_objects();
        let mut lines = Vec::new();
        for build in builds {
            if let Some(digest) = &build.digest {
                lines.push(format!("{} {} {} {digest}", build.architecture, build.image, build.id));
            }
        }
        self.published(self.manager.publish(&self.version.topology, &self.version.tree, &lines))
    }

    /// True if the version lacks a place that the bucket has recorded.
    fn data_leaves(&self) -> bool {
        let places: BTreeSet<&str> = self.new_data().lines().collect();
        self.data.lines().any(|line| line.contains('\t') && !places.contains(line))
    }

    /// Returns the request with the steps that a node on AWS runs by itself, if the version is the release.
    fn with_steps(&self, inspect: &Inspect, host: &Host) -> Option<Inspect> {
        if !self.is_release {
            return None;
        }
        let Version { topology, tree, .. } = self.version;
        Some(Inspect { bundle: self.manager.with_steps(&inspect.bundle, host, topology, tree)? })
    }

    /// Adds the bucket's record to the `cluster` in the answer of a node. Its other keys stay as they are.
    fn add_recorded_data(&self, answer: &mut Value) -> Result<(), Problem> {
        let Some(keys) = answer.as_object_mut() else { return Ok(()) };
        let cluster = keys.entry("cluster").or_insert(Value::Null);
        let record = decode::<Option<ClusterRecord>>(cluster.take())?.unwrap_or_default();
        let exists = |address| self.manager.has(address);
        *cluster = encode(&merged(record, &self.data, &self.version.topology, exists));
        Ok(())
    }

    fn new_data(&self) -> &str {
        self.version.tree.get("terraform/data").map_or("", |file| &file.contents)
    }

    /// An attached `deploy_policy` can lack the right to upload a release. It still serves for a version that Terraform has uploaded.
    fn published(&self, result: Result<(), String>) -> Result<(), String> {
        let Err(reason) = result else { return Ok(()) };
        let text = format!(
            "a new node can boot another version: {reason}. Check that you have the present `deploy_policy`, and deploy again"
        );
        let is_applied = |host: &Host| self.manager.is_applied(&self.version.tree, host);
        if !is_access_denied(&reason) || !Host::all(&self.version.topology, &[]).iter().all(is_applied) {
            return Err(text);
        }
        (self.notice)(&format!("warning: {text}\n"));
        Ok(())
    }
}

impl Nodes for Recorded<'_> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        let Some(inspect) = request.downcast::<Inspect>() else {
            return self.nodes.send(host, request, on_line);
        };
        let extended = self.with_steps(inspect, host);
        let inspect = extended.as_ref().unwrap_or(inspect);
        let mut answer = self.nodes.send(host, inspect, on_line)?;
        self.add_recorded_data(&mut answer)?;
        Ok(answer)
    }

    fn send_both(
        &self,
        host: &Host,
        first: &dyn NodeRequest,
        second: &dyn NodeRequest,
        on_line: &dyn Fn(&str),
    ) -> Result<Value, Problem> {
        self.nodes.send_both(host, first, second, on_line)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.nodes.copy(from, to, folder)
    }

    fn renewal(&self) -> Duration {
        self.nodes.renewal()
    }
}

/// Adds the lines of the bucket to a node's record, and forgets the deleted machines that had no data.
fn merged(
    mut record: ClusterRecord,
    data: &str,
    topology: &Topology,
    exists: impl Fn(Ipv4Addr) -> bool,
) -> ClusterRecord {
    let mut names: BTreeMap<Ipv4Addr, String> =
        record.nodes.iter().map(|(name, address)| (*address, name.clone())).collect();
    for node in topology.nodes.iter().filter(|node| !record.nodes.contains_key(node.name.as_str())) {
        names.entry(node.address).or_insert_with(|| node.name.to_string());
    }
    let is_new = data.lines().any(|line| line == "new cluster");
    let mut lines: indexmap::IndexSet<String> = record.data.into_iter().collect();
    for (address, rest) in data.lines().filter_map(|line| line.split_once('\t')) {
        let Ok(address) = address.parse::<Ipv4Addr>() else { continue };
        // Until the first deployment, the record also lists the folders of services that have never started.
        if is_new && exists(address) {
            continue;
        }
        let name = names.get(&address).cloned().unwrap_or_else(|| address.to_string());
        lines.insert(format!("{name}\t{rest}"));
        record.nodes.insert(name, address);
    }
    let with_data: BTreeSet<&str> = lines.iter().filter_map(|line| line.split('\t').next()).collect();
    record.nodes.retain(|name, address| exists(*address) || with_data.contains(name.as_str()));
    record.data = lines.into_iter().collect();
    record
}

#[test]
fn the_bucket_names_the_data_of_deleted_nodes() {
    let text = "name: a\nnetwork: {name: n, cidr: 10.0.0.0/16, subnets: {lan: {cidr: 10.0.1.0/24}}}\n\
                nodes: {n: {count: 1, os: debian-12, engine: docker-29, first-address: {lan: 10.0.1.1}}}";
    let topology = rancher_topology::load(text).unwrap();
    let read = |text: &str| serde_json::from_str::<ClusterRecord>(text).unwrap();
    let record = read(r#"{"nodes": {"n-2": "10.0.1.2", "n-3": "10.0.1.3"}, "data": ["n-2\tdb\t/db"]}"#);
    let data = "10.0.1.1\twiki\t/wiki\n10.0.1.2\tdb\t/db\n10.0.1.9\tmail\t/mail\n";
    let expected = r#"{"nodes": {"n-1": "10.0.1.1", "n-2": "10.0.1.2", "10.0.1.9": "10.0.1.9"},
        "data": ["n-2\tdb\t/db", "n-1\twiki\t/wiki", "10.0.1.9\tmail\t/mail"]}"#;
    let first = merged(ClusterRecord::default(), "10.0.1.1\twiki\t/wiki\nnew cluster\n", &topology, |_| true);
    assert_eq!(first, ClusterRecord::default());
    assert_eq!(merged(record, data, &topology, |address| address.octets()[3] == 1), read(expected));
}
