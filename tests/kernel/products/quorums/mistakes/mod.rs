//! Starts real servers with the planted mistakes of tests/data/mistakes, and confirms that each one does harm.
//!
//! Each product has a table of checks. A check runs once with the correct file, as a control, and once with each of its mistakes.

mod cluster;
mod etcd;
mod sentinel;
mod zookeeper;

use std::fs;
use std::time::{Duration, Instant};

use itertools::Itertools as _;

use crate::support::examples::top;
use crate::support::mistakes::MistakeList;
use cluster::{Cluster, Servers};

/// Only ends a check that has failed. After a split vote, Sentinel waits two minutes before the next failover.
const LIMIT: Duration = Duration::from_mins(5);

/// An experiment whose result differs between the correct file and some mistakes.
struct Check {
    steps: &'static [Step],
    /// After the steps, these probes repeat until their joined output has all expected texts.
    probes: &'static [Probe],
    /// The texts with the correct file.
    correct: &'static [&'static str],
    mistakes: &'static [Confirmed],
}

struct Confirmed {
    /// The title in the list of mistakes.
    title: &'static str,
    /// The texts with this mistake. The correct file must not give them all.
    evidence: &'static [&'static str],
}

/// An action on a cluster. A pair of names is a node and a service.
enum Step {
    /// Repeats a probe until its output has the text.
    Until(Probe, &'static str),
    /// Kills the servers of a node.
    Crash(&'static str),
    /// Kills a server, and starts it in a new container with the same volumes.
    Recreate(&'static str, &'static str),
}

/// A source of text. It starts with the names of a node and a service.
#[derive(Debug)]
enum Probe {
    /// The output of a server, and its exit status if it has ended.
    Log(&'static str, &'static str),
    /// The output of a script with the container's files and environment.
    Shell(&'static str, &'static str, &'static str),
    /// The result of the rendered health check.
    Health(&'static str, &'static str),
}

/// Runs all checks for the list `NAME.txt`, and reports every failure.
fn confirm(name: &str, servers: &'static Servers, checks: &[Check]) {
    let list = MistakeList::read(&top().join(format!("tests/data/mistakes/{name}.txt")));
    let correct = fs::read_to_string(&list.correct_file).unwrap();
    let mut failures = Vec::new();
    for check in checks {
        let control = check.run(&correct, servers, check.correct).unwrap_or_else(|failure| {
            failures.push(format!("== The correct file\n{failure}"));
            String::new()
        });
        for Confirmed { title, evidence } in check.mistakes {
            let mistake = list.mistakes.iter().find(|mistake| mistake.title == *title).expect(title);
            if has_all(&control, evidence) {
                failures.push(format!("== {title}\nthe correct file also gives {evidence:?}:\n{control}"));
            }
            if let Err(failure) = check.run(&mistake.plant(&correct).text, servers, evidence) {
                failures.push(format!("== {title}\n{failure}"));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

impl Check {
    /// Starts a cluster, and returns the first output of the probes that has the expected texts.
    fn run(&self, text: &str, servers: &'static Servers, expected: &[&str]) -> Result<String, String> {
        let mut cluster = Cluster::start(text, servers);
        for step in self.steps {
            match step {
                Step::Until(probe, text) => {
                    wait_for(&mut cluster, std::slice::from_ref(probe), &[text])?;
                }
                Step::Crash(node) => cluster.crash(node),
                Step::Recreate(node, service) => cluster.recreate(node, service),
            }
        }
        wait_for(&mut cluster, self.probes, expected)
    }
}

impl Probe {
    fn read(&self, cluster: &mut Cluster) -> String {
        match self {
            Self::Log(node, service) => cluster.log(node, service),
            Self::Shell(node, service, script) => cluster.shell(node, service, script),
            Self::Health(node, service) => cluster.health(node, service),
        }
    }
}

/// Repeats probes until their output has the expected texts. The error has the last output.
fn wait_for(cluster: &mut Cluster, probes: &[Probe], expected: &[&str]) -> Result<String, String> {
    let start = Instant::now();
    loop {
        let output = probes.iter().map(|probe| probe.read(cluster)).join("\n");
        if has_all(&output, expected) {
            return Ok(output);
        }
        if start.elapsed() > LIMIT {
            return Err(format!("waited in vain for {expected:?} from {probes:?}:\n{output}"));
        }
        // Each try starts programs, which take CPU time from the servers.
        std::thread::sleep((start.elapsed() / 5).clamp(Duration::from_millis(300), Duration::from_secs(2)));
    }
}

fn has_all(output: &str, texts: &[&str]) -> bool {
    texts.iter().all(|text| output.contains(text))
}
