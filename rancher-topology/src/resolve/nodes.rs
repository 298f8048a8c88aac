//! Pools, their nodes and the nodes' addresses.

use std::collections::{HashMap, HashSet};
use std::net::{IpAddr, Ipv4Addr};

use super::Resolver;
use super::hosts::{as_public, ssh_port};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Provider};
use crate::scalar::Name;
use crate::topology::{Known, Network, Node, NodeId, Pool, PoolId, Subnet, Wireguard};

/// The maximum number of nodes in a topology.
pub(super) const MOST_NODES: usize = 100_000;

/// The pool that gets new nodes, and the nodes so far.
pub(super) struct Place<'a> {
    pub(super) pool: PoolId,
    pub(super) network: &'a Network,
    pub(super) subnets: &'a [Subnet],
    pub(super) nodes: &'a mut Vec<Node>,
    /// The node of each address, with the location that gives it.
    pub(super) taken: &'a mut HashMap<IpAddr, (Name, Span)>,
}

impl Resolver<'_> {
    /// Resolves pools and nodes. Addresses are not checked against a subnet that is itself outside the network.
    pub(super) fn nodes(&mut self, network: &Network, subnets: &[Subnet]) -> (Vec<Pool>, Vec<Node>) {
        let (mut pools, mut nodes) = (Vec::new(), Vec::new());
        let mut taken = HashMap::new();
        let document = self.document;
        let roles = document.services.values().filter_map(|service| service.role.as_ref());
        let services: HashSet<&Name> =
            document.services.keys().chain(roles).map(|name| &name.value).collect();
        for (position, (name, spec)) in document.nodes.iter().enumerate() {
            let first = nodes.len();
            let mut place =
                Place { pool: PoolId(position), network, subnets, nodes: &mut nodes, taken: &mut taken };
            if spec.hosts.is_empty() {
                self.counted_nodes(name, spec, &mut place);
            } else {
                self.listed_nodes(name, spec, &mut place);
            }
            let own: Vec<NodeId> = (first..nodes.len()).map(NodeId).collect();
            self.name_nodes(name, &own, &nodes);
            let mut pool = self.pool(name, spec, own);
            if services.contains(&pool.name) {
                pool.endpoint.insert_str(0, "pool:");
            }
            self.check_cgroups(&pool, spec);
            pools.push(pool);
        }
        (pools, nodes)
    }

    fn counted_nodes(
        &mut self,
        name: &document::Spanned<Name>,
        spec: &document::Pool,
        place: &mut Place<'_>,
    ) {
        let Place { pool, network, subnets, nodes, taken } = place;
        let count = spec.count.as_ref().map_or(1, |count| count.value);
        let span = spec.count.as_ref().map_or(name.span, |count| count.span);
        if count == 0 || nodes.len().saturating_add(count) > MOST_NODES {
            self.error(
                Diagnostic::error("node-count", format!("`{}` cannot have {count} nodes", name.value), span)
                    .help(format!("write 1 or more; a topology can have up to {MOST_NODES} nodes")),
            );
        }
        let count = count.min(MOST_NODES - nodes.len());
        let mut starts = Vec::new();
        for (subnet, address) in &spec.first_address {
            if let Some(subnet) = self.subnet(subnet) {
                starts.push((subnet, address));
            }
        }
        // If values were lost, an invalid address may already have been dropped and reported.
        if spec.first_address.is_empty() && !self.lost.values {
            self.error(
                Diagnostic::error("missing-key", format!("`{}` has no first address", name.value), name.span)
                    .help("write `hosts: {NAME: ADDRESS}`, or `first-address: {SUBNET: ADDRESS}`"),
            );
        }
        for index in 1..=count {
            let Some((subnet, start)) = starts.get((index - 1) % starts.len().max(1)).copied() else {
                break;
            };
            let own = if spec.count.is_some() { name.numbered('-', index) } else { name.value.clone() };
            let steps = u32::try_from((index - 1) / starts.len()).unwrap_or(u32::MAX);
            let Some(address) = u32::from(start.value).checked_add(steps).map(Ipv4Addr::from) else {
                break;
            };
            let known = Some(&subnets[subnet.0]).filter(|subnet| network.contains(subnet.cidr));
            if !self.address_is_free(&own, address, start, known, taken) {
                // The remaining nodes would repeat the error.
                break;
            }
            nodes.push(Node {
                name: own,
                pool: *pool,
                index,
                address,
                machine_address: address,
                public: Vec::from_iter(as_public(address).filter(|_| network.is_derived())),
                ssh: None,
                subnet,
                zone: subnets[subnet.0].zone.clone(),
                renamed_from: Vec::new(),
            });
        }
    }

    fn address_is_free(
        &mut self,
        name: &Name,
        address: Ipv4Addr,
        start: &document::Spanned<Ipv4Addr>,
        subnet: Option<&Subnet>,
        taken: &mut HashMap<IpAddr, (Name, Span)>,
    ) -> bool {
        let (start, span) = (start.value, start.span);
        if let Some(subnet) = subnet.filter(|subnet| !subnet.cidr.contains(&address)) {
            let help = if subnet.cidr.contains(&start) {
                "enlarge the subnet, reduce `count`, or start with a lower address if one is free".to_owned()
            } else {
                format!(
                    "start with an address in {}, or name the subnet that contains this address",
                    subnet.cidr
                )
            };
            self.error(
                Diagnostic::error(
                    "address-outside-subnet",
                    format!("node `{name}` would have {address}, outside its subnet"),
                    span,
                )
                .here(format!("not in {}", subnet.cidr))
                .also(subnet.span, format!("subnet `{}`", subnet.name))
                .help(help),
            );
            return false;
        }
        if let Some((other, first)) = taken.insert(address.into(), (name.clone(), span)) {
            self.error(
                Diagnostic::error(
                    "duplicate-address",
                    format!("nodes `{other}` and `{name}` would both have {address}"),
                    span,
                )
                .also(first, format!("the first address of the pool of `{other}`"))
                .help("start after the last address of the other pool"),
            );
            return false;
        }
        true
    }

    fn name_nodes(&mut self, pool: &document::Spanned<Name>, own: &[NodeId], nodes: &[Node]) {
        let mut names = vec![(pool.value.clone(), own.to_vec())];
        names.extend(
            own.iter()
                .map(|id| (nodes[id.0].name.clone(), vec![*id]))
                .filter(|(name, _)| *name != pool.value || own.len() > 1),
        );
        for (name, ids) in names {
            let listed =
                self.document.nodes[pool].hosts.get_key_value(&document::Spanned::from(name.clone()));
            let (kind, span) = listed.map_or(("pool", pool.span), |(own, _)| ("node", own.span));
            let label = name.to_ascii_lowercase();
            if !label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
                || label.ends_with('-')
                || name.len() > Name::MOST
            {
                self.error(
                    Diagnostic::error("host-name", format!("`{name}` cannot be a host name"), span)
                        .why("a host name has up to 63 letters, digits or `-`, and no final `-` (RFC 1123)")
                        .help(format!("rename the {kind}, for example to `web-host`")),
                );
                // Register the pool anyway, so that references to it cause no further errors.
                self.nodes_named.insert(pool.value.clone(), own.to_vec());
                return;
            }
            if let Some(others) = self.nodes_named.insert(name.clone(), ids) {
                let document = self.document;
                let other = others.first().and_then(|id| document.nodes.get_index(nodes[id.0].pool.0));
                let place = other.map_or(pool.span, |(name, _)| name.span);
                self.error(
                    Diagnostic::error(
                        "duplicate-name",
                        format!("two nodes or pools are called `{name}`"),
                        span,
                    )
                    .also(place, "also defined here")
                    .help(if listed.is_some() {
                        "rename one of them"
                    } else {
                        "the nodes of a pool with a `count` are named NAME-1, NAME-2 and so on"
                    }),
                );
            }
        }
    }

    pub(super) fn is_on_aws(&self) -> bool {
        self.document.network.provider.as_ref().is_some_and(|provider| provider.value == Provider::Aws)
    }

    fn container_networks(&mut self, spec: &document::Pool) -> Known<Vec<ipnet::Ipv4Net>> {
        let networks = spec
            .container_networks
            .as_ref()
            .map(|list| list.iter().map(|net| self.without_host_bits(net)).collect());
        if let Some(cluster) = spec.engine.distribution().and(self.document.kubernetes.as_ref()) {
            Known::assumed(
                cluster.networks().map(|net| net.value).into(),
                "the pod network and the service network",
            )
        } else if spec.engine.is_none() {
            Known::stated(Vec::new())
        } else {
            Known::or(
                networks,
                || "172.17.0.0/16".parse().into_iter().collect(),
                "the default range of the docker0 bridge",
            )
        }
    }

    fn pool(&mut self, name: &document::Spanned<Name>, spec: &document::Pool, nodes: Vec<NodeId>) -> Pool {
        let os = spec.os.value;
        let interfaces =
            spec.interfaces.as_ref().map(|names| names.iter().map(|name| name.value.clone()).collect());
        if let Some(too_long) =
            spec.interfaces.iter().flat_map(|names| names.iter()).find(|name| name.len() > 15)
        {
            self.error(
                Diagnostic::error(
                    "interface-name",
                    format!("`{}` is too long for an interface", too_long.value),
                    too_long.span,
                )
                .why("the kernel's limit is 15 characters (IFNAMSIZ, netdevice(7))")
                .help("write the name that `ip link` prints on a node"),
            );
        }
        let interface_prefixes = if self.is_on_aws() && spec.interfaces.is_none() {
            os.platform().interface_prefixes_on_aws
        } else if self.document.mesh.is_some()
            && spec.interfaces.as_ref().is_some_and(|names| !names.is_empty())
        {
            // As a prefix, it lets the firewall load before the interface exists.
            &[Wireguard::INTERFACE][..]
        } else {
            &[]
        };
        Pool {
            name: name.value.clone(),
            endpoint: name.to_string(),
            nodes,
            is_listed: !spec.hosts.is_empty(),
            ssh_port: ssh_port(spec),
            systemd: self.systemd(spec),
            os,
            engine: spec.engine.value.clone(),
            groups: self.group_list(&spec.groups),
            attached_groups: self.attached_groups(&spec.groups),
            data_disk: self.data_disk(spec),
            tags: self.tags(spec),
            interface_prefixes,
            interfaces: if let Some(first) = os.platform().interface_on_aws.filter(|_| self.is_on_aws()) {
                Known::or(
                    interfaces,
                    || vec![Name::literal(first)],
                    "this operating system's first interface on AWS; the firewall does not load if the name differs",
                )
            } else if self.is_on_aws() && !interface_prefixes.is_empty() {
                Known::assumed(
                    Vec::new(),
                    "the firewall covers all Ethernet interfaces, because the instance type decides their names",
                )
            } else if spec.engine.is_none() {
                Known::or(
                    interfaces,
                    Vec::new,
                    "the firewall covers all interfaces except loopback and VM bridges",
                )
            } else {
                Known::or(
                    interfaces,
                    Vec::new,
                    "the firewall covers all interfaces except loopback and the bridges of containers and \
                     virtual machines",
                )
            },
            container_networks: self.container_networks(spec),
            routed: spec.routed.iter().map(|net| self.without_host_bits(net)).collect(),
            takes_over: spec
                .takes_over
                .iter()
                .map(|name| name.value.clone())
                .collect::<indexmap::IndexSet<_>>()
                .into_iter()
                .collect(),
            sysctls: self.node_sysctls(spec),
            instance_type: Known::or(
                spec.instance_type.as_ref().map(|kind| kind.value.clone()),
                || Name::literal("m5.large"),
                "8 GiB of memory, enough for a Java server with a 4 GiB heap",
            ),
            root_volume: Known::or(
                spec.root_volume.as_ref().map(|size| size.value),
                || 50,
                "room for images and logs, in GiB",
            ),
            public_address: self.public_address(spec),
            elastic_ip: super::vpc::enabled(spec.elastic_ip.as_ref()).is_some(),
            access: None,
            bastion: super::vpc::enabled(spec.bastion.as_ref()),
            // Resolved when every name is known.
            traffic_to: Known::stated(Vec::new()),
            title: spec.title.as_ref().map(|title| title.value.clone()),
            span: name.span,
        }
    }
}
