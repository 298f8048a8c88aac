//! A configuration file where something else is mounted.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "file-mount",
    severity: Severity::Error,
    summary: "Something else is mounted at the path of a configuration file.",
    reason: "Docker rejects two mounts at the same path (`Duplicate mount point`). It also has to create the file's \
             mount point, so the container does not start if a parent folder is a volume with `:ro`.",
    source: "Tried with Docker 20.10.24 on 19 December 2026.",
    bad: "\
services:
  web:
    image: nginx:1.29.1
    placement: node
    volumes: \"/srv/nginx.conf:/etc/nginx/nginx.conf\"
    files: [{path: /etc/nginx/nginx.conf, source: nginx.conf}]
",
    good: "\
services:
  web:
    image: nginx:1.29.1
    placement: node
    files: [{path: /etc/nginx/nginx.conf, source: nginx.conf}]
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
