//! The permissions of pools, and the bastion.

use std::collections::BTreeSet;

use super::Resolver;
use super::vpc::enabled;
use crate::diagnostic::Span;
use crate::document::{self, Deploy, Provider};
use crate::provider::arn::{ecr_repository, log_group};
use crate::topology::{Access, Known, PoolId, Topology};

/// The characters that a managed policy has for ARNs: 6,144 (IAM User Guide, "IAM and AWS STS quotas"), less the actions.
const POLICY_ROOM: usize = 5_300;

impl Resolver<'_> {
    pub(super) fn access(&mut self, topology: &mut Topology) {
        for span in topology.pools.iter().filter_map(|pool| pool.bastion).skip(1) {
            let help = "keep `bastion` in one pool. For a spare bastion, give that pool `count: 2`";
            self.contradiction(span, "another pool is the bastion already", help);
        }
        if *topology.network.provider != Provider::Aws {
            return;
        }
        for (id, spec) in topology.pool_ids().zip(self.document.nodes.values()) {
            let Some(spec) = &self.access_with_backups(topology, id, spec.access.as_ref()) else { continue };
            topology.parts.pools[id.0].access = Some(self.pool_access(topology, id, spec));
            let arns = topology.permissions(id).into_iter().flat_map(|permission| permission.resources);
            if arns.map(|arn| arn.len() + r#""","#.len()).sum::<usize>() > POLICY_ROOM {
                self.contradiction(
                    spec.span,
                    "these buckets and repositories do not fit into the 6,144 characters of an IAM policy",
                    "name fewer here, and attach a policy of your own to the role in the output `pool_roles`",
                );
            }
        }
    }

    /// Returns the log groups of a pool's services, and those that Docker creates.
    fn log_groups(&mut self, topology: &Topology, id: PoolId, span: Span) -> [BTreeSet<String>; 2] {
        let (mut all, mut new) = (BTreeSet::new(), BTreeSet::new());
        for service in topology.services_on(id).into_iter().map(|own| &topology[own]) {
            let region = service.logging.option("awslogs-region").or(topology.region());
            let Some(arn) =
                region.zip(service.log_group()).and_then(|(region, name)| log_group(region, name))
            else {
                continue;
            };
            // The words that Go's `ParseBool` reads as true.
            let creates = service.logging.option("awslogs-create-group");
            if creates.is_some_and(|word| ["1", "t", "true"].contains(&word.to_ascii_lowercase().as_str())) {
                new.insert(arn.clone());
            }
            all.insert(arn);
        }
        if all.is_empty() && topology.services.iter().all(|own| !own.placement.is_empty()) {
            self.contradiction(
                span,
                format!("no service of `{}` logs to a valid group of CloudWatch Logs", topology[id].name),
                "remove `logs`, or give a service `logging: {driver: awslogs, options: {awslogs-group: NAME}}`",
            );
        }
        [all, new]
    }

    fn pool_access(&mut self, topology: &Topology, id: PoolId, spec: &document::Access) -> Access {
        let has_agent = *topology.deploy == Deploy::SystemsManager;
        if let Some(off) = spec.session_manager.as_ref().filter(|flag| has_agent && !flag.value) {
            self.contradiction(
                off.span,
                "nodes that install themselves always accept sessions",
                "remove `session-manager`, or write `deploy: ssh` at the top level",
            );
        }
        let mut repositories = BTreeSet::new();
        if let Some(span) = enabled(spec.ecr.as_ref()) {
            let here = topology
                .services
                .iter()
                .filter(|own| own.placement.iter().any(|node| topology[*node].pool == id));
            repositories.extend(here.filter_map(|service| Some(ecr_repository(service.image()?)?.1)));
            if repositories.is_empty() && topology.services.iter().all(|own| !own.placement.is_empty()) {
                self.contradiction(
                    span,
                    format!("no service of `{}` has an image in ECR", topology[id].name),
                    "remove `ecr`, or name an image such as `123456789012.dkr.ecr.eu-west-1.amazonaws.com/app:1.4.2`",
                );
            }
        }
        let [log_groups, new_log_groups] =
            enabled(spec.logs.as_ref()).map_or_default(|span| self.log_groups(topology, id, span));
        Access {
            log_groups,
            new_log_groups,
            session_manager: Known::or(
                spec.session_manager.as_ref().map(|flag| flag.value),
                || has_agent,
                "follows from `deploy`",
            ),
            repositories,
            read_buckets: spec.read_buckets.iter().map(|bucket| bucket.value.clone()).collect(),
            write_buckets: spec.write_buckets.iter().map(|bucket| bucket.value.clone()).collect(),
            containers: enabled(spec.containers.as_ref()).is_some(),
        }
    }
}
