//! A container engine whose version was never released.

use crate::diagnostic::{Diagnostic, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{DOCKER, NEWEST_DOCKER, Version};

pub(super) const LINT: Lint = Lint {
    id: "engine-version",
    severity: Severity::Error,
    summary: "A node's engine has a version that was never released.",
    reason: "This version cannot be installed, and the rendered files would target an engine that does not exist. \
             Docker went from 1.13 to 17.03, used year and month as its version up to 20.10, and continued with 23.0. \
             A version after the newest known one is only a warning.",
    source: "Docker documentation, \"Docker Engine release notes\", with its prior releases; the tags of moby/moby.",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-21.0.3
    groups: nodes
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29.4.0
    groups: nodes
",
    instead_of: &["engine-package", "unsupported-software"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for declared in cx.document.nodes.values().filter(|pool| pool.engine.is_docker()) {
        let engine = &declared.engine;
        let version = &engine.version;
        if version.major() > NEWEST_DOCKER {
            let message = format!("{} is newer than this version of rancher-gen knows", engine.value);
            findings.push(
                Diagnostic::new(LINT.id, Severity::Warning, message, engine.span)
                    .why(format!("the files are rendered as for Docker {NEWEST_DOCKER}"))
                    .help("upgrade rancher-gen, or allow this finding if that version exists"),
            );
        } else if !is_released(version) {
            findings.push(
                LINT.finding(format!("{} was never released", engine.value), engine.span)
                    .why("it cannot be installed")
                    .help(format!(
                        "the nearest releases are {}; run `docker version` on a node to see the installed one",
                        beside(version)
                    )),
            );
        }
    }
}

fn is_released(version: &Version) -> bool {
    DOCKER.iter().any(|line| {
        let minors = line.first..=line.last;
        line.major == version.major() && (version.is_major_only() || minors.contains(&version.minor()))
    })
}

/// The releases before and after a version that was never released.
fn beside(version: &Version) -> String {
    let own = (version.major(), version.minor());
    let before = DOCKER.iter().map(|line| (line.major, line.last)).filter(|release| *release < own).max();
    let after = DOCKER.iter().map(|line| (line.major, line.first)).filter(|release| *release > own).min();
    let releases: Vec<String> = before.into_iter().chain(after).map(word).collect();
    releases.join(" and ")
}

/// Formats a release as in a topology file, with two digits for a month.
fn word((major, minor): (u32, u32)) -> String {
    if (17..=19).contains(&major) {
        format!("docker-{major}.{minor:02}")
    } else {
        format!("docker-{major}.{minor}")
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate;
    use crate::validate::complete;

    #[test]
    fn unreleased_versions_are_reported_and_future_ones_can_be_allowed() {
        let outcome = |engine: &str| {
            let report = validate(&complete(&LINT.good.replace("docker-29.4.0", engine)));
            assert!(report.topology.is_some(), "{report:#?}");
            let help = report.findings.into_iter().find(|finding| finding.id == LINT.id).and_then(|f| f.help);
            (help, report.unchecked.len())
        };
        for released in [
            "docker-1.10.3",
            "docker-1.13.1",
            "docker-17.03.2",
            "docker-18.09",
            "docker-19.03.15",
            "docker-20.10.24",
            "docker-23.0.6",
            "docker-26.1.4",
            "docker-27",
            "docker-29.4.0",
        ] {
            assert_eq!(outcome(released), (None, 0), "{released}");
        }
        for (never, beside) in [
            ("docker-1.14", "docker-1.13 and docker-17.03;"),
            ("docker-18.10.1", "docker-18.09 and docker-19.03;"),
            ("docker-22.06", "docker-20.10 and docker-23.0;"),
            ("docker-27.31", "docker-27.5 and docker-28.0;"),
        ] {
            assert!(outcome(never).0.unwrap().contains(beside), "{never}: {:?}", outcome(never));
        }
        let newer = complete(&LINT.good.replace("docker-29.4.0", "docker-273.1"));
        assert_eq!(validate(&newer).worst(), Some(crate::Severity::Warning));
        let allowed = validate(&(newer + "allow: {engine-version: it is released}\n"));
        assert!(allowed.findings.is_empty() && allowed.unchecked.is_empty(), "{allowed:#?}");
    }
}
