//! Software versions, and the access that containers have to their node.

mod dangerous_capability;
mod docker_socket;
mod engine_package;
mod engine_version;
mod loopback_registry;
mod mixed_image_versions;
mod secrets_mounted;
mod unpinned_image;
mod unsupported_software;
mod weak_isolation;

pub(crate) use unsupported_software::unsupported;

use super::Family;

/// Lints about images and versions.
pub const FAMILY: Family = Family {
    name: "Images and versions",
    lints: &[
        &unpinned_image::LINT,
        &mixed_image_versions::LINT,
        &loopback_registry::LINT,
        &docker_socket::LINT,
        &dangerous_capability::LINT,
        &weak_isolation::LINT,
        &secrets_mounted::LINT,
        &engine_version::LINT,
        &engine_package::LINT,
        &unsupported_software::LINT,
    ],
};
