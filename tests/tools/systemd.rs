//! The modes exclude each other, and each container has one supervisor.

use std::collections::{BTreeMap, BTreeSet};

use crate::support::examples::{AS_WRITTEN, HARDENED, file, without_docs};
use crate::support::fixtures::systemd::{modern, settings, two_owners, unit, values};
use crate::support::tools::python;

#[test]
fn the_modes_are_exclusive_and_stop_their_units() {
    let tree = without_docs(HARDENED).tree;
    let of = |name: &str, setting: &str| values(unit(&tree, name), setting);
    let (managed, fixed) = ("rancher-gen-managed.target", "rancher-gen-static.target");
    let (person, replacement) = ("rancher-gen-person.service", "rancher-gen-rancher-ha.service");
    assert_eq!(of(managed, "Conflicts"), [fixed]);
    assert_eq!(of(fixed, "Conflicts"), [managed]);
    for (target, service, other) in [(managed, person, replacement), (fixed, replacement, person)] {
        assert!(of(target, "Wants").contains(&service.to_owned()));
        assert!(!of(target, "Wants").contains(&other.to_owned()));
        assert_eq!(of(service, "PartOf"), [target], "stopping the mode stops it");
        assert_eq!(of(service, "Conflicts"), [other]);
        assert_eq!(of(target, "WantedBy"), ["multi-user.target", "docker.service"]);
        assert!(of(service, "WantedBy").is_empty(), "only the mode starts it");
    }
    // One of the two is ordered after the other, so that one has stopped before the other starts.
    assert!(of(replacement, "After").contains(&person.to_owned()));
    // The other mode's containers must go: their names collide, or Docker would start them at the next boot.
    let commands = |name: &str| -> Vec<String> {
        let all = settings(unit(&tree, name)).into_iter();
        let own =
            all.filter(|(_, setting, command)| setting == "ExecStartPre" && !command.contains(" recover "));
        own.map(|(_, _, command)| command.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
    };
    let replaced = commands(replacement);
    let own = containers(file(&tree, "nodes/mgmt-host-1/compose.rancher-ha.yaml"));
    let names = replaced[0]
        .split_once(" free-names rancher-gen-rancher-ha ")
        .unwrap()
        .1
        .split(' ')
        .map(str::to_owned);
    assert_eq!(names.collect::<BTreeSet<_>>(), own.into_keys().collect(), "{replaced:?}");
    assert!(replaced[1].ends_with(" retire rancher-ha"), "{replaced:?}");
    let down = "-/usr/local/bin/docker-compose -p rancher-gen-rancher-ha -f /etc/rancher-gen/compose.rancher-ha.yaml down";
    assert_eq!(commands(person), [down]);
    // No compose file can start cattle's containers.
    assert!(tree.get("nodes/mgmt-host-1/systemd/rancher-gen-cattle.service").is_none());
}

/// The restart policy of each container of a compose file, and whose network it shares.
fn containers(compose: &str) -> BTreeMap<String, (String, Option<String>)> {
    let reader = "import json, sys, yaml\n\
        for service in yaml.safe_load(sys.stdin)['services'].values():\n    \
        print(service['container_name'], service['restart'], service.get('network_mode') or '-')\n";
    let text = crate::support::tools::feed(python().args(["-c", reader]), compose);
    text.lines()
        .map(|line| {
            let words: Vec<&str> = line.split_whitespace().collect();
            let shared = words[2].strip_prefix("container:").or_else(|| words[2].strip_prefix("service:"));
            (words[0].to_owned(), (words[1].to_owned(), shared.map(str::to_owned)))
        })
        .collect()
}

#[test]
fn every_container_has_exactly_one_supervisor() {
    for text in [AS_WRITTEN, HARDENED, &modern(), &two_owners()] {
        let tree = without_docs(text).tree;
        for (name, compose) in [
            ("rancher-gen-person.service", "compose.yaml"),
            ("rancher-gen-rancher-ha.service", "compose.rancher-ha.yaml"),
        ] {
            let unit = unit(&tree, name);
            let all = containers(file(&tree, &format!("nodes/mgmt-host-1/{compose}")));
            let owners: BTreeSet<&String> = all.values().filter_map(|(_, shared)| shared.as_ref()).collect();
            for (container, (restart, _)) in &all {
                let engine = restart != "no";
                let waited_for = values(unit, "ExecStart").contains(container);
                assert!(
                    engine != waited_for,
                    "{container}: restart {restart}, and {name} waits for it: {waited_for}"
                );
                assert_eq!(waited_for, owners.contains(container), "{container}");
            }
            // A unit that supervises no container must not restart.
            let restarts = values(unit, "Restart");
            assert_eq!(restarts, if owners.is_empty() { vec![] } else { vec!["always".to_owned()] });
            // It stops everything that shares the network, and removes nothing.
            if !owners.is_empty() {
                assert_eq!(values(unit, "ExecStopPost").last().unwrap(), "stop");
            }
        }
    }
}
