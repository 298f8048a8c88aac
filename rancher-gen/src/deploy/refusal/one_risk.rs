//! An id of `--accept` stands for one risk. The user sees the first check that fails, so a second check needs its own id.

#![allow(clippy::unwrap_used)]

use std::path::Path;

use super::Refusal;
use crate::template::Templates;

/// The ids that several checks read, with their number. Each comment says why they have the same risk.
const SHARED_IDS: [(&str, usize); 6] = [
    // An installation or an uninstallation removes it, and the plan says so.
    ("firewall-removal", 3),
    // An installation replaces the edits, and an uninstallation removes them.
    ("edited-files", 2),
    // The plan, the builds after the pulls, and a restart.
    ("other-build", 3),
    // `promote` gives the writes up, and `deploy` sets them aside.
    ("lost-writes", 2),
    // The survey lists the problems, and the step meets them.
    ("backup-password", 2),
    // The same. It also keeps a rollback from restoring that password.
    ("database-password", 3),
];

fn sources_in(folder: &Path) -> String {
    let mut text = String::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        text += &if path.is_dir() { sources_in(&path) } else { std::fs::read_to_string(path).unwrap() };
    }
    text
}

#[test]
fn no_id_waives_a_second_check() {
    let installer = Templates::embedded().render("install/install.sh.j2", &()).unwrap();
    let planner = sources_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src/deploy"));
    for refusal in Refusal::ALL {
        let id = refusal.id();
        let mut checks = planner.matches(&format!("accepts(Refusal::{refusal:?})")).count();
        checks += installer.matches(&format!("refuses {id}")).count();
        checks += installer.matches(&format!("accepts {id}")).count();
        // These are collected, and refused together.
        checks += usize::from(installer.contains(&format!("password_problem {id}")));
        let allowed = SHARED_IDS.iter().find(|(shared, _)| *shared == id).map_or(1, |(_, count)| *count);
        assert!(checks <= allowed, "{checks} checks read --accept {id}. Give each risk its own id");
    }
}
