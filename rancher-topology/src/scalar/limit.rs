//! Resource limits of containers: amounts of memory, shares of processors, and ulimits.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;

/// The error of a text that is not a limit.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{text}` {problem}")]
pub struct InvalidLimit {
    text: String,
    problem: &'static str,
}

impl Refusal for InvalidLimit {}

fn invalid(text: &str, problem: &'static str) -> InvalidLimit {
    InvalidLimit { text: text.escape_debug().to_string(), problem }
}

/// Multiplies a decimal number such as `1.5` by `unit`, and rounds down.
fn scaled(number: &str, unit: u64) -> Option<u64> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits = format!("{whole}{fraction}");
    let value: u128 = digits.parse().ok().filter(|_| !digits.starts_with('+'))?;
    let divisor = 10_u128.checked_pow(fraction.len().try_into().ok()?)?;
    (value.checked_mul(unit.into())? / divisor).try_into().ok()
}

/// An amount of memory. As in Docker, all units are powers of 1024.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Memory {
    /// The number of bytes.
    pub bytes: u64,
}

const UNITS: [(&str, u64); 3] = [("g", 1 << 30), ("m", 1 << 20), ("k", 1 << 10)];

impl FromStr for Memory {
    type Err = InvalidLimit;

    fn from_str(word: &str) -> Result<Self, InvalidLimit> {
        let rest = word.trim_suffix('b');
        let short = rest.trim_suffix('i');
        let with_unit = UNITS.iter().find_map(|(name, unit)| Some((short.strip_suffix(name)?, *unit)));
        let (number, unit) = with_unit.unwrap_or((rest, 1));
        let bytes = scaled(number.trim_end(), unit).filter(|bytes| (1..=1 << 50).contains(bytes));
        bytes.map(|bytes| Self { bytes }).ok_or_else(|| invalid(word, "is not an amount of memory"))
    }
}

impl fmt::Display for Memory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, unit) =
            UNITS.into_iter().find(|(_, unit)| self.bytes.is_multiple_of(*unit)).unwrap_or(("b", 1));
        write!(f, "{}{name}", self.bytes / unit)
    }
}

super::one_word!(
    Memory,
    ["string", "number"],
    "^[0-9.]+ *((k|m|g)i?)?b?$",
    "an amount of memory, with its unit: `512m`, `1.5g`"
);

/// A share of processor time. 1 is the whole time of one processor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Cpus {
    /// The share in thousandths of a processor.
    pub thousandths: u64,
}

impl FromStr for Cpus {
    type Err = InvalidLimit;

    fn from_str(word: &str) -> Result<Self, InvalidLimit> {
        let share = scaled(word, 1_000).filter(|share| (10..=4_096_000).contains(share));
        share
            .map(|thousandths| Self { thousandths })
            .ok_or_else(|| invalid(word, "is not a number of processors"))
    }
}

impl fmt::Display for Cpus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = format!("{}.{:03}", self.thousandths / 1_000, self.thousandths % 1_000);
        f.write_str(text.trim_end_matches('0').trim_end_matches('.'))
    }
}

super::one_word!(
    Cpus,
    ["string", "number"],
    "^[0-9.]+$",
    "a number of processors from 0.01 to 4096: `0.5`, `2`"
);

/// A limit of setrlimit(2). -1 means unlimited.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Ulimit {
    /// The limit that the kernel enforces.
    pub soft: i64,
    /// The value up to which a process can raise its soft limit.
    pub hard: i64,
}

impl FromStr for Ulimit {
    type Err = InvalidLimit;

    fn from_str(word: &str) -> Result<Self, InvalidLimit> {
        let number = |text: &str| {
            let number = if text == "unlimited" { Some(-1) } else { text.parse().ok() };
            number.filter(|number| *number >= -1).ok_or_else(|| invalid(word, "is not a limit"))
        };
        let (soft, hard) = word.split_once(':').unwrap_or((word, word));
        let (soft, hard) = (number(soft)?, number(hard)?);
        if hard != -1 && (soft == -1 || soft > hard) {
            return Err(invalid(word, "has a soft limit above its hard limit"));
        }
        Ok(Self { soft, hard })
    }
}

impl fmt::Display for Ulimit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.soft, self.hard)
    }
}

super::one_word!(
    Ulimit,
    ["string", "number"],
    "^(-1|[0-9]+|unlimited)(:(-1|[0-9]+|unlimited))?$",
    "a whole number, `-1` for no limit, or `{soft: 1024, hard: 65536}`"
);
