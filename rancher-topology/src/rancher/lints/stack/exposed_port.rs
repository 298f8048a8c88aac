//! Reports ports under `stated` that have no listener.

use super::Cluster;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Ports;
use crate::topology::Service;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-exposed-port",
    severity: Severity::Note,
    summary: "`stated.ports`, copied from a wiki page, lists ports that the service neither listens on nor publishes.",
    reason: "`docker ps` prints the ports from an image's `EXPOSE`, even if they have no listener. Every \
        `rancher/server` container shows `3306/tcp` and `8080/tcp`. In a wiki page, these ports look like connections \
        and cause unneeded firewall rules.",
    source: "rancher/rancher, `server/Dockerfile` (`EXPOSE 8080`, `EXPOSE 3306`); rancher/rancher#5528; Docker, \
             `docker ps`, column PORTS.",
    bad: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
        "    stated: {ports: \"80, 443, 3306\"}\n",
        "  agent: {image: \"rancher/agent:v1.0.2\", placement: node, network: host}\n",
    ),
    good: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
        "    stated: {ports: \"80, 443\"}\n",
        "  agent: {image: \"rancher/agent:v1.0.2\", placement: node, network: host}\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    for service in cluster.services() {
        let Some(cell) = &service.written.stated.ports else { continue };
        let carried = |ports: &Ports| {
            let mut meshes = cx.topology.meshes.iter().filter(|mesh| mesh.carries == service.id);
            meshes.any(|mesh| ports.range.contains(mesh.port))
        };
        let written = cell.as_str().split(',').filter_map(|word| word.trim().parse().ok());
        let unused: Vec<Ports> =
            written.filter(|ports: &Ports| !uses_ports(service.is, *ports) && !carried(ports)).collect();
        let Some(first) = unused.first() else { continue };
        let names: Vec<String> = unused.iter().map(ToString::to_string).collect();
        let exposed = service.is.expose.iter().any(|ports| ports.range.overlaps(first.range));
        findings.push(
            LINT.finding(format!("`{}` does not listen on {}", service.is.name, names.join(", ")), cell.span)
                .why(if exposed {
                    "the ports come from the image's `EXPOSE`, which `docker ps` prints even without a listener"
                } else {
                    "the source page confuses ports that the service connects to with ports that it listens on"
                })
                .help("do not open these ports; the value stays in the rendered page and creates no flow"),
        );
    }
}

fn uses_ports(service: &Service, ports: Ports) -> bool {
    let published = service.publish.iter().any(|publish| {
        publish.protocol == ports.protocol
            && (publish.host.overlaps(ports.range) || publish.container.overlaps(ports.range))
    });
    let listens = |own: &Ports| own.protocol == ports.protocol && own.range.overlaps(ports.range);
    published || service.listen.iter().any(listens)
}
