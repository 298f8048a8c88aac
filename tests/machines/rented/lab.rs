//! Rented servers with a public and a private interface, and an internet with DNS, Pebble and visitors.

use std::fmt::Write as _;
use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Child, Command, Stdio};

use serde_json::json;

use crate::support::cluster::{Cluster, People};
use crate::support::netns::Namespace;
use crate::support::tools::{feed, installed, program, run};
use crate::support::wait::eventually;

pub(super) struct Server {
    pub(super) name: &'static str,
    private: &'static str,
    pub(super) public: [&'static str; 2],
}

pub(super) const SERVERS: [Server; 3] = [
    Server { name: "shop-1", private: "10.0.0.2/24", public: ["203.0.113.17", "2001:db8::17"] },
    Server { name: "shop-2", private: "10.0.0.7/24", public: ["198.51.100.42", "2001:db8::42"] },
    Server { name: "shop-3", private: "10.0.0.4/24", public: ["203.0.113.201", "2001:db8::201"] },
];

/// The stranger's address, with DNS and the authority.
pub(super) const INTERNET: &str = "198.51.100.250";

/// A process that ends with the test.
pub(super) struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

impl Process {
    pub(super) fn start(command: &mut Command) -> Self {
        Self(command.spawn().unwrap())
    }

    pub(super) fn visitors(command: &mut Command) -> Self {
        command.stdin(Stdio::piped()).stdout(Stdio::piped());
        let (mut process, mut line) = (Self(command.spawn().unwrap()), String::new());
        BufReader::new(process.0.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        assert_eq!(line, "started\n");
        process
    }

    /// Ends the visitors, and returns their failed requests.
    pub(super) fn failures(mut self) -> String {
        drop(self.0.stdin.take());
        let mut text = String::new();
        self.0.stdout.take().unwrap().read_to_string(&mut text).unwrap();
        assert!(self.0.wait().unwrap().success(), "{text}");
        text
    }
}

pub(super) struct Lab {
    _servers: [Process; 2],
    _private: Namespace,
    pub(super) cluster: Cluster,
}

impl Lab {
    pub(super) fn new() -> Self {
        Self::with_name_server(start_simple_dns)
    }

    /// `point` works only with the server of `new`.
    pub(super) fn with_name_server(start_dns: fn(&Cluster) -> Process) -> Self {
        // With this prefix, all public addresses are on one link.
        let mut cluster =
            Cluster::new(&People { operator: "198.51.100.200/4", stranger: "198.51.100.250/4" }, &[]);
        cluster.stranger.address("eth0", "2001:db8::250/64");
        let private = Namespace::new("private");
        private.ip("link add br0 up type bridge");
        let mut ssh = fs::read_to_string(cluster.desk().join("ssh_config")).unwrap();
        let setup = format!(
            "systemctl unmask haproxy && rm -f /etc/resolv.conf && echo nameserver {INTERNET} >/etc/resolv.conf"
        );
        for Server { name, private: address, public: [v4, v6] } in SERVERS {
            cluster.add(name, &format!("{v4}/4"));
            let network = &cluster.machines[name].network;
            network.address("eth0", &format!("{v6}/64"));
            network.cable("eth1", &private, name);
            network.address("eth1", address);
            private.ip(&format!("link set {name} master br0"));
            cluster.run(name, &setup);
            cluster.offer(name, "acme");
            writeln!(ssh, "Host {name}\nHostName {v4}").unwrap();
        }
        fs::write(cluster.desk().join("ssh_config"), ssh).unwrap();
        let lab =
            Self { _servers: [start_dns(&cluster), start_pebble(&cluster)], _private: private, cluster };
        let root = format!("--cacert pebble.crt -o root.crt https://{INTERNET}:15000/roots/0");
        eventually("Pebble", || lab.curl(&root).is_some());
        lab
    }

    pub(super) fn outside(&self, name: &str) -> Command {
        let mut command = self.cluster.stranger.command(name);
        command.current_dir(self.cluster.desk());
        command
    }

    pub(super) fn curl(&self, words: &str) -> Option<String> {
        let output =
            self.outside("curl").args(["-qsf", "--noproxy", "*"]).args(words.split(' ')).output().unwrap();
        output.status.success().then(|| String::from_utf8(output.stdout).unwrap())
    }

    /// Returns a page, if the certificate at this address is valid for its site.
    pub(super) fn page(&self, address: &str, site: &str, path: &str) -> Option<String> {
        self.curl(&format!(
            "--cacert root.crt --resolve {site}.example.com:443:{address} https://{site}.example.com{path}"
        ))
    }

    /// Returns the serial number of the shop's certificate, which has to be valid.
    pub(super) fn serial(&self, server: &Server) -> String {
        run(self.client("serial").arg(server.public[0]))
    }

    pub(super) fn client(&self, action: &str) -> Command {
        let mut command = self.outside("/usr/bin/python3");
        command.args(["-uc", include_str!("client.py"), action]);
        command
    }

    /// Starts visitors on all addresses of these servers, and waits until each has a page.
    pub(super) fn visit(&self, servers: &[Server]) -> Process {
        Process::visitors(self.client("visit").args(servers.iter().flat_map(|own| own.public)))
    }

    /// Replaces the A and AAAA records of a site.
    pub(super) fn point(&self, site: &str, addresses: &[&str]) {
        for (kind, is_v6) in [("a", false), ("aaaa", true)] {
            let own: Vec<_> = addresses.iter().filter(|own| own.contains(':') == is_v6).collect();
            let body = json!({"host": format!("{site}.example.com."), "addresses": own});
            for action in ["clear", "add"].iter().take(1 + own.len()) {
                self.curl(&format!("-d {body} http://{INTERNET}:8055/{action}-{kind}")).unwrap();
            }
        }
    }

    pub(super) fn trust_pebble(&self, server: &Server) {
        let command = "cat >/usr/local/share/ca-certificates/pebble.crt && update-ca-certificates";
        let certificate = fs::read_to_string(self.cluster.desk().join("pebble.crt")).unwrap();
        feed(&mut self.cluster.machines[server.name].command(command), &certificate);
    }

    /// Cuts the power. The private address returns only after a command has succeeded on the booted server.
    pub(super) fn reboot(&mut self, server: &Server, command: &str) {
        self.cluster.off(server.name);
        self.cluster.machines[server.name].network.ip("-4 address flush dev eth1");
        self.cluster.on(server.name);
        self.cluster.wait_for(server.name, command);
        let network = &self.cluster.machines[server.name].network;
        network.address("eth0", &format!("{}/64", server.public[1]));
        network.address("eth1", server.private);
    }
}

fn pebble_program(cluster: &Cluster, name: &str, words: &str) -> Command {
    let mut command = cluster.stranger.command(installed("acme/usr/bin").join(name).to_str().unwrap());
    command.args(words.split(' ')).current_dir(cluster.desk());
    command
}

fn start_simple_dns(cluster: &Cluster) -> Process {
    let words = format!("-dns01={INTERNET}:53 -defaultIPv4= -defaultIPv6= -http01= -https01= -tlsalpn01=");
    Process::start(pebble_program(cluster, "pebble-challtestsrv", &words).stdout(Stdio::null()))
}

fn start_pebble(cluster: &Cluster) -> Process {
    let request = format!(
        "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout pebble.key -out pebble.crt -subj /CN=pebble \
         -addext subjectAltName=IP:{INTERNET}"
    );
    run(program("openssl").args(request.split(' ')).current_dir(cluster.desk()));
    let settings = json!({"pebble": {
        "listenAddress": ":14000", "managementListenAddress": ":15000", "certificate": "pebble.crt", "privateKey": "pebble.key",
        "httpPort": 80, "tlsPort": 443, "certificateValidityPeriod": 90 * 86_400,
    }});
    fs::write(cluster.desk().join("pebble.json"), settings.to_string()).unwrap();
    let mut command =
        pebble_program(cluster, "pebble", &format!("-config=pebble.json -dnsserver={INTERNET}:53"));
    // Each order has to pass a challenge of its own.
    command.envs([("PEBBLE_VA_NOSLEEP", "1"), ("PEBBLE_AUTHZREUSE", "0"), ("PEBBLE_WFE_NONCEREJECT", "0")]);
    Process::start(command.stdout(fs::File::create(cluster.desk().join("pebble.log")).unwrap()))
}
