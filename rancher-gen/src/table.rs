//! Text tables. Each column fits its content, and the last column wraps.

use std::fmt::Write as _;

use crate::report::wrapped;

/// The line width of a standard terminal. Words are never split, so a line can be longer.
const WIDTH: usize = 80;

/// The line width of [`table`].
const WIDE: usize = 110;

/// The minimum width of a wrapped last column in a [`narrow_table`].
const MIN_LAST_COLUMN: usize = 30;

/// Formats a table for a wide terminal. Returns an empty string if there are no rows.
pub(crate) fn table<const N: usize>(heads: [&str; N], rows: &[[String; N]]) -> String {
    layout(heads, rows, |indent| Some(WIDE.saturating_sub(indent).max(40)))
}

/// Formats a table for 80 columns. If the last column has too little room, its text goes below each row.
pub(crate) fn narrow_table<const N: usize>(heads: [&str; N], rows: &[[String; N]]) -> String {
    let longest =
        rows.iter().filter_map(|row| row.last()).map(|cell| cell.chars().count()).max().unwrap_or(0);
    layout(heads, rows, |indent| {
        let room = WIDTH.saturating_sub(indent);
        (room >= longest.min(MIN_LAST_COLUMN)).then_some(room)
    })
}

/// Uses the largest unit that leaves two digits.
pub(crate) fn size_in_words(bytes: u64) -> String {
    for (shift, unit) in [(30, "GiB"), (20, "MiB"), (10, "KiB")] {
        if bytes >> shift >= 10 {
            return format!("{} {unit}", bytes >> shift);
        }
    }
    format!("{bytes} B")
}

/// `last_width` maps the start of the last column to its width, or to `None` to put its text below each row.
fn layout<const N: usize>(
    heads: [&str; N],
    rows: &[[String; N]],
    last_width: impl Fn(usize) -> Option<usize>,
) -> String {
    if rows.is_empty() {
        return String::new();
    }
    let heads = heads.map(str::to_owned);
    let all: Vec<&[String; N]> = std::iter::once(&heads).chain(rows).collect();
    let wide = |column: usize| all.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..N.saturating_sub(1)).map(wide).collect();
    let indent = widths.iter().map(|width| width + 2).sum::<usize>();
    let mut out = String::new();
    for (number, row) in all.iter().enumerate() {
        let mut line = String::new();
        for (cell, width) in row.iter().zip(&widths) {
            let _ = write!(line, "{cell:<width$}  ");
        }
        let last = row.last().map_or("", String::as_str);
        let Some(room) = last_width(indent) else {
            let _ = writeln!(out, "{}", line.trim_end());
            if number > 0 && !last.is_empty() {
                out.push_str(&paragraph("    ", last));
            }
            continue;
        };
        for (position, part) in wrapped_before_command(last, room).split('\n').enumerate() {
            if position > 0 {
                line = " ".repeat(indent);
            }
            line.push_str(part);
            out.push_str(line.trim_end());
            out.push('\n');
        }
    }
    out.push('\n');
    out
}

/// Formats a note between tables.
pub(crate) fn note(text: &str) -> String {
    paragraph("note: ", text) + "\n"
}

/// Wraps `text` to 80 columns after `lead`, with a hanging indent and a final newline.
pub(crate) fn paragraph(lead: &str, text: &str) -> String {
    let lines = wrapped_before_command(text, WIDTH - lead.len());
    format!("{lead}{}\n", lines.replace('\n', &format!("\n{}", " ".repeat(lead.len()))))
}

/// A command at the end of a text stays in one line, so that it can be pasted.
fn wrapped_before_command(text: &str, width: usize) -> String {
    let lines = wrapped(text, width);
    let Some((purpose, command)) = text.rsplit_once(": ") else { return lines };
    let is_command = command.starts_with("rancher-gen ") || purpose.ends_with("run there");
    if !is_command || lines.ends_with(command) || command.contains(". ") {
        return lines;
    }
    format!("{}\n{command}", wrapped(&format!("{purpose}:"), width))
}

#[test]
fn a_command_is_never_wrapped() {
    for (text, expected) in [
        ("Try: rancher-gen status FILE", "Try:\nrancher-gen status FILE"),
        ("Then run there: mount /srv/data", "Then run there:\nmount /srv/data"),
        ("run there: ls", "run there: ls"),
        ("the cause: a disk is nearly full", "the cause: a disk is\nnearly full"),
    ] {
        assert_eq!(wrapped_before_command(text, 22), expected);
    }
}
