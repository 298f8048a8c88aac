//! Reports a node with too little memory for a Rancher server.

use super::{Cluster, pools};
use crate::diagnostic::{Edit, Severity};
use crate::document::Provider;
use crate::lint::{Context, Findings, Found, Lint};
use crate::provider::aws::memory;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-memory",
    severity: Severity::Warning,
    summary: "A node has too little memory for a clustered Rancher server.",
    reason: "A production server needs a Java heap of at least 4 GB. Its node also runs ZooKeeper, Redis, the agents \
        and two load balancers. With less than 8 GB, the server starts with a heap of 1 or 2 GB and spends its time \
        on garbage collection. If its ZooKeeper session times out, the server exits.",
    source: "The documentation of v1.0 and v1.1, \"Requirements\"; rancher/rancher v1.1.4, `server/bin/cattle.sh` (heap by the \
             host's memory); Amazon EC2, \"Instance types\".",
    bad: example!(
        "nodes:\n",
        "  node:\n",
        "    count: 3\n",
        "    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}\n",
        "    os: centos-7\n",
        "    engine: docker-1.10.3\n",
        "    groups: nodes\n",
        "    instance-type: t2.medium\n",
    ),
    good: example!(
        "nodes:\n",
        "  node:\n",
        "    count: 3\n",
        "    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}\n",
        "    os: centos-7\n",
        "    engine: docker-1.10.3\n",
        "    groups: nodes\n",
        "    instance-type: t2.large\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// 8 GB, of 10^9 bytes each, in MiB.
const ENOUGH: u32 = 7630;

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    for (_, pool) in pools(&cluster) {
        let Some(kind) = &pool.instance_type else { continue };
        match memory(kind) {
            // Other providers have different instance types.
            None if *cx.topology.network.provider != Provider::Aws => {}
            None => findings.unchecked(&LINT, format!("the memory of `{}` is not known", kind.value)),
            Some(memory) if memory < ENOUGH => findings.push(
                LINT.finding(format!("`{}` has {} of memory", kind.value, gibibytes(memory)), kind.span)
                    .why("a server node needs 8 GB: 4 GB for the Java heap, and the rest for the other containers")
                    .help("write `instance-type: m5.large`, or a larger one")
                    .suggest(vec![Edit::replace(kind.span, "m5.large")]),
            ),
            Some(_) => {}
        }
    }
}

fn gibibytes(mebibytes: u32) -> String {
    let (whole, rest) = (mebibytes / 1024, mebibytes % 1024);
    let part = format!("{:03}", rest * 1000 / 1024);
    match part.trim_end_matches('0') {
        "" => format!("{whole} GiB"),
        part => format!("{whole}.{part} GiB"),
    }
}

#[cfg(test)]
mod tests {
    use super::gibibytes;
    use crate::provider::aws::memory as mebibytes;

    #[test]
    fn memory_is_as_amazon_lists_it() {
        let listed = [
            ("t2.nano", "0.5 GiB"),
            ("t2.medium", "4 GiB"),
            ("m3.medium", "3.75 GiB"),
            ("m3.large", "7.5 GiB"),
            ("c4.xlarge", "7.5 GiB"),
            ("m5.24xlarge", "384 GiB"),
            ("r4.large", "15.25 GiB"),
        ];
        for (kind, memory) in listed {
            assert_eq!(gibibytes(mebibytes(kind).unwrap()), memory, "{kind}");
        }
        for kind in ["z9.large", "m5", "m5.big", "m5.xxlarge", "m5.metal"] {
            assert_eq!(mebibytes(kind), None, "{kind}");
        }
    }
}
