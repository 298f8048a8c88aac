//! Another `kms-key`. AWS cannot encrypt a disk, a database or a cache again, so Terraform would replace them.

use super::{Comparison, DescribedChange, Effect, kept};
use crate::change::ends;
use crate::document::Deploy;
use crate::scalar::Name;
use crate::topology::Address;
use crate::topology::described::Consequence;

macro_rules! with_link {
    ($text:literal) => {
        concat!(
            $text,
            ": see ",
            env!("CARGO_PKG_REPOSITORY"),
            "/blob/main/docs/aws/logs-and-keys.md#change-the-key"
        )
    };
}

const GUARDED: Consequence = (
    Effect::Replaced,
    with_link!(
        "the new one would be empty, so `prevent_destroy` stops the plan. Keep its key with an override file"
    ),
);

const DATABASE: Consequence = (
    Effect::Replaced,
    with_link!(
        "the new one would be empty, and deletion protection stops the apply halfway. Keep its key with an override file"
    ),
);

/// Without an argument for the key, the provider accepts the present one. Only a cache is different.
const KEPT: Consequence =
    (Effect::Ignored, "it stays encrypted with the old key, so do not disable or delete that key");

/// Nothing guards a node, so its template ignores the key.
const ROOT_VOLUME: Consequence = (
    Effect::Ignored,
    with_link!("only new nodes get the key. After the apply, replace the others one by one"),
);

const BUCKET: Consequence = (
    Effect::Endangered,
    with_link!(
        "its objects keep the old key, which nodes and `deploy` may no longer use. Copy them after the apply"
    ),
);

impl Comparison<'_> {
    pub(super) fn kms_key(&mut self) {
        let (old, new) = (self.old, self.new);
        if old.network.kms_key == new.network.kms_key {
            return;
        }
        let [from, to] = [old, new].map(|topology| {
            topology.network.kms_key.as_ref().map_or_else(|| "none".to_owned(), ToString::to_string)
        });
        let mut changes = Vec::new();
        let mut add = |kind, name: &Name, address, (effect, remedy): Consequence| {
            changes.push(DescribedChange {
                kind,
                name: name.to_string(),
                address,
                effect,
                reason: format!("`kms-key` changes from {from} to {to}"),
                remedy,
                needs_preparation: effect != Effect::Ignored,
            });
        };
        let [root_volume, data_disk, database] =
            if new.network.kms_key.is_some() { [ROOT_VOLUME, GUARDED, DATABASE] } else { [KEPT; 3] };

        for (before, after) in kept(&self.machines()) {
            let address = |resource| Some(Address::of_node(resource, new.node_name(after)));
            if self.replaces_node(before, after).is_none() {
                add("root volume", &new[after].name, address("aws_instance"), root_volume);
            }
            if old.pool_of(before).data_disk.is_some() && new.pool_of(after).data_disk.is_some() {
                add("data disk", &new[after].name, address("aws_ebs_volume"), data_disk);
            }
        }
        for (before, after) in kept(&ends::databases(old, new)) {
            let (name, address) = (&new[after].name, Some(Address::of_database(&new[after])));
            match [&old[before], &new[after]].map(|database| database.create_as.is_cache()) {
                [true, true] => add("cache", name, address, GUARDED),
                [false, false] => add("database", name, address, database),
                _ => {}
            }
        }
        let keeps_bucket = [old, new].iter().all(|topology| *topology.deploy == Deploy::SystemsManager);
        if keeps_bucket && old.network.kms_key.is_some() {
            add("node setup", &new.name, None, BUCKET);
        }
        self.found.described.extend(changes);
    }
}
