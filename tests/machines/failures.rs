//! Failures of the shop's updates and machines.

use std::process::Stdio;

use crate::shop::{MACHINES, PROXY, Shop};
use crate::support::cli::assert_says;
use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::tools::{program, run};
use crate::support::visitor::get;

const HEALTH: &str = "/var/lib/rancher-gen/folder/install.sh --health";

#[test]
fn deployments_and_machines_fail() {
    let mut shop = Shop::running();
    shop.unnoticed("update that is not confirmed", locks_the_operator_out);
    shop.unnoticed("full disk", has_a_full_disk);
    shop.unnoticed("install.sh killed", is_killed);
    shop.unnoticed("update while the other instance is down", repairs_first);
    shop.unnoticed("crashing version", crashes);
    shop.unnoticed("two deployments at once, and Ctrl-C", is_locked);
    machines_fail(&mut shop);
}

fn crashes(shop: &mut Shop) {
    let good = shop.topology.clone();
    shop.edit("ThreadingHTTPServer", "NoServer");
    let before = shop.started("n-3", "app");
    let printed = shop.fails("", "has no attribute 'NoServer'");
    assert_says(&printed, "a service has kept crashing");
    assert_says(&printed, "rancher-gen rollback");
    assert_says(&shop.cluster.ends_with(1, "status"), "NOT HEALTHY");
    assert_says(
        &shop.cluster.ends_with(0, "rollback --yes"),
        "this undoes the deployment that did not finish",
    );
    assert_eq!(shop.started("n-3", "app"), before);
    shop.topology = good;
}

/// The first deployment waits on n-3 until the test ends it.
fn is_locked(shop: &mut Shop) {
    shop.edit("GREETING: welcome", "GREETING: hello");
    shop.cluster.write(&shop.topology);
    let slow = r#"cat >/usr/local/bin/systemctl <<'end'
#!/bin/bash
[ "$1" = reload ] || exec /bin/systemctl "$@"
touch /waits
while [ -e /waits ]; do sleep 0.5; done
end
chmod +x /usr/local/bin/systemctl"#;
    shop.cluster.run("n-3", slow);
    let first = shop
        .cluster
        .rancher_gen("deploy --yes")
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    shop.cluster.wait_for("n-3", "test -e /waits");
    shop.fails("", &format!("process {}", first.id()));
    assert_says(&shop.cluster.ends_with(0, "status"), "a deployment is running");
    let rendered_files = shop.cluster.desk().join("rendered");
    onto(&rendered_with_firewall_off(&shop.topology).tree, &rendered_files);
    shop.cluster.refused(&rendered_files, &[], &format!("process {}", first.id()));
    run(program("kill").args(["-INT", &first.id().to_string()]));
    let advice = String::from_utf8(first.wait_with_output().unwrap().stderr).unwrap();
    assert_says(&advice, "interrupted: the deployment is unfinished");
    shop.cluster
        .run("n-3", "pkill -f '^bash /run/rancher-gen-deployment'; rm /usr/local/bin/systemctl /waits");
    assert_says(&shop.deploy(""), "n-3 finishes an interrupted installation");
    assert_eq!(
        shop.cluster.run("n-3", "docker exec app printenv GREETING; ls -d /run/rancher-gen-deployment*"),
        "hello\n/run/rancher-gen-deployment.guard"
    );
}

fn locks_the_operator_out(shop: &mut Shop) {
    let good = shop.topology.clone();
    shop.edit("22/tcp, from: 10.50.1.64/28", "22/tcp, from: 10.50.1.99/32");
    shop.edit("PRIMARY: ", "TZ: UTC\n      PRIMARY: ");
    let before = shop.started("n-1", "cache");
    shop.fails("", "n-1 does not answer with its new firewall, so the earlier rules are back");
    assert_eq!(shop.started("n-1", "cache"), before);
    assert!(!shop.cluster.run("n-2", "cat /etc/rancher-gen/iptables/chains.v4").contains("10.50.1.99"));
    shop.topology = good;
    shop.deploy("");
}

/// The disk with the records is full, and then the one with the files.
fn has_a_full_disk(shop: &mut Shop) {
    shop.edit("GREETING: hello", "GREETING: hi");
    for folder in ["/var/lib/rancher-gen", "/etc/rancher-gen"] {
        let fill = format!(
            "set -e; cd {folder}; mount -t tmpfs -o size=2m tmpfs {folder}; tar -c . | tar -C {folder} -x\n\
             ! cat /dev/zero >{folder}/fill"
        );
        shop.cluster.run("n-2", &fill);
        shop.fails("", "Make room on the disk");
        shop.cluster.run("n-2", &format!("umount -l {folder}"));
        assert_eq!(shop.cluster.run("n-2", "docker exec app printenv GREETING"), "hello");
    }
}

/// `install.sh` is killed after it has written the files, and before the containers change.
fn is_killed(shop: &mut Shop) {
    let deadly = r#"cat >/usr/local/bin/systemctl <<'end'
#!/bin/bash
[ "$1" = reload ] || exec /bin/systemctl "$@"
rm "$0"
pkill -9 -f '^bash /run/rancher-gen-deployment'
end
chmod +x /usr/local/bin/systemctl"#;
    shop.cluster.run("n-2", deadly);
    shop.fails("", "error: the deployment has stopped");
    assert_says(&shop.deploy(""), "finishes an interrupted installation");
    assert_eq!(shop.cluster.run("n-2", "docker exec app printenv GREETING"), "hi");
}

fn repairs_first(shop: &mut Shop) {
    shop.cluster.run("n-3", "docker stop app");
    shop.edit("GREETING: hi", "GREETING: welcome");
    shop.fails("--skip n-3", "app is not healthy on n-3");
    shop.deploy("");
    assert!(shop.started("n-3", "app") < shop.started("n-2", "app"));
}

fn machines_fail(shop: &mut Shop) {
    for (name, command) in [
        ("Docker restarted", "systemctl restart docker"),
        ("Docker stopped and started", "systemctl stop docker docker.socket && systemctl start docker"),
    ] {
        shop.event(name, |shop| {
            shop.cluster.run("n-1", command);
            shop.cluster.wait_for("n-1", HEALTH);
        });
    }
    shop.event("power loss of one instance, and a late address", |shop| {
        shop.cluster.off("n-3");
        shop.fails("", "add: --skip n-3");
        let waits = "journalctl -u rancher-gen-firewall | grep 'waiting up to 60 s'";
        shop.cluster.on_with_late_address("n-3", "10.50.1.13/24", waits);
        shop.cluster.wait_for("n-3", HEALTH);
    });
    for (name, machines) in [("power loss of n-1", &MACHINES[..1]), ("power loss of all nodes", &MACHINES)] {
        shop.event(name, |shop| {
            for (node, _) in machines {
                shop.cluster.off(node);
            }
            for (node, _) in machines {
                shop.cluster.on(node);
            }
            for (node, _) in machines {
                shop.cluster.wait_for(node, HEALTH);
            }
        });
    }
    assert_eq!(shop.cluster.stranger.inside(|| get(PROXY.parse().unwrap())), None);
}
