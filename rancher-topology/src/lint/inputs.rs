//! The parts of a file that a lint reads. In a file with wrong values, a finding is certain if none of them has a gap.

use crate::document::decode::stands_for;

/// The section, the entry and the key of a location.
pub(crate) type Keys<'t> = Vec<&'t str>;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Input {
    /// The sections with the nodes, the network, the endpoints and the rules.
    Cluster,
    /// Like [`Cluster`], without the endpoints.
    Machines,
    /// The keys of all services that decide where they run, listen and connect.
    Connections,
    /// These keys of all services.
    AllKeys(&'static str),
    /// These keys of the services that the finding points at.
    OwnKeys(&'static str),
    /// Like [`OwnKeys`], for a finding outside the key `environment`.
    OwnKeysOutsideEnvironment(&'static str),
    /// All keys of those services. `backup` counts only for a finding that points at it.
    OwnService,
}

use Input::{AllKeys, Cluster, Connections, Machines, OwnKeys, OwnKeysOutsideEnvironment, OwnService};

/// The inputs of most lints.
pub(super) const USUAL: &[Input] = &[Cluster, Connections, OwnService];

pub(super) const OF_BACKUPS: &[Input] = &[Cluster, Connections, OwnService, OwnKeys("backup")];

/// The sections that are no part of [`Cluster`].
const SEPARATE_SECTIONS: &str = "acme alerts assert backups logging registries services title";

/// The keys of a service that are no part of [`Connections`].
const SEPARATE_KEYS: &str = "assets backup build cap-add cap-drop command commands cpus disposable entrypoint env-file environment \
    error-page files gpus health labels logging maintenance mem-limit mem-reservation redirect-from response-headers restart secrets \
    shm-size stop-grace-period stop-signal time-limit title tmpfs ulimits user volume-owner volumes working-dir";

impl Input {
    /// Returns whether a gap is in this input of a finding that points at `places`.
    pub(crate) fn contains(&self, gap: &[&str], places: &[Keys<'_>]) -> bool {
        // A finding in another section can be about any service.
        let is_about_services = places.iter().all(|place| matches!(place[..], ["services", _, ..]));
        let is_own = !is_about_services || places.iter().any(|place| gap.starts_with(&place[..2]));
        let is_in = |key: &str| places.iter().all(|place| place.get(2) == Some(&key));
        let key = gap.get(2).copied();
        let is_one_of = |keys: &str| {
            key.is_some_and(|key| keys.split(' ').any(|listed| stands_for("Service", key, listed)))
        };
        match self {
            Cluster => gap.first().is_none_or(|section| !has_word(SEPARATE_SECTIONS, section)),
            Machines => Cluster.contains(gap, places) && !gap.starts_with(&["endpoints"]),
            Connections => {
                gap.starts_with(&["services"]) && key.is_none_or(|key| !has_word(SEPARATE_KEYS, key))
            }
            AllKeys(keys) => is_one_of(keys),
            OwnKeys(keys) => is_own && is_one_of(keys),
            OwnKeysOutsideEnvironment(keys) => !is_in("environment") && OwnKeys(keys).contains(gap, places),
            OwnService => !is_about_services || is_own && (key != Some("backup") || is_in("backup")),
        }
    }
}

fn has_word(words: &str, wanted: &str) -> bool {
    words.split_whitespace().any(|word| word == wanted)
}
