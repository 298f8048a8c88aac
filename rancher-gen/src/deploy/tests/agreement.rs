//! `plan` prints the steps that `deploy` runs. The test with accidents compares both on real nodes too.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::sync::Mutex;

use fastrand::Rng;

use super::simulation::{Files, Simulation, below, image_in};
use super::{Site, follow_advice, options, percent, refusals, run, version_of};
use crate::deploy::{Plan, State, plan};
use crate::remote::{Action, Host, JobState, Nodes, Problem, Registered, Reply, locked};

/// Simulated nodes that also have host processes, timers, downloads and Kubernetes. They know only their own files.
#[derive(Default)]
struct Complete {
    nodes: Simulation,
    /// The name of each node, and the folder that it has installed.
    installed: Mutex<BTreeMap<Ipv4Addr, (String, Files)>>,
}

/// Returns the rest of the line of a file that starts with a key.
fn value<'f>(files: &'f Files, file: &str, key: &str) -> Option<&'f str> {
    files
        .get(file)?
        .lines()
        .find_map(|line| line.strip_prefix(key))
        .map(|text| text.trim_matches(['\'', '"']))
}

fn processes(files: &Files) -> impl Iterator<Item = String> {
    value(files, "node.conf", "PROCESSES=").unwrap_or_default().split_whitespace().map(str::to_owned)
}

fn downloads(files: &Files) -> BTreeSet<&str> {
    let lines = files.values().flat_map(|text| text.lines());
    lines
        .filter(|line| ["    image: ", "package\t", "K8S_VERSION="].iter().any(|key| line.starts_with(key)))
        .collect()
}

impl Complete {
    fn add_state(&self, host: &Host, reply: &mut Reply) {
        let all = locked(&self.installed);
        let Some((_, files)) = all.get(&host.address) else { return };
        let version = |files| value(files, "kubernetes.conf", "K8S_VERSION=").map(str::to_owned);
        for name in processes(files) {
            let is_first = all.iter().find(|(_, (_, own))| processes(own).any(|own| own == name)).unwrap().0
                == &host.address;
            let has_check = files["node.conf"]
                .split("ACTIVE=(")
                .nth(1)
                .is_some_and(|rows| rows.contains(&format!("'{name} ")));
            reply.active.extend((is_first && has_check).then(|| name.clone()));
            let release = version(files).filter(|_| name.starts_with("rke2"));
            reply.containers.extend(release.map(|own| [name.clone(), format!("rke2:{own}"), String::new()]));
            reply.health.push((name, None));
        }
        for (path, text) in below(files, "compose.job@") {
            let name = path.split(['@', '.']).nth(2).unwrap().to_owned();
            reply.jobs.push(JobState { name, image: image_in(&text), ..JobState::default() });
        }
        let registered = all.iter().filter_map(|(address, (name, files))| {
            Some(Registered {
                name: name.clone(),
                address: address.to_string(),
                is_ready: true,
                version: version(files)?,
                is_drained: false,
            })
        });
        reply.kubernetes.nodes =
            processes(files).any(|name| name == "rke2-server").then(|| registered.collect());
        reply.kubernetes.has_joined = version(files).is_some();
        reply.kubernetes.version = version(files).unwrap_or_default();
    }

    fn add_changes(&self, host: &Host, new: &Files, reply: &mut Reply) {
        let old = &locked(&self.installed).get(&host.address).cloned().unwrap_or_default().1;
        for name in processes(new) {
            let settings = format!("processes/{name}/settings");
            let differs = |key| value(old, &settings, key) != value(new, &settings, key);
            reply.restarts.extend(differs("definition").then(|| name.clone()));
            reply.reloads.extend(
                (differs("contents") && value(new, &settings, "reloads").is_some()).then(|| name.clone()),
            );
            reply.wanted.push(name);
        }
        for start in ["processes/", "systemd/", "kubernetes.conf", "health.sh", "start.", "prepare."] {
            reply.changed |= below(old, start) != below(new, start);
            reply.put.extend(
                below(new, start)
                    .into_iter()
                    .filter(|(path, text)| old.get(path) != Some(text))
                    .map(|(path, _)| path),
            );
        }
        reply.pull = !reply.installed || !downloads(new).is_subset(&downloads(old));
        reply.kubernetes.has_charts = below(old, "charts/") == below(new, "charts/");
    }
}

impl Nodes for Complete {
    fn watch(&self, host: &Host, action: Action<'_>, _: &dyn Fn(&str)) -> Result<Reply, Problem> {
        let action = if matches!(action, Action::Start(..)) { Action::Install(None, &[]) } else { action };
        let mut reply = self.nodes.call(host, action)?;
        let new = locked(&self.nodes.0).nodes[&host.address].new.clone();
        match action {
            Action::Install(..) => {
                drop(locked(&self.installed).insert(host.address, (host.name.clone(), new)));
            }
            Action::Claim(_) => self.add_state(host, &mut reply),
            Action::Inspect(_) => {
                self.add_state(host, &mut reply);
                self.add_changes(host, &new, &mut reply);
            }
            _ => {}
        }
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Reply, Problem> {
        self.nodes.copy(from, to, folder)
    }
}

/// Returns a site with a migration, a timer, a load balancer and Kubernetes, as far as `parts` has them.
/// Each of `values` is 1 or 2, and chooses one of their settings.
fn text(site: &Site, parts: [bool; 2], values: [u8; 9]) -> String {
    let [tag, runner, timer, balancers, port, agents, servers, release, rancher] = values;
    let (mut text, mut pools) = (site.text(), String::new());
    let mut pool = |name: &str, count: u8, first: u8, engine: &str| {
        let _ = write!(
            pools,
            "{name}: {{count: {count}, first-address: 10.0.1.{first}, os: debian-13, engine: {engine}}}, "
        );
    };
    let server = site.services[0].name;
    let _ = writeln!(
        text,
        "  migrate: {{image: 'web:{tag}', placement: n-{runner}, job: true, traffic-to: {server}}}"
    );
    let _ = writeln!(
        text,
        "  web: {{image: 'web:{tag}', placement: n, after: migrate, publish: '8{port}:80', health: {{probe: {{tcp: 80}}}}}}"
    );
    if timer == 2 {
        let _ =
            writeln!(text, "  backup: {{image: 'web:{tag}', placement: n-1, schedule: '{port} 3 * * *'}}");
    }
    if parts[0] {
        pool("lb", balancers + 1, 31, "none");
        let listener = format!("{{listen: 80/tcp, forward: 8{port}/tcp}}");
        let _ = writeln!(
            text,
            "load-balancers: {{front: {{kind: haproxy, placement: lb, address: 10.0.1.99, targets: n, listeners: [{listener}]}}}}"
        );
    }
    if parts[1] {
        pool("a", agents, 41, "rke2");
        pool("s", servers + 2, 51, "rke2");
        let rancher = format!("{{version: 2.14.{rancher}, hostname: r.example.com}}");
        let _ = writeln!(
            text,
            "kubernetes: {{version: v1.35.{release}+rke2r1, servers: s, address: 10.0.1.100, rancher: {rancher}}}"
        );
    }
    text.replace("nodes: {", &format!("nodes: {{{pools}"))
}

/// Returns the descriptions of the tasks that ran.
fn compare(seed: u64) -> Vec<String> {
    let mut random = Rng::with_seed(seed);
    let (mut site, parts) = (Site::random(&mut random), [seed % 3 == 1, seed % 3 == 2]);
    let values = [(); 9].map(|()| random.u8(1..=2));
    let before = text(&site, parts, values);
    for _ in 0..random.u8(..3) {
        site.edit(&mut random);
    }
    let after = text(&site, parts, values.map(|own| if random.u8(..3) == 0 { 3 - own } else { own }));
    let told = format!("seed {seed}\n{before}\n{after}");
    let (nodes, old, new, mut options) =
        (Complete::default(), version_of(before), version_of(after), options());
    assert!(run(&nodes, &old, &options).1.is_success(), "{told}");
    loop {
        let (planned, (_, report)) = (plan(&old, &new, &options), run(&nodes, &new, &options));
        let view = |own: &Plan| {
            let tasks: Vec<_> = own
                .tasks
                .iter()
                .map(|one| format!("{} {} {}", one.step, one.node, one.description))
                .collect();
            (tasks, own.interruptions_table(), own.unchecked.clone(), refusals(own))
        };
        assert_eq!(view(&planned), view(&report.plan), "{told}");
        if !follow_advice(&mut options, &planned.obstacles) {
            assert!(
                report.is_success() && report.plan.tasks.iter().all(|one| one.state == State::Done),
                "{told}\n{:?}",
                report.errors
            );
            return planned.tasks.into_iter().map(|one| one.description).collect();
        }
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn plan_prints_the_steps_that_deploy_runs() {
    let all = (0..(3 * percent()).max(45)).flat_map(compare).collect::<Vec<_>>().join("\n");
    for kind in [
        "runs the job",
        "holds back",
        "removes the job",
        "schedules",
        "reloads haproxy",
        "copies",
        "snapshot",
        "is drained",
        "charts",
        "prepares to leave",
    ] {
        assert!(all.contains(kind), "no case has a step that {kind}");
    }
}
