//! Errors that end a subcommand, and how they are printed.

use std::fmt::Display;

use rancher_topology::Diagnostic;

use rancher_gen::answers::InvalidQuestion;
use rancher_gen::exit::Exit;
use rancher_gen::output::RenderError;
use rancher_gen::report::{self, Source};
use rancher_gen::template::TemplateError;
use rancher_gen::tree::TreeError;

/// An error that ends a subcommand.
#[derive(Debug)]
pub(super) enum Failure {
    /// The topology or another input file is invalid.
    Topology(Source, Vec<Diagnostic>),
    /// Any other error.
    Said {
        exit: Exit,
        message: String,
        /// Further lines with details and advice.
        more: Vec<String>,
    },
}

impl Failure {
    pub(super) fn said(exit: Exit, message: impl Into<String>) -> Self {
        Self::Said { exit, message: message.into(), more: Vec::new() }
    }

    pub(super) fn io(what: impl Display, error: &std::io::Error) -> Self {
        Self::said(Exit::Io, format!("{what}: {error}"))
    }

    /// Adds a line.
    pub(super) fn and(mut self, line: impl Into<String>) -> Self {
        if let Self::Said { more, .. } = &mut self {
            more.push(line.into());
        }
        self
    }

    /// Returns the first line.
    pub(super) fn message(&self) -> String {
        match self {
            Self::Topology(source, diagnostics) => {
                format!("{}: {}", source.name, diagnostics.first().map_or("", |one| &one.message))
            }
            Self::Said { message, .. } => message.clone(),
        }
    }

    /// Prints the error to standard error and returns the exit code.
    pub(super) fn tell(self) -> Exit {
        match self {
            Self::Topology(source, diagnostics) => {
                super::tell(&report::human(&source, &diagnostics, true));
                Exit::Topology
            }
            Self::Said { exit, message, more } => {
                super::tell(&format!("error: {message}\n"));
                for line in more {
                    super::tell(&format!("  {line}\n"));
                }
                exit
            }
        }
    }
}

/// Formats an error with its chain of causes.
fn with_causes(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(inner) = cause {
        let own = inner.to_string();
        if !text.ends_with(&own) {
            text.push_str(": ");
            text.push_str(&own);
        }
        cause = inner.source();
    }
    text
}

impl From<InvalidQuestion> for Failure {
    fn from(InvalidQuestion { message, more, .. }: InvalidQuestion) -> Self {
        Self::Said { exit: Exit::Usage, message, more }
    }
}

impl From<RenderError> for Failure {
    fn from(error: RenderError) -> Self {
        match error {
            RenderError::Template(error) => error.into(),
            error => Self::said(Exit::Topology, with_causes(&error)),
        }
    }
}

impl From<TemplateError> for Failure {
    fn from(error: TemplateError) -> Self {
        let exit = match error {
            TemplateError::Unquotable { .. } => Exit::Topology,
            _ => Exit::Io,
        };
        Self::said(exit, with_causes(&error))
    }
}

impl From<TreeError> for Failure {
    fn from(error: TreeError) -> Self {
        let failure = Self::said(Exit::Io, with_causes(&error));
        match error {
            TreeError::Conflicts(conflicts) => {
                let yields = conflicts.iter().any(|conflict| conflict.kind.yields_to_force());
                let failure =
                    conflicts.iter().fold(failure, |failure, conflict| failure.and(conflict.to_string()));
                let failure = failure.and("nothing was written");
                if yields {
                    failure.and("--diff shows what would change, --force overwrites the edited files")
                } else {
                    failure
                }
            }
            TreeError::Unfinished(_) => {
                failure.and("only a part was written: correct the cause, then render again")
            }
            TreeError::Busy(_) => failure.and("wait for the other run to finish, then try again"),
            _ => failure.and("nothing was written"),
        }
    }
}
