//! The applied configuration: its state, its audit, and the nodes' script.

use std::fs;

use serde_json::json;

use crate::support::cli::rancher_gen;
use crate::support::database_state::{STATE, values};
use crate::support::examples::rendered;
use crate::support::fixtures::databases::{SHOP, edited};
use crate::support::terraform::Folder;
use crate::support::terraform_state::resources;
use crate::support::tools::run;

#[test]
fn each_engine_gets_its_own_settings() {
    for (address, expected) in [
        (
            "aws_db_instance.store",
            json!({"engine_version": "17", "port": 5432, "username": "postgres", "backup_window": "23:00-00:00"}),
        ),
        ("aws_db_parameter_group.store", json!({"family": "postgres17", "parameter": []})),
        ("aws_db_instance.blog", json!({"engine_version": "11.4", "port": 3306, "username": "admin"})),
        (
            "aws_elasticache_replication_group.sessions",
            json!({"port": 6379, "num_cache_clusters": 2, "parameter_group_name": "default.valkey8"}),
        ),
    ] {
        for (key, value) in expected.as_object().unwrap() {
            assert_eq!(&values(address)[key], value, "{address} {key}");
        }
    }
    assert_eq!(STATE["values"]["outputs"]["secrets"]["value"], json!([]));
}

#[test]
fn audit_compares_the_settings() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("state.json"), STATE.to_string()).unwrap();
    let audit = |text: &str| {
        fs::write(folder.path().join("shop.yaml"), text).unwrap();
        rancher_gen(folder.path(), &["audit", "shop.yaml", "state.json"])
    };
    let equal = audit(SHOP);
    assert_eq!(equal.code, Some(0), "{}{}", equal.out, equal.err);
    for (from, to, fact) in [
        ("tls: true", "tls: false", "TLS required"),
        ("8.2, tls: true", "8.2, tls: false", "TLS required"),
        ("valkey-8.2", "valkey-9.0", "version"),
        ("days: 14", "days: 7", "days of backups"),
        ("Mon:01:30", "mon:02:00", "maintenance window"),
    ] {
        let ran = audit(&edited(from, to));
        assert!(ran.code == Some(1) && ran.out.contains(fact), "{to}: {}", ran.out);
    }
}

#[test]
fn a_cache_is_replaced_only_without_its_guard() {
    let folder = Folder::new(&rendered(SHOP).tree);
    let cache = "aws_elasticache_replication_group";
    let replace = format!("plan -target={cache}.sessions -replace={cache}.sessions");
    let steps = format!("init -backend=false && apply -auto-approve -target={cache}.sessions && {replace}");
    let refused = folder.terraform(&[], &steps).output().unwrap();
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
            .replace("{PGHOST", &format!("{{{variables}PGHOST"));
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
