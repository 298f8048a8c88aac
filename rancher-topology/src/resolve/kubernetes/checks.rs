//! Rejects clusters that cannot start: wrong pools, versions, networks, and keys that contradict each other.

use std::net::IpAddr;

use super::{Resolver, external_tls, refused};
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::document::{Cni, IngressController, Kubernetes, Spanned};
use crate::scalar::{Distribution, DnsName, KUBERNETES, RANCHER};
use crate::topology::Topology;

fn place<T>(value: Option<&Spanned<T>>) -> Option<Span> {
    value.map(|value| value.span)
}

impl Resolver<'_> {
    /// Checks that each pool of the cluster has its engine, and that each pool with RKE2 or K3s has a cluster.
    pub(super) fn check_engines(&mut self) {
        let document = self.document;
        for (name, pool) in &document.nodes {
            let (engine, span) = (pool.engine.distribution(), pool.engine.span);
            let Some(spec) = &document.kubernetes else {
                if engine.is_some() && !self.has_lost("kubernetes") {
                    self.error(refused(format!("`{}` belongs to no cluster", name.value), span).help(
                        format!(
                            "add `kubernetes: {{version: RELEASE, servers: {}, address: FREE-IP-ADDRESS}}`",
                            name.value
                        ),
                    ));
                }
                continue;
            };
            let wanted = spec.distribution();
            if engine != Some(wanted) && (engine.is_some() || spec.servers.contains(name)) {
                self.error(
                    refused(format!("`{}` does not have the engine of the cluster", name.value), span)
                        .also(spec.version.span, format!("a release of {}", wanted.title()))
                        .help(format!("write `engine: {}`", wanted.as_str()))
                        .suggest(vec![Edit::replace(span, wanted.as_str())]),
                );
            }
            if engine.is_some() && name.contains(|sign: char| sign.is_ascii_uppercase() || sign == '_') {
                let message = format!("Kubernetes cannot name a node after `{}`", name.value);
                self.error(refused(message, name.span).help("use lowercase letters, digits and `-`"));
            }
            // The kubelet refuses cgroup v1 from Kubernetes 1.35 on, and these systems have nothing else.
            if engine.is_some() && pool.os.platform().systemd <= 219 {
                let message = format!("{} is too old for {}", pool.os.title(), wanted.title());
                self.error(
                    refused(message, pool.os.span).help("choose a current system, such as `debian-13`"),
                );
            }
        }
    }

    pub(super) fn check_kubernetes(&mut self, spec: &Spanned<Kubernetes>, topology: &Topology) {
        for name in &spec.servers {
            self.find("pool", "nodes", &self.document.nodes, name);
        }
        if spec.servers.is_empty() && !self.lost.values {
            self.error(
                refused("the cluster has no servers", spec.version.span).help("name a pool in `servers`"),
            );
        }
        self.check_versions(spec);
        self.check_combinations(spec);
        self.check_external_tls(spec);
        self.check_pod_network_in_mesh(spec);
        self.check_datastore(spec);
        self.check_networks(spec, topology);
        self.check_texts(spec);
    }

    fn check_versions(&mut self, spec: &Kubernetes) {
        let error = |message: String, span| Diagnostic::error("kubernetes-version", message, span);
        let (oldest, minor) = (KUBERNETES[0].0, spec.version.minor);
        if minor < oldest {
            let message = format!("Kubernetes 1.{minor} is not supported");
            self.error(
                error(message, spec.version.span).help(format!("use a release of 1.{oldest} or later")),
            );
        }
        let Some(version) = spec.rancher.as_ref().map(|own| &own.version) else { return };
        if (version.major, version.minor) < (2, RANCHER[0].minor) {
            let message = format!("Rancher {} is not supported", version.value);
            self.error(error(message, version.span).help(format!("use 2.{} or later", RANCHER[0].minor)));
        } else if let Some(line) = version.rancher_line().filter(|line| line.kubernetes < minor) {
            let newer = RANCHER.iter().find(|line| line.kubernetes >= minor);
            let newer = newer.map(|line| format!(", or upgrade Rancher to 2.{} first", line.minor));
            self.error(
                error(
                    format!("the chart of Rancher {} refuses Kubernetes 1.{minor}", version.value),
                    spec.version.span,
                )
                .also(version.span, format!("it accepts up to 1.{}", line.kubernetes))
                .help(format!(
                    "use a release of 1.{}{}",
                    line.kubernetes,
                    newer.unwrap_or_default()
                )),
            );
        }
    }

    /// A plug-in that follows the default route would send the packets of pods past the tunnel.
    fn check_pod_network_in_mesh(&mut self, spec: &Kubernetes) {
        if self.document.mesh.is_none() {
            return;
        }
        if let Some(cni) = &spec.cni
            && spec.distribution() == Distribution::Rke2
            && cni.value != Cni::Canal
        {
            self.error(
                refused(format!("`cni: {}` does not work with `mesh`", cni.as_str()), cni.span)
                    .why("only Canal is configured to send the packets of pods through the tunnel")
                    .help("remove `cni`"),
            );
        }
        for key in spec.server_config.keys().chain(spec.agent_config.keys()) {
            if key.as_str() == "flannel-iface" {
                self.error(refused("`mesh` sets `flannel-iface`", key.span).help("remove it here"));
            }
        }
    }

    fn check_combinations(&mut self, spec: &Kubernetes) {
        let is_k3s = spec.distribution() == Distribution::K3s;
        let controller = |which| place(spec.ingress_controller.as_ref().filter(|own| own.value == which));
        let no_ingress = controller(IngressController::None);
        let rancher = spec.rancher.as_deref();
        let lets_encrypt = rancher.and_then(|own| place(own.lets_encrypt.as_ref()));
        let has_agents = self.document.services.keys().any(|name| name.as_str() == spec.service("agent"));
        let without_registry =
            spec.air_gap.as_ref().filter(|own| own.registry.is_none() && !self.lost.values);
        let disabled =
            spec.server_config.iter().find(|(key, _)| key.as_str() == "disable").map(|(_, value)| value);
        let disables = |part: &str| place(disabled.filter(|value| value.to_string().contains(part)));
        let rows = [
            (
                disables("traefik").or_else(|| disables("ingress-nginx")),
                true,
                "`disable` cannot choose the ingress controller",
                "write `ingress-controller` under `kubernetes`",
            ),
            (
                disables("servicelb"),
                is_k3s && no_ingress.is_none(),
                "without `servicelb`, nothing listens on the ports 80 and 443",
                "keep it, or write `ingress-controller: none`",
            ),
            (
                place(spec.cni.as_ref().filter(|own| own.value != Cni::Flannel)),
                is_k3s,
                "K3s brings only Flannel",
                "remove `cni`, or use RKE2",
            ),
            (
                controller(IngressController::IngressNginx),
                is_k3s,
                "K3s brings only Traefik",
                "remove `ingress-controller`, or use RKE2",
            ),
            (place(spec.profile.as_ref()), is_k3s, "K3s has no CIS profile", "remove `profile`, or use RKE2"),
            (
                place(spec.datastore.as_ref()),
                !is_k3s,
                "`datastore` works only with K3s",
                "remove the key: RKE2 runs etcd on its servers",
            ),
            (
                place(spec.snapshots.as_ref()),
                spec.datastore.is_some(),
                "a cluster with a `datastore` has no snapshots",
                "remove `snapshots`, and back up the database",
            ),
            (
                no_ingress,
                rancher.is_some(),
                "Rancher needs an ingress controller",
                "remove `ingress-controller`",
            ),
            (
                place(spec.ingress.as_ref()),
                no_ingress.is_some(),
                "`ingress` has no effect without an ingress controller",
                "remove the key",
            ),
            (
                place(spec.agent_config.keys().next()),
                !has_agents && !self.has_lost("nodes"),
                "`agent-config` has no effect without agents",
                "move the keys to `server-config`",
            ),
            (
                lets_encrypt,
                spec.has_private_ca(),
                "Rancher has two sources for its certificate",
                "keep either `lets-encrypt` or `private-ca`",
            ),
            (
                lets_encrypt,
                spec.air_gap.is_some(),
                "Let's Encrypt needs the internet",
                "remove `lets-encrypt` or `air-gap`",
            ),
            (
                rancher.and_then(|own| place(own.cert_manager.as_ref())),
                spec.has_private_ca(),
                "`private-ca` needs no cert-manager",
                "remove `cert-manager`",
            ),
            (
                place(without_registry),
                rancher.is_some(),
                "the images of Rancher are not among the release's files",
                "copy them to a registry, and name it in `registry`",
            ),
        ];
        for (span, applies, message, help) in rows {
            if let Some(span) = span.filter(|_| applies) {
                self.error(refused(message, span).help(help));
            }
        }
    }

    /// Refuses the keys for a certificate inside the cluster, if the load balancer has the certificate.
    fn check_external_tls(&mut self, spec: &Kubernetes) {
        let Some(rancher) = spec.rancher.as_ref().filter(|_| external_tls::is_used(self.document, spec))
        else {
            return;
        };
        // With `private-ca`, both keys have an error already.
        if spec.has_private_ca() {
            return;
        }
        let keys = [
            ("lets-encrypt", place(rancher.lets_encrypt.as_ref())),
            ("cert-manager", place(rancher.cert_manager.as_ref())),
        ];
        for (key, span) in keys {
            let Some(span) = span else { continue };
            self.error(
                refused(format!("`{key}` has no effect behind an Application Load Balancer"), span)
                    .why("the load balancer ends TLS, with a certificate of AWS")
                    .help(format!("remove `{key}`, or give the load balancer `kind: network`")),
            );
        }
        for (key, value) in &rancher.values {
            if key.as_str() == "agentTLSMode" && value.value == "strict" {
                self.error(
                    refused("the agents would refuse the certificate of the load balancer", value.span)
                        .why("in the mode `strict`, they trust only an authority that Rancher names")
                        .help("remove `agentTLSMode`, or name your authority with `private-ca: true`"),
                );
            }
        }
    }

    fn check_datastore(&mut self, spec: &Kubernetes) {
        let document = self.document;
        let Some(name) = &spec.datastore else { return };
        if self.placed_databases.iter().any(|database| database.name.value == name.value) {
            let error =
                refused("K3s cannot store the cluster in a database with `placement`".to_owned(), name.span);
            self.error(
                error.help("remove `datastore`: three servers then keep the cluster in their own etcd"),
            );
        } else if let Some(database) = document.databases.get(name) {
            if database.engine.is_cache() {
                let error =
                    refused(format!("K3s cannot store the cluster in {}", database.engine.value), name.span);
                self.error(error.help("name a database of PostgreSQL, MySQL or MariaDB"));
            }
        } else if let Some(endpoint) = document.endpoints.get(name) {
            if endpoint.ports.is_empty() && !self.lost.values {
                let error = refused(format!("the port of `{}` is not known", name.value), name.span);
                self.error(error.help("add it to the endpoint: `ports: 5432`"));
            }
        } else {
            let known = document.databases.keys().chain(document.endpoints.keys()).map(|own| own.as_str());
            self.dangling("database or endpoint", &["databases", "endpoints"], name, known);
        }
    }

    fn check_networks(&mut self, spec: &Kubernetes, topology: &Topology) {
        let error = |message: String, span| Diagnostic::error("kubernetes-network", message, span);
        let [pods, services] = spec.networks().map(|net| net.value);
        let rows =
            [("pod-network", pods, &spec.pod_network), ("service-network", services, &spec.service_network)];
        for (key, net, written) in rows {
            if let Some(written) = written {
                self.without_host_bits(written);
            }
            let span = place(written.as_ref()).unwrap_or(spec.version.span);
            // A range that contains the whole network means "anyone", and not a route to those addresses.
            let endpoints = self.document.endpoints.iter().flat_map(|(name, own)| {
                own.addresses.iter().filter_map(move |range| match range.0 {
                    ipnet::IpNet::V4(own)
                        if !topology.network.ranges.iter().all(|range| own.contains(range)) =>
                    {
                        Some((format!("the endpoint `{}`", name.value), own))
                    }
                    _ => None,
                })
            });
            let mut others = topology
                .network
                .overlap(net)
                .map(|own| (format!("the network `{}`", topology.network.name), own))
                .into_iter()
                .chain((key == "service-network").then(|| ("the pod network".to_owned(), pods)))
                .chain(endpoints);
            if let Some((what, other)) = others.find(|(_, other)| other.contains(&net) || net.contains(other))
            {
                self.error(
                    error(format!("the {} {net} overlaps {what}, {other}", key.replace('-', " ")), span)
                        .why("the nodes would send packets for these addresses to the wrong place")
                        .help(format!(
                            "set `{key}` under `kubernetes` to a private range that is not in use"
                        )),
                );
            }
        }
        // Source: `--node-cidr-mask-size` of kube-controller-manager.
        let nodes = topology.pools.iter().filter(|pool| pool.engine.distribution().is_some());
        let nodes: usize = nodes.map(|pool| pool.nodes.len()).sum();
        let room = 24_u8.checked_sub(pods.prefix_len()).map_or(0, |bits| 1_usize << bits);
        if room < nodes {
            let span = place(spec.pod_network.as_ref()).unwrap_or(spec.version.span);
            self.error(
                error(
                    format!(
                        "the pod network {pods} is too small for {}",
                        crate::wording::count_of(nodes, "node")
                    ),
                    span,
                )
                .why("each node gets a range of /24")
                .help("set `pod-network` to a larger range, with room to grow: it cannot change later"),
            );
        }
        // Source: `--service-cluster-ip-range` of kube-apiserver.
        if let Some(written) =
            spec.service_network.as_ref().filter(|own| !(12..=24).contains(&own.prefix_len()))
        {
            let message = format!("the service network cannot be a /{}", written.prefix_len());
            self.error(error(message, written.span).help("write a range between /12 and /24"));
        }
    }

    /// Checks the free texts, which reach scripts and configuration files.
    fn check_texts(&mut self, spec: &Kubernetes) {
        let mut check = |text: &Spanned<String>, is_valid: &dyn Fn(&str) -> bool, what: &str, help: &str| {
            if !is_valid(text.trim()) {
                let message = format!("`{}` is not {what}", text.escape_debug());
                self.error(Diagnostic::error("wrong-value", message, text.span).help(help));
            }
        };
        let is_host = |text: &str| text.parse::<DnsName>().is_ok() || text.parse::<IpAddr>().is_ok();
        let has_only = |text: &str, signs: &str| {
            !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
        };
        for name in &spec.names {
            check(name, &is_host, "a host name or an IP address", "write it without a scheme or a port");
        }
        for (file, sum) in &spec.checksums {
            let file = Spanned::new(file.to_string(), file.span);
            let help = "write the name as in the release: `rke2.linux-amd64.tar.gz`";
            check(&file, &|text| has_only(text, "._-"), "a file name", help);
            let is_sum = |text: &str| text.len() == 64 && text.bytes().all(|b| b.is_ascii_hexdigit());
            check(sum, &is_sum, "a SHA-256 checksum", "write the 64 digits that `sha256sum` prints");
        }
        if let Some(own) = &spec.air_gap {
            let is_folder = |text: &str| text.starts_with('/') && text.len() > 1 && has_only(text, "/._+-");
            check(
                &own.folder,
                &is_folder,
                "a folder on the nodes",
                "write an absolute path without spaces: `/srv/kubernetes`",
            );
            let is_registry = |text: &str| match text.split_once(':') {
                Some((host, port)) => is_host(host) && port.parse::<std::num::NonZeroU16>().is_ok(),
                None => is_host(text),
            };
            if let Some(registry) = &own.registry {
                check(
                    registry,
                    &is_registry,
                    "a registry",
                    "write `HOST` or `HOST:PORT`, without a scheme or a path",
                );
            }
        }
        if let Some(email) = spec.rancher.as_ref().and_then(|own| own.lets_encrypt.as_ref()) {
            let is_email = |text: &str| {
                text.split_once('@')
                    .is_some_and(|(user, host)| has_only(user, "._+-") && host.contains('.') && is_host(host))
            };
            check(
                email,
                &is_email,
                "an email address",
                "write the address for the account: `lets-encrypt: ops@example.com`",
            );
        }
    }
}
