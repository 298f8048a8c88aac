//! Converts a topology to the output of `show`, in the order of the topology file.

use indexmap::IndexSet;
use rancher_topology::Topology;
use rancher_topology::document::LoadBalancerKind;
use rancher_topology::document::Provider;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::{EffectiveRule, Member, RulePeer, SecurityPolicy};
use rancher_topology::topology::{
    Acme, Alerts, Backup, BackupMethod, Backups, Build, Certificate, ConfigFile, Database, EnvironmentValue,
    Health, Known, Kubernetes, Listener, LoadBalancer, Logging, Mesh, NodeId, OptionValue, Origin, Pool,
    Probe, RancherCertificate, Service, ServiceId, ServiceNetwork, StartedBy, SubnetId, TargetGroup, Traffic,
    TrafficTarget,
};
use serde::Serialize;

use super::Shown;

/// Returns the resolved topology: the file's values, derived values, and every default with its reason.
#[must_use]
pub fn resolved(topology: &Topology) -> Shown {
    let mut all = Fields::default();
    all.add("name", text(&topology.name));
    all.maybe("environment", topology.environment.as_ref().map(text));
    all.maybe("title", topology.title.as_ref().map(text));
    all.list("renamed-from", topology.renamed_from.iter().map(text));
    all.add("deploy", known(&topology.deploy, word));
    all.add("network", network(topology));
    all.named(
        "overlays",
        topology.overlays.iter().map(|overlay| {
            let mut own = Fields::default();
            own.add("cidr", text(&overlay.cidr));
            own.list("carried-by", overlay.carried_by.iter().map(|id| text(&topology[*id].name)));
            (overlay.name.to_string(), own.done())
        }),
    );
    all.named(
        "bridges",
        topology.bridges.iter().map(|bridge| {
            let mut own = Fields::default();
            own.add("name-in-docker", text(&bridge.docker_name()));
            own.truth("internal", bridge.internal);
            own.truth("existing", bridge.existing);
            if bridge.existing && bridge.is_created {
                own.truth("create", true);
                own.maybe(
                    "create-options",
                    (!bridge.create_options.is_empty()).then(|| text(&bridge.create_options.join(" "))),
                );
            }
            own.maybe("mtu", bridge.mtu.as_ref().map(text));
            own.maybe("cidr", bridge.cidr.as_ref().map(|range| known(range, text)));
            own.maybe("ipv6-cidr", bridge.ipv6_cidr.as_ref().map(|range| known(range, text)));
            (bridge.name.to_string(), own.done())
        }),
    );
    all.named("nodes", topology.pools.iter().map(|own| (own.name.to_string(), pool(topology, own))));
    all.named(
        "endpoints",
        topology.externals.iter().map(|own| (own.name.to_string(), external(topology, own))),
    );
    all.named("security-groups", groups(topology));
    all.named(
        "databases",
        topology.databases.iter().map(|own| (own.name.to_string(), database(topology, own))),
    );
    all.named(
        "load-balancers",
        topology.load_balancers.iter().map(|own| (own.name.to_string(), load_balancer(topology, own))),
    );
    all.maybe("acme", topology.acme.as_ref().map(acme));
    all.maybe("alerts", topology.alerts.as_ref().map(|own| alerts(topology, own)));
    all.maybe("backups", topology.backups.as_ref().map(|own| backups(topology, own)));
    all.maybe("kubernetes", topology.kubernetes.as_ref().map(|own| kubernetes(topology, own)));
    all.maybe(
        "rancher-1",
        topology.rancher_1.as_ref().map(|rancher| {
            let mut own = Fields::default();
            own.add("cluster-manager", text(&topology[rancher.cluster_manager].name));
            own.add("size", count(rancher.size(topology)));
            own.add("database", text(&topology[rancher.database].name));
            own.add("load-balancer", text(&topology[rancher.load_balancer].name));
            own.add("registration-url", known(&rancher.registration_url, text));
            own.add("database-name", known(&rancher.database_name, text));
            own.add("database-user", known(&rancher.database_user, text));
            own.done()
        }),
    );
    all.named(
        "starters",
        topology.starters.iter().map(|starter| {
            let mut own = Fields::default();
            own.list("services", starter.services.iter().map(|id| text(&topology[*id].name)));
            own.add("replaceable", Shown::Truth(starter.replaceable));
            own.add("because", text(&starter.because));
            (starter.name.to_string(), own.done())
        }),
    );
    let declared =
        topology.service_ids().filter(|id| !topology.meshes.iter().any(|mesh| mesh.services.contains(id)));
    all.named("services", declared.map(|id| (topology[id].name.to_string(), service(topology, id))));
    all.named("tunnels", topology.meshes.iter().map(|own| (own.name.to_string(), mesh(topology, own))));
    all.list("assert", topology.assertions.iter().map(|own| text(&own.sentence)));
    all.done()
}

fn acme(acme: &Acme) -> Shown {
    let mut own = Fields::default();
    own.add("directory", known(&acme.directory, text));
    own.add("email", known(&acme.email, text));
    own.done()
}

fn alerts(topology: &Topology, alerts: &Alerts) -> Shown {
    let secret = |name| Shown::Map(vec![("secret".to_owned(), text(name))]);
    let mut own = Fields::default();
    own.add("webhook", secret(&alerts.webhook));
    own.maybe("heartbeat", alerts.heartbeat.as_ref().map(secret));
    own.add(
        "reporters",
        known(&alerts.reporters, |all| Shown::List(all.iter().map(|id| text(&topology[*id].name)).collect())),
    );
    own.add(
        "traffic-to",
        known(&alerts.traffic_to, |all| Shown::List(all.iter().map(|to| traffic(topology, to)).collect())),
    );
    own.maybe("port", alerts.port.as_ref().map(|port| known(port, number)));
    own.done()
}

fn backups(topology: &Topology, backups: &Backups) -> Shown {
    let mut all = Fields::default();
    all.add("to", text(&backups.to));
    all.add("keep", known(&backups.keep, text));
    let service = |backup: &Backup| {
        let mut own = Fields::default();
        own.add("schedule", text(&backup.schedule));
        if let BackupMethod::Copy(state) = &backup.method {
            own.add("copy", word(state));
        }
        own.list("data", backup.folders.iter().map(text));
        own.add("repository", text(&backup.repository));
        (topology[backup.service].name.to_string(), own.done())
    };
    all.named("services", backups.services.iter().map(service));
    all.done()
}

/// A mapping under construction.
#[derive(Default)]
struct Fields(Vec<(String, Shown)>);

impl Fields {
    fn add(&mut self, key: &str, value: Shown) {
        self.0.push((key.to_owned(), value));
    }

    fn maybe(&mut self, key: &str, value: Option<Shown>) {
        self.0.extend(value.map(|value| (key.to_owned(), value)));
    }

    /// Adds a list unless it is empty.
    fn list(&mut self, key: &str, items: impl Iterator<Item = Shown>) {
        let items: Vec<Shown> = items.collect();
        self.maybe(key, (!items.is_empty()).then_some(Shown::List(items)));
    }

    /// Adds a mapping by name unless it is empty.
    fn named(&mut self, key: &str, things: impl Iterator<Item = (String, Shown)>) {
        let things: Vec<_> = things.collect();
        self.maybe(key, (!things.is_empty()).then_some(Shown::Map(things)));
    }

    /// Adds a flag only if it is true.
    fn truth(&mut self, key: &str, value: bool) {
        self.maybe(key, value.then_some(Shown::Truth(true)));
    }

    fn done(self) -> Shown {
        Shown::Map(self.0)
    }
}

fn text<T: ToString + ?Sized>(value: &T) -> Shown {
    Shown::Text(value.to_string())
}

fn count(value: usize) -> Shown {
    Shown::Number(value as u64)
}

fn number<N: Copy + Into<u64>>(value: &N) -> Shown {
    Shown::Number((*value).into())
}

/// Returns a value as the topology file spells it.
fn word(value: &impl Serialize) -> Shown {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(word)) => Shown::Text(word),
        _ => Shown::Text(String::new()),
    }
}

fn known<T>(value: &Known<T>, show: impl Fn(&T) -> Shown) -> Shown {
    from(value.origin, show(&value.value))
}

fn from(origin: Origin, shown: Shown) -> Shown {
    match origin {
        Origin::Stated => shown,
        Origin::Assumed(reason) => Shown::Assumed(Box::new(shown), reason.to_owned()),
    }
}

fn network(topology: &Topology) -> Shown {
    let network = &topology.network;
    let mut own = Fields::default();
    own.add("name", text(&network.name));
    own.list("renamed-from", network.renamed_from.iter().map(text));
    own.truth("terraform-module", network.terraform_module);
    own.truth("unique-names", network.unique_names);
    own.add("provider", known(&network.provider, word));
    own.maybe("id", network.id.as_ref().map(text));
    if network.is_derived() {
        let all = Shown::List(network.ranges.iter().map(text).collect());
        own.add(
            "addresses",
            from(Origin::Assumed("the file states no range, so only the nodes belong to it"), all),
        );
    } else {
        own.add("cidr", text(&network.cidr));
    }
    own.maybe("nat", topology.subnets.iter().any(|subnet| subnet.private).then(|| known(&network.nat, word)));
    own.list("vpc-endpoints", network.vpc_endpoints.iter().map(word));
    own.maybe("stated-subnets", network.stated_subnets.map(count));
    if topology.uses_service_network() {
        own.add("service-network", known(&network.service_network, text));
    }
    own.named(
        "subnets",
        topology.stated_subnets().iter().map(|subnet| {
            let mut own = Fields::default();
            own.maybe("id", subnet.id.as_ref().map(text));
            own.add("cidr", text(&subnet.cidr));
            own.maybe("zone", subnet.zone.as_ref().map(text));
            own.truth("private", subnet.private);
            own.maybe("nat-gateway-in", subnet.nat.map(|id| text(&topology[id].name)));
            own.maybe("title", subnet.title.as_ref().map(text));
            own.list("renamed-from", subnet.renamed_from.iter().map(text));
            let shown = own.done();
            let shown = match &subnet.assumed {
                Some(why) => Shown::Assumed(Box::new(shown), why.to_string()),
                None => shown,
            };
            (subnet.name.to_string(), shown)
        }),
    );
    own.done()
}

fn subnets(topology: &Topology, subnets: &Known<Vec<SubnetId>>) -> Shown {
    known(subnets, |ids| Shown::List(ids.iter().map(|id| text(&topology[*id].name)).collect()))
}

fn access(access: &rancher_topology::topology::Access) -> Shown {
    let mut own = Fields::default();
    own.add("session-manager", known(&access.session_manager, |flag| Shown::Truth(*flag)));
    own.list("ecr", access.repositories.iter().map(text));
    own.list("logs", access.log_groups.iter().map(text));
    own.list("read-buckets", access.read_buckets.iter().map(text));
    own.list("write-buckets", access.write_buckets.iter().map(text));
    own.add("containers", Shown::Truth(access.containers));
    own.done()
}

fn data_disk(disk: &rancher_topology::topology::DataDisk) -> Shown {
    let mut own = Fields::default();
    own.add("size", number(&disk.size));
    own.add("mount", text(&disk.mount));
    own.add("snapshots", known(&disk.snapshots, number));
    own.done()
}

fn pool(topology: &Topology, pool: &Pool) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", pool.title.as_ref().map(text));
    let former = pool.nodes.iter().flat_map(|id| &topology[*id].renamed_from);
    let former: IndexSet<_> = former.map(|name| &name.node).collect();
    own.list("renamed-from", former.into_iter().map(text));
    own.add("os", text(&pool.os));
    own.maybe("systemd", (pool.os == rancher_topology::scalar::Os::Other).then(|| number(&pool.systemd)));
    own.add("engine", text(&pool.engine));
    own.list("groups", pool.groups.iter().map(|id| text(&topology[*id].name)));
    own.list("attached-groups", pool.attached_groups.iter().map(text));
    own.add(
        "interfaces",
        known(&pool.interfaces, |_| Shown::List(pool.interface_patterns().iter().map(text).collect())),
    );
    if pool.has_docker() {
        own.add(
            "container-networks",
            known(&pool.container_networks, |nets| Shown::List(nets.iter().map(text).collect())),
        );
    }
    own.list("routed", pool.routed.iter().map(text));
    own.list("takes-over", pool.takes_over.iter().map(text));
    own.named("sysctls", pool.sysctls.iter().map(|(key, value)| (key.to_string(), known(value, text))));
    own.maybe(
        "ssh-port",
        (pool.is_listed || !pool.ssh_port.is_assumed()).then(|| known(&pool.ssh_port, number)),
    );
    own.truth("bastion", pool.bastion.is_some());
    // In a plain network, the machines already exist.
    if *topology.network.provider == Provider::Aws {
        own.add("instance-type", known(&pool.instance_type, text));
        own.add("root-volume", known(&pool.root_volume, number));
        own.add("public-address", known(&pool.public_address, |public| Shown::Truth(*public)));
        own.truth("elastic-ip", pool.elastic_ip);
        own.maybe("data-disk", pool.data_disk.as_ref().map(data_disk));
        own.named("tags", pool.tags.iter().map(|(key, value)| (key.to_string(), text(value))));
        own.maybe("access", pool.access.as_ref().map(access));
    }
    own.add(
        "traffic-to",
        known(&pool.traffic_to, |all| Shown::List(all.iter().map(|to| traffic(topology, to)).collect())),
    );
    own.named(
        "members",
        pool.nodes.iter().map(|id| {
            let node = &topology[*id];
            let mut own = Fields::default();
            own.add("address", text(&node.address));
            own.list("public", node.public.iter().map(text));
            own.maybe("ssh", pool.is_listed.then(|| text(&topology.ssh_destination(*id))));
            own.maybe(
                "subnet",
                topology.stated_subnets().get(node.subnet.position()).map(|own| text(&own.name)),
            );
            (node.name.to_string(), own.done())
        }),
    );
    own.done()
}

fn external(topology: &Topology, external: &rancher_topology::topology::External) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", external.title.as_ref().map(text));
    own.maybe("host", external.host.as_ref().map(text));
    let origin = if external.is_anywhere() && !external.is_internet() {
        Origin::Assumed("a rule cannot match a DNS name")
    } else {
        Origin::Stated
    };
    own.add("addresses", from(origin, Shown::List(external.networks().iter().map(text).collect())));
    own.list("ports", external.ports.iter().map(text));
    own.list("traffic-to", external.traffic_to.iter().map(|to| traffic(topology, to)));
    own.done()
}

fn groups(topology: &Topology) -> impl Iterator<Item = (String, Shown)> + use<> {
    let policy = SecurityPolicy::of(topology, &FlowGraph::of(topology));
    let groups: Vec<_> = policy
        .groups
        .iter()
        .map(|group| {
            let mut own = Fields::default();
            own.maybe("title", group.title.as_ref().map(text));
            let stated = topology.groups.iter().filter(|stated| stated.name == group.name);
            own.maybe("id", stated.clone().find_map(|stated| stated.id.as_ref()).map(text));
            own.list("renamed-from", stated.flat_map(|stated| &stated.renamed_from).map(text));
            own.list("members", group.members.iter().map(|member| text(&member_name(topology, *member))));
            let rules = |key: &str, rules: &[EffectiveRule]| {
                Shown::List(rules.iter().map(|rule| self::rule(&policy, key, rule)).collect())
            };
            own.add("inbound", rules("from", &group.inbound));
            own.add("outbound", rules("to", &group.outbound));
            (group.name.to_string(), from(group.origin, own.done()))
        })
        .collect();
    groups.into_iter()
}

fn member_name(topology: &Topology, member: Member) -> String {
    match member {
        Member::Pool(id) => topology[id].name.to_string(),
        Member::LoadBalancer(id) => topology[id].name.to_string(),
        Member::Database(id) => topology[id].name.to_string(),
    }
}

fn rule(policy: &SecurityPolicy, peer_key: &str, rule: &EffectiveRule) -> Shown {
    let mut own = Fields::default();
    own.add("port", text(&rule.traffic));
    own.add(
        peer_key,
        match rule.peer {
            RulePeer::Network(net) => text(&net),
            RulePeer::Group(group) => text(&policy[group].name),
        },
    );
    own.maybe("purpose", rule.purpose.as_ref().map(text));
    own.truth("optional", rule.optional);
    from(rule.origin, own.done())
}

fn database(topology: &Topology, database: &Database) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", database.title.as_ref().map(text));
    own.list("renamed-from", database.renamed_from.iter().map(text));
    own.add("engine", text(&database.engine));
    own.add("create-as", known(&database.create_as, text));
    own.add("port", from(database.port_origin, number(&database.port)));
    own.add("host", text(&database.host_name(&topology.network)));
    own.maybe("observed-address", database.observed_address.as_ref().map(text));
    own.add("subnets", subnets(topology, &database.subnets));
    own.list("groups", database.groups.iter().map(|id| text(&topology[*id].name)));
    own.list("attached-groups", database.attached_groups.iter().map(text));
    own.add("instance-type", known(&database.instance_type, text));
    own.maybe("storage", database.disk().map(|size| known(size, number)));
    own.maybe("max-connections", database.connection_limit().map(|limit| known(limit, number)));
    own.maybe("character-set", database.server_character_set().map(|set| known(set, text)));
    own.add("standby", known(&database.standby, |standby| Shown::Truth(*standby)));
    if *topology.network.provider == rancher_topology::document::Provider::Aws {
        own.add("tls", known(&database.tls, |tls| Shown::Truth(*tls)));
        own.add("backup-days", known(&database.backup_days, number));
    }
    own.maybe("endpoint-in-secret", database.host_secret.as_ref().map(text));
    own.maybe("password-in-secret", database.password.as_ref().map(text));
    own.maybe("maintenance-window", database.maintenance_window.as_ref().map(text));
    own.list(
        "users",
        database.users.iter().map(|user| {
            let mut own = Fields::default();
            own.add("name", text(&user.name));
            own.add("database", known(&user.database, text));
            own.add("password-in-secret", text(&user.password));
            own.add("created-by", places(topology, &user.created_by));
            own.done()
        }),
    );
    own.done()
}

fn kubernetes(topology: &Topology, cluster: &Kubernetes) -> Shown {
    let settings = |all: &[(String, serde_json::Value)]| {
        all.iter().map(|(key, value)| (key.clone(), text(value))).collect::<Vec<_>>().into_iter()
    };
    let mut own = Fields::default();
    own.add("version", text(&cluster.version));
    own.add("servers", places(topology, &cluster.servers));
    own.maybe("agents", cluster.agent_service.map(|_| places(topology, &cluster.agents)));
    own.add("address", text(&cluster.host));
    own.maybe("ingress", cluster.ingress.map(|id| text(&topology[id].name)));
    own.list("names", cluster.names.iter().map(text));
    own.add("cni", known(&cluster.cni, word));
    own.add("ingress-controller", known(&cluster.ingress_controller, word));
    own.add("pod-network", known(&cluster.pod_network, text));
    own.add("service-network", known(&cluster.service_network, text));
    own.maybe("profile", cluster.cis.then(|| text("cis")));
    if let Some(snapshots) = &cluster.snapshots {
        let mut fields = Fields::default();
        fields.add("schedule", known(&snapshots.cron, text));
        fields.add("keep", known(&snapshots.keep, |keep| count(usize::from(*keep))));
        fields.maybe(
            "copy",
            snapshots.bucket.as_ref().map(|name| text(&format!("s3://{name}/{}", snapshots.folder))),
        );
        own.add("snapshots", fields.done());
    }
    if let Some(air_gap) = &cluster.air_gap {
        let mut fields = Fields::default();
        fields.add("folder", text(&air_gap.folder));
        fields.maybe("registry", air_gap.registry.as_ref().map(text));
        own.add("air-gap", fields.done());
    }
    let pinned = cluster.checksums.iter().map(|(file, sum)| (file.clone(), text(sum))).collect::<Vec<_>>();
    let checksums = Known::or(
        Some(pinned).filter(|all| !all.is_empty()),
        Vec::new,
        "the nodes trust the release's own list",
    );
    own.add("checksums", known(&checksums, |all| Shown::Map(all.clone())));
    own.named("server-config", settings(&cluster.server_config));
    own.named("agent-config", settings(&cluster.agent_config));
    if let Some(rancher) = &cluster.rancher {
        let mut fields = Fields::default();
        fields.add("version", text(&rancher.version));
        fields.add("hostname", text(&rancher.hostname));
        match &rancher.certificate {
            RancherCertificate::LetsEncrypt(email) => fields.add("lets-encrypt", text(email)),
            RancherCertificate::Private => fields.truth("private-ca", true),
            _ => {}
        }
        fields.maybe("cert-manager", rancher.cert_manager.as_ref().map(|version| known(version, text)));
        fields.named("values", settings(&rancher.values));
        own.add("rancher", fields.done());
    }
    own.done()
}

fn load_balancer(topology: &Topology, balancer: &LoadBalancer) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", balancer.title.as_ref().map(text));
    own.list("renamed-from", balancer.renamed_from.iter().map(text));
    if let Some(direct) = balancer.haproxy.as_ref().filter(|own| own.is_direct) {
        own.add("kind", text("keepalived"));
        own.add("placement", places(topology, &direct.nodes));
        own.add("address", text(&direct.address));
        own.list("ports", balancer.listeners.iter().map(|listener| text(&listener.listen)));
        return own.done();
    }
    own.add("kind", known(&balancer.kind, word));
    if let Some(haproxy) = &balancer.haproxy {
        own.add("placement", places(topology, &haproxy.nodes));
        own.maybe("address", haproxy.virtual_address().as_ref().map(text));
        own.list("trusted-proxies", haproxy.trusted_proxies.iter().map(text));
    }
    own.add("targets", places(topology, &balancer.targets));
    own.list(
        "listeners",
        balancer.listeners.iter().map(|listener| {
            let mut own = Fields::default();
            own.add("listen", text(&listener.listen));
            own.maybe("redirect", listener.redirect.as_ref().map(text));
            own.maybe("forward", listener.default_group().map(|group| text(&group.forward)));
            if *balancer.kind != LoadBalancerKind::Classic {
                listener_v2(&mut own, topology, *balancer.kind, listener);
            }
            own.maybe("proxy-protocol", listener.proxy_protocol.as_ref().map(text));
            own.named(
                "domains",
                listener.domains.iter().map(|domain| {
                    let mut own = Fields::default();
                    if balancer.haproxy.is_some() {
                        own.add(
                            "acme",
                            Shown::Truth(listener.issued().iter().any(|own| own.name == domain.name)),
                        );
                    } else {
                        own.add("zone", known(&domain.zone, text));
                    }
                    (domain.name.to_string(), own.done())
                }),
            );
            let key = if listener.certificate_is_secret { "certificate-secret" } else { "certificate" };
            own.maybe(key, listener.certificate.as_ref().map(text));
            own.done()
        }),
    );
    own.maybe("subnets", (!topology.network.is_derived()).then(|| subnets(topology, &balancer.subnets)));
    own.list("groups", balancer.groups.iter().map(|id| text(&topology[*id].name)));
    own.list("attached-groups", balancer.attached_groups.iter().map(text));
    own.add("scheme", known(&balancer.scheme, word));
    if balancer.kind.is_v2() || balancer.haproxy.is_some() {
        own.add("drain-timeout", known(&balancer.drain_timeout, text));
    } else {
        own.add("health-check", known(&balancer.health_check, text));
    }
    own.add("idle-timeout", known(&balancer.idle_timeout, text));
    own.done()
}

/// Adds the settings that a listener of a classic load balancer lacks.
fn listener_v2(own: &mut Fields, topology: &Topology, kind: LoadBalancerKind, listener: &Listener) {
    let targets = |own: &mut Fields, group: &TargetGroup| {
        own.add("targets", places(topology, &group.targets));
        own.add("health-check", known(&group.health_check, text));
        let host = topology.health_check_host(listener, group).filter(|_| kind == LoadBalancerKind::Haproxy);
        own.maybe("health-check-host", host.map(text));
    };
    if let Some(group) = listener.default_group() {
        targets(own, group);
    }
    own.list(
        "rules",
        listener.rules.iter().map(|rule| {
            let mut own = Fields::default();
            own.list("host", rule.hosts.iter().map(text));
            own.list("path", rule.paths.iter().map(text));
            own.add("forward", text(&listener.group_of(rule).forward));
            targets(&mut own, listener.group_of(rule));
            own.done()
        }),
    );
    if kind == LoadBalancerKind::Network {
        own.add(
            "preserve-client-address",
            known(&listener.preserve_client_address, |flag| Shown::Truth(*flag)),
        );
    }
    own.maybe("tls-policy", listener.tls_policy.as_ref().map(|policy| known(policy, text)));
    own.list("extra-certificates", listener.extra_certificates.iter().map(text));
}

/// Returns node names. A complete pool is listed by the pool's name.
fn places(topology: &Topology, nodes: &[NodeId]) -> Shown {
    let mut names = Vec::new();
    let mut rest = nodes;
    while let [first, ..] = rest {
        let pool = topology.pool_of(*first);
        if rest.starts_with(&pool.nodes) {
            names.push(text(&pool.name));
            rest = &rest[pool.nodes.len()..];
        } else {
            names.push(text(&topology[*first].name));
            rest = &rest[1..];
        }
    }
    Shown::List(names)
}

fn service(topology: &Topology, id: ServiceId) -> Shown {
    let service: &Service = &topology[id];
    let names = |ids: &[ServiceId]| ids.iter().map(|id| text(&topology[*id].name)).collect::<Vec<_>>();
    let mut own = Fields::default();
    own.add("role", text(&service.role));
    if service.is_in_pods() {
        own.add("placement", places(topology, &service.placement));
        own.list("listen", service.listen.iter().map(text));
        own.list("requires", service.requires.iter().map(|needed| text(&needed.word)));
        return own.done();
    }
    if let Some(process) = &service.process {
        own.add("unit", text(&process.unit));
        own.list("packages", process.packages.iter().map(text));
        own.add("on-change", known(&process.on_change, word));
        let is_default = service.product.as_ref().is_some_and(|product| !product.data.is_empty());
        own.list("data", process.data.iter().map(|folder| of_product(is_default, text(folder))));
    } else {
        own.add("image", text(&service.image));
        own.maybe("build", service.build.as_ref().map(build));
    }
    own.maybe("user", service.user.as_ref().map(text));
    own.list(if service.is_container() { "command" } else { "run" }, service.command.iter().map(text));
    product(service, &mut own);
    own.add("placement", places(topology, &service.placement));
    own.add("instances", count(service.placement.len()));
    own.add("naming", word(&service.naming));
    own.add(
        "started-by",
        match service.started_by {
            StartedBy::Person => text("person"),
            StartedBy::Starter(starter) => text(&topology[starter].name),
        },
    );
    match &service.network {
        ServiceNetwork::Of(owner) => own.add("network-of", text(&topology[*owner].name)),
        ServiceNetwork::Host => own.add("network", Shown::List(vec![text("host")])),
        ServiceNetwork::Bridge { .. } if service.in_service_network || !service.bridges.is_empty() => {
            let bridges = service.bridges.iter().map(|id| text(&topology[*id].name));
            own.list(
                "network",
                service.in_service_network.then(|| text("service network")).into_iter().chain(bridges),
            );
        }
        network if network.is_none() => own.add("network", Shown::List(vec![text("none")])),
        ServiceNetwork::Bridge { overlays } => {
            let overlays = overlays.iter().map(|id| text(&topology[*id].name));
            own.add("network", Shown::List(std::iter::once(text("bridge")).chain(overlays).collect()));
        }
        ServiceNetwork::Overlays(overlays) => {
            own.list("network", overlays.iter().map(|id| text(&topology[*id].name)));
        }
    }
    published_ports(service, &mut own);
    own.list("expose", service.expose.iter().map(text));
    if !service.listen.is_empty() {
        own.add("listen", known(&service.listen, |all| Shown::List(all.iter().map(text).collect())));
    }
    own.list(
        "traffic-to",
        service
            .traffic_to
            .iter()
            .map(|to| of_product(service.is_from_product(to.span), traffic(topology, to))),
    );
    own.list("after", names(&service.after).into_iter());
    if let Some(job) = &service.job {
        own.truth("job", true);
        own.maybe("schedule", job.schedule.as_ref().map(text));
        own.add("time-limit", known(&job.time_limit, text));
    }
    own.add("quorum", known(&service.quorum, word));
    own.add("active-passive", known(&service.active_passive, |truth| Shown::Truth(*truth)));
    own.maybe("update", service.update.as_ref().map(|own| known(own, word)));
    own.maybe("update-delay", service.update_delay.as_ref().map(text));
    own.list("requires", service.requires.iter().map(|requirement| text(&requirement.word)));
    own.maybe("health", service.health.as_ref().map(health));
    let variables = service.environment.iter();
    own.named("environment", variables.map(|(name, value)| (name.to_string(), environment(topology, value))));
    own.list("volumes", service.volumes.iter().map(text));
    own.list("disposable", service.disposable.iter().map(text));
    own.maybe("volume-owner", service.options.volume_owner.as_ref().map(|owner| known(owner, text)));
    own.list("files", service.files.iter().map(file));
    own.maybe("certificate", service.certificate.as_ref().map(certificate));
    own.list("tmpfs", service.tmpfs.iter().map(text));
    own.named("labels", service.labels.iter().map(|(key, value)| (key.to_string(), text(value))));
    if !service.logging.is_empty() {
        own.add("logging", known(&service.logging, logging));
    }
    container_options(service, &mut own);
    own.truth("privileged", service.privileged);
    own.truth("stdin", service.stdin);
    own.add("restart", known(&service.restart, word));
    own.done()
}

fn published_ports(service: &Service, own: &mut Fields) {
    let publishes = service.product.as_ref().is_some_and(|product| product.publishes);
    own.list(
        "publish",
        service.publish.iter().map(|publish| {
            if service.derived_ports.iter().any(|own| own.value == *publish) {
                from(Origin::Assumed("for its domain, or for clients on other nodes"), text(publish))
            } else {
                of_product(publishes, text(publish))
            }
        }),
    );
}

fn container_options(service: &Service, own: &mut Fields) {
    own.maybe("container-name", service.options.container_name.as_ref().map(text));
    own.list("aliases", service.options.aliases.iter().map(text));
    own.list("address", service.options.addresses.iter().map(text));
    own.maybe("restart-limit", service.options.restart_limit.as_ref().map(number));
    own.truth("without-health-check", service.options.without_health_check);
    for (key, value) in service.options.stated() {
        match value {
            OptionValue::True => own.truth(key, true),
            OptionValue::One(word) => own.add(key, text(&word)),
            OptionValue::List(words) => own.add(key, Shown::List(words.iter().map(text).collect())),
        }
    }
    let secrets = service.options.secrets.iter().map(|file| {
        let mut own = Fields::default();
        own.add("source", text(&file.secret));
        own.add("target", text(&file.path));
        own.add("mode", known(&file.mode, text));
        own.add("owner", known(&file.owner, text));
        own.done()
    });
    own.list("secrets", secrets);
    if let Some(registry) = &service.registry {
        let mut login = Fields::default();
        login.add("host", text(&registry.host));
        login.add("user", text(&registry.user));
        login.add("secret", text(&registry.password));
        own.add("registry", login.done());
    }
}

fn product(service: &Service, own: &mut Fields) {
    let Some(product) = &service.product else { return };
    own.add("product", text(&product.name));
    own.list("product-role", product.roles.iter().map(text));
    own.add("cluster", known(&product.cluster, text));
    own.list("features", product.features.iter().map(text));
    let additions = product.additions.iter().map(|(key, value)| text(&format!("{key}: {value}")));
    own.list("added-by-product", additions.map(|shown| of_product(true, shown)));
}

/// Marks a value as a default if it comes from the service's product.
fn of_product(is_default: bool, shown: Shown) -> Shown {
    if is_default {
        from(Origin::Assumed(rancher_topology::topology::Membership::REASON), shown)
    } else {
        shown
    }
}

fn certificate(certificate: &Certificate) -> Shown {
    let mut own = Fields::default();
    own.add("folder", text(&certificate.folder));
    own.add("owner", known(&certificate.owner, text));
    own.list("names", certificate.names.iter().map(text));
    own.done()
}

fn file(file: &ConfigFile) -> Shown {
    let mut own = Fields::default();
    own.add("path", text(&file.path));
    match &file.source {
        Some(source) => own.add("source", text(source)),
        None => own.maybe("text", file.text.as_ref().map(text)),
    }
    own.add("mode", known(&file.mode, text));
    own.add("owner", known(&file.owner, text));
    own.done()
}

fn logging(logging: &Logging) -> Shown {
    let mut own = Fields::default();
    own.maybe("driver", logging.driver.as_ref().map(text));
    own.named("options", logging.options.iter().map(|(key, value)| (key.to_string(), text(value))));
    own.done()
}

fn traffic(topology: &Topology, traffic: &Traffic) -> Shown {
    let to = match traffic.ports {
        Some(ports) => format!("{}:{ports}", traffic.endpoint(topology)),
        None => traffic.endpoint(topology).to_owned(),
    };
    let mut own = Fields::default();
    own.add("to", Shown::Text(to));
    if let TrafficTarget::Services(services) = &traffic.to {
        let names: Vec<Shown> = services
            .iter()
            .filter(|id| topology[**id].name != traffic.word)
            .map(|id| text(&topology[*id].name))
            .collect();
        own.list("services", names.into_iter());
    }
    own.maybe(
        "through",
        traffic.through.map(|(balancer, port)| text(&format!("{}:{port}", topology[balancer].name))),
    );
    own.add("scope", word(&traffic.scope));
    own.done()
}

fn health(health: &Health) -> Shown {
    let mut own = Fields::default();
    match &health.probe {
        Probe::Tcp { port } => own.add("tcp", number(port)),
        Probe::Http { port, path } => own.add("http", text(&format!(":{port}{path}"))),
        Probe::Command { .. } if health.is_of_image() => own.truth("image", true),
        Probe::Command { arguments } => own.list("command", arguments.iter().map(text)),
    }
    if matches!(health.probe, Probe::Http { .. }) {
        own.add("host", known(&health.host_header(), text));
    }
    if health.tls {
        own.truth("tls", true);
    }
    own.add("interval", known(&health.interval, text));
    own.add("timeout", known(&health.timeout, text));
    own.add("unhealthy", known(&health.unhealthy, number));
    own.add("healthy", known(&health.healthy, number));
    own.maybe("start-period", health.start_period.as_ref().map(text));
    own.done()
}

fn environment(topology: &Topology, value: &EnvironmentValue) -> Shown {
    let of = |key: &str, value: Shown| Shown::Map(vec![(key.to_owned(), value)]);
    match value {
        EnvironmentValue::Literal(literal) => text(&literal),
        EnvironmentValue::Secret(name) => of("secret", text(&name)),
        EnvironmentValue::NodeIndex => text("the node's position in its pool"),
        EnvironmentValue::NodeAddress => text("the node's address"),
        EnvironmentValue::PoolSize(pool) => count(topology[*pool].nodes.len()),
        EnvironmentValue::LocalEnds(mesh) => of("local-ends", text(&topology[*mesh].name)),
        EnvironmentValue::HostOf(database) => text(&topology[*database].host_name(&topology.network)),
        EnvironmentValue::PortOf(database) => number(&topology[*database].port),
    }
}

fn mesh(topology: &Topology, mesh: &Mesh) -> Shown {
    let nodes = topology[mesh.pool].nodes.len();
    let mut own = Fields::default();
    own.add("carries", text(&topology[mesh.carries].name));
    own.add("between", text(&topology[mesh.pool].name));
    own.add("port", number(&mesh.port));
    own.add("last-port", number(&mesh.local_port(nodes)));
    own.add("published", number(&mesh.published));
    own.add("entry", number(&mesh.entry));
    own.add("namespace", text(&topology[mesh.namespace].name));
    own.add("tunnels", count(nodes * nodes));
    own.done()
}

fn build(build: &Build) -> Shown {
    let mut own = Fields::default();
    own.add("context", text(&build.context));
    own.add("dockerfile", text(&build.dockerfile));
    own.maybe("target", build.target.as_ref().map(text));
    own.named("args", build.args.iter().map(|(name, value)| (name.clone(), text(value))));
    own.done()
}
