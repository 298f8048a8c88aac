//! The time to which a database returns.

use std::fmt;
use std::str::FromStr;
use std::time::{Duration, SystemTime};

use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::exit::Exit;

/// A moment in the archive of a database, or the end of that archive. A text without its zone is refused.
///
/// ```
/// use rancher_gen::deploy::PointInTime;
///
/// let time: PointInTime = "2027-01-04 14:59:30+01:00".parse()?;
/// assert_eq!(time.to_string(), "2027-01-04 13:59:30 UTC");
/// assert_eq!("latest".parse::<PointInTime>()?, PointInTime::LATEST);
/// assert!("2027-01-04 14:59:30".parse::<PointInTime>().is_err());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PointInTime {
    /// Since 1970. `None` is the end of the archive.
    pub(in crate::deploy) microseconds: Option<u64>,
}

impl PointInTime {
    /// The last write that the archive has.
    pub const LATEST: Self = Self { microseconds: None };

    pub(in crate::deploy) fn from_seconds(seconds: u32) -> Self {
        Self { microseconds: Some(u64::from(seconds) * 1_000_000) }
    }
}

/// The start of the year 10000, which has no text in RFC 3339.
const END_OF_TIME: Duration = Duration::from_hours(70_389_528);

impl FromStr for PointInTime {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let text = text.trim().to_ascii_uppercase();
        if text == "LATEST" {
            return Ok(Self::LATEST);
        }
        let refusal = |problem: &str| {
            Error::said(
                Exit::Usage,
                format!(
                    "{problem}: write `'2027-01-04 13:59:30 UTC'` with its quotes, `2027-01-04T14:59:30+01:00` or `latest`"
                ),
            )
        };
        let no_time = || refusal("this is no date with a time");
        let (date, rest) = text.split_once(['T', ' ']).ok_or_else(no_time)?;
        let rest = rest.trim_start();
        let (clock, zone) = rest.split_at(
            rest.find(|sign: char| !sign.is_ascii_digit() && !":.".contains(sign)).unwrap_or(rest.len()),
        );
        let seconds = if clock.matches(':').count() == 1 { ":00" } else { "" };
        let local = humantime::parse_rfc3339(&format!("{date}T{clock}{seconds}Z")).map_err(|_| no_time())?;
        let offset = match zone.trim() {
            "" => return Err(refusal("the time needs its zone")),
            zone => offset_of(zone).ok_or_else(|| refusal("the zone has to be UTC or an offset"))?,
        };
        let local = local.duration_since(SystemTime::UNIX_EPOCH).map_err(|_| no_time())?;
        let microseconds = u64::try_from(local.as_micros())
            .ok()
            .and_then(|local| local.checked_add_signed(-offset * 1_000_000));
        Ok(Self { microseconds: Some(microseconds.ok_or_else(no_time)?) })
    }
}

/// Returns the seconds by which a zone is ahead of UTC. PostgreSQL prints `+01`, and `date` prints `+0100`.
fn offset_of(zone: &str) -> Option<i64> {
    let (sign, digits) = match zone.split_at_checked(1)? {
        _ if ["Z", "UTC", "GMT"].contains(&zone) => return Some(0),
        ("+", digits) => (1, digits.replacen(':', "", 1)),
        ("-", digits) => (-1, digits.replacen(':', "", 1)),
        _ => return None,
    };
    if ![2, 4].contains(&digits.len()) || !digits.bytes().all(|digit| digit.is_ascii_digit()) {
        return None;
    }
    let (hours, minutes) = digits.split_at(2);
    let (hours, minutes): (i64, i64) = (hours.parse().ok()?, minutes.parse().unwrap_or(0));
    if hours > 14 || minutes > 59 { None } else { Some(sign * (hours * 3600 + minutes * 60)) }
}

impl fmt::Display for PointInTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(microseconds) = self.microseconds else { return f.write_str("latest") };
        let since =
            Duration::from_micros(microseconds).min(END_OF_TIME.saturating_sub(Duration::from_micros(1)));
        let time = SystemTime::UNIX_EPOCH + since;
        let text = if since.subsec_micros() == 0 {
            humantime::format_rfc3339_seconds(time)
        } else {
            humantime::format_rfc3339_micros(time)
        };
        f.write_str(&text.to_string().replace('T', " ").replace('Z', " UTC"))
    }
}

#[test]
fn a_time_is_read_as_people_copy_it() {
    for (text, expected) in [
        ("2027-01-04T13:59:30Z", "2027-01-04 13:59:30 UTC"),
        (" 2027-01-04t13:59:30z\r\n", "2027-01-04 13:59:30 UTC"),
        ("2027-01-04 13:59 utc", "2027-01-04 13:59:00 UTC"),
        ("2027-01-04 14:59:30.123456+01", "2027-01-04 13:59:30.123456 UTC"),
        ("2027-01-04 00:29:30 +0530", "2027-01-03 18:59:30 UTC"),
        ("2027-01-04 13:59:30-08:00", "2027-01-04 21:59:30 UTC"),
        ("2027-01-04 13:59:30", "needs its zone"),
        ("2027-01-04 13:59:30 CET", "UTC or an offset"),
        ("2027-01-04 13:59:30+1", "UTC or an offset"),
        ("2027-01-04 13:59:30 −01", "UTC or an offset"),
        ("2027-02-30 13:59:30Z", "no date"),
        ("1970-01-01 00:00+01", "no date"),
        ("2027-01-04", "no date"),
        ("13:59 UTC", "no date"),
        ("", "no date"),
    ] {
        match text.parse::<PointInTime>() {
            Ok(time) => {
                assert_eq!(time.to_string(), expected);
                assert_eq!(expected.parse::<PointInTime>().ok(), Some(time));
            }
            Err(error) => assert!(error.message().contains(expected), "{text}: {error}"),
        }
    }
}
