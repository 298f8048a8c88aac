//! The rule for stored data, and its use by `plan`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use proptest::prelude::*;
use rancher_topology::change::{Fate, Folder, fates};
use rancher_topology::{Topology, load};
use serde::Deserialize;

use crate::support::fixtures::plan::plan;

const NODES: &str = "
name: lab
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {n: {count: 5, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
services:
";

#[derive(Deserialize)]
struct Table {
    cases: Vec<Case>,
}

#[derive(Deserialize)]
struct Case {
    name: String,
    old: Vec<[String; 3]>,
    new: Vec<[String; 3]>,
    runs: Vec<[String; 2]>,
    moves: Vec<[String; 4]>,
    stranded: Vec<[String; 4]>,
    #[serde(default)]
    images: BTreeMap<String, String>,
    #[serde(default)]
    replicated: Vec<String>,
}

impl Case {
    fn topology(&self) -> Topology {
        let mut services: BTreeMap<&String, Vec<&String>> = BTreeMap::new();
        for [node, service] in &self.runs {
            services.entry(service).or_default().push(node);
        }
        let mut text = NODES.to_owned();
        for (service, nodes) in services {
            let own = self.new.iter().filter(|[node, name, _]| name == service && node == nodes[0]);
            let volumes: Vec<String> =
                own.zip(0..).map(|([.., path], at)| format!("{path}:/v{at}")).collect();
            let image = self.images.get(service).map_or("lab/any:1", String::as_str);
            writeln!(text, "  {service}: {{image: '{image}', placement: {nodes:?}, volumes: {volumes:?}}}")
                .unwrap();
        }
        load(&text).unwrap()
    }
}

#[test]
fn the_rule_passes_the_table_that_it_shares_with_the_scripts() {
    let table: Table = serde_json::from_str(include_str!("../data/decisions/data.json")).unwrap();
    for case in table.cases {
        let new = case.topology();
        let stored: Vec<Folder> =
            case.old.iter().map(|[node, service, path]| Folder::new(node, service, path)).collect();
        let mut found = Vec::new();
        for (folder, fate) in fates(&stored, &new) {
            let (kind, to, service) = match fate {
                Fate::Copied { to, service } => ("copied", to, service),
                Fate::Replicated { to, service } => ("replicated", to, service),
                Fate::Stranded { to: Some(to), service } => ("stranded", to, service.unwrap()),
                _ => continue,
            };
            found.push((
                kind,
                [new[service].name.to_string(), folder.path, folder.node, new[to].name.to_string()],
            ));
        }
        let rows = case.moves.iter().map(|row| ("copied", row));
        let mut expected: Vec<_> = rows
            .chain(case.stranded.iter().map(|row| ("stranded", row)))
            .map(|(kind, row)| {
                (if case.replicated.contains(&row[0]) { "replicated" } else { kind }, row.clone())
            })
            .collect();
        found.sort();
        expected.sort();
        assert_eq!(found, expected, "{}", case.name);
    }
}

#[test]
fn a_folder_without_a_successor_is_stranded_and_one_in_use_has_no_fate() {
    let new = load(&format!("{NODES}  store: {{image: s:1, placement: n-1, volumes: 'db:/data'}}")).unwrap();
    let stored = [("n-1", "db", "db"), ("n-2", "mail", "spool"), ("n-2", "mail", "spool")];
    let stored = stored.map(|(node, service, path)| Folder::new(node, service, path));
    assert_eq!(fates(&stored, &new), [(stored[1].clone(), Fate::Stranded { to: None, service: None })]);
}

const NAMES: [&str; 4] = ["alpha", "beta", "gamma", "delta"];
const IMAGES: [&str; 4] = ["lab/any:1", "postgres:16.4", "postgres:17.6", "quay.io/coreos/etcd:v3.5.21"];
const PATHS: [&str; 4] = ["/srv/first", "/srv/second", "third", "fourth"];
const MOUNTS: [&str; 4] = ["/var/lib/postgresql/data", "/etcd-data", "/files", "/logs"];

/// The name, the image, the nodes as bits, the paths as bits, and the rotation of the paths in the container.
type Service = [usize; 5];

/// Returns the text of a topology, and the folders that its nodes report.
fn cluster(services: &[Service]) -> (String, Vec<Folder>) {
    let by_name: BTreeMap<&str, &Service> = services.iter().map(|own| (NAMES[own[0] % 4], own)).collect();
    let (mut text, mut stored) = (NODES.to_owned(), Vec::new());
    for (name, [_, image, nodes, paths, shift]) in by_name {
        let bits = |number: usize| (0..4).filter(move |bit| number >> bit & 1 == 1);
        let nodes: Vec<String> = bits(nodes % 15 + 1).map(|bit| format!("n-{}", bit + 1)).collect();
        let volumes: Vec<String> =
            bits(*paths).map(|at| format!("{}:{}", PATHS[at], MOUNTS[(at + shift) % 4])).collect();
        writeln!(
            text,
            "  {name}: {{image: '{}', placement: {nodes:?}, volumes: {volumes:?}}}",
            IMAGES[image % 4]
        )
        .unwrap();
        stored.extend(
            nodes.iter().flat_map(|node| bits(*paths).map(move |at| Folder::new(node, name, PATHS[at]))),
        );
    }
    stored.sort_by_key(|folder| folder.node.clone());
    (text, stored)
}

proptest! {
    #![proptest_config(crate::support::cases::seeded(150))]

    #[test]
    #[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
    fn a_plan_mentions_every_folder_at_which_the_update_stops(
        mut services in proptest::collection::vec(proptest::array::uniform5(0..16usize), 2),
        edits in proptest::collection::vec((0..2usize, 0..5usize, 0..16usize), 1..6),
    ) {
        let (old, stored) = cluster(&services);
        for (service, field, value) in edits {
            services[service][field] = value;
        }
        let new = cluster(&services).0;
        let (out, new) = (plan(&old, &new, &[]).out, load(&new).unwrap());
        let section = |title: &str| out.split("\n\n").find(|part| part.starts_with(title)).unwrap_or_default();
        for (folder, fate) in fates(&stored, &new) {
            let Some((service, _)) = fate.stops() else {
                prop_assert!(section("note: ").contains(&folder.path), "{folder:?}\n{out}");
                continue;
            };
            prop_assert!(section("STORED DATA").contains(&folder.path), "{folder:?}\n{out}");
            let moves = section("COMMANDS").contains(&format!("--move {}", new[service].name));
            let is_copied = moves && matches!(fate, Fate::Copied { .. });
            prop_assert!(is_copied || section("COMMANDS").contains("# STOP"), "{folder:?}\n{out}");
            prop_assert!(!out.contains("stay available"), "{out}");
        }
    }
}
