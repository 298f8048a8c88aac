//! Container engines, and the release lines of Docker with the end of their support.
//!
//! Once or twice a year, compare [`DOCKER`] with its sources and write the day into [`Engine::CHECKED`].

use std::fmt;
use std::str::FromStr;

use super::Distribution;
use super::software::{InvalidSoftware, Version, version, version_of};

/// A container engine: `docker-29.4.0`, `rke2`, `k3s`, or `none`.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let engine: Engine = "docker-29.4.0".parse()?;
/// assert!(engine.is_docker() && engine.version.at_least(28, 0));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Engine {
    /// The engine's version. It is 0 unless the engine is Docker.
    pub version: Version,
    /// The product.
    pub product: EngineProduct,
}

/// The program that runs the containers of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum EngineProduct {
    /// Docker Engine.
    Docker,
    /// The node runs no containers.
    None,
    /// RKE2, with the version of the section `kubernetes`.
    Rke2,
    /// K3s, with the version of the section `kubernetes`.
    K3s,
}

/// The Docker releases of one major version.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ReleaseLine {
    pub major: u32,
    /// The minor version of the first release.
    pub first: u32,
    /// The minor version of the last release. Some versions in between were only edge or enterprise releases.
    pub last: u32,
    /// The last day of support by the Moby project; `None` if no end is announced.
    supported_until: Option<&'static str>,
}

/// All release lines of Docker, oldest first. To add a line, append a row. Then set the last minor version and the end
/// of support in the previous row.
///
/// Sources:
/// - Releases: the tags of moby/moby and docker/cli. On 24 November 2026, 29.10.1 was the newest.
/// - End of support: `project/BRANCHES-AND-TAGS.md` in moby/moby and endoflife.date (22 August 2026), for the longest
///   supported branch of each line. If a release came later than that, its day counts.
pub(crate) const DOCKER: &[ReleaseLine] = &[
    line(1, 0, 13, Some("2017-02-23")),
    line(17, 3, 12, Some("2018-02-10")),
    line(18, 1, 9, Some("2019-09-04")),
    line(19, 3, 3, Some("2021-02-01")),
    line(20, 10, 10, Some("2023-12-10")),
    line(23, 0, 0, Some("2025-05-19")),
    line(24, 0, 0, Some("2024-06-08")),
    line(25, 0, 0, Some("2026-12-04")),
    line(26, 0, 1, Some("2025-02-17")),
    line(27, 0, 5, Some("2025-05-03")),
    line(28, 0, 5, Some("2026-05-13")),
    line(29, 0, u32::MAX, None),
];

/// The newest release line.
pub(crate) const NEWEST_DOCKER: u32 = DOCKER[DOCKER.len() - 1].major;

const fn line(major: u32, first: u32, last: u32, supported_until: Option<&'static str>) -> ReleaseLine {
    ReleaseLine { major, first, last, supported_until }
}

impl Engine {
    pub(crate) fn none() -> Self {
        Self { version: Version::zero(), product: EngineProduct::None }
    }

    /// The day on which the table of release lines was last compared with its sources.
    pub const CHECKED: &'static str = "2026-12-18";

    /// Returns whether this is `none`.
    #[must_use]
    pub fn is_none(&self) -> bool {
        self.product == EngineProduct::None
    }

    /// Returns whether this is Docker.
    #[must_use]
    pub fn is_docker(&self) -> bool {
        self.product == EngineProduct::Docker
    }

    /// Returns the distribution, if the engine is Kubernetes.
    #[must_use]
    pub const fn distribution(&self) -> Option<Distribution> {
        match self.product {
            EngineProduct::Rke2 => Some(Distribution::Rke2),
            EngineProduct::K3s => Some(Distribution::K3s),
            EngineProduct::Docker | EngineProduct::None => None,
        }
    }

    /// The day on which the support for this version ended, as `2026-05-13`.
    ///
    /// `None` if it had not ended on the day [`Self::CHECKED`].
    pub(crate) fn unsupported_since(&self) -> Option<&'static str> {
        let line = DOCKER.iter().find(|line| line.major == self.version.major())?;
        line.supported_until.filter(|day| *day < Self::CHECKED)
    }

    /// Returns whether the engine supports API 1.22, which added Compose file format 2 and `tmpfs` (Docker 1.10).
    ///
    /// Source: Docker documentation, "Compose file versions and upgrading"; Docker Engine API version history.
    pub(crate) fn has_api_1_22(&self) -> bool {
        self.version.at_least(1, 10)
    }

    /// Returns whether the engine rejects clients that use API 1.22. Docker 25.0 and later require API 1.24.
    ///
    /// Source: Docker documentation, "Deprecated Docker Engine features", API versions before 1.24.
    pub(crate) fn refuses_api_1_22(&self) -> bool {
        self.version.at_least(25, 0)
    }

    /// Returns whether the engine runs health checks (Docker 1.12 and later).
    ///
    /// Source: Docker Engine API version history, 1.24.
    #[must_use]
    pub fn has_health_checks(&self) -> bool {
        self.version.at_least(1, 12)
    }

    /// Returns whether the engine works with Compose v2, the `docker compose` plugin (Docker 19.03 and later).
    ///
    /// Source: Docker documentation, "Compose file versions and upgrading", Compose Specification.
    #[must_use]
    pub fn has_compose_plugin(&self) -> bool {
        self.version.at_least(19, 3)
    }
}

impl FromStr for Engine {
    type Err = InvalidSoftware;

    fn from_str(word: &str) -> Result<Self, InvalidSoftware> {
        let (product, version) = match word {
            "none" => (EngineProduct::None, version("0")),
            "rke2" => (EngineProduct::Rke2, version("0")),
            "k3s" => (EngineProduct::K3s, version("0")),
            _ => (EngineProduct::Docker, version_of("docker", word)),
        };
        version
            .map(|version| Self { version, product })
            .ok_or_else(|| InvalidSoftware::new(word, "supported container engine"))
    }
}

impl fmt::Display for Engine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.product {
            EngineProduct::Docker => write!(f, "docker-{}", self.version),
            EngineProduct::None => f.write_str("none"),
            EngineProduct::Rke2 => f.write_str("rke2"),
            EngineProduct::K3s => f.write_str("k3s"),
        }
    }
}

super::one_word!(
    Engine,
    "string",
    "^(none|rke2|k3s|docker[-_ ][0-9]+(\\.[0-9]+){0,2})$",
    "`docker-` with a version, as in `docker-29.4.0`, `rke2`, `k3s` or `none`: outside Kubernetes, only Docker is supported"
);

#[cfg(test)]
mod tests {
    use super::{DOCKER, Engine};

    #[test]
    fn versions_compare_by_number_and_print_as_written() {
        let engine: Engine = "docker-1.10.3".parse().unwrap();
        assert!(engine.version.at_least(1, 9) && !engine.version.at_least(1, 12));
        assert_eq!(engine.to_string(), "docker-1.10.3");
        assert_eq!("docker 29".parse::<Engine>().unwrap().to_string(), "docker-29");
    }

    #[test]
    fn invalid_versions_are_rejected() {
        for word in ["docker", "docker-", "docker-1.x", "docker-1.2.3.4", "podman-5.0", "docker-99999999999"]
        {
            assert!(word.parse::<Engine>().is_err(), "{word}");
        }
    }

    #[test]
    fn support_has_ended_only_before_the_table_was_updated() {
        let since = |word: &str| word.parse::<Engine>().unwrap().unsupported_since();
        assert_eq!(since("docker-28.5.2"), Some("2026-05-13"));
        assert_eq!(since("docker-29"), None);
        assert_eq!(since("docker-99"), None);
        let dates = DOCKER.iter().filter_map(|line| line.supported_until).chain([Engine::CHECKED]);
        for date in dates {
            assert!(date.len() == 10 && date.split('-').map(str::len).eq([4, 2, 2]), "{date}");
        }
    }
}
