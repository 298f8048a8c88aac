//! Explains errors of the YAML parser.

use crate::diagnostic::{Diagnostic, Span};

/// Returns the syntax error at byte `at` of `text`, with the most likely remedy.
///
/// `before` is the offset of `text` in the file, and `open` that of the bracket that the parser knows to be open.
pub(super) fn syntax_error(
    text: &str,
    before: usize,
    at: usize,
    open: Option<usize>,
    info: &str,
) -> Diagnostic {
    let place = |at: usize| {
        let length = text.get(at..).and_then(|rest| rest.chars().next()).map_or(0, char::len_utf8);
        Span { start: before + at, end: before + at + length }
    };
    let error = |at: usize| Diagnostic::error("yaml-syntax", info.to_owned(), place(at));
    if let Some(tab) = tab_near(text, at) {
        return error(tab).help("replace this tab with spaces");
    }
    let line = line_around(text, at);
    if let Some(blank) = no_break_space(text, at) {
        return error(blank).help("replace this no-break space with a normal space");
    }
    if info.contains("simple key expect") {
        return error(at).help("write `:` after the key on the previous line");
    }
    if line.trim_start().strip_prefix('-').is_some_and(|rest| rest.starts_with(['{', '['])) {
        return error(at).help("write a space after `-`");
    }
    // An error on a line below an open bracket usually means that the closing bracket is missing.
    let open = open.or_else(|| unclosed(text, at));
    if let Some(open) = open.filter(|open| text.get(*open..at).is_some_and(|text| text.contains('\n'))) {
        if info.contains("indentation") && is_closed(&text[open..]) {
            return error(at)
                .also(place(open), "this bracket starts the value")
                .help("indent the lines of the value further than its key");
        }
        let bracket = if text[open..].starts_with('[') { ']' } else { '}' };
        return error(at)
            .also(place(open), "this bracket is not closed")
            .help(format!("add the closing `{bracket}`"));
    }
    error(at).help(remedy(line, info))
}

/// Finds a tab next to `at`, or in the indentation of that line or the next one.
fn tab_near(text: &str, at: usize) -> Option<usize> {
    let start = text.get(..at)?.rfind('\n').map_or(0, |end| end + 1);
    let next = text[at..].find('\n').map(|end| at + end + 1);
    let indents = |start: usize| {
        let blanks = text[start..].bytes().take_while(|byte| *byte == b' ').count();
        text[start + blanks..].starts_with('\t').then_some(start + blanks)
    };
    let separates = || text[..at].ends_with('\t').then(|| at - 1);
    text[at..]
        .starts_with('\t')
        .then_some(at)
        .or_else(separates)
        .or_else(|| indents(start))
        .or_else(|| indents(next?))
}

/// Finds the last bracket that is still open at `at`, on that line or the three lines above. The parser cannot supply
/// it: it reports a bracket only once it is certain that the bracket does not start a key.
fn unclosed(text: &str, at: usize) -> Option<usize> {
    let before = text.get(..at)?;
    let start = before.rmatch_indices('\n').nth(3).map_or(0, |(end, _)| end + 1);
    let mut open = Vec::new();
    let mut line = start;
    for part in before[start..].split_inclusive('\n') {
        // ` #` starts a comment.
        let code = part.split(" #").next().unwrap_or_default();
        for (place, c) in code.char_indices() {
            match c {
                '{' | '[' => open.push(line + place),
                '}' | ']' => drop(open.pop()),
                _ => {}
            }
        }
        line += part.len();
    }
    open.pop()
}

/// Returns whether the bracket at the start of `text` has its closing bracket.
fn is_closed(text: &str) -> bool {
    let mut depth = 0;
    text.lines().flat_map(|line| line.split(" #").next().unwrap_or_default().chars()).any(|c| {
        depth += i64::from(matches!(c, '{' | '[')) - i64::from(matches!(c, '}' | ']'));
        depth == 0
    })
}

/// Finds a no-break space on the line of `at` or the line above. It looks like a space, but YAML reads it as text.
fn no_break_space(text: &str, at: usize) -> Option<usize> {
    let start = text.get(..at)?.rfind('\n').unwrap_or_default();
    let start = text[..start].rfind('\n').map_or(0, |end| end + 1);
    let end = text[at..].find('\n').map_or(text.len(), |end| at + end);
    text[start..end].find('\u{a0}').map(|found| start + found)
}

fn line_around(text: &str, at: usize) -> &str {
    let start = text.get(..at).and_then(|before| before.rfind('\n')).map_or(0, |end| end + 1);
    text.get(start..).and_then(|rest| rest.lines().next()).unwrap_or_default()
}

/// Returns the most likely remedy for a YAML syntax error.
fn remedy(line: &str, info: &str) -> &'static str {
    if info.contains("recursion") {
        "nothing in a topology is nested this deeply"
    } else if line.trim_start().starts_with("```") {
        "remove this line: it is a Markdown code fence, not YAML"
    } else if line.contains("${{") {
        "put the whole value with its reference in quotes: `'${{ address }}:80'`"
    } else if line.contains("{{") {
        "templates are not supported: write the value itself, in quotes if it begins with `{`"
    } else if info.contains("misplaced bracket") {
        "this bracket has no opening bracket: remove it, or put the text in quotes"
    } else if info.contains("escape") || info.contains("hexadecimal") {
        "`\\` starts an escape in double quotes: write `\\\\` for a backslash, or use single quotes"
    } else if info.contains("indentation in quoted scalar") {
        "indent the following lines further than the key, or add the closing quote at the end of the text"
    } else if info.contains("quoted scalar") {
        "add the closing quote at the end of the text"
    } else if info.contains("anchor") {
        "the alias `*NAME` needs an earlier anchor `&NAME`; a text that begins with `*` needs quotes"
    } else if info.contains("did not find expected") {
        "indent all keys of a mapping equally; a value that begins with a quote or a bracket must \
         end with one"
    } else {
        "a text that contains `: ` or ` #`, or begins with one of `*&!|>%@{[`, needs quotes"
    }
}
