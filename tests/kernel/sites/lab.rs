//! A proxy with the real HAProxy, two replicas of an application, and a client with several addresses.

use std::ffi::OsString;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, RwLock};
use std::thread::spawn;

use crate::haproxy::Running;
use crate::support::fixtures::haproxy::Project;
use crate::support::netns::Namespace;
use crate::support::tools::run;
use crate::support::wait::eventually;

const NODES: &str = "name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2, b: 10.0.0.3}}}
endpoints: {office: {addresses: [10.0.0.9, '2001:db8::9']}, cdn: {addresses: 10.0.0.10}}
";

const MOUNTS: &str = "mkdir -p run; mount -n --bind run /run
    mount -n --bind r/nodes/a/processes/haproxy/files/etc/haproxy /etc/haproxy";

/// The state of the application, which all its ports and both nodes share.
#[derive(Default)]
pub(super) struct Application {
    /// Each request reads it, so a writer holds all requests like a locked table.
    pub(super) table: RwLock<()>,
    /// The connections that have carried a request other than a check.
    pub(super) connections: AtomicUsize,
    pub(super) open_connections: AtomicUsize,
    pub(super) checks: AtomicUsize,
    /// The requests other than checks.
    pub(super) requests: AtomicUsize,
    /// If set, the replica on `b` answers every request with 500.
    pub(super) is_b_broken: AtomicBool,
}

pub(super) struct Lab {
    haproxy: Running,
    pub(super) project: Project,
    pub(super) application: Arc<Application>,
    pub(super) switch: Namespace,
    pub(super) client: Namespace,
    pub(super) nodes: [Namespace; 2],
}

impl Lab {
    /// Renders the file with these sections, and starts HAProxy on `a`. Any warning about its configuration stops it.
    pub(super) fn start(sections: &str, path: &OsString) -> Self {
        let project = Project::new(&format!("{NODES}{sections}"));
        project.write("down.html", "<h1>Sorry, 100% down</h1>");
        project.write("soon.html", "<h1>Back at noon</h1>");
        let project = project.render();
        let [switch, client, a, b] = ["switch", "client", "a", "b"].map(Namespace::new);
        switch.ip("link add lan up type bridge");
        for (net, name, numbers) in [(&a, "a", &[2][..]), (&b, "b", &[3]), (&client, "client", &[8, 9, 10])] {
            net.cable("eth0", &switch, &format!("to-{name}"));
            switch.ip(&format!("link set to-{name} master lan"));
            for number in numbers {
                net.address("eth0", &format!("10.0.0.{number}/24"));
                net.address("eth0", &format!("2001:db8::{number}/64"));
            }
        }
        let application = Arc::new(Application::default());
        for (net, name) in [(&a, "a"), (&b, "b")] {
            for port in 3000..3008 {
                serve(net, name, port, &application);
            }
        }
        // The installer would insert the password.
        let script = format!(
            "{MOUNTS}; mkdir /etc/haproxy/certs
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj '/CN=*.example.com' -keyout key -out chain 2>/dev/null
            cat chain key >/etc/haproxy/certs/own.pem
            [ ! -d /etc/haproxy/passwords ] || sed -i 's/[$]{{{{ secret .* url }}}}/a%20b%3A%C3%A4/' /etc/haproxy/passwords/*
            exec haproxy -dW -db -f /etc/haproxy/haproxy.cfg >log 2>&1"
        );
        let mut command = a.command("unshare");
        command.args(["--mount", "sh", "-ec", &script]).current_dir(project.0.path()).env("PATH", path);
        let haproxy = Running(command.spawn().unwrap());
        eventually("HAProxy listens", || {
            let log = fs::read_to_string(project.0.path().join("log")).unwrap_or_default();
            assert!(!log.contains(": config :"), "{log}");
            client.inside(|| TcpStream::connect("10.0.0.2:80").is_ok())
        });
        Self { haproxy, project, application, switch, client, nodes: [a, b] }
    }

    /// Returns what curl prints, with the headers. By default it is the stranger at 10.0.0.8.
    pub(super) fn get(&self, words: &str) -> String {
        let mut curl = self.client.command("curl");
        curl.args(["-sikm120", "--noproxy", "*"]).args(words.split(' ').map(|word| word.replace('␣', " ")));
        curl.args(["--connect-to", "::10.0.0.2:"]).current_dir(self.project.0.path());
        String::from_utf8_lossy(&curl.output().unwrap().stdout).into_owned()
    }

    /// Returns the folder that HAProxy sees as `/`.
    pub(super) fn root_of_proxy(&self) -> std::path::PathBuf {
        fs::read_link(format!("/proc/{}/root", self.haproxy.0.id())).unwrap()
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(self.project.0.path().join("log")).unwrap()
    }

    pub(super) fn install(&self, arguments: &str) -> String {
        let script = format!("{MOUNTS}; bash r/nodes/a/install.sh {arguments} 2>&1");
        let mut command = self.nodes[0].command("unshare");
        run(command.args(["--mount", "sh", "-ec", &script]).current_dir(self.project.0.path()))
    }
}

fn serve(net: &Namespace, node: &'static str, port: u16, application: &Arc<Application>) {
    let listener = net.inside(move || TcpListener::bind(("0.0.0.0", port)).unwrap());
    let application = Arc::clone(application);
    spawn(move || {
        for stream in listener.incoming().flatten() {
            let application = Arc::clone(&application);
            spawn(move || converse(stream, &format!("{node}:{port}"), &application));
        }
    });
}

/// Answers each request with the server's name and the head of the request, until the proxy closes the connection.
fn converse(mut stream: TcpStream, name: &str, application: &Application) {
    let mut reader = BufReader::new(stream.try_clone().unwrap());
    let mut is_counted = false;
    loop {
        let lines = (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty());
        let head = lines.collect::<Vec<_>>().join("\n");
        if head.is_empty() {
            break;
        }
        let is_check = head.starts_with("GET /up ");
        application.requests.fetch_add(usize::from(!is_check), Ordering::Relaxed);
        if is_check {
            application.checks.fetch_add(1, Ordering::Relaxed);
        } else if !is_counted {
            is_counted = true;
            application.connections.fetch_add(1, Ordering::Relaxed);
            application.open_connections.fetch_add(1, Ordering::Relaxed);
        }
        drop(application.table.read());
        if head.contains(" /silent") {
            continue;
        }
        let is_broken = name.starts_with('b') && application.is_b_broken.load(Ordering::Relaxed);
        let asked = head.split_once(" /status/").map(|(_, rest)| &rest[..3]);
        let status = if is_broken { "500" } else { asked.unwrap_or("200") };
        // More than a buffer of HAProxy, so that added headers need their reserve.
        let padding = if head.contains(" /large") { "x".repeat(50_000) } else { String::new() };
        let body = format!("{name} got {head}\n{padding}");
        let answer = format!(
            "HTTP/1.1 {status} X\r\nServer: secret\r\nContent-Type: text/html\r\nContent-Length: {}\r\n\r\n{body}",
            body.len()
        );
        if stream.write_all(answer.as_bytes()).is_err() {
            break;
        }
    }
    application.open_connections.fetch_sub(usize::from(is_counted), Ordering::Relaxed);
}
