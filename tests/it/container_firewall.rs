//! `container-firewall` in the model, the answers and the rendered files. `tests/machines/container_firewall` has the real packets.

use serde_json::Value;

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::Project;

const SHOP: &str = "name: shop
container-firewall: MODE
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {shop-1: {address: 10.0.0.2, public: 203.0.113.17}}}
  data: {os: debian-13, engine: docker-29, hosts: {shop-2: 10.0.0.4}}
endpoints:
  company: {addresses: 10.0.0.0/8, traffic-to: ['app:22', 'data:22', db]}
  mail: {addresses: 198.51.100.25, ports: 25}
services:
  web: {image: 'shop:1.0.0', placement: app, domain: shop.example.com, listen: 3000, health: /up, traffic-to: [search, db, 'internet:443']}
  search: {image: 'search:1.0.0', placement: app, listen: [7700, 7701]}
  worker: {image: 'shop:1.0.0', placement: app, traffic-to: ['search:7700', mail, 'sites:443']}
  db: {image: 'db:1.0.0', placement: data, publish: '5432:5432'}
";

fn shop(mode: &str) -> String {
    SHOP.replace("MODE", mode)
}

fn findings(file: &str) -> Vec<String> {
    let ids = ["assertion-", "container-firewall", "docker-dns", "traffic-unenforced"];
    let all = rancher_topology::validate(file).findings.into_iter();
    let relevant = all.filter(|finding| ids.iter().any(|start| finding.id.starts_with(start)));
    relevant.map(|finding| format!("{}: {}", finding.id, finding.message)).collect()
}

/// A question, and the entry that the client lacks.
const QUESTIONS: &[(&str, Option<&str>)] = &[
    ("web search --port 7701", None),
    ("web db --port 5432", None),
    ("web internet --port 443", None),
    ("worker search --port 7700", None),
    ("worker mail --port 25", None),
    ("worker sites --port 443", None),
    ("worker search --port 7701", Some("search:7701")),
    ("worker db --port 5432", Some("db:5432")),
    ("web mail --port 25", Some("mail:25")),
    ("web internet --port 80", Some("internet:80")),
    ("web shop-1 --port 22", Some("app:22")),
    ("search sites --port 443", Some("sites:443")),
];

#[test]
fn reach_names_the_missing_entry_and_only_enforce_blocks() {
    let [enforcing, reporting] = ["enforce", "report"].map(|mode| Project::new(&shop(mode)));
    for (question, missing) in QUESTIONS {
        let ask = |project: &Project| project.run(&format!("reach t.yaml {question}"));
        let (enforced, reported) = (ask(&enforcing), ask(&reporting));
        assert!(reported.starts_with("yes"), "{question}\n{reported}");
        assert_eq!(enforced.starts_with("yes"), missing.is_none(), "{question}\n{enforced}");
        assert_eq!(
            reported.contains("`container-firewall` only reports"),
            missing.is_some(),
            "{question}\n{reported}"
        );
        if let Some(entry) = missing {
            assert_says(&enforced, &format!("- \"{entry}\""));
        }
    }
}

#[test]
fn the_internet_has_neither_nodes_nor_metadata_nor_private_addresses() {
    let project = Project::new(&shop("enforce"));
    for address in ["169.254.169.254", "168.63.129.16", "203.0.113.17", "192.168.1.1"] {
        let answer = project.run(&format!("reach t.yaml web {address} --port 443"));
        assert!(answer.starts_with("no"), "{address}\n{answer}");
    }
    let rules = project.render().of_node("shop-1/iptables/chains.v4");
    for network in ["169.254.0.0/16", "168.63.129.16/32", "203.0.113.17/32"] {
        assert_says(&rules, &format!("-A RANCHER-GEN-OUTSIDE -d {network} -g RANCHER-GEN-UNDECLARED"));
    }
}

#[test]
fn an_assertion_is_true_only_if_nothing_can_get_past_the_rules() {
    let assertion = "assert: [search cannot reach db]\n";
    let unenforced =
        "assertion-unenforced: nothing blocks `search@shop-1` from reaching `db@shop-2` on 5432/tcp";
    assert_eq!(findings(&(shop("enforce") + assertion)), [""; 0]);
    assert_eq!(findings(&(shop("report") + assertion)), [unenforced]);
    for keys in ["privileged: true", "network: host", "volumes: '/var/run/docker.sock:/docker.sock'"] {
        let file = shop("enforce").edited("listen: [7700, 7701]", &format!("listen: [7700, 7701], {keys}"));
        let loophole = "traffic-unenforced: `search` can open connections that the file does not declare";
        assert_eq!(findings(&(file + assertion)), [loophole, unenforced], "{keys}");
    }
}

#[test]
fn what_cannot_work_or_be_enforced_is_a_finding() {
    let with_keys =
        |keys: &str| shop("enforce").edited("listen: [7700, 7701]", &format!("listen: [7700, 7701], {keys}"));
    let cases = [
        (
            shop("enforce").edited("addresses: 198.51.100.25", "host: smtp.example.com"),
            "`worker` can connect to 25/tcp of any outside address",
        ),
        (shop("enforce").edited_once("docker-29", "docker-19.03"), "needs Docker 20.10"),
        (shop("enforce") + "network: {service-network: 172.30.0.0/25}\n", "has no room for `worker`"),
        (with_keys("scale: 31"), "more than 30 containers"),
        (with_keys("volumes: '/srv/hosts:/etc/hosts:ro'"), "has its own /etc/hosts"),
        (
            with_keys("network: [default, old]") + "bridges: {old: {ipv6: true}}\n",
            "cannot be in the bridge `old`",
        ),
    ];
    for (file, message) in cases {
        assert_says(&findings(&file).join("\n"), message);
    }
}

#[test]
fn neither_the_mode_nor_a_new_neighbour_changes_a_container() {
    let definition_of_web = |file: &str| {
        let compose = Project::new(file).render().of_node("shop-1/compose.yaml");
        let rest = compose.split_once("\n  web:\n").unwrap().1;
        rest.lines().take_while(|line| line.starts_with("   ")).collect::<Vec<_>>().join("\n")
    };
    let grown = shop("enforce").edited("[search, db,", "[cache, search, db,")
        + "  cache: {image: 'cache:1.0.0', placement: app, listen: 6379}\n";
    let before = definition_of_web(&shop("report"));
    assert_says(&before, ":/etc/hosts:ro");
    assert_eq!(definition_of_web(&grown), before);
}

#[test]
fn a_site_starts_once_unless_a_service_calls_its_name() {
    let way_of_web = |file: &str| {
        let shown: Value =
            serde_json::from_str(&Project::new(file).run("show t.yaml --format json")).unwrap();
        shown["services"]["web"]["replacement"].to_string()
    };
    assert_says(&way_of_web(&shop("enforce")), "alternate");
    let called = shop("enforce").edited("'sites:443'", "web");
    assert_says(&way_of_web(&called), "clients-by-name");
    // The regular container has the fixed address.
    let project = Project::new(&called).render();
    assert!(!project.of_node("shop-1/installer/stand-ins/web/compose.yaml").contains("ipv4_address"));
    assert_eq!(project.of_node("shop-1/compose.yaml").matches("ipv4_address").count(), 3);
}

#[test]
fn the_plan_and_the_diff_say_what_each_step_takes() {
    let project = Project::new(&shop("off"));
    let scaled = |mode: &str| shop(mode).edited("listen: [7700, 7701]", "listen: [7700, 7701], scale: 2");
    project.write("report.yaml", &scaled("report"));
    project.write("enforce.yaml", &scaled("enforce").edited(" mail,", ""));
    let run = |command: &str| project.run(command).split_whitespace().collect::<Vec<_>>().join(" ");

    let adoption = run("plan t.yaml report.yaml");
    for words in ["each container is replaced once", "its own gateway", "only the first container of search"]
    {
        assert_says(&adoption, words);
    }
    assert!(!adoption.contains("no node has recorded"), "{adoption}");
    assert_says(&run("plan t.yaml enforce.yaml"), "no node has recorded");
    assert!(run("plan report.yaml enforce.yaml").starts_with("all services stay available"));
    let diff = run("diff report.yaml enforce.yaml");
    assert_says(&diff, "mode: enforce, was report");
    assert_says(&diff, "allowed connection of worker removed: mail on 25/tcp");
}

#[test]
fn the_plan_names_the_side_effects_of_an_edit() {
    let plan = |old: &str, new: &str| {
        let project = Project::new(old);
        project.write("new.yaml", new);
        project.run("plan t.yaml new.yaml").split_whitespace().collect::<Vec<_>>().join(" ")
    };
    let with_job = |tag: &str| {
        shop("enforce").edited("health: /up,", "health: /up, after: migrate,").edited("shop:1.0.0", tag)
            + &format!("  migrate: {{image: '{tag}', placement: app, job: true}}\n")
    };
    let printed = plan(&with_job("shop:1.0.0"), &with_job("shop:2.0.0").edited("[search, db,", "[db,"));
    assert_says(&printed, "its old container is blocked from search");

    // These two names start their search at the same subnet.
    let colliding = shop("enforce")
        .edited("services:\n", "services:\n  db-admin: {image: 'admin:1.0.0', placement: app}\n");
    assert_says(&plan(&shop("enforce"), &colliding), "search is replaced, because db-admin gets its subnet");
}

#[test]
fn a_node_behind_a_nat_reaches_its_own_proxy_at_the_public_address() {
    let rules = Project::new(&shop("enforce")).render().of_node("shop-1/iptables/chains.v4");
    assert_says(
        &rules,
        "-d 203.0.113.17/32 -p tcp --dport 443 -m comment --comment \"worker to sites\" -j RETURN",
    );
}
