//! The manifests that configure the ingress controller, and install cert-manager and Rancher. Each server has all of them,
//! and applies them in name order.
//!
//! `install` uses them. The model has checked the user's values, and the node inserts secrets and archives.

use rancher_topology::document::IngressController;
use rancher_topology::scalar::Distribution;
use rancher_topology::topology::{ExternalTls, Kubernetes, NodeId, Rancher, RancherCertificate};
use serde::Serialize;
use serde_json::{Value, json};

use super::{Context, RenderError, Rendering};
use crate::quote::{Format, Unquotable, yaml};
use crate::template::{Piece, Raw};

/// The number of Rancher's pods, if the cluster has that many nodes.
const REPLICAS: usize = 3;

#[derive(Serialize)]
struct Chart {
    name: Raw,
    namespace: Raw,
    repository: &'static str,
    version: String,
    /// In an air gap: `@` and the name of the file that the node inserts.
    archive: Option<String>,
    values: Vec<Raw>,
}

#[derive(Serialize)]
struct Secrets {
    names: [Raw; 3],
    /// False if the load balancer has the certificate, so that Rancher needs only its authority.
    has_certificate: bool,
}

/// The values for a chart that the distribution installs.
#[derive(Serialize)]
struct ChartConfig {
    name: Raw,
    values: Vec<Raw>,
}

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let Some(cluster) = cx.topology.kubernetes.as_ref().filter(|own| own.is_server(node)) else {
        return Ok(());
    };
    let path = |name: &str| format!("nodes/{}/charts/{name}.yaml", cx.topology[node].name);
    if let Some(external) = &cluster.external_tls {
        out.template(cx, &path("05-ingress"), "charts/ingress.yaml.j2", &ingress_config(cluster, external)?)?;
    }
    let Some(rancher) = &cluster.rancher else { return Ok(()) };
    let chart = |name, namespace, repository, version: String, values: Value| {
        let mut lines = Vec::new();
        block(&values, 0, &mut lines)?;
        Ok::<_, Unquotable>(Chart {
            name: Raw::word(name),
            namespace: Raw::word(namespace),
            repository,
            archive: cluster.air_gap.as_ref().map(|_| format!("@{name}-{version}.tgz")),
            version,
            values: lines,
        })
    };
    if let Some(version) = &rancher.cert_manager {
        let (version, values) = (format!("v{}", version.value), cert_manager_values(cluster));
        let view = chart("cert-manager", "cert-manager", "https://charts.jetstack.io", version, values)?;
        out.template(cx, &path("10-cert-manager"), "charts/chart.yaml.j2", &view)?;
    } else if rancher.certificate != RancherCertificate::External {
        let has_certificate = rancher.certificate == RancherCertificate::Private;
        let view = Secrets { names: Rancher::TLS_SECRETS.map(Raw::word), has_certificate };
        out.template(cx, &path("10-certificate"), "charts/certificate.yaml.j2", &view)?;
    }
    // This repository gets public releases before `stable` does. The version is pinned either way.
    let repository = "https://releases.rancher.com/server-charts/latest";
    let view = chart(
        "rancher",
        "cattle-system",
        repository,
        rancher.version.to_string(),
        rancher_values(cluster, rancher),
    )?;
    out.template(cx, &path("20-rancher"), "charts/chart.yaml.j2", &view)
}

/// Rancher redirects to HTTPS unless `X-Forwarded-Proto` says `https`, and by default both controllers overwrite that header.
///
/// Sources: `redirect.go` in rancher/dynamiclistener; the charts in rancher/rke2-charts.
fn ingress_config(cluster: &Kubernetes, external: &ExternalTls) -> Result<ChartConfig, Unquotable> {
    let ranges: Vec<String> = external.trusted_ranges.iter().map(ToString::to_string).collect();
    // If the controller closed an idle connection first, a request that is under way would get the status 502.
    let keep_alive = external.idle_timeout.milliseconds / 1_000 + 5;
    let (name, values) = if *cluster.ingress_controller == IngressController::IngressNginx {
        let config = json!({
            "use-forwarded-headers": "true",
            "proxy-real-ip-cidr": ranges.join(","),
            "keep-alive": keep_alive.to_string(),
        });
        ("rke2-ingress-nginx", json!({"controller": {"config": config}}))
    } else {
        let mut values = json!({
            "ports": {"web": {
                "forwardedHeaders": {"trustedIPs": ranges},
                "transport": {"respondingTimeouts": {"idleTimeout": format!("{keep_alive}s")}},
            }},
            // The checks of AWS name no host, so they would get 404. The longer rule of an Ingress wins over this one.
            "ingressRoute": {"healthcheck": {
                "enabled": true,
                "entryPoints": ["web"],
                "matchRule": format!("Path(`{}`)", ExternalTls::HEALTH_PATH),
            }},
        });
        if cluster.distribution == Distribution::K3s {
            // Traefik sees the address of the load balancer only if no other node passes the connection on.
            // Source: k3s-io/klipper-lb, issue 31.
            values["deployment"] = json!({"kind": "DaemonSet"});
            values["service"] = json!({"spec": {"externalTrafficPolicy": "Local"}});
            ("traefik", values)
        } else {
            ("rke2-traefik", values)
        }
    };
    let mut lines = Vec::new();
    block(&values, 0, &mut lines)?;
    Ok(ChartConfig { name: Raw::word(name), values: lines })
}

fn registry(cluster: &Kubernetes) -> Option<&str> {
    cluster.air_gap.as_ref()?.registry.as_deref()
}

/// Source: Rancher's documentation, "Air-Gapped Helm CLI Install".
fn cert_manager_values(cluster: &Kubernetes) -> Value {
    let mut values = json!({"crds": {"enabled": true}});
    if let Some(registry) = registry(cluster) {
        let image =
            |part: &str| json!({"repository": format!("{registry}/quay.io/jetstack/cert-manager-{part}")});
        values["image"] = image("controller");
        for part in ["webhook", "cainjector", "startupapicheck", "acmesolver"] {
            values[part]["image"] = image(part);
        }
    }
    values
}

/// Returns the number of nodes that can run Rancher's pods, and at least one. A pod without a node fails the deployment.
fn schedulable_nodes(cluster: &Kubernetes, rancher: &Rancher) -> usize {
    let has_tolerations =
        rancher.values.iter().any(|(key, value)| key == "extraTolerations" && *value != json!([]));
    let count = |nodes: &[NodeId], config: &[(String, Value)]| {
        let mut taints =
            config.iter().filter(|(key, _)| key == "node-taint").map(|(_, value)| value.to_string());
        let is_tainted = taints.any(|text| text.contains(":NoSchedule") || text.contains(":NoExecute"));
        if is_tainted && !has_tolerations { 0 } else { nodes.len() }
    };
    (count(&cluster.servers, &cluster.server_config) + count(&cluster.agents, &cluster.agent_config)).max(1)
}

/// Source: `chart/values.yaml` in rancher/rancher.
fn rancher_values(cluster: &Kubernetes, rancher: &Rancher) -> Value {
    let is_nginx = *cluster.ingress_controller == IngressController::IngressNginx;
    let class = if is_nginx { "nginx" } else { "traefik" };
    let nodes = schedulable_nodes(cluster, rancher);
    let mut values = json!({
        "hostname": rancher.hostname,
        "replicas": nodes.min(REPLICAS),
        "ingress": {"ingressClassName": class},
    });
    if is_nginx {
        // They raise the timeouts that would close the connections of Rancher's agents.
        values["ingress"]["includeDefaultExtraAnnotations"] = true.into();
    }
    // By default, agents trust only an authority that Rancher itself names.
    let of_certificate = match &rancher.certificate {
        RancherCertificate::LetsEncrypt(email) => json!({
            "letsEncrypt": {"email": email, "ingress": {"class": class}},
            "agentTLSMode": "system-store",
            "ingress": {"tls": {"source": "letsEncrypt"}},
        }),
        RancherCertificate::Private => json!({"privateCA": true, "ingress": {"tls": {"source": "secret"}}}),
        RancherCertificate::External => json!({"tls": "external", "agentTLSMode": "system-store"}),
        RancherCertificate::ExternalPrivate => json!({"tls": "external", "privateCA": true}),
        _ => json!({"ingress": {"tls": {"source": "rancher"}}}),
    };
    merge(&mut values, &of_certificate);
    if let Some(registry) = registry(cluster) {
        values["systemDefaultRegistry"] = registry.into();
        values["useBundledSystemChart"] = true.into();
    }
    for (key, value) in &rancher.values {
        merge(&mut values[key], value);
    }
    // By default, all pods can land on one node. A single pod needs room for its successor during an upgrade.
    let replicas = values["replicas"].as_u64().and_then(|count| usize::try_from(count).ok());
    if values["antiAffinity"].is_null() && replicas.is_some_and(|count| (2..=nodes).contains(&count)) {
        values["antiAffinity"] = "required".into();
    }
    values
}

fn merge(own: &mut Value, written: &Value) {
    match written {
        Value::Object(entries) if own.is_object() => {
            entries.iter().for_each(|(key, value)| merge(&mut own[key], value));
        }
        _ => own.clone_from(written),
    }
}

/// Appends the entries of a mapping as lines of YAML.
fn block(mapping: &Value, depth: usize, lines: &mut Vec<Raw>) -> Result<(), Unquotable> {
    for (key, value) in mapping.as_object().into_iter().flatten() {
        let is_nested = value.as_object().is_some_and(|entries| !entries.is_empty());
        let rest = if is_nested { String::new() } else { format!(" {}", inline(value)?) };
        let line = format!("{}{}:{rest}", "  ".repeat(depth), yaml(key)?);
        lines.push(Raw::quoted(Format::Yaml, &[Piece::Checked(&line)])?);
        block(value, depth + 1, lines)?;
    }
    Ok(())
}

/// Returns a value as one line of YAML.
pub(super) fn inline(value: &Value) -> Result<String, Unquotable> {
    Ok(match value {
        Value::String(text) => yaml(text)?,
        Value::Array(items) => {
            format!("[{}]", items.iter().map(inline).collect::<Result<Vec<_>, _>>()?.join(", "))
        }
        Value::Object(entries) => {
            let entries =
                entries.iter().map(|(key, value)| Ok(format!("{}: {}", yaml(key)?, inline(value)?)));
            format!("{{{}}}", entries.collect::<Result<Vec<_>, Unquotable>>()?.join(", "))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
    })
}
