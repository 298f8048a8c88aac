//! The lints' view of a Rancher 1.x cluster: written values with their locations, and resolved values.

use std::collections::BTreeSet;

use crate::diagnostic::{Diagnostic, MOST_PLACES, Span};
use crate::document::{self, Spanned};
use crate::flow::bindings_at;
use crate::lint::Context;
use crate::lint::load_balancer::spare_rules;
use crate::rancher::Release;
use crate::scalar::Image;
use crate::topology::{Listener, LoadBalancer, NodeId, PoolId, Rancher1, SecurityRule, Service, ServiceId};

/// A Rancher 1.x cluster and its topology file.
pub(super) struct Cluster<'a> {
    pub(super) cx: &'a Context<'a>,
    /// The `rancher-1` section as written.
    pub(super) written: &'a Spanned<document::Rancher1>,
    /// The resolved section.
    pub(super) is: &'a Rancher1,
}

/// A declared service, both as written and resolved.
pub(super) struct Stated<'a> {
    pub(super) id: ServiceId,
    pub(super) name: Span,
    pub(super) written: &'a document::Service,
    pub(super) is: &'a Service,
}

impl<'a> Cluster<'a> {
    pub(super) fn of(cx: &'a Context<'a>) -> Option<Self> {
        Some(Self { cx, written: cx.document.rancher_1.as_ref()?, is: cx.topology.rancher_1.as_ref()? })
    }

    /// Returns the declared services.
    pub(super) fn services(&self) -> impl Iterator<Item = Stated<'a>> + use<'a> {
        let cx = self.cx;
        cx.document.services.iter().zip(cx.topology.service_ids()).map(|((name, written), id)| Stated {
            id,
            name: name.span,
            written: &written.value,
            is: &cx.topology[id],
        })
    }

    /// Returns the declared services that run `rancher/server`.
    pub(super) fn servers(&self) -> impl Iterator<Item = (Stated<'a>, Image<'a>)> + use<'a> {
        let with_image = self.services().map(|service| {
            let image = Image::of(&service.written.image.value);
            (service, image)
        });
        with_image.filter(|(_, image)| image.is("rancher/server"))
    }

    /// The cluster manager.
    pub(super) fn manager(&self) -> Option<Stated<'a>> {
        let manager = self.is.cluster_manager;
        self.services().find(|service| service.id == manager)
    }

    /// Returns the release in the cluster manager's image tag.
    pub(super) fn release(&self) -> Option<Release> {
        self.cx.topology[self.is.cluster_manager].image_reference()?.release()
    }

    /// The nodes with a cluster manager.
    pub(super) fn nodes(&self) -> BTreeSet<NodeId> {
        self.cx.topology[self.is.cluster_manager].placement.iter().copied().collect()
    }

    /// The pools that run a cluster manager.
    pub(super) fn pools(&self) -> BTreeSet<PoolId> {
        self.nodes().into_iter().map(|node| self.cx.topology[node].pool).collect()
    }

    /// Returns the host ports of Rancher's load balancer, from the `CATTLE_HA_PORT_*` variables.
    pub(super) fn ports(&self) -> Ports {
        let ports = self.is.ports(self.cx.topology);
        let port = |name: &str| {
            let of = |(variable, _): &&(&str, u16)| variable.strip_prefix("CATTLE_HA_PORT_") == Some(name);
            ports.iter().find(of).map_or(0, |(_, port)| *port)
        };
        Ports {
            http: port("HTTP"),
            https: port("HTTPS"),
            proxy_http: port("PP_HTTP"),
            proxy_https: port("PP_HTTPS"),
            swarm: port("SWARM"),
        }
    }

    /// The load balancers that target the cluster's nodes.
    pub(super) fn balancers(
        &self,
    ) -> Vec<(&'a Spanned<crate::scalar::Name>, &'a document::LoadBalancer, &'a LoadBalancer)> {
        let nodes = self.nodes();
        let all = self.cx.document.load_balancers.iter().zip(&self.cx.topology.load_balancers);
        // The advice of these lints, such as TCP listeners for websockets, does not hold for the newer kinds.
        all.filter(|(_, balancer)| {
            !balancer.kind.is_v2() && balancer.targets.iter().any(|node| nodes.contains(node))
        })
        .map(|((name, written), balancer)| (name, &written.value, balancer))
        .collect()
    }

    /// The listeners of [`Self::balancers`].
    pub(super) fn listeners(&self) -> Vec<(&'a Spanned<document::Listener>, &'a Listener)> {
        let of = |(_, written, is): (_, &'a document::LoadBalancer, &'a LoadBalancer)| {
            written.listeners.iter().zip(&is.listeners)
        };
        self.balancers().into_iter().flat_map(of).collect()
    }

    /// The inbound rules of the nodes' security groups.
    pub(super) fn inbound(&self) -> Vec<(&'a Spanned<document::InboundRule>, &'a SecurityRule)> {
        let topology = self.cx.topology;
        let groups: BTreeSet<_> =
            self.pools().into_iter().flat_map(|pool| topology[pool].groups.iter().copied()).collect();
        let written = |position| self.cx.document.security_groups.get_index(position);
        groups
            .into_iter()
            .filter_map(|group| Some((&written(group.position())?.1.value, &topology[group])))
            .flat_map(|(written, group)| written.inbound.iter().zip(&group.inbound))
            .collect()
    }

    /// Returns whether a TCP host port of the nodes has a listener.
    pub(super) fn answers(&self, port: u16) -> bool {
        let Some(asked) = crate::scalar::Ports::tcp(port) else { return false };
        self.pools().into_iter().any(|pool| !bindings_at(self.cx.topology, pool, asked).is_empty())
    }
}

/// The host ports of Rancher's built-in load balancer.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ports {
    pub(super) http: u16,
    pub(super) https: u16,
    /// HTTP behind a PROXY header.
    pub(super) proxy_http: u16,
    /// HTTPS behind a PROXY header.
    pub(super) proxy_https: u16,
    pub(super) swarm: u16,
}

impl Ports {
    pub(super) fn expects_proxy_header(&self, port: u16) -> bool {
        [self.proxy_http, self.proxy_https].contains(&port)
    }

    /// Returns whether users and agents connect to this port.
    pub(super) fn is_entry(&self, port: u16) -> bool {
        self.expects_proxy_header(port) || [self.http, self.https].contains(&port)
    }
}

/// Labels the unused rules for a port that the load balancer should check or forward to.
pub(super) fn with_spare_rules(
    cx: &Context<'_>,
    finding: Diagnostic,
    balancer: &LoadBalancer,
    port: u16,
) -> Diagnostic {
    let labels = finding.labels.len() + MOST_PLACES;
    let places = spare_rules(cx, balancer, port).into_iter();
    finding.also_up_to(labels, places.map(|span| (span, format!("this rule allows {port}"))))
}

/// Adds secondary labels with the same text to a finding.
pub(super) fn at_all(finding: Diagnostic, others: impl IntoIterator<Item = Span>, text: &str) -> Diagnostic {
    let labels = finding.labels.len() + MOST_PLACES - 1;
    finding.also_up_to(labels, others.into_iter().map(|span| (span, text.to_owned())))
}
