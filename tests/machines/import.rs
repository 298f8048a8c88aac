//! A running Compose project is imported, taken over and handed back.

use std::fs;

use crate::shop::{MACHINES, PEOPLE};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::tools::{feed, run};

const POSTGRES: &str = r#"#!/bin/bash
PATH=$PATH:/usr/lib/postgresql/15/bin
cd /pg && chown postgres . && chmod 700 .
exec setpriv --reuid=postgres --regid=postgres --clear-groups bash -c '
    test -e PG_VERSION || { initdb -N -A password --pwfile <(echo "$POSTGRES_PASSWORD") . && echo "host all all all password" >>pg_hba.conf; }
    exec postgres -D . -h 0.0.0.0 -k /tmp -F'
"#;

/// The name of the project and the password come from the shell, so no file has them. `app` has an anonymous volume.
const COMPOSE: &str = "services:
  db:
    image: lab/postgres:15
    restart: always
    stop_signal: SIGINT
    environment: [POSTGRES_PASSWORD]
    volumes: [data:/pg]
    ports: ['${PORT}:5432']
    healthcheck: {test: /usr/lib/postgresql/15/bin/pg_isready -h 127.0.0.1, interval: 1s, retries: 60}
  app:
    image: lab/volume:1
    restart: always
    environment: {URL: 'postgres://postgres:${POSTGRES_PASSWORD}@db:5432/postgres'}
    depends_on: {db: {condition: service_healthy}}
    networks: {default: {ipv4_address: 172.30.7.200}}
volumes: {data: }
networks: {default: {ipam: {config: [{subnet: 172.30.7.0/24}]}}}
";

#[test]
fn a_project_keeps_its_rows_through_the_take_over_and_back() {
    take_over_and_hand_back(&Cluster::new(&PEOPLE, &MACHINES[..1]));
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn the_newest_docker_client_imports_takes_over_and_hands_back() {
    let cluster = Cluster::new(&PEOPLE, &MACHINES[..1]);
    cluster.use_newest_client(MACHINES[0].0);
    take_over_and_hand_back(&cluster);
}

fn take_over_and_hand_back(cluster: &Cluster) {
    let (node, address) = (MACHINES[0].0, MACHINES[0].1.split('/').next().unwrap());
    cluster.build(node, "lab/postgres:15", POSTGRES);
    feed(
        &mut cluster.machines[node]
            .command("mkdir /srv/old && cd /srv/old && echo PORT=15432 >.env && cat >compose.yaml"),
        COMPOSE,
    );
    cluster.run(node, "cd /srv/old && POSTGRES_PASSWORD=hunter-42 docker compose -p shop up -d");
    cluster
        .run(node, "docker run -d --name other -p 7000:6379 lab/servers:1 redis-server --protected-mode no");
    let sql = |container: &str, statement: &str| {
        cluster.run(
            node,
            &format!(
                "docker exec {container} sh -c '/usr/lib/postgresql/15/bin/psql -Atq $URL -c \"{statement}\"'"
            ),
        )
    };
    sql("shop-app-1", "create table sold as select 1 as item");
    cluster.run(node, "docker exec shop-app-1 sh -c 'echo kept >/data/file'");
    // The running image loses its tag, and each login prints a greeting.
    cluster.build(node, "lab/postgres:15", &format!("{POSTGRES}# newer"));
    cluster.run(node, "sed -i '1i printf Welcome' /root/.bashrc");

    let mut import = cluster.operator.command(env!("CARGO_BIN_EXE_rancher-gen"));
    run(import
        .args(["import", "--from", address, "--ssh-config", "ssh_config", "--secrets", "secrets.yaml"])
        .current_dir(cluster.desk()));
    let topology = fs::read_to_string(cluster.desk().join("topology.yaml")).unwrap();
    for words in [
        "os: debian-12 engine: docker-20.10.24",
        "takes-over: shop",
        "older image",
        "volumes: shop_data:/pg",
        "the container other on",
    ] {
        assert_says(&topology, words);
    }
    assert!(!topology.contains("hunter"), "{topology}");

    assert_says(
        &cluster.ends_with(0, "deploy --yes --secrets secrets.yaml"),
        "remove the network shop_default",
    );
    let running = || cluster.run(node, "docker ps --format '{{.Names}}' | sort | xargs");
    assert_eq!(running(), "app db other");
    assert_eq!(sql("app", "insert into sold values (2); select sum(item) from sold"), "3");
    assert_eq!(cluster.run(node, "docker exec app cat /data/file"), "kept");
    cluster.run(node, "iptables -t mangle -S RANCHER-GEN-HOST");
    // The database is published too, but no client of it is known.
    for (port, is_open) in [(22, true), (7000, true), (15432, false)] {
        let mut connect = cluster.stranger.command("timeout");
        connect.args([
            if is_open { "20" } else { "3" },
            "bash",
            "-c",
            &format!("</dev/tcp/{address}/{port}"),
        ]);
        assert_eq!(connect.status().unwrap().success(), is_open, "{port}");
    }

    cluster.run(node, "! grep invalid /var/lib/rancher-gen/taken-over");
    cluster.run(node, "/var/lib/rancher-gen/folder/install.sh --hand-back");
    assert_eq!(running(), "other shop-app-1 shop-db-1");
    cluster.wait_for(node, "docker inspect -f '{{.State.Health.Status}}' shop-db-1 | grep -x healthy");
    assert_eq!(sql("shop-app-1", "select sum(item) from sold"), "3");
}
