//! The example programs of 0.1.6 build and run.

#[path = "../released/0.1.6/examples/in-rust/main.rs"]
#[allow(dead_code, reason = "the test calls its modules in place of `main`")]
mod in_rust_0_1_6;
#[path = "../released/0.1.6/examples/inventory/main.rs"]
#[allow(dead_code, reason = "the test calls `run` in place of `main`")]
mod inventory_0_1_6;

use crate::support::examples::top;

#[test]
fn the_example_programs_of_0_1_6_build_and_run() {
    assert_eq!(in_rust_0_1_6::three_servers::cluster().unwrap().to_topology().unwrap().nodes.len(), 3);
    assert!(in_rust_0_1_6::rancher::cluster().unwrap().to_yaml().contains("mgmt-host"));
    let folder = tempfile::tempdir().unwrap();
    let hosts = top().join("tests/released/0.1.6/examples/inventory/hosts.csv");
    inventory_0_1_6::run(&hosts, folder.path(), &mut std::io::sink()).unwrap();
    assert!(folder.path().join("prometheus/targets.json").is_file());
}
