//! The calls and the refusals of `reboot`, `restart` and `uninstall`, and the findings of the drill.

use std::sync::Mutex;

use serde_json::{Value, json};

use super::super::step::drill::Drill;
use super::super::{Maintenance, Reboot};
use super::{Options, Request, Simulation, deploy, options, refusals, run_request, version_of};
use crate::deploy::tests::edit::Edit as _;
use crate::remote::protocol::balancer::{DrainTarget, ReturnTarget};
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::{Install, Uninstall};
use crate::remote::protocol::maintenance::{
    AwaitHealth, AwaitJobs, CheckBoot, RebootSoon, RestartServices, UpgradeSystem,
};
use crate::remote::protocol::records::WriteRecords;
use crate::remote::protocol::state::{Health, InstanceHealth};
use crate::remote::protocol::{NodeRequest, Remarks};
use crate::remote::{Host, Nodes, locked};

const SITE: &str = "
name: site
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  lb: {first-address: 10.0.1.21, os: debian-13, engine: none}
  n: {count: 3, first-address: 10.0.1.1, os: debian-13, engine: docker-29}
load-balancers:
  front: {kind: haproxy, placement: lb, targets: n-1, listeners: [{listen: 80/tcp, forward: 81/tcp}]}
services:
  app: {image: 'app:1', placement: n, publish: '81:80'}
  store: {image: 'store:1', placement: n, active-passive: true, quorum: majority}
  queue: {image: 'queue:1', placement: n-1}
  worker: {image: 'worker:1', placement: n-3, requires: queue}
";

/// A simulation in which `n-2` has a state, with the list of its calls.
struct Watched(Simulation, &'static str, Mutex<Vec<String>>);

impl Nodes for Watched {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        let (name, mut calls) = (&host.name, locked(&self.2));
        calls.extend(match request.downcast() {
            Some(RestartServices { names }) => Some(format!("{name} restart={}", names.join(","))),
            _ if request.is::<AwaitJobs>() => Some(format!("{name} jobs")),
            _ if request.is::<UpgradeSystem>() => Some(format!("{name} upgrade")),
            _ if request.is::<RebootSoon>() => Some(format!("{name} boots")),
            _ if request.is::<Uninstall>() => Some(format!("-{name}")),
            _ if request.is::<DrainTarget>() => Some("out".to_owned()),
            _ if request.is::<ReturnTarget>() => Some("in".to_owned()),
            _ if request.is::<Install>() || request.is::<WriteRecords>() => panic!("{request:?}"),
            _ => None,
        });
        let mut reply = self.0.send(host, request, on_line)?;
        if request.is::<CheckBoot>() {
            locked(&self.0.0).nodes.get_mut(&host.address).unwrap().is_locked = false;
            reply["changed"] = json!(true);
        }
        let has_booted = calls.contains(&"n-2 boots".to_owned());
        match if name == "n-2" { self.1 } else { "" } {
            "active" => reply["active"] = json!(["store"]),
            "due" => reply["needs-reboot"] = json!(true),
            "sick" if !has_booted => reply["health"] = json!([["app", "it hangs"]]),
            "breaks" if has_booted && request.is::<AwaitHealth>() => {
                return Err(Problem::failed("no start"));
            }
            "unfinished" => reply["interrupted"] = json!(true),
            "emptied" => reply["lost-data"] = json!(["/data"]),
            "retagged" => {
                reply["tags"] = json!([["app:1", "new"]]);
                reply["running-builds"] = json!([["app", "old"]]);
            }
            "unsaved" => reply["unsaved"] = json!(["app"]),
            "off" => return Err(Problem::Unreachable(String::new())),
            _ => {}
        }
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.0.copy(from, to, folder)
    }
}

/// Returns the calls of a command, followed by its refusals.
fn course(installed: &str, file: &str, state: &'static str, command: &str) -> String {
    let nodes = Watched(Simulation::default(), state, Mutex::default());
    deploy(&nodes.0, &version_of(installed.to_owned()), &options());
    let words: Vec<&str> = command.split(' ').collect();
    let work = match words[0] {
        "restart" => Maintenance::Restart(words[1].to_owned()),
        "uninstall" => Maintenance::Uninstall,
        _ => Maintenance::Reboot(Reboot {
            nodes: words.iter().filter(|word| word.starts_with("n-")).map(ToString::to_string).collect(),
            upgrade: words.contains(&"upgrade"),
            if_needed: words.contains(&"if-needed"),
        }),
    };
    let options = Options { dry_run: words.contains(&"dry"), ..options() };
    let (outcome, _) =
        run_request(&nodes, &version_of(file.to_owned()), &Request::from_maintenance(&work), &options);
    locked(&nodes.2).extend(outcome.result.and_then(Result::err).unwrap_or_default());
    locked(&nodes.2).join(", ") + &refusals(&outcome.schedule.plan)
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_steps_and_the_refusals_follow_from_the_state() {
    let mut wrong = Vec::new();
    for (state, command, expected) in [
        ("", "reboot n-1", "out, n-1 boots, in"),
        ("", "reboot dry", ""),
        ("active", "reboot n-2 n-3", "n-3 boots, n-2 boots"),
        ("due", "reboot if-needed", "n-2 boots"),
        ("due", "reboot n-2 n-3 if-needed upgrade", "n-2 upgrade, n-2 boots, n-3 upgrade"),
        ("", "reboot n-1 upgrade", "out, n-1 upgrade, n-1 boots, in"),
        ("sick", "reboot n-1 n-2", "n-2 boots, out, n-1 boots, in"),
        ("sick", "reboot n-1", "last-instance --interrupt app"),
        ("breaks", "reboot n-2 n-3", "n-2 boots, n-2: no start"),
        ("unfinished", "reboot", "undeployed"),
        ("emptied", "restart app", "undeployed"),
        ("retagged", "reboot", "other-build --accept other-build"),
        ("unsaved", "reboot", "unsaved-data --accept unsaved-data"),
        ("unsaved", "restart app", "unsaved-data --accept unsaved-data"),
        ("unsaved", "restart queue", "out, n-1 restart=queue, in"),
        ("off", "uninstall", "unreachable --skip n-2"),
        ("", "restart queue", "out, n-1 restart=queue, in"),
        ("active", "restart store", "n-3 restart=store, out, n-1 restart=store, in, n-2 restart=store"),
        ("unfinished", "uninstall", "-n-1, -n-3, -n-2, -lb"),
    ] {
        let found = course(SITE, SITE, state, command);
        wrong.extend((found != expected).then_some((state, command, found)));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    let pair = SITE.edited("placement: n, active", "placement: [n-1, n-2], active");
    assert_eq!(course(&pair, &pair, "", "reboot"), "quorum --interrupt store");
    assert_eq!(course(SITE, &pair, "", "reboot"), "undeployed");
    let other = SITE.edited("name: site", "name: other").edited(":1'", ":2'");
    assert_eq!(course(SITE, &other, "", "uninstall"), "other-cluster");
}

#[test]
fn the_drill_reports_only_what_the_simulation_does_not_predict() {
    let client = "  shop: {image: 'shop:1', placement: n, requires: store}\n";
    let (nodes, version) = (Simulation::default(), version_of(format!("{SITE}{client}")));
    deploy(&nodes, &version, &options());
    let (survey, topology) = (deploy(&nodes, &version, &options()).0.survey, &version.topology);
    let [away, other] = ["n-1", "n-3"].map(|name| topology.node_named(name).unwrap());
    // A word has the services that fail on n-3 in one round.
    for (rounds, expected) in [
        ("worker worker", "behaved as"),
        ("worker+store worker", "behaved as"),
        ("worker+shop worker", "behaved as"),
        ("worker worker+store", "failover had not ended"),
        ("worker+app worker", "app failed on n-3, which `simulate` does not predict: no. If it needs"),
        ("- -", "worker stayed healthy"),
        ("-", "too short"),
        ("- silent", "n-3 could not be checked"),
    ] {
        let mut drill = Drill::default();
        for round in rounds.split(' ') {
            let health = ["app", "shop", "store", "worker"].map(|name| InstanceHealth {
                name: name.to_owned(),
                problem: round.contains(name).then(|| "no".to_owned()),
            });
            let reply = (round != "silent").then(|| Health { instances: health.into() });
            drill.add(topology, &survey, vec![(other, reply)]);
        }
        let found = drill.findings(topology, &survey, away);
        assert!(found.len() == 1 && found[0].contains(expected), "{rounds}: {found:?}");
    }
}

#[test]
fn a_reboot_interrupts_the_clients_that_use_the_first_proxy() {
    let file = "
name: site
nodes: {n: {hosts: {a: 10.0.1.1, b: 10.0.1.2, c: 10.0.1.3, d: 10.0.1.4}, os: debian-13, engine: docker-29}}
load-balancers:
  hub: {kind: haproxy, placement: [a, b], targets: [c, d], listeners: {listen: 7000/tcp, forward: 81/tcp}}
services:
  store: {image: 'store:1', placement: [c, d], publish: '81:80', health: /up}
  app: {image: 'app:1', placement: CLIENTS, traffic-to: hub, requires: hub, listen: 80, health: /up}
";
    for (clients, node, expected) in [
        ("[c, d]", "a", "app: it connects to hub on a, which reboots"),
        ("[b, c]", "a", "app: some of its instances connect to hub on a, which reboots"),
        ("[c, d]", "b", ""),
        ("[a, b]", "a", ""),
    ] {
        let (nodes, version) = (Simulation::default(), version_of(file.replace("CLIENTS", clients)));
        deploy(&nodes, &version, &options());
        let reboot = Maintenance::Reboot(Reboot { nodes: vec![node.to_owned()], ..Reboot::default() });
        let dry_run = Options { dry_run: true, ..options() };
        let (outcome, _) = run_request(&nodes, &version, &Request::from_maintenance(&reboot), &dry_run);
        let interruptions = &outcome.schedule.plan.interruptions;
        let rows: Vec<String> =
            interruptions.iter().map(|row| format!("{}: {}", row.name, row.reason)).collect();
        assert_eq!(rows.join("; "), expected, "{clients}, {node}");
    }
}
