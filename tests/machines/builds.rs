//! The builds behind a tag, with the installer alone: a real Docker, a registry with a password, and systemd.

use std::fs;

use serde_json::{Value, json};

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::cluster::System;
use crate::support::registry::{CONFIGURE, PASSWORD, push};
use crate::support::tools::{installed, run};

const APP: &str = "127.0.0.1:5000/app:1";

const SERVICES: &str = "registries: {'127.0.0.1:5000': {user: deploy, password: {secret: REGISTRY}}}
x-app: &app {placement: n-1, image: '127.0.0.1:5000/app:1', command: /busybox sleep 3600, stop-signal: KILL}
services:
  db: {placement: n-1, image: 'lab/db:1', command: /busybox httpd -f -p 7000, stop-signal: KILL, listen: 7000, health: {probe: {tcp: 7000}}}
  migrate: {<<: *app, job: true, volumes: '/srv/runs:/runs', command: [/busybox, sh, -c, 'echo $VERSION >>/runs/log']}
  web: {<<: *app, after: migrate}
  worker: {<<: *app, after: db}
";

struct Node(Pair);

impl Node {
    fn new(system: System) -> Self {
        let node = Self(Pair::with_system(system, 1));
        for program in ["registry/usr/bin/docker-registry", "docker/bin/busybox"] {
            let mut copy = node.0.cluster.machines["n-1"]
                .command(&format!("install /dev/stdin /root/$(basename {program})"));
            run(copy.stdin(fs::File::open(installed(program)).unwrap()));
        }
        node.run(&format!("{CONFIGURE}systemd-run /root/docker-registry serve /root/registry.yaml"));
        node.run(&format!("cat >secrets <<'END'\nREGISTRY='{PASSWORD}'\nEND"));
        node.run("touch -d @1 busybox && tar -c busybox | docker import - lab/db:1");
        node
    }

    #[track_caller]
    fn run(&self, command: &str) -> String {
        let install =
            r#"install() { rendered/nodes/n-1/install.sh --no-way-back --secrets secrets --result "$@"; }"#;
        self.0.cluster.run("n-1", &format!("cd /root; {install}\n{command}"))
    }

    #[track_caller]
    fn result(&self, command: &str) -> Value {
        serde_json::from_str(self.run(command).rsplit_once("result ").unwrap().1).unwrap()
    }

    fn copy(&self, services: &str) {
        let head = PAIR.split_once("services:").unwrap().0;
        let script = self.0.cluster.copy("n-1", &self.0.render(&format!("{head}{services}")));
        self.run(&format!("sed -i s/^STEADY=5/STEADY=0/ {script}"));
    }

    /// Builds the image under its tag, and returns the build.
    fn build(&self, version: u8) -> String {
        self.run(&format!("tar -c busybox | docker import -c 'ENV VERSION={version}' - {APP}"));
        self.tagged()
    }

    fn tagged(&self) -> String {
        value_of(&self.result("install --status")["tags"], APP)
    }

    fn record(&self, line: &str) -> Value {
        self.result(&format!("echo {line} | install --record"))
    }

    fn versions(&self) -> String {
        self.run("for name in web worker; do docker exec $name /busybox sh -c 'echo $VERSION'; done | xargs")
    }

    fn starts(&self, names: &str) -> String {
        self.run(&format!("docker inspect -f '{{{{.State.StartedAt}}}}' {names}"))
    }
}

#[track_caller]
fn value_of(rows: &Value, key: &str) -> String {
    let row = rows.as_array().unwrap().iter().find(|row| row[0] == key);
    row.unwrap_or_else(|| panic!("no {key} in {rows}"))[1].as_str().unwrap().to_owned()
}

#[test]
fn containers_run_the_pinned_build_wherever_their_tag_points() {
    run_pinned_builds(&Node::new(System::Debian12));
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_has_the_same_builds_in_the_image_store_of_containerd() {
    let (old, new) = (Node::new(System::Debian12), Node::new(System::DebianUnstable));
    assert_says(&new.run("docker info"), "io.containerd.snapshotter");
    let build = |node: &Node| {
        let settings = "-c 'ENV A=b' -c 'CMD a' -c 'EXPOSE 80' -c 'VOLUME /a' -c 'LABEL a=b' -c 'USER 1' -c 'HEALTHCHECK --interval=5s --retries=2 CMD a'";
        node.copy(SERVICES);
        node.run(&format!("tar -c busybox | docker import {settings} - {APP}"));
        node.tagged()
    };
    let expected = build(&old);
    assert_eq!(build(&new), expected);
    new.0.cluster.use_newest_client("n-1");
    assert_eq!(new.tagged(), expected);
    run_pinned_builds(&new);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_deploys_a_rebuilt_tag_and_rolls_back() {
    let node = Node::new(System::DebianUnstable);
    let cluster = &node.0.cluster;
    cluster.use_newest_client("n-1");
    let head = PAIR.split_once("services:").unwrap().0.replace("count: 2", "count: 1");
    let topology = head.replace("debian-12", "debian-13").replace("20.10.24", "29")
        + SERVICES.split_once('\n').unwrap().1;
    node.copy(SERVICES);
    for version in [1, 2] {
        node.build(version);
        cluster.deploy(&topology, "");
        assert_eq!(node.versions(), format!("{version} {version}"));
    }
    assert_says(&cluster.deploy(&topology, ""), "nothing to do");
    cluster.ends_with(0, "status --audit");
    cluster.ends_with(0, "rollback --yes");
    assert_eq!(node.versions(), "1 1");
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_shows_the_import_that_a_tag_has_moved() {
    let node = Node::new(System::DebianUnstable);
    node.0.cluster.use_newest_client("n-1");
    node.copy(SERVICES);
    node.build(2);
    node.run(&push());
    node.build(1);
    node.run(&format!(
        "set -e; echo 'services: {{web: {{image: \"{APP}\", command: /busybox sleep 600}}}}' >compose.yaml; docker compose up -d
        printf %s '{PASSWORD}' | docker login -u deploy --password-stdin 127.0.0.1:5000; docker pull {APP}"
    ));
    let mut import = node.0.cluster.operator.command(env!("CARGO_BIN_EXE_rancher-gen"));
    import.args(["import", "--from", "10.50.1.11", "--ssh-config", "ssh_config", "--out", "-"]);
    assert_says(&run(import.current_dir(node.0.cluster.desk())), "runs an older image");
    node.run("ctr -n moby images rm $(ctr -n moby images ls -q | grep dangling)");
    assert_says(&run(&mut import), "runs an older image");
}

fn run_pinned_builds(node: &Node) {
    node.copy(SERVICES);
    let second = node.build(2);
    node.run(&push());
    let first = node.build(1);
    node.run("install");
    // Each installation starts these units, and by default systemd allows five starts in ten seconds.
    for unit in ["network@services", "waiting@person"] {
        node.run(&format!("for _ in $(seq 12); do systemctl restart --job-mode=ignore-dependencies rancher-gen-{unit} || exit; done"));
    }
    node.0.cluster.wait_for("n-1", "! systemctl -q is-active rancher-gen-waiting@person");
    let (all, database) = (node.starts("db web worker"), node.starts("db"));

    // The same contents are the same build, although Docker has a new id for them.
    assert_eq!(node.build(1), first);
    node.record(&format!("build {APP} {first}"));
    assert_says(&node.run("install"), "nothing to do");
    assert_eq!(node.starts("db web worker"), all);

    let fetched = node.result(&format!("install --fetch {APP}"));
    assert_eq!((&fetched["fetched"], node.tagged()), (&json!(second), first.clone()));
    let removed = json!([format!("127.0.0.1:5000/app (build {})", &second[..12])]);
    assert_eq!(node.record("keep-builds")["removed-images"], removed);
    node.record(&format!("build {APP} {second}"));
    assert_says(&node.run("! install --pull"), "No registry is known to have that build");
    let source = value_of(&fetched["builds"], &second);
    node.record(&format!("build {APP} 0123 {source}"));
    assert_says(&node.run("! install --pull"), "is another build here");
    assert_eq!(node.record("keep-builds")["removed-images"], removed);
    node.record(&format!("build {APP} {second} {source}"));
    assert_eq!(value_of(&node.result("install --pull")["tags"], APP), first);

    node.record("rerun migrate");
    node.run("install --job migrate");
    assert_eq!([node.run("xargs </srv/runs/log"), node.tagged()], ["1 2", &first]);
    node.run("install --hold");
    assert_eq!(node.versions(), "1 2");
    node.run("install");
    assert_eq!([node.versions(), node.starts("db")], ["2 2", &database]);
    assert_eq!(value_of(&node.result("install --inspect")["running-builds"], "web"), second);

    // A shared network gives the containers a supervising unit. The first build is in no registry.
    node.copy(&format!("{SERVICES}  side: {{<<: *app, network-of: db}}\n"));
    node.run("install && docker image prune -f");
    node.record(&format!("build {APP} {first}"));
    node.run("install");
    assert_eq!(node.versions(), "1 1");
    assert_eq!(node.record("keep-builds")["removed-images"], removed);
    node.run("install --uninstall && ! docker images | grep rancher-gen-");
}
