//! The key `recognition` of the built-in products. `product/products.yaml` describes its fields.

use serde::Deserialize;

use crate::scalar::{FileOwner, Os, Ports};

/// The images, settings and port numbers by which lints recognise a product.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Recognition {
    #[allow(dead_code, reason = "for the person who updates the row")]
    as_of: String,
    #[serde(default)]
    pub(crate) images: Vec<Image>,
    /// The major version behind the tag `latest`.
    pub(crate) latest: Option<u32>,
    pub(crate) tag_prefix: Option<String>,
    pub(crate) upgrade: Option<String>,
    #[serde(default)]
    pub(crate) formats: Vec<DataFormat>,
    #[serde(default)]
    pub(crate) libraries: Vec<ImageLibrary>,
    pub(crate) cannot_save: Option<String>,
    #[serde(default)]
    pub(crate) kernels: Vec<KernelConflict>,
    /// The private ports whose number alone identifies the product.
    #[serde(default)]
    pub(crate) ports: Vec<Ports>,
    pub(crate) votes: Option<Votes>,
    pub(crate) listens: Option<Listens>,
    #[serde(default)]
    pub(crate) users: Vec<ImageUser>,
    /// The engines of `databases` that are this product.
    #[serde(default)]
    pub(crate) logins: Vec<String>,
    #[serde(default)]
    pub(crate) engines: Vec<String>,
    /// Client settings that turn TLS off, each with the one that turns it on.
    #[serde(default)]
    pub(crate) without_tls: Vec<[String; 2]>,
}

/// The first two numbers of a version.
pub(crate) type Series = [u32; 2];

/// The versions of one server that can open each other's files.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct DataFormat {
    pub(crate) server: String,
    pub(crate) names: Vec<String>,
    /// The first and the last series of each range with one format.
    #[serde(default)]
    pub(crate) alike: Vec<[Series; 2]>,
    /// The versions that an upgrade cannot skip, with one or two numbers.
    #[serde(default)]
    pub(crate) through: Vec<Vec<u32>>,
    pub(crate) reads: Option<ForeignFiles>,
    pub(crate) converts_with: Option<String>,
    pub(crate) condition: Option<String>,
    pub(crate) without_dump: Option<String>,
}

/// The files of another server that a server opens.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ForeignFiles {
    pub(crate) server: String,
    /// The last series of the other server.
    pub(crate) until: Series,
    /// The first series of this server.
    #[serde(default)]
    pub(crate) since: Series,
}

/// The C library by which some images sort text.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ImageLibrary {
    #[serde(default)]
    pub(crate) names: Vec<String>,
    pub(crate) tag: Option<String>,
    /// The first release of each major version that has this library.
    #[serde(default)]
    pub(crate) since: Vec<Series>,
    pub(crate) library: String,
    pub(crate) version: Option<String>,
}

/// A major version that does not run on the kernel of an operating system.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct KernelConflict {
    pub(crate) major: u32,
    pub(crate) os: Os,
    pub(crate) because: String,
    pub(crate) instead: Os,
    #[serde(default)]
    pub(crate) unless: Vec<String>,
}

/// The user that some images run their server as.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct ImageUser {
    pub(crate) names: Vec<String>,
    /// A part of the tag, if the row is only for that variant.
    pub(crate) tag: Option<String>,
    pub(crate) since: Option<u32>,
    pub(crate) user: FileOwner,
    #[serde(default)]
    pub(crate) starts_as_root: bool,
    #[serde(default)]
    pub(crate) skips_mixed_folders: bool,
}

/// Images with the same properties.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Image {
    pub(crate) names: Vec<String>,
    pub(crate) tag: Option<String>,
    pub(crate) since: Option<u32>,
    pub(crate) until: Option<u32>,
    #[serde(default)]
    pub(crate) programs: Vec<String>,
    #[serde(default = "yes")]
    pub(crate) default: bool,
    #[serde(default)]
    pub(crate) volumes: Vec<String>,
    #[serde(default)]
    pub(crate) data: Vec<Data>,
    /// The variable that makes the server listen on all addresses: `NAME=VALUE`.
    pub(crate) listen_everywhere: Option<String>,
    /// The variable or option with the announced address, if it differs from the product's.
    pub(crate) announce: Option<String>,
}

/// A folder in which a server stores data.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Data {
    pub(crate) folder: String,
    #[serde(default)]
    pub(crate) set_by: Vec<String>,
    #[serde(default)]
    pub(crate) when: Vec<String>,
    #[serde(default)]
    pub(crate) unless: Vec<String>,
    pub(crate) holds: Option<String>,
    pub(crate) refuses: Option<String>,
    #[serde(default)]
    pub(crate) common: bool,
    pub(crate) named_by: Option<String>,
}

/// The conditions that show that a product's members need a quorum.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Votes {
    #[serde(default)]
    pub(crate) when: Vec<String>,
    #[serde(default)]
    pub(crate) peers: Vec<Ports>,
    #[serde(default)]
    pub(crate) unless: Vec<String>,
}

/// The settings that control a server's listen address.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(crate) struct Listens {
    #[serde(default)]
    pub(crate) set_by: Vec<String>,
    #[serde(default)]
    pub(crate) unless: Vec<String>,
    pub(crate) everywhere: Option<String>,
}

const fn yes() -> bool {
    true
}
