//! Reports a Docker version that Rancher 1.x was not tested with.

use super::{Cluster, pools};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::rancher::release::ENGINE;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-engine-untested",
    severity: Severity::Note,
    summary: "Rancher 1.0 and 1.1 were not tested with this Docker version.",
    reason: "These releases document only Docker 1.10.3, and their host installation script installs that version. \
        Later versions often work, but are untested.",
    source: "The documentation of v1.0 and v1.1, \"Requirements\": Docker 1.10.3; rancher/cattle, setting \
             `engine.install.url` (`install-docker/1.10.sh`).",
    bad: example!(
        "nodes:\n",
        "  node:\n",
        "    count: 3\n",
        "    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}\n",
        "    os: centos-7\n",
        "    engine: docker-1.12.6\n",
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
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    for (_, pool) in pools(&cluster) {
        if pool.engine.version.at_least(1, 11) && !pool.engine.refuses_api_1_22() {
            findings.push(
                LINT.finding(
                    format!("{} is untested with Rancher 1.0 and 1.1", pool.engine.value),
                    pool.engine.span,
                )
                .why("Rancher's documentation lists only Docker 1.10.3")
                .help(format!("write `engine: {ENGINE}`, or test this version before you rely on it"))
                .suggest(vec![Edit::replace(pool.engine.span, ENGINE)]),
            );
        }
    }
}
