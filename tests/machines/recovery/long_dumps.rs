//! Dumps that do not load, and dumps from files.

use std::fs;

use super::shop::Shop;
use crate::support::cli::assert_says;

/// PostgreSQL keeps this index, and refuses it in a dump, which has an empty search path.
const INDEX: &str = "create function plain(bigint) returns bigint immutable language sql as 'select $1';
    create function key(bigint) returns bigint immutable language sql as 'select plain($1)';
    create index by_key on orders (key(id))";

/// The same fault in a table. Its row must not run as SQL when the table is missing.
const TABLE: &str =
    "create table names (name text, id bigint, key bigint generated always as (key(id)) stored);
    insert into names values ('O''Brien', 1)";

#[test]
fn a_dump_that_does_not_load_is_noticed_loaded_in_part_and_corrected() {
    let mut shop = Shop::new(&["d1"]);
    shop.start();
    shop.as_owner(INDEX);
    let (saved, desk) = (shop.rows.clone(), shop.cluster.desk().to_owned());
    assert_says(&shop.ends_with(1, "run backup-db"), "function plain(bigint) does not exist");
    shop.write();

    let refusal = shop.ends_with(1, "restore db --yes");
    assert_says(&refusal, "d1: the server does not accept the dump of db: ERROR: function plain");
    assert_says(&refusal, "--accept failed-statements");
    assert_says(&shop.ends_with(0, "restore db --yes --accept failed-statements"), "CREATE INDEX by_key");
    shop.expect(&saved);

    shop.as_owner(TABLE);
    let saved = shop.rows.clone();
    shop.ends_with(1, "run backup-db");
    let partly = "restore db --yes --accept failed-statements";
    assert_says(&shop.ends_with(1, partly), "public.names has 1 rows");
    shop.ends_with(0, &format!("{partly},backup-differs"));
    shop.expect(&saved);

    shop.ends_with(0, "restore db --fetch db.sql");
    assert_says(&shop.ends_with(2, "restore db --fetch db.sql"), "exists");
    let dump = fs::read_to_string(desk.join("db.sql")).unwrap();
    fs::write(desk.join("db.sql"), dump.replace("select plain(", "select public.plain(")).unwrap();
    shop.ends_with(0, "restore db --yes --from-file db.sql");
    shop.expect(&saved);
    assert_eq!(shop.as_owner("select name from names"), "O'Brien");

    // The database of another server comes as a file of pg_dump.
    let exported = shop.rows.clone();
    let export = shop.cluster.machines["d1"]
        .command("docker exec db pg_dump -U shop -Fc shop | gzip")
        .output()
        .unwrap();
    fs::write(desk.join("old.gz"), export.stdout).unwrap();
    let text = shop.cluster.run("d1", "docker exec db pg_dump -U shop shop");
    fs::write(desk.join("cut.sql"), &text[..text.len() / 2]).unwrap();
    shop.write();
    assert_says(
        &shop.ends_with(1, "restore db --yes --from-file cut.sql"),
        "expected the complete output of pg_dump",
    );
    shop.ends_with(0, "restore db --yes --from-file old.gz");
    shop.expect(&exported);
}

/// The program in the folder of the copy.
const COPY: &str = "/var/lib/rancher-gen/backups/db/copy/backup.sh";

#[test]
fn a_fetched_dump_and_a_copy_give_rows_back_and_leave_the_running_database_alone() {
    let mut shop = Shop::new(&["d1"]);
    shop.start();
    shop.as_owner("create database wiki;\n\\connect wiki\ncreate table pages as select 'saved' as text");
    let saved = shop.save();
    shop.as_owner("\\connect wiki\nupdate pages set text = 'later'");
    shop.change_password("second-one");
    shop.write();
    let (rows, desk) = (shop.rows.clone(), shop.cluster.desk().to_owned());
    let page = |shop: &Shop, database: &str| shop.as_owner(&format!("\\connect {database}\ntable pages"));

    assert_says(&shop.ends_with(0, "restore db --fetch shop.sql"), "its database shop");
    shop.ends_with(0, "restore db --fetch wiki.sql --database wiki");
    assert_says(
        &shop.ends_with(1, "restore db --fetch none.sql --database none"),
        "shop, template_postgis, wiki",
    );
    shop.as_owner("create database rescue");
    for file in ["shop.sql", "wiki.sql"] {
        shop.as_owner(&format!("\\connect rescue\n{}", fs::read_to_string(desk.join(file)).unwrap()));
    }
    assert_eq!([shop.as_owner("\\connect rescue\ntable orders"), page(&shop, "rescue")], ["1", "saved"]);
    let stored =
        "/etc/rancher-gen/backup.sh restic db dump latest /dump | docker exec -i db psql -U shop -d rescue";
    assert_says(&shop.cluster.run("d1", &format!("! {stored} 2>&1")), "so it has not run");

    assert_says(&shop.ends_with(0, "restore db --yes --beside"), &format!("{COPY} read-copy db"));
    // The check has its own scratch copy.
    shop.ends_with(0, "run check-backup-db");
    assert_eq!(shop.cluster.run("d1", &format!("{COPY} read-copy db -Atc 'table orders'")), "1");
    assert_says(&shop.ends_with(0, "status"), &format!("{COPY} remove-copy db"));
    shop.cluster.run("d1", &format!("{COPY} remove-copy db"));
    assert_eq!(shop.cluster.run("d1", "{ docker ps -a; docker volume ls; } | grep -c copy || true"), "0");
    assert!(!shop.ends_with(0, "status").contains("a copy"));
    shop.expect(&rows);
    assert_eq!(page(&shop, "wiki"), "later");

    shop.ends_with(0, "restore db --yes --from-file wiki.sql");
    shop.expect(&saved);
    assert_eq!(page(&shop, "wiki"), "saved");

    shop.ends_with(0, "restore db --yes --beside");
    shop.ends_with(0, "uninstall --yes");
    assert_eq!(shop.cluster.run("d1", "docker ps -aq"), "");
}

#[test]
fn a_full_storage_recovers_and_a_shorter_keep_is_refused() {
    let mut shop = Shop::new(&["d1"]);
    shop.cluster.run("box", "mount -t tmpfs -o size=64m tmpfs /srv");
    shop.start();
    let fill = "drop table if exists noise; create table noise as select md5(random()::text) from generate_series(1, 60000)";
    for day in ["-20 days", "-15 days", "-12 days", "-1 day"] {
        shop.as_owner(fill);
        shop.save_at(day);
    }
    let before = shop.own_backups();
    shop.as_owner(fill);
    shop.cluster.run("box", "mount -o remount,size=$(($(df -k --output=used /srv | tail -n1) + 300))k /srv");
    let message = shop.ends_with(1, "run backup-db");
    assert_says(&message, "seems to be full, and no backup was stored");
    assert_eq!(shop.own_backups(), before);

    let shorter = shop.topology(&["d1"], "d1").replace("keep: 30d", "keep: 7d");
    shop.cluster.deploy_fails(&shorter, "", "`keep` goes from 30d to 7d");
    shop.cluster.deploy(&shorter, "--accept shorter-keep");
    shop.cluster.ends_with(0, "run backup-db");
    // The first backup is the proven one.
    assert_eq!(shop.own_backups()[1..], [before[0].clone(), before[3].clone()]);

    shop.ends_with(0, "deploy --yes");
    shop.ends_with(0, "rollback --yes");
    shop.cluster.run("d1", "grep -E '^KEEP_DAYS=.?30' /etc/rancher-gen/backups/db/backup.conf");
}
