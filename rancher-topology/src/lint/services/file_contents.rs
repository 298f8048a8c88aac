//! A configuration file without contents.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "file-contents",
    severity: Severity::Error,
    summary: "The contents of a configuration file are missing or cannot be rendered.",
    reason: "A file needs either `text` or `source`. A `source` is a UTF-8 text file of at most 1 MiB in the \
             project. Each node that runs the service gets a copy. A script needs Unix line endings, or Linux \
             cannot run it.",
    source: "The limits of this program; execve(2), \"Interpreter scripts\".",
    bad: "\
services:
  web: {image: nginx:1.29.1, placement: node, files: [{path: /etc/nginx/nginx.conf}]}
",
    good: "\
services:
  web: {image: nginx:1.29.1, placement: node, files: [{path: /etc/nginx/nginx.conf, source: nginx.conf}]}
",
    instead_of: &["source-outside"],
    found: Found::Refused,
    ..Lint::DEFAULTS
};
