//! Constraints on a VPC and its subnets.

mod aws_cidr_size;
mod aws_group_name;
pub(super) mod aws_no_internet;
mod aws_regions;
mod aws_reserved_address;
mod aws_zone;

use crate::lint::Family;

/// Lints about AWS networks.
pub const FAMILY: Family = Family {
    name: "AWS networks",
    lints: &[
        &aws_cidr_size::LINT,
        &aws_reserved_address::LINT,
        &aws_zone::LINT,
        &aws_regions::LINT,
        &aws_group_name::LINT,
        &aws_no_internet::LINT,
    ],
};
