//! A file with a secret that its service may be unable to read, or that all users can read.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::FileOwner;

pub(super) const LINT: Lint = Lint {
    id: "secret-file-access",
    severity: Severity::Warning,
    summary: "A file with a secret has no known owner, or all users can read it.",
    reason: "Only the owner can read a file that contains `${{ secret NAME }}`. The default owner is the service's \
             `user`. The topology does not know which user an image or a package's unit runs as. The file would then \
             belong to root, and a server that runs as another user would not start.",
    source: "CWE-732; docker run, `--user`; systemd.exec(5), `User=`.",
    bad: "\
services:
  cache:
    image: cache:7.4.1
    placement: node
    files: {/etc/cache.conf: {text: 'requirepass ${{ secret CACHE_PASSWORD }}'}}
",
    good: "\
services:
  cache:
    image: cache:7.4.1
    placement: node
    files: {/etc/cache.conf: {text: 'requirepass ${{ secret CACHE_PASSWORD }}', owner: 999}}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for service in &cx.topology.services {
        for file in service.files.iter().filter(|file| file.has_secret()) {
            let has_owner = !file.owner.is_assumed()
                || *file.owner != FileOwner::default()
                || service.known_user().is_some();
            let lookup = match service.process() {
                Some(process) => format!("the user that `systemctl show -p User {}` prints", process.unit),
                None => "the numeric id of the server's user (`docker top CONTAINER -o pid,uid`)".to_owned(),
            };
            let owner =
                format!("set the file's `owner` to {lookup}, or to `root` if the server starts as root");
            if file.mode.lets_others_read() {
                let mode = if file.mode.is_executable() { "0700" } else { "0600" };
                let message = format!("all users can read the secret in `{}`", file.path);
                let and_owner = if has_owner { String::new() } else { format!(", and {owner}") };
                findings.push(
                    LINT.finding(message, file.span).help(format!("write `mode: \"{mode}\"`{and_owner}")),
                );
            } else if !has_owner {
                let message = format!(
                    "only root can read `{}`, and the user of `{}` is unknown",
                    file.path, service.name
                );
                findings.push(LINT.finding(message, file.span).why("the file contains a secret").help(owner));
            }
        }
    }
}
