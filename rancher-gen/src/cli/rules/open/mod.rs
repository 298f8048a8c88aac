//! `rancher-gen rules open`: the open ports of a host.

mod json;
mod text;

pub(in crate::cli) use json::schema;

use std::net::IpAddr;
use std::path::PathBuf;

use crate::exit::Exit;
use crate::read::host::{self, Missing, Read};
use ipnet::IpNet;
use rancher_topology::netfilter::open::{Cause, Closed, Host, OpenPort};
use rancher_topology::packet::Family;
use rancher_topology::scalar::Ports;

use super::FamilyName;
use crate::cli::{Failure, Format};

/// The most lines to name that `iptables-restore` refuses.
const MOST_REFUSALS: usize = 3;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  sudo iptables-save | rancher-gen rules open -
  rancher-gen rules collect | ssh web-1 sudo sh | rancher-gen rules open -
  rancher-gen rules open web-1.txt --from 203.0.113.7 --port 5432

Exit codes: 0 when all rows are certain, 5 when a row is unknown, 1 when --from
or --port finds no open port. `rancher-gen schema rules-open` prints the schema
of --format json.")]
pub(super) struct Args {
    /// The output of `iptables-save` or of the `rules collect` script; `-` for the standard input
    #[arg(value_name = "FILE")]
    path: PathBuf,
    /// Only connections from this address or network
    #[arg(long, value_name = "ADDRESS", value_parser = network)]
    from: Option<IpNet>,
    /// Only these ports: `22` (TCP), `53/udp`, `8000-8100/tcp`. For a closed port, the output shows the rules
    /// that block it
    #[arg(long)]
    port: Option<Ports>,
    /// Only this address family. It is also assumed for a dump that does not indicate its family
    #[arg(long, value_enum)]
    family: Option<FamilyName>,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

/// The open ports of each address family, and the limits of the answer.
struct Answer {
    families: Vec<(Family, Vec<OpenPort>)>,
    /// With `--port`, the reasons why its other ports are closed.
    closed: Vec<(Family, Closed)>,
    missing: Vec<Missing>,
    /// Reasons why further ports may be open.
    warnings: Vec<String>,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let (name, Read { mut hosts, mut missing, notes, refusals, .. }) =
        super::file(&args.path, |text| host::read(text, args.family.map(FamilyName::family)))?;
    for note in notes {
        crate::cli::tell(&format!("note: {name}:{}: {}\n", note.line, note.text));
    }
    if let Some(family) =
        args.from.map(|from| Family::of(from.addr())).or(args.family.map(FamilyName::family))
    {
        hosts.retain(|host| host.family == family);
        missing.retain(|input| !matches!(input, Missing::Rules(other) if *other != family));
        if hosts.is_empty() {
            let (rules, command) = describe(Missing::Rules(family));
            return Err(Failure::said(Exit::Usage, format!("{name} has no {rules}"))
                .and(format!("add the output of `{command}`")));
        }
    }
    let (mut families, mut closed) = (Vec::new(), Vec::new());
    for host in &hosts {
        let (rows, reasons) = open_ports(host, args)?;
        families.push((host.family, rows));
        closed
            .extend((args.port.is_some() && reasons != Closed::default()).then_some((host.family, reasons)));
    }
    let mut warnings = warnings(&hosts, missing.contains(&Missing::Table("nat")));
    warnings.extend(
        refusals.iter().take(MOST_REFUSALS).map(|note| format!("Line {}: {}.", note.line, note.text)),
    );
    if !refusals.is_empty() {
        warnings.push(
            "If this file was to be loaded, the host still has its earlier rules. Use the output of `iptables-save`."
                .to_owned(),
        );
    }
    let answer = Answer { families, closed, missing: missing.into_iter().collect(), warnings };
    crate::cli::print(&match args.format {
        Format::Human => text::text(&answer, args),
        Format::Json => json::json(&answer),
    })?;
    Ok(if !answer.warnings.is_empty() || answer.rows().any(|row| !row.doubts.is_empty()) {
        Exit::Uncertain
    } else if answer.rows().next().is_none() && (args.from.is_some() || args.port.is_some()) {
        Exit::No
    } else {
        Exit::Done
    })
}

impl Answer {
    fn rows(&self) -> impl Iterator<Item = &OpenPort> {
        self.families.iter().flat_map(|(_, rows)| rows)
    }
}

fn open_ports(host: &Host, args: &Args) -> Result<(Vec<OpenPort>, Closed), Failure> {
    if let Some(from) =
        args.from.filter(|from| host.has_address(from.network()) && host.has_address(from.broadcast()))
    {
        let failure = Failure::said(Exit::Usage, format!("--from: {} is the host itself", from.addr()));
        return Err(failure.and("name the address of another machine or of a container"));
    }
    host.open_and_closed(args.from, args.port).ok_or_else(|| {
        Failure::said(Exit::Uncertain, "the rules have too many address ranges or paths to list")
            .and("narrow the question with --from ADDRESS and --port PORT")
    })
}

/// Returns true if the rules have chains of Docker or Kubernetes, but no nat table.
fn hides_published_ports(host: &Host) -> bool {
    let mut filters = host.rules.iter().filter_map(|rules| rules.tables.get("filter"));
    filters.any(crate::read::host::publishes_ports)
        && !host.rules.iter().any(|rules| rules.tables.contains_key("nat"))
}

fn warnings(hosts: &[Host], lacks_nat: bool) -> Vec<String> {
    let tables = hosts.iter().flat_map(|host| &host.other_tables).filter(|table| table.translates);
    let mut all: Vec<String> = tables
        .map(|table| format!("`{}` may forward ports that are not listed.", table.doubt.text))
        .collect();
    if hosts.iter().any(Host::uses_ipvs) {
        all.push("kube-proxy uses IPVS, so its NodePorts are not listed: see `ipvsadm -Ln`.".to_owned());
    }
    if lacks_nat && hosts.iter().any(hides_published_ports) {
        all.push(
            "The nat table is missing, so ports that Docker or Kubernetes publishes are not listed. \
             Use the complete output of `iptables-save`."
                .to_owned(),
        );
    }
    all.sort();
    all.dedup();
    all
}

fn network(word: &str) -> Result<IpNet, &'static str> {
    let network = word.parse().ok().or_else(|| word.parse::<IpAddr>().ok().map(IpNet::from));
    network.ok_or("write an address such as 203.0.113.7, or a network such as 10.0.0.0/8")
}

/// Returns the name of a missing input, and the command that prints it.
fn describe(missing: Missing) -> (String, &'static str) {
    match missing {
        Missing::Rules(Family::V4) => ("IPv4 rules".to_owned(), "iptables-save"),
        Missing::Rules(Family::V6) => ("IPv6 rules".to_owned(), "ip6tables-save"),
        Missing::Table(name) => (format!("table {name}"), "iptables-save"),
        Missing::Nftables => ("nftables".to_owned(), "nft list ruleset"),
        Missing::Addresses => ("addresses".to_owned(), "ip address"),
        Missing::Listeners(None) => ("listeners".to_owned(), "ss -tulnp"),
        Missing::Listeners(Some(protocol)) => (format!("{protocol} listeners"), "ss -tulnp"),
    }
}

/// Returns the name of a cause in JSON, and its explanation with the remedy.
const fn explain(cause: Cause) -> (&'static str, &'static str) {
    match cause {
        Cause::Nftables => {
            ("nftables", "A native nftables table could block the port. Its rules are not evaluated.")
        }
        Cause::Legacy => (
            "iptables-legacy",
            "The host has iptables-legacy tables too. Add the output of `iptables-legacy-save` and `ip6tables-legacy-save`.",
        ),
        Cause::Set => ("ipset", "The contents of a set decide. Add the output of `ipset save`."),
        Cause::Addresses => {
            ("addresses", "The new destination may be this host or another. Add the output of `ip address`.")
        }
        Cause::Routes => {
            ("routes", "The interface towards the new destination decides. Add the output of `ip route`.")
        }
        Cause::Loopback => (
            "route-localnet",
            "The new destination is a loopback address. It works only if the sysctl `route_localnet` is 1.",
        ),
        Cause::Unreadable => (
            "unreadable",
            "A rule is masked, cut off or not understood. If the text was edited, use the complete output of `iptables-save`.",
        ),
        Cause::Match => ("match", "A rule depends on more than addresses and ports. No dump can tell."),
        Cause::Chance => ("chance", "The result differs from one connection to the next."),
    }
}

fn state(row: &OpenPort) -> &'static str {
    if row.doubts.is_empty() { "open" } else { "unknown" }
}
