//! Asks the nodes for their state again and again, for `serve --live`.

use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::deploy::Cluster;
use crate::output::map::Live;
use rancher_topology::Topology;
use rancher_topology::document::Deploy;

use super::Event;
use crate::cli::connection::ConnectionArgs;
use crate::cli::input::Input;
use crate::cli::remote::locked;
use crate::cli::{advice, status};

/// The pause between two rounds. Systems Manager records each call, and limits their rate.
const PAUSE: Duration = Duration::from_secs(5);
const PAUSE_ON_AWS: Duration = Duration::from_secs(60);

/// The time that a round may take longer than the pause.
const PATIENCE: Duration = Duration::from_secs(25);

/// Runs until there is no topology.
pub(super) fn follow(
    input: &Input,
    connection: &ConnectionArgs,
    current: &Mutex<Option<Arc<Topology>>>,
    events: &Sender<Event>,
) {
    loop {
        let Some(topology) = locked(current).clone() else { return };
        let pause = if *topology.deploy == Deploy::SystemsManager { PAUSE_ON_AWS } else { PAUSE };
        let (done, running) = channel::<()>();
        let live = std::thread::scope(|scope| {
            // Old answers must not stay green while a round hangs.
            scope.spawn(move || {
                if running.recv_timeout(pause + PATIENCE) == Err(RecvTimeoutError::Timeout) {
                    let _ = events.send(Event::Live(unknown(
                        "the nodes are slow to answer, so their state is unknown".to_owned(),
                    )));
                }
            });
            // A new connection for each round finds replaced nodes, and leaves nothing behind after Ctrl-C.
            let cluster = connection
                .access(input, &topology)
                .and_then(|access| Cluster::open(&topology, access, |_| {}));
            let live = cluster.map(|cluster| status::live(cluster.status()));
            drop(done);
            live
        });
        let mut live = live.unwrap_or_else(|failure| unknown(failure.message()));
        let states = live.instances.values_mut().map(|health| &mut health.state);
        for text in live.problems.iter_mut().chain(states) {
            *text = advice::in_message(text).into_owned();
        }
        if advice::is_in_trial() {
            live.problems.insert(0, "this is the trial on this machine, and not the real cluster".to_owned());
        }
        let _ = events.send(Event::Live(live));
        std::thread::sleep(pause);
    }
}

fn unknown(problem: String) -> Live {
    let mut live = Live::default();
    live.problems.push(problem);
    live
}
