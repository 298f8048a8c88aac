//! The facts about an operating system. `systems.rs` has a row for each system.
//!
//! Other code reads the property that it needs from a row, and never matches on the system.

use std::fmt;

use super::{Listener, Os};

/// The facts about an operating system.
#[derive(Debug)]
#[non_exhaustive]
pub struct Platform {
    /// The version of systemd. An older systemd ignores a newer directive without an error.
    pub systemd: u16,
    /// The version of iptables.
    pub iptables: &'static str,
    /// The last day of regular security updates, as `2028-08-09`. Paid and volunteer support may last longer.
    pub supported_until: Option<&'static str>,
    /// The supported system that nodes can move to, where support has ended.
    pub successor: Option<Os>,
    /// The name of the first network interface on AWS, if the image disables predictable interface names. The name is
    /// then the same on every instance type.
    pub interface_on_aws: Option<&'static str>,
    /// The prefixes of the network interfaces on AWS, if their names depend on the instance type.
    ///
    /// Most types have `ens5`, Graviton4 has `ens34`, the eighth Intel generation `enp39s0`, and Xen types `enX0`.
    /// Source: kubernetes/kops, pull request 18642 (July 2026); systemd.net-naming-scheme(7).
    pub(crate) interface_prefixes_on_aws: &'static [&'static str],
    /// The TCP ports of the package mirrors that the image on AWS uses.
    pub(crate) package_ports_on_aws: &'static [u16],
    /// The public image on AWS.
    pub image: Option<MachineImage>,
    /// `false` if the system cannot mount cgroup v1, which Docker needs before 20.10.
    pub cgroup_v1: bool,
    /// The package with the kernel modules of iptables, if a minimal installation lacks them.
    pub kernel_modules: Option<&'static str>,
    /// Docker's package repository.
    pub docker_repository: Option<&'static str>,
    /// The oldest version that the installer can take from that repository. Docker builds no old versions for a new system.
    pub(crate) first_docker: &'static [u32],
    /// The newest release line in that repository, if Docker has dropped the system.
    pub(crate) last_docker: Option<&'static [u32]>,
    /// The version of the distribution's own `docker.io` at its release. Its repository keeps that package.
    pub(crate) own_docker: Option<&'static [u32]>,
    /// The packages to install with the distribution's own `docker.io`, including the Compose plugin.
    pub beside_docker: &'static [&'static str],
    /// The programs that use a port after a default installation.
    pub(super) listeners: &'static [Listener],
}

/// A public machine image (AMI) on AWS.
#[derive(Debug)]
#[non_exhaustive]
pub struct MachineImage {
    /// The publisher's accounts, by the prefix of the regions that they publish in. The last prefix is empty.
    pub(super) owners: &'static [(&'static str, &'static str)],
    /// Patterns for the image's name. `ARCH` is a placeholder for Debian's architecture name: `amd64` or `arm64`.
    pub names: &'static [&'static str],
    /// The publisher's page about the account and the names.
    pub source: &'static str,
    /// The user that logs in, and becomes root with `sudo`.
    pub user: &'static str,
    /// The size of the image's root volume in GiB. AWS cannot create a smaller volume from the image.
    pub root_volume: u32,
    /// The advice for an image that has no successors, line by line; `None` where newer images appear regularly.
    ///
    /// AWS marks a public image as deprecated two years after its creation, and then lists it only on request.
    pub withdrawn: Option<&'static [&'static str]>,
    /// The programs that use a port in this image, but not after a default installation.
    pub(super) listeners: &'static [Listener],
}

impl MachineImage {
    /// The account that publishes the image in a region.
    #[must_use]
    pub fn owner(&self, region: &str) -> &'static str {
        let own = self.owners.iter().find(|(prefix, _)| region.starts_with(prefix));
        own.map_or("", |(_, account)| account)
    }
}

impl Os {
    /// The version of systemd that the system came with. For [`Os::Other`], see `Pool::systemd`.
    #[must_use]
    pub const fn systemd(self) -> u16 {
        self.platform().systemd
    }

    /// The day on which the support ended, as `2026-07-11`.
    ///
    /// `None` if it had not ended on the day [`Platform::CHECKED`].
    pub(crate) fn unsupported_since(self) -> Option<&'static str> {
        self.platform().supported_until.filter(|day| *day < Platform::CHECKED)
    }
}

impl fmt::Display for Os {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::{Os, Platform};

    #[test]
    fn dates_compare_as_text() {
        let dates = Os::ALL.iter().filter_map(|os| os.platform().supported_until).chain([Platform::CHECKED]);
        for date in dates {
            let shape: String = date.chars().map(|c| if c.is_ascii_digit() { '0' } else { c }).collect();
            assert_eq!(shape, "0000-00-00", "{date}");
        }
    }

    #[test]
    fn an_unsupported_system_has_a_supported_successor() {
        for os in Os::ALL {
            let successor = os.platform().successor;
            assert_eq!(successor.is_some(), os.unsupported_since().is_some(), "{os}");
            assert!(successor.is_none_or(|os| os.unsupported_since().is_none()), "{os}");
        }
        assert_eq!(Os::Debian12.unsupported_since(), Some("2026-07-11"));
    }

    #[test]
    fn govcloud_and_china_have_their_own_publishers() {
        for os in Os::ALL {
            let Some(image) = &os.platform().image else { continue };
            let own: Vec<_> = ["eu-west-1", "us-gov-west-1", "cn-north-1", ""].map(|r| image.owner(r)).into();
            assert!(
                own.iter().all(|id| id.len() == 12 && id.bytes().all(|b| b.is_ascii_digit())),
                "{os}: {own:?}"
            );
            assert_eq!(own[0], own[3], "{os}");
        }
        assert_eq!(Os::Ubuntu2604.platform().image.as_ref().unwrap().owner("us-gov-east-1"), "513442679011");
        assert_eq!(Os::Ubuntu2404.platform().image.as_ref().unwrap().owner("cn-northwest-1"), "837727238323");
    }
}
