//! Runs `health.sh` and Docker's health check command against real servers, and with a real Docker engine.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::{Command, Output};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

use crate::support::compose::yaml;
use crate::support::engine::Engine;
use crate::support::examples::{AS_WRITTEN, file, onto, rendered_with_firewall_off, without_docs};
use crate::support::fixtures::health::containers;
use crate::support::tools::run;

/// A server on a free port that answers every request with a fixed text, or never answers.
struct Server {
    port: u16,
    requests: Receiver<String>,
}

fn server(answer: Option<&'static str>) -> Server {
    let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
    let port = listener.local_addr().unwrap().port();
    let (sender, requests) = channel();
    std::thread::spawn(move || {
        let mut kept = Vec::new();
        for connection in listener.incoming() {
            let mut connection = connection.unwrap();
            let mut request = String::new();
            let mut reader = BufReader::new(&connection);
            while !request.ends_with("\r\n\r\n") && reader.read_line(&mut request).is_ok_and(|size| size > 0)
            {
            }
            let _ = sender.send(request);
            match answer {
                Some(answer) => connection.write_all(answer.as_bytes()).unwrap_or_default(),
                None => kept.push(connection),
            }
        }
    });
    Server { port, requests }
}

/// Returns a port without a listener.
fn closed() -> u16 {
    TcpListener::bind(("127.0.0.1", 0)).unwrap().local_addr().unwrap().port()
}

fn topology(engine: &str, services: &[(&str, String)]) -> String {
    let rows: Vec<String> = services
        .iter()
        .map(|(name, probe)| {
            let interval = if probe.contains("interval") { "" } else { ", interval: 1s" };
            let health = format!("{probe}{interval}, timeout: 2s, unhealthy: 2");
            format!("  {name}: {{image: 'postgres:17', placement: box, health: {{{health}}}}}")
        })
        .collect();
    format!(
        "name: x
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{box: {{first-address: {{a: 10.0.1.10}}, os: debian-12, engine: {engine}}}}}
services:
{}",
        rows.join("\n")
    )
}

fn http(port: u16) -> String {
    format!("probe: {{http: {{port: {port}, path: \"/ping?a='$b'&c=%s\"}}}}")
}

fn tcp(port: u16) -> String {
    format!("probe: {{tcp: {port}}}")
}

/// A stub for `docker`. Its containers `web` and `db` share this test's network and started at `$STARTED`.
const DOCKER: &str = "#!/bin/bash
case $1 in
ps) exit \"${ENGINE:-0}\" ;;
inspect)
    case $4 in web | db) pid=$PID running=true ;; idle) pid=0 running=false ;; *) exit 1 ;; esac
    case $3 in '{{.State.Pid}}') echo \"$pid\" ;; *) echo \"$running $pid ${RESTARTS:-0} ${STARTED:-2026-01-02T03:04:05.678901234Z}\" ;; esac
    ;;
esac
";

/// A node whose engine runs no health checks.
struct Node(tempfile::TempDir);

impl Node {
    fn new(services: &[(&str, String)]) -> Self {
        Self::of(&topology("docker-1.10.3", services))
    }

    fn of(topology: &str) -> Self {
        let folder = tempfile::tempdir().unwrap();
        onto(&rendered_with_firewall_off(topology).tree, folder.path());
        crate::support::lab::script(folder.path(), "docker", DOCKER);
        Self(folder)
    }

    /// Runs `health.sh`. `variables` configure the `docker` stub.
    fn run(&self, arguments: &[&str], variables: &[(&str, &str)]) -> Output {
        Command::new(self.0.path().join("nodes/box/installer/health.sh"))
            .args(arguments)
            .env("PATH", format!("{}:/usr/bin:/bin", self.0.path().display()))
            .env("RANCHER_GEN_STATE", self.0.path().join("state"))
            .env("PID", std::process::id().to_string())
            .envs(variables.iter().copied())
            .output()
            .unwrap()
    }

    /// The exit code and the lines of the timer's run.
    fn watch(&self, variables: &[(&str, &str)]) -> (Option<i32>, String) {
        let output = self.run(&[], variables);
        let text = [output.stdout, output.stderr].map(|text| String::from_utf8(text).unwrap()).concat();
        (output.status.code(), text.trim().to_owned())
    }
}

/// Checks all containers at once. Returns the exit code and the unhealthy containers.
fn check_all(services: &[(&str, String)]) -> (Option<i32>, Vec<String>) {
    let names: Vec<&str> = services.iter().map(|(name, _)| *name).collect();
    let output = Node::new(services).run(&names, &[]);
    let text = String::from_utf8(output.stderr).unwrap();
    let lines = text.lines().map(|line| line.trim_prefix("unhealthy: ").to_owned());
    (output.status.code(), lines.collect())
}

#[test]
fn the_script_accepts_good_answers() {
    let (ok, created) =
        (server(Some("HTTP/1.0 200 OK\r\n\r\npong")), server(Some("HTTP/1.1 204 No Content\r\n\r\n")));
    assert_eq!(check_all(&[("web", http(ok.port)), ("db", tcp(created.port))]), (Some(0), vec![]));
    assert_eq!(ok.requests.recv().unwrap(), "GET /ping?a='$b'&c=%s HTTP/1.0\r\nHost: localhost\r\n\r\n");
    assert_eq!(check_all(&[("web", http(created.port))]), (Some(0), vec![]));
}

#[test]
fn a_probe_sends_its_host_and_a_refusal_names_the_key() {
    let with_host =
        |port: u16| [("web", format!("probe: {{http: {{port: {port}, path: /, host: Shop.example.com}}}}"))];
    let ok = server(Some("HTTP/1.0 200 OK\r\n\r\n"));
    assert_eq!(check_all(&with_host(ok.port)), (Some(0), vec![]));
    assert!(
        run_check(&rendered_with_firewall_off(&topology("docker-27.3.1", &with_host(ok.port))).tree, "web")
            .status
            .success()
    );
    for _ in 0..2 {
        assert_eq!(ok.requests.recv().unwrap(), "GET / HTTP/1.0\r\nHost: shop.example.com\r\n\r\n");
    }
    for answer in ["HTTP/1.0 400 Bad Request\r\n\r\n", "HTTP/1.0 403\r\n\r\n", "HTTP/1.0 421 No\r\n\r\n"] {
        let reason = check_all(&[("web", http(server(Some(answer)).port))]).1.concat();
        assert!(reason.ends_with("the name localhost, write its name as `host` in the probe)"), "{reason}");
    }
}

#[test]
fn a_probe_behind_https_says_so_and_a_redirect_names_its_cause() {
    let check = |answer: &'static str, keys: &str| {
        let site = server(Some(answer));
        let text = format!(
            "name: x
nodes: {{box: {{os: debian-12, engine: docker-20.10, hosts: {{box: 10.0.1.10}}}}}}
services: {{web: {{image: 'web:1', listen: {}, health: /up, {keys}}}}}
",
            site.port
        );
        let node = Node::of(&text);
        // The server has only a loopback address, which the script would refuse for a site.
        let script = node.0.path().join("nodes/box/installer/health.sh");
        let text = std::fs::read_to_string(&script).unwrap();
        std::fs::write(&script, text.replace(") reachable ", ") true ").replace("FOR_OTHERS=yes ", ""))
            .unwrap();
        let reason = String::from_utf8(node.run(&["web"], &[]).stderr).unwrap();
        (site.requests.recv().unwrap(), reason)
    };
    let (request, reason) = check("HTTP/1.0 200 OK\r\n\r\n", "domain: a.example.com");
    assert_eq!(request, "GET /up HTTP/1.0\r\nHost: a.example.com\r\nX-Forwarded-Proto: https\r\n\r\n");
    assert_eq!(reason, "");
    for (answer, keys, advice) in [
        (
            "HTTP/1.1 301 Moved\r\nLocation: https://a.example.com/up\r\n\r\n",
            "domain: a.example.com",
            "SECURE_PROXY_SSL_HEADER",
        ),
        (
            "HTTP/1.1 301 Moved\r\nlocation: https://localhost/up\r\n\r\n",
            "stdin: false",
            "SECURE_REDIRECT_EXEMPT",
        ),
        (
            "HTTP/1.1 302 Found\r\nLocation: /login?token=1\r\n\r\n",
            "stdin: false",
            "with 302 to /login. A probe follows no",
        ),
        (
            "HTTP/1.1 400 Bad Request\r\n\r\n",
            "stdin: false",
            "ALLOWED_HOSTS in Django, config.hosts in Rails",
        ),
    ] {
        let (_, reason) = check(answer, keys);
        assert!(reason.contains(advice), "{reason}");
    }
}

#[test]
fn a_check_with_tls_needs_a_server_with_tls() {
    let folder = tempfile::tempdir().unwrap();
    let openssl = |arguments: &str| {
        let mut command = Command::new("openssl");
        command.args(arguments.split(' ')).current_dir(folder.path());
        command
    };
    run(&mut openssl("req -x509 -newkey ed25519 -nodes -subj /CN=web -keyout server.pem -out server.pem"));
    std::fs::write(folder.path().join("open"), "HTTP/1.0 200 OK\r\n\r\n").unwrap();
    std::fs::write(folder.path().join("sealed"), "HTTP/1.0 503 Sealed\r\n\r\n").unwrap();
    let (port, plain) = (closed(), server(Some("HTTP/1.0 200 OK\r\n\r\n")));
    let mut secure = openssl(&format!("s_server -quiet -HTTP -accept 127.0.0.1:{port}")).spawn().unwrap();
    crate::support::wait::eventually("the server listens", || {
        std::net::TcpStream::connect(("127.0.0.1", port)).is_ok()
    });
    let check = |port: u16, path: &str| {
        check_all(&[("web", format!("probe: {{http: {{port: {port}, path: {path}, tls: true}}}}"))])
            .1
            .concat()
    };
    let answers = [check(port, "/open"), check(port, "/sealed"), check(plain.port, "/open")];
    secure.kill().unwrap();
    secure.wait().unwrap();
    assert_eq!(
        answers[..2],
        [String::new(), format!("web (port {port} answers GET /sealed over TLS with 503)")]
    );
    assert!(answers[2].starts_with("web (port"), "{answers:?}");
}

#[test]
fn the_script_names_unhealthy_containers_and_the_reason() {
    let (one, two) = (closed(), closed());
    let refuses = |name: &str, port: u16| format!("{name} (port {port} refuses connections)");
    let unhealthy = vec![refuses("web", one), refuses("db", two)];
    assert_eq!(check_all(&[("web", http(one)), ("db", tcp(two))]), (Some(1), unhealthy));
    let answers = [
        ("HTTP/1.0 500 Oops\r\n\r\n", "500"),
        ("HTTP/1.1 502 Bad Gateway\r\n\r\n", "502"),
        ("HTTP/1.0 503 back in 200 seconds\r\n\r\n", "503"),
        ("220 mail ready\r\n", "mail"),
        ("", "nothing"),
    ];
    for (answer, status) in answers {
        let bad = server(Some(answer));
        let reason = format!("web (port {} answers GET /ping?a='$b'&c=%s with {status})", bad.port);
        assert_eq!(check_all(&[("web", http(bad.port)), ("db", tcp(bad.port))]), (Some(1), vec![reason]));
    }
}

#[test]
fn a_silent_server_times_out_and_leaves_no_process_behind() {
    let silent = server(None);
    let began = Instant::now();
    let services = [("web", http(silent.port))];
    let reason = format!("web (port {} does not answer within 2 s)", silent.port);
    assert_eq!(check_all(&services), (Some(1), vec![reason]));
    assert!(began.elapsed() > Duration::from_millis(1_900), "it waits for an answer");
    // The check must time out inside the container, because killing the Docker client would leave it running.
    let tree = rendered_with_firewall_off(&topology("docker-27.3.1", &services)).tree;
    assert!(!run_check(&tree, "web").status.success());
}

#[test]
fn the_installer_gets_its_own_exit_code_for_a_timeout() {
    let silent = server(None);
    let node = Node::new(&[("web", http(silent.port)), ("db", tcp(closed()))]);
    let code = |name| node.run(&[name], &[("RANCHER_GEN_TIMEOUT_CODE", "3")]).status.code();
    assert_eq!((code("web"), code("db")), (Some(3), Some(1)));
}

#[test]
fn stopped_containers_are_unhealthy_only_if_they_are_named() {
    let node = Node::new(&[("idle", tcp(closed())), ("absent", tcp(closed()))]);
    assert_eq!(node.watch(&[]), (Some(0), String::new()));
    let output = node.run(&["idle"], &[]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(String::from_utf8(output.stderr).unwrap(), "unhealthy: idle (it is not running)\n");
    assert_eq!(node.run(&["other"], &[]).status.code(), Some(2), "the topology has no such container");
    assert_eq!(node.watch(&[("ENGINE", "1")]), (Some(1), "health.sh: Docker does not answer".into()));
}

/// With `unhealthy: 2, healthy: 2, interval: 1s`.
#[test]
fn health_changes_after_the_configured_number_of_consecutive_results() {
    let port = closed();
    let node = Node::new(&[("web", format!("{}, healthy: 2", tcp(port)))]);
    let once = (Some(0), format!("failed 1 of 2 times: web (port {port} refuses connections)"));
    let unhealthy = (Some(1), format!("unhealthy: web (port {port} refuses connections)"));
    assert_eq!(node.watch(&[]), once);
    assert_eq!(node.watch(&[]), unhealthy);
    let listener = TcpListener::bind(("127.0.0.1", port)).unwrap();
    assert_eq!(node.watch(&[]), unhealthy, "one success of two");
    assert_eq!(node.watch(&[]), (Some(0), String::new()));
    drop(listener);
    assert_eq!(node.watch(&[]), once);
}

#[test]
fn a_check_is_due_when_its_interval_is_over() {
    let port = closed();
    let node = Node::new(&[("web", format!("{}, interval: 1m", tcp(port)))]);
    let failed = (Some(0), format!("failed 1 of 2 times: web (port {port} refuses connections)"));
    assert_eq!(node.watch(&[]), failed);
    assert_eq!(node.watch(&[]), failed, "there is no second check yet");
    let started = run(Command::new("date").args(["-uIns", "-d", "10 seconds"])).trim().replace(',', ".");
    assert_eq!(node.watch(&[("STARTED", &started), ("RESTARTS", "3")]), failed, "it keeps crashing");
    assert_eq!(node.watch(&[("STARTED", &started)]), (Some(0), String::new()), "it has just started");
}

/// Runs the `healthcheck` command of a compose file.
fn run_check(tree: &rancher_gen::tree::Tree, service: &str) -> Output {
    let document = &yaml(&[file(tree, "nodes/box/compose.yaml")], None)[0];
    // Undo Compose's escaping of `$`.
    let words: Vec<String> = document["services"][service]["healthcheck"]["test"]
        .as_array()
        .unwrap()
        .iter()
        .map(|word| word.as_str().unwrap().replace("$$", "$"))
        .collect();
    assert_eq!(words[0], "CMD");
    Command::new("timeout").arg("4").args(&words[1..]).output().unwrap()
}

#[test]
fn the_compose_health_check_tests_the_http_status() {
    let (good, bad) = (server(Some("HTTP/1.0 200 OK\r\n\r\n")), server(Some("HTTP/1.0 500 Oops\r\n\r\n")));
    let tree = rendered_with_firewall_off(&topology(
        "docker-27.3.1",
        &[("web", http(good.port)), ("db", http(bad.port))],
    ))
    .tree;
    assert!(run_check(&tree, "web").status.success());
    assert!(!run_check(&tree, "db").status.success());
    assert!(tree.get("nodes/box/installer/health.sh").is_none());
}

#[test]
fn only_containers_that_a_file_can_start_are_checked() {
    let tree = without_docs(AS_WRITTEN).tree;
    let script = file(&tree, "nodes/mgmt-host-1/installer/health.sh");
    let checked: Vec<&str> =
        script.lines().filter_map(|line| line.trim().strip_prefix("watch ")?.split(' ').next()).collect();
    assert_eq!(checked, ["rancher-ha-cattle"]);
    shellcheck(&tree, &["nodes/mgmt-host-1/installer/health.sh"]);
}

fn shellcheck(tree: &rancher_gen::tree::Tree, scripts: &[&str]) {
    let folder = tempfile::tempdir().unwrap();
    onto(tree, folder.path());
    let scripts = scripts.iter().map(|script| folder.path().join(script));
    run(crate::support::tools::program("shellcheck").args(scripts));
}

fn engine() -> Engine {
    let engine = Engine::new();
    engine.image("postgres:17", true);
    engine.image("registry.example.com/shop:1", false);
    engine
}

#[test]
fn a_server_on_the_loopback_address_is_healthy_only_without_other_clients() {
    let engine = engine();
    let get = "health: {probe: {http: {port: 80, path: /up}}, HEALTH}";
    let command = "health: {probe: {command: [/busybox, wget, -qO-, 'http://127.0.0.1/up']}, HEALTH}";
    let loopback = "port 80 listens only on a loopback address";
    // The addresses with a server, and `-h /` if that server has the path.
    let cases = [
        ("open", "80 -h /", format!("publish: ['8001:80'], {get}"), 0, ""),
        ("published", "127.0.0.1:80 -h /", format!("publish: ['8002:80'], {get}"), 1, loopback),
        ("used", "127.0.0.1:80 -h /", format!("listen: 80, {get}"), 1, loopback),
        ("command", "127.0.0.1:80 -h /", format!("publish: ['8003:80'], {command}"), 1, loopback),
        ("unchecked", "127.0.0.1:80 -h /", "publish: ['8004:80']".into(), 1, loopback),
        ("plain", "80 -h /", "publish: ['8005:80']".into(), 2, "no health check"),
        ("local", "127.0.0.1:80 -h /", format!("listen: 80, {get}"), 0, ""),
        ("admin", "127.0.0.1:80 -h /,81", format!("listen: [80, 81], {get}"), 0, ""),
        ("hidden", "127.0.0.1:80 -h /,OWN:80 -h /data", format!("publish: ['8006:80'], {get}"), 0, ""),
        (
            "broken",
            "127.0.0.1:80 -h /,OWN:80 -h /moved",
            format!("publish: ['8007:80'], {get}"),
            1,
            "GET /up with 302",
        ),
    ];
    let idle = "SHOP, command: [/busybox, sleep, '600'], stop-signal: SIGKILL";
    let rows = cases.iter().map(|(name, _, keys, ..)| format!("  {name}: {{{idle}, {keys}}}\n"));
    let client = format!("  client: {{{idle}, traffic-to: [used, admin]}}\n");
    let tree =
        rendered_with_firewall_off(&containers(&rows.chain([client]).collect::<Vec<_>>().concat())).tree;
    shellcheck(&tree, &["nodes/box/installer/health.sh"]);
    let etc = engine.install(&tree, "box");
    engine.create_network(&tree, "box");
    engine.docker(&["compose", "-f", etc.join("compose.yaml").to_str().unwrap(), "up", "-d"]);
    for (name, servers, _, code, reason) in cases {
        // `httpd` returns when it listens. In `/moved`, the path is a folder, so it redirects.
        let starts = servers.split(',').map(|own| format!("/busybox httpd -p {own}"));
        let script =
            format!("echo up >/up; /busybox mkdir -p /moved/up; {}", starts.collect::<Vec<_>>().join(" && "));
        let script = script.replace("OWN", "$(/busybox hostname -i)");
        engine.docker(&["exec", name, "/busybox", "sh", "-c", &script]);
        let output = engine.command("bash").arg(etc.join("health.sh")).arg(name).output().unwrap();
        let told = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(code) && told.contains(reason), "{name}: {told}");
    }
}

/// `app` waits for both kinds of checks, and `worker` for `app`. `other` waits for nothing.
#[test]
fn a_container_starts_when_the_health_checks_before_it_succeed() {
    let engine = engine();
    let idle = "command: [/busybox, sleep, '600']";
    let tree = rendered_with_firewall_off(&containers(&format!(
        "  worker: {{SHOP, {idle}, after: app}}
  app: {{SHOP, {idle}, after: [db, cache]}}
  db: {{image: 'postgres:17', placement: box, {idle}, health: {{probe: {{tcp: 5432}}, HEALTH}}}}
  cache: {{SHOP, {idle}, health: {{probe: {{tcp: 6379}}, HEALTH}}}}
  other: {{SHOP, {idle}}}
"
    )))
    .tree;
    shellcheck(&tree, &["nodes/box/installer/health.sh", "nodes/box/start.person.sh"]);
    let etc = engine.install(&tree, "box");
    engine.create_network(&tree, "box");
    // As the unit does before the script runs.
    let compose = etc.join("compose.yaml");
    engine.docker(&["compose", "-f", compose.to_str().unwrap(), "up", "-d", "db", "cache", "other"]);
    let mut script = engine.start(&etc.join("start.person.sh"));
    let names = || {
        let all = engine.docker(&["ps", "--format", "{{.Names}}"]);
        let mut names: Vec<String> = all.lines().map(str::to_owned).collect();
        names.sort();
        names.join(" ")
    };
    let mut output = BufReader::new(script.stdout.take().unwrap()).lines();
    let waits = output.next().unwrap().unwrap();
    assert_eq!(waits, "waiting for the health checks of db cache before starting: worker app");
    assert_eq!(names(), "cache db other");

    let listen = |container: &str, port: &str| {
        engine.docker(&["exec", "-d", container, "/busybox", "httpd", "-f", "-p", port]);
    };
    listen("db", "5432");
    std::thread::sleep(Duration::from_secs(3));
    assert_eq!(names(), "cache db other", "one of two checks is not enough");
    listen("cache", "6379");
    assert!(script.wait().unwrap().success());
    assert_eq!(names(), "app cache db other worker");
    // A second run recreates nothing.
    let started = || engine.docker(&["inspect", "-f", "{{.State.StartedAt}}", "app", "cache", "db"]);
    let before = started();
    assert!(engine.command("bash").arg(etc.join("start.person.sh")).status().unwrap().success());
    assert_eq!(started(), before);
}

#[test]
fn a_redis_that_cannot_save_is_not_healthy() {
    // The stub runs the script of the container on this machine, beside a real server.
    const STUB: &str = r#"#!/bin/bash
case $1 in
inspect) printf '%s\n' --port 7000 --requirepass 'two words' ;;
exec) exec "${@:5}" ;;
esac
"#;
    // `redis-check-rdb` is the server under another name. A folder in place of its file stops root from saving too.
    const STEPS: &str = r#"
ip link set lo up
PATH=$PWD:$PATH
cli() { REDISCLI_AUTH='two words' redis-cli -p 7000 "$@" 2>&1; }
await() { for _ in {1..200}; do cli set key 1 | grep -q "$1" && return; sleep 0.1; done; }
judge() { bash nodes/box/installer/health.sh db 2>&1 | cut -d. -f1 | grep ^unhealthy || echo "$1: no objection"; }
ask_as_installer() { RANCHER_GEN_PID=$$ bash nodes/box/installer/health.sh db 2>/dev/null | grep ^saves; }
judge silent
(exec -a redis-server redis-check-rdb --port 7000 --requirepass 'two words' >/dev/null) &
trap 'kill -9 $!' EXIT
await OK; judge new
mkdir dump.rdb; cli bgsave >/dev/null; await MISCONF; judge broken
ask_as_installer
rmdir dump.rdb; cli bgsave >/dev/null; await OK; judge repaired
ask_as_installer
kill -STOP $!; ask_as_installer
"#;
    let text = topology("docker-29", &[]) + "  db: {image: 'redis:8.2.1', placement: box}";
    shellcheck(&rendered_with_firewall_off(&text).tree, &["nodes/box/installer/health.sh"]);
    let node = Node::of(&text);
    crate::support::lab::script(node.0.path(), "docker", STUB);
    let output = Command::new("unshare")
        .args(["--net", "bash", "-c", STEPS])
        .current_dir(node.0.path())
        .output()
        .unwrap();
    assert_eq!(
        String::from_utf8(output.stdout).unwrap(),
        "silent: no objection
new: no objection
unhealthy: db (it refuses writes, because it cannot save
saves: no
repaired: no objection
saves: unknown
"
    );
}
