//! The advice for a file that is still a template. Nothing here evaluates one: the file is data.

use crate::diagnostic::Diagnostic;

/// Returns the way to keep a placeholder in `text`, if it is one of ERB or of a shell.
pub(crate) fn advice(text: &str) -> Option<String> {
    if text.contains("<%") {
        return Some("To keep the ERB, generate the file: `erb TEMPLATE >NEW_FILE`".to_owned());
    }
    let (name, _) = text.split_once("${")?.1.split_once('}')?;
    let is_variable = name.starts_with(|sign: char| sign.is_ascii_uppercase())
        && name.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_');
    if !is_variable {
        return None;
    }
    Some(format!("To take it from your shell, generate the file: `envsubst '${name}' <TEMPLATE >NEW_FILE`"))
}

/// Extends the help of each error about a placeholder. An error about a secret is left alone, because its value belongs in no file.
pub(crate) fn explain(file: &str, errors: &mut [Diagnostic]) {
    for error in errors {
        let Some(span) = error.labels.first().map(|label| label.span) else { continue };
        let text = match error.id {
            // The parser can stop far from the tag that has misled it.
            "yaml-syntax" if first_erb(file).is_some() => "<%",
            _ if is_about_secret(error) => continue,
            _ => file.get(span.start..span.end).unwrap_or_default(),
        };
        // A mapping can have a placeholder that its error is not about.
        if text.contains('\n') || text.starts_with('{') {
            continue;
        }
        if let Some(advice) = advice(text) {
            error.help = Some(match error.help.take() {
                Some(help) => format!("{}. {advice}", help.trim_end_matches('.')),
                None => advice,
            });
        }
    }
}

/// Returns the offset of the first line with ERB. The file that Rails generates has values in its comments, which change nothing.
#[must_use]
pub fn first_erb(text: &str) -> Option<usize> {
    let mut offset = 0;
    for line in text.split_inclusive('\n') {
        let is_comment = line.trim_start().starts_with('#');
        if line.split("<%").skip(1).any(|tag| !(is_comment && tag.starts_with('='))) {
            return Some(offset);
        }
        offset += line.len();
    }
    None
}

fn is_about_secret(error: &Diagnostic) -> bool {
    error.message.contains("secret") || error.help.as_ref().is_some_and(|help| help.contains("secret"))
}
