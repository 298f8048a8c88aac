//! Terraform, Ansible and OpenSSH read the rendered files.

use std::fs;

use serde_json::{Value, json};

use crate::support::cli::rancher_gen;
use crate::support::examples::rendered;
use crate::support::fixtures::vpc::{ANSIBLE, DATABASE, NO_BASTION, NO_NAT, SESSIONS, SHOP, edited};
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;
use crate::support::tools::{installed, program, python, run};

fn applied(text: &str) -> (Folder, Value) {
    let folder = Folder::new(&rendered(text).tree);
    folder.check_format();
    let state = folder.applied(&[]);
    (folder, state)
}

fn resource<'s>(state: &'s Value, address: &str) -> &'s Value {
    resources(state, "aws_").find(|one| one["address"] == address).unwrap_or_else(|| panic!("{address}"))
}

/// Returns the settings that OpenSSH would use for a host. It opens no connection.
fn ssh_settings(folder: &Folder, state: &Value, host: &str) -> String {
    let file = folder.path().join("ssh_config");
    fs::write(&file, state["values"]["outputs"]["ssh_config"]["value"].as_str().unwrap()).unwrap();
    run(program("ssh").arg("-GF").arg(file).arg(host))
}

#[test]
fn a_private_node_boots_after_its_routes_rules_and_permissions() {
    let (folder, state) = applied(&edited(&[
        DATABASE,
        ("standby:", "users: {app: {password: {secret: DB}}}, standby:"),
        ("internet:443", "store\n    environment: {DB: {secret: DB}}"),
    ]));
    let node = resource(&state, "aws_instance.web[\"web-2\"]");
    for first in [
        "aws_route.nat",
        "aws_route.internet",
        "aws_route_table_association.network",
        "aws_vpc_endpoint.interface",
        "aws_vpc_endpoint.s3",
        "aws_vpc_security_group_egress_rule.web",
        "aws_iam_role_policy.pool",
        "aws_iam_role_policy_attachment.pool",
    ] {
        assert!(node["depends_on"].as_array().unwrap().contains(&json!(first)), "{first}");
    }
    let reserved = "aws_ec2_subnet_cidr_reservation.nodes";
    assert_eq!(
        resource(&state, &format!("{reserved}[\"10.20.12.10\"]"))["values"]["cidr_block"],
        "10.20.12.10/32"
    );
    for taker in [
        "aws_nat_gateway.network[\"eu-central-1a\"]",
        "aws_vpc_endpoint.interface[\"ssm\"]",
        "aws_db_instance.store",
    ] {
        assert!(
            resource(&state, taker)["depends_on"].as_array().unwrap().contains(&json!(reserved)),
            "{taker}"
        );
    }
    assert_eq!(node["values"]["associate_public_ip_address"], false);
    let policy = |address| resource(&state, address)["values"]["policy"].as_str().unwrap();
    assert!(policy("aws_iam_role_policy.pool_database_users[\"web\"]").contains("GetSecretValue"));
    let own: Value = serde_json::from_str(policy("aws_iam_policy.pool[\"web\"]")).unwrap();
    let allowed = |action: &str| -> Value {
        let all = own["Statement"].as_array().unwrap().iter();
        all.filter(|one| one["Action"].as_array().unwrap().contains(&json!(action)))
            .map(|one| one["Resource"].clone())
            .collect()
    };
    assert_eq!(allowed("s3:PutObject"), json!([["arn:aws:s3:::uploads/*"]]));
    assert_eq!(
        allowed("ecr:BatchGetImage"),
        json!([["arn:aws:ecr:eu-central-1:123456789012:repository/team/app"]])
    );
    assert!(ssh_settings(&folder, &state, "gate.shop").contains("user admin\n"));
}

#[test]
fn with_the_playbook_nodes_install_the_agent_and_ssh_uses_it() {
    let (folder, state) =
        applied(&edited(&[ANSIBLE, NO_BASTION, SESSIONS, NO_NAT, ("elastic-ip: true", "access: {}")]));
    let node = &resource(&state, "aws_instance.web[\"web-2\"]")["values"];
    let (file, text) = (folder.path().join("user-data"), node["user_data"].as_str().unwrap());
    assert!(text.contains("amazon-ssm-agent"));
    fs::write(&file, text).unwrap();
    let read =
        "import sys, yaml; print(yaml.safe_load(open(sys.argv[1]))['write_files'][0]['content'], end='')";
    assert_eq!(
        run(python().args(["-c", read]).arg(file)),
        fs::read_to_string(folder.path().join("setup.sh")).unwrap()
    );
    let target = format!("--target {} ", node["id"].as_str().unwrap());
    assert!(ssh_settings(&folder, &state, "10.20.12.10").contains(&target));
    assert_eq!(resources(&state, "aws_iam_policy").count(), 1);
}

#[test]
fn the_playbook_goes_through_the_bastion() {
    let plain = "name: lab\nnetwork: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}\nnodes:\n  \
        gate: {first-address: {a: 10.0.1.5}, os: debian-13, engine: none, bastion: true}\n  \
        web: {count: 1, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}\n";
    for (text, jump) in [(SHOP, "gate.shop"), (plain, "10.0.1.5")] {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("new"), text).unwrap();
        assert_eq!(rancher_gen(folder.path(), &["render", "new", "--out", "out"]).code, Some(0));
        let host = run(std::process::Command::new(installed("newest/bin/ansible-inventory"))
            .args(["--host", "web-1"])
            .env("LC_ALL", "C.UTF-8")
            .current_dir(folder.path().join("out/ansible")));
        let host: Value = serde_json::from_str(&host).unwrap();
        assert_eq!(host["ansible_ssh_common_args"], format!("-o ProxyJump={jump}"));
    }
}
