//! The options for `source` files outside the project.

use rancher_topology::Topology;
use rancher_topology::topology::{Build, Sources as _};

use super::input::Input;
use crate::error::Error;
use crate::exit::Exit;
use crate::project::SourceFiles;

/// The options of the commands that read configuration files.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(super) struct SourceArgs {
    /// Read a `source` or a `build` outside the project (the Git work tree, or else the topology's folder). Use this
    /// only for files that you have reviewed
    #[arg(long, hide_short_help = true, overrides_with = "refuse_outside_sources")]
    allow_outside_sources: bool,
    /// In a command that builds images, also fail for a `build` from a URL. Use this for changes that you have not reviewed
    #[arg(long, hide_short_help = true)]
    refuse_outside_sources: bool,
}

impl SourceArgs {
    /// For a command without the options.
    pub(super) const INSIDE_ONLY: Self = Self { allow_outside_sources: false, refuse_outside_sources: true };

    /// Returns the option that a printed command has to repeat, after a space.
    pub(super) const fn repeated(self) -> &'static str {
        if self.allow_outside_sources { " --allow-outside-sources" } else { "" }
    }

    /// Returns the project of a topology file. For standard input, paths start in the current folder.
    pub(super) fn project(self, input: &Input) -> SourceFiles {
        SourceFiles::new(input.folder(), !self.allow_outside_sources)
    }

    /// Refuses a build whose context or Dockerfile is outside the project.
    pub(super) fn check_builds(self, input: &Input, topology: &Topology) -> Result<(), Error> {
        if self.allow_outside_sources {
            return Ok(());
        }
        let project = self.project(input);
        let is_refused = |build: &Build| {
            if Build::is_url(&build.context) {
                return self.refuse_outside_sources;
            }
            let dockerfile = std::path::Path::new(&build.context).join(&build.dockerfile);
            project.is_outside(&build.context) || project.is_outside(&dockerfile.to_string_lossy())
        };
        let Some(service) = topology.services.iter().find(|service| service.build().is_some_and(is_refused))
        else {
            return Ok(());
        };
        let message = format!("the `build` of {} is outside the project", service.name);
        Err(Error::said(Exit::Topology, message).and("if you trust its files, add --allow-outside-sources"))
    }
}
