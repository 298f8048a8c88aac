//! The changes that a running Kubernetes cluster cannot make, and those whose effects lie inside the cluster.
//!
//! `plan` and `deploy` print the same sentences.

use std::mem::discriminant;

use serde_json::Value;

use super::earlier_nodes;
use crate::topology::{Kubernetes, Rancher, Topology};

/// Returns a sentence for each change that would break the running cluster, with its remedy.
#[must_use]
pub fn stops(old: &Topology, new: &Topology) -> Vec<String> {
    let Some(was) = &old.kubernetes else { return Vec::new() };
    let Some(is) = &new.kubernetes else {
        return vec![
            "the Kubernetes cluster ends, with everything that runs in it: move its workloads first"
                .to_owned(),
        ];
    };
    let mut all = Vec::new();
    for ((what, before), (_, after)) in permanent(was).into_iter().zip(permanent(is)) {
        if before != after {
            all.push(format!("{what} cannot change from {before} to {after}: that needs a new cluster"));
        }
    }
    if let (Some(before), Some(after)) = (&was.datastore, &is.datastore)
        && before != after
    {
        let database = new.databases.iter().find(|own| own.name == *after);
        let remedy = match database {
            Some(own) if own.renamed_from.contains(before) => None,
            Some(_) => Some(format!("if that is a new name, add `renamed-from: {before}`")),
            None => Some("copy the database first".to_owned()),
        };
        all.extend(
            remedy.map(|remedy| format!("the cluster is stored in {before}, not in {after}: {remedy}")),
        );
    }
    if was.distribution == is.distribution {
        all.extend(version(was, is));
    }
    all.extend(was.rancher.iter().zip(&is.rancher).flat_map(|(before, after)| rancher(before, after, is)));
    let kept = earlier_nodes(old, new);
    for (node, earlier) in &kept {
        let is_member = old.kubernetes_on(*earlier).is_some() && new.kubernetes_on(*node).is_some();
        if is_member && was.is_server(*earlier) != is.is_server(*node) {
            all.push(format!(
                "{} cannot change between server and agent: remove it, and add a new machine",
                new[*node].name
            ));
        }
    }
    let stays = |node| kept.get(node).is_some_and(|earlier| was.is_server(*earlier));
    if !is.has_datastore && !is.servers.iter().any(stays) {
        all.push(
            "no server remains, so the cluster's data would be lost: replace one server at a time".to_owned(),
        );
    }
    all
}

/// Returns the settings that a cluster keeps from its first start.
fn permanent(cluster: &Kubernetes) -> [(&'static str, String); 6] {
    let domain = setting(&cluster.server_config, "cluster-domain").and_then(Value::as_str);
    [
        ("the distribution", cluster.distribution.title().to_owned()),
        ("the pod network", cluster.pod_network.to_string()),
        ("the service network", cluster.service_network.to_string()),
        ("the network plug-in", cluster.cni.as_str().to_owned()),
        ("the datastore", if cluster.has_datastore { "a database" } else { "etcd" }.to_owned()),
        ("the cluster domain", domain.unwrap_or("cluster.local").to_owned()),
    ]
}

fn setting<'s>(all: &'s [(String, Value)], key: &str) -> Option<&'s Value> {
    all.iter().find(|(own, _)| own == key).map(|(_, value)| value)
}

/// Source: kubernetes.io, "Version Skew Policy".
fn version(was: &Kubernetes, is: &Kubernetes) -> Option<String> {
    let (before, after) = (was.version, is.version);
    if after < before {
        return Some(format!(
            "Kubernetes cannot go back from {before} to {after}: that needs a backup from before the upgrade"
        ));
    }
    (after.minor - before.minor > 1).then(|| {
        format!(
            "Kubernetes cannot skip from 1.{} to 1.{}: deploy 1.{} first",
            before.minor,
            after.minor,
            before.minor + 1
        )
    })
}

/// Source: Rancher's documentation, "Upgrades" and "Rollbacks".
fn rancher(was: &Rancher, is: &Rancher, cluster: &Kubernetes) -> Vec<String> {
    let (before, after, minor) = (was.version, is.version, cluster.version.minor);
    let mut all = Vec::new();
    if after < before {
        all.push(format!(
            "Rancher cannot go back from {before} to {after}: that needs a backup from before the upgrade"
        ));
    } else if after.major != before.major || after.minor.saturating_sub(before.minor) > 1 {
        all.push(format!(
            "Rancher cannot skip from {before} to {after}: deploy 2.{} first",
            before.minor + 1
        ));
    }
    if before.rancher_line().is_some_and(|line| line.kubernetes < minor) {
        all.push(format!("the running Rancher {before} refuses Kubernetes 1.{minor}: deploy the new Rancher first, on its own"));
    }
    if was.hostname != is.hostname {
        all.push(format!(
            "Rancher's host name cannot change from {}: the clusters that it manages connect to that name",
            was.hostname
        ));
    }
    all
}

/// Returns a sentence for each effect inside the cluster, which the steps of a plan do not show.
#[must_use]
pub fn notes(old: &Topology, new: &Topology) -> Vec<String> {
    let (Some(was), Some(is)) = (&old.kubernetes, &new.kubernetes) else { return Vec::new() };
    let mut all = Vec::new();
    if was.version != is.version {
        all.push(format!(
            "each node is drained for {}, so a workload with a single pod is interrupted",
            is.version
        ));
    }
    if *was.ingress_controller != *is.ingress_controller {
        all.push("the ingress controller changes: the ports 80 and 443 are interrupted, and each Ingress needs the new class".to_owned());
    }
    match (&was.external_tls, &is.external_tls) {
        (None, Some(_)) => all.push(
            "the ingress controller gets a HelmChartConfig for the load balancer, which replaces one of your own".to_owned(),
        ),
        (Some(_), None) => all.push(
            "the ingress controller still trusts forwarded headers, which clients can now forge: delete its HelmChartConfig \
             in kube-system"
                .to_owned(),
        ),
        _ => {}
    }
    for key in ["node-label", "node-taint"] {
        let configs = [(&was.server_config, &is.server_config), (&was.agent_config, &is.agent_config)];
        if configs.iter().any(|(before, after)| setting(before, key) != setting(after, key)) {
            all.push(format!(
                "`{key}` applies only when a node joins: change the existing nodes with kubectl"
            ));
        }
    }
    match (&was.rancher, &is.rancher) {
        (Some(_), None) => all.push(
            "Rancher stays installed: delete the HelmChart `rancher` in kube-system to remove it".to_owned(),
        ),
        (Some(before), Some(after)) if before != after => {
            all.push("Helm upgrades Rancher or cert-manager, which can replace their pods".to_owned());
            if discriminant(&before.certificate) != discriminant(&after.certificate) {
                all.push("Rancher's certificate gets another authority, which the agents in its clusters do not trust yet".to_owned());
            }
        }
        _ => {}
    }
    all
}
