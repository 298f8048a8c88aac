//! Other programs test against `SimulatedNodes`, so these have to answer as real machines do.

use std::collections::BTreeMap;

use rancher_gen::deploy::{Cluster, Options, Secrets, SimulatedNodes, Version};
use serde_json::{Value, json};

use crate::pair::{PAIR, Pair};
use crate::support::edit::Edit as _;

const DATABASE: &str =
    "db: {placement: n-1, image: 'lab/idle:1', stop-signal: SIGKILL, volumes: '/srv/db:/data'}";
const MIGRATION: &str =
    "migrate: {placement: n-1, image: 'lab/servers:1', job: true, entrypoint: [sh, -c, exit]}";

fn web(image: &str, more: &str) -> String {
    format!(
        "web: {{placement: n, image: '{image}', stop-signal: SIGKILL, health: {{probe: {{command: [sh, -c, exit]}}}}{more}}}"
    )
}

/// Returns the parts of a report that do not depend on builds, times or the words of a node.
fn outline(report: &Value) -> Value {
    let list = |key: &str| report[key].as_array().unwrap().iter();
    let mut steps: BTreeMap<u64, Vec<[&Value; 3]>> = BTreeMap::new();
    // The real machines have no registry, and so have their images already.
    // They also take passwords for SSH at first, which simulated nodes never do.
    for task in list("tasks").filter(|task| task["action"] != "pull" && task["action"] != "restrict-logins") {
        let step = steps.entry(task["step"].as_u64().unwrap()).or_default();
        step.push([&task["node"], &task["action"], &task["state"]]);
    }
    json!({
        "result": report["result"],
        "stays-available": report["stays-available"],
        "steps": steps.into_values().collect::<Vec<_>>(),
        "obstacles": list("obstacles").map(|obstacle| &obstacle["id"]).collect::<Vec<_>>(),
    })
}

struct Both {
    real: crate::support::cluster::Cluster,
    simulated: SimulatedNodes,
}

impl Both {
    #[track_caller]
    fn deploy(&self, services: &[&str], options: &Options, words: &str, result: &str) {
        let head = PAIR.split_once("services:").unwrap().0;
        let file =
            format!("{head}container-firewall: off\nbackups: none\nservices:\n  {}\n", services.join("\n  "));
        self.real.write(&file);
        let printed = self.real.rancher_gen(&format!("deploy --yes --format json {words}")).output().unwrap();
        let real: Value = serde_json::from_slice(&printed.stdout).unwrap_or_else(|_| panic!("{printed:?}"));
        assert_eq!(real["result"], result, "{real:#}");

        let version = Version::load(&file, None, None).unwrap();
        let cluster = Cluster::simulated(version.topology(), &self.simulated, |_| {});
        let simulated = cluster.deploy(&version, &Secrets::default(), options, |_| Ok(true)).unwrap();
        assert_eq!(outline(&json!(simulated)), outline(&real), "{real}");

        for node in ["n-1", "n-2"] {
            assert_eq!(self.simulated.running_images(node), self.running_images(node), "{node}");
        }
        let is_healthy = self.real.rancher_gen("status").output().unwrap().status.success();
        assert_eq!(cluster.status().is_healthy(), is_healthy);
    }

    fn running_images(&self, node: &str) -> BTreeMap<String, String> {
        let lines = self.real.run(node, "docker ps --filter status=running --format '{{.Names}} {{.Image}}'");
        let rows = lines.lines().filter_map(|line| line.split_once(' '));
        // Docker starts a crashing container again and again.
        let others = rows.filter(|(_, image)| *image != "lab/web:broken");
        others.map(|(name, image)| (name.to_owned(), image.to_owned())).collect()
    }
}

#[test]
fn simulated_nodes_get_the_plans_and_the_results_of_real_ones() {
    let both = Both { real: Pair::new(2).cluster, simulated: SimulatedNodes::default() };
    for node in ["n-1", "n-2"] {
        both.real.run(node, "docker tag lab/idle:1 lab/web:1 && docker tag lab/idle:1 lab/web:2");
        both.real.build(node, "lab/web:broken", "#!/bin/sh\nexit 1\n");
    }
    both.simulated.break_image("lab/web:broken");
    let plain = &Options::default();
    let (first, second) = (web("lab/web:1", ""), web("lab/web:2", ", after: migrate"));

    both.deploy(&[&first, DATABASE], plain, "", "done");
    both.deploy(&[&first, DATABASE], plain, "", "unchanged");
    both.deploy(&[&second, MIGRATION, DATABASE], plain, "", "done");

    let broken = second.edited("web:2", "web:broken");
    both.deploy(&[&broken, MIGRATION, DATABASE], plain, "", "failed");
    both.deploy(&[&second, MIGRATION, DATABASE], plain, "", "done");

    both.real.run("n-1", "touch /srv/db/row");
    let moved = DATABASE.edited("n-1", "n-2");
    both.deploy(&[&second, MIGRATION, &moved], plain, "", "refused");
    let mut moving = Options::default();
    moving.moves.push("db".to_owned());
    both.deploy(&[&second, MIGRATION, &moved], &moving, "--move db", "done");
}
