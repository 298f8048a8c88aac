//! The backup that a restore takes.

use std::cmp::Reverse;

use crate::deploy::history::Terms;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::time_in_words;
use crate::remote::protocol::backups::Snapshot;
use crate::table::size_in_words;

/// The backups in the repository of a service.
pub(super) struct Repository<'s> {
    pub(super) service: &'s str,
    pub(super) snapshots: &'s [Snapshot],
    /// They are empty after the loss of all nodes, and for another environment.
    pub(super) terms: Terms,
}

impl<'s> Repository<'s> {
    /// Returns the backup that the user has named, or else the newest one of the present data, unless that is in doubt.
    pub(super) fn choose(&self, named: &[String]) -> Result<&'s Snapshot, Obstacle> {
        let service = self.service;
        let chosen: Vec<&Snapshot> =
            self.snapshots.iter().filter(|snapshot| named.contains(&snapshot.id)).collect();
        match chosen[..] {
            [snapshot] => return Ok(snapshot),
            [] => {}
            _ => return Err(refusal(format!("--backup names several backups of {service}"))),
        }

        let own = self.terms.own(self.snapshots);
        let candidates = if own.is_empty() { self.of_only_maker()? } else { own.clone() };
        let Some(newest) = candidates.first() else {
            return Err(refusal(format!("{service} has no backup yet")));
        };
        if newest.number == 0 && newest.is_ahead {
            return Err(refusal(format!(
                "The backup {} of {service} has a date in the future, so it is unknown which one is the newest.\n\
                 Choose one from the list, and add: --backup ID",
                newest.id
            )));
        }

        if let Some(later) =
            self.terms.last_before_reset(self.snapshots).filter(|later| later.id != newest.id)
        {
            return Err(self.choice_between(
                "has gone back in time, as with a reset to a snapshot",
                later,
                newest,
            ));
        }
        if let Some(earlier) = self.last_before_empty_start(&own) {
            return Err(self.choice_between("has started empty beside older backups", earlier, newest));
        }

        let is_own = |snapshot: &Snapshot| self.terms.owns(snapshot);
        let mut earlier = candidates.iter().copied();
        let Some(larger) =
            earlier.find(|snapshot| is_suspiciously_larger(snapshot, newest, is_own(snapshot)))
        else {
            return Ok(newest);
        };
        Err(refusal(format!(
            "The newest backup of {service} can be of an emptied or replaced server: it has {}, and that of {} has {}.\n\
             For that earlier one, add: --backup {}\nFor the newest one, add: --backup {}",
            size_in_words(newest.bytes),
            time_in_words(larger),
            size_in_words(larger.bytes),
            larger.id,
            newest.id
        )))
    }

    /// Returns the backups for the list: first the other makers, then the present data, and the newest of each last.
    pub(super) fn in_order(&self) -> Vec<&'s Snapshot> {
        let mut all = self.terms.own(self.snapshots);
        all.extend(self.by_maker().into_iter().filter(|snapshot| !self.terms.owns(snapshot)));
        all.reverse();
        all
    }

    /// Returns a warning if the dates of the own backups contradict their order.
    pub(super) fn clock_warning(&self) -> Option<String> {
        let own = self.terms.own(self.snapshots);
        let [newer, older] = own.array_windows().find(|[newer, older]| older.time > newer.time)?;
        Some(format!(
            "a clock has jumped: the backup {} of {} was made before {}, and has a later date. The list has the true order",
            older.id, self.service, newer.id
        ))
    }

    /// Returns the backups of each maker together, the newest first.
    fn by_maker(&self) -> Vec<&'s Snapshot> {
        let mut all: Vec<&Snapshot> = self.snapshots.iter().collect();
        all.sort_by_key(|snapshot| {
            Reverse((snapshot.maker(), snapshot.term, snapshot.number, snapshot.time))
        });
        all
    }

    /// Without an owner, only the user can tell production from a drill.
    fn of_only_maker(&self) -> Result<Vec<&'s Snapshot>, Obstacle> {
        let all = self.by_maker();
        let mut newest_of_each = all.clone();
        newest_of_each.dedup_by_key(|snapshot| snapshot.maker());
        // A cluster whose backups have no `made-by` has gone on with the same data.
        newest_of_each.retain(|newest| {
            newest.maker().is_some()
                || !all.iter().any(|other| other.maker().is_some() && other.data == newest.data)
        });
        if newest_of_each.len() <= 1 {
            return Ok(all);
        }
        let mut lines = vec![format!(
            "Several clusters have made backups of {}, and no node knows which one had the right data.",
            self.service
        )];
        for newest in newest_of_each {
            let maker = match (newest.maker(), &newest.node) {
                (Some(cluster), Some(node)) => format!("{node} in the cluster {cluster}"),
                _ => "an unknown cluster".to_owned(),
            };
            lines.push(format!(
                "For the last one of {maker}, from {}, add: --backup {}",
                time_in_words(newest),
                newest.id
            ));
        }
        Err(refusal(lines.join("\n")))
    }

    /// Returns the last backup that was there when the service started empty. It can have the data that the user wants.
    fn last_before_empty_start(&self, own: &[&Snapshot]) -> Option<&'s Snapshot> {
        let first = own.last().filter(|first| first.number == 1 && self.terms.is_original())?;
        let others = self.snapshots.iter().filter(|snapshot| !self.terms.owns(snapshot));
        others.filter(|snapshot| snapshot.time <= first.time).max_by_key(|snapshot| snapshot.time)
    }

    /// Each of two backups has writes that the other one lacks.
    fn choice_between(&self, event: &str, before: &Snapshot, newest: &Snapshot) -> Obstacle {
        refusal(format!(
            "{} {event}, so you have to choose a backup.\n\
             For the last one before that, from {}, add: --backup {}\n\
             For the newest one of the current data, from {}, add: --backup {}",
            self.service,
            time_in_words(before),
            before.id,
            time_in_words(newest),
            newest.id
        ))
    }
}

fn refusal(reason: String) -> Obstacle {
    Obstacle::new(Refusal::BackupChoice, reason)
}

/// True if a backup has ten times the size of the newest one, or is larger at all and of other data.
/// A restore and a move give the same data another identity, and begin a term.
fn is_suspiciously_larger(snapshot: &Snapshot, newest: &Snapshot, is_own: bool) -> bool {
    let is_ancestor = is_own
        && snapshot.maker().is_some()
        && (snapshot.maker(), snapshot.term) != (newest.maker(), newest.term);
    let factor = if snapshot.data == newest.data || is_ancestor { 10 } else { 1 };
    snapshot.bytes > newest.bytes.saturating_mul(factor)
}

#[cfg(test)]
mod tests {
    use super::Repository;
    use crate::deploy::history::{Handover, Terms};
    use crate::remote::protocol::backups::Snapshot;

    /// Each backup is CLUSTER:TERM:NUMBER:DATA:BYTES:TIME, and its id is its position. Times from 100 on are in the future.
    fn chosen(terms: &Terms, backups: &str, named: &[&str]) -> String {
        let mut snapshots = Vec::new();
        for (position, backup) in backups.split_whitespace().enumerate() {
            let parts: Vec<&str> = backup.split(':').collect();
            let time = parts[5].parse().unwrap();
            snapshots.push(Snapshot {
                id: position.to_string(),
                cluster: Some(parts[0].to_owned()),
                term: parts[1].parse().unwrap(),
                number: parts[2].parse().unwrap(),
                data: parts[3].to_owned(),
                bytes: parts[4].parse().unwrap(),
                time,
                is_ahead: time >= 100,
                ..Snapshot::default()
            });
        }
        let named: Vec<String> = named.iter().map(ToString::to_string).collect();
        match (Repository { service: "db", snapshots: &snapshots, terms: terms.clone() }).choose(&named) {
            Ok(snapshot) => snapshot.id.clone(),
            Err(obstacle) => obstacle.reason,
        }
    }

    #[test]
    fn the_newest_backup_of_the_present_data_is_chosen_unless_it_is_in_doubt() {
        let lost = Terms::default();
        let released = Terms::without_cluster();
        let new = lost.clone().started("a", 1, None);
        let upgraded = released.clone().started("a", 1, None);
        let moved = new.clone().started("a", 2, Some(&Handover::Continued));
        let reset = new.clone().after_reset(&[], 5);
        let emptied = new.clone().started("a", 2, Some(&Handover::Emptied));
        for (terms, backups, named, expected) in [
            (&new, "", &[][..], "db has no backup yet"),
            (&new, "a:1:1:x:100:1 a:1:2:x:90:2", &[], "1"),
            (&new, "a:1:1:x:100:1 a:1:2:x:9:2", &[], "The newest backup of db can be of an emptied"),
            (&new, "a:1:1:x:100:1 a:1:2:y:90:2", &[], "The newest backup of db can be of an emptied"),
            (&new, "a:1:1:x:100:1 a:1:2:y:9:2", &["1", "of another service"], "1"),
            (&new, "a:1:1:x:100:1 a:1:2:x:100:2", &["0", "1"], "--backup names several"),
            // A drill, and a clock that was ahead.
            (&new, "a:1:1:x:100:1 drill:1:5:y:900:2", &[], "0"),
            (&new, "a:1:1:x:100:999 a:1:2:x:100:2", &[], "1"),
            (&moved, "a:1:7:x:100:1 a:2:1:y:90:2 a:1:8:x:100:3", &[], "1"),
            (&emptied, "a:1:7:x:100:1", &[], "0"),
            (&emptied, "a:1:7:x:100:1 a:2:1:y:90:2", &[], "db has started empty beside older backups"),
            (&new, "lost:1:7:x:100:1 a:1:1:y:900:2", &[], "db has started empty beside older backups"),
            (&new, "lost:1:7:x:100:1 a:1:9:y:900:2", &[], "1"),
            (&reset, "a:1:1:x:100:1 a:4:1:x:100:2", &[], "db has gone back in time"),
            (&reset, "a:1:1:x:100:1 a:4:1:x:100:2 a:5:1:x:100:3", &[], "db has gone back in time"),
            (&reset, "a:4:1:x:100:2 a:5:9:x:100:3", &[], "1"),
            (&released, "-:0:0:x:100:1 -:0:0:x:100:2 drill:1:1:y:100:3", &[], "1"),
            (&released, "-:0:0:x:100:999 -:0:0:x:100:2", &[], "The backup 0 of db has a date in the future"),
            (&upgraded, "-:0:0:x:100:999 a:1:1:x:100:2", &[], "1"),
            (&lost, "a:2:1:y:100:2 a:1:8:x:100:3", &[], "0"),
            (&lost, "-:0:0:x:100:1 a:1:1:x:100:2", &[], "1"),
            (&lost, "-:0:0:x:100:1 drill:1:1:y:100:2", &[], "Several clusters"),
            (&lost, "a:1:1:x:100:1 drill:1:1:y:100:2", &[], "Several clusters"),
            (&lost, "a:1:1:x:100:1 drill:1:1:y:100:2", &["0"], "0"),
        ] {
            let result = chosen(terms, backups, named);
            assert!(result.starts_with(expected), "{terms}, {backups}, {named:?}: {result}");
        }
    }
}
