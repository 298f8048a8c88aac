//! Three Docker engines with the rendered firewalls, Compose files and configuration files of one service.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use rancher_gen::tree::Tree;
use rancher_topology::fix::Editor;
use rancher_topology::{Fix, validate};

use crate::support::engine::Engine;
use crate::support::examples::{onto, rendered_with_firewall_off, top};
use crate::support::netns::Namespace;
use crate::support::tools::{installed, program, run};
use crate::support::wait::eventually;

const SERVICE: &str = "store";
const NODES: [(&str, &str); 3] = [("kv-1", "10.0.0.11"), ("kv-2", "10.0.0.12"), ("kv-3", "10.0.0.13")];

/// A stand-in for an official image.
pub(super) struct Image {
    pub(super) name: &'static str,
    /// The recipe that installs the server.
    pub(super) tool: &'static str,
    /// The script in `entrypoints/`.
    pub(super) entrypoint: &'static str,
}

/// Applies the edits of all findings to a bare service until none is left, and returns the topology file.
#[track_caller]
pub(super) fn follow_findings(image: &Image, keys: &str, expected_rounds: usize) -> String {
    let hosts = NODES.map(|(name, address)| format!("{name}: {address}")).join(", ");
    let mut text = format!(
        "name: shop
nodes:
  app: {{os: debian-13, engine: docker-29, hosts: {{{hosts}}}}}
endpoints:
  admins: {{addresses: 198.51.100.0/24, traffic-to: \"app:22\"}}
services:
  {SERVICE}: {{image: \"{}\", placement: app, {keys}}}
",
        image.name
    );
    for _ in 0..expected_rounds {
        let findings = validate(&text).findings;
        let fixes: Vec<&Fix> = findings.iter().filter_map(|finding| finding.fix.as_ref()).collect();
        assert!(!fixes.is_empty() && fixes.len() == findings.len(), "{text}{findings:#?}");
        text = Editor::new(&text).unwrap().apply(&fixes).unwrap_or_else(|| panic!("{text}{findings:#?}"));
    }
    let findings = validate(&text).findings;
    assert!(findings.is_empty(), "{text}{findings:#?}");
    text
}

pub(super) struct Cluster {
    // The engines stop before their volumes are deleted.
    nodes: Vec<Engine>,
    switch: Namespace,
    folder: tempfile::TempDir,
}

impl Cluster {
    pub(super) fn start(text: &str, image: &Image) -> Self {
        let tree = rendered_with_firewall_off(text).tree;
        let (switch, folder) = (Namespace::new("switch"), tempfile::tempdir().unwrap());
        switch.ip("link add lan up type bridge");
        onto(&tree, &folder.path().join("out"));
        fill_image(&folder.path().join("image"), image);
        let mut cluster = Self { nodes: Vec::new(), switch, folder };
        for (name, address) in NODES {
            let node = cluster.node(name, address);
            cluster.start_server(&node, name, &tree, image);
            cluster.nodes.push(node);
        }
        cluster
    }

    /// Repeats a script in the container of a node until it prints `expected`. Fails as soon as a server has exited.
    #[track_caller]
    pub(super) fn expect(&self, node: usize, script: &str, expected: &str) {
        eventually(script, || {
            for engine in &self.nodes {
                let state =
                    engine.docker(&["inspect", "--format={{.State.Status}} {{.RestartCount}}", SERVICE]);
                assert_eq!(
                    state,
                    "running 0",
                    "{:?}",
                    engine.command("docker").args(["logs", SERVICE]).output()
                );
            }
            let mut client = self.nodes[node].command("docker");
            let output =
                client.args(["exec", SERVICE, "timeout", "120", "bash", "-c", script]).output().unwrap();
            String::from_utf8_lossy(&output.stdout).trim() == expected
        });
    }

    fn node(&self, name: &str, address: &str) -> Engine {
        let node = Engine::new();
        node.network.cable("eth0", &self.switch, name);
        node.network.address("eth0", &format!("{address}/24"));
        self.switch.ip(&format!("link set {name} master lan"));
        let script = self.folder.path().join(format!("out/nodes/{name}/iptables/firewall.sh"));
        let state = self.folder.path().join(name);
        run(node.network.command("bash").arg(script).arg("load").env("RANCHER_GEN_STATE", state));
        node
    }

    fn start_server(&self, node: &Engine, name: &str, tree: &Tree, image: &Image) {
        let path = |name: &str| self.folder.path().join(name);
        node.import(&path("image"), "files");
        let mut commit = node.command("docker");
        commit.args(["commit", "--change", "ENTRYPOINT [\"/entrypoint\"]", "--change", "CMD []"]);
        commit.args(["--change", "ENV PATH=/opt/server/usr/bin:/opt/server/usr/sbin:/usr/bin"]);
        run(commit.args([&node.docker(&["create", "files", "/entrypoint"]), image.name]));
        node.create_network(tree, name);

        let etc = node.install(tree, name);
        let files = path(&format!("out/nodes/{name}/files"));
        if files.exists() {
            run(program("cp").arg("-rL").arg(files).arg(&etc));
        }
        let volumes = format!("{}/", path(&format!("{name}-srv")).display());
        for file in ["compose.yaml", "prepare.person.sh"].map(|file| etc.join(file)) {
            // Not every service has something to prepare.
            let text = fs::read_to_string(&file).unwrap_or_default();
            fs::write(file, text.replace("/srv/", &volumes)).unwrap();
        }
        fs::write(etc.join("programs.yaml"), program_mounts(image)).unwrap();
        let start =
            "bash prepare.person.sh; docker compose -f compose.yaml -f programs.yaml up -d --pull never";
        run(node
            .command("bash")
            .current_dir(&etc)
            .args(["-ec", start])
            .env("ERLANG_COOKIE", "cookie-of-a-test"));
    }
}

fn fill_image(root: &Path, image: &Image) {
    fs::create_dir_all(root.join("tmp")).unwrap();
    fs::create_dir_all(root.join("etc")).unwrap();
    fs::write(root.join("etc/passwd"), "root:x:0:0::/tmp:/bin/sh\n").unwrap();
    for folder in ["bin", "lib", "lib64"] {
        symlink(format!("usr/{folder}"), root.join(folder)).unwrap();
    }
    let script = top().join("tests/kernel/products/quorums/entrypoints").join(image.entrypoint);
    fs::copy(script, root.join("entrypoint")).unwrap();
}

/// Returns a Compose file that mounts the programs. Debian's `/usr` has links into `/etc`, also for Java's settings.
fn program_mounts(image: &Image) -> String {
    let server = installed(image.tool).canonicalize().unwrap();
    let mut mounts = vec![format!("{}:/opt/server:ro", server.display())];
    for folder in ["/usr", "/etc/alternatives", "/etc/java-17-openjdk"] {
        if Path::new(folder).exists() {
            mounts.push(format!("{folder}:{folder}:ro"));
        }
    }
    // In a sandbox, even root may not raise its limit of open files to the one that a finding advises.
    serde_json::json!({"services": {SERVICE: {"volumes": mounts, "ulimits": {"nofile": 4096}}}}).to_string()
}
