//! The JSON of `rancher-gen plan` matches its schema.

use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::fixtures::plan::{SHOP, as_json};
use crate::support::tools::against_schema;

#[test]
fn json_matches_its_schema() {
    let folder = tempfile::tempdir().unwrap();
    let schema: Value = serde_json::from_str(&rancher_gen(folder.path(), &["schema", "plan"]).out).unwrap();
    let moved = SHOP.replace("shop/db:1.0', placement: n-1", "shop/db:1.0', placement: n-2");
    for (old, new) in [(AS_WRITTEN, HARDENED), (SHOP, &moved), (SHOP, SHOP)] {
        assert_eq!(against_schema(&schema, &as_json(old, new)), 0);
    }
}
