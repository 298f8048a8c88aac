//! The two ways in which a service runs: in containers, or as a host process.

use super::{Build, Process, Registry, Service};
use crate::scalar::Image;

/// The program that a service runs.
#[derive(Debug, Clone)]
pub enum Runtime {
    /// Docker runs an image.
    Container(Container),
    /// systemd runs a unit on the node.
    Process(Process),
}

/// The image of a service, and the place that it comes from.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Container {
    /// The image, with its tag or digest as written.
    pub image: String,
    /// The source of the image, if a deployment builds it.
    pub build: Option<Build>,
    /// The login for the registry of the image.
    pub registry: Option<Registry>,
}

impl Service {
    /// Returns whether the service runs in containers, and not as a host process.
    #[must_use]
    pub const fn is_container(&self) -> bool {
        matches!(self.runtime, Runtime::Container(_))
    }

    /// Returns the image, or `None` for a host process.
    #[must_use]
    pub fn image(&self) -> Option<&str> {
        Some(&self.container()?.image)
    }

    /// Returns the source of the image, if a deployment builds it.
    #[must_use]
    pub fn build(&self) -> Option<&Build> {
        self.container()?.build.as_ref()
    }

    /// Returns the login for the registry of the image.
    #[must_use]
    pub fn registry(&self) -> Option<&Registry> {
        self.container()?.registry.as_ref()
    }

    /// Returns the unit and the packages, if the service is a host process.
    #[must_use]
    pub const fn process(&self) -> Option<&Process> {
        match &self.runtime {
            Runtime::Container(_) => None,
            Runtime::Process(process) => Some(process),
        }
    }

    /// Returns the image, split into its repository, tag and digest.
    pub(crate) fn image_reference(&self) -> Option<Image<'_>> {
        self.image().map(Image::of)
    }

    /// Returns the last part of the image's repository: `nginx` for `docker.io/library/nginx:1.29`.
    pub(crate) fn image_name(&self) -> Option<&str> {
        self.image_reference()?.repository.rsplit('/').next()
    }

    const fn container(&self) -> Option<&Container> {
        match &self.runtime {
            Runtime::Container(container) => Some(container),
            Runtime::Process(_) => None,
        }
    }
}
