//! `diff --rules`, `rules open` and `audit` for hosts with 5,000 rules: `cargo bench -p rancher-gen --bench hosts`.
//!
//! The goals are 2 seconds and 200 MiB for a diff, and 1 second for the open ports. `docs/reference/performance.md` has the results.

#![allow(clippy::print_stdout, clippy::unwrap_used, missing_docs)]

use std::collections::BTreeMap;
use std::hint::black_box;

use criterion::{Criterion, criterion_group, criterion_main};
use rancher_gen::read::{host, iptables};
use rancher_topology::audit::{self, Addresses};
use rancher_topology::flow::FlowGraph;
use rancher_topology::netfilter::{Change, Hook, HostFacts};
use rancher_topology::scalar::DifferenceKind;

/// A border firewall: each network has a list of MAC addresses and a list of services.
fn border() -> Vec<String> {
    let mut rng = fastrand::Rng::with_seed(1);
    let mut lines =
        ["*filter", ":FORWARD DROP", "-A FORWARD -m recent --update -j DROP"].map(String::from).to_vec();
    for net in 0..20 {
        lines.push(format!(":mac{net} -\n:to{net} -\n-I FORWARD 2 -i vlan{net} -j mac{net}"));
        lines.push(format!("-A FORWARD -d 10.{net}.0.0/24 -o vlan{net} -j to{net}"));
        for at in 0..83 {
            let source = format!("-A mac{net} -s 10.{net}.0.{}", 3 * at);
            lines.push(format!(
                "{source} -m mac --mac-source 02:00:00:00:{net:02}:{at:02} -j RETURN\n{source} -j DROP"
            ));
            let (from, to, port) = (rng.u8(..20), rng.u8(..), rng.u16(1..300) * 7);
            lines.push(format!(
                "-A to{net} -s 10.{from}.0.0/24 -d 10.{net}.0.{to} -p tcp --dport {port} --syn -j ACCEPT"
            ));
        }
    }
    lines
}

/// kube-proxy: each service has a NodePort and three endpoints.
fn kubernetes() -> Vec<String> {
    let mut lines = vec!["*nat\n:PREROUTING ACCEPT\n:NODEPORTS -".to_owned()];
    for id in 0..450 {
        let (high, low) = (id / 200, id % 200 + 1);
        lines.push(format!(":SVC{id} -\n-A PREROUTING -d 10.96.{high}.{low} -p tcp --dport 80 -j SVC{id}"));
        lines.push(format!("-A NODEPORTS -p tcp --dport {} -j SVC{id}", 30_000 + id));
        for at in 0..3 {
            let (chain, pod) = (format!("KUBE-SEP-{id}-{at}"), format!("10.244.{}.{low}", 3 * high + at));
            let chance = if at < 2 { "-m statistic --mode random --probability 0.5" } else { "" };
            lines.push(format!(":{chain} -\n-A {chain} -s {pod} -j MARK --or-mark 0x4000"));
            lines.push(format!("-A {chain} -p tcp -j DNAT --to {pod}:8080\n-A SVC{id} {chance} -j {chain}"));
        }
    }
    lines.push("-A PREROUTING -m addrtype --dst-type LOCAL -j NODEPORTS".to_owned());
    lines
}

fn diff(texts: [&str; 2]) {
    let [old, new] = texts.map(|text| iptables::read(text, None).unwrap().rules);
    let facts = HostFacts::default();
    for change in Change::on_ways((&old, &facts), (&new, &facts), [Hook::Input, Hook::Forward, Hook::Output])
    {
        let mut change = change.trusting_unchanged_rules((&old, &facts), (&new, &facts));
        black_box((DifferenceKind::ALL.map(|kind| change.differences(kind)), change.sent_elsewhere()));
    }
}

fn hosts(criterion: &mut Criterion) {
    for (name, mut lines) in [("border", border()), ("kubernetes", kubernetes())] {
        let old = lines.join("\n") + "\nCOMMIT\n";
        lines.iter_mut().step_by(101).filter(|line| line.starts_with("-A")).for_each(String::clear);
        let new = lines.join("\n") + "\nCOMMIT\n";
        let mut group = criterion.benchmark_group(name);
        group.sample_size(10).bench_function("diff", |bencher| bencher.iter(|| diff([&old, &new])));
        group.bench_function("open", |bencher| {
            bencher.iter(|| host::read(&old, None).unwrap().hosts[0].open_ports(None, None));
        });
        group.finish();
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
        println!("peak memory so far: {}", peak.unwrap_or("not known").trim());
    }
}

/// A host that allows thousands of sources, with one rule each. Half as many rules show the growth.
fn sources(criterion: &mut Criterion) {
    let topology =
        rancher_topology::load(include_str!("../../examples/rancher-1-ha-aws/hardened.yaml")).unwrap();
    let (flows, node) = (FlowGraph::of(&topology), topology.node_ids().next().unwrap());
    let mut group = criterion.benchmark_group("audit");
    for count in [2_500, 5_000] {
        let mut rng = fastrand::Rng::with_seed(1);
        let rule = |_| {
            let (source, port) = (std::net::Ipv4Addr::from(rng.u32(1 << 24..223 << 24)), rng.u16(1..));
            format!("-A INPUT -s {source} -p tcp --dport {port} -j ACCEPT")
        };
        let lines: Vec<String> = (0..count).map(rule).collect();
        let text =
            format!("*filter\n:INPUT DROP\n:FORWARD DROP\n:OUTPUT ACCEPT\n{}\nCOMMIT\n", lines.join("\n"));
        let rules = iptables::read(&text, None).unwrap().rules;
        group.sample_size(10).bench_function(count.to_string(), |bencher| {
            bencher
                .iter(|| audit::host(&topology, &flows, node, &rules, Addresses::OfModel, BTreeMap::new()));
        });
    }
    group.finish();
}

criterion_group!(benches, hosts, sources);
criterion_main!(benches);
