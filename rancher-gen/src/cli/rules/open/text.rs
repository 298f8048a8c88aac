//! The open ports of a host, for a terminal of 80 columns.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use crate::read::host::Missing;
use crate::report::wrapped;
use rancher_topology::netfilter::open::{Backend, Clients, Closed, Doubt, OpenPort, Selection};
use rancher_topology::packet::Family;

use super::{Answer, Args, describe, explain, state};
use crate::cli::words;

const WIDTH: usize = 80;

/// The most rules, doubts or backends to list in one place. The JSON has all.
const MOST_LISTED: usize = 6;

pub(super) fn text(answer: &Answer, args: &Args) -> String {
    let mut out = heading(&answer.missing);
    for (family, rows) in &answer.families {
        out.push('\n');
        if rows.is_empty() {
            let closed =
                args.port.map_or_else(|| "no port is open".to_owned(), |port| format!("{port} is closed"));
            let to = args.from.map(|from| format!(" to {}", words::addresses(*family, &from.into())));
            let limit = if answer.warnings.is_empty() { "" } else { ", unless the warning below applies" };
            let _ = writeln!(out, "IP{family}: {closed}{}{limit}.", to.unwrap_or_default());
        } else {
            out.push_str(&table(*family, rows));
        }
        for (_, closed) in answer.closed.iter().filter(|(own, _)| own == family) {
            out.push_str(if rows.is_empty() { "" } else { "\nThe other ports are closed.\n" });
            out.push_str(&reasons(closed));
        }
    }
    for warning in &answer.warnings {
        let _ = writeln!(out, "\n{}", wrapped(&format!("Warning: {warning}"), WIDTH));
    }
    let doubts: BTreeSet<&Doubt> =
        answer.rows().flat_map(|row| row.doubts.iter().take(MOST_LISTED)).collect();
    for doubts in Vec::from_iter(&doubts).chunk_by(|one, other| one.cause == other.cause) {
        let title = format!("Unknown: {}", explain(doubts[0].cause).1);
        out.push_str(&listing(
            &title,
            &doubts.iter().map(|doubt| (doubt.line, doubt.text.as_str())).collect(),
        ));
    }
    let mut rules: BTreeMap<usize, &str> =
        answer.rows().flat_map(|row| rules(row).into_iter().take(MOST_LISTED)).collect();
    rules.retain(|line, _| doubts.iter().all(|doubt| doubt.line != *line));
    out + &listing("Rules that decide:", &rules)
}

/// Lists the rules on the path to closed ports. Of a long list, the last rules apply to the most clients.
fn reasons(closed: &Closed) -> String {
    let mut out = String::new();
    for (title, admits) in [("Translated by:", true), ("Blocked by:", false)] {
        let all: Vec<_> = closed.decisions.iter().filter(|one| one.admits == admits).collect();
        let (earlier, last) = all.split_at(all.len().saturating_sub(MOST_LISTED));
        if !all.is_empty() {
            let _ = writeln!(out, "{title}");
        }
        if !earlier.is_empty() {
            let _ = writeln!(out, "       {} earlier rules (--format json), and", earlier.len());
        }
        for one in last {
            match &one.rule {
                Some((line, text)) => out.push_str(&numbered(*line, text)),
                None => _ = writeln!(out, "       the policy DROP of {} in table {}", one.chain, one.table),
            }
        }
    }
    if closed.lacks_listener {
        out.push_str("Where the rules allow the connection, no process listens.\n");
    }
    out
}

fn heading(missing: &[Missing]) -> String {
    let mut out = String::new();
    if !missing.is_empty() {
        let names: Vec<String> = missing.iter().map(|input| describe(*input).0).collect();
        let _ = writeln!(out, "{}", wrapped(&format!("Not known: {}.", names.join(", ")), WIDTH));
    }
    let limit = if missing.contains(&Missing::Nftables) { ", as far as iptables decides" } else { "" };
    let _ = if missing.iter().any(|input| matches!(input, Missing::Listeners(_))) {
        writeln!(
            out,
            "Open means allowed by the rules{limit}.\nFor a complete answer, see `rancher-gen rules collect --help`."
        )
    } else {
        writeln!(out, "Open means allowed, and listening or forwarded{limit}.")
    };
    out
}

fn table(family: Family, rows: &[OpenPort]) -> String {
    let heads = [&format!("IP{family} PORT"), "STATE", "FROM", "TARGET", "LINES"].map(str::to_owned);
    let cells = |row: &OpenPort| {
        let limited = if row.rate_limited { ", rate-limited" } else { "" };
        let policies = row.decisions.iter().filter(|one| one.rule.is_none()).map(|_| "policy".to_owned());
        let lines = rules(row).into_iter().map(|(line, _)| line.to_string()).chain(policies.take(1));
        [
            row.ports.to_string(),
            state(row).to_owned(),
            clients(family, &row.clients) + limited,
            list(row.backends.iter().map(backend).collect()),
            list(lines.collect()),
        ]
    };
    let all: Vec<[String; 5]> = std::iter::once(heads).chain(rows.iter().map(cells)).collect();
    let widths = widths(&all);
    let mut out = String::new();
    for row in &all {
        let cells: Vec<String> = row.iter().zip(widths).map(|(cell, width)| wrapped(cell, width)).collect();
        for at in 0..cells.iter().map(|cell| cell.lines().count()).max().unwrap_or(0) {
            let mut line = String::new();
            for (cell, width) in cells.iter().zip(widths) {
                let _ = write!(line, "{:width$}  ", cell.lines().nth(at).unwrap_or_default());
            }
            let _ = writeln!(out, "{}", line.trim_end());
        }
    }
    out
}

/// Returns the widths of the columns. The widest ones shrink until the table fits, but no word is split.
fn widths(rows: &[[String; 5]]) -> [usize; 5] {
    let longest = |column: usize, separator| {
        rows.iter()
            .flat_map(|row| row[column].split(separator))
            .map(|part| part.chars().count())
            .max()
            .unwrap_or(0)
    };
    let mut widths: [usize; 5] = std::array::from_fn(|column| longest(column, '\n'));
    let least: [usize; 5] = std::array::from_fn(|column| longest(column, ' ').max(rows[0][column].len()));
    // Line numbers wrap before addresses do.
    let weights = [1, 1, 1, 1, 2];
    while widths.iter().map(|width| width + 2).sum::<usize>() > WIDTH + 2
        && let Some(column) =
            (0..5).filter(|at| widths[*at] > least[*at]).max_by_key(|at| widths[*at] * weights[*at])
    {
        widths[column] -= 1;
    }
    widths
}

/// Describes clients: `everyone`, `on eth1: 10.0.0.0/8`, `everyone at 192.0.2.10`.
pub(super) fn clients(family: Family, clients: &Clients) -> String {
    let addresses = |set: &_| words::addresses(family, set);
    let sources = match &clients.sources {
        Selection::All => "everyone".to_owned(),
        Selection::Only(some) if clients.are_local => format!("local networks ({})", addresses(some)),
        Selection::Only(some) => addresses(some),
        Selection::Except(others) => format!("everyone except {}", addresses(others)),
    };
    let interfaces = match &clients.interfaces {
        Selection::All => String::new(),
        Selection::Only(names) => format!("on {}: ", list(names.clone())),
        Selection::Except(names) => format!("not on {}: ", list(names.clone())),
    };
    interfaces
        + &sources
        + &qualifier("at", &clients.addresses, addresses)
        + &qualifier("from port", &clients.source_ports, |ports| list(words::ranges(ports)))
}

fn qualifier<T>(word: &str, selection: &Selection<T>, describe: impl Fn(&T) -> String) -> String {
    match selection {
        Selection::All => String::new(),
        Selection::Only(some) => format!(" {word} {}", describe(some)),
        Selection::Except(others) => format!(", not {word} {}", describe(others)),
    }
}

fn backend(backend: &Backend) -> String {
    match backend {
        Backend::Host { ports, process } => {
            let port = ports.map_or_default(|ports| format!(":{}", words::range(&ports)));
            let process = process.as_ref().map_or_default(|name| format!(" ({name})"));
            format!("this host{port}{process}")
        }
        Backend::Forwarded(to) => words::translation(to),
        Backend::Unknown => "not known".to_owned(),
    }
}

/// Returns the lines and texts that explain a row: doubts, then allowing rules, then blocking rules.
fn rules(row: &OpenPort) -> Vec<(usize, &str)> {
    let of = |admits| {
        row.decisions.iter().filter(move |one| one.admits == admits).filter_map(|one| one.rule.as_ref())
    };
    let decided = of(true).chain(of(false)).map(|(line, text)| (*line, text.as_str()));
    let mut seen = BTreeSet::new();
    let doubts = row.doubts.iter().map(|doubt| (doubt.line, doubt.text.as_str()));
    doubts.chain(decided).filter(|(line, _)| seen.insert(*line)).collect()
}

fn list(mut items: Vec<String>) -> String {
    let more = items.len().saturating_sub(MOST_LISTED);
    items.truncate(MOST_LISTED);
    items.extend((more > 0).then(|| format!("{more} more")));
    if items.is_empty() { "no rules".to_owned() } else { items.join(", ") }
}

fn listing(title: &str, lines: &BTreeMap<usize, &str>) -> String {
    let mut out = if lines.is_empty() { String::new() } else { format!("\n{}\n", wrapped(title, WIDTH)) };
    out.extend(lines.iter().map(|(line, text)| numbered(*line, text)));
    out
}

fn numbered(line: usize, text: &str) -> String {
    format!("{line:5}  {}\n", wrapped(text, WIDTH - 9).replace('\n', "\n         "))
}
