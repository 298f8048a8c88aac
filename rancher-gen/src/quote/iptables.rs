//! Comments of iptables rules, as iptables-restore reads them.

use super::Unquotable;

/// The maximum length of a comment in bytes. iptables silently truncates longer ones. Source: iptables-extensions(8),
/// `comment`; `XT_MAX_COMMENT_LEN` includes the final NUL.
pub(crate) const COMMENT_BYTES: usize = 255;

/// Quotes the argument of `--comment` with double quotes, and escapes `"` and `\`.
///
/// An overlong comment is truncated at a character boundary and ends in `…`.
///
/// # Errors
/// Fails if the value contains a control character. A newline would end the rule.
pub(crate) fn iptables_comment(value: &str) -> Result<String, Unquotable> {
    if value.chars().any(char::is_control) {
        return Err(Unquotable::new(
            "an iptables rule",
            value,
            "a rule must be one line without control characters",
        ));
    }
    let mut kept = value.to_owned();
    if kept.len() > COMMENT_BYTES {
        kept.truncate(kept.floor_char_boundary(COMMENT_BYTES - '…'.len_utf8()));
        kept.push('…');
    }
    Ok(format!("\"{}\"", kept.replace('\\', "\\\\").replace('"', "\\\"")))
}
