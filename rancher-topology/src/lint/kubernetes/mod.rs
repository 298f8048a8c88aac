//! Clusters of RKE2 and K3s, and Rancher 2.

/// Appends three servers to an example.
macro_rules! with_servers {
    ($example:literal) => {
        with_servers!("rke2", $example)
    };
    ($engine:literal, $example:literal) => {
        concat!(
            $example,
            "\
nodes:
  server: {count: 3, first-address: {a: 10.0.1.10}, os: debian-13, engine: ",
            $engine,
            "}
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
security-groups: {}
"
        )
    };
}

mod kubernetes_by_hand;
mod kubernetes_charts_tainted;
mod kubernetes_cluster;
mod kubernetes_ingress_tainted;
mod kubernetes_network;
mod kubernetes_secrets;
mod kubernetes_setting;
mod kubernetes_snapshots;
mod kubernetes_support;
mod kubernetes_version;
mod lets_encrypt_unreachable;

use super::Family;

pub(super) const FAMILY: Family = Family {
    name: "Kubernetes",
    lints: &[
        &kubernetes_cluster::LINT,
        &kubernetes_network::LINT,
        &kubernetes_setting::LINT,
        &kubernetes_version::LINT,
        &kubernetes_support::LINT,
        &kubernetes_snapshots::LINT,
        &kubernetes_secrets::LINT,
        &kubernetes_by_hand::LINT,
        &kubernetes_ingress_tainted::LINT,
        &kubernetes_charts_tainted::LINT,
        &lets_encrypt_unreachable::LINT,
    ],
};

/// Returns whether an entry of `config.yaml` has a taint that ordinary pods do not tolerate.
fn keeps_pods_away(key: &str, value: &impl ToString) -> bool {
    key == "node-taint"
        && [":NoSchedule", ":NoExecute"].iter().any(|effect| value.to_string().contains(effect))
}
