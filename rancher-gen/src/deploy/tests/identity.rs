//! Nodes of other clusters, machines at other addresses, and data that is gone.

use std::net::Ipv4Addr;

use super::{Options, Version, deploy, follow_advice, options, refusals, version_of};
use crate::deploy::simulation::containers::{Cluster, Simulation};
use crate::deploy::tests::edit::Edit as _;
use crate::remote::locked;

pub(super) const SHOP: &str = "name: shop
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes:
  n: {count: 2, first-address: 10.0.1.11, os: debian-13, engine: docker-29}
  d: {first-address: 10.0.1.21, os: debian-13, engine: docker-29}
services:
  db: {image: 'postgres:17.6', placement: d, publish: '5432:5432', volumes: 'rows:/var/lib/postgresql/data'}
  migrate: {image: 'web:1', placement: n-1, job: true, traffic-to: db}
  web: {image: 'web:1', placement: n, after: migrate}
";

pub(super) type Edits<'a> = &'a [(&'a str, &'a str)];

pub(super) fn shop(edits: Edits<'_>) -> Version {
    version_of(edits.iter().fold(SHOP.to_owned(), |text, (from, to)| text.edited(from, to)))
}

pub(super) fn running(edits: Edits<'_>) -> Simulation {
    let nodes = Simulation::default();
    let (outcome, text) = deploy(&nodes, &shop(edits), &options());
    assert!(outcome.result == Some(Ok(())) && text.contains("first installation"), "{text}");
    locked(&nodes.0).events.clear();
    nodes
}

pub(super) const fn address(end: u8) -> Ipv4Addr {
    Ipv4Addr::new(10, 0, 1, end)
}

/// Deploys with the advised options. Returns the first refusals, and the text of the plan that ran.
fn insist(nodes: &Simulation, version: &Version) -> (String, String) {
    let (mut options, mut first) = (options(), None);
    loop {
        let (outcome, text) = deploy(nodes, version, &options);
        let first = first.get_or_insert_with(|| refusals(&outcome.schedule.plan));
        if !follow_advice(&mut options, &outcome.schedule.plan.obstacles) {
            assert_eq!(outcome.result, Some(Ok(())), "{text}");
            return (first.clone(), text);
        }
        assert!(locked(&nodes.0).events.is_empty(), "{text}");
    }
}

#[test]
fn a_file_reaches_only_its_own_cluster() {
    let (blog, elsewhere) = (("name: shop", "name: blog"), ("1.11", "1.31"));
    let cases: [(Edits<'_>, &str); 6] = [
        (&[blog], ""),
        (&[blog, ("web:1", "web:2")], "other-cluster --adopt n-1,n-2,d"),
        (&[("name: shop", "name: blog\nrenamed-from: shop"), ("web:1", "web:2")], ""),
        (&[blog, elsewhere], "other-cluster --adopt d"),
        (&[elsewhere, ("web:1", "wiki:1"), ("postgres:", "other:")], "other-cluster --adopt d"),
        (&[elsewhere], ""),
    ];
    for ((edits, expected), is_of_playbook) in
        cases.into_iter().flat_map(|case| [(case, false), (case, true)])
    {
        let nodes = running(&[]);
        for node in locked(&nodes.0).nodes.values_mut().filter(|_| is_of_playbook) {
            node.records.retain(|key, _| key == "cluster");
        }
        assert_eq!(insist(&nodes, &shop(edits)).0, expected, "{edits:?}");
        // Only the last file may remove the machines that it does not name.
        assert_eq!(
            locked(&nodes.0).nodes[&address(11)].containers.is_empty(),
            edits == [elsewhere],
            "{edits:?}"
        );
    }
}

#[test]
fn two_clusters_with_one_name_have_different_ids() {
    let nodes = running(&[]);
    // Before it has nodes of its own, only the images tell the second one apart.
    let (outcome, _) = deploy(&nodes, &shop(&[("1.11", "1.31"), ("web:1", "wiki:1")]), &options());
    assert_eq!(refusals(&outcome.schedule.plan), "other-cluster --adopt d");
    insist(&nodes, &shop(&[("1.11", "1.31"), ("1.21", "1.41")]));
    let (outcome, _) = deploy(&nodes, &shop(&[("1.21", "1.41")]), &options());
    assert_eq!(refusals(&outcome.schedule.plan), "other-cluster --adopt d");
}

#[test]
fn a_machine_keeps_its_data_at_a_new_address_and_its_copy_does_not_count() {
    type Change = fn(&mut Cluster);
    let cases: [(Change, &str); 5] = [
        (|all| drop(all.nodes.remove(&address(21))), ""),
        (|all| all.nodes.get_mut(&address(22)).unwrap().addresses = vec![address(21)], ""),
        (|all| drop(all.nodes.remove(&address(22))), "data-elsewhere --move db"),
        (|_| {}, "copied-machine --adopt d; original-runs --retire 10.0.1.21"),
        (
            |all| {
                all.nodes.remove(&address(21));
                all.nodes.get_mut(&address(22)).unwrap().machine.push('2');
            },
            "copied-machine --adopt d",
        ),
    ];
    for (change, expected) in cases {
        let nodes = running(&[]);
        let copy = locked(&nodes.0).nodes[&address(21)].clone();
        locked(&nodes.0).nodes.insert(address(22), copy);
        change(&mut locked(&nodes.0));
        let (refused, text) = insist(&nodes, &shop(&[("1.21", "1.22")]));
        assert_eq!(refused, expected, "{text}");
        assert!(!expected.is_empty() || text.contains("keeps its data") && !text.contains("d@"), "{text}");
    }
}

#[test]
fn a_service_starts_without_its_data_only_if_it_can_do_without() {
    let replicas = ("placement: d", "placement: [d, n]");
    let (unknown, etcd) = (("postgres:17.6", "files:1"), ("postgres:17.6", "quay.io/coreos/etcd:v3.5.21"));
    let cases: [(Edits<'_>, bool, bool); 6] = [
        (&[], true, true),
        (&[unknown], true, true),
        (&[replicas], true, true),
        (&[replicas, unknown], false, false),
        (&[replicas, etcd], false, false),
        (&[("placement: d", "placement: d, disposable: rows")], false, true),
    ];
    for (edits, is_refused, migrates) in cases {
        let nodes = running(edits);
        locked(&nodes.0).nodes.remove(&address(21));
        let (refused, text) = insist(&nodes, &shop(edits));
        assert_eq!(refused, if is_refused { "data-gone --leave db" } else { "" }, "{edits:?}");
        assert_eq!(locked(&nodes.0).events.contains(&"migrate".to_owned()), migrates, "{text}");
    }
}

#[test]
fn a_refusal_names_the_unhealthy_members_that_still_have_the_data() {
    let etcd = "quay.io/coreos/etcd:v3.5.21";
    let cases: [(&str, &str, &[u8], Option<&str>); 4] = [
        (etcd, "placement: [d, n]", &[21], Some("n-1, n-2")),
        (etcd, "placement: [d, n]", &[21, 11], Some("n-2")),
        (etcd, "placement: [d, n-1]", &[21, 11], None),
        ("postgres:17.6", "placement: [d, n]", &[21], None),
    ];
    for (image, placement, lost, expected) in cases {
        let edits = [("postgres:17.6", image), ("placement: d", placement)];
        let nodes = running(&edits);
        locked(&nodes.0).nodes.retain(|own, _| !lost.contains(&own.octets()[3]));
        locked(&nodes.0).nodes.values_mut().for_each(|node| node.containers.clear());
        let (outcome, text) = deploy(&nodes, &shop(&edits), &options());
        let refusal = outcome.schedule.plan.obstacles.iter().find(|one| one.id == "data-gone").expect(&text);
        let advice = refusal.reason.lines().nth(1).unwrap().strip_prefix("The data is still on ");
        assert_eq!(advice.and_then(|rest| rest.split(", but").next()), expected, "{refusal}");
        assert!(!refusal.reason.contains("backup"), "{refusal}");
    }
}

#[test]
fn a_reattached_disk_is_the_data_and_another_name_hides_no_loss() {
    let nodes = running(&[]);
    let disk = locked(&nodes.0).nodes.remove(&address(21)).unwrap().disk;
    locked(&nodes.0).nodes.entry(address(21)).or_default().disk = disk;
    assert_eq!(insist(&nodes, &shop(&[])).0, "");
    assert_eq!(std::mem::take(&mut locked(&nodes.0).events), ["db"]);
    assert_eq!(
        insist(&nodes, &shop(&[("db", "orders"), ("rows", "orders")])).0,
        "data-elsewhere --leave orders"
    );
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn an_interruption_neither_invents_lost_data_nor_forgets_the_migration() {
    let (version, leaving) = (shop(&[]), Options { leave: vec!["db".to_owned()], ..options() });
    for count in 0..20 {
        let nodes = Simulation::default();
        for options in [&options(), &leaving] {
            locked(&nodes.0).fails_after = Some(count);
            deploy(&nodes, &version, options);
            locked(&nodes.0).fails_after = None;
            let (outcome, text) = deploy(&nodes, &version, options);
            let events = std::mem::take(&mut locked(&nodes.0).events);
            assert!(
                outcome.result == Some(Ok(())) && events.contains(&"migrate".to_owned()),
                "{count}: {text}"
            );
            locked(&nodes.0).nodes.remove(&address(21));
        }
    }
}
