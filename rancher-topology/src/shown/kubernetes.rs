//! The section `kubernetes`.

use crate::Topology;
use crate::topology::{Known, Kubernetes, RancherCertificate};

use super::Shown;
use super::values::{Fields, count, known, places, text, word};

pub(super) fn kubernetes(topology: &Topology, cluster: &Kubernetes) -> Shown {
    let settings = |all: &[(String, serde_json::Value)]| {
        all.iter().map(|(key, value)| (key.clone(), text(value))).collect::<Vec<_>>().into_iter()
    };
    let mut own = Fields::default();
    own.add("version", text(&cluster.version));
    own.add("servers", places(topology, &cluster.servers));
    own.maybe("agents", cluster.agent_service.map(|_| places(topology, &cluster.agents)));
    own.add("address", text(&cluster.host));
    own.maybe("ingress", cluster.ingress.map(|id| text(&topology[id].name)));
    if let Some(external) = &cluster.external_tls {
        own.list("trusted-proxies", external.trusted_ranges.iter().map(text));
    }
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
            RancherCertificate::Private | RancherCertificate::ExternalPrivate => {
                fields.truth("private-ca", true);
            }
            _ => {}
        }
        fields.maybe("cert-manager", rancher.cert_manager.as_ref().map(|version| known(version, text)));
        fields.named("values", settings(&rancher.values));
        own.add("rancher", fields.done());
    }
    own.done()
}
