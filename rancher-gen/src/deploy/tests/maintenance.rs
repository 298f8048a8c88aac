//! The calls and the refusals of `reboot`, `restart` and `uninstall`, and the findings of the drill.

use std::sync::Mutex;

use super::super::drill::Drill;
use super::super::{Maintenance, Reboot};
use super::{Options, Simulation, deploy, options, refusals, run, version_of};
use crate::remote::{Action, Host, Nodes, Problem, Reply, locked};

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
    fn watch(&self, host: &Host, action: Action<'_>, on_line: &dyn Fn(&str)) -> Result<Reply, Problem> {
        let (name, mut calls) = (&host.name, locked(&self.2));
        calls.extend(match action {
            Action::Maintain("due" | "wait" | "look") => None,
            Action::Maintain(work) => Some(format!("{name} {work}")),
            Action::Reboot => Some(format!("{name} boots")),
            Action::Uninstall => Some(format!("-{name}")),
            Action::Drain(..) => Some("out".to_owned()),
            Action::Undrain(..) => Some("in".to_owned()),
            Action::Install(..) | Action::Record(_) => panic!("{action:?}"),
            _ => None,
        });
        let mut reply = self.0.watch(host, action, on_line)?;
        if matches!(action, Action::HasBooted) {
            locked(&self.0.0).nodes.get_mut(&host.address).unwrap().is_locked = false;
            reply.changed = true;
        }
        let has_booted = calls.contains(&"n-2 boots".to_owned());
        match if name == "n-2" { self.1 } else { "" } {
            "active" => reply.active.push("store".to_owned()),
            "due" => reply.needs_reboot = true,
            "sick" if !has_booted => reply.health = vec![("app".to_owned(), Some("it hangs".to_owned()))],
            "breaks" if has_booted && matches!(action, Action::Maintain("wait")) => {
                return Err(Problem::failed("no start"));
            }
            "unfinished" => reply.interrupted = true,
            "emptied" => reply.lost_data.push("/data".to_owned()),
            "retagged" => {
                reply.tags.push(["app:1", "new"].map(str::to_owned));
                reply.running_builds.push(["app", "old"].map(str::to_owned));
            }
            "off" => return Err(Problem::Unreachable(String::new())),
            _ => {}
        }
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Reply, Problem> {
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
    let options = Options { maintenance: Some(work), dry_run: words.contains(&"dry"), ..options() };
    let (outcome, _) = run(&nodes, &version_of(file.to_owned()), &options);
    locked(&nodes.2).extend(outcome.result.and_then(Result::err).unwrap_or_default());
    locked(&nodes.2).join(", ") + &refusals(&outcome.plan)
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
        ("off", "uninstall", "unreachable --skip n-2"),
        ("", "restart queue", "out, n-1 restart=queue, in"),
        ("active", "restart store", "n-3 restart=store, out, n-1 restart=store, in, n-2 restart=store"),
        ("unfinished", "uninstall", "-n-1, -n-3, -n-2, -lb"),
    ] {
        let found = course(SITE, SITE, state, command);
        wrong.extend((found != expected).then_some((state, command, found)));
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
    let pair = SITE.replace("placement: n, active", "placement: [n-1, n-2], active");
    assert_eq!(course(&pair, &pair, "", "reboot"), "quorum --interrupt store");
    assert_eq!(course(SITE, &pair, "", "reboot"), "undeployed");
    let other = SITE.replace("name: site", "name: other").replace(":1'", ":2'");
    assert_eq!(course(SITE, &other, "", "uninstall"), "other-cluster");
}

#[test]
fn the_drill_reports_only_what_the_simulation_does_not_predict() {
    let (nodes, version) = (Simulation::default(), version_of(SITE.to_owned()));
    deploy(&nodes, &version, &options());
    let (survey, topology) = (deploy(&nodes, &version, &options()).0.survey, &version.topology);
    let [away, other] = ["n-1", "n-3"].map(|name| topology.node_named(name).unwrap());
    // A word has the services that fail on n-3 in one round.
    for (rounds, expected) in [
        ("worker worker", "behaved as"),
        ("worker+store worker", "behaved as"),
        ("worker worker+store", "failover had not ended"),
        ("worker+app worker", "app failed on n-3, which `simulate` does not predict: no. If it needs"),
        ("- -", "worker stayed healthy"),
        ("-", "too short"),
        ("- silent", "n-3 could not be checked"),
    ] {
        let mut drill = Drill::default();
        for round in rounds.split(' ') {
            let health = ["app", "store", "worker"]
                .map(|name| (name.to_owned(), round.contains(name).then(|| "no".to_owned())));
            let reply = (round != "silent").then(|| Reply { health: health.into(), ..Reply::default() });
            drill.add(topology, &survey, vec![(other, reply)]);
        }
        let found = drill.findings(topology, &survey, away);
        assert!(found.len() == 1 && found[0].contains(expected), "{rounds}: {found:?}");
    }
}
