//! Folders of the project under `files`.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use rancher_gen::tree::pack;

use crate::support::cli::assert_says;
use crate::support::fixtures::haproxy::Project;

const FILE: &str = "name: club
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}
services:
  web: {image: 'web:1.0.0', files: {/etc/web: {source: conf}}}
";

fn project(text: &str) -> Project {
    let project = Project::new(text);
    fs::create_dir_all(project.0.path().join("conf/sites")).unwrap();
    project.write("conf/sites/main.conf", "listen 80\n");
    project
}

#[test]
fn only_names_contents_and_the_permission_to_execute_change_the_archive() {
    let project = project(FILE);
    let folder = project.0.path().join("conf");
    let (file, first) = (folder.join("sites/main.conf"), pack(&folder).unwrap());
    fs::File::open(&file).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    fs::set_permissions(&file, fs::Permissions::from_mode(0o660)).unwrap();
    project.write("conf/.DS_Store", "");
    assert_eq!(pack(&folder).unwrap(), first);
    fs::set_permissions(&file, fs::Permissions::from_mode(0o700)).unwrap();
    assert_ne!(pack(&folder).unwrap(), first);
}

#[test]
fn a_folder_that_cannot_work_names_its_cause() {
    type Spoil = fn(&Path) -> std::io::Result<()>;
    let entries: [(Spoil, &str); 5] = [
        (|path| fs::write(path, "-----BEGIN EC PRIVATE KEY-----\n"), "seems to have a secret"),
        (|path| symlink("../../t.yaml", path), "sites/new: this link leads out of the folder"),
        (|path| symlink("/etc/hostname", path), "this link leads out of the folder"),
        (|path| fs::write(path, "#!/bin/sh\r\n"), "this script has Windows line endings"),
        (|path| fs::File::create(path)?.set_len(1 << 36), "more than 32 MiB"),
    ];
    for (spoil, message) in entries {
        let project = project(FILE);
        spoil(&project.0.path().join("conf/sites/new")).unwrap();
        assert_says(&project.run("validate t.yaml"), message);
    }
    for (old, new, message) in [
        ("source: conf", "source: conf/..", "it contains the topology file"),
        ("source: conf", "source: conf, owner: 999", "a folder takes no `mode` and no `owner`"),
        ("image: 'web:1.0.0'", "run: /bin/web", "only a container"),
    ] {
        assert_says(&project(&FILE.replace(old, new)).run("validate t.yaml"), message);
    }
    assert_says(&pack(Path::new("missing")).unwrap_err().to_string(), "missing: No such file");
}

#[test]
fn import_ships_configuration_and_explains_each_path_that_stays() {
    for (volumes, expected) in [
        ("./conf:/etc/web:ro", ""),
        ("./conf/sites/main.conf:/etc/web.conf:ro", ""),
        ("./conf:/docker-entrypoint-initdb.d", ""),
        (
            "./conf:/etc/web",
            "it is not read-only. Copy it to any new node. If no container writes to it, add `:ro`",
        ),
        ("./data:/var/lib/web", "./data stays a path on the node"),
        ("./conf:/etc/web:ro, ./conf/sites:/out", "another mount can write to it"),
        ("./conf:/etc/web:ro, /srv/cache:/etc/web/cache", "it overlaps another mount"),
        ("./absent:/etc/web:ro", "it is missing here"),
        (".:/etc/web:ro", "it is not a part of the project's folder"),
        ("./tls:/etc/tls:ro", "site.key seems to have a secret"),
        ("./home:/root:ro", "config seems to have a secret"),
        ("./home/.kube/config:/config:ro", "config seems to have a secret"),
        ("./conf:/root/.aws:ro", "seems to have a secret"),
    ] {
        let project = project("");
        fs::create_dir(project.0.path().join("tls")).unwrap();
        project.write("tls/site.key", "");
        fs::create_dir_all(project.0.path().join("home/.kube")).unwrap();
        project.write("home/.kube/config", "kind: Config");
        project.write(
            "compose.yaml",
            &format!("name: club\nservices: {{web: {{image: 'web:1', volumes: [{volumes}]}}}}"),
        );
        let printed = project.run("import");
        let written = fs::read_to_string(project.0.path().join("topology.yaml")).unwrap();
        assert_eq!(written.contains("source: conf"), expected.is_empty(), "{volumes}: {printed}");
        assert_says(&printed, expected);
    }
}
