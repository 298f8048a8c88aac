//! Backups on the machine that has the data.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, inputs};

macro_rules! with_place {
    ($to:literal) => {
        concat!(
            "services:
  wiki: {image: shop/wiki:1.4.2, placement: node-1, volumes: pages:/pages, backup: {schedule: '@daily', copy: running}}
backups: {to: ",
            $to,
            "}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "backup-on-node",
    severity: Severity::Warning,
    summary: "Backups are stored in a folder on the same node as the data.",
    reason: "Such backups protect against mistakes, but are lost together with the machine. The topology file does not \
             show whether the folder is a network file system.",
    source: "US-CERT, \"Data Backup Options\", the 3-2-1 rule.",
    bad: with_place!("/srv/backups"),
    good: with_place!("s3://shop-backups"),
    found: Found::Whole(check),
    inputs: inputs::OF_BACKUPS,
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    if let Some(to) = cx.document.backup_storage().map(|own| &own.to).filter(|to| to.is_folder()) {
        findings.push(LINT.finding("these backups do not survive the loss of their machine", to.span).help(
            "name a bucket or an SFTP server. For a network file system, or to take the risk, write `allow: {backup-on-node: REASON}` at the top level",
        ));
    }
}
