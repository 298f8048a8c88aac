//! A secret in the text of a configuration file.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::resolve::secret;

pub(super) const LINT: Lint = Lint {
    id: "file-secret",
    severity: Severity::Error,
    summary: "The text of a configuration file contains a password or a key.",
    reason: "Many people can read the topology file and the rendered files, and a committed secret stays in the \
             history. A program can instead read the secret from an environment variable, or from a file that exists \
             only on the node.",
    source: "The Twelve-Factor App, \"Config\"; CWE-312.",
    bad: "\
services:
  cache:
    image: cache:7.4.1
    placement: node
    files: {/etc/cache.conf: \"maxmemory 1gb\\nrequirepass hunter2\\n\"}
",
    good: "\
services:
  cache:
    image: cache:7.4.1
    placement: node
    files: {/etc/cache.conf: \"maxmemory 1gb\\n\"}
    environment: {CACHE_PASSWORD: {secret: CACHE_PASSWORD}}
",
    found: Found::Whole(check),
    inputs: &[],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let services = cx.document.services.values();
    for (service, file) in services.flat_map(|service| service.files.iter().map(move |file| (service, file)))
    {
        let mount = if service.is_container() { "and mount it with `volumes`" } else { "yourself" };
        let Some(text) = &file.text else { continue };
        let Some(name) = secret::in_file(text) else { continue };
        findings.push(
            LINT.finding(format!("the text of `{}` contains a secret", file.path.value), text.span)
                .here(format!("the value of `{name}`"))
                .why("many people can read the topology file and the rendered files")
                .help(format!(
                    "pass the secret in an environment variable set to `{{secret: NAME}}`, or put the file on \
                     the node {mount}"
                )),
        );
    }
}
