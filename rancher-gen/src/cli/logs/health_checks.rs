//! Leaves the lines about passed health checks out of a log. They would be most of the log of a quiet site.

use std::sync::atomic::{AtomicUsize, Ordering};

use rancher_topology::topology::{Probe, Service};

/// The lines that are read in addition to the wanted ones. One proxy and the node log about as many checks in a day.
const MOST_HIDDEN: u32 = 12_000;

pub(super) struct HealthChecks {
    /// The path of the service's probe, without its query. `None` if every line is shown.
    path: Option<String>,
    hidden: AtomicUsize,
}

impl HealthChecks {
    pub(super) fn of(service: &Service, are_shown: bool) -> Self {
        let path = match service.health.as_ref().map(|health| &health.probe) {
            Some(Probe::Http { path, .. }) if !are_shown => path.as_str().split('?').next(),
            _ => None,
        };
        // Visitors ask for `/` too.
        Self { path: path.filter(|path| *path != "/").map(str::to_owned), hidden: AtomicUsize::new(0) }
    }

    pub(super) const fn lines_to_read(&self, wanted: u32) -> u32 {
        if self.path.is_some() { wanted.saturating_add(MOST_HIDDEN) } else { wanted }
    }

    /// Returns whether a line is left out, and counts it.
    pub(super) fn hides(&self, line: &str) -> bool {
        let is_hidden = self.path.as_ref().is_some_and(|path| is_passed_check(line, path));
        self.hidden.fetch_add(usize::from(is_hidden), Ordering::Relaxed);
        is_hidden
    }

    /// Returns the last lines that are not left out.
    pub(super) fn other_lines<'l>(&self, log: &'l str, most: Option<u32>) -> Vec<&'l str> {
        let most = most.map_or(usize::MAX, |most| most as usize);
        let mut lines: Vec<&str> = log.lines().rev().filter(|line| !self.hides(line)).take(most).collect();
        lines.reverse();
        lines
    }

    pub(super) fn note(&self) -> Option<String> {
        let (path, hidden) = (self.path.as_ref()?, self.hidden.load(Ordering::Relaxed));
        if hidden == 0 {
            return None;
        }
        Some(format!(
            "note: lines about passed checks of {path} are left out ({hidden}); --health-checks shows them\n"
        ))
    }
}

/// Recognises a request in the usual formats of access logs, as text or as JSON. A failed check and its errors stay.
fn is_passed_check(line: &str, path: &str) -> bool {
    let mut words = line.split(|sign: char| sign.is_whitespace() || "\"'=,?".contains(sign));
    let mut numbers = line.split(|sign: char| !sign.is_ascii_digit() && sign != '.');
    line.contains("GET")
        && words.any(|word| word == path)
        && numbers.any(|number| matches!(number, "200" | "204"))
}

#[cfg(test)]
mod tests {
    use super::is_passed_check;

    #[test]
    fn only_passed_checks_are_recognised() {
        for (line, is_check) in [
            (r#"10.0.0.2 - - [30/Dec/2026:02:00:00 +0000] "GET /up HTTP/1.1" 200 2 "-" "-""#, true),
            ("\u{1b}[0mGET /up \u{1b}[32m200\u{1b}[0m 0.4 ms - 2", true),
            (r#"{"method":"GET","path":"/up","status":204}"#, true),
            ("method=GET path=/up format=html status=200", true),
            (r#"10.0.0.200 - - [30/Dec/2026:02:00:00.200] "GET /up HTTP/1.1" 503 2"#, false),
            (r#""GET /upload HTTP/1.1" 200 2"#, false),
            (r#""POST /up HTTP/1.1" 200 2"#, false),
            ("Internal Server Error: /up", false),
        ] {
            assert_eq!(is_passed_check(line, "/up"), is_check, "{line}");
        }
    }
}
