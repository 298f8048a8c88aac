//! Today's program takes over three servers that a release has deployed, with their mesh, database and backups.

use super::shop::{SECRETS, Shop};
use crate::hardening::assert_sandboxed;
use crate::released::{assert_replays, run_released};
use crate::support::cli::assert_says;
use crate::support::fixtures::released::assert_keeps_keys;
use crate::support::tools::run;

/// The processes and keys that an upgrade of rancher-gen has to leave alone.
const RUNNING: &str = "systemctl show -p MainPID patroni etcd docker && docker inspect -f '{{.Id}} {{.State.StartedAt}}' web && \
    cat /sys/class/net/rgen-mesh/ifindex && wg show rgen-mesh public-key";

/// The line that a cluster from before the container firewall lacks.
const FIREWALL: &str = "container-firewall: enforce\n";

#[test]
fn three_servers_of_0_1_6_report_and_then_enforce_without_a_lost_order() {
    let mut shop = Shop::new();
    shop.edit(FIREWALL, "");
    run_released(&shop.cluster, "0.1.6", &format!("deploy --yes {SECRETS}"));
    shop.open();

    shop.edit("mesh:", "container-firewall: report\nmesh:");
    shop.deploy("");
    shop.await_order("");
    shop.assert_whole();
    assert!(!shop.cluster.ends_with(0, "status").contains("traffic-to"));

    let running = |shop: &Shop| shop.cluster.run("s1", RUNNING);
    let before = running(&shop);
    shop.edit("container-firewall: report\n", FIREWALL);
    assert_says(&shop.deploy(""), "all services stay available");
    shop.await_order("");
    shop.assert_whole();
    assert_eq!(running(&shop), before);
    for server in shop.servers.keys() {
        shop.cluster.run(server, "bash /var/lib/rancher-gen/folder/probe.sh");
    }
}

#[test]
fn three_servers_of_0_1_6_keep_their_mesh_leader_orders_and_backups() {
    let mut shop = Shop::new();
    // With these keys, no new default restarts a member.
    shop.edit(FIREWALL, "edition: 2027\n");
    shop.edit("backup: \"15 3 * * *\"", "backup: {schedule: \"15 3 * * *\", archive: false}");
    let released = |shop: &Shop, words: &str| run_released(&shop.cluster, "0.1.6", words);
    let running = |shop: &Shop| -> Vec<String> {
        shop.servers.keys().map(|server| shop.cluster.run(server, RUNNING)).collect()
    };
    released(&shop, &format!("deploy --yes {SECRETS}"));
    shop.open();
    let roles = shop.assert_whole();
    shop.customer.leave_all();
    released(&shop, "run backup-db");
    assert_replays(&shop.cluster, "0.1.6", "restart db", "restart");
    let (before, status) = (running(&shop), released(&shop, "status --format json"));

    assert_says(&shop.deploy(""), "all services stay available");
    assert_eq!(running(&shop), before);
    assert_eq!(shop.assert_whole()[0], roles[0]);
    let now = run(&mut shop.cluster.rancher_gen("status --format json"));
    let [status, now] = [status, now].map(|text| serde_json::from_str(&text).unwrap());
    assert_keeps_keys("status", &status, &now);

    // The release's backup brings the orders back.
    shop.cluster.run(&roles[0], "runuser -u postgres -- psql -p 15432 shop -c 'delete from orders'");
    assert_ne!(shop.lost_orders(), [0; 0]);
    shop.cluster.ends_with(0, "restore db --yes");
    let roles = shop.assert_whole();

    // A new member joins the mesh and the quorum that the release has founded.
    shop.open();
    shop.discard(&roles[2]);
    shop.rent();
    assert_says(&shop.deploy(""), "gets its vote in db-etcd");
    shop.assert_whole();
}

#[test]
fn three_servers_of_0_1_6_take_the_defaults_without_a_lost_order() {
    let mut shop = Shop::new();
    shop.edit(FIREWALL, "");
    run_released(&shop.cluster, "0.1.6", &format!("deploy --yes {SECRETS}"));
    shop.open();
    let untouched = |shop: &Shop| -> Vec<String> {
        let command = "systemctl show -p MainPID docker haproxy && docker inspect -f '{{.Id}} {{.State.StartedAt}}' web";
        shop.servers.keys().map(|server| shop.cluster.run(server, command)).collect()
    };
    let containerd = |shop: &Shop| shop.cluster.run("s1", "systemctl show -P MainPID containerd");
    let (before, former_containerd) = (untouched(&shop), containerd(&shop));

    shop.edit("mesh:", "container-firewall: off\nmesh:");
    assert_says(&shop.deploy(""), "turns off ssh passwords");
    shop.await_order("");
    let roles = shop.assert_whole();
    assert_eq!(untouched(&shop), before);
    assert_ne!(containerd(&shop), former_containerd);
    assert_sandboxed(&shop.cluster, &roles[0], &["etcd", "patroni", "rancher-gen-database"]);

    // The backups, the mesh, the watcher and a failover work in their sandboxes too.
    shop.cluster.off(&roles[0]);
    shop.await_order(&roles[0]);
    shop.cluster.on(&roles[0]);
    shop.assert_whole();
    shop.customer.leave_all();
    shop.cluster.ends_with(0, "run backup-db");
    shop.cluster.ends_with(0, "run check-backup-db");
    shop.cluster.watch(&[&roles[0]], 1);
    shop.cluster.ends_with(0, "status");
}
