//! A version of a product that is known to lose data.

use super::servers;
use crate::diagnostic::{Diagnostic, Severity};
use crate::document::Service;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::KnownFaults;
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "product-version",
    severity: Severity::Error,
    summary: "A service runs a version of its product that is known to lose data.",
    reason: "The lint takes the version from the image's tag, or from the package in the nodes' operating system. For \
             a host process, `deploy` queries the nodes for the actual version, and refuses to start a new cluster \
             with an affected one. If your nodes have a newer package from another repository, allow this finding.",
    source: "The column `versions` of each product, which `rancher-gen products NAME` prints with its sources.",
    bad: "\
services:
  store: {image: \"quay.io/coreos/etcd:v3.5.2\", placement: node-1, volumes: \"store:/var/lib/etcd\", command: [etcd, --data-dir, /var/lib/etcd]}
",
    good: "\
services:
  store: {image: \"quay.io/coreos/etcd:v3.5.21\", placement: node-1, volumes: \"store:/var/lib/etcd\", command: [etcd, --data-dir, /var/lib/etcd]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, _, written) in servers(cx) {
        if let Some(finding) = faulty_version(cx, id, written) {
            findings.push(finding);
        }
    }
}

fn faulty_version(cx: &Context<'_>, id: ServiceId, written: &Service) -> Option<Diagnostic> {
    let faults = KnownFaults::of(cx.topology, id)?;
    let expected = faults.expected_fault(cx.topology)?;
    let name = &cx.topology[id].name;
    let product = format!("{} {}", faults.title(), expected.version);
    let (loss, remedy) = (expected.fault.loss.to_string(), faults.remedy(expected.fault));
    let Some(os) = expected.packaged_by else {
        let message = format!("`{name}` runs {product}, which can lose data");
        return Some(LINT.finding(message, written.image.span).why(loss).help(remedy));
    };
    let package = faults.package()?;
    let span = written.packages.iter().find(|name| name.as_str() == package)?.span;
    let message = format!("`{name}` gets {product} from {}, which can lose data", os.title());
    let for_new_cluster = match faults.safe_system() {
        Some(system) => format!(". For a new cluster, you can use `os: {system}` instead"),
        None => String::new(),
    };
    let help = format!("{remedy}, and accept this finding with `allow`{for_new_cluster}");
    Some(LINT.finding(message, span).why(loss).help(help))
}
