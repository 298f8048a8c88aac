//! The times at which a job runs, in cron's notation. Source: crontab(5) of Vixie cron.

use std::fmt;
use std::str::FromStr;

use itertools::Itertools as _;
use thiserror::Error;

use super::Refusal;

/// One of the five fields.
struct Field {
    name: &'static str,
    first: u8,
    last: u8,
    /// The names of the values, from `first` on.
    words: &'static [&'static str],
}

const DAYS: [&str; 7] = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];
const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const DAYS_OF_MONTHS: [u8; 12] = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

const MINUTE: Field = Field { name: "minute", first: 0, last: 59, words: &[] };
const HOUR: Field = Field { name: "hour", first: 0, last: 23, words: &[] };
const DAY: Field = Field { name: "day of the month", first: 1, last: 31, words: &[] };
const MONTH: Field = Field { name: "month", first: 1, last: 12, words: &MONTHS };
/// Both 0 and 7 are Sunday.
const WEEKDAY: Field = Field { name: "day of the week", first: 0, last: 7, words: &DAYS };

const NICKNAMES: [(&str, &str); 7] = [
    ("@hourly", "0 * * * *"),
    ("@daily", "0 0 * * *"),
    ("@midnight", "0 0 * * *"),
    ("@weekly", "0 0 * * 0"),
    ("@monthly", "0 0 1 * *"),
    ("@yearly", "0 0 1 1 *"),
    ("@annually", "0 0 1 1 *"),
];

/// A schedule of cron: `30 2 * * mon-fri`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Schedule {
    written: String,
    events: Vec<String>,
    time_zone: Option<String>,
    times: Box<Times>,
}

/// The values of the five fields.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Times {
    minutes: Vec<u8>,
    hours: Vec<u8>,
    days: Vec<u8>,
    months: Vec<u8>,
    weekdays: Vec<u8>,
    /// False if it is enough that the day or the day of the week matches.
    needs_both: bool,
}

impl Schedule {
    /// Returns the most minutes between two runs, without the effect of daylight saving time.
    #[must_use]
    pub fn longest_gap(&self) -> u32 {
        longest_gap(&self.times)
    }

    /// Returns the time zone that the schedule names. Without one, that of the node applies.
    #[must_use]
    pub fn time_zone(&self) -> Option<&str> {
        self.time_zone.as_deref()
    }

    /// Returns the schedule as calendar events of systemd.time(7). The job runs when any of them occurs.
    ///
    /// The events list single values, because systemd 219 knows no ranges of numbers.
    #[must_use]
    pub fn calendar_events(&self) -> &[String] {
        &self.events
    }
}

/// The error for a text that is not a schedule.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("{problem}")]
pub struct InvalidSchedule {
    problem: String,
    instead: Option<String>,
}

impl Refusal for InvalidSchedule {
    fn instead(&self) -> Option<String> {
        self.instead.clone()
    }
}

impl Field {
    /// Returns the sorted values of a comma-separated list.
    fn values(&self, text: &str) -> Result<Vec<u8>, InvalidSchedule> {
        let mut all = Vec::new();
        for item in text.split(',') {
            all.extend(self.item(item).ok_or_else(|| InvalidSchedule {
                problem: format!("`{}` is not a valid {}", item.escape_debug(), self.name),
                instead: Some(format!(
                    "`*`, a number from {} to {}, a rising range such as `1-5`, or a step such as `*/2`",
                    self.first, self.last
                )),
            })?);
        }
        all.sort_unstable();
        all.dedup();
        Ok(all)
    }

    fn item(&self, item: &str) -> Option<impl Iterator<Item = u8>> {
        let (range, step) = match item.split_once('/') {
            Some((range, step)) => (range, Some(number(step).filter(|step| (1..=self.last).contains(step))?)),
            None => (item, None),
        };
        let (from, to) = match range.split_once('-') {
            _ if range == "*" => (self.first, self.last),
            Some((from, to)) => (self.value(from)?, self.value(to)?),
            None => self.value(range).map(|from| (from, step.map_or(from, |_| self.last)))?,
        };
        // `sat-sun` ends with the Sunday that has the number 7.
        let to = if self.words == DAYS && from > 0 && to == 0 { self.last } else { to };
        (from <= to).then(|| (from..=to).step_by(step.map_or(1, usize::from)))
    }

    fn value(&self, text: &str) -> Option<u8> {
        let named = self.words.iter().zip(self.first..).find(|(word, _)| word.eq_ignore_ascii_case(text));
        let value = named.map(|(_, value)| value).or_else(|| number(text))?;
        (self.first..=self.last).contains(&value).then_some(value)
    }

    /// Formats values as a component of a calendar event.
    fn component(&self, values: &[u8]) -> String {
        if values.len() > usize::from(self.last - self.first) {
            return "*".to_owned();
        }
        values.iter().map(|value| format!("{value:02}")).join(",")
    }
}

fn number(text: &str) -> Option<u8> {
    text.parse().ok().filter(|_| !text.starts_with('+'))
}

/// Splits `CRON_TZ=ZONE` or `TZ=ZONE` from the fields. Only the node knows all zones, so this checks the form.
fn split_zone(text: &str) -> Result<(Option<&str>, &str), InvalidSchedule> {
    const AREAS: &str = "Africa America Antarctica Arctic Asia Atlantic Australia Etc Europe Indian Pacific";
    let Some(rest) = text.strip_prefix("CRON_TZ=").or_else(|| text.strip_prefix("TZ=")) else {
        return Ok((None, text));
    };
    let (zone, fields) = rest.split_once(' ').unwrap_or((rest, ""));
    let is_place = |word: &str| {
        word.starts_with(|sign: char| sign.is_ascii_uppercase())
            && word.chars().all(|sign| sign.is_ascii_alphanumeric() || "_+-".contains(sign))
    };
    let has_area = zone.split_once('/').is_some_and(|(area, _)| AREAS.split(' ').any(|own| own == area));
    if zone == "UTC" || has_area && zone.split('/').all(is_place) {
        return Ok((Some(zone), fields));
    }
    Err(InvalidSchedule {
        problem: format!("`{}` is not a valid time zone", zone.escape_debug()),
        instead: Some("`UTC`, or an area and a city, as in `CRON_TZ=Europe/Berlin`".to_owned()),
    })
}

fn longest_gap(Times { minutes, hours, days, months, weekdays, needs_both }: &Times) -> u32 {
    let is_chosen = |month: u8, day: u8, weekday: u8| {
        let found = [days.contains(&day), weekdays.iter().any(|own| own % 7 == weekday)];
        months.contains(&month) && if *needs_both { found == [true; 2] } else { found.contains(&true) }
    };
    // Dates and days of the week repeat after 28 years.
    let (mut dates, mut count) = (Vec::new(), 0);
    for year in 0..28 {
        for (month, days) in (1..).zip(DAYS_OF_MONTHS) {
            for day in 1..=days - u8::from(month == 2 && year % 4 != 0) {
                dates.extend(is_chosen(month, day, (count % 7) as u8).then_some(count));
                count += 1_u32;
            }
        }
    }
    dates.extend(dates.first().map(|first| first + count));
    let widest = |all: &[u32]| all.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0);
    let of_hour = |hour: &u8| {
        minutes.iter().map(|minute| u32::from(*hour) * 60 + u32::from(*minute)).collect::<Vec<_>>()
    };
    let mut times: Vec<u32> = hours.iter().flat_map(of_hour).collect();
    times.extend(times.first().map(|first| first + widest(&dates).max(1) * 24 * 60));
    widest(&times)
}

impl FromStr for Schedule {
    type Err = InvalidSchedule;

    fn from_str(text: &str) -> Result<Self, InvalidSchedule> {
        let written = text.split_whitespace().join(" ");
        let (zone, fields) = split_zone(&written)?;
        let is_nickname = |name: &str| name[1..].eq_ignore_ascii_case(fields.trim_prefix('@'));
        let fields = NICKNAMES.iter().find(|(name, _)| is_nickname(name)).map_or(fields, |(_, own)| own);
        let refused = |problem: &str| InvalidSchedule {
            problem: format!("`{}` {problem}", written.escape_debug()),
            instead: None,
        };
        let [minute, hour, day, month, weekday] = fields.split(' ').collect::<Vec<_>>()[..] else {
            return Err(refused("does not have five fields"));
        };
        let (minutes, hours) = (MINUTE.values(minute)?, HOUR.values(hour)?);
        let time = format!("{}:{}:00", HOUR.component(&hours), MINUTE.component(&minutes));
        let time = std::iter::once(time.as_str()).chain(zone).join(" ");
        let (days, months, weekdays) = (DAY.values(day)?, MONTH.values(month)?, WEEKDAY.values(weekday)?);
        let names: Vec<&str> = (1..=7u8)
            .filter(|day| weekdays.contains(day) || weekdays.contains(&(day % 7)))
            .map(|day| DAYS[usize::from(day % 7)])
            .collect();
        let names = if names.len() == DAYS.len() { String::new() } else { names.join(",") + " " };
        let exists = |month: &u8| days.iter().any(|day| *day <= DAYS_OF_MONTHS[usize::from(month - 1)]);
        let event = |names: &str, days: &str| format!("{names}*-{}-{days} {time}", MONTH.component(&months));
        let on_days = |names: &str| months.iter().any(exists).then(|| event(names, &DAY.component(&days)));
        // If neither day field starts with `*`, it is enough that one of them matches.
        let needs_both = day.starts_with('*') || weekday.starts_with('*');
        let events: Vec<String> = if needs_both {
            on_days(&names).into_iter().collect()
        } else {
            on_days("").into_iter().chain([event(&names, "*")]).collect()
        };
        if events.is_empty() {
            return Err(InvalidSchedule {
                instead: Some("a day that these months have".to_owned()),
                ..refused("never occurs")
            });
        }
        let times = Box::new(Times { minutes, hours, days, months, weekdays, needs_both });
        Ok(Self { time_zone: zone.map(str::to_owned), written, events, times })
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.written)
    }
}

super::one_word!(
    Schedule,
    "string",
    "^\\s*((CRON_)?TZ=\\S+\\s+)?(@?[A-Za-z]+|[0-9*,/-]+(\\s+[0-9A-Za-z*,/-]+){4})\\s*$",
    "`hourly`, `daily`, `weekly` or `monthly`; or minute, hour, day of the month, month and day of the week, as in `\"30 2 * * *\"` for each night at 2:30"
);

#[cfg(test)]
mod tests {
    use super::Schedule;

    #[test]
    fn a_schedule_becomes_calendar_events() {
        for (text, events) in [
            ("* * * * *", "*-*-* *:*:00"),
            (
                "CRON_TZ=America/New_York 0 4 1 * 7",
                "*-*-01 04:00:00 America/New_York; Sun *-*-* 04:00:00 America/New_York",
            ),
            ("TZ=UTC @daily", "*-*-* 00:00:00 UTC"),
            ("@weekly", "Sun *-*-* 00:00:00"),
            ("*/20  9-17/4 * JAN,jul mon-Wed", "Mon,Tue,Wed *-01,07-* 09,13,17:00,20,40:00"),
            ("5/30 0 * * fri-sun", "Fri,Sat,Sun *-*-* 00:05,35:00"),
            ("0 4 1,15 * 7", "*-*-01,15 04:00:00; Sun *-*-* 04:00:00"),
            ("0 4 */15 * 1", "Mon *-*-01,16,31 04:00:00"),
            ("0 4 30 2 1", "Mon *-02-* 04:00:00"),
        ] {
            assert_eq!(text.parse::<Schedule>().unwrap().calendar_events().join("; "), events, "{text}");
        }
    }

    #[test]
    fn a_mistake_names_its_field() {
        for (text, problem) in [
            ("0 0 3 * * *", "five fields"),
            ("CRON_TZ=Berlin @daily", "time zone"),
            ("TZ=Europe/../x @daily", "time zone"),
            ("TZ=UTC", "five fields"),
            ("@reboot", "five fields"),
            ("60 * * * *", "`60` is not a valid minute"),
            ("*/90 * * * *", "`*/90` is not a valid minute"),
            ("*/0 * * * *", "minute"),
            ("0 22-2 * * *", "hour"),
            ("0 0 0 * *", "day of the month"),
            ("0 0 * mon *", "month"),
            ("0 0 * * 1,", "day of the week"),
            ("0 0 31 apr,jun *", "never occurs"),
        ] {
            let error = text.parse::<Schedule>().unwrap_err().to_string();
            assert!(error.contains(problem), "{text}: {error}");
        }
    }
}
