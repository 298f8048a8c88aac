//! The states between the steps of a plan: member lists, targets, firewalls, and the time after `terraform apply`.

use std::fs;

use serde_json::{Value, json};

use crate::support::cli::{assert_says, rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::fixtures::plan::{as_json, plan};

const RACK: &str = "
name: rack
network: {name: lan, cidr: 10.8.0.0/16, subnets: {a: {cidr: 10.8.1.0/24}}}
nodes:
  lb: {count: 3, first-address: 10.8.1.10, os: debian-13, engine: none}
  a: {count: 2, first-address: 10.8.1.20, os: debian-13, engine: docker-29}
  b: {count: 2, first-address: 10.8.1.30, os: debian-13, engine: docker-29}
  c: {count: 2, first-address: 10.8.1.40, os: debian-13, engine: docker-29}
";

const CLOUD: &str = "
name: mail
network:
  name: mail
  provider: aws
  cidr: 10.9.0.0/16
  subnets:
    one: {cidr: 10.9.0.0/24, zone: us-east-2a}
    two: {cidr: 10.9.1.0/24, zone: us-east-2b}
    three: {cidr: 10.9.2.0/24, zone: us-east-2c}
nodes:
  a: {count: 2, first-address: {one: 10.9.0.10, two: 10.9.1.10}, os: debian-13, engine: docker-29}
  b: {count: 2, first-address: {one: 10.9.0.20, two: 10.9.1.20}, os: debian-13, engine: docker-29}
load-balancers:
  smtp: {kind: network, subnets: [one, two], targets: a, listeners: [{listen: 25/tcp, forward: 2525/tcp}]}
services:
  relay: {image: relay:1, placement: a, publish: ['2525:25'], health: {probe: {tcp: 25}}}
";

fn edited(text: &str, edits: &[(&str, &str)]) -> String {
    edits.iter().fold(text.to_owned(), |text, (from, to)| text.edited(from, to))
}

/// Returns the name, the certainty and the nodes of the first and the last step of each interruption with a reason.
fn interruptions(old: &str, edits: &[(&str, &str)], reason: &str) -> Value {
    let plan = as_json(old, &edited(old, edits));
    let node = |number: &Value| {
        let step = plan["steps"].as_array().unwrap().iter().find(|step| step["number"] == *number).unwrap();
        format!("{} {}", step["action"].as_str().unwrap(), step["node"].as_str().unwrap())
    };
    let all = plan["interruptions"].as_array().unwrap().iter().filter(|one| one["reason"] == reason);
    all.map(|one| json!([one["name"], one["certain"], node(&one["first-step"]), node(&one["last-step"])]))
        .collect()
}

#[test]
fn a_member_list_is_stale_until_its_client_reads_the_new_one() {
    let with = |client: &str| {
        format!(
            "{RACK}services:
  cache: {{image: cache:1, placement: a, publish: ['11211:11211'], health: {{probe: {{tcp: 11211}}}}}}
  shop: {{placement: c, traffic-to: cache, {client}}}"
        )
    };
    let file = "files: {/etc/shop.conf: {text: '${{ members cache }}'}}";
    let variable = "environment: {CACHES: '${{ members cache }}'}";
    for (client, placement, expected) in [
        (format!("image: s:1, {file}"), "b", json!([["shop", true, "update a-2", "restart c-2"]])),
        (format!("image: s:1, {variable}"), "b", json!([["shop", true, "update a-2", "update c-2"]])),
        (format!("image: s:1, {variable}"), "a-1", json!([["shop", false, "update a-2", "update c-2"]])),
        (format!("image: s:1, {file}"), "[a, b]", json!([])),
        (
            format!("unit: shop, on-change: reload, {file}"),
            "b",
            json!([["shop", true, "update a-2", "update c-2"]]),
        ),
    ] {
        let edit = ("placement: a,", &*format!("placement: {placement},"));
        assert_eq!(
            interruptions(&with(&client), &[edit], "stale member list"),
            expected,
            "{client} {placement}"
        );
    }
    let old = with(&format!("unit: shop, {variable}"));
    let out = plan(&old, &edited(&old, &[("placement: a,", "placement: b,")]), &[]).out;
    assert_says(&out, "1 service fails until you restart it: shop");
}

#[test]
fn a_list_of_clients_is_named_as_unchecked() {
    let old = format!(
        "{RACK}services:
  db: {{unit: db, on-change: reload, placement: a, listen: 5432, files: {{/etc/allow: {{text: '${{{{ members shop }}}}'}}}}}}
  shop: {{image: s:1, placement: b, traffic-to: db}}"
    );
    let out = plan(&old, &edited(&old, &[("placement: b", "placement: [b, c]")]), &[]).out;
    assert!(out.starts_with("not everything could be checked"), "{out}");
    assert_says(&out, "db has a list of the nodes of shop");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn haproxy_can_lack_a_target_although_the_service_runs() {
    let old = format!(
        "{RACK}load-balancers:
  front: {{kind: haproxy, placement: lb, address: 10.8.1.99, targets: a, listeners: [{{listen: 80/tcp, forward: 81/tcp}}]}}
services:
  site: {{image: s:1, placement: [a, b], publish: ['81:80'], health: {{probe: {{tcp: 80}}}}}}"
    );
    let silent = |old: &str, edits: &[(&str, &str)]| interruptions(old, edits, "no target");
    assert_eq!(silent(&old, &[("s:1", "s:2")]), json!([]));
    assert_eq!(silent(&old, &[("targets: a", "targets: b")]), json!([]));
    let single = edited(&old, &[("targets: a", "targets: a-2")]);
    assert_eq!(silent(&single, &[("s:1", "s:2")]), json!([["front:80", true, "update a-2", "update a-2"]]));
    assert_eq!(silent(&old, &[("81", "82")]), json!([["front:80", true, "update lb-2", "update lb-1"]]));
    let moved = silent(&old, &[("targets: a", "targets: b"), ("[a, b]", "b")]);
    assert_eq!(moved, json!([["front:80", true, "update a-2", "update lb-1"]]));
    let contested = interruptions(&old, &[("count: 3", "count: 2")], "address is contested");
    assert_eq!(contested, json!([["front", false, "update lb-2", "uninstall lb-3"]]));
}

#[test]
fn a_server_blocks_old_instances_of_its_client_before_they_stop() {
    let old = format!(
        "{RACK}services:
  db: {{image: d:1, placement: a, publish: ['5432:5432']}}
  shop: {{image: s:1, placement: [b, c], traffic-to: db}}"
    );
    let blocked = |edit| interruptions(&old, &[edit], "blocked");
    assert_eq!(blocked(("[b, c]", "b")), json!([["shop", false, "update a-1", "update c-2"]]));
    assert_eq!(blocked(("[b, c]", "[b, c-1]")), json!([]));
    assert_eq!(blocked((", traffic-to: db", "")), json!([]));

    let old = format!(
        "{CLOUD}  api: {{image: a:1, placement: a, publish: ['8000:8000']}}
  form: {{image: f:1, placement: b, traffic-to: api}}"
    );
    let found =
        interruptions(&old, &[("f:1, placement: b, traffic-to: api", "f:2, placement: b")], "blocked");
    assert_eq!(found[0][0], "form");
}

#[test]
fn firewalls_open_before_an_apply_that_needs_them() {
    let both = edited(CLOUD, &[("placement: a", "placement: [a, b]")]);
    for (old, edit, opens) in [
        (CLOUD, ("[one, two]", "[one, two, three]"), true),
        (&both, ("targets: a", "targets: b"), false),
        (CLOUD, ("relay:1", "relay:2"), false),
        (CLOUD, ("a: {count: 2", "a: {count: 3"), false),
    ] {
        let plan = as_json(old, &edited(old, &[edit]));
        for key in ["commands", "deploy-commands"] {
            let position = |part| {
                plan[key].as_array().unwrap().iter().position(|line| line.as_str().unwrap().ends_with(part))
            };
            let open = position("deploy new.yaml --open-firewalls");
            assert_eq!(open.is_some(), opens, "{edit:?}: {plan}");
            assert!(!opens || open < position(" apply"), "{plan}");
        }
        assert_eq!(plan["interruptions"], json!([]), "{edit:?}");
    }
}

#[test]
fn new_targets_do_not_answer_between_the_apply_and_their_step() {
    let new = edited(CLOUD, &[("targets: a", "targets: b"), ("placement: a", "placement: [a, b]")]);
    let out = plan(CLOUD, &new, &[]).out;
    assert_says(&out, "after the apply, none of its targets runs the service yet");
    assert_says(&out, "the target group changes from a-1, a-2 to b-1, b-2");
    assert_eq!(as_json(CLOUD, &new.edited("targets: b", "targets: [a, b]"))["interruptions"], json!([]));
}

#[test]
fn a_pool_that_leaves_a_security_group_is_named_as_unchecked() {
    let old = edited(CLOUD, &[("  b: {", "  b: {groups: [x, y], ")]) + "security-groups: {x: {}, y: {}}";
    assert_says(&plan(&old, &old.edited("[x, y]", "x"), &[]).out, "b leaves the security group y");
}

#[test]
fn a_change_of_terraform_module_stops_with_the_moved_blocks() {
    let module = edited(CLOUD, &[("provider: aws", "provider: aws\n  terraform-module: true")]);
    for (old, new, block) in [
        (CLOUD, &*module, "moved { from = aws_instance.b to = module.mail.aws_instance.b }"),
        (&module, CLOUD, "moved { from = module.mail.aws_lb.smtp to = aws_lb.smtp }"),
    ] {
        let out = plan(old, new, &[]).out;
        assert_says(&out, block);
        assert_says(&out, "COMMANDS rancher-gen render new.yaml --out rendered # STOP");
        assert_eq!(as_json(old, new)["terraform"]["needs-preparation"], true);
    }
}

#[test]
fn the_source_files_of_standard_input_are_named_as_unknown() {
    let folder = tempfile::tempdir().unwrap();
    let with = |source: &str| {
        format!(
            "{RACK}services: {{site: {{image: s:1, placement: a-1, files: {{/s.conf: {{source: {source}}}}}}}}}"
        )
    };
    fs::write(folder.path().join("new.yaml"), with("site.conf")).unwrap();
    fs::write(folder.path().join("site.conf"), "x").unwrap();
    for (source, code) in [("site.conf", 0), ("gone.conf", 1)] {
        for command in ["plan", "diff"] {
            let ran = rancher_gen_fed(folder.path(), &[command, "-", "new.yaml"], &with(source));
            assert_eq!(ran.code, Some(code), "{}", ran.err);
            assert_says(&ran.out, &format!("the earlier contents of {source} are unknown"));
        }
    }
    assert_eq!(rancher_gen(folder.path(), &["plan", "new.yaml", "new.yaml"]).out, "nothing to do\n");
}
