//! Reports a missing registration URL.

use super::Cluster;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::Origin;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-registration-url",
    severity: Severity::Warning,
    summary: "The topology file does not set the URL where hosts register.",
    reason: "Hosts, agents and the server's own workers connect to the registration URL, and the self-signed \
        certificate is issued for its host name. The default is a name in the private network, which hosts outside \
        that network cannot resolve.",
    source: "rancher/cattle v0.159.7, `haconfig/script.ftl` (`CATTLE_HA_HOST_REGISTRATION_URL`); \
             rancher/cluster-manager v0.1.5, `cluster/cluster_service.go` (`DEFAULT_CATTLE_API_HOST`); \
             rancher/rancher#4426.",
    bad: "rancher-1: {cluster-manager: rancher-ha, database: db, load-balancer: front}\n",
    good: example!(),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    if cluster.is.registration_url.origin == Origin::Stated {
        return;
    }
    let url = &*cluster.is.registration_url;
    findings.push(
        LINT.finding("`registration-url` is not set", cluster.written.load_balancer.span)
            .here(format!("the default is `{url}`"))
            .why("hosts outside the network cannot resolve the default name, so they cannot register")
            .help("add `registration-url: https://HOST`, with a name that resolves to this load balancer"),
    );
}
