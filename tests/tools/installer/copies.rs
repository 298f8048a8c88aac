//! Users' copies of the templates of earlier releases, in `--templates`.

use std::fs;
use std::path::Path;

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;

use crate::support::examples::{top, topology};
use crate::support::tools::{program, run};

const PROGRAMS: [&str; 4] =
    ["install/install.sh.j2", "guard/guard.sh.j2", "backup/backup.sh.j2", "alerts/watch.sh.j2"];

fn commit(release: &str) -> String {
    fs::read_to_string(top().join("tests/released").join(release).join("COMMIT")).unwrap().trim().to_owned()
}

fn released(release: &str, path: &str) -> String {
    run(program("git").current_dir(top()).args(["show", &format!("{}:templates/{path}", commit(release))]))
}

fn with_copy(path: &str, text: &str) -> Result<Templates, String> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join(path);
    fs::create_dir_all(file.parent().unwrap()).unwrap();
    fs::write(file, text).unwrap();
    load(folder.path())
}

fn load(folder: &Path) -> Result<Templates, String> {
    let templates = Templates::from_dir(folder).map_err(|error| error.to_string())?;
    assert_eq!(templates.ignored(folder).len(), 0);
    Ok(templates)
}

fn programs(templates: &Templates) -> [String; 4] {
    PROGRAMS.map(|name| templates.render(name, &()).unwrap())
}

#[test]
fn unedited_scripts_of_each_release_give_the_present_programs() {
    for release in ["", "0.1.1", "0.1.2", "0.1.3", "0.1.4", "0.1.5", "0.1.6"] {
        let folder = tempfile::tempdir().unwrap();
        let script = r#"git archive "$0:templates" | tar -xC "$1"; find "$1" -type f ! -name '*.sh' ! -path '*/install/*.sh.j2' -delete
            find "$1" -mindepth 1 -type d -empty -delete"#;
        run(program("bash").current_dir(top()).args(["-ec", script, &commit(release)]).arg(folder.path()));
        assert!(programs(&load(folder.path()).unwrap()) == programs(&Templates::embedded()), "{release}");
    }
}

/// With a comment, a copy is no longer the file of its release, so each of its items has to be recognised.
#[test]
fn each_script_of_the_last_releases_adds_only_its_edit() {
    let built_in = programs(&Templates::embedded());
    for release in ["0.1.3", "0.1.4", "0.1.5", "0.1.6"] {
        let tree = format!("{}:templates", commit(release));
        let paths = run(program("git").current_dir(top()).args([
            "ls-tree",
            "-r",
            "--name-only",
            &tree,
            "install",
            "node/actions/visit.sh",
            "backup",
            "guard",
        ]));
        for path in paths
            .lines()
            .filter(|path| Path::new(path).extension().is_some_and(|extension| extension == "sh"))
        {
            let edited = programs(&with_copy(path, &(released(release, path) + "# Ours.\n")).unwrap());
            assert!(edited.iter().any(|script| script.contains("\n# Ours.\n")), "{release} {path}");
            let lines = |script: &str| {
                script
                    .lines()
                    .filter(|line| !line.is_empty() && *line != "# Ours.")
                    .collect::<Vec<_>>()
                    .join("\n")
            };
            assert!(
                edited.iter().zip(&built_in).all(|(edited, built_in)| lines(edited) == lines(built_in)),
                "{release} {path}"
            );
        }
    }
}

#[test]
fn an_edit_follows_its_function_or_is_refused_with_the_reason() {
    let (installer, guard) = (0, 1);
    for (release, path, old, new, expected) in [
        ("0.1.4", "install/disk.sh", "-e /dev/nvme0", "-e /dev/nvme7", Ok((installer, "-e /dev/nvme7"))),
        ("0.1.3", "install/health.sh", "STEADY=5", "STEADY=9", Ok((installer, "\nSTEADY=9\n"))),
        (
            "0.1.4",
            "install/mtu.sh",
            "small_mtu() {",
            "our_helper() { :; }\nsmall_mtu() {\n    our_helper",
            Ok((guard, "\nour_helper() { :; }\n")),
        ),
        (
            "0.1.4",
            "install/install.sh",
            "set -u\n",
            "set -u\n. /etc/ours.sh\n",
            Ok((installer, "\n. /etc/ours.sh\n# --- the start")),
        ),
        (
            "0.1.4",
            "install/fence.sh",
            "writers_of() {",
            "writers_of() {\n    logger ours",
            Err("since 0.1.4, `writers_of` has changed, and is in node/facts/data-users.sh"),
        ),
        ("0.1.4", "install/main.sh", "data) list_data", "data) true", Err("`run_action` no longer exists")),
        (
            "0.1.4",
            "install/disk.sh",
            "disk_is_new() {",
            "our_helper() { run_action; }\ndisk_is_new() {",
            Err("`run_action` no longer exists"),
        ),
        (
            "0.1.4",
            "install/disk.sh",
            "disk_is_new() {",
            "logger ours\ndisk_is_new() {",
            Err("the place for the line `logger ours` is unknown"),
        ),
    ] {
        let original = released(release, path);
        assert!(original.contains(old), "{path}: {old}");
        match (with_copy(path, &original.replace(old, new)), expected) {
            (Ok(templates), Ok((program, text))) => {
                assert!(programs(&templates)[program].contains(text), "{path}: {new}");
            }
            (Err(message), Err(text)) => {
                assert!(message.contains(path) && message.contains(text), "{message}");
            }
            (result, _) => panic!("{path}: {new}: {:?}", result.map(|_| "is accepted")),
        }
    }
}

const PRIVATE_SITE: &str = "
name: club
nodes: {app: {os: debian-12, engine: docker-20.10, hosts: {n: 10.0.0.1}}}
endpoints: {office: {addresses: 192.0.2.0/25}}
services:
  site: {image: 'site:1', domain: club.example.com, listen: 80, health: /, clients: office, volumes: '/srv/site:/data', read-only: true}
";

#[test]
fn a_template_that_drops_a_protection_is_refused_unless_it_is_unedited() {
    let result = |path: &str, text: &str| {
        let rendered = render(&topology(PRIVATE_SITE), &with_copy(path, text)?, &Selection::default());
        let tree = rendered.map_err(|error| error.to_string())?.tree;
        Ok::<String, String>(tree.below("nodes/").map(|(_, file)| &*file.contents).collect())
    };
    for (release, path, protection) in [
        ("0.1.3", "haproxy/haproxy.cfg.j2", "http-request deny"),
        ("0.1.3", "systemd/job.sh.j2", "guard.sh waiting"),
        ("0.1.3", "iptables/firewall.sh.j2", "repair)"),
    ] {
        let old = released(release, path);
        assert!(result(path, &old).unwrap().contains(protection), "{path}");
        let message = result(path, &(old + "# Ours.\n")).unwrap_err();
        assert!(message.contains(path) && message.contains(protection), "{message}");
        assert!(
            result(path, &(released("0.1.4", path) + "# Ours.\n")).unwrap().contains("# Ours."),
            "{path}"
        );
    }
}
