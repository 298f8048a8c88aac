//! A validation with the caller's choices: added lints, an environment, and the files that the topology names.

use std::fmt;

use super::environments;
use super::mend::{Mended, mend_by};
use crate::document::Document;
use crate::lint::{Lint, Report};
use crate::topology::Sources;

/// Validates a text or a [`Document`] with the built-in lints and your own. [`Lint`] shows how to write one.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.pool("app", Os::Debian13, "docker-29").hosts([("shop-1", "10.0.0.2".parse()?)]);
/// site.service("web", "nginx");
///
/// let report = Validator::new().document(&site.finish()?);
/// let unpinned = report.findings.iter().find(|finding| finding.id == "unpinned-image").ok_or("no finding")?;
/// assert_eq!(report.path_of(unpinned).to_string(), "services.web.image");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Default)]
pub struct Validator<'a> {
    pub(super) lints: Vec<Lint>,
    pub(super) environment: Option<&'a str>,
    pub(super) sources: Option<&'a dyn Sources>,
}

impl<'a> Validator<'a> {
    /// Creates a validator with the built-in lints, for all environments. It reads no `source` files.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a lint. One whose id is already known is ignored. [`Lint`] has an example.
    #[must_use]
    pub fn lint(mut self, lint: &Lint) -> Self {
        if super::lint(lint.id).is_none() && self.lints.iter().all(|added| added.id != lint.id) {
            self.lints.push(lint.clone());
        }
        self
    }

    /// Chooses the environment whose findings and topology the report has.
    ///
    /// By default, the report has the findings of all environments, and the topology of the first one.
    ///
    /// ```
    /// use rancher_topology::prelude::*;
    ///
    /// let report = Validator::new().environment("staging").text("
    /// name: shop
    /// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
    /// environments:
    ///   production: {}
    ///   staging: {nodes: {app: {hosts: {shop-1: 10.1.0.2}}}}
    /// ");
    /// assert_eq!(report.into_valid()?.nodes[0].address.to_string(), "10.1.0.2");
    /// # Ok::<(), LoadError>(())
    /// ```
    #[must_use]
    pub const fn environment(mut self, name: &'a str) -> Self {
        self.environment = Some(name);
        self
    }

    /// Also reads and checks the configuration files that have a `source`. Rendering needs their contents.
    ///
    /// ```
    /// use rancher_topology::prelude::*;
    /// use rancher_topology::topology::Sources;
    ///
    /// struct InMemory;
    ///
    /// impl Sources for InMemory {
    ///     fn read(&self, _path: &str) -> std::io::Result<Vec<u8>> {
    ///         Ok(b"workers 4\n".to_vec())
    ///     }
    ///
    ///     fn is_outside(&self, _path: &str) -> bool {
    ///         false
    ///     }
    /// }
    ///
    /// let report = Validator::new().sources(&InMemory).text("
    /// name: shop
    /// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
    /// services: {web: {image: 'example/shop:1.0.0', files: {/etc/shop.conf: {source: shop.conf}}}}
    /// ");
    /// assert_eq!(report.into_valid()?.services[0].files[0].text.as_deref(), Some("workers 4\n"));
    /// # Ok::<(), LoadError>(())
    /// ```
    #[must_use]
    pub const fn sources(mut self, sources: &'a dyn Sources) -> Self {
        self.sources = Some(sources);
        self
    }

    /// Validates a topology file in YAML or JSON. [`Lint`] has an example.
    #[must_use]
    pub fn text(&self, text: &str) -> Report {
        match self.environment {
            Some(name) => environments::one(text, Some(name), self),
            None => environments::all(text, self),
        }
    }

    /// Validates a document exactly like its file. [`Validator`] has an example.
    ///
    /// [`Report::path_of`] locates a finding in the document. The spans refer to [`Report::text`], which is that file.
    #[must_use]
    pub fn document(&self, document: &Document) -> Report {
        let (text, bare_lists) = document.to_yaml_and_bare_lists();
        Report { lists_of_document: Some(bare_lists), ..self.text(&text) }
    }

    /// Applies the safe fixes of all lints to a text, until none is left. Comments and layout stay.
    ///
    /// ```
    /// use rancher_topology::prelude::*;
    ///
    /// let mended = Validator::new().mend("name: x\nnetwork: {name: lab, cidr: 10.0.0.1/16, subnets: {}} # ours\n");
    /// assert!(mended.text.ends_with("10.0.0.0/16, subnets: {}} # ours\n"));
    /// ```
    #[must_use]
    pub fn mend(&self, text: &str) -> Mended {
        mend_by(text, |text| self.text(text))
    }
}

impl fmt::Debug for Validator<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ids: Vec<&str> = self.lints.iter().map(|lint| lint.id).collect();
        f.debug_struct("Validator")
            .field("lints", &ids)
            .field("environment", &self.environment)
            .finish_non_exhaustive()
    }
}
