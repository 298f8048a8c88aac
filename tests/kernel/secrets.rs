//! The installer reads `secrets.env` and inserts its values. Bash, Python and Compose read the results.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use proptest::prelude::*;

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::engine::Engine;
use crate::support::examples::{onto, rendered_with_firewall_off, without_docs};
use crate::support::fixtures::containers::app;
use crate::support::fixtures::secrets::{AWKWARD, encodings, line};
use crate::support::machine::Machine;
use crate::support::tools::{installed, python, run};

/// A node with one host process, whose systemd is a stub. The file `/etc/app.conf` has each form of the secret `A`.
struct Node {
    machine: Machine,
    folder: PathBuf,
}

const FORMS: &str = "${{ secret A }}|${{ secret A url }}|${{ secret A json }}|${{ secret A shell }}";

impl Node {
    fn new() -> Self {
        let machine = Machine::new();
        fs::create_dir_all(machine.path("etc/rancher-gen")).unwrap();
        let node = Self { folder: machine.path("out/nodes/n-1"), machine };
        node.render(FORMS);
        node
    }

    /// Renders the node without a firewall, and without the wait for its health.
    fn render(&self, text: &str) {
        let keys = format!(
            "run: 'serve ${{{{ secret A }}}}', environment: {{V: '{text}'}}, files: {{/etc/app.conf: '{text}'}}"
        );
        let _ = fs::remove_dir_all(self.machine.path("out"));
        onto(&without_docs(&app("29", &keys).edited("docker-29", "none")).tree, &self.machine.path("out"));
        fs::remove_dir_all(self.folder.join("iptables")).unwrap();
        fs::remove_file(self.folder.join("systemd/rancher-gen-firewall.service")).unwrap();
        let script = fs::read_to_string(self.folder.join("install.sh")).unwrap();
        fs::write(
            self.folder.join("install.sh"),
            script.replace("    wait_until_healthy $PROCESSES", "    : $PROCESSES"),
        )
        .unwrap();
    }

    fn write(&self, secrets: impl AsRef<[u8]>) {
        fs::write(self.machine.path("etc/rancher-gen/secrets.env"), secrets).unwrap();
    }

    fn install(&self) -> String {
        self.machine.done(&self.folder, &["--any-host", "--diff"])
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.machine.path(path)).unwrap()
    }

    /// Returns a variable of an environment file, as a shell reads it.
    fn sourced(&self, path: &str, name: &str) -> String {
        run(self.machine.command("bash").args(["-ec", ". \"$0\"; printf %s \"${!1}\"", path, name]))
    }
}

fn all_forms(value: &str) -> String {
    format!("{value}|{}", encodings(value).join("|"))
}

#[test]
fn the_installer_and_a_shell_read_a_handwritten_file_in_one_way() {
    let node = Node::new();
    for (written, value) in [
        ("A=plain", "plain"),
        ("\u{FEFF}A=plain\r\n\r\n# note\r\n", "plain"),
        ("; note\n  export A = two words \t\n", "two words"),
        ("A=$HOME`id`;~&(x)#y\n", "$HOME`id`;~&(x)#y"),
        ("A=#x\n", "#x"),
        ("A=it's\n", "it's"),
        ("A=a\\$b\n", "a$b"),
        ("A='a\\nb \"c\" $d' \n", "a\\nb \"c\" $d"),
        ("A=\"a\\nb \\\"c\\\" $d \\$e \\\\\"\n", "a\\nb \"c\" $d $e \\"),
        ("A='one \r\nB=\"two\r\n'\r\n", "one \nB=\"two\n"),
        ("A=\"one\\\ntwo\"\n", "onetwo"),
        ("A=first\nA=last\n", "last"),
    ] {
        node.write(written);
        node.install();
        assert_eq!(node.read("etc/app.conf"), all_forms(value), "{written:?}");
        assert_eq!(node.sourced("/etc/rancher-gen/secrets.env", "A"), value, "{written:?}");
        assert!(!node.install().contains("put "), "{written:?}");
    }
    let clean = "# note\n\nB='x y'\nA=a!b#c\nC=\"\\$\"\n";
    node.write(clean);
    node.install();
    assert_eq!(node.read("etc/rancher-gen/secrets.env"), clean);
}

#[test]
fn a_line_without_a_clear_meaning_is_refused_by_its_number() {
    let node = Node::new();
    for (written, message) in [
        (&b"B=x\nA=hunter2\\\nC=y\n"[..], "secrets.env:2: a backslash would be lost"),
        (b"A=hunter2\\new\n", "secrets.env:1: a backslash would be lost"),
        (b"A=\"hunter2\nC=y\n", "secrets.env:1: the quote is not closed"),
        (b"A='hunter2\nC='y'\n", "secrets.env:1: text follows the closing quote"),
        (b"B='x\ny'\nA=\"hunter2\" # old\n", "secrets.env:3: text follows the closing quote"),
        (b"A= # hunter2\n", "secrets.env:1: it is unclear whether # starts a comment"),
        (b"A=hunter2 # old\n", "secrets.env:1: it is unclear whether # starts a comment"),
        (b"A=x\nhunter2\nB: hunter2\n", "needs quotes /etc/rancher-gen/secrets.env:3: expected NAME=VALUE"),
        (b"A=hunter2\rB=y\r", "secrets.env:1: it contains a carriage return"),
        (b"# C:\\\nA=hunter2\n", "secrets.env:1: old versions of systemd"),
        (b"A=old\nexport A=hunter2\n", "secrets.env:2: systemd ignores a line with export"),
        (b"A=hunter2\xe9\n", "it cannot be read as UTF-8"),
    ] {
        node.write(written);
        let before = node.machine.state();
        let refusal = node.machine.refused(&node.folder, &["--any-host"]);
        assert_says(&refusal, message);
        assert!(!refusal.contains("hunter2"), "{refusal}");
        node.machine.is_as(&before, message);
    }
}

#[test]
fn a_log_shows_neither_a_replaced_value_nor_the_rest_of_a_longer_one() {
    let node = Node::new();
    node.write("B=hunter2\nC=hunter2-admin\nA=old/value\n");
    let (given, bin) = (node.machine.path("given"), node.machine.path("bin"));
    fs::write(&given, "A=new\n").unwrap();
    crate::support::lab::script(
        &bin,
        "journalctl",
        "#!/bin/sh\necho 'a hunter2-admin b old/value c old%2Fvalue d'\n",
    );
    let script = fs::read_to_string(node.folder.join("install.sh")).unwrap();
    fs::write(node.folder.join("install.sh"), script.replace("    : $PROCESSES", "    unit_failed app"))
        .unwrap();
    let refusal = node.machine.refused(&node.folder, &["--any-host", "--secrets", given.to_str().unwrap()]);
    assert_says(&refusal, "a *** b *** c *** d");
}

/// Returns the files below `folder` that contain `text` and that other users than root can read.
fn readable_with(folder: &Path, text: &str) -> Vec<PathBuf> {
    let is_open =
        |path: &Path| fs::symlink_metadata(path).is_ok_and(|own| own.permissions().mode() & 0o044 != 0);
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let found = entries.filter(|path| is_open(path) && !path.is_symlink()).flat_map(|path| {
        if path.is_dir() {
            return readable_with(&path, text);
        }
        Vec::from_iter(String::from_utf8_lossy(&fs::read(&path).unwrap()).contains(text).then_some(path))
    });
    found.collect()
}

/// Checks that Python and a shell decode the encodings of a value.
const DECODE: &str = "import json, subprocess, sys, urllib.parse
value, url, inside, word = sys.argv[1:]
assert urllib.parse.unquote(url) == value == urllib.parse.unquote(urllib.parse.urlsplit(f'db://u:{url}@h/').password)
assert json.loads(f'\"{inside}\"') == value
assert subprocess.check_output(['sh', '-c', 'printf %s ' + word]).decode() == value";

#[test]
fn every_value_arrives_and_reaches_no_rendered_file_or_message() {
    // No encoding changes this part of each value.
    const MARK: &str = "Zx9Mark4Qy";
    let node = Node::new();
    let piece =
        prop_oneof![proptest::sample::select(AWKWARD.to_vec()).prop_map(str::to_owned), "[ -~\n\té]{0,12}"];
    let given = node.machine.path("given");
    proptest!(crate::support::cases::seeded(30), |(before in &piece, after in &piece, literal in "[$ {}a]{0,4}")| {
        let value = format!("{before}{MARK}{after}");
        let [url, json, shell] = encodings(&value);
        run(python().args(["-c", DECODE, &value, &url, &json, &shell]));
        fs::write(&given, line("A", &value)).unwrap();
        node.render(&format!("{literal}.$${{{{ secret A }}}}{FORMS}{literal}"));
        let mut printed = node.machine.done(&node.folder, &["--any-host", "--diff", "--secrets", given.to_str().unwrap()]);
        let expected = format!("{literal}.${{{{ secret A }}}}{}{literal}", all_forms(&value));
        prop_assert_eq!(&node.read("etc/app.conf"), &expected);
        let variables = "/var/lib/rancher-gen/processes/app/secrets.env";
        prop_assert_eq!(&node.sourced(variables, "V"), &expected);
        prop_assert_eq!(&node.sourced(variables, "RANCHER_GEN_SECRET_A"), &value);
        for folder in ["out", "etc/rancher-gen", "etc/systemd", "var-lib", "run"] {
            prop_assert_eq!(readable_with(&node.machine.path(folder), MARK), Vec::<PathBuf>::new());
        }
        prop_assert_eq!(fs::metadata(node.machine.path("etc/app.conf")).unwrap().permissions().mode() & 0o777, 0o600);

        // The installed file still has the value when the new one has no secret.
        node.render("plain");
        printed += &node.machine.done(&node.folder, &["--any-host", "--diff", "--dry-run"]);
        prop_assert!(printed.contains("/etc/app.conf changes") && !printed.contains(MARK), "{printed}");
    });
}

#[test]
fn containers_get_secrets_within_text_in_every_format() {
    assert_containers_get_secrets(&[
        ("1.10.3", "docker-compose"),
        ("1.12.6", "docker-compose"),
        ("20.10.24", "docker compose"),
    ]);
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn containers_get_secrets_within_text_from_the_newest_compose() {
    assert_containers_get_secrets(&[("20.10.24", installed("bin/docker-compose-5").to_str().unwrap())]);
}

/// A case has the engine of the topology, and the command for Compose.
fn assert_containers_get_secrets(cases: &[(&str, &str)]) {
    let engine = Engine::new();
    engine.image("lab/app:1", false);
    let (text, value) = (format!("{{\"$a\": {FORMS}}} ${{b}}$"), AWKWARD.concat());
    let expected = format!("{{\"$a\": {}}} ${{b}}$", all_forms(&value));
    for (version, compose) in cases {
        let keys = format!(
            "image: 'lab/app:1', network: bridge, stop-signal: KILL, environment: {{V: '{text}'}}, \
             entrypoint: [/busybox, sh, -c, '/busybox sleep 999', '{text}'], command: ['{text}'], \
             health: {{probe: {{command: [/busybox, sh, -c, 'echo \"$0\"; test \"$0\" = \"$V\" -a ! -e /broken', '{text}']}}}}"
        );
        let etc = engine.install(&rendered_with_firewall_off(&app(version, &keys)).tree, "n-1");
        fs::write(etc.join("secrets.env"), line("A", &value)).unwrap();
        let shell = |script: &str| run(engine.command("bash").current_dir(&etc).args(["-ec", script]));
        shell(&format!(
            "shellcheck prepare.person.sh health.sh; set -a; . ./secrets.env; bash prepare.person.sh
             . ../state/secrets/person/encoded.env; {compose} -f compose.yaml up -d"
        ));
        let live: serde_json::Value = serde_json::from_str(&shell("docker inspect app")).unwrap();
        let config = &live[0]["Config"];
        assert_eq!([&config["Entrypoint"][4], &config["Cmd"][0]], [&expected; 2], "{version}");
        assert!(*version == "1.10.3" || config["Healthcheck"]["Test"][5] == expected, "{config}");
        let failure =
            shell("bash health.sh app; docker exec app /busybox touch /broken; ! bash health.sh app 2>&1");
        assert!(failure.contains("***") && !failure.contains("END"), "{failure}");
        shell("docker rm -f app");
    }
}
