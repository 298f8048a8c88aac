//! Quoting for systemd unit files. Source: systemd.syntax(7), systemd.service(5) "Command lines", systemd.unit(5)
//! "Specifiers".

use super::{Unquotable, is_noncharacter, needs_number};
use std::fmt::Write as _;

/// Quotes one argument of `ExecStart=` or a similar setting, and doubles `%` and `$`.
///
/// # Errors
/// Fails if the value contains a NUL character.
pub fn systemd_word(value: &str) -> Result<String, Unquotable> {
    if value.contains('\0') {
        return Err(Unquotable::new("a systemd unit", value, "an argument cannot contain a NUL character"));
    }
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"_./:=@+,-".contains(&b);
    if !value.is_empty() && value.bytes().all(plain) {
        return Ok(value.to_owned());
    }
    let mut out = String::from("\"");
    for c in value.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '%' => out.push_str("%%"),
            '$' => out.push_str("$$"),
            '\n' => out.push_str("\\n"),
            '\t' => out.push_str("\\t"),
            '\r' => out.push_str("\\r"),
            // Every systemd version accepts byte escapes, and none rejects them as invalid text.
            c if needs_number(c) => {
                for byte in c.encode_utf8(&mut [0; 4]).bytes() {
                    let _ = write!(out, "\\x{byte:02x}");
                }
            }
            c => out.push(c),
        }
    }
    out.push('"');
    Ok(out)
}

/// Quotes a path in a list such as `ReadWritePaths=`, where `$` is not special. The path has no control characters.
pub(crate) fn systemd_path(path: &str) -> String {
    format!("\"{}\"", path.replace('\\', "\\\\").replace('"', "\\\"").replace('%', "%%"))
}

/// Quotes a value in an `EnvironmentFile=`, where a line break in quotes is part of the value (systemd.exec(5)).
///
/// # Errors
/// Fails if the value contains a character for which systemd rejects the file.
pub(crate) fn systemd_variable(value: &str) -> Result<String, Unquotable> {
    if value.contains(|c| c == '\0' || is_noncharacter(c)) {
        return Err(Unquotable::new(
            "an environment file",
            value,
            "systemd rejects NUL and Unicode noncharacters",
        ));
    }
    let escaped = value
        .chars()
        .flat_map(|c| matches!(c, '"' | '\\' | '$' | '`').then_some('\\').into_iter().chain([c]));
    Ok(format!("\"{}\"", escaped.collect::<String>()))
}

/// Escapes a plain value such as `Description=`, where only `%` is special.
///
/// # Errors
/// Fails if systemd would change the value: it is not a single line, starts or ends with a space, or ends with a
/// backslash.
pub fn systemd_value(value: &str) -> Result<String, Unquotable> {
    if value.chars().any(char::is_control) {
        return Err(Unquotable::new(
            "a systemd unit",
            value,
            "a value must be one line without control characters",
        ));
    }
    if value.chars().any(is_noncharacter) {
        return Err(Unquotable::new("a systemd unit", value, "systemd rejects Unicode noncharacters"));
    }
    if value.starts_with(' ') || value.ends_with([' ', '\\']) {
        return Err(Unquotable::new(
            "a systemd unit",
            value,
            "systemd trims spaces at both ends and treats a final backslash as a line continuation",
        ));
    }
    Ok(value.replace('%', "%%"))
}
