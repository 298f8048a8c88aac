//! Keys of AWS KMS.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

/// The ARN of a key. An alias or a bare id does not count: AWS reports the ARN, so Terraform would see a change in each plan.
///
/// Source: AWS KMS Developer Guide, "Key identifiers".
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct KmsKey(String);

/// A text that is not the ARN of a key.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not the ARN of a KMS key")]
pub struct InvalidKmsKey(String);

impl super::Refusal for InvalidKmsKey {}

impl KmsKey {
    pub(crate) fn region(&self) -> &str {
        self.0.split(':').nth(3).unwrap_or_default()
    }
}

impl FromStr for KmsKey {
    type Err = InvalidKmsKey;

    fn from_str(word: &str) -> Result<Self, InvalidKmsKey> {
        let is_plain = |text: &str| {
            !text.is_empty() && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
        };
        match word.split(':').collect::<Vec<_>>()[..] {
            ["arn", partition, "kms", region, account, resource]
                if is_plain(partition)
                    && is_plain(region)
                    && account.len() == 12
                    && account.bytes().all(|byte| byte.is_ascii_digit())
                    && resource.strip_prefix("key/").is_some_and(is_plain) =>
            {
                Ok(Self(word.to_owned()))
            }
            _ => Err(InvalidKmsKey(word.to_owned())),
        }
    }
}

impl fmt::Display for KmsKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

super::one_word!(
    KmsKey,
    "string",
    "^arn:[a-z0-9-]+:kms:[a-z0-9-]+:[0-9]{12}:key/[a-z0-9-]+$",
    "the ARN of a key, not of an alias, as `aws kms describe-key` prints it: `arn:aws:kms:eu-west-1:111122223333:key/ID`"
);
