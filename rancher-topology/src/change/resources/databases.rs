//! Databases. Source: Amazon RDS API Reference, ModifyDBInstance and ModifyDBSubnetGroup.

use std::collections::BTreeSet;

use super::renames::removed;
use super::{Comparison, DescribedChange, Effect, Resource, Setting, changed, kept};
use crate::change::ends;
use crate::provider::aws::has_data_tiering;
use crate::scalar::Name;
use crate::topology::{Address, Database, DatabaseId, NEW_CACHE_PASSWORD};

impl Comparison<'_> {
    pub(super) fn databases(&mut self) {
        let (old, new) = (self.old, self.new);
        let pairs = ends::databases(old, new);
        let settings = |own: &Database| (own.engine.clone(), own.port, *own.storage, own.title.clone());
        let same_settings = |was: DatabaseId, is: DatabaseId| settings(&old[was]) == settings(&new[is]);
        let same_product =
            |was: DatabaseId, is: DatabaseId| old[was].create_as.product == new[is].create_as.product;
        for (before, successor) in removed(&pairs, &[&same_settings, &same_product]) {
            let successor = successor.map(|id| (&new[id].name, &new[id].renamed_from));
            self.deleted(kind(&old[before]), &old[before].name, "databases", successor);
        }
        for (before, after) in kept(&pairs) {
            let (was, is) = (&old[before], &new[after]);
            match (was.create_as.is_cache(), is.create_as.is_cache()) {
                (false, false) => self.database(was, is),
                (true, true) => self.cache(was, is),
                _ => {
                    let engine = changed(Setting::Engine, &*was.create_as, &*is.create_as);
                    self.add(&kind(was)(was.name.clone()), Effect::Deleted, engine);
                }
            }
        }
    }

    /// The provider ignores a storage that has grown only while that is within `max-storage`.
    fn storage_limit(&mut self, was: &Database, is: &Database) {
        let Some(earlier) = was.max_storage else { return };
        if is.max_storage.unwrap_or(*is.storage) >= earlier {
            return;
        }
        self.found.described.push(super::DescribedChange {
            kind: "database",
            name: is.name.to_string(),
            address: Some(Address::of_database(is)),
            effect: Effect::Refused,
            reason: format!("its storage can have grown to {earlier} GiB, and cannot shrink"),
            remedy: "write the present size as `storage`, or keep `max-storage`",
            needs_preparation: false,
        });
    }

    fn database(&mut self, was: &Database, is: &Database) {
        let database = Resource::Database(is.name.clone());
        let engine = changed(Setting::Engine, &*was.create_as, &*is.create_as);
        let product = engine.clone().filter(|_| was.create_as.product != is.create_as.product);
        let region = self.replaces_network().filter(|_| self.old.region() != self.new.region());
        if self.add(&database, Effect::Replaced, product.or(region)) {
            return;
        }
        let line = |own: &Database| own.create_as.line_numbers();
        if line(was) != line(is) {
            self.add(
                &database,
                if line(is) > line(was) { Effect::Interrupted } else { Effect::Refused },
                engine,
            );
        }
        if !was.subnets.iter().all(|id| self.stays_among(*id, &is.subnets)) {
            self.add(&database, Effect::Refused, Some(self.other_subnets(&was.subnets, &is.subnets)));
        }
        let grows_by_a_tenth = u64::from(*is.storage) * 10 >= u64::from(*was.storage) * 11;
        let effect = if grows_by_a_tenth { Effect::Deferred } else { Effect::Refused };
        self.add(&database, effect, changed(Setting::Storage, &*was.storage, &*is.storage));
        self.storage_limit(was, is);
        self.add(&database, Effect::Interrupted, changed(Setting::Port, &was.port, &is.port));
        self.add(
            &database,
            Effect::Deferred,
            changed(Setting::InstanceType, &*was.instance_type, &*is.instance_type),
        );
        self.add(&database, Effect::Deferred, changed(Setting::Standby, &*was.standby, &*is.standby));
        self.add(&database, Effect::Endangered, changed(Setting::Tls, &*was.tls, &*is.tls));
        self.users(&database, was, is);
        self.settings(was, is);
        let backups = changed(Setting::BackupDays, &*was.backup_days, &*is.backup_days);
        if *is.backup_days < *was.backup_days {
            self.add(&database, Effect::Endangered, backups.clone());
        }
        // Turning backups on or off restarts the instance.
        if *was.backup_days == 0 || *is.backup_days == 0 {
            self.add(&database, Effect::Deferred, backups);
        }
        if is.create_as.is_postgres() {
            let limit = |own: &Database| {
                own.connection_limit()
                    .map_or_else(|| "the default".to_owned(), |limit| limit.value.to_string())
            };
            self.add(&database, Effect::Deferred, changed(Setting::MaxConnections, &limit(was), &limit(is)));
        } else if was.instance_type.value != is.instance_type.value {
            // The default limit follows the class, but changes at once.
            let limit = changed(Setting::MaxConnections, &*was.max_connections, &*is.max_connections);
            self.add(&database, Effect::Endangered, limit);
        }
    }

    fn settings(&mut self, was: &Database, is: &Database) {
        let names: BTreeSet<&String> = was.settings.keys().chain(is.settings.keys()).collect();
        for name in names {
            let [before, after] = [was, is].map(|database| database.settings.get(name));
            if before == after {
                continue;
            }
            let [from, to] = [before, after].map(|value| value.map_or("the default", String::as_str));
            self.found.described.push(DescribedChange {
                kind: "database",
                name: is.name.to_string(),
                address: Some(Address::of_block("aws_db_parameter_group", Some(&is.name))),
                effect: Effect::Deferred,
                reason: format!("the setting `{name}` changes from {from} to {to}"),
                remedy: "after the apply, choose a time for `aws rds reboot-db-instance`",
                needs_preparation: false,
            });
        }
    }

    /// A new user with the secret of a removed one counts as that user.
    fn users(&mut self, database: &Resource, was: &Database, is: &Database) {
        let added = || is.users.iter().filter(|user| was.users.iter().all(|old| old.name != user.name));
        for before in &was.users {
            let same = is.users.iter().find(|user| user.name == before.name);
            let Some(after) = same.or_else(|| added().find(|user| user.password == before.password)) else {
                continue;
            };
            self.add(
                database,
                Effect::Endangered,
                changed(Setting::UserDatabase, &*before.database, &*after.database),
            );
            self.add(
                database,
                Effect::Endangered,
                changed(Setting::UserPassword, &before.password, &after.password),
            );
        }
    }

    /// Source: the AWS provider, `elasticache/replication_group.go` and `engine_version.go`.
    fn cache(&mut self, was: &Database, is: &Database) {
        let cache = Resource::Cache(is.name.clone());
        let engine = changed(Setting::Engine, &*was.create_as, &*is.create_as);
        // The versions of Valkey continue those of Redis, so the way back to Redis is a downgrade too.
        let (before, after) = (was.create_as.line_numbers(), is.create_as.line_numbers());
        let downgrade = engine.clone().filter(|_| after < before);
        let region = self.replaces_network().filter(|_| self.old.region() != self.new.region());
        let port = changed(Setting::Port, &was.port, &is.port);
        let tls = changed(Setting::Tls, &*was.tls, &*is.tls);
        let fixed_tls = tls.clone().filter(|_| before < (7, 0));
        let class = changed(Setting::InstanceType, &*was.instance_type, &*is.instance_type);
        let tiers = [was, is].map(|own| has_data_tiering(&own.instance_type));
        let new_tiering = class.clone().filter(|_| tiers == [false, true]);
        if self.add(&cache, Effect::Replaced, downgrade.or(region).or(port).or(fixed_tls).or(new_tiering)) {
            return;
        }
        self.add(&cache, Effect::Refused, tls);
        if was.password.is_none() && is.password.is_some() {
            let (effect, remedy) = NEW_CACHE_PASSWORD;
            self.found.described.push(DescribedChange {
                kind: "cache login",
                name: is.name.to_string(),
                address: None,
                effect,
                reason: "the cache gets a `password`".to_owned(),
                remedy,
                needs_preparation: true,
            });
        }
        if !was.subnets.iter().all(|id| self.stays_among(*id, &is.subnets)) {
            self.add(&cache, Effect::Refused, Some(self.other_subnets(&was.subnets, &is.subnets)));
        }
        self.add(&cache, Effect::Deferred, engine.filter(|_| after > before));
        self.add(&cache, if tiers == [true, false] { Effect::Refused } else { Effect::Deferred }, class);
        let effect = if *is.standby { Effect::Deferred } else { Effect::Refused };
        self.add(&cache, effect, changed(Setting::Standby, &*was.standby, &*is.standby));
        if *is.backup_days < *was.backup_days {
            self.add(
                &cache,
                Effect::Endangered,
                changed(Setting::BackupDays, &*was.backup_days, &*is.backup_days),
            );
        }
    }
}

fn kind(database: &Database) -> fn(Name) -> Resource {
    if database.create_as.is_cache() { Resource::Cache } else { Resource::Database }
}
