//! An `observed-on` position that is out of range.

use crate::diagnostic::{MOST_PLACES, Severity};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "observed-node-absent",
    severity: Severity::Warning,
    summary: "`observed-on` refers to a node that is not in the service's placement.",
    reason: "`observed-on` numbers the nodes of `placement`, starting at 1. If a number is out of range, the container \
             is assumed to run on the node with the fewest containers. Rendered files and analyses then describe the \
             wrong node.",
    source: "The topology file itself.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 2, observed-on: [1, 9], naming: numbered}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 2, observed-on: [1, 3], naming: numbered}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids() {
        let Some((name, declared)) = cx.document.services.get_index(id.position()) else { continue };
        let there = cx.topology[id].eligible;
        let mut absent =
            declared.observed_on.iter().filter(|position| !(1..=there).contains(&position.value));
        let Some(first) = absent.next() else { continue };
        let nodes = if there == 1 { "one node".to_owned() } else { format!("{there} nodes") };
        let message =
            format!("`{}` was observed on node {}, but its placement has {nodes}", name.value, first.value);
        let more =
            absent.map(|position| (position.span, format!("node {} does not exist either", position.value)));
        findings.push(
            LINT.finding(message, first.span)
                .why("the topology assumes the wrong node for this container")
                .help(format!("write a number from 1 to {there}: the node's position in `placement`"))
                .also_up_to(MOST_PLACES, more),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate::complete;

    #[test]
    fn positions_are_counted_from_1_to_the_last_node() {
        let found = |positions: &str| {
            let report = crate::validate(&complete(&LINT.bad.replace("1, 9", positions)));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.into_iter().filter(|finding| finding.id == LINT.id).collect::<Vec<_>>()
        };
        for right in ["1", "1, 3", "2, 1"] {
            assert_eq!(found(right), [], "{right}");
        }
        assert_eq!(
            found("0, 1")[0].message,
            "`worker` was observed on node 0, but its placement has 3 nodes"
        );
        assert_eq!(found("4, 9")[0].labels.len(), 2);
    }
}
