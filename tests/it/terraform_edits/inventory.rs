//! Listed hosts, settings for RDS, logs and the key: mistakes, and the effects of edits.

use std::fs;

use rancher_topology::change::resources::{FormerNames, ResourceChanges};
use serde_json::Value;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, terraform_tree, topology};
use crate::support::fixtures::inventory::{INVENTORY, NO_KEY, NO_LOGS, OTHER_KEY};
use crate::support::fixtures::terraform_edits::{Project, edited};

type Edits<'a> = &'a [(&'a str, &'a str)];

const HOSTS: &str = "hosts: {oak: 10.30.12.200, elm: 10.30.11.9, ash: 10.30.11.77}";
const COUNTED: &str = "count: 3, first-address: {inner-a: 10.30.11.9, inner-b: 10.30.12.200}";

fn output(command: &str, text: &str) -> String {
    let project = Project::new();
    fs::write(project.path().join("topology.yaml"), text).unwrap();
    let ran = rancher_gen(project.path(), &[command]);
    ran.out + &ran.err
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn mistakes_have_a_remedy_that_works_on_aws() {
    let elm = |keys: &str| format!("{{address: 10.30.11.9, {keys}}}");
    for (from, to, expected) in [
        ("10.30.11.9", "10.30.11.3", "node `elm` has the address 10.30.11.3, which AWS reserves"),
        ("10.30.11.9", "10.30.11.255", "use addresses from 10.30.11.4 to 10.30.11.254"),
        ("10.30.11.9", "10.30.13.9", "write an address from one of the `subnets`"),
        ("10.30.11.9", "10.30.1.9", "in the private subnet `inner-b` and in the public subnet `outer-a`"),
        ("10.30.12.200", "10.30.11.200", "all 3 nodes of `web` are in zone `eu-north-1a`"),
        ("10.30.11.9", &elm("public: 203.0.113.9"), "write `elastic-ip: true` in the pool"),
        ("10.30.11.9", &elm("ssh: admin@elm"), "or write `deploy: ssh`"),
        ("10.30.11.9", &elm("zone: eu-north-1b"), "an address from a subnet in that zone"),
        ("10.30.11.9", &elm("mesh-address: 10.213.0.9"), "a cluster on AWS has no mesh"),
        ("web: {", "web: {elastic-ip: true, ", "give the hosts addresses from a public subnet"),
        ("work_mem: 8192", "work_mem: 8MB", "RDS takes no unit"),
        ("work_mem: 8192", "work-mem: 8192", "with underscores"),
        ("work_mem: 8192", "work_mem: ''", "write a value"),
        ("work_mem: 8192", "work_mem: 8192, Work_Mem: 1", "write it only once"),
        ("work_mem: 8192", "Max_Connections: 200", "write `max-connections` beside `engine`"),
        ("work_mem: 8192", "rds.force_ssl: 0", "write `tls: true` or `tls: false`"),
        (
            "postgres-17, tls: true, standby: true, settings: {",
            "mysql-8.4, settings: {character_set_server: utf8, ",
            "write `character-set`",
        ),
        ("queue: {", "queue: {settings: {timeout: 5}, ", "`parameter_group_name` in an override file"),
        ("stock: {", "stock: {extensions: pg_cron, ", "run `CREATE EXTENSION`"),
        ("stock: {", "stock: {replication: strict, ", "with `standby: true`"),
        ("stock: {", "stock: {backup: daily, ", "daily backups for `backup-days`"),
        ("log-days: 90", "log-days: 100", "write one of 1, 3, 5,"),
        ("  logs:", "  # logs:", "`log-days` has no effect here"),
        ("edition: 2027", "deploy: ssh", "only nodes with `deploy: systems-manager` have a bucket"),
        ("postgres-17, tls: true, standby: true, settings:", "redis-7.1} #", "no database on RDS"),
        ("kms:eu-north-1", "kms:eu-west-1", "the key is in eu-west-1, and the subnets are in eu-north-1"),
        (":key/", ":alias/", "the ARN of a key, not of an alias"),
    ] {
        let printed = output("validate", &edited(INVENTORY, &[(from, to)]));
        assert_says(&printed, expected);
        assert!(!printed.contains("add `placement"), "{printed}");
    }
}

#[test]
fn show_has_the_keys() {
    let shown = output("show", &edited(INVENTORY, &[("  log-days: 90\n", "")]));
    for words in ["nodes-bucket", "log-days: 365", "key/11111111", "work_mem:", "subnet: inner-b"] {
        assert_says(&shown, words);
    }
}

#[test]
fn a_host_in_a_vpc_with_a_public_range_has_no_known_public_address() {
    let cluster = topology(&INVENTORY.edited("10.30.", "44.30."));
    assert!(cluster.nodes.iter().all(|node| node.public.is_empty()));
}

/// Returns the effect, the kind and the name of each change.
fn effects(old: Edits<'_>, new: Edits<'_>) -> Vec<String> {
    let [old, new] = [old, new].map(|edits| topology(&edited(INVENTORY, edits)));
    let found = ResourceChanges::between(&old, &new);
    let described =
        found.described.iter().map(|change| format!("{:?} {} {}", change.effect, change.kind, change.name));
    let others = found.changes.iter().map(|change| format!("{:?} {:?}", change.effect, change.resource));
    described.chain(others).filter(|line| !line.contains("root volume") || line.ends_with("yew")).collect()
}

#[test]
fn edits_of_settings_logs_and_the_key_are_announced() {
    let replaced = [
        "Ignored root volume yew",
        "Replaced data disk yew",
        "Replaced database stock",
        "Replaced cache queue",
    ];
    let rows: [(Edits<'_>, Edits<'_>, &[&str]); 10] = [
        (&[], &[("8192", "4096")], &["Deferred database stock"]),
        (&[], &[("work_mem: 8192, ", "")], &["Deferred database stock"]),
        (&[], &[("work_mem", "WORK_MEM")], &[]),
        (&[NO_LOGS], &[], &[]),
        (&[], &[("log-days: 90", "log-days: 120")], &[]),
        (
            &[],
            &[("log-days: 90", "log-days: 30")],
            &[
                "Endangered log expiry depot",
                "Endangered log group stock/postgresql",
                "Endangered log group stock/upgrade",
            ],
        ),
        (
            &[],
            &[NO_LOGS],
            &[
                "Refused log bucket depot",
                "Deleted flow log depot",
                "Deleted request log depot",
                "Ignored log group stock/postgresql",
                "Ignored log group stock/upgrade",
            ],
        ),
        (&[NO_KEY], &[], &replaced),
        (&[], &[OTHER_KEY], &[&replaced[..], &["Endangered node setup depot"]].concat()),
        (
            &[],
            &[NO_KEY],
            &[
                "Ignored root volume yew",
                "Ignored data disk yew",
                "Ignored database stock",
                "Replaced cache queue",
                "Endangered node setup depot",
            ],
        ),
    ];
    for (old, new, expected) in rows {
        let (mut found, mut expected) = (effects(old, new), expected.to_vec());
        found.sort();
        expected.sort_unstable();
        assert_eq!(found, expected, "{old:?} to {new:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn plan_asks_for_the_reboot_and_stops_at_a_new_key() {
    let project = Project::new();
    let plan = project.compare(&["plan"], INVENTORY, &edited(INVENTORY, &[("8192", "4096")]));
    assert_says(&plan, "this database is changed only at the next reboot: stock");
    assert_says(&plan, "the setting `work_mem` changes from 8192 to 4096");
    assert!(!plan.contains("STOP"), "{plan}");

    let plan = project.compare(&["plan"], &edited(INVENTORY, &[NO_KEY]), INVENTORY);
    assert_says(&plan, "this database is replaced: stock");
    assert_says(&plan, "# STOP");
}

/// Each row has a pool before and after an edit, and the value that `plan` suggests. With it, all machines have to stay.
#[test]
fn the_suggested_former_names_keep_listed_hosts() {
    let numbered = "hosts: {web-3: 10.30.11.10, web-1: 10.30.11.9, web-2: 10.30.12.200}";
    let named = "hosts: {oak: 10.30.12.200, elm: 10.30.11.9, ash: 10.30.11.10}";
    let cluster = |(pool, nodes): (&str, &str), former: &str| {
        let entry = format!("{pool}: {{{former}");
        let (targets, placement) = (format!("targets: {pool}"), format!("placement: {pool}"));
        let edits =
            [(HOSTS, nodes), ("web: {", &entry), ("targets: web", &targets), ("placement: web", &placement)];
        topology(&edited(INVENTORY, &edits))
    };
    for (old, new, expected) in [
        (("web", named), ("app", named), Some("web")),
        (("web", named), ("web", &*named.edited("oak", "fir")), Some("{fir: oak}")),
        (("web", COUNTED), ("web", named), Some("{elm: web-1, oak: web-2, ash: web-3}")),
        (("web", COUNTED), ("app", numbered), Some("web")),
        (("web", numbered), ("app", COUNTED), Some("web")),
        (("web", named), ("web", numbered), Some("{web-1: elm, web-2: oak, web-3: ash}")),
        (("web", named), ("app", numbered), None),
        (("web", named), ("web", COUNTED), None),
    ] {
        let before = cluster(old, "");
        let found = ResourceChanges::between(&before, &cluster(new, ""));
        let Some(expected) = expected else {
            assert!(found.renames.is_empty() && found.needs_preparation(), "{found:?}");
            assert!(
                found.described.iter().any(|change| change.remedy.contains("several edits")),
                "{found:?}"
            );
            continue;
        };
        let suggested = found.renames.iter().find(|rename| rename.place.starts_with("nodes.")).unwrap();
        match &suggested.former {
            FormerNames::Names(names) => assert_eq!(names[0].as_str(), expected),
            FormerNames::Nodes(nodes) => {
                assert_eq!(nodes.len(), expected.matches(':').count());
                assert!(nodes.iter().all(|(node, former)| expected.contains(&format!("{node}: {former}"))));
            }
        }
        let after = cluster(new, &format!("renamed-from: {expected}, "));
        let lost = rancher_topology::change::resources::lost_machines(&before, &after);
        assert!(lost.is_empty(), "{old:?} to {new:?}: {lost:?}");
    }
}

#[test]
fn kubernetes_and_tunnels_run_on_listed_hosts() {
    let text = edited(
        include_str!("../../data/every-key/kubernetes-aws.yaml"),
        &[("count: 2, first-address: {a: 10.0.1.10}", "hosts: {oak: 10.0.2.99, elm: 10.0.1.7}")],
    );
    let tree = terraform_tree(&text);
    assert_says(file(&tree, "terraform/nodes-app.tf"), r#""oak" = { subnet = "b", address = "10.0.2.99" }"#);
    assert_eq!(topology(&text).kubernetes.clone().unwrap().servers.len(), 2);

    let tunnel = "tunnels:\n  link: {carries: app, port: 9000, entry: 8080}\n";
    let cluster = topology(&(INVENTORY.to_owned() + tunnel));
    assert_eq!(cluster.services.iter().filter(|service| service.name.starts_with("link-")).count(), 3);
}

#[test]
fn the_key_and_the_logs_have_their_rights() {
    let tree = terraform_tree(&edited(INVENTORY, &[("snapshots: 0", "snapshots: 3")]));
    let key = topology(INVENTORY).network.kms_key.as_ref().unwrap().to_string();
    for name in ["setup.tf", "deploy-policy.tf", "snapshots.tf"] {
        assert_says(file(&tree, &format!("terraform/{name}")), &format!("] Resource = \"{key}\" Condition"));
    }
    let policy: Value = serde_json::from_str(file(&tree, "terraform/terraform-policy.json")).unwrap();
    let statement =
        |name: &str| policy["Statement"].as_array().unwrap().iter().find(|one| one["Sid"] == name).unwrap();
    assert_eq!(statement("OwnKey")["Resource"], key);
    assert_says(&statement("Unclaimed").to_string(), "log-group:/aws/rds/instance/stock/*");
    assert!(!policy.to_string().contains("DeleteLogGroup"));

    // Without the nodes' bucket, the policy covers only the bucket for logs.
    let tree =
        terraform_tree(&edited(INVENTORY, &[("edition: 2027", "deploy: ssh"), (", nodes-bucket", "")]));
    let prefix = file(&tree, "terraform/logs.tf")
        .split_once("bucket_prefix = \"")
        .unwrap()
        .1
        .split('"')
        .next()
        .unwrap();
    let buckets: Vec<&str> = file(&tree, "terraform/terraform-policy.json")
        .lines()
        .filter(|line| line.contains(":s3:::"))
        .collect();
    assert!(buckets.len() == 1 && buckets[0].contains(&format!(":::{prefix}*")), "{buckets:?}");
}

#[test]
fn the_bucket_aborts_all_uploads() {
    assert!(file(&terraform_tree(INVENTORY), "terraform/setup.tf").contains("\"uploads\""));
}
