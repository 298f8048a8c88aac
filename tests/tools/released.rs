//! Backward compatibility with the released versions: commands and their options, JSON, topology files and rendered trees.
//!
//! The files `COMMIT` in `tests/released` name the releases. The default suites have only the program of the newest one.
//! The tests in `older` need the others, for the files that those have stored.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use rancher_topology::migration::from_0_1;
use serde_json::Value;

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{renderable, top};
use crate::support::fixtures::audit;
use crate::support::fixtures::open_ports::plain;
use crate::support::fixtures::released::{SMALL, assert_keeps_shape, shape};
use crate::support::tools::{self, installed, program, released_program};

/// A topology file that came with a release, and an edit for `diff` and `plan`: its path, the old text and the new text.
type Example = (&'static str, &'static str, &'static str);

const EXAMPLES: [Example; 13] = [
    ("rancher-1-ha-aws/as-written.yaml", "/tcp, from: ", "/udp, from: "),
    ("rancher-1-ha-aws/hardened.yaml", "/tcp, from: ", "/udp, from: "),
    ("init.yaml", "/tcp, from: ", "/udp, from: "),
    ("patroni/topology.yaml", "placement: monitor", "placement: lb-1"),
    ("web-aws/topology.yaml", "count: 3", "count: 2"),
    ("shop/topology.yaml", "count: 2", "count: 3"),
    ("rancher-rke2/topology.yaml", "count: 1", "count: 2"),
    ("rancher-rke2-aws/topology.yaml", "count: 3", "count: 5"),
    ("rancher-k3s-aws/topology.yaml", "count: 2", "count: 3"),
    ("rented-servers/topology.yaml", "shop:1.0.0", "shop:1.0.1"),
    ("django/topology.yaml", "postgres:17.6", "postgres:17.7"),
    ("socket-io/topology.yaml", "sticky: true", "sticky: false"),
    ("three-servers/topology.yaml", "s3: 192.0.2.201", "s4: 192.0.2.202"),
];

struct Release {
    version: &'static str,
    examples: &'static [Example],
}

const V0_1_6: Release = Release { version: "0.1.6", examples: &EXAMPLES };

/// Statements about a program, one in each line.
type Facts = BTreeSet<String>;

impl Release {
    /// Returns its folder below `tests/released` and `.tools/released`.
    fn folder(&self) -> &str {
        if self.version == "0.1.0" { "." } else { self.version }
    }

    fn path(&self, name: &str) -> PathBuf {
        installed("released").join(self.folder()).join(name)
    }

    /// Returns each example with its [`upgrade_folder`].
    fn upgrades(&self) -> impl Iterator<Item = (String, tempfile::TempDir)> {
        self.files().map(|file| (file.clone(), upgrade_folder(&file)))
    }

    fn files(&self) -> impl Iterator<Item = String> {
        self.examples.iter().map(|(name, ..)| self.path("examples").join(name).to_str().unwrap().to_owned())
    }

    fn run(&self, folder: &Path, arguments: &[&str]) {
        tools::run(Command::new(released_program(self.version)).args(arguments).current_dir(folder));
    }

    /// Returns what `observe` finds out about the program of this release, and about today's.
    fn facts(&self, observe: impl Fn(&Path) -> Facts) -> [Facts; 2] {
        [observe(&released_program(self.version)), observe(Path::new(env!("CARGO_BIN_EXE_rancher-gen")))]
    }

    /// Asserts that everything that `observe` finds out about this release is still true.
    fn assert_keeps(&self, subject: &str, observe: impl Fn(&Path) -> Facts) {
        let [before, after] = self.facts(observe);
        let lost: Vec<_> = before.difference(&after).collect();
        assert!(!before.is_empty() && lost.is_empty(), "{subject} of {} lost: {lost:#?}", self.version);
    }

    /// Runs commands on each example, which is `old.yaml`, and on its edited copy `new.yaml`. Returns the shape of their JSON.
    fn shape_for_examples(&self, program: &Path, commands: &[&str]) -> Facts {
        let mut facts = Facts::new();
        for (file, (name, from, to)) in self.files().zip(self.examples) {
            let folder = tempfile::tempdir().unwrap();
            // An example can name files beside it.
            tools::run(
                tools::program("cp").arg("-rT").arg(Path::new(&file).parent().unwrap()).arg(folder.path()),
            );
            let text = fs::read_to_string(&file).unwrap();
            fs::write(folder.path().join("new.yaml"), text.edited_once(from, to)).unwrap();
            fs::write(folder.path().join("old.yaml"), text).unwrap();
            for command in commands {
                facts.extend(shape(&format!("{name}: {command}"), &json(program, folder.path(), command)));
            }
        }
        facts
    }
}

/// Returns a folder with the file as `released.yaml`, and as `today.yaml` with the keys that keep what the release did.
fn upgrade_folder(file: &str) -> tempfile::TempDir {
    let (file, folder) = (Path::new(file), tempfile::tempdir().unwrap());
    tools::run(program("cp").arg("-rT").arg(file.parent().unwrap()).arg(folder.path()));
    fs::copy(file, folder.path().join("released.yaml")).unwrap();
    let accepted = fs::read_to_string(renderable(file, folder.path())).unwrap();
    fs::write(folder.path().join("today.yaml"), from_0_1(&accepted, None)).unwrap();
    folder
}

fn json(program: &Path, folder: &Path, command: &str) -> Value {
    let arguments = command.split(' ').chain(["--format", "json"]);
    let output = Command::new(program).args(arguments).current_dir(folder).output().unwrap();
    serde_json::from_slice(&output.stdout).unwrap_or_else(|error| {
        let message = String::from_utf8_lossy(&output.stderr);
        panic!("`{} {command}` prints no JSON: {error}\n{message}", program.display())
    })
}

const TOPOLOGY_COMMANDS: [&str; 8] = [
    "validate old.yaml",
    "show old.yaml",
    "flows old.yaml",
    "matrix old.yaml",
    "simulate old.yaml",
    "tighten old.yaml",
    "reach old.yaml internet 10.0.0.0/8 --port 22/tcp",
    "diff old.yaml new.yaml",
];

#[test]
fn json_keeps_every_key_of_0_1_6_with_its_type() {
    let release = V0_1_6;
    let [mut before, after] = release.facts(|program| {
        let commands = [TOPOLOGY_COMMANDS.as_slice(), &["plan old.yaml new.yaml"]].concat();
        let mut facts = release.shape_for_examples(program, &commands);
        for command in [
            "flows web-aws/topology.yaml --hops",
            "reach web-aws/topology.yaml internet nginx",
            "reach web-aws/topology.yaml nginx store",
            "simulate patroni/topology.yaml --fail db-1 --fail db-2",
            "products",
            "products etcd",
        ] {
            facts.extend(shape(command, &json(program, &release.path("examples"), command)));
        }
        let command = "rules open docker-28.5.txt";
        facts.extend(shape(command, &json(program, &top().join("tests/hosts"), command)));
        facts
    });
    // The changelog names these: editions and their column are gone, and only the rendered folder has the text of Patroni's file.
    before.retain(|fact| {
        !fact.contains(": .edition")
            && !fact.contains(".keeps-soft-limit")
            && !fact.contains("three-servers/topology.yaml: show old.yaml: .services.db.files[].text")
    });
    assert_keeps_shape(&before, &after);
}

/// Returns the files that decide whether a container is recreated or a job runs again, without their comments.
fn definitions(tree: &Path) -> BTreeMap<String, String> {
    let mut find = program("find");
    find.args(["nodes", "-type", "f", "(", "-name", "compose*.yaml", "-o", "-name", "jobs.list"]);
    find.args(["-o", "-path", "nodes/*/files/*", ")", "!", "-path", "*/processes/*"]);
    let mut files = BTreeMap::new();
    for path in tools::run(find.current_dir(tree)).lines() {
        let text = fs::read_to_string(tree.join(path)).unwrap();
        let is_compose = path.contains("/compose");
        // The changelog says that PostgreSQL's container is replaced for its shared memory.
        let is_compared = |line: &&str| !line.starts_with('#') && !line.starts_with("    shm_size: ");
        let lines: Vec<_> = text.lines().filter(|line| !is_compose || is_compared(line)).collect();
        files.insert(path.replace("/installer/", "/"), lines.join("\n"));
    }
    files
}

#[test]
fn files_of_0_1_6_keep_their_host_ports_and_the_definitions_of_their_containers() {
    assert_keeps_definitions(&V0_1_6);
}

/// `install.sh` restarts or reloads a host process if these digests change.
///
/// A database with `placement` reloads for its monitor, and its setup job runs again. `database::released` shows that on machines.
/// A proxy reloads for `acme.sh` and for its log, so its other files and lines are compared instead.
#[test]
fn files_of_0_1_6_keep_the_settings_of_their_host_processes() {
    let mut compared = 0;
    for (file, folder) in V0_1_6.upgrades() {
        // Without this edition, the processes restart for their sandboxes.
        let released = folder.path().join("released.yaml");
        let text = fs::read_to_string(&released).unwrap();
        if !text.contains("\nedition: 2027") {
            fs::write(released, text + "\nedition: 2027\n").unwrap();
        }
        V0_1_6.run(folder.path(), &["render", "released.yaml", "--only", "install", "--out", "released"]);
        rancher_gen(folder.path(), &["render", "today.yaml", "--only", "install", "--out", "now"]);
        let [before, after] = ["released", "now"].map(|tree| {
            let search = r"{
                grep -rE --include=settings '^(definition|contents)' nodes |
                    grep -v -e /db/settings:contents -e /db-setup/ -e /haproxy/settings:contents
                find nodes -path '*/processes/haproxy/files/*' -type f ! -name acme.sh ! -name haproxy.cfg -exec sha256sum {} +
                grep -rnv --include=haproxy.cfg -e '^ *#' -e log-format -e ' slow' -e 'txn[.]start' -e 'txn[.]path) path$' nodes |
                    awk -F: '{ $2 = ++lines[$1]; print }'
            } | sort";
            tools::run(program("sh").args(["-c", search]).current_dir(folder.path().join(tree)))
        });
        assert_eq!(after, before, "{file}");
        compared += before.lines().count();
    }
    assert!(compared > 30, "{compared}");
}

/// Compose compares definitions after it has expanded their variables. A node of an earlier release sets none for a port.
fn with_first_ports(definitions: &str) -> String {
    let Some((before, variable)) = definitions.split_once("${RANCHER_GEN_PORT_") else {
        return definitions.to_owned();
    };
    let (default, after) = variable.split_once(":-").unwrap().1.split_once('}').unwrap();
    format!("{before}{default}{}", with_first_ports(after))
}

/// The setup job of a database has a new program, and a repetition changes nothing.
fn without_setup_job(definitions: &str) -> String {
    match definitions.strip_prefix("db-setup\t").and_then(|rest| rest.split_once('\t')) {
        Some((_digest, rest)) => rest.to_owned(),
        None => definitions.to_owned(),
    }
}

/// The node chooses the image and the host ports of a temporary container.
fn without_images_and_ports(definitions: &str) -> String {
    let mut kept = Vec::new();
    let mut is_chosen = false;
    for line in definitions.lines() {
        if !line.starts_with("      - ") {
            is_chosen = line.starts_with("    image: ") || line == "    ports:";
        }
        if !is_chosen {
            kept.push(line);
        }
    }
    kept.join("\n")
}

/// The host ports are a part of the definitions.
fn assert_keeps_definitions(release: &Release) {
    let sites = top().join("tests/released/0.1.3/sites.yaml").to_str().unwrap().to_owned();
    let mut compared = 0;
    for (file, folder) in release.upgrades().chain([(sites.clone(), upgrade_folder(&sites))]) {
        release.run(folder.path(), &["render", "released.yaml", "--out", "released"]);
        let now = rancher_gen(folder.path(), &["render", "today.yaml", "--out", "now"]);
        assert_eq!(now.code, Some(0), "{}", now.err);
        let after = definitions(&folder.path().join("now"));
        for (path, before) in definitions(&folder.path().join("released")) {
            // The variables for the ports came with 0.1.5.
            let comparable =
                |text: &String| if release.version < "0.1.5" { with_first_ports(text) } else { text.clone() };
            let is_temporary = path.contains("/stand-ins/") || path.contains("/backups/");
            let fixed_part = if is_temporary { without_images_and_ports } else { without_setup_job };
            let now = after.get(&path).map(|text| fixed_part(&comparable(text)));
            assert_eq!(now, Some(fixed_part(&before)), "{path} of {file}");
            compared += 1;
        }
    }
    assert!(compared > 30, "{compared}");
}

/// Lists what a JSON Schema promises about each path: its types, its fixed values, and its required keys.
fn promises(root: &Value, schema: &Value, path: &str, all: &mut BTreeSet<String>) {
    let list = |key: &str| match &schema[key] {
        Value::Null => Vec::new(),
        Value::Array(items) => items.iter().collect(),
        one => vec![one],
    };
    for (key, verb) in [("type", "can be"), ("const", "can be"), ("enum", "can be"), ("required", "has")] {
        all.extend(list(key).iter().map(|value| format!("{path} {verb} {value}")));
    }
    let definition = schema["$ref"].as_str().map(|name| root.pointer(&name[1..]).unwrap());
    for part in ["oneOf", "anyOf", "allOf"].into_iter().flat_map(list).chain(definition) {
        promises(root, part, path, all);
    }
    for item in ["items", "additionalProperties"].into_iter().flat_map(list) {
        promises(root, item, &format!("{path}[]"), all);
    }
    for (key, value) in schema["properties"].as_object().into_iter().flatten() {
        promises(root, value, &format!("{path}.{key}"), all);
    }
}

/// The schemas also have the keys that only a failure prints. `tests/machines/released.rs` compares real output.
#[test]
fn the_schemas_of_deploy_rollback_status_history_and_the_drill_keep_their_keys_and_values() {
    V0_1_6.assert_keeps("schemas", |program| {
        let mut facts = Facts::new();
        for name in ["deploy", "status", "history", "drill", "plan"] {
            let schema =
                serde_json::from_str(&tools::run(Command::new(program).args(["schema", name]))).unwrap();
            promises(&schema, &schema, name, &mut facts);
        }
        // The changelog names this one.
        facts.retain(|fact| !fact.contains("edition-changes"));
        facts
    });
}

/// Lists the subcommands in a help text, and the options with their possible values and defaults.
fn offers(help: &str) -> BTreeSet<String> {
    let (mut all, mut section, mut entries) = (BTreeSet::new(), "", Vec::<Vec<&str>>::new());
    for line in help.lines() {
        let text = line.trim_start();
        match (section, line.len() - text.len()) {
            (_, 0) if text.is_empty() => {}
            (_, 0) if text.starts_with("Commands") => section = "Commands:",
            (_, 0) => section = text,
            ("Commands:", 2) => all.extend(text.split(' ').next().map(|name| format!("command {name}"))),
            ("Commands:" | "Examples:" | "Exit codes:", _) => {}
            (_, 2 | 6) if text.starts_with(['-', '<', '[']) => entries.push(vec![text]),
            _ => entries.last_mut().into_iter().for_each(|lines| lines.push(text)),
        }
    }
    for lines in &entries {
        let (head, entry) = (lines[0].split("  ").next().unwrap(), lines.join(" "));
        let flags: Vec<_> = head.split([' ', ',']).filter(|word| word.starts_with('-')).collect();
        let operand = if head.contains('<') { " VALUE" } else { "" };
        all.extend(flags.iter().map(|flag| format!("{flag}{operand}")));
        // `--help` lists values that have a description line by line.
        let listed = lines.iter().filter_map(|line| line.strip_prefix("- ")?.split(':').next());
        all.extend(
            listed.map(|value| format!("{} [possible values: {value}]", flags.last().unwrap_or(&"argument"))),
        );
        for label in ["[possible values: ", "[default: "] {
            let values =
                entry.split(label).skip(1).flat_map(|rest| rest.split(']').next().unwrap().split(", "));
            // A default of several words is a description.
            let values = values.filter(|value| !value.contains(' '));
            all.extend(
                values.map(|value| format!("{} {label}{value}]", flags.last().unwrap_or(&"argument"))),
            );
        }
    }
    all
}

#[test]
fn commands_keep_their_options() {
    V0_1_6.assert_keeps("options", |program| {
        let (mut commands, mut facts) = (vec![String::new()], Facts::new());
        // In the releases, `-h` has all options.
        let help = if program == Path::new(env!("CARGO_BIN_EXE_rancher-gen")) { "--help" } else { "-h" };
        while let Some(command) = commands.pop() {
            let offered =
                offers(&tools::run(Command::new(program).args(command.split_whitespace()).arg(help)));
            let names = offered.iter().filter_map(|offer| offer.strip_prefix("command "));
            commands.extend(names.filter(|name| *name != "help").map(|name| format!("{command} {name}")));
            facts.extend(offered.iter().map(|offer| format!("rancher-gen{command}: {offer}")));
        }
        // These commands list only the refusals that they can raise. A unit test shows that they still take the others.
        for command in ["promote", "reboot", "restart", "uninstall"] {
            let unlisted =
                ["--accept [possible", "--force"].map(|option| format!("rancher-gen {command}: {option}"));
            facts.retain(|fact| !unlisted.iter().any(|start| fact.starts_with(start)));
        }
        facts
    });
}

/// The options of `install.sh` in 0.1.2, with their operands.
const INSTALLER_OPTIONS: &str = "--confirm, --restart, --pull, --open, --health, --data, --job a, --run a, --uninstall, \
    --hand-back, --dry-run, --diff, --secrets node.conf, --mode managed, --mode static, --way-back 9, --no-way-back, \
    --succeeded a, --hold, --skip-jobs, --force, --any-host, --found, --restore a, --rejoin, --no-wait, \
    --kubernetes restart, --result, --status, --inspect, --holder a, --lease 9, --lock, --unlock, --send /a, --resume, \
    --receive /a, --received a /a, --moved a /a, --drain 10.0.1.10 9, --undrain 10.0.1.10 9, --keep a, --record, \
    --restoring, --revert";

/// The options that 0.1.3 has added.
const INSTALLER_OPTIONS_OF_0_1_3: &str = "--problems, --test-alert, --stand-in a, --leave a, --accept missing-mount, \
    --checksum /a, --copy a, --acme order, --backup list, --fetch a, --layers, --save a, --load a a, --maintain look, \
    --reboot-need";

/// The options that 0.1.4 has added.
const INSTALLER_OPTIONS_OF_0_1_4: &str = "--await-servers a, --one-off a, --take-lock";

/// The options that 0.1.5 has added.
const INSTALLER_OPTIONS_OF_0_1_5: &str = "--records, --add-gates, --remove-gates, --beside start a, --follow a, --mesh key, --visit a, --members a";

#[test]
fn the_installer_keeps_its_options() {
    let options = [
        INSTALLER_OPTIONS,
        INSTALLER_OPTIONS_OF_0_1_3,
        INSTALLER_OPTIONS_OF_0_1_4,
        INSTALLER_OPTIONS_OF_0_1_5,
    ]
    .join(", ");
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("small.yaml"), SMALL).unwrap();
    V0_1_6.run(folder.path(), &["render", "small.yaml", "--out", "released"]);
    assert_eq!(rancher_gen(folder.path(), &["render", "small.yaml", "--out", "now"]).code, Some(0));
    for version in ["released", "now"] {
        // The missing folder stops the installer once it has accepted the option.
        let accepts = |option: &str| {
            let mut install = program("bash");
            install.arg("install.sh").args(option.split(' ')).args(["--root", "missing"]);
            let output =
                install.current_dir(folder.path().join(version).join("nodes/box-1")).output().unwrap();
            output.status.code() == Some(1)
                && String::from_utf8_lossy(&output.stderr).contains("--root needs")
        };
        let lost: Vec<_> = options.split(", ").filter(|option| !accepts(option)).collect();
        assert!(lost.is_empty(), "{version}: {lost:?}");
        assert!(!accepts("--unknown"), "{version}");
    }
}

#[test]
fn json_about_hosts_keeps_every_released_key_with_its_type() {
    let temporary = audit::folder();
    let folder = temporary.path();
    fs::copy(V0_1_6.path("examples/rancher-1-ha-aws/hardened.yaml"), folder.join("cluster.yaml")).unwrap();
    audit::put(folder, "old.txt", &plain("docker-28.5"));
    audit::put(folder, "new.txt", &plain("ufw-0.36"));
    audit::put(
        folder,
        "packets.json",
        r#"[{"src": "198.51.100.7", "dst": "192.0.2.10", "proto": "tcp", "dport": 22}]"#,
    );
    audit::put(folder, "containers.json", &Value::from(&audit::containers().1[1..]).to_string());
    let [before, after] = V0_1_6.facts(|program| {
        let commands = [
            "audit cluster.yaml old.txt containers.json --node mgmt-host-1",
            "matrix --rules old.txt --chain INPUT --port 22/tcp",
            "reach --rules old.txt --chain INPUT --packets packets.json",
            "diff --rules old.txt new.txt",
        ];
        commands.into_iter().flat_map(|command| shape(command, &json(program, folder, command))).collect()
    });
    assert_keeps_shape(&before, &after);
}

#[test]
fn a_tree_of_0_1_6_is_updated_without_force() {
    assert_trees_are_updated(&V0_1_6);
}

fn assert_trees_are_updated(release: &Release) {
    for (_, folder) in release.upgrades() {
        release.run(folder.path(), &["render", "released.yaml", "--out", "out"]);
        let render = ["render", "today.yaml", "--out", "out"];
        let own = folder.path().join("out/terraform/backend.tf");
        fs::create_dir_all(own.parent().unwrap()).unwrap();
        fs::write(&own, "# a user's own file\n").unwrap();
        let now = rancher_gen(folder.path(), &render);
        assert_eq!(now.code, Some(0), "{}", now.err);
        let check = rancher_gen(folder.path(), &[render.as_slice(), &["--check"]].concat());
        assert_eq!(check.code, Some(0), "{}", check.out);
        assert_eq!(fs::read_to_string(&own).unwrap(), "# a user's own file\n");
    }
}

/// The tests that need whole trees of the older programs.
mod older {
    use super::{EXAMPLES, Release, assert_keeps_definitions, assert_trees_are_updated};

    const V0_1_0: Release = Release { version: "0.1.0", examples: EXAMPLES.split_at(3).0 };
    const V0_1_1: Release = Release { version: "0.1.1", examples: EXAMPLES.split_at(5).0 };
    const V0_1_2: Release = Release { version: "0.1.2", examples: EXAMPLES.split_at(9).0 };
    const V0_1_3: Release = Release { version: "0.1.3", examples: EXAMPLES.split_at(10).0 };
    const V0_1_4: Release = Release { version: "0.1.4", examples: EXAMPLES.split_at(12).0 };
    const V0_1_5: Release = Release { version: "0.1.5", examples: &EXAMPLES };

    #[test]
    fn their_trees_are_updated_without_force() {
        for release in &[V0_1_0, V0_1_1, V0_1_2, V0_1_3, V0_1_4, V0_1_5] {
            assert_trees_are_updated(release);
        }
    }

    #[test]
    fn files_of_0_1_3_keep_their_host_ports_and_the_definitions_of_their_containers() {
        assert_keeps_definitions(&V0_1_3);
    }

    #[test]
    fn files_of_0_1_4_keep_their_host_ports_and_the_definitions_of_their_containers() {
        assert_keeps_definitions(&V0_1_4);
    }
}
