//! The lists of refusals in the installer and in the manual come from the table. `UPDATE=1` writes them.

#![allow(clippy::unwrap_used)]

use std::fmt::Write as _;
use std::path::Path;

use itertools::Itertools as _;

use super::table::{Acceptance, Refusal};
use crate::template::Templates;

/// Compares the lines between the one that starts with `before` and the next one that starts with `after`.
pub(in crate::deploy) fn check_lines(file: &str, before: &str, after: &str, expected: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(file);
    let text = std::fs::read_to_string(&path).unwrap();
    let first_line = text.find(&format!("\n{before}")).unwrap() + 1;
    let start = first_line + text[first_line..].find('\n').unwrap() + 1;
    let end = start + text[start..].find(&format!("\n{after}")).unwrap() + 1;
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(&path, [&text[..start], expected, &text[end..]].concat()).unwrap();
    } else {
        assert_eq!(&text[start..end], expected, "{file} is out of date. Run this test with UPDATE=1");
    }
}

/// Returns the ids and risks of the installer that `--force` accepts too, or else its other ones.
fn of_installer(forced: bool) -> Vec<(&'static str, &'static str)> {
    let mut rows = Vec::new();
    for refusal in Refusal::ALL {
        match refusal.acceptance() {
            Acceptance::NodeOrForce(risk) | Acceptance::ByHand(risk) if forced => {
                rows.push((refusal.id(), risk));
            }
            Acceptance::Node(risk) if !forced => rows.push((refusal.id(), risk)),
            _ => {}
        }
    }
    rows
}

#[test]
fn the_installer_has_the_ids_of_the_table() {
    let ids = |forced| of_installer(forced).iter().map(|(id, _)| *id).join(" ");
    let lists = format!("FORCED_IDS='{}'\nREFUSAL_IDS=\"$FORCED_IDS {}\"\n", ids(true), ids(false));
    check_lines("templates/node/base/refusals.sh", "# --force stands for", "REFUSED=", &lists);

    let mut usage = String::new();
    for (id, risk) in [of_installer(true), of_installer(false)].concat() {
        let _ = writeln!(usage, "#       {id:<24} {risk}");
    }
    check_lines("templates/install/install.sh", "#   --accept ID", "#   --force", &usage);
}

#[test]
fn each_id_of_the_installer_has_a_guard() {
    let script = Templates::embedded().render("install/install.sh.j2", &()).unwrap();
    let code: Vec<&str> =
        script.lines().filter(|line| !line.starts_with('#') && !line.contains("_IDS=")).collect();
    for (id, _) in [of_installer(true), of_installer(false)].concat() {
        assert!(code.iter().any(|line| line.contains(id)), "no part of the installer refuses with {id}");
    }
}

#[test]
fn the_manual_has_the_table() {
    let mut rows = String::new();
    for refusal in Refusal::ALL {
        let id = refusal.id();
        let option = match refusal.acceptance() {
            Acceptance::Nothing => "none".to_owned(),
            Acceptance::Option(option) => option.to_owned(),
            Acceptance::Planner(_) | Acceptance::Node(_) => format!("`--accept {id}`"),
            Acceptance::NodeOrForce(_) => format!("`--accept {id}` or `--force`"),
            Acceptance::ByHand(_) => format!("`install.sh --accept {id}`, or `--force`"),
        };
        let _ = writeln!(rows, "| `{id}` | {} | {option} |", refusal.cause());
    }
    check_lines("docs/reference/refusals.md", "| --- | --- | --- |", "\n", &rows);
}
