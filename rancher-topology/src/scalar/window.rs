//! A period that recurs every week.

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;

const DAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];
const DAY: usize = 24 * 60;
const WEEK: usize = 7 * DAY;

/// A weekly period in UTC, as AWS writes it: `sun:03:00-sun:04:00`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct WeeklyWindow {
    /// Minutes since the start of Monday.
    start: usize,
    end: usize,
}

impl WeeklyWindow {
    /// The length in minutes.
    #[must_use]
    pub const fn minutes(self) -> usize {
        (self.end + WEEK - self.start) % WEEK
    }

    /// The daily hour that ends 30 minutes before the window: `01:30-02:30`.
    #[must_use]
    pub fn hour_before(self) -> String {
        format!("{}-{}", clock(self.start + DAY - 90), clock(self.start + DAY - 30))
    }
}

fn clock(minute: usize) -> String {
    format!("{:02}:{:02}", minute % DAY / 60, minute % 60)
}

fn minute_of_week(text: &str) -> Option<usize> {
    let (day, time) = text.trim().split_once(':')?;
    let (hour, minute) = time.split_once(':')?;
    let day = DAYS.iter().position(|name| name.eq_ignore_ascii_case(day))?;
    let below = |limit: usize, text: &str| text.parse().ok().filter(|number: &usize| *number < limit);
    Some(day * DAY + below(24, hour)? * 60 + below(60, minute)?)
}

/// The error for a text that is not a weekly period.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{0}` is not a weekly period")]
pub struct InvalidWindow(String);

impl Refusal for InvalidWindow {}

impl FromStr for WeeklyWindow {
    type Err = InvalidWindow;

    fn from_str(text: &str) -> Result<Self, InvalidWindow> {
        text.split_once('-')
            .and_then(|(start, end)| Some(Self { start: minute_of_week(start)?, end: minute_of_week(end)? }))
            .ok_or_else(|| InvalidWindow(text.to_owned()))
    }
}

impl fmt::Display for WeeklyWindow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { start, end } = *self;
        write!(f, "{}:{}-{}:{}", DAYS[start / DAY], clock(start), DAYS[end / DAY], clock(end))
    }
}

super::one_word!(
    WeeklyWindow,
    "string",
    "^[A-Za-z]{3}:[0-9]{1,2}:[0-9]{2} *- *[A-Za-z]{3}:[0-9]{1,2}:[0-9]{2}$",
    "start and end in UTC, as in `sun:03:00-sun:04:00`"
);
