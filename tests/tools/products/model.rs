//! Every product is valid, and fits the JSON Schema.

use std::fmt::Write as _;

use rancher_topology::document::Product;
use rancher_topology::{Severity, validate};
use serde_json::Value;

use crate::support::fixtures::products::{file, flows, printed};
use crate::support::tools::against_schema;

#[test]
fn every_product_is_valid_with_all_roles_and_features_and_as_a_copy() {
    assert!(Product::built_in().len() >= 35);
    let json = |arguments: &str| serde_json::from_str::<Value>(&printed(arguments, "")).unwrap();
    let all = json("products --format json");
    assert_eq!(against_schema(&json("schema products"), &all), 0);
    for (name, product) in Product::built_in() {
        assert!(!product.sources.is_empty(), "{name}");
        let roles: Vec<&str> = product.roles.iter().map(|role| role.as_str()).collect();
        let features: Vec<String> =
            product.ports.iter().flat_map(|port| &port.feature).map(ToString::to_string).collect();
        let mut text = file(&format!(
            "services: {{s: {{unit: s, placement: n, product: {name}, product-role: {roles:?}, features: {features:?}}}}}"
        ));
        let found = validate(&text).findings;
        let lacks_settings = |id: &str| {
            [
                "product-address",
                "product-health",
                "product-peers",
                "product-replication",
                "product-settings",
                "kubernetes-by-hand",
            ]
            .contains(&id)
        };
        assert!(
            found.iter().all(|one| one.severity != Severity::Error || lacks_settings(one.id)),
            "{name}: {found:#?}"
        );
        let built_in = flows(&text);
        writeln!(text, "products: {{{name}: {}}}", all["products"][name.as_str()]).unwrap();
        assert_eq!(flows(&text), built_in, "{name}");
    }
}
