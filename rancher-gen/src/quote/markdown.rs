//! Escaping of literal text in Markdown. Source: CommonMark 0.31, "Backslash escapes"; GFM, "Tables".

use super::Unquotable;

/// Inline markup characters of CommonMark and of GitHub's tables that a backslash escapes in Python-Markdown too.
const SPECIAL: &str = "\\`*_[]>|";

/// Escapes text for use inside a line or a table cell.
///
/// # Errors
/// Fails if the value contains a line break or another control character.
pub fn markdown_cell(value: &str) -> Result<String, Unquotable> {
    if value.chars().any(|c| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}')) {
        return Err(Unquotable::new(
            "a Markdown line",
            value,
            "it contains a line break or control character",
        ));
    }
    // Markdown trims leading and trailing spaces, unless they are character references.
    let text = value.trim_matches(' ');
    let (before, rest) = value.split_at(value.len() - value.trim_start_matches(' ').len());
    let mut out = "&#32;".repeat(before.len());
    for c in text.chars() {
        // MkDocs would print a backslash before the first four, and still read a tag after it.
        match c {
            '<' => out.push_str("&lt;"),
            '&' => out.push_str("&amp;"),
            '~' => out.push_str("&#126;"),
            '$' => out.push_str("&#36;"),
            _ if SPECIAL.contains(c) => out.extend(['\\', c]),
            _ => out.push(c),
        }
    }
    out.push_str(&"&#32;".repeat(rest.len() - text.len()));
    Ok(out)
}

/// Escapes text for the start of a line, where `#`, `-`, `+`, `=` and `1.` are markup too.
///
/// # Errors
/// As [`markdown_cell`].
pub fn markdown_text(value: &str) -> Result<String, Unquotable> {
    let mut cell = markdown_cell(value)?;
    // A heading drops the `#` at its end.
    if cell.ends_with('#') {
        cell.replace_range(cell.len() - 1.., "&#35;");
    }
    if let Some(rest) = cell.strip_prefix('=') {
        return Ok(format!("&#61;{rest}"));
    }
    let digits = cell.bytes().take_while(u8::is_ascii_digit).count();
    let (before, rest) = cell.split_at(digits);
    let special = if digits == 0 { rest.starts_with(['#', '-', '+']) } else { rest.starts_with(['.', ')']) };
    Ok(if special { format!("{before}\\{rest}") } else { cell })
}
