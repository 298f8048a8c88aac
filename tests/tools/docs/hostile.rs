//! Text with markup characters appears literally in diagrams.

use rancher_gen::quote::Format;

use super::mermaid::{VERSIONS, labels, shows};
use crate::support::fixtures::docs::HOSTILE;

#[test]
fn mermaid_shows_hostile_labels_as_they_were_written() {
    let picture: String = std::iter::once("flowchart TB\n".to_owned())
        .chain(HOSTILE.iter().enumerate().map(|(number, text)| {
            let label = Format::Mermaid.quote(text).unwrap();
            format!("    subgraph frame{number}[{label}]\n        node{number}[{label}]\n    end\n")
        }))
        .chain(
            HOSTILE
                .iter()
                .map(|text| format!("    node0 -->|{}| node1\n", Format::Mermaid.quote(text).unwrap())),
        )
        .collect();
    for version in VERSIONS {
        let drawn = labels(version, &[&picture]).remove(0).unwrap();
        for text in HOSTILE {
            let times = drawn.iter().filter(|own| shows(version, own, text)).count();
            assert!(times >= 3, "Mermaid {version} shows {text:?} {times} times in {drawn:#?}");
        }
    }
}
