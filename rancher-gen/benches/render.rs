//! Measures rendering in memory: `cargo bench -p rancher-gen`.
//!
//! `benches/whole` measures whole runs including disk writes, and compares them with `cp -r` of the same tree.

#![allow(clippy::unwrap_used, clippy::print_stdout, missing_docs)]

use std::hint::black_box;
use std::time::Instant;

use criterion::{BenchmarkId, Criterion, criterion_group, criterion_main};

use rancher_gen::output::{Output, Selection, built_in, render, render_report};
use rancher_gen::template::Templates;
use rancher_topology::{load, validate};

const SEED: &str = include_str!("../../examples/rancher-1-ha-aws/as-written.yaml");
const FLEET: &str = include_str!("../../examples/fleet/fleet.yaml");

fn seed(criterion: &mut Criterion) {
    let templates = Templates::embedded();
    criterion.bench_function("seed/load", |bencher| bencher.iter(|| load(black_box(SEED)).unwrap()));
    let topology = load(SEED).unwrap();
    criterion.bench_function("seed/render", |bencher| {
        bencher.iter(|| render(black_box(&topology), &templates, &Selection::default()).unwrap());
    });
}

fn fleet(criterion: &mut Criterion) {
    let templates = Templates::embedded();
    let mut group = criterion.benchmark_group("fleet");
    group.sample_size(10);
    for count in [100, 1_000, 5_000] {
        let topology = load(&FLEET.replace("count: 5000", &format!("count: {count}"))).unwrap();
        for (name, only) in [("firewall", vec!["iptables"]), ("all", Vec::new())] {
            let selection = Selection { only, node: None };
            group.bench_function(BenchmarkId::new(name, count), |bencher| {
                bencher.iter(|| render(black_box(&topology), &templates, &selection).unwrap());
            });
        }
    }
    group.finish();
}

/// Prints the share of the documentation, with the map and its page, in rendering 5,000 nodes.
fn map(_: &mut Criterion) {
    let (templates, report) = (Templates::embedded(), validate(FLEET));
    let time = |selection: &Selection| {
        let start = Instant::now();
        black_box(render_report(&report, &templates, selection).unwrap());
        start.elapsed()
    };
    let others = built_in().into_iter().map(Output::name).filter(|name| *name != "docs");
    let (docs, others) = (Selection::only(["docs"]), Selection::only(others));
    let mut rounds: Vec<_> = (0..5).map(|_| (time(&docs), time(&others))).collect();
    rounds.sort();
    let (docs, others) = rounds[2];
    println!(
        "documentation: {docs:.0?}; all other files: {others:.0?}; ratio {:.3}",
        docs.div_duration_f64(others)
    );
}

criterion_group!(benches, map, seed, fleet);
criterion_main!(benches);
