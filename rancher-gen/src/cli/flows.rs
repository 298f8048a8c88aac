//! `rancher-gen flows`.

use std::fmt::Write as _;

use crate::answers::flows::row;
use crate::exit::Exit;
use crate::quote;
use clap::ValueEnum;
use rancher_topology::Topology;
use rancher_topology::flow::{Connection, FlowGraph, HopKind};
use serde::Serialize;

use super::Failure;
use super::input::Input;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen flows cluster.yaml                     # one line per flow
  rancher-gen flows cluster.yaml --hops | grep 2181  # one line per connection
  rancher-gen flows cluster.yaml --format json --hops
  rancher-gen flows cluster.yaml --format dot | dot -Tsvg > flows.svg")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    /// List every connection of each flow, with the sockets on its path
    #[arg(long)]
    hops: bool,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    #[default]
    Table,
    Json,
    Dot,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    if args.hops && args.format == Format::Dot {
        return Err(Failure::said(
            Exit::Usage,
            "--hops cannot be used with --format dot, which draws only flows",
        ));
    }
    let topology = args.input.topology()?;
    let graph = FlowGraph::of(&topology);
    match args.format {
        Format::Table => table(&topology, &graph, args.hops),
        Format::Json => json(&topology, &graph, args.hops),
        Format::Dot => super::print(&dot(&topology, &graph)),
    }?;
    Ok(Exit::Done)
}

/// A single connection as it is printed.
#[derive(Serialize)]
struct Unfolded {
    client: String,
    server: String,
    hops: Vec<Socket>,
}

#[derive(Serialize)]
struct Socket {
    kind: String,
    host: String,
    port: u16,
    /// The source address as the socket sees it, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<String>,
}

fn unfolded(topology: &Topology, connection: Connection) -> Unfolded {
    let socket = |hop: rancher_topology::flow::Hop| Socket {
        kind: hop.kind.to_string(),
        host: hop.host,
        port: hop.port,
        source: hop.source.map(|source| source.to_string()),
    };
    Unfolded {
        client: connection.client.name(topology),
        server: connection.server.name(topology),
        hops: connection.hops.into_iter().map(socket).collect(),
    }
}

fn table(topology: &Topology, graph: &FlowGraph, hops: bool) -> Result<(), Failure> {
    let heads = ["CLIENT", "SERVER", "PORTS", "ROUTE", "BECAUSE OF"].map(str::to_owned);
    let cells = |flow| {
        let row = row(topology, flow);
        let route = row.route_with_scope();
        [row.client.to_owned(), row.server.to_owned(), row.ports, route, row.reason.to_owned()]
    };
    let rows: Vec<[String; 5]> = graph.flows().map(cells).collect();
    let width = |column: usize| rows.iter().chain([&heads]).map(|row| row[column].len()).max().unwrap_or(0);
    let widths = [0, 1, 2, 3].map(width);
    let line = |row: &[String; 5]| {
        let [client, server, ports, route, reason] = row;
        let [a, b, c, d] = widths;
        format!("{client:<a$}  {server:<b$}  {ports:<c$}  {route:<d$}  {reason}\n")
    };
    super::print(&line(&heads))?;
    for (flow, row) in graph.flows().zip(&rows) {
        super::print(&line(row))?;
        if !hops {
            continue;
        }
        for connection in FlowGraph::connections(topology, flow) {
            let one = unfolded(topology, connection);
            let sockets: Vec<String> = one.hops.iter().map(socket).collect();
            super::print(&format!("    {} => {}: {}\n", one.client, one.server, sockets.join(" -> ")))?;
        }
    }
    Ok(())
}

/// Prints one object with the key `flows`. The output is streamed, because large pools have very many connections.
fn json(topology: &Topology, graph: &FlowGraph, hops: bool) -> Result<(), Failure> {
    super::print("{\"flows\": [")?;
    for (position, flow) in graph.flows().enumerate() {
        let own = serde_json::to_string(&row(topology, flow)).unwrap_or_default();
        super::print(&format!("{}\n  {}", separator(position), own.trim_suffix('}')))?;
        if hops {
            super::print(", \"connections\": [")?;
            for (position, connection) in FlowGraph::connections(topology, flow).enumerate() {
                let one = serde_json::to_string(&unfolded(topology, connection)).unwrap_or_default();
                super::print(&format!("{}\n    {one}", separator(position)))?;
            }
            super::print("]")?;
        }
        super::print("}")?;
    }
    super::print("\n]}\n")
}

fn separator(position: usize) -> &'static str {
    if position == 0 { "" } else { "," }
}

fn socket(socket: &Socket) -> String {
    let seen = socket.source.as_ref().filter(|_| socket.kind != HopKind::Server.to_string());
    let seen = seen.map_or_else(String::new, |source| format!(" (sees {source})"));
    let port = if socket.port == 0 { String::new() } else { format!(":{}", socket.port) };
    format!("{} {}{port}{seen}", socket.kind, socket.host)
}

fn dot(topology: &Topology, graph: &FlowGraph) -> String {
    // Quoting fails only on NUL, which a topology cannot contain.
    let quoted = |text: &str| quote::dot(text).unwrap_or_default();
    let mut out = String::from("digraph flows {\n  rankdir=LR;\n  node [shape=box];\n");
    for party in graph.endpoints() {
        let _ = writeln!(out, "  {};", quoted(party.name(topology)));
    }
    for flow in graph.flows() {
        let row = row(topology, flow);
        let label = quoted(&format!("{}\n{}", row.ports, row.route));
        let _ = writeln!(out, "  {} -> {} [label={label}];", quoted(row.client), quoted(row.server));
    }
    out.push_str("}\n");
    out
}
