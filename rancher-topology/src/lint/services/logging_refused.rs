//! A logging driver or option that Docker does not support.

use std::collections::BTreeSet;

use itertools::Itertools as _;

use crate::diagnostic::{Diagnostic, Edit, Severity, nearest};
use crate::document::{Logging, Spanned};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{Engine, Key, LOG_DRIVERS};

pub(super) const LINT: Lint = Lint {
    id: "logging-refused",
    severity: Severity::Error,
    summary: "Docker does not support a logging driver or one of its options.",
    reason: "Docker refuses to create a container with an unknown logging driver or option. The available drivers and \
             options depend on the Docker version. A driver that is not built in is assumed to be a plugin.",
    source: "moby/moby, `daemon/logger/`: the function `ValidateLogOpt` of each driver, from 1.10.3 to 29.7.2.",
    bad: "\
services:
  web: {image: web:1.2.3, placement: node, logging: {driver: json-file, options: {max-size: 10m, max_file: 3}}}
",
    good: "\
services:
  web: {image: web:1.2.3, placement: node, logging: {driver: json-file, options: {max-size: 10m, max-file: 3}}}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut reported = BTreeSet::new();
    for (id, written) in cx.topology.service_ids().zip(cx.document.services.values()) {
        let default = cx.document.logging.as_ref().map(|logging| &logging.value);
        let Some(logging) = written.logging.as_deref().or(default).filter(|_| written.is_container()) else {
            continue;
        };
        for node in &cx.topology[id].placement {
            let found = refused(logging, &cx.topology.pool_of(*node).engine);
            findings.found.extend(found.filter(|finding| reported.insert(finding.labels[0].span)));
        }
    }
}

/// The findings about the driver and its options on one engine.
fn refused<'l>(logging: &'l Logging, engine: &'l Engine) -> impl Iterator<Item = Diagnostic> + 'l {
    let name = logging.driver.as_ref().map_or("json-file", |driver| driver.as_str());
    let driver = LOG_DRIVERS.iter().find(|driver| driver.name == name);
    let of_driver = logging.driver.as_ref().and_then(|written| match driver {
        Some(driver) if driver.releases.contain(&engine.version) => None,
        Some(driver) => Some(
            LINT.finding(format!("{engine} has no logging driver `{name}`"), written.span)
                .why(format!("the driver exists {}", driver.releases))
                .help("write `json-file` or another driver that this version supports"),
        ),
        None => {
            let near = nearest(name, LOG_DRIVERS.iter().map(|driver| driver.name))?;
            let finding = LINT.finding(format!("Docker has no logging driver `{name}`"), written.span);
            Some(
                finding
                    .help(format!("did you mean `{near}`?"))
                    .suggest(vec![Edit::replace(written.span, near)]),
            )
        }
    });
    let options = driver.filter(|driver| driver.name != "none" && logging.driver.is_some()).into_iter();
    let of_options = options.flat_map(move |driver| {
        let known: Vec<_> = driver.options().collect();
        logging.options.keys().filter_map(move |option| {
            let own = known.iter().find(|(name, _)| *name == option.as_str());
            match own {
                Some((_, releases)) if releases.contain(&engine.version) => None,
                Some((_, releases)) => Some(
                    LINT.finding(
                        format!("{engine} has no option `{}` for the logging driver `{name}`", option.value),
                        option.span,
                    )
                    .why(format!("the option exists {releases}"))
                    .help("remove the option"),
                ),
                None => Some(unknown(name, option, known.iter().map(|(name, _)| *name))),
            }
        })
    });
    of_driver.into_iter().chain(of_options)
}

fn unknown(
    driver: &str,
    option: &Spanned<Key>,
    mut known: impl Iterator<Item = &'static str> + Clone,
) -> Diagnostic {
    let message = format!("the logging driver `{driver}` has no option `{}`", option.value);
    let finding = LINT.finding(message, option.span);
    match nearest(option, known.clone()) {
        Some(near) => {
            finding.help(format!("did you mean `{near}`?")).suggest(vec![Edit::replace(option.span, near)])
        }
        None => finding.help(format!("valid options: {}", known.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    /// Returns the messages for a `logging` value on the given engine.
    fn found(engine: &str, logging: &str) -> Vec<String> {
        let text = complete(&format!(
            "logging: {logging}\nservices:\n  a: {{image: a:1.2.3, placement: node}}\n  b: {{image: b:1.2.3, placement: node}}\n"
        ));
        let report = crate::validate(&text.replace("docker-29", engine));
        assert!(report.topology.is_some(), "{report:#?}");
        let own = report.findings.into_iter().filter(|finding| finding.id == "logging-refused");
        own.map(|finding| finding.message).collect()
    }

    #[test]
    fn drivers_and_options_depend_on_the_docker_version() {
        let none: [&str; 0] = [];
        let compress = "{driver: json-file, options: {max-size: 1m, compress: true}}";
        assert_eq!(found("docker-29", compress), none);
        assert_eq!(
            found("docker-18.03.1", compress),
            ["docker-18.03.1 has no option `compress` for the logging driver `json-file`"]
        );
        assert_eq!(
            found("docker-17.12.1", "{driver: local}"),
            ["docker-17.12.1 has no logging driver `local`"]
        );
        let removed = "{driver: fluentd, options: {fluentd-async-connect: true}}";
        assert_eq!(found("docker-27.5.1", removed), none);
        assert_eq!(found("docker-28.0.0", removed).len(), 1);
        assert_eq!(found("docker-29", "{driver: jsonfile}"), ["Docker has no logging driver `jsonfile`"]);
        for other in [
            "{driver: none, options: {a: b}}",
            "{driver: 'grafana/loki:3', options: {a: b}}",
            "{driver: loki}",
            "{}",
        ] {
            assert_eq!(found("docker-29", other), none, "{other}");
        }
    }
}
