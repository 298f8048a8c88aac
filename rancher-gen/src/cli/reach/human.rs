//! The text output of `reach`.

use std::fmt::Write as _;

use crate::answers::reach::{Group, OneWay, Reached, Said};

use crate::cli::table::{narrow_table, paragraph};

/// The maximum number of alternative paths listed for a blocked connection.
const MAX_OTHER_PATHS: usize = 3;

pub(super) fn human(file: &str, answer: &Reached) -> String {
    let mut out = if answer.port.is_none() {
        list(answer)
    } else {
        let parts: Vec<String> = answer.answers.iter().map(|group| one(file, group)).collect();
        parts.join("\n")
    };
    out.extend(answer.note.map(|note| format!("\n{}", paragraph("note: ", note))));
    out.extend(answer.remarks.iter().map(|remark| format!("\nnote: {remark}\n")));
    if !answer.assumes.is_empty() {
        out.push_str("\nthe network exists, so this answer assumes that:\n");
        out.extend(answer.assumes.iter().map(|sentence| paragraph("  - ", sentence)));
    }
    out
}

/// A line for each group of ports.
fn list(answer: &Reached) -> String {
    let row = |group: &Group| {
        let port = group.ports.clone().unwrap_or_else(|| "-".to_owned());
        let [clients, servers] = group.names.clone();
        [port, group.verdict.word().to_owned(), clients, servers, group.reason.clone()]
    };
    let rows: Vec<[String; 5]> = answer.answers.iter().map(row).collect();
    let mut out = narrow_table(["PORT", "", "FROM", "TO", "REASON"], &rows);
    if answer.answers.iter().any(|group| group.ports.is_some()) {
        out.push_str("Add --port PORT to see the path, or the changes that would allow it.\n");
    } else {
        out.truncate(out.trim_end().len());
        out.push('\n');
    }
    out
}

fn one(file: &str, group: &Group) -> String {
    let mut out = format!("{}\n", group.headline);
    if group.verdict == Said::Refused {
        let Some((nearest, others)) = group.ways.split_first() else { return out };
        path(file, nearest, &mut out);
        missing(file, nearest, &mut out);
        for way in others.iter().take(MAX_OTHER_PATHS) {
            let words: Vec<&str> = way.hops.iter().flat_map(|hop| &hop.refused).map(String::as_str).collect();
            let _ = writeln!(out, "\n  also blocked {}:", way.description);
            out.push_str(&paragraph("    ", &words.join("; ")));
        }
        return out;
    }
    for way in group.ways.iter().filter(|way| way.verdict == group.verdict) {
        path(file, way, &mut out);
    }
    out
}

fn path(file: &str, way: &OneWay, out: &mut String) {
    let _ = writeln!(out, "\n  {}", way.description);
    for (position, hop) in way.hops.iter().enumerate() {
        let _ = writeln!(out, "  {}  {:<14}  {}", position + 1, hop.kind, hop.line);
        out.extend(hop.remarks(&format!("{file}:")).iter().map(|text| paragraph("       ", text)));
    }
}

fn missing(file: &str, way: &OneWay, out: &mut String) {
    if !way.changes.is_empty() {
        out.push_str("\n  to allow it, add:\n");
    }
    for change in &way.changes {
        let line = change.place.map_or_else(String::new, |place| format!(" ({file}:{})", place.line));
        let _ = writeln!(out, "    in {}{line}:\n      {}", change.to, change.line);
        if !change.with.is_empty() {
            let _ =
                writeln!(out, "    and, to keep what it has now:\n      {}", change.with.join("\n      "));
        }
    }
    for note in &way.notes {
        out.push('\n');
        out.push_str(&paragraph("  note: ", note));
    }
}
