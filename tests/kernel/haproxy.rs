//! The real `haproxy` and `keepalived` run the rendered files, behind the rendered firewalls.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs;
use std::io::{BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::{sleep, spawn};
use std::time::{Duration, Instant};

use rancher_gen::quote;

use crate::support::edit::Edit as _;
use crate::support::fixtures::haproxy::{CLUSTER, Project, has};
use crate::support::netns::{Namespace, exchange};
use crate::support::tools::{feed, installed, program, run};
use crate::support::wait::eventually;

const HAPROXY: &str = "exec haproxy -W -db -f /etc/haproxy/haproxy.cfg";

const KEEPALIVED: &str = "exec keepalived --dont-fork --vrrp --log-console --no-syslog";

/// The `PATH` that finds HAProxy 2.6 and keepalived 2.2 of Debian 12.
pub(crate) fn oldest() -> OsString {
    "/usr/sbin:/usr/bin".into()
}

/// The `PATH` that finds HAProxy 3.0 and keepalived 2.3 of Debian 13.
pub(crate) fn newest() -> OsString {
    std::env::join_paths([installed("newest/bin"), "/usr/sbin".into(), "/usr/bin".into()]).unwrap()
}

/// keepalived 2.3 does not start without the file of its package in `/etc/keepalived`.
const PACKAGED: &str = "newest/root/etc/keepalived";

/// A node with its own network, `/run` and configuration folders.
struct Node {
    net: Namespace,
    folder: PathBuf,
    path: OsString,
}

impl Node {
    fn new(project: &Project, switch: &Namespace, name: &str, number: u8, path: OsString) -> Self {
        let net = Namespace::new(name);
        net.cable("lan7", switch, name);
        switch.ip(&format!("link set {name} master lan"));
        net.address("lan7", &format!("10.99.0.{number}/23"));
        feed(&mut net.command("iptables-restore"), &project.of_node(&format!("{name}/iptables/chains.v4")));
        run(net.command("iptables").args(["-t", "mangle", "-A", "PREROUTING", "-j", "RANCHER-GEN"]));
        Self { net, folder: project.0.path().join("r/nodes").join(name), path }
    }

    fn shell(&self, script: &str) -> Command {
        let mounts = "mkdir -p run; mount -n --bind run /run
            for one in haproxy keepalived; do mount -n --bind processes/$one/files/etc/$one /etc/$one; done";
        let mut command = self.net.command("unshare");
        command.current_dir(&self.folder).args(["--mount", "sh", "-ec", &format!("{mounts}\n{script}")]);
        command.env("PATH", &self.path);
        command
    }

    /// Does the work of the administrator and of systemd, and lets both programs check their files.
    fn prepare(&self) {
        let drop_in = self
            .folder
            .join("processes/keepalived/files/etc/systemd/system/keepalived.service.d/interface.conf");
        let drop_in = fs::read_to_string(drop_in).unwrap().replace("$$", "$");
        run(self.shell("cp \"$0\"/*.config-opts /etc/keepalived").arg(installed(PACKAGED)));
        run(&mut self.shell(drop_in.split_once("ExecStartPre=").unwrap().1));
        run(&mut self.shell(
            "mkdir /etc/haproxy/certs
            openssl req -x509 -newkey ed25519 -nodes -subj /CN=site -keyout key -out chain
            cat chain key >/etc/haproxy/certs/site.pem
            haproxy -c -f /etc/haproxy/haproxy.cfg
            keepalived -t",
        ));
    }

    fn start(&self, script: &str) -> Running {
        Running(self.shell(script).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap())
    }

    fn addresses(&self) -> usize {
        self.net.ip("-o address show to 10.99.0.100/31").lines().count()
    }

    /// Answers each HTTP request on a port. `reply` gets the head of the request, and returns the status and the body.
    fn serve_http(&self, port: u16, reply: impl Fn(String) -> (u16, String) + Send + 'static) {
        let listener = self.net.inside(move || TcpListener::bind(("0.0.0.0", port)).unwrap());
        spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(Result::ok);
                let (status, body) = reply(lines.take_while(|line| !line.is_empty()).collect());
                let _ = stream.write_all(format!("HTTP/1.0 {status} X\r\n\r\n{body}").as_bytes());
            }
        });
    }
}

pub(crate) struct Running(pub(crate) Child);

impl Running {
    pub(crate) fn signal(&self, signal: &str) {
        run(program("kill").args([signal, &self.0.id().to_string()]));
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.signal("-TERM");
        self.0.wait().unwrap();
    }
}

/// The two nodes have different versions, and each gives the address up and takes it over.
#[test]
fn clients_reach_only_the_leader_through_reloads_and_failures() {
    let project = Project::new(CLUSTER).render();
    let switch = Namespace::new("switch");
    switch.ip("link add lan up type bridge");
    let [one, two, db_1, db_2, client] =
        [("lb-1", 21), ("lb-2", 22), ("db-1", 11), ("db-2", 12), ("client-1", 31)].map(|(name, number)| {
            let path = if name == "lb-1" { newest() } else { oldest() };
            Node::new(&project, &switch, name, number, path)
        });
    let leader = Arc::new(AtomicUsize::new(2));
    for (node, name, number) in [(&db_1, "db-1", 1), (&db_2, "db-2", 2)] {
        let leader = Arc::clone(&leader);
        node.net.serve_tcp("0.0.0.0:5432", name);
        node.serve_http(8008, move |head| {
            // A slow check leaves time for clients to arrive before its result.
            sleep(Duration::from_millis(200));
            let passes = leader.load(Ordering::Relaxed) == number && head.starts_with("GET /primary ");
            (if passes { 200 } else { 503 }, String::new())
        });
        node.serve_http(8080, |head| {
            let is_https = head.contains("x-forwarded-proto: https");
            (if head.starts_with("PROXY ") && head.contains("/a'$b") && is_https { 200 } else { 400 }, head)
        });
    }
    let ask =
        |seconds| client.net.ask_tcp("10.99.0.100:5432", Duration::from_secs(seconds)).unwrap_or_default();
    one.prepare();
    two.prepare();
    let (haproxy, keepalived) = (one.start(HAPROXY), one.start(KEEPALIVED));
    eventually("the first start", || one.addresses() == 2);
    let (second_haproxy, _second_keepalived) = (two.start(HAPROXY), two.start(KEEPALIVED));

    haproxy.signal("-USR2");
    keepalived.signal("-HUP");
    let start = Instant::now();
    while start.elapsed().as_secs() < 3 {
        assert_eq!(ask(5), "db-2 saw 10.99.0.21\n");
        sleep(Duration::from_millis(20));
    }
    let head =
        run(client.net.command("curl").args(["-fsSkm5", "--noproxy", "*", "https://10.99.0.101/a'$b"]));
    has(&head, "PROXY TCP4 10.99.0.31 10.99.0.101 ");
    has(&head, "x-forwarded-proto: https");
    // A rule for the node does not open the virtual address.
    one.net.serve_tcp("0.0.0.0:22", "ssh");
    assert!(client.net.ask_tcp("10.99.0.21:22", Duration::from_secs(5)).is_some());
    assert_eq!(client.net.ask_tcp("10.99.0.100:22", Duration::from_millis(300)), None);
    assert_eq!(db_1.net.ask_tcp("10.99.0.100:5432", Duration::from_millis(300)), None);
    // VRRP also seems to work without a rule, as soon as both nodes have sent a packet.
    let rules = run(two.net.command("iptables-save").arg("-c"));
    assert!(rules.lines().any(|rule| rule.contains("keepalived") && !rule.starts_with("[0:")), "{rules}");
    for (port, verdict) in [("--dport 5432", "matches the topology"), ("--dport 5433", "to 10.99.0.100")] {
        project.write("saved", &rules.edited("--dport 5432", port));
        has(&project.run("audit t.yaml saved --node lb-2"), verdict);
    }

    let mut session = client.net.inside(|| TcpStream::connect("10.99.0.100:5432").unwrap());
    has(&exchange(&mut session).unwrap(), "db-2");
    leader.store(1, Ordering::Relaxed);
    eventually("the old leader's session ends", || exchange(&mut session).is_none());
    assert_eq!(ask(5), "db-1 saw 10.99.0.21\n");

    drop(haproxy);
    eventually("the address leaves a node without HAProxy", || ask(1) == "db-1 saw 10.99.0.22\n");
    let _again = one.start(HAPROXY);
    sleep(Duration::from_secs(6));
    assert_eq!((one.addresses(), two.addresses()), (0, 2));
    drop(second_haproxy);
    eventually("the address leaves the other node without HAProxy", || ask(1) == "db-1 saw 10.99.0.21\n");
    let _second_again = two.start(HAPROXY);
    switch.ip("link set lb-1 nomaster");
    eventually("the address leaves a lost node", || ask(1) == "db-1 saw 10.99.0.22\n");
}

#[test]
fn no_client_keeps_waiting_for_a_leader_that_has_vanished() {
    for path in [oldest(), newest()] {
        check_clients_of_vanished_leader(&path);
    }
}

/// The clients connect before the checks notice the loss. Many database drivers would wait without a timeout.
pub(crate) fn check_clients_of_vanished_leader(path: &OsString) {
    // The filter that ends such clients cuts about one in a hundred clients that send a request and close that side at once.
    let ordinary =
        Project::new(CLUSTER).render().of_node("lb-1/processes/haproxy/files/etc/haproxy/haproxy.cfg");
    assert!(!ordinary.contains("filter"), "{ordinary}");

    let project =
        Project::new(&CLUSTER.edited("unit: store,", "unit: store, active-passive: true,")).render();
    let switch = Namespace::new("switch");
    switch.ip("link add lan up type bridge");
    let [proxy, leader, client] = [("lb-1", 21), ("db-1", 11), ("client-1", 31)]
        .map(|(name, number)| Node::new(&project, &switch, name, number, path.clone()));
    leader.net.serve_tcp("0.0.0.0:5432", "db-1");
    leader.serve_http(8008, |_| (200, String::new()));
    proxy.prepare();
    proxy.net.address("lan7", "10.99.0.100/32");
    let _haproxy = proxy.start(HAPROXY);
    eventually("the leader answers", || {
        client.net.ask_tcp("10.99.0.100:5432", Duration::from_secs(3)).is_some()
    });
    let connect = |request: &[u8]| {
        let mut session = client.net.inside(|| TcpStream::connect("10.99.0.100:5432").unwrap());
        session.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        session.write_all(request).unwrap();
        session
    };

    switch.ip("link set db-1 nomaster");
    let mut sessions = Vec::new();
    for _ in 0..6 {
        sessions.extend([connect(b"?"), connect(b"")]);
        sleep(Duration::from_millis(500));
    }
    for mut session in sessions {
        let end = session.read(&mut [0]).map_err(|error| error.kind());
        assert!(matches!(end, Ok(0) | Err(ErrorKind::ConnectionReset)), "{}: {end:?}", path.display());
    }
}

/// `install.sh` drains targets in both versions of HAProxy.
#[test]
fn a_target_leaves_and_returns() {
    let text = CLUSTER.edited("unit: store,", "unit: store, active-passive: true,");
    let project = Project::new(&text.edited("idle-timeout: 30m", "health-check-host: sql.test")).render();
    let switch = Namespace::new("switch");
    switch.ip("link add lan up type bridge");
    let [one, two, db_1, db_2, client] =
        [("lb-1", 21), ("lb-2", 22), ("db-1", 11), ("db-2", 12), ("client-1", 31)].map(|(name, number)| {
            Node::new(&project, &switch, name, number, if name == "lb-1" { newest() } else { oldest() })
        });
    // One bit for each target that passes its check.
    let healthy = Arc::new(AtomicUsize::new(3));
    for (node, name, bit) in [(&db_1, "db-1", 1), (&db_2, "db-2", 2)] {
        let healthy = Arc::clone(&healthy);
        node.net.serve_tcp("0.0.0.0:5432", name);
        node.serve_http(8008, move |head| {
            if !head.to_lowercase().contains("host: sql.test") {
                return (421, String::new());
            }
            (if healthy.load(Ordering::Relaxed) & bit == 0 { 503 } else { 200 }, String::new())
        });
    }
    let install = |node: &Node, arguments: &str| {
        let mut command = node.net.command("unshare");
        let script = format!(
            "mkdir -p run; mount -n --bind run /run; bash install.sh {arguments} --result 2>&1 | tail -n1"
        );
        run(command.current_dir(&node.folder).args(["--mount", "sh", "-c", &script]))
    };
    let ask = |node: &Node, command: &str| {
        let client = "$s = IO::Socket::UNIX->new(shift) or exit; print $s qq(@ARGV\\n); print <$s>";
        run(&mut node
            .shell(&format!("perl -MIO::Socket::UNIX -e '{client}' /run/haproxy.sock {command} || true")))
    };
    let answers = || -> BTreeSet<String> {
        let ask = |_| client.net.ask_tcp("10.99.0.100:5432", Duration::from_secs(5)).unwrap_or_default();
        (0..6).map(ask).map(|answer| answer.chars().take(4).collect()).collect()
    };
    let (both, second) = (["db-1", "db-2"].map(String::from).into(), ["db-2".to_owned()].into());
    for node in [&one, &two] {
        node.prepare();
        node.net.address("lan7", "10.99.0.100/32");
        client.net.ip("neighbour flush all");
        let haproxy = node.start(HAPROXY);
        eventually("both targets get clients", || answers() == both);

        // HAProxy can send several clients in a row to one target.
        let mut sessions = Vec::new();
        eventually("a session with the first target", || {
            let mut session = client.net.inside(|| TcpStream::connect("10.99.0.100:5432").unwrap());
            let is_first = exchange(&mut session).unwrap().contains("db-1");
            sessions.push(session);
            is_first
        });
        has(&install(node, "--drain 10.99.0.11 1"), "still has open sessions");
        assert!(sessions.iter_mut().all(|session| exchange(session).is_some()));
        drop(sessions);
        assert_eq!(install(node, "--drain 10.99.0.11 20"), "result {\"changed\":true}\n");
        assert_eq!(answers(), second);
        // The only healthy target stays.
        assert_eq!(install(node, "--drain 10.99.0.12 1"), "result {}\n");
        assert_eq!(answers(), second);
        let state = install(node, "--inspect --any-host");
        has(&state, r#""drained":["10.99.0.11"]"#);
        has(&state, r#""active":["haproxy","keepalived"]"#);

        healthy.store(2, Ordering::Relaxed);
        has(&install(&db_2, "--inspect --any-host"), r#""active":["store"]"#);
        assert!(!install(&db_1, "--inspect --any-host").contains("\"active\""));
        eventually("the drained target fails its check", || {
            ask(node, "show stat")
                .lines()
                .any(|line| line.starts_with("sql:5432,db-1,") && line.contains(",DOWN,"))
        });
        has(&install(node, "--undrain 10.99.0.11 1"), r#""failing-listeners":["sql:5432"]"#);
        healthy.store(3, Ordering::Relaxed);
        eventually("the target returns", || answers() == both);

        install(node, "--drain 10.99.0.11 5");
        haproxy.signal("-USR2");
        eventually("a reload returns the target", || answers() == both);
        assert_eq!(install(node, "--undrain 10.99.0.11 5"), "result {\"changed\":true}\n");

        install(node, "--status --holder me");
        install(node, "--drain 10.99.0.11 5 --holder me");
        let process =
            || ask(node, "show info").lines().find(|line| line.starts_with("Pid:")).map(str::to_owned);
        let before = process();
        haproxy.signal("-USR2");
        eventually("a new process", || process().is_some_and(|now| Some(now) != before));
        eventually("a deployment's drain outlasts the reload", || {
            ask(node, "show stat")
                .lines()
                .any(|line| line.starts_with("sql:5432,db-1,") && line.contains(",DRAIN,"))
        });
        assert_eq!(answers(), second);
        has(&install(node, "--status --holder other"), r#""holder":"me""#);
        install(node, "--lock --holder me --lease 1");
        eventually("the target returns when the lock expires", || answers() == both);
        assert!(!install(node, "--status --holder other").contains("holder"));
        node.net.ip("address del 10.99.0.100/32 dev lan7");
    }
}

#[test]
fn the_programs_read_quoted_words_back() {
    let (project, net) = (Project::new(""), Namespace::new("check"));
    let signs: Vec<char> = "ab '\"\\$#!{}%@~*é".chars().collect();
    let mut random = fastrand::Rng::with_seed(9);
    // Both programs print a keyword that they do not know.
    let printed = |name: &str, check: &str, text: String| {
        project.write("words", &text);
        [oldest(), newest()].map(|path| {
            let mut command = net.command("unshare");
            command.args(["--mount", "sh", "-c", "mount -n --bind \"$0\" /etc/keepalived && exec \"$@\""]);
            command.arg(installed(PACKAGED)).arg(name);
            command.env("PATH", path).args([check, "-f"]).arg(project.0.path().join("words"));
            String::from_utf8(command.output().unwrap().stderr).unwrap()
        })
    };
    for _ in 0..60 {
        let word: String =
            std::iter::once('x').chain((0..4).map(|_| *random.choice(&signs).unwrap())).collect();
        let expected = format!("keyword '{word}'");
        let haproxy = printed("haproxy", "-c", format!("global\n {}\n", quote::haproxy(&word).unwrap()));
        let keepalived =
            quote::keepalived(&word).map(|quoted| printed("keepalived", "-t", format!("{quoted}\n")));
        for message in haproxy.iter().chain(keepalived.iter().flatten()) {
            has(message, &expected);
        }
    }
}
