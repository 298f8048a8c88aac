//! Rancher in a cluster whose nodes all have a taint.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

use super::keeps_pods_away;

pub(super) const LINT: Lint = Lint {
    id: "kubernetes-charts-tainted",
    severity: Severity::Warning,
    summary: "Every node has a taint, so the jobs that install Rancher cannot run.",
    reason: "RKE2 and K3s install each chart with a job that tolerates no `NoSchedule` or `NoExecute` taint. The \
             tolerations in Rancher's `values` do not apply to that job, so the deployment fails after ten minutes.",
    source: "k3s-io/helm-controller 0.17, pkg/controllers/chart/chart.go.",
    bad: with_servers!(
        "k3s",
        "\
kubernetes:
  version: v1.35.7+k3s1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
  rancher: {version: 2.14.3, hostname: rancher.example.com}
  server-config: {secrets-encryption: true, node-taint: ['CriticalAddonsOnly=true:NoExecute']}
"
    ),
    good: with_servers!(
        "k3s",
        "\
kubernetes:
  version: v1.35.7+k3s1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
  rancher: {version: 2.14.3, hostname: rancher.example.com}
  server-config: {secrets-encryption: true}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some((spec, cluster)) = cx.document.kubernetes.as_ref().zip(cx.topology.kubernetes.as_ref()) else {
        return;
    };
    let [servers, agents] = [&spec.server_config, &spec.agent_config]
        .map(|config| config.iter().find(|(key, value)| keeps_pods_away(key.as_str(), &value.value)));
    if let Some((_, taints)) = if cluster.agents.is_empty() { servers } else { servers.and(agents) }
        && cluster.rancher.is_some()
    {
        findings.push(
            LINT.finding("with this taint, no node can run the job that installs Rancher", taints.span)
                .why("every node has a taint, and the job tolerates none")
                .help("write `PreferNoSchedule`, or have agents without a taint"),
        );
    }
}
