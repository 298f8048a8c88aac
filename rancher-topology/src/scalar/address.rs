//! The addresses and the DNS name of an endpoint.

use std::fmt;
use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use thiserror::Error;

use super::Refusal;

/// The error for a text that is not an address range or a DNS name.
#[derive(Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum InvalidAddress {
    /// Neither an address nor a CIDR range.
    #[error("`{0}` is not an address or a CIDR range")]
    Range(String),
    /// Not a DNS name.
    #[error("`{0}` is not a DNS name")]
    Name(String),
    /// Not the path of a site.
    #[error("`{0}` is not a path prefix")]
    Path(String),
}

impl Refusal for InvalidAddress {
    fn instead(&self) -> Option<String> {
        match self {
            Self::Range(word) if means_internet(word) => Some("`internet`".to_owned()),
            Self::Range(word) => word.parse::<DnsName>().ok().map(|name| format!("its ranges, such as `203.0.113.0/24`. A CDN publishes its ranges. Only an entry of `endpoints` that your services connect to can have `host: {name}` instead")),
            Self::Path(_) => {
                Some("up to 120 letters, digits and `-._~/`, as in `example.com/api`".to_owned())
            }
            Self::Name(word) if word.starts_with("http://") => Some(
                "the name without scheme. For a site with plain HTTP, write `https: false` beside `domain`".to_owned(),
            ),
            Self::Name(word) if corrected_names(word).is_some() => corrected_names(word),
            Self::Name(word) => {
                word.parse::<AddressRange>().ok().map(|range| format!("a name such as `app.example.com`; only an entry of `endpoints` can have `addresses: {range}` instead"))
            }
        }
    }
}

/// Returns the names in a text that has a scheme, a port, or several of them, as a value in backticks.
fn corrected_names(text: &str) -> Option<String> {
    let mut names = Vec::new();
    for written in text.split([',', ' ']).filter(|written| !written.is_empty()) {
        let bare = written.trim_prefix("https://").trim_end_matches('/');
        let bare = bare.rsplit_once(':').filter(|(_, port)| *port == "443").map_or(bare, |(name, _)| name);
        names.push(bare.parse::<SiteAddress>().ok().filter(|_| bare.contains('.'))?.to_string());
    }
    match &names[..] {
        [] => None,
        [only] => (only != text && !only.contains('/')).then(|| format!("`{only}`")),
        _ => Some(format!("a list: `[{}]`", names.join(", "))),
    }
}

/// Returns whether a host name or an address means the machine that uses it.
pub(crate) fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(|address: IpAddr| address.is_loopback())
}

/// Returns whether other tools use this word for "any address".
pub(crate) fn means_internet(word: &str) -> bool {
    let words = ["internet", "any", "anywhere", "all", "world", "everyone", "everybody", "public", "*"];
    words.contains(&word.to_ascii_lowercase().as_str())
}

/// A CIDR range or a single address. The word `internet` is read as `0.0.0.0/0`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AddressRange(pub IpNet);

impl FromStr for AddressRange {
    type Err = InvalidAddress;

    fn from_str(word: &str) -> Result<Self, InvalidAddress> {
        if word.eq_ignore_ascii_case("internet") {
            return Ok(Self(IpNet::default()));
        }
        let range = word.parse().or_else(|_| word.parse::<IpAddr>().map(IpNet::from));
        range.map(Self).map_err(|_| InvalidAddress::Range(word.to_owned()))
    }
}

impl fmt::Display for AddressRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

super::one_word!(
    AddressRange,
    "string",
    "^([0-9a-fA-F.:]+(/[0-9]+)?|internet)$",
    "`internet`, an address or a CIDR range: `192.0.2.7`, `203.0.113.0/24`, `2001:db8::/48`"
);

/// A host name in lower case, without a final dot. Source: RFC 1123, section 2.1.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct DnsName(String);

impl DnsName {
    /// Returns whether the first label is `*`. Only a `domain` can have one.
    #[must_use]
    pub fn is_wildcard(&self) -> bool {
        self.0.starts_with('*')
    }

    /// Parses a value for the key `domain`. It can start with a wildcard, and in a service it can end with a path.
    ///
    /// # Errors
    /// Fails if the host or the path is invalid.
    ///
    /// ```
    /// use rancher_topology::document::Service;
    /// use rancher_topology::scalar::DnsName;
    ///
    /// let mut api = Service::new("example/api:1.0.0", "app".parse()?);
    /// api.domain.push(DnsName::parse_domain("*.example.com/api")?.into());
    /// assert!(api.domain[0].is_wildcard());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn parse_domain(domain: &str) -> Result<Self, InvalidAddress> {
        Ok(domain.parse::<SiteAddress>()?.0)
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the name without its path. Only the `domain` of a service in a document can have one.
    pub(crate) fn host(&self) -> Self {
        Self(self.0[..self.0.len() - self.path().len()].to_owned())
    }

    /// Returns that path, without a final slash.
    pub(crate) fn path(&self) -> &str {
        self.0.find('/').map_or("", |start| &self.0[start..])
    }

    /// Returns whether the host and the path of this `domain` match every request for another one.
    pub(crate) fn includes(&self, other: &Self) -> bool {
        let (host, other_host) = (self.host().0, other.host().0);
        let has_host =
            host == other_host || host.strip_prefix('*').is_some_and(|end| other_host.ends_with(end));
        has_host
            && other
                .path()
                .strip_prefix(self.path())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// Returns whether a certificate for this wildcard is valid for `other` (RFC 9525, section 6.3).
    pub(crate) fn covers(&self, other: &Self) -> bool {
        other.0.split_once('.').is_some_and(|(_, rest)| self.0.strip_prefix("*.") == Some(rest))
    }

    /// Returns whether only an internal DNS server resolves the name.
    ///
    /// Source: RFC 6762 (`local`), RFC 8375 (`home.arpa`), ICANN's SAC113 (`internal`). `lan` is customary.
    pub(crate) fn is_internal(&self) -> bool {
        const DOMAINS: [&str; 4] = [".internal", ".local", ".home.arpa", ".lan"];
        !self.0.contains('.') || DOMAINS.iter().any(|domain| self.0.ends_with(domain))
    }
}

impl FromStr for DnsName {
    type Err = InvalidAddress;

    fn from_str(word: &str) -> Result<Self, InvalidAddress> {
        let name = word.trim_suffix('.');
        let is_label = |label: &str| {
            (1..=63).contains(&label.len())
                && label.trim_matches('-') == label
                && label.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'-')
        };
        let is_address = name.bytes().all(|b| b.is_ascii_digit() || b == b'.');
        if name.len() > 253 || is_address || !name.split('.').all(is_label) {
            return Err(InvalidAddress::Name(word.to_owned()));
        }
        Ok(Self(name.to_ascii_lowercase()))
    }
}

impl fmt::Display for DnsName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

super::one_word!(
    DnsName,
    "string",
    "^[A-Za-z0-9][A-Za-z0-9.-]*$",
    "a DNS name without scheme, port or wildcard: `smtp.example.com`"
);

/// A host name, or `*.` and a host name.
pub(crate) struct DomainName(pub(crate) DnsName);

impl FromStr for DomainName {
    type Err = InvalidAddress;

    fn from_str(word: &str) -> Result<Self, InvalidAddress> {
        let (wildcard, rest) = word.split_at(if word.starts_with("*.") { 2 } else { 0 });
        Ok(Self(DnsName(format!("{wildcard}{}", rest.parse::<DnsName>()?))))
    }
}

impl fmt::Display for DomainName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

super::one_word!(
    DomainName,
    "string",
    r"^(\*\.)?[A-Za-z0-9][A-Za-z0-9.-]*$",
    "a DNS name in ASCII, without scheme or port: `shop.example.com`, `\"*.example.com\"`"
);

/// A [`DomainName`] with an optional path prefix.
pub(crate) struct SiteAddress(pub(crate) DnsName);

impl FromStr for SiteAddress {
    type Err = InvalidAddress;

    fn from_str(word: &str) -> Result<Self, InvalidAddress> {
        let (host, written) = word.split_at(word.find('/').unwrap_or(word.len()));
        let Ok(DomainName(host)) = host.parse() else { return Err(InvalidAddress::Name(word.to_owned())) };
        // People also write a prefix as `/api/` or `/api/*`.
        let path = written.strip_suffix("/*").or_else(|| written.strip_suffix('/')).unwrap_or(written);
        let is_segment = |segment: &str| {
            !matches!(segment, "" | "." | "..")
                && segment.chars().all(|sign| sign.is_ascii_alphanumeric() || "-._~".contains(sign))
        };
        if path.len() > 120 || !path.split('/').skip(1).all(is_segment) {
            return Err(InvalidAddress::Path(written.to_owned()));
        }
        Ok(Self(DnsName(format!("{host}{path}"))))
    }
}

impl fmt::Display for SiteAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

super::one_word!(
    SiteAddress,
    "string",
    r"^(\*\.)?[A-Za-z0-9][A-Za-z0-9.-]*(/[A-Za-z0-9._~/-]*\*?)?$",
    "a DNS name in ASCII, without scheme or port: `shop.example.com`, `example.com/api`, `\"*.example.com\"`"
);
