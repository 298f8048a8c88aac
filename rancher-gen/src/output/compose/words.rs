//! The texts of a container as strings of a compose file. Compose takes their secrets from its own environment.

use rancher_topology::topology::{NodeId, Topology};

use super::Dialect;
use crate::output::secrets;
use crate::quote::{Format, Unquotable};
use crate::template::Raw;

/// Returns the contents of the `${…}` for a variable with a secret.
///
/// Without the secret, `docker compose up` would recreate the containers with an empty password. So the variable is
/// mandatory if the format supports that. Older formats get an empty default, which avoids a warning.
pub(super) fn reference(dialect: Dialect, variable: &str, remedy: &str) -> String {
    match dialect {
        _ if dialect.can_demand() => format!("{variable}:?{remedy}"),
        _ if dialect.has_defaults() => format!("{variable}-"),
        _ => variable.to_owned(),
    }
}

pub(super) const WRITE_IT: &str = "write it into /etc/rancher-gen/secrets.env";

/// Expands and quotes a text.
pub(super) fn word(topology: &Topology, node: NodeId, text: &str) -> Result<Raw, Unquotable> {
    let dialect = Dialect::of(&topology.pool_of(node).engine);
    secrets::word(Format::Compose, &topology.segments_on(node, text), |secret| match secret.encoding {
        None => reference(dialect, &secret.name, WRITE_IT),
        Some(_) => reference(dialect, &secrets::variable(secret), "use the commands at the top of this file"),
    })
}

pub(super) fn words(topology: &Topology, node: NodeId, texts: &[String]) -> Result<Vec<Raw>, Unquotable> {
    texts.iter().map(|text| word(topology, node, text)).collect()
}
