//! Details of the rendered compose files.

use crate::support::examples::{AS_WRITTEN, file, without_docs};

#[test]
fn an_engine_without_health_checks_gets_labels_and_a_note() {
    let all = without_docs(AS_WRITTEN);
    let text = file(&all.tree, "nodes/mgmt-host-1/compose.rancher-ha.yaml");
    assert_eq!(text.matches("io.rancher-gen.health\"").count(), 1);
    assert!(!text.contains("healthcheck:"));
    assert!(
        all.notes.iter().any(|note| note.contains("docker-1.10.3 does not support health checks")),
        "{:?}",
        all.notes
    );
}
