//! A new image on the data of a database: the answers of `deploy`, and of the rollback afterwards.

use super::{Simulation, deploy, deploy_request, options, rollback, version_of};

#[test]
fn a_deployment_and_its_rollback_follow_the_same_rule() {
    let (postgres, mysql) = ("/var/lib/postgresql/data", "/var/lib/mysql");
    for (old, new, folder, advised, can_go_back) in [
        ("postgres:17.5", "postgres:17.6", postgres, "", true),
        ("postgres:17.6", "postgres:17.6-alpine", postgres, "--upgrade db, --leave db", false),
        ("mysql:8.0.43", "mysql:8.4.6", mysql, "", false),
        ("mariadb:11.8.5", "mariadb:12.3.3", mysql, "MARIADB_AUTO_UPGRADE, --upgrade db, --leave db", false),
        ("redis:8.2.1", "valkey/valkey:9.1.0", "/data", "--leave db", false),
    ] {
        let [old, new] = [old, new].map(|image| {
            version_of(format!(
                "name: shop
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{a: 10.0.0.2}}}}}}
backups: {{to: /backups}}
services:
  db: {{image: '{image}', volumes: 'rows:{folder}', backup: '@daily'}}"
            ))
        });
        let nodes = Simulation::default();
        deploy(&nodes, &old, &options());
        let (outcome, plan) = deploy(&nodes, &new, &options());
        let mut found = vec!["MARIADB_AUTO_UPGRADE", "--upgrade db", "--leave db"];
        found.retain(|advice| plan.contains(advice));
        assert_eq!(found.join(", "), advised, "{plan}");
        assert_eq!(outcome.result.is_some(), advised.is_empty(), "{plan}");

        let mut leaving = options();
        leaving.leave.extend(["db".to_owned()]);
        assert_eq!(deploy(&nodes, &new, &leaving).0.result, Some(Ok(())));
        let (outcome, plan) = deploy_request(&nodes, &old, &rollback(), &options());
        assert_eq!(outcome.result.is_some(), can_go_back, "{plan}");
    }
}
