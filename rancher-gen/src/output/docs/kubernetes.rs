//! `docs/kubernetes.md`: the runbooks of a cluster of Kubernetes, with its own names.

use rancher_topology::document::{Deploy, IngressController};
use rancher_topology::scalar::Distribution;
use rancher_topology::topology::NodeId;
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering};
use crate::quote::Format;
use crate::template::{Piece, Raw};

#[derive(Serialize)]
struct Page {
    name: Raw,
    /// The topology file and its environment, as words of a command.
    file: Raw,
    title: Raw,
    program: Raw,
    version: Raw,
    host: Raw,
    unit: Raw,
    servers: Vec<Raw>,
    agents: Vec<Raw>,
    has_etcd: bool,
    bucket: Option<String>,
    rancher: Option<Raw>,
    is_on_aws: bool,
    air_gap: Option<String>,
    /// The files of the release that an air gap needs on amd64.
    downloads: Vec<Raw>,
    charts: Vec<Raw>,
}

pub(super) fn render(cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let Some(cluster) = &topology.kubernetes else { return Ok(()) };
    // Versions, host names and units have no character that is special in a block of code.
    let checked = |text: &str| Raw::quoted(Format::Markdown, &[Piece::Checked(text)]);
    let all = |texts: Vec<String>| texts.iter().map(|text| checked(text)).collect::<Result<Vec<_>, _>>();
    let names = |nodes: &[NodeId]| nodes.iter().map(|node| Raw::name(&topology[*node].name)).collect();
    let mut downloads = vec!["sha256sum-amd64.txt".to_owned()];
    let needs_images = cluster.air_gap.as_ref().is_some_and(|own| own.registry.is_none());
    if cluster.distribution == Distribution::K3s {
        downloads.push("k3s".to_owned());
        downloads.extend(needs_images.then(|| "k3s-airgap-images-amd64.tar.zst".to_owned()));
    } else {
        downloads.push("rke2.linux-amd64.tar.gz".to_owned());
        // The core has the default ingress controller of its version.
        let default = if cluster.version.minor < 36 {
            IngressController::IngressNginx
        } else {
            IngressController::Traefik
        };
        let extra =
            Some(*cluster.ingress_controller).filter(|own| ![default, IngressController::None].contains(own));
        let parts = ["core", cluster.cni.as_str()].into_iter().chain(extra.map(IngressController::as_str));
        downloads.extend(
            parts.filter(|_| needs_images).map(|part| format!("rke2-images-{part}.linux-amd64.tar.zst")),
        );
    }
    let charts = cluster.rancher.iter().flat_map(|own| {
        let manager = own.cert_manager.iter().map(|version| {
            format!("cert-manager --repo https://charts.jetstack.io --version v{}", version.value)
        });
        manager.chain([format!(
            "rancher --repo https://releases.rancher.com/server-charts/latest --version {}",
            own.version
        )])
    });
    let page = Page {
        name: Raw::name(&topology.name),
        file: checked(&super::handbook::file_argument(topology))?,
        title: Raw::word(cluster.distribution.title()),
        program: Raw::word(cluster.distribution.as_str()),
        version: checked(&cluster.version.to_string())?,
        host: checked(&cluster.host)?,
        unit: checked(topology[cluster.server_service].process().map_or("", |own| &own.unit))?,
        servers: names(&cluster.servers),
        agents: names(&cluster.agents),
        has_etcd: !cluster.has_datastore,
        bucket: cluster
            .snapshots
            .iter()
            .find_map(|own| Some(format!("s3://{}/{}/", own.bucket.as_ref()?, own.folder))),
        rancher: cluster.rancher.as_ref().map(|own| checked(&own.hostname)).transpose()?,
        is_on_aws: *topology.deploy == Deploy::SystemsManager,
        air_gap: cluster.air_gap.as_ref().map(|own| format!("{}/{}", own.folder, cluster.version)),
        downloads: all(downloads)?,
        charts: all(charts.collect())?,
    };
    out.template(cx, "docs/kubernetes.md", "docs/kubernetes.md.j2", &page)
}
