//! Database settings that RDS rejects, or does not apply as declared.

mod aws_database_certificate;
mod aws_database_class;
mod aws_database_connections;
mod aws_database_fixed_address;
mod aws_database_memory;
mod aws_database_name;
mod aws_database_plaintext;
mod aws_database_port;
mod aws_database_storage;
mod aws_database_tls;
mod aws_database_unsupported;
mod aws_database_version;
mod aws_database_version_withdrawn;
mod aws_database_zones;

use crate::lint::Family;

/// Lints about RDS databases.
pub const FAMILY: Family = Family {
    name: "AWS databases",
    lints: &[
        &aws_database_zones::LINT,
        &aws_database_name::LINT,
        &aws_database_version::LINT,
        &aws_database_port::LINT,
        &aws_database_storage::LINT,
        &aws_database_connections::LINT,
        &aws_database_fixed_address::LINT,
        &aws_database_version_withdrawn::LINT,
        &aws_database_unsupported::LINT,
        &aws_database_tls::LINT,
        &aws_database_plaintext::LINT,
        &aws_database_certificate::LINT,
        &aws_database_memory::LINT,
        &aws_database_class::LINT,
    ],
};
