//! The effect of a new image on the data of a database.

use rancher_topology::rollout::data_changes;

use crate::support::examples::topology;
use crate::support::fixtures::products::file;

/// Two images, the effect of the step from the first to the second, and that of the step back.
const STEPS: &str = "
postgres:17.6          postgres:17.7                     -               -
postgres:17            postgres:17.7                     -               -
postgres:17.6          postgres:17.7-trixie              -               -
postgres:16.4          postgres:17.6-alpine              Unreadable      Unreadable
postgres:17.6          postgres:17.6-alpine              SortOrder       SortOrder
postgres:17-alpine     pgvector/pgvector:0.8.1-pg17      SortOrder       SortOrder
postgres:17.6          timescale/timescaledb:2.22.0-pg17 SortOrder       SortOrder
postgres:17-alpine3.21 postgis/postgis:17-3.5-alpine     -               -
postgres:17-alpine     shop/postgres:17                  -               -
postgres:17.5          postgres:17.6                     LibraryVersion  LibraryVersion
postgres:17.5          postgres:17.6-bookworm            -               -
postgres:16            pgvector/pgvector:pg16            LibraryVersion  LibraryVersion
postgres:17.6          mysql:8.4.6                       Unreadable      Unreadable
mysql:8.4.5            mysql:8.4.6-oracle                -               -
mysql:8.0.43           mysql:8.4.6                       OneWay          Unreadable
mysql:8.4.6            mysql:9                           OneWay          Unreadable
mysql:8.0.43           mysql:9.6.0                       Unreadable      Unreadable
mysql:5.7.44           mysql:8.4.6                       Unreadable      Unreadable
mysql:8.0              mysql:8                           UnknownVersion  UnknownVersion
mysql:8.0              mysql:latest                      UnknownVersion  UnknownVersion
mysql:8.4.6            mariadb:11.8.5                    Unreadable      Unreadable
mysql:5.7.44           mariadb:10.11.9                   SystemTables    Unreadable
mariadb:11.8.5         mariadb:11.8.6                    -               -
mariadb:10.6.20        mariadb:10.11.9                   SystemTables    Unreadable
mariadb:11.8.5         mariadb:12.3.3                    SystemTables    Unreadable
bitnami/mariadb:11.4   bitnami/mariadb:11.8              OneWay          Unreadable
shop/mariadb:1.4       shop/mariadb:1.5                  -               -
redis:8.0.2            redis:8.2.1-alpine                -               -
redis:7.2.11           redis:7.4.7                       OneWay          Unreadable
redis:7.4.7            redis:8.2.1                       OneWay          Older
redis:8.6.2            redis:8.8.0                       OneWay          Unreadable
redis:7.2.11           valkey/valkey:9.1.0               OneWay          Unreadable
redis:7.0.12           valkey/valkey:8.1.1               OneWay          Unreadable
redis:8.2.1            valkey/valkey:8.1.1               Unreadable      OneWay
redis:7-alpine         valkey/valkey:9                   Unreadable      Unreadable
valkey/valkey:8.1.1    valkey/valkey:9.0.3               OneWay          Unreadable
mongo:6                mongo:7                           OneWay          Older
mongo:7.0.34           mongo:8.0.23                      OneWay          Older
mongo:7.0.34           mongo:8.3.7                       Unreadable      Older
mongo:8.0.23           mongo:8.3.7                       OneWay          Older
cassandra:4.1.7        cassandra:5.0.2                   OneWay          Older
";

fn effect(old_image: &str, new_image: &str, keys: &str) -> String {
    let [old, new] = [old_image, new_image].map(|image| {
        topology(&file(&format!("services:\n  db: {{image: '{image}', placement: n-1, {keys}}}")))
    });
    match data_changes(&old, &new).into_iter().find_map(|change| change.mismatch) {
        Some(mismatch) => format!("{:?}", mismatch.kind),
        None => "-".to_owned(),
    }
}

#[test]
fn the_server_its_version_and_its_library_decide_about_the_data() {
    for line in STEPS.trim().lines() {
        let [old, new, forward, back] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            panic!("{line}")
        };
        assert_eq!([effect(old, new, ""), effect(new, old, "")], [forward, back], "{line}");
    }
}

#[test]
fn mariadb_upgrades_its_system_tables_only_with_a_variable() {
    for (keys, expected) in [
        ("environment: {MARIADB_AUTO_UPGRADE: '1'}", "OneWay"),
        ("environment: {MARIADB_AUTO_UPGRADE: '0'}", "SystemTables"),
        ("environment: {MARIADB_AUTO_UPGRADE: ''}", "SystemTables"),
        ("env-file: /etc/db.env", "OneWay"),
    ] {
        assert_eq!(effect("mariadb:11.8.5", "mariadb:12.3.3", keys), expected, "{keys}");
    }
}
