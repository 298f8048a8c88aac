//! An invalid mount path for a configuration file.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "file-path",
    severity: Severity::Error,
    summary: "A configuration file has an invalid path in the container.",
    reason: "Docker needs an absolute path in the container. The path must name the file, not its folder. It cannot \
             contain `..`, a colon, a backslash or a control character.",
    source: "docker run, `--volume`.",
    bad: "\
services:
  web: {image: nginx:1.29.1, placement: node, files: [{path: etc/nginx/nginx.conf, source: nginx.conf}]}
",
    good: "\
services:
  web: {image: nginx:1.29.1, placement: node, files: [{path: /etc/nginx/nginx.conf, source: nginx.conf}]}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
