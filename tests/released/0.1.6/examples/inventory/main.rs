//! Builds a cluster from a list of hosts, validates it, renders it with targets for Prometheus, and plans a release.
//!
//! ```sh
//! cargo run --example inventory -- examples/inventory/hosts.csv rendered
//! ```

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{self, Write};
use std::net::Ipv4Addr;
use std::path::Path;
use std::process::ExitCode;
use std::{env, fs};

use rancher_gen::deploy::{self, Version};
use rancher_gen::output::{Context, Output, RenderError, Rendering, Selection, render_report_with};
use rancher_gen::report::{Source, human_report};
use rancher_gen::template::Templates;
use rancher_gen::tree::{self, Mode};
use rancher_topology::prelude::*;
use serde_json::json;

const METRICS_PORT: u16 = 9100;

#[allow(clippy::print_stderr, reason = "a program reports its errors")]
fn main() -> ExitCode {
    let arguments: Vec<_> = env::args_os().skip(1).collect();
    let [inventory, folder] = arguments.as_slice() else {
        eprintln!("usage: inventory HOSTS.csv FOLDER");
        return ExitCode::FAILURE;
    };
    if let Err(error) = run(Path::new(inventory), Path::new(folder), &mut io::stdout()) {
        eprintln!("error: {error}");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

pub(crate) fn run(inventory: &Path, folder: &Path, out: &mut impl Write) -> Result<(), Box<dyn Error>> {
    let hosts = fs::read_to_string(inventory).map_err(|error| format!("{}: {error}", inventory.display()))?;
    let pools = read_pools(&hosts)?;

    let report = Validator::new().document(&cluster(&pools, "1.0.0")?);
    let source = Source { name: "shop".to_owned(), text: report.text.clone() };
    write!(out, "{}", human_report(&source, &report, false))?;
    if report.worst() == Some(Severity::Error) {
        return Err("the cluster would not work".into());
    }

    let rendered =
        render_report_with(&report, &Templates::embedded(), &Selection::default(), &[&Prometheus])?
            .ok_or("the report has no topology")?;
    tree::write(&rendered.tree, folder, &tree::Options { force: false, scope: &|_, _| true })?;
    for (path, file) in rendered.tree.below("prometheus/") {
        write!(out, "\n{path}:\n{}", file.contents)?;
    }

    let running = Version::load(&source.text, None, None)?;
    let next = Version::load(&cluster(&pools, "1.1.0")?.to_yaml(), None, None)?;
    write!(out, "\n{}", deploy::plan(&running, &next, &deploy::Options::default()))?;
    Ok(())
}

/// The names and addresses of the hosts, by their role.
type Pools<'a> = BTreeMap<&'a str, Vec<(&'a str, Ipv4Addr)>>;

/// Reads the lines `NAME,ROLE,ADDRESS` below a header.
fn read_pools(inventory: &str) -> Result<Pools<'_>, Box<dyn Error>> {
    let mut pools = Pools::new();
    for line in inventory.lines().skip(1) {
        let fields: Vec<&str> = line.split(',').collect();
        let [name, role, address] = fields[..] else {
            return Err(format!("`{line}` is not of the form NAME,ROLE,ADDRESS").into());
        };
        pools.entry(role).or_default().push((name, address.parse()?));
    }
    Ok(pools)
}

/// Describes the shop in one of its releases. Each role becomes a pool.
fn cluster(pools: &Pools<'_>, release: &str) -> Result<Document, Box<dyn Error>> {
    let mut shop = Builder::new("shop", Edition::E2027);
    let site = shop
        .service("site", format!("example/shop:{release}"))
        .publish(80, 3000)
        .health(3000, "/up")
        .handle();
    let exporter =
        shop.service("exporter", "prom/node-exporter:v1.9.1").publish(METRICS_PORT, METRICS_PORT).handle();

    // The firewalls admit only the declared connections.
    let office = shop.endpoint("office").addresses("10.0.9.0/24".parse()?);
    let office = office.traffic_to(site).traffic_to(exporter).handle();

    for (role, hosts) in pools {
        let pool = shop.pool(role, Os::Debian13, "docker-29").hosts(hosts.iter().copied()).handle();
        shop[office].traffic_to(pool.port(22));
        shop[exporter].on(pool);
        if *role == "web" {
            shop[site].on(pool);
        }
    }
    Ok(shop.finish()?)
}

/// Lists the exporter of each node for Prometheus' `file_sd_configs`.
struct Prometheus;

impl Output for Prometheus {
    fn name(&self) -> &'static str {
        "prometheus"
    }

    fn cluster(&self, cx: &Context<'_>, files: &mut Rendering) -> Result<(), RenderError> {
        let mut lines = Vec::new();
        for node in &cx.topology.nodes {
            let target = format!("{}:{METRICS_PORT}", node.address);
            lines.push(json!({"targets": [target], "labels": {"node": node.name.as_str()}}).to_string());
        }
        files.file("prometheus/targets.json", format!("[\n  {}\n]\n", lines.join(",\n  ")), Mode::Plain)
    }
}
