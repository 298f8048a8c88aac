//! Command-line tests of `rancher-gen tighten`.

use serde_json::Value;

use crate::support::cli::{rancher_gen, rancher_gen_fed};
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::fixtures::tighten::{folder, run};

#[test]
fn summary_lists_closed_traffic_and_kept_rules() {
    let ran = run(&folder(AS_WRITTEN), &[]);
    let expected = "\
cluster.yaml: 17 rules instead of 15

no longer allowed:
  cluster.yaml:39: 81/tcp from 0.0.0.0/0 in `server-nodes`
    for example 198.51.100.7 to mgmt-host-1 on 81/tcp
";
    assert!(ran.err.starts_with(expected), "{}", ran.err);
    let kept = "
kept, although wider than the declared flows:
  cluster.yaml:36: 22/tcp from 0.0.0.0/0 in `server-nodes`
    it may serve clients outside the cluster, which are not declared as flows
";
    assert!(ran.err.contains(kept), "{}", ran.err);
    assert!(
        ran.err.ends_with("18080/tcp from 0.0.0.0/0 in `server-nodes`\n    it is marked `optional`\n"),
        "{}",
        ran.err
    );
}

/// A rule added for one member of a group also opens the port on the other members.
#[test]
fn extra_traffic_allowed_by_a_new_rule_is_reported() {
    let text = "\
name: shop
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  web: {first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1, groups: web, traffic-to: []}
  box: {first-address: {a: 10.0.1.50}, os: debian-12, engine: docker-27.3.1, groups: data, traffic-to: []}
  vault: {first-address: {a: 10.0.1.60}, os: debian-12, engine: docker-27.3.1, groups: data, traffic-to: []}
services:
  front: {image: 'front:1.2.1', placement: web, traffic-to: 'store:7000'}
  store: {image: 'store:7.4.1', placement: box, publish: ['7000:7000']}
security-groups: {web: {}, data: {}}
";
    let folder = folder(text);
    let summary = run(&folder, &[]).err;
    let expected = "
without a rule before, now allowed:
  `front` to `store` on 7000/tcp

also allowed, because a rule applies to all members of its group and peer:
  7000/tcp from web in `data`
    for example web to vault on 7000/tcp
";
    assert!(summary.contains(expected), "{summary}");
    let value: Value = serde_json::from_str(&run(&folder, &["--format", "json"]).out).unwrap();
    assert_eq!(
        (&value["opened"][0]["example"]["to"], &value["opened"][0]["rule"]["line"]),
        (&"vault".into(), &10.into())
    );
}

#[test]
fn closing_ssh_produces_a_warning() {
    let text = |port: &str| {
        format!(
            "\
name: shop
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes:
  box: {{count: 2, first-address: {{a: 10.0.1.10}}, os: debian-12, engine: docker-27.3.1, groups: boxes}}
security-groups:
  boxes:
    inbound:
      - {{port: {port}, from: 10.0.1.0/24}}
services:
  store: {{image: 'store:7.4.1', placement: box, publish: ['7000:7000'], traffic-to: store}}
"
        )
    };
    let title = "check before applying: this blocks SSH or ICMP, which flows do not declare:";
    let line = |ports: &str, closed: &str| {
        format!("\n{title}\n  cluster.yaml:8: {ports} from 10.0.1.0/24 in `boxes`: {closed}\n")
    };
    let ran = run(&folder(&text("22-7000/tcp")), &[]);
    assert!(ran.err.contains(&line("22-7000/tcp", "22/tcp")), "{}", ran.err);
    let ran = run(&folder(&text("any")), &[]);
    assert!(ran.err.contains(title), "{}", ran.err);
    let ran = run(&folder(&text("23-7000/tcp")), &[]);
    assert!(ran.err.contains("no longer allowed") && !ran.err.contains(title), "{}", ran.err);
}

#[test]
fn exit_code_is_1_if_there_is_something_to_tighten() {
    let ran = run(&folder(HARDENED), &[]);
    assert_eq!((ran.code, ran.out.as_str()), (Some(0), ""), "{}", ran.err);
    let none = rancher_gen_fed(folder("").path(), &["tighten", "-"], HARDENED);
    assert_eq!(none.code, Some(0), "{}", none.err);
    for broken in ["", "name: [", "name: x\n"] {
        let ran = run(&folder(broken), &[]);
        assert_eq!((ran.code, ran.out.as_str()), (Some(3), ""), "{}", ran.err);
    }
    assert_eq!(rancher_gen(folder("").path(), &["tighten", "absent.yaml"]).code, Some(4));
    assert_eq!(run(&folder(HARDENED), &["--write"]).code, Some(2));
    // A file that needs manual edits is not tight.
    let shared = "\
name: shop
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  box: {count: 2, first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1, groups: [one, two]}
security-groups:
  one: {inbound: [&both {port: 7000-7001/tcp, from: 10.0.1.0/24}]}
  two: {inbound: [*both]}
services:
  store: {image: 'store:7.4.1', placement: box, publish: ['7000:7000'], traffic-to: store}
";
    let ran = run(&folder(shared), &[]);
    assert_eq!((ran.code, ran.out.as_str()), (Some(1), ""), "{}", ran.err);
    assert!(ran.err.contains("a YAML alias or anchor prevents an automatic edit"), "{}", ran.err);
    assert!(
        ran.err.starts_with("cluster.yaml: 2 rules, the remaining changes must be made by hand\n"),
        "{}",
        ran.err
    );
    let ran = run(&folder(shared), &["--format", "json"]);
    let value: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!((ran.code, &value["tight"], &value["finished"]), (Some(1), &false.into(), &true.into()));
    // A group over the provider's rule quota is not tight either.
    let ports: Vec<String> = (0..61).map(|at| format!("{}/tcp", 7000 + 2 * at)).collect();
    let rules: Vec<String> = ports.iter().map(|port| format!("{{port: {port}, from: self}}")).collect();
    let published: Vec<String> = (0..61).map(|at| format!("'{0}:{0}'", 7000 + 2 * at)).collect();
    let crowded = format!(
        "\
name: shop
network: {{name: lab, cidr: 10.0.0.0/16, provider: aws, subnets: {{a: {{cidr: 10.0.1.0/24, zone: us-west-2a}}}}}}
nodes:
  box: {{count: 2, first-address: {{a: 10.0.1.10}}, os: debian-12, engine: docker-27.3.1, groups: boxes, traffic-to: []}}
security-groups: {{boxes: {{inbound: [{}]}}}}
services:
  store: {{image: 'store:7.4.1', placement: box, publish: [{}], traffic-to: store}}
",
        rules.join(", "),
        published.join(", ")
    );
    let ran = run(&folder(&crowded), &[]);
    assert_eq!((ran.code, ran.out.as_str()), (Some(1), ""), "{}", ran.err);
    assert!(ran.err.starts_with("cluster.yaml: 61 rules, the remaining changes"), "{}", ran.err);
    assert!(
        ran.err.contains("still over the provider's quota of rules per group:\n  `boxes`, inbound\n"),
        "{}",
        ran.err
    );
}
