//! The notes and directions that a trial adds to the report of a deployment.

use std::collections::BTreeMap;

use crate::deploy::{End, Report};
use rancher_topology::Topology;

use super::{Trial, client_settings, docker};
use crate::cli::simulate::words::listed;
use crate::cli::table::paragraph;
use crate::cli::{Failure, tell};

/// A file of the volume. It has a text while the user still lacks the directions, because `trial up` has failed.
const OWES_DIRECTIONS: &str = "owes-directions";

impl Trial {
    pub(super) fn owe_directions(&self, owes: bool) -> Result<(), Failure> {
        self.write(&BTreeMap::from([(OWES_DIRECTIONS.to_owned(), if owes { "yes" } else { "" }.to_owned())]))
    }

    pub(in crate::cli) fn finish_deployment(
        &self,
        topology: &Topology,
        report: &Report,
        random_secrets: &[String],
    ) -> Result<(), Failure> {
        if report.result == End::Failed {
            tell_own_causes(random_secrets);
        }
        if !report.is_success() {
            return Ok(());
        }
        self.remove_former_nodes(topology)?;
        if !self.read(OWES_DIRECTIONS)?.is_empty() {
            tell(&client_settings::directions(self, topology)?);
            self.owe_directions(false)?;
        }
        Ok(())
    }
}

/// Names the causes of a failure that production would not have.
fn tell_own_causes(random_secrets: &[String]) {
    if !random_secrets.is_empty() {
        let text = format!(
            "the trial has invented {}. If the application needs a real value, pass it with --secrets",
            listed(random_secrets)
        );
        tell(&paragraph("note: ", &text));
    }
    if docker::has_apparmor() {
        tell(&paragraph(
            "note: ",
            "this machine's AppArmor profiles also apply inside a trial, by the path of a program, such as /usr/sbin/mysqld. \
             After a \"Permission denied\", look for the profile with: sudo dmesg | grep DENIED",
        ));
    }
}
