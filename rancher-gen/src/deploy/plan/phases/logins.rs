//! The phase that turns off the password logins of sshd.

use crate::answers::failure::words::listed;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::step::logins::AllowOnlyKeys;

pub(in crate::deploy::plan) fn restrict(input: PlanInput<'_>, schedule: &mut Schedule) {
    let mut nodes = Vec::new();
    for (node, machine) in input.survey.members().filter(|(_, machine)| machine.pending.restricts_logins) {
        nodes.push(node);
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
        let reason = format!(
            "On {}, {} could no longer log in: sshd would accept only keys, and a key alone does not let them in.\n\
             Add a key to their ~/.ssh/authorized_keys. To keep a password, end /etc/ssh/sshd_config with the lines \
             `Match User NAME` and `PasswordAuthentication yes`.",
            machine.host.name,
            listed(users)
        );
        schedule
            .plan
            .obstacles
            .push(Obstacle::new(Refusal::PasswordUsers, reason).unless_accepted("To lock them out"));
    }
    if !nodes.is_empty() {
        schedule.append(input.topology, AllowOnlyKeys { nodes });
    }
}
