//! The ways in which people guess the schedule of a job or a backup.

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::Diagnostic;
use crate::document::source::NodeId;
use crate::document::words::word;

impl Forms<'_> {
    pub(super) fn correct_schedules(&mut self, service: NodeId) {
        // A schedule would turn a server into a job.
        if self.find(service, &["domain", "listen", "publish", "ports", "health"]).is_none() {
            self.correct_time_key(service, &["at", "every"]);
        }
        self.correct_to_daily(service, "backup");
        if let Some((_, backup)) = self.find(service, &["backup", "backups"]) {
            self.correct_time_key(backup, &["at", "time", "every", "interval", "frequency", "cron"]);
            self.correct_to_daily(backup, "schedule");
        }
    }

    fn correct_to_daily(&mut self, mapping: NodeId, key: &str) {
        let Some((position, value)) = self.find(mapping, &[key]) else { return };
        if let Some(written @ ("true" | "yes" | "nightly")) = self.text(value) {
            let error =
                Diagnostic::error("wrong-value", format!("`{written}` is not a schedule"), self.span(value));
            self.correct(mapping, position, error, Correction::to([(key, "daily".to_owned())]).for_review());
        }
    }

    /// Two such keys, as in `{every: week, at: "03:00"}`, mean something else than either.
    fn correct_time_key(&mut self, mapping: NodeId, keys: &[&str]) {
        let guesses: Vec<_> = keys.iter().filter_map(|key| self.find(mapping, &[key])).collect();
        let ([(position, value)], None) = (&guesses[..], self.find(mapping, &["schedule"])) else { return };
        let Some(schedule) = self.text(*value).and_then(|text| as_schedule(text.trim())) else { return };
        let error = self.unknown_key(mapping, *position);
        self.correct(mapping, *position, error, Correction::to([("schedule", word(&schedule))]).for_review());
    }
}

/// Converts a time of day or an interval. Cron keeps an interval only if it divides the hour or the day.
fn as_schedule(text: &str) -> Option<String> {
    let step = |unit: char, whole: u8| {
        let step: u8 = text.strip_suffix(unit)?.parse().ok()?;
        (step < whole && whole.checked_rem(step) == Some(0)).then_some(step)
    };
    let schedule = if let Some(minutes) = step('m', 60) {
        format!("*/{minutes} * * * *")
    } else if let Some(hours) = step('h', 24) {
        format!("0 */{hours} * * *")
    } else if let Some((hour, minute)) = text.split_once(':') {
        format!("{} {} * * *", minute.parse::<u8>().ok()?, hour.parse::<u8>().ok()?)
    } else if matches!(text, "24h" | "1d" | "day") {
        "daily".to_owned()
    } else {
        text.to_owned()
    };
    schedule.parse::<crate::scalar::Schedule>().is_ok().then_some(schedule)
}

#[test]
fn a_schedule_keeps_the_time_or_is_not_offered() {
    for (text, expected) in [
        ("5m", Some("*/5 * * * *")),
        ("6h", Some("0 */6 * * *")),
        ("24h", Some("daily")),
        ("02:30", Some("30 2 * * *")),
        ("0 3 * * 1", Some("0 3 * * 1")),
        ("7h", None),
        ("45m", None),
        ("0m", None),
        ("25:00", None),
    ] {
        assert_eq!(as_schedule(text).as_deref(), expected, "{text}");
    }
}
