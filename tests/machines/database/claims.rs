//! Judges what `status` says about the archive, by the storage and by the customer's own record.

use std::collections::BTreeSet;
use std::time::{Duration, Instant, SystemTime};

use serde_json::Value;

use super::shop::Shop;
use crate::support::tools::{program, run};
use crate::support::wait::eventually;

/// The archive promises no more than this after the loss of all servers.
pub(super) const ARCHIVE_DELAY: Duration = Duration::from_secs(60);

const MEMBER: &str = "/etc/patroni/member/run";

/// Returns the latest time that `status` names, in seconds since 1970.
fn latest_time(status: &Value) -> Option<u64> {
    let time = status["recovery-spans"].as_array()?.last()?["to"].as_str()?;
    Some(run(program("date").args(["+%s", "-d", time])).trim().parse().unwrap())
}

fn as_instant(seconds: u64) -> Instant {
    let age = SystemTime::UNIX_EPOCH.elapsed().unwrap().saturating_sub(Duration::from_secs(seconds));
    Instant::now().checked_sub(age).unwrap()
}

/// Restores the first time that `status` names, and expects each order that was confirmed before it.
pub(super) fn judge_latest_time(shop: &Shop) {
    let mut status = Value::Null;
    eventually("a time in `status`", || {
        status = shop.status();
        latest_time(&status).is_some()
    });
    let time = latest_time(&status).unwrap();
    // The leader would first send the log that the storage lacks.
    let mut members = status["services"].as_array().unwrap().iter().filter(|row| row["name"] == "db");
    let judge = members.find(|row| row["role"] != "leader").unwrap()["node"].as_str().unwrap();

    let stored = shop.cluster.run(judge, &format!("{MEMBER} spans"));
    let mut spans = stored.lines().map(|line| line.parse::<Value>().unwrap());
    let span = spans.rfind(|span| (span["start"].as_u64()..=span["end"].as_u64()).contains(&Some(time)));
    let span = span.unwrap_or_else(|| panic!("the storage lacks {time}:\n{stored}\n{status:#}"));

    shop.cluster.run(judge, &format!("{MEMBER} start-copy {} {time}000000", span["archive"]));
    let client = "runuser -u postgres -- psql -h /var/lib/postgresql/17/copy -p 15432 shop";
    let rows =
        shop.cluster.run(judge, &format!("{client} -Atc 'select id from orders' && {MEMBER} remove-copy"));
    let restored: BTreeSet<u64> = rows.lines().map(|row| row.parse().unwrap()).collect();
    let confirmed = shop.customer.confirmed_before(as_instant(time));
    assert_eq!(confirmed.difference(&restored).collect::<Vec<_>>(), [&0; 0], "{status:#}");
}

/// Expects that the archive of a healthy cluster gets the orders up to a moment within its promised delay.
pub(super) fn await_archive_of(shop: &Shop, moment: Instant) {
    let start = Instant::now();
    eventually("a later time in `status`", || {
        let (has_waited, status) = (start.elapsed(), shop.status());
        let is_archived = latest_time(&status).is_some_and(|time| as_instant(time) > moment);
        assert!(is_archived || has_waited < ARCHIVE_DELAY, "{status:#}");
        is_archived
    });
}
