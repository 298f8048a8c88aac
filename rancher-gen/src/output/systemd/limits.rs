//! The limits of a host process as directives of its unit.

use itertools::Itertools as _;
use rancher_topology::topology::{NodeId, Service, Topology};

/// Returns a line `DIRECTIVE=VALUE` for each limit. Sources: systemd.exec(5), systemd.kill(5),
/// systemd.resource-control(5), and systemd's NEWS for the versions.
pub(crate) fn limits(service: &Service, version: u16) -> Vec<String> {
    let options = &service.options;
    let amount = |limit: i64| if limit < 0 { "infinity".to_owned() } else { limit.to_string() };
    let ulimits = options.ulimits.iter().map(|(name, limit)| {
        let has_both = limit.soft != limit.hard && version >= 229;
        let soft = if has_both { amount(limit.soft) + ":" } else { String::new() };
        format!("Limit{}={soft}{}", name.to_ascii_uppercase(), amount(limit.hard))
    });
    let memory = if version >= 231 { "MemoryMax" } else { "MemoryLimit" };
    let others = [
        options.mem_limit.map(|limit| format!("{memory}={}", limit.bytes)),
        options.cpus.map(|cpus| format!("CPUQuota={}%", cpus.thousandths.div_ceil(10))),
        options.stop_signal.as_ref().map(|signal| format!("KillSignal={signal}")),
        // 0 would turn the timeout off.
        options.stop_grace_period.map(|time| format!("TimeoutStopSec={}ms", time.milliseconds.max(1))),
    ];
    ulimits.chain(others.into_iter().flatten()).collect()
}

/// Returns the directive that gives a host process its `cap-add` and its low port, also without root.
pub(crate) fn capabilities(topology: &Topology, service: &Service, node: NodeId) -> Option<String> {
    let for_port = topology.low_port_without_root(service).map(|_| "NET_BIND_SERVICE");
    let names: Vec<&str> = service.options.cap_add.iter().map(String::as_str).chain(for_port).collect();
    if names.is_empty() || !topology.pool_of(node).has_ambient_capabilities() {
        return None;
    }
    Some(format!("AmbientCapabilities=CAP_{}", names.iter().sorted().dedup().join(" CAP_")))
}
