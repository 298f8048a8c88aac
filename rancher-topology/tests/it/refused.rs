//! Input that is rejected because Docker or an output format cannot handle it.
use rancher_topology::load;

/// Returns a topology file with one pool of two nodes, followed by `rest`.
fn document(engine: &str, rest: &str) -> String {
    format!(
        "name: x
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes:
  box: {{count: 2, first-address: {{a: 10.0.1.10}}, os: debian-12, engine: {engine}}}
{rest}"
    )
}

fn ids(rest: &str) -> Vec<&'static str> {
    load(&document("docker-27.3.1", rest)).err().into_iter().flatten().map(|d| d.id).collect()
}

#[test]
fn nul_characters_are_rejected_in_values_passed_to_programs() {
    for field in [r#"command: ["a\0b"]"#, r#"labels: {a: "b\0"}"#, r#"environment: {A: "b\0"}"#] {
        assert_eq!(
            ids(&format!("services:\n  web: {{image: a, placement: box, {field}}}")),
            ["nul-character"]
        );
    }
    assert_eq!(ids(r#"services: {web: {image: a, placement: box, tmpfs: ["/a\0"]}}"#), ["tmpfs"]);
}

#[test]
fn a_tmpfs_path_must_be_absolute() {
    assert_eq!(ids("services: {web: {image: a, placement: box, tmpfs: run}}"), ["tmpfs"]);
    assert_eq!(
        ids(r#"services: {web: {image: a, placement: box, tmpfs: ["/run:size=64m"]}}"#),
        Vec::<&str>::new()
    );
}

#[test]
fn container_names_must_be_unique_per_node() {
    let numbered = "services:
  web: {image: a, placement: box, naming: numbered}
  web_2: {image: a, placement: NODE}";
    assert_eq!(ids(&numbered.replace("NODE", "box-1")), Vec::<&str>::new());
    assert_eq!(ids(&numbered.replace("NODE", "box-2")), ["duplicate-container"]);
    let tunnel = "services:
  cache: {image: a, placement: box, publish: [6379:16379]}
  relay-2: {image: a, placement: box-1}
tunnels:
  relay: {carries: cache, port: 6379, entry: 16379}";
    assert_eq!(ids(tunnel), ["duplicate-container"]);
}

#[test]
fn starter_unit_and_project_names_must_be_unique() {
    let starters = |names: &[&str]| {
        let all: Vec<String> =
            names.iter().map(|name| format!("  {name}: {{service: web, because: it does}}")).collect();
        ids(&format!("starters:\n{}\nservices: {{web: {{image: a, placement: box}}}}", all.join("\n")))
    };
    assert_eq!(starters(&["boot", "later"]), Vec::<&str>::new());
    for taken in ["firewall", "person", "Health", "per-son"] {
        assert_eq!(starters(&[taken]), ["starter-name"], "{taken}");
    }
    assert_eq!(starters(&["a-b", "A.b"]), ["starter-name"]);
}

#[test]
fn docker_without_compose_format_2_is_rejected() {
    let ids = |engine: &str| {
        load(&document(engine, "")).err().into_iter().flatten().map(|d| d.id).collect::<Vec<_>>()
    };
    assert_eq!(ids("docker-1.9.1"), ["engine-too-old"]);
    assert_eq!(ids("docker-1.10"), Vec::<&str>::new());
}

#[test]
fn a_node_given_instead_of_a_pool_gets_no_fix() {
    let text = "services: {web: {image: a, placement: box, environment: {DB: {node-address: box-1}}}}";
    let [mistake] = load(&document("docker-29", text)).unwrap_err().try_into().unwrap();
    assert_eq!(mistake.message, "`box-1` is a single node, and a pool is needed here");
    assert!(mistake.fix.is_none());
}
