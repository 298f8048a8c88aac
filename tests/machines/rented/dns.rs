//! Certificates through a DNS provider. BIND takes the updates, and Pebble asks it for the records.

use std::collections::BTreeSet;
use std::fs;
use std::process::Stdio;

use rancher_topology::validate::validate;

use super::SITE;
use super::lab::{INTERNET, Lab, Process, SERVERS, Server};
use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, on_machines};
use crate::support::edit::Edit as _;
use crate::support::tools::{feed, installed, program, run};
use crate::support::wait::eventually;

const FILE: &str = r#"
name: shop
acme:
  directory: https://198.51.100.250:14000/dir
  dns:
    provider: rfc2136
    resolvers: 198.51.100.250
    environment:
      RFC2136_NAMESERVER: 198.51.100.250
      RFC2136_TSIG_ALGORITHM: hmac-sha256
      RFC2136_TSIG_KEY: proxies
      RFC2136_TSIG_SECRET: {secret: DNS_KEY}
      RFC2136_POLLING_INTERVAL: 1
      RFC2136_SEQUENCE_INTERVAL: 0
alerts: {webhook: {secret: HOOK}, reporters: shop-2}
nodes:
  app:
    os: debian-12
    engine: docker-20.10.24
    hosts:
      shop-1: {address: 10.0.0.2, public: 203.0.113.17}
      shop-2: {address: 10.0.0.7, public: 198.51.100.42}
endpoints:
  admins: {addresses: internet, traffic-to: "app:22"}
  office: {addresses: 198.51.100.250}
services:
  web: {image: "example/shop:1", domain: ["*.example.com", example.com, www.example.net], listen: 3000, health: /up}
  admin: {image: "example/shop:1", domain: admin.example.org, listen: 3000, health: /up, clients: office}
"#;

const KEY: &str = "dGhlIGtleSBvZiB0aGUgcHJveGllcw+/";
const WRONG_KEY: &str = "YSBrZXkgdGhhdCBpcyByZXZva2Vk";
/// The nodes' own DNS server, with an internal zone `example.com`.
const INTERNAL: &str = "198.51.100.253";

/// Each zone with its records. Only the first one takes updates, and both roots keep BIND from asking any other server.
const ZONES: [(&str, &str); 6] = [
    // Its wildcard also answers for `_acme-challenge`, with a name in a zone that takes no updates.
    // The address keeps the wildcard from answering for `admin-org` too. lego would remove a TXT record there.
    ("example.com", "@ NS ns.test.\n* CNAME www.example.net.\nadmin-org A 192.0.2.1"),
    // A zone at a provider that lego lacks. Its private site has no address.
    ("example.org", "@ NS ns.test.\n_acme-challenge.admin CNAME admin-org.example.com."),
    // A zone of somebody else.
    ("example.net", "@ NS ns.test.\nwww A 203.0.113.17"),
    ("root", "@ NS ns.test.\nns.test. A 198.51.100.250"),
    ("internal", "@ NS internal.test.\n@ A 10.0.0.2\n* CNAME www.example.net."),
    (
        "internal-root",
        "@ NS internal.test.\ninternal.test. A 198.51.100.253\nns.test. A 198.51.100.250\nwww.example.net. A 203.0.113.17",
    ),
];

const WEBHOOK: &str = r#"
import http.server
class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("alerts", "ab") as file: file.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("", 8099), Hook).serve_forever()
"#;

#[test]
fn two_proxies_get_and_renew_a_wildcard() {
    let mut lab = Lab::with_name_server(start_bind);
    let _webhook = Process::start(lab.outside("/usr/bin/python3").args(["-c", WEBHOOK]));
    for server in &SERVERS[..2] {
        lab.trust_pebble(server);
        lab.cluster.offer(server.name, "curl");
        lab.cluster.build(server.name, "example/shop:1", &SITE.replace("TITLE", "shop"));
        lab.cluster.run(server.name, &format!("echo nameserver {INTERNAL} >/etc/resolv.conf"));
    }
    for (file, key) in [("right.env", KEY), ("wrong.env", WRONG_KEY)] {
        let secrets = format!("DNS_KEY={key}\nHOOK=http://{INTERNET}:8099/\n");
        fs::write(lab.cluster.desk().join(file), secrets).unwrap();
    }
    the_node_refuses_a_provider_that_its_lego_lacks(&lab);
    a_wrong_login_leaves_only_the_public_site(&lab);
    each_proxy_orders_each_name_once(&lab);
    a_program_of_the_user_writes_the_record(&lab);
    a_failed_renewal_is_an_alert(&lab);

    lab.cluster.off("shop-1");
    let before = serial(&lab, &SERVERS[1]);
    renew_in_turn_of(&lab, 0);
    assert_eq!(serial(&lab, &SERVERS[1]), before);
    renew_in_turn_of(&lab, 1);
    assert_ne!(serial(&lab, &SERVERS[1]), before);
}

fn the_node_refuses_a_provider_that_its_lego_lacks(lab: &Lab) {
    let file = FILE.edited("rfc2136", "cloudflare") + "allow: {acme-dns-provider: We have our own lego}";
    lab.cluster.deploy_fails(&file, "--secrets right.env", "cannot use the DNS provider cloudflare");
    lab.cluster.run("shop-1", "test ! -e /etc/haproxy/acme.sh");
}

fn a_wrong_login_leaves_only_the_public_site(lab: &Lab) {
    let printed = lab.cluster.deploy_fails(
        FILE,
        "--secrets wrong.env",
        "shop-1 has no valid certificate for *.example.com",
    );
    assert_says(&printed, "DNS update failed");
    assert!(!printed.contains(WRONG_KEY), "{printed}");
    assert_eq!(page(lab, &SERVERS[1], "www.example.net").as_deref(), Some("shop"));
    assert_eq!(page(lab, &SERVERS[1], "any.example.com"), None);
}

fn each_proxy_orders_each_name_once(lab: &Lab) {
    let cluster = &lab.cluster;
    let printed = cluster.deploy(FILE, "--secrets right.env");
    assert!(!printed.contains(KEY), "{printed}");
    for server in &SERVERS[..2] {
        for host in ["any.example.com", "example.com", "admin.example.org"] {
            assert_eq!(page(lab, server, host).as_deref(), Some("shop"), "{host} on {}", server.name);
        }
        cluster.run(server.name, "/etc/haproxy/acme.sh order");
    }
    cluster.deploy(FILE, "");
    cluster.ends_with(0, "status");
    let log = fs::read_to_string(cluster.desk().join("pebble.log")).unwrap();
    assert_eq!(log.matches("Issued certificate serial").count(), 2 * 4, "{log}");

    let search = format!("grep -rlF '{KEY}' /etc /var/lib/rancher-gen /var/log /run/rancher-gen* || true");
    let places = cluster.run("shop-1", &search);
    assert_says(&places, "/etc/haproxy/acme.secrets");
    for path in places.lines() {
        assert_eq!(cluster.run("shop-1", &format!("stat -c '%a %U' {path}")), "600 root", "{path}");
        assert!(!path.contains("/folder/") && !path.starts_with("/var/log"), "{path}");
    }
}

fn a_program_of_the_user_writes_the_record(lab: &Lab) {
    let (cluster, tools) = (&lab.cluster, on_machines("acme-dns"));
    let hook = format!(
        r#"#!/bin/sh
if [ "$1" = present ]; then action=add; else action=delete; fi
echo "$1" >>/run/hook.log
printf 'server {INTERNET}\nkey hmac-sha256:proxies %s\nzone example.com\nupdate %s %s 1 TXT "%s"\nsend\n' "$RFC2136_TSIG_SECRET" $action "$2" "$3" |
    LD_LIBRARY_PATH={tools}/libraries {tools}/usr/bin/nsupdate
"#
    );
    feed(
        &mut cluster.machines["shop-1"].command("cat >/usr/local/bin/hook && chmod +x /usr/local/bin/hook"),
        &hook,
    );
    let file = FILE.edited("provider: rfc2136", "provider: exec");
    cluster.deploy(&file.edited("RFC2136_TSIG_KEY: proxies", "EXEC_PATH: /usr/local/bin/hook"), "");
    let before = serial(lab, &SERVERS[0]);
    cluster.run("shop-1", "/etc/haproxy/acme.sh replace '*.example.com'");
    assert_ne!(serial(lab, &SERVERS[0]), before);
    assert_eq!(cluster.run("shop-1", "cat /run/hook.log"), "present\ncleanup");
}

fn a_failed_renewal_is_an_alert(lab: &Lab) {
    let cluster = &lab.cluster;
    cluster.deploy(FILE, "--secrets wrong.env --accept old-secret");
    let before = serial(lab, &SERVERS[1]);
    renew_in_turn_of(lab, 1);
    assert_eq!(serial(lab, &SERVERS[1]), before);
    eventually("the alert", || {
        cluster.run("shop-2", "systemctl reset-failed; systemctl start rancher-gen-alerts.service");
        let alerts = fs::read_to_string(cluster.desk().join("alerts")).unwrap_or_default();
        alerts.contains("the wildcard certificate of example.com could not be renewed")
    });
    assert_says(&cluster.ends_with(0, "status"), "and not renewed yet: Could not obtain certificates");
    let journal = cluster.run("shop-2", "journalctl -u rancher-gen-acme");
    assert_says(&journal, "DNS update failed");
    assert!(!journal.contains(WRONG_KEY), "{journal}");

    // Only a new login makes a deployment try again before the timer does.
    let time_of_failure = || cluster.run("shop-2", "stat -c %y /etc/haproxy/acme/_.example.com.failed");
    let first_failure = time_of_failure();
    cluster.deploy(&FILE.edited("name: shop\n", "name: shop\ntitle: A shop\n"), "--secrets wrong.env");
    assert_eq!(time_of_failure(), first_failure);
    cluster.deploy(FILE, "--secrets right.env --accept old-secret");
    assert_ne!(serial(lab, &SERVERS[1]), before);
    cluster.run("shop-2", "rm /usr/local/bin/date");
}

/// Runs the unit of the second proxy, 61 days later. The machines share one clock, so a program on that node tells the time.
fn renew_in_turn_of(lab: &Lab, position: u32) {
    let command = format!(
        r#"later=$((($(/usr/bin/date +%s) / 3600 + 61 * 24) * 3600 + {position} * 1800))
           printf '#!/bin/sh\nif [ "$*" = +%%s ]; then echo %s; else exec /usr/bin/date "$@"; fi\n' $later >/usr/local/bin/date
           chmod +x /usr/local/bin/date && systemctl start rancher-gen-acme.service"#
    );
    lab.cluster.run("shop-2", &command);
}

/// Returns the front page, if the server's certificate is valid for the host.
fn page(lab: &Lab, server: &Server, host: &str) -> Option<String> {
    lab.curl(&format!("--cacert root.crt --resolve {host}:443:{} https://{host}/", server.public[0]))
}

/// Returns the serial number of the wildcard's certificate, which has to be valid.
fn serial(lab: &Lab, server: &Server) -> String {
    let script = "openssl s_client -connect $0:443 -servername any.example.com -verify_hostname any.example.com \
                  -verify_return_error -CAfile root.crt </dev/null | openssl x509 -noout -serial";
    run(lab.outside("bash").args(["-o", "pipefail", "-c", script, server.public[0]]))
}

fn start_bind(cluster: &Cluster) -> Process {
    cluster.stranger.address("eth0", &format!("{INTERNAL}/4"));
    let folder = cluster.desk().join("bind");
    fs::create_dir(&folder).unwrap();
    for (name, records) in ZONES {
        let text = format!("$TTL 1\n@ SOA ns.test. hostmaster.test. 1 60 60 60 1\n{records}\n");
        fs::write(folder.join(name), text).unwrap();
    }
    let settings = format!(
        r#"options {{ directory "{}"; pid-file none; session-keyfile none; dnssec-validation no; notify no;
            listen-on {{ any; }}; listen-on-v6 {{ none; }}; allow-recursion {{ any; }}; }};
        controls {{ }};
        key proxies {{ algorithm hmac-sha256; secret "{KEY}"; }};
        view internal {{
            match-destinations {{ {INTERNAL}; }};
            zone "." {{ type primary; file "internal-root"; }};
            zone example.com {{ type primary; file "internal"; }};
        }};
        view public {{
            zone "." {{ type primary; file "root"; }};
            zone example.com {{ type primary; file "example.com"; update-policy {{ grant proxies zonesub TXT; }}; }};
            zone example.org {{ type primary; file "example.org"; }};
            zone example.net {{ type primary; file "example.net"; }};
        }};"#,
        folder.display()
    );
    fs::write(folder.join("named.conf"), settings).unwrap();
    let mut command = cluster.stranger.command(installed("acme-dns/usr/sbin/named").to_str().unwrap());
    command.env("LD_LIBRARY_PATH", installed("acme-dns/libraries")).args(["-g", "-n1", "-c"]);
    let log = folder.join("log");
    command.arg(folder.join("named.conf")).stdout(Stdio::null()).stderr(fs::File::create(&log).unwrap());
    let process = Process::start(&mut command);
    eventually("BIND", || fs::read_to_string(&log).unwrap().contains("all zones loaded"));
    process
}

/// `dnshelp` only prints, and the program is only read, so no provider starts.
#[test]
fn validate_refuses_exactly_the_providers_that_debian_lacks() {
    for system in ["debian-12", "debian-13"] {
        let lego = installed(&format!("acme-dns/{system}/usr/bin/lego"));
        let functions =
            run(program("grep").args(["-aoE", r"providers/dns/[a-z0-9]+\.NewDNSProvider"]).arg(&lego));
        let built: BTreeSet<&str> =
            functions.lines().filter_map(|line| line.split(['/', '.']).nth(2)).collect();
        let help = run(std::process::Command::new(&lego).arg("dnshelp"));
        let codes = help.lines().find(|line| line.contains("cloudflare")).unwrap();
        let listed: BTreeSet<&str> = codes.trim().split(", ").filter(|code| *code != "manual").collect();
        assert!(built.contains("rfc2136") && !built.contains("cloudflare") && listed.is_superset(&built));
        for provider in listed {
            let report = validate(&FILE.edited("rfc2136", provider).edited("debian-12", system));
            let is_refused =
                report.findings.iter().any(|finding| finding.message.contains("lacks the DNS provider"));
            assert_eq!(is_refused, !built.contains(provider), "{provider} on {system}");
        }
    }
}
