//! Replaces each database with `placement` by etcd, Patroni, a job and proxies, in a copy of the document.
//!
//! Patroni gets the name of the database, so that `restore`, `logs` and `restart` take that name. The clients' connections
//! lead to a proxy instead. Each derived value has the location of `placement`.

mod checks;
mod clients;
mod configuration;
mod services;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Resolver;
use super::kubernetes::at;
use super::nodes::MOST_NODES;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Database, DatabaseReplication, Document, Lost, Product, Spanned};
use crate::scalar::Name;
use crate::topology::files::FileOutline;
use crate::topology::{DatabaseCluster, DatabaseUser, Known, LoadBalancerId, ServiceId, Topology};

/// A database that has left `databases` in the copy of the document.
pub(super) struct Placed {
    pub(super) name: Spanned<Name>,
    spec: Spanned<Database>,
    span: Span,
    proxies: Vec<Spanned<Name>>,
    /// True if one node has the data.
    is_single: bool,
}

impl Placed {
    /// Returns the name of a derived entry.
    fn part(&self, suffix: &str) -> Spanned<Name> {
        // A longer name has been reported. Names are ASCII.
        let name = &self.name[..self.name.len().min(checks::LONGEST_NAME)];
        at(&format!("{name}-{suffix}"), self.span)
    }

    fn store(&self) -> Spanned<Name> {
        self.part("etcd")
    }

    fn setup(&self) -> Spanned<Name> {
        self.part("setup")
    }

    fn port(&self) -> u16 {
        self.spec.stated_port().filter(|port| *port != 0).unwrap_or_else(|| self.spec.engine.default_port())
    }

    fn major(&self) -> u32 {
        self.spec.engine.version.major()
    }

    fn replication(&self) -> Known<DatabaseReplication> {
        let written = self.spec.replication.as_deref().copied();
        if self.is_single {
            return Known::or(
                written,
                || DatabaseReplication::Synchronous,
                "a single node confirms each write alone",
            );
        }
        Known::or(written, || DatabaseReplication::Strict, "no failure of one node loses a confirmed write")
    }

    fn locale(&self) -> Known<String> {
        let written = self.spec.locale.as_ref().map(ToString::to_string);
        Known::or(
            written,
            || "C.UTF-8".to_owned(),
            "text sorts by code point, which no update of the system changes",
        )
    }

    fn has_archive(&self) -> bool {
        self.spec.wanted_backup().is_some_and(|backup| super::archives::wanted(backup).is_some())
    }

    fn written_settings(&self) -> BTreeMap<String, String> {
        self.spec.settings.iter().map(|(name, value)| (name.to_ascii_lowercase(), value.clone())).collect()
    }
}

/// Returns no document if no database has `placement`.
pub(super) fn expand(
    written: &Document,
    lost: &Lost,
    errors: &mut Vec<Diagnostic>,
) -> (Option<Document>, Vec<Placed>) {
    let mut all = Vec::new();
    for (name, spec) in &written.databases {
        match spec.placement.first() {
            Some(place) => {
                all.push(Placed {
                    name: name.clone(),
                    spec: spec.clone(),
                    span: place.span,
                    proxies: Vec::new(),
                    is_single: nodes_of(written, &spec.placement).len() == 1,
                });
            }
            // `placement` may be a value that was dropped and reported.
            None if lost.values => {}
            None => checks::keys_that_need_placement(written, spec, errors),
        }
    }
    if all.is_empty() {
        return (None, all);
    }
    let mut document = written.clone();
    document.databases.retain(|_, spec| spec.placement.is_empty());
    checks::separate_nodes(&document, &all, errors);
    for database in &mut all {
        checks::database(&document, database, errors);
        database.proxies = clients::add_proxies(&mut document, database);
        clients::lead_to_proxies(&mut document, database, errors);
        services::add(&mut document, database);
    }
    (Some(document), all)
}

/// Returns the nodes behind the names of pools and nodes. The resolver reports unknown names later.
fn nodes_of<'d>(document: &Document, places: impl IntoIterator<Item = &'d Spanned<Name>>) -> BTreeSet<Name> {
    let mut nodes = BTreeSet::new();
    for place in places {
        let pool = document.nodes.get(place);
        if let Some(pool) = pool.filter(|pool| !pool.hosts.is_empty()) {
            nodes.extend(pool.hosts.keys().map(|name| name.value.clone()));
        } else if let Some(count) = pool.and_then(|pool| pool.count.as_ref()) {
            nodes.extend((1..=count.value.min(MOST_NODES)).map(|index| place.numbered('-', index)));
        } else {
            nodes.insert(place.value.clone());
        }
    }
    nodes
}

impl Resolver<'_> {
    /// Returns the facts of a part of such a database. Its proxy has PostgreSQL's usual port, and it can have a single member.
    pub(super) fn product_behind_proxy(&self, service: &Name, facts: &Product) -> Option<Arc<Product>> {
        let mut facts = facts.clone();
        let is_single_voter = |database: &Placed| database.is_single && database.store().value == *service;
        if self.placed_databases.iter().any(is_single_voter) {
            facts.sizes = None;
            return Some(Arc::new(facts));
        }
        let database = self.placed_databases.iter().find(|database| database.name.value == *service)?;
        facts.ports.0.first_mut()?.port = at(&DatabaseCluster::SERVER_PORT.to_string(), database.span);
        facts.active.as_mut()?.port = DatabaseCluster::SERVER_PORT;
        if database.is_single {
            facts.sizes = None;
        }
        for row in facts.replication.0.iter_mut().filter(|row| row.setting.is_some()) {
            row.setting = "`replication: strict`".parse().ok();
        }
        Some(Arc::new(facts))
    }

    pub(super) fn database_clusters(&mut self, topology: &mut Topology) {
        let document = self.document;
        for database in self.placed_databases {
            self.check_database_users(&database.spec);
            let parts = [database.name.clone(), database.store(), database.setup()];
            let [Some(server), Some(store), Some(setup)] =
                parts.map(|name| document.services.get_index_of(&name).map(ServiceId))
            else {
                continue;
            };
            let proxies =
                database.proxies.iter().filter_map(|name| document.load_balancers.get_index_of(name));
            let creators = &topology[setup].placement;
            let users = database.spec.users.iter();
            let cluster = DatabaseCluster {
                name: database.name.value.clone(),
                major: database.major(),
                port: database.port(),
                replication: database.replication(),
                users: users.map(|(name, user)| DatabaseUser::new(name, user, creators.clone())).collect(),
                settings: database.written_settings(),
                derived_settings: configuration::derived_settings(database),
                locale: database.locale(),
                server,
                store,
                setup,
                proxies: proxies.map(LoadBalancerId).collect(),
                labels: database.spec.label_list(),
                title: database.spec.title.as_deref().cloned(),
                engine_span: database.spec.engine.span,
            };
            self.diagnostics.extend(checks::systems(topology, &cluster, database.span));
            leave_configuration_to_outputs(topology, &cluster);
            topology.parts.database_clusters.push(cluster);
        }
    }
}

/// Gives Patroni's file an outline in place of a text, so the analysis does not depend on a template.
fn leave_configuration_to_outputs(topology: &mut Topology, cluster: &DatabaseCluster) {
    let settings = cluster.patroni_settings();
    let outline = FileOutline {
        settings: vec![
            ("bootstrap.dcs.synchronous_mode", settings.synchronous_mode),
            ("bootstrap.dcs.synchronous_mode_strict", settings.synchronous_mode_strict),
        ],
        member_list: topology[cluster.store].name.clone(),
    };
    let mut files = topology.parts.services[cluster.server.0].files.iter_mut();
    if let Some(file) = files.find(|file| file.path == DatabaseCluster::PATRONI_CONFIG) {
        file.text = None;
        file.outline = Some(outline);
    }
}
