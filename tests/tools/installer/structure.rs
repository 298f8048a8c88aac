//! The rules that keep the layers of the node's scripts apart.

use std::collections::{BTreeMap, BTreeSet};

use super::syntax::{Function, INSTALLER, Part, parts_of};

/// A part calls only its own layer and the ones before it.
const LAYERS: [&str; 8] = ["base", "tables", "system", "state", "facts", "checks", "changes", "actions"];

/// These run on a node beside the installer, and include some of its parts.
const OTHER_PROGRAMS: [&str; 4] = ["guard/guard.sh", "backup/backup.sh", "alerts/watch.sh", "mesh/mesh.sh"];

/// These run the command in their arguments, and do nothing in a dry run.
const GUARDS: [&str; 6] = ["change", "change_quietly", "change_lock", "run", "attempt", "try_to_run"];

/// These run the command in their arguments too.
const WRAPPERS: [&str; 10] = [
    "waiting_for",
    "unless_busy",
    "with_installed_clients",
    "with_drains_locked",
    "with_bucket_keys",
    "run_with_secrets",
    "for_each_user",
    "outlasts_crashes",
    "xargs",
    "timeout",
];

fn layer(part: &Part) -> usize {
    let folders: Vec<&str> = part.path.split('/').collect();
    let name = match folders[..] {
        ["node", "main.sh"] | ["install", "install.sh"] => "actions",
        ["node", "kubernetes", layer, ..] | ["node", layer, ..] => layer,
        ["secrets" | "certificates", _] => "base",
        _ => "system",
    };
    LAYERS.iter().position(|layer| *layer == name).unwrap_or_else(|| panic!("{} is in no layer", part.path))
}

fn functions(parts: &[Part]) -> impl Iterator<Item = (&Part, &Function)> {
    parts.iter().flat_map(|part| part.functions.iter().map(move |function| (part, function)))
}

/// Returns the commands that a function starts, each with its arguments. `is_guarded_too` adds those behind a guard.
fn started(function: &Function, is_guarded_too: bool) -> Vec<&[String]> {
    let mut all = Vec::new();
    for words in &function.commands {
        let guard = words.iter().position(|word| GUARDS.contains(&word.as_str()));
        let candidates = match guard {
            Some(position) if !is_guarded_too && (position == 0 || WRAPPERS.contains(&words[0].as_str())) => {
                position
            }
            Some(0) => words.len(),
            _ if WRAPPERS.contains(&words[0].as_str()) => words.len(),
            _ => 1,
        };
        // The first argument of `waiting_for` is its subject, which can be the name of a program.
        let starts = (0..candidates).filter(|start| *start != 1 || words[0] != "waiting_for");
        all.extend(starts.map(|start| &words[start..]));
    }
    all
}

/// Returns the functions that these call, directly or not.
fn reachable<'p>(parts: &'p [Part], roots: &[&'p str]) -> BTreeSet<&'p str> {
    let by_name: BTreeMap<&str, &Function> =
        functions(parts).map(|(_, function)| (&*function.name, function)).collect();
    let (mut found, mut open) = (BTreeSet::new(), roots.to_vec());
    while let Some(name) = open.pop() {
        if found.insert(name)
            && let Some(function) = by_name.get(name)
        {
            open.extend(started(function, true).iter().map(|words| words[0].as_str()));
        }
    }
    found
}

#[test]
fn a_part_uses_only_its_own_layer_and_the_ones_before_it() {
    let mut owners: BTreeMap<&str, &Part> = BTreeMap::new();
    for part in INSTALLER.iter() {
        for name in part.variables.iter().chain(part.functions.iter().map(|function| &function.name)) {
            assert!(owners.insert(name, part).is_none(), "{} defines {name} a second time", part.path);
        }
        let is_small = part.text.lines().count() < 25 || part.path == "install/install.sh";
        assert!(
            is_small || part.text.lines().take(2).any(|line| line.starts_with("# Owns ")),
            "{}",
            part.path
        );
    }
    let mut upward = BTreeSet::new();
    for (part, function) in functions(&INSTALLER) {
        let calls = started(function, true).into_iter().map(|words| &words[0]);
        let variables = function.variables.iter().filter(|name| !name.contains(char::is_lowercase));
        for name in calls.chain(variables) {
            if owners.get(name.as_str()).is_some_and(|owner| layer(owner) > layer(part)) {
                upward.insert(format!("{} uses {name}", function.name));
            }
        }
    }
    // `--health` is a quick action, so it cannot be in the layer of the others.
    assert_eq!(Vec::from_iter(upward), ["health_all uses report_kubernetes"]);
}

#[test]
fn only_the_layer_system_asks_docker_systemd_and_netfilter() {
    let programs = ["docker", "systemctl", "journalctl", "iptables", "nft", "ss"];
    let mut callers = Vec::new();
    for (part, function) in functions(&INSTALLER).filter(|(part, _)| LAYERS[layer(part)] != "system") {
        let commands = started(function, false);
        callers.extend(
            commands.iter().filter(|words| programs.contains(&words[0].as_str())).map(|_| &part.path),
        );
    }
    assert!(callers.is_empty(), "{callers:?}");
}

#[test]
fn only_its_owner_uses_the_variable_with_the_path_of_a_record() {
    let mut strangers = BTreeSet::new();
    for owner in INSTALLER.iter().filter(|part| part.path.contains("/state/")) {
        let is_path = |name: &&String| {
            ["$STATE/", "/run/"].iter().any(|start| owner.text.contains(&format!("\n{name}={start}")))
        };
        for name in owner.variables.iter().filter(is_path) {
            let users = functions(&INSTALLER)
                .filter(|(part, _)| part.path != owner.path && part.path != "node/state/migrations.sh")
                .filter(|(_, function)| function.variables.contains(name));
            strangers.extend(users.map(|(_, function)| format!("{} uses {name}", function.name)));
        }
    }
    // A deployment that takes the lock over waits for the installer.
    assert_eq!(Vec::from_iter(strangers), ["take_lock_over uses LOCK"]);
}

/// The commands that change a machine. Each word after the first has to be among the arguments.
const CHANGES: &str = "rm, mv, cp, ln, mkdir, rmdir, install, touch, chown, chmod, tee, kill, useradd, setsebool, systemd-run, \
    sed -i, tar -xpf, tar -xzf, find -delete, find rm, dnf install, iptables -I, \
    bash stop, bash load, bash open, bash confirm, bash way-back, bash prepare, \
    docker stop, docker start, docker restart, docker rm, docker rmi, docker pull, docker load, docker tag, docker update, \
    docker rename, docker create, docker connect, docker disconnect, \
    systemctl start, systemctl stop, systemctl restart, systemctl reload, systemctl enable, systemctl disable, systemctl daemon-reload";

/// These write only to files in /run that last as long as the run.
/// The installer only copies the functions of a one-off command into a script.
/// The test of a disk gives a file the time that it already has.
const EXEMPT: [&str; 8] = [
    "on_exit",
    "preview_record",
    "fill_process_files",
    "write_gated_config",
    "lock_installer",
    "run_one_off",
    "watch_one_off",
    "disks_answer",
];

/// Returns whether a command is in a list of the form of [`CHANGES`].
fn is_among(changes: &str, words: &[String]) -> bool {
    changes.split(", ").any(|change| {
        let mut expected = change.split(' ');
        expected.next() == Some(&words[0])
            && expected.all(|word| words.iter().any(|argument| argument == word))
    })
}

/// Returns the function of each action whose effect ends with a word.
fn actions(effect: &str) -> Vec<&'static str> {
    let table = &INSTALLER.iter().find(|part| part.path == "node/base/actions.sh").unwrap().text;
    let rows = table.lines().filter(|line| line.ends_with(&format!("{effect}'")));
    rows.map(|line| line.split_whitespace().nth(1).unwrap()).collect()
}

#[test]
fn every_change_passes_through_one_function() {
    // Each function that changes the machine also in a dry run, with the command that does it.
    let mut changing: BTreeMap<&str, &str> = BTreeMap::new();
    let mut known = usize::MAX;
    while known != changing.len() {
        known = changing.len();
        for (_, function) in functions(&INSTALLER).filter(|(_, function)| !EXEMPT.contains(&&*function.name))
        {
            let commands = started(function, false);
            let change =
                commands.iter().find(|words| is_among(CHANGES, words) || changing.contains_key(&*words[0]));
            if let Some([program, ..]) = change {
                changing.entry(&function.name).or_insert(program);
            } else if function.writes_file {
                changing.insert(&function.name, ">");
            }
        }
    }
    assert!(changing.contains_key("replace_file") && changing.contains_key("unpack"), "{changing:?}");
    let migrations = INSTALLER.iter().find(|part| part.path == "node/state/migrations.sh").unwrap();
    let migrations = migrations.functions.iter().map(|function| function.name.as_str());
    for action in actions("").into_iter().chain(["main"]).chain(migrations) {
        assert!(!changing.contains_key(action), "{action} changes something without `change`: {changing:?}");
    }
}

#[test]
fn a_quick_action_needs_nothing_that_comes_after_its_end() {
    let end = INSTALLER.iter().position(|part| part.path == "node/main.sh").unwrap();
    let roots = [actions("quick"), vec!["main", "on_exit"]].concat();
    assert!(roots.contains(&"health_all"));
    let needed = reachable(&INSTALLER[..=end], &roots);
    let later = functions(&INSTALLER[end + 1..]).filter(|(_, function)| needed.contains(&*function.name));
    // `end_if_quick` leaves a node with Kubernetes to the whole script.
    for (part, function) in later {
        assert!(part.path.starts_with("node/kubernetes/"), "{} is in {}", function.name, part.path);
    }
}

#[test]
fn the_other_programs_have_the_parts_that_they_use() {
    for path in OTHER_PROGRAMS {
        let parts = parts_of(path);
        let (mut defined, mut roots) = (BTreeSet::new(), Vec::new());
        for (part, function) in functions(&parts) {
            assert!(defined.insert(&*function.name), "{path} defines {} twice", function.name);
            if !part.path.starts_with("node/") {
                roots.push(&*function.name);
            }
        }
        let used = reachable(&parts, &roots);
        let lacking = functions(&INSTALLER).map(|(_, function)| &*function.name);
        let lacking: Vec<&str> =
            lacking.filter(|name| used.contains(name) && !defined.contains(name)).collect();
        assert!(lacking.is_empty(), "{path} lacks {lacking:?}");
    }
}

#[test]
fn the_mesh_asks_only_through_the_layer_system() {
    let programs = ["ip", "wg", "systemctl", "journalctl", "timeout"];
    let changes = "ip add, ip replace, ip set, ip flush, ip delete, wg genkey, wg set, wg setconf, wg syncconf, \
        systemctl enable, systemctl disable, systemctl restart, systemctl stop, systemctl daemon-reload";
    let mut questions = Vec::new();
    for function in &parts_of("mesh/mesh.sh")[0].functions {
        for words in &function.commands {
            if programs.contains(&words[0].as_str()) && !is_among(changes, words) {
                questions.push(format!("{} runs {}", function.name, words.join(" ")));
            }
        }
    }
    assert!(questions.is_empty(), "{questions:?}");
}

#[test]
fn each_function_has_a_caller() {
    let programs = OTHER_PROGRAMS.map(parts_of);
    let code =
        INSTALLER.iter().chain(programs.iter().flatten().filter(|part| !part.path.starts_with("node/")));
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for line in code.flat_map(|part| part.text.lines()).filter(|line| !line.trim_start().starts_with('#')) {
        for word in line.split(|character: char| !character.is_ascii_alphanumeric() && character != '_') {
            *counts.entry(word).or_default() += 1;
        }
    }
    // `kubernetes_action` derives these names from its operand.
    let names = functions(&INSTALLER)
        .map(|(_, function)| &*function.name)
        .filter(|name| !name.starts_with("kubernetes_"));
    let unused: Vec<&str> = names.filter(|name| counts[name] < 2).collect();
    assert!(unused.is_empty(), "{unused:?}");
}
