//! The key `renamed-from`. Terraform refuses a former name that is still in use, or that two resources claim.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Named, RenamedFrom, Spanned};
use crate::scalar::Name;
use crate::topology::{NodeId, NodeName, PoolId, Topology};

/// The resource that has or had a name.
struct Owner {
    name: Name,
    span: Span,
    is_former: bool,
}

/// Returns the former names without repetitions and without the present name.
pub(super) fn former_names(present: &Name, stated: &[Spanned<Name>]) -> Vec<Name> {
    let mut seen = BTreeSet::from([present]);
    stated.iter().map(|name| &name.value).filter(|name| seen.insert(name)).cloned().collect()
}

impl Resolver<'_> {
    /// Checks all former names, and resolves those of the nodes.
    pub(super) fn renamed(&mut self, topology: &mut Topology) {
        let document = self.document;
        self.unambiguous("subnet", &document.network.subnets, |subnet| &subnet.renamed_from);
        self.unambiguous("security group", &document.security_groups, |group| &group.renamed_from);
        self.unambiguous("database", &document.databases, |database| &database.renamed_from);
        self.unambiguous("load balancer", &document.load_balancers, |balancer| &balancer.renamed_from);
        if document.nodes.values().any(|pool| pool.renamed_from.is_some()) {
            self.renamed_nodes(topology);
        }
    }

    fn unambiguous<T>(&mut self, kind: &str, all: &Named<T>, former: impl Fn(&T) -> &[Spanned<Name>]) {
        let owner = |name: &Name, span, is_former| Owner { name: name.clone(), span, is_former };
        let mut owners: BTreeMap<&Name, Owner> =
            all.keys().map(|name| (&name.value, owner(name, name.span, false))).collect();
        for (name, resource) in all {
            for former in former(resource) {
                let first = owners.entry(&former.value).or_insert_with(|| owner(name, former.span, true));
                if first.name != name.value {
                    self.error(taken(kind, name, former, former.span, first));
                }
            }
        }
    }

    fn renamed_nodes(&mut self, topology: &mut Topology) {
        let owner = |id: NodeId| Owner {
            name: topology[id].name.clone(),
            span: topology.pool_of(id).span,
            is_former: false,
        };
        let mut owners: BTreeMap<NodeName, Owner> =
            topology.node_ids().map(|id| (topology.node_name(id), owner(id))).collect();
        // One word renames all nodes of a pool, and gets one error.
        let mut reported = BTreeSet::new();
        for pool in topology.pool_ids() {
            for (id, former, span) in self.candidates(topology, pool) {
                let node = &mut topology.parts.nodes[id.0];
                match owners.get(&former) {
                    None => {
                        owners
                            .insert(former.clone(), Owner { name: node.name.clone(), span, is_former: true });
                        node.renamed_from.push(former);
                    }
                    Some(first) if first.name != node.name && reported.insert(span) => {
                        self.error(taken("node", &node.name, &former.node, span, first));
                    }
                    Some(_) => {}
                }
            }
        }
    }

    /// Returns each name that a node of the pool may have had. The file does not say if a former pool had a `count`.
    fn candidates(&mut self, topology: &Topology, pool: PoolId) -> Vec<(NodeId, NodeName, Span)> {
        let mut all = Vec::new();
        let Some((_, stated)) = self.document.nodes.get_index(pool.0) else { return all };
        let Some(key) = &stated.renamed_from else { return all };
        let nodes = &topology[pool].nodes;
        // Terraform would move a machine by such a guess, and the position of a host says nothing about its former name.
        let has_own_names = topology[pool].is_listed && self.is_on_aws();
        match &key.value {
            RenamedFrom::Pool(names) => {
                for (name, id) in names.iter().flat_map(|name| nodes.iter().map(move |id| (name, *id))) {
                    let index = topology[id].index;
                    if topology[pool].is_listed {
                        all.push((
                            id,
                            NodeName { pool: name.clone(), node: topology[id].name.clone() },
                            key.span,
                        ));
                    }
                    if has_own_names {
                        continue;
                    }
                    let forms = [
                        in_counted_pool(name).filter(|_| stated.count.is_none()),
                        (index == 1).then(|| single(name)),
                        Some(NodeName { pool: name.clone(), node: name.numbered('-', index) }),
                    ];
                    all.extend(forms.into_iter().flatten().map(|former| (id, former, key.span)));
                }
            }
            RenamedFrom::Nodes(names) => {
                let ids: BTreeMap<&str, NodeId> =
                    nodes.iter().map(|id| (topology[*id].name.as_str(), *id)).collect();
                for (node, names) in names {
                    let Some(id) = ids.get(node.as_str()) else {
                        self.dangling("node of this pool", &["nodes"], node, ids.keys().copied());
                        continue;
                    };
                    for name in names {
                        let mut forms: Vec<_> =
                            in_counted_pool(name).into_iter().chain([single(name)]).collect();
                        if has_own_names {
                            forms.push(NodeName {
                                pool: topology[pool].name.clone(),
                                node: name.value.clone(),
                            });
                        }
                        all.extend(forms.into_iter().map(|former| (*id, former, name.span)));
                    }
                }
            }
        }
        all
    }
}

/// Reads a name as the only node of a pool without `count`.
fn single(name: &Name) -> NodeName {
    NodeName { pool: name.clone(), node: name.clone() }
}

/// Reads `web-3` as a node of the pool `web`.
fn in_counted_pool(name: &Name) -> Option<NodeName> {
    let (pool, index) = name.rsplit_once('-')?;
    index.parse::<usize>().ok()?;
    Some(NodeName { pool: pool.parse().ok()?, node: name.clone() })
}

fn taken(kind: &str, name: &Name, former: &Name, span: Span, first: &Owner) -> Diagnostic {
    let (message, label, help) = if first.is_former {
        (
            format!("{kind}s `{}` and `{name}` are both renamed from `{former}`", first.name),
            "also named here",
            "keep the former name in one `renamed-from` only",
        )
    } else {
        (
            format!("{kind} `{name}` is renamed from `{former}`, which still exists"),
            "defined here",
            "apply the rename first, then remove `renamed-from`, and only then use the name again",
        )
    };
    Diagnostic::error("former-name-taken", message, span)
        .also(first.span, label)
        .why(format!("Terraform cannot tell which of the two is the existing {kind}"))
        .help(help)
}
