//! Releases of RKE2, K3s and Rancher, and the tables of supported versions.
//!
//! A few times a year, compare [`KUBERNETES`] and [`RANCHER`] with their sources and write the day into [`CHECKED`].

use std::fmt;
use std::str::FromStr;

use super::software::{InvalidSoftware, version};

/// The day on which the tables were last compared with the lists of releases.
pub(crate) const CHECKED: &str = "2026-08-21";

/// The supported minor versions of Kubernetes, oldest first, each with its last day of support.
///
/// Older ones need a detour over certain patches to reach etcd 3.6. Source: kubernetes.io/releases.
pub(crate) const KUBERNETES: &[(u32, &str)] = &[(34, "2026-10-27"), (35, "2027-02-28"), (36, "2027-06-28")];

/// The releases of Rancher 2 with one minor version.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RancherLine {
    pub minor: u32,
    /// The newest minor version of Kubernetes that the chart accepts.
    pub kubernetes: u32,
    /// The last day of support, if it is announced.
    pub supported_until: Option<&'static str>,
}

/// The supported lines of Rancher, oldest first.
///
/// Sources: `kubeVersion` in `chart/Chart.yaml` of rancher/rancher 2.13.8, 2.14.4 and 2.15.0; endoflife.date.
pub(crate) const RANCHER: &[RancherLine] = &[
    RancherLine { minor: 13, kubernetes: 34, supported_until: Some("2027-06-17") },
    RancherLine { minor: 14, kubernetes: 35, supported_until: Some("2027-10-10") },
    RancherLine { minor: 15, kubernetes: 36, supported_until: None },
];

/// A distribution of Kubernetes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Distribution {
    /// RKE2.
    Rke2,
    /// K3s.
    K3s,
}

impl Distribution {
    /// Returns the name of the program: `rke2` or `k3s`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Rke2 => "rke2",
            Self::K3s => "k3s",
        }
    }

    /// Returns the name for sentences: `RKE2` or `K3s`.
    #[must_use]
    pub const fn title(self) -> &'static str {
        match self {
            Self::Rke2 => "RKE2",
            Self::K3s => "K3s",
        }
    }

    /// Returns the port of the servers at which nodes join.
    #[must_use]
    pub const fn join_port(self) -> u16 {
        match self {
            Self::Rke2 => 9345,
            Self::K3s => 6443,
        }
    }

    /// Returns the text between the version of Kubernetes and the revision.
    const fn mark(self) -> &'static str {
        match self {
            Self::Rke2 => "+rke2r",
            Self::K3s => "+k3s",
        }
    }
}

/// A release of RKE2 or K3s: `v1.35.7+rke2r1`, `v1.35.7+k3s1`. Later releases of a distribution are greater.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct KubernetesVersion {
    /// The distribution.
    pub distribution: Distribution,
    /// The minor version of Kubernetes.
    pub minor: u32,
    /// The patch version of Kubernetes.
    pub patch: u32,
    /// The number of the distribution's release for that patch.
    pub revision: u32,
}

impl FromStr for KubernetesVersion {
    type Err = InvalidSoftware;

    fn from_str(word: &str) -> Result<Self, InvalidSoftware> {
        let read = |distribution: Distribution| {
            let (numbers, revision) = word.trim_prefix('v').split_once(distribution.mark())?;
            match (version(numbers)?.numbers(), version(revision)?.numbers()) {
                (&[1, minor, patch], &[revision]) => Some(Self { distribution, minor, patch, revision }),
                _ => None,
            }
        };
        read(Distribution::Rke2)
            .or_else(|| read(Distribution::K3s))
            .ok_or_else(|| InvalidSoftware::new(word, "release of RKE2 or K3s"))
    }
}

impl fmt::Display for KubernetesVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "v1.{}.{}{}{}", self.minor, self.patch, self.distribution.mark(), self.revision)
    }
}

super::one_word!(
    KubernetesVersion,
    "string",
    "^v?1\\.[0-9]+\\.[0-9]+\\+(rke2r|k3s)[0-9]+$",
    "the full name of a release: `v1.35.7+rke2r1` or `v1.35.7+k3s1`"
);

/// A version of three numbers, as a Helm chart has: `2.14.4`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct ChartVersion {
    /// The major version.
    pub major: u32,
    /// The minor version.
    pub minor: u32,
    /// The patch version.
    pub patch: u32,
}

impl ChartVersion {
    /// Returns the row of this version of Rancher.
    pub(crate) fn rancher_line(self) -> Option<&'static RancherLine> {
        RANCHER.iter().find(|line| (2, line.minor) == (self.major, self.minor))
    }
}

impl FromStr for ChartVersion {
    type Err = InvalidSoftware;

    fn from_str(word: &str) -> Result<Self, InvalidSoftware> {
        match version(word.trim_prefix('v')).as_ref().map(super::Version::numbers) {
            Some(&[major, minor, patch]) => Ok(Self { major, minor, patch }),
            _ => Err(InvalidSoftware::new(word, "version of three numbers")),
        }
    }
}

impl fmt::Display for ChartVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.major, self.minor, self.patch)
    }
}

super::one_word!(
    ChartVersion,
    "string",
    "^v?[0-9]+\\.[0-9]+\\.[0-9]+$",
    "a version of three numbers: `2.14.4`"
);
