//! Changes that are applied one after another, with the commands that `plan` prints.

use serde_json::Value;

use super::account::{Account, is_infrastructure};
use super::project::{CERTIFICATE, RENAMES};
use crate::support::examples::{rendered, topology};
use crate::support::fixtures::terraform_edits::{Project, SHOP, edited};
use crate::support::terraform::{Folder, lift_guards};
use crate::support::terraform_state::of_kind;
use crate::support::tools::run;

/// The calls of the AWS CLI that `plan` prints. The mock changes its state at once, so `wait` checks only once.
const AWS: &str = r#"aws() { python -c '
import boto3, sys
options = dict(zip(sys.argv[-6::2], sys.argv[-5::2]))
client = boto3.client(sys.argv[1], options["--region"])
waits = sys.argv[2] == "wait"
call = getattr(client, "describe_instance_health" if waits else sys.argv[2].replace("-", "_"))
answer = call(LoadBalancerName=options["--load-balancer-name"], Instances=[{"InstanceId": options["--instances"]}])
if waits:
    assert sys.argv[3].replace("-", "_") in client.waiter_names
    assert (answer["InstanceStates"][0]["State"] == "InService") == (sys.argv[3] == "instance-in-service"), answer
' "$@"; }"#;

/// Terraform adds such lines to its standard output if the lock is slow, as in a remote backend.
const SLOW_LOCK: &str = r#"terraform() { echo 'Acquiring state lock.' && command terraform "$@" && echo 'Releasing state lock.'; }"#;

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_printed_commands_keep_the_load_balancer_and_the_other_nodes() {
    let project = Project::new();
    let account = Account::start(&project);
    // No step changes the database, so it is left out.
    let first = edited(SHOP, &[("databases:\n", "#"), (", traffic-to: [store]", "")]);
    project.render(&first, &[]);
    account.apply();

    let plain = edited(
        &edited(&first, &RENAMES),
        &[("\nnodes:", "\n    zone-c: {cidr: 10.20.3.0/24, zone: eu-central-1c}\nnodes:"), ("443/", "8443/")],
    );
    let moved = [("10.20.2.10", "10.20.2.20")];
    let next = edited(&project.with_renames(&first, &plain), &moved);
    project.render(&next, &[]);
    let guarded = account.shell("terraform -chdir=rendered/terraform plan -refresh=false").output().unwrap();
    assert!(String::from_utf8_lossy(&guarded.stderr).contains("prevent_destroy"), "{guarded:?}");

    let plan = project.plan(&first, &next);
    let commands = plan["commands"].as_array().unwrap().iter().map(|command| command.as_str().unwrap());
    let steps: Vec<&str> = commands
        .filter(|command| !command.starts_with("rancher-gen "))
        .take_while(|command| !command.ends_with(" apply"))
        .collect();
    let output = run(&mut account.shell(&format!("{AWS}\n{SLOW_LOCK}\n{}", steps.join("\n"))));
    let destroyed = output.lines().filter_map(|line| Some(line.split_once(": Destroying")?.0));
    assert_eq!(
        destroyed.filter(|address| is_infrastructure(address)).collect::<Vec<_>>(),
        [r#"aws_instance.host["host-2"]"#]
    );
    assert_eq!(
        account.apply(),
        [
            r#"aws_load_balancer_listener_policy.edge["443"]"#,
            r#"aws_vpc_security_group_ingress_rule.entrance["443/tcp from 0.0.0.0/0"]"#,
            r#"aws_vpc_security_group_ingress_rule.entrance["443/tcp from ::/0"]"#,
        ]
    );
    account.audit();

    let last = edited(&plain, &moved);
    project.render(&last, &[]);
    assert_eq!(
        account.apply(),
        [
            r#"aws_route53_record.load_balancer["edge.shop-vpc.internal"]"#,
            r#"aws_route53_record.load_balancer["front.market-vpc.internal"]"#,
            r#"aws_route53_record.load_balancer["front.shop-vpc.internal"]"#,
            r#"aws_route53_zone.network["shop-vpc.internal"]"#,
        ]
    );
    assert_eq!(project.plan(&next, &last)["terraform"]["changes"].as_array().unwrap().len(), 3);
    lift_guards(&project.terraform(), &topology(&last));
    assert!(
        account.changes("plan -destroy -refresh=false").contains(&("delete".into(), "aws_elb.edge".into()))
    );
}

/// Terraform itself follows the moves, so this needs no real provider.
#[test]
fn renaming_everything_moves_every_resource() {
    let folder = Folder::new(&rendered(SHOP).tree);
    run(&mut folder.terraform(&[CERTIFICATE], "apply -auto-approve"));
    let renamed = Project::new().with_renames(SHOP, &edited(SHOP, &RENAMES).replace("store", "orders"));
    folder.put(&rendered(&renamed).tree);
    let plan =
        run(&mut folder
            .terraform(&[CERTIFICATE], "fmt -check -diff && plan -out=next >&2 && show -json next"));
    let plan: Value = serde_json::from_str(&plan).unwrap();
    let of_kind = |kind| {
        of_kind(&plan, kind).into_iter().filter(|address| is_infrastructure(address)).collect::<Vec<_>>()
    };
    assert_eq!(of_kind("delete"), [""; 0]);
    let created = of_kind("create");
    assert!(
        created.len() == 7 && created.iter().all(|address| address.starts_with("aws_route53_")),
        "{created:#?}"
    );
}
