//! Host processes in the topology file, and in the answers of the commands.

use rancher_topology::validate;

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::rendered;
use crate::support::fixtures::processes::{STORE, topology, with_files};

#[test]
fn each_mistake_has_one_error() {
    for (services, id) in [
        (&["user: a"][..], "missing-key"),
        (&["unit: [a, b]"], "wrong-value"),
        (&["image: 'a:1', unit: a"], "service-kind"),
        (&["image: 'a:1', packages: a"], "service-kind"),
        (&["image: 'a:1', files: {/a: {text: a, owner: nginx}}"], "wrong-value"),
        (&["unit: a, publish: '80:80'"], "service-kind"),
        (&["unit: a, command: a"], "service-kind"),
        (&["unit: a.timer"], "wrong-value"),
        (&["unit: ../a"], "wrong-value"),
        (&["unit: ssh.service"], "wrong-value"),
        (&["unit: a, packages: a-"], "wrong-value"),
        (&["unit: a, user: a b"], "wrong-value"),
        (&["unit: a, data: /"], "wrong-value"),
        (&["unit: a, files: {/etc/rancher-gen/secrets.env: a}"], "wrong-value"),
        (&["unit: a, files: {/etc/systemd/system/rancher-gen-firewall.service: a}"], "wrong-value"),
        (&["unit: a, files: {/etc/systemd/system/a.service.d/50-rancher-gen.conf: a}"], "wrong-value"),
        (&["unit: a, files: {/etc/systemd/system/a.service.d/rancher-gen-data.conf: a}"], "wrong-value"),
        (&["unit: a, certificate: {folder: /etc/rancher-gen/certificates/s0}"], "wrong-value"),
        (&["unit: a, environment: {a.b: c}"], "variable-name"),
        (&["unit: a, scale: 4"], "instance-count"),
        (&["run: []"], "wrong-value"),
        (&["run: ./a"], "wrong-value"),
        (&["run: a --password=hunter2"], "literal-secret"),
        (&["unit: a", "unit: a.service"], "process-conflict"),
        (&["run: a, files: {/a: b}", "run: a, files: {/a/b: c}"], "process-conflict"),
        (&["unit: a", "image: 'a:1', network-of: s0"], "service-kind"),
        (&["image: 'a:1'", "unit: a, after: s0", "image: 'a:1', after: s1"], "start-circle"),
    ] {
        let rows: Vec<String> = services
            .iter()
            .enumerate()
            .map(|(at, keys)| format!("  s{at}: {{placement: n, {keys}}}"))
            .collect();
        let errors = rancher_topology::load(&topology("docker-29", &rows.join("\n"))).unwrap_err();
        assert_eq!(errors.iter().map(|error| error.id).collect::<Vec<_>>(), [id], "{services:?}");
    }
    let errors =
        rancher_topology::load(&topology("None, routed: 10.9.0.0/16", "  a: {image: 'a:1', placement: n}"));
    assert_eq!(errors.unwrap_err().iter().map(|error| error.id).collect::<Vec<_>>(), ["no-engine"; 2]);
}

#[test]
fn a_pool_without_an_engine_gets_nothing_of_docker() {
    for services in ["", STORE] {
        let text = topology("none", services).edited("interfaces: eth0, ", "");
        let findings = format!("{:?}", validate(&text).findings);
        assert!(
            ["container", "Docker", "image", "volume", "single-instance"]
                .iter()
                .all(|word| !findings.contains(word)),
            "{findings}"
        );
        let all = rendered(&text);
        assert_eq!(all.notes.iter().find(|note| note.contains("container") || note.contains("Docker")), None);
        for (path, file) in all.tree.iter() {
            let is_shared = ["ansible/", "install.sh", "firewall.sh", "guard.sh", "needrestart.conf"]
                .iter()
                .any(|name| path.as_str().contains(name));
            let whole = format!("{path}\n{}", file.contents).to_lowercase();
            assert!(is_shared || !whole.contains("docker") && !whole.contains("172.17."), "{whole}");
            let is_read = ["/rules.v", "/chains.v", "docs/"].iter().any(|name| path.as_str().contains(name));
            // `container-type` is a property of the page's style sheet.
            assert!(!is_read || !whole.replace("container-type", "").contains("container"), "{whole}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn plan_and_diff_name_restarts_and_data() {
    let old = topology("none", STORE);
    for (from, to, command, words) in [
        ("store: one", "store: two", "plan", "restarts store"),
        ("store: one", "store: two", "plan", "its only process stops and starts again"),
        ("--serve", "--wait", "diff", "restarted processes"),
        ("placement: n-1", "placement: n-2", "plan", "move=store"),
        ("placement: n-1", "placement: n-2", "diff", "stays on n-1: stop the old process"),
        ("data: /srv/store", "data: /srv/new", "diff", "now looks for its data in /srv/new"),
    ] {
        let ran = with_files(&old, &old.replace(from, to), &format!("{command} one two"));
        assert_says(&ran.out, words);
        assert!(!ran.out.contains("container"), "{ran:?}");
    }
    let listed = old.edited("store: one", "store: '${{ members app \"{node}\" }}'");
    let ran = with_files(&listed, &listed.edited("count: 3", "count: 4"), "plan one two");
    assert!(ran.out.contains("changes the firewall\n") && !ran.out.contains("restarts"), "{ran:?}");
}

#[test]
fn audit_is_unsure_about_properties_that_are_not_shown() {
    let audit = |live: &str| with_files(&topology("none", STORE), live, "audit one two --node n-2");
    let ran =
        audit("[root@n-2 ~]# systemctl show\r\nId=rancher-gen-run@app.service\r\nActiveState=active\r\n");
    assert_eq!(ran.code, Some(5), "{ran:?}");
    let ran = audit("Id=cron.service\nId=rancher-gen-run@old.service\n");
    assert_eq!(ran.code, Some(1));
    assert_says(
        &ran.out,
        "topology rancher-gen-run@app.service is not loaded rancher-gen-run@old.service was installed by",
    );
    assert_eq!(audit("[]\n").code, Some(0), "a process is not a missing container");
}

#[test]
fn plan_warns_about_other_voters_and_a_renamed_process() {
    let old = topology("none", "  etcd: {product: etcd, unit: etcd, placement: n}");
    let plan = |old: &str, from, to| with_files(old, &old.replace(from, to), "plan one two").out;
    for (from, to) in [("count: 3", "count: 5"), ("count: 3", "count: 1"), ("1.11", "1.21")] {
        assert_says(&plan(&old, from, to), "its voters change");
    }
    assert_says(&plan(&old, "1.70", "1.71"), "all services stay available");
    assert_says(&plan(&old.edited("count: 3", "count: 1"), " etcd:", " store:"), "briefly down: store");
}

#[test]
fn an_endpoint_names_the_port_of_a_product_without_clients() {
    let rest = "  a: {product: own, unit: a, placement: n}
products: {own: {title: Own, ports: [{port: 77, from: operators}]}}
endpoints: {office: {addresses: 10.50.9.0/24, traffic-to: a}}";
    let errors = rancher_topology::load(&topology("none", rest)).unwrap_err();
    assert_eq!(errors[0].message, "`a` has no port for clients");
}

#[test]
fn packages_need_a_route_to_the_internet() {
    for (keys, is_reported) in [("unit: a", false), ("unit: a, packages: a", true)] {
        let text = topology("none, public-address: false", &format!("  a: {{{keys}, placement: n}}"))
            .edited("name: rack", "name: rack, provider: aws")
            .edited("1.0/24", "1.0/24, zone: eu-west-1a");
        assert_eq!(validate(&text).findings.iter().any(|one| one.id == "aws-no-internet"), is_reported);
    }
}

#[test]
fn plan_does_not_propose_to_copy_the_data_of_several_voters() {
    let on = |nodes: &str| {
        topology("none", &format!("  etcd: {{product: etcd, unit: etcd, placement: [{nodes}]}}"))
            .edited("count: 3", "count: 6")
    };
    let out = with_files(&on("n-1, n-2, n-3"), &on("n-4, n-5, n-6"), "plan one two").out;
    assert_says(&out, "# STOP: move one member of etcd per update");
    assert!(!out.contains("move=etcd"), "{out}");
    assert!(out.contains("stays on n-1") && !out.contains("the update copies"), "{out}");
    let site = rendered(&on("n-4, n-5, n-6"));
    let tasks = crate::support::examples::file(&site.tree, "ansible/find-data.yaml");
    assert!(tasks.contains("the old members' addresses"));
    let single = with_files(&on("n-1"), &on("n-2"), "plan one two").out;
    assert!(single.contains("move=etcd") && single.contains("the update copies"), "{single}");
}

#[test]
fn only_a_single_replaced_member_counts_as_replicated() {
    let on = |nodes: &str| {
        topology("none", &format!("  etcd: {{product: etcd, unit: etcd, placement: [{nodes}]}}"))
            .edited("count: 3", "count: 6")
    };
    let diff = |nodes: &str| with_files(&on("n-1, n-2, n-3"), &on(nodes), "diff one two").out;
    assert!(!diff("n-1, n-2, n-4").contains("stays on"));
    assert_says(&diff("n-1, n-4, n-5"), "stays on n-2");
}

#[test]
fn plan_warns_about_a_renamed_service_without_a_health_check() {
    let named =
        |name: &str| topology("none", &format!("  {name}: {{unit: nginx, listen: 80, placement: n}}"));
    assert_says(&with_files(&named("web"), &named("site"), "plan one two").out, "may be interrupted: site");
}

/// Plans another placement of the service `s`. Each digit is a node.
fn plan_placement(keys: &str, from: &str, to: &str) -> String {
    let [old, new] = [from, to].map(|nodes| {
        let nodes: Vec<String> = nodes.chars().map(|digit| format!("n-{digit}")).collect();
        topology("docker-29", &format!("  s: {{{keys}, placement: [{}]}}", nodes.join(", ")))
            .edited("count: 3", "count: 6")
            .edited("2379-2380", "1024-65535")
    });
    with_files(&old, &new, "plan one two").out
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn plan_reports_the_members_that_leave() {
    let (patroni, cassandra) = ("unit: s, product: patroni", "unit: s, product: cassandra");
    for (keys, from, to, present, absent) in [
        (patroni, "123", "14", &["stays on n-2, n-3 and is not copied", "# STOP: first save"][..], "move="),
        (patroni, "123", "145", &["move=s"], "STOP"),
        (patroni, "123", "1", &["can lose data: s", "s leaves n-2, n-3", "active member stops"], "STOP"),
        (patroni, "123", "12", &["active member stops"], "DATA"),
        (patroni, "123", "124", &["active member stops", "leave=s"], "STOP"),
        (patroni, "12", "123", &["stay available"], "DATA"),
        (cassandra, "1234", "12", &["s leaves n-3, n-4"], "stay available"),
        (cassandra, "1234", "123", &["s leaves n-4"], "stay available"),
        ("unit: s, data: /srv/cache", "123", "1", &["stay available"], "DATA"),
        ("unit: s, product: memcached", "123", "1", &["stay available"], "DATA"),
        ("unit: s, product: etcd", "12345", "126", &["it moves to n-6, and"], "move="),
        ("unit: s, quorum: majority", "123", "145", &["# STOP: change one member"], "move="),
        ("unit: s, quorum: majority", "123", "124", &["its voters change"], "STOP"),
        ("image: 's:1', quorum: majority", "123", "456", &["# STOP: change one member"], "move="),
    ] {
        let out = plan_placement(keys, from, to);
        for words in present {
            assert_says(&out, words);
        }
        assert!(!out.contains(absent), "{keys}, {from} to {to}: {out}");
    }
}

#[test]
fn plan_and_products_print_the_restart_warning() {
    let vault =
        "  s: {product: vault, unit: s, placement: n, health: {probe: {tcp: 8200}}, files: {/etc/s: old}}";
    let old = topology("none", vault);
    let plan = |from, to| with_files(&old, &old.replace(from, to), "plan one two").out;
    assert_says(&plan("s: old", "s: new"), "s 1 to 3 without auto-unseal, it restarts sealed");
    assert_says(&plan("1.70", "1.71"), "all services stay available");
    assert_says(&with_files("", "", "products vault").out, "restart without auto-unseal");
}

#[test]
fn simulate_suggests_requires_for_the_client_of_a_lost_server() {
    let simulate =
        |services: &str| with_files(&topology("none", services), "", "simulate one --fail store").out;
    assert_says(
        &simulate(&STORE.edited(", requires: store", "")),
        "if app cannot work without store, add `requires",
    );
    assert!(!simulate(STORE).contains("note:"));
}
