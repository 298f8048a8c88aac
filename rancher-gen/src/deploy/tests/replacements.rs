//! Each reason against the best way to replace a container, and the manual's table of them.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rancher_topology::rollout::replacements;
use rancher_topology::topology::{Drawback, Replacement, ReplacementReason};
use serde_json::{Value, json};

use super::builds::Altered;
use super::{options, run, text, version_of};
use crate::deploy::refusal::generated::check_lines;
use crate::deploy::simulation::containers::Simulation;
use crate::deploy::tests::edit::Edit as _;
use crate::deploy::{Options, Plan};
use crate::remote::protocol::NodeRequest;
use crate::remote::protocol::installation::{BesideStep, RunBeside};
use crate::remote::protocol::reports::Inspect;

const SITE: &str = "domain: a.test, https: false, listen: 80, health: /up";

/// `SITE` in the keys of `web` stands for those of a site. `others` continues the list of services.
fn file(nodes: usize, keys: &str, others: &str) -> String {
    let text = format!(
        "name: a
container-firewall: off
network: {{name: lan, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{n: {{count: {nodes}, first-address: 10.0.1.11, os: debian-13, engine: docker-29}}}}
services:
  web: {{image: 'web:TAG', placement: n, {}}}
  {others}",
        keys.replace("SITE", SITE)
    );
    text.replace("OTHER", "image: 'other:1', placement: n")
}

/// Returns the way and the id of its reason. `!` marks two containers at one port.
fn brief(replacement: Replacement) -> String {
    let mark = if replacement.starts_first() && replacement.second_port().is_none() { "!" } else { "" };
    let words =
        format!("{}{mark} {}", replacement.way(), replacement.reason().map_or("", ReplacementReason::id));
    words.trim_end().to_owned()
}

fn way_in_model(text: &str) -> Replacement {
    let text = text.replace("TAG", "1");
    let topology = rancher_topology::load(&text).expect(&text);
    replacements(&topology)[&topology.service_named("web").unwrap()]
}

/// Returns the way of `web` in the first task that replaces it.
fn way_in(plan: &Plan) -> Option<Replacement> {
    let changes = plan.tasks.iter().flat_map(|task| &task.services);
    changes.filter(|change| change.name.starts_with("web")).find_map(|change| change.replacement)
}

fn plan_between(old: &str, new: &str) -> Plan {
    let [old, new] = [(old, "1"), (new, "2")].map(|(text, tag)| version_of(text.replace("TAG", tag)));
    crate::deploy::plan(&old, &new, &options())
}

/// The keys of `web` and further lines; then its way with one node, and with two.
#[rustfmt::skip]
const FROM_THE_FILE: &[(&str, &str, [&str; 2])] = &[
    ("SITE", "", ["alternate"; 2]),
    ("SITE, labels: {team: shop}", "", ["alternate"; 2]),
    ("SITE", "other: {OTHER, publish: '11521:80'}", ["alternate"; 2]),
    ("SITE, volumes: 'data:/data', update: start-first", "", ["alternate"; 2]),
    ("health: /up, listen: 80", "", ["stop-first no-update"; 2]),
    ("SITE, update: stop-first", "", ["stop-first stop-first"; 2]),
    ("SITE, active-passive: true", "", ["stop-first cluster"; 2]),
    ("domain: a.test, https: false, listen: 81, health: /up, network: host", "", ["stop-first host-network"; 2]),
    ("SITE", "guest: {OTHER, network-of: web}", ["stop-first shared-namespace"; 2]),
    ("SITE, network: inner, address: 172.30.0.9", "\nbridges: {inner: {cidr: 172.30.0.0/24}}", ["stop-first fixed-address"; 2]),
    ("SITE, certificate: {folder: /tls}", "", ["stop-first own-certificate"; 2]),
    ("domain: a.test, https: false, listen: 80", "", ["stop-first no-health-check"; 2]),
    ("command: work", "", ["stop-first no-update"; 2]),
    ("volumes: 'data:/data'", "", ["stop-first writable-volume"; 2]),
    ("SITE, volumes: 'data:/data'", "", ["stop-first writable-volume"; 2]),
    ("health: /up, publish: '8080:80', update: start-first", "\nload-balancers: {edge: {kind: haproxy, placement: n, targets: n, listeners: [{listen: 80/http, forward: 8080/http}]}}",
        ["start-twice! no-site-proxy"; 2]),
    ("SITE", "\nload-balancers: {raw: {kind: haproxy, placement: n, targets: n, listeners: [{listen: 81/tcp, forward: 21521/tcp}]}}",
        ["start-twice! other-listener", "stop-first other-listener"]),
    ("SITE", "other: {OTHER}\n  guest: {OTHER, network-of: other}", ["start-twice! neighbour-network-of", "stop-first neighbour-network-of"]),
    ("SITE", "other: {OTHER, publish: '10000-19999:10000-19999'}", ["start-twice! ports-taken", "stop-first ports-taken"]),
    ("SITE", "\nsecurity-groups: {g: {inbound: [{port: 21521, from: g}]}}", ["start-twice! port-blocked", "stop-first port-blocked"]),
    ("SITE, sticky: true", "", ["alternate", "stop-first sticky"]),
    ("domain: a.test, https: false, listen: 80, health: {probe: {command: [alive]}}", "\nload-balancers: {sites: {health-check: 'http:21521/ready'}}",
        ["alternate", "stop-first other-health-check"]),
    ("SITE, publish: '8080:80'", "", ["start-twice written-port", "stop-first written-port"]),
    ("SITE, publish: '8080:80', update: start-first", "", ["start-twice written-port", "start-twice! written-port"]),
    ("SITE", "monitor: {OTHER, network: host, traffic-to: web}", ["start-twice direct-clients", "stop-first direct-clients"]),
    ("SITE", "client: {OTHER, environment: {URL: 'http://web/'}}", ["start-twice clients-by-name", "stop-first clients-by-name"]),
    ("SITE, aliases: shop", "", ["start-twice aliases"; 2]),
    ("SITE, container-name: web-site", "", ["start-twice aliases"; 2]),
    ("SITE, labels: {traefik.enable: 'true'}", "", ["start-twice labels"; 2]),
    ("SITE, labels: {team: shop}", "reader: {OTHER, volumes: '/var/run/docker.sock:/var/run/docker.sock:ro'}", ["start-twice labels"; 2]),
    ("SITE, labels: {team: shop}", "reader: {OTHER, volumes: '/var/run/:/var/run/'}", ["start-twice labels"; 2]),
    ("SITE, logging: {driver: journald}", "", ["start-twice log-driver"; 2]),
];

/// The reasons that need another file than a site's.
fn other_files() -> Vec<(String, &'static str)> {
    let site = file(1, "SITE", "");
    let on_aws = site
        .edited("10.0.1.11", "{a: 10.0.1.11, b: 10.0.2.11}")
        .edited("name: lan,", "name: lan, provider: aws,")
        .edited("0/24}}", "0/24, zone: eu-west-1a}, b: {cidr: 10.0.2.0/24, zone: eu-west-1b}}");
    vec![
        (file(1, "SITE, product: redis", ""), "stop-first database"),
        (file(1, "job: true", ""), "stop-first job"),
        (
            site.edited("image: 'web:TAG'", "run: /bin/web").edited("listen: 80", "listen: 81"),
            "stop-first host-process",
        ),
        (
            file(
                1,
                "started-by: agent",
                "agent: {OTHER}\nstarters: {agent: {service: agent, replaceable: true, because: it can}}",
            ),
            "stop-first starter",
        ),
        (site.edited("docker-29", "docker-1.13"), "start-twice! no-compose-plugin"),
        (on_aws, "stop-first aws"),
    ]
}

/// Returns the report of a release on one node, whose inspection and whose start of the stand-in have these keys.
fn release_with(keys: &Value) -> Plan {
    let [old, new] = ["1", "2"].map(|tag| version_of(file(1, "SITE", "").replace("TAG", tag)));
    let nodes = Simulation::default();
    run(&nodes, &old, &options());
    let altered = Altered(&nodes, |_: &str, request: &dyn NodeRequest, reply: &mut Value| {
        let starts =
            request.downcast::<RunBeside>().is_some_and(|beside| beside.steps.contains(&BesideStep::Start));
        if starts || request.is::<Inspect>() {
            reply.as_object_mut().unwrap().extend(keys.as_object().unwrap().clone());
        }
    });
    run(&altered, &new, &options()).1.plan
}

fn releases() -> Vec<(Plan, &'static str)> {
    let site = |nodes: usize, keys: &str| file(nodes, &format!("SITE, {keys}"), "");
    let same_tag = |text: &str| site(1, &format!("files: {{/note: {text}}}")).replace("TAG", "1");
    let with_server = file(
        1,
        "SITE, traffic-to: api",
        "api: {image: 'api:TAG', placement: n, listen: 81}\n  guest: {OTHER, network-of: api}",
    );
    let taken = file(1, "SITE", "other: {OTHER, publish: '11521:80'}");
    let downgrade = |id: &str| release_with(&json!({"downgrades": [["web", id, ""]]}));
    vec![
        (plan_between(&same_tag("a"), &same_tag("b")), "start-twice restart"),
        (
            plan_between(&site(1, "files: {/note: a}"), &site(1, "files: {/note: b}")),
            "start-twice files-change",
        ),
        (plan_between(&site(1, ""), &site(1, "secrets: [KEY]")), "start-twice files-change"),
        (plan_between(&site(1, "secrets: [KEY]"), &site(1, "secrets: [KEY]")), "alternate"),
        (plan_between(&site(2, ""), &site(2, "").edited("/up", "/ready")), "stop-first probe-changes"),
        (plan_between(&site(1, ""), &site(1, "publish: '8080:80'")), "stop-first ports-change"),
        (plan_between(&site(1, ""), &taken), "stop-first ports-change"),
        (plan_between(&with_server, &with_server), "stop-first server-changes"),
        (plan_between(&site(2, "update: stop-first"), &site(2, "")), "stop-first proxy-not-ready"),
        (release_with(&json!({"health": [["web", "it hangs"]]})), "stop-first not-healthy"),
        (release_with(&json!({"with-anonymous-volumes": ["web"]})), "stop-first anonymous-volume"),
        (
            release_with(&json!({"put": ["/etc/systemd/system/rancher-gen-network@a.service"]})),
            "stop-first networks-change",
        ),
        (release_with(&json!({"compose-files": [], "restarts": ["web"]})), "stop-first due-restart"),
        (
            release_with(&json!({"used-memory": [["web", 400]], "available-memory": 499})),
            "stop-first low-memory",
        ),
        (release_with(&json!({"used-memory": [["web", 400]], "available-memory": 500})), "alternate"),
        (release_with(&json!({"compose-files": [], "interrupted": true})), "start-twice interrupted"),
        (downgrade("old-compose"), "start-twice old-compose"),
        (downgrade("fixed-port"), "start-twice fixed-port"),
        (downgrade("no-copy"), "start-twice no-copy"),
    ]
}

#[test]
fn each_reason_has_its_way_and_only_a_safe_way_stays_available() {
    let (mut reached, mut wrong) = (BTreeSet::new(), Vec::new());
    let mut check = |way: Option<Replacement>, expected: &str, context: &str| {
        reached.extend(way.and_then(Replacement::reason).map(ReplacementReason::id));
        if way.map(brief).as_deref() != Some(expected) {
            wrong.push(format!("{way:?} in place of {expected}: {context}"));
        }
    };
    for (keys, others, ways) in FROM_THE_FILE {
        for (nodes, expected) in (1..).zip(ways) {
            let topology = file(nodes, keys, others);
            let (way, plan) = (way_in_model(&topology), plan_between(&topology, &topology));
            check(Some(way), expected, &topology);
            check(way_in(&plan), expected, &text(&plan));
            if nodes == 1 {
                assert!(way.second_port().is_some() || !plan.stays_available(), "{topology}\n{plan}");
            }
            if keys.contains("SITE") && !matches!(way.reason(), None | Some(ReplacementReason::Written)) {
                assert!(text(&plan).contains(&format!("note: web {way}")), "{plan}");
            }
        }
    }
    for (topology, expected) in other_files() {
        check(Some(way_in_model(&topology)), expected, &topology);
    }
    for (plan, expected) in releases() {
        let way = way_in(&plan);
        check(way, expected, &text(&plan));
        if let Some(way) = way.filter(|way| way.reason().is_some()) {
            assert!(text(&plan).contains(&format!("web {way}")), "{plan}");
            let has_replicas = plan.tasks.iter().any(|task| task.node == "n-2");
            assert!(way.second_port().is_some() || has_replicas || !plan.stays_available(), "{plan}");
        }
    }
    assert_eq!(wrong, [""; 0]);
    assert_eq!(reached, ReplacementReason::ALL.iter().map(|reason| reason.id()).collect());
}

#[test]
fn the_request_tells_the_node_which_stand_in_is_temporary() {
    for (keys, is_temporary) in [("SITE", false), ("SITE, aliases: shop", true)] {
        let [old, new] = ["1", "2"].map(|tag| version_of(file(1, keys, "").replace("TAG", tag)));
        let nodes = Simulation::default();
        run(&nodes, &old, &options());
        let scripts = super::transcript::run_with_scripts(&nodes, &new, &options()).2;
        assert_eq!(scripts.contains("--twice web"), is_temporary, "{scripts}");
    }
}

#[test]
fn a_site_waits_for_a_new_second_port_only_if_its_proxies_come_before_it() {
    let proxies = "\nload-balancers: {sites: {placement: n}}";
    let job = |keys: &str| format!("migrate: {{image: 'web:TAG', placement: n-1, job: true{keys}}}{proxies}");
    for (keys, others, skipped, expected) in [
        ("", proxies.to_owned(), "", "alternate"),
        ("", proxies.to_owned(), "n-2", "stop-first proxy-not-ready"),
        (", after: migrate", job(""), "", "alternate"),
        ("", job(""), "", "alternate"),
        ("", job(", traffic-to: web"), "", "stop-first proxy-not-ready"),
    ] {
        let version = |update: &str, tag: &str| {
            let text = file(2, &format!("SITE{keys}, update: {update}"), &others);
            version_of(text.edited_once("placement: n,", "placement: n-1,").replace("TAG", tag))
        };
        let nodes = Simulation::default();
        run(&nodes, &version("stop-first", "1"), &options());
        let skip = skipped.split_whitespace().map(str::to_owned).collect();
        let plan = run(&nodes, &version("start-first", "2"), &Options { skip, ..options() }).1.plan;
        assert_eq!(way_in(&plan).map(brief).as_deref(), Some(expected), "{}", text(&plan));
    }
}

#[test]
fn the_installer_reports_only_known_reasons() {
    let script = crate::template::Templates::embedded().render("install/install.sh.j2", &()).unwrap();
    let (_, part) = script.split_once("\nstart_successor() {").unwrap();
    let (part, _) = part.split_once("\nadopt_successor() {").unwrap();
    let ids = part.split(" reason='").skip(1).filter_map(|rest| rest.split('\'').next());
    let ids: BTreeSet<&str> = ids.filter(|id| !id.is_empty()).collect();
    assert_eq!(
        Vec::from_iter(&ids),
        [&"files-change", &"fixed-port", &"log-driver", &"no-copy", &"old-compose"]
    );
    assert!(ids.iter().all(|id| ReplacementReason::ALL.iter().any(|reason| reason.id() == *id)));
}

#[test]
fn the_manual_has_the_table() {
    let mut rows = String::new();
    for reason in ReplacementReason::ALL {
        let [single, replicas] = match reason.drawback() {
            Drawback::StopsFirst => ["stops first", "stop first"],
            Drawback::NoSecondPort => ["starts twice, can fail requests", "stop first"],
            Drawback::OnlyForReplicas => ["alternates", "stop first"],
            Drawback::NeedsFirstContainer => ["starts twice", "stop first"],
            Drawback::StartsTwice => ["starts twice", "start twice"],
            other => panic!("the manual has no words for {other:?}"),
        };
        let (id, cause, remedy) = (reason.id(), reason.cause(), reason.remedy().unwrap_or_default());
        let _ = writeln!(rows, "| `{id}` | {cause} | {single} | {replicas} | {remedy} |");
    }
    check_lines("docs/reference/replacement-reasons.md", "| --- | --- | --- | --- | --- |", "\n", &rows);
}
