//! Quotas of cloud providers, and how the providers count usage.

pub(crate) mod arn;
pub(crate) mod aws;
pub(crate) mod switches;
