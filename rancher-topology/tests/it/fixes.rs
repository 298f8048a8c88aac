//! If a help text describes an edit, the finding includes it as a fix. The fix removes the finding and causes no new
//! one.

use std::collections::BTreeMap;

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use rancher_topology::fix::Editor;
use rancher_topology::lint::Report;
use rancher_topology::validate::{complete, lints};
use rancher_topology::{Diagnostic, Fix, Severity, validate};

use crate::arbitrary;
use crate::cases::cases;

/// Lints whose findings have no edit, each with the reason.
const BY_HAND: &[(&str, &[&str])] = &[
    ("only the user knows the private addresses", &["public-node-traffic", "clear-text-traffic"]),
    ("only the user knows what the program reads", &["secret-not-variable"]),
    ("the edit depends on the form of `files`", &["path-as-text"]),
    ("the user decides which servers are public", &["clients-include-cluster", "derived-port-exposed"]),
    (
        "only the user knows what the server needs, and who is meant",
        &["client-is-proxy", "domain-protocol", "publish-many"],
    ),
    ("the data has to be copied to its new place", &["aws-data-outside-disk"]),
    ("the user decides what each environment has", &["environment", "shared-host", "shared-bucket"]),
    (
        "the user decides how the cluster is built, and where its copies are",
        &[
            "acme-dns-provider",
            "acme-rate-limit",
            "aws-backup-without-restic",
            "backup-cannot-log-in",
            "backup-on-node",
            "data-divided",
            "database-without-dump",
            "kubernetes-by-hand",
            "kubernetes-charts-tainted",
            "kubernetes-ingress-tainted",
            "kubernetes-network",
            "kubernetes-snapshots",
            "lets-encrypt-unreachable",
        ],
    ),
    (
        "the user chooses the release, and the time for the upgrade",
        &["product-version", "database-package", "kubernetes-version", "kubernetes-support"],
    ),
    ("only the user knows which range and port are free", &["wireguard-mesh"]),
    ("only the user knows the address of the router", &["mesh-behind-router"]),
    (
        "only the user knows what the program needs",
        &[
            "container-firewall",
            "docker-dns",
            "low-port",
            "secrets-mounted",
            "traffic-unenforced",
            "weak-isolation",
        ],
    ),
    ("only the user knows whether the service is a job or a server", &["job"]),
    (
        "only the user knows which containers belong together",
        &["bridge-address", "isolated-service", "ambiguous-alias"],
    ),
    (
        "only the user knows the program and the secret's value",
        &["secret-file-access", "secret-in-command", "secret-encoding", "secret-in-quotes"],
    ),
    (
        "the file is unreadable or ambiguous",
        &[
            "yaml-syntax",
            "two-documents",
            "too-large",
            "duplicate-key",
            "missing-key",
            "service-kind",
            "wrong-value",
            "nul-character",
        ],
    ),
    (
        "the user has to choose a new name, which other files use too",
        &[
            "duplicate-name",
            "former-name-taken",
            "reserved-name",
            "host-name",
            "interface-name",
            "starter-name",
            "variable-name",
            "duplicate-container",
            "process-conflict",
            "names-differ-in-case",
            "near-miss-name",
            "aws-group-name",
            "aws-load-balancer-name",
            "aws-policy-name",
            "aws-host-name",
            "aws-database-name",
        ],
    ),
    (
        "only the nodes show which image or version runs",
        &[
            "image-name",
            "unpinned-image",
            "mixed-image-versions",
            "engine-too-old",
            "engine-version",
            "engine-package",
            "rancher-1-no-tls-on-444",
            "rancher-1-database-version",
            "rancher-1-unsupported",
        ],
    ),
    (
        "the user assigns addresses",
        &[
            "virtual-address-apart",
            "subnet-outside-network",
            "subnet-overlap",
            "address-outside-subnet",
            "duplicate-address",
            "container-network-collision",
            "overlay-collision",
            "public-network-range",
            "observed-address-taken",
            "observed-address-outside",
            "stated-subnets",
            "peer-outside-network",
            "nodes-in-one-zone",
            "aws-cidr-size",
            "aws-reserved-address",
            "aws-zone",
            "aws-regions",
            "aws-load-balancer-zones",
            "aws-load-balancer-room",
            "aws-database-zones",
            "aws-database-fixed-address",
        ],
    ),
    (
        "the user has to choose the placement or the count",
        &[
            "node-count",
            "nowhere",
            "instance-count",
            "observed-without-scale",
            "observed-node-absent",
            "mesh-placement",
            "haproxy-placement",
            "listener-port-taken",
            "even-quorum",
            "quorum-majority-in-one-zone",
            "database-replica-zone",
            "quorum-shares-node",
            "etcd-size",
            "product-size",
            "product-kernel",
            "quorum-without-redundancy",
            "replicas-share-node",
            "stated-count",
            "namespace-absent",
            "rancher-1-single",
            "rancher-1-cluster-manager-placement",
            "rancher-1-missing-agents",
        ],
    ),
    (
        "the user has to choose one of the networks",
        &["two-networks", "publish-in-host-network", "publish-in-shared-namespace", "namespace-chain"],
    ),
    (
        "the author knows the contents of a file, and which of two mounts is meant",
        &["file-contents", "source-outside", "text-too-long", "file-mount"],
    ),
    (
        "only the author knows whether the text is meant literally",
        &["text-reference", "reference-not-expanded"],
    ),
    (
        "the value has to be put on the nodes first",
        &["literal-secret", "possible-secret", "unset-secret", "file-secret", "listener-certificate"],
    ),
    (
        "either end can be wrong",
        &[
            "tmpfs",
            "required-pool",
            "requires-circle",
            "start-circle",
            "mesh-ports",
            "mesh-entry",
            "probe-unstated",
            "unreachable-listener",
            "ephemeral-port",
            "management-port-taken",
            "no-peer",
            "missing-port",
            "no-such-listener",
            "no-listener",
            "duplicate-listener",
            "listener-protocols",
            "aws-client-address",
            "aws-listener-rule",
            "aws-load-balancer-limit",
            "load-balancer-key",
            "listener-partly-served",
            "listener-one-target",
            "health-check-unanswered",
            "health-check-not-http",
            "health-check-proxy",
            "health-check-ssh",
            "health-check-unstated",
            "publish-address-absent",
            "publish-unheard",
            "container-address-unknown",
            "data-folder-shared",
            "data-owner-conflict",
            "misdirected-address",
        ],
    ),
    (
        "programs have to be changed as well",
        &[
            "docker-socket",
            "private-site-exposed",
            "assertion-unenforced",
            "aws-role-exposed",
            "container-option",
            "aws-proxy-inside-tls",
            "aws-database-tls",
            "aws-database-plaintext",
            "product-files",
            "product-members",
            "product-mismatch",
            "product-peers",
            "product-pitfall",
            "product-protocol",
            "single-member-address",
            "protocol-incomplete",
            "product-standby",
            "product-replication",
            "standby-client",
            "volume-hides-release",
            "rancher-1-http-listener",
            "rancher-1-tls-mismatch",
            "rancher-1-http-links",
        ],
    ),
    (
        "the number depends on what the cluster does",
        &[
            "database-connections",
            "aws-database-memory",
            "aws-database-class",
            "aws-instance-type",
            "aws-root-volume",
            "aws-idle-timeout",
            "aws-groups-of-interface",
            "aws-rules-of-group",
            "aws-proxy-protocol",
            "aws-instance-protocol",
            "aws-database-version",
            "aws-database-port",
            "aws-database-storage",
            "aws-database-connections",
        ],
    ),
    (
        "only the user knows it",
        &[
            "aws-disk-mount",
            "kubernetes-secrets",
            "balancer-without-clients",
            "rancher-1-registration-url",
            "rancher-1-registration-url-listener",
            "rancher-1-missing-tunnels",
            "rancher-1-exposed-port",
            "listen-on-loopback",
            "health-check-host",
            "health-check-unused",
            "site-is-public",
            "site-bypassed",
            "private-path-served",
            "publish-closed",
            "no-effect",
        ],
    ),
];

/// Returns whether only the user can answer a lint's finding.
pub(crate) fn needs_a_choice(id: &str) -> bool {
    BY_HAND.iter().any(|(_, ids)| ids.contains(&id))
}

/// Pairs of a lint and the lints that its finding hides. A fix uncovers their findings but does not cause them.
const HIDDEN: &[(&str, &[&str])] = &[
    ("unknown-lint", &["unused-allow"]),
    // A newer system gets the container firewall.
    ("unsupported-software", &["undeclared-connection"]),
    ("group-without-members", &["unused-rule", "world-open"]),
    ("quorum-unstated", &["even-quorum", "quorum-without-redundancy", "quorum-majority-in-one-zone"]),
];

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn each_lint_has_an_edit_or_a_reason_for_none() {
    let by_hand: Vec<&str> = BY_HAND.iter().flat_map(|(_, ids)| *ids).copied().collect();
    let mut wrong = Vec::new();
    for lint in lints() {
        let text = complete(lint.bad);
        let own = validate(&text).findings.into_iter().filter(|finding| finding.id == lint.id);
        let (with, without): (Vec<_>, Vec<_>) = own.partition(|finding| finding.fix.is_some());
        match by_hand.contains(&lint.id) {
            true if !with.is_empty() => wrong.push(format!("`{}` has an edit", lint.id)),
            false if !without.is_empty() => wrong.push(format!("`{}` has neither edit nor reason", lint.id)),
            _ => {}
        }
        wrong.extend(
            with.iter()
                .filter_map(|finding| Some(format!("`{}`: {}", lint.id, tried(&text, finding).err()?))),
        );
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_edits_of_generated_topologies_cause_no_finding() {
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &[7; 32]);
    let mut runner = TestRunner::new_with_rng(Config::default(), rng);
    let mut seen: BTreeMap<&str, usize> = BTreeMap::new();
    let mut wrong: BTreeMap<&str, String> = BTreeMap::new();
    for _ in 0..cases(150) {
        let text = arbitrary::document().new_tree(&mut runner).unwrap().current();
        let report = validate(&text);
        for finding in report.findings.iter().filter(|finding| finding.fix.is_some()) {
            *seen.entry(finding.id).or_default() += 1;
            if let Err(error) = tried(&text, finding) {
                wrong.insert(finding.id, error);
            }
        }
        // Apply all fixes together. Overlapping fixes are left for the next round.
        if let Err(error) = all(&text, &report) {
            wrong.insert("all together", error);
        }
    }
    let wrong: Vec<String> = wrong.iter().map(|(id, error)| format!("`{id}`: {error}")).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(seen.len() >= cases(10) as usize, "{seen:?}");
}

/// Checks that a finding's fix applies, removes the finding and causes no new one.
fn tried(text: &str, finding: &Diagnostic) -> Result<(), String> {
    let Some(fix) = &finding.fix else { return Ok(()) };
    let fixed = Editor::new(text).unwrap().apply(&[fix]).ok_or("the edit cannot be applied")?;
    let (before, after) = (validate(text), validate(&fixed));
    let same = |report: &Report| {
        let same = |one: &&Diagnostic| (one.id, &one.message) == (finding.id, &finding.message);
        report.findings.iter().filter(same).count()
    };
    if same(&after) >= same(&before) {
        return Err(format!("the finding is still there:\n{fixed}"));
    }
    caused(&before, &after, &[finding.id]).map_err(|error| format!("{error}:\n{fixed}"))
}

/// Applies and checks all fixes that do not overlap.
fn all(text: &str, report: &Report) -> Result<(), String> {
    let editor = Editor::new(text).unwrap();
    let mut fixes: Vec<&Fix> = Vec::new();
    for fix in report.findings.iter().filter_map(|finding| finding.fix.as_ref()) {
        fixes.push(fix);
        if !editor.fit(&fixes) {
            fixes.pop();
        }
    }
    let fixed = editor.apply(&fixes).ok_or("the edits cannot be applied")?;
    let ids: Vec<&str> = report.findings.iter().map(|finding| finding.id).collect();
    caused(report, &validate(&fixed), &ids).map_err(|error| format!("{error}:\n{fixed}"))
}

/// Returns an error if the fixes of the `edited` lints caused a new finding.
fn caused(before: &Report, after: &Report, edited: &[&str]) -> Result<(), String> {
    let (known, left) = (serious(before), serious(after));
    let is_hidden = |id: &str| {
        let by = HIDDEN.iter().filter(|(by, _)| edited.contains(by));
        before.unchecked.iter().any(|one| one.id == id) || by.flat_map(|(_, ids)| *ids).any(|one| *one == id)
    };
    let new = left
        .iter()
        .find(|(id, (count, _))| *count > known.get(*id).map_or(0, |(count, _)| *count) && !is_hidden(id));
    match new {
        Some((id, (_, message))) => Err(format!("the edit causes `{id}`, {message}")),
        None => Ok(()),
    }
}

/// Counts the warnings and errors of each lint, and keeps one message as an example.
fn serious(report: &Report) -> BTreeMap<&'static str, (usize, String)> {
    let mut all: BTreeMap<&'static str, (usize, String)> = BTreeMap::new();
    for finding in report.findings.iter().filter(|finding| finding.severity <= Severity::Warning) {
        let (count, message) = all.entry(finding.id).or_default();
        (*count, *message) = (*count + 1, finding.message.clone());
    }
    all
}
