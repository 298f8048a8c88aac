//! New passwords for a database container and for its backups. A client outside the cluster judges them.

use std::fs;

use super::shop::{BOX, Shop};
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;

/// It is healthy only while its password logs in.
const CLIENT: &str = "  web:
    image: lab/servers:1
    placement: app
    command: [sleep, infinity]
    stop-signal: SIGKILL
    traffic-to: db
    requires: db
    environment: {PGPASSWORD: {secret: PASSWORD}}
    health: {probe: {command: [/usr/lib/postgresql/15/bin/psql, -h, db, -U, shop, -c, select]}, interval: 1s, start-period: 5s}
";

#[track_caller]
fn deploy(shop: &Shop, code: i32, secrets: &str, options: &str) -> String {
    fs::write(shop.cluster.desk().join("new.env"), secrets).unwrap();
    shop.ends_with(code, &format!("deploy --yes --secrets new.env {options}"))
}

/// Returns those of the passwords that the database accepts.
fn working<'a>(shop: &Shop, passwords: &[&'a str]) -> Vec<&'a str> {
    let logs_in = |password: &&str| {
        let client = "/usr/lib/postgresql/15/bin/psql -h 10.50.1.21 -U shop -c select";
        let command = format!("docker exec -e 'PGPASSWORD={password}' client {client}");
        shop.cluster.machines[BOX].command(&command).output().unwrap().status.success()
    };
    passwords.iter().copied().filter(logs_in).collect()
}

/// Returns those of the passwords that open the repository.
fn opening<'a>(shop: &Shop, passwords: &[&'a str]) -> Vec<&'a str> {
    let opens = |password: &&str| {
        let command = format!(
            "set -a && . /etc/rancher-gen/secrets.env && BACKUP_PASSWORD='{password}' /etc/rancher-gen/backup.sh list db"
        );
        shop.cluster.machines["d1"].command(&command).output().unwrap().status.success()
    };
    passwords.iter().copied().filter(opens).collect()
}

#[test]
fn a_deployment_changes_the_stored_copy_of_a_password_and_its_rollback_changes_it_back() {
    const PASSWORDS: [&str; 4] = ["of-the-owner", r#"second $"\"#, "third", "by-hand"];
    const OF_BACKUPS: [&str; 3] = ["of-production", "second", "third"];
    let mut shop = Shop::new(&["d1", "app"]);
    shop.nodes.push("app");
    CLIENT.clone_into(&mut shop.more);
    shop.start();
    let saved = shop.save();

    let printed = deploy(&shop, 0, &format!("PASSWORD='{}'\nBACKUP_PASSWORD=second", PASSWORDS[1]), "");
    assert_says(&printed, "changes the password in db, and logs in with it");
    assert_eq!(
        (working(&shop, &PASSWORDS), opening(&shop, &OF_BACKUPS)),
        (vec![PASSWORDS[1]], vec!["second"])
    );

    shop.more = CLIENT.edited("[sleep, infinity]", "['false']");
    let printed = deploy(&shop, 1, "PASSWORD=third\nBACKUP_PASSWORD=third", "--rollback-on-failure");
    assert_says(&printed, "these secrets go back");
    CLIENT.clone_into(&mut shop.more);
    assert_eq!(working(&shop, &PASSWORDS), [PASSWORDS[1]]);
    shop.ends_with(0, "status");

    // The backup is from before both changes.
    shop.write();
    shop.ends_with(0, "restore db --yes");
    shop.expect(&saved);
    assert_eq!(
        (working(&shop, &PASSWORDS), opening(&shop, &OF_BACKUPS)),
        (vec![PASSWORDS[1]], vec!["second", "third"])
    );

    // The files that the restore has set aside have the password of their time.
    deploy(&shop, 0, "PASSWORD=third\nBACKUP_PASSWORD=of-production", "--accept old-secret");
    shop.ends_with(0, "restore db --yes --undo");
    assert_eq!(
        (working(&shop, &PASSWORDS), opening(&shop, &OF_BACKUPS)),
        (vec!["third"], vec!["of-production"])
    );
    assert_says(&deploy(&shop, 1, "PASSWORD=by-hand", "--skip d1"), "db is skipped");

    shop.as_owner("alter role shop password 'by-hand'");
    assert_says(&deploy(&shop, 1, "PASSWORD=unknown", ""), "--accept database-password");
    deploy(&shop, 0, "PASSWORD=by-hand", "");
    assert_eq!(working(&shop, &PASSWORDS), ["by-hand"]);

    let key = shop.cluster.run("d1", "ssh-keygen -qt ed25519 -N '' -f /tmp/unknown && cat /tmp/unknown");
    let secrets = format!("BACKUP_PASSWORD=third\nBACKUP_SSH_KEY='{key}\n'");
    assert_says(&deploy(&shop, 1, &secrets, "--accept backup-password"), "--accept backup-login");
    shop.save();
    assert_eq!(opening(&shop, &OF_BACKUPS), ["of-production"]);
}
