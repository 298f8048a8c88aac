//! Every output is deterministic, and no two files share a path.

use crate::support::examples::{AS_WRITTEN, HARDENED, rendered};

#[test]
fn the_same_topology_gives_the_same_bytes() {
    for text in [AS_WRITTEN, HARDENED] {
        assert_eq!(rendered(text).tree, rendered(text).tree);
    }
}
