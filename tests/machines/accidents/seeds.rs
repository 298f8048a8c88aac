//! Random accidents. A seed chooses the operation, the point and the fault.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Instant;

use fastrand::Rng;

use super::accident::{self, Accident};
use super::faults::Fault;
use super::lab::{Lab, chosen_program};
use super::operations::{OPERATIONS, Way};
use super::plan::Plan;
use super::points::{Moment, Point};
use super::site::Site;
use super::tell;
use crate::support::cluster::Disk;

/// Each accident starts from the result of the one before it. A new lab at each multiple of this keeps a repetition short.
const SEEDS_PER_LAB: u64 = 10;

/// Plays one seed after another, until a number of faults were injected. After a failure it goes on in a new lab.
pub(super) fn play(first: u64, accidents: usize, disk: Disk) {
    let (mut shared, mut played, mut failed) = (None, 0, Vec::new());
    for seed in first.. {
        if played == accidents {
            break;
        }
        let missed = usize::try_from(seed - first).unwrap() - played;
        assert!(
            missed < 8 + 2 * played,
            "{missed} points were not reached. Does scripts/ssh know each option?"
        );
        let kept = shared.take().filter(|_| seed % SEEDS_PER_LAB != 0);
        let (mut lab, lab_seed, before) = kept
            .unwrap_or_else(|| (Lab::with_disks(disk, chosen_program(), &first_site(seed)), seed, played));
        let repeat = format!("ACCIDENTS_SEED={lab_seed} ACCIDENTS={}", played - before + 1);
        if let Ok(has_fired) = catch_unwind(AssertUnwindSafe(|| play_seed(&mut lab, seed, &repeat))) {
            played += usize::from(has_fired);
            shared = Some((lab, lab_seed, before));
        } else {
            played += 1;
            failed.push(format!("seed {seed}: {repeat}"));
        }
    }
    assert!(failed.is_empty(), "{} of {played} accidents failed:\n{}", failed.len(), failed.join("\n"));
}

fn first_site(seed: u64) -> Site {
    Site::on(if Rng::with_seed(seed).bool() { &["n1", "n2", "n3"] } else { &["n1", "n2"] })
}

/// Returns true if the deployment reached the point.
fn play_seed(lab: &mut Lab, seed: u64, repeat: &str) -> bool {
    let (began, mut random, mut new) = (Instant::now(), Rng::with_seed(seed), lab.site.clone());
    let (operation, way, change) = OPERATIONS[usize::try_from(seed).unwrap() % OPERATIONS.len()];
    change(&mut new, &mut random);
    let mut words = accident::command(lab, &new);
    match way {
        Way::Deploy => {}
        Way::Guarded => words += " --rollback-on-failure",
        Way::Back => {
            let history = lab.ask("history topology.yaml --ssh-config ssh_config");
            let (old, ended) = (lab.site.clone(), lab.run(&new, &words, None));
            lab.judge(&new, &ended);
            (new, words) = (old, format!("rollback --to {}", history["deployments"][0]["number"]));
        }
        Way::Replaced => lab.replace(random.choice(new.nodes.clone()).unwrap()),
    }
    let plan = accident::plan(lab, &new, &words);
    // The files do not show the values of secrets.
    if way == Way::Deploy && new.key == lab.site.key {
        accident::compare_plans(lab, &plan);
    }
    let point = point(&plan, &lab.site, &new, &mut random);
    let accident = Accident { fault: fault(&point, &new, &mut random), point, retreats: random.u8(..4) == 0 };
    let course = accident.play(lab, &new, &words);
    let line = format!(
        "seed {seed} | {operation} | {:?} | {} | then: {} | {:.0?} | {}",
        accident.fault,
        course.fired.clone().unwrap_or_else(|| format!("not reached: {}", accident.point)),
        course.commands.join("; "),
        began.elapsed(),
        if lab.findings.is_empty() { "ok" } else { "FAILED" },
    );
    tell(&line);
    lab.verdict(&format!("{line}\nTo repeat it: {repeat}"));
    course.fired.is_some()
}

/// Chooses a point in the actions of a plan.
fn point(plan: &Plan, old: &Site, new: &Site, random: &mut Rng) -> Point {
    // Each action is listed with a guess of its number of calls.
    let mut actions: Vec<(&str, &str, usize)> = Vec::new();
    for task in &plan.tasks {
        let node = task.node.as_str();
        let confirms =
            ["changes the firewall", "new node"].iter().any(|text| task.description.contains(text));
        if task.starts_first("web") {
            actions.push((node, "stand-in", 4));
        }
        match task.action.as_str() {
            "install" if confirms => actions.extend([(node, "install", 6), (node, "confirm", 54)]),
            // The calls of the first two are listed above and below, and this site has no load balancer.
            "stand-in" | "move-data" | "drain" => {}
            "open-firewall" => actions.push((node, "open", 2)),
            "run-job" => actions.push((node, "job", 10)),
            action => actions.push((node, action, 44)),
        }
        if new.web.crashes && task.stops("web") {
            break;
        }
    }
    for [_, from, to] in old.moves(new) {
        actions.extend([(from, "send", 5), (from, "moved", 13), (to, "receive", 8), (to, "received", 6)]);
        actions.push((if random.bool() { from } else { to }, "checksum", 1));
    }
    // A deployment records its start and its end. The third record is of pulled builds, new data or a rollback.
    let witness =
        random.choice(new.nodes.iter().filter(|node| old.nodes.contains(node)).collect::<Vec<_>>()).unwrap();
    actions.push((witness, "record", 10));
    let position = random.usize(..actions.len());
    let (node, action, calls) = actions[position];
    let turn = actions[..=position].iter().filter(|one| (one.0, one.1) == (node, action)).count();
    let turn = if action == "record" { random.usize(1..=3) } else { turn };
    let moment = match random.u8(..8) {
        0 => Moment::Before,
        1 => Moment::After,
        _ => Moment::Call(random.usize(1..=calls)),
    };
    Point { turn, ..Point::new(node, action, moment) }
}

fn fault(point: &Point, site: &Site, random: &mut Rng) -> Fault {
    let mut nodes = vec![point.node.clone()];
    if random.bool() {
        let others = site.nodes.iter().filter(|node| **node != point.node && random.u8(..4) != 0);
        nodes.extend(others.map(|node| (*node).to_owned()));
    }
    match random.u8(..9) {
        0 | 1 => Fault::KilledDeploy,
        2 | 3 => Fault::KilledInstaller,
        4 | 5 => Fault::FullDisk(point.node.clone()),
        6 | 7 => Fault::PowerLoss(nodes),
        _ => Fault::Reboot(nodes),
    }
}
