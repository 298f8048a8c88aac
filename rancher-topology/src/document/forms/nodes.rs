//! The ways in which people write their servers before they have read the reference.
//!
//! A prefix length after an address is accepted. A list of servers is an error, because each node needs a name that stays
//! when another one is removed.

use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpNet, Ipv4Net};

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::Diagnostic;
use crate::document::source::{Kind, NodeId};
use crate::document::words::word;

/// The keys of other tools for the address of a machine.
const ADDRESS: &[&str] = &["address", "addresses", "ip", "ips", "ip_address", "private_ip", "host"];

/// A pool needs these keys, and a list of servers does not show their values.
const GUESSED_OS: &str = "debian-13";
const GUESSED_ENGINE: &str = "docker-29";
const CHECK_GUESS: &str = ", with the system and the Docker of your servers";

/// Stands in a help for an address that only the user knows.
const UNKNOWN_ADDRESS: &str = "ADDRESS";

impl Forms<'_> {
    pub(super) fn correct_nodes(&mut self) {
        let Some((position, pools)) = self.section("nodes") else { return };
        if let Some(hosts) = self.as_hosts("app", pools) {
            let error = self.not_a_mapping(self.tree.root, position).help(CHECK_GUESS);
            let pools = format!("{{app: {{os: {GUESSED_OS}, engine: {GUESSED_ENGINE}, hosts: {hosts}}}}}");
            return self.correct_hosts(
                self.tree.root,
                position,
                error,
                Correction::to([("nodes", pools)]).for_review(),
            );
        }
        for (position, (name, pool)) in
            self.tree.entries(pools).unwrap_or_default().to_vec().into_iter().enumerate()
        {
            self.supply_system(name, pool);
            let name = self.text(name).unwrap_or_default().to_owned();
            if let Some(hosts) =
                self.as_hosts(&name, pool).filter(|_| matches!(self.kind(pool), Kind::Sequence(_)))
            {
                let error = self.not_a_mapping(pools, position).help(CHECK_GUESS);
                let correction = Correction::to([(
                    &name,
                    format!("{{os: {GUESSED_OS}, engine: {GUESSED_ENGINE}, hosts: {hosts}}}"),
                )]);
                self.correct_hosts(pools, position, error, correction.for_review());
            } else {
                self.correct_pool(&name, pool);
            }
        }
    }

    fn correct_pool(&mut self, name: &str, pool: NodeId) {
        self.correct_first_address(pool);
        self.correct_engine_without_version(pool);
        if let Some((position, hosts)) = self.find(pool, &["hosts"]) {
            if let Some(line) = self.as_hosts(name, hosts) {
                let error = self.not_a_mapping(pool, position);
                return self.correct_hosts(pool, position, error, Correction::to([("hosts", line)]));
            }
            for position in 0..self.tree.entries(hosts).map_or(0, <[_]>::len) {
                self.correct_host(hosts, position);
            }
            return;
        }
        // Terraform creates the nodes on AWS, so they cannot be listed.
        let provider = self.at(&["network"]).and_then(|network| self.field(network, "provider"));
        if self.find(pool, &["count", "first-address"]).is_none()
            && provider.is_none_or(|provider| !provider.eq_ignore_ascii_case("aws"))
            && let Some((position, addresses)) = self.find(pool, ADDRESS)
            && let Some(line) = self.as_hosts(name, addresses)
        {
            let error = self.unknown_key(pool, position);
            self.correct_hosts(pool, position, error, Correction::to([("hosts", line)]));
        }
    }

    /// Without a valid pool, nothing would be known about its services.
    fn supply_system(&mut self, name: NodeId, pool: NodeId) {
        if self.find(pool, &["hosts"]).or_else(|| self.find(pool, ADDRESS)).is_none()
            || self.tree.inherits(pool)
            || self.section("kubernetes").is_some()
        {
            return;
        }
        let (mut keys, mut lines) = (Vec::new(), Vec::new());
        for (key, value) in [("os", GUESSED_OS), ("engine", GUESSED_ENGINE)] {
            if !self.has(pool, "Pool", key) {
                self.supply(pool, key, Kind::Scalar { text: value.to_owned(), plain: false });
                keys.push(key);
                lines.push(format!("{key}: {value}"));
            }
        }
        if !keys.is_empty() {
            let message =
                format!("`{}` {} missing", keys.join("`, `"), if keys.len() == 1 { "is" } else { "are" });
            let help = format!("write `{}`{CHECK_GUESS}", lines.join("`, `"));
            self.corrected.insert(
                self.span(name),
                Diagnostic::error("missing-key", message, self.span(name)).help(help),
            );
        }
    }

    fn correct_engine_without_version(&mut self, pool: NodeId) {
        let Some((position, engine)) = self.find(pool, &["engine"]) else { return };
        if self.text(engine) == Some("docker") {
            let error = Diagnostic::error("wrong-value", "`docker` has no version", self.span(engine))
                .help(", or the version that `docker --version` prints on your servers");
            self.correct(
                pool,
                position,
                error,
                Correction::to([("engine", GUESSED_ENGINE.to_owned())]).for_review(),
            );
        }
    }

    fn not_a_mapping(&self, mapping: NodeId, position: usize) -> Diagnostic {
        let key = self.span(self.entry(mapping, position).0);
        Diagnostic::error("wrong-value", "these servers have no names", key)
            .why("a node keeps its name and its data when another one is added or removed")
    }

    /// Returns a list of servers, or a single one, as the value of `hosts`.
    fn as_hosts(&self, pool: &str, value: NodeId) -> Option<String> {
        let servers = self.texts(value).filter(|servers| !servers.is_empty())?;
        let mut hosts = Vec::new();
        for (number, server) in (1..).zip(servers) {
            hosts.push(format!("{}: {}", word(&format!("{pool}-{number}")), as_host(server)?));
        }
        Some(format!("{{{}}}", hosts.join(", ")))
    }

    /// Like [`Self::correct`]. If an address is unknown, there is no fix, and the lints cannot run.
    fn correct_hosts(&mut self, mapping: NodeId, position: usize, error: Diagnostic, correction: Correction) {
        let (key, value) = &correction.entries[0];
        let line = format!("{}: {value}", word(key));
        let unknown = format!("address: {UNKNOWN_ADDRESS}");
        if !line.contains(&unknown) {
            return self.correct(mapping, position, error, correction);
        }
        self.errors.push(error.help(format!(
            "write `{line}`. {UNKNOWN_ADDRESS} is the IPv4 address of the server, which the firewall rules need"
        )));
        // Distinct addresses cause no second error.
        let mut readable = String::new();
        for (number, part) in (0..).zip(line.split(&unknown)) {
            if number > 0 {
                let number = u32::try_from(self.tree.nodes.len()).unwrap_or_default() + number;
                readable += "address: ";
                readable += &Ipv4Addr::from_bits(Ipv4Addr::new(100, 64, 0, 0).to_bits() + number).to_string();
            }
            readable += part;
        }
        self.replace_entry(mapping, position, &[readable]);
    }

    fn correct_host(&mut self, hosts: NodeId, position: usize) {
        let (name, host) = self.entry(hosts, position);
        let Some(text) = self.text(host).map(str::trim) else {
            self.correct_name_as_address(host);
            self.each(host, &["address"], Self::without_prefix);
            self.each(host, &["public"], Self::public_addresses);
            return;
        };
        if text.parse::<IpNet>().is_ok() {
            let name = self.text(name).unwrap_or_default().to_owned();
            self.each(hosts, &[&name], Self::without_prefix);
        } else if let Some(line) = as_host(text).filter(|line| line.starts_with('{')) {
            let message = format!("`{text}` is a destination for ssh, and not an address");
            let error = Diagnostic::error("wrong-value", message, self.span(host));
            let correction = Correction::to([(self.text(name).unwrap_or_default(), line)]);
            self.correct_hosts(hosts, position, error, correction);
        }
    }

    fn correct_name_as_address(&mut self, host: NodeId) {
        let Some((position, address)) = self.find(host, &["address"]) else { return };
        let Some(name) = self.text(address).filter(|text| is_host_name(text)) else { return };
        let message = format!("`{name}` is not an address: a name for the login belongs in `ssh`");
        let error = Diagnostic::error("wrong-value", message, self.span(address));
        self.correct_hosts(host, position, error, Correction::to([("address", UNKNOWN_ADDRESS.to_owned())]));
    }

    /// Reads `10.0.0.2/24`, as `ip address` prints it.
    fn without_prefix(&mut self, value: NodeId) -> Option<Kind> {
        let range: IpNet = self.text(value)?.trim().parse().ok()?;
        let mut address = range.addr();
        if address == range.network() && range.max_prefix_len() - range.prefix_len() > 1 {
            address = range.hosts().find(|host| *host != range.network())?;
            let help =
                format!("write the node's own address, as `ip address` shows it. Often that is `{address}`");
            self.refuse(value, format!("{range} is a network, and not the address of one node"), help);
        }
        Some(Kind::Scalar { text: address.to_string(), plain: false })
    }

    fn public_addresses(&mut self, value: NodeId) -> Option<Kind> {
        let mut addresses = Vec::new();
        for item in self.items(value) {
            let text = self.text(item)?.trim().to_owned();
            if let Some(address) = self.without_prefix(item) {
                addresses.push(self.tree.add(self.span(item), address));
            } else if text.parse::<IpAddr>().is_ok() {
                addresses.push(item);
            } else {
                let to_log_in = if is_host_name(&text) {
                    format!(". To log in by this name, write `ssh: {text}`")
                } else {
                    String::new()
                };
                let help =
                    format!("write the node's IPv4 or IPv6 address, such as `203.0.113.17`{to_log_in}");
                self.refuse(item, format!("`{}` is not an IP address", text.escape_debug()), help);
            }
        }
        Some(Kind::Sequence(addresses))
    }

    /// Corrects a single `first-address` in a network of several subnets to the same position in each of them.
    fn correct_first_address(&mut self, pool: NodeId) -> Option<()> {
        let (position, value) = self.find(pool, &["first-address"])?;
        let address: Ipv4Addr = self.text(value)?.trim().parse().ok()?;
        let mut subnets = Vec::new();
        for (name, subnet) in
            self.tree.entries(self.at(&["network", "subnets"])?).filter(|all| all.len() > 1)?
        {
            let range: Ipv4Net = self.field(*subnet, "cidr")?.parse().ok()?;
            subnets.push((self.text(*name)?, range, self.field(*subnet, "private")));
        }
        let (_, home, private) = *subnets.iter().find(|(_, range, _)| range.contains(&address))?;
        let offset = address.to_bits() - home.network().to_bits();
        let mut addresses = Vec::new();
        // A pool is either public or private.
        for (name, range, _) in subnets.iter().filter(|(.., own)| *own == private) {
            let first = Ipv4Addr::from_bits(range.network().to_bits().checked_add(offset)?);
            if range.contains(&first) {
                addresses.push(format!("{}: {first}", word(name)));
            }
        }
        let error =
            Diagnostic::error("wrong-value", "this address does not name its subnet", self.span(value))
                .help(". The nodes go to these subnets in turn");
        let correction = Correction::to([("first-address", format!("{{{}}}", addresses.join(", ")))]);
        self.correct(pool, position, error, correction.for_review());
        Some(())
    }
}

/// Returns `ADDRESS`, `USER@ADDRESS` or a host name as an entry of `hosts`.
fn as_host(server: &str) -> Option<String> {
    let server = server.trim();
    let host = server.rsplit('@').next()?;
    let address = host.parse().ok().or_else(|| host.parse::<Ipv4Net>().ok().map(|range| range.addr()));
    match address {
        Some(address) if host == server => Some(address.to_string()),
        Some(address) => Some(format!("{{address: {address}, ssh: {}}}", word(server))),
        None if is_host_name(host) => Some(format!("{{address: {UNKNOWN_ADDRESS}, ssh: {}}}", word(server))),
        None => None,
    }
}

/// A mistyped address is no name: its last part is a number.
pub(super) fn is_host_name(text: &str) -> bool {
    let last = text.rsplit('.').next().unwrap_or_default();
    text.chars().all(|sign| sign.is_ascii_alphanumeric() || "-.".contains(sign))
        && last.starts_with(|sign: char| sign.is_ascii_alphabetic())
}
