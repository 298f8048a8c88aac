//! A heading in the source document with a different container count than the topology.

use std::collections::BTreeMap;

use crate::diagnostic::Severity;
use crate::document::{Named, Stated};
use crate::lint::{Context, Findings, Found, Lint, count_of};

pub(super) const LINT: Lint = Lint {
    id: "stated-count",
    severity: Severity::Warning,
    summary: "The container count in a heading of the source document differs from the topology.",
    reason: "For example, `36 x tunnel` means four meshes between three nodes. If the counts differ, either the source \
             or the topology lacks a service. An operator who compares them will look for a container that does not \
             exist.",
    source: "The heading itself: the key `stated`.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, stated: {heading: 4 x worker}}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, stated: {heading: 3 x worker}}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut of_role: BTreeMap<&str, usize> = BTreeMap::new();
    for service in &cx.topology.services {
        *of_role.entry(&service.role).or_default() += service.placement.len();
    }
    let services = stated(&cx.document.services, |service| (service.role.as_ref(), &service.stated));
    let tunnels = stated(&cx.document.tunnels, |tunnel| (tunnel.role.as_ref(), &tunnel.stated));
    for (role, heading) in services.chain(tunnels) {
        let Some((Ok(count), _)) =
            heading.as_str().split_once(" x ").map(|(count, rest)| (count.parse::<usize>(), rest))
        else {
            continue;
        };
        let there = of_role.get(role).copied().unwrap_or_default();
        if count != there {
            findings.push(
                LINT.finding(
                    format!(
                        "the heading counts {} of `{role}`, but the topology has {there}",
                        count_of(count, "container")
                    ),
                    heading.span,
                )
                .why("either the source or this topology lacks a service"),
            );
        }
    }
}

type Heading = crate::document::Spanned<crate::scalar::Text>;

/// Returns the `stated` headings, each with the role that it counts.
fn stated<'d, T>(
    things: &'d Named<T>,
    parts: impl Fn(&'d T) -> (Option<&'d crate::document::Spanned<crate::scalar::Name>>, &'d Stated) + 'd,
) -> impl Iterator<Item = (&'d str, &'d Heading)> {
    things.iter().filter_map(move |(name, thing)| {
        let (role, stated) = parts(&thing.value);
        stated.heading.as_ref().map(|heading| (role.unwrap_or(name).as_str(), heading))
    })
}
