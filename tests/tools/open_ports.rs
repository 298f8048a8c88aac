//! The JSON of `rancher-gen rules open` matches its schema.

use crate::support::cli::rancher_gen;
use crate::support::examples::top;
use crate::support::fixtures::open_ports::{host, json, open};
use crate::support::tools::against_schema;

#[test]
fn the_output_is_as_documented() {
    let page = std::fs::read_to_string(top().join("docs/guides/open-ports.md")).unwrap();
    let printed = open(&host("docker-29"), &[]).out;
    assert!(printed.contains("172.17.0.2:80") && page.contains(&printed), "{printed}");
    for name in ["calico", "docker-28.5", "fail2ban-1.0", "ufw-0.36"] {
        let printed = open(&host(name), &[]).out;
        assert!(printed.lines().all(|line| line.len() <= 80), "{printed}");
    }
    let schema = serde_json::from_str(&rancher_gen(&top(), &["schema", "rules-open"]).out).unwrap();
    assert_eq!(against_schema(&schema, &json(&host("calico"), &[])), 0);
}
