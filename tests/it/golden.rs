//! The rendered files of all examples are committed, so that reviews show every change in the output.
//!
//! Each distinct file is stored once, and its later copies are symbolic links. `examples/update` regenerates them.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};

use rancher_gen::tree::OWN_FOLDER;

use crate::support::cli::{rancher_gen, rancher_gen_fed};
use crate::support::examples::{ALLOW, AS_WRITTEN, top};

/// The folder of the expected files, and the arguments of `render`. Paths are relative to `examples`.
/// The standard input is the wiki's cluster, with the `allow` for its errors.
const EXAMPLES: [(&str, &[&str]); 14] = [
    ("rancher-1-ha-aws/rendered/as-written", &["-"]),
    ("rancher-1-ha-aws/rendered/hardened", &["rancher-1-ha-aws/hardened.yaml"]),
    ("rendered/init", &["../templates/init/topology.yaml"]),
    ("rendered/patroni", &["patroni/topology.yaml"]),
    ("rendered/rented-servers", &["rented-servers/topology.yaml"]),
    ("rendered/shop", &["shop/topology.yaml"]),
    ("rendered/socket-io", &["socket-io/topology.yaml"]),
    ("rendered/web-aws", &["web-aws/topology.yaml"]),
    ("rendered/rancher-rke2", &["rancher-rke2/topology.yaml"]),
    ("rendered/rancher-rke2-aws", &["rancher-rke2-aws/topology.yaml"]),
    ("rendered/rancher-k3s-aws", &["rancher-k3s-aws/topology.yaml"]),
    ("rendered/three-servers", &["three-servers/topology.yaml"]),
    ("rendered/django", &["django/topology.yaml"]),
    // One node stands for its 5,000.
    ("rendered/fleet", &["fleet/fleet.yaml", "--node", "node-1"]),
];

/// The example that has all its files.
const COMPLETE: &str = "rendered/three-servers";

/// The other examples lack these long files, which are nearly the same for every topology.
const GENERIC: [&str; 3] = ["install.sh", "probe.sh", "index.html"];

#[derive(Clone, PartialEq, Eq, Hash)]
enum Entry {
    File { text: String, executable: bool },
    Link(PathBuf),
}

#[test]
fn the_rendered_examples_are_current() {
    let examples = top().join("examples");
    let rendered = render_all(&examples);
    if std::env::var_os("UPDATE").is_some() {
        store(&examples, &rendered);
    }
    let stored: BTreeMap<_, _> =
        EXAMPLES.iter().flat_map(|(folder, _)| read(&examples, folder.as_ref())).collect();
    let paths: BTreeSet<_> = stored.keys().chain(rendered.keys()).collect();
    let lines: Vec<_> = paths
        .into_iter()
        .filter_map(|path| {
            let kind = match (stored.get(path), rendered.get(path)) {
                (old, new) if old == new => return None,
                (None, _) => "missing",
                (_, None) => "extra",
                (Some(Entry::File { text: old, .. }), Some(Entry::File { text: new, .. })) if old == new => {
                    "mode"
                }
                _ => "changed",
            };
            Some(format!("{kind:<8} examples/{}", path.display()))
        })
        .collect();
    assert!(lines.is_empty(), "{}\nregenerate them with: examples/update", lines.join("\n"));
}

/// Renders all examples, and replaces each repeated file with a link to its first copy.
fn render_all(examples: &Path) -> BTreeMap<PathBuf, Entry> {
    let out = tempfile::tempdir().unwrap();
    let (mut all, mut first_copies) = (BTreeMap::new(), HashMap::new());
    for (folder, arguments) in EXAMPLES {
        let target = out.path().join(folder);
        let words = [&["render", "--out", target.to_str().unwrap()], arguments].concat();
        let ran = if arguments == ["-"] {
            rancher_gen_fed(examples, &words, &[AS_WRITTEN, ALLOW].concat())
        } else {
            rancher_gen(examples, &words)
        };
        assert_eq!(ran.code, Some(0), "{}", ran.err);
        for (path, file) in read(out.path(), folder.as_ref()) {
            if folder != COMPLETE && GENERIC.iter().any(|name| path.ends_with(name)) {
                continue;
            }
            let first = first_copies.entry(file.clone()).or_insert_with(|| path.clone());
            let entry = if *first == path { file } else { Entry::Link(link(&path, first)) };
            all.insert(path, entry);
        }
    }
    all
}

/// Returns the text of a relative link at `path` to `target`.
fn link(path: &Path, target: &Path) -> PathBuf {
    let shared = path.iter().zip(target).take_while(|(a, b)| a == b).count();
    path.iter().skip(shared + 1).map(|_| "..".as_ref()).chain(target.iter().skip(shared)).collect()
}

/// Reads the files and links below `root/folder`, with paths relative to `root`. The manifest would only repeat their changes.
fn read(root: &Path, folder: &Path) -> BTreeMap<PathBuf, Entry> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(root.join(folder)).into_iter().flatten().map(Result::unwrap) {
        let (path, metadata) = (folder.join(entry.file_name()), entry.metadata().unwrap());
        if metadata.is_symlink() {
            found.insert(path, Entry::Link(fs::read_link(entry.path()).unwrap()));
        } else if metadata.is_file() {
            let executable = metadata.permissions().mode() & 0o100 != 0;
            found.insert(path, Entry::File { text: fs::read_to_string(entry.path()).unwrap(), executable });
        } else if entry.file_name() != OWN_FOLDER {
            found.extend(read(root, &path));
        }
    }
    found
}

fn store(examples: &Path, entries: &BTreeMap<PathBuf, Entry>) {
    for folder in EXAMPLES.map(|(folder, _)| examples.join(folder)).iter().filter(|folder| folder.exists()) {
        fs::remove_dir_all(folder).unwrap();
    }
    for (path, entry) in entries {
        let path = examples.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        match entry {
            Entry::Link(target) => symlink(target, &path).unwrap(),
            Entry::File { text, executable } => {
                fs::write(&path, text).unwrap();
                let mode = if *executable { 0o755 } else { 0o644 };
                fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            }
        }
    }
}
