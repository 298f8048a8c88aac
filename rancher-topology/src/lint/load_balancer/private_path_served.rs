//! A private path whose application also gets the other requests for the same host.

use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::Endpoints;
use crate::topology::{Listener, ListenerRule, RuleSettings, Service, TargetGroup, Topology};

macro_rules! with_admin {
    ($image:literal) => {
        concat!(
            "\
security-groups: {}
nodes:
  node: {hosts: {node: 10.0.1.10}, os: debian-13, engine: docker-29}
services:
  web: {image: shop:1.4.2, domain: example.com, listen: 3000}
  admin: {image: ",
            $image,
            ", domain: example.com/admin, clients: office, listen: 3000}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: node:22}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "private-path-served",
    severity: Severity::Error,
    summary: "The application behind a private path also gets requests that bypass the path's `clients`, password or `deny-paths`.",
    reason: "The load balancer matches the path as the client spells it. An application accepts more spellings: Rails \
             treats `//admin` and `/admin.html` as `/admin`. Such a request does not match the private rule, and \
             another rule routes it to the same application. No proxy knows all spellings, so only the application can \
             protect one of its own paths. Two services are treated as one application if they have the same image or \
             build.",
    source: "CWE-551, Incorrect Behavior Order: Authorization Before Parsing and Canonicalization.",
    bad: with_admin!("shop:1.4.2"),
    good: with_admin!("panel:2.0.1"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Images that contain no application. Their mounts and their command decide what they serve.
const GENERAL_IMAGES: [&str; 7] = ["nginx", "nginx-unprivileged", "httpd", "caddy", "node", "php", "python"];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (balancer, written) in cx.topology.load_balancers.iter().zip(cx.document.load_balancers.values()) {
        for (listener, written) in balancer.listeners.iter().zip(&written.listeners) {
            for (rule, written) in listener.rules.iter().zip(&written.rules) {
                let is_guarded = rule.settings.is_private() || !rule.settings.denied_paths.is_empty();
                if is_guarded && !rule.takes_all_paths() {
                    findings.found.extend(check_rule(cx.topology, listener, rule, written.span));
                }
            }
        }
    }
}

fn check_rule(
    topology: &Topology,
    listener: &Listener,
    rule: &ListenerRule,
    span: Span,
) -> Option<Diagnostic> {
    let private_servers = topology.servers_of_group(listener.group_of(rule));
    for host in rule.host_patterns() {
        for group in more_open_groups(listener, host, &rule.settings) {
            for (open_id, open_port) in topology.servers_of_group(group) {
                let open = &topology[open_id];
                // One service can keep its private part on a separate port.
                let serves_the_path = private_servers.iter().any(|&(id, port)| {
                    if id == open_id { port == open_port } else { is_same_application(&topology[id], open) }
                });
                if serves_the_path {
                    return Some(finding(rule, host, open, span).also(group.span, "the same application"));
                }
            }
        }
    }
    None
}

/// Returns the target groups that get requests for `host` from a client that `private` refuses.
fn more_open_groups<'l>(listener: &'l Listener, host: &str, private: &RuleSettings) -> Vec<&'l TargetGroup> {
    let mut groups = Vec::new();
    for rule in listener.rules.iter().filter(|rule| rule.shares_host(host)) {
        if is_more_open(&rule.settings, private) {
            groups.push(listener.group_of(rule));
        }
        if rule.has_host(host) && rule.takes_all_paths() {
            return groups;
        }
    }
    groups.extend(listener.default_group());
    groups
}

fn is_more_open(settings: &RuleSettings, private: &RuleSettings) -> bool {
    let addresses = |settings: &RuleSettings| Endpoints::networks(settings.client_ranges());
    let has_more_clients = settings.clients.is_empty() || !addresses(settings).is_subset(&addresses(private));
    let has_more_users =
        settings.users.is_empty() || settings.users.iter().any(|user| !private.users.contains(user));
    let has_more_paths = private.paths_denied_beyond(settings).next().is_some();
    has_more_paths
        || !private.clients.is_empty() && has_more_clients
        || !private.users.is_empty() && has_more_users
}

fn is_same_application(private: &Service, open: &Service) -> bool {
    if let (Some(private), Some(open)) = (private.build(), open.build()) {
        return (&private.context, &private.dockerfile, &private.target)
            == (&open.context, &open.dockerfile, &open.target);
    }
    if !private.is_container() || !open.is_container() {
        // The program can be an interpreter, so its first argument counts too. Later ones differ in the port.
        return !private.command.is_empty() && private.command.iter().take(2).eq(open.command.iter().take(2));
    }
    let (Some(image), Some(open_image)) = (private.image_reference(), open.image_reference()) else {
        return false;
    };
    if image.repository != open_image.repository {
        return false;
    }
    if GENERAL_IMAGES.iter().any(|name| image.is(name)) {
        return private.volumes == open.volumes
            && private.command == open.command
            && has_same_files(private, open);
    }
    true
}

fn has_same_files(private: &Service, open: &Service) -> bool {
    let [private, open] = [private, open]
        .map(|service| service.files.iter().map(|file| (&file.path, &file.source, &file.text)));
    private.eq(open)
}

fn finding(rule: &ListenerRule, host: &str, open: &Service, span: Span) -> Diagnostic {
    let host = if host == "*" { "" } else { host };
    let path = rule.paths.first().map_or("", String::as_str);
    let name = &open.name;
    let mut keys = Vec::new();
    if !rule.settings.clients.is_empty() {
        let clients: Vec<&str> = rule.settings.clients.iter().map(|client| client.name.as_str()).collect();
        keys.push(format!("`clients: [{}]`", clients.join(", ")));
    }
    if !rule.settings.users.is_empty() {
        keys.push("the same `basic-auth`".to_owned());
    }
    if !rule.settings.denied_paths.is_empty() {
        keys.push(format!("`deny-paths: [{}]`", rule.settings.denied_paths.join(", ")));
    }
    LINT.finding(format!("`{name}` also serves the private path {host}{path}"), span)
        .why(format!("a request for another spelling, such as /{path}, misses this rule and reaches `{name}`"))
        .help(format!(
            "write {} for `{name}` too. If `{name}` has to stay open, let the application refuse the path or ask for \
             a login, and then write `allow: {{{}: REASON}}`",
            keys.join(" and "),
            LINT.id
        ))
}
