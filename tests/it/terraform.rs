//! The text of the rendered Terraform files. `tests/tools/terraform.rs` applies them.

use std::path::Path;

use rancher_topology::topology::Origin;

use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED, file, rendered, terraform_tree, topology};
use crate::support::fixtures::terraform::{BARE, FLEET, ODD};
use crate::support::terraform_state::files;

#[test]
fn an_independent_hcl_parser_reads_the_output() {
    for text in [AS_WRITTEN, HARDENED, ODD, BARE] {
        for (path, contents) in files(&terraform_tree(text)) {
            if Path::new(&path).extension().is_some_and(|ending| ending == "tf") {
                let body = hcl::parse(&contents).unwrap_or_else(|error| panic!("{path}: {error}"));
                assert!(body.blocks().count() > 0 || path.ends_with("outputs.tf"), "{path} is empty");
            }
        }
    }
}

#[test]
fn the_observed_database_address_is_only_a_comment() {
    let tree = terraform_tree(AS_WRITTEN);
    let seen = "172.22.1.26";
    assert!(file(&tree, "terraform/databases.tf").contains(&format!("# Observed at {seen}")));
    for (path, contents) in files(&tree) {
        let lines = contents.lines().filter(|line| line.contains(seen));
        assert!(lines.into_iter().all(|line| line.trim_start().starts_with('#')), "{path}");
    }
}

#[test]
fn defaults_are_listed_with_their_reasons() {
    let assumed = |text: &str| {
        let topology = topology(text);
        let (pool, database, balancer) =
            (&topology.pools[0], &topology.databases[0], &topology.load_balancers[0]);
        [
            ("nodes-mgmt-host.tf", pool.instance_type.origin),
            ("nodes-mgmt-host.tf", pool.root_volume.origin),
            ("nodes-mgmt-host.tf", pool.public_address.origin),
            ("databases.tf", database.instance_type.origin),
            ("databases.tf", database.storage.origin),
            ("databases.tf", database.standby.origin),
            ("databases.tf", database.max_connections.origin),
            ("load-balancers.tf", balancer.scheme.origin),
            ("load-balancers.tf", balancer.health_check.origin),
            ("load-balancers.tf", balancer.idle_timeout.origin),
        ]
    };
    for text in [AS_WRITTEN, HARDENED] {
        let tree = terraform_tree(text);
        let mut reasons = 0;
        for (path, origin) in assumed(text) {
            if let Origin::Assumed(because) = origin {
                let contents = file(&tree, &format!("terraform/{path}"));
                assert!(contents.contains(&format!(": {because}\n")), "{path}: {because}");
                reasons += 1;
            }
        }
        assert!(reasons > 0);
    }
    let hardened = terraform_tree(HARDENED);
    assert!(!file(&hardened, "terraform/load-balancers.tf").contains("#   idle_timeout"));
    assert!(!file(&hardened, "terraform/databases.tf").contains("#   engine_version"));
    let as_written = terraform_tree(AS_WRITTEN);
    assert!(file(&as_written, "terraform/databases.tf").contains("#   engine_version: RDS no longer offers"));
}

#[test]
fn the_script_runs_the_wiki_commands() {
    let script = file(&terraform_tree(AS_WRITTEN), "terraform/proxy-protocol.sh").to_owned();
    let joined = script.replace("\\\n", " ");
    let words: Vec<String> =
        joined.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    for line in [
        "LB_NAME=rancher-ext-lb",
        "POLICY_NAME=rancher-ext-lb-ProxyProtocol-policy",
        r#"elb create-load-balancer-policy --load-balancer-name "${LB_NAME}" --policy-name "${POLICY_NAME}" --policy-type-name ProxyProtocolPolicyType --policy-attributes AttributeName=ProxyProtocol,AttributeValue=true"#,
        r#"elb set-load-balancer-policies-for-backend-server --load-balancer-name "${LB_NAME}" --instance-port 81 --policy-names "${POLICY_NAME}""#,
        r#"elb set-load-balancer-policies-for-backend-server --load-balancer-name "${LB_NAME}" --instance-port 444 --policy-names "${POLICY_NAME}""#,
    ] {
        assert!(words.iter().any(|own| own == line), "{line}\n{script}");
    }
    assert!(script.contains("Do not run this if you use Terraform"));
}

#[test]
fn a_plain_network_has_no_terraform() {
    let plain = ODD.edited("provider: aws", "provider: plain");
    assert_eq!(files(&rendered(&plain).tree).count(), 0);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn each_pool_has_a_file_with_one_line_per_node() {
    let setup = file(&rendered(FLEET).tree, "terraform/setup.tf").lines().count();
    assert!((5_000..5_500).contains(&setup), "{setup} lines");
    let tree = terraform_tree(&format!("{FLEET}deploy: ansible\n"));
    let nodes = file(&tree, "terraform/nodes-box.tf");
    assert_eq!(nodes.matches("address = \"10.0.").count(), 5_000);
    assert!(nodes.len() < 5_000 * 100, "{} bytes", nodes.len());
    let others: usize =
        files(&tree).filter(|(path, _)| !path.contains("nodes-box")).map(|(_, text)| text.len()).sum();
    assert!(others < 50_000, "{others} bytes beside the nodes");
}
