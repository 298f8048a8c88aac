//! An existing VPC, domains and data disks: mistakes in the file, and the effects of edits.

use rancher_topology::{Severity, validate};
use serde_json::json;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::fixtures::terraform_edits::{Project, edited};

const COMPANY: &str = include_str!("../data/terraform/company.yaml");

fn production() -> &'static str {
    COMPANY.split("environments:").next().unwrap()
}

#[test]
fn mistakes_are_named() {
    let problems = |text: &str| {
        let found = validate(text)
            .findings
            .into_iter()
            .filter(|own| own.severity == Severity::Error || own.id.contains("disk"));
        found.map(|own| format!("{}; {}", own.message, own.help.unwrap_or_default())).collect::<Vec<_>>()
    };
    assert_eq!(problems(COMPANY), [""; 0]);
    for (from, to, expected) in [
        ("id: subnet-00000003, ", "", "the subnet `inner` has no `id`"),
        ("subnet-00000003", "subnet-00000002", "subnet-00000002 is used twice"),
        ("subnet-00000003", "sg-00000003", "write an id that starts with `subnet-`"),
        ("vpc-00000001", "vpc-1", "8 or 17 hexadecimal digits"),
        ("  id: vpc-00000001\n", "", "subnet-00000001 needs an existing VPC"),
        ("  id: vpc", "  vpc-id: vpc", "write `id`"),
        ("sg-00000002", "sg-00000001", "sg-00000001 is the group `edge`"),
        ("provider: aws", "provider: plain", "`id` has an effect only on AWS"),
        ("example.com]}", "example.com], zone: ample.com}", "shop.example.com is not in the zone ample.com"),
        ("[shop.example.com,", "[shop.internal,", "is not a public name"),
        ("kind: application", "kind: classic", "a classic listener has only one"),
        ("domain: staging.", "domain: shop.", "both have the domain shop.example.com"),
        ("name: staging", "name: shop", "both have the private zone shop.internal in one VPC"),
        ("10.40.2.50", "10.40.2.11", "both use the address 10.40.2.11"),
        ("mount: /srv", "mount: /var/lib", "belongs to one machine"),
        ("mount: /srv", "mount: /srv/../etc", "write an absolute path"),
        ("mount: /srv", "mount: /srv/sit", "stores data in `/srv/site`, outside the data disk"),
        ("mount: /srv", "mount: /home/", "/home has files on a new machine"),
        ("size: 100", "size: 100, kms-key: a", "`kms-key` under `network`"),
        ("  id: vpc", "  account: 1\n  id: vpc", "provider_override.tf"),
        ("10.40.1.0/24", "100.64.1.0/24", "only one range of an existing VPC"),
        ("size: 100", "size: 0", "a disk cannot have 0 GiB"),
        ("Team:", "Pool:", "the tag `Pool` is reserved"),
        ("    tags:", "    volumes:", "write `data-disk: {size: 100, mount: /srv}`"),
        ("services:", "buckets: [uploads]\nservices:", "creating buckets is not supported"),
    ] {
        let found = problems(&edited(COMPANY, &[(from, to)]));
        assert!(found.concat().contains(expected), "{to}: {found:#?}");
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn edits_are_announced() {
    let project = Project::new();
    let old = production().edited("snapshots: 0", "snapshots: 7");
    for (from, to, expected, stops) in [
        ("size: 100", "size: 200", "", false),
        ("size: 100", "size: 50", "refused data disk web-1, refused data disk web-2", true),
        ("count: 2", "count: 1", "deleted node web-2, deleted data disk web-2", true),
        ("snapshots: 7", "snapshots: 2", "endangered snapshot schedule web", true),
        (", example.com]", "]", "deleted certificate example.com, deleted DNS record example.com", false),
        ("inner", "back", "", false),
        ("10.40.1.0/24, zone", "10.40.1.0/25, zone", "", false),
        (
            "visitors}]",
            "visitors}, {port: 80/tcp, from: self}]",
            "ignored security group edge (sg-00000001)",
            true,
        ),
        ("subnet-00000003", "subnet-00000004", "replaced node web-1, replaced node web-2", false),
    ] {
        let plan = &project.plan(&old, &edited(&old, &[(from, to)]))["terraform"];
        let words = |change: &serde_json::Value| {
            ["effect", "kind", "name"].map(|key| change[key].as_str().unwrap()).join(" ")
        };
        let changes: Vec<String> = plan["changes"].as_array().unwrap().iter().map(words).collect();
        assert_eq!(
            (changes.join(", ").as_str(), &plan["needs-preparation"]),
            (expected, &json!(stops)),
            "{to}"
        );
    }
    let other = project.compare(&["plan"], &old, &old.edited("vpc-00000001", "vpc-00000002"));
    assert_says(&other, "the network's `id` changes from vpc-00000001 to vpc-00000002");
}

#[test]
fn the_password_of_a_cache_is_checked_and_its_changes_are_announced() {
    let client = "placement: web, traffic-to: sessions, environment: {AUTH: {secret: FIRST}},";
    let open = edited(production(), &[("placement: web,", client)])
        + "databases:\n  sessions: {engine: valkey-8.2}\n";
    let locked = open.edited("valkey-8.2", "valkey-8.2, password: {secret: FIRST}");
    for (from, to, expected) in [
        ("valkey-8.2", "postgres-17", "only a cache has a `password`"),
        ("valkey-8.2", "valkey-8.2, tls: false", "only with TLS"),
        ("AUTH: {secret: FIRST}", "AUTH: {secret: OTHER}", "no client of this cache has the password"),
        ("databases:", "deploy: ansible\ndatabases:", "`password` has no effect here"),
    ] {
        let found = validate(&edited(&locked, &[(from, to)])).findings;
        assert!(found.iter().any(|own| own.message.contains(expected)), "{to}: {found:#?}");
    }
    let project = Project::new();
    for (old, new, expected) in [
        (&open, &locked, "the cache gets a `password`"),
        (&locked, &locked.replace("FIRST", "SECOND"), "`password` changes from FIRST to SECOND"),
        (&locked, &open, "this cache login is deleted: sessions"),
    ] {
        let plan = project.compare(&["plan"], old, new);
        assert_says(&plan, expected);
        assert!(!plan.contains("all services stay available"), "{plan}");
    }
}

#[test]
fn a_replaced_node_loses_only_the_data_outside_its_disk() {
    let to_arm = |text: &str| text.edited("    count: 2", "    count: 2\n    instance-type: m7g.large");
    let told = Project::new().compare(&["plan"], production(), &to_arm(production()));
    assert_says(&told, "with their root volumes and without their data disks");

    let old = format!(
        "{}  cache: {{image: \"example.com/cache:1\", placement: web, volumes: \"cache:/data\"}}\n",
        production()
    );
    let told = Project::new().compare(&["plan"], &old, &to_arm(&old));
    assert_says(&told, "these nodes are replaced: web-1, web-2");
    assert_says(&told, "data loss: cache. Back");
    assert_says(&told, r#"-target='aws_volume_attachment.web["web-1"]'"#);
}

#[test]
fn reach_says_what_it_assumes() {
    let project = Project::new();
    project.render(production(), &[]);
    let ran = rancher_gen(project.path(), &["reach", "new.yaml", "web", "internet", "--port", "443"]);
    assert_eq!(ran.code, Some(0), "{ran:?}");
    for words in [
        "NAT address of the existing VPC",
        "private subnets have a route to the internet",
        "`edge` (sg-00000001) has exactly",
    ] {
        assert_says(&ran.out, words);
    }
}

#[test]
fn quotas_count_what_is_derived() {
    let list = |count, item: fn(usize) -> String| {
        format!("[{}]", (0..count).map(item).collect::<Vec<_>>().join(", "))
    };
    let domains =
        |count| ("[shop.example.com, example.com]", list(count, |own| format!("a{own}.example.com")));
    let groups = |count| ("sg-00000002", list(count, |own| format!("sg-0000001{own}")));
    for ((from, to), words, is_found) in [
        (domains(26), "extra certificates", false),
        (domains(27), "26 extra certificates", true),
        (groups(4), "security groups", false),
        (groups(5), "in 6 security groups", true),
    ] {
        let found = validate(&edited(production(), &[(from, &to)])).findings;
        assert_eq!(found.iter().any(|own| own.message.contains(words)), is_found, "{to}: {found:#?}");
    }
}

#[test]
fn render_names_a_guessed_zone_and_a_group_with_unknown_rules() {
    let project = Project::new();
    std::fs::write(project.path().join("a.yaml"), production().edited("[shop.", "[shop.test.")).unwrap();
    let ran = rancher_gen(project.path(), &["render", "a.yaml", "--out", "out"]);
    let told = ran.out + &ran.err;
    assert_says(&told, "Route 53 needs the zone test.example.com");
    assert_says(&told, "`web` has only groups with unknown rules");
}

#[test]
fn the_own_records_and_volumes_of_a_user_are_no_drift() {
    let resource = |kind: &str, name: &str| {
        let values =
            json!({"id": name, "name": name, "type": "A", "zone_id": "Z1", "records": ["192.0.2.1"]});
        json!({"address": format!("{kind}.own"), "mode": "managed", "type": kind, "name": "own", "values": values})
    };
    let all = [
        ("aws_route53_record", "mail.example.com"),
        ("aws_volume_attachment", "a"),
        ("aws_route53_record", "old.shop.internal"),
    ];
    let state =
        json!({"values": {"root_module": {"resources": all.map(|(kind, name)| resource(kind, name))}}});
    let read = rancher_gen::read::terraform::read(&state.to_string()).unwrap();
    assert_eq!((read.aside.len(), read.notes.len()), (2, 0));
    assert_eq!(read.resources.iter().map(|own| own.name.as_str()).collect::<Vec<_>>(), ["old.shop.internal"]);
}
