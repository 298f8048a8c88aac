//! A value that is probably a secret, and that `literal-secret` does not refuse.

use super::other_keys::other_texts;
use super::places::{Kind, Place, check_places};
use crate::diagnostic::{Diagnostic, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::resolve::secret::{self, Evidence};

pub(super) const LINT: Lint = Lint {
    id: "possible-secret",
    severity: Severity::Error,
    summary: "A variable, an option, a label or a URL seems to contain a key or a password.",
    reason: "Many people can read the topology file and the rendered files, and a committed secret stays in the \
             history. This lint looks for weaker evidence than `literal-secret`: names such as `APP_KEY` and \
             `SECRET_KEY_BASE`, a random value under a related name, a private key, the tokens of well-known \
             providers, and credentials in a URL under any key. A value that only looks random is a warning.",
    source: "The Twelve-Factor App, \"Config\"; CWE-312.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {ENCRYPTION_KEY: change-me}}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {ENCRYPTION_KEY: {secret: ENCRYPTION_KEY}}}
",
    found: Found::Whole(check),
    inputs: &[],
    ..Lint::DEFAULTS
};

const WHY: &str = "many people can read the topology file and the rendered files";

fn check(cx: &Context<'_>, findings: &mut Findings) {
    check_places(cx, findings, |place| look(place).or_else(|| look_for_known_form(place)));
    check_other_keys(cx, findings);
    let logging = cx.document.services.values().filter_map(|spec| spec.logging.as_ref());
    for (name, value) in logging.chain(&cx.document.logging).flat_map(|logging| &logging.options) {
        if let Some(evidence) = evidence_in_setting(name, value) {
            let message = format!("the logging option `{}` seems to contain a plaintext secret", name.value);
            findings.push(LINT.finding(message, value.span).why(WHY).help(
                "set the driver and its options in /etc/docker/daemon.json on the nodes, and write `logging: {}`",
            ).warning_if(evidence == Evidence::Weak));
        }
    }
}

/// Judges a setting that `literal-secret` does not check.
fn evidence_in_setting(name: &str, value: &str) -> Option<Evidence> {
    if secret::in_variable(name, value) { Some(Evidence::Strong) } else { secret::evidence(name, value) }
}

/// The mappings in which the user chooses the keys, so that a name can show a secret.
const FREE_KEYS: [&str; 6] = [
    "services * response-headers",
    "load-balancers * listeners rules response-headers",
    "nodes * tags",
    "kubernetes server-config",
    "kubernetes agent-config",
    "kubernetes rancher values",
];

fn check_other_keys(cx: &Context<'_>, findings: &mut Findings) {
    for (key, text) in other_texts(cx.document) {
        let name = key.name();
        let is_free = FREE_KEYS.iter().any(|path| key.is_below(path));
        let evidence = if is_free { evidence_in_setting(name, text) } else { None };
        let (is_named, shows_itself) = (evidence.is_some(), secret::shows_itself(text));
        if key.is_below("logging options") || !(is_named || shows_itself) {
            continue;
        }
        let finding = if key.is("services * build context") || key.is("services * build dockerfile") {
            LINT.finding("the URL of `build` seems to contain a password or a token", text.span).help(
                "remove it from the URL, and write `secrets: [GIT_AUTH_TOKEN]` under `build`: Docker fetches \
                 the repository with that secret",
            )
        } else {
            let help = if key.is_below("kubernetes") && is_named {
                format!("write `${{{{ secret {} }}}}` in its place", secret::named_after(name))
            } else {
                "remove it, because this key cannot refer to a secret".to_owned()
            };
            LINT.finding(format!("`{}` seems to contain a plaintext secret", name.escape_debug()), text.span)
                .help(format!("{help}; if it is no secret, accept this finding with `allow`"))
        };
        findings.push(finding.why(WHY).warning_if(evidence == Some(Evidence::Weak) && !shows_itself));
    }
}

/// Finds the secrets that need no name, unless an error has them already.
fn look_for_known_form(place: &Place<'_>) -> Option<Diagnostic> {
    let is_reported = match (place.kind, &place.texts[..]) {
        (Kind::Variable | Kind::BuildArgument, [(text, _)]) => secret::in_variable(place.name, text),
        (Kind::File, [(text, _)]) => secret::in_file(text).is_some(),
        (Kind::Command, _) => {
            let words: Vec<String> = place.texts.iter().map(|(text, _)| (*text).to_owned()).collect();
            place.owner.section == "services" && secret::in_command(&words)
        }
        _ => place.name == "logging",
    };
    // A comment in a configuration file often has an example.
    let lines = place.texts.iter().flat_map(|(text, _)| text.lines());
    let mut settings =
        lines.map(str::trim).filter(|line| !line.starts_with(['#', ';']) && !line.starts_with("//"));
    if is_reported || !settings.any(secret::shows_itself) {
        return None;
    }
    let help = match place.kind {
        Kind::Setting => "remove it, because this key cannot refer to a secret",
        Kind::Label => "move it to `secret-labels`, with `${{ secret NAME }}` in place of the secret",
        _ => "write `${{ secret NAME }}` in its place, or `${{ secret NAME url }}` in a URL",
    };
    Some(
        LINT.finding(format!("{} seems to contain a plaintext secret", place.title()), place.span)
            .why(WHY)
            .help(help),
    )
}

fn look(place: &Place<'_>) -> Option<Diagnostic> {
    let (name, evidence) = match (place.kind, &place.texts[..]) {
        (Kind::Variable | Kind::BuildArgument, [(text, _)]) if secret::in_variable(place.name, text) => {
            return None;
        }
        (Kind::Variable | Kind::Label | Kind::SecretLabel | Kind::BuildArgument, [(text, _)]) => {
            (place.name, secret::evidence(place.name, text)?)
        }
        (Kind::Command, _) => option(place)?,
        _ => return None,
    };
    let secret = secret::named_after(name);
    let help = match place.kind {
        Kind::Variable => format!("write `{name}: {{secret: {secret}}}`"),
        Kind::BuildArgument => secret::remedy_in_build(name),
        Kind::Label => format!("move it to `secret-labels`, with the value `${{{{ secret {secret} }}}}`"),
        _ => format!("write `${{{{ secret {secret} }}}}` as the value of `{name}`"),
    };
    Some(
        LINT.finding(format!("{} seems to contain a plaintext secret", place.title()), place.span)
            .why(WHY)
            .help(format!("{help}; if it is no secret, accept this finding with `allow`"))
            .warning_if(evidence == Evidence::Weak && look_for_known_form(place).is_none()),
    )
}

/// Returns the option of a command whose value is most likely a secret.
fn option<'t>(place: &Place<'t>) -> Option<(&'t str, Evidence)> {
    let command: Vec<String> = place.texts.iter().map(|(text, _)| (*text).to_owned()).collect();
    let words: Vec<&str> = place.texts.iter().flat_map(|(text, _)| text.split_whitespace()).collect();
    let found = words.iter().enumerate().filter_map(|(at, word)| {
        let next = words.get(at + 1).filter(|next| word.starts_with('-') && !next.starts_with('-'));
        let (name, value) = word.split_once('=').or_else(|| Some((*word, *next?)))?;
        Some((name, secret::evidence(name, value)?))
    });
    found.min_by_key(|(_, evidence)| *evidence == Evidence::Weak).filter(|_| !secret::in_command(&command))
}
