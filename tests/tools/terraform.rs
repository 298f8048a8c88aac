//! Applies the rendered Terraform files, and compares the result in an AWS mock with the topology.
//!
//! The tests need no registry or cloud: see tests/data/terraform/README.md.

use std::collections::{BTreeMap, BTreeSet};
use std::process::Command;

use rancher_topology::Topology;
use rancher_topology::document::Scheme;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{Member, RulePeer, SecurityPolicy};
use rancher_topology::scalar::Traffic;
use rancher_topology::topology::{Listener, LoadBalancerId, Origin, SubnetId};
use serde_json::{Value, json};

use crate::recordings::assert_recorded_state;
use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED, rendered, terraform_tree, topology, without_docs};
use crate::support::fixtures::audit_terraform::{EVERY_KIND, assert_no_drift};
use crate::support::fixtures::terraform::{BARE, FLEET, ODD};
use crate::support::terraform::{Folder, lift_guards};
use crate::support::terraform_state::{addresses, of_kind, resources};
use crate::support::tools::{program, run};

const CERTIFICATES: [(&str, &str); 2] = [
    ("TF_VAR__version", "arn:aws:iam::123456789012:server-certificate/one"),
    ("TF_VAR_web_dot_cert", "arn:aws:iam::123456789012:server-certificate/two"),
];

const PREFIX: (&str, &str) = ("TF_VAR_name_prefix", "staging-");

/// A load balancer without targets.
const EMPTY: &str = "
name: empty
network: {name: empty, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
nodes: {}
load-balancers: {lb: {targets: [], scheme: internal, listeners: [{listen: 80/tcp, forward: 80/tcp}]}}
services: {}
";

#[test]
fn output_passes_terraform_fmt() {
    for text in [AS_WRITTEN, HARDENED, ODD, BARE, EMPTY, FLEET] {
        Folder::new(&terraform_tree(text)).check_format();
    }
}

#[test]
fn the_applied_wiki_cluster_matches_its_topology_and_stays_in_place() {
    let folder = Folder::new(&terraform_tree(AS_WRITTEN));
    run(&mut folder.terraform(&[], "init -backend=false && validate"));
    let state = folder.applied(&[]);
    let mock = mock_matches_the_topology(AS_WRITTEN, &folder, &state);
    the_script_creates_the_same_policies_as_terraform(&folder, &mock);
    the_fifteen_wiki_rules_keep_their_purposes(&state);
    node_and_database_protections_are_enabled(&state);
    additions_change_no_other_resource(&folder);
    folder.put(&terraform_tree(AS_WRITTEN));
    a_stopped_node_and_a_later_key_pair_replace_nothing(&folder);
}

#[test]
fn the_applied_hardened_cluster_matches_its_topology_and_the_recorded_state() {
    let folder = Folder::new(&terraform_tree(HARDENED));
    let state = folder.applied(&[]);
    mock_matches_the_topology(HARDENED, &folder, &state);
    assert_no_drift(HARDENED, &state);
    assert_recorded_state("hardened", &state);
}

#[test]
fn every_kind_of_rule_has_no_drift_and_the_recorded_state() {
    let certificate = ("TF_VAR_site", "arn:aws:acm:eu-west-1:1:certificate/1");
    let state = Folder::new(&rendered(EVERY_KIND).tree).applied(&[certificate, PREFIX]);
    assert_no_drift(EVERY_KIND, &state);
    assert_recorded_state("every-kind", &state);
}

#[test]
fn an_applied_cluster_with_odd_names_and_rules_matches_its_topology() {
    let folder = Folder::new(&rendered(ODD).tree);
    let mock = mock_matches_the_topology(ODD, &folder, &folder.applied(&CERTIFICATES));
    the_script_creates_the_same_policies_as_terraform(&folder, &mock);
}

#[test]
fn a_single_private_node_has_no_internet_route() {
    let folder = Folder::new(&rendered(BARE).tree);
    let state = folder.applied(&[]);
    assert_eq!(addresses(&state).iter().filter(|address| address.contains("gateway")).count(), 0);
    compare(&topology(BARE), &folder.mock(None), false);
}

#[test]
fn a_cluster_without_nodes_is_applied() {
    let state = Folder::new(&rendered(EMPTY).tree).applied(&[]);
    assert_eq!(resources(&state, "aws_instance").count(), 0);
    assert_eq!(resources(&state, "aws_elb").next().unwrap()["values"]["instances"], json!([]));
}

fn the_fifteen_wiki_rules_keep_their_purposes(state: &Value) {
    let mut rules: Vec<String> = resources(state, "aws_vpc_security_group_ingress_rule")
        .filter(|rule| rule["address"].as_str().unwrap().contains(".server-nodes["))
        .map(|rule| {
            let v = &rule["values"];
            let text = |key: &str| v[key].as_str().unwrap().to_owned();
            assert_eq!(v["from_port"], v["to_port"]);
            format!(
                "{} {} {} {}",
                text("ip_protocol"),
                v["from_port"],
                text("cidr_ipv4"),
                text("description")
            )
        })
        .collect();
    let mut page: Vec<String> = "\
tcp 22 0.0.0.0/0 ssh
tcp 80 0.0.0.0/0 http
tcp 443 0.0.0.0/0 https
tcp 81 0.0.0.0/0 proxy_to_http
tcp 444 0.0.0.0/0 proxy_to_https
tcp 6379 172.22.1.0/24 redis
tcp 2376 172.22.1.0/24 swarm
tcp 2181 0.0.0.0/0 zookeeper_client
tcp 2888 172.22.1.0/24 zookeeper_quorum
tcp 3888 172.22.1.0/24 zookeeper_leader
tcp 3306 172.22.1.0/24 mysql (RDS)
tcp 8080 0.0.0.0/0 no purpose is stated
tcp 18080 0.0.0.0/0 optional
udp 500 172.22.1.0/24 access between nodes
udp 4500 172.22.1.0/24 access between nodes"
        .lines()
        .map(ToOwned::to_owned)
        .collect();
    rules.sort();
    page.sort();
    assert_eq!(rules, page);
}

fn additions_change_no_other_resource(folder: &Folder) {
    let inbound = "    inbound:\n";
    for (from, to, created) in [
        (
            inbound,
            "    inbound:\n      - {port: 9100/tcp, from: 172.22.0.0/16, purpose: metrics}\n",
            vec![r#"aws_vpc_security_group_ingress_rule.server-nodes["9100/tcp from 172.22.0.0/16"]"#],
        ),
        (
            "security-groups:\n",
            "security-groups:\n  first:\n    inbound: [{port: 22/tcp, from: 10.0.0.0/8}]\n    outbound: []\n",
            vec![
                "aws_security_group.first",
                r#"aws_vpc_security_group_ingress_rule.first["22/tcp from 10.0.0.0/8"]"#,
            ],
        ),
        (
            "  subnets:\n",
            "  subnets:\n    zero: {cidr: 172.22.9.0/24, zone: us-west-2a}\n",
            vec![r#"aws_route_table_association.network["zero"]"#, r#"aws_subnet.network["zero"]"#],
        ),
        (
            "count: 3 #",
            "count: 5 #",
            vec![r#"aws_instance.mgmt-host["mgmt-host-4"]"#, r#"aws_instance.mgmt-host["mgmt-host-5"]"#],
        ),
        // Duplicate rules are merged, so a second purpose changes only the description.
        (inbound, "    inbound:\n      - {port: 22/tcp, from: 0.0.0.0/0, purpose: rescue}\n", vec![]),
    ] {
        folder.put(&rendered(&AS_WRITTEN.edited_once(from, to)).tree);
        let changes = folder.changes();
        let made: Vec<&str> = of_kind(&changes, "create");
        assert_eq!(made, created);
        assert_eq!(of_kind(&changes, "delete"), Vec::<&str>::new());
    }
}

fn a_stopped_node_and_a_later_key_pair_replace_nothing(folder: &Folder) {
    // AWS reports a stopped instance without its public address.
    let state = folder.path().join("terraform.tfstate");
    let running = std::fs::read_to_string(&state).unwrap();
    let stopped =
        running.edited("\"associate_public_ip_address\": true", "\"associate_public_ip_address\": false");
    assert_ne!(running, stopped);
    std::fs::write(&state, stopped).unwrap();
    run(&mut folder.terraform(&[("TF_VAR_key_pair", "operators")], "plan -detailed-exitcode"));
}

#[test]
fn hostile_texts_come_back_as_they_were_written() {
    let hostile = "\"q\" ${var.x} %{if true} $${y} 'z' \\ # /* 🦀";
    let yaml = serde_json::to_string(hostile).unwrap();
    let text = AS_WRITTEN
        .replacen("purpose: ssh}", &format!("purpose: {yaml}}}"), 1)
        .replacen("title: Rancher management subnet}", &format!("title: {yaml}}}"), 1)
        .replacen(
            "assumed: The page speaks of three subnets and gives one}",
            &format!("assumed: {yaml}}}"),
            1,
        )
        .edited("title: Rancher management server nodes", &format!("title: {yaml}"))
        .edited("title: External", &format!("title: {yaml} #"))
        .replacen("title: Setup Rancher HA with AWS", &format!("title: {yaml}"), 1);
    let folder = Folder::new(&rendered(&text).tree);
    folder.check_format();
    let state = folder.applied(&[]);
    let tags: BTreeMap<String, Value> = resources(&state, "")
        .map(|resource| {
            (resource["address"].as_str().unwrap().to_owned(), resource["values"]["tags"].clone())
        })
        .collect();
    let rule = r#"aws_vpc_security_group_ingress_rule.server-nodes["22/tcp from 0.0.0.0/0"]"#;
    assert_eq!(tags[rule]["Purpose"], hostile);
    assert_eq!(tags[r#"aws_subnet.network["management"]"#]["Title"], hostile);
    assert_eq!(tags[r#"aws_subnet.network["second"]"#]["Assumed"], hostile);
    assert!(without_docs(&text).notes.iter().any(|note| note.contains("the tag `Purpose`")));
    let known = |c: char| c.is_ascii_alphanumeric() || " ._-:/()#,@[]+=&;{}!$*".contains(c);
    let rules = resources(&state, "aws_vpc_security_group_ingress_rule");
    for description in rules.map(|rule| rule["values"]["description"].as_str().unwrap().to_owned()) {
        assert!(description.chars().all(known), "AWS refuses {description}");
    }
}

fn node_and_database_protections_are_enabled(state: &Value) {
    for node in resources(state, "aws_instance").map(|node| &node["values"]) {
        assert_eq!(node["root_block_device"][0]["encrypted"], true);
        assert_eq!(node["metadata_options"][0]["http_tokens"], "required");
        assert_eq!(node["metadata_options"][0]["http_put_response_hop_limit"], 1);
    }
    let database = &resources(state, "aws_db_instance").next().unwrap()["values"];
    for on in
        ["storage_encrypted", "manage_master_user_password", "deletion_protection", "copy_tags_to_snapshot"]
    {
        assert_eq!(database[on], true, "{on}");
    }
    assert_eq!(database["publicly_accessible"], false);
    assert_eq!(database["password"], Value::Null);
    assert_eq!(database["final_snapshot_identifier"], "rancher-ext-db-final");
    assert_eq!(database["skip_final_snapshot"], false);
    let outputs = &state["values"]["outputs"];
    assert_eq!(outputs["nodes"]["value"]["mgmt-host-2"]["private"], "172.22.1.211");
    let host_name = &outputs["databases"]["value"]["rancher-ext-db"]["host_name"];
    assert_eq!(host_name, "rancher-ext-db.rancher-vpc.internal");
    assert!(outputs["load_balancers"]["value"]["rancher-ext-lb"]["dns_name"].is_string());
}

#[test]
fn a_database_can_be_destroyed_on_purpose_and_without_a_snapshot() {
    let folder = Folder::new(&terraform_tree(AS_WRITTEN));
    let state = folder.applied(&[("TF_VAR_deletion_protection", "false"), ("TF_VAR_final_snapshot", "")]);
    let database = &resources(&state, "aws_db_instance").next().unwrap()["values"];
    assert_eq!(database["deletion_protection"], false);
    assert_eq!(database["skip_final_snapshot"], true);
    let guarded = folder.terraform(&[], "destroy -auto-approve").output().unwrap();
    assert!(String::from_utf8_lossy(&guarded.stderr).contains("prevent_destroy"));
    lift_guards(folder.path(), &topology(AS_WRITTEN));
    run(&mut folder.terraform(&[], "destroy -auto-approve"));
}

#[test]
fn a_missing_certificate_stops_the_plan_and_names_the_variable() {
    let folder = Folder::new(&without_docs(ODD).tree);
    let output = folder.terraform(&[], "plan").output().unwrap();
    let told = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success(), "{told}");
    for variable in ["variable _version", "variable web_dot_cert"] {
        assert!(told.contains(variable), "{told}");
    }
}

#[test]
fn a_custom_image_skips_the_lookup_and_a_prefix_is_no_drift() {
    let folder = Folder::new(&terraform_tree(AS_WRITTEN));
    let state = folder.applied(&[("TF_VAR_image_ids", r#"{"mgmt-host":"ami-0123"}"#), PREFIX]);
    assert_no_drift(AS_WRITTEN, &state);
    assert!(resources(&state, "aws_instance").all(|node| node["values"]["ami"] == "ami-0123"));
    assert_eq!(resources(&state, "aws_ami").count(), 0);
    let wrong = [("TF_VAR_image_ids", r#"{"mgmt-hots":"ami-0123"}"#)];
    let output = folder.terraform(&wrong, "plan").output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("must be the name of a pool"));
}

fn the_script_creates_the_same_policies_as_terraform(folder: &Folder, by_terraform: &Value) {
    let script = folder.path().join("proxy-protocol.sh");
    run(program("shellcheck").arg(&script));
    run(Command::new("bash").arg("-n").arg(&script));
    assert_eq!(folder.mock(Some(&script))["load_balancers"], by_terraform["load_balancers"]);
}

/// Returns the mock's description of the applied folder.
fn mock_matches_the_topology(text: &str, folder: &Folder, state: &Value) -> Value {
    assert!(resources(state, "aws_vpc_security_group_").all(|rule| rule["values"]["description"] != ""));
    let (topology, mock) = (topology(text), folder.mock(None));
    compare(&topology, &mock, true);
    check_instance_protocols(&topology, state);
    mock
}

/// Checks the listeners' instance protocols in the state, because the mock drops them.
fn check_instance_protocols(topology: &Topology, state: &Value) {
    for balancer in &topology.load_balancers {
        let own = resources(state, "aws_elb").find(|elb| elb["values"]["name"] == balancer.name.as_str());
        let listeners = own.unwrap()["values"]["listener"].as_array().unwrap();
        assert_eq!(listeners.len(), balancer.listeners.len());
        for listener in &balancer.listeners {
            let same_port = listeners.iter().find(|l| l["lb_port"] == listener.listen.port).unwrap();
            assert_eq!(same_port["instance_protocol"], listener.forward.protocol.as_str());
        }
    }
}

/// Compares all resources in the mock with the topology.
fn compare(topology: &Topology, mock: &Value, entrances: bool) {
    let name_of = |subnet: SubnetId| topology[subnet].name.to_string();
    let subnets: BTreeMap<_, _> = topology
        .subnets
        .iter()
        .map(|s| (s.name.to_string(), json!([s.cidr.to_string(), s.zone.as_ref().unwrap().to_string()])))
        .collect();
    assert_eq!(mock["subnets"], json!(subnets));

    let policy = SecurityPolicy::of(topology, &FlowGraph::of(topology));
    let group_names =
        |member| sorted(policy.groups_of(member).iter().map(|group| policy[*group].name.to_string()));
    assert_eq!(mock_rules(mock), policy_rules(&policy));

    let instances: BTreeMap<_, _> = topology
        .nodes
        .iter()
        .map(|node| {
            let pool = &topology[node.pool];
            let said = json!({
                "address": node.address.to_string(), "subnet": name_of(node.subnet),
                "type": pool.instance_type.to_string(), "public": *pool.public_address,
                "groups": group_names(Member::Pool(node.pool)),
            });
            (node.name.to_string(), said)
        })
        .collect();
    assert_eq!(mock["instances"], json!(instances));

    let databases: BTreeMap<_, _> = topology
        .database_ids()
        .map(|id| {
            let database = &topology[id];
            let version = &database.create_as.version;
            let said = json!({
                "engine": format!("{}-{}.{}", database.create_as.product, version.major(), version.minor()), "port": database.port, "standby": *database.standby,
                "groups": group_names(Member::Database(id)),
                "subnets": sorted(database.subnets.iter().map(|subnet| name_of(*subnet))),
                "parameters": {
                    "max_connections": database.max_connections.to_string(),
                    "character_set_server": database.character_set.to_string(),
                },
            });
            (database.name.to_ascii_lowercase(), said)
        })
        .collect();
    assert_eq!(mock["databases"], json!(databases));

    let balancers: BTreeMap<_, _> = topology
        .load_balancer_ids()
        .map(|id| (topology[id].name.to_string(), said_of_balancer(topology, id, &group_names)))
        .collect();
    assert_eq!(mock["load_balancers"], json!(balancers));

    let mut records: BTreeMap<String, &str> = BTreeMap::new();
    records.extend(topology.load_balancers.iter().map(|b| (b.host_name(&topology.network), "A")));
    records.extend(topology.databases.iter().map(|d| (d.host_name(&topology.network), "CNAME")));
    assert_eq!(mock["records"], json!(records));
    if let Some(rancher) = &topology.rancher_1
        && rancher.registration_url.origin != Origin::Stated
    {
        assert!(records.contains_key(rancher.registration_url.host()));
    }
    assert_eq!(entrances, !records.is_empty());
}

fn said_of_balancer(
    topology: &Topology,
    id: LoadBalancerId,
    group_names: &dyn Fn(Member) -> Vec<String>,
) -> Value {
    let balancer = &topology[id];
    let arn = |variable: &str| match variable {
        "version" => CERTIFICATES[0].1,
        _ => CERTIFICATES[1].1,
    };
    let mut listeners: Vec<(u16, String, u16, &str)> = balancer
        .listeners
        .iter()
        .map(|l| {
            let certificate = l.certificate.as_deref().map_or("", arn);
            (l.listen.port, l.listen.protocol.as_str().to_uppercase(), l.forward.port, certificate)
        })
        .collect();
    listeners.sort();
    let mut policies: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for listener in &balancer.listeners {
        if let Some(policy) = &listener.proxy_protocol {
            policies.entry(listener.forward.port.to_string()).or_default().insert(policy.to_string());
        }
    }
    let ends_tls = |listener: &&Listener| listener.certificate.is_some();
    let tls: BTreeMap<String, [&str; 1]> = balancer
        .listeners
        .iter()
        .filter(ends_tls)
        .map(|listener| (listener.listen.port.to_string(), ["ELBSecurityPolicy-TLS-1-2-2017-01"]))
        .collect();
    json!({
        "scheme": match *balancer.scheme { Scheme::Internal => "internal", Scheme::InternetFacing => "internet-facing" },
        "health_check": balancer.health_check.to_string(),
        "idle_timeout": balancer.idle_timeout.milliseconds / 1_000,
        "listeners": listeners,
        "instances": sorted(balancer.targets.iter().map(|node| topology[*node].name.to_string())),
        "groups": group_names(Member::LoadBalancer(id)),
        "subnets": sorted(balancer.subnets.iter().map(|subnet| topology[*subnet].name.to_string())),
        "policies": policies,
        "tls": tls,
    })
}

/// Group, direction, protocol, ports and peer of each rule of the policy.
fn policy_rules(policy: &SecurityPolicy) -> BTreeSet<String> {
    let mut said = BTreeSet::new();
    for group in &policy.groups {
        for (direction, rule) in group
            .inbound
            .iter()
            .map(|rule| ("in", rule))
            .chain(group.outbound.iter().map(|rule| ("out", rule)))
        {
            let (peer, v6) = match rule.peer {
                RulePeer::Network(network) => (network.to_string(), network.to_string().contains(':')),
                RulePeer::Group(other) => (policy[other].name.to_string(), false),
            };
            let packets = match rule.traffic {
                Traffic::Any => "-1 any".to_owned(),
                Traffic::Protocol(number) => format!("{number} -1..-1"),
                Traffic::Icmp => format!("{} -1..-1", if v6 { "icmpv6" } else { "icmp" }),
                Traffic::Ports(p) => format!("{} {}..{}", p.protocol, p.range.first(), p.range.last()),
            };
            said.insert(format!("{} {direction} {packets} {peer}", group.name));
        }
    }
    said
}

fn mock_rules(mock: &Value) -> BTreeSet<String> {
    let all = mock["rules"].as_array().unwrap();
    let rules: BTreeSet<String> = all
        .iter()
        .map(|rule| {
            let text = |key: &str| rule[key].as_str().unwrap();
            let protocol = text("protocol");
            let packets = if protocol == "-1" {
                "-1 any".to_owned()
            } else {
                format!("{protocol} {}..{}", rule["ports"][0], rule["ports"][1])
            };
            format!("{} {} {packets} {}", text("group"), text("direction"), text("peer"))
        })
        .collect();
    assert_eq!(rules.len(), all.len(), "AWS refuses a rule that is there already");
    rules
}

fn sorted(names: impl Iterator<Item = String>) -> Vec<String> {
    let mut names: Vec<String> = names.collect();
    names.sort();
    names
}
