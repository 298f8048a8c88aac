//! Writes to a database with `placement` during an accident, and looks for each confirmed write afterwards.
//!
//! The failing node writes too, because a leader that is cut off confirms writes only to its own clients. The confirmations
//! are kept in this process, so they outlast the node.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use rancher_topology::failure::{Durability, Outcome, Simulation, Thing};
use rancher_topology::topology::{DatabaseCluster, DatabaseUser, NodeId};

use super::rounds::PATIENCE;
use super::{Context, Finding};
use crate::cli::Failure;
use crate::cli::trial::docker;
use crate::template::built_in_file;

const SCRIPT: &str = "trial/writes";

/// The clients of one database during one accident.
pub(super) struct Writers<'a> {
    database: &'a DatabaseCluster,
    user: &'a DatabaseUser,
    /// The password, as the script reads it.
    input: String,
    clients: Vec<Client>,
    observation: Observation,
}

struct Client {
    container: String,
    is_on_failing_node: bool,
    process: Child,
    arrivals: Receiver<ConfirmedWrite>,
    confirmed: Vec<ConfirmedWrite>,
}

struct ConfirmedWrite {
    id: String,
    time: Instant,
}

#[derive(Clone, Copy, Default)]
struct Observation {
    confirmed: usize,
    missing: usize,
    /// The longest time in which a client on another node had no write confirmed, if there is one.
    longest_pause: Option<Duration>,
    /// True if the writes have not resumed while the node was away, against the prediction.
    lacks_failover: bool,
    is_outage_predicted: bool,
    is_loss_predicted: bool,
}

impl<'a> Writers<'a> {
    /// Returns once each member's node has written. `outcome` is the prediction for the accident.
    pub(super) fn start(
        context: &Context<'_>,
        database: &'a DatabaseCluster,
        failing_node: NodeId,
        simulation: &Simulation<'_>,
        outcome: &Outcome,
    ) -> Result<Self, Finding> {
        let name = &database.name;
        let Some(user) = database.users.first() else {
            return Err(Finding::unconfirmed(format!(
                "{name} has no `users`, so the drill cannot write to it"
            )));
        };
        let server = Thing::Service(database.server);
        let fates = simulation.writes(outcome);
        let observation = Observation {
            is_outage_predicted: outcome.losses.contains_key(&server),
            is_loss_predicted: fates
                .iter()
                .any(|fate| fate.thing == server && fate.durability != Durability::Kept),
            ..Observation::default()
        };
        let input = format!("{}\0", context.secrets.value(&user.password).unwrap_or_default());
        let mut writers = Self { database, user, input, clients: Vec::new(), observation };
        if let Err(failure) = writers.start_clients(context, failing_node) {
            return Err(Finding::differs(&format!("the drill cannot write to {name}: {failure}")));
        }
        if !writers.clients.iter_mut().all(Client::await_write) {
            return Err(Finding::differs(&format!(
                "{name} takes no writes from some of its nodes, although all are up"
            )));
        }
        Ok(writers)
    }

    fn start_clients(&mut self, context: &Context<'_>, failing_node: NodeId) -> Result<(), Failure> {
        let Context { topology, trial, .. } = *context;
        for node in &topology[self.database.server].placement {
            let Some(container) = trial.node_container(topology[*node].machine_address)? else { continue };
            if self.clients.is_empty() {
                self.run(&container.name, "prepare")?;
            }
            let mut command = self.command(&container.name, "write");
            command.arg(topology[*node].name.as_str()).stderr(Stdio::null());
            let client = Client::start(&mut command, &self.input, container.name, *node == failing_node);
            self.clients.push(client.map_err(|error| Failure::io("docker exec", &error))?);
        }
        Ok(())
    }

    /// Waits until the other nodes write again. An earlier return of the node would prevent the failover.
    pub(super) fn await_failover(&mut self) {
        if !self.observation.is_outage_predicted {
            self.observation.lacks_failover = !self.await_other_nodes();
        }
    }

    fn await_other_nodes(&mut self) -> bool {
        self.clients.iter_mut().filter(|client| !client.is_on_failing_node).all(Client::await_write)
    }

    /// Ends the writes, and compares the confirmed ones with the table.
    pub(super) fn finish(mut self) -> Finding {
        let name = &self.database.name;
        if !self.await_other_nodes() {
            return Finding::differs(&format!("{name} takes no writes, although the node has returned"));
        }
        self.clients.iter_mut().for_each(Client::stop);
        let others = || self.clients.iter().filter(|client| !client.is_on_failing_node);
        // A database on a single node has no other client.
        let reader = others().chain(&self.clients).next().map_or_default(|client| client.container.as_str());
        let rows = match self.run(reader, "collect") {
            Ok(rows) => rows,
            Err(failure) => {
                return Finding::differs(&format!("the writes to {name} cannot be read: {failure}"));
            }
        };
        let stored: BTreeSet<&str> = rows.lines().collect();
        let confirmed = || self.clients.iter().flat_map(|client| &client.confirmed);
        let pauses =
            others().flat_map(|client| client.confirmed.windows(2)).map(|pair| pair[1].time - pair[0].time);
        let observation = Observation {
            confirmed: confirmed().count(),
            missing: confirmed().filter(|write| !stored.contains(write.id.as_str())).count(),
            longest_pause: pauses.max(),
            ..self.observation
        };
        observation.finding(name)
    }

    fn run(&self, container: &str, action: &str) -> Result<String, Failure> {
        docker::finish(&mut self.command(container, action), self.input.as_bytes())
    }

    fn command(&self, container: &str, action: &str) -> Command {
        let mut command = docker::command(&["exec", "--interactive"]);
        command.arg(format!("--env=PGPORT={}", self.database.port));
        command.arg(format!("--env=PGUSER={}", self.user.name));
        command.arg(format!("--env=PGDATABASE={}", *self.user.database));
        // Debian's /usr/bin/psql would start Perl for each write.
        let psql = format!("/usr/lib/postgresql/{}/bin/psql", self.database.major);
        command.args([container, "bash", "-c", built_in_file(SCRIPT), "writes", &psql, action]);
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        command
    }
}

impl Client {
    fn start(
        command: &mut Command,
        input: &str,
        container: String,
        is_on_failing_node: bool,
    ) -> std::io::Result<Self> {
        let mut process = command.spawn()?;
        if let Some(pipe) = &mut process.stdin {
            pipe.write_all(input.as_bytes())?;
        }
        let (sender, arrivals) = channel();
        if let Some(output) = process.stdout.take() {
            let lines = BufReader::new(output).lines().map_while(Result::ok);
            let mut writes = lines.map(|id| ConfirmedWrite { id, time: Instant::now() });
            std::thread::spawn(move || writes.try_for_each(|write| sender.send(write)));
        }
        Ok(Self { container, is_on_failing_node, process, arrivals, confirmed: Vec::new() })
    }

    /// Returns false if no further write is confirmed in time.
    fn await_write(&mut self) -> bool {
        self.confirmed.extend(self.arrivals.try_iter());
        let Ok(write) = self.arrivals.recv_timeout(PATIENCE) else { return false };
        self.confirmed.push(write);
        true
    }

    fn stop(&mut self) {
        drop(self.process.stdin.take());
        while let Ok(write) = self.arrivals.recv_timeout(PATIENCE) {
            self.confirmed.push(write);
        }
    }
}

/// The script ends with its input.
impl Drop for Client {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// The lease of the leader, the promotion and a client's timeout together take about half of this.
const SLOW_FAILOVER: Duration = Duration::from_secs(60);

impl Observation {
    fn finding(self, database: &str) -> Finding {
        let Self { confirmed, missing, .. } = self;
        let seconds = self.longest_pause.map(|pause| (pause + Duration::from_millis(500)).as_secs());
        let pause = seconds.map_or_default(|seconds| format!("{seconds} s without writes; "));
        let text = format!("{database}: {pause}{missing} of {confirmed} confirmed writes are missing");
        let finding = if missing > 0 && !self.is_loss_predicted {
            Finding::differs(&format!("{text}, but `simulate` predicts that all are kept"))
        } else if self.lacks_failover {
            Finding::differs(&format!(
                "{text}. Writes resumed only with the node, but `simulate` predicts a failover"
            ))
        } else if missing > 0 {
            Finding::ok(format!("{text}; `simulate` predicts this risk of its `replication`"))
        } else if self.is_outage_predicted {
            Finding::ok(format!("{text}; `simulate` predicts an outage until the node returns"))
        } else if self.longest_pause > Some(SLOW_FAILOVER) {
            Finding::unconfirmed(format!(
                "{text}. A failover should take about 30 s; repeat the drill on an idle machine"
            ))
        } else {
            Finding::ok(text)
        };
        let writes = WriteCounts {
            database: database.to_owned(),
            seconds_without_writes: seconds.unwrap_or_default(),
            confirmed,
            missing,
        };
        Finding { writes: Some(writes), ..finding }
    }
}

/// The writes to a database with `placement`, from before a node fails until the cluster is healthy again.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) struct WriteCounts {
    database: String,
    /// The longest time in which a client on another node had no write confirmed.
    seconds_without_writes: u64,
    confirmed: usize,
    /// The number of confirmed writes that the database lacks afterwards.
    missing: usize,
}

#[test]
fn only_what_simulate_does_not_predict_is_a_difference() {
    let usual = Observation { confirmed: 90, ..Observation::default() };
    for (observation, differs) in [
        (usual, false),
        (Observation { missing: 1, ..usual }, true),
        (Observation { missing: 1, is_outage_predicted: true, ..usual }, true),
        (Observation { missing: 1, is_loss_predicted: true, ..usual }, false),
        (Observation { lacks_failover: true, is_loss_predicted: true, ..usual }, true),
    ] {
        let finding = observation.finding("db");
        assert_eq!(finding.result == super::CheckResult::Differs, differs, "{}", finding.found);
    }
    let slow = Observation { longest_pause: Some(Duration::from_secs(150)), ..usual };
    assert_eq!(slow.finding("db").result, super::CheckResult::Unconfirmed);
}
