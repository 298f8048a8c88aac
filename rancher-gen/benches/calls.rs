//! Times the library's calls for a cluster, and for one of ten times its size: `cargo bench -p rancher-gen --bench calls`.

#![allow(clippy::unwrap_used, clippy::print_stdout, missing_docs)]

use std::hint::black_box;
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use rancher_gen::deploy::{self, Version};
use rancher_gen::output::{Selection, render};
use rancher_gen::review::Review;
use rancher_gen::template::Templates;
use rancher_topology::policy::firewall::Firewall;
use rancher_topology::policy::host_policies;
use rancher_topology::prelude::*;

const TENANTS: [u8; 2] = [10, 100];

/// Gives each tenant two servers, with an application, its database, a cache, a nightly job and a host process.
fn hosting(tenants: u8) -> Document {
    let mut site = Builder::new("hosting", Edition::E2027);
    site.backups("s3://hosting-backups");
    let mut pools = Vec::new();
    for tenant in 1..=tenants {
        let name = |role: &str| format!("{role}-{tenant}");
        let mut server = |role: &str, number: u8| {
            let hosts = [(name(&format!("{role}-host")), Ipv4Addr::new(10, 0, tenant, number))];
            site.pool(&name(role), Os::Debian13, "docker-29").hosts(hosts).handle()
        };
        let (front, back) = (server("front", 2), server("back", 3));
        pools.extend([front, back]);

        let db = site.service(&name("db"), "postgres:17.6").on(back).publish(5432, 5432);
        let db = db.volume("db:/var/lib/postgresql/data").secret("POSTGRES_PASSWORD", "DB_PASSWORD").handle();
        let cache = site.service(&name("cache"), "memcached:1.6.39").on(front).listen(11211).handle();
        let web = site.service(&name("web"), "example/shop:1.0.0").on(front).publish(80, 3000);
        web.health(3000, "/up").traffic_to(db).traffic_to(cache);
        site.service(&name("report"), "example/report:1.0.0").on(front).schedule("0 3 * * *").traffic_to(db);
        site.service(&name("agent"), rancher_topology::builder::Program::run(["/usr/bin/agent"])).on(back);
    }
    let admins = site.endpoint("admins").addresses("10.1.0.0/24".parse().unwrap());
    for pool in pools {
        admins.traffic_to(pool.port(22));
    }
    site.finish().unwrap()
}

/// Returns the name and the time of each call.
fn measure(tenants: u8) -> Vec<(&'static str, Duration)> {
    let document = hosting(tenants);
    let text = document.to_yaml();
    let released = text.replace("shop:1.0.0", "shop:1.1.0");
    let (report, released_report) = (validate(&text), validate(&released));
    let (topology, released_topology) = (document.to_topology().unwrap(), load(&released).unwrap());
    let [old, new] = [&text, &released].map(|text| Version::load(text, None, None).unwrap());
    let flows = FlowGraph::of(&topology);
    let policy = SecurityPolicy::of(&topology, &flows);
    let [admins, server] = ["admins", "back-1"].map(|name| topology.endpoints_named(name).unwrap());
    let templates = Templates::embedded();
    let plain = Selection::only(["compose", "iptables", "systemd"]);
    let firewalls = || {
        let hosts = host_policies(&topology, &policy);
        for node in topology.node_ids() {
            black_box(Firewall::inbound(&topology, &hosts[topology[node].pool.position()], node));
        }
    };
    vec![
        ("`Builder`, `to_yaml`", fastest(|| hosting(tenants).to_yaml())),
        ("`load`", fastest(|| load(&text).unwrap())),
        ("`validate`", fastest(|| validate(&text))),
        (
            "`FileEditor::set`",
            fastest(|| {
                FileEditor::parse(&text).unwrap().set(["services", "web-1", "image"], "shop:2").unwrap();
            }),
        ),
        ("`SecurityPolicy::of`", fastest(|| SecurityPolicy::of(&topology, &FlowGraph::of(&topology)))),
        ("`Firewall::inbound` of all nodes", fastest(firewalls)),
        ("`Reach::ask`", fastest(|| Reach::of(&topology, &flows, &policy).ask(&admins, &server, None))),
        ("`Simulation::single_losses`", fastest(|| Simulation::of(&topology).single_losses())),
        ("`Changes::between`", fastest(|| Changes::between(&topology, &released_topology))),
        ("`render`, plain files", fastest(|| render(&topology, &templates, &plain).unwrap())),
        ("`render`, everything", fastest(|| render(&topology, &templates, &Selection::default()).unwrap())),
        ("`Review::between`", fastest(|| Review::between(&report, &released_report).unwrap().unwrap())),
        ("`deploy::plan`", fastest(|| deploy::plan(&old, &new, &deploy::Options::default()))),
    ]
}

fn fastest<T>(call: impl Fn() -> T) -> Duration {
    let once = |_| {
        let start = Instant::now();
        black_box(call());
        start.elapsed()
    };
    (0..5).map(once).min().unwrap()
}

fn main() {
    println!(
        "| call | {} tenants | {} tenants | ratio |\n| --- | ---: | ---: | ---: |",
        TENANTS[0], TENANTS[1]
    );
    let [small, large] = TENANTS.map(measure);
    for ((call, small), (_, large)) in small.into_iter().zip(large) {
        let [short, long] = [small, large].map(|time| time.as_secs_f64() * 1e3);
        println!("| {call} | {short:.2} ms | {long:.2} ms | {:.1} |", long / short);
    }
}
