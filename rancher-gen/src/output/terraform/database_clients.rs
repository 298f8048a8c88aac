//! The part of a node's setup that concerns databases: endpoints for `host-of`, and users with their passwords.
//!
//! Terraform publishes an endpoint in an object of its own, so no resource of a node depends on a database.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::Ipv4Net;
use rancher_topology::Topology;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{Database, NodeId};
use serde::Serialize;

use super::label::label;
use super::setup::{self, ARN, RANGE, ROOM};
use crate::output::{Rendering, compose};
use crate::template::Raw;

#[derive(Serialize)]
pub(super) struct Clients {
    servers: Vec<Server>,
    /// The secrets that no person has to create.
    supplied: BTreeSet<Name>,
    passwords: BTreeSet<Name>,
    /// The labels of the servers, with the nodes that may read the administrator's secret.
    administrators: Vec<Grant<Raw>>,
    /// The passwords, with the nodes that may generate them.
    generators: Vec<Grant<String>>,
    /// The URL of the certificate authorities of RDS.
    authorities: String,
}

#[derive(Serialize)]
struct Server {
    name: Name,
    label: Raw,
    is_cache: bool,
    is_postgres: bool,
    host_secret: Option<Name>,
    users: Vec<User>,
    /// The address ranges of the nodes that may read the administrator's secret.
    creators: Vec<String>,
}

#[derive(Serialize)]
struct User {
    name: Name,
    database: Name,
    password: Name,
    /// The names of the nodes that create the user.
    nodes: Vec<Name>,
    /// The address ranges of the nodes that use the password, and may generate it.
    holders: Vec<String>,
}

impl Clients {
    pub(super) fn of(topology: &Topology, region: &str, partition: &str, out: &mut Rendering) -> Self {
        let databases = topology.databases.iter().filter(|own| own.supplied_secrets().next().is_some());
        // Source: Amazon RDS User Guide, "Using SSL/TLS to encrypt a connection to a DB instance or cluster".
        let store = match partition {
            "aws-cn" => "rds-truststore.s3.cn-north-1.amazonaws.com.cn",
            "aws-us-gov" => "truststore.pki.us-gov-west-1.rds.amazonaws.com",
            _ => "truststore.pki.rds.amazonaws.com",
        };
        let servers: Vec<Server> = databases.map(|database| server(topology, database)).collect();
        let users = servers.iter().flat_map(|own| &own.users);
        let holders: BTreeMap<_, _> = users.map(|user| (user.password.to_string(), &user.holders)).collect();
        let mut clients = Self {
            administrators: Grant::grouped(servers.iter().map(|own| (own.label.clone(), &own.creators))),
            generators: Grant::grouped(holders.into_iter()),
            servers,
            supplied: topology.databases.iter().flat_map(Database::supplied_secrets).cloned().collect(),
            passwords: topology
                .databases
                .iter()
                .flat_map(|own| &own.users)
                .map(|user| user.password.clone())
                .collect(),
            authorities: format!("https://{store}/{region}/{region}-bundle.pem"),
        };
        if clients.policy_length() > ROOM {
            out.note("terraform: every node may create missing secrets of the topology, because a policy of IAM cannot list so many passwords");
            clients.generators = vec![Grant {
                resources: vec!["*".to_owned()],
                nodes: vec![topology.network.cidr.to_string()],
            }];
        }
        clients
    }

    pub(super) fn is_empty(&self) -> bool {
        self.servers.is_empty()
    }

    /// An upper limit for the characters that the users add to the policies of the nodes' role.
    pub(super) fn policy_length(&self) -> usize {
        // The longest ARN of an administrator's secret has about 120 characters.
        let administrators = self.administrators.iter().map(|grant| grant.length(|_| ARN));
        let generators = self.generators.iter().map(|grant| grant.length(|name| ARN + name.len()));
        administrators.chain(generators).sum()
    }
}

/// A statement of an IAM policy: resources that the same nodes may use.
#[derive(Serialize)]
struct Grant<T> {
    resources: Vec<T>,
    nodes: Vec<String>,
}

impl<T> Grant<T> {
    /// Joins the resources that have the same nodes. A statement without nodes would be invalid.
    fn grouped<'a>(rows: impl Iterator<Item = (T, &'a Vec<String>)>) -> Vec<Self> {
        let mut groups: BTreeMap<_, Vec<T>> = BTreeMap::new();
        for (resource, nodes) in rows.filter(|(_, nodes)| !nodes.is_empty()) {
            groups.entry(nodes).or_default().push(resource);
        }
        groups.into_iter().map(|(nodes, resources)| Self { resources, nodes: nodes.clone() }).collect()
    }

    fn length(&self, of_resource: impl Fn(&T) -> usize) -> usize {
        const STATEMENT: usize = 280;
        STATEMENT + RANGE * self.nodes.len() + self.resources.iter().map(of_resource).sum::<usize>()
    }
}

fn server(topology: &Topology, database: &Database) -> Server {
    let users = database.users.iter().map(|user| User {
        name: user.name.clone(),
        database: user.database.value.clone(),
        password: user.password.clone(),
        nodes: user.created_by.iter().map(|id| topology[*id].name.clone()).collect(),
        holders: ranges(topology, holders(topology, &user.password)),
    });
    Server {
        name: database.name.clone(),
        label: label(&database.name),
        is_cache: database.create_as.is_cache(),
        is_postgres: database.create_as.is_postgres(),
        host_secret: database.host_secret.clone(),
        users: users.collect(),
        creators: ranges(topology, database.users.iter().flat_map(|user| user.created_by.iter().copied())),
    }
}

fn holders(topology: &Topology, secret: &Name) -> impl Iterator<Item = NodeId> {
    topology.node_ids().filter(move |id| compose::secrets(topology, *id).contains(secret))
}

fn ranges(topology: &Topology, nodes: impl Iterator<Item = NodeId>) -> Vec<String> {
    let addresses: Vec<Ipv4Net> = nodes.map(|id| topology[id].address.into()).collect();
    Ipv4Net::aggregate(&addresses).iter().map(ToString::to_string).collect()
}

/// Names the endpoints that a person has to pass on, because the nodes do not install themselves.
pub(super) fn note_endpoints(topology: &Topology, out: &mut Rendering) {
    if setup::is_rendered(topology) {
        return;
    }
    for database in &topology.databases {
        if let Some(secret) = &database.host_secret
            && holders(topology, secret).next().is_some()
        {
            out.note(format!(
                "terraform: after the apply, give the nodes the secret {secret}: it is the `address` of `{}` in \
                 `terraform output databases`",
                database.name
            ));
        }
    }
}
