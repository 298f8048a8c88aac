//! The phase that turns off the password logins of sshd.

use crate::answers::failure::words::listed;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::step::logins::{AllowOnlyKeys, RestrictedNode};

const REMEDY: &str = "Give them a key that works, or end /etc/ssh/sshd_config with the line `Match User NAME` and an exception: \
                      `PasswordAuthentication yes` keeps a password, and `KbdInteractiveAuthentication yes` a one-time code.";

pub(in crate::deploy::plan) fn restrict(input: PlanInput<'_>, schedule: &mut Schedule) {
    let mut nodes = Vec::new();
    for (node, machine) in input.survey.members().filter(|(_, machine)| machine.pending.restricts_logins) {
        nodes.push(RestrictedNode { node, kept_passwords: machine.pending.kept_passwords.clone() });
        let users = &machine.pending.password_users;
        if users.is_empty() {
            continue;
        }
        if input.options.accepts(Refusal::PasswordUsers) {
            schedule.plan.warnings.push(format!(
                "on {}, {} can no longer log in",
                machine.host.name,
                listed(users)
            ));
            continue;
        }
        let mut lines = vec![format!(
            "On {}, {} could no longer log in, because sshd would accept only keys.",
            machine.host.name,
            listed(users)
        )];
        lines.extend(machine.pending.lockout_reasons.iter().map(|reason| format!("  {reason}")));
        lines.push(REMEDY.to_owned());
        schedule.plan.obstacles.push(
            Obstacle::new(Refusal::PasswordUsers, lines.join("\n")).unless_accepted("To lock them out"),
        );
    }
    if !nodes.is_empty() {
        schedule.append(input.topology, AllowOnlyKeys { nodes });
    }
}
