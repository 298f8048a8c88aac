//! Endpoints outside the cluster and whole IP protocols, from the topology file to the kernel.

use std::fs;

use crate::support::cli::rancher_gen_fed;
use crate::support::edit::Edit as _;
use crate::support::examples::rendered;
use crate::support::fixtures::endpoints::{has, on_aws};

#[test]
fn terraform_applies_the_rules_and_audit_reads_them_back() {
    let folder = crate::support::terraform::Folder::new(&rendered(&on_aws()).tree);
    let rules = fs::read_to_string(folder.path().join("security-groups.tf")).unwrap();
    has(&rules, "\"112\", from_port = -1, to_port = -1");
    let state = folder.applied(&[]).to_string();
    has(&state, "\"ip_protocol\":\"112\"");
    let audit = |text: &str| rancher_gen_fed(folder.path(), &["audit", "-", "state.json"], text);
    let same = audit(&on_aws());
    assert_eq!(same.code, Some(0), "{same:?}");
    assert_eq!(audit(&on_aws().edited("115/ip", "gre")).code, Some(1));
}
