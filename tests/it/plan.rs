//! Command-line tests of `rancher-gen plan`.

use std::fs;

use serde_json::json;

use crate::support::cli::{assert_says, rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::fixtures::plan::{SHOP, as_json, plan};

#[test]
fn interruptions_come_first_and_commands_last() {
    let new = SHOP.edited("shop/db:1.0", "shop/db:1.1").edited("shop/app:1.0", "shop/app:2");
    let ran = plan(SHOP, &new, &[]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    let expected = "\
1 service is briefly down: db
1 dependent service is also down: app

INTERRUPTED  STEP  BECAUSE
db           2     its only container stops and starts again; app uses it
app          2     it needs db

STEP    NODE           WHAT HAPPENS
1       n-1, n-2, n-3  fetches images and packages
2       n-1            replaces db (1.0 -> 1.1)
3 to 4  n-2, n-3       replaces app (1.0 -> 2)

note: db stops first, because it has a writable volume. To avoid that, write
      `update: start-first` if two containers may write there at once, as with
      uploads

COMMANDS
rancher-gen deploy new.yaml

IN PLACE OF DEPLOY
rancher-gen render new.yaml --out rendered
(cd rendered/ansible && ansible-playbook site.yaml)
";
    assert_eq!(ran.out, expected);
}

#[test]
fn a_service_with_a_second_replica_stays_available() {
    let ran = plan(SHOP, &SHOP.edited("shop/app:1.0", "shop/app:2"), &[]);
    assert!(ran.out.starts_with("all services stay available\n\nSTEP "), "{}", ran.out);
    // Without a health check, the update does not wait for the first container.
    let old = SHOP.edited("    health: {probe: {tcp: 8080}}\n", "");
    let ran = plan(&old, &old.edited("shop/app:1.0", "shop/app:2"), &[]);
    assert!(ran.out.starts_with("1 service may be interrupted: app\n"), "{}", ran.out);
    assert!(ran.out.contains("app          2 to 3  it has no health check"), "{}", ran.out);
}

#[test]
fn a_client_beside_a_replaced_server_can_restart() {
    let with_proxy = |placement: &str| {
        let proxy = format!(
            "  front: {{image: 'proxy:1', placement: {placement}, after: app, health: {{probe: {{tcp: 80}}}}}}\n"
        );
        let old = SHOP.edited("services:\n", &format!("services:\n{proxy}"));
        plan(&old, &old.edited("shop/app:1.0", "shop/app:2"), &[]).out
    };
    let (one, two) = (with_proxy("n-2"), with_proxy("[n-2, n-3]"));
    assert!(one.starts_with("1 service may be interrupted: front\n"), "{one}");
    assert!(one.contains("it restarts if a dependency on its node gets another address"), "{one}");
    assert!(two.starts_with("all services stay available\n"), "{two}");
    assert_says(&two, "replaces app (1.0 -> 2); restarts front if a dependency gets another address");
}

#[test]
fn a_quorum_that_cannot_lose_a_member_is_named_with_each_step() {
    let pair =
        SHOP.edited("shop/db:1.0', placement: n-1", "shop/db:1.0', quorum: majority, placement: [n-1, n-2]");
    let ran = plan(&pair, &pair.edited("db:1.0", "db:1.1"), &[]);
    assert!(
        ran.out.contains("db           2, 3    only 1 of 2 containers stay up, and it needs 2"),
        "{}",
        ran.out
    );
    let three = pair.edited("[n-1, n-2]", "n");
    let ran = plan(&three, &three.edited("db:1.0', q", "db:1.1', health: {probe: {tcp: 5432}}, q"), &[]);
    assert!(ran.out.starts_with("all services stay available\n"), "{}", ran.out);
}

#[test]
fn a_database_that_moves_takes_its_data_with_it() {
    let moved = SHOP.edited("shop/db:1.0', placement: n-1", "shop/db:1.0', placement: n-2");
    let ran = plan(SHOP, &moved, &[]);
    let expected = "\
1 service is down while its data is copied: db
1 dependent service is also down: app
1 service may be interrupted: app
";
    assert!(ran.out.starts_with(expected), "{}", ran.out);
    for part in [
        "\nSTORED DATA\ndb: the update copies /srv/db from n-1 to n-2, and keeps the old folder\n",
        "\nrancher-gen deploy new.yaml --move db\n",
        "ansible-playbook site.yaml -e move=db)\n",
    ] {
        assert!(ran.out.contains(part), "{part}: {}", ran.out);
    }
    let unwrapped = ran.out.split_whitespace().collect::<Vec<_>>().join(" ");
    let advice = "DB_HOST points to n-1 (10.50.1.11), but db moves: use 10.50.1.12 to reach db";
    assert!(unwrapped.contains(advice), "{}", ran.out);
}

#[test]
fn secrets_that_a_node_did_not_need_before_are_named() {
    let secret = |node: &str| {
        SHOP.edited(
            "shop/db:1.0', placement: n-1",
            &format!("shop/db:1.0', environment: {{A: {{secret: PASSWORD}}}}, placement: {node}"),
        )
    };
    let ran = plan(&secret("n-1"), &secret("n-3"), &[]);
    assert!(ran.out.contains("\nNEW SECRET  NODE\nPASSWORD    n-3\n"), "{}", ran.out);
    assert!(
        ran.out.contains("site.yaml -e @../../secrets.yaml --ask-vault-pass -e move=db)\n"),
        "{}",
        ran.out
    );
    assert!(!plan(&secret("n-1"), &secret("n-1").edited("db:1.0", "db:2"), &[]).out.contains("SECRET"));
}

#[test]
fn an_engine_that_has_to_restart_is_named() {
    let routed = |networks: &str| {
        SHOP.edited("docker-20.10.24, ", &format!("docker-29, routed: [{networks}], "))
            .edited("debian-12", "debian-13")
    };
    let ran = plan(&routed(""), &routed("10.50.2.0/24"), &[]);
    assert!(ran.out.contains("\nssh root@10.50.1.13 systemctl restart docker #"), "{}{}", ran.err, ran.out);
    assert!(!plan(&routed("10.50.2.0/24"), &routed("10.50.3.0/24"), &[]).out.contains("restart docker"));
}

#[test]
fn adding_and_removing_nodes_is_planned() {
    let more =
        SHOP.edited("count: 3", "count: 4").edited("placement: [n-2, n-3]", "placement: [n-2, n-3, n-4]");
    let actions = |old: &str, new: &str| {
        let steps = as_json(old, new)["steps"].clone();
        let steps = steps.as_array().unwrap().iter();
        steps.map(|step| format!("{} {}", step["action"].as_str().unwrap(), step["node"])).collect::<Vec<_>>()
    };
    let grows = actions(SHOP, &more);
    assert_eq!(grows[0], "open firewalls null");
    assert!(grows.contains(&"install \"n-4\"".to_owned()), "{grows:?}");
    let shrinks = actions(&more, SHOP);
    assert_eq!(shrinks.last().unwrap(), "uninstall \"n-4\"");
    let ran = plan(&more, SHOP, &[]);
    let last = ran.out.lines().last().unwrap();
    assert_eq!(last, "ssh root@10.50.1.14 /var/lib/rancher-gen/folder/install.sh --uninstall");
}

#[test]
fn a_renamed_service_is_briefly_down() {
    let ran = plan(SHOP, &SHOP.edited("  proxy: {", "  web: {"), &[]);
    assert!(ran.out.starts_with("1 service is briefly down: web\n"), "{}", ran.out);
    assert!(ran.out.contains("removes proxy; starts web (1.0)\n"), "{}", ran.out);
}

#[test]
fn changed_configuration_files_get_separate_restart_steps() {
    let with = |text: &str| {
        let file = format!("    files: [{{path: /etc/app.conf, text: {text}}}]\n");
        SHOP.edited("    environment: {DB", &(file + "    environment: {DB"))
    };
    let steps = as_json(&with("old"), &with("new"))["steps"].clone();
    let steps = steps.as_array().unwrap().iter();
    let steps: Vec<_> = steps.map(|step| (step["action"].clone(), step["restarted"].clone())).collect();
    let (update, restart) = ((json!("update"), json!([])), (json!("restart"), json!(["app"])));
    assert_eq!(steps, [update.clone(), update, restart.clone(), restart]);
}

#[test]
fn a_folder_without_the_subfolder_of_the_installer_runs_no_job_again() {
    let folder = tempfile::tempdir().unwrap();
    let file = top().join("examples/three-servers/topology.yaml");
    let file = file.to_str().unwrap();
    assert_eq!(rancher_gen(folder.path(), &["render", file, "--out", "out"]).code, Some(0));
    for node in ["s1", "s2", "s3"].map(|name| folder.path().join("out/nodes").join(name)) {
        for entry in fs::read_dir(node.join("installer")).unwrap().map(Result::unwrap) {
            fs::rename(entry.path(), node.join(entry.file_name())).unwrap();
        }
    }
    let manifest = folder.path().join("out/.rancher-gen/manifest.json");
    fs::write(&manifest, fs::read_to_string(&manifest).unwrap().edited("/installer/", "/")).unwrap();
    assert_says(&rancher_gen(folder.path(), &["plan", "out", file]).out, "nothing to do");
}

#[test]
fn a_rendered_folder_can_replace_the_old_topology_file() {
    let folder = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| rancher_gen(folder.path(), arguments);
    let write = |text: &str| fs::write(folder.path().join("shop.yaml"), text).unwrap();
    write(SHOP);
    assert_eq!(run(&["render", "shop.yaml", "--out", "out"]).code, Some(0));
    assert_eq!(run(&["plan", "out", "shop.yaml"]).out, "nothing to do\n");
    let moved = SHOP.edited("shop/db:1.0', placement: n-1", "shop/db:1.0', placement: n-2");
    write(&moved);
    fs::write(folder.path().join("old.yaml"), SHOP).unwrap();
    assert_eq!(
        run(&["plan", "out", "shop.yaml"]).out,
        run(&["plan", "old.yaml", "shop.yaml"]).out.replace("rendered", "out")
    );
    // `render` also reports the data, with and without `--diff`.
    for arguments in [&["--diff"][..], &[]] {
        let stderr = run(&[&["render", "shop.yaml", "--out", "out"], arguments].concat()).err;
        assert!(
            stderr.contains("note: db moves from n-1 to n-2; its data in /srv/db stays on n-1"),
            "{stderr}"
        );
    }
    assert!(!run(&["render", "shop.yaml", "--out", "out"]).err.contains("db moves"));

    fs::remove_file(folder.path().join("out/.rancher-gen/topology.yaml")).unwrap();
    let ran = run(&["plan", "out", "shop.yaml"]);
    assert_eq!(ran.code, Some(2));
    assert!(ran.err.contains("rancher-gen plan HEAD:FILE FILE"), "{}", ran.err);
}

#[test]
fn a_renamed_node_keeps_its_containers() {
    let renamed = SHOP.edited("nodes: {n: ", "nodes: {m: ").edited(" n-", " m-").edited("[n-", "[m-");
    for step in as_json(SHOP, &renamed)["steps"].as_array().unwrap() {
        assert_eq!((&step["created"], &step["removed"]), (&json!([]), &json!([])), "{step}");
    }
}

#[test]
fn the_exit_code_says_whether_there_is_anything_to_do() {
    let same = plan(SHOP, &format!("# a comment more\n{SHOP}"), &[]);
    assert_eq!((same.code, same.out.as_str()), (Some(0), "nothing to do\n"), "{}", same.err);
    assert_eq!(plan(SHOP, &SHOP.edited("count: 3", "count: three"), &[]).code, Some(3));
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("new.yaml"), SHOP).unwrap();
    assert_eq!(rancher_gen_fed(folder.path(), &["plan", "-", "new.yaml"], SHOP).code, Some(0));
    assert_eq!(rancher_gen(folder.path(), &["plan", "gone.yaml", "new.yaml"]).code, Some(4));
}

#[test]
fn a_port_change_interrupts_clients_that_are_updated_in_another_step() {
    let old = SHOP.edited("publish: ['80:80'],", "publish: ['80:80'], environment: {APP_PORT: 8080},");
    let new = old.edited("8080:8080", "8081:8080").edited("port: 8080/tcp", "port: 8081/tcp");
    let interrupted = |new: &str| {
        let all = as_json(&old, new)["interruptions"].as_array().unwrap().clone();
        let of_ports = all.into_iter().filter(|one| one["reason"] == "port changes");
        of_ports.map(|one| json!([one["name"], one["first-step"], one["last-step"]])).collect::<Vec<_>>()
    };
    // The settings of the proxy change on n-1, before the first application does.
    assert_eq!(interrupted(&new.edited("APP_PORT: 8080", "APP_PORT: 8081")), [json!(["proxy", 2, 3])]);
    let both =
        new.edited("'8081:8080'", "'8080:8080', '8081:8080'").edited("APP_PORT: 8080", "APP_PORT: 8081");
    assert_eq!(interrupted(&both), Vec::<serde_json::Value>::new());
}

#[test]
fn commands_use_the_given_folder() {
    let folder = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| rancher_gen(folder.path(), arguments);
    let old = include_str!("../../templates/init/topology.yaml");
    fs::write(folder.path().join("old.yaml"), old).unwrap();
    fs::write(folder.path().join("new.yaml"), old.edited("app:1.4.2", "app:1.4.3")).unwrap();
    assert!(run(&["plan", "a b", "new.yaml"]).err.contains("a new cluster needs no plan"));
    assert_eq!(run(&["render", "old.yaml", "--out", "a b"]).code, Some(0));
    let out = run(&["plan", "a b", "new.yaml"]).out;
    let expected = "--out 'a b'\nterraform -chdir='a b/terraform' apply\n'a b/terraform/update.py'\n";
    assert!(out.ends_with(expected), "{out}");
}

#[test]
fn only_new_errors_stop_a_plan() {
    let broken = SHOP.edited("port: 5432/tcp", "port: 5433/tcp");
    let out = plan(SHOP, &broken, &[]).out;
    assert!(out.starts_with("new.yaml has 1 new error:\n  error[flow-not-admitted]"), "{out}");
    assert!(out.contains("COMMANDS\n# STOP") && !out.contains("stay available"), "{out}");
    assert!(!plan(&broken, &broken.edited("app:1.0", "app:2"), &[]).out.contains("# STOP"));
    let folder = tempfile::tempdir().unwrap();
    let ran = rancher_gen_fed(folder.path(), &["render", "-", "--out", "out"], &broken);
    assert!(ran.code == Some(1) && ran.err.contains("nothing was written"), "{}", ran.err);
}

#[test]
fn data_that_the_update_does_not_copy_stops_a_plan() {
    let old = SHOP.edited("shop/db:1.0", "postgres:16.4");
    let out = plan(&old, &old.edited("postgres:16.4", "postgres:17.6"), &[]).out;
    assert!(out.starts_with("1 service does not start with its data: db\n"), "{out}");
    assert!(out.contains("COMMANDS\n# STOP") && !out.contains("briefly"), "{out}");
}

#[test]
fn the_complete_command_has_the_option_of_each_obstacle() {
    let old = SHOP.edited("shop/db:1.0", "postgres:16.4");
    for (new, id, option, is_harmless) in [
        (old.edited("16.4", "17.6"), "data-format", " --leave db", false),
        (old.edited("db", "orders"), "data-elsewhere", " --leave orders", false),
        (old.edited("lan: 10.50.1.11", "lan: 10.50.1.21"), "data-elsewhere", " --move db", true),
        (
            old.edited("name: shop", "name: blog").edited("app:1.0", "app:2"),
            "other-cluster",
            " --adopt n-1,n-2,n-3",
            false,
        ),
    ] {
        let (printed, out) = (as_json(&old, &new), plan(&old, &new, &[]).out);
        let command = |option: &str| format!("rancher-gen deploy new.yaml{option}");
        assert_eq!(
            [&printed["obstacles"][0]["id"], &printed["obstacles"][0]["option"]],
            [id, option.trim()],
            "{out}"
        );
        assert_eq!(printed["complete-command"], command(option));
        assert!(out.contains(&command(option)) && out.contains("# STOP") != is_harmless, "{out}");
        assert_eq!(out.contains("the address of n-1"), is_harmless, "{out}");
        // A script that runs these commands reads no STOP.
        let last = printed["deploy-commands"].as_array().unwrap().last().unwrap();
        assert_eq!(*last, command(if is_harmless { option } else { "" }));
    }
}

#[test]
fn another_engine_version_needs_a_manual_step() {
    let [old, new] = ["29", "28"].map(|version| SHOP.edited("20.10.24", version));
    let out = plan(&old, &new, &[]).out;
    assert!(out.contains("# pool n: replace docker-29 with docker-28 yourself\n# install.sh"), "{out}");
}

#[test]
fn the_headline_agrees_with_the_warnings_below_it() {
    let etcd = |nodes: &str| {
        let head = SHOP.split("security-groups").next().unwrap().edited(", groups: n", "");
        head.edited("count: 3", "count: 6")
            + "services: {etcd: {product: etcd, unit: etcd, placement: ["
            + nodes
            + "]}}"
    };
    let moved =
        SHOP.edited("db:1.0', placement: n-1", "db:1.0', placement: n-2").edited("/srv/db", "/srv/pg");
    let modern = SHOP.edited("20.10.24", "29");
    for (old, new, line) in [
        (&*etcd("n-1, n-2, n-3"), etcd("n-4, n-5, n-6"), "can lose its quorum permanently: etcd"),
        (SHOP, moved, "does not start with its data: db"),
        (&modern, modern.edited("docker-29", "docker-28"), "read the warnings below"),
        (&modern, modern.edited("docker-29", "docker-29, routed: 10.50.2.0/24"), "Docker has to restart"),
    ] {
        let out = plan(old, &new, &[]).out;
        let headline = out.split("\n\n").next().unwrap();
        assert!(headline.contains(line), "{out}");
        assert!(!out.contains("is copied") && !out.contains("stay available"), "{out}");
        assert_eq!(headline.contains("STOP"), out.contains("# STOP"), "{out}");
    }
}

#[test]
fn another_certificate_restarts_its_service() {
    let with = |keys: &str| {
        let more = format!("active-passive: true\n    certificate: {{folder: /tls, {keys}}}");
        SHOP.edited("requires: db", &more)
    };
    let old = with("names: [a.example, b.example]");
    for keys in ["names: c.example", "names: a.example, owner: 7"] {
        let new = as_json(&old, &with(keys));
        assert_eq!(new["steps"][0]["restarted"], json!(["app"]), "{new}");
        assert_eq!(new["interruptions"][0]["reason"], "failover", "{new}");
    }
    let fewer_names = plan(&old, &with("names: a.example"), &[]).out;
    assert!(fewer_names.starts_with("all services stay available"), "{fewer_names}");
}
