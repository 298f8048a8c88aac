//! A private image, a secret file and a named volume, from the installation to the removal. The operator reaches the
//! nodes through a jump host.

use std::fs;

use crate::pair::Pair;
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::registry::{CONFIGURE, PASSWORD, push};
use crate::support::tools::{installed, run};

const TOPOLOGY: &str = "name: pair
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: 'gate:22'}}
nodes:
  n: {count: 2, first-address: 10.50.1.11, os: debian-12, engine: docker-20.10.24, interfaces: eth0}
  gate: {first-address: 10.50.1.20, os: debian-12, engine: none, interfaces: eth0, bastion: true}
services:
  nightly: {placement: n-1, run: [/bin/true], schedule: '@daily'}
  db: {placement: n-1, image: 'lab/idle:1', volumes: 'store:/data', stop-grace-period: 3m}
  app:
    placement: n-1
    image: 127.0.0.1:5000/app:1
    entrypoint: /busybox sleep 9999
    stop-signal: KILL
    user: 999
    secrets: TOKEN
    health: {probe: {command: [/busybox, test, -s, /run/secrets/TOKEN]}}
registries: {'127.0.0.1:5000': {user: deploy, password: {secret: PULL}}}
";

#[test]
fn secrets_rotate_and_volumes_move_and_stay() {
    let mut pair = Pair::new(2);
    pair.cluster.add("gate", "10.50.1.20/24");
    for program in ["registry/usr/bin/docker-registry", "docker/bin/busybox"] {
        let copy = format!("install /dev/stdin /root/$(basename {program})");
        run(pair.cluster.machines["n-1"].command(&copy).stdin(fs::File::open(installed(program)).unwrap()));
    }
    let on_first = |pair: &Pair, command: &str| pair.cluster.run("n-1", &format!("cd /root\n{command}"));
    on_first(&pair, &format!("{CONFIGURE}systemd-run /root/docker-registry serve /root/registry.yaml"));
    on_first(&pair, &format!("tar -c busybox | docker import - 127.0.0.1:5000/app:1; {}", push()));

    let out = pair.render(TOPOLOGY);
    let install = pair.cluster.copy("n-1", &out) + " --no-way-back";
    let refused =
        on_first(&pair, &format!("printf 'PULL=wrong\\nTOKEN=x\\n' >s; ! {install} --secrets s 2>&1"));
    assert_says(&refused, "and the password in PULL");
    assert_says(&refused, "no service was changed");
    let secrets = serde_json::json!({"PULL": PASSWORD, "TOKEN": PASSWORD});
    fs::write(pair.cluster.desk().join("secrets.json"), secrets.to_string()).unwrap();
    pair.cluster.deploy(TOPOLOGY, "--secrets secrets.json");
    let logins =
        pair.cluster.run("n-1", "journalctl -u ssh -o cat | grep -o 'Accepted .* from [0-9.]*' | sort -u");
    assert_eq!(logins, "Accepted publickey for root from 10.50.1.20");
    let token = "docker exec app /busybox cat /run/secrets/TOKEN";
    assert_eq!(on_first(&pair, token), PASSWORD);
    assert_says(&on_first(&pair, "systemctl show -p TimeoutStopUSec rancher-gen-person"), "4min 40s");
    assert_says(&on_first(&pair, &install), "nothing to do");
    let rotated = on_first(&pair, &format!("echo TOKEN=second >s; {install} --secrets s"));
    assert!(rotated.ends_with("Containers that were started: app"), "{rotated}");
    assert_eq!(on_first(&pair, token), "second");

    on_first(&pair, "docker exec db sh -c 'echo kept >/data/file'");
    pair.cluster.off("n-1");
    pair.cluster.on("n-1");
    pair.cluster.wait_for("n-1", &format!("{token} | grep -x second"));

    // Six later versions lack the image, so no rollback needs it. The others were not pulled.
    let moved = TOPOLOGY.edited("db: {placement: n-1", "db: {placement: n-2");
    pair.cluster.deploy_fails(&moved, "", "db has data in the volume store on n-1");
    on_first(&pair, "docker tag 127.0.0.1:5000/app:1 127.0.0.1:5000/app:2");
    let moved = moved.replace("app:1", "app:2");
    assert!(!pair.cluster.deploy(&moved, "--move db").contains("removed"));
    let timer =
        on_first(&pair, "journalctl -b -o cat -u rancher-gen-job@nightly.timer | cut -d' ' -f1 | xargs");
    assert!(timer.ends_with("Stopped Started"), "{timer}");
    assert_says(&pair.cluster.ends_with(1, "rollback --yes"), "A rollback moves no data");
    for value in ["5m", "6m", "7m", "8m"] {
        assert!(!pair.cluster.deploy(&moved.replace("3m", value), "").contains("removed"));
    }
    assert_says(
        &pair.cluster.deploy(&moved.replace("3m", "4m"), ""),
        "removed old images: 127.0.0.1:5000/app:1 done",
    );
    assert_eq!(pair.cluster.run("n-2", "docker exec db cat /data/file"), "kept");
    on_first(
        &pair,
        &format!("{install} --uninstall && docker volume inspect store && ! ls /var/lib/rancher-gen/secrets"),
    );
}
