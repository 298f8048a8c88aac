//! Seeded accidents on the three servers. The customer's record decides whether a confirmed order is lost.

use std::fs;
use std::io::Write as _;
use std::process::{Child, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use fastrand::Rng;

use super::await_roles;
use super::shop::{SECRETS, Shop};
use crate::series::Series;

/// An accident outlasts the lease of the leader, so that its victim returns to a cluster that has gone on.
const LEASE: Duration = Duration::from_secs(24);

#[derive(Debug, Clone, Copy, PartialEq)]
enum Fault {
    PowerLoss,
    Partition,
    CutLink,
    Freeze,
    Replacement,
}

/// Each round of a long series has these in a seeded order, with `true` for one during a release.
const ROUND: [(Fault, bool); 15] = [
    (Fault::PowerLoss, false),
    (Fault::PowerLoss, false),
    (Fault::PowerLoss, false),
    (Fault::PowerLoss, true),
    (Fault::Partition, false),
    (Fault::Partition, false),
    (Fault::Partition, true),
    (Fault::CutLink, false),
    (Fault::CutLink, false),
    (Fault::CutLink, true),
    (Fault::Freeze, false),
    (Fault::Freeze, false),
    (Fault::Freeze, true),
    (Fault::Replacement, false),
    (Fault::Replacement, true),
];

/// The short series has each fault once.
const SHORT_ROUND: [(Fault, bool); 5] = [
    (Fault::PowerLoss, true),
    (Fault::Partition, false),
    (Fault::CutLink, false),
    (Fault::Freeze, false),
    (Fault::Replacement, false),
];

#[test]
fn no_confirmed_order_is_lost_unless_replication_is_asynchronous() {
    let series = Series::chosen(1, SHORT_ROUND.len(), 30);
    let mut random = Rng::with_seed(series.seed);
    let mut shop = Shop::new();
    shop.deploy("");
    shop.open();
    let mut roles = shop.assert_whole();
    let (mut round, mut gaps) = (Vec::new(), Vec::new());
    for number in 1..=series.length {
        if round.is_empty() {
            round = if series.is_long { ROUND.to_vec() } else { SHORT_ROUND.to_vec() };
            random.shuffle(&mut round);
        }
        let (fault, is_in_release) = round.pop().unwrap();
        let position = random.choice([0, 0, 0, 1, 1, 2]).unwrap();
        let victim = roles.remove(position);
        let release = is_in_release.then(|| start_release(&shop, &mut random));
        let gap = suffer(&mut shop, fault, &victim, &roles, release);
        let role = ["leader", "synchronous replica", "replica"][position];
        let during = if is_in_release { " during a release" } else { "" };
        println!("{number}: {fault:?} of the {role} {victim}{during}: {gap:.1} s without an order");
        roles = shop.assert_whole();
        gaps.push(gap);
    }
    gaps.sort_by(f64::total_cmp);
    let (orders, median, longest) =
        (shop.customer.confirmed().len(), gaps[gaps.len() / 2], gaps[gaps.len() - 1]);
    println!(
        "none of {orders} confirmed orders is lost; without an order: median {median:.1} s, longest {longest:.1} s"
    );

    // This shows that the test can find a lost write.
    shop.edit(
        "    placement: all\n",
        "    placement: all\n    replication: asynchronous\n    allow: {product-replication: a control}\n",
    );
    shop.deploy("");
    let roles = await_roles(&shop.cluster);
    suffer(&mut shop, Fault::Partition, &roles[0], &roles[1..], None);
    await_roles(&shop.cluster);
    let lost = shop.lost_orders().len();
    println!("with asynchronous replication, one partition has lost {lost} confirmed orders");
    assert!(lost > 0);
}

/// Changes the source, and returns at some moment after `deploy` has begun its steps.
fn start_release(shop: &Shop, random: &mut Rng) -> Child {
    let desk = shop.cluster.desk();
    let mut source = fs::File::options().append(true).open(desk.join("site/shop.py")).unwrap();
    writeln!(source, "# {}", random.u64(..)).unwrap();
    let log = fs::File::create(desk.join("release.log")).unwrap();
    let mut command = shop.cluster.rancher_gen(&format!("deploy --yes {SECRETS}"));
    let mut release = command.stdout(Stdio::from(log.try_clone().unwrap())).stderr(log).spawn().unwrap();
    let step = format!("[{}/", random.u8(3..=5));
    while !fs::read_to_string(desk.join("release.log")).unwrap().contains(&step) {
        assert!(
            release.try_wait().unwrap().is_none(),
            "{}",
            fs::read_to_string(desk.join("release.log")).unwrap()
        );
        sleep(Duration::from_millis(200));
    }
    sleep(Duration::from_millis(random.u64(..3000)));
    release
}

/// Lets an accident happen and end. Returns the longest time in which the other servers have confirmed no order.
fn suffer(shop: &mut Shop, fault: Fault, victim: &str, others: &[String], release: Option<Child>) -> f64 {
    let start = Instant::now();
    set_fault(shop, fault, victim, others, true);
    sleep(LEASE);
    shop.await_order(victim);
    set_fault(shop, fault, victim, others, false);
    // The return of a deposed leader is the most dangerous moment.
    sleep(Duration::from_secs(8));
    shop.await_order(victim);
    if let Some(mut release) = release {
        release.wait().unwrap();
        // This finishes the release, and installs a new server.
        shop.deploy("--take-lock");
    } else if fault == Fault::Replacement {
        shop.deploy("");
    }
    shop.await_order(victim);
    shop.customer.longest_gap(start, victim)
}

fn set_fault(shop: &mut Shop, fault: Fault, victim: &str, others: &[String], is_present: bool) {
    match fault {
        Fault::PowerLoss if is_present => shop.cluster.off(victim),
        Fault::PowerLoss => shop.cluster.on(victim),
        Fault::Partition => others.iter().for_each(|other| shop.set_cut(victim, other, is_present)),
        Fault::CutLink => shop.set_cut(victim, &others[0], is_present),
        Fault::Freeze => shop.cluster.machines[victim].set_frozen(is_present),
        Fault::Replacement if is_present => shop.discard(victim),
        Fault::Replacement => {
            let server = shop.rent();
            shop.visit(&server);
        }
    }
}
