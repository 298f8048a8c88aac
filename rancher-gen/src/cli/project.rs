//! The option that keeps the `source` files inside the project.

use super::input::Input;
use crate::project::SourceFiles;

/// The option of the commands that read configuration files.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(super) struct SourceArgs {
    /// Fail if a `source` is outside the project (the Git work tree, or else the topology's folder), without reading
    /// it. Use this for changes that you have not reviewed
    #[arg(long, hide_short_help = true)]
    refuse_outside_sources: bool,
}

impl SourceArgs {
    /// For a command without the option, which may run on changes that nobody has reviewed.
    pub(super) const INSIDE_ONLY: Self = Self { refuse_outside_sources: true };

    /// Returns the project of a topology file. For standard input, paths start in the current folder.
    pub(super) fn project(self, input: &Input) -> SourceFiles {
        SourceFiles::new(input.folder(), self.refuse_outside_sources)
    }
}
