//! The folder `installer/stand-ins/CONTAINER`. The installer uses it to start a new version beside the old one.
//!
//! A stand-in has its own copies of configuration files and secrets, so it starts before any installed file changes.

use std::fmt::Write as _;

use rancher_topology::topology::{InstanceId, NodeId, Service, Topology};

use super::{Dialect, Stack, Twin, grace_seconds, prepare, view};
use crate::output::{Context, RenderError, Rendering, second_ports};
use crate::tree::Mode;

/// The seconds for open connections, if no load balancer sets them.
const DRAIN_TIME: u64 = 30;

pub(super) fn render(
    cx: &Context<'_>,
    node: NodeId,
    dialect: Dialect,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let topology = cx.topology;
    for instance in topology.containers_on(node).filter(|one| topology[topology[*one].service].starts_first())
    {
        let name = topology.container_name(instance);
        let folder = format!("nodes/{}/installer/stand-ins/{name}", topology[node].name);
        let stack = Stack::of_twin(Twin::StandIn(name.to_string()), instance);
        let view = view::stand_in(cx, instance, &stack, dialect)?;
        out.template(cx, &format!("{folder}/compose.yaml"), "compose/compose.yaml.j2", &view)?;
        prepare::render(cx, &format!("{folder}/prepare.sh"), &stack, out)?;
        out.file(
            &format!("{folder}/settings"),
            settings(topology, &topology[topology[instance].service])
                + &second_port_settings(topology, instance),
            Mode::Plain,
        )?;
    }
    Ok(())
}

fn settings(topology: &Topology, service: &Service) -> String {
    let balancers = topology
        .load_balancers
        .iter()
        .filter(|own| own.target_groups().any(|group| service.is_switched(group)));
    let drain =
        balancers.map(|own| own.drain_timeout.milliseconds.div_ceil(1_000)).max().unwrap_or(DRAIN_TIME);
    let mut text = format!("drain {drain}\nstop {}\n", grace_seconds(service));
    for own in service.switched_ports() {
        let address = own.address.filter(|own| !own.is_unspecified()).map_or_default(|own| format!(" {own}"));
        let _ = writeln!(text, "port {} {}{address}", own.host.first(), own.container.first());
    }
    text
}

/// `templates/node/state/stand-ins.sh` describes the keys.
fn second_port_settings(topology: &Topology, instance: InstanceId) -> String {
    let service = &topology[topology[instance].service];
    let (Some(second), Some(health)) = (service.second_port, &service.health) else { return String::new() };
    let mut text = format!("second {}\n", second.port);
    if second_ports::proxies_of(topology, second).iter().any(|proxy| *proxy != topology[instance].node) {
        let _ = writeln!(text, "remote-checks {}", health.interval.milliseconds.div_ceil(1_000));
    }
    text
}
