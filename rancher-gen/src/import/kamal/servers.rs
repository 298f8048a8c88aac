//! Kamal's servers and its login, which become one pool.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use indexmap::IndexMap;
use rancher_topology::document::Host;
use rancher_topology::foreign::is_ssh_destination;
use rancher_topology::prelude::{Document, Layout, Network};

use super::remarks::leave_out_rest;
use crate::error::Error;
use crate::import::Options;
use crate::import::compose::{Files, Place, Value};
use crate::import::frame::{Built, Node, PLACEHOLDER, add_admins_and_visitors};

pub(super) const POOL: &str = "servers";

/// Kamal's keys under `ssh`, each with its option in ssh_config(5).
const SSH_OPTIONS: [(&str, &str); 5] = [
    ("keys", "IdentityFile"),
    ("keys_only", "IdentitiesOnly"),
    ("proxy", "ProxyJump"),
    ("proxy_command", "ProxyCommand"),
    ("forward_agent", "ForwardAgent"),
];

/// The section `ssh`.
#[derive(Default)]
pub(super) struct Login {
    user: String,
    port: u16,
    stated_home: Option<String>,
}

pub(super) struct Servers {
    /// By their addresses, or else by their names in the file.
    known: IndexMap<String, Server>,
    /// The addresses from `--node`.
    stated: IndexMap<String, Ipv4Addr>,
}

struct Server {
    /// Its first name and user in the files.
    name: String,
    user: String,
    /// The user of the latest deployment to it, whose home has the data of that deployment.
    latest_user: String,
    port: u16,
    place: Option<Place>,
    tags: BTreeSet<String>,
}

/// An entry of `hosts`.
pub(super) struct ListedHost {
    pub(super) address: Ipv4Addr,
    ssh: String,
    pub(super) is_placeholder: bool,
}

impl Login {
    pub(super) fn new(options: &Options, mut ssh: Value, files: &mut Files) -> Self {
        let user = ssh.take_text_or("user", "root");
        let port = ssh.take_text_or("port", "22").parse().unwrap_or_default();
        if port == 0 {
            files.error(ssh.place, "`ssh.port` is no port. Write a number from 1 to 65535");
        }
        for (key, option) in SSH_OPTIONS {
            let value = ssh.take(key);
            if !value.is_null() {
                files.doubt(
                    value.place,
                    format!("write `ssh.{key}` as `{option}` in ~/.ssh/config, which `deploy` reads"),
                );
            }
        }
        if ssh["config"].is_true() {
            ssh.take("config");
        }
        ssh.take("log_level");
        leave_out_rest("ssh", &ssh, files);
        Self { user, port, stated_home: options.project_directories.first().cloned() }
    }
}

impl Servers {
    pub(super) fn new(options: &Options) -> Self {
        let stated = options.nodes.iter().map(|(name, address)| (name.to_string(), address.addr()));
        Self { known: IndexMap::new(), stated: stated.collect() }
    }

    /// Returns the positions of the servers in a list. An item is a server, or a mapping from one to its tags.
    pub(super) fn add(&mut self, list: &Value, login: &Login) -> BTreeSet<usize> {
        let mut positions = BTreeSet::new();
        for item in list.items() {
            let (name, tags) =
                item.entries().next().map_or((item.word(), &[][..]), |(name, tags)| (name, tags.items()));
            let (user, name) = name.trim().split_once('@').unwrap_or((&login.user, name.trim()));
            let entry =
                self.known.entry(self.stated.get(name).map_or_else(|| name.to_owned(), Ipv4Addr::to_string));
            positions.insert(entry.index());
            let server = entry.or_insert(Server {
                name: name.to_owned(),
                user: user.to_owned(),
                latest_user: String::new(),
                port: login.port,
                place: item.place,
                tags: BTreeSet::new(),
            });
            user.clone_into(&mut server.latest_user);
            server.tags.extend(tags.iter().map(|tag| tag.word().to_owned()));
        }
        positions
    }

    /// Returns the folder in which relative paths start on the first of some servers.
    pub(super) fn home(&self, positions: &BTreeSet<usize>, login: &Login) -> String {
        match (
            &login.stated_home,
            positions.first().map(|position| self.known[*position].latest_user.as_str()),
        ) {
            (Some(home), _) => home.clone(),
            (None, None | Some("root")) => "/root".to_owned(),
            (None, Some(user)) => format!("/home/{user}"),
        }
    }

    /// A tag belongs to one deployment.
    pub(super) fn forget_tags(&mut self) {
        self.known.values_mut().for_each(|server| server.tags.clear());
    }

    /// A pool has one port for ssh.
    fn port(&self) -> u16 {
        self.known.first().map_or(22, |(_, server)| server.port)
    }

    pub(super) fn with_tag(&self, tag: &str) -> impl Iterator<Item = usize> {
        (0..self.known.len()).filter(move |position| self.known[*position].tags.contains(tag))
    }

    pub(super) fn placement(&self, positions: &BTreeSet<usize>) -> Value {
        if positions.len() == self.known.len() { Value::new(POOL) } else { node_names(positions) }
    }

    /// A name is not resolved: it can be an alias of ssh, or lead to a CDN.
    pub(super) fn hosts(&self, files: &mut Files) -> Result<Vec<ListedHost>, Error> {
        for (name, _) in
            self.stated.iter().filter(|(_, address)| !self.known.contains_key(&address.to_string()))
        {
            files.error(
                None,
                format!("--node names {name}, which is no server of the file. Write it as under `servers`"),
            );
        }
        let mut placeholders = ipnet::Ipv4AddrRange::new(PLACEHOLDER, Ipv4Addr::new(192, 0, 2, 254));
        let mut hosts = Vec::new();
        for (key, server) in &self.known {
            let name = &server.name;
            let login = format!("{}@{name}", server.user);
            if server.user != "root" {
                files.doubt(None, format!("`deploy` needs sudo without a password for {}", server.user));
            }
            if server.port != self.port() {
                files.error(server.place, "this server has another `ssh.port` than the first. Import its deployment into a separate file");
            }
            if name.is_empty() || name.contains([':', '@']) || !is_ssh_destination(&login) {
                let text = "write a server as an IPv4 address or a name, with its port under `ssh`";
                files.error(server.place, text);
                continue;
            }
            let known_address: Option<Ipv4Addr> = key.parse().ok();
            let remedy = format!("import again with --node {name}=ADDRESS");
            let Some(address) = known_address.or_else(|| placeholders.next()) else {
                files.error(server.place, format!("too many servers lack an address: {remedy}"));
                continue;
            };
            if known_address.is_none() {
                let text =
                    format!("the firewall needs the IPv4 address of {name}: replace {address}, or {remedy}");
                files.doubt(server.place, text);
            }
            let ssh = if self.port() == 22 { login } else { format!("ssh://{login}:{}", self.port()) };
            hosts.push(ListedHost { address, ssh, is_placeholder: known_address.is_none() });
        }
        files.check()?;
        Ok(hosts)
    }

    /// Returns the topology without its services.
    pub(super) fn document(
        &self,
        name: &str,
        hosts: &[ListedHost],
        services: &Value,
        closed: &BTreeSet<[String; 2]>,
        layout: &mut Layout,
    ) -> Built<Document> {
        let mut pool =
            Node::default().empty_pool(&mut |key| layout.comment(&["nodes", POOL, key], "a guess"))?;
        for (position, listed) in hosts.iter().enumerate() {
            let mut host = Host::new(listed.address);
            host.ssh = Some(listed.ssh.parse()?);
            if listed.is_placeholder {
                layout.comment(
                    &["nodes", POOL, "hosts", &node_name(position)],
                    "a placeholder: write its address",
                );
            }
            pool.hosts.insert(node_name(position).parse()?, host.into());
        }
        layout.comment(
            &["nodes", POOL, "hosts"],
            "If `ip address` on a server lacks its address, as on EC2, write that as `public`, and the private one as `address`.",
        );
        if self.port() != 22 {
            pool.ssh_port = Some(self.port().into());
        }
        let mut file = crate::import::frame::new_document(name, Network::derived())?;
        file.nodes.insert(POOL.parse()?, pool.into());
        add_admins_and_visitors(&mut file, [format!("{POOL}:{}", self.port())], services, closed, layout)?;
        Ok(file)
    }
}

fn node_name(position: usize) -> String {
    format!("server-{}", position + 1)
}

pub(super) fn node_names(positions: &BTreeSet<usize>) -> Value {
    Value::new(positions.iter().map(|position| Value::new(node_name(*position))).collect::<Vec<_>>())
}
