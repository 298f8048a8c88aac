//! Five short files of a user who ignores all warnings. Each keeps its data, and takes no undeclared connection.

use std::fs;

use crate::backups::ENTRYPOINT;
use crate::safe_defaults::advised;
use crate::shop::PEOPLE;
use crate::support::cluster::Cluster;
use crate::support::edit::Edit as _;

const FILE: &str = "name: shop
nodes: {n: {hosts: {node: 10.50.1.11}, os: debian-12, engine: docker-20.10.24}}
endpoints: {operator: {addresses: 10.50.1.70, traffic-to: 'n:22'}}
services:
  other: {image: 'lab/idle:1'}
  store: {environment: {RELEASE: one, POSTGRES_USER: shop, POSTGRES_PASSWORD: {secret: DB}}, KEYS}
";

/// A server, with the commands that write and read `kept` in its container.
struct Server {
    image: &'static str,
    script: &'static str,
    /// The `VOLUME` of its image.
    volume: &'static str,
    port: u16,
    write: &'static str,
    read: &'static str,
}

const POSTGRES: Server = Server {
    image: "postgres:15",
    script: ENTRYPOINT,
    volume: "/var/lib/postgresql/data",
    port: 5432,
    write: "psql -h 127.0.0.1 -U shop -c \"create table notes as select 'kept'\"",
    read: "psql -U shop -Atc 'select * from notes'",
};

const REDIS: Server = Server {
    image: "redis:7.0",
    script: "#!/bin/sh\nexec /usr/bin/redis-server --dir /data --protected-mode no\n",
    volume: "/data",
    port: 6379,
    write: "redis-cli set note kept",
    read: "redis-cli get note",
};

/// No product has this image, so only its `VOLUME` tells of its data.
const UNKNOWN: Server = Server {
    image: "notes:1",
    script: "#!/bin/bash\ntrap exit TERM\npython3 -m http.server 8000 & wait\n",
    volume: "/data",
    port: 8000,
    write: "sh -c 'echo kept >/data/note'",
    read: "cat /data/note",
};

#[test]
fn each_keeps_its_data_and_blocks_undeclared_connections() {
    for (server, keys) in [
        (POSTGRES, ""),
        (POSTGRES, "publish: '5432:5432', volumes: 'rows:/var/lib/postgresql/data'"),
        (REDIS, "publish: '6379:6379'"),
        (UNKNOWN, "listen: 8000"),
        (UNKNOWN, "listen: 8000, volumes: '/srv/notes:/data'"),
    ] {
        let mut cluster = Cluster::new(&PEOPLE, &[("node", "10.50.1.11/24")]);
        cluster.makes_decisions = false;
        cluster.build("node", "server:1", server.script);
        let Server { image, volume, port, write, read, .. } = server;
        cluster.run(
            "node",
            &format!("docker commit -c 'VOLUME {volume}' $(docker create server:1 true) {image}"),
        );
        fs::write(cluster.desk().join("secrets.env"), "DB=a-long-password\n").unwrap();

        let file = deploy_as_advised(&cluster, FILE.edited("KEYS", &format!("image: '{image}', {keys}")));
        cluster.wait_for("node", &format!("docker exec -e PGPASSWORD=a-long-password store {write}"));
        let container = || cluster.run("node", "docker inspect -f '{{.Id}}' store");
        let first = container();
        cluster.deploy(&file.edited("RELEASE: one", "RELEASE: two"), "");
        assert_ne!(container(), first, "{file}");
        cluster.wait_for("node", &format!("docker exec store {read} | grep -x kept"));

        let address = cluster.run(
            "node",
            "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' store",
        );
        let connect = |host: &str| format!("timeout 2 bash -c ': </dev/tcp/{host}/{port}'");
        cluster.wait_for("node", &connect(&address));
        for host in [address.as_str(), "10.50.1.11"] {
            cluster.run("node", &format!("docker exec other true && ! docker exec other {}", connect(host)));
        }
        let of_stranger = cluster.stranger.command("bash").args(["-c", &connect("10.50.1.11")]).status();
        assert!(!of_stranger.unwrap().success(), "{file}");
    }
}

/// Makes only the edits that errors and refusals ask for, and returns the deployed file.
fn deploy_as_advised(cluster: &Cluster, mut file: String) -> String {
    loop {
        cluster.write(&file);
        let output = cluster.rancher_gen("deploy --yes --secrets secrets.env").output().unwrap();
        if output.status.success() {
            return file;
        }
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if printed.contains("data-without-volume") && !file.contains("volumes") {
            file = file
                .edited("store: {", &format!("store: {{volumes: '{}', ", advised(&printed, "/srv/store:")));
        } else {
            assert!(printed.contains("backups: none") && !file.contains("backups"), "{file}\n{printed}");
            file += "backups: none\n";
        }
    }
}
