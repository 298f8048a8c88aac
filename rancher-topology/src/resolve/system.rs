//! Checks the operating system of a pool.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document;
use crate::scalar::Os;
use crate::topology::Pool;

/// The first systemd without cgroup v1. Source: systemd's NEWS, "Changes with 258".
const WITHOUT_CGROUP_V1: u16 = 258;

impl Resolver<'_> {
    /// Returns the version of systemd: that of a known system, or the one that the file states.
    pub(super) fn systemd(&mut self, spec: &document::Pool) -> u16 {
        let (os, known) = (spec.os.value, spec.os.systemd());
        match &spec.systemd {
            Some(stated) if os != Os::Other => self.error(
                Diagnostic::error("wrong-value", format!("`systemd` has no effect with `{os}`"), stated.span)
                    .why(format!("{} has systemd {known}", os.title()))
                    .help("remove the key, or write `os: other`"),
            ),
            Some(stated) if stated.value < known => self.error(
                Diagnostic::error("wrong-value", format!("systemd {} is too old", stated.value), stated.span)
                    .why(format!("the rendered units need systemd {known} or later"))
                    .help("write the first number that `systemctl --version` prints, or upgrade the nodes"),
            ),
            Some(stated) => return stated.value,
            None if os == Os::Other && !self.lost.values => self.error(
                Diagnostic::error("missing-key", "`os: other` needs the version of systemd", spec.os.span)
                    .why("systemd ignores the directives of later versions")
                    .help(
                        "write the first number that `systemctl --version` prints on a node: `systemd: 254`",
                    ),
            ),
            None => {}
        }
        known
    }

    /// Rejects an engine that cannot start on the system. Source: Docker Engine 20.10 release notes, "Support cgroup2".
    pub(super) fn check_cgroups(&mut self, pool: &Pool, spec: &document::Pool) {
        let has_v1 = pool.platform().cgroup_v1 && pool.systemd < WITHOUT_CGROUP_V1;
        if pool.has_docker() && !has_v1 && pool.engine.version.major() < 20 {
            self.error(
                Diagnostic::error(
                    "engine-too-old",
                    format!("{} cannot start on this system", pool.engine),
                    spec.engine.span,
                )
                .also(spec.os.span, "has no cgroup v1")
                .why("Docker supports cgroup v2 since 20.10")
                .help("write `engine: docker-20.10` or a later version"),
            );
        }
    }
}
