//! One operation with one fault, and the operator who follows the messages afterwards.

use super::faults::Fault;
use super::lab::{Ended, Lab};
use super::plan::Plan;
use super::points::Point;
use super::site::Site;

/// The commands that an operator needs at most after a fault.
const PATIENCE: usize = 4;

pub(super) struct Accident {
    pub(super) point: Point,
    pub(super) fault: Fault,
    /// True if the operator then deploys the earlier file.
    pub(super) retreats: bool,
}

/// The course of an accident.
pub(super) struct Course {
    /// The point at which the fault was injected.
    pub(super) fired: Option<String>,
    /// The commands after the first one.
    pub(super) commands: Vec<String>,
}

/// Returns the command that deploys a site, and moves its data.
pub(super) fn command(lab: &Lab, new: &Site) -> String {
    lab.site.moves(new).iter().fold("deploy".to_owned(), |words, [store, ..]| words + " --move " + store)
}

/// Returns the plan of a command. A killed `deploy` prints no JSON, so the judge needs this one.
pub(super) fn plan(lab: &mut Lab, new: &Site, words: &str) -> Plan {
    let ended = lab.run(new, &format!("{words} --dry-run"), None);
    lab.findings.extend((!ended.is_success).then(|| "the dry run failed".to_owned()));
    ended.plan.unwrap_or_else(|| panic!("{}", ended.message))
}

/// Compares the plan of `deploy` with the one that `plan` makes from the two files.
pub(super) fn compare_plans(lab: &mut Lab, with_nodes: &Plan) {
    std::fs::write(lab.cluster.desk().join("old.yaml"), lab.site.topology()).unwrap();
    let without: Plan = serde_json::from_value(lab.ask("plan old.yaml topology.yaml")).unwrap();
    // The machines have the image from the start, and only a machine can tell whether it takes passwords.
    let steps = |plan: &Plan| -> Vec<String> {
        plan.tasks
            .iter()
            .filter(|task| task.action != "pull" && task.action != "restrict-logins")
            .map(|task| format!("{} {}", task.node, task.description))
            .collect()
    };
    let (planned, real) = (steps(&without), steps(with_nodes));
    lab.findings
        .extend((planned != real).then(|| format!("`plan` has {planned:#?}, and `deploy` {real:#?}")));
}

impl Accident {
    /// Runs the command that installs a site with this accident, recovers, and judges the result.
    pub(super) fn play(&self, lab: &mut Lab, new: &Site, words: &str) -> Course {
        let (old, mut site, mut words) = (lab.site.clone(), new.clone(), words.to_owned());
        let mut ended = lab.run(&site, &words, Some((&self.point, &self.fault)));
        let mut course = Course { fired: ended.fired.clone(), commands: Vec::new() };
        if ended.fired.is_none() && !ended.is_success && !site.web.crashes {
            lab.findings.push("the command failed without a fault".to_owned());
        }
        // A command can succeed without noticing that a node which it has finished is off.
        if (ended.is_success || ended.is_rolled_back())
            && ended.fired.is_some()
            && !self.fault.dark_nodes().is_empty()
        {
            ended.await_boot(&lab.client, if ended.is_success { &site } else { &old });
        }
        if course.fired.is_some() && self.retreats {
            if ended.is_success {
                lab.judge(&site, &ended);
            }
            (site, words) = (old, "deploy".to_owned());
            course.commands.push("the earlier file".to_owned());
            ended = lab.run(&site, &words, None);
        }
        course.commands.extend(recover(lab, &site, words, ended));
        course
    }
}

/// Follows the messages until a command succeeds, and judges the result. Returns these commands.
pub(super) fn recover(lab: &mut Lab, site: &Site, mut words: String, mut ended: Ended) -> Vec<String> {
    let mut commands = Vec::new();
    while !ended.is_success && !ended.is_rolled_back() && commands.len() < PATIENCE {
        if site.web.crashes && ended.message.contains("rancher-gen rollback") {
            "rollback".clone_into(&mut words);
        }
        // `--leave` and `--skip` would give up what the judge has to check.
        for names in advised(&ended, "--move") {
            words = format!("{words} --move {names}");
        }
        // The repair of the fault can make this option unnecessary.
        for names in advised(&ended, "--interrupt").into_iter().filter(|_| ended.fired.is_none()) {
            words = format!("{words} --interrupt {names}");
            lab.excuses.accepted.extend(names.split(',').map(str::to_owned));
        }
        commands.push(words.clone());
        ended = lab.run(site, &words, None);
    }
    let wanted = if site.web.crashes && (words.starts_with("rollback") || ended.is_rolled_back()) {
        lab.site.clone()
    } else {
        site.clone()
    };
    lab.judge(&wanted, &ended);
    commands
}

/// Returns the values that a message advises for an option.
fn advised<'a>(ended: &'a Ended, option: &str) -> Vec<&'a str> {
    let advice = format!("add: {option} ");
    ended.message.split(&advice).skip(1).filter_map(|rest| rest.split_whitespace().next()).collect()
}
