//! Real parsers read the files that are rendered from arbitrary topologies.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use crate::support::arbitrary::draw;
use crate::support::arbitrary::topology::document;
use crate::support::compose::yaml;
use crate::support::edit::Edit as _;
use crate::support::examples::{HARDENED, file, rendered};
use crate::support::fixtures::arbitrary::{everything, loaded};
use crate::support::tools::run;

#[test]
fn every_rendered_file_parses() {
    let (mut yamls, mut scripts, mut terraform, mut resolved) =
        (BTreeSet::new(), BTreeSet::new(), BTreeSet::new(), 0);
    let texts = draw(document(), 200);
    for text in &texts {
        let Some(topology) = loaded(text) else { continue };
        resolved += 1;
        for (path, file) in everything(&topology).unwrap().tree.iter() {
            let path = path.to_string();
            match path.rsplit_once('.').map(|(_, ending)| ending) {
                Some("yaml" | "yml") => drop(yamls.insert(file.contents.to_string())),
                Some("sh") => drop(scripts.insert(file.contents.to_string())),
                Some("tf") => drop(terraform.insert(file.contents.to_string())),
                Some("json") => drop(serde_json::from_str::<serde_json::Value>(&file.contents).unwrap()),
                _ => {}
            }
        }
    }
    assert!(
        resolved * 2 > texts.len(),
        "{resolved} of {} documents resolve: too few for a meaningful test",
        texts.len()
    );

    let yamls: Vec<&str> = yamls.iter().map(String::as_str).collect();
    assert!(yamls.len() > 100);
    assert_eq!(yaml(&yamls, None).len(), yamls.len());

    let folder = tempfile::tempdir().unwrap();
    for (number, script) in scripts.iter().enumerate() {
        fs::write(folder.path().join(format!("{number}.sh")), script).unwrap();
    }
    let every = "for script in \"$1\"/*.sh; do bash -n \"$script\" || { cat \"$script\"; exit 1; }; done";
    run(Command::new("bash").args(["-c", every, "bash"]).arg(folder.path()));

    for text in terraform {
        hcl::from_str::<hcl::Body>(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    }
}

#[test]
fn a_unicode_noncharacter_renders_as_valid_yaml() {
    let text = HARDENED
        .edited("because: These images", "because: \"These\\uFFFE images")
        .edited("from the running server", "from the running server\"");
    let tree = rendered(&text).tree;
    for name in ["nodes/mgmt-host-1/compose.cattle.yaml", "rancher/cattle/docker-compose.yml"] {
        assert_eq!(yaml(&[file(&tree, name)], None).len(), 1);
    }
}
