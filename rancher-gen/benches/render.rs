//! Measures rendering in memory: `cargo bench -p rancher-gen`.
//!
//! `benches/whole` measures whole runs including disk writes, and compares them with `cp -r` of the same tree.

#![allow(clippy::unwrap_used, clippy::print_stdout, missing_docs)]

use std::hint::black_box;
use std::time::Instant;

use criterion::{BenchmarkId, Criterion, criterion_group, criterion_main};
use rancher_gen::output::map::Page;
use rancher_gen::output::{Selection, render, render_report};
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

/// Prints the share of the map and the page in rendering 5,000 nodes. The goal is at most a tenth.
fn map(_: &mut Criterion) {
    let (templates, report) = (Templates::embedded(), validate(FLEET));
    let round = |_| {
        let start = Instant::now();
        let tree = render_report(&report, &templates, &Selection::default()).unwrap().unwrap().tree;
        let (whole, start) = (start.elapsed(), Instant::now());
        let page = Page::rendered(&report, &templates, Some(&tree)).unwrap();
        black_box((page.picture().unwrap(), page.html(None).unwrap()));
        (start.elapsed(), whole)
    };
    let mut rounds: Vec<_> = (0..5).map(round).collect();
    rounds.sort();
    let (own, rest) = (rounds[2].0, rounds[2].1.saturating_sub(rounds[2].0));
    println!("map and page: {own:.0?}; all other files: {rest:.0?}; ratio {:.3}", own.div_duration_f64(rest));
}

criterion_group!(benches, map, seed, fleet);
criterion_main!(benches);
