//! Chooses the lasting lines about running work. Each one appears once in a task.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::deploy::Activity;

/// The longest silence in a log. CI systems can end a job that prints nothing for ten minutes.
const LONGEST_SILENCE: Duration = Duration::from_secs(300);

/// Most jobs end sooner, and their users need no command to stop them.
const TIME_BEFORE_REMEDY: Duration = Duration::from_secs(30);

const HOW_TO_END: &str = "note: Ctrl-C ends the wait, and the same command finishes the rest\n";

#[derive(Default)]
pub(super) struct LogLines {
    /// The descriptions and remedies that were printed in the present task of each node.
    printed: BTreeMap<String, BTreeSet<String>>,
    has_explained_ctrl_c: bool,
}

impl LogLines {
    pub(super) fn forget_ended_work(&mut self, activities: &[Activity]) {
        let working: BTreeSet<&String> = activities.iter().map(|activity| &activity.node).collect();
        self.printed.retain(|node, _| working.contains(node));
    }

    /// Returns the lines about slow work that is new. `silence` is the time since the last line of any kind.
    pub(super) fn changes(&mut self, activities: &[Activity], silence: Duration) -> Vec<String> {
        let mut lines = Vec::new();
        for activity in activities {
            if activity.is_slow && self.is_new(&activity.node, &activity.description) {
                lines.push(still_running(activity));
            }
        }
        if lines.is_empty() && silence >= LONGEST_SILENCE {
            lines.extend(activities.iter().max_by_key(|activity| activity.elapsed).map(still_running));
        }
        lines
    }

    /// Returns the notes on how to end long waits.
    pub(super) fn remedies(&mut self, activities: &[Activity]) -> Vec<String> {
        let mut lines = Vec::new();
        for Activity { node, description, remedy, unchanged_for, .. } in activities {
            if *unchanged_for < TIME_BEFORE_REMEDY {
                continue;
            }
            if let Some(remedy) = remedy {
                if self.is_new(node, remedy) {
                    lines.push(format!("note: {node} is {description}. {remedy}\n"));
                }
            } else if !self.has_explained_ctrl_c {
                self.has_explained_ctrl_c = true;
                lines.push(HOW_TO_END.to_owned());
            }
        }
        lines
    }

    fn is_new(&mut self, node: &str, text: &str) -> bool {
        self.printed.entry(node.to_owned()).or_default().insert(text.to_owned())
    }
}

fn still_running(Activity { node, elapsed, description, .. }: &Activity) -> String {
    format!("still running: {node}, {} s: {description}\n", elapsed.as_secs())
}

#[cfg(test)]
pub(super) fn slow(node: &str, description: &str, seconds: u64) -> Activity {
    let mut activity = Activity::default();
    activity.node = node.into();
    activity.description = description.into();
    activity.elapsed = Duration::from_secs(seconds);
    activity.unchanged_for = activity.elapsed;
    activity.is_slow = true;
    activity
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_has_each_change_once_and_a_rare_sign_of_life() {
        let mut log = LogLines::default();
        let mut after = |silence, activities: &[Activity]| {
            log.forget_ended_work(activities);
            log.changes(activities, Duration::from_secs(silence)).concat()
        };
        let mut brief = slow("a", "writing", 1);
        brief.is_slow = false;
        assert_eq!(after(1, &[brief]), "");
        assert_eq!(after(6, &[slow("a", "pulling", 6)]), "still running: a, 6 s: pulling\n");
        let both = [slow("a", "pulling", 9), slow("b", "pulling", 5)];
        assert_eq!(after(3, &both), "still running: b, 5 s: pulling\n");
        assert_eq!(after(299, &both), "");
        assert_eq!(after(300, &both), "still running: a, 9 s: pulling\n");
        // The next task of a node starts afresh.
        assert_eq!(after(0, &both[1..]), "");
        assert_eq!(after(9, &both), "still running: a, 9 s: pulling\n");
    }

    #[test]
    fn a_long_wait_says_once_how_to_end_it() {
        let mut log = LogLines::default();
        let mut after = |seconds| {
            let mut job = slow("a", "waiting for the job", seconds);
            job.remedy = Some("To end it, stop it".to_owned());
            log.remedies(&[job, slow("b", "pulling", seconds), slow("c", "pulling", seconds)]).concat()
        };
        assert_eq!(after(29), "");
        assert_eq!(after(30), format!("note: a is waiting for the job. To end it, stop it\n{HOW_TO_END}"));
        assert_eq!(after(31), "");
    }
}
