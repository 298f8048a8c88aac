//! The services that would start empty although the storage has backups of them, as after the loss of the only server.

use super::Data;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Advice, AdviceEffect, Consent, Obstacle, Refusal};
use crate::deploy::report::time_in_words;

impl Data {
    pub(super) fn check_first_starts(&mut self, input: PlanInput<'_>) {
        let PlanInput { topology, options, survey, .. } = input;
        let new_services = self.new_services_with_backup(input);
        let last_backup = |name: &str| survey.backups.get(name)?.iter().max_by_key(|snapshot| snapshot.time);
        let (saved, unsaved): (Vec<&str>, Vec<&str>) =
            new_services.iter().copied().partition(|name| last_backup(name).is_some());

        // A restore has to name each service with `backup` that lacks its data.
        let has_archive = topology.all_backups().iter().any(|backup| {
            backup.archive.is_some() && saved.contains(&topology[backup.service].name.as_str())
        });
        let mut words = saved;
        if has_archive {
            words.extend(["--at", "latest"]);
        }
        let left = unsaved.iter().copied().filter(|name| survey.backups.contains_key(*name));
        for name in left.chain(options.leave.iter().map(String::as_str)) {
            words.extend(["--leave", name]);
        }

        for name in new_services {
            let consent = Consent::Leave(name.to_owned());
            if let Some(last) = last_backup(name) {
                let reason = format!(
                    "{name} would start empty, but the storage has backups of it. The last one is from {}.",
                    time_in_words(last)
                );
                let restore =
                    Advice::run("To start it with that data", AdviceEffect::Repairs, "restore", &words);
                let obstacle = Obstacle::new(Refusal::HasBackups, reason).advising(restore);
                self.obstacles.push(obstacle.unless("To start it empty, and keep those backups", consent));
            } else if let Some(cause) = survey.unreadable_backups.get(name) {
                let reason = format!(
                    "{name} would start empty, and its storage cannot be read, so it can have backups:\n  {}\n\
                     Check `backups.to`, BACKUP_PASSWORD and the secrets for the login, such as BACKUP_SSH_KEY. Then run this again.",
                    cause.replace('\n', "\n  ")
                );
                self.obstacles
                    .push(Obstacle::new(Refusal::HasBackups, reason).unless("To start it empty", consent));
            } else if options.dry_run && !survey.backups.contains_key(name) {
                self.notes.push(format!(
                    "a dry run installs no restic, so only a real run finds out whether {name} has backups already"
                ));
            }
        }
    }

    /// Returns the services for whose data neither a node nor an option accounts.
    fn new_services_with_backup<'a>(&self, input: PlanInput<'a>) -> Vec<&'a str> {
        let PlanInput { topology, request, options, survey, .. } = input;
        let mut names = Vec::new();
        for backup in topology.all_backups() {
            let name = topology[backup.service].name.as_str();
            let is_moving = self.moving.iter().any(|moving| moving == name);
            if !is_moving && !request.decides_data_of(name, options) && survey.starts_anew(topology, backup) {
                names.push(name);
            }
        }
        names
    }
}
