//! Compares a written list of voters with the members that vote.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use itertools::Itertools as _;

use super::{Cluster, LINT, Setting, once_for_each_place};
use crate::diagnostic::Diagnostic;
use crate::document::Meaning;
use crate::product::MemberValue;
use crate::topology::{NodeId, ServiceId};

/// An entry of a list: `1@10.0.0.1:9093`, `a=http://a:2380`, `server.1=a:2888:3888` or `a`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Entry<'w> {
    id: Option<&'w str>,
    host: &'w str,
}

impl<'w> Entry<'w> {
    /// Returns `None` for an observer of ZooKeeper, which has no vote.
    fn of(word: &'w str) -> Option<Self> {
        let (id, address) = match (word.split_once('='), word.split_once('@')) {
            (Some((id, address)), _) => (Some(id), address),
            (None, Some((id, address))) if !id.contains("://") => (Some(id), address),
            _ => (None, word),
        };
        let address = address.rsplit("://").next()?.rsplit('@').next()?;
        let host = address.split([':', '/', '?']).next()?;
        (!host.is_empty() && !address.ends_with(":observer")).then_some(Self { id, host })
    }

    fn has_id(&self, own: &str) -> bool {
        self.id.is_none_or(|id| id == own || id.strip_suffix(own).is_some_and(|name| name.ends_with('.')))
    }
}

struct Voters<'c> {
    cluster: &'c Cluster<'c>,
    /// The position in `cluster.voters` for each address and name.
    by_host: BTreeMap<String, usize>,
    ids: BTreeMap<(ServiceId, NodeId), &'c MemberValue<'c>>,
}

pub(super) fn findings(cluster: &Cluster<'_>, setting: &Setting<'_>) -> Vec<Diagnostic> {
    let topology = cluster.cx.topology;
    let mut by_host = BTreeMap::new();
    for (position, (service, node)) in cluster.voters.iter().enumerate() {
        let host_name =
            topology[*service].options.hostname.as_ref().map(|name| topology.text_on(*node, name));
        let hosts = [topology[*node].address.to_string(), topology[*node].name.to_string()];
        by_host.extend(hosts.into_iter().chain(host_name).map(|host| (host, position)));
    }
    // Members that share a node differ only in their ports.
    let nodes: BTreeSet<NodeId> = cluster.voters.iter().map(|(_, node)| *node).collect();
    if nodes.is_empty() || nodes.len() < cluster.voters.len() {
        return Vec::new();
    }
    let ids = cluster.values(Meaning::Id).map(|id| ((id.service, id.node), id)).collect();
    let voters = Voters { cluster, by_host, ids };
    once_for_each_place(setting, |list| {
        Some(voters.finding(list)?.warning_if(setting.row.holds == Meaning::Seeds))
    })
}

impl Voters<'_> {
    fn finding(&self, list: &MemberValue<'_>) -> Option<Diagnostic> {
        let (cluster, topology) = (self.cluster, self.cluster.cx.topology);
        let voting_service = cluster.voters[0].0;
        let finding = |message: String| {
            let voters = &topology[voting_service].name;
            LINT.finding(message, cluster.place(list))
                .also(crate::lint::placement::size_of(cluster.cx, voting_service), format!("the members of `{voters}`"))
                .help(format!("let `${{{{ members {voters} \"PATTERN\" }}}}` write the list, with `{{index}}`, `{{node}}` and `{{address}}` in the pattern"))
        };
        let name = format!("the list of voters of `{}`", topology[list.service].name);
        let (mut listed, mut listed_ids, mut unknown_names) = (BTreeSet::new(), BTreeSet::new(), 0);
        // ZooKeeper has the address for clients behind each entry, and a member of etcd can have several URLs.
        let entries = list.words.iter().filter_map(|word| Entry::of(word));
        for entry in entries.filter(|entry| entry.id.is_some() || !list.name.ends_with('.')).unique() {
            if let Some(id) = entry.id.filter(|id| !listed_ids.insert(*id)) {
                return Some(
                    finding(format!("{name} has `{id}` twice")).why("the two entries count as one voter"),
                );
            }
            let Some(position) = self.voter_at(entry.host, list) else {
                if entry.host.parse::<Ipv4Addr>().is_ok() || entry.host == "localhost" {
                    let message = format!("{name} has {}, where no voter runs", entry.host);
                    return Some(finding(message).why("that entry counts as a failed voter"));
                }
                unknown_names += 1;
                continue;
            };
            let node = &topology[cluster.voters[position].1].name;
            if !listed.insert(position) {
                return Some(finding(format!("{name} has `{node}` twice")).why("a member has only one vote"));
            }
            // A repeated id has its own finding.
            if let Some(id) = self.ids.get(&cluster.voters[position]).filter(|id| !entry.has_id(&id.words[0]))
                && self.ids.values().filter(|other| other.words == id.words).count() == 1
            {
                let message = format!(
                    "{name} calls `{node}` `{}`, but its id is `{}`",
                    entry.id.unwrap_or_default(),
                    id.words[0]
                );
                let finding = finding(message).why("a member finds its own entry by its id");
                return Some(cluster.with_other_place(finding, id, "its id"));
            }
        }
        let missing: Vec<usize> =
            (0..cluster.voters.len()).filter(|position| !listed.contains(position)).collect();
        // A name that the file does not explain can be any of the missing voters.
        if missing.len() <= unknown_names {
            return None;
        }
        let message = if unknown_names == 0 {
            format!("{name} lacks `{}`", topology[cluster.voters[missing[0]].1].name)
        } else {
            format!("{name} has {} of {} voters", listed.len() + unknown_names, cluster.voters.len())
        };
        Some(finding(message).why("a member outside the list does not vote, so the quorum survives fewer failures than `simulate` says"))
    }

    fn voter_at(&self, host: &str, list: &MemberValue<'_>) -> Option<usize> {
        let topology = self.cluster.cx.topology;
        let is_alone = self.cluster.voters.len() == 1;
        // A member may name itself by the address that it listens on.
        if host == "0.0.0.0" || is_alone && crate::scalar::is_loopback(host) {
            return self.cluster.voters.iter().position(|(_, node)| *node == list.node);
        }
        let extra_hosts = &topology[topology.namespace_service(list.service)].options.extra_hosts;
        let address = extra_hosts.iter().find(|(name, _)| name == host).map_or(host, |(_, address)| address);
        self.by_host.get(address).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::Entry;

    #[test]
    fn an_entry_is_read_in_the_form_of_each_product() {
        for (word, expected) in [
            ("1@10.0.0.1:9093", Some((Some("1"), "10.0.0.1"))),
            ("a=https://a.lan:2380", Some((Some("a"), "a.lan"))),
            ("server.1=a:2888:3888", Some((Some("server.1"), "a"))),
            ("1=rabbit@a", Some((Some("1"), "a"))),
            ("nats://user:word@a:6222", Some((None, "a"))),
            ("server.4=a:2888:3888:observer", None),
        ] {
            assert_eq!(Entry::of(word), expected.map(|(id, host)| Entry { id, host }), "{word}");
        }
    }
}
