//! Reports a Docker version that the cluster manager cannot use.

use super::{Cluster, pools};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::rancher::release::ENGINE;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-engine",
    severity: Severity::Error,
    summary: "The Docker version does not support the API version that the cluster manager uses.",
    reason: "The cluster manager uses Docker API 1.22 and starts its containers with `tmpfs` mounts. Docker before \
        1.10 supports neither. Docker 25.0 and later rejects API versions before 1.24. In both cases the cluster \
        manager cannot start any container.",
    source: "rancher/cluster-manager v0.1.5, `docker/docker.go`; Docker Engine API version history (1.22 with \
             1.10); Docker, \"Deprecated Engine features\": API versions before 1.24 disabled from v25.0.",
    bad: example!(
        "nodes:\n",
        "  node:\n",
        "    count: 3\n",
        "    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}\n",
        "    os: centos-7\n",
        "    engine: docker-27.3.1\n",
        "    groups: nodes\n",
    ),
    good: example!(
        "nodes:\n",
        "  node:\n",
        "    count: 3\n",
        "    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}\n",
        "    os: centos-7\n",
        "    engine: docker-1.10.3\n",
        "    groups: nodes\n",
    ),
    instead_of: &["engine-package"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    for (_, pool) in pools(&cluster) {
        let why = if !pool.engine.has_api_1_22() {
            "this version supports neither API 1.22 nor `tmpfs` mounts"
        } else if pool.engine.refuses_api_1_22() {
            "this version rejects API versions before 1.24, and the cluster manager uses 1.22"
        } else {
            continue;
        };
        findings.push(
            LINT.finding(
                format!("the cluster manager cannot start containers on {}", pool.engine.value),
                pool.engine.span,
            )
            .why(why)
            .help(format!("write `engine: {ENGINE}`, which Rancher 1.0 and 1.1 support"))
            .suggest(vec![Edit::replace(pool.engine.span, ENGINE)]),
        );
    }
}
