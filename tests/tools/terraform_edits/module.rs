//! The rendered folder as a module, and under tflint.

use std::fs;
use std::process::Command;

use serde_json::Value;

use super::private::PRIVATE;
use super::project::RENAMES;
use crate::support::edit::Edit as _;
use crate::support::examples::{HARDENED, onto, rendered, web_aws, without_docs};
use crate::support::fixtures::inventory::INVENTORY;
use crate::support::fixtures::terraform_edits::{Project, SHOP, edited};
use crate::support::terraform::Folder;
use crate::support::tools::{installed, run};

const CALLER: &str = r#"
module "shop" {
  source      = "./rendered/terraform"
  for_each    = toset(["blue", "green"])
  name_prefix = "${each.key}-"
  tags        = { Team = "sales" }
  site        = "arn:aws:iam::123456789012:server-certificate/site"
}
output "shop" { value = module.shop }
"#;

pub(crate) fn as_module() -> String {
    edited(SHOP, &[("provider: aws", "provider: aws\n  terraform-module: true")])
}

#[test]
fn two_calls_of_the_module_have_their_own_names_and_the_callers_tags() {
    let folder = Folder::new(&rancher_gen::tree::Tree::default());
    onto(&rendered(&as_module()).tree, &folder.path().join("rendered"));
    fs::write(folder.path().join("main.tf"), CALLER).unwrap();
    let state = run(&mut folder.terraform(&[], "init >&2 && apply -auto-approve >&2 && show -json"));
    let state: Value = serde_json::from_str(&state).unwrap();
    for call in ["blue", "green"] {
        let outputs = &state["values"]["outputs"]["shop"]["value"][call];
        assert_eq!(outputs["load_balancers"]["front"]["name"], format!("{call}-front"));
        assert_eq!(outputs["databases"]["store"]["identifier"], format!("{call}-store"));
        for id in
            ["/network/vpc_id", "/network/subnet_ids/zone-a", "/security_groups/servers", "/nodes/jobs/id"]
        {
            assert!(outputs.pointer(id).unwrap().is_string(), "{id}");
        }
    }
    let resources = state["values"]["root_module"]["child_modules"][0]["resources"].as_array().unwrap();
    let tagged =
        resources.iter().filter(|one| one["mode"] == "managed" && one["values"].get("tags").is_some());
    assert!(tagged.clone().count() > 20);
    // An object in S3 can have only ten tags, so it gets none.
    for resource in tagged.filter(|one| one["type"] != "aws_s3_object") {
        assert_eq!(resource["values"]["tags"]["Team"], "sales", "{}", resource["address"]);
    }
    fs::write(folder.path().join("main.tf"), CALLER.edited("blue", "Blue")).unwrap();
    let refused = folder.terraform(&[], "plan").output().unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("lowercase letters"));
}

#[test]
fn the_moved_blocks_keep_the_resources_of_a_cluster_that_becomes_a_module() {
    let folder = Folder::new(&rancher_gen::tree::Tree::default());
    let site = "arn:aws:iam::123456789012:server-certificate/site";
    onto(&without_docs(SHOP).tree, &folder.path().join("old"));
    onto(&without_docs(&as_module()).tree, &folder.path().join("rendered"));
    let old = folder.path().join("old/terraform");
    run(folder.terraform(&[], &format!("init && apply -auto-approve -var site={site}")).current_dir(&old));
    fs::copy(old.join("terraform.tfstate"), folder.path().join("terraform.tfstate")).unwrap();
    let plan = Project::new().compare(&["plan"], SHOP, &as_module());
    let blocks = plan[plan.find("moved {").unwrap()..].split("\n\n").next().unwrap();
    let caller =
        format!("module \"shop\" {{\n source = \"./rendered/terraform\"\n site = \"{site}\"\n}}\n{blocks}\n");
    fs::write(folder.path().join("main.tf"), caller).unwrap();
    let planned = run(&mut folder.terraform(&[], "init >&2 && plan -no-color"));
    assert!(planned.contains("has moved to module.shop.") && planned.contains(" 0 to destroy"), "{planned}");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn tflint_finds_nothing_with_its_recommended_preset() {
    let tflint = installed("conda/tflint-0.62.1");
    let project = Project::new();
    let settings = project.path().join("tflint.hcl");
    fs::write(&settings, "plugin \"terraform\" {\n  enabled = true\n  preset = \"recommended\"\n}\n")
        .unwrap();
    let only_nodes = SHOP.split("load-balancers:").next().unwrap();
    for text in [
        HARDENED,
        PRIVATE,
        INVENTORY,
        &web_aws(),
        only_nodes,
        &as_module(),
        &project.with_renames(SHOP, &edited(SHOP, &RENAMES)),
    ] {
        let project = Project::new();
        project.render(text, &[]);
        run(Command::new(&tflint).arg("--config").arg(&settings).current_dir(project.terraform()));
    }
}
