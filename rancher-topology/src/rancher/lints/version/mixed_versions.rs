//! Servers of different releases in one cluster.

use super::{Cluster, at_all};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::rancher::Release;
use crate::scalar::Image;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-mixed-versions",
    severity: Severity::Error,
    summary: "Services run the server's image with different tags.",
    reason: "A cluster manager starts all containers from its own image, and replaces any container with a different \
        image. With two tags in one cluster, containers are replaced endlessly. Replacing the parent container also \
        takes down all the others.",
    source: "rancher/cluster-manager v0.1.5, `docker/docker.go`; rancher/rancher#4733.",
    bad: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  redis: {image: \"rancher/server:v1.1.0\", placement: node}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    good: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.1.4\", placement: node, network: host, traffic-to: db}\n",
        "  redis: {image: \"rancher/server:v1.1.4\", placement: node}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.3\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    instead_of: &["mixed-image-versions"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let Some(manager) = cluster.manager() else { return };
    // Other lints report moving tags and releases without a cluster manager.
    let counts = |image: &Image<'_>| {
        let is_fixed = image.tag.is_some() && !Image { digest: None, ..*image }.moves();
        is_fixed && image.release().is_none_or(Release::has_cluster_manager)
    };
    let servers: Vec<_> = cluster.servers().filter(|(_, image)| counts(image)).collect();
    let Some((_, own)) = servers.iter().find(|(service, _)| service.id == manager.id) else { return };
    let (same, others): (Vec<_>, Vec<_>) = servers.iter().partition(|(_, image)| image.tag == own.tag);
    let (Some((first_same, _)), Some((first, image))) = (same.first(), others.first()) else { return };
    let (other, own) = (image.tag.unwrap_or_default(), own.tag.unwrap_or_default());
    // The less common tag is probably the mistake. In a tie, report the later tag.
    let later = first_same.id > first.id;
    let finding = if same.len() < others.len() || same.len() == others.len() && later {
        LINT.finding(
            format!("the cluster manager is {own}, and `{}` is {other}", first.is.name),
            first_same.written.image.span,
        )
        .also(first.written.image.span, "differs from the cluster manager's image")
    } else {
        let finding = LINT.finding(
            format!("`{}` is {other}, and the cluster manager is {own}", first.is.name),
            first.written.image.span,
        );
        let edits = others.iter().map(|(service, _)| Edit::Replace {
            span: service.written.image.span,
            text: manager.written.image.value.clone(),
        });
        finding.also(manager.written.image.span, "the cluster manager's image").suggest(edits.collect())
    };
    let finding = finding
        .why("the cluster manager keeps replacing every container whose image differs from its own")
        .help("use the same tag for all of these services");
    let more = others[1..].iter().map(|(service, _)| service.written.image.span);
    findings.push(at_all(finding, more, "also differs"));
}

#[cfg(test)]
mod tests {
    use super::LINT;

    #[test]
    fn one_finding_points_at_the_less_common_tag() {
        let newer = "  zookeeper: {image: 'rancher/server:v1.1.0', placement: node}\n";
        let misspelt = LINT.bad.replace("server:v1.1.0", "server:1.1.4");
        for (text, message) in [
            (misspelt, "`redis` is 1.1.4, and the cluster manager is v1.1.4"),
            (LINT.bad.to_owned(), "`redis` is v1.1.0, and the cluster manager is v1.1.4"),
            (LINT.bad.to_owned() + newer, "the cluster manager is v1.1.4, and `redis` is v1.1.0"),
        ] {
            let report = crate::validate(&crate::validate::complete(&text));
            let reported = report.findings.iter().filter(|finding| finding.id.contains("mixed"));
            let reported: Vec<_> = reported.map(|finding| (finding.id, finding.message.as_str())).collect();
            assert_eq!(reported, [(LINT.id, message)]);
        }
    }
}
