//! The Terraform files and the nodes' script for databases and caches.

use std::fs;
use std::process::Command;

use rancher_topology::product::member_scripts;

use crate::recordings::assert_recorded_state;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered, terraform_tree, without_docs};
use crate::support::fixtures::audit_terraform::Audited;
use crate::support::fixtures::databases::{SHOP, edited};
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;
use crate::support::tools::{feed, program, run};

#[test]
fn shellcheck_accepts_the_script_that_creates_users() {
    assert_eq!(feed(program("shellcheck").arg("-"), file(&terraform_tree(SHOP), "terraform/node.sh")), "");
}

#[test]
fn the_databases_have_the_recorded_state_and_the_cache_has_a_guard() {
    let folder = Folder::new(&without_docs(SHOP).tree);
    folder.check_format();
    let state = folder.applied(&[]);
    let ran = Audited::of(SHOP).audit(&state, &[]);
    assert_eq!(ran.code, Some(0), "{ran:?}");
    assert_eq!(state["values"]["outputs"]["secrets"]["value"], serde_json::json!([]));
    assert_recorded_state("databases", &state);
    a_cache_is_replaced_only_without_its_guard(&folder);
}

fn a_cache_is_replaced_only_without_its_guard(folder: &Folder) {
    let cache = "aws_elasticache_replication_group.sessions";
    let replace = format!("plan -target={cache} -replace={cache}");
    let refused = folder.terraform(&[], &replace).output().unwrap();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("prevent_destroy"), "{refused:?}");
    let text = fs::read_to_string(folder.path().join("caches.tf")).unwrap();
    assert!(!text.contains("RDS"), "{text}");
    let block: String = text.split_inclusive('\n').filter_map(|line| line.strip_prefix("    #   ")).collect();
    fs::write(folder.path().join("destroy_override.tf"), block).unwrap();
    assert!(run(&mut folder.terraform(&[], &replace)).contains("1 to destroy"));
}

#[test]
fn the_policies_for_many_users_stay_within_the_limit_of_iam() {
    for (count, is_exact) in [(45, true), (120, false)] {
        let each = |entry: &dyn Fn(u32) -> String| (0..count).map(entry).collect::<String>();
        let users = each(&|n| format!("user_{n}: {{password: {{secret: KEY_{n}}}}}, "));
        let variables = each(&|n| format!("V{n}: {{secret: KEY_{n}}}, "));
        let text = edited("users: {", &format!("users: {{{users}"))
            .edited("{PGHOST", &format!("{{{variables}PGHOST"));
        let rendered = rendered(&text);
        let state = Folder::new(&rendered.tree).applied(&[]);
        let policies: String = resources(&state, "aws_iam_role_policy")
            .map(|one| one["values"]["policy"].as_str().unwrap())
            .collect();
        assert!(policies.len() < 10_240, "{count}: {}", policies.len());
        assert_eq!(policies.contains("/shop/KEY_7\""), is_exact);
        assert_eq!(rendered.notes.concat().contains("every node may create missing secrets"), !is_exact);
    }
}

#[test]
fn another_voter_of_etcd_adds_the_member_that_one_refuses() {
    let etcdctl = r#"etcdctl() {
        if [ "$2" != list ]; then [ "$ETCDCTL_ENDPOINTS" = "https://$WILLING:2379" ]; return; fi
        for name in s1 s2 s3; do echo "1, started, $name, https://$name:2380, https://$name:2379, false"; done
    }
    ETCD_ADVERTISE_CLIENT_URLS=https://s1:2379 ETCD_INITIAL_ADVERTISE_PEER_URLS=https://s1:2380 MEMBER=s4 ADDRESS=s4"#;
    let text = "name: shop
nodes: {all: {os: debian-13, engine: docker-29, hosts: {s1: 10.0.0.1, s2: 10.0.0.2, s3: 10.0.0.3}}}
databases: {db: {engine: postgres-17, placement: all}}";
    let topology = rancher_topology::load(text).unwrap();
    let mut all_scripts = topology.service_ids().filter_map(|id| member_scripts(&topology, id));
    let scripts = all_scripts.find(|scripts| !scripts.add.is_empty()).unwrap();
    let script = [etcdctl, &scripts.setup, &scripts.add].join("\n");
    for (willing, is_added) in [("s1", true), ("s3", true), ("nobody", false)] {
        let output = Command::new("sh").args(["-ec", &script]).env("WILLING", willing).output().unwrap();
        assert_eq!(output.status.success(), is_added, "{willing}: {output:?}");
    }
}
