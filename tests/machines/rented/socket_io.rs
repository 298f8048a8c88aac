//! `examples/socket-io`, with the real packages of npm. Socket.IO's own client judges from the internet.

use std::fs;
use std::process::Command;

use super::lab::{Lab, Process, SERVERS};
use crate::support::builder::BUILDER;
use crate::support::cli::assert_says;
use crate::support::cluster::{System, on_machines};
use crate::support::edit::Edit as _;
use crate::support::examples::top;
use crate::support::tools::{installed, program, run};

/// Gives the builder a stand-in for the image `node`, whose npm has all packages in its cache.
fn add_base_image(lab: &Lab) {
    let (node, packages) = (on_machines("node"), on_machines("socket-io"));
    let commands = format!(
        r#"mkdir /tmp/base && cd /tmp/base && cp -a {node}/usr {packages}/cache . &&
        printf '%s\n' 'FROM lab/servers:1' 'COPY . /' 'RUN useradd node' \
            "ENV npm_config_offline=true npm_config_cache=/cache npm_config_registry=$(cat {packages}/registry)" |
            docker build -q -t node:26-slim -f - ."#
    );
    lab.cluster.run(BUILDER, &commands);
}

fn client(lab: &Lab, action: &str) -> Command {
    let mut command = lab.cluster.stranger.command("node");
    command.arg(top().join("tests/machines/rented/socket_io.cjs")).arg(action);
    command.args(SERVERS[..2].iter().map(|server| server.public[0]));
    command.env("NODE_PATH", installed("socket-io/node_modules")).current_dir(lab.cluster.desk());
    command
}

#[test]
fn long_polling_websockets_and_the_assets_of_both_versions_work_with_two_replicas() {
    let mut lab = Lab::new();
    lab.cluster.add_builder(System::Debian12, "198.51.100.201/4");
    add_base_image(&lab);
    let (cluster, example) = (&lab.cluster, top().join("examples/socket-io"));
    fs::remove_file(cluster.desk().join("app/busybox")).unwrap();
    run(program("cp").arg("-r").arg(example.join("app")).arg(cluster.desk()));
    SERVERS[..2].iter().for_each(|server| lab.trust_pebble(server));
    lab.point("chat", &[SERVERS[0].public[0], SERVERS[1].public[0]]);
    let file = fs::read_to_string(example.join("topology.yaml"))
        .unwrap()
        .edited("debian-13", "debian-12")
        .edited("docker-29", "docker-20.10.24")
        + "acme: https://198.51.100.250:14000/dir\n";

    cluster.deploy(&file.edited("    sticky: true\n", ""), "");
    assert_says(&run(&mut client(&lab, "polling")), "failed:400");
    cluster.deploy(&file, "");
    assert_eq!(run(&mut client(&lab, "polling")), "polling:chat-1 polling:chat-2\n");
    assert_eq!(run(&mut client(&lab, "upgrade")), "websocket:chat-1 websocket:chat-2\n");

    let visitors = Process::visitors(&mut client(&lab, "browse"));
    let style = fs::read_to_string(example.join("app/src/style.css")).unwrap();
    let page = || lab.page(SERVERS[0].public[0], "chat", "/").unwrap();
    let first_page = page();
    cluster.write_source("src/style.css", &style.replace("navy", "teal"));
    cluster.deploy(&file, "");
    assert_ne!(page(), first_page);
    cluster.ends_with(0, "rollback --yes");
    assert_eq!(page(), first_page);
    assert_eq!(visitors.failures(), "3 assets\n", "one script, and the style sheets of two versions");
    assert_eq!(run(&mut client(&lab, "polling")), "polling:chat-1 polling:chat-2\n");
    cluster.ends_with(0, "status --audit");
}
