//! A secret among the arguments of a program.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::interpolation::secrets;

pub(super) const LINT: Lint = Lint {
    id: "secret-in-command",
    severity: Severity::Note,
    summary: "A command contains a secret.",
    reason: "Every user of a node can read the arguments of all processes, including those in containers. Only the \
             same user and root can read the variables of a process.",
    source: "proc(5), `/proc/PID/cmdline` and `/proc/PID/environ`; CWE-214.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, command: 'work --token ${{ secret QUEUE_TOKEN }}'}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, command: work, environment: {QUEUE_TOKEN: {secret: QUEUE_TOKEN}}}
",
    found: Found::Whole(check),
    inputs: &[],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (spec, service) in cx.document.services.values().zip(&cx.topology.services) {
        let mut found = service.command.iter().chain(service.option_texts()).flat_map(|word| secrets(word));
        let Some(secret) = found.next() else { continue };
        findings.push(
            LINT.finding(format!("`ps` shows `{}` to every user of the node", secret.name), spec.span)
                .here(secret.to_string())
                .why(format!("the secret is in a command of `{}`", service.name))
                .help("if the program can read it from a variable or from one of its `files`, move it there"),
        );
    }
}
