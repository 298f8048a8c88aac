//! `proxy`, which becomes a site. Kamal's defaults are written out where ours differ.

use std::collections::HashSet;
use std::net::IpAddr;

use rancher_topology::foreign::SITES;

use super::remarks::leave_out_rest;
use super::servers::node_names;
use super::{Converter, Service, duration, set_written};
use crate::import::compose::{Map, Value};
use crate::import::service::traffic::published;

/// Our default `idle-timeout`.
const USUAL_SECONDS: u64 = 60;

/// The node's port between the load balancer for any host and its service.
const FORWARDED_PORT: u16 = 18080;

impl Converter<'_> {
    /// `shared` has the top-level times.
    pub(super) fn proxy(&mut self, service: &mut Service, mut proxy: Value, shared: &Value) {
        service.has_proxy = true;
        proxy.place = proxy.place.or(service.new.place);
        let port = proxy.take_text_or("app_port", "80");
        // The proxy forwards to the first port.
        service.new.push("listen", proxy.with(port.as_str()));
        for other in published(&service.new).into_iter().filter(|other| port.parse().ok() != Some(*other)) {
            service.new.push("listen", proxy.with(other.to_string()));
        }
        self.health(service, &mut proxy, shared);
        self.read_binding(service, proxy.take("run"));

        let forwards_headers = proxy.take("forward_headers");
        let has_tls = !proxy["ssl"].is_null() && !proxy["ssl"].is_false();
        if forwards_headers.is_true() || forwards_headers.is_null() && !has_tls {
            let text = "Kamal passes on X-Forwarded-For and X-Forwarded-Proto from anyone, and our proxy only from one that you name. \
                        If a CDN or a tunnel is in front, write `behind` in the load balancer, and remove `https: false` if the CDN connects to port 443. \
                        That closes the ports to everyone else, and hides the CDN's address from the application. To avoid either, write `trusted-proxies` instead. \
                        A tunnel needs a new target in place of kamal-proxy";
            self.files.doubt(forwards_headers.place.or(proxy.place), text);
        }
        let hosts = one_or_several(&mut proxy, "host", "hosts");
        let has_domain = hosts.iter().any(|host| host.word().parse::<IpAddr>().is_err());
        let name = if has_domain { SITES.to_owned() } else { format!("{}-proxy", service.name) };
        let mut balancer = self.balancers.shift_remove(&name).unwrap_or_else(|| proxy.with(Map::new()));
        if has_domain {
            add_domains(&mut service.new, &hosts, &mut proxy);
            self.tls(&mut service.new, &mut balancer, &mut proxy);
        } else {
            if let Some(address) = hosts.first() {
                self.files.doubt(
                    address.place,
                    "an address is no `domain`, so the proxy takes the requests for any host",
                );
            }
            self.serve_any_host(service, &mut balancer, &mut proxy, &port);
        }
        balancer.set("access-log", proxy.with("all"));
        // Deployments share the load balancer, and none may lose its requests earlier.
        let mut drain_timeout = duration(shared["drain_timeout"].clone());
        if drain_timeout.is_null() {
            drain_timeout = proxy.with("30s");
        }
        if seconds_in(&drain_timeout) >= seconds_in(&balancer["drain-timeout"]) {
            balancer.set("drain-timeout", drain_timeout);
        }
        self.response_timeout(&mut balancer, &proxy.take("response_timeout"));
        self.balancers.insert(name, balancer);

        // Our proxy never buffers.
        if let Some(buffering) = proxy.get_mut("buffering").and_then(Value::map_mut) {
            buffering
                .retain(|key, value| !(value.is_false() || key.starts_with("max_") && value.word() == "0"));
        }
        leave_out_rest("proxy", &proxy, self.files);
    }

    /// The sites share one limit, which therefore only grows.
    fn response_timeout(&mut self, balancer: &mut Value, timeout: &Value) {
        let Some(seconds) = seconds_in(timeout) else {
            return leave_out_rest("proxy.response_timeout", timeout, self.files);
        };
        if seconds > seconds_in(&balancer["idle-timeout"]).unwrap_or(USUAL_SECONDS) {
            balancer.set("idle-timeout", duration(timeout.clone()));
        }
        if seconds == USUAL_SECONDS {
            return;
        }
        let text = if seconds > USUAL_SECONDS {
            "the longest `response_timeout` is now the `idle-timeout` of all sites, and of their websockets"
        } else {
            "a response now has at least 60 seconds. A shorter `idle-timeout` would also apply to websockets"
        };
        self.files.doubt(timeout.place, text);
    }

    /// Applies the rules that concern several services of a proxy.
    pub(super) fn join_sites(&mut self) {
        let mut secure_hosts = HashSet::new();
        for service in self.finished.iter().filter(|service| service.new["https"].is_null()) {
            secure_hosts.extend(service.new["domain"].items().iter().map(|domain| domain.word().to_owned()));
        }
        // A path has the TLS of the service at its root. Source: kamal-proxy, `syncTLSOptionsFromRootDomain`.
        for service in &mut self.finished {
            let mut paths =
                service.new["domain"].items().iter().filter_map(|domain| domain.word().split_once('/'));
            if paths.any(|(host, _)| secure_hosts.contains(host)) {
                service.new.take("https");
            }
        }

        let proxied: Vec<&Service> = self.finished.iter().filter(|service| service.has_proxy).collect();
        for service in &proxied {
            let shares_server = proxied
                .iter()
                .any(|other| other.name != service.name && !other.servers.is_disjoint(&service.servers));
            if shares_server && service.new["domain"].is_null() {
                let text = format!(
                    "`{}` takes any host, so it cannot share its proxy. Give it a `proxy.host`",
                    service.key
                );
                self.files.error(service.new.place, text);
            }
            if service.servers.len() > 1 {
                let text = format!(
                    "each proxy now forwards to `{}` on all its servers, which have to reach each other",
                    service.key
                );
                self.files.doubt(service.new.place, text);
            }
        }
    }

    fn health(&mut self, service: &mut Service, proxy: &mut Value, shared: &Value) {
        let of_docker = service.new.take("health");
        if !of_docker.is_null() {
            let text = format!(
                "Docker's health check of `{}`: a service has one check, which is the proxy's",
                service.key
            );
            self.files.leave_out(of_docker.place, text);
        }
        let mut check = proxy.take("healthcheck");
        let path = format!("/{}", check.take_text_or("path", "up").trim_start_matches('/'));
        // The proxy's own timeout is shorter than Kamal's.
        let mut health = proxy.with_fields(&[("probe", &path), ("timeout", "5s")]);
        for key in ["interval", "timeout"] {
            set_written(&mut health, key, duration(check.take(key)));
        }
        let mut start_period = duration(shared["deploy_timeout"].clone());
        if start_period.is_null() && !health["interval"].is_null() {
            // Three quick checks would fail an application that Kamal waits for.
            start_period = proxy.with("30s");
        }
        set_written(&mut health, "start-period", start_period);
        service.new.set("health", health);
        leave_out_rest("proxy.healthcheck", &check, self.files);
    }

    fn tls(&mut self, service: &mut Value, balancer: &mut Value, proxy: &mut Value) {
        let ssl = proxy.take("ssl");
        let is_plain = ssl.is_null() || ssl.is_false();
        if is_plain {
            service.set("https", proxy.with("false"));
        } else if let (Some(chain), Some(key)) =
            (ssl["certificate_pem"].text(), ssl["private_key_pem"].text())
        {
            balancer.set(
                "listeners",
                ssl.with_fields(&[("listen", "443/https"), ("certificate-secret", "SITE_PEM")]),
            );
            let text = format!(
                "join {chain} and {key} into the secret SITE_PEM. That certificate has to cover all domains of the file"
            );
            self.files.doubt(ssl.place, text);
        } else if !ssl.is_true() {
            leave_out_rest("proxy.ssl", &ssl, self.files);
        }
        if is_plain || proxy["ssl_redirect"].is_true() {
            proxy.take("ssl_redirect");
        }
    }

    fn serve_any_host(&mut self, service: &mut Service, balancer: &mut Value, proxy: &mut Value, port: &str) {
        if proxy["ssl"].is_false() {
            proxy.take("ssl");
        }
        let mapping = format!("{FORWARDED_PORT}:{port}");
        service.new.push("publish", proxy.with(mapping.as_str()));
        self.files.doubt(
            proxy.place,
            format!(
                "without a host, the proxy reaches `{}` through the new port {FORWARDED_PORT} of its node",
                service.name
            ),
        );
        self.closed.insert([service.name.clone(), mapping]);
        let check = format!("HTTP:{FORWARDED_PORT}{}", service.new["health"]["probe"].word());
        *balancer = proxy.with_fields(&[
            ("kind", "haproxy"),
            ("scheme", "internet-facing"),
            ("health-check", &check),
        ]);
        balancer.set("placement", node_names(&service.servers));
        balancer.set("targets", node_names(&service.servers));
        balancer.set(
            "listeners",
            proxy.with_fields(&[("listen", "80/http"), ("forward", &format!("{FORWARDED_PORT}/http"))]),
        );
    }
}

fn add_domains(service: &mut Value, hosts: &[Value], proxy: &mut Value) {
    let mut prefixes = one_or_several(proxy, "path_prefix", "path_prefixes");
    let has_prefix = prefixes.iter().any(|prefix| prefix.word() != "/");
    if !proxy.take("strip_path_prefix").is_false() && has_prefix {
        service.set("strip-path", proxy.with("true"));
    }
    if prefixes.is_empty() {
        prefixes.push(Value::default());
    }
    for host in hosts {
        for prefix in &prefixes {
            let domain = format!("{}/{}", host.word(), prefix.word().trim_start_matches('/'));
            service.push("domain", host.with(domain.trim_end_matches('/')));
        }
    }
}

/// Takes a list, or else a text with commas.
fn one_or_several(proxy: &mut Value, text_key: &str, list_key: &str) -> Vec<Value> {
    let (text, list) = (proxy.take(text_key), proxy.take(list_key));
    let mut values = Vec::new();
    for item in if list.is_null() { text.items() } else { list.items() } {
        values.extend(item.word().split(',').map(|part| item.with(part.trim())));
    }
    values
}

fn seconds_in(time: &Value) -> Option<u64> {
    time.word().trim_end_matches('s').parse().ok()
}
