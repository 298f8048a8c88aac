//! The rendered examples are committed, so that reviews show every change in the output.

use rancher_gen::tree::check;

use crate::support::examples::{AS_WRITTEN, HARDENED, rendered, top};

#[test]
fn the_rendered_examples_are_current() {
    for (name, text) in [("as-written", AS_WRITTEN), ("hardened", HARDENED)] {
        let folder = top().join("examples/rancher-1-ha-aws/rendered").join(name);
        let differences = check(&rendered(text).tree, &folder, &|_, _| true).unwrap();
        let lines: Vec<String> = differences.iter().map(ToString::to_string).collect();
        assert!(lines.is_empty(), "{}\nregenerate them with: examples/update", lines.join("\n"));
    }
}
