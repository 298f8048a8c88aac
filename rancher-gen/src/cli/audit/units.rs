//! Compares the systemd units of a node with the host processes of the topology.

use std::fmt::Write as _;

use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::audit::{self, LiveUnit, UnitDifference};
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::Answer;
use crate::cli::Compared;

/// The host processes of a node.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Units")]
pub(super) struct Printed {
    /// The input file.
    live: String,
    node: String,
    result: Compared,
    differences: Vec<Difference>,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "UnitDifference")]
struct Difference {
    /// `missing`, `unknown`, `unmanaged`, `overridden`, `property` or `not-shown`.
    kind: &'static str,
    /// The unit's name.
    unit: String,
    /// A description of the difference.
    message: String,
}

pub(super) fn audit(topology: &Topology, node: NodeId, file: &str, live: &[LiveUnit]) -> Answer {
    let found = audit::units(topology, node, live);
    let (exit, verdict) = if found.iter().any(|(_, one)| one.is_certain()) {
        (Exit::No, "differ from")
    } else if found.is_empty() {
        (Exit::Done, "match")
    } else {
        (Exit::Uncertain, "may differ from")
    };
    let node = topology[node].name.to_string();
    let differences: Vec<Difference> = found.into_iter().map(difference).collect();
    let mut human = format!("{file}: the host processes of {node} {verdict} the topology\n");
    for one in &differences {
        let _ = writeln!(human, "  {}", one.message.replace(char::is_control, " "));
    }
    let printed = Printed { live: file.to_owned(), node, result: Compared::of(exit), differences };
    Answer { human, notes: Vec::new(), printed: super::Printed::Units(printed), exit }
}

fn difference((unit, one): (String, UnitDifference)) -> Difference {
    let (kind, words) = match one {
        UnitDifference::Missing => ("missing", "is not loaded".to_owned()),
        UnitDifference::Unknown => {
            ("unknown", "was installed by rancher-gen, and is not in the topology".to_owned())
        }
        UnitDifference::Unmanaged => ("unmanaged", "lacks the rendered settings: run install.sh".to_owned()),
        UnitDifference::Overridden(path) => ("overridden", format!("has more settings in {path}")),
        UnitDifference::Property { name, live, expected } => {
            ("property", format!("has {name}={live}, expected {expected}"))
        }
        UnitDifference::NotShown(names) => {
            ("not-shown", format!("is listed without {}: use `systemctl show --all`", names.join(", ")))
        }
    };
    Difference { kind, message: format!("{unit} {words}"), unit }
}
