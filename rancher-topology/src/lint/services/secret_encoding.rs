//! A secret without an encoding, in a place where some characters have a meaning.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::interpolation::{Part, SecretReference, parts, secrets};
use crate::topology::Probe;
use crate::topology::references::texts;

pub(super) const LINT: Lint = Lint {
    id: "secret-encoding",
    severity: Severity::Note,
    summary: "A secret in a URL, a JSON file or a shell script has no encoding.",
    reason: "The node inserts the value as it is. A `/` or `@` then ends the password of a URL, a quote ends a JSON \
             string, and a shell expands `$`. A value of letters and digits is the same with and without encoding.",
    source: "RFC 3986, section 3.2.1; RFC 8259, section 7; POSIX, Shell Command Language, 2.2.",
    bad: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    environment: {MAIL: 'smtps://shop:${{ secret MAIL_PASSWORD }}@mail.example.com'}
",
    good: "\
services:
  worker:
    image: worker:2.1.0
    placement: node
    environment: {MAIL: 'smtps://shop:${{ secret MAIL_PASSWORD url }}@mail.example.com'}
",
    instead_of: &[],
    found: Found::Whole(check),
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut found = BTreeSet::new();
    for (spec, service) in cx.document.services.values().zip(&cx.topology.services) {
        let health = match service.health.as_ref().map(|health| &health.probe) {
            Some(Probe::Command { arguments }) => &arguments[..],
            _ => &[],
        };
        for script in [&service.arguments()[..], health].into_iter().filter_map(script) {
            found.extend(secrets(script).map(|secret| (spec.span, secret, "shell")));
        }
        for file in &service.files {
            let encoding = match file.path.rsplit_once('.') {
                Some((_, "json")) => "json",
                Some((_, "sh")) => "shell",
                _ => continue,
            };
            found.extend(
                file.text.iter().flat_map(|text| secrets(text)).map(|secret| (file.span, secret, encoding)),
            );
        }
    }
    for written in texts(cx.document, cx.topology) {
        found.extend(in_urls(written.text).into_iter().map(|secret| (written.span, secret, "url")));
    }
    let mut seen = BTreeSet::new();
    // `url` is the last encoding in this order, and its result is also safe in JSON and in a shell.
    for (span, secret, encoding) in found.into_iter().rev() {
        if secret.encoding.is_some() || !seen.insert((span, secret.name.clone())) {
            continue;
        }
        let encoded = SecretReference { encoding: Some(encoding), ..secret.clone() };
        let (place, quotes) = match encoding {
            "url" => ("URL", ""),
            "json" => ("JSON", " inside the quotes"),
            _ => ("shell script", " without quotes around it"),
        };
        findings.push(
            LINT.finding(format!("special characters in `{}` would break the {place}", secret.name), span)
                .here(secret.to_string())
                .help(format!("write `{encoded}`{quotes}")),
        );
    }
}

/// Returns the script of a command such as `sh -c SCRIPT`.
fn script(words: &[String]) -> Option<&str> {
    words.windows(3).find_map(|words| {
        let is_shell = matches!(words[0].rsplit('/').next(), Some("sh" | "ash" | "bash" | "dash"));
        (is_shell && words[1].starts_with('-') && words[1].contains('c')).then_some(words[2].as_str())
    })
}

/// Returns the secrets between the `://` and the `@` of a URL.
fn in_urls(text: &str) -> Vec<SecretReference> {
    let ends = |c: char| c.is_whitespace() || "/@?\"'".contains(c);
    let (mut found, mut login) = (Vec::new(), None::<Vec<SecretReference>>);
    for (written, part) in parts(text) {
        match part {
            Part::Secret(secret) => login.iter_mut().for_each(|login| login.push(secret.clone())),
            Part::Literal => {
                if let Some(end) = written.chars().find(|c| ends(*c)) {
                    found.extend(login.take().filter(|_| end == '@').into_iter().flatten());
                }
                if written.rsplit_once("://").is_some_and(|(_, rest)| !rest.contains(ends)) {
                    login = Some(Vec::new());
                }
            }
            _ => {}
        }
    }
    found
}
