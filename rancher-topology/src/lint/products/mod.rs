//! Checks that a server has the things that its product needs. Each lint reads one column of the product table.

mod additions;
mod product_address;
mod product_files;
mod product_health;
mod product_idle_timeout;
mod product_kernel;
mod product_limits;
mod product_names;
mod product_peers;
mod product_replication;
mod product_settings;
mod product_standby;
mod product_version;
mod standby_client;

use super::{Context, Family};
use crate::diagnostic::Span;
use crate::document::Service;
use crate::product::Needs;
use crate::topology::ServiceId;

/// Lints about the needs of products.
pub(super) const FAMILY: Family = Family {
    name: "Products",
    lints: &[
        &product_peers::LINT,
        &product_settings::LINT,
        &product_address::LINT,
        &product_names::LINT,
        &product_limits::LINT,
        &product_files::LINT,
        &product_health::LINT,
        &product_standby::LINT,
        &product_replication::LINT,
        &standby_client::LINT,
        &product_idle_timeout::LINT,
        &product_version::LINT,
        &product_kernel::LINT,
    ],
};

/// Returns the services that name a product or whose image shows one, each with its declaration.
fn servers<'a>(cx: &Context<'a>) -> impl Iterator<Item = (ServiceId, Needs<'a>, &'a Service)> + use<'a> {
    let topology = cx.topology;
    let declared = topology.service_ids().zip(cx.document.services.values());
    declared.filter_map(move |(id, written)| Some((id, Needs::of(topology, id)?, &written.value)))
}

/// Returns the location of `product`, or else of the image.
fn product_of(written: &Service) -> Span {
    written.product.as_ref().map_or(written.image.span, |product| product.span)
}
