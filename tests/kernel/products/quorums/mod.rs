//! A bare service with `product`, the edits of its findings, and three real servers that form a quorum with the result.
//!
//! No registry is used. An image has only a script from `entrypoints/`, which imitates the documented behaviour of the
//! official image. The programs are mounted: `/usr` of this machine, and the unpacked packages at `/opt/server`.

mod cluster;
mod mistakes;
mod others;

use cluster::{Cluster, Image, follow_findings};

#[test]
fn etcd_takes_a_write_after_one_round_of_edits() {
    let image = Image { name: "quay.io/coreos/etcd:v3.4.23", tool: "etcd", entrypoint: "etcd" };
    let text = follow_findings(&image, "product: etcd", 1);
    let cluster = Cluster::start(&text, &image);
    cluster.expect(0, "etcdctl --endpoints 10.0.0.12:2379 put order 42", "OK");
    cluster.expect(1, "etcdctl --endpoints 10.0.0.13:2379 get order --print-value-only", "42");
    // The client finds the other members by the addresses that they announce.
    cluster.expect(2, "etcdctl endpoint health --cluster 2>&1 | grep -c 'is healthy'", "3");
}
