//! Completes lint examples, which contain only some sections of a topology file.

use super::{products_rest, validate};
use crate::diagnostic::{Applicability, Edit, Fix};
use crate::fix::Editor;
use crate::lint::Rest;
use crate::lint::rules::ADMINISTRATORS_BLOCKED;

/// Stands for a text that is too long to show.
const LONG_TEXT: &str = "(128 KiB of text)";

/// The default sections of an example. They cause no findings.
const REST: Rest = &[
    ("name", "name: example\n"),
    (
        "network",
        "\
network:
  name: lab
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c}
",
    ),
    (
        "nodes",
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    ),
    (
        "security-groups",
        "\
security-groups:
  nodes:
    inbound:
      - {port: 22/tcp, from: 203.0.113.0/24, purpose: administrators}
",
    ),
];

/// Completes a lint example by appending its missing sections from a small cluster without findings.
///
/// An example with a product section, such as `rancher-1`, is completed to a cluster of that product. The example comes
/// first, so its line numbers are unchanged. Examples need no rule for administrators.
#[must_use]
pub fn complete(example: &str) -> String {
    let has_section = |text: &str, section: &str| {
        text.lines().any(|line| line.strip_prefix(section).is_some_and(|rest| rest.starts_with(':')))
    };
    let products = products_rest().iter().filter(|(key, _)| has_section(example, key));
    let mut text = example.replace(LONG_TEXT, &"x".repeat(128 << 10));
    for (section, rest) in products.flat_map(|(_, rest)| *rest).chain(REST) {
        if !has_section(&text, section) {
            text.push_str(rest);
        }
    }
    let blocked = &ADMINISTRATORS_BLOCKED;
    if example == blocked.bad || validate(&text).findings.iter().all(|finding| finding.id != blocked.id) {
        return text;
    }
    let edits = vec![Edit::set(None, ["allow", blocked.id], "The example is about something else")];
    let fix = Fix { edits, applicability: Applicability::Safe };
    Editor::new(&text).ok().and_then(|editor| editor.apply(&[&fix])).unwrap_or(text)
}
