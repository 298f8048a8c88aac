//! The lines of `haproxy.cfg` for `deny-paths`. A rule and a gate have the same ones.

/// Decodes twice, as a server behind a second proxy does. A `%` that the first round leaves alone would fail the second.
/// A null byte would end the text for the patterns, so it becomes a dot segment.
const DECODED_PATH: &str =
    r#"path,regsub(%00,/../,g),url_dec,regsub(%00,/../,g),regsub("%(?![0-9a-fA-F]{2})",_,g),url_dec"#;

/// Servers disagree on what `..` removes, and browsers never send it. Tomcat also takes `..;`.
const DOT_SEGMENT: &str = r"[/\\][.][.]?([/\\;]|$)";

/// Slashes, backslashes, and the parameters that Java's servers drop from a segment.
const SEPARATOR: &str = r"(?:[/\\]|;[^/\\]*+)++";

/// The end of a path. Rails takes `/admin.json` for `/admin`, and Spring has dropped spaces and control characters.
const END: &str = r"([/\\;.?#\x01-\x20]|$)";

/// Returns the lines that deny `paths`, and any path that cannot be decoded. The caller ends each with the condition of its rule.
pub(super) fn lines(paths: &[String]) -> Vec<String> {
    if paths.is_empty() {
        return Vec::new();
    }
    let mut lines = vec![
        format!("http-request set-var(txn.decoded_path) '{DECODED_PATH}' if"),
        "http-request deny if !{ var(txn.decoded_path) -m beg / }".to_owned(),
    ];
    // The model allows no quote in a path, and `.` is its only special character.
    let patterns =
        paths.iter().map(|path| format!("^{}{END}", path.replace('.', "[.]").replace('/', SEPARATOR)));
    for pattern in std::iter::once(DOT_SEGMENT.to_owned()).chain(patterns) {
        lines.push(format!("http-request deny if {{ var(txn.decoded_path) -i -m reg '{pattern}' }}"));
    }
    lines
}
