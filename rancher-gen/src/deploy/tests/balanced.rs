//! The order of the calls in a cluster behind `haproxy`.

use std::sync::{Condvar, Mutex};
use std::time::Duration;

use crate::template::Templates;
use serde_json::{Value, json};

use super::{Version, options};
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::tests::edit::Edit as _;
use crate::remote::protocol::acme::{ExportAccountKey, ImportAccountKey, OrderDueCertificates};
use crate::remote::protocol::balancer::{DrainTarget, ReturnTarget};
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::{Install, Uninstall};
use crate::remote::protocol::{NodeRequest, Remarks};
use crate::remote::{Host, Nodes, locked};

pub(super) const SITE: &str = "
name: site
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  lb: {count: 2, first-address: 10.0.1.21, os: debian-13, engine: none}
  n: {count: 3, first-address: 10.0.1.11, os: debian-13, engine: docker-29}
load-balancers:
  front: {kind: haproxy, placement: lb, address: 10.0.1.99, drain-timeout: 7s, targets: n, listeners: [{listen: 80/tcp, forward: 81/tcp}]}
services:
  app: {image: 'app:1', placement: n, publish: '81:80', active-passive: false}
";

/// A simulation that lists the installations, and the calls of `lb-1`.
struct Watched {
    nodes: Simulation,
    calls: Mutex<Vec<String>>,
    /// Edits each reply of a node.
    edit: fn(&str, &mut Value),
}

fn last_octets(addresses: &[std::net::Ipv4Addr]) -> String {
    addresses.iter().map(|address| address.octets()[3].to_string()).collect::<Vec<_>>().join("+")
}

impl Nodes for Watched {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        locked(&self.calls).extend(match (request.downcast(), request.downcast(), host.name.as_str()) {
            (Some(DrainTarget { targets, seconds }), _, "lb-1") => {
                Some(format!("out {} {seconds}s", last_octets(targets)))
            }
            (_, Some(ReturnTarget { targets, .. }), "lb-1") => Some(format!("in {}", last_octets(targets))),
            (.., name) if request.is::<Install>() => Some(name.to_owned()),
            (.., name) if request.is::<Uninstall>() => Some(format!("remove {name}")),
            (.., name) if request.is::<ExportAccountKey>() => Some(format!("key from {name}")),
            (.., name) if request.is::<ImportAccountKey>() => Some(format!("key to {name}")),
            (.., name) if request.is::<OrderDueCertificates>() => Some(format!("{name} orders")),
            _ => None,
        });
        let mut reply = self.nodes.send(host, request, on_line)?;
        (self.edit)(&host.name, &mut reply);
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.nodes.copy(from, to, folder)
    }
}

/// Installs `old`, and returns the calls that lead to `new`, with the reasons for a stop and the notes.
fn calls(old: &str, new: &str, edit: fn(&str, &mut Value)) -> String {
    let [old, new] = [old, new].map(|text| {
        Version::new(rancher_topology::load(text).unwrap(), text.to_owned(), &Templates::embedded().into())
            .unwrap()
    });
    let nodes = Watched { nodes: Simulation::default(), calls: Mutex::default(), edit };
    super::deploy(&nodes.nodes, &old, &options());
    let (outcome, report) = super::run(&nodes, &new, &options());
    let notes = report.plan.notes[outcome.schedule.plan.notes.len()..].to_vec();
    let errors = outcome.result.unwrap().err().unwrap_or_default();
    [locked(&nodes.calls).clone(), errors, notes].concat().join(", ")
}

#[test]
fn each_target_is_out_while_it_changes_and_the_active_one_comes_last() {
    let old = SITE.edited("passive: false", "passive: true");
    let found = calls(&old, &old.edited("app:1", "app:2"), |node, reply| {
        reply["active"] = json!(Vec::from_iter((node == "n-2").then_some("app")));
        // The former active member fails the check afterwards.
        reply["failing-listeners"] = json!(["front:80"]);
    });
    assert_eq!(found, "out 13 7s, n-3, in 13, out 11 7s, n-1, in 11, out 12 7s, n-2, in 12");
}

#[test]
fn all_proxies_get_the_most_common_key_before_one_orders() {
    let site = "
name: site
acme: https://ca.test/dir
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3, c: 10.0.0.4}}}
services: {app: {image: 'app:1', domain: app.test, listen: 3000}}
";
    let before_orders =
        |edit| calls(site, site, edit).strip_suffix("a orders, b orders, c orders").unwrap().to_owned();
    assert_eq!(before_orders(|_, _| {}), "key from a, key to b, key to c, ");
    assert_eq!(before_orders(|_, reply| reply["acme-account"] = json!("")), "");
    assert_eq!(
        before_orders(|node, reply| reply["acme-account"] = json!((node == "c").then(String::new))),
        "key from c, key to a, key to b, "
    );
    assert_eq!(
        before_orders(|node, reply| reply["acme-account"] = json!((node == "a").to_string())),
        "key from b, key to a, "
    );
}

#[test]
fn a_target_that_does_not_return_stops_the_deployment() {
    let found = calls(SITE, &SITE.edited("app:1", "app:2"), |_, reply| {
        reply["failing-listeners"] = json!(["front:80"]);
    });
    assert!(
        found.starts_with("out 11 7s, n-1, in 11, n-1 no longer passes the health check of front:80"),
        "{found}"
    );
}

#[test]
fn a_deployment_without_steps_returns_only_the_targets_that_were_left_out() {
    assert_eq!(calls(SITE, SITE, |_, _| {}), "");
    assert_eq!(calls(SITE, SITE, |_, reply| reply["drained"] = json!(["10.0.1.12"])), "in 12");
}

#[test]
fn a_new_haproxy_node_comes_last_also_without_records() {
    let found = calls(SITE, &SITE.edited("lb: {count: 2", "lb: {count: 3"), |_, reply| {
        reply["record"] = Value::Null;
    });
    assert!(found.ends_with("lb-1, lb-3"), "{found}");
}

#[test]
fn a_former_node_is_drained_before_its_services_go() {
    let found = calls(SITE, &SITE.edited("n: {count: 3", "n: {count: 2"), |_, reply| {
        reply["targets"] = json!(["10.0.1.13"]);
    });
    assert!(found.ends_with("out 13 7s, remove n-3"), "{found}");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_pause_separates_the_nodes() {
    let old = SITE.edited("active-passive: false", "update-delay: 1s");
    let found = calls(&old, &old.edited("app:1", "app:2"), |_, _| {});
    assert_eq!(found.matches("s for `update-delay`").count(), 2, "{found}");
}

/// Each node answers only when all five have been asked.
#[test]
fn all_nodes_are_asked_at_once() {
    static ASKED: (Mutex<usize>, Condvar) = (Mutex::new(0), Condvar::new());
    calls(SITE, SITE, |_, _| {
        let mut count = locked(&ASKED.0);
        *count += 1;
        ASKED.1.notify_all();
        let waited = ASKED.1.wait_timeout_while(count, Duration::from_secs(60), |count| *count < 5).unwrap();
        assert!(*waited.0 >= 5);
    });
}
