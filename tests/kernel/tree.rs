//! Writes a tree to a full disk.

use std::process::Command;

use rancher_gen::tree::TreeError;

use crate::support::tree::{contents, on_disk, put, tree};

#[test]
fn a_full_disk_leaves_the_old_tree() {
    let folder = tempfile::tempdir().unwrap();
    let mount = |args: &[&str]| Command::new(args[0]).args(&args[1..]).status().unwrap().success();
    let out = folder.path().to_str().unwrap();
    assert!(
        mount(&["mount", "-t", "tmpfs", "-o", "size=256k", "tmpfs", out]),
        "the test needs root to mount a small disk"
    );
    let old = tree(&[("a", "1"), ("b", "2")]);
    put(&old, folder.path()).unwrap();
    let large = "x".repeat(400 * 1024);
    let result = put(&tree(&[("a", "new"), ("large", &large)]), folder.path());
    let found = on_disk(folder.path());
    put(&old, folder.path()).unwrap();
    assert!(mount(&["umount", out]));
    assert!(
        matches!(&result, Err(TreeError::Io { source, .. }) if source.kind() == std::io::ErrorKind::StorageFull),
        "{result:?}"
    );
    assert_eq!(found, contents(&old));
}
