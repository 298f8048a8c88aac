//! Resolves the key `acme`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use super::{Resolver, secret};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Environment, FromModel, Spanned};
use crate::scalar::{FileMode, Key};
use crate::topology::{Acme, AcmeDns, ConfigFile, Known, Listener, Topology};

impl Resolver<'_> {
    /// Returns true if the file names a DNS provider, or if a wrong value that was dropped can have named one.
    pub(super) fn may_prove_by_dns(&self) -> bool {
        self.document.acme.as_ref().is_some_and(|acme| acme.dns.is_some() || self.lost.values)
    }

    pub(super) fn acme(&mut self, topology: &Topology) -> Option<Acme> {
        let spec = self.document.acme.as_ref();
        let directory = spec.and_then(|own| own.directory.as_ref());
        let email = spec.and_then(|own| own.email.as_ref());
        if let Some(wrong) = directory.filter(|own| !is_directory(&own.to_string())) {
            self.error(
                Diagnostic::error("wrong-value", "this is not the HTTPS URL of a directory", wrong.span)
                    .help(
                        "write `acme: https://ca.example.com/directory`, or leave it out for Let's Encrypt",
                    ),
            );
        }
        if let Some(wrong) = email.filter(|own| !is_email(&own.to_string())) {
            self.error(
                Diagnostic::error("wrong-value", "this is not an email address", wrong.span)
                    .help("write one address: `email: ops@example.com`"),
            );
        }
        let dns = spec.and_then(|own| own.dns.as_ref()).map(|dns| self.acme_dns(dns));
        let (mut domains, mut proxies) = (Vec::new(), BTreeSet::new());
        for (id, own) in topology.haproxies() {
            for domain in topology[id].listeners.iter().flat_map(Listener::issued) {
                domains.push(domain);
                proxies.extend(own.nodes.iter().copied());
            }
        }
        if let Some(spec) = spec.filter(|_| domains.is_empty() && self.diagnostics.is_empty()) {
            let help =
                "remove the key: it is for a `domain` that HAProxy serves without a certificate of your own";
            self.contradiction(spec.span, "`acme` has no effect here", help);
        }
        let first = domains.first()?.name.as_str().trim_start_matches("*.");
        let acme = Acme {
            directory: Known::or(
                directory.map(|own| own.value.to_string()),
                || Acme::LETS_ENCRYPT.to_owned(),
                "Let's Encrypt is free, and browsers trust it",
            ),
            email: Known::or(
                email.map(|own| own.value.to_string()),
                || format!("hostmaster@{first}"),
                "lego before 4.30 needs an address",
            ),
            proxies: Vec::from_iter(proxies),
            dns,
        };
        for domain in domains.iter().filter(|own| own.name.is_internal() && acme.is_lets_encrypt()) {
            self.contradiction(
                domain.span,
                format!("Let's Encrypt issues no certificate for the internal name {}", domain.name),
                "write a public name, name your own authority with `acme: URL` at the top of the file, or give the \
                 listener a `certificate-secret`",
            );
        }
        Some(acme)
    }

    fn acme_dns(&mut self, spec: &document::AcmeDns) -> AcmeDns {
        let provider = &spec.provider;
        if !provider.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-') {
            self.error(
                Diagnostic::error("wrong-value", "this is not the code of a DNS provider", provider.span)
                    .help("write the code that lego has for it, in lower case: `provider: desec`"),
            );
        } else if provider.as_str() == "manual" {
            self.error(
                Diagnostic::error(
                    "wrong-value",
                    "the provider `manual` cannot renew a certificate",
                    provider.span,
                )
                .why("it waits for a person at a terminal")
                .help("name your DNS provider, or `exec` for a program of your own"),
            );
        }
        let mut dns = AcmeDns {
            provider: provider.value.clone(),
            settings: BTreeMap::new(),
            secrets: BTreeMap::new(),
            resolvers: spec.resolvers.iter().map(|address| address.value).collect(),
            span: provider.span,
        };
        for (name, value) in &spec.environment {
            self.check_name_for_lego(name);
            match &value.value {
                Environment::Model(FromModel::Secret(secret)) => {
                    self.check_secret(secret);
                    dns.secrets.insert(name.to_string(), secret.value.clone());
                }
                Environment::Literal(text) if !text.contains("${{") => {
                    self.check_text_for_lego(name.as_str(), text, value.span);
                    dns.settings.insert(name.to_string(), text.clone());
                }
                _ => self.error(
                    Diagnostic::error(
                        "wrong-value",
                        "a DNS provider takes only a plain text or a secret",
                        value.span,
                    )
                    .help(format!(
                        "write the value itself, or put all of it into a secret: `{}: {{secret: NAME}}`",
                        name.value
                    )),
                ),
            }
        }
        dns
    }

    fn check_name_for_lego(&mut self, name: &Spanned<Key>) {
        let text = name.as_str();
        let is_usual = |byte: u8| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_';
        if !text.starts_with(|first: char| first.is_ascii_uppercase()) || !text.bytes().all(is_usual) {
            self.error(
                Diagnostic::error("variable-name", format!("`{text}` is not a variable of lego"), name.span)
                    .why("its variables have capitals, digits and `_`")
                    .help("write the name as `lego dnshelp -c PROVIDER` prints it, such as `DESEC_TOKEN`"),
            );
        }
    }

    fn check_text_for_lego(&mut self, name: &str, text: &String, span: Span) {
        self.without_nul("variable", span, [text]);
        // Nearly every variable of a provider is a part of its login, so a likely secret counts too.
        if secret::in_variable(name, text) || secret::is_possible(name, text) {
            self.error(
                Diagnostic::error("literal-secret", format!("`{name}` contains a plaintext secret"), span)
                    .why("many people can read the topology file and the rendered files")
                    .help(format!(
                        "write `{name}: {{secret: {}}}` and pass the value with `deploy --secrets FILE`",
                        secret::named_after(name)
                    )),
            );
        }
    }
}

/// Gives each process that orders certificates a file with the DNS provider's secrets, which the node fills in.
pub(super) fn add_secrets(topology: &mut Topology) {
    let Some(dns) = topology.acme.as_ref().and_then(|acme| acme.dns.as_ref()) else { return };
    let mut text = "# The login of the DNS provider, for acme.sh. Rendered by rancher-gen.\n".to_owned();
    for (variable, secret) in &dns.secrets {
        let _ = writeln!(text, "DNS_SECRETS+=({variable}=${{{{ secret {secret} shell }}}})");
    }
    let processes: BTreeSet<usize> = topology.haproxies().map(|(_, haproxy)| haproxy.services[0].0).collect();
    for position in processes {
        let service = &mut topology.parts.services[position];
        let Some(settings) = service.files.iter().find(|file| file.path == Acme::SETTINGS) else { continue };
        let file = ConfigFile {
            path: Acme::SECRETS.to_owned(),
            text: Some(text.as_str().into()),
            mode: Known::stated(FileMode::OWNER_ONLY),
            ..settings.clone()
        };
        service.files.push(file);
        service.find_secrets();
    }
}

/// lego uses the host and the email address as names of folders.
fn is_word(text: &str, signs: &str) -> bool {
    text.contains(|own: char| own.is_ascii_alphanumeric())
        && text.chars().all(|own| own.is_ascii_alphanumeric() || signs.contains(own))
}

fn is_directory(text: &str) -> bool {
    let host = text.strip_prefix("https://").and_then(|rest| rest.split('/').next());
    host.is_some_and(|host| is_word(host, ".-:[]")) && text.chars().all(|own| own.is_ascii_graphic())
}

fn is_email(text: &str) -> bool {
    text.split_once('@').is_some_and(|(user, host)| is_word(user, ".-_+") && is_word(host, ".-"))
}
