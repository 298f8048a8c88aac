//! The take-over of a Compose project, with the real installer and a real Docker engine.

use std::fs;
use std::path::PathBuf;

use crate::support::cli::{assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::engine::Engine;
use crate::support::lab::script;
use crate::support::machine::{Machine, deadly, killed, rendered};
use crate::support::tools::run;

/// `db` has a named volume, and the image's anonymous one at `/data`.
const OLD: &str = "name: shop
x-app: &app {image: 'lab/app:1', command: /busybox sleep 600, stop_signal: KILL, restart: always}
services:
  db:
    <<: *app
    container_name: shop_db
    volumes: ['rows:/rows']
    networks: {default: {ipv4_address: 172.22.1.254}}
  web: {<<: *app, ports: ['8080:80'], restart: 'on-failure:3', depends_on: [db]}
volumes: {rows: {}}
networks: {default: {ipam: {config: [{subnet: 172.22.1.0/24}]}}}
";

const NEW: &str = "name: x
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {mgmt-host-1: {first-address: 10.0.1.10, os: debian-12, engine: docker-20.10.24, takes-over: shop}}
bridges: {shop: {cidr: 172.22.1.0/24}}
x-app: &app {image: 'lab/app:1', placement: mgmt-host-1, network: shop, command: /busybox sleep 600, stop-signal: KILL}
services:
  shop-db: {<<: *app, container-name: shop_db, aliases: db, volumes: ['shop_rows:/rows', 'files:/data']}
  web: {<<: *app, publish: '8080:80'}
";

/// Runs the commands of the units, and leaves the rest to the machine's stand-in for systemd.
const SYSTEMCTL: &str = r#"#!/bin/bash
unit() { sed -En "/^$1=/ { :a; /[\\]\$/ { N; ba }; s/^[^=]*=-?//; s/[$][$]/$/g; p }" "/etc/systemd/system/$2" | bash; }
case $* in
'start rancher-gen-network@'*) unit ExecStart "$2" || exit ;;
'start rancher-gen-managed.target' | 'reload rancher-gen-person.service') unit 'ExecStart(Pre)?' rancher-gen-person.service || exit ;;
esac
exec systemctl-stub "$@"
"#;

struct Host {
    machine: Machine,
    engine: Engine,
}

impl Host {
    /// Starts the old project, and writes a file into each volume of `db`.
    fn new() -> Self {
        let host = Self { machine: Machine::new(), engine: Engine::new() };
        let (bin, docker) = (host.machine.path("bin"), host.engine.command("docker"));
        let variables = docker
            .get_envs()
            .map(|(name, value)| format!("{}='{}' ", name.display(), value.unwrap().display()));
        script(
            &bin,
            "docker",
            &format!("#!/bin/bash\nexport {}\nexec docker \"$@\"\n", variables.collect::<String>()),
        );
        fs::rename(bin.join("systemctl"), bin.join("systemctl-stub")).unwrap();
        script(&bin, "systemctl", SYSTEMCTL);
        host.engine.image("lab/app:1", false);
        let file = host.machine.path("compose.yaml");
        fs::write(&file, OLD).unwrap();
        host.engine.docker(&["compose", "-f", file.to_str().unwrap(), "up", "-d"]);
        host.inside("shop_db", "echo row >/rows/a; echo file >/data/b; /busybox chown 7:8 /data /data/b");
        host
    }

    fn inside(&self, container: &str, commands: &str) -> String {
        self.engine.docker(&["exec", container, "/busybox", "sh", "-c", commands])
    }

    fn folder(&self, topology: &str) -> PathBuf {
        let node = rendered(topology, &["compose", "systemd", "install"], None, &self.machine.out());
        let edit = "sed -i 's|/usr/bin/docker|docker|g' node.conf systemd/*.service; sed -i 's/^STEADY=5/STEADY=0/' install.sh";
        run(self.engine.command("bash").current_dir(&node).args(["-ec", edit]));
        node
    }

    /// Returns the name, the state and the restart policy of each container.
    fn containers(&self) -> String {
        let format = "{{.Name}} {{.State.Status}} {{.HostConfig.RestartPolicy.Name}}:{{.HostConfig.RestartPolicy.MaximumRetryCount}}";
        run(self
            .engine
            .command("bash")
            .args(["-ec", &format!("docker inspect -f '{format}' $(docker ps -aq) | sort")]))
    }
}

#[test]
fn conflicts_and_missing_data_stop_the_installer_before_any_change() {
    let host = Host::new();
    host.engine.docker(&["stop", "shop_db"]);
    let (containers, files) = (host.containers(), host.machine.state());
    let refused = |old: &str, new: &str, expected: &[&str]| {
        let told = host.machine.refused(&host.folder(&NEW.replace(old, new)), &["--any-host"]);
        for words in expected {
            assert_says(&told, words);
        }
    };
    refused(
        ", takes-over: shop",
        "",
        &[
            "shop_db needs its name, but the container shop_db of the Compose project shop has it",
            "needs the volume shop_rows, but the container shop_db of the Compose project shop has it, and starts again",
            "web needs the port 8080/tcp",
            "overlaps 172.22.1.0/24 of the network shop_default",
            "write `takes-over: [shop]`",
        ],
    );
    refused("shop_rows:/rows", "rows:/rows", &["Write shop_rows:/rows under `volumes`"]);
    refused("shop_rows:/rows", "rows:/other", &["the volume rows does not exist", "(shop_rows)"]);
    refused("shop_rows:/rows", "/srv/no rows:/other", &["/srv/no rows does not exist"]);
    refused(", 'files:/data'", "", &["has data in an anonymous volume at /data", "add shop_db_data:/data"]);
    refused("'shop_rows:/rows', ", "", &["the volume shop_rows, which shop_db does not mount"]);
    refused("cidr: 172.22.1.0/24", "existing: true", &["`docker network create shop`"]);

    let told = host.machine.done(&host.folder(NEW), &["--any-host", "--inspect", "--result"]);
    for words in [
        "stop the container shop-web-1",
        "copy the anonymous volume of shop_db into the volume files",
        r#""takes-over":[["shop","shop_db, shop-web-1"]]"#,
    ] {
        assert_says(&told, words);
    }
    assert_eq!(host.containers(), containers);
    host.machine.is_as(&files, "on the disk");
}

#[test]
fn a_project_is_taken_over_with_its_data_and_handed_back() {
    let host = Host::new();
    let (machine, before, node) = (&host.machine, host.containers(), host.folder(NEW));
    // The second call of `cp` is the copy of the data.
    deadly(machine, "cp", 2);
    killed(machine, &node, &["--any-host"], "cp");
    assert_says(&machine.done(&node, &["--any-host"]), "copy the anonymous volume");
    assert_eq!(
        host.containers(),
        "/shop-web-1 exited no:0\n/shop_db running always:0\n/shop_db.taken-over exited no:0\n/web running always:0\n"
    );
    let read = "/busybox cat /rows/* /data/b; /busybox stat -c %u:%g /data /data/b";
    assert_eq!(host.inside("shop_db", read), "row\nfile\n7:8\n7:8");
    host.inside("shop_db", "echo later >/rows/c");
    assert_says(&machine.done(&node, &["--any-host"]), "nothing to do");

    fs::write(machine.path("t.yaml"), NEW).unwrap();
    run(host
        .engine
        .command("bash")
        .current_dir(machine.path(""))
        .args(["-ec", "docker inspect $(docker ps -aq) >live.json"]));
    let audit = rancher_gen(&machine.path(""), &["audit", "t.yaml", "live.json", "--node", "mgmt-host-1"]);
    assert_eq!(audit.code, Some(0), "{}", audit.out);

    // A later edit needs no old data, and replaces the network with another one of the same range.
    let edited = NEW
        .edited("24}}\nx-app", "24, ipv6: true}}\nx-app")
        .edited("'8080:80'", "'8080:80', volumes: 'cache:/cache'");
    assert_says(&machine.done(&host.folder(&edited), &["--any-host"]), "docker network rm rancher-gen_shop_");

    // An installed service only gets a warning.
    host.engine.docker(&[
        "run",
        "-d",
        "--name",
        "tool",
        "-v",
        "shop_rows:/rows",
        "lab/app:1",
        "/busybox",
        "sleep",
        "600",
    ]);
    assert_says(
        &machine.done(&node, &["--any-host", "--dry-run"]),
        "note: shop_db needs the volume shop_rows, but the container tool",
    );
    host.engine.docker(&["rm", "-f", "tool"]);

    // Without an old container there is no way back, so the node stays installed.
    let record = machine.path("var-lib/rancher-gen/taken-over");
    let lines = fs::read_to_string(&record).unwrap();
    fs::write(&record, format!("{lines}container\x1fc0ffee\x1fpruned\x1falways\x1ftrue\n")).unwrap();
    assert_says(&machine.refused(&node, &["--hand-back"]), "nothing was changed: pruned");
    fs::write(&record, lines).unwrap();

    // After a move, the old container would serve stale rows.
    host.engine.docker(&["stop", "shop_db"]);
    assert_says(&machine.done(&node, &["--moved", "shop-db", "shop_rows"]), "remove the container shop_db");
    assert_says(
        &machine.refused(&node, &["--hand-back", "--force"]),
        "the volume shop_rows has moved to another node",
    );
    assert_says(&machine.refused(&node, &["--any-host", "--force"]), "add: --leave shop-db");
    machine.done(&node, &["--any-host", "--leave", "shop-db"]);

    let told = machine.done("/var/lib/rancher-gen/folder".as_ref(), &["--hand-back"]);
    assert_says(&told, "Later changes are in the volume files");
    assert_eq!(host.containers(), before);
    assert_eq!(host.inside("shop_db", read), "row\nlater\nfile\n7:8\n7:8");
    assert_says(&host.inside("shop-web-1", "/busybox ping -c 1 db"), "172.22.1.254");
    assert_eq!(machine.enabled(), [""; 0]);
    // Compose accepts the network as its own again.
    host.engine.docker(&["compose", "-f", machine.path("compose.yaml").to_str().unwrap(), "up", "-d"]);
    assert_says(&machine.refused(&node, &["--any-host"]), "but the volume files has data too");
}
