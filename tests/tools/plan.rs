//! `rancher-gen plan` with a JSON Schema validator and with Git.

use std::fs;

use serde_json::Value;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::fixtures::plan::{SHOP, as_json};
use crate::support::tools::{against_schema, program, run};

#[test]
fn json_matches_its_schema() {
    let folder = tempfile::tempdir().unwrap();
    let schema: Value = serde_json::from_str(&rancher_gen(folder.path(), &["schema", "plan"]).out).unwrap();
    let moved = SHOP.edited("shop/db:1.0', placement: n-1", "shop/db:1.0', placement: n-2");
    for (old, new) in [(AS_WRITTEN, HARDENED), (SHOP, &moved), (SHOP, SHOP)] {
        assert_eq!(against_schema(&schema, &as_json(old, new)), 0);
    }
}

#[test]
fn an_old_version_from_git_has_its_own_source_files() {
    let folder = tempfile::tempdir().unwrap();
    let (top, inner) = (folder.path(), folder.path().join("sites"));
    let with = |source: &str| {
        SHOP.edited("proxy: {", &format!("proxy: {{files: {{/a.conf: {{source: {source}}}}}, "))
    };
    fs::create_dir(&inner).unwrap();
    fs::write(top.join("common.conf"), "old").unwrap();
    std::os::unix::fs::symlink("common.conf", top.join("link.conf")).unwrap();
    fs::write(inner.join("shop.yaml"), with("../link.conf")).unwrap();
    fs::write(inner.join("other.yaml"), with("ignored.conf")).unwrap();
    for arguments in ["init -q", "add .", "-c user.name=a -c user.email=a@example.com commit -qm first"] {
        run(program("git").args(arguments.split(' ')).current_dir(top));
    }
    let compare = |command, old| rancher_gen(&inner, &[command, old, "shop.yaml"]);
    assert_eq!(compare("plan", "HEAD:./shop.yaml").out, "nothing to do\n");
    fs::remove_file(top.join("common.conf")).unwrap();
    fs::write(inner.join("shop.yaml"), with("renamed.conf")).unwrap();
    for (text, code) in [("old", 0), ("new", 1)] {
        fs::write(inner.join("renamed.conf"), text).unwrap();
        for old in ["HEAD:sites/shop.yaml", "HEAD:./shop.yaml", "HEAD:../sites/shop.yaml"] {
            let ran = compare("plan", old);
            assert_eq!(
                (ran.code, ran.out.contains("restarts proxy")),
                (Some(code), code == 1),
                "{}{}",
                ran.out,
                ran.err
            );
            assert!(!compare("diff", old).out.contains("not compared"));
        }
    }
    assert_says(
        &compare("diff", "HEAD:./other.yaml").out,
        "the earlier contents of ignored.conf are unknown",
    );
    for old in ["HEAD:shop.yaml", "HEAD:sites", "nowhere:./shop.yaml"] {
        assert_says(&compare("plan", old).err, "there is no such file, here or in Git");
    }
}

#[test]
fn an_old_version_from_git_has_its_own_folders() {
    let top = tempfile::tempdir().unwrap();
    let project = top.path().join("sites");
    fs::create_dir_all(project.join("conf")).unwrap();
    fs::write(project.join("conf/main.conf"), "old").unwrap();
    fs::write(project.join("shop.yaml"), SHOP.edited("proxy: {", "proxy: {files: {/conf: {source: conf}}, "))
        .unwrap();
    for arguments in ["init -q", "add .", "-c user.name=a -c user.email=a@example.com commit -qm first"] {
        run(program("git").args(arguments.split(' ')).current_dir(&top));
    }
    let plan = || rancher_gen(&project, &["plan", "HEAD:./shop.yaml", "shop.yaml"]).out;
    assert_eq!(plan(), "nothing to do\n");
    fs::write(project.join("conf/main.conf"), "new").unwrap();
    assert!(plan().contains("replaces proxy"), "{}", plan());

    // A folder beyond the limit counts as unknown, and never as unchanged.
    fs::File::create(project.join("conf/main.conf")).unwrap().set_len(70 << 20).unwrap();
    let commit = "-c user.name=a -c user.email=a@example.com commit -qam large";
    run(program("git").args(commit.split(' ')).current_dir(&top));
    fs::write(project.join("conf/main.conf"), "new").unwrap();
    assert!(plan().contains("the earlier contents of conf are unknown"), "{}", plan());
}
