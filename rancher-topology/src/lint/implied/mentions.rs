//! Lists the addresses in the variables, commands and files of a service.

use std::collections::BTreeSet;

use super::addresses::{self, Address};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::Document;
use crate::lint::Context;
use crate::topology::{ConfigFile, Database, EnvironmentValue, Probe, Service, ServiceId, Topology};

/// An address in the settings of a service.
#[derive(Debug)]
pub(in crate::lint) struct Mention<'t> {
    pub(super) address: Address,
    /// The host as the text has it. `address` has the node or the service behind a name.
    pub(super) written_host: String,
    pub(super) span: Span,
    pub(super) file: Option<&'t ConfigFile>,
    /// True if the name of its variable shows that the service passes it on to browsers.
    pub(super) is_for_browsers: bool,
}

impl Mention<'_> {
    /// Returns whether the file itself gives the host's name a meaning, as an `upstream` of nginx does.
    pub(super) fn is_defined_in_file(&self) -> bool {
        let Address { host, port, scheme_port, .. } = &self.address;
        let Some(text) = self.file.and_then(|file| file.text.as_deref()) else { return false };
        port.is_some() && port == scheme_port && text.contains(&format!("upstream {host}"))
    }

    /// Adds the line of a file to a finding.
    pub(super) fn locate(&self, finding: Diagnostic) -> Diagnostic {
        match self.file {
            Some(file) => finding.here(format!("in line {} of {}", self.address.line, file.path)),
            None => finding,
        }
    }
}

/// Returns the addresses in the variables, commands and files of a declared service.
pub(super) fn mentions<'c>(cx: &'c Context<'c>, id: ServiceId) -> &'c [Mention<'c>] {
    &cx.mentions[id.position()]
}

/// Reads the addresses of one service. The context keeps them, because six lints ask.
pub(in crate::lint) fn read_mentions<'t>(
    document: &Document,
    topology: &'t Topology,
    id: ServiceId,
) -> Vec<Mention<'t>> {
    let (service, mut all) = (&topology[id], Vec::new());
    let Some((key, written)) = document.services.get_index(id.position()) else { return all };
    let mut add = |found: Vec<Address>, span, file, is_for_browsers| {
        for address in found {
            all.push(Mention { written_host: address.host.clone(), address, span, file, is_for_browsers });
        }
    };
    let of_database = |own: &Database| Address::of(&own.host_name(&topology.network), own.port);
    for (position, (name, value)) in service.environment.iter().enumerate() {
        let mut found = match value {
            EnvironmentValue::Literal(text) => addresses::in_text(name, text),
            EnvironmentValue::HostOf(id) => vec![of_database(&topology[*id])],
            EnvironmentValue::Secret(secret) => {
                let own = topology.databases.iter().find(|own| own.host_secret.as_ref() == Some(secret));
                own.map(of_database).into_iter().collect()
            }
            _ => continue,
        };
        found.retain(|address| !(address.is_loopback() && is_for_browsers(name)));
        for address in found.iter_mut().filter(|address| address.port.is_none()) {
            address.port = port_beside(service, name, address);
        }
        let entry = written.environment.get_index(position);
        add(found, entry.map_or(key.span, |(_, entry)| entry.span), None, is_for_browsers(name));
    }
    add(addresses::in_text("", &service.arguments().join(" ")), key.span, None, false);
    if let Some(Probe::Command { arguments }) = service.health.as_ref().map(|health| &health.probe) {
        add(addresses::in_text("", &arguments.join(" ")), key.span, None, false);
    }
    for file in &service.files {
        add(addresses::in_text("", file.text.as_deref().unwrap_or_default()), file.span, Some(file), false);
    }
    let extra_hosts = &topology[topology.namespace_service(id)].options.extra_hosts;
    for Mention { address, .. } in &mut all {
        if let Some((_, own)) = extra_hosts.iter().find(|(name, _)| name.eq_ignore_ascii_case(&address.host))
        {
            address.host.clone_from(own);
        } else if let Some(server) = topology.aliased(id, &address.host).next() {
            address.host = topology[server].name.to_string();
        }
    }
    all
}

/// Returns the hosts in the variables, the command and the files of a service, in lower case.
pub(crate) fn named_hosts(service: &Service) -> BTreeSet<String> {
    let command = service.arguments().join(" ");
    let variables = service.environment.iter().filter_map(|(name, value)| match value {
        EnvironmentValue::Literal(text) => Some((name.as_str(), text.as_str())),
        _ => None,
    });
    let files = service.files.iter().filter_map(|file| Some(("", file.text.as_deref()?)));
    let all = variables.chain(files).chain([("", command.as_str())]);
    all.flat_map(|(name, text)| addresses::in_text(name, text))
        .map(|own| own.host.to_ascii_lowercase())
        .collect()
}

/// Returns whether the name of a variable shows that the service passes the address on to browsers.
fn is_for_browsers(name: &str) -> bool {
    const WORDS: &str = "APP_URL BROWSER CALLBACK CANONICAL CLIENT_URL CORS CSRF DOCS_URL EXTERNAL_URL FRONTEND \
                         NEXTAUTH_URL ORIGIN ORIGINS PUBLIC REACT_APP REDIRECT ROOT_URL SITE SITEURL VITE VUE_APP \
                         WEBAPP_URL WEB_URL";
    let name = format!("_{}_", name.to_ascii_uppercase().replace(['.', '-'], "_"));
    // After the name of another product, these words mean that server.
    matches!(name.as_str(), "_BASE_URL_" | "_APP_BASE_URL_" | "_DOMAIN_")
        || name.ends_with("_LINK_")
        || WORDS.split(' ').any(|own| name.contains(&format!("_{own}_")))
}

/// Returns the value of `DB_PORT` for the variable `DB_HOST`, and that of `MCAST_PORT` for `MCAST_GROUP`.
fn port_beside(service: &Service, name: &str, address: &Address) -> Option<u16> {
    let start = match name.strip_suffix("GROUP") {
        Some(start) if address.is_multicast() => start,
        _ => addresses::before_host(name)?,
    };
    let wanted = format!("{start}PORT");
    service.environment.iter().find_map(|(name, value)| match value {
        EnvironmentValue::Literal(text) if name.eq_ignore_ascii_case(&wanted) => addresses::port(text),
        _ => None,
    })
}
