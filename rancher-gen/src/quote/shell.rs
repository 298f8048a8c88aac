//! Quoting for POSIX shells and SQL.

use super::Unquotable;

/// Quotes one word for a POSIX shell. Source: POSIX.1-2017, Shell Command Language, 2.2.2 Single-Quotes.
///
/// # Errors
/// Fails if the value contains a NUL character.
pub fn sh(value: &str) -> Result<String, Unquotable> {
    if value.contains('\0') {
        return Err(Unquotable::new("a shell script", value, "an argument cannot contain a NUL character"));
    }
    let plain = |b: u8| b.is_ascii_alphanumeric() || b"_./:=@%+,-".contains(&b);
    if !value.is_empty() && value.bytes().all(plain) {
        return Ok(value.to_owned());
    }
    Ok(["'", &value.replace('\'', "'\\''"), "'"].concat())
}

/// Quotes a word for a shell. No argument can contain a NUL character, so it is dropped.
#[must_use]
pub(crate) fn quoted(word: &str) -> String {
    sh(&word.replace('\0', "")).unwrap_or_default()
}

/// Quotes a string literal for MariaDB and MySQL, valid with and without `NO_BACKSLASH_ESCAPES`.
///
/// # Errors
/// Fails if the value contains a backslash or a NUL character. Their escaping depends on the server's SQL mode.
pub fn sql(value: &str) -> Result<String, Unquotable> {
    if value.contains(['\0', '\\']) {
        return Err(Unquotable::new(
            "SQL",
            value,
            "escaping a backslash or NUL depends on the server's SQL mode",
        ));
    }
    Ok(format!("'{}'", value.replace('\'', "''")))
}
