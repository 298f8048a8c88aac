//! Recognises a whole `deploy.yml` of Kamal, which `import` converts. `forms/kamal.rs` has its keys within a topology.

use crate::diagnostic::{Diagnostic, Span};

const KEYS: [&str; 8] = ["service", "servers", "image", "registry", "builder", "proxy", "env", "accessories"];

/// Returns whether a text is a configuration of Kamal. It reads only the starts of lines, because ERB is often no valid YAML.
#[must_use]
pub fn is_kamal_file(text: &str) -> bool {
    let has_key = |key: &str| {
        let mut lines = text.trim_start_matches('\u{feff}').split(['\n', '\r']);
        lines.any(|line| line.strip_prefix(key).is_some_and(|rest| rest.trim_start().starts_with(':')))
    };
    !["name", "nodes", "services"].into_iter().any(has_key)
        && ["service", "servers", "image"].into_iter().any(has_key)
        && KEYS.into_iter().filter(|key| has_key(key)).count() > 1
}

/// Advice for single keys would take several rounds, and lose Kamal's defaults.
pub(super) fn refusal() -> Diagnostic {
    Diagnostic::error("unknown-key", "this is a `deploy.yml` of Kamal, and not a topology", Span::default())
        .help("convert it in the folder of the application: `rancher-gen import config/deploy.yml`")
}
