//! Text and attribute values in HTML and SVG. Sources: HTML Living Standard, 13.1.4 and 4.12.1.3; XML 1.0, 2.2.

use super::is_noncharacter;

/// Escapes text for an element or a quoted attribute.
pub(crate) fn markup(value: &str) -> String {
    let mut out = String::with_capacity(value.len());
    for letter in value.chars() {
        match letter {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\'' => out.push_str("&#39;"),
            '\n' | '\t' => out.push(letter),
            // Neither format has an escape for these, and the page is only read by people.
            _ if letter.is_control() || is_noncharacter(letter) => out.extend(letter.escape_default()),
            _ => out.push(letter),
        }
    }
    out
}

/// Formats JSON for a `script` element, which `</script` would end.
pub(crate) fn script_json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default().replace('<', "\\u003c")
}
