//! A host name that leads to two services.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::{EnvironmentValue, ServiceId};
use crate::wording::words;

pub(super) const LINT: Lint = Lint {
    id: "ambiguous-alias",
    severity: Severity::Error,
    summary: "A service uses a host name that belongs to two services in its networks.",
    reason: "Docker answers with the address of either container. If two applications each have a `db` and share a \
             network, one of them can write to the database of the other.",
    source: "Compose Specification, \"Services\", `aliases`: \"exactly which container the name resolves to is not \
             guaranteed\".",
    bad: "\
services:
  shop: {image: shop:2.1.0, placement: node, environment: {DB_HOST: db}}
  shop-db: {image: store:1.2.0, placement: node, aliases: db}
  wiki-db: {image: store:1.2.0, placement: node, aliases: db}
",
    good: "\
bridges: {shop: {}, wiki: {}}
services:
  shop: {image: shop:2.1.0, placement: node, network: shop, environment: {DB_HOST: db}}
  shop-db: {image: store:1.2.0, placement: node, network: shop, aliases: db}
  wiki-db: {image: store:1.2.0, placement: node, network: wiki, aliases: db}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for (id, written) in topology.service_ids().zip(cx.document.services.values()) {
        let client = &topology[id];
        let variables = client.environment.iter().zip(written.environment.values());
        let variables = variables.filter_map(|((_, value), written)| match value {
            EnvironmentValue::Literal(text) => Some((text, written.span)),
            _ => None,
        });
        let command = client.command.iter().map(|word| (word, written.command_span.unwrap_or(client.span)));
        let mut seen = BTreeSet::new();
        for (word, span) in
            variables.chain(command).flat_map(|(text, span)| words(text).map(move |word| (word, span)))
        {
            let mut servers: Vec<ServiceId> = topology.aliased(id, word).collect();
            if servers.is_empty() || !seen.insert(word) {
                continue;
            }
            let named = topology.service_ids().find(|other| topology[*other].name.as_str() == word);
            servers.extend(named.filter(|other| topology.finds(id, *other) && !servers.contains(other)));
            // The services of a role are interchangeable.
            let Some(other) =
                servers.iter().find(|other| topology[**other].role != topology[servers[0]].role)
            else {
                continue;
            };
            let (one, other) = (&topology[servers[0]], &topology[*other]);
            let message = format!(
                "for `{}`, the name `{word}` can mean `{}` or `{}`",
                client.name, one.name, other.name
            );
            let help = match [one, other].into_iter().find(|server| server.name.as_str() != word) {
                // The name of a service is the ambiguous word itself, so only the alias can go.
                Some(aliased) if named.is_some() => format!(
                    "remove `{word}` from the `aliases` of `{0}`, and write `{0}` in its clients; or separate the two with `bridges`",
                    aliased.name
                ),
                _ => "write the name of the service that is meant, or separate the two with `bridges`"
                    .to_owned(),
            };
            findings.push(
                LINT.finding(message, span)
                    .also(one.span, "has this name")
                    .also(other.span, "has it too")
                    .why("Docker answers with the address of either container")
                    .help(help),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn a_name_that_is_also_an_alias_loses_the_alias() {
        let text = super::LINT.bad.replace(
            "shop-db: {image: store:1.2.0, placement: node, aliases: db}",
            "db: {image: store:1.2.0, placement: node}",
        );
        let report = crate::validate(&complete(&text));
        let finding = report.findings.iter().find(|finding| finding.id == super::LINT.id).unwrap();
        let help = finding.help.as_ref().unwrap();
        assert!(help.starts_with("remove `db` from the `aliases` of `wiki-db`"), "{help}");
    }
}
