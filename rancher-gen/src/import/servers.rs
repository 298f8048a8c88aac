//! A topology file without services, for `init --from`.

use indexmap::IndexMap;
use rancher_topology::prelude::{Document, Layout};

use super::Options;
use super::addresses::is_public;
use super::frame::{self, Built, Node, valid_name};
use super::host::Survey;
use super::{sources, upkeep};
use crate::error::Error;
use crate::exit::Exit;
use crate::remote::on_all;

/// Returns a topology file with the machines in `hosts` and no services. No host changes.
///
/// # Errors
/// Fails if a host cannot be asked.
pub fn servers(options: &Options) -> Result<String, Error> {
    Ok(servers_and_warnings(options)?.0)
}

/// Like [`servers`], with warnings about the upkeep of the machines.
pub(crate) fn servers_and_warnings(options: &Options) -> Result<(String, Vec<String>), Error> {
    sources::check(options)?;
    let (remotes, nodes) = sources::surveyed(options, node_name)?;
    let text = text(&nodes).map_err(|error| Error::said(Exit::Topology, error.to_string()))?;
    let machines: Vec<_> = remotes.iter().zip(nodes.iter().map(|node| &node.name)).collect();
    Ok((text, on_all(&machines, |(remote, name)| upkeep::warnings(remote, name)).concat()))
}

/// An alias of ssh is the name that the user knows. Providers give host names such as `debian-4gb-fsn1-2`.
fn node_name(destination: &str, survey: &Survey) -> String {
    let alias = destination.rsplit('@').next().filter(|own| !own.contains(['.', ':']));
    alias.unwrap_or(&survey.name).replace('_', "-")
}

fn text(nodes: &[Node]) -> Built<String> {
    let first = nodes.first().ok_or("name a host with --from")?;
    let name =
        valid_name(first.name.trim_end_matches(|own: char| own.is_ascii_digit() || own == '-'), |_| false);
    let (mut file, mut layout) = (frame::new_document(&name, frame::network(nodes)?)?, Layout::default());
    let mut kinds: IndexMap<_, Vec<&Node>> = IndexMap::new();
    for node in nodes {
        let pool = node.empty_pool(&mut |_| {})?;
        kinds.entry((pool.os.as_str(), pool.engine.to_string(), node.ssh_ports())).or_default().push(node);
    }
    let mut logins = Vec::new();
    for ((.., ports), members) in kinds {
        let name = valid_name("servers", |name| {
            nodes.iter().any(|own| own.name == name) || file.nodes.keys().any(|own| own.as_str() == name)
        });
        let mut pool = members[0].empty_pool(&mut |key| {
            layout.comment(
                &["nodes", &name, key],
                if key == "os" { "a guess" } else { "`deploy` installs Docker" },
            );
        })?;
        for node in members {
            pool.hosts.insert(node.name.parse()?, node.host()?.into());
        }
        logins.extend(ports.iter().map(|port| format!("{name}:{port}")));
        file.nodes.insert(name.parse()?, pool.into());
    }
    file.endpoints.insert("admins".parse()?, frame::administrators(logins)?.into());
    if nodes.len() > 1 {
        layout.comment(
            &["nodes"],
            if nodes.iter().any(|own| is_public(own.address.addr())) {
                "These servers share no private network, so traffic between them would cross the internet."
            } else {
                "The nodes have to reach each other at `address`."
            },
        );
    }
    layout.comment(&["endpoints"], &closed_ports(nodes));
    Ok(file.to_yaml_with(&layout) + &example(&file, &first.name))
}

fn closed_ports(nodes: &[Node]) -> String {
    let mut lines =
        vec!["The firewall closes every port except these, and 80 and 443 for a `domain`.".to_owned()];
    for node in nodes {
        let others = node.other_ports().into_iter().filter(|(_, owner)| owner != "sshd");
        let others: Vec<_> = others.map(|(port, owner)| format!("{port} ({owner})")).collect();
        lines.extend(
            (!others.is_empty()).then(|| format!("On {}, it will close {}.", node.name, others.join(", "))),
        );
    }
    lines.join("\n")
}

fn example(file: &Document, node: &str) -> String {
    let pool = file.nodes.keys().next().map_or(node, |own| own.as_str());
    format!(
        "
# services:
#   web:
#     image: registry.example.com/shop:1.0.0
#     placement: {pool}
#     domain: shop.example.com
#     listen: 3000
#     health: /up
#     traffic-to: db
#     requires: db
#     environment: {{PGHOST: db, PGPASSWORD: {{secret: DB_PASSWORD}}}}
#   db:
#     image: postgres:17.6
#     product: postgresql
#     placement: {node}
#     volumes: db:/var/lib/postgresql/data
#     environment: {{POSTGRES_PASSWORD: {{secret: DB_PASSWORD}}}}
"
    )
}
