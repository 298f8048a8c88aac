//! A configuration file that comes from outside the project.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "source-outside",
    severity: Severity::Warning,
    summary: "The `source` of a configuration file is outside the project.",
    reason: "The project is the Git work tree without `.git`, or else the folder of the topology file. An absolute \
             path, `..` or a symbolic link can point outside the project. Such a file is copied to the nodes without \
             having been reviewed, and it differs between machines. No command prints its contents. The commands \
             read it only with `--allow-outside-sources`, which a topology file cannot set.",
    source: "CWE-22, CWE-59.",
    bad: "\
services:
  web: {image: nginx:1.29.1, placement: node, files: {/etc/nginx/nginx.conf: {source: /home/me/nginx.conf}}}
",
    good: "\
services:
  web: {image: nginx:1.29.1, placement: node, files: {/etc/nginx/nginx.conf: {source: nginx.conf}}}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let files = cx.topology.services.iter().flat_map(|service| &service.files);
    let outside =
        files.filter(|file| file.is_outside).filter_map(|file| Some((file.span, file.source.as_ref()?)));
    // An alias can repeat a file.
    for (span, source) in outside.collect::<std::collections::BTreeSet<_>>() {
        findings.push(
            LINT.finding(format!("`{}` leads out of the project", source.escape_debug()), span)
                .why("an unreviewed file from this machine would be copied to the nodes")
                .help("copy the file into the project, and write its path relative to the topology file"),
        );
    }
}
