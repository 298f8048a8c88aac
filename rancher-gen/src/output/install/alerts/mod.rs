//! The watcher of the alerts, with its settings and units.
//!
//! The scripts in `templates/alerts/` decide on the node, because timers run them. `templates/node/checks/all.sh` is the one
//! list of problems for `status` and the alerts.

mod meanings;

use rancher_topology::failure::Simulation;
use rancher_topology::topology::{Alerts, NodeId};
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering};
use crate::tree::Mode;

/// The second at which the other nodes check themselves, shortly before the first reporter asks them.
const CHECK_SECOND: usize = 45;

#[derive(Serialize)]
struct View<'t> {
    node: &'t str,
    address: String,
    port: u16,
    systemd: u16,
    second: usize,
    reporter: Option<&'t Reporter>,
}

/// The settings that all reporters share.
#[derive(Serialize)]
struct Reporter {
    cluster: String,
    environment: String,
    webhook: String,
    heartbeat: Option<String>,
    reporters: String,
    nodes: Vec<meanings::OfNode>,
    services: Vec<meanings::OfService>,
}

fn reporter(cx: &Context<'_>, alerts: &Alerts) -> Reporter {
    let topology = cx.topology;
    let (nodes, services) = meanings::all(&Simulation::with_flows(topology, cx.flows));
    let names: Vec<&str> = alerts.reporters.iter().map(|node| topology[*node].name.as_str()).collect();
    Reporter {
        cluster: topology.name.to_string(),
        environment: topology.environment.as_ref().map_or_default(ToString::to_string),
        webhook: alerts.webhook.to_string(),
        heartbeat: alerts.heartbeat.as_ref().map(ToString::to_string),
        reporters: names.join(" "),
        nodes,
        services,
    }
}

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let Some(alerts) = &topology.alerts else { return Ok(()) };
    let position = alerts.reporters.iter().position(|own| *own == node);
    let shared = position.map(|_| cx.once(|| Ok(reporter(cx, alerts)))).transpose()?;
    let view = View {
        node: &topology[node].name,
        address: topology[node].address.to_string(),
        port: alerts.port.as_ref().map_or(0, |own| own.value),
        systemd: topology.pool_of(node).systemd,
        second: position.map_or(CHECK_SECOND, |own| 60 * own / alerts.reporters.len()),
        reporter: shared.as_deref(),
    };
    let folder = format!("nodes/{}", view.node);
    let mut units = vec![(".service", "alerts/watch.service.j2"), (".timer", "alerts/watch.timer.j2")];
    if alerts.port.is_some() {
        units.extend([(".socket", "alerts/note.socket.j2"), ("@.service", "alerts/note.service.j2")]);
    }
    for (ending, template) in units {
        out.template(cx, &format!("{folder}/systemd/{}{ending}", Alerts::UNIT), template, &view)?;
    }
    out.template(cx, &format!("{folder}/alerts/node.conf"), "alerts/node.conf.j2", &view)?;
    out.file(&format!("{folder}/alerts/watch.sh"), cx.shared("alerts/watch.sh.j2")?, Mode::Executable)
}
