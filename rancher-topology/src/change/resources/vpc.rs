//! Routes, NAT gateways, Elastic IPs and VPC endpoints.

use super::{Cause, Comparison, Effect, Explanation, Resource, Setting, changed};
use crate::document::Nat;
use crate::topology::{SubnetId, Topology};

impl Comparison<'_> {
    pub(super) fn vpc(&mut self) {
        let is_ours = self.old.network.id.is_none();
        if is_ours {
            self.routes();
            self.nat_gateways();
        }
        self.elastic_ips();
        if is_ours {
            self.vpc_endpoints();
        }
    }

    fn routes(&mut self) {
        let (old, new) = (self.old, self.new);
        let route = |topology: &Topology, id: SubnetId| {
            topology.nat_zone(id).map(|zone| format!("the NAT gateway in {zone}"))
        };
        for (before, after) in self.kept_subnets.clone() {
            if old.nodes.iter().any(|node| node.subnet == before) {
                let cause =
                    changed(Setting::Private, &old[before].private, &new[after].private).or_else(|| {
                        changed(
                            Setting::Route,
                            &*route(old, before)?,
                            route(new, after).as_deref().unwrap_or("none"),
                        )
                    });
                self.add(&Resource::Subnet(new[after].name.clone()), Effect::Endangered, cause);
            }
        }
    }

    fn nat_gateways(&mut self) {
        let (old, new) = (self.old, self.new);
        let next = new.nat_gateways();
        for (zone, before) in old.nat_gateways() {
            let gateway = Resource::NatGateway(zone.clone());
            if let Some(&after) = next.get(zone) {
                if !self.stays_among(before, &[after]) {
                    let cause = self.other_subnets(&[before], &[after]);
                    self.add_explained(&gateway, Effect::Replaced, cause, self.earlier_subnet(before, after));
                }
            } else {
                let explanation = self.lost_gateway(before);
                for resource in [gateway, Resource::NatAddress(zone.clone())] {
                    self.add_explained(&resource, Effect::Deleted, Cause::Removed, Some(explanation.clone()));
                }
            }
        }
    }

    /// Explains why the zone of a subnet has no NAT gateway any more. The file has no entry for a gateway.
    fn lost_gateway(&self, before: SubnetId) -> Explanation {
        let (old, new) = (self.old, self.new);
        let single = new.nat_gateways().into_values().next().filter(|_| *new.network.nat == Nat::Single);
        let has_private_subnet =
            new.subnets.iter().any(|subnet| subnet.private && subnet.zone == old[before].zone);
        let reason = if *old.network.nat != *new.network.nat {
            format!("`nat` changes from {} to {}", old.network.nat.as_str(), new.network.nat.as_str())
        } else if let Some(after) = single {
            if has_private_subnet && let Some(explanation) = self.earlier_subnet(before, after) {
                return explanation;
            }
            format!(
                "the gateway of `nat: single` moves from {} to {}, now the first public subnet in a zone with private ones",
                old[before].name, new[after].name
            )
        } else {
            "no private subnet uses the gateway of this zone any more".to_owned()
        };
        Explanation { reason, remedy: None }
    }

    /// Explains a gateway that leaves a subnet in which it could stay.
    fn earlier_subnet(&self, before: SubnetId, after: SubnetId) -> Option<Explanation> {
        let kept =
            self.kept_subnets.get(&before).map(|id| &self.new[*id]).filter(|subnet| !subnet.private)?;
        Some(Explanation {
            reason: format!(
                "the order of `subnets` moves the gateway: the public subnet {} now comes before {}",
                self.new[after].name, kept.name
            ),
            remedy: Some(
                "to keep the gateway and its address, write its subnet first, and new subnets at the end of `subnets`",
            ),
        })
    }

    fn elastic_ips(&mut self) {
        let (old, new) = (self.old, self.new);
        for (before, after) in self.machines() {
            let Some(before) = before else { continue };
            let was = old.pool_of(before);
            match after.filter(|id| new.pool_of(*id).elastic_ip) {
                None if was.elastic_ip => {
                    self.add(
                        &Resource::ElasticIp(old.node_name(before)),
                        Effect::Deleted,
                        Some(Cause::Removed),
                    );
                }
                Some(after) if *was.public_address => {
                    let cause = changed(Setting::ElasticIp, &was.elastic_ip, &true);
                    self.add(&Resource::Node(new.node_name(after)), Effect::Endangered, cause);
                }
                _ => {}
            }
        }
    }

    fn vpc_endpoints(&mut self) {
        let (old, new) = (self.old, self.new);
        for service in old.vpc_endpoint_services() {
            let endpoint = Resource::VpcEndpoint(service);
            if new.vpc_endpoint_services().all(|kept| kept != service) {
                self.add(&endpoint, Effect::Deleted, Some(Cause::Removed));
            } else if self.replaces_network().is_some() {
                self.add(&endpoint, Effect::Replaced, Some(Cause::Network));
            } else if service != "s3" {
                // Terraform deletes a subnet before it updates the endpoint that is still in it.
                self.add(&endpoint, Effect::Refused, self.loses_subnet(&old.vpc_endpoint_subnets()));
            }
        }
    }
}
