//! `rancher-gen tighten`.

mod printed;

use std::fmt::Write as _;

use crate::exit::Exit;
use crate::report::Source;
use crate::report::place::Lines;
use clap::ValueEnum;
use rancher_topology::document;
use rancher_topology::policy::Endpoints;
use rancher_topology::shown::resolved;
use rancher_topology::tighten::{Admitted, Because, RulePackets, RuleWords, Tightened, Widened, tighten_in};

use super::input::{Input, Text};
use super::table::paragraph;
use super::{Failure, fix};
use printed::json;
pub(super) use printed::schema;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen tighten cluster.yaml                        # show the diff
  rancher-gen tighten cluster.yaml | patch cluster.yaml   # apply it
  rancher-gen tighten /srv/cluster.yaml | patch -p1 -d /  # for an absolute path
  rancher-gen tighten cluster.yaml --format json

The diff goes to standard output, and a summary to standard error. The diff
removes unused rules, narrows wide rules and adds rules for blocked flows.

Some rules cannot be judged from the declared flows. They are kept and listed:
logins from outside, rules marked `optional`, and rules covered by an `allow`.

`rancher-gen schema tighten` prints the schema of --format json.

Exit codes:
  0  nothing to tighten
  1  there is a diff to apply, or a change to make by hand
  3  the topology file is invalid")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
enum Format {
    /// A unified diff, and a summary on standard error
    #[default]
    Human,
    /// One object that includes the diff and the new text
    Json,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let Text { source, broken } = args.input.text()?;
    if let Some(broken) = broken {
        return Err(Failure::Topology(source, vec![broken]));
    }
    let tightened = match tighten_in(&source.text, args.input.environment()) {
        Ok(tightened) => tightened,
        Err(diagnostics) => return Err(Failure::Topology(source, diagnostics)),
    };
    spare_other_environments(&source.text, &tightened.text)?;
    let diff = fix::diff(&source, &tightened.text);
    match args.format {
        Format::Human => {
            super::print(&super::coloured(&diff))?;
            super::tell(&summary(&source, &tightened));
        }
        Format::Json => super::print(&json(&source, &tightened, &diff))?,
    }
    Ok(if tightened.is_tight() { Exit::Done } else { Exit::No })
}

/// Refuses an edit that changes the rules of another environment, unless that environment needs the same edit.
fn spare_other_environments(before: &str, after: &str) -> Result<(), Failure> {
    for name in document::environments(before) {
        let shown = |text: &str| rancher_topology::load_in(text, Some(&name)).ok().map(|own| resolved(&own));
        let wanted = || tighten_in(before, Some(&name)).ok().map(|own| own.text);
        let now = shown(after);
        if now != shown(before) && now != wanted().as_deref().and_then(shown) {
            let message =
                format!("these rules are shared with the environment {name}, which needs other ones");
            return Err(Failure::said(Exit::No, message)
                .and("write the rules that differ under `environments`, and run this again"));
        }
    }
    Ok(())
}

/// Formats the summary that accompanies the diff.
fn summary(source: &Source, tightened: &Tightened) -> String {
    let lines = Lines::of(&source.text);
    let place = |rule: &RuleWords| format!("{}:{}", source.name, lines.range(rule.span).0.line);
    let mut out = String::new();
    let count = |number: usize| format!("{number} {}", if number == 1 { "rule" } else { "rules" });
    let (name, after) = (&source.name, count(tightened.after));
    let _ = match (tightened.changed, tightened.before == tightened.after) {
        (false, _) if tightened.is_tight() => writeln!(out, "{name}: {after}, nothing to tighten"),
        (false, _) => writeln!(out, "{name}: {after}, the remaining changes must be made by hand"),
        (true, true) => writeln!(out, "{name}: {after}, as many as before"),
        (true, false) => writeln!(out, "{name}: {after} instead of {}", tightened.before),
    };
    if !tightened.finished {
        let _ = writeln!(out, "not finished: apply the diff and run `tighten` again");
    }
    let mut section = |title: &str, all: Vec<String>| {
        if !all.is_empty() {
            let _ = writeln!(out, "\n{title}:");
            for one in all {
                for (position, line) in one.lines().enumerate() {
                    out.push_str(&paragraph(if position == 0 { "  " } else { "    " }, line));
                }
            }
        }
    };
    let example = |one: &RulePackets| {
        format!("{}\nfor example {} to {} on {}", words(&one.rule), one.from, one.to, one.service)
    };
    let closed = |one: &RulePackets| format!("{}: {}", place(&one.rule), example(one));
    section("no longer allowed", tightened.closed.iter().map(closed).collect());
    let people = tightened.closed.iter().filter(|one| !one.for_people().is_empty());
    let people =
        people.map(|one| format!("{}: {}: {}", place(&one.rule), words(&one.rule), one.for_people()));
    section("check before applying: this blocks SSH or ICMP, which flows do not declare", people.collect());
    section("without a rule before, now allowed", flows(&tightened.admitted));
    section(
        "also allowed, because a rule applies to all members of its group and peer",
        tightened.opened.iter().map(example).collect(),
    );
    section("still without a rule, because it cannot be added automatically", flows(&tightened.missing));
    let kept = tightened
        .kept
        .iter()
        .map(|kept| format!("{}: {}\n{}", place(&kept.rule), words(&kept.rule), because(&kept.because)));
    section("kept, although wider than the declared flows", kept.collect());
    section(
        "widened, because exact rules would exceed the provider's quota per group",
        tightened.widened.iter().map(widened).collect(),
    );
    let crowded =
        tightened.crowded.iter().map(|(group, direction)| format!("`{group}`, {}", direction.as_str()));
    section("still over the provider's quota of rules per group", crowded.collect());
    out
}

/// Describes each connection once. A listener and its health check can share one.
fn flows(all: &[Admitted]) -> Vec<String> {
    let lines = all.iter().map(|one| format!("`{}` to `{}` on {}", one.client, one.server, one.services));
    lines.collect::<indexmap::IndexSet<_>>().into_iter().collect()
}

/// Describes a rule: "22/tcp from 0.0.0.0/0 in `server-nodes`".
fn words(rule: &RuleWords) -> String {
    format!("{} {} {} in `{}`", rule.traffic, rule.direction.peer_key(), rule.peer, rule.group)
}

fn widened(one: &Widened) -> String {
    let peers: Vec<String> = one.peers.iter().map(ToString::to_string).collect();
    format!(
        "{} {} {} in `{}`\nreplaces {} peers, and allows {} that no flow needs",
        one.services,
        one.direction.peer_key(),
        peers.join(", "),
        one.group,
        one.exact,
        addresses(&one.others)
    )
}

fn addresses(endpoints: &Endpoints) -> String {
    match endpoints.count_v4() {
        1 => "one address".to_owned(),
        number => format!("{number} addresses"),
    }
}

fn because(because: &Because) -> String {
    match because {
        Because::Undeclared(reason) => (*reason).to_owned(),
        Because::Optional => "it is marked `optional`".to_owned(),
        Because::Allowed { lint, reason } => format!("an `allow` accepts `{lint}` here: {reason}"),
        Because::NoMembers(group) => format!("`{group}` has no members yet, so its traffic is unknown"),
        Because::Nowhere(client, server) => {
            format!("it may be intended for the flow from `{client}` to `{server}`, which has no route")
        }
        Because::Text => "a YAML alias or anchor prevents an automatic edit".to_owned(),
        _ => String::new(),
    }
}
