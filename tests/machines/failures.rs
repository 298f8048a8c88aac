//! Failures of the shop's updates and machines.

use crate::shop::{MACHINES, PROXY, Shop};
use crate::support::cli::assert_says;
use crate::support::examples::{onto, rendered};
use crate::support::tools::{program, run};
use crate::support::visitor::get;

const HEALTH: &str = "/var/lib/rancher-gen/folder/install.sh --health";

#[test]
fn updates_fail() {
    let mut shop = Shop::running();
    shop.cluster.ansible = "newest";
    shop.unnoticed("update that is not confirmed", locks_the_operator_out);
    shop.unnoticed("full disk", has_a_full_disk);
    shop.unnoticed("install.sh killed", is_killed);
    shop.unnoticed("update while the other instance is down", repairs_first);
    shop.unnoticed("crashing version", |shop| {
        shop.edit("ThreadingHTTPServer", "NoServer");
        let folder = tempfile::tempdir().unwrap();
        onto(&rendered(&shop.topology).tree, folder.path());
        // The installer gives up after 10 seconds instead of a minute.
        run(program("sed")
            .args(["-i", "s/^PATIENCE=.*/PATIENCE=10/"])
            .arg(folder.path().join("nodes/n-2/node.conf")));
        shop.cluster.refused(folder.path(), &[], "has no attribute 'NoServer'");
        shop.edit("NoServer", "ThreadingHTTPServer");
        shop.update(&[]);
    });
}

fn locks_the_operator_out(shop: &mut Shop) {
    let good = shop.topology.clone();
    shop.edit("22/tcp, from: 10.50.1.64/28", "22/tcp, from: 10.50.1.99/32");
    shop.edit("PRIMARY: ", "TZ: UTC\n      PRIMARY: ");
    let before = shop.started("n-1", "cache");
    shop.refused(&["-e", "way_back=3600"], "n-1 does not answer with its new firewall");
    // `one_node` waits for the timer.
    shop.cluster.run("n-1", "/etc/rancher-gen/iptables/firewall.sh way-back");
    assert_eq!(shop.started("n-1", "cache"), before);
    shop.cluster.run("n-2", "! grep 10.50.1.99 /etc/rancher-gen/iptables/rules.v4");
    shop.topology = good;
}

/// The disk is full when the files are copied, and then when they are installed.
fn has_a_full_disk(shop: &mut Shop) {
    shop.edit("GREETING: hello", "GREETING: hi");
    for (folder, message) in
        [("/var/lib/rancher-gen", "No space left on device"), ("/etc/rancher-gen", "Make room on the disk")]
    {
        let fill = format!(
            "set -e; cd {folder}; mount -t tmpfs -o size=2m tmpfs {folder}; tar --exclude=./update -c . | tar -C {folder} -x\n\
             ! cat /dev/zero >{folder}/fill"
        );
        shop.cluster.run("n-2", &fill);
        shop.refused(&[], message);
        shop.cluster.run("n-2", &format!("umount -l {folder}"));
        assert_eq!(shop.cluster.run("n-2", "docker exec app printenv GREETING"), "hello");
    }
    // The node has a copy of the new version now, and a check still compares with the installed one.
    assert_says(&shop.update(&["--check", "--diff"]), "- GREETING: \"hello\" + GREETING: \"hi\"");
}

/// `install.sh` is killed after it has written the files, and before systemd knows them.
fn is_killed(shop: &mut Shop) {
    let deadly = r#"cat >/usr/local/bin/systemctl <<'end'
#!/bin/bash
[ "$1" = daemon-reload ] || exec /bin/systemctl "$@"
rm "$0"
kill -9 "$(pgrep -of 'install.sh --secrets')"
end
chmod +x /usr/local/bin/systemctl"#;
    shop.cluster.run("n-2", deadly);
    shop.refused(&[], "rc: -9");
    shop.update(&[]);
    assert_eq!(shop.cluster.run("n-2", "docker exec app printenv GREETING"), "hi");
}

fn repairs_first(shop: &mut Shop) {
    shop.cluster.run("n-3", "docker stop app");
    shop.update(&["--limit", "n-2", "-e", "interrupt=app"]);
    shop.edit("GREETING: hi", "GREETING: welcome");
    shop.refused(&["--limit", "n-2"], "app is not healthy on n-3");
    shop.update(&[]);
    assert!(shop.started("n-3", "app") < shop.started("n-2", "app"));
}

#[test]
fn machines_fail() {
    let mut shop = Shop::running();
    shop.cluster.ansible = "newest";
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
        shop.refused(&[], "leave it out with: --limit");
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
