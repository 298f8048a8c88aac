//! Reports agents that are missing from a copied table of containers.

use super::Cluster;
use crate::diagnostic::Severity;
use crate::document::Stated;
use crate::lint::{Context, Findings, Found, Lint};
use crate::rancher::Release;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-missing-agents",
    severity: Severity::Note,
    summary: "The management stack, copied from a wiki page's table, omits Rancher's agents.",
    reason: "Every cluster node is also a host in the cluster's own Rancher environment. So it runs `rancher-agent` \
        and `rancher-agent-state`, started by a short-lived `rancher-ha-agent`. `rancher-agent` is privileged and \
        uses the host network. A container count or a review of root access that relies on the table would miss it.",
    source: "rancher/cluster-manager v0.1.5, `cluster/cluster_service.go`; rancher/rancher v1.1.4, \
             `agent/run.sh`.",
    bad: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db, stated: {heading: 3 x rancher-ha}}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    good: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db, stated: {heading: 3 x rancher-ha}}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
        "  agent: {image: \"rancher/agent:v1.0.2\", placement: node, network: host}\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let Some(manager) = cluster.manager() else { return };
    // Only a topology that was copied from a page has such a table.
    let copied = cluster.services().any(|service| service.written.stated != Stated::default());
    let has_agent = cluster
        .services()
        .any(|service| service.is.image_reference().is_some_and(|image| image.is("rancher/agent")));
    if !copied || has_agent {
        return;
    }
    let agent =
        cluster.release().and_then(Release::companions).map_or("v1.0.2", |companions| companions.agent);
    findings.push(
        LINT.finding("the list of services omits `rancher-agent` and `rancher-agent-state`", manager.name)
            .here("registers each node as a Rancher host")
            .why("both run on every node, and `rancher-agent` is privileged and uses the host network")
            .help(format!("add both services, with the image `rancher/agent:{agent}`")),
    );
}
