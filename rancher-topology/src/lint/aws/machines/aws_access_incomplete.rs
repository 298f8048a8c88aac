//! A role that lacks a permission, or a service of AWS that the nodes have no route to.

use super::aws_role_exposed;
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity};
use crate::document::{Deploy, Provider};
use crate::lint::aws::needs;
use crate::lint::aws::network::aws_no_internet;
use crate::lint::{Context, Findings, Found, Lint};
use crate::provider::arn::{ecr_repository, log_group};
use crate::topology::{PoolId, ServiceNetwork};

pub(super) const LINT: Lint = Lint {
    id: "aws-access-incomplete",
    severity: Severity::Warning,
    summary: "Nodes or their containers cannot use an AWS service that the file refers to.",
    reason: "A pull from ECR needs `ecr: true` under `access`, and the logging driver `awslogs` needs `logs: true`. A \
             container on a bridge network gets the role's credentials only with `containers: true`. Nodes without a \
             route to the internet need a VPC endpoint for each service, and cannot pull from other registries.",
    source: "Amazon EC2 User Guide, \"Access instance metadata for an EC2 instance\"; Amazon ECR User Guide, \"Private \
             registry authentication\".",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    access: {write-buckets: shop-uploads}
services:
  web: {image: \"nginx:1.29.3\", placement: node}
"
    ),
    good: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    access: {write-buckets: shop-uploads, containers: true}
services:
  web: {image: \"nginx:1.29.3\", placement: node}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let public = std::cell::LazyCell::new(|| aws_role_exposed::public_services(cx));
    for (id, declared) in topology.pool_ids().zip(cx.document.nodes.values()) {
        permissions(cx, id, findings);
        if aws_no_internet::depends_on_endpoints(cx, id) {
            routes(cx, id, findings);
        }
        let pool = &topology[id];
        let (Some(access), Some(written)) = (&pool.access, &declared.access) else { continue };
        let services = topology.services_on(id);
        let only_bridged =
            !services.is_empty() && services.iter().all(|own| topology[*own].network != ServiceNetwork::Host);
        if !access.has_buckets() || !only_bridged || written.containers.is_some() {
            continue;
        }
        let finding = LINT
            .finding(format!("no container of `{}` can use these buckets", pool.name), written.span)
            .why("the role's credentials do not pass Docker's bridge");
        let otherwise = "`containers: false`, if only the node uses the buckets";
        let mut exposed = services.iter().filter(|own| public.contains(own));
        findings.push(match exposed.find_map(|own| aws_role_exposed::at_stake(cx, *own, id)) {
            Some(stake) => finding.help(format!(
                "first {}, because a public container would also get {}. Then write `containers: true`; or write {otherwise}",
                stake.remedy, stake.what
            )),
            None => finding
                .help(format!(
                    "write `containers: true`, which also lets every container read the node's secrets; or {otherwise}"
                ))
                .suggest(enable(cx, id, "containers")),
        });
    }
}

fn enable(cx: &Context<'_>, pool: PoolId, key: &str) -> Vec<Edit> {
    vec![Edit::set(None, ["nodes", cx.topology[pool].name.as_str(), "access", key], "true")]
}

/// Reports the permissions that Docker lacks.
fn permissions(cx: &Context<'_>, id: PoolId, findings: &mut Findings) {
    let topology = cx.topology;
    let (pool, services) = (&topology[id], topology.services_on(id));
    // With the playbook and without `access`, the nodes have no role unless the user attaches one.
    let has_role = pool.access.is_some() || *topology.deploy == Deploy::SystemsManager;
    if !has_role && *topology.network.provider != Provider::Aws {
        return;
    }
    let services = || services.iter().map(|own| &topology[*own]);
    let report = |finding: Diagnostic, key: &str| {
        let otherwise = if has_role { "" } else { "; if you attach a role of your own, allow this finding" };
        finding
            .help(format!("write `{key}: true` under `access` of the pool{otherwise}"))
            .suggest(enable(cx, id, key))
    };
    if has_role
        && pool.access.as_ref().is_none_or(|access| access.repositories.is_empty())
        && let Some(service) =
            services().find(|own| own.registry().is_none() && own.image().and_then(ecr_repository).is_some())
    {
        let finding = LINT
            .finding(format!("the nodes of `{}` may not pull from ECR", pool.name), pool.span)
            .also(service.span, "its image is in ECR")
            .why("the pull fails, so the container never starts");
        findings.push(report(finding, "ecr"));
    }
    let mut logging = services().filter(|own| own.logging.option("awslogs-credentials-endpoint").is_none());
    if pool.access.as_ref().is_none_or(|access| access.log_groups.is_empty())
        && let Some(service) =
            logging.find(|own| own.log_group().and_then(|name| log_group(topology.region()?, name)).is_some())
    {
        let finding = LINT
            .finding(format!("the nodes of `{}` may not write to CloudWatch Logs", pool.name), pool.span)
            .also(service.span, "its logging driver is `awslogs`")
            .why("Docker cannot create the log stream, so the container never starts");
        findings.push(report(finding, "logs"));
    }
}

/// Reports each service and registry that the VPC endpoints do not serve.
fn routes(cx: &Context<'_>, id: PoolId, findings: &mut Findings) {
    let pool = &cx.topology[id];
    let nat = "give the nodes a NAT gateway or a public address";
    let no_route =
        |to: &str| LINT.finding(format!("the nodes of `{}` have no route to {to}", pool.name), pool.span);
    for need in needs::of(cx, id).into_iter().filter(|need| !need.has_route(cx.topology, id)) {
        let cause = (need.span != pool.span).then(|| (need.span, "needs it".to_owned()));
        let finding = no_route(need.service)
            .also_up_to(MOST_PLACES, cause)
            .why(format!("the nodes need it {}", need.purpose));
        findings.push(match need.endpoint {
            Some(endpoint) => finding
                .help(format!("add `{}` to `vpc-endpoints` under `network`, or {nat}", endpoint.as_str()))
                .suggest(vec![Edit::append(
                    None,
                    ["network", "vpc-endpoints"],
                    [endpoint.as_str().to_owned()],
                )]),
            None => finding.help(format!("{nat}: no entry of `vpc-endpoints` serves this connection")),
        });
    }
    let images = aws_no_internet::images(cx, id, |image| ecr_repository(image).is_some());
    if !images.is_empty() {
        findings.push(
            no_route("the registries of their images")
                .also_up_to(MOST_PLACES, images)
                .why("VPC endpoints serve only ECR, so the pull fails")
                .help(format!("copy the images to ECR in the network's region, or {nat}")),
        );
    }
}
