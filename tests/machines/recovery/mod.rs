//! The ways back to the right data. A client outside the cluster judges them.

mod long_dumps;
mod long_obstacles;
mod long_passwords;
mod long_tasks;
pub(crate) mod shop;

use std::fs;

use self::shop::{BOX, Shop};
use crate::support::cli::assert_says;

#[test]
fn a_backup_is_proven_at_once_its_failure_is_an_alert_and_a_restore_keeps_the_passwords() {
    let mut shop = Shop::new(&["d1"]);
    let hook = shop.cluster.webhook("10.50.1.70:8065");
    let secrets = shop.cluster.desk().join("secrets.env");
    fs::write(&secrets, fs::read_to_string(&secrets).unwrap() + &hook.secrets()).unwrap();
    shop.more = "alerts: {webhook: {secret: HOOK}, heartbeat: {secret: BEAT}, traffic-to: 'operator:8065'}\n"
        .to_owned();
    shop.start();
    shop.as_owner("create role former login password 'old'");
    assert_says(&shop.ends_with(0, "run backup-db"), "which has the recorded contents");
    let saved = shop.rows.clone();

    shop.write();
    shop.change_password("second-one");
    shop.as_owner("drop role former");
    shop.cluster.run(BOX, "mv /srv/shop /srv/elsewhere");
    shop.ends_with(1, "run backup-db");
    // The first three rounds after a boot do not count.
    shop.cluster.watch(&["d1"], 6);
    assert_says(&hook.texts().concat(), "job backup-db: its last run ended with exit code 1");
    assert_says(&shop.ends_with(1, "restore db --yes"), "Its repository does not exist");

    shop.cluster.run(BOX, "mv /srv/elsewhere /srv/shop");
    let printed = shop.ends_with(0, "restore db --yes");
    assert_says(&printed, "the account former of db has the password of the backup");
    assert!(!printed.contains("the account app"), "{printed}");
    shop.expect(&saved);
}
