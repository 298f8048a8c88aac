//! Splits a command string into arguments, as Compose does.

use crate::scalar::interpolation::{Part, reference};

/// The error for a command that cannot be split: the reason, and what to write instead.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Unsplit {
    pub(super) reason: &'static str,
    pub(super) instead: String,
}

/// The quotes around a part of a word.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Quotes {
    None,
    Single,
    Double,
}

/// Splits a command into words.
///
/// docker-compose 1 uses Python's `shlex.split`, and Compose 2 uses the Go package go-shellwords. Both support quotes
/// and backslashes, and both start the program without a shell.
///
/// A command that the two split differently is rejected. This includes all shell operators, because Compose 2 drops
/// everything after them. A command without whitespace, quotes or backslashes is always one word:
/// `--url=http://shop/?x=1&y=2`.
pub(super) fn split(text: &str) -> Result<Vec<String>, Unsplit> {
    if !text.is_empty() && !text.contains([' ', '\t', '\r', '\n', '\'', '"', '\\']) {
        return Ok(vec![text.to_owned()]);
    }
    let list = |reason| {
        let words: Vec<String> = text.split_whitespace().take(2).map(quoted).collect();
        Unsplit { reason, instead: format!("the arguments as a list: `[{}, …]`", words.join(", ")) }
    };
    let (mut words, mut word, mut quotes) = (Vec::new(), None::<String>, Quotes::None);
    let mut rest = text.chars();
    while let Some(c) = rest.next() {
        // The spaces and quotes in a reference belong to it. Inside quotes, they can still be escaped.
        let ahead = &text[text.len() - rest.as_str().len() - c.len_utf8()..];
        if let Some((length, part)) = reference(ahead)
            && (quotes == Quotes::None || matches!(part, Part::Members(_) | Part::Secret(_)))
        {
            word.get_or_insert_default().push_str(&ahead[..length]);
            rest = ahead[length..].chars();
            continue;
        }
        match (quotes, c) {
            (Quotes::None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (Quotes::None, ';' | '&' | '|' | '<' | '>' | '(' | ')' | '`') => {
                let reason = "this command runs without a shell, but contains `;`, `&`, `|`, `<`, `>`, `(`, \
                 `)` or a backtick";
                // Do not suggest a shell for an option's value, or for a command that has only options.
                let is_value =
                    word.as_ref().is_some_and(|word| word.starts_with('-') || word.contains("://"));
                if is_value || text.trim_start().starts_with('-') {
                    return Err(list(reason));
                }
                return Err(Unsplit {
                    reason,
                    instead: format!("the command with a shell: `[sh, -c, {}]`", quoted(text.trim())),
                });
            }
            (Quotes::None, '\'') => {
                quotes = Quotes::Single;
                word.get_or_insert_default();
            }
            (Quotes::None, '"') => {
                quotes = Quotes::Double;
                word.get_or_insert_default();
            }
            (Quotes::Single, '\'') | (Quotes::Double, '"') => quotes = Quotes::None,
            (Quotes::None | Quotes::Double, '\\') => match (quotes, rest.next()) {
                (_, None) => return Err(list("the command ends in a backslash")),
                (Quotes::None, Some('\n' | '\r')) => {
                    return Err(Unsplit {
                        reason: "a backslash at the end of a line becomes a part of the command",
                        instead: "the lines without backslashes, below `command: >`".to_owned(),
                    });
                }
                // Versions of Compose disagree about `\n` and `\t`, and about most backslashes in double quotes.
                (Quotes::None, Some('n' | 't')) => {
                    return Err(list("versions of Compose read this backslash differently"));
                }
                (Quotes::Double, Some(c)) if !matches!(c, '"' | '\\') => {
                    return Err(list("versions of Compose read this backslash differently"));
                }
                (_, Some(c)) => word.get_or_insert_default().push(c),
            },
            (_, c) => word.get_or_insert_default().push(c),
        }
    }
    if quotes != Quotes::None {
        return Err(list("a quote in the command is not closed"));
    }
    words.extend(word);
    Ok(words)
}

/// Quotes a word for a YAML flow sequence, if necessary.
fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '/' | '.' | '_' | '-');
    if word.chars().all(is_plain) && !word.starts_with('-') {
        word.to_owned()
    } else {
        serde_json::Value::from(word).to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::split;

    #[test]
    fn a_command_is_split_at_whitespace_outside_quotes() {
        for (text, words) in [
            ("nginx -g 'daemon off;'", &["nginx", "-g", "daemon off;"][..]),
            ("  java\t-Xmx1g\n -jar app.jar\n", &["java", "-Xmx1g", "-jar", "app.jar"]),
            ("sh -c \"a && b \\\"c\\\" \\\\\"", &["sh", "-c", "a && b \"c\" \\"]),
            ("a\\ b --x='c d'\"e\" '' # 'f'", &["a b", "--x=c de", "", "#", "f"]),
            ("--url=http://a/?x=1&y=2", &["--url=http://a/?x=1&y=2"]),
            ("--match=(a|b)", &["--match=(a|b)"]),
            ("", &[]),
        ] {
            assert_eq!(
                split(text).as_deref(),
                Ok(&words.iter().map(ToString::to_string).collect::<Vec<_>>()[..])
            );
        }
    }

    #[test]
    fn shell_syntax_is_rejected_with_a_replacement() {
        for text in ["migrate && serve", "serve > /dev/null", "a; b", "echo $(date)", "echo `date`"] {
            let unsplit = split(text).unwrap_err();
            assert_eq!(unsplit.instead, format!("the command with a shell: `[sh, -c, \"{text}\"]`"));
        }
        for (text, instead) in [
            ("--debug --url=http://a/?x=1&y=2", r#"`["--debug", "--url=http://a/?x=1&y=2", …]`"#),
            ("fetch http://a/?x=1&y=2", r#"`[fetch, "http://a/?x=1&y=2", …]`"#),
        ] {
            assert_eq!(split(text).unwrap_err().instead, format!("the arguments as a list: {instead}"));
        }
        for text in ["say 'hello", "say \"hello", "say \\", "say a\\nb", "say \"a\\nb\""] {
            assert!(
                split(text).unwrap_err().instead.starts_with("the arguments as a list: `[say, "),
                "{text}"
            );
        }
        assert!(split("serve \\\n --port 80").unwrap_err().instead.contains("command: >"));
    }
}
