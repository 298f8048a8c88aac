//! An upgrade, an undo, and the data of production for staging.

use std::fs;

use super::shop::{BOX, Shop, address};
use crate::support::cli::assert_says;

#[test]
fn an_upgrade_loses_no_write_and_can_be_undone() {
    let mut shop = Shop::new(&["d1"]);
    shop.start();
    assert_says(&shop.ends_with(1, "restore db --yes --undo"), "no data that a restore has set aside");
    shop.major = 16;
    assert_says(&shop.ends_with(1, "deploy --yes"), "add: --upgrade db");

    // A version that cannot start leaves the old data as it is.
    shop.cluster.build("d1", "postgres:16.1", "#!/bin/sh\nexit 1\n");
    let message = shop.ends_with(1, "deploy --yes --upgrade db");
    assert_says(&message, "Stopped on d1: db.");
    assert_says(&message, "rancher-gen rollback topology.yaml");
    shop.cluster.run("d1", "systemctl is-active rancher-gen-job@backup-db.timer");
    shop.ends_with(0, "rollback --yes");
    shop.expect(&shop.rows.clone());

    shop.build_database("d1");
    shop.write_during(|shop| drop(shop.ends_with(0, "deploy --yes --upgrade db")));
    assert_eq!(shop.cluster.run("d1", "cat /var/lib/docker/volumes/rows/_data/major"), "16");
    shop.ends_with(0, "status");
    shop.as_owner("delete from orders");

    assert_says(&shop.ends_with(1, "restore db --yes --undo"), "postgres:15.1 has written the data");
    shop.major = 15;
    // The job fails once, after the exchange. The repeated command must not exchange the data again.
    shop.more = "  migrate: {run: [sh, -c, 'mkdir /srv/tried && exit 1; true'], traffic-to: db, job: true}\n"
        .to_owned();
    shop.ends_with(1, "restore db --yes --undo");
    shop.ends_with(0, "restore db --yes --undo");
    let rows = shop.ask("d1", "select id from orders order by id").unwrap();
    let rows: Vec<u64> = rows.lines().map(|row| row.parse().unwrap()).collect();
    assert!(rows.len() > 2 && shop.rows.starts_with(&rows), "{rows:?} of {:?}", shop.rows);
}

#[test]
fn staging_gets_the_data_of_production_and_none_of_its_secrets() {
    let mut shop = Shop::new(&["d1", "d2"]);
    shop.more = format!(
        "allow: {{shared-bucket: Staging reads them}}\nenvironments:\n  production: {{}}\n  staging: {{nodes: {{n: {{hosts: {{d1: {}}}}}}}}}\n",
        address("d2")
    );
    let desk = shop.cluster.desk().to_owned();
    let of_production = fs::read_to_string(desk.join("secrets.env")).unwrap();
    fs::write(desk.join("staging.env"), of_production.replace("=of-", "=staging-")).unwrap();
    shop.ends_with(0, "deploy --yes --environment production --secrets secrets.env");
    shop.create_account();
    shop.ends_with(0, "run backup-db --environment production");
    let hash = shop.as_owner("select rolpassword from pg_authid where rolname = 'app'");

    let storage = || shop.cluster.run(BOX, "find /srv/shop.production -printf '%p %C@\\n' | sort");
    let before = storage();
    let restore =
        "restore db --yes --environment staging --secrets staging.env --from-environment production";
    assert_says(&shop.ends_with(1, restore), "BACKUP_PASSWORD does not open them. --from-secrets");
    let printed = shop.ends_with(0, &format!("{restore} --from-secrets secrets.env"));
    assert_says(&printed, "the account app of db has no password here");
    assert_eq!(storage(), before);
    assert_eq!(shop.cluster.run("d2", "docker exec db psql -U shop -Atc 'table orders'"), "1");
    assert_eq!(shop.ask("d2", "select 1"), None);
    let places = "/etc/rancher-gen /var/lib/rancher-gen /var/lib/docker/volumes /run/rancher-gen*";
    let search = format!("grep -rlsF -e of-production -e of-the-owner -e '{hash}' {places} || true");
    assert_eq!(shop.cluster.run("d2", &search), "");
}
