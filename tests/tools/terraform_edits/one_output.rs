//! The Terraform files of `docs/guides/one-output.md` need no other output.

use super::account::Account;
use crate::support::fixtures::readme::one_output_block;
use crate::support::fixtures::terraform_edits::Project;
use crate::support::tools::run;

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn terraform_alone_creates_the_machines() {
    let project = Project::new();
    let printed = project.render(&one_output_block("yaml file=aws.yaml", 0), &["--only", "terraform"]);
    assert!(!printed.contains("note: terraform"), "{printed}");
    assert!(!project.path().join("rendered/nodes").exists());

    let account = Account::start(&project);
    run(&mut account.shell(&one_output_block("sh terraform", 0)));
    assert_eq!(account.terraform("state list").matches("aws_instance.").count(), 2);
    account.audit();
}
