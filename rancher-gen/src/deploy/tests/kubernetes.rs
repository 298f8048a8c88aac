//! The steps for a cluster of Kubernetes, by the state that its nodes report.

use std::sync::Mutex;

use serde_json::{Value, json};

use super::super::{Maintenance, Operation, Reboot};
use super::{Options, Request, options, version_of};
use crate::deploy::Restore;
use crate::deploy::plan::{self, PlanInput};
use crate::deploy::survey::healthy;
use crate::deploy::tests::edit::Edit as _;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::{Install, Uninstall};
use crate::remote::protocol::kubernetes::KubernetesAction;
use crate::remote::protocol::maintenance::{CheckBoot, RebootSoon};
use crate::remote::protocol::reports::{CheckHealth, Inspect, Status, TakeLock};
use crate::remote::protocol::{NodeRequest, Remarks};
use crate::remote::{Host, Nodes, locked};

pub(super) const TOPOLOGY: &str = "name: a
network: {name: lan, cidr: 10.60.0.0/16, subnets: {lan: {cidr: 10.60.1.0/24}}}
nodes:
  a: {count: 1, first-address: 10.60.1.21, os: debian-13, engine: rke2}
  s: {count: 3, first-address: 10.60.1.11, os: debian-13, engine: rke2}
kubernetes: {version: v1.35.7+rke2r1, servers: s, address: 10.60.1.100, rancher: {version: 2.14.3, hostname: r.example.com}}";

const MACHINES: [(&str, u8); 5] = [("s-1", 11), ("s-2", 12), ("s-3", 13), ("a-1", 21), ("a-2", 22)];

/// The states of `MACHINES` as words with `+` between them, and the calls that change something.
pub(super) struct Canned<'a> {
    states: Vec<&'a str>,
    calls: Mutex<Vec<String>>,
}

impl<'a> Canned<'a> {
    pub(super) fn new(states: &'a str) -> Self {
        Self { states: states.split(' ').collect(), calls: Mutex::default() }
    }

    fn is(&self, position: usize, word: &str) -> bool {
        self.states.get(position).is_some_and(|state| state.split('+').any(|own| own == word))
    }

    fn reply(&self, position: usize) -> Value {
        let is = |word| self.is(position, word);
        let process = if position < 3 { "rke2-server" } else { "rke2-agent" };
        if is("empty") {
            let state = json!({"is-founding": is("founding"), "snapshots": Vec::from_iter(is("snapshot").then_some("old"))});
            return json!({"changed": true, "wanted": [process], "kubernetes": state});
        }
        let version = |position| if self.is(position, "old") { "v1.34.10+rke2r1" } else { "v1.35.7+rke2r1" };
        let known = MACHINES
            .iter()
            .take(self.states.len())
            .enumerate()
            .filter(|(position, _)| !self.is(*position, "new"));
        let nodes = known.clone().map(|(position, (name, end))| {
            let is_ready = !self.is(position, "empty") && !self.is(position, "off");
            json!({"name": name, "address": format!("10.60.1.{end}"), "is-ready": is_ready, "version": version(position), "is-drained": self.is(position, "drained")})
        });
        let restarts = is("old") || is("token") || is("rotated");
        json!({
            "installed": true, "was-healthy": true, "changed": restarts || is("rules"), "firewall": is("rules"), "wanted": [process],
            "health": [[process, is("down").then_some("it is down")]],
            "restarts": Vec::from_iter(restarts.then_some(process)),
            "cluster": {"nodes": known.map(|(_, (name, end))| ((*name).to_owned(), json!(format!("10.60.1.{end}")))).collect::<serde_json::Map<_, _>>()},
            "kubernetes": {
                "version": version(position), "has-joined": true, "cluster": if is("split") { "b" } else { "a" },
                "is-stopped": is("stopped"), "token-changes": is("token"), "has-charts": !is("charts"),
                "snapshots": Vec::from_iter(is("snapshot").then_some("old")),
                "nodes": (position < 3 && !is("down")).then(|| nodes.collect::<Vec<_>>()),
            },
        })
    }
}

impl Nodes for Canned<'_> {
    fn send(&self, host: &Host, request: &dyn NodeRequest, _: &dyn Fn(&str)) -> Result<Value, Problem> {
        let position = MACHINES.iter().position(|(name, _)| *name == host.name).unwrap();
        let call = match (request.downcast::<Install>(), request.downcast::<KubernetesAction>()) {
            _ if self.is(position, "off") => return Err(Problem::Unreachable("it is off".to_owned())),
            _ if request.is::<Inspect>() || request.is::<TakeLock>() || request.is::<Status>() => {
                return Ok(self.reply(position));
            }
            _ if request.is::<CheckHealth>() => {
                return Ok(
                    json!({"installed": true, "kubernetes": {"has-joined": self.is(position, "joins")}}),
                );
            }
            _ if request.is::<RebootSoon>() => "reboot".to_owned(),
            _ if request.is::<CheckBoot>() => return Ok(json!({"changed": true})),
            _ if request.is::<Uninstall>() => "uninstall".to_owned(),
            (Some(Install { server_start: Some(start), .. }), _) => start.options().join(" "),
            (Some(_), _) => "install".to_owned(),
            (_, Some(action)) => action.operand(),
            _ => return Ok(json!({})),
        };
        locked(&self.calls).push(format!("{} {call}", host.name));
        Ok(json!({}))
    }

    fn copy(&self, _: &Host, _: &Host, _: &str) -> Result<Remarks, Problem> {
        Err(Problem::failed("no service has data"))
    }
}

/// Returns the calls of a deployment, or its obstacles. The state `skip` leaves a node out.
fn deploy(topology: &str, states: &str, operation: Option<Operation>) -> Result<String, String> {
    let (version, nodes) = (version_of(topology.to_owned()), Canned::new(states));
    let skip = MACHINES.iter().enumerate().filter(|(position, _)| nodes.is(*position, "skip"));
    let options = Options { skip: skip.map(|(_, (name, _))| (*name).to_owned()).collect(), ..options() };
    let request = operation.map_or(Request::Deploy, |operation| Request::Kubernetes { operation });
    let (outcome, _) = super::run_request(&nodes, &version, &request, &options);
    outcome.result.ok_or_else(|| super::text(&outcome.schedule.plan))?.unwrap();
    Ok(locked(&nodes.calls).join(", "))
}

#[test]
fn the_steps_follow_from_the_state_of_the_nodes() {
    let drained = |node, by| format!("{by} drain={node}, {node} install, {by} uncordon={node}");
    let upgrade =
        [("s-2", "s-1"), ("s-3", "s-1"), ("s-1", "s-2"), ("a-1", "s-1")].map(|(node, by)| drained(node, by));
    let mut wrong = Vec::new();
    for (states, calls) in [
        ("ok ok ok ok", ""),
        ("empty empty empty empty", "s-1 --found, s-2 install, s-3 install, a-1 install, s-1 charts"),
        (
            "empty empty+founding empty empty",
            "s-2 --found, s-3 install, s-1 install, a-1 install, s-2 charts",
        ),
        ("empty ok ok ok", "s-2 forget=s-1, s-1 install"),
        ("empty+joins ok ok ok", "s-1 install"),
        ("ok ok empty+new empty", "s-1 forget=a-1, s-3 install, a-1 install"),
        ("token token token ok", "s-1 rotate-token, s-2 install, s-3 install, s-1 install"),
        ("rotated token token ok", "s-2 install, s-3 install, s-1 install"),
        ("charts charts charts ok", "s-1 charts"),
        ("old+charts old old old", &format!("s-1 snapshot, s-1 charts, {}", upgrade.join(", "))),
        ("ok ok ok drained", "s-1 uncordon=a-1"),
        ("ok ok ok ok ok", "s-1 drain=a-2, a-2 leave, s-1 forget=a-2, a-2 uninstall"),
        (
            "ok ok rules empty+new ok",
            "a-1 install, s-1 drain=a-2, a-2 leave, s-1 forget=a-2, a-2 uninstall, s-3 install",
        ),
        ("ok ok ok ok off", "s-1 forget=a-2"),
        ("empty+skip down empty+skip ok", "s-2 install, s-2 charts"),
    ] {
        let found = deploy(TOPOLOGY, states, None);
        wrong.extend((found.as_deref() != Ok(calls)).then_some((states, found)));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_deployment_that_could_split_or_break_the_cluster_is_refused() {
    for (states, reason) in [
        ("empty empty empty ok", "No server has the data of the cluster that a-1 joined"),
        ("empty off+skip empty empty", "only if all servers answer"),
        ("split ok ok ok", "different clusters of Kubernetes: a-1, s-2, s-3 against s-1"),
        ("ok down+stopped down+stopped ok", "A restore was interrupted"),
        ("empty token token ok", "only while all servers work"),
        ("ok ok old+skip old", "An agent must not be newer"),
        ("down down down ok ok", "a-2 cannot leave the cluster"),
    ] {
        let refusal = deploy(TOPOLOGY, states, None).unwrap_err();
        assert!(refusal.contains(reason), "{states}: {refusal}");
    }
}

#[test]
fn an_operation_adds_its_steps() {
    let restore = || Some(Operation::Restore("old".to_owned()));
    let stops = "s-1 stop, s-2 stop, s-3 stop";
    let passwords = ["s-1", "s-3", "a-1"].map(|node| format!("s-2 forget-password={node}")).join(", ");
    assert_eq!(
        deploy(TOPOLOGY, "ok snapshot ok ok", restore()).unwrap(),
        format!(
            "{stops}, s-2 --restore old, {passwords}, s-3 --rejoin, s-1 --rejoin, a-1 restart, s-2 charts"
        )
    );
    assert_eq!(
        deploy(TOPOLOGY, "empty empty empty+snapshot ok", restore()).unwrap(),
        format!(
            "{stops}, s-3 --restore old, s-3 forget=s-1, s-3 forget=s-2, s-3 forget-password=a-1, s-2 --rejoin, s-1 --rejoin, a-1 restart, s-3 charts"
        )
    );
    assert!(
        deploy(TOPOLOGY, "ok ok ok ok", restore()).unwrap_err().contains("No server has the snapshot old")
    );
    let rotations = ["s-1", "s-2", "s-3", "a-1"].map(|node| format!("{node} rotate-certificates")).join(", ");
    assert_eq!(deploy(TOPOLOGY, "ok ok ok ok", Some(Operation::RotateCertificates)), Ok(rotations));
    let removal = deploy(TOPOLOGY, "ok ok ok ok", Some(Operation::Remove("s-1".to_owned())));
    assert_eq!(removal.unwrap(), "s-2 drain=s-1, s-1 leave, s-2 forget=s-1, s-1 uninstall");
}

#[test]
fn a_cluster_with_a_datastore_has_no_founder() {
    let topology = TOPOLOGY
        .edited("+rke2r1", "+k3s1")
        .edited("rke2", "k3s")
        .edited("servers: s,", "servers: s, datastore: store,")
        + "\nendpoints: {store: {addresses: 10.60.9.9, ports: 5432}}";
    let calls = deploy(&topology, "empty empty empty empty", None).unwrap();
    assert_eq!(calls, "s-2 install, s-3 install, s-1 install, a-1 install, s-1 charts");
}

#[test]
fn a_node_is_drained_for_its_reboot_and_the_agents_come_last() {
    let nodes = Canned::new("ok ok drained ok");
    let reboot = Reboot { nodes: vec!["a-1".to_owned(), "s-1".to_owned()], ..Reboot::default() };
    let request = Request::from_maintenance(&Maintenance::Reboot(reboot));
    super::run_request(&nodes, &version_of(TOPOLOGY.to_owned()), &request, &options());
    assert_eq!(
        locked(&nodes.calls).join(", "),
        "s-1 uncordon=s-3, s-2 drain=s-1, s-1 reboot, s-2 uncordon=s-1, s-1 drain=a-1, a-1 reboot, s-1 uncordon=a-1"
    );
}

#[test]
fn a_restore_of_a_service_beside_kubernetes_cannot_be_rolled_back() {
    let file = TOPOLOGY.edited("nodes:\n", "nodes:\n  d: {first-address: 10.60.1.31, os: debian-13, engine: docker-29}\n")
        + "\nbackups: {to: /backups}
services: {db: {image: 'postgres:17.6', placement: d, volumes: 'rows:/var/lib/postgresql/data', backup: '@daily'}}";
    let version = version_of(file);
    let files = version.tree.iter().map(|(path, file)| (path.to_string(), file.contents.clone())).collect();
    let survey = &healthy::survey(&version.topology, &files, &version);
    let (request, options) = (&Request::Restore(Restore::new(["db"])), &options());
    let input = PlanInput { topology: &version.topology, record: &version.record, request, options, survey };
    assert!(plan::make(input).is_final);
}
