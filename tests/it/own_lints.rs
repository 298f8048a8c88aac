//! The lints of another tool, and the questions that they ask the model.

use rancher_gen::deploy::Version;
use rancher_gen::explain;
use rancher_gen::report::{self, Source};
use rancher_topology::Edit;
use rancher_topology::lint::{Context, Findings};
use rancher_topology::prelude::*;
use rancher_topology::topology::Endpoint;
use serde_json::{Value, json};

use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, top, topology, without_docs};

const OWNER: Lint =
    Lint::new("company/owner-label", Severity::Error, "A workload has no owner.", check_owners)
        .with_reason("Nobody is called when it fails.")
        .with_url("https://wiki.example.com/owners")
        .with_examples("services: {web: {image: 'a:1', placement: node}}\n", "");

fn check_owners(cx: &Context<'_>, findings: &mut Findings) {
    for workload in cx.topology.workloads() {
        if workload.derived_from.is_none() && workload.label("owner").is_none() {
            let edit = Edit::set(None, ["services", workload.name, "labels", "owner"], "nobody");
            findings.push(
                OWNER.finding(format!("`{}` has no owner", workload.name), workload.span).fix(vec![edit]),
            );
        }
    }
}

const SHOP: &str = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3, c: 10.0.0.4}}}
endpoints: {admins: {addresses: 10.0.9.0/24, traffic-to: 'app:22'}}
backups: {to: s3://shop-backups}
databases:
  db: {engine: postgres-17, placement: app, backup: 0 3 * * *, labels: {owner: data}}
services:
  web: {image: 'example/shop:1.0.0', domain: shop.example.com, listen: 3000, traffic-to: db, labels: {owner: shop}}
  agent: {run: /usr/bin/agent, labels: {owner: platform}}
";

fn own_findings(report: &Report) -> Vec<String> {
    let about_it = |finding: &&Diagnostic| {
        finding.id == OWNER.id || finding.id.contains("allow") || finding.id == "unknown-lint"
    };
    report
        .findings
        .iter()
        .filter(about_it)
        .map(|finding| format!("{} {}", finding.id, report.path_of(finding)))
        .collect()
}

#[test]
fn an_own_lint_is_reported_and_allowed_like_any_other() {
    const ALLOW: &str = "allow: {company/owner-label: It leaves}";
    for (old, new, with_lint, without_lint) in [
        ("", "", &[][..], &[][..]),
        ("labels: {owner: platform}", "", &["company/owner-label services.agent"], &[]),
        ("labels: {owner: data}", "", &["company/owner-label databases.db"], &[]),
        ("labels: {owner: platform}", ALLOW, &[], &[]),
        ("labels: {owner: data}", ALLOW, &[], &[]),
        (
            "listen: 3000",
            &format!("listen: 3000, {ALLOW}"),
            &["unused-allow services.web.allow[\"company/owner-label\"]"],
            &[],
        ),
        ("listen: 3000", "listen: 3000, allow: {other/owner-label: x, company/of-another-tool: x}", &[], &[]),
        (
            "listen: 3000",
            "listen: 3000, allow: {company/owner-lable: x}",
            &["unknown-lint services.web.allow[\"company/owner-lable\"]"],
            &[],
        ),
        (
            "listen: 3000",
            "listen: 3000, allow: {owner-label: x}",
            &["unknown-lint services.web.allow.owner-label"],
            &["unknown-lint services.web.allow.owner-label"],
        ),
    ] {
        let text = SHOP.replacen(old, new, 1);
        let report = Validator::new().lint(&OWNER).lint(&OWNER).text(&text);
        assert!(report.topology.is_some(), "{:?}", report.findings);
        assert_eq!(own_findings(&report), with_lint, "{new}");
        assert_eq!(own_findings(&validate(&text)), without_lint, "{new}");
    }
}

#[test]
fn deploy_and_fix_leave_the_allow_of_another_tool_alone() {
    let text = SHOP.edited("listen: 3000", "listen: 3000, allow: {company/owner-label: It leaves}");
    assert!(Version::load(&text, None, None).is_ok());
    assert!(Validator::new().mend(&text).text.contains("company/owner-label"));
}

#[test]
fn an_own_lint_can_fix_and_counts_as_unchecked_in_a_broken_file() {
    let validator = Validator::new().lint(&OWNER);
    let mended = validator.mend(&SHOP.edited(", labels: {owner: platform}", ""));
    assert!(mended.text.contains("{run: /usr/bin/agent, labels: {owner: nobody}}"), "{}", mended.text);
    for broken in ["name: [", &SHOP.edited("traffic-to: db", "traffic-to: bd")] {
        assert!(
            validator.text(broken).unchecked.iter().any(|unchecked| unchecked.id == OWNER.id),
            "{broken}"
        );
    }
}

#[test]
fn an_own_lint_has_its_page_and_its_rule_in_sarif() {
    let text = SHOP
        .edited(", labels: {owner: platform}", "")
        .edited("labels: {owner: shop}", "allow: {company/owner-label: Soon}");
    let report = Validator::new().lint(&OWNER).text(&text);
    let source = Source { name: "shop.yaml".to_owned(), text };

    let log: Value = serde_json::from_str(&report::sarif(&source, &report).unwrap()).unwrap();
    let results: Vec<&Value> = log["runs"][0]["results"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|result| result["ruleId"] == OWNER.id)
        .collect();
    assert_eq!(results[0]["locations"][0]["physicalLocation"]["region"]["startLine"], 9);
    assert_eq!(results[0]["locations"][0]["logicalLocations"][0]["fullyQualifiedName"], "services.agent");
    assert_eq!(results[1]["suppressions"][0]["justification"], "Soon");
    for result in results {
        let index = usize::try_from(result["ruleIndex"].as_u64().unwrap()).unwrap();
        let rule = &log["runs"][0]["tool"]["driver"]["rules"][index];
        assert_eq!(
            (&rule["id"], &rule["helpUri"]),
            (&json!(OWNER.id), &json!("https://wiki.example.com/owners"))
        );
    }

    let findings: Value = serde_json::from_str(&report::json(&source, &report).unwrap()).unwrap();
    assert_eq!(findings["allowed"][0]["finding"]["path"], "services.web");
    let page = explain::markdown(&OWNER);
    assert!(
        page.contains("error[company/owner-label]: `web` has no owner") && !page.contains("Source:"),
        "{page}"
    );
}

#[test]
fn labels_of_processes_and_databases_are_shown_and_change_no_file() {
    let shown = serde_json::to_value(topology(SHOP)).unwrap();
    assert_eq!(shown["services"]["agent"]["labels"]["owner"], "platform");
    assert_eq!(shown["databases"]["db"]["labels"]["owner"], "data");
    let on_aws = AS_WRITTEN.edited("    port: 3306\n", "    port: 3306\n    labels: [owner=data]\n");
    assert_eq!(
        serde_json::to_value(topology(&on_aws)).unwrap()["databases"]["rancher-ext-db"]["labels"]["owner"],
        "data"
    );

    let renamed = SHOP.edited("owner: platform", "owner: others").edited("owner: data", "owner: others");
    let (before, after) = (without_docs(SHOP).tree, without_docs(&renamed).tree);
    for (path, file) in before.iter() {
        assert_eq!(after.get(path.as_str()), Some(file), "{path}");
    }
}

#[test]
fn each_derived_entry_names_the_key_that_it_follows_from() {
    let shop = topology(SHOP);
    let origin = |path: Option<KeyPath>| path.map_or_default(|path| path.to_string());
    let mut entries: Vec<(&str, String)> =
        shop.workloads().map(|own| (own.name.as_str(), origin(own.derived_from))).collect();
    for id in shop.load_balancer_ids() {
        entries.push((&shop[id].name, origin(shop.derived_from(Endpoint::LoadBalancer(id)))));
    }
    for id in shop.external_ids() {
        entries.push((&shop[id].name, origin(shop.derived_from(Endpoint::External(id)))));
    }
    let expected = [
        ("web", ""),
        ("agent", ""),
        ("db-etcd", "databases.db.placement"),
        ("db", ""),
        ("db-setup", "databases.db.placement"),
        ("backup-db", "databases.db.backup"),
        ("check-backup-db", "databases.db.backup"),
        ("haproxy", "services.web.domain"),
        ("sites", "services.web.domain"),
        ("db-proxy", "databases.db.placement"),
        ("admins", ""),
        ("backup-storage", "backups"),
    ];
    assert_eq!(entries, expected.map(|(name, path)| (name, path.to_owned())));
}

#[test]
fn in_the_examples_a_workload_is_derived_exactly_if_its_file_lacks_it() {
    for example in [
        "rancher-1-ha-aws/as-written.yaml",
        "rancher-rke2/topology.yaml",
        "rancher-k3s-aws/topology.yaml",
        "three-servers/topology.yaml",
        "patroni/topology.yaml",
    ] {
        let text = std::fs::read_to_string(top().join("examples").join(example)).unwrap();
        let file = rancher_topology::document::read(&text).document.unwrap();
        for workload in topology(&text).workloads() {
            let name = workload.name.as_str();
            let is_written = file.services.contains_key(name) || file.databases.contains_key(name);
            assert_eq!(workload.derived_from.is_none(), is_written, "{example}: {name}");
        }
    }
}

#[test]
fn each_form_of_a_database_is_one() {
    let text = format!(
        "{SHOP}  cache: {{image: 'redis:8.2.1'}}
  own: {{image: 'example/store:1', product: store}}
  process: {{unit: mariadb, product: mysql, placement: a}}
  admin: {{image: 'dpage/pgadmin4:9.8'}}
  dump: {{image: 'postgres:17.6', command: pg_dump}}
products: {{store: {{title: Our store, database: true}}}}
"
    );
    let databases = |text: &str| {
        let topology = topology(text);
        topology
            .workloads()
            .filter(|workload| workload.is_database)
            .map(|workload| workload.name.to_string())
            .collect::<Vec<_>>()
    };
    assert_eq!(databases(&text), ["cache", "own", "process", "db"]);
    assert_eq!(databases(AS_WRITTEN), ["rancher-ext-db"]);
}
