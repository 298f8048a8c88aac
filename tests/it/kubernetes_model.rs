//! The examples with Kubernetes: their answers, their firewalls and their plans.

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::examples::{file, rendered, top};
use crate::support::fixtures::terraform_edits::{Project, edited};

const PLAIN: &str = include_str!("../../examples/rancher-rke2/topology.yaml");
const K3S: &str = include_str!("../../examples/rancher-k3s-aws/topology.yaml");

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_examples_give_the_answers_of_their_readmes() {
    for (example, command, answer) in [
        ("rke2", "validate", "no findings"),
        ("rke2", "reach office kubernetes --port 6443", "through kubernetes-address:6443"),
        ("rke2", "simulate --fail server-1", "nothing is lost"),
        ("rke2", "simulate", "any 2 of server-1"),
        ("rke2", "simulate --fail server-1 --fail server-2", "components are lost"),
        ("rke2", "show", "the nodes trust the release's own list"),
        ("rke2", "logs rancher", "runs in pods"),
        ("rke2-aws", "reach internet rancher", "only through load balancer front:443"),
        ("rke2-aws", "simulate --fail eu-west-1a", "nothing is lost"),
        ("k3s-aws", "simulate --fail eu-west-1a", "nothing is lost"),
        ("k3s-aws", "simulate --fail store", "front:443 0 of 2 lost"),
    ] {
        let mut words: Vec<&str> = command.split(' ').collect();
        words.insert(1, "topology.yaml");
        let ran = rancher_gen(&top().join(format!("examples/rancher-{example}")), &words);
        assert!(!ran.out.contains("cannot work without"), "{}", ran.out);
        assert_says(&(ran.out + &ran.err), answer);
    }
}

#[test]
fn the_firewall_lets_pods_reach_their_node_and_closes_their_networks() {
    for (cni, interfaces) in [
        ("canal", ["cali3f2a", "flannel.1"]),
        ("calico", ["cali3f2a", "vxlan.calico"]),
        ("cilium", ["lxc3f2a", "cilium_vxlan"]),
        ("flannel", ["cni0", "flannel.4096"]),
    ] {
        let tree =
            rendered(&edited(PLAIN, &[("  servers: server", &format!("  servers: server\n  cni: {cni}"))]))
                .tree;
        let rules = file(&tree, "nodes/agent-1/iptables/chains.v4");
        let exempt = || {
            rules
                .lines()
                .filter_map(|line| line.strip_prefix("-A RANCHER-GEN -i ")?.strip_suffix("+ -j RETURN"))
        };
        assert!(interfaces.iter().all(|name| exempt().any(|prefix| name.starts_with(prefix))), "{rules}");
        assert!(!exempt().any(|prefix| "eth0".starts_with(prefix)), "{rules}");
        for network in ["10.42.0.0/16", "10.43.0.0/16"] {
            assert!(rules.contains(&format!("-i + -d {network} -j RANCHER-GEN-CTRS")), "{rules}");
        }
        // The scripts that stop all pods delete each rule with one of these words.
        for word in ["kube-", "cni-", "cali-", "cali:", "flannel"] {
            assert!(!rules.to_lowercase().contains(word), "{word}\n{rules}");
        }
    }
}

#[test]
fn diff_names_the_versions() {
    let project = Project::new();
    for (edit, line) in [
        (("rke2r1", "rke2r2"), "Kubernetes: v1.35.7+rke2r2, was v1.35.7+rke2r1"),
        (("2.14.3", "2.15.0"), "Rancher: 2.15.0, was 2.14.3"),
    ] {
        assert_says(&project.compare(&["diff"], PLAIN, &edited(PLAIN, &[edit])), line);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn plan_stops_at_what_would_break_the_cluster() {
    let project = Project::new();
    let four_servers = edited(PLAIN, &[("count: 3", "count: 4")]);
    let two_agents = edited(PLAIN, &[("count: 1", "count: 2")]);
    for (old, edit, present, absent) in [
        (PLAIN, ("v1.35.7", "v1.34.10"), "# STOP: Kubernetes cannot go back", "stay available"),
        (PLAIN, ("rke2r1", "rke2r2"), "restarts rke2-server", "STOP"),
        (PLAIN, ("rke2r1", "rke2r2"), "restarts rke2-agent", "INTERRUPTED"),
        (PLAIN, ("2.14.3", "2.15.0"), "# Helm upgrades Rancher", "stay available"),
        (PLAIN, ("count: 3", "count: 5"), "all services stay available", "voters"),
        (
            PLAIN,
            ("  servers: server", "  servers: server\n  snapshots: {bucket: copies}"),
            "restarts rke2-server",
            "health check",
        ),
        (four_servers.as_str(), ("count: 4", "count: 3"), "leaves the cluster", "INTERRUPTED"),
        (two_agents.as_str(), ("count: 2", "count: 1"), "leaves the cluster", "INTERRUPTED"),
        (K3S, ("count: 2", "count: 1"), "# STOP: first take server-2 out of the cluster", "stay available"),
    ] {
        let plan = project.compare(&["plan"], old, &edited(old, &[edit]));
        assert!(plan.contains(present) && !plan.contains(absent), "{edit:?}\n{plan}");
    }
}
