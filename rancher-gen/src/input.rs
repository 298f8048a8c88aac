//! Reads text from files or from standard input.

use std::io::Read as _;
use std::path::Path;

use rancher_topology::document::{MOST_BYTES, too_large};
use rancher_topology::{Diagnostic, Span};

use crate::error::Error;
use crate::exit::Exit;
use crate::report::Source;
use crate::text::{Decoded, decode};

/// A decoded input file.
pub(crate) struct Text {
    /// The text and its name.
    pub source: Source,
    /// The error, if the file is too large or not valid text.
    pub broken: Option<Diagnostic>,
}

/// Reads at most `most` bytes of a file, or of the standard input for `-`.
pub(crate) fn bytes(path: &Path, most: u64) -> Result<(String, Vec<u8>), Error> {
    let file = Some(path).filter(|path| *path != Path::new("-"));
    let name = file.map_or_else(|| "<stdin>".to_owned(), |path| path.display().to_string());
    let mut bytes = Vec::new();
    let result = match file {
        None => std::io::stdin().lock().take(most).read_to_end(&mut bytes),
        Some(path) => std::fs::File::open(path).and_then(|file| file.take(most).read_to_end(&mut bytes)),
    };
    result.map_err(|error| Error::io(&name, &error))?;
    Ok((name, bytes))
}

/// Reads a topology.
pub(crate) fn text(path: &Path) -> Result<Text, Error> {
    let (name, bytes) = bytes(path, MOST_BYTES as u64 + 1)?;
    Ok(decoded(name, bytes))
}

/// Decodes the bytes of a topology.
pub(crate) fn decoded(name: String, mut bytes: Vec<u8>) -> Text {
    let excess = (bytes.len() > MOST_BYTES).then(too_large);
    if excess.is_some() {
        bytes.clear();
    }
    let Decoded { text, invalid } = decode(&bytes);
    let broken = invalid.map(|at| {
        Diagnostic::error("not-utf-8", "invalid UTF-8 at this position", Span { start: at, end: at })
            .why("the file was saved in another encoding, such as Windows-1252 (\"ANSI\"), UTF-32, or UTF-16 without a byte order mark")
            .help("save the file as UTF-8")
    });
    Text { source: Source { name, text }, broken: excess.or(broken) }
}

/// Reads the saved output of another program, with any line endings.
pub(crate) fn source(path: &Path) -> Result<Source, Error> {
    let (name, bytes) = bytes(path, u64::MAX)?;
    let Decoded { text, invalid } = decode(&bytes);
    if let Some(at) = invalid {
        let line = line_at(&text, at);
        let remedy = "save the file as UTF-8, or convert it with `iconv -f ENCODING -t UTF-8`";
        return Err(Error::said(Exit::Io, format!("{name}:{line}: this is not UTF-8")).and(remedy));
    }
    let line_end = if text.contains('\n') { "\r\n" } else { "\r" };
    Ok(Source { name, text: text.replace(line_end, "\n") })
}

/// Returns the number of the line that has a byte offset.
pub(crate) fn line_at(text: &str, offset: usize) -> usize {
    1 + text[..offset].matches('\n').count()
}
