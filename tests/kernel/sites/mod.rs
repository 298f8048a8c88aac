//! The real HAProxy applies the rules of sites, and is patient with a busy application. curl judges.

mod denied_paths;
mod fronts;
mod lab;
mod protocols;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::sync::atomic::Ordering;
use std::thread::{scope, sleep};
use std::time::Duration;

use self::lab::Lab;
use crate::haproxy::{newest, oldest};
use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::has;
use crate::support::tools::installed;
use crate::support::wait::eventually;

/// Nothing listens on 3999.
const RULES: &str = r#"
load-balancers:
  sites: {placement: a, idle-timeout: 3s, trusted-proxies: 10.0.0.10, listeners: {listen: 443/https, certificate: own}}
services:
  web:
    run: web
    domain: example.com
    listen: 3000
    health: /up
    redirect-from: www.example.com
    response-headers: {Strict-Transport-Security: max-age=31536000, X-Odd: "100% '$HOME' \"a\" \\ #", Server: "", X-Long: LONG}
    compress: true
    error-page: down.html
  api: {run: api, domain: example.com/api, listen: 3001, access-log: all}
  admin: {run: admin, domain: [admin.example.com, example.com/api/admin], listen: 3002, clients: office}
  staging: {run: staging, domain: staging.example.com, listen: 3003, basic-auth: {team: {secret: PASSWORD}}}
  wiki: {run: wiki, domain: wiki.lan, https: false, listen: 3004, redirect-from: docs.lan}
  blog: {run: blog, domain: blog.example.com, listen: 3005, maintenance: true}
  news: {run: news, domain: news.example.com, listen: 3998, maintenance: soon.html}
  tool: {run: tool, domain: example.com/v1.0/tool, listen: 3006, strip-path: true}
  login: {run: login, domain: login.example.com, listen: 3007, health: {probe: {http: {port: 3007, path: /status/403, status: [302, 403]}}}}
  gone: {run: gone, domain: gone.example.com, listen: 3999, health: /up, error-page: down.html}
"#;

const REPLICAS: &str = "
load-balancers:
  sites: {placement: a, listeners: {listen: 443/https, certificate: own}}
services:
  web: {run: web, domain: example.com, listen: 3000, health: {probe: {http: {port: 3000, path: /up}}, interval: 1s}}
  chat: {run: chat, domain: example.com/chat, listen: 3001, sticky: true}
";

/// A container that starts first has no second port without a `domain`.
const ONE_PORT: &str = "
load-balancers:
  front:
    kind: haproxy
    placement: a
    targets: app
    health-check: HTTP:3000/up
    listeners: [{listen: 443/https, certificate: own, forward: 3000/http}, {listen: 80/http, forward: 3000/http}]
services:
  web: {image: 'web:1', publish: '3000:80', health: /up, update: start-first}
";

const PROXY: &str = "--interface 10.0.0.10";

#[test]
fn each_rule_does_what_it_says() {
    for path in [oldest(), newest()] {
        check_rules(&path);
    }
}

#[test]
fn the_proxy_is_confined_and_refuses_weak_ciphers() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(REPLICAS, &path);
        let answers = |cipher: &str| {
            lab.get(&format!("https://example.com/ --tls-max 1.2 --ciphers {cipher}")).starts_with("HTTP/")
        };
        assert!(answers("ECDHE-ECDSA-AES128-GCM-SHA256"));
        assert!(!answers("ECDHE-ECDSA-AES128-SHA"));
        assert_eq!(lab.root_of_proxy().to_str(), Some("/var/lib/haproxy"));
    }
}

/// HAProxy 3.2 warns of what 3.3 refuses, such as a frontend and a backend with one name.
#[test]
fn the_haproxy_of_debian_unstable_has_no_warning() {
    let folders = [installed("haproxy-unstable/bin"), "/usr/sbin".into(), "/usr/bin".into()];
    let path = std::env::join_paths(folders).unwrap();
    check_rules(&path);
    crate::haproxy::check_clients_of_vanished_leader(&path);
    has(&Lab::start(REPLICAS, &path).get("https://example.com/chat"), "set-cookie");
}

fn check_rules(path: &OsString) {
    let lab = Lab::start(&RULES.replace("LONG", &"h".repeat(3_900)), path);
    let secure = format!("{PROXY} -HX-Forwarded-Proto:https");
    for (request, expected) in [
        ("https://www.example.com/a?b=c", "location: https://example.com/a?b=c"),
        (&format!("http://www.example.com/a {secure}"), "location: https://example.com/a"),
        ("https://example.com/api", ":3001 got GET /api "),
        ("https://example.com/api/v1?a", ":3001 got GET /api/v1?a "),
        ("https://www.example.com/", "strict-transport-security: max-age=31536000"),
        ("https://example.com/v1.0/tool/a/b?c", ":3006 got GET /a/b?c "),
        ("https://example.com/v1.0/tool?c", ":3006 got GET /?c "),
        ("https://example.com/v1.0/tool/ --http1.1", "x-forwarded-prefix: /v1.0/tool\n"),
        ("https://example.com/ -HX-Real-IP:192.0.2.1", "x-real-ip: 10.0.0.8\n"),
        ("https://example.com/ -HX-Forwarded-Host:other", "x-forwarded-host: example.com\n"),
        (
            &format!("https://example.com/ -HCookie:{}", format!("name={};␣", "c".repeat(190)).repeat(150)),
            ":3000 got",
        ),
        ("https://example.com/apiary", ":3000 got"),
        ("https://admin.example.com/", "HTTP/2 403"),
        ("https://example.com/api/admin/users", "HTTP/2 403"),
        ("https://admin.example.com/ -HX-Forwarded-For:10.0.0.9", "HTTP/2 403"),
        ("https://admin.example.com/ --interface 10.0.0.9", ":3002 got"),
        ("https://admin.example.com/ --interface 2001:db8::9 --connect-to ::[2001:db8::2]:", ":3002 got"),
        (&format!("https://admin.example.com/ {PROXY} -HX-Forwarded-For:192.0.2.1,10.0.0.9"), ":3002 got"),
        (&format!("https://admin.example.com/ {PROXY} -HX-Forwarded-For:10.0.0.9,192.0.2.1"), "HTTP/2 403"),
        (&format!("http://admin.example.com/ {secure} -HX-Forwarded-For:192.0.2.1"), "HTTP/1.1 403"),
        ("https://staging.example.com/", "www-authenticate: Basic"),
        ("https://staging.example.com/ -uteam:a␣b", "HTTP/2 401"),
        ("https://staging.example.com/ -uother:a␣b:ä", "HTTP/2 401"),
        (&format!("http://staging.example.com/ {secure}"), "HTTP/1.1 401"),
        ("https://staging.example.com/ -uteam:a␣b:ä", ":3003 got"),
        ("http://wiki.lan/", "x-forwarded-proto: http\n"),
        ("http://docs.lan/a", "location: http://wiki.lan/a"),
        ("http://example.com/", "location: https://example.com/"),
        ("https://wiki.lan/", "HTTP/2 404"),
        ("https://blog.example.com/", "down for maintenance"),
        ("https://news.example.com/", "Back at noon"),
        ("https://news.example.com/", "HTTP/2 503"),
        ("https://gone.example.com/", "Sorry, 100% down"),
        ("https://example.com/silent", "Sorry, 100% down"),
        ("https://example.com/status/503", "got GET /status/503"),
        ("https://example.com/.well-known/proxy-ready", "HTTP/2 200"),
        ("https://staging.example.com/.well-known/proxy-ready", "HTTP/2 200"),
        ("https://news.example.com/.well-known/proxy-ready", "HTTP/2 200"),
        ("http://example.com/.well-known/proxy-ready -HHost:Example.com.:80", "HTTP/1.1 200"),
        ("https://login.example.com/.well-known/proxy-ready", "HTTP/2 200"),
        ("https://gone.example.com/.well-known/proxy-ready", "HTTP/2 503"),
        ("http://gone.example.com/.well-known/proxy-ready", "HTTP/1.1 503"),
        ("http://10.0.0.2/.well-known/proxy-ready", "HTTP/1.1 503"),
        ("https://example.com/large", "strict-transport-security: max-age=31536000"),
        ("https://example.com/", r#"x-odd: 100% '$HOME' "a" \ #"#),
        ("https://example.com/large --compressed", "content-encoding: gzip"),
        ("https://example.com/large --compressed", "got GET /large"),
    ] {
        let answer = lab.get(request);
        assert!(answer.contains(expected), "{request}: `{expected}` is missing in:\n{answer}");
    }
    for (request, unwanted) in [
        ("https://staging.example.com/ -uteam:a␣b:ä", "authorization"),
        ("https://example.com/", "server: secret"),
        ("https://example.com/api/large --compressed", "content-encoding"),
        ("https://example.com/api", "strict-transport-security"),
    ] {
        assert!(!lab.get(request).contains(unwanted), "{request}: {unwanted}");
    }
    check_log(&lab);

    let requests = [
        "443 https example.com /",
        "80 http wiki.lan /status/500",
        "443 https admin.example.com /",
        "81 http wiki.lan /",
    ];
    let lines = requests.map(|request| format!("127.0.0.1 {request}")).join("\n");
    assert_eq!(lab.install(&format!("--visit '{lines}'")).trim(), "200\n500\n403\nnone");
}

fn check_log(lab: &Lab) {
    let token = "status/404/reset/Ab3dE6hiddenhiddenhidden/a-long-title-without-any-digit";
    for request in
        [token, "fine?token=hidden", "status/404?token=hidden", "status/504", "api/last?token=hidden"]
    {
        lab.get(&format!("https://example.com/{request}"));
    }
    eventually("the last request in the log", || lab.log().contains("example.com/api/last 200"));
    let log = lab.log();
    let line =
        |part: &str| log.lines().find(|line| line.contains(part)).unwrap_or_else(|| panic!("{part}: {log}"));
    has(line("/reset/"), "/status/404/reset/Ab3dE6.../a-long-title-without-any-digit 404 ");
    has(line("/status/404 "), "10.0.0.8 GET example.com/status/404 404 ");
    has(line("admin.example.com/"), " 403 ");
    has(line("staging.example.com/"), " 401 ");
    has(line("gone.example.com/"), " 503 ");
    has(line("blog.example.com/"), " maintenance");
    has(line("/silent"), "no response for 3s: see idle-timeout of sites");
    assert!(!line("/status/504").contains("idle-timeout"), "{log}");
    assert!(!log.contains("hidden") && !log.contains("/fine"), "{log}");
}

#[test]
fn a_slow_request_is_logged_with_its_time() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(&REPLICAS.edited("interval: 1s", "interval: 1h"), &path);
        has(&lab.get("https://example.com/quick"), "HTTP/2 200");
        scope(|scope| {
            let _table = lab.application.table.write().unwrap();
            scope.spawn(|| has(&lab.get("https://example.com/report?token=hidden"), "HTTP/2 200"));
            eventually("the request waits", || lab.application.requests.load(Ordering::Relaxed) == 2);
            sleep(Duration::from_millis(5_100));
        });
        eventually("the request in the log", || lab.log().contains("GET example.com/report 200 "));
        let log = lab.log();
        let waited = log.split_once(" slow: the response began after ").unwrap_or_else(|| panic!("{log}")).1;
        assert!(waited.split_once(" ms").unwrap().0.parse::<u32>().unwrap() >= 5_000, "{log}");
        assert!(!log.contains("hidden") && !log.contains("/quick"), "{log}");
    }
}

/// Returns the nodes that answer some requests. A failed request counts as an empty name.
fn replicas(lab: &Lab, request: &str) -> BTreeSet<String> {
    let name = |answer: String| {
        answer.split_once("\r\n\r\n").and_then(|(_, body)| Some(body.split_once(':')?.0.to_owned()))
    };
    (0..8).map(|_| name(lab.get(request)).unwrap_or_default()).collect()
}

fn nodes(names: &[&str]) -> BTreeSet<String> {
    names.iter().map(ToString::to_string).collect()
}

#[test]
fn a_busy_application_is_slow_and_a_dead_node_leaves() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(REPLICAS, &path);
        let answers = scope(|scope| {
            let table = lab.application.table.write().unwrap();
            // With HTTP/2, curl repeats a request that the proxy has cut.
            let early = scope.spawn(|| lab.get("https://example.com/early --http1.1"));
            eventually("no target passes its check", || lab.log().contains(":3000 has no server available"));
            let before = lab.application.connections.load(Ordering::Relaxed);
            let late = scope.spawn(|| lab.get("https://example.com/late --http1.1"));
            eventually("the request waits in the application", || {
                late.is_finished() || lab.application.connections.load(Ordering::Relaxed) > before
            });
            drop(table);
            [early, late].map(|request| request.join().unwrap())
        });
        assert!(answers.iter().all(|answer| answer.starts_with("HTTP/1.1 200")), "{answers:?}");

        eventually("both targets pass", || {
            ["a is UP", "b is UP"].iter().all(|line| lab.log().contains(line))
        });
        lab.switch.ip("link set to-b nomaster");
        assert_eq!(replicas(&lab, "https://example.com/"), nodes(&["a"]));
        eventually("the dead node has left", || lab.log().contains(":3000/b is DOWN, reason: Layer4"));
    }
}

#[test]
fn the_check_for_an_outside_balancer_fails_while_no_replica_is_healthy() {
    let single = "  gone: {run: gone, placement: b, domain: gone.example.com, listen: 3999, health: /up}\n";
    let lab = Lab::start(&format!("{REPLICAS}{single}"), &newest());
    let answers = |host: &str, status: &str| {
        lab.get(&format!("http://{host}/.well-known/proxy-ready")).starts_with(&format!("HTTP/1.1 {status}"))
    };
    lab.switch.ip("link set to-b nomaster");
    eventually("b has left", || answers("gone.example.com", "503") && lab.log().contains(":3000/b is DOWN"));
    assert!(answers("example.com", "200") && answers("10.0.0.2", "200"));

    let table = lab.application.table.write().unwrap();
    eventually("the last replica fails", || answers("example.com", "503") && answers("10.0.0.2", "503"));
    drop(table);
    eventually("it recovers", || answers("example.com", "200"));
}

#[test]
fn checks_are_rare_until_a_request_fails() {
    let lab = Lab::start(&REPLICAS.edited("interval: 1s", "interval: 1h"), &oldest());
    let checks = || lab.application.checks.load(Ordering::Relaxed);
    eventually("the first checks", || checks() == 2);
    sleep(Duration::from_secs(3));
    assert_eq!(checks(), 2);
    lab.application.is_b_broken.store(true, Ordering::Relaxed);
    eventually("the broken replica leaves", || replicas(&lab, "https://example.com/") == nodes(&["a"]));
    lab.application.is_b_broken.store(false, Ordering::Relaxed);
    eventually("it returns", || replicas(&lab, "https://example.com/") == nodes(&["a", "b"]));
}

#[test]
fn a_client_stays_with_its_replica_until_that_is_drained() {
    for path in [oldest(), newest()] {
        let lab = Lab::start(REPLICAS, &path);
        assert_eq!(replicas(&lab, "https://example.com/chat"), nodes(&["a", "b"]));
        let with_cookie = "https://example.com/chat -b jar -c jar";
        let first = replicas(&lab, with_cookie);
        let (address, other) = if first == nodes(&["a"]) { ("10.0.0.2", "b") } else { ("10.0.0.3", "a") };
        assert_eq!(first.len(), 1);
        assert!(!lab.install(&format!("--drain {address} 5")).contains("busy"));
        assert_eq!(replicas(&lab, with_cookie), nodes(&[other]));
        assert_eq!(replicas(&lab, "https://example.com/"), nodes(&[other]));
        lab.install(&format!("--undrain {address} 60"));
        assert_eq!(replicas(&lab, with_cookie), nodes(&[other]));
        assert_eq!(replicas(&lab, "https://example.com/chat"), nodes(&["a", "b"]));
    }
}

/// A stand-in without a second port gets only new connections, so the old ones have to end although the load goes on.
#[test]
fn connections_are_reused_and_end_early_only_for_a_stand_in_at_the_same_port() {
    for (path, sections, expected_closings) in
        [(oldest(), ONE_PORT, 10..3_000), (newest(), ONE_PORT, 10..3_000), (oldest(), REPLICAS, 0..1)]
    {
        let lab = Lab::start(sections, &path);
        let answers = lab.get("https://example.com/[1-4000] --http1.1 -w %{num_connects}connects");
        assert_eq!(
            [answers.matches("HTTP/1.1 200").count(), answers.matches("1connects").count()],
            [4_000, 1]
        );
        let connections = lab.application.connections.load(Ordering::Relaxed);
        assert!(connections < 3_000, "{connections} connections");
        // The proxy also closes idle connections, so only this header shows that it ends busy ones.
        let closings = answers.matches("\nconnection: close").count();
        assert!(expected_closings.contains(&closings), "{closings}");
        eventually("idle connections end", || lab.application.open_connections.load(Ordering::Relaxed) == 0);
    }
}

#[test]
fn the_check_for_an_outside_balancer_ignores_a_service_under_a_path() {
    let part = "  gone: {run: gone, placement: a, domain: example.com/gone, listen: 3999, health: /up}\n";
    let lab = Lab::start(&format!("{REPLICAS}{part}"), &newest());
    eventually("the service has left", || lab.log().contains(":3999/a is DOWN"));
    for host in ["example.com", "10.0.0.2"] {
        has(&lab.get(&format!("http://{host}/.well-known/proxy-ready")), "HTTP/1.1 200");
    }
}
