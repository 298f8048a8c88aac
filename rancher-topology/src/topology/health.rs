//! The health check of a service.

use super::Known;
use crate::scalar::{DnsName, Duration, Text};

/// The health check of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Health {
    /// The test to run.
    pub probe: Probe,
    /// The time between two checks.
    pub interval: Known<Duration>,
    /// The time limit of one check.
    pub timeout: Known<Duration>,
    /// The number of consecutive failures that make a container unhealthy.
    pub unhealthy: Known<u16>,
    /// The number of consecutive successes that make a container healthy again.
    pub healthy: Known<u16>,
    /// The time after a start in which failed checks do not count.
    pub start_period: Option<Duration>,
}

impl Health {
    /// Returns the `Host` header of a [`Probe::Http`], with its default.
    #[must_use]
    pub fn host_header(&self) -> Known<String> {
        let stated = self.probe.host().map(ToString::to_string);
        Known::or(stated, || "localhost".to_owned(), "most servers accept this name")
    }

    /// Returns whether the check is the one of the image.
    #[must_use]
    pub const fn is_of_image(&self) -> bool {
        matches!(&self.probe, Probe::Command { arguments } if arguments.is_empty())
    }
}

/// The test that a health check runs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Probe {
    /// Passes if the port accepts a TCP connection.
    Tcp {
        /// The port in the container's network namespace.
        port: u16,
    },
    /// Passes if an HTTP GET request succeeds.
    Http {
        /// The port in the container's network namespace.
        port: u16,
        /// The path.
        path: Text,
        /// `true` if the request uses TLS.
        tls: bool,
        /// The accepted statuses, besides 200 to 299.
        statuses: Vec<u16>,
        /// The stated `Host` header.
        host: Option<DnsName>,
    },
    /// Passes if a command exits with 0.
    Command {
        /// The program and its arguments, with references as written. Without any, it is the command of the image.
        arguments: Vec<String>,
    },
}

impl Probe {
    /// Returns the port that the check connects to. The port of a command is unknown.
    #[must_use]
    pub const fn port(&self) -> Option<u16> {
        match self {
            Self::Tcp { port } | Self::Http { port, .. } => Some(*port),
            Self::Command { .. } => None,
        }
    }

    /// Returns whether the probe is a request with TLS.
    #[must_use]
    pub const fn uses_tls(&self) -> bool {
        matches!(self, Self::Http { tls: true, .. })
    }

    /// Returns the statuses that a request accepts, besides 200 to 299.
    #[must_use]
    pub fn statuses(&self) -> &[u16] {
        if let Self::Http { statuses, .. } = self { statuses } else { &[] }
    }

    /// Returns the stated `Host` header of a request.
    #[must_use]
    pub const fn host(&self) -> Option<&DnsName> {
        if let Self::Http { host, .. } = self { host.as_ref() } else { None }
    }
}
