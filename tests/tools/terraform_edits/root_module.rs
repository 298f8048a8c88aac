//! A root module creates the network, and passes its ids to the rendered module in the same apply.

use std::fs;

use serde_json::Value;

use super::account::Account;
use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::fixtures::terraform_edits::Project;
use crate::support::terraform_state::data;
use crate::support::tools::run;

const TOPOLOGY: &str = "
name: shop
deploy: ssh
network:
  name: shop
  provider: aws
  terraform-module: true
  id: var.vpc_id
  cidr: 10.40.0.0/16
  subnets:
    a: {id: var.a_id, cidr: 10.40.0.0/24, zone: eu-west-1a}
    b: {id: var.b_id, cidr: 10.40.1.0/24, zone: eu-west-1b}
nodes:
  web:
    first-address: {a: 10.40.0.10}
    os: debian-13
    engine: docker-29
    data-disk: {size: 100, mount: /srv, snapshots: 0, iops: 6000, throughput: 1200}
databases:
  store: {engine: postgres-17, storage: 50, max-storage: 200, settings: {log_lock_waits: true}}
";

const CALL: &str = r#"
module "shop" {
  source = "./rendered/terraform"

  vpc_id = aws_vpc.company.id
  a_id   = aws_subnet.company[0].id
  b_id   = aws_subnet.company[1].id
}
"#;

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn ids_come_from_variables_and_disks_get_their_speed() {
    let project = Project::new();
    project.render(TOPOLOGY, &["--only", "terraform"]);
    fs::write(project.path().join("company.tf"), fs::read_to_string(data("company.tf")).unwrap() + CALL)
        .unwrap();
    let account = Account::start(&project);
    let script = "terraform fmt -check -diff -recursive >&2; terraform get >&2; terraform apply >&2; terraform plan -detailed-exitcode >&2; \
                  terraform show -json | tee state.json";
    let state: Value = run(&mut account.shell(script)).parse().unwrap();

    let resources = state["values"]["root_module"]["child_modules"][0]["resources"].as_array().unwrap();
    let values = |kind: &str| &resources.iter().find(|resource| resource["type"] == kind).unwrap()["values"];
    assert_eq!([&values("aws_ebs_volume")["iops"], &values("aws_ebs_volume")["throughput"]], [6000, 1200]);
    assert_eq!(values("aws_db_instance")["max_allocated_storage"], 200);
    assert_eq!(values("aws_db_parameter_group")["parameter"][0]["value"], "1");

    let audit = |text: &str| {
        fs::write(project.path().join("shop.yaml"), text).unwrap();
        rancher_gen(project.path(), &["audit", "shop.yaml", "state.json"]).out
    };
    assert!(!audit(TOPOLOGY).contains("is missing"), "{}", audit(TOPOLOGY));
    assert_says(&audit(&TOPOLOGY.edited("6000", "7000")), "`iops`: 6000, expected 7000");
}
