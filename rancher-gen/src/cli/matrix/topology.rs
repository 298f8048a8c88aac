//! `matrix FILE`: all allowed connections of a topology.

use std::fmt::Write as _;

use crate::answers::matrix::{self, Printed, Summary};
use crate::answers::names::{all_names, names};
use crate::exit::Exit;
use crate::report::wrapped;
use rancher_topology::Topology;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{SecurityPolicy, Verdict};
use rancher_topology::reach::{Matrix, Opening, Reach, ReachEndpoint};
use rancher_topology::scalar::Ports;
use schemars::Schema;

use super::{Args, Format, services};
use crate::cli::Failure;
use crate::cli::input::Input;
use crate::cli::table::table;

/// The width at which each column of the short table wraps.
const WIDTHS: [usize; 4] = [25, 20, 16, 15];

/// The maximum width of the ports column. Longer values overflow it.
const MOST_WIDE: usize = 44;

/// Returns the JSON Schema of the output.
pub(in crate::cli) fn schema() -> Schema {
    schemars::schema_for!(Printed)
}

pub(super) fn run(input: &Input, args: &Args) -> Result<Exit, Failure> {
    let Args { port: ports, format, all, .. } = *args;
    let topology = input.topology()?;
    let flows = FlowGraph::of(&topology);
    let policy = SecurityPolicy::of(&topology, &flows);
    let reach = Reach::of(&topology, &flows, &policy);
    let too_many = || {
        Failure::said(Exit::Uncertain, "the topology has too many distinct endpoints for a matrix")
            .and("check single pairs with `rancher-gen reach FILE FROM TO`")
    };
    let mut by_service = None;
    if args.services {
        let Some(connections) = reach.service_connections(ports) else {
            return Err(Failure::said(Exit::Uncertain, "the topology has too many services for a matrix")
                .and("to list the declared connections: rancher-gen flows FILE")
                .and("to check one pair of services: rancher-gen reach FILE FROM TO")
                .and("to list the open connections between the nodes, leave out --services"));
        };
        by_service = Some(matrix::by_service(&topology, &connections));
    }
    if let Some(rows) = by_service.as_ref().filter(|_| format != Format::Json) {
        let text = if format == Format::Csv {
            services::csv(rows)
        } else {
            services::table(&topology, rows) + &restricted(&topology, ports)
        };
        crate::cli::print(&text)?;
        return Ok(Exit::Done);
    }
    let matrix = reach.matrix().ok_or_else(too_many)?;
    let mut openings = matrix.openings();
    if let Some(ports) = ports {
        for opening in &mut openings {
            opening.services = opening.services.intersection(&ports.into());
        }
        openings.retain(|opening| !opening.services.is_empty());
    }
    let over_v6 = reach.over_v6().into_iter().map(|rule| rule.words).collect();
    let shown = Shown { topology: &topology, matrix: &matrix, ports, over_v6 };
    crate::cli::print(&match format {
        Format::Table if all || openings.is_empty() => shown.text(&openings),
        Format::Table => {
            short(&matrix::summary(&topology, &matrix, &openings))
                + &shown.ipv6_rules()
                + &restricted(&topology, ports)
        }
        Format::Csv => shown.csv(&openings),
        Format::Json => {
            let mut printed = matrix::json(&topology, &matrix, &openings, shown.over_v6);
            printed.services = by_service;
            crate::cli::json(&printed)
        }
    })?;
    Ok(Exit::Done)
}

fn restricted(topology: &Topology, ports: Option<Ports>) -> String {
    let mut rules = matrix::restricted(topology);
    rules.retain(|rule| ports.is_none_or(|ports| ports.range.contains(rule.port)));
    if rules.is_empty() {
        return String::new();
    }
    let lines: Vec<String> = rules.iter().map(matrix::Restricted::words).collect();
    format!("Sites with `clients` (others get the status 403):\n  {}\n", lines.join("\n  "))
}

/// Formats the open connections, followed by a note on any that the table omits.
fn short(summary: &Summary) -> String {
    let rows: Vec<[String; 4]> = summary.rows.iter().flat_map(|row| wrap(row, WIDTHS)).collect();
    let mut out = table(["FROM", "TO", "PORTS", "SERVICE"], &rows);
    out.extend(summary.note.map(|note| format!("{note}\n")));
    if !summary.is_complete {
        out.push_str("Some rows for other IP addresses are hidden; --all shows them.\n");
    }
    out + "IPv4 only. Use --all for more detail, or --format json for the complete list.\n\
           Containers appear as their nodes; --services lists them by name.\n"
}

/// Wraps each cell of a row and returns one table row per line.
pub(super) fn wrap(row: &[String; 4], widths: [usize; 4]) -> Vec<[String; 4]> {
    let cells: [String; 4] = std::array::from_fn(|column| wrapped(&row[column], widths[column]));
    let height = cells.iter().map(|cell| cell.lines().count()).max().unwrap_or(0);
    (0..height)
        .map(|line| cells.each_ref().map(|cell| cell.lines().nth(line).unwrap_or("").to_owned()))
        .collect()
}

struct Shown<'a> {
    topology: &'a Topology,
    matrix: &'a Matrix,
    /// The value of `--port`.
    ports: Option<Ports>,
    over_v6: Vec<String>,
}

impl Shown<'_> {
    /// Formats the output of `--all`: one paragraph per destination, grouped by source.
    fn text(&self, openings: &[Opening]) -> String {
        let mut end =
            if openings.is_empty() { "No connection is allowed" } else { "Everything else is blocked" }
                .to_owned();
        if let Some(ports) = self.ports {
            let _ = write!(end, " on {ports}");
        }
        end.push_str(" over IPv4.\n");
        end.push_str(&self.ipv6_rules());
        end.push_str(&restricted(self.topology, self.ports));
        let words = |opening: &Opening| {
            let doubt = if opening.verdict == Verdict::Possible { "possibly " } else { "" };
            format!("{doubt}{}", opening.services)
        };
        let width = openings.iter().map(|opening| words(opening).chars().count()).max();
        let width = width.unwrap_or(0).min(MOST_WIDE);
        // Destinations, then sources, then one line per group of ports.
        let mut received: Grouped<Grouped<Vec<String>>> = Vec::new();
        for of_receiver in openings.chunk_by(|one, next| one.to == next.to) {
            let to = of_receiver[0].to;
            let mut sent = Vec::new();
            for of_sender in of_receiver.chunk_by(|one, next| one.from == next.from) {
                let from = of_sender[0].from;
                let name = if from == to { "each other".to_owned() } else { self.name(from) };
                let line = |opening: &Opening| {
                    let line = format!("    {:<width$}  {}", words(opening), self.listening(opening));
                    line.trim_end().to_owned()
                };
                group(&mut sent, name, of_sender.iter().map(line).collect());
            }
            group(&mut received, self.name(to), sent);
        }
        let mut text = String::new();
        for (receivers, sent) in received {
            let _ = writeln!(text, "to {}", receivers.join("\nto "));
            for (senders, lines) in sent {
                let _ = writeln!(text, "  from {}\n{}", senders.join("\n  from "), lines.join("\n"));
            }
            text.push('\n');
        }
        text + &end
    }

    fn ipv6_rules(&self) -> String {
        if self.over_v6.is_empty() {
            return String::new();
        }
        format!("IPv6 rules (the rows above are for IPv4):\n  {}\n", self.over_v6.join("\n  "))
    }

    fn listening(&self, opening: &Opening) -> String {
        match &opening.listening {
            None => String::new(),
            Some(owners) if owners.is_empty() => "no listener".to_owned(),
            Some(_) => matrix::service(self.topology, &self.matrix.classes()[opening.to].members[0], opening),
        }
    }

    fn name(&self, at: usize) -> String {
        let members = &self.matrix.classes()[at].members;
        let others = if matches!(members[0], ReachEndpoint::Addresses(_))
            && members[0].externals(self.topology).is_empty()
        {
            "other addresses: "
        } else {
            ""
        };
        format!("{others}{}", names(self.topology, members))
    }

    fn csv(&self, openings: &[Opening]) -> String {
        let classes = self.matrix.classes().iter();
        let classes: Vec<String> = classes
            .map(|class| all_names(self.topology, &class.members).join("; ").replace(", ", "; "))
            .collect();
        let mut text = "from,to,ports,admitted,listening\n".to_owned();
        for opening in openings {
            let open = matrix::open(self.topology, opening);
            let listening = match &open.listening {
                None => String::new(),
                Some(owners) if owners.is_empty() => "nobody".to_owned(),
                Some(owners) => owners.join(" "),
            };
            let services: Vec<String> =
                open.services.iter().map(|service| service.replace(' ', "-")).collect();
            let cells = [
                &classes[open.from],
                &classes[open.to],
                &services.join(" "),
                open.admitted.as_str(),
                &listening,
            ];
            text.push_str(&cells.join(","));
            text.push('\n');
        }
        text
    }
}

/// Names grouped by equal value, in order of first appearance.
type Grouped<T> = Vec<(Vec<String>, T)>;

fn group<T: PartialEq>(groups: &mut Grouped<T>, name: String, value: T) {
    match groups.iter_mut().find(|(_, known)| *known == value) {
        Some((names, _)) => names.push(name),
        None => groups.push((vec![name], value)),
    }
}
