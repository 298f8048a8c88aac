//! ShellCheck accepts the rendered scripts.

use std::collections::BTreeSet;
use std::fs;

use crate::support::examples::{AS_WRITTEN, HARDENED, rendered};
use crate::support::fixtures::firewall::fleet;
use crate::support::tools::run;

#[test]
fn every_rendered_script_passes_shellcheck() {
    let folder = tempfile::tempdir().unwrap();
    let (mut scripts, mut confs) = (BTreeSet::new(), BTreeSet::new());
    let shop = include_str!("../../examples/shop/topology.yaml");
    for text in [AS_WRITTEN, HARDENED, &fleet(2), shop, &format!("container-firewall: enforce\n{shop}")] {
        for (path, file) in rendered(text).tree.iter() {
            let path = path.to_string();
            if path.ends_with(".sh") {
                scripts.insert(file.contents.to_string());
            } else if path.starts_with("nodes/")
                && path.ends_with(".conf")
                && !path.contains("/systemd/")
                && !path.contains("/files/")
                && !["/apt.conf", "/needrestart.conf", "/sysctl.conf"].iter().any(|name| path.ends_with(name))
            {
                confs.insert(file.contents.to_string());
            }
        }
    }
    // Most are the same on every node.
    assert!(scripts.len() >= 3 && confs.len() >= 6, "{} {}", scripts.len(), confs.len());
    let shellcheck = |texts: BTreeSet<String>, words: &[&str]| {
        let mut command = crate::support::tools::program("shellcheck");
        command.args(words);
        for (number, text) in texts.iter().enumerate() {
            let path = folder.path().join(format!("{}-{number}", words.len()));
            fs::write(&path, text).unwrap();
            command.arg(path);
        }
        run(&mut command);
    };
    shellcheck(scripts, &["--severity=style"]);
    // A `.conf` file is sourced by bash. It has no shebang, and its variables are used elsewhere.
    shellcheck(confs, &["--shell=bash", "--exclude=SC2034,SC1091"]);
}
