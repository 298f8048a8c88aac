//! Reports a database character set that Rancher's schema does not support.

use super::{Cluster, written};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-database-character-set",
    severity: Severity::Error,
    summary: "The database's character set is not utf8.",
    reason: "The schema has indexed columns of 255 characters. In `utf8mb4`, such an index exceeds the 767-byte limit \
        of these database versions, and the first start fails with \"Specified key was too long\". A single-byte \
        character set cannot store names in other scripts.",
    source: "The documentation of v1.0 and v1.1, \"Requirements\": `CREATE DATABASE … CHARACTER SET = 'utf8'`; \
             rancher/rancher#2045, #4188, #6213.",
    bad: example!(
        "databases:\n",
        "  db:\n",
        "    engine: mysql-5.7\n",
        "    port: 3306\n",
        "    groups: database\n",
        "    standby: true\n",
        "    max-connections: 200\n",
        "    character-set: utf8mb4\n",
    ),
    good: example!(
        "databases:\n",
        "  db:\n",
        "    engine: mysql-5.7\n",
        "    port: 3306\n",
        "    groups: database\n",
        "    standby: true\n",
        "    max-connections: 200\n",
        "    character-set: utf8\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(written) = Cluster::of(cx).and_then(|cluster| written(&cluster)) else { return };
    let Some(stated) = written.character_set.as_ref() else { return };
    // Later versions call the same character set utf8mb3.
    if !["utf8", "utf8mb3"].contains(&stated.value.to_ascii_lowercase().as_str()) {
        findings.push(
            LINT.finding(format!("`{}` does not work with Rancher's schema", stated.value), stated.span)
                .why("indexes exceed 767 bytes in utf8mb4, and other character sets lose text")
                .help("write `character-set: utf8`")
                .suggest(vec![Edit::Replace { span: stated.span, text: "utf8".to_owned() }]),
        );
    }
}
