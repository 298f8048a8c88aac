//! The services of AWS that the nodes of a pool connect to.

use crate::diagnostic::Span;
use crate::document::{Deploy, Provider, VpcEndpoint};
use crate::lint::Context;
use crate::provider::arn::ecr_repository;
use crate::topology::{PoolId, Topology};

/// A service of AWS that a pool needs.
pub(crate) struct Need {
    /// The name, for messages.
    pub(crate) service: &'static str,
    /// The entry of `vpc-endpoints` that would serve it. An endpoint serves only its own region.
    pub(crate) endpoint: Option<VpcEndpoint>,
    /// The purpose, as the end of a sentence: `to pull images`.
    pub(crate) purpose: &'static str,
    /// The location of the cause.
    pub(crate) span: Span,
}

impl Need {
    pub(crate) fn has_route(&self, topology: &Topology, pool: PoolId) -> bool {
        topology.has_internet_route(pool)
            || self.endpoint.is_some_and(|own| topology.network.vpc_endpoints.contains(&own))
    }
}

/// Returns each service that a pool needs, with its first purpose.
pub(crate) fn of(cx: &Context<'_>, id: PoolId) -> Vec<Need> {
    let (topology, mut all) = (cx.topology, Vec::<Need>::new());
    let pool = &topology[id];
    if *topology.network.provider != Provider::Aws {
        return all;
    }
    let mut add = |service, endpoint, purpose, span| {
        if !all.iter().any(|own| (own.service, own.endpoint) == (service, endpoint)) {
            all.push(Need { service, endpoint, purpose, span });
        }
    };
    let (ssm, s3) = (Some(VpcEndpoint::SystemsManager), Some(VpcEndpoint::S3));
    if *topology.deploy == Deploy::SystemsManager {
        add("Systems Manager", ssm, "for updates, sessions and secrets", pool.span);
        add("S3", s3, "for their own files", pool.span);
    }
    if let Some(access) = &pool.access {
        if *access.session_manager {
            add("Systems Manager", ssm, "for sessions", pool.span);
        }
        if access.has_buckets() {
            add("S3", s3, "for the buckets under `access`", pool.span);
        }
    }
    let here = |endpoint, region: Option<&str>| {
        (region.is_none() || region == topology.region()).then_some(endpoint)
    };
    for service in topology.services_on(id).into_iter().map(|own| &topology[own]) {
        if let Some((region, _)) = service.image().and_then(ecr_repository) {
            add("ECR", here(VpcEndpoint::Ecr, Some(region)), "to pull images", service.span);
            if let Some(s3) = here(VpcEndpoint::S3, Some(region)) {
                add("S3", Some(s3), "for the layers of images in ECR", service.span);
            }
        }
        if service.log_group().is_some() && service.logging.option("awslogs-endpoint").is_none() {
            let endpoint = here(VpcEndpoint::Logs, service.logging.option("awslogs-region"));
            add("CloudWatch Logs", endpoint, "for the logging driver `awslogs`", service.span);
        }
    }
    for database in &topology.databases {
        if pool.nodes.iter().any(|node| database.has_creator(*node)) {
            add("Secrets Manager", None, "to create the users of a database", database.span);
        }
    }
    all
}
