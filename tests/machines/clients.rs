//! A real nginx in front of a container that gets another address.

use std::fmt::Write as _;
use std::fs::File;

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::tools::{installed, run};

/// Docker assigns the lowest free address. The `fillers` start before `api`, so it moves when one of them has left.
fn topology(fillers: &[&str], version: u8, listen: &str) -> String {
    let nginx = |name: &str, listen: &str, answer: &str, keys: &str| {
        format!(
            "  {name}: {{placement: n-1, image: 'lab/servers:1', volumes: ['/srv/nginx:/nginx:ro'], tmpfs: [/var/lib/nginx, /var/log/nginx], \
             command: [/nginx, -c, /{version}.conf], {keys}, \
             files: {{/{version}.conf: 'daemon off; events {{}} http {{ server {{ listen {listen}; location / {{ {answer}; }} }} }}'}}}}\n",
            version = if name == "api" { version } else { 0 },
        )
    };
    let mut text =
        format!("{}services:\n", PAIR.split_once("services:\n").unwrap().0.replace("count: 2", "count: 1"));
    for (position, name) in fillers.iter().enumerate() {
        let _ = writeln!(
            text,
            "  {name}: {{placement: n-1, image: 'lab/idle:1', after: {:?}}}",
            &fillers[..position]
        );
    }
    // Without a check to wait for, some versions of Compose restart the containers that have `after` themselves.
    let health = if listen == "80" { "health: {probe: {tcp: 80}}, " } else { "" };
    text += &nginx("api", listen, "return 200 api", &format!("{health}listen: 80, after: {fillers:?}"));
    if fillers.len() < 2 {
        text += &nginx("admin", "80", "return 200 admin", "after: api");
    }
    text + &nginx("web", "80", "proxy_pass http://api", "after: api, traffic-to: api")
}

#[test]
fn a_proxy_restarts_only_if_its_server_gets_another_address() {
    let pair = Pair::new(1);
    let cluster = &pair.cluster;
    let on_node = |command: &str| cluster.run("n-1", command);
    let nginx = File::open(installed("nginx/usr/sbin/nginx")).unwrap();
    run(cluster.machines["n-1"].command("install /dev/stdin /srv/nginx").stdin(nginx));
    let page = || {
        on_node(r"docker exec web bash -c 'exec 3<>/dev/tcp/127.0.0.1/80; printf \\nGET\ /\\n >&3; cat <&3'")
    };
    let started = || on_node("docker inspect -f '{{.State.StartedAt}}' web");
    let address = |name: &str| on_node(&format!("docker exec {name} hostname -I"));
    cluster.deploy(&topology(&["first", "second"], 1, "80"), "");
    let old = address("api");

    let printed = cluster.deploy(&topology(&["first"], 2, "80"), "");
    assert_eq!((address("admin"), page()), (old, "api".into()));
    assert_says(&printed, "restarts web if a dependency gets another address");

    let before = started();
    cluster.deploy(&topology(&["first"], 3, "80"), "");
    assert_eq!((started(), page()), (before.clone(), "api".into()));

    // This `docker` kills the installer between the start of the server and the restart of its clients.
    let last = topology(&[], 4, "80");
    let install = cluster.copy("n-1", &pair.render(&last));
    on_node(&format!(
        r#"printf '#!/bin/sh\n[ "$1" != restart ] || kill -9 0\nexec /usr/bin/docker "$@"' | install -D /dev/stdin /root/bin/docker &&
           ! PATH=/root/bin:$PATH setsid -fw {install}"#
    ));
    assert_eq!(started(), before);
    assert_says(&cluster.deploy(&last, ""), "restarts admin, web");
    assert_eq!(page(), "api");

    let install = cluster.copy("n-1", &pair.render(&topology(&[], 5, "127.0.0.1:80")));
    on_node("echo PATIENCE=7 >>/root/rendered/nodes/n-1/node.conf");
    assert_says(&on_node(&format!("! {install} 2>&1")), "port 80 listens only on a loopback address");
}
