//! The open ports of a host, for programs.

use rancher_topology::netfilter::Decision;
use rancher_topology::netfilter::open::{Backend, Doubt, OpenPort, Selection};
use rancher_topology::packet::Family;
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::{Answer, describe, explain, state, text};
use crate::cli::words;

/// The ports of a host that other machines can connect to.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Open ports")]
struct Printed<'a> {
    /// The inputs that the text lacks. Without `nftables`, the answer holds as far as iptables decides.
    missing: Vec<MissingInput>,
    /// Reasons why further ports may be open.
    warnings: &'a [String],
    /// Ordered by family, protocol and port. A port without a row is closed.
    ports: Vec<Row<'a>>,
    /// With `--port`, the reasons why its ports without a row are closed, for each family.
    closed: Vec<Closed<'a>>,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Closed<'a> {
    /// `v4` or `v6`.
    family: String,
    /// The rules and policies that block the connections, and the nat rules that they pass, in the order of the path.
    rules: Vec<DecidingRule<'a>>,
    /// True if the rules allow some connections, but no process listens.
    lacks_listener: bool,
}

#[derive(Serialize, JsonSchema)]
struct MissingInput {
    name: String,
    /// The command that prints the input.
    command: &'static str,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Row<'a> {
    /// `v4` or `v6`.
    family: String,
    /// `tcp` or `udp`.
    protocol: String,
    first_port: u16,
    last_port: u16,
    /// `open` or `unknown`.
    state: &'static str,
    /// The clients in words, such as `everyone`. The next four keys have the exact values.
    from: String,
    /// The networks of the clients.
    sources: Values,
    /// The interfaces that connections arrive on.
    interfaces: Values,
    /// The addresses that clients connect to, as networks.
    addresses: Values,
    source_ports: Values,
    rate_limited: bool,
    /// A load-balanced port has several.
    leads_to: Vec<Place<'a>>,
    /// The rules that allow or forward the connections, and the rules that block other clients.
    rules: Vec<DecidingRule<'a>>,
    /// Empty if the state is `open`.
    unknown_because: Vec<Reason<'a>>,
}

/// A selection of values.
#[derive(Serialize, JsonSchema)]
struct Values {
    /// Null for all values that are not in `except`.
    only: Option<Vec<String>>,
    except: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "kebab-case")]
enum Place<'a> {
    /// The host itself.
    Host {
        /// The new port or range, if a rule redirects the connection.
        port: Option<String>,
        process: Option<&'a str>,
    },
    /// A container, a pod or another machine.
    Forwarded {
        /// `172.17.0.2:80`.
        to: String,
    },
    /// A rule that is not understood chooses the place.
    Unknown,
}

#[derive(Serialize, JsonSchema)]
struct DecidingRule<'a> {
    table: &'a str,
    chain: &'a str,
    /// From 1. Null for the policy of the chain, like `rule`.
    line: Option<usize>,
    rule: Option<&'a str>,
    allows: bool,
}

#[derive(Serialize, JsonSchema)]
struct Reason<'a> {
    /// `nftables`, `iptables-legacy`, `ipset`, `addresses`, `routes`, `route-localnet`, `unreadable`, `match` or `chance`.
    cause: &'static str,
    /// The explanation, with the missing input.
    message: &'static str,
    line: usize,
    /// The rule, or the name of the table.
    text: &'a str,
}

pub(in crate::cli) fn schema() -> Schema {
    schemars::schema_for!(Printed<'_>)
}

pub(super) fn json(answer: &Answer) -> String {
    let missing = answer.missing.iter().map(|input| describe(*input));
    let ports = answer.families.iter().flat_map(|(family, rows)| rows.iter().map(|one| row(*family, one)));
    let closed = answer.closed.iter().map(|(family, own)| Closed {
        family: family.to_string(),
        rules: own.decisions.iter().map(deciding_rule).collect(),
        lacks_listener: own.lacks_listener,
    });
    crate::cli::json(&Printed {
        missing: missing.map(|(name, command)| MissingInput { name, command }).collect(),
        warnings: &answer.warnings,
        ports: ports.collect(),
        closed: closed.collect(),
    })
}

fn row(family: Family, row: &OpenPort) -> Row<'_> {
    let networks = |set: &_| words::networks(family, set);
    Row {
        family: family.to_string(),
        protocol: row.ports.protocol.to_string(),
        first_port: row.ports.range.first(),
        last_port: row.ports.range.last(),
        state: state(row),
        from: text::clients(family, &row.clients),
        sources: values(&row.clients.sources, networks),
        interfaces: values(&row.clients.interfaces, Clone::clone),
        addresses: values(&row.clients.addresses, networks),
        source_ports: values(&row.clients.source_ports, words::ranges),
        rate_limited: row.rate_limited,
        leads_to: row.backends.iter().map(place).collect(),
        rules: row.decisions.iter().map(deciding_rule).collect(),
        unknown_because: row.doubts.iter().map(reason).collect(),
    }
}

fn values<T>(selection: &Selection<T>, words: impl Fn(&T) -> Vec<String>) -> Values {
    match selection {
        Selection::All => Values { only: None, except: Vec::new() },
        Selection::Only(some) => Values { only: Some(words(some)), except: Vec::new() },
        Selection::Except(others) => Values { only: None, except: words(others) },
    }
}

fn place(backend: &Backend) -> Place<'_> {
    match backend {
        Backend::Host { ports, process } => {
            Place::Host { port: ports.as_ref().map(words::range), process: process.as_deref() }
        }
        Backend::Forwarded(to) => Place::Forwarded { to: words::translation(to) },
        Backend::Unknown => Place::Unknown,
    }
}

fn deciding_rule(decision: &Decision) -> DecidingRule<'_> {
    let (line, rule) = decision.rule.as_ref().map(|(line, text)| (*line, text.as_str())).unzip();
    DecidingRule { table: decision.table, chain: &decision.chain, line, rule, allows: decision.admits }
}

fn reason(doubt: &Doubt) -> Reason<'_> {
    let (cause, message) = explain(doubt.cause);
    Reason { cause, message, line: doubt.line, text: &doubt.text }
}
