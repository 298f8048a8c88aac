//! The spelling of a switch among the parameters of RDS. It reports a Boolean as `1` or `0`, and Terraform compares the texts.
//!
//! Sources: hashicorp/terraform-provider-aws#45394; PostgreSQL 18, `guc_tables.c`; the MySQL manual, "Server System Variables".

use crate::scalar::DatabaseEngine;

/// The enumerations of PostgreSQL that have `on` or `off` among their values.
const WORDS_OF_POSTGRES: &str = "archive_mode backslash_quote compute_query_id constraint_exclusion debug_parallel_query \
    force_parallel_mode huge_pages log_connections recovery_prefetch synchronous_commit wal_compression";

/// MySQL and MariaDB have many such enumerations, so only these common Booleans are converted.
const BOOLEANS_OF_MYSQL: &str = "autocommit explicit_defaults_for_timestamp general_log innodb_file_per_table \
    innodb_print_all_deadlocks innodb_strict_mode local_infile log_bin_trust_function_creators log_queries_not_using_indexes \
    log_slow_admin_statements performance_schema read_only skip_name_resolve slow_query_log";

/// Returns the value of a parameter as RDS reports it.
pub(crate) fn as_reported<'v>(engine: &DatabaseEngine, name: &str, value: &'v str) -> &'v str {
    let (is_on, is_boolean_literal) = match value.to_ascii_lowercase().as_str() {
        "true" => (true, true),
        "false" => (false, true),
        "on" => (true, false),
        "off" => (false, false),
        _ => return value,
    };
    let is_among = |names: &str| names.split(' ').any(|known| known == name);
    let is_boolean = if engine.is_mysql() {
        is_among(BOOLEANS_OF_MYSQL) || is_boolean_literal
    } else if is_among(WORDS_OF_POSTGRES) {
        return if is_boolean_literal { ["off", "on"][usize::from(is_on)] } else { value };
    } else {
        // The parameter of an extension can be an enumeration.
        is_boolean_literal || !name.contains('.')
    };
    if is_boolean { ["0", "1"][usize::from(is_on)] } else { value }
}

#[cfg(test)]
mod tests {
    use super::as_reported;

    #[test]
    fn only_booleans_become_digits() {
        for (engine, name, written, expected) in [
            ("postgres-17", "log_lock_waits", "true", "1"),
            ("postgres-17", "jit", "off", "0"),
            ("postgres-17", "synchronous_commit", "off", "off"),
            ("postgres-17", "synchronous_commit", "false", "off"),
            ("postgres-17", "auto_explain.log_analyze", "true", "1"),
            ("postgres-17", "pg_hint_plan.debug_print", "on", "on"),
            ("postgres-17", "log_statement", "ddl", "ddl"),
            ("mysql-8.4", "slow_query_log", "ON", "1"),
            ("mysql-8.4", "event_scheduler", "ON", "ON"),
        ] {
            assert_eq!(as_reported(&engine.parse().unwrap(), name, written), expected, "{name}: {written}");
        }
    }
}
