//! Each output is complete, or a note says what it needs. The folder of a node explains itself.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use rancher_gen::output::{Output, RenderError, Rendered, Selection, built_in, render};
use rancher_gen::template::Templates;
use rancher_gen::tree::Tree;
use regex::Regex;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{HARDENED, file, rendered, rendered_part, top, topology};
use crate::support::fixtures::systemd::two_owners;
use crate::support::tree::on_disk;

const HEAD: &str = "
name: club
container-firewall: off
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
endpoints: {office: {addresses: 10.0.9.0/24, traffic-to: 'app:22'}}
";

const WEB: &str = "services:\n  web: {image: 'example/web:1.0', publish: '8080:80'}\n";

/// It has each kind of unit, apart from those of starters, Kubernetes and AWS.
const EVERYTHING: &str = "
backups: {to: /var/backups}
alerts: {webhook: {secret: HOOK}}
bridges: {back: {internal: true}}
services:
  db: {image: 'example/db:1.0', placement: a, volumes: 'db:/data', health: {probe: {tcp: 5432}}, listen: 5432, backup: {schedule: daily, copy: stopped}}
  migrate: {image: 'example/web:1.0', placement: a, job: true, after: db, environment: {KEY: {secret: KEY}}}
  web: {image: 'example/web:1.0', domain: club.example.com, listen: 3000, health: /up, assets: /app/public, files: {/etc/web.conf: {text: x}}}
  report: {image: 'example/report:1.0', placement: a, schedule: daily, network: back, volumes: '/srv/in:/in:ro'}
  agent: {run: [/usr/bin/agent], environment: {LEVEL: info}, files: {/etc/agent.conf: {text: 'interval = 17'}}}
";

fn only(text: &str, outputs: &[&'static str]) -> Rendered {
    rendered_part(text, &Selection { only: outputs.to_vec(), node: None })
}

fn topologies() -> Vec<String> {
    let example = |name: &str| fs::read_to_string(top().join("examples").join(name)).unwrap();
    let kubernetes = example("rancher-rke2/topology.yaml");
    vec![
        format!("{HEAD}{EVERYTHING}"),
        HARDENED.to_owned(),
        two_owners(),
        kubernetes,
        example("three-servers/topology.yaml"),
    ]
}

/// Returns the folder of the node, the path in it, and the text of each unit and drop-in.
fn units(tree: &Tree) -> Vec<(String, String, &str)> {
    let mut units = Vec::new();
    for (path, file) in tree.iter() {
        if let ["nodes", node, name] = path.as_str().splitn(3, '/').collect::<Vec<_>>()[..]
            && name.contains("systemd/")
        {
            units.push((format!("nodes/{node}"), name.to_owned(), &*file.contents));
        }
    }
    units
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_units_come_with_each_rendered_file_that_they_name() {
    let absolute_path = Regex::new(r"[ =]-?(/[A-Za-z0-9_./@-]*[a-z0-9])").unwrap();
    for text in topologies() {
        let (whole, alone) = (rendered(&text).tree, only(&text, &["systemd"]).tree);
        let mut checked = 0;
        for (folder, name, unit) in units(&alone) {
            for found in absolute_path.captures_iter(unit) {
                let in_folder =
                    found[1].strip_prefix("/etc/rancher-gen/").filter(|name| *name != "secrets.env");
                let of_process = format!("/files{}", &found[1]);
                let of_processes = whole
                    .below(&folder)
                    .map(|(path, _)| path.to_string())
                    .filter(|path| path.ends_with(&of_process));
                for path in of_processes.chain(in_folder.map(|name| format!("{folder}/{name}"))) {
                    // The manual says that `certificate` needs the installer.
                    assert!(
                        alone.get(&path).is_some() || path.contains("/certificates/"),
                        "{name} needs {path}"
                    );
                    checked += 1;
                }
            }
        }
        assert!(checked > 10, "{checked}");
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn no_unit_has_a_long_inline_script_or_an_internal_name_in_its_description() {
    let inline_script = Regex::new(r"sh -e?c '([^']*)'").unwrap();
    for text in topologies() {
        for (outputs, longest) in [(&["systemd", "install"][..], 40), (&["systemd"], 100)] {
            for (_, name, unit) in units(&only(&text, outputs).tree) {
                for script in inline_script.captures_iter(unit) {
                    assert!(script[1].len() < longest, "{name}: {}", &script[1]);
                }
                let description =
                    unit.lines().find(|line| line.starts_with("Description=")).unwrap_or_default();
                assert!(!description.contains("person"), "{name}: {description}");
            }
        }
    }
}

#[test]
fn a_note_names_what_the_chosen_outputs_lack() {
    let aws = "name: club\nnetwork: {name: vpc, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}\n\
               nodes: {app: {first-address: 10.0.1.10, os: debian-13, engine: docker-29}}\n";
    let (plain, everything) = (format!("{HEAD}{WEB}"), format!("{HEAD}{EVERYTHING}"));
    let rows: [(&str, &[&str], &[&str]); 10] = [
        (&plain, &["compose"], &[]),
        (&plain, &["systemd"], &[]),
        (&plain, &["iptables"], &[]),
        (&plain, &["terraform"], &["terraform: it has files only for a network with `provider: aws`"]),
        (
            &plain,
            &["compose", "systemd", "install"],
            &["install: for a complete node, install.sh also needs the outputs iptables"],
        ),
        (
            &plain,
            &["ansible", "compose"],
            &[
                "ansible: it installs the nodes' folders, which also need the outputs iptables, systemd, install",
            ],
        ),
        (&plain, &["ansible", "compose", "iptables", "systemd", "install"], &[]),
        (
            &everything,
            &["ansible", "compose", "iptables", "systemd", "install"],
            &[
                "ansible: there is no playbook: only `rancher-gen deploy` gives all nodes the new assets of web before it replaces a container",
            ],
        ),
        (
            aws,
            &["terraform"],
            &[
                "terraform: it uploads the nodes' folders, so its plan also needs the outputs compose, iptables, systemd, install. For machines without software, write `deploy: ssh`",
            ],
        ),
        (&format!("{aws}deploy: ssh\n"), &["terraform"], &[]),
    ];
    for (text, outputs, expected) in rows {
        assert_eq!(only(text, outputs).notes, expected, "{outputs:?}");
    }
}

#[test]
fn the_installer_gets_no_firewall_that_was_left_out() {
    let tree = only(&format!("{HEAD}{WEB}"), &["compose", "systemd", "install"]).tree;
    assert_eq!(tree.below("nodes/a/iptables/").count(), 0);

    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("club.yaml"), format!("{HEAD}{WEB}")).unwrap();
    for outputs in ["compose,systemd,install", "systemd"] {
        let ran = rancher_gen(folder.path(), &["render", "club.yaml", "--out", "out", "--only", outputs]);
        assert_eq!(ran.code, Some(0), "{ran:?}");
        assert!(!folder.path().join("out/nodes/a/iptables").exists(), "{outputs}");
    }
}

#[test]
fn an_unknown_output_is_an_error() {
    let selection = Selection { only: vec!["compose", "iptable"], node: None };
    let error = render(&topology(HEAD), &Templates::embedded(), &selection).unwrap_err();
    assert!(matches!(error, RenderError::UnknownOutput { name: "iptable", .. }), "{error:?}");
    assert_says(&error.to_string(), "the outputs are compose, rancher, iptables,");
}

/// Adds a pool with scattered addresses, which the firewalls of its servers have in a set.
fn with_partners(addresses: &[String], servers: &str) -> String {
    let hosts: Vec<String> =
        addresses.iter().enumerate().map(|(number, address)| format!("p{number}: {address}")).collect();
    let pool = format!(
        "partners: {{os: debian-13, engine: none, hosts: {{{}}}, traffic-to: [{servers}]}}",
        hosts.join(", ")
    );
    HEAD.edited("nodes: {", &format!("nodes: {{{pool}, "))
}

#[test]
fn the_complete_rules_are_the_partial_ones_with_a_jump_and_without_sets() {
    let addresses: Vec<String> = (0..9).map(|number| format!("10.0.8.{}", 2 * number)).collect();
    let tree = only(&with_partners(&addresses, "app:7000"), &["iptables", "install"]).tree;
    let comment = Regex::new(r#" -m comment --comment "[^"]*""#).unwrap();
    for family in [4, 6] {
        let partial = file(&tree, &format!("nodes/a/iptables/chains.v{family}"));
        let complete = file(&tree, &format!("nodes/a/iptables/complete/rules.v{family}"));
        assert!(partial.starts_with("# PARTIAL: by itself, this file filters nothing."), "{partial}");
        let [partial, complete] = [partial, complete].map(|text| comment.replace_all(text, ""));
        let mut expected = Vec::new();
        for line in partial.lines().filter(|line| !line.starts_with('#')) {
            if line.starts_with("-A") && !expected.iter().any(|line: &String| line.starts_with("-A")) {
                expected.extend(["-F PREROUTING", "-A PREROUTING -j RANCHER-GEN"].map(str::to_owned));
            }
            if line.contains("--match-set") {
                let rules = addresses.iter().map(|address| {
                    format!("-A RANCHER-GEN-HOST -s {address}/32 -p tcp --dport 7000 -j RETURN")
                });
                expected.extend(rules);
            } else {
                expected.push(line.to_owned());
            }
        }
        assert_eq!(complete.lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>(), expected);
        assert_eq!(partial.contains("--match-set"), family == 4);
        assert_eq!(complete.contains("NO RULE IN THIS FILE ALLOWS SSH"), family == 6);
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_complete_rules_of_a_huge_cluster_are_left_out_with_a_note() {
    let addresses: Vec<String> = (0..200).map(|number| format!("10.1.{number}.1")).collect();
    let servers: Vec<String> = (0..51).map(|number| format!("partners:{}", 7000 + 2 * number)).collect();
    let text = with_partners(&addresses, &servers.join(", "));
    let all = only(&text, &["iptables"]);
    assert_eq!(all.tree.below("nodes/p1/iptables/complete/").count(), 0);
    assert_says(&all.notes.concat(), "over 2,000,000 rules");
    let node = topology(&text).node_named("p1");
    let one = rendered_part(&text, &Selection { only: vec!["iptables"], node }).tree;
    assert_eq!(one.below("nodes/p1/iptables/complete/").count(), 2);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_readme_knows_each_file_and_its_generic_scripts_are_the_same_everywhere() {
    let name_in_row = Regex::new(r"(?m)^\| `([^`]+)`").unwrap();
    let mut versions: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for text in topologies() {
        let tree = rendered(&text).tree;
        for node in &topology(&text).nodes {
            let readme = file(&tree, &format!("nodes/{}/README.md", node.name));
            let folder = format!("nodes/{}/", node.name);
            for (path, _) in tree.below(&folder) {
                let path = &path.as_str()[folder.len()..];
                let first_folder = path.split_inclusive('/').next().unwrap();
                let is_named = [
                    path,
                    first_folder,
                    "iptables/complete/",
                    "installer/profile.d/",
                    "installer/second-ports/",
                    "installer/stand-ins/",
                ]
                .iter()
                .any(|name| path.starts_with(name) && readme.contains(&format!("`{name}`")));
                assert!(is_named || path == "README.md", "{path} is not in templates/readme/files.txt");
            }
            for row in name_in_row.captures_iter(readme.split_once("## Generic scripts").unwrap().1) {
                let path = format!("nodes/{}/{}", node.name, &row[1]);
                let script = tree.get(&path).or_else(|| Some(tree.below(&path).next()?.1)).unwrap();
                versions.entry(row[1].to_owned()).or_default().insert(script.contents.to_string());
            }
        }
    }
    assert_eq!(versions.len(), 10, "{:?}", versions.keys());
    versions.retain(|_, texts| texts.len() > 1);
    assert!(versions.is_empty(), "{:?}", versions.keys());
}

#[test]
fn a_part_of_the_outputs_describes_itself_and_keeps_a_larger_folder_whole() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("club.yaml"), format!("{HEAD}{WEB}")).unwrap();
    let render = |options: &str| {
        let words = format!("render club.yaml --out out {options}");
        let ran = rancher_gen(folder.path(), &words.split_whitespace().collect::<Vec<_>>());
        assert_eq!(ran.code, Some(0), "{ran:?}");
        fs::read_to_string(folder.path().join("out/nodes/a/README.md")).unwrap()
    };
    let readme = render("--only iptables");
    assert!(readme.contains("`iptables/complete/`") && !readme.contains("compose.yaml"), "{readme}");
    let whole = render("");
    assert_says(&whole, "`compose.yaml`");
    let files = on_disk(&folder.path().join("out"));
    for options in
        ["--only compose --check", "--only systemd --check", "--only systemd", "--only docs", "--check"]
    {
        assert_eq!(render(options), whole, "{options}");
        if options == "--only systemd" {
            assert_eq!(on_disk(&folder.path().join("out")), files);
        }
        render("");
    }
}

/// On AWS, Terraform hashes the rendered folder of a node, and `deploy` compares that with its own files.
#[test]
fn deploy_has_the_same_folders_as_a_complete_render() {
    let text = format!("{HEAD}{WEB}");
    let deployed: Vec<_> =
        built_in().into_iter().filter(|output| output.is_deployed()).map(Output::name).collect();
    let (part, whole) = (only(&text, &deployed).tree, rendered(&text).tree);
    assert!(part.below("nodes/").eq(whole.below("nodes/")));
}

#[test]
fn the_weak_points_of_the_handbook_start_with_the_findings() {
    let folder = tempfile::tempdir().unwrap();
    let services = "services:\n  web: {image: 'example/web:latest', publish: '8080:80'}\n  api: {image: 'example/api:1.0', publish: '8081:80', quorum: majority}\n";
    fs::write(folder.path().join("club.yaml"), format!("{HEAD}{services}")).unwrap();
    rancher_gen(folder.path(), &["render", "club.yaml", "--only", "docs", "--out", "out"]);
    let page = fs::read_to_string(folder.path().join("out/docs/README.md")).unwrap();
    let weak_points = page.split_once("## Weak points\n\n").unwrap().1;
    assert!(weak_points.starts_with("- Warning `"), "{weak_points}");
    assert_says(weak_points, "- Warning `quorum-without-redundancy`: the quorum of api has two members.");
}
