//! `plan` prints the steps that `deploy` runs. The test with accidents compares both on real nodes too.

use std::fmt::Write as _;

use fastrand::Rng;

use super::{Site, follow_advice, options, percent, refusals, run, version_of};
use crate::deploy::simulation::processes::Complete;
use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{Plan, State, plan};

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
    text.edited("nodes: {", &format!("nodes: {{{pools}"))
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

/// The assumed nodes have to report all that an option needs.
#[test]
fn plan_has_no_refusal_after_the_options_that_it_advises() {
    let shop = |node: &str, image: &str, keep: &str| {
        version_of(format!(
            "name: shop
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2, b: 10.0.0.3}}}}}}
backups: {{to: /backups, keep: {keep}}}
services:
  orders: {{image: '{image}', placement: {node}, volumes: 'rows:/var/lib/postgresql/data', backup: '@daily'}}"
        ))
    };
    let old = shop("a", "postgres:15.8", "30d");
    for (new, advice) in [
        (shop("a", "postgres:17.2", "30d"), "data-format --upgrade orders"),
        (shop("a", "postgres:17.2", "7d"), "data-format --upgrade orders"),
        (shop("b", "postgres:15.8", "30d"), "data-elsewhere --move orders"),
        (shop("a", "postgres:15.9", "30d"), ""),
    ] {
        let mut options = options();
        let first = plan(&old, &new, &options);
        assert_eq!(refusals(&first), advice);
        follow_advice(&mut options, &first.obstacles);
        assert_eq!(refusals(&plan(&old, &new, &options)), "", "{advice}");
    }
}
