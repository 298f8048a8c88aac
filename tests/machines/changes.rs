//! Planned changes of the shop.

use crate::shop::{PASSWORD, PROXY, Shop};
use crate::support::cli::assert_says;
use crate::support::visitor::get;

#[test]
fn services_change() {
    let mut shop = Shop::new();
    comes_up_from_nothing(&shop);
    shop.unnoticed("update without a change", |shop| {
        let printed = shop.update(&[&shop.secrets(PASSWORD)]);
        assert_eq!(printed.matches("changed=0").count(), 3, "{printed}");
    });
    shop.unnoticed("new image for two instances", takes_a_new_image);
    shop.event("environment of the database", |shop| {
        shop.edit("      POSTGRES_PASSWORD", "      TZ: UTC\n      POSTGRES_PASSWORD");
        shop.update(&[]);
        assert_eq!(shop.cluster.run("n-1", "docker exec db printenv TZ"), "UTC");
    });
    shop.event("secret rotated", |shop| {
        let before = shop.started("n-1", "db proxy");
        shop.update(&["-e", "{secrets: {CACHE_PASSWORD: rotated}}"]);
        assert_eq!(shop.cluster.run("n-3", "docker exec cache printenv PASSWORD"), "rotated");
        assert_eq!(shop.started("n-1", "db proxy"), before);
    });
    shop.event("port changed", |shop| {
        shop.edit("8080", "8081");
        shop.update(&[]);
        assert_says(&shop.cluster.run("n-3", "docker port app"), ":8081");
    });
    shop.event("proxy renamed", |shop| {
        shop.edit("  proxy:\n", "  web:\n");
        shop.update(&[]);
        assert_eq!(shop.cluster.run("n-1", "docker ps -aq --filter name=^proxy$"), "");
    });
}

fn comes_up_from_nothing(shop: &Shop) {
    let printed = shop.update(&["--check", "--diff", &shop.secrets(PASSWORD)]);
    assert_says(&printed, "+++ /etc/rancher-gen/compose.yaml");
    assert!(!printed.contains("a-long-password"), "{printed}");
    assert_eq!(shop.cluster.run("n-1", "find /etc /var/lib /run -maxdepth 1 -name 'rancher-gen*'"), "");
    shop.refused(&["-e", "{secrets: {DB_PASSWORD: 0123}}"], "in quotes for: DB_PASSWORD");
    shop.refused(&["-e", "{secrets: {CACHE_PASSWORD: x}}"], "secrets.env: DB_PASSWORD");
    assert_eq!(shop.cluster.run("n-1", "ls /etc/rancher-gen; docker ps -q"), "");

    let printed = shop.update(&[&shop.secrets(PASSWORD)]);
    assert!(!printed.contains("Differences"), "{printed}");
    shop.sold();
    assert_eq!(shop.cluster.stranger.inside(|| get(PROXY.parse().unwrap())), None);
    assert_eq!(shop.cluster.run("n-3", "stat -c %a /etc/rancher-gen/secrets.env"), "600");
    for reader in
        ["docker exec cache printenv PASSWORD", ". /etc/rancher-gen/secrets.env; echo \"$CACHE_PASSWORD\""]
    {
        assert_eq!(shop.cluster.run("n-3", reader), PASSWORD);
    }
}

fn takes_a_new_image(shop: &mut Shop) {
    for node in ["n-2", "n-3"] {
        shop.cluster.run(node, "docker tag lab/servers:1 lab/servers:2");
    }
    let before = shop.started("n-2", "cache");
    shop.edit("  app:\n    image: lab/servers:1", "  app:\n    image: lab/servers:2");
    shop.update(&[]);
    assert_eq!(shop.cluster.run("n-3", "docker inspect -f '{{.Config.Image}}' app"), "lab/servers:2");
    assert_eq!(shop.started("n-2", "cache"), before);
}

#[test]
fn nodes_change() {
    let mut shop = Shop::running();
    let three = shop.topology.clone();
    shop.event("node added", gets_a_node_more);
    shop.event("node removed", |shop| {
        shop.topology = three;
        assert_says(&shop.update(&[]), "n-4 runs on until you run there");
        shop.cluster.run("n-4", "/var/lib/rancher-gen/folder/install.sh --uninstall");
        assert_eq!(
            shop.cluster.run("n-4", "docker ps -q; ls /etc/rancher-gen /srv | xargs"),
            "/etc/rancher-gen: secrets.env /srv: cache"
        );
    });
    shop.cluster.replace("n-3", "10.50.1.13/24");
    // n-2 has the only application now, so n-3 has to come before it.
    shop.unnoticed("node replaced", |shop| {
        shop.edit("GREETING: hello", "GREETING: hi");
        assert_says(&shop.update(&[&shop.secrets(PASSWORD)]), "Nothing is installed on n-3");
    });
    shop.unnoticed("rule narrowed and service removed", loses_a_rule_and_a_service);
    shop.event("database moved", |shop| {
        shop.edit("PGHOST: 10.50.1.11", "PGHOST: 10.50.1.12");
        shop.edit("placement: n-1\n    publish: [\"5432", "placement: n-2\n    publish: [\"5432");
        shop.update(&["-e", "move=db"]);
        assert_eq!(shop.cluster.run("n-1", "docker ps -aq --filter name=^db$; cat /srv/db/PG_VERSION"), "15");
    });
}

/// The proxy learns of the new node from its file, and restarts last.
fn gets_a_node_more(shop: &mut Shop) {
    shop.cluster.add("n-4", "10.50.1.14/24");
    shop.edit("count: 3", "count: 4");
    shop.edit("[n-2, n-3]", "[n-2, n-3, n-4]");
    shop.edit("server n-3", "server n-4 10.50.1.14:8080 check\n            server n-3");
    shop.update(&[&shop.secrets(PASSWORD)]);
    shop.cluster.wait_for("n-4", "docker logs app 2>&1 | grep 'GET / .* 200'");
}

fn loses_a_rule_and_a_service(shop: &mut Shop) {
    shop.cluster.stranger.ip("-4 address flush dev eth0");
    shop.cluster.stranger.address("eth0", "10.50.1.71/24");
    let is_customer = |shop: &Shop| shop.cluster.stranger.inside(|| get(PROXY.parse().unwrap())).is_some();
    assert!(is_customer(shop));
    let before = shop.started("n-1", "db proxy");
    shop.edit("80/tcp, from: 10.50.1.64/28", "80/tcp, from: 10.50.1.70/32");
    shop.edit("placement: n\n", "placement: [n-2, n-3]\n");
    assert_says(&shop.update(&[]), "the data of cache stays in /srv/cache");
    assert!(!is_customer(shop));
    assert_eq!(shop.cluster.run("n-1", "docker ps -aq --filter name=^cache$"), "");
    assert_eq!(shop.started("n-1", "db proxy"), before);
}
