//! Divides a text from a terminal or a bug report into the outputs of single programs.
//!
//! Each output keeps the line numbers and byte positions of the whole text.

use rancher_topology::packet::Family;

use super::{ip_address, ip_route, nft, sockets};

/// The origin of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Rules(Dump),
    /// The warning of iptables-nft about iptables-legacy tables.
    LegacyWarning(Family),
    Nftables,
    Sets,
    Addresses,
    Routes(Family),
    Sockets,
    /// A shell prompt or a code fence.
    Frame,
    /// Any other text.
    Prose,
    Blank,
}

/// Tells dumps of different address families and back ends apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Dump {
    pub(super) family: Option<Family>,
    /// The back end in the name of the command or in the header, if any.
    pub(super) back_end: Option<BackEnd>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BackEnd {
    Nft,
    Legacy,
}

/// A text with the origin of each line.
#[derive(Default)]
pub(super) struct Pasted {
    lines: Vec<(Part, String)>,
    /// The commands that ran and printed nothing.
    silent: Vec<Part>,
}

/// The state between two lines.
#[derive(Default)]
struct Context {
    /// The output that the last prompt announced.
    command: Option<Part>,
    dump: Dump,
    /// An iptables table is open.
    in_table: bool,
    /// The depth of braces in an nftables table.
    depth: usize,
}

impl Pasted {
    pub(super) fn of(text: &str) -> Self {
        let (mut pasted, mut context) = (Self::default(), Context::default());
        let mut waiting = None;
        let mut is_partial = false;
        for whole in text.split('\n') {
            let line = undecorated(whole);
            let is_fence = line.trim().starts_with("~~~") || whole.contains("```") && !is_rule(line.trim());
            let typed = if is_fence { Some("") } else { command(line.trim(), context.in_table) };
            let part = if let Some(typed) = typed {
                // A bug report often names a command before the code block with its output.
                if !is_fence || waiting.is_none() {
                    pasted.silent.extend(waiting);
                    waiting = output_of(typed);
                    let dump = if let Some(Part::Rules(dump)) = waiting { dump } else { Dump::default() };
                    context = Context { command: waiting, dump, ..Context::default() };
                }
                Part::Frame
            } else {
                context.classify(&line, pasted.lines.last())
            };
            if matches!(part, Part::Frame | Part::Prose) || line.trim().starts_with('#') {
                is_partial = sockets::is_partial_command(&line).unwrap_or(is_partial);
            }
            // A port that is missing from a partial list can still have a listener.
            let part = if is_partial && part == Part::Sockets { Part::Prose } else { part };
            if !matches!(part, Part::Frame | Part::Blank) && !line.starts_with('#') {
                waiting = None;
            }
            let padding = " ".repeat(whole.len() - line.len());
            pasted.lines.push((part, line + &padding));
        }
        pasted
    }

    /// Returns the text with blanks in place of all unwanted lines.
    pub(super) fn only(&self, is_wanted: impl Fn(Part) -> bool) -> String {
        let is_kept = |part: &Part| *part == Part::Blank || is_wanted(*part);
        let mut lines: Vec<String> = self
            .lines
            .iter()
            .map(|(part, line)| if is_kept(part) { line.clone() } else { " ".repeat(line.len()) })
            .collect();
        // A last prompt has no line end, which is no sign of a cut.
        if let (Some((part, _)), Some(last)) = (self.lines.last(), lines.last_mut())
            && !is_kept(part)
        {
            last.clear();
        }
        lines.join("\n")
    }

    /// Returns the output of one program. A text that has nothing else is returned whole, so that its reader reports errors.
    pub(super) fn extract(text: &str, wanted: Part) -> String {
        let pasted = Self::of(text);
        let is_mixed =
            pasted.parts().any(|part| part != wanted && !matches!(part, Part::Prose | Part::Blank));
        pasted.only(|part| part == wanted || !is_mixed || !pasted.has(wanted))
    }

    /// Returns true if the text has this output, even an empty one.
    pub(super) fn has(&self, wanted: Part) -> bool {
        self.parts().any(|part| part == wanted)
    }

    /// Returns the number of the first line of a part, from 1.
    pub(super) fn first_line(&self, wanted: Part) -> Option<usize> {
        self.lines.iter().position(|(part, _)| *part == wanted).map(|at| at + 1)
    }

    /// Returns the iptables dumps, each with true if it is empty.
    pub(super) fn dumps(&self) -> Vec<(Dump, bool)> {
        let mut dumps = Vec::new();
        let printed = self.printed().map(|part| (part, false));
        for (part, is_empty) in printed.chain(self.silent.iter().map(|part| (*part, true))) {
            if let Part::Rules(dump) = part
                && dumps.iter().all(|(known, _)| *known != dump)
            {
                dumps.push((dump, is_empty));
            }
        }
        dumps
    }

    fn parts(&self) -> impl Iterator<Item = Part> {
        self.printed().chain(self.silent.iter().copied())
    }

    /// Returns the part of each line that is more than a comment.
    fn printed(&self) -> impl Iterator<Item = Part> {
        let is_comment = |line: &str| line.starts_with('#') && !line.starts_with("# Table `");
        let lines =
            self.lines.iter().filter(move |(part, line)| *part == Part::Frame || !is_comment(line.trim()));
        lines.map(|(part, _)| *part)
    }
}

impl Context {
    fn classify(&mut self, whole: &str, previous: Option<&(Part, String)>) -> Part {
        let line = whole.trim();
        let words: Vec<&str> = line.split_whitespace().collect();
        let follows = |wanted| previous.is_some_and(|(part, _)| *part == wanted);
        if line.is_empty() {
            Part::Blank
        } else if line.contains("tables-legacy tables present") {
            Part::LegacyWarning(family_of(line))
        } else if line.contains("is managed by iptables-nft") {
            Part::Nftables
        } else if self.depth > 0 || nft::begins_table(&words) {
            self.depth = nft::depth_after(self.depth, line);
            Part::Nftables
        } else if line.starts_with('#') {
            self.comment(line);
            Part::Rules(self.dump)
        } else if self.in_table || is_rule(line) {
            self.in_table = line != "COMMIT" && (self.in_table || line.starts_with('*'));
            Part::Rules(self.dump)
        } else if ip_address::is_line(line) || follows(Part::Addresses) && whole.starts_with([' ', '\t']) {
            Part::Addresses
        } else if matches!(words[..], ["create", _, kind, ..] if kind.contains(':'))
            || words[0] == "add" && follows(Part::Sets)
        {
            Part::Sets
        } else if sockets::is_line(&words) {
            Part::Sockets
        } else if ip_route::is_line(&words) {
            self.command.filter(|part| matches!(part, Part::Routes(_))).unwrap_or(Part::Routes(Family::V4))
        } else if previous
            .is_some_and(|(part, line)| matches!(part, Part::Rules(_)) && line.trim().starts_with('-'))
        {
            // The terminal may have wrapped a rule of `iptables -S`. Its reader reports the line.
            Part::Rules(self.dump)
        } else {
            Part::Prose
        }
    }

    fn comment(&mut self, line: &str) {
        self.in_table &= !line.contains("Completed on");
        if line.contains("Generated by ip") {
            let typed = if let Some(Part::Rules(dump)) = self.command { dump.back_end } else { None };
            self.dump = Dump { family: Some(family_of(line)), back_end: back_end_of(line).or(typed) };
        }
    }
}

/// Returns a line without colours, no-break spaces, quote marks of Markdown or mail, and backticks.
fn undecorated(line: &str) -> String {
    let line = line.replace('\u{a0}', " ");
    let mut line = line.trim_start_matches('\u{feff}');
    while let Some(quoted) = line.strip_prefix('>') {
        line = quoted.trim_prefix(' ');
    }
    let line = line.trim_matches(['`', '\r']);
    // iptables prints no colours, so an escape sequence in a rule is part of that rule.
    if is_rule(line.trim()) {
        return line.to_owned();
    }
    let mut pieces = line.split("\u{1b}[");
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |all, piece| {
        all + piece.split_once(|c: char| c.is_ascii_alphabetic()).map_or("", |(_, rest)| rest)
    })
}

/// Returns true if a line begins like one of `iptables-save` or `iptables -S`.
fn is_rule(line: &str) -> bool {
    const LONG: [&str; 8] = ["append", "insert", "delete", "flush", "policy", "new-chain", "ipv4", "ipv6"];
    let mut words = line.split_whitespace();
    let (first, second) = (words.next().unwrap_or_default(), words.next());
    match first.as_bytes() {
        b"*" => second.is_none_or(|name| super::iptables::TABLES.contains(&name)) && words.next().is_none(),
        [b'*', name @ ..] => second.is_none() && name.iter().all(u8::is_ascii_lowercase),
        [b':', ..] => matches!(second, Some("ACCEPT" | "DROP" | "-")),
        [b'[', .., b']'] => second == Some("-A"),
        [b'-', b'A'..=b'Z' | b'4' | b'6'] => true,
        _ => line == "COMMIT" || first.strip_prefix("--").is_some_and(|name| LONG.contains(&name)),
    }
}

/// Returns the command of a line with a shell prompt.
fn command(line: &str, in_table: bool) -> Option<&str> {
    if is_rule(line) {
        return None;
    }
    let ends_prompt =
        |(at, sign): &(usize, &str)| line[at + sign.len()..].chars().next().is_none_or(char::is_whitespace);
    let Some((at, sign)) = line.match_indices(['$', '#', '%', '❯', '➜']).find(ends_prompt) else {
        return output_of(line).map(|_| line);
    };
    let (prompt, typed) = (&line[..at], line[at + sign.len()..].trim());
    let is_prompt = if line.starts_with('#') {
        !in_table && output_of(typed).is_some()
    } else {
        let names_place = prompt.contains(['@', '~', '/']) || prompt.contains("sh-");
        prompt.is_empty()
            || names_place && prompt.split_whitespace().count() <= 3
            || output_of(typed).is_some()
    };
    is_prompt.then_some(typed)
}

/// Returns the part that a command prints. Filtered or redirected output does not count.
fn output_of(command: &str) -> Option<Part> {
    if command.contains(['|', '>', ':']) {
        return None;
    }
    let words: Vec<&str> = command.split_whitespace().skip_while(|word| *word == "sudo").collect();
    let (program, arguments) = words.split_first()?;
    let program = program.rsplit('/').next()?;
    let is_iptables = program.starts_with("iptables") || program.starts_with("ip6tables");
    Some(match (program, arguments) {
        ("nft", [.., "list", "ruleset"]) => Part::Nftables,
        ("ipset", ["save"]) => Part::Sets,
        ("ip", ["-6", "r" | "route", ..]) => Part::Routes(Family::V6),
        _ if arguments.iter().any(|word| ["-f", "-cf", "--file"].iter().any(|to| word.starts_with(*to))) => {
            return None;
        }
        _ if is_iptables && (program.ends_with("-save") || arguments.contains(&"-S")) => {
            Part::Rules(Dump { family: Some(family_of(program)), back_end: back_end_of(program) })
        }
        _ => return None,
    })
}

fn family_of(text: &str) -> Family {
    if text.contains("ip6tables") { Family::V6 } else { Family::V4 }
}

fn back_end_of(text: &str) -> Option<BackEnd> {
    let is_nft = text.contains("nf_tables") || text.contains("-nft");
    is_nft.then_some(BackEnd::Nft).or_else(|| text.contains("legacy").then_some(BackEnd::Legacy))
}
