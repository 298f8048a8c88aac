//! The error of an import or a deployment. Match on [`Error::kind`] to handle particular errors.

use std::fmt::Display;
use std::io;

use rancher_topology::Diagnostic;

use crate::answers::InvalidQuestion;
use crate::causes::with_causes;
use crate::exit::Exit;
use crate::output::RenderError;
use crate::report::{self, Source};
use crate::template::TemplateError;
use crate::tree::TreeError;

/// An error that ends an operation. `Display` prints it with its details and advice. So does `Debug`, which
/// a `main` prints after `?`.
///
/// [`source`](std::error::Error::source) returns the underlying error, of the type that the [`ErrorKind`] names. The
/// message already includes its text.
///
/// ```
/// use std::error::Error as _;
///
/// use rancher_gen::deploy::Secrets;
/// use rancher_gen::error::ErrorKind;
///
/// let Err(error) = Secrets::read(&["missing.env".into()]) else { panic!("the file exists") };
/// assert_eq!(error.kind(), ErrorKind::Io);
/// let cause = error.source().and_then(|cause| cause.downcast_ref::<std::io::Error>());
/// assert_eq!(cause.map(std::io::Error::kind), Some(std::io::ErrorKind::NotFound));
/// ```
#[non_exhaustive]
pub enum Error {
    /// The topology or another input file is invalid.
    Topology(Source, Vec<Diagnostic>),
    /// Any other error.
    #[non_exhaustive]
    Other {
        /// The exit code of the command.
        exit: Exit,
        /// The first line.
        message: String,
        /// Further lines with details and advice.
        more: Vec<String>,
        /// What went wrong.
        kind: ErrorKind,
        /// The value of `source()`.
        cause: Option<Box<dyn std::error::Error + Send + Sync>>,
    },
}

/// What went wrong. Unlike the wording of a message, a kind keeps its meaning from one version to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The topology or another input file is invalid. [`Error::Topology`] has the findings.
    Topology,
    /// A file or a stream cannot be read or written. The source is an [`io::Error`].
    Io,
    /// A template cannot be read or rendered. The source is a [`TemplateError`].
    Template,
    /// An output cannot be rendered, for another reason than its template. The source is a [`RenderError`].
    Render,
    /// A rendered folder cannot be written or compared, such as one with edited files. The source is a [`TreeError`].
    Tree,
    /// The topology has no service of that name.
    UnknownService,
    /// The topology has no node of that name.
    UnknownNode,
    /// None of the nodes answers.
    NoNodeAnswers,
    /// The nodes belong to another cluster.
    AnotherCluster,
    /// The nodes do not have the earlier version that was asked for.
    NoSuchVersion,
    /// Terraform has not applied this version of the topology.
    NotApplied,
    /// A request failed on a node.
    NodeFailed,
    /// Any other error. A later version may give it a kind of its own, so match it with `_`.
    Other,
}

impl Error {
    pub(crate) fn said(exit: Exit, message: impl Into<String>) -> Self {
        Self::Other { exit, message: message.into(), more: Vec::new(), kind: ErrorKind::Other, cause: None }
    }

    pub(crate) fn io(what: impl Display, error: &io::Error) -> Self {
        Self::said(Exit::Io, format!("{what}: {error}")).with_kind(ErrorKind::Io).caused_by(copy_of(error))
    }

    /// Sets the kind. The message and the exit code stay.
    #[must_use]
    pub(crate) fn with_kind(mut self, new_kind: ErrorKind) -> Self {
        if let Self::Other { kind, .. } = &mut self {
            *kind = new_kind;
        }
        self
    }

    fn caused_by(mut self, error: impl std::error::Error + Send + Sync + 'static) -> Self {
        if let Self::Other { cause, .. } = &mut self {
            *cause = Some(Box::new(error));
        }
        self
    }

    /// Adds a line.
    #[must_use]
    pub(crate) fn and(mut self, line: impl Into<String>) -> Self {
        if let Self::Other { more, .. } = &mut self {
            more.push(line.into());
        }
        self
    }

    /// Returns what went wrong.
    #[must_use]
    pub const fn kind(&self) -> ErrorKind {
        match self {
            Self::Topology(..) => ErrorKind::Topology,
            Self::Other { kind, .. } => *kind,
        }
    }

    /// Returns the first line.
    #[must_use]
    pub fn message(&self) -> String {
        match self {
            Self::Topology(source, diagnostics) => {
                format!("{}: {}", source.name, diagnostics.first().map_or("", |one| &one.message))
            }
            Self::Other { message, .. } => message.clone(),
        }
    }

    /// Returns the exit code with which the command reports it.
    #[must_use]
    pub const fn exit(&self) -> Exit {
        match self {
            Self::Topology(..) => Exit::Topology,
            Self::Other { exit, .. } => *exit,
        }
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Topology(source, diagnostics) => f.write_str(&report::human(source, diagnostics, false)),
            Self::Other { message, more, .. } => {
                f.write_str(message)?;
                more.iter().try_for_each(|line| write!(f, "\n  {line}"))
            }
        }
    }
}

impl std::fmt::Debug for Error {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        Display::fmt(self, f)
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Other { cause: Some(error), .. } => Some(error.as_ref()),
            _ => None,
        }
    }
}

/// Returns an error with the same code, kind and text, because `io::Error` is not `Clone`.
fn copy_of(error: &io::Error) -> io::Error {
    match error.raw_os_error() {
        Some(code) => io::Error::from_raw_os_error(code),
        None => io::Error::new(error.kind(), error.to_string()),
    }
}

impl From<InvalidQuestion> for Error {
    fn from(InvalidQuestion { message, more, .. }: InvalidQuestion) -> Self {
        Self::Other { exit: Exit::Usage, message, more, kind: ErrorKind::Other, cause: None }
    }
}

impl From<RenderError> for Error {
    fn from(error: RenderError) -> Self {
        match error {
            RenderError::Template(error) => error.into(),
            error => {
                Self::said(Exit::Topology, with_causes(&error)).with_kind(ErrorKind::Render).caused_by(error)
            }
        }
    }
}

impl From<TemplateError> for Error {
    fn from(error: TemplateError) -> Self {
        let exit = match error {
            TemplateError::Unquotable { .. } => Exit::Topology,
            _ => Exit::Io,
        };
        Self::said(exit, with_causes(&error)).with_kind(ErrorKind::Template).caused_by(error)
    }
}

impl From<TreeError> for Error {
    fn from(error: TreeError) -> Self {
        let failure = Self::said(Exit::Io, with_causes(&error)).with_kind(ErrorKind::Tree);
        let failure = match &error {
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
        };
        failure.caused_by(error)
    }
}

#[test]
fn an_io_error_keeps_its_code_and_its_advice() {
    use std::error::Error as _;
    let source = |error: &Error| error.source()?.downcast_ref::<io::Error>().map(copy_of);
    let cause = io::Error::from_raw_os_error(2);
    let error = Error::io("a.yaml", &cause).and("advice");
    assert_eq!(error.kind(), ErrorKind::Io);
    assert_eq!(source(&error).unwrap().raw_os_error(), Some(2));
    assert_eq!(error.to_string(), format!("a.yaml: {cause}\n  advice"));
    assert!(matches!(error, Error::Other { exit: Exit::Io, more, .. } if more == ["advice"]));

    let error = Error::io("ssh", &io::Error::new(io::ErrorKind::TimedOut, "no reply"));
    assert_eq!(source(&error).unwrap().kind(), io::ErrorKind::TimedOut);
    assert_eq!(source(&error).unwrap().to_string(), "no reply");
}
