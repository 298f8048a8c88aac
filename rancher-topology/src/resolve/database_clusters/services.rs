//! The three services of a database: etcd, Patroni, and the job that applies users and settings.

use super::{Placed, at, configuration};
use crate::diagnostic::Span;
use crate::document::{
    ConfigFile, Document, Environment, FromModel, Health, HttpProbe, OnChange, OneOrMany, Probe, Scope,
    Service, Spanned, TrafficTo,
};
use crate::scalar::{Connection, Duration};
use crate::topology::DatabaseCluster;

/// A deployment waits this long while a new replica copies the data.
const COPY_TIME: Duration = Duration { milliseconds: 600_000 };

pub(super) fn add(document: &mut Document, database: &Placed) {
    let services = &mut document.services;
    services.insert(database.store(), Spanned::new(store(database), database.span));
    // With the location of the whole entry, its `allow` covers all parts.
    services.insert(database.name.clone(), Spanned::new(server(database), database.spec.span));
    services.insert(database.setup(), Spanned::new(setup(database), database.span));
}

fn store(database: &Placed) -> Service {
    let span = database.span;
    let probe = Probe::Http(HttpProbe::new(2381, at("/health", span).value));
    let variables = configuration::etcd(database).into_iter();
    Service {
        product: Some(at("etcd", span)),
        features: OneOrMany(vec![at("metrics", span)]),
        unit: Some(at("etcd", span)),
        packages: ["etcd-server", "etcd-client", "openssl"].into_iter().map(|name| at(name, span)).collect(),
        placement: database.spec.placement.iter().chain(&database.spec.witness).cloned().collect(),
        health: Some(Spanned::new(Health::new(probe), span)),
        environment: variables
            .map(|(name, text)| (at(name, span), Spanned::new(Environment::Literal(text), span)))
            .collect(),
        ..Service::default()
    }
}

fn server(database: &Placed) -> Service {
    let Placed { spec, span, .. } = database;
    let span = *span;
    let postgresql = format!("postgresql-{}", database.major());
    let packages = ["patroni", "python3-etcd", &postgresql].map(|name| at(name, span));
    // A replica is healthy only while it replicates.
    let check = format!(
        "runuser -u postgres -- psql -p {} -XAtc \"select not pg_is_in_recovery() or exists \
         (select from pg_stat_wal_receiver where status = 'streaming')\" | grep -qx t",
        DatabaseCluster::SERVER_PORT
    );
    let probe = Probe::Command(vec!["/bin/sh".to_owned(), "-c".to_owned(), check]);
    // Patroni cannot reload another data folder, and a changed variable restarts it.
    let folder = Environment::Literal(DatabaseCluster::data_folder(database.major()));
    Service {
        product: Some(at("patroni", span)),
        unit: Some(at("patroni", span)),
        packages: packages.into_iter().chain(spec.packages.iter().cloned()).collect(),
        placement: spec.placement.clone(),
        after: OneOrMany(vec![database.store()]),
        requires: OneOrMany(vec![database.store()]),
        traffic_to: OneOrMany(vec![connection(&database.store(), span)]),
        environment: [(at("PATRONI_POSTGRESQL_DATA_DIR", span), Spanned::new(folder, span))].into(),
        // A document needs a text here. `leave_configuration_to_outputs` removes it from the topology.
        files: file(DatabaseCluster::PATRONI_CONFIG, String::new(), span),
        on_change: Some(Spanned::new(OnChange::Reload, span)),
        health: Some(Spanned::new(Health { start_period: Some(COPY_TIME), ..Health::new(probe) }, span)),
        backup: spec.backup.clone(),
        allow: spec.allow.clone(),
        ..Service::default()
    }
}

fn setup(database: &Placed) -> Service {
    let (name, span) = (&database.name.value, database.span);
    let path = "/etc/patroni/setup.json";
    let passwords = database.spec.users.values().map(|user| {
        let secret = &user.password.secret;
        let value = Environment::Model(FromModel::Secret(secret.clone()));
        (at(&configuration::password_variable(secret), span), Spanned::new(value, secret.span))
    });
    let ports = [DatabaseCluster::SERVER_PORT, 8008];
    Service {
        run: Some(Spanned::new(
            ["/usr/bin/python3", DatabaseCluster::SETUP_SCRIPT, path]
                .into_iter()
                .map(str::to_owned)
                .collect(),
            span,
        )),
        user: Some(at("postgres", span)),
        job: Some(Spanned::new(true, span)),
        placement: database.spec.placement.clone(),
        scale: Some(Spanned::new(1, span)),
        requires: OneOrMany(vec![Spanned::new(name.clone(), span)]),
        traffic_to: ports.iter().map(|port| connection(&format!("{name}:{port}"), span)).collect(),
        environment: passwords.collect(),
        files: file(path, configuration::setup(database), span),
        ..Service::default()
    }
}

fn connection(server: &str, span: Span) -> Spanned<TrafficTo> {
    Spanned::new(
        TrafficTo { to: at::<Connection>(server, span).value, through: None, scope: Scope::EveryNode },
        span,
    )
}

fn file(path: &str, text: String, span: Span) -> OneOrMany<Spanned<ConfigFile>> {
    let file = ConfigFile {
        path: at(path, span),
        text: Some(Spanned::new(text, span)),
        source: None,
        mode: None,
        owner: None,
    };
    OneOrMany(vec![Spanned::new(file, span)])
}
