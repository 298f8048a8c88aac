//! The other versions of Terraform and of the AWS provider that the docs promise, and OpenTofu.

use std::collections::BTreeSet;
use std::fs;

use rancher_gen::tree::Tree;

use super::account::Account;
use super::module::as_module;
use super::private::PRIVATE;
use super::project::{CERTIFICATE, RENAMES};
use crate::support::cli::rancher_gen;
use crate::support::examples::{rendered, top, web_aws};
use crate::support::fixtures::aws_load_balancers::SITE;
use crate::support::fixtures::inventory::{INVENTORY, NO_KEY, NO_LOGS};
use crate::support::fixtures::terraform_edits::{PROVIDER, Project, SHOP, edited};
use crate::support::terraform::Folder;
use crate::support::terraform_state::files;
use crate::support::tools::{installed, python, run};

const CERTIFICATES: [(&str, &str); 3] = [
    CERTIFICATE,
    ("TF_VAR_site_certificate", CERTIFICATE.1),
    ("TF_VAR_other", "arn:aws:iam::123456789012:server-certificate/other"),
];

/// Topologies without a network load balancer. Together with [`SITE`] and [`company`], they use every template.
fn topologies() -> [String; 4] {
    let renamed = Project::new().with_renames(SHOP, &edited(SHOP, &RENAMES));
    let inventory = edited(INVENTORY, &[("  packets:", "  # packets:"), ("snapshots: 0", "snapshots: 7")]);
    [renamed, format!("{PRIVATE}deploy: ansible\n"), web_aws(), inventory]
}

/// A topology with domains and data disks. It can be planned only in its existing VPC.
fn company() -> String {
    let shared = include_str!("../../data/terraform/company.yaml").split("environments:").next().unwrap();
    edited(shared, &[("snapshots: 0", "snapshots: 7")])
}

#[test]
fn the_topologies_have_every_type_of_resource() {
    let types = |text: &str| -> Vec<String> {
        let names = text.lines().filter_map(|line| line.strip_prefix("resource \"aws_")?.split('"').next());
        names.map(str::to_owned).collect()
    };
    let mut missing = BTreeSet::new();
    for entry in ["terraform", "setup"]
        .iter()
        .flat_map(|name| fs::read_dir(top().join("templates").join(name)).unwrap())
    {
        missing.extend(types(&fs::read_to_string(entry.unwrap().path()).unwrap()));
    }
    assert!(missing.contains("instance"));
    // The password of a cache needs newer programs, so only the test in company.rs applies it.
    let cache = company() + "databases: {sessions: {engine: redis-7.1, password: {secret: PASSWORD}}}\n";
    for text in topologies().iter().map(String::as_str).chain([SITE, cache.as_str()]) {
        for name in files(&rendered(text).tree).flat_map(|(_, contents)| types(&contents)) {
            missing.remove(&name);
        }
    }
    assert_eq!(missing, BTreeSet::new());
}

/// Plans every topology with the stub provider. It applies `examples/web-aws`, whose state `audit` and update.py then read.
fn program_accepts_the_output(name: &str) {
    let folder = Folder::with_program(installed(&format!("conda/{name}")), &Tree::default());
    let [renamed, private, web, _] = topologies();
    // The stub has no data disks.
    let inventory = edited(INVENTORY, &[(", data-disk: {size: 20, mount: /srv, snapshots: 0}", "")]);
    for text in [&renamed, &private, SITE, &as_module(), &inventory] {
        folder.put(&rendered(text).tree);
        run(&mut folder.terraform(&CERTIFICATES, "plan"));
    }
    let project = Project::new();
    project.render(&web, &[]);
    let steps = "fmt -check -diff && init -backend=false && apply -auto-approve && plan -detailed-exitcode && \
                 show -json >../../state.json && output -json deployment >deployment.json";
    run(folder.terraform(&CERTIFICATES, steps).current_dir(project.terraform()));
    let ran = rancher_gen(project.path(), &["audit", "new.yaml", "state.json"]);
    assert_eq!(ran.code, Some(0), "{ran:?}");

    // OpenTofu is not called `terraform`, so its users pass the output in a file.
    let source = if name.starts_with("terraform") { "None" } else { "'deployment.json'" };
    std::os::unix::fs::symlink(installed(&format!("conda/{name}")), folder.path().join("terraform")).unwrap();
    let script = format!("import update; print(update.read_deployment({source})['instances']['app-1'])");
    let id = run(python()
        .args(["-c", &script])
        .env("PATH", folder.path())
        .env("CHECKPOINT_DISABLE", "1")
        .current_dir(project.terraform()));
    assert!(id.starts_with("id-"), "{id}");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_oldest_terraform_accepts_the_output() {
    program_accepts_the_output("terraform-1.3.9");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_terraform_accepts_the_output() {
    program_accepts_the_output("terraform-1.15.5");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn opentofu_accepts_the_output() {
    program_accepts_the_output("opentofu-1.11.5");
}

/// Plans topologies whose `versions.tf` has this constraint. Terraform itself does not check a provider that runs already.
fn provider_plans(version: &str, constraint: &str, topologies: &[String]) {
    let project = Project::new();
    let account = Account::with_provider(&project, version);
    for text in topologies {
        project.render(text, &[]);
        let versions = fs::read_to_string(project.terraform().join("versions.tf")).unwrap();
        assert!(versions.contains(&format!("\"{constraint}\"")), "{versions}");
        let plan =
            run(account.shell("terraform -chdir=rendered/terraform plan -no-color").envs(CERTIFICATES));
        assert!(plan.contains("# aws_vpc.network will be created"), "{plan}");
    }
    project.render(&company(), &[]);
    account.terraform("validate");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_oldest_provider_plans_the_output() {
    let [renamed, private, web, inventory] = topologies();
    provider_plans("6.0.0", "~> 6.0", &[renamed, private, web, edited(&inventory, &[NO_KEY, NO_LOGS])]);
}

/// conda-forge does not have version 6.29.
#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_oldest_and_the_newest_provider_plan_a_network_load_balancer() {
    for version in ["6.30.0", PROVIDER] {
        provider_plans(version, "~> 6.29", &[SITE.to_owned(), edited(INVENTORY, &[NO_KEY, NO_LOGS])]);
    }
    provider_plans(PROVIDER, "~> 6.40", &[INVENTORY.to_owned()]);
}
