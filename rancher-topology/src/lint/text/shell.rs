//! The arguments of a command that are code, and the quoting in a shell script.

/// The first program that interprets a text.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reader {
    /// The text is a plain value.
    Nobody,
    /// A shell expands the text.
    Shell,
    /// The text is code or a template in a language that can have its own meaning for `$`.
    Other,
    /// The text is a configuration file.
    Settings,
}

const SHELLS: [&str; 11] =
    ["ash", "bash", "dash", "fish", "flock", "ksh", "mksh", "runuser", "sh", "su", "zsh"];
/// Programs whose arguments are code or templates.
const FILTERS: [&str; 10] =
    ["awk", "envsubst", "gawk", "gomplate", "jq", "powershell", "pwsh", "ssh", "watch", "yq"];
/// Programs that take code after an option.
const INTERPRETERS: [&str; 7] = ["mongo", "mongosh", "node", "perl", "php", "python", "ruby"];

/// Returns the reader of each argument. A wrapper such as `tini` or `gosu` can come before the shell.
pub(super) fn readers(arguments: &[&str]) -> Vec<Reader> {
    let (mut code, mut takes_code, mut is_filter) = (None, false, false);
    let mut all = Vec::with_capacity(arguments.len());
    for (position, word) in arguments.iter().enumerate() {
        let is_option = word.starts_with('-') && !word.contains(char::is_whitespace);
        let mut reader = if is_filter { Reader::Other } else { Reader::Nobody };
        if is_option {
            let letters = if code == Some(Reader::Other) { "cer" } else { "c" };
            let is_short = word[1..].bytes().all(|b| b.is_ascii_alphabetic());
            takes_code |= (is_short && word.contains(|c| letters.contains(c)) && code.is_some())
                || (matches!(*word, "--command" | "--eval") && code.is_some());
            // The entrypoint of the image is a shell. PostgreSQL's `-c NAME=VALUE` is one word.
            if position == 0 && *word == "-c" && arguments.get(1).is_some_and(|next| next.contains(' ')) {
                (code, takes_code) = (Some(Reader::Shell), true);
            }
        } else if takes_code && !(position > 0 && arguments[position - 1].ends_with('o')) {
            (reader, takes_code) = (code.take().unwrap_or(reader), false);
        } else {
            let program = word.rsplit('/').next().unwrap_or_default();
            let program = program.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
            is_filter |= FILTERS.contains(&program);
            if SHELLS.contains(&program) {
                code = Some(Reader::Shell);
            } else if INTERPRETERS.contains(&program) {
                code = Some(Reader::Other);
            }
        }
        all.push(reader);
    }
    all
}

/// The treatment of a character by the shell.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Quoting {
    /// A `$` starts an expansion.
    Active,
    /// The character is between single quotes.
    Single,
    /// The character follows a backslash, or is in a comment.
    Ignored,
}

/// Returns the quoting of each byte of a script.
pub(super) fn quoting(script: &str) -> Vec<Quoting> {
    // The character that ends the current part.
    let mut until = None;
    let (mut is_escaped, mut previous) = (false, b' ');
    let mut all = Vec::with_capacity(script.len());
    for byte in script.bytes() {
        all.push(match until {
            Some(b'\'') => Quoting::Single,
            Some(b'\n') => Quoting::Ignored,
            _ if is_escaped => Quoting::Ignored,
            _ => Quoting::Active,
        });
        match (until, byte) {
            _ if is_escaped => is_escaped = false,
            (Some(end), _) if end == byte => until = None,
            (None | Some(b'"'), b'\\') => is_escaped = true,
            (None, b'\'' | b'"') => until = Some(byte),
            (None, b'#') if previous.is_ascii_whitespace() => until = Some(b'\n'),
            _ => {}
        }
        previous = byte;
    }
    all
}
