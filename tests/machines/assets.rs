//! The key `assets`, with images that have no shell. Each container says which files it sees.

use std::fs::File;

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, System};
use crate::support::edit::Edit as _;
use crate::support::tools::{installed, run};

const STORE: &str = "/var/lib/rancher-gen/assets/web/site+assets";

/// Each version has one file with its own name, one that all have, and a hidden one. Only the image's user can read them.
const IMAGES: &str = r#"mkdir /tmp/image && cd /tmp/image && install /dev/stdin busybox || exit
for version in 1 2 3 4 5; do
    rm -rf site && mkdir -p site/real/css site/empty && ln -s real site/assets
    for file in manifest "css/$version.css" ".hidden-$version"; do echo "$version" >"site/real/$file"; done
    chown -R 33 site && chmod -R go= site
    tar --mtime=@1 --sort=name -c . | docker import -c 'USER 33' -c 'ENTRYPOINT ["/busybox", "httpd", "-f", "-p", "8000", "-h", "/site"]' - "site:$version" || exit
done"#;

fn lab(system: System, count: usize) -> Pair {
    let pair = Pair::with_system(system, count);
    for (name, machine) in &pair.cluster.machines {
        pair.cluster.wait_for(name, "docker info");
        run(machine.command(IMAGES).stdin(File::open(installed("docker/bin/busybox")).unwrap()));
    }
    pair
}

fn file(count: usize, version: u8, keys: &str) -> String {
    let head = PAIR.split_once("services:").unwrap().0.replace("count: 2", &format!("count: {count}"));
    format!(
        "{head}services:
  web: {{image: 'site:{version}', placement: n, publish: '8000:8000', stop-signal: KILL, restart: always,
    health: {{probe: {{command: [/busybox, 'true']}}, interval: 1s}}, {keys}}}"
    )
}

/// Returns the manifest that a container sees, its hidden files, and the contents of its style sheets.
#[track_caller]
fn seen(cluster: &Cluster, node: &str, container: &str) -> String {
    let script = "cd /site/assets && echo $(/busybox cat manifest) .h* css $(/busybox cat css/*)";
    cluster.run(node, &format!("docker exec {container} /busybox sh -c '{script}'"))
}

#[test]
fn each_container_has_its_own_manifest_and_the_files_of_the_neighbouring_versions() {
    const KEYS: &str = "update: start-first, assets: /site/assets";
    let mut pair = lab(System::Debian12, 1);
    let cluster = &pair.cluster;
    let web = |cluster: &Cluster| seen(cluster, "n-1", "web");
    cluster.deploy(&file(1, 1, "update: start-first"), "");

    let container = cluster.run("n-1", "docker ps -aq");
    for folder in ["/site/absent", "/site/empty", "/busybox"] {
        let message =
            format!("no service was changed, because the assets of web cannot be copied from {folder}");
        cluster.deploy_fails(&file(1, 2, &format!("assets: {folder}")), "", &message);
    }
    assert_eq!(cluster.run("n-1", "docker ps -aq"), container);

    // The version from before the key counts as the previous one.
    cluster.deploy(&file(1, 2, KEYS), "");
    assert_eq!(web(cluster), "2 .hidden-2 css 1 2");

    // By hand, and with a stand-in.
    let install = cluster.copy("n-1", &pair.render(&file(1, 3, KEYS)));
    cluster.run("n-1", &format!("{install} --stand-in web"));
    assert_eq!(web(cluster), "2 .hidden-2 css 1 2 3");
    assert_eq!(seen(cluster, "n-1", "rancher-gen-stand-in.web"), "3 .hidden-3 css 1 2 3");
    cluster.run("n-1", "docker restart web");
    assert_eq!(web(cluster), "2 .hidden-2 css 1 2 3");
    cluster.run("n-1", &install);
    assert_eq!(web(cluster), "3 .hidden-3 css 1 2 3");

    cluster.deploy(&file(1, 4, KEYS), "");
    assert_eq!(web(cluster), "4 .hidden-4 css 2 3 4");
    assert_eq!(
        cluster.run(
            "n-1",
            &format!(
                "cd /var/lib/rancher-gen/assets && echo */* && cat {STORE}/own/*/manifest | sort | xargs"
            )
        ),
        "web/site+assets\n3 4"
    );
    assert_says(&cluster.deploy(&file(1, 4, KEYS), ""), "nothing to do");
    cluster.ends_with(0, "status --audit");
    cluster.ends_with(0, "rollback --yes");
    assert_eq!(web(cluster), "2 .hidden-2 css 2 3 4");

    // The unit follows a tag that has moved, and so do the assets.
    cluster.run("n-1", "docker tag site:5 site:2");
    pair.cluster.off("n-1");
    pair.cluster.on("n-1");
    let cluster = &pair.cluster;
    cluster.wait_for("n-1", "systemctl is-active rancher-gen-person");
    assert_eq!(web(cluster), "5 .hidden-5 css 2 4 5");

    cluster.run(
        "n-1",
        "/var/lib/rancher-gen/folder/install.sh --uninstall && test ! -e /var/lib/rancher-gen/assets",
    );
}

fn all_replicas_get_the_new_files_first(system: System) {
    let Pair { cluster, .. } = lab(system, 2);
    cluster.deploy(&file(2, 1, "assets: /site/assets"), "");
    // The first node fails with the new version, so the second one is never installed.
    let broken = file(2, 2, "assets: /site/assets, entrypoint: [/busybox, 'false']").edited("always", "'no'");
    cluster.deploy_fails(&broken, "", "web");
    assert_eq!(seen(&cluster, "n-2", "web"), "1 .hidden-1 css 1 2");

    cluster.deploy(&file(2, 3, "assets: /site/assets"), "");
    for node in ["n-1", "n-2"] {
        assert_eq!(seen(&cluster, node, "web"), "3 .hidden-3 css 1 2 3");
    }
    cluster.deploy(&file(2, 3, ""), "");
    assert_eq!(seen(&cluster, "n-1", "web"), "3 .hidden-3 css 3");
    cluster.run("n-1", "test ! -e /var/lib/rancher-gen/assets");
}

#[test]
fn all_replicas_get_the_new_files_before_the_first_is_replaced() {
    all_replicas_get_the_new_files_first(System::Debian12);
}

#[test]
fn the_newest_docker_gives_all_replicas_the_new_files() {
    all_replicas_get_the_new_files_first(System::DebianUnstable);
}
