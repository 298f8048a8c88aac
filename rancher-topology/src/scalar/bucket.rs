//! Names of S3 buckets.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

/// The name of an S3 bucket. It cannot contain the wildcards of an IAM policy.
///
/// Source: Amazon S3 User Guide, "General purpose bucket naming rules".
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Bucket(String);

/// A text that is not the name of a bucket.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not the name of a bucket")]
pub struct InvalidBucket(String);

impl super::Refusal for InvalidBucket {}

impl FromStr for Bucket {
    type Err = InvalidBucket;

    fn from_str(word: &str) -> Result<Self, InvalidBucket> {
        let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
        let is_valid = (3..=63).contains(&word.len())
            && word.starts_with(is_plain)
            && word.ends_with(is_plain)
            && !word.contains("..")
            && word.chars().all(|c| is_plain(c) || c == '-' || c == '.');
        if is_valid { Ok(Self(word.to_owned())) } else { Err(InvalidBucket(word.to_owned())) }
    }
}

impl fmt::Display for Bucket {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

super::one_word!(
    Bucket,
    "string",
    "^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$",
    "a bucket's name without `s3://` or a path: 3 to 63 lowercase letters, digits, `-` and `.`"
);
