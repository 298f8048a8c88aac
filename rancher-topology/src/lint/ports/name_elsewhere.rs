//! Names in the settings of a service that do not resolve: a service on other nodes, or a database.

use std::collections::BTreeSet;

use super::container_address_unknown::LINT;
use crate::diagnostic::{Diagnostic, Edit};
use crate::flow::{FlowEndpoint, Route};
use crate::lint::Context;
use crate::lint::implied::{Gaps, declare_named};
use crate::lint::mentions::mentions;
use crate::product::{Place, is_host, named_or_recognised, settings, with_address};
use crate::topology::{DatabaseId, EnvironmentValue, NodeId, ServiceId, ServiceNetwork};

/// The server that a setting names.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Named {
    Service(ServiceId),
    Database(DatabaseId),
}

/// Returns a finding for each server name that a service's settings contain and the service cannot resolve.
pub(super) fn findings(cx: &Context<'_>) -> Vec<Diagnostic> {
    let topology = cx.topology;
    let pairs = mentions(topology)
        .into_iter()
        .flat_map(|(client, servers)| servers.into_iter().map(move |server| (client, server)));
    let gaps = std::cell::LazyCell::new(|| Gaps::of(cx));
    let found = pairs.filter_map(|(client, server)| {
        let named = match server {
            FlowEndpoint::Service(id) if is_elsewhere(cx, client, id) => Named::Service(id),
            FlowEndpoint::Database(id) => Named::Database(id),
            _ => return None,
        };
        let mut finding = finding(cx, client, server.name(topology), named)?;
        if let Named::Service(id) = named
            && topology.derives_names()
            && topology[id].placement.len() == 1
            && topology[client].is_container()
        {
            let is_public =
                topology.public_pair(&topology[client].placement, &topology[id].placement).is_some();
            let encryption =
                "`mesh: wireguard` at the top level, because names do not resolve to public addresses";
            if !cx.flows.from(FlowEndpoint::Service(client)).any(|flow| flow.server == server) {
                let has_entries = !topology[client].traffic_to.is_empty();
                let [client, server] = [client, id].map(|own| topology[own].name.as_str());
                let edit = Edit::append(None, ["services", client, "traffic-to"], [crate::fix::word(server)]);
                let mut additions = vec![if has_entries {
                    format!("`{server}` as one more entry in `traffic-to` of `{client}`")
                } else {
                    format!("`traffic-to: {server}` in `{client}`")
                }];
                if topology[id].client_ports().next().is_none() && named_or_recognised(topology, id).is_none()
                {
                    additions.push(format!("`listen: PORT` in `{server}`"));
                }
                if is_public {
                    additions.push(encryption.to_owned());
                }
                return Some(finding.help(format!("write {}", additions.join(", and "))).suggest(vec![edit]));
            }
            if is_public && topology[id].publish.is_empty() {
                return Some(finding.help(format!("write {encryption}")));
            }
        }
        if let Some(declaration) = declare_named(&gaps, client, server) {
            finding.help = finding.help.map(|help| format!("{help}; and {}", declaration.help));
            if let Some(fix) = &mut finding.fix {
                fix.edits.extend(declaration.edits);
            }
        }
        Some(finding)
    });
    found.collect()
}

/// Returns whether a node of the client cannot resolve the server's name, because the server is on other nodes.
pub(crate) fn is_elsewhere(cx: &Context<'_>, client: ServiceId, server: ServiceId) -> bool {
    let topology = cx.topology;
    let own: BTreeSet<NodeId> = topology[server].placement.iter().copied().collect();
    let is_local = topology[client].placement.iter().all(|node| own.contains(node));
    // Overlays and tunnels provide their own names and local ports.
    let has_overlay = |id| match &topology[topology.namespace_service(id)].network {
        ServiceNetwork::DefaultBridge { overlays } => !overlays.is_empty(),
        _ => false,
    };
    let mut flows = cx
        .flows
        .from(FlowEndpoint::Service(client))
        .filter(|flow| flow.server == FlowEndpoint::Service(server));
    let is_tunnelled = flows.any(|flow| matches!(flow.route, Route::Tunnels(_) | Route::Overlay(_)));
    !(own.is_empty()
        || client == server
        || is_local
        || is_tunnelled
        || has_overlay(client) && has_overlay(server))
}

fn finding(cx: &Context<'_>, client: ServiceId, name: &str, server: Named) -> Option<Diagnostic> {
    let topology = cx.topology;
    let (key, written) = cx.document.services.get_index(client.position())?;
    let service = &topology[client];
    let extra_hosts = &topology[topology.namespace_service(client)].options.extra_hosts;
    if extra_hosts.iter().any(|(host, _)| host.eq_ignore_ascii_case(name)) {
        return None;
    }
    let address = match server {
        Named::Service(_) => format!("${{{{ members {name} }}}}"),
        Named::Database(id) => topology[id].host_name(&topology.network),
    };
    let port = |port: u16| match server {
        Named::Service(id) => published(cx, id, port),
        Named::Database(_) => port,
    };
    let hosts: Vec<Place> = settings(service)
        .iter()
        .filter(|setting| setting.text() == Some(name) && is_host(&setting.name))
        .map(|setting| setting.place)
        .collect();
    let mut edits = Vec::new();
    let mut places = Vec::new();
    let mut list_item = None;
    for (position, (_, value)) in service.environment.iter().enumerate() {
        let EnvironmentValue::Literal(text) = value else { continue };
        let Some((variable, entry)) = written.environment.get_index(position) else { continue };
        // `NAME=VALUE` is one string, so its value cannot become a mapping or get quotes of its own.
        let is_joined = entry.span == variable.span || entry.span.start == variable.span.end + 1;
        let is_whole = text == name && hosts.contains(&Place::Environment(position));
        if is_whole && matches!(server, Named::Database(_)) {
            places.push(entry.span);
            if is_joined {
                list_item = Some(format!("{}: {{host-of: {name}}}", variable.value));
            } else {
                let keys = ["services", key.as_str(), "environment", variable.as_str()];
                edits.push(Edit::set(None, keys, format!("{{host-of: {name}}}")));
            }
        } else if let Some(new) =
            is_whole.then(|| address.clone()).or_else(|| with_address(text, name, &address, port))
        {
            places.push(entry.span);
            edits.extend((!is_joined).then(|| Edit::replace(entry.span, new)));
        } else if hosts.contains(&Place::Environment(position)) {
            places.push(entry.span);
        }
    }
    let is_in_command = service.arguments().iter().enumerate().any(|(position, word)| {
        hosts.contains(&Place::Command(position)) || with_address(word, name, &address, port).is_some()
    });
    if is_in_command {
        places.push(key.span);
    }
    let (first, more) = places.split_first()?;
    let client = &service.name;
    let finding = match server {
        Named::Service(id) => {
            let message = format!("`{client}` cannot resolve `{name}`");
            LINT.finding(message, *first)
                .why(format!(
                    "container names resolve only on the same node, and `{name}` runs on another node"
                ))
                .help(address_help(topology, client.as_str(), id))
        }
        // A URL cannot contain `host-of`, and the internal name would fail the client's check of the certificate.
        Named::Database(id) if topology[id].host_secret.is_some() && hosts.is_empty() => {
            edits.clear();
            let secret = topology[id].host_secret.as_ref()?;
            LINT.finding(format!("`{client}` cannot resolve `{name}`"), *first)
                .why("AWS assigns the host name, and the database's certificate covers no other name")
                .help(format!("write `${{{{ secret {secret} }}}}` in place of `{name}`"))
        }
        Named::Database(_) => LINT
            .finding(format!("`{client}` cannot resolve `{name}`"), *first)
            .why(format!("the host name of the database is `{address}`"))
            .help(if let Some(item) = list_item {
                format!("replace the whole list item with `{item}`, without quotes")
            } else if edits.iter().any(|edit| matches!(edit, Edit::Set { .. })) {
                format!("write `{{host-of: {name}}}`")
            } else {
                format!("write `{address}`")
            }),
    };
    let finding = more.iter().fold(finding, |finding, place| finding.also(*place, "and here"));
    // An edit of the command could change a word that only looks like the name.
    Some(if is_in_command || !has_one_address(topology, server) || edits.len() != places.len() {
        finding
    } else {
        finding.suggest(edits)
    })
}

/// Returns the help for a database with `placement`. The address of a member would bypass its failover.
pub(crate) fn database_help(topology: &crate::Topology, client: &str, server: ServiceId) -> Option<String> {
    let database = topology.database_with_server(server)?;
    let (name, port) = (&database.name, database.port);
    Some(format!(
        "`traffic-to` of `{client}` needs `{name}`; `{{host-of: {name}}}` then resolves to the leader, on port {port}. \
         In a container's URL, write `{name}:{port}`"
    ))
}

/// Returns the help for a server on another node.
pub(crate) fn address_help(topology: &crate::Topology, client: &str, id: ServiceId) -> String {
    if let Some(help) = database_help(topology, client, id) {
        return help;
    }
    let name = &topology[id].name;
    let address = if topology.members(name).len() == 1 {
        format!("`${{{{ members {name} }}}}` for the address of its node")
    } else {
        format!(
            "the address of a load balancer, or the list `${{{{ members {name} \"{{address}}:PORT\" }}}}`"
        )
    };
    let owner = &topology[topology.namespace_service(id)];
    match owner.publish.iter().find(|publish| !publish.is_on_loopback()) {
        Some(publish) if publish.host != publish.container => format!(
            "write {address}, with the published port {}; the port setting of `{client}` must change too, because {} \
             is only the container's port",
            publish.host, publish.container
        ),
        Some(publish) => format!("write {address}, with the published port {}", publish.host),
        None => format!("write {address}, with a host port of `{name}`"),
    }
}

/// Returns whether the server is at one address and has a host port, so that a reference can replace its name.
fn has_one_address(topology: &crate::Topology, server: Named) -> bool {
    match server {
        Named::Service(id) => {
            let owner = &topology[topology.namespace_service(id)];
            topology.members(&topology[id].name).len() == 1
                && (owner.network == ServiceNetwork::Host || !owner.publish.is_empty())
        }
        Named::Database(_) => true,
    }
}

/// Returns the host port that is mapped to a container port.
fn published(cx: &Context<'_>, server: ServiceId, port: u16) -> u16 {
    let owner = &cx.topology[cx.topology.namespace_service(server)];
    let publish = owner.publish.iter().find(|publish| publish.container.contains(port));
    publish.map_or(port, |publish| publish.host.first() + (port - publish.container.first()))
}

#[cfg(test)]
mod tests {
    use crate::fix::Editor;
    use crate::validate;
    use crate::validate::complete;

    /// The text after the fix, or the help if there is no fix. `None` without a finding.
    fn after(service: &str, server: &str) -> Option<String> {
        let text = complete(&format!(
            "services:
  api: {{image: 'api:1', placement: node, listen: [], {service}}}
  db: {{image: 'db:1', placement: node-1, {server}}}
databases: {{store: {{engine: mysql-8.4, port: 3306}}}}
"
        ));
        let report = validate(&text);
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        let own = report.findings.into_iter().find(|finding| finding.id == super::LINT.id)?;
        let Some(fix) = own.fix else { return own.help };
        let fixed = Editor::new(&text).unwrap().apply(&[&fix]).unwrap();
        assert!(validate(&fixed).findings.iter().all(|finding| finding.id != super::LINT.id), "{fixed}");
        fixed.lines().find(|line| line.contains("api:1")).map(str::to_owned)
    }

    #[test]
    fn the_name_of_a_remote_service_is_replaced_with_its_node_address() {
        let published = "publish: ['15432:5432']";
        let has = |service: &str, expected: &str| {
            let after = after(service, published).unwrap_or_default();
            assert!(after.contains(expected), "{service}: {after}");
        };
        has("environment: {DB_HOST: db}", "DB_HOST: \"${{ members db }}\"");
        has("environment: ['U=db:5432']", "write `${{ members db }}`");
        has("environment: {U: 'postgres://a@db:5432/db'}", "U: 'postgres://a@${{ members db }}:15432/db'");
        has("environment: {U: 'db:5432'}", "${{ members db }}:15432");
        has(
            "command: [serve, --db-host=db]",
            "`${{ members db }}` for the address of its node, with the published port 15432",
        );
        has("command: [serve, --db-host=db]", "the port setting of `api` must change too");
        has("environment: {DB_HOST: 'store'}", "DB_HOST: {host-of: store}");
        has("environment: {DB_HOST: store}", "DB_HOST: {host-of: store}");
        has("environment: [DB_HOST=store]", "list item with `DB_HOST: {host-of: store}`");
        assert_eq!(after("environment: [DB_HOST: {host-of: store}]", published), None);
        for fine in ["environment: {POSTGRES_DB: db, DB_USER: db}", "environment: {DB_HOST: 10.0.1.10}"] {
            assert_eq!(after(fine, published), None, "{fine}");
        }
        assert_eq!(
            after("environment: {DB_HOST: db}", "listen: [5432]").map(|help| help.contains("members db")),
            Some(true)
        );
    }
}
