//! The answer of `matrix` on the page.

use indexmap::IndexMap;

use super::Page;
use super::panel::{Block, Cell, Form, Panel, cells};
use crate::answers::matrix::{restricted, summary};

/// The time for the matrix grows with the square of the pools and the rules. A rendered page has it up to these numbers.
const MOST_POOLS: usize = 40;
const MOST_RULES: usize = 1_000;

/// With more servers, the matrix is a list.
const MOST_COLUMNS: usize = 8;

impl Page<'_> {
    pub(super) fn matrix(&self) -> Option<Panel> {
        let topology = self.analysis.topology;
        if !self.is_served
            && (topology.pools.len() > MOST_POOLS || self.analysis.policy.rules().count() > MOST_RULES)
        {
            return None;
        }
        let reach = self.analysis.reach();
        let matrix = reach.matrix()?;
        let summary = summary(topology, &matrix, &matrix.openings());
        let hidden = (!summary.is_complete)
            .then_some("Other addresses and endpoints also have the access of `internet`, which their rows do not repeat. `--all` shows more.");
        let rest = if hidden.is_none() { "Everything else is blocked over IPv4." } else { "IPv4 only." };
        let ipv6 = reach.over_v6().into_iter().map(|rule| vec![Cell::message(rule.words)]);
        let sites = restricted(topology).into_iter().map(|rule| vec![Cell::message(rule.words())]);
        let blocks = [
            grid(summary.rows),
            Block::notes(summary.note.into_iter().chain(hidden).chain([rest])),
            Block::new(Form::Text, "IPv6 rules", ipv6),
            Block::new(Form::Text, "Sites with clients", sites),
        ];
        let subtitle = "The connections that routes and rules allow between machines, whether or not a flow declares them.";
        Some(Panel { subtitle: subtitle.to_owned(), ..Panel::new("Connections", blocks) })
    }
}

fn grid(rows: Vec<[String; 4]>) -> Block {
    let mut servers: Vec<&String> = rows.iter().map(|[_, to, ..]| to).collect();
    servers.dedup();
    if servers.len() > MOST_COLUMNS {
        return Block::table("", &["From", "To", "Ports", "Service"], rows.into_iter().map(cells));
    }
    let mut clients: IndexMap<&String, Vec<Vec<Cell>>> = IndexMap::new();
    for [from, to, ports, service] in &rows {
        let row = clients.entry(from).or_insert_with(|| vec![Vec::new(); servers.len()]);
        let own = &mut row[servers.iter().position(|one| *one == to).unwrap_or_default()];
        own.push(Cell::Code { code: ports.clone() });
        own.extend((service != "-").then(|| service.into()));
    }
    let rows = clients
        .into_iter()
        .map(|(from, row)| std::iter::once(from.into()).chain(row.into_iter().map(Cell::List)).collect());
    let columns =
        std::iter::once("From".to_owned()).chain(servers.iter().map(|name| format!("to {name}"))).collect();
    Block { columns, ..Block::new(Form::Grid, "", rows) }
}
