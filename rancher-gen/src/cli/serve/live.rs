//! Asks the nodes for their state again and again, for `serve --live`.

use std::sync::mpsc::Sender;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use rancher_gen::output::map::Live;
use rancher_topology::Topology;
use rancher_topology::document::Deploy;

use super::Event;
use crate::cli::remote::{ConnectionArgs, locked};
use crate::cli::status;

/// The pause between two rounds. Systems Manager records each call, and limits their rate.
const PAUSE: Duration = Duration::from_secs(5);
const PAUSE_ON_AWS: Duration = Duration::from_secs(60);

/// Runs until there is no topology.
pub(super) fn follow(
    connection: &ConnectionArgs,
    current: &Mutex<Option<Arc<Topology>>>,
    events: &Sender<Event>,
) {
    loop {
        let Some(topology) = locked(current).clone() else { return };
        // A new connection for each round finds replaced nodes, and leaves nothing behind after Ctrl-C.
        let live = connection.open(&topology).map_or_else(
            |failure| {
                let mut live = Live::default();
                live.problems.push(failure.message());
                live
            },
            |connection| status::live(&*connection, &topology),
        );
        let _ = events.send(Event::Live(live));
        std::thread::sleep(if *topology.deploy == Deploy::SystemsManager { PAUSE_ON_AWS } else { PAUSE });
    }
}
