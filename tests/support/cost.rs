//! The cost of an operator's command on the machines, in counts that hardly depend on their speed.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Stdio};

use super::cluster::{Cluster, Machine};
use super::tools::{program, run};

/// Sums over all machines. They cover the logins of the operator, without the work of systemd, its units and Docker's daemon.
#[derive(Debug, Default)]
pub struct Cost {
    pub processes: usize,
    pub docker_calls: usize,
    pub sent_kilobytes: usize,
}

impl Cost {
    pub fn of(cluster: &Cluster, command: impl FnOnce()) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let log = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        let tracers: Vec<(&String, Child)> = cluster
            .machines
            .iter()
            .map(|(name, machine)| (name, trace_logins(machine, &log(name))))
            .collect();
        let before = sent_bytes(cluster);
        command();
        let mut cost = Self { sent_kilobytes: (sent_bytes(cluster) - before) / 1000, ..Self::default() };
        for (name, mut tracer) in tracers {
            // With this signal, strace lets the traced processes go on.
            run(program("bash").args(["-c", &format!("kill -INT {}", tracer.id())]));
            tracer.wait().unwrap();
            for line in fs::read_to_string(log(name)).unwrap().lines() {
                let is_start = [" clone(", " clone3(", " vfork("].iter().any(|call| line.contains(call));
                cost.processes += usize::from(is_start && !line.contains("CLONE_THREAD"));
                cost.docker_calls += usize::from(line.contains(r#" execve("/usr/bin/docker","#));
            }
        }
        cost
    }
}

/// Returns when strace follows the machine's SSH server and all that it starts.
fn trace_logins(machine: &Machine, log: &str) -> Child {
    let server =
        run(program("pgrep").args(["--parent", &machine.first_process(), "--oldest", "--exact", "sshd"]));
    let mut strace = program("strace");
    strace.args(["--follow-forks", "--trace=clone,clone3,?vfork,execve", "--signal=none", "--output", log]);
    let mut tracer = strace.args(["--attach", server.trim()]).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(tracer.stderr.take().unwrap()).lines();
    let first_line = lines.next().unwrap().unwrap();
    assert!(first_line.contains("attached"), "{first_line}");
    // It announces each further process too, and would stop at a full pipe.
    std::thread::spawn(move || lines.count());
    tracer
}

fn sent_bytes(cluster: &Cluster) -> usize {
    let table = run(cluster.operator.command("cat").arg("/proc/net/dev"));
    let counters = table.lines().filter_map(|line| line.split_once(':'));
    let outer = counters.filter(|(name, _)| name.trim() != "lo");
    outer.map(|(_, counters)| counters.split_whitespace().nth(8).unwrap().parse::<usize>().unwrap()).sum()
}
