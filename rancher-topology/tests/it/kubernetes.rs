//! The section `kubernetes`: what follows from it, its mistakes, and the changes that a cluster cannot make.

use std::collections::BTreeSet;

use rancher_topology::change::kubernetes::{notes, stops};
use rancher_topology::document::read;
use rancher_topology::fix::Editor;
use rancher_topology::{Severity, Topology, load, rollout, tighten, validate};

use crate::edit::Edit as _;

const PLAIN: &str = include_str!("../../../examples/rancher-rke2/topology.yaml");
const AWS: &str = include_str!("../../../examples/rancher-rke2-aws/topology.yaml");
const K3S: &str = include_str!("../../../examples/rancher-k3s-aws/topology.yaml");

/// The line of each example before which a test adds keys.
const KEY: &str = "  servers: server\n";

/// The first example behind HAProxy.
fn with_haproxy() -> String {
    let balancer = "  lb: {count: 2, first-address: 10.60.1.31, os: debian-13, engine: none}
load-balancers:
  front: {placement: lb, address: 10.60.1.100}
kubernetes:";
    let text = PLAIN.edited("address: 10.60.1.100", "address: front").edited("kubernetes:", balancer);
    text.edited("\"agent:22\"", "\"agent:22\", \"lb:22\"")
}

/// Replaces `OLD => NEW`, or adds a key to `kubernetes`. ` && ` separates several edits.
fn edited(text: &str, edits: &str) -> String {
    const ENCRYPTION: &str = "  server-config: {secrets-encryption: true}\n";
    edits.split(" && ").filter(|edit| !edit.is_empty()).fold(text.to_owned(), |text, edit| {
        if let Some(keys) = edit.strip_prefix("server-config: {").filter(|_| text.contains(ENCRYPTION)) {
            return text
                .edited(ENCRYPTION, &format!("  server-config: {{secrets-encryption: true, {keys}\n"));
        }
        let added = format!("  {edit}\n{KEY}");
        let (old, new) = edit.split_once(" => ").unwrap_or((KEY, &added));
        text.edited(old, new)
    })
}

#[track_caller]
fn loaded(text: &str, edits: &str) -> Topology {
    load(&edited(text, edits)).unwrap_or_else(|errors| panic!("{edits}: {errors:#?}"))
}

#[track_caller]
fn assert_clean(text: &str) {
    let findings = validate(text).findings;
    assert!(findings.is_empty(), "{text}\n{findings:#?}");
}

#[test]
fn each_kind_of_address_opens_the_declared_ports_and_no_others() {
    let sentences = "assert:
  - office can reach kubernetes on 6443/tcp
  - office can reach rancher on 443/tcp
  - office cannot reach kubernetes on 9345/tcp
  - office cannot reach kubernetes on 10250/tcp
  - internet cannot reach rancher
  - rke2-agent can reach kubernetes on 9345/tcp
  - rke2-agent can reach rancher on 443/tcp
  - rke2-agent cannot reach kubernetes on 2379/tcp
  - rke2-server can reach rke2-agent on 8472/udp
#";
    for text in [PLAIN.to_owned(), with_haproxy()] {
        // Only the servers are behind the address.
        let text = text.edited("assert:", &sentences.edited("can reach rancher", "can reach server"));
        assert_clean(&text);
    }
    assert_clean(AWS);
    assert_clean(K3S);
    let hosts = [PLAIN, &with_haproxy(), AWS, K3S]
        .map(|text| loaded(text, "").kubernetes.clone().unwrap().join_url());
    let expected = [
        "10.60.1.100:9345",
        "10.60.1.100:9345",
        "api.rancher-vpc.internal:9345",
        "api.rancher-vpc.internal:6443",
    ];
    assert_eq!(hosts, expected.map(|host| format!("https://{host}")));
}

#[test]
fn the_ports_follow_the_plug_in_and_the_datastore() {
    for (text, edit, expected) in [
        (PLAIN, "", "2379 2380 6443 9099 9345 10250 8472/udp"),
        (PLAIN, "cni: calico", "179 2379 2380 5473 6443 9098 9099 9345 10250 4789/udp"),
        (PLAIN, "cni: cilium", "2379 2380 4240 6443 9345 10250 8472/udp"),
        (PLAIN, "cni: flannel", "2379 2380 6443 9345 10250 4789/udp"),
        (PLAIN, "server-config: {etcd-expose-metrics: true}", "2379 2380 2381 6443 9099 9345 10250 8472/udp"),
        (PLAIN, "rke2r1 => k3s1 && engine: rke2 => engine: k3s", "2379-2380 6443 10250 8472/udp"),
        (K3S, "", "6443 10250 8472/udp"),
    ] {
        let topology = loaded(text, edit);
        let server = &topology[topology.kubernetes.as_ref().unwrap().server_service];
        let ports: BTreeSet<String> =
            server.listen.iter().map(|own| own.to_string().replace("/tcp", "")).collect();
        assert_eq!(ports, expected.split(' ').map(str::to_owned).collect(), "{edit}");
        assert_eq!(server.needed(), if text == K3S { 1 } else { 2 });
    }
}

#[test]
fn the_usual_variants_have_no_findings() {
    for edits in [
        "profile: cis && names: [K8s.example.com, 192.0.2.7] && snapshots: {every: 30m, keep: 48, bucket: copies} && allow: => x-allow:",
        "ingress: 10.60.1.101",
        "server-config: {disable: [rke2-metrics-server, rke2-snapshot-controller]}",
        "ingress: 10.60.1.101 && endpoints: => endpoints:\n  public: {addresses: internet, traffic-to: rancher}",
        "ingress-controller: none &&   rancher: { =>   # && , rancher] => ]",
        "  rancher: { =>   # && , rancher] => , ingress]",
        "air-gap: {folder: /srv/rke2/, registry: 'registry.example.com:5000'}",
        "agent-config: {kubelet-arg: max-pods=200} && server-config: {debug: true, write-kubeconfig-mode: '0640'}",
        "com} => com, private-ca: true, values: {auditLog: {level: 1}, resources: {limits: {cpu: 2}}}}",
        // A pool can have the name of a derived service.
        "agent: => rancher: && \"rancher:22\" => \"pool:rancher:22\" && [agent => [pool:rancher",
    ] {
        assert_clean(&edited(PLAIN, edits));
    }
}

#[test]
#[expect(clippy::too_many_lines, reason = "one table")]
fn each_mistake_has_one_finding_with_its_remedy() {
    let (haproxy, mut wrong) = (with_haproxy(), Vec::new());
    for (text, edits, id, words) in [
        (PLAIN, "server-config: {node-labels: a=b}", "kubernetes-setting", "did you mean `node-label`?"),
        (
            PLAIN,
            "server-config: {disable: [rke2-traefik]}",
            "kubernetes-cluster",
            "write `ingress-controller`",
        ),
        (
            PLAIN,
            "server-config: {disable: [rke2-metric-server]}",
            "kubernetes-setting",
            "did you mean `rke2-metrics-server`?",
        ),
        (PLAIN, "server-config: {disable: coredns}", "kubernetes-setting", "did you mean `rke2-coredns`?"),
        (K3S, "server-config: {disable: 'runtimes,flannel'}", "kubernetes-setting", "one of `coredns`"),
        (PLAIN, "agent => GPU", "kubernetes-cluster", "use lowercase"),
        (PLAIN, "agent-config: {etcd-arg: a}", "kubernetes-setting", "the agent of RKE2 has no setting"),
        (
            K3S,
            "server-config: {audit-policy-file: /a}",
            "kubernetes-setting",
            "the server of K3s has no setting",
        ),
        (PLAIN, "server-config: {tls-san: a.example.com}", "kubernetes-setting", "use `names`"),
        (PLAIN, "server-config: {server: 'https://10.60.1.11:6443'}", "kubernetes-setting", "use `address`"),
        (PLAIN, "server-config: {token: abc}", "kubernetes-setting", "KUBERNETES_TOKEN"),
        (PLAIN, "server-config: {debug: maybe}", "kubernetes-setting", "`true` or `false`"),
        (PLAIN, "server-config: {write-kubeconfig-mode: 644}", "kubernetes-setting", "in quotes"),
        (
            PLAIN,
            "server-config: {node-label: 'a=${{ node }}'}",
            "kubernetes-setting",
            "references do not work",
        ),
        (
            PLAIN,
            "com} => com, values: {auditlog: {level: 1}}}",
            "kubernetes-setting",
            "did you mean `auditLog`?",
        ),
        (PLAIN, "com} => com, values: {auditLog: {levle: 1}}}", "kubernetes-setting", "`auditLog.level`?"),
        (PLAIN, "com} => com, values: {auditLog.level: 1}}", "kubernetes-setting", "nested mappings"),
        (
            PLAIN,
            "com} => com, values: {antiAffinity: hard}}",
            "kubernetes-setting",
            "`preferred`, `required`",
        ),
        (
            PLAIN,
            "com} => com, values: {ingress: {tls: {source: letsencrypt}}}}",
            "kubernetes-setting",
            "`lets-encrypt`",
        ),
        (PLAIN, "com} => com, values: {bootstrapPassword: admin}}", "kubernetes-setting", "bootstrap-secret"),
        (PLAIN, "v1.35.7 => v1.36.3", "kubernetes-version", "upgrade Rancher to 2.15 first"),
        (PLAIN, "v1.35.7 => v1.30.1", "kubernetes-version", "1.34 or later"),
        (PLAIN, "2.14.3 => 2.9.1", "kubernetes-version", "2.13 or later"),
        (PLAIN, "2.14.3 => 2.40.0", "kubernetes-support", "does not know Rancher 2.40"),
        (PLAIN, "+rke2r1 =>  ", "wrong-value", "v1.35.7+rke2r1"),
        (AWS, "+rke2r1 =>  ", "wrong-value", "v1.35.7+rke2r1"),
        (PLAIN, "addresses: 10.60.8.0/24 => addresses: internet", "kubernetes-cluster", "second address"),
        (PLAIN, "2.14.3 => 2.14", "wrong-value", "three numbers"),
        (PLAIN, "rancher.example.com => 10.60.1.100", "wrong-value", "not a DNS name write a name such as"),
        (PLAIN, "pod-network: 10.60.128.0/17", "kubernetes-network", "overlaps the network `lan`"),
        (PLAIN, "service-network: 10.42.8.0/24", "kubernetes-network", "overlaps the pod network"),
        (PLAIN, "10.60.8.0/24 => 10.43.8.0/24", "kubernetes-network", "the endpoint `office`"),
        (PLAIN, "pod-network: 10.42.0.0/23", "kubernetes-network", "too small for 4 nodes"),
        (
            PLAIN,
            "server-config: {node-taint: ['CriticalAddonsOnly=true:NoExecute']}",
            "kubernetes-ingress-tainted",
            "forwards to the agents",
        ),
        (
            K3S,
            "server-config: {node-taint: ['a=b:NoExecute']}",
            "kubernetes-charts-tainted",
            "without a taint",
        ),
        (PLAIN, "snapshots: {every: 7h}", "wrong-value", "divides an hour or a day"),
        (PLAIN, "checksums: {k3s: abc}", "wrong-value", "64 digits"),
        (PLAIN, "air-gap: {folder: /srv/a}", "kubernetes-cluster", "`registry`"),
        (PLAIN, "10.60.1.100 => 10.60.1.11", "duplicate-address", "`server-1` already has"),
        (PLAIN, "10.60.1.100 => 10.60.2.100", "address-outside-subnet", "free address"),
        (PLAIN, "10.60.1.100 => k8s", "unknown-name", "a DNS name of the servers"),
        (PLAIN, "servers: server => servers: sever", "unknown-name", "did you mean `server`?"),
        (
            PLAIN,
            "21, os: debian-13, engine: rke2 => 21, os: debian-13, engine: k3s",
            "kubernetes-cluster",
            "engine: rke2",
        ),
        (PLAIN, "count: 3 => count: 2", "quorum-without-redundancy", "rke2-server"),
        (PLAIN, "assert: => services: {web: {image: 'a:1', placement: agent}}\n#", "no-engine", "kubectl"),
        (
            PLAIN,
            "assert: => services: {rancher: {unit: a, placement: agent}}\n#",
            "reserved-name",
            "another name",
        ),
        (&haproxy, "placement: lb => placement: server", "listener-port-taken", "outside the Kubernetes"),
        (
            &haproxy,
            "placement: lb => placement: server && address: front => address: 10.60.1.101 && ingress: front",
            "process-conflict",
            "outside the Kubernetes",
        ),
        (
            AWS,
            "address: api => address: 10.50.1.100 &&   api: { =>   #",
            "kubernetes-cluster",
            "does not work on AWS",
        ),
        (AWS, "scheme: internal => scheme: internet-facing", "kubernetes-cluster", "open to the internet"),
        (
            AWS,
            "front: {kind: network => front: {health-check: 'HTTP:80/ping'",
            "kubernetes-cluster",
            "health checks",
        ),
        (
            AWS,
            "scheme: internal => listeners: [{listen: 6443/tcp, forward: 6443/tcp, preserve-client-address: true}]",
            "kubernetes-cluster",
            "this listener",
        ),
        (
            AWS,
            "front: {kind: network => front: {scheme: internal && assert: => #",
            "lets-encrypt-unreachable",
            "public load balancer",
        ),
        (AWS, ", c: 10.50.3.11 =>  ", "quorum-majority-in-one-zone", "rke2-server"),
        (PLAIN, "servers: server => servers: []", "kubernetes-cluster", "no servers"),
        (K3S, "cni: cilium", "kubernetes-cluster", "only Flannel"),
        (K3S, "snapshots: {keep: 3}", "kubernetes-cluster", "back up the database"),
    ] {
        let mut findings = validate(&edited(text, edits)).findings;
        findings.retain(|finding| finding.severity != Severity::Note);
        let ids: BTreeSet<_> = findings.iter().map(|finding| finding.id).collect();
        let first = findings
            .first()
            .map(|own| format!("{} {}", own.message, own.help.as_deref().unwrap_or_default()));
        if ids != [id].into() || !first.as_ref().is_some_and(|text| text.contains(words)) {
            wrong.push(format!("{edits}: {ids:?} {first:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Derived services and listeners have no text, so no edit may aim at them.
#[test]
fn a_file_without_any_one_word_has_findings_that_can_be_applied() {
    for text in [PLAIN, K3S] {
        let start = text.find("nodes:").unwrap();
        for word in text[start..]
            .split([' ', ',', '{', '}', '\n'])
            .filter(|word| !word.is_empty())
            .collect::<BTreeSet<_>>()
        {
            let broken = format!("{}{}", &text[..start], text[start..].replacen(word, "", 1));
            for finding in validate(&broken).findings {
                // A key without a value cannot be edited.
                let Some(fix) = finding.fix.as_ref().filter(|_| word != "true") else { continue };
                assert!(Editor::new(&broken).unwrap().apply(&[fix]).is_some(), "{word}: {finding:#?}");
            }
        }
    }
}

#[test]
fn tighten_writes_the_rules_that_the_cluster_needs() {
    let groups = "security-groups:
  nodes: {inbound: [{port: 1-65535/tcp, from: 10.60.0.0/16}, {port: 1-65535/udp, from: self}]}
kubernetes:";
    let text = PLAIN.edited("engine: rke2", "engine: rke2, groups: nodes").edited("kubernetes:", groups);
    let tight = tighten(&text.edited("assert:", "#")).unwrap().text;
    assert!(!tight.contains("65535") && tight.contains("8472/udp") && tight.contains("9345"), "{tight}");
    assert_ne!(validate(&tight).worst(), Some(Severity::Error), "{tight}");
}

#[test]
fn a_written_document_has_no_derived_entries() {
    let text = edited(K3S, "server-config: {node-label: [a=b], debug: true}");
    let written = read(&text).document.unwrap().to_yaml();
    assert!(!written.contains("k3s-server"), "{written}");
    let [before, after] =
        [&text, &written].map(|text| loaded(text, "").kubernetes.clone().unwrap().server_config);
    assert_eq!(before, after);
}

#[test]
fn servers_are_updated_before_agents() {
    let mut lines: Vec<&str> = PLAIN.lines().collect();
    let server = lines.iter().position(|line| line.starts_with("  server:")).unwrap();
    lines.swap(server, server + 1);
    let topology = loaded(&lines.join("\n"), "count: 1 => count: 9");
    let pools: Vec<&str> =
        rollout::order(&topology).into_iter().map(|id| topology.pool_of(id).name.as_str()).collect();
    assert_eq!(pools, [&["server"; 3][..], &["agent"; 9]].concat());
}

#[test]
fn a_change_that_would_break_the_cluster_is_a_stop() {
    let older = "v1.35.7 => v1.34.10";
    for (text, before, after, expected) in [
        (PLAIN, older, "", ""),
        (
            PLAIN,
            "",
            "rke2r1 => rke2r2 && 2.14.3 => 2.15.0 && count: 3 => count: 5 && names: a.example.com",
            "",
        ),
        (PLAIN, "", "pod-network: 10.42.0.0/16 && cni: canal", ""),
        (PLAIN, "", older, "cannot go back from v1.35.7+rke2r1 to v1.34.10+rke2r1"),
        (PLAIN, "v1.35.7 => v1.35.10", "", "cannot go back"),
        (
            PLAIN,
            "v1.35.7 => v1.34.10 && 2.14.3 => 2.15.0",
            "v1.35.7 => v1.36.3 && 2.14.3 => 2.15.0",
            "deploy 1.35 first",
        ),
        (
            PLAIN,
            "",
            "v1.35.7 => v1.36.3 && 2.14.3 => 2.15.0",
            "the running Rancher 2.14.3 refuses Kubernetes 1.36",
        ),
        (PLAIN, "", "2.14.3 => 2.14.2", "Rancher cannot go back"),
        (
            PLAIN,
            "v1.35.7 => v1.34.10 && 2.14.3 => 2.13.8",
            "v1.35.7 => v1.34.10 && 2.14.3 => 2.15.0",
            "deploy 2.14 first",
        ),
        (PLAIN, "", "rancher.example => other.example", "host name cannot change"),
        (PLAIN, "", "pod-network: 10.44.0.0/16", "the pod network cannot change"),
        (PLAIN, "", "service-network: 10.44.0.0/16", "the service network cannot change"),
        (PLAIN, "", "cni: cilium", "from canal to cilium"),
        (PLAIN, "", "server-config: {cluster-domain: a.local}", "the cluster domain cannot change"),
        (PLAIN, "cni: flannel", "rke2r1 => k3s1 && engine: rke2 => engine: k3s", "from RKE2 to K3s"),
        (
            PLAIN,
            "",
            "servers: server => servers: [server, agent]",
            "agent-1 cannot change between server and agent",
        ),
        (
            PLAIN,
            "",
            "10.60.1.11 => 10.60.1.41 && server: => control: && servers: server => servers: control && assert: => #",
            "no server remains",
        ),
        (
            K3S,
            "",
            "  store: =>   other: && datastore: store => datastore: other && assert: => #",
            "renamed-from: store",
        ),
        (
            K3S,
            "",
            "  store: { =>   other: {renamed-from: store,  && datastore: store => datastore: other && assert: => #",
            "",
        ),
    ] {
        let found = stops(&loaded(text, before), &loaded(text, after));
        assert_eq!(found.len(), usize::from(!expected.is_empty()), "{after}: {found:?}");
        assert!(found.concat().contains(expected), "{after}: {found:?}");
    }
}

#[test]
fn another_external_datastore_and_the_end_of_the_cluster_are_stops() {
    let stores =
        "endpoints:\n  one: {addresses: 10.60.9.1, ports: 5432}\n  two: {addresses: 10.60.9.2, ports: 5432}";
    let k3s =
        edited(PLAIN, &format!("rke2r1 => k3s1 && engine: rke2 => engine: k3s && endpoints: => {stores}"));
    let old = loaded(&k3s, "datastore: one");
    assert!(stops(&old, &loaded(&k3s, "datastore: two")).concat().contains("is stored in one, not in two"));
    let bare = "name: a\nnetwork: {name: a, cidr: 10.60.0.0/16, subnets: {a: {cidr: 10.60.1.0/24}}}";
    assert!(stops(&old, &load(bare).unwrap()).concat().contains("the Kubernetes cluster ends"));
}

#[test]
fn effects_inside_the_cluster_are_named() {
    for (edit, expected) in [
        ("count: 1 => count: 2", ""),
        ("rke2r1 => rke2r2", "is drained"),
        ("2.14.3 => 2.15.0", "Helm upgrades Rancher"),
        ("com} => com, private-ca: true}", "another authority"),
        ("agent-config: {node-label: a=b}", "only when a node joins"),
        ("  rancher: { =>   # && , rancher] => ]", "Rancher stays installed"),
    ] {
        let found = notes(&loaded(PLAIN, ""), &loaded(PLAIN, edit)).concat();
        assert!(found.contains(expected) && found.is_empty() == expected.is_empty(), "{edit}: {found}");
    }
}
