//! Names and free text, limited to the characters and lengths that every output format supports.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;

/// The name of something: a node, a service, a security group.
///
/// A name starts with a letter or digit, followed by letters, digits, `.`, `_` and `-`. It has at most [`Name::MOST`]
/// characters. Docker allows the same characters in container names (`[a-zA-Z0-9][a-zA-Z0-9_.-]*`, Docker Engine's
/// `RestrictedNameChars`). File names, Terraform labels and systemd unit names need no escaping for them.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let name: Name = "web-1".parse()?;
/// assert!(name == "web-1");
/// assert!("web 1".parse::<Name>().is_err());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(String);

impl Name {
    /// Parses a name that is a literal of this program.
    pub(crate) fn literal(name: &'static str) -> Self {
        #[expect(clippy::expect_used, reason = "covered by the tests of its callers")]
        name.parse().expect("built-in names are valid")
    }

    /// The maximum length of a name. This is the limit of a DNS label (RFC 1035), so a node's name can be its host
    /// name.
    pub const MOST: usize = 63;

    /// The name as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Parses the id of a lint, for the key `allow`. Unlike other names, it can have the prefix of another tool.
    /// Such an id is valid only under `allow`.
    ///
    /// # Errors
    /// Fails if the id, or either side of its slash, is not a name.
    ///
    /// ```
    /// use rancher_topology::scalar::Name;
    ///
    /// assert_eq!(Name::parse_lint_id("company/owner-label")?, "company/owner-label");
    /// assert!("company/owner-label".parse::<Name>().is_err());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn parse_lint_id(id: &str) -> Result<Self, InvalidName> {
        for part in id.splitn(2, '/') {
            part.parse::<Self>()?;
        }
        Ok(Self(id.to_owned()))
    }

    /// Appends a number to the name: `mgmt-host` and 2 give `mgmt-host-2`.
    #[must_use]
    pub fn numbered(&self, separator: char, number: usize) -> Self {
        Self([&self.0, &*separator.encode_utf8(&mut [0; 4]), &number.to_string()].concat())
    }
}

/// The error for a text that is not a valid name.
#[derive(Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum InvalidName {
    /// The name is empty.
    #[error("the name is empty")]
    Empty,
    /// The name is longer than [`Name::MOST`].
    #[error("the name has {0} characters, but the limit is {most}", most = Name::MOST)]
    TooLong(usize),
    /// The name contains a character that some output format does not support.
    #[error("the name contains the invalid character {0:?}")]
    Character(char),
    /// The name could be mistaken for a folder or hide a file extension.
    #[error("a name cannot contain `..` or end in a dot")]
    Dots,
    /// The ARN of a certificate, where the name of its Terraform variable is expected.
    #[error("expected the name of a variable, found a certificate ARN")]
    Certificate,
}

impl Refusal for InvalidName {
    fn instead(&self) -> Option<String> {
        (*self == Self::Certificate).then(|| {
            "`certificate: web_certificate`, and put the ARN into terraform.tfvars: \
             `web_certificate = \"arn:…\"`"
                .to_owned()
        })
    }
}

/// Returns whether `word` is the ARN of a certificate in ACM or IAM: `arn:aws:acm:REGION:ACCOUNT:certificate/ID`.
///
/// Source: AWS Service Authorization Reference, resource types of ACM and IAM.
fn is_certificate(word: &str) -> bool {
    word.starts_with("arn:") && (word.contains(":certificate/") || word.contains(":server-certificate/"))
}

impl FromStr for Name {
    type Err = InvalidName;

    fn from_str(word: &str) -> Result<Self, InvalidName> {
        let first = word.chars().next().ok_or(InvalidName::Empty)?;
        if is_certificate(word) {
            return Err(InvalidName::Certificate);
        }
        if !first.is_ascii_alphanumeric() {
            return Err(InvalidName::Character(first));
        }
        if let Some(wrong) = word.chars().find(|c| !(c.is_ascii_alphanumeric() || "._-".contains(*c))) {
            return Err(InvalidName::Character(wrong));
        }
        if word.len() > Self::MOST {
            return Err(InvalidName::TooLong(word.len()));
        }
        if word.contains("..") || word.ends_with('.') {
            return Err(InvalidName::Dots);
        }
        Ok(Self(word.to_owned()))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl std::ops::Deref for Name {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl std::borrow::Borrow<str> for Name {
    fn borrow(&self) -> &str {
        &self.0
    }
}

super::one_word!(
    Name,
    "string",
    "^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$",
    "a name: letters, digits, `.`, `_` and `-`, starting with a letter or digit"
);

impl PartialEq<str> for Name {
    fn eq(&self, other: &str) -> bool {
        self.0 == other
    }
}

impl PartialEq<&str> for Name {
    fn eq(&self, other: &&str) -> bool {
        self.0 == *other
    }
}

/// A [`Name`], or two of them around a slash.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct LintId(pub(crate) Name);

impl FromStr for LintId {
    type Err = InvalidName;

    fn from_str(id: &str) -> Result<Self, InvalidName> {
        Name::parse_lint_id(id).map(Self)
    }
}

impl fmt::Display for LintId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

super::one_word!(
    LintId,
    "string",
    "^[A-Za-z0-9][A-Za-z0-9._-]{0,62}(/[A-Za-z0-9][A-Za-z0-9._-]{0,62})?$",
    "the id of a lint: `world-open`, or `company/owner-label` for the lint of another tool"
);

/// A line of free text: a purpose, a title, a reason.
///
/// Control characters are not allowed, so that the text is one line in every output. Bidirectional marks are not
/// allowed, because they can disguise a rule. The limit of [`Text::MOST`] bytes fits into an iptables comment.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Text(String);

impl Text {
    /// The maximum length in bytes. An iptables comment holds 255 (iptables-extensions(8)), including quotes and our
    /// prefix.
    pub const MOST: usize = 200;

    /// The text as a string.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The error for a string that is not a valid [`Text`].
#[derive(Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum InvalidText {
    /// The text is longer than [`Text::MOST`].
    #[error("the text has {0} bytes, but the limit is {most}", most = Text::MOST)]
    TooLong(usize),
    /// A control character, a line separator or a bidirectional mark.
    #[error("the text contains the invalid character {0:?}")]
    Character(char),
    /// A required text is empty or only whitespace.
    #[error("the text is empty")]
    Blank,
}

impl Refusal for InvalidText {}

impl FromStr for Text {
    type Err = InvalidText;

    fn from_str(text: &str) -> Result<Self, InvalidText> {
        let is_bidi_mark = |c: char| matches!(c, '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}' | '\u{061C}');
        let ends = |c: char| c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{FEFF}');
        if let Some(wrong) = text.chars().find(|c| ends(*c) || is_bidi_mark(*c)) {
            return Err(InvalidText::Character(wrong));
        }
        if text.len() > Self::MOST {
            return Err(InvalidText::TooLong(text.len()));
        }
        Ok(Self(text.to_owned()))
    }
}

impl AsRef<str> for Text {
    fn as_ref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

super::one_word!(
    Text,
    "string",
    "^[^\\x00-\\x1f\\x7f]*$",
    "one line of text, without control characters and direction marks"
);

/// A justification: a [`Text`] that is not blank.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Reason(Text);

impl FromStr for Reason {
    type Err = InvalidText;

    fn from_str(text: &str) -> Result<Self, InvalidText> {
        if text.trim().is_empty() { Err(InvalidText::Blank) } else { text.parse().map(Self) }
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl std::ops::Deref for Reason {
    type Target = Text;

    fn deref(&self) -> &Text {
        &self.0
    }
}

super::one_word!(
    Reason,
    "string",
    "^[^\\x00-\\x1f\\x7f]*[^\\x00-\\x20\\x7f][^\\x00-\\x1f\\x7f]*$",
    "a reason why this is acceptable, in one line of text"
);

#[cfg(test)]
mod tests {
    use super::{InvalidName, Name, Text};

    #[test]
    fn typical_names_are_accepted() {
        for word in ["mgmt-host-1", "rancher-ha-parent", "NetworkAgent", "management_load-balancer_1", "a.b"]
        {
            assert!(word.parse::<Name>().is_ok(), "{word}");
        }
    }

    #[test]
    fn names_that_would_break_an_output_are_rejected() {
        for word in ["", "-a", "a b", "a/b", "../a", "a\nb", "a\"b", "${a}", "%i", "é", "a..b", "a.", "_a"] {
            assert!(word.parse::<Name>().is_err(), "{word}");
        }
        assert_eq!("x".repeat(64).parse::<Name>(), Err(InvalidName::TooLong(64)));
    }

    #[test]
    fn a_text_is_one_line_of_anything() {
        assert!("a \"quoted\" ${text} with 100 % \\ and 🦀".parse::<Text>().is_ok());
        for text in ["two\nlines", "nul\0", "turned \u{202e}around", "a\u{2028}b"] {
            assert!(text.parse::<Text>().is_err(), "{text:?}");
        }
    }
}
