//! Ids of resources that exist in AWS.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

/// The id of an existing VPC, subnet or security group, or the variable of Terraform that has it: `var.vpc_id`.
///
/// Source: Amazon EC2 User Guide, "Resource IDs".
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ResourceId(String);

/// A text that is not the id of a resource.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not the id of a VPC, subnet or security group")]
pub struct InvalidResourceId(String);

impl super::Refusal for InvalidResourceId {}

impl ResourceId {
    /// Returns the name of the variable, if only Terraform knows the id.
    #[must_use]
    pub fn variable(&self) -> Option<&str> {
        self.0.strip_prefix("var.")
    }

    /// Returns the part before the hyphen: `vpc`, `subnet` or `sg`.
    pub(crate) fn kind(&self) -> &str {
        self.0.split('-').next().unwrap_or_default()
    }
}

impl FromStr for ResourceId {
    type Err = InvalidResourceId;

    fn from_str(word: &str) -> Result<Self, InvalidResourceId> {
        if word.strip_prefix("var.").is_some_and(is_variable) {
            return Ok(Self(word.to_owned()));
        }
        match word.split_once('-') {
            Some(("vpc" | "subnet" | "sg", digits))
                if matches!(digits.len(), 8 | 17)
                    && digits.bytes().all(|own| matches!(own, b'0'..=b'9' | b'a'..=b'f')) =>
            {
                Ok(Self(word.to_owned()))
            }
            _ => Err(InvalidResourceId(word.to_owned())),
        }
    }
}

/// The ending keeps the name apart from Terraform's reserved words, and from the variables that are always rendered.
fn is_variable(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.ends_with("_id")
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
}

impl fmt::Display for ResourceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

super::one_word!(
    ResourceId,
    "string",
    "^((vpc|subnet|sg)-([0-9a-f]{8}|[0-9a-f]{17})|var\\.[a-z][a-z0-9_]*_id)$",
    "an id with 8 or 17 hexadecimal digits, as the AWS console shows it: `vpc-0123456789abcdef0`. Or a variable of Terraform whose name ends in `_id`: `var.vpc_id`"
);
