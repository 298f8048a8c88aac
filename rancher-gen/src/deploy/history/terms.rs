//! The backups that belong to the present data of a service. `templates/backup/owner.sh` applies the same rule on the nodes.
//!
//! A term is the time from one restore or move of the data to the next. Each backup names its cluster, its term, and its
//! number in that term. So neither a drill, nor a removed node, nor a wrong clock can make the newest one.

use std::cmp::Reverse;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::remote::protocol::backups::Snapshot;

/// The present term comes first, and then the terms that its data came from.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(in crate::deploy) struct Terms(Vec<Term>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Term {
    /// The start of the cluster's id. `None` is for the backups without the tag `made-by`, and of nodes without a deployment.
    cluster: Option<String>,
    number: u64,
    /// The number of its last backup, if that is known. A removed node can make further ones.
    last_backup: Option<u64>,
    /// True if it began with data that was older than some backups.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    follows_reset: bool,
}

/// The way in which a service gets its data in a deployment.
#[derive(Debug, Clone)]
pub(in crate::deploy) enum Handover {
    /// The data is moved, converted, or replaced with something that is no backup of this environment.
    Continued,
    /// The service starts without its data.
    Emptied,
    /// The service gets back the data from before its present term.
    Undone {
        /// True if an earlier attempt has begun the new term already.
        is_repeated: bool,
    },
    Restored {
        chosen: Snapshot,
        /// All backups in the repository, if a machine that is lost or off could add further ones.
        listed: Option<Vec<Snapshot>>,
        /// True if the running members keep their roles. A member that is skipped then has to keep its term.
        is_in_place: bool,
    },
}

impl Term {
    const fn open(cluster: Option<String>, number: u64) -> Self {
        Self { cluster, number, last_backup: None, follows_reset: false }
    }

    fn is_of(&self, snapshot: &Snapshot) -> bool {
        self.cluster.as_deref() == snapshot.maker() && self.number == snapshot.term
    }
}

impl Terms {
    pub(in crate::deploy) fn without_cluster() -> Self {
        Self(vec![Term::open(None, 0)])
    }

    /// Returns the position of a backup's term, if the backup belongs to the present data.
    fn position_of(&self, snapshot: &Snapshot) -> Option<usize> {
        let position = self.0.iter().position(|term| term.is_of(snapshot))?;
        let is_too_late = self.0[position].last_backup.is_some_and(|last| snapshot.number > last);
        if is_too_late { None } else { Some(position) }
    }

    pub(in crate::deploy) fn owns(&self, snapshot: &Snapshot) -> bool {
        self.position_of(snapshot).is_some()
    }

    /// Returns the backups of the present data, the newest first. Dates order only the backups without a number.
    pub(in crate::deploy) fn own<'s>(&self, snapshots: &'s [Snapshot]) -> Vec<&'s Snapshot> {
        let mut own: Vec<&Snapshot> = snapshots.iter().filter(|snapshot| self.owns(snapshot)).collect();
        own.sort_by_key(|snapshot| (self.position_of(snapshot), Reverse((snapshot.number, snapshot.time))));
        own
    }

    /// True if the data came from no earlier data.
    pub(in crate::deploy) const fn is_original(&self) -> bool {
        self.0.len() == 1
    }

    /// True if the present cluster has made a backup in a term that the nodes know nothing of.
    pub(in crate::deploy) fn are_behind(&self, snapshot: &Snapshot) -> bool {
        self.0.first().is_some_and(|present| {
            present.cluster.as_deref() == snapshot.maker() && snapshot.term > present.number
        })
    }

    /// Begins a term for data that has gone back in time. The `later` backups are no longer its own, so they never expire.
    pub(in crate::deploy) fn after_reset(mut self, later: &[&Snapshot], number: u64) -> Self {
        let Some(cluster) = self.0.first().map(|present| present.cluster.clone()) else { return self };
        for term in &mut self.0 {
            let numbers =
                later.iter().filter(|snapshot| term.is_of(snapshot)).map(|snapshot| snapshot.number);
            if let Some(first) = numbers.min() {
                term.last_backup = Some(first.saturating_sub(1));
            }
        }
        self.0.insert(0, Term { follows_reset: true, ..Term::open(cluster, number) });
        self
    }

    /// Returns the last backup from before a reset, until the first one after that reset has expired.
    pub(in crate::deploy) fn last_before_reset<'s>(&self, snapshots: &'s [Snapshot]) -> Option<&'s Snapshot> {
        let present = self.0.first().filter(|present| present.follows_reset)?;
        let numbers =
            snapshots.iter().filter(|snapshot| present.is_of(snapshot)).map(|snapshot| snapshot.number);
        if numbers.min().is_some_and(|oldest| oldest > 1) {
            return None;
        }
        // The copy of a lost server is a new cluster, so the term before names the maker.
        let cluster = self.0.get(1)?.cluster.as_deref();
        let of_cluster = snapshots.iter().filter(|snapshot| snapshot.maker() == cluster);
        of_cluster
            .filter(|snapshot| !self.owns(snapshot))
            .max_by_key(|snapshot| (snapshot.term, snapshot.number))
    }

    /// Such backups expire on any node that owns them, which a copy must not cause.
    pub(super) fn forget_those_without_cluster(&mut self) {
        self.0.retain(|term| term.cluster.is_some());
    }

    /// Returns the terms from the start of a deployment on. `number` is new in the cluster, and its highest.
    pub(in crate::deploy) fn started(
        mut self,
        cluster: &str,
        number: u64,
        handover: Option<&Handover>,
    ) -> Self {
        let cluster = Some(cluster.chars().take(8).collect());
        let is_of_cluster = self.0.first().is_some_and(|present| present.cluster == cluster);
        match handover {
            None
            | Some(Handover::Restored { is_in_place: true, .. } | Handover::Undone { is_repeated: true })
                if is_of_cluster =>
            {
                return self;
            }
            None
            | Some(Handover::Continued | Handover::Undone { .. } | Handover::Restored { listed: None, .. }) =>
                {}
            Some(Handover::Emptied) => self.0.clear(),
            Some(Handover::Restored { listed: Some(listed), .. }) => self.close(listed),
        }
        // A copy that leaves its cluster keeps the data from before the reset.
        let follows_reset = handover.is_none() && self.0.first().is_some_and(|last| last.follows_reset);
        self.0.insert(0, Term { follows_reset, ..Term::open(cluster, number) });
        self
    }

    /// Ends each term with its last backup so far, and forgets the terms whose backups have expired.
    fn close(&mut self, listed: &[Snapshot]) {
        let own = self.own(listed);
        for term in &mut self.0 {
            term.last_backup = own.iter().find(|snapshot| term.is_of(snapshot)).map(|newest| newest.number);
        }
        self.0.retain(|term| term.last_backup.is_some());
    }

    /// Makes the changes that hold only once the new data serves.
    pub(in crate::deploy) fn finish(&mut self, handover: &Handover) {
        match handover {
            Handover::Restored { chosen, .. } => self.inherit(chosen),
            // After an upgrade, the earlier version could not even load the backups of that term.
            Handover::Undone { .. } if self.0.len() > 2 => drop(self.0.remove(1)),
            Handover::Undone { .. } | Handover::Continued | Handover::Emptied => {}
        }
    }

    /// Adds a backup of another maker.
    fn inherit(&mut self, chosen: &Snapshot) {
        if self.0.is_empty() || self.owns(chosen) {
            return;
        }
        // The present term has no end, so it stays.
        self.0.retain(|term| !term.is_of(chosen));
        let cluster = chosen.maker().map(str::to_owned);
        self.0.insert(1, Term { last_backup: Some(chosen.number), ..Term::open(cluster, chosen.term) });
    }
}

/// Prints the line for the nodes.
impl fmt::Display for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut words = Vec::new();
        for Term { cluster, number, last_backup, .. } in &self.0 {
            let last_backup = last_backup.map_or_else(|| "-".to_owned(), |last| last.to_string());
            words.push(format!("{}:{number}:{last_backup}", cluster.as_deref().unwrap_or("-")));
        }
        f.write_str(&words.join(" "))
    }
}

#[test]
fn the_terms_follow_the_data() {
    let backup = |cluster: &str, term, number| Snapshot {
        cluster: Some(cluster.to_owned()),
        term,
        number,
        ..Snapshot::default()
    };
    let restore = |terms: Terms, number, chosen: Snapshot, listed: &[Snapshot], is_in_place| {
        let handover = Handover::Restored { chosen, listed: Some(listed.to_vec()), is_in_place };
        let mut terms = terms.started("a", number, Some(&handover));
        terms.finish(&handover);
        terms
    };
    let first = Terms::without_cluster().started("a", 1, None);
    assert_eq!(first.to_string(), "a:1:- -:0:-");
    assert_eq!(first.clone().started("a", 2, None), first);
    assert_eq!(first.clone().started("b", 2, None).to_string(), "b:2:- a:1:- -:0:-");
    assert_eq!(first.clone().started("a", 2, Some(&Handover::Continued)).to_string(), "a:2:- a:1:- -:0:-");
    assert_eq!(first.clone().started("a", 2, Some(&Handover::Emptied)).to_string(), "a:2:-");
    let mut undone = first.clone().started("a", 2, Some(&Handover::Continued));
    undone = undone.started("a", 3, Some(&Handover::Undone { is_repeated: false }));
    undone = undone.started("a", 4, Some(&Handover::Undone { is_repeated: true }));
    undone.finish(&Handover::Undone { is_repeated: true });
    assert_eq!(undone.to_string(), "a:3:- a:1:- -:0:-");

    let mut listed = vec![backup("a", 1, 1), backup("a", 1, 2), backup("drill", 1, 7)];
    assert_eq!(restore(first.clone(), 2, backup("a", 1, 1), &listed, true), first);
    let second = restore(first, 2, backup("a", 1, 1), &listed, false);
    assert_eq!(second.to_string(), "a:2:- a:1:2");
    // The removed node boots again. Its backup stays out through a further restore.
    listed.push(backup("a", 1, 3));
    assert_eq!(restore(second.clone(), 3, backup("a", 1, 2), &listed, false).to_string(), "a:3:- a:1:2");
    assert_eq!(
        restore(second, 3, backup("drill", 1, 7), &listed, false).to_string(),
        "a:3:- drill:1:7 a:1:2"
    );
}

/// `backup.sh` passes the same table.
#[test]
fn the_own_backups_are_those_of_the_shared_table() {
    #[derive(Deserialize)]
    struct Table {
        backups: Vec<Snapshot>,
        cases: Vec<Case>,
    }
    #[derive(Deserialize)]
    struct Case {
        name: String,
        terms: Terms,
        line: String,
        own: Vec<String>,
    }
    let table: Table =
        serde_json::from_str(include_str!("../../../../tests/data/decisions/own-backups.json")).unwrap();
    for case in table.cases {
        assert_eq!(case.terms.to_string(), case.line, "{}", case.name);
        let own: Vec<&str> = case.terms.own(&table.backups).iter().map(|backup| backup.id.as_str()).collect();
        assert_eq!(own, case.own, "{}", case.name);
    }
}
