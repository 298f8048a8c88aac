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
    Some(format!(
        "To take it from your shell, generate the file: `envsubst '${name}' <topology.yaml.in >topology.yaml`"
    ))
}

/// Extends the help of each error about a placeholder. An error about a secret is left alone, because its value belongs in no file.
pub(crate) fn explain(file: &str, errors: &mut [Diagnostic]) {
    for error in errors {
        let Some(span) = error.labels.first().map(|label| label.span) else { continue };
        let text = match error.id {
            // The parser can stop far from the tag that has misled it.
            "yaml-syntax" if file.lines().any(is_erb) => "<%",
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

fn is_erb(line: &str) -> bool {
    line.contains("<%") && !line.trim_start().starts_with('#')
}

fn is_about_secret(error: &Diagnostic) -> bool {
    error.message.contains("secret") || error.help.as_ref().is_some_and(|help| help.contains("secret"))
}
