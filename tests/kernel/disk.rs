//! `disk.sh` on loop devices, and its unit.

use std::fs;

use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::tools::{feed, program, run};

#[test]
fn only_an_empty_disk_is_formatted() {
    let text = include_str!("../data/terraform/company.yaml").split("environments:").next().unwrap();
    let tree = rendered(&text.edited("size: 100", "size: 1")).tree;
    let folder = tempfile::tempdir().unwrap();
    for name in ["disk.sh", "systemd/rancher-gen-disk.service"] {
        fs::write(
            folder.path().join(name.rsplit('/').next().unwrap()),
            file(&tree, &format!("nodes/web-1/{name}")),
        )
        .unwrap();
    }
    assert_eq!(
        feed(program("shellcheck").args(["--severity=style", "-"]), file(&tree, "nodes/web-1/disk.sh")),
        ""
    );
    run(program("unshare")
        .args(["-m", "bash", "-c", include_str!("../data/terraform/disk-cases.sh")])
        .current_dir(folder.path()));
}
