//! An image without a version.

use indexmap::{IndexMap, IndexSet};

use crate::diagnostic::{MOST_PLACES, Severity, Span};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::scalar::Image;

pub(super) const LINT: Lint = Lint {
    id: "unpinned-image",
    severity: Severity::Warning,
    summary: "An image has no tag and no digest, or the tag `latest`.",
    reason: "Each node pulls `latest` when it first needs the image, and keeps that version. A node that is replaced \
             next year runs different software than the others, and there is no record of the version that worked.",
    source: "docker pull, \"Pull an image from Docker Hub\": without a tag, `:latest` is used; docker run, \
             `--pull missing`.",
    bad: "\
services:
  web: {image: nginx, placement: node, publish: [8080:8080], traffic-to: web}
security-groups:
  nodes:
    inbound:
      - {port: 8080/tcp, from: self, purpose: requests}
",
    good: "\
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080], traffic-to: web}
security-groups:
  nodes:
    inbound:
      - {port: 8080/tcp, from: self, purpose: requests}
",
    found: Found::Whole(check),
    inputs: &[Input::OwnKeys("allow build")],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut places: IndexMap<_, Vec<(&str, Span)>> = IndexMap::new();
    let services = cx.document.services.values().zip(&cx.topology.services);
    for (service, _) in services.filter(|(written, own)| written.has_image() && own.build().is_none()) {
        let Image { repository, tag, digest } = Image::of(&service.image);
        if digest.is_none() && tag.is_none_or(|tag| tag == "latest") {
            let span = service.image.span;
            // A lint of `rancher-1` supersedes the finding about its server, and must not hide the other images.
            let is_apart = cx.document.rancher_1.is_some() && Image::of(&service.image).is("rancher/server");
            places.entry((cx.allowed(&LINT, span), is_apart)).or_default().push((repository, span));
        }
    }
    for all in places.values() {
        let Some(((image, first), others)) = all.split_first() else { continue };
        let shown = others.iter().take(MOST_PLACES - 1);
        let hidden = others.len() - shown.len();
        let here = match hidden {
            0 => String::new(),
            more => format!("and {more} more, not shown"),
        };
        let images: IndexSet<&str> = all.iter().map(|(image, _)| *image).collect();
        let (message, pronoun) = match (images.len(), all.len()) {
            (1, 1) => (format!("`{image}` has no version"), "it"),
            (1, services) => (format!("`{image}` has no version, in {services} services"), "it"),
            (count, _) => (format!("{count} images have no version"), "them"),
        };
        let finding = LINT
            .finding(message, *first)
            .here(here)
            .why(format!("nodes that pull {pronoun} on different days run different software"))
            .help(format!("write a tag, as in `{image}:TAG`, or a digest"));
        findings.push(shown.fold(finding, |finding, (_, span)| finding.also(*span, "")));
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use crate::validate::complete;

    #[test]
    fn all_images_are_one_finding_except_those_with_their_own_allow() {
        let report = crate::validate(&complete(
            "services:
  a: {image: one, placement: node, allow: {unpinned-image: built on the node}}
  b: {image: two, placement: node}
  c: {image: 'three:latest', placement: node}
",
        ));
        let found: Vec<_> =
            report.findings.iter().map(|own| (own.message.as_str(), own.labels.len())).collect();
        assert_eq!(found, [("2 images have no version", 2)]);
    }

    #[test]
    fn one_image_is_one_finding_however_many_services_run_it() {
        let mut text = "services:\n".to_owned();
        for number in 0..10 {
            let image = if number % 2 == 0 { "lab:5000/app" } else { "lab:5000/app:latest" };
            writeln!(text, "  s{number}: {{image: \"{image}\", placement: node}}").unwrap();
        }
        writeln!(text, "  pinned: {{image: \"app@sha256:{}\", placement: node}}", "ab".repeat(32)).unwrap();
        let report = crate::validate(&complete(&text));
        let own: Vec<_> = report.findings.iter().filter(|f| f.id == "unpinned-image").collect();
        assert_eq!(own.len(), 1, "{report:#?}");
        assert_eq!(own[0].labels.len(), 6);
        assert_eq!(own[0].labels[0].text, "and 4 more, not shown");
    }
}
