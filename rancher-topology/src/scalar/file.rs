//! The mode and the owner of a configuration file.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;

/// The permissions of a file: three octal digits, as `chmod` takes them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct FileMode(u16);

/// The error for a text that is not a file mode.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{}` is not a valid file mode", word.escape_debug())]
pub struct InvalidMode {
    word: String,
    /// The mode that was meant: some programs read `0644` as an octal number, and write the decimal number 420.
    meant: Option<FileMode>,
}

impl Refusal for InvalidMode {
    fn instead(&self) -> Option<String> {
        self.meant.map(|mode| format!("the octal digits in quotes: `\"{mode}\"`"))
    }
}

impl FileMode {
    /// Every user can read the file, and its owner can write it.
    pub const READABLE: Self = Self(0o644);

    /// Everyone can read and run the file.
    pub const EXECUTABLE: Self = Self(0o755);

    /// Only the owner can read and write the file.
    pub(crate) const OWNER_ONLY: Self = Self(0o600);

    pub(crate) const fn lets_group_read(self) -> bool {
        self.0 & 0o040 != 0
    }

    pub(crate) const fn lets_others_read(self) -> bool {
        self.0 & 0o004 != 0
    }

    /// Returns whether the owner can execute the file.
    #[must_use]
    pub const fn is_executable(self) -> bool {
        self.0 & 0o100 != 0
    }

    /// Returns whether the owner can read the file and has every permission that other users have.
    const fn is_usual(self) -> bool {
        let owner = self.0 >> 6;
        owner & 4 != 0 && (self.0 >> 3 & 7 | self.0 & 7) & !owner == 0
    }
}

impl FromStr for FileMode {
    type Err = InvalidMode;

    fn from_str(word: &str) -> Result<Self, InvalidMode> {
        let digits = match word.len() {
            3 => word,
            _ => word.strip_prefix("0o").or_else(|| word.strip_prefix('0')).unwrap_or_default(),
        };
        let mode = |radix| {
            let is_number = digits.len() == 3 && digits.bytes().all(|digit| digit.is_ascii_digit());
            let bits = u16::from_str_radix(digits, radix).ok().filter(|bits| is_number && *bits <= 0o777)?;
            Some(Self(bits)).filter(|mode| mode.is_usual())
        };
        mode(8).ok_or_else(|| InvalidMode { word: word.to_owned(), meant: mode(10) })
    }
}

impl fmt::Display for FileMode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04o}", self.0)
    }
}

/// The owner and the group of a file, as numbers or names.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct FileOwner {
    user: String,
    group: String,
}

impl FileOwner {
    pub(crate) fn user(&self) -> &str {
        &self.user
    }

    pub(crate) fn group(&self) -> &str {
        &self.group
    }

    /// Returns the first part that is a name. Its id can differ, or be missing, in each image and on each node.
    pub(crate) fn name(&self) -> Option<&str> {
        [self.user.as_str(), self.group.as_str()].into_iter().find(|part| part.parse::<u32>().is_err())
    }
}

impl Default for FileOwner {
    fn default() -> Self {
        Self { user: "0".to_owned(), group: "0".to_owned() }
    }
}

/// The error for a text that is not a file owner.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{}` is not a valid file owner", .0.escape_debug())]
pub struct InvalidOwner(String);

impl Refusal for InvalidOwner {}

impl FromStr for FileOwner {
    type Err = InvalidOwner;

    fn from_str(word: &str) -> Result<Self, InvalidOwner> {
        let account = |part: &str| match part {
            "root" => Some("0".to_owned()),
            // The greatest number means "no change" (chown(2)).
            _ if part.bytes().all(|b| b.is_ascii_digit()) => {
                part.parse::<u32>().ok().filter(|id| *id != u32::MAX).map(|id| id.to_string())
            }
            _ => (part.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
                && part.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b)))
            .then(|| part.to_owned()),
        };
        let (user, group) = word.split_once(':').unwrap_or((word, "root"));
        let (user, group) = account(user).zip(account(group)).ok_or_else(|| InvalidOwner(word.to_owned()))?;
        Ok(Self { user, group })
    }
}

impl fmt::Display for FileOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.user, self.group)
    }
}

super::one_word!(
    FileMode,
    "string",
    "^(0|0o)?[4-7][0-7]{2}$",
    "three octal digits, such as `0644` (readable by all users) or `0755` (a script)"
);
super::one_word!(
    FileOwner,
    "string",
    "^([A-Za-z_][A-Za-z0-9._-]*|[0-9]{1,9})(:([A-Za-z_][A-Za-z0-9._-]*|[0-9]{1,9}))?$",
    "a user with an optional group: `root`, `999:999` or, for a host process, `postgres:postgres`"
);

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::{FileMode, FileOwner};

    #[test]
    fn a_mode_is_octal_however_it_is_written() {
        for word in ["644", "0644", "0o644"] {
            assert_eq!(word.parse::<FileMode>().unwrap().to_string(), "0644");
        }
        for word in ["", "64", "0", "0648", "4755", "00644", "rw-r--r--", "-644", "+64"] {
            assert!(word.parse::<FileMode>().is_err(), "{word}");
        }
    }

    #[test]
    fn a_decimal_mode_gets_an_octal_suggestion() {
        for mode in [0o644_u16, 0o640, 0o600, 0o755, 0o750, 0o700, 0o444, 0o440, 0o400, 0o664, 0o555, 0o500] {
            assert_eq!(format!("{mode:o}").parse::<FileMode>().unwrap().0, mode);
            assert_eq!(mode.to_string().parse::<FileMode>().unwrap_err().meant, Some(FileMode(mode)));
        }
    }

    #[test]
    fn an_owner_has_numbers_or_names() {
        for (word, owner) in [("root", "0:0"), ("999", "999:0"), ("101:102", "101:102"), ("0:root", "0:0")] {
            assert_eq!(word.parse::<FileOwner>().unwrap().to_string(), owner);
        }
        assert_eq!("postgres:postgres".parse::<FileOwner>().unwrap().name(), Some("postgres"));
        for word in ["", ":", "1:", ":1", "1:2:3", "-1", "4294967295", "a b", "é"] {
            assert!(word.parse::<FileOwner>().is_err(), "{word}");
        }
    }
}
