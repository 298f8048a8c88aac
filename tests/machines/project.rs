//! A site that serves files of its project, behind a tunnel or the node's own web server.

use std::fs::{self, File};
use std::os::unix::fs::{PermissionsExt as _, symlink};

use crate::pair::Pair;
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::tools::{installed, run};

const IMAGE: &str = "mkdir /tmp/image && cd /tmp/image && install /dev/stdin busybox && tar -c . | docker import -c 'USER 33' - box:1";

/// The server redirects the probe's path to `/logos/`.
const FILE: &str = "name: club
nodes: {n: {os: debian-12, engine: docker-20.10, hosts: {n-1: 10.50.1.11}}}
endpoints: {admins: {addresses: 10.50.1.70, traffic-to: 'n:22'}}
load-balancers: {sites: {behind: tunnel}}
services:
  tunnel: {image: 'box:1', command: /busybox sleep 1d, stop-signal: KILL, commands: {get: /busybox wget -qO-}}
  web:
    image: box:1
    command: /busybox httpd -f -p 8000 -h /site
    commands: {get: /busybox wget -qO-, digest: [/busybox, md5sum, /site/logo]}
    stop-signal: KILL
    domain: club.test
    https: false
    listen: 8000
    traffic-to: sites
    health: {probe: {http: {port: 8000, path: /logos, status: 302}}}
    files: {/site: {source: site}}
";

fn node_with_image() -> Pair {
    let pair = Pair::new(1);
    let cluster = &pair.cluster;
    cluster.wait_for("n-1", "docker info");
    cluster.run("n-1", "systemctl unmask haproxy");
    run(cluster.machines["n-1"].command(IMAGE).stdin(File::open(installed("docker/bin/busybox")).unwrap()));
    pair
}

#[test]
fn a_folder_follows_releases_and_only_the_tunnel_names_the_visitor() {
    let mut pair = node_with_image();
    let cluster = &pair.cluster;
    let site = cluster.desk().join("site");
    for folder in ["cgi-bin", "logos"] {
        fs::create_dir_all(site.join(folder)).unwrap();
    }
    let write_page = |status: &str, version: u8| {
        let script = format!(
            "#!/busybox sh\nprintf 'Status: {status}\\r\\n\\r\\n'; echo {version} $HTTP_X_FORWARDED_FOR /site/*\n"
        );
        fs::write(site.join("cgi-bin/index.cgi"), script).unwrap();
        fs::set_permissions(site.join("cgi-bin/index.cgi"), fs::Permissions::from_mode(0o700)).unwrap();
    };
    let request = "get -- --header Host:club.test --header X-Forwarded-For:192.0.2.7 http://sites/";
    let page = |client: &str| cluster.ends_with(0, &format!("exec {client} {request}"));
    write_page("200 OK", 1);
    fs::write(site.join("logos/größer $1.png"), (0..=u8::MAX).collect::<Vec<_>>()).unwrap();
    symlink("logos/größer $1.png", site.join("logo")).unwrap();
    fs::write(site.join("old"), "").unwrap();
    cluster.deploy(FILE, "");
    assert_says(&page("tunnel"), "1 192.0.2.7 /site/cgi-bin /site/logo /site/logos /site/old");
    assert_says(&page("web"), "1 172.16.");
    assert_says(&cluster.ends_with(0, "run web digest"), "e2c865db4162bed963bfaa9ef6ac18f0");
    assert_says(&cluster.ends_with(2, "run web console"), "its `commands` are: get, digest");
    assert_says(&cluster.run("n-1", "! docker exec -u0 web /busybox touch /site/new 2>&1"), "Read-only");

    let second = "2 192.0.2.7 /site/cgi-bin /site/logo /site/logos";
    write_page("200 OK", 2);
    fs::remove_file(site.join("old")).unwrap();
    cluster.deploy(FILE, "");
    assert_eq!(page("tunnel").trim(), second);

    // This version passes its probe. The project no longer has the folder that the rollback needs.
    write_page("500 Broken", 3);
    cluster.deploy_fails(FILE, "--rollback-on-failure", "http://club.test/ answers 500 through its proxy");
    assert_eq!(page("tunnel").trim(), second);
    assert_eq!(cluster.run("n-1", "find /var/lib/rancher-gen -name old"), "");

    pair.cluster.off("n-1");
    pair.cluster.on("n-1");
    pair.cluster.wait_for(
        "n-1",
        "docker exec tunnel /busybox wget -qO- --header Host:club.test http://sites/ | grep ^2",
    );
}

#[test]
fn a_web_server_on_the_node_keeps_port_80() {
    const BEHIND_OWN_SERVER: &str = "name: club
nodes: {n: {os: debian-12, engine: docker-20.10, hosts: {n-1: 10.50.1.11}}}
endpoints: {admins: {addresses: 10.50.1.70, traffic-to: 'n:22'}, visitors: {addresses: 10.50.1.99, traffic-to: 'n:80'}}
load-balancers: {sites: {listeners: {listen: 8080/http}, scheme: internal, trusted-proxies: 127.0.0.1}}
services:
  web:
    image: box:1
    command: /busybox httpd -f -p 8000 -h /site
    stop-signal: KILL
    domain: club.test
    https: false
    listen: 8000
    redirect-from: www.club.test
    health: /
    environment: {VERSION: first}
    files: {/site/cgi-bin/index.cgi: {source: page, mode: '0755'}}
";
    const OWN_SERVER: &str = r"printf 'listen own\nmode http\nbind :80\noption forwardfor\nserver sites 127.0.0.1:8080\n' >/run/own.cfg
        systemd-run --unit own-server haproxy -db -n 100 -f /run/own.cfg";
    let pair = node_with_image();
    let cluster = &pair.cluster;
    cluster.run("n-1", OWN_SERVER);
    let page = "#!/busybox sh\nprintf 'Status: 200 OK\\r\\n\\r\\n'; echo $VERSION $HTTP_X_REAL_IP\n";
    fs::write(cluster.desk().join("page"), page).unwrap();
    let visit = |url: &str| {
        let mut curl = cluster.stranger.command("curl");
        curl.args(["-qsL", "--max-time", "5", "--noproxy", "*", "--connect-to", "::10.50.1.11:", url]);
        String::from_utf8(curl.output().unwrap().stdout).unwrap()
    };

    for version in ["first", "second"] {
        cluster.deploy(&BEHIND_OWN_SERVER.edited("first", version), "");
        assert_eq!(visit("http://www.club.test/"), format!("{version} 10.50.1.99\n"));
        assert_eq!(visit("http://club.test:8080/"), "");
    }

    // A client that connects directly keeps the proxy's port.
    cluster.deploy(&BEHIND_OWN_SERVER.edited("'n:80'", "['n:80', sites]"), "");
    assert_eq!(visit("http://www.club.test/"), "first 10.50.1.99\n");
    cluster.run("n-1", "systemctl stop own-server");
    assert_eq!(visit("http://www.club.test:8080/"), "first 10.50.1.99\n");
}
