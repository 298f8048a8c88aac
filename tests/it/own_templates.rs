//! Users' templates, in `--templates`.

use std::error::Error as _;
use std::fs;

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;

use crate::support::edit::Edit as _;
use crate::support::examples::{top, topology};

const PRIVATE_SITE: &str = "
name: club
nodes: {app: {os: debian-13, engine: docker-26, hosts: {n: 10.0.0.1, m: 10.0.0.2}}}
endpoints: {office: {addresses: 192.0.2.0/25}}
services:
  site: {image: 'site:1', placement: app, domain: club.example.com, listen: 80, health: /, clients: office}
  db: {image: 'db:1', placement: n, volumes: '/srv/db:/data'}
";

const DISK: &str = "node/changes/host/disk.sh";

fn built_in(path: &str) -> String {
    fs::read_to_string(top().join("templates").join(path)).unwrap()
}

/// Returns the text of all files of the node, or the error.
fn rendered_with(files: &[(&str, &str)]) -> Result<String, String> {
    let folder = tempfile::tempdir().unwrap();
    for (path, text) in files {
        let file = folder.path().join(path);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
    let templates = Templates::from_dir(folder.path())
        .map_err(|error| error.source().map_or_else(|| error.to_string(), ToString::to_string))?;
    assert_eq!(templates.ignored(folder.path()).len(), 0);
    let rendered = render(&topology(PRIVATE_SITE), &templates, &Selection::default());
    let tree = rendered.map_err(|error| error.to_string())?.tree;
    Ok(tree.below("nodes/").map(|(_, file)| &*file.contents).collect())
}

#[test]
fn a_part_of_the_installer_is_replaced_by_a_script_or_by_a_template() {
    let ours = "our_id() { docker inspect -f '{{.Id}}' \"${#X[@]}\"; }\n. /etc/ours.sh\n";
    let script = built_in(DISK) + ours;
    assert!(rendered_with(&[(DISK, &script)]).unwrap().contains(ours));

    let name = format!("{DISK}.j2");
    let template = format!("{{% raw %}}\n{}{{% endraw %}}\nOURS={{{{ 1 + 1 }}}}\n", built_in(DISK));
    assert!(rendered_with(&[(&name, &template)]).unwrap().contains("\nOURS=2\n"));

    let message = rendered_with(&[(DISK, &script), (&name, &template)]).unwrap_err();
    assert!(message.contains("remove one of them"), "{message}");
}

#[test]
fn a_script_that_lacks_a_function_is_refused() {
    let path = "node/state/folder.sh";
    let script = built_in(path).edited("\nwas_healthy()", "\n# was_healthy()");
    let message = rendered_with(&[(path, &script)]).unwrap_err();
    assert!(message.contains(&format!("{path}: it does not define `was_healthy`\n")), "{message}");
}

#[test]
fn a_template_that_drops_a_protection_is_refused() {
    for (path, protection) in [
        ("haproxy/requests.cfg.j2", "http-request deny"),
        ("haproxy/requests.cfg.j2", ":busy if"),
        ("haproxy/backend.cfg.j2", ":second"),
        ("haproxy/initial.state.j2", ":second"),
        ("iptables/firewall.sh.j2", "repair)"),
        ("systemd/job.sh.j2", "guard.sh waiting"),
        ("systemd/job.sh.j2", "/stand-ins"),
        ("node/changes/host/ports.sh", "/installer/"),
        ("node/system/mtu.sh", "%/installer"),
    ] {
        let text = built_in(path);
        assert!(rendered_with(&[(path, &text)]).is_ok(), "{path}");
        let message = rendered_with(&[(path, &text.replace(protection, "other"))]).expect_err(path);
        assert!(message.contains(path) && message.contains(protection), "{message}");
    }
}
