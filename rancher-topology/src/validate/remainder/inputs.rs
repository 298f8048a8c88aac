//! The parts of a file that each lint reads. A finding is certain if none of them has a gap.

use crate::document::decode::stands_for;

/// The section, the entry and the key of a location.
pub(super) type Keys<'t> = Vec<&'t str>;

enum Input {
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
    /// All keys of those services but `backup`, which only the findings about backups read.
    OwnService,
}

use Input::{AllKeys, Cluster, Connections, Machines, OwnKeys, OwnService};

/// The sections that are no part of [`Cluster`].
const SEPARATE_SECTIONS: &str = "acme alerts assert backups logging registries services title";

/// The keys of a service that are no part of [`Connections`].
const SEPARATE_KEYS: &str = "assets backup build cap-add cap-drop command commands cpus disposable entrypoint env-file environment \
    error-page files gpus health labels logging maintenance mem-limit mem-reservation redirect-from response-headers restart secrets \
    shm-size stop-grace-period stop-signal time-limit title tmpfs ulimits user volume-owner volumes working-dir";

fn inputs_of(id: &str, places: &[Keys<'_>]) -> &'static [Input] {
    let is_in = |key: &str| places.iter().all(|place| place.get(2) == Some(&key));
    match id {
        "dangerous-capability"
        | "docker-socket"
        | "doubled-dollar"
        | "file-secret"
        | "path-as-text"
        | "possible-secret"
        | "reference-not-expanded"
        | "secret-encoding"
        | "secret-in-command"
        | "secret-in-quotes" => &[],
        "literal-placeholder" if is_in("environment") => &[],
        // A program can expand a variable that the gap has defined.
        "literal-placeholder" => &[OwnKeys("command entrypoint env-file environment")],
        "loopback-registry" | "unpinned-image" => &[OwnKeys("allow build")],
        "world-open" => &[Cluster],
        "site-is-public" => &[Cluster, AllKeys("allow basic-auth clients")],
        "data-volume-refused" => &[Machines, OwnKeys("allow command entrypoint env-file environment")],
        "data-without-volume" => &[Machines, OwnService],
        // A gap can remove a connection, but only these keys can lead it to other nodes.
        "public-node-traffic" => &[Machines, AllKeys("allow placement scale")],
        "container-address-unknown"
        | "ephemeral-port"
        | "port-conflict"
        | "publish-closed"
        | "site-bypassed"
        | "starts-after-absent"
        | "undeclared-connection"
        | "undeclared-dependency" => &[Cluster, Connections],
        // A command can set the port of a product.
        "unheard-traffic" => &[Cluster, Connections, AllKeys("command entrypoint")],
        "mounted-file" => &[Cluster, Connections, OwnService, AllKeys("files volumes")],
        _ if id.contains("backup") || is_in("backup") => {
            &[Cluster, Connections, OwnService, OwnKeys("backup")]
        }
        _ => &[Cluster, Connections, OwnService],
    }
}

/// Returns true if none of the `gaps` can have caused a finding that points at `places`.
pub(super) fn is_certain(id: &str, places: &[Keys<'_>], gaps: &[Keys<'_>]) -> bool {
    !inputs_of(id, places).iter().any(|input| gaps.iter().any(|gap| input.contains(gap, places)))
}

impl Input {
    fn contains(&self, gap: &[&str], places: &[Keys<'_>]) -> bool {
        // A finding in another section can be about any service.
        let is_about_services = places.iter().all(|place| matches!(place[..], ["services", _, ..]));
        let is_own = !is_about_services || places.iter().any(|place| gap.starts_with(&place[..2]));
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
            OwnService => !is_about_services || is_own && key != Some("backup"),
        }
    }
}

fn has_word(words: &str, wanted: &str) -> bool {
    words.split_whitespace().any(|word| word == wanted)
}
