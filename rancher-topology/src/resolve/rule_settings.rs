//! Resolves the keys of a listener's rule besides its condition and its targets, and the redirects between host names.

use std::collections::BTreeSet;

use ipnet::IpNet;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, AccessLog, LoadBalancerKind, Maintenance, Spanned};
use crate::scalar::{AddressRange, Name};
use crate::topology::{
    External, ExternalId, HostRedirect, Listener, LoadBalancer, Page, Parts, RuleClient, RuleClientId,
    RuleSettings, Service, ServiceId, ServiceNetwork, TargetGroup, Topology,
};

/// The headers that frame a message. Source: RFC 9110, sections 7.6.1 and 8; RFC 9112, section 6.
const FRAMING_HEADERS: [&str; 5] =
    ["connection", "content-encoding", "content-length", "transfer-encoding", "upgrade"];

impl Resolver<'_> {
    pub(super) fn rule_settings(&mut self, topology: &mut Topology) {
        let Parts { load_balancers, externals, services, .. } = &mut topology.parts;
        for (balancer, balancer_spec) in load_balancers.iter_mut().zip(self.document.load_balancers.values())
        {
            let access_log = balancer_spec.access_log.as_ref();
            if let Some(access_log) = access_log
                && *balancer.kind != LoadBalancerKind::Haproxy
            {
                self.error(
                    Diagnostic::error(
                        "load-balancer-key",
                        "`access-log` has no effect here",
                        access_log.span,
                    )
                    .why("only HAProxy logs on the nodes. A load balancer of AWS logs into a bucket")
                    .help(
                        "remove the key. On AWS, set `access_logs` in an override of the rendered Terraform",
                    ),
                );
            }
            for (listener, spec) in balancer.listeners.iter_mut().zip(&balancer_spec.listeners) {
                listener.logs_all = access_log.is_some_and(|written| written.value == AccessLog::All);
                self.host_redirects(listener, spec);
                for (rule, rule_spec) in listener.rules.iter_mut().zip(&spec.rules) {
                    rule.settings = self.settings_of_rule(rule_spec, externals, services, listener.logs_all);
                }
                for (position, group) in listener.target_groups.iter_mut().enumerate() {
                    let rules =
                        listener.rules.iter().zip(&spec.rules).filter(|(rule, _)| rule.group == position);
                    let specs: Vec<_> = rules.map(|(_, rule_spec)| &rule_spec.value).collect();
                    self.group_settings(group, &specs);
                }
            }
        }
    }

    fn host_redirects(&mut self, listener: &mut Listener, spec: &document::Listener) {
        for (from, to) in &spec.host_redirects {
            let has_rule = listener.rules.iter().any(|rule| rule.hosts.contains(&from.to_string()));
            if has_rule {
                let message = format!("{} is redirected, so its service would get no request", from.value);
                self.contradiction(from.span, message, "either serve this name, or redirect it");
            } else if spec.host_redirects.keys().any(|next| next.value == to.value) {
                let message = format!("{} redirects to {}, which is redirected too", from.value, to.value);
                self.contradiction(to.span, message, "write the name that serves the site");
            }
            listener.host_redirects.push(HostRedirect { from: from.value.clone(), to: to.value.clone() });
        }
    }

    fn settings_of_rule(
        &mut self,
        spec: &document::ListenerRule,
        externals: &[External],
        services: &[Service],
        logs_all: bool,
    ) -> RuleSettings {
        let maintenance = spec.maintenance.as_ref().filter(|written| written.value != Maintenance::Off);
        let maintenance_page = match maintenance {
            Some(Spanned { value: Maintenance::Page(source), span }) => self.page(source, *span),
            _ => None,
        };
        if let Some(client) = spec.maintenance_clients.first()
            && spec.maintenance.is_none()
            && !self.lost.values
        {
            let message = "`maintenance-clients` has no effect without `maintenance`".to_owned();
            self.contradiction(
                client.span,
                message,
                "add `maintenance: true`, or `maintenance: false` to keep the list for later",
            );
        }
        let stripped_prefix = self.stripped_prefix(spec);
        RuleSettings {
            maintenance_clients: spec
                .maintenance_clients
                .iter()
                .filter_map(|name| self.rule_client("maintenance-clients", name, externals, services))
                .collect(),
            denied_paths: super::denied_paths::of_rule(spec, stripped_prefix.as_deref()),
            stripped_prefix,
            clients: spec
                .clients
                .iter()
                .filter_map(|name| self.rule_client("clients", name, externals, services))
                .collect(),
            users: self.site_users(spec),
            is_in_maintenance: maintenance.is_some(),
            maintenance_page,
            response_headers: self.response_headers(spec),
            logs_all: spec.access_log.as_ref().map_or(logs_all, |written| written.value == AccessLog::All),
        }
    }

    /// Returns the segments that all paths of a rule with `strip-path` start with.
    fn stripped_prefix(&mut self, spec: &document::ListenerRule) -> Option<String> {
        let written = spec.strip_path.as_ref().filter(|written| written.value)?;
        let mut prefixes =
            spec.path.iter().map(|path| path.as_str().trim().trim_end_matches("/*").trim_end_matches('/'));
        let prefix = prefixes.next().unwrap_or_default();
        if prefix.is_empty() || prefix.contains(['*', '?']) || prefixes.any(|next| next != prefix) {
            let message = "`strip-path` needs one prefix in `path`".to_owned();
            self.contradiction(written.span, message, "write `path: [/api, /api/*]`");
            return None;
        }
        Some(prefix.to_owned())
    }

    fn rule_client(
        &mut self,
        key: &str,
        written: &Spanned<String>,
        externals: &[External],
        services: &[Service],
    ) -> Option<RuleClient> {
        let word = written.trim();
        let is_address = word.parse::<AddressRange>().is_ok();
        let name = match word.parse::<Name>() {
            Ok(name) if !is_address => Spanned::new(name, written.span),
            _ => {
                let range = if is_address { word } else { "198.51.100.0/24" };
                self.error(
                    Diagnostic::error(
                        "wrong-value",
                        format!("`{key}` takes names from `endpoints`"),
                        written.span,
                    )
                    .help(format!(
                        "write `endpoints: {{office: {{addresses: {range}}}}}`, and `{key}: office` here"
                    )),
                );
                return None;
            }
        };
        if !self.document.endpoints.contains_key(&name)
            && let Some(position) = self.document.services.get_index_of(&name)
        {
            return self.container_client(key, name, ServiceId(position), services.get(position)?);
        }
        let position = self.find("endpoint", "endpoints", &self.document.endpoints, &name)?;
        let external = externals.get(position)?;
        if external.is_anywhere() {
            self.contradiction(
                written.span,
                format!("`{word}` is the whole internet, so everyone would be a client"),
                &format!("write your own network as its `addresses`, such as `198.51.100.0/24`. For a public site, remove `{key}`"),
            );
            return None;
        }
        let addresses = external.addresses.clone();
        let id = RuleClientId::Endpoint(ExternalId(position));
        Some(RuleClient { id, name: name.value, addresses, span: written.span })
    }

    fn container_client(
        &mut self,
        key: &str,
        name: Spanned<Name>,
        id: ServiceId,
        service: &Service,
    ) -> Option<RuleClient> {
        let Some(network) = &service.own_network else {
            self.error(
                Diagnostic::error(
                    "wrong-value",
                    format!("`{}` has no address of its own", name.value),
                    name.span,
                )
                .why("only the container firewall gives a container a network that no other service uses")
                .help(format!(
                    "`{key}` can name a container without `network` and `network-of`, unless `container-firewall` is `off`. \
                         For any other client, name an entry of `endpoints`"
                )),
            );
            return None;
        };
        let addresses = vec![network.subnet.into()];
        Some(RuleClient { id: RuleClientId::Service(id), name: name.value, addresses, span: name.span })
    }

    /// Reports each container in `clients` whose address does not identify it at the proxy.
    pub(super) fn check_container_clients(&mut self, topology: &Topology) {
        let mut reported = BTreeSet::new();
        for balancer in &topology.load_balancers {
            for rule in balancer.listeners.iter().flat_map(|listener| &listener.rules) {
                for client in rule.settings.clients.iter().chain(&rule.settings.maintenance_clients) {
                    if let Some((why, help)) = why_unrecognised(topology, balancer, client)
                        && reported.insert(client.span)
                    {
                        let message = format!("`{}` cannot recognise `{}`", balancer.name, client.name);
                        self.error(
                            Diagnostic::error("wrong-value", message, client.span).why(why).help(help),
                        );
                    }
                }
            }
        }
    }

    fn site_users(&mut self, spec: &document::ListenerRule) -> Vec<(String, Name)> {
        let mut users = Vec::new();
        for (user, password) in &spec.basic_auth {
            if !user.chars().all(|sign| sign.is_ascii_alphanumeric() || "._@+-".contains(sign)) {
                self.error(
                    Diagnostic::error("wrong-value", format!("`{}` cannot be a user", user.value), user.span)
                        .help("use letters, digits and `._@+-`: `basic-auth: {team: {secret: STAGING_PASSWORD}}`"),
                );
            }
            self.check_secret(&password.secret);
            users.push((user.to_string(), password.secret.value.clone()));
        }
        users
    }

    fn response_headers(&mut self, spec: &document::ListenerRule) -> Vec<(String, String)> {
        let mut headers: Vec<(String, String)> = Vec::new();
        for (name, value) in &spec.response_headers {
            let value = value.trim();
            let problem = if !name.chars().all(|sign| sign.is_ascii_alphanumeric() || "-_".contains(sign)) {
                Some(("is not the name of a header", "use letters, digits and `-`: `X-Frame-Options: DENY`"))
            } else if FRAMING_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
                Some(("describes the transfer of each single response", "remove this header"))
            } else if headers.iter().any(|(known, _)| known.eq_ignore_ascii_case(name)) {
                Some(("is listed twice", "keep one of them"))
            } else if value.contains(char::is_control) {
                Some((
                    "has a line break or a control character",
                    "write one line, or start the value with `>-`",
                ))
            } else {
                None
            };
            if let Some((problem, help)) = problem {
                self.error(
                    Diagnostic::error("wrong-value", format!("`{}` {problem}", name.value), name.span)
                        .help(help),
                );
            }
            headers.push((name.to_string(), value.to_owned()));
        }
        let bytes: usize =
            headers.iter().map(|(name, value)| name.len() + value.len() + ": \r\n".len()).sum();
        if let Some((name, _)) = spec.response_headers.last()
            && bytes > RuleSettings::MOST_HEADER_BYTES
        {
            let message = format!(
                "these headers have {bytes} bytes, and the limit is {}",
                RuleSettings::MOST_HEADER_BYTES
            );
            self.error(
                Diagnostic::error("wrong-value", message, name.span)
                    .help("let the application send the longest one"),
            );
        }
        headers
    }

    fn page(&mut self, source: &str, span: Span) -> Option<Page> {
        if source.trim().is_empty() || source.contains(char::is_control) || source.contains('<') {
            self.error(
                Diagnostic::error("file-contents", "this is not the path of a page", span)
                    .help("put the page into a file, and write its path relative to the topology file: `pages/down.html`"),
            );
            return None;
        }
        Some(Page { source: source.to_owned(), span })
    }

    /// Applies the keys that a load balancer has once for a target group, whichever of its rules has them.
    fn group_settings(&mut self, group: &mut TargetGroup, specs: &[&document::ListenerRule]) {
        let sticky = self.one_value("sticky", specs.iter().filter_map(|spec| spec.sticky.as_ref()));
        group.is_sticky = sticky.is_some_and(|written| written.value);
        let compress = self.one_value("compress", specs.iter().filter_map(|spec| spec.compress.as_ref()));
        group.compresses = compress.is_some_and(|written| written.value);
        let streams =
            self.one_value("stream-requests", specs.iter().filter_map(|spec| spec.stream_requests.as_ref()));
        group.streams_requests = streams.is_some_and(|written| written.value);
        let http2 = self.one_value("http2", specs.iter().filter_map(|spec| spec.http2.as_ref()));
        group.is_http2 = http2.is_some_and(|written| written.value);
        let page = self.one_value("error-page", specs.iter().filter_map(|spec| spec.error_page.as_ref()));
        group.error_page = page.and_then(|written| self.page(written, written.span));
    }

    /// Returns the first of some values, and reports those that differ from it.
    fn one_value<'s, T: PartialEq>(
        &mut self,
        key: &str,
        mut values: impl Iterator<Item = &'s Spanned<T>>,
    ) -> Option<&'s Spanned<T>> {
        let first = values.next()?;
        for different in values.filter(|written| written.value != first.value) {
            self.error(
                Diagnostic::error(
                    "wrong-value",
                    format!("these targets have two values of `{key}`"),
                    different.span,
                )
                .also(first.span, "the other value")
                .why("a listener has one target group for the same targets and port")
                .help(format!("write `{key}` only at the first place")),
            );
        }
        Some(first)
    }
}

/// Returns the reason and the remedy, if a client is a container that the load balancer cannot tell from others.
fn why_unrecognised(
    topology: &Topology,
    balancer: &LoadBalancer,
    client: &RuleClient,
) -> Option<(&'static str, String)> {
    let RuleClientId::Service(id) = client.id else { return None };
    let (name, proxies) = (&client.name, balancer.listening_nodes());
    if proxies.len() != 1 || topology[id].placement.iter().any(|node| *node != proxies[0]) {
        return Some((
            "on another node, a container has the address of its own node, like all its neighbours",
            format!(
                "run `{name}` and `{}` on one node only, or protect the site with `basic-auth`",
                balancer.name
            ),
        ));
    }
    if let Some(sharer) = topology.services.iter().find(|service| service.network == ServiceNetwork::Of(id)) {
        return Some((
            "another service has the same address",
            format!("remove the `network-of` of `{}`", sharer.name),
        ));
    }
    let trusted = balancer.haproxy.iter().flat_map(|haproxy| &haproxy.trusted_proxies);
    let overlaps =
        |range: &IpNet| client.addresses.iter().any(|own| range.contains(own) || own.contains(range));
    if !balancer.fronts().is_empty() || trusted.into_iter().any(overlaps) {
        return Some((
            "with `behind`, or for a trusted proxy, `clients` judges the forwarded addresses",
            "protect the site with `basic-auth`, or keep the containers' addresses out of `trusted-proxies`"
                .to_owned(),
        ));
    }
    None
}
