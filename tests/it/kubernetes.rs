//! The files of the nodes of Kubernetes, and its commands.

use rancher_gen::tree::Tree;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered, top, without_docs};

const PLAIN: &str = include_str!("../../examples/rancher-rke2/topology.yaml");
const K3S: &str = include_str!("../../examples/rancher-k3s-aws/topology.yaml");

fn definition(tree: &Tree, process: &str) -> String {
    let settings = file(tree, &format!("nodes/{process}/settings"));
    settings.lines().find(|line| line.starts_with("definition")).unwrap().to_owned()
}

#[test]
fn a_node_restarts_for_its_version_and_its_settings_but_not_for_members_or_charts() {
    let (server, agent) = ("server-1/processes/rke2-server", "agent-1/processes/rke2-agent");
    let before = without_docs(PLAIN).tree;
    for (old, new, restarts) in [
        ("v1.35.7", "v1.35.8", [true, true]),
        ("  servers: server", "  servers: server\n  names: [api.example.com]", [true, false]),
        ("  servers: server", "  servers: server\n  agent-config: {node-label: [a=b]}", [false, true]),
        ("count: 3", "count: 5", [false, false]),
        ("2.14.3", "2.15.0", [false, false]),
    ] {
        let edited = PLAIN.replace(old, new);
        assert_ne!(edited, PLAIN);
        let after = rendered(&edited).tree;
        assert_eq!(
            [server, agent].map(|own| definition(&after, own) != definition(&before, own)),
            restarts,
            "{new}"
        );
    }
}

#[test]
fn servers_with_a_datastore_join_nothing_and_a_written_list_extends_ours() {
    let keys = "  servers: server\n  ingress-controller: none\n  server-config: {disable: servicelb}";
    let lines = K3S.lines().filter(|line| {
        ["rancher:", "ingress:", "server-config:"].iter().all(|key| !line.starts_with(&format!("  {key}")))
            && !line.contains("front")
    });
    let tree = rendered(&lines.collect::<Vec<_>>().join("\n").replace("  servers: server", keys)).tree;
    let config = file(&tree, "nodes/server-1/processes/k3s-server/files/etc/rancher/k3s/config.yaml");
    assert_says(config, r#"disable: ["traefik", "servicelb"]"#);
    assert!(!config.contains("etcd") && !file(&tree, "nodes/server-1/kubernetes.conf").contains("K8S_JOIN"));
    assert!(!file(&tree, "terraform/setup.tf").contains("founder"));
}

#[test]
fn snapshots_go_to_the_bucket() {
    let tree = rendered(include_str!("../../examples/rancher-rke2-aws/topology.yaml")).tree;
    let config = file(&tree, "nodes/server-1/processes/rke2-server/files/etc/rancher/rke2/config.yaml");
    for line in ["etcd-s3: true", r#"etcd-s3-bucket: "example-snapshots""#, r#"etcd-s3-region: "eu-"#] {
        assert_says(config, line);
    }
}

#[test]
fn the_bucket_keeps_the_snapshots_of_each_server_and_a_new_server_restarts_no_other() {
    let (plain, server) =
        (include_str!("../data/kubernetes/topology.yaml"), "server-1/processes/rke2-server");
    let [three, five] = [(3, 42), (5, 70)].map(|(servers, limit)| {
        let text =
            plain.edited("count: 3", &format!("count: {servers}")) + "  snapshots: {keep: 14, bucket: old}";
        let tree = without_docs(&text).tree;
        let config = file(&tree, &format!("nodes/{server}/files/etc/rancher/rke2/config.yaml"));
        assert_says(config, &format!("etcd-s3-retention: {limit}"));
        definition(&tree, server)
    });
    assert_eq!(three, five);
}

#[test]
fn the_red_hat_family_gets_settings_for_network_manager() {
    let path =
        "nodes/agent-1/processes/rke2-agent/files/etc/NetworkManager/conf.d/rancher-gen-kubernetes.conf";
    for (os, has_file) in [("rocky-9", true), ("rhel-10", true), ("ubuntu-24.04", false)] {
        let text = include_str!("../data/kubernetes/topology.yaml").edited("debian-12", os);
        assert_eq!(without_docs(&text).tree.get(path).is_some(), has_file, "{os}");
    }
}

#[test]
fn the_playbook_leaves_kubernetes_to_deploy() {
    assert_says(&rendered(PLAIN).notes.concat(), "only `rancher-gen deploy`");
}

#[test]
fn a_command_that_does_not_fit_contacts_no_node() {
    for (example, command, reason) in [
        ("rancher-k3s-aws", "snapshot topology.yaml", "back up and restore that database"),
        ("rancher-k3s-aws", "restore topology.yaml old", "back up and restore that database"),
        ("rancher-rke2", "remove topology.yaml server-9", "server-9"),
        ("rancher-rke2", "kubeconfig topology.yaml --out README.md", "exists, and stays as it is"),
        ("patroni", "rotate-certificates topology.yaml", "has no `kubernetes`"),
    ] {
        let words: Vec<&str> = ["kubernetes"].into_iter().chain(command.split(' ')).collect();
        assert_says(&rancher_gen(&top().join("examples").join(example), &words).err, reason);
    }
}
