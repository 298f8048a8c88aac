//! Tells whether a version of a service's product is known to lose data.

use super::Needs;
use crate::document::{Product, ProductFault, ProductVersions};
use crate::scalar::{ChartVersion, Os};
use crate::topology::{Service, ServiceId, Topology};

/// The faults of a product that apply with the settings of a service.
#[derive(Debug)]
pub struct KnownFaults<'t> {
    service: &'t Service,
    product: &'t Product,
    versions: &'t ProductVersions,
    faults: Vec<&'t ProductFault>,
    /// True if the product's table has the image. The tags of other images can count anything.
    has_known_image: bool,
}

/// A fault that a service has, as far as the topology file tells.
pub(crate) struct ExpectedFault<'t> {
    pub(crate) version: ChartVersion,
    pub(crate) fault: &'t ProductFault,
    /// The system whose package has the version. `None` for the tag of an image.
    pub(crate) packaged_by: Option<Os>,
}

impl<'t> KnownFaults<'t> {
    /// Returns `None` if no version is known to lose the data of this service.
    #[must_use]
    pub fn of(topology: &'t Topology, id: ServiceId) -> Option<Self> {
        let versions = super::named_or_recognised(topology, id)?.versions.as_ref()?;
        let needs = Needs::of(topology, id)?;
        let faults: Vec<_> =
            versions.faults.iter().filter(|fault| needs.applies(&[], &[], &fault.unless)).collect();
        if faults.is_empty() {
            return None;
        }
        let has_known_image =
            needs.server.as_ref().is_some_and(|server| server.product.title == needs.facts.title);
        Some(Self { service: needs.service, product: needs.facts, versions, faults, has_known_image })
    }

    /// Returns the name of the product in messages.
    #[must_use]
    pub fn title(&self) -> &'t str {
        self.product.title.as_str()
    }

    /// Returns the fault that a version has.
    #[must_use]
    pub fn fault_in(&self, version: ChartVersion) -> Option<&'t ProductFault> {
        self.faults.iter().copied().find(|fault| (fault.since..fault.fixed_in).contains(&version))
    }

    /// Returns the version in the image's tag. A tag such as `3.5` moves, and so shows none.
    #[must_use]
    pub fn version_of_image(&self) -> Option<ChartVersion> {
        if !self.has_known_image {
            return None;
        }
        self.service.image_reference()?.tag?.split(['-', '_']).next()?.parse().ok()
    }

    /// Returns the program of a host process: the first word of `run` if that is the program, or else its bare name.
    #[must_use]
    pub fn program(&self) -> &'t str {
        let name = self.versions.program.as_str();
        match self.service.command.first() {
            Some(path) if path.rsplit('/').next() == Some(name) => path,
            _ => name,
        }
    }

    /// Returns the product's package, if the service installs it.
    #[must_use]
    pub fn package(&self) -> Option<&'t str> {
        let package = self.versions.package.as_ref()?.as_str();
        let packages = &self.service.process()?.packages;
        packages.iter().map(String::as_str).find(|name| *name == package)
    }

    /// Returns the version that the service gets from the repositories of an operating system.
    #[must_use]
    pub fn version_in(&self, os: Os) -> Option<ChartVersion> {
        self.package()?;
        Some(self.versions.packaged.iter().find(|row| row.os == os)?.version)
    }

    /// Returns the first version with a fault that the image's tag or the systems of the service's nodes show.
    pub(crate) fn expected_fault(&self, topology: &Topology) -> Option<ExpectedFault<'t>> {
        if let Some(version) = self.version_of_image() {
            return Some(ExpectedFault { version, fault: self.fault_in(version)?, packaged_by: None });
        }
        self.service.placement.iter().find_map(|node| {
            let os = topology.pool_of(*node).os;
            let version = self.version_in(os)?;
            Some(ExpectedFault { version, fault: self.fault_in(version)?, packaged_by: Some(os) })
        })
    }

    /// Returns an operating system whose package has no fault.
    #[must_use]
    pub fn safe_system(&self) -> Option<Os> {
        self.package()?;
        Some(self.versions.packaged.iter().rfind(|row| self.fault_in(row.version).is_none())?.os)
    }

    /// Returns the step that gives the service a version without a fault, as a part of a sentence.
    #[must_use]
    pub fn remedy(&self, fault: &ProductFault) -> String {
        let wanted = format!("{} {} or later", self.title(), fault.fixed_in);
        if self.service.is_container() {
            return format!("write the tag of {wanted} in `image`");
        }
        match &self.versions.repository {
            Some(repository) => format!("install {wanted} on the nodes, for example from {repository}"),
            None => format!("install {wanted} on the nodes"),
        }
    }
}
