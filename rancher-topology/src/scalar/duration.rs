//! Durations: `500ms`, `2s`, `1m30s`.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;

/// A span of time in whole milliseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Duration {
    /// The length in milliseconds; never 0.
    pub milliseconds: u64,
}

/// The error of a text that is not a duration.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not a duration")]
pub struct InvalidDuration(String);

impl Refusal for InvalidDuration {
    fn instead(&self) -> Option<String> {
        let is_number = !self.0.is_empty() && self.0.bytes().all(|b| b.is_ascii_digit());
        (is_number && !self.0.trim_start_matches('0').is_empty())
            .then(|| format!("the unit as well: `{0}s`", self.0))
    }
}

impl FromStr for Duration {
    type Err = InvalidDuration;

    fn from_str(word: &str) -> Result<Self, InvalidDuration> {
        let wrong = || InvalidDuration(word.to_owned());
        let lower = word.trim().to_ascii_lowercase();
        let (mut rest, mut milliseconds) = (lower.as_str(), 0_u64);
        while !rest.is_empty() {
            let (number, unit) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit()).ok_or_else(wrong)?);
            let (name, scale) = [("ms", 1), ("s", 1_000), ("m", 60_000), ("h", 3_600_000)]
                .into_iter()
                .find(|(name, _)| unit.starts_with(name))
                .ok_or_else(wrong)?;
            let number: u32 = number.parse().map_err(|_| wrong())?;
            milliseconds = milliseconds.checked_add(u64::from(number) * scale).ok_or_else(wrong)?;
            rest = &unit[name.len()..];
        }
        if milliseconds == 0 { Err(wrong()) } else { Ok(Self { milliseconds }) }
    }
}

impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.milliseconds.is_multiple_of(1_000) {
            write!(f, "{}s", self.milliseconds / 1_000)
        } else {
            write!(f, "{}ms", self.milliseconds)
        }
    }
}

super::one_word!(
    Duration,
    "string",
    "^([0-9]+(ms|s|m|h))+$",
    "a duration, with its unit: `500ms`, `2s`, `1m30s`"
);

#[cfg(test)]
mod tests {
    use super::Duration;

    #[test]
    fn units_are_read_and_the_shortest_is_printed() {
        let print = |word: &str| word.parse::<Duration>().map(|d| d.to_string());
        assert_eq!(print("1000ms"), Ok("1s".into()));
        assert_eq!(print("5m"), Ok("300s".into()));
        assert_eq!(print("1m30s"), Ok("90s".into()));
        assert_eq!(print("2H"), Ok("7200s".into()));
        for word in ["", "5", "0s", "-1s", "1.5s", "1d", "s", "5m1", "99999999999s"] {
            assert!(print(word).is_err(), "{word}");
        }
        assert!(print(&"4294967295h".repeat(1_200)).is_err());
    }
}
