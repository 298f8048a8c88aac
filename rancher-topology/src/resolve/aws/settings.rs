//! Checks the `settings` of a database on RDS. Only AWS knows which parameters a version has, so other names pass.
//!
//! Source: Amazon RDS User Guide, "Specifying DB parameters".

use std::collections::BTreeSet;

use crate::diagnostic::Diagnostic;
use crate::document;
use crate::topology::Database;

/// The units that the configuration files of PostgreSQL and MySQL accept after a number.
const UNITS: [&str; 15] = ["b", "kb", "mb", "gb", "tb", "k", "m", "g", "t", "us", "ms", "s", "min", "h", "d"];

pub(super) fn refuse(database: &Database, spec: &document::Database, diagnostics: &mut Vec<Diagnostic>) {
    if database.create_as.is_cache() {
        if let Some(key) = spec.settings.keys().next() {
            diagnostics.push(
                Diagnostic::error("wrong-value", "`settings` has no effect in a cache", key.span).help(
                    "remove the key. For other parameters, set `parameter_group_name` in an override file of Terraform",
                ),
            );
        }
        return;
    }
    let mut names = BTreeSet::new();
    for (key, value) in &spec.settings {
        let name = key.to_ascii_lowercase();
        let error =
            Diagnostic::error("wrong-value", format!("`{}` cannot be set like this", key.value), key.span);
        if let Some(help) = remedy(database, &name, value.trim()) {
            diagnostics.push(error.help(help));
        } else if !names.insert(name) {
            diagnostics.push(error.help("write it only once: RDS ignores the case of a name"));
        }
    }
}

/// Returns the remedy if a parameter is wrong.
fn remedy(database: &Database, name: &str, value: &str) -> Option<&'static str> {
    // The analysis and the clients depend on the first four, so each has a key.
    Some(match name {
        "max_connections" => "write `max-connections` beside `engine` instead",
        "port" => "write `port` beside `engine` instead",
        "rds.force_ssl" | "require_secure_transport" => {
            "write `tls: true` or `tls: false` beside `engine` instead"
        }
        "character_set_server" if database.create_as.is_mysql() => {
            "write `character-set` beside `engine` instead"
        }
        _ if !name.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_' || sign == '.') => {
            "write the name as RDS does, with underscores: `work_mem` or `long_query_time`"
        }
        _ if value.is_empty() => "write a value, or remove the parameter to get its default",
        _ if value.contains("${{") || value.contains(char::is_control) => {
            "write the value on one line, and without a reference"
        }
        _ if has_unit(value) => {
            "RDS takes no unit. Write a number in the unit of the parameter: `work_mem: 8192` is 8 MB, because it counts kB"
        }
        _ => return None,
    })
}

fn has_unit(value: &str) -> bool {
    let end = value.trim_start_matches(|sign: char| sign.is_ascii_digit());
    end.len() < value.len() && UNITS.iter().any(|unit| unit.eq_ignore_ascii_case(end.trim_start()))
}
