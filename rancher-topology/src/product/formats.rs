//! The one rule for "can this image open the data of that one, and can it go back?"
//!
//! It compares the server, its version and its C library, as far as the names of the images show them.

use super::Server;
use crate::document::recognition::{DataFormat, ImageLibrary, Series};
use crate::topology::EnvironmentValue;

const EXPORT: &str = "export it with the old image, and import it into an empty folder with the new one";

/// The second number of a tag such as `8`, which follows the newest series.
const NEWEST: u32 = u32::MAX;

/// A difference between two images of a database that affects its stored data.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ImageMismatch {
    /// The effect on the data.
    pub kind: MismatchKind,
    /// The steps that keep the data, or the condition under which the new image works.
    pub advice: Option<String>,
    /// True if the new image is expected to load a dump of the old one.
    pub loads_dump: bool,
}

/// The effect of a new image on the data of a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum MismatchKind {
    /// The new image does not start with the files.
    Unreadable,
    /// The new image has another C library. It starts, and misses rows in indexes on text.
    SortOrder,
    /// The new image starts with the system tables of the old version, on which dumps can fail.
    SystemTables,
    /// The new image converts the files, and the old one may not open them afterwards.
    OneWay,
    /// The new image has an older version, which may not open the files.
    Older,
    /// A tag does not show enough of the version.
    UnknownVersion,
    /// The new image can have another version of its C library, which can sort some text differently.
    LibraryVersion,
}

impl MismatchKind {
    /// Returns true if the new image must not start with the data as it is.
    #[must_use]
    pub const fn stops_deployment(self) -> bool {
        matches!(self, Self::Unreadable | Self::SortOrder | Self::SystemTables)
    }

    /// Returns true if a rollback must not make this change. It can run unattended, so it takes fewer risks.
    #[must_use]
    pub const fn stops_rollback(self) -> bool {
        !matches!(self, Self::UnknownVersion | Self::LibraryVersion)
    }
}

impl ImageMismatch {
    /// Compares the server that has written some data with the server that is to open it.
    pub(crate) fn between(old: &Server<'_>, new: &Server<'_>) -> Option<Self> {
        if !old.has_single_writer() || !new.has_single_writer() {
            return None;
        }
        if old.product.title != new.product.title {
            return Some(Self::new(MismatchKind::Unreadable, Some(EXPORT)));
        }
        let of_version = match (format_of(old), format_of(new)) {
            (Some(written), Some(format)) if written.server != format.server => {
                Some(compare_servers(old, &written.server, new, format))
            }
            (Some(_), Some(format)) => compare_series(old, new, format),
            _ => compare_major_versions(old, new),
        };
        // The remedy for another version builds new indexes too.
        of_version.or_else(|| compare_libraries(old, new))
    }

    fn new(kind: MismatchKind, advice: Option<&str>) -> Self {
        Self { kind, advice: advice.map(str::to_owned), loads_dump: true }
    }

    fn unreadable(format: &DataFormat) -> Self {
        let remedy = format.without_dump.as_deref().unwrap_or(EXPORT);
        Self {
            loads_dump: format.without_dump.is_none(),
            ..Self::new(MismatchKind::Unreadable, Some(remedy))
        }
    }
}

fn compare_major_versions(old: &Server<'_>, new: &Server<'_>) -> Option<ImageMismatch> {
    let (from, to) = (old.major()?, new.major()?);
    if from == to {
        return None;
    }
    let kind = match new.upgrade() {
        Some(_) => MismatchKind::Unreadable,
        None if to < from => MismatchKind::Older,
        None => MismatchKind::OneWay,
    };
    Some(ImageMismatch::new(kind, new.upgrade()))
}

fn compare_servers(old: &Server<'_>, old_name: &str, new: &Server<'_>, format: &DataFormat) -> ImageMismatch {
    if let Some(files) = &format.reads
        && files.server == old_name
        && series_of(old).is_some_and(|series| series <= files.until)
        && series_of(new).is_none_or(|series| files.since <= series)
    {
        return conversion(new, format);
    }
    // A dump has the accounts in the syntax of the server that wrote it.
    ImageMismatch { loads_dump: false, ..ImageMismatch::unreadable(format) }
}

fn compare_series(old: &Server<'_>, new: &Server<'_>, format: &DataFormat) -> Option<ImageMismatch> {
    let (from, to) = match (series_of(old), series_of(new)) {
        (from, to) if from == to => return None,
        (Some(from), Some(to)) if from[0] != to[0] || (from[1] != NEWEST && to[1] != NEWEST) => (from, to),
        _ => return Some(ImageMismatch::new(MismatchKind::UnknownVersion, None)),
    };
    if format.alike.iter().any(|[first, last]| *first <= from.min(to) && from.max(to) <= *last) {
        // A major version can add types of data to the same format.
        return compare_major_versions(old, new);
    }
    if to < from {
        return Some(match &format.condition {
            Some(condition) => ImageMismatch::new(MismatchKind::Older, Some(condition)),
            None => ImageMismatch::unreadable(format),
        });
    }
    for step in &format.through {
        if from[..step.len()] < step[..] && step[..] < to[..step.len()] {
            let numbers: Vec<String> = step.iter().map(u32::to_string).collect();
            let remedy = format!("deploy {} {} first, or {EXPORT}", format.server, numbers.join("."));
            return Some(ImageMismatch::new(MismatchKind::Unreadable, Some(&remedy)));
        }
    }
    Some(conversion(new, format))
}

/// Returns the result for a server that opens files of an older format.
fn conversion(new: &Server<'_>, format: &DataFormat) -> ImageMismatch {
    let Some(variable) = format.converts_with.as_ref().filter(|variable| !is_turned_on(new, variable)) else {
        return ImageMismatch::new(MismatchKind::OneWay, format.condition.as_deref());
    };
    if !new.service().options.env_files.is_empty() {
        let condition = format!("its `env-file` has to set {variable}=1");
        return ImageMismatch::new(MismatchKind::OneWay, Some(&condition));
    }
    let remedy = format!("write `{variable}: \"1\"` under `environment`");
    ImageMismatch::new(MismatchKind::SystemTables, Some(&remedy))
}

fn is_turned_on(server: &Server<'_>, variable: &str) -> bool {
    match server.service().environment.iter().find(|(name, _)| name.as_str() == variable) {
        Some((_, EnvironmentValue::Literal(value))) => !matches!(value.as_str(), "" | "0"),
        Some(_) => true,
        None => false,
    }
}

fn compare_libraries(old: &Server<'_>, new: &Server<'_>) -> Option<ImageMismatch> {
    let (from, to) = (library_of(old)?, library_of(new)?);
    if from.library != to.library {
        let remedy = format!("keep an image with {}, or {}", from.library, new.upgrade().unwrap_or(EXPORT));
        return Some(ImageMismatch::new(MismatchKind::SortOrder, Some(&remedy)));
    }
    let may_differ = match (&from.version, &to.version) {
        (Some(old_version), Some(new_version)) => old_version != new_version,
        // Each version of musl sorts by bytes.
        _ => from.library != "musl" && old.image_name() != new.image_name(),
    };
    if !may_differ {
        return None;
    }
    let advice = "run REINDEX DATABASE in each database afterwards, and from version 15 on also \
                  ALTER DATABASE … REFRESH COLLATION VERSION";
    Some(ImageMismatch::new(MismatchKind::LibraryVersion, Some(advice)))
}

/// An unknown publisher can have another base image, and its tags can count anything.
fn is_one_of(server: &Server<'_>, names: &[String]) -> bool {
    !server.is_repackaged() && names.iter().any(|name| name == server.image_name())
}

fn format_of(server: &Server<'_>) -> Option<&'static DataFormat> {
    server.known.formats.iter().find(|row| is_one_of(server, &row.names))
}

fn series_of(server: &Server<'_>) -> Option<Series> {
    Some([server.major()?, server.minor().unwrap_or(NEWEST)])
}

fn library_of(server: &Server<'_>) -> Option<&'static ImageLibrary> {
    let reference = server.reference;
    // A digest alone can name any variant.
    if reference.tag.is_none() && reference.digest.is_some() {
        return None;
    }
    let tag = reference.tag.unwrap_or_default();
    let has_reached =
        |&[major, minor]: &Series| server.major() == Some(major) && server.minor() >= Some(minor);
    server.known.libraries.iter().find(|row| {
        (row.names.is_empty() || is_one_of(server, &row.names))
            && row.tag.as_ref().is_none_or(|part| tag.contains(part))
            && (row.since.is_empty() || row.since.iter().any(has_reached))
    })
}
