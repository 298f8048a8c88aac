//! Keys that are in a service's `backup` and belong in the section `backups`, or the other way round. Each help repeats the value.

use super::Forms;
use crate::document::source::NodeId;
use crate::document::words::word;
use crate::scalar::{Days, Repository, Schedule};

impl Forms<'_> {
    pub(super) fn refuse_misplaced_backup_keys(&mut self) {
        let in_section = |entry: String| {
            format!("write it at the top of the file, for all services: `backups: {{{entry}}}`")
        };
        for owner in [self.values("services"), self.values("databases")].concat() {
            let Some((_, backup)) = self.find(owner, &["backup", "backups"]) else { continue };
            self.refuse_misplaced(backup, &["to", "destination", "target", "repository"], |place| {
                place.parse::<Repository>().ok()?;
                let risk = if place.starts_with('/') {
                    ". A folder is lost with its node, so it also needs `allow: {backup-on-node: REASON}` there"
                } else {
                    ""
                };
                Some(in_section(format!("to: {}", word(place))) + risk)
            });
            self.refuse_misplaced(backup, &["keep", "retention"], |time| {
                let days: Days = format!("{}d", time.trim_end_matches('d')).parse().ok()?;
                Some(in_section(format!("keep: {days}")) + ". It counts days, and not backups")
            });
        }
        if let Some((_, section)) = self.section("backups") {
            self.refuse_misplaced(section, &["schedule", "cron"], |schedule| {
                schedule.parse::<Schedule>().ok()?;
                Some(format!(
                    "write it in each service with data: `backup: {0}` for a database, `backup: {{schedule: {0}, copy: stopped}}` for other files",
                    word(schedule)
                ))
            });
        }
    }

    /// Without a `help` for the value, the decoder reports the key with an example.
    fn refuse_misplaced(&mut self, mapping: NodeId, keys: &[&str], help: impl Fn(&str) -> Option<String>) {
        let Some((position, value)) = self.find(mapping, keys) else { return };
        if let Some(help) = self.text(value).and_then(help) {
            self.report_and_replace(mapping, position, self.unknown_key(mapping, position).help(help), &[]);
        }
    }
}
