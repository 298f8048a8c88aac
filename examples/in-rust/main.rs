//! Builds two of the example clusters without YAML, checks them, and renders the four outputs of each.
//!
//! ```sh
//! cargo run --example in-rust -- rendered
//! ```

pub(crate) mod rancher;
pub(crate) mod three_servers;

use std::env;
use std::error::Error;
use std::io::{self, Write};
use std::path::PathBuf;

use rancher_gen::output::{Selection, render_report};
use rancher_gen::template::Templates;
use rancher_gen::tree::{self, Options};
use rancher_topology::prelude::*;

fn main() -> Result<(), Box<dyn Error>> {
    let folder = PathBuf::from(env::args_os().nth(1).ok_or("usage: in-rust FOLDER")?);
    let mut out = io::stdout();
    // The wiki's cluster has errors, and an error renders nothing.
    let mut wiki = rancher::cluster()?;
    for id in ["rancher-1-api-open", "rancher-1-moving-tag", "world-open"] {
        wiki.allow.insert(id.parse()?, "The page has this mistake".parse()?);
    }
    for document in [three_servers::cluster()?, wiki] {
        let report = Validator::new().document(&document);
        for finding in &report.findings {
            writeln!(out, "{}: {}: {finding}", document.name, report.path_of(finding))?;
        }

        let outputs = Selection::only(["compose", "iptables", "systemd", "terraform"]);
        let rendered =
            render_report(&report, &Templates::embedded(), &outputs)?.ok_or("the cluster has errors")?;
        let own_folder = folder.join(document.name.as_str());
        tree::write(&rendered.tree, &own_folder, &Options { force: false, scope: &|_, _| true })?;
        writeln!(out, "{}: {} files", own_folder.display(), rendered.tree.len())?;
    }
    Ok(())
}
