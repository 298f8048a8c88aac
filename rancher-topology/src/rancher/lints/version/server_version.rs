//! Reports a release without a cluster manager.

use indexmap::IndexMap;

use super::{Cluster, at_all};
use crate::diagnostic::Severity;
use crate::document::Spanned;
use crate::lint::{Context, Findings, Found, Lint, edit};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-version",
    severity: Severity::Error,
    summary: "The server's release has no cluster manager.",
    reason: "The cluster manager was added in v1.0.1 and removed in v1.2.0, which forms a cluster without a script, \
        ZooKeeper, Redis or tunnels. Releases without a cluster manager have no `ha` command, so the container exits \
        at once and restarts endlessly.",
    source: "rancher/rancher, `server/bin/ha`: added between v1.0.0 and v1.0.1, removed between v1.1.4 and v1.2.0.",
    bad: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.6.30\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    good: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let mut wrong: IndexMap<&str, Vec<&Spanned<String>>> = IndexMap::new();
    for (service, image) in cluster.servers() {
        let Some(release) = image.release() else { continue };
        if let Some(tag) = image.tag.filter(|_| !release.has_cluster_manager()) {
            wrong.entry(tag).or_default().push(&service.written.image);
        }
    }
    for (tag, places) in wrong {
        let finding = LINT
            .finding(format!("rancher/server {tag} has no cluster manager"), places[0].span)
            .why("only v1.0.1 to v1.1.4 support this kind of high availability")
            .help("write `rancher/server:v1.1.4`, the last release with a cluster manager")
            .suggest(places.iter().map(|image| edit::with_tag(image, "v1.1.4")).collect());
        findings.push(at_all(finding, places[1..].iter().map(|image| image.span), "here as well"));
    }
    let image = cx.topology[cluster.is.cluster_manager].image_reference();
    if image.is_none_or(|image| image.release().is_none() && !(image.is("rancher/server") && image.moves())) {
        let name = &cx.topology[cluster.is.cluster_manager].name;
        findings.unchecked(&LINT, format!("the image of `{name}` has no release tag"));
    }
}
