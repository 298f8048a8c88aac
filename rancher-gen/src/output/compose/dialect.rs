//! Compose file formats. The node's Docker version decides which one is rendered.

use rancher_topology::scalar::Engine;

/// A compose file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Dialect {
    /// File format 2.0, for engines from 1.10 (API 1.22). Source: `config_schema_v2.0.json` of docker-compose 1.26.2.
    Format2_0,
    /// File format 2.1, for engines from 1.12. It adds health checks.
    Format2_1,
    /// The Compose Specification, for engines that Compose v2 supports.
    Specification,
}

impl Dialect {
    /// Returns the newest format that an engine supports.
    #[must_use]
    pub(crate) fn of(engine: &Engine) -> Self {
        if engine.has_compose_plugin() {
            Self::Specification
        } else if engine.has_health_checks() {
            Self::Format2_1
        } else {
            Self::Format2_0
        }
    }

    /// Returns the value of the `version` key, if the format has that key.
    #[must_use]
    pub(crate) const fn version(self) -> Option<&'static str> {
        match self {
            Self::Format2_0 => Some("2.0"),
            Self::Format2_1 => Some("2.1"),
            Self::Specification => None,
        }
    }

    /// Returns whether the engine can run health checks (Docker 1.12 and later).
    pub(crate) const fn has_health_checks(self) -> bool {
        !matches!(self, Self::Format2_0)
    }

    /// Returns whether `${NAME-DEFAULT}` is supported (docker-compose 1.9 and later, with format 2.1).
    pub(crate) const fn has_defaults(self) -> bool {
        !matches!(self, Self::Format2_0)
    }

    /// Returns whether `${NAME:?MESSAGE}`, which rejects an empty value, is supported. Source: Compose Specification,
    /// "Interpolation".
    pub(crate) const fn can_demand(self) -> bool {
        matches!(self, Self::Specification)
    }

    /// Returns the command that reads this format: the standalone docker-compose or the Compose plugin.
    #[must_use]
    pub(crate) const fn program(self) -> &'static str {
        match self {
            Self::Format2_0 | Self::Format2_1 => "/usr/local/bin/docker-compose",
            Self::Specification => "/usr/bin/docker compose",
        }
    }
}
