//! The certificate and the renames that several tests use.

pub(crate) const CERTIFICATE: (&str, &str) =
    ("TF_VAR_site", "arn:aws:iam::123456789012:server-certificate/site");

/// The edits that rename every resource of [`SHOP`], except the database.
pub(crate) const RENAMES: [(&str, &str); 7] = [
    ("shop", "market"),
    ("zone-b", "second"),
    ("web", "host"),
    ("jobs", "worker"),
    ("servers", "backends"),
    ("entrance", "door"),
    ("front", "edge"),
];
