//! Known server products: their ports, data folders and quorum behaviour, and the things that they need.
//!
//! A service names its product with the key `product`, or has an image that is known. Only the key sets defaults.
//! [`Product::built_in`] has the facts with their sources.

// `Needs` selects the rows of `products.yaml` that apply to a service, from its `Configuration`. The defaults in
// `resolve/products/` and the lints in `lint/products/` ask it the same questions, so a lint reports what no default has met.

mod announced;
mod answers;
mod behind;
mod checked_settings;
mod configuration;
mod data;
mod data_users;
mod faults;
mod files;
mod formats;
mod hosts;
mod listening;
mod members;
mod membership;
mod names;
mod needs;
mod replication;
mod server;
mod setting_words;
mod settings;
mod started;
mod words;
mod workloads;

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use crate::document::decode::decode;
use crate::document::recognition::{Data, Image, ImageUser, Recognition};
use crate::document::{Named, PortRisk, Product, source};
use crate::scalar::Name;
use crate::topology::{Service, ServiceId, Topology};

pub(crate) use announced::{AddressFault, Unreachable, inner_port};
pub use answers::Question;
pub(crate) use answers::question;
pub(crate) use behind::{behind, long_sessions};
pub(crate) use checked_settings::{
    MemberValue, Source, client_values, clients_of, member_values, services_with, source_with,
};
pub(crate) use configuration::{Configuration, has_hidden_settings, has_secret_settings};
pub(crate) use data::{DataFolder, Kept, copy_out_of, data_folders, is_disposable};
pub use data::{data_without_volume, stored_data};
pub use data_users::DataUser;
pub use faults::KnownFaults;
pub(crate) use files::{Given, GivenBy};
pub use formats::{ImageMismatch, MismatchKind};
pub(crate) use hosts::{has_address_of, is_host, uses_host, with_address};
pub(crate) use listening::{Everywhere, ListenSetting, is_about_listening, listen_settings};
pub use members::{member_commands, member_scripts, without_replica};
pub(crate) use membership::{Addition, Additions};
pub(crate) use names::{HOSTNAME, HostNames};
pub(crate) use needs::{Needs, OPEN_FILES, rank};
pub use replication::doubt_about_copies;
pub(crate) use replication::{can_lose_zone, members_needed, replication};
pub(crate) use server::Server;
pub(crate) use setting_words::word_after;
pub(crate) use settings::{Place, Setting, settings};

const PRODUCTS: &str = include_str!("products.yaml");

static ALL: LazyLock<Vec<(Name, Arc<Product>)>> = LazyLock::new(|| {
    let all = source::parse(PRODUCTS).ok().and_then(|tree| decode::<Named<Product>>(&tree).value);
    all.into_iter().flatten().map(|(name, product)| (name.value, Arc::new(product.value))).collect()
});

impl Product {
    /// Returns the built-in products with their names.
    #[must_use]
    pub fn built_in() -> &'static [(Name, Arc<Self>)] {
        &ALL
    }

    /// Returns the first port for clients that needs no feature.
    pub(crate) fn client_port(&self) -> Option<crate::scalar::Ports> {
        self.ports.iter().find(|port| port.is_for("clients") && port.feature.is_empty())?.ports()
    }

    /// Returns whether a data folder allows only one writer. Applications such as WordPress can share a folder.
    pub(crate) fn has_single_writer(&self) -> bool {
        self.ports.iter().any(|port| {
            port.private.is_some_and(|risk| matches!(risk, PortRisk::Database | PortRisk::Coordination))
        })
    }

    /// Returns the features that the command or the variables of a service turn on.
    pub(crate) fn features_used_by(&self, service: &Service) -> Vec<Name> {
        let (arguments, variables) =
            (service.arguments(), service.environment.iter().map(|(name, _)| name.as_str()));
        let words = words::Words::of(arguments.iter().map(String::as_str).chain(variables));
        let used = self.ports.iter().filter(|port| port.when.iter().any(|word| words.contain(word.as_str())));
        used.filter_map(|port| port.feature.first().cloned()).collect()
    }
}

/// Returns the products that lints can recognise.
pub(crate) fn recognisable() -> impl Iterator<Item = (&'static Product, &'static Recognition)> {
    ALL.iter().filter_map(|(_, product)| Some((&**product, product.recognition.as_deref()?)))
}

type KnownImage = (&'static Product, &'static Recognition, &'static Image);

/// Returns the entries for the longest name that the path of an image ends with, in the order of the table.
fn known_images(path: &str) -> &'static [KnownImage] {
    static BY_NAME: LazyLock<BTreeMap<&str, Vec<KnownImage>>> = LazyLock::new(|| {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for (product, known) in recognisable() {
            for image in &known.images {
                for name in &image.names {
                    all.entry(name.as_str()).or_default().push((product, known, image));
                }
            }
        }
        all
    });
    let mut endings = std::iter::successors(Some(path), |path| Some(path.split_once('/')?.1));
    endings.find_map(|name| BY_NAME.get(name)).map_or(&[], Vec::as_slice)
}

/// Returns the product that a service names, or else the product of its image.
pub(crate) fn named_or_recognised(topology: &Topology, id: ServiceId) -> Option<&Product> {
    let named = topology[id].product.as_ref().map(|product| &*product.facts);
    named.or_else(|| Server::of(topology, id).map(|server| server.product))
}

/// Returns a script for `sh` in a service's container. It succeeds and prints the reason if the server refuses writes
/// because it cannot save. `$ARGUMENTS` has to have the container's arguments, one on each line.
#[must_use]
pub fn failed_save_script(topology: &Topology, id: ServiceId) -> Option<String> {
    let server = Server::of(topology, id)?;
    let question = server.known.cannot_save.as_ref()?;
    Some(format!("{}{question}", server.product.backup.as_ref()?.setup))
}

/// Returns the product that an image is known to contain.
pub(crate) fn of_image(image: &str) -> Option<&'static Product> {
    known_images(crate::scalar::Image::of(image).path()).last().map(|(product, ..)| *product)
}

/// Returns the product of a database engine, with the client settings that turn TLS off and on.
pub(crate) fn of_engine(engine: &str) -> Option<(&'static Product, &'static [[String; 2]])> {
    let (product, known) = recognisable().find(|(_, known)| known.engines.iter().any(|own| own == engine))?;
    Some((product, &known.without_tls))
}

#[cfg(test)]
mod tests {
    use super::{Named, PRODUCTS, Product, decode, source};

    #[test]
    fn the_table_is_read_without_a_mistake() {
        let decoded = decode::<Named<Product>>(&source::parse(PRODUCTS).unwrap());
        let mistakes: Vec<String> = decoded
            .diagnostics
            .iter()
            .map(|one| {
                let line = PRODUCTS[..one.labels[0].span.start].matches('\n').count() + 1;
                format!("products.yaml:{line}: {}", one.message)
            })
            .collect();
        assert_eq!(mistakes, [""; 0]);
        assert!(!decoded.value.unwrap().is_empty());
    }
}
