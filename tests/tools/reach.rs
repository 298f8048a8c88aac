//! The JSON of `rancher-gen matrix` matches its schema.

use std::fs;

use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::fixtures::reach::OPEN_AND_SHUT;
use crate::support::tools::against_schema;

#[test]
fn complete_matrix_groups_by_destination_and_shows_ports_without_a_listener() {
    let folder = tempfile::tempdir().unwrap();
    let open = OPEN_AND_SHUT.edited("outbound: []", "outbound: [{port: any, to: 10.0.0.0/16}]");
    fs::write(folder.path().join("shut.yaml"), OPEN_AND_SHUT).unwrap();
    fs::write(folder.path().join("open.yaml"), open).unwrap();
    let matrix = |arguments: &[&str]| {
        let ran = rancher_gen(folder.path(), &[&["matrix"], arguments].concat());
        assert_eq!(ran.code, Some(0), "{}", ran.err);
        ran.out
    };
    let expected = "\
to box (2 nodes)
  from each other
    22/tcp         (host process)
    8080/tcp       web
    8081-8090/tcp  no listener
    icmp
  from other addresses: 10.0.1.0-10.0.1.9, 10.0.1.12-10.0.1.127
    22/tcp         (host process)

to internet
to other addresses: 10.0.0.0/24, 10.0.1.128-10.0.255.255
to other addresses: 10.0.1.0-10.0.1.9, 10.0.1.12-10.0.1.127
  from box (2 nodes)
    any

to other addresses: 10.1.0.0-10.255.255.255, 100.64.0.0/10, 172.16.0.0/12, 192.168.0.0/16
  from box (2 nodes)
    possibly any

Everything else is blocked over IPv4.
";
    assert_eq!(matrix(&["open.yaml", "--all"]), expected);
    // Outside AWS, outbound rules change nothing.
    assert_eq!(matrix(&["shut.yaml", "--all"]), expected);
    assert_eq!(
        matrix(&["open.yaml", "--port", "8080-8081", "--format", "csv"]),
        "from,to,ports,admitted,listening\n\
         box (2 nodes),box (2 nodes),8080/tcp,certainly,web\n\
         box (2 nodes),box (2 nodes),8081/tcp,certainly,nobody\n\
         box (2 nodes),internet,8080-8081/tcp,certainly,\n\
         box (2 nodes),10.0.0.0/24; 10.0.1.128-10.0.255.255,8080-8081/tcp,certainly,\n\
         box (2 nodes),10.0.1.0-10.0.1.9; 10.0.1.12-10.0.1.127,8080-8081/tcp,certainly,\n\
         box (2 nodes),10.1.0.0-10.255.255.255; 100.64.0.0/10; 172.16.0.0/12; 192.168.0.0/16,8080-8081/tcp,possibly,\n"
    );
    let json: Value = serde_json::from_str(&matrix(&["open.yaml", "--format", "json"])).unwrap();
    let openings = json["openings"].as_array().unwrap();
    assert!(
        openings
            .iter()
            .any(|one| one["services"][0] == "8081-8090/tcp" && one["listening"] == serde_json::json!([])),
        "{json:#}"
    );
    let schema: Value = serde_json::from_str(&rancher_gen(folder.path(), &["schema", "matrix"]).out).unwrap();
    assert_eq!(against_schema(&schema, &json), 0);
}
