//! The files of the folder `templates`. A program contains them, and a development build reads them at their first use.

use std::path::Path;
use std::sync::LazyLock;
use std::{fs, io};

use super::{listing, script};

/// The path and the text of a file.
type TemplateFile = (&'static str, &'static str);

#[expect(dead_code, reason = "the build script chooses one of the variants")]
enum Source {
    Embedded(&'static [TemplateFile]),
    Folder(&'static str),
}

const SOURCE: Source = include!(concat!(env!("OUT_DIR"), "/templates.rs"));

static FILES: LazyLock<Vec<TemplateFile>> = LazyLock::new(|| match SOURCE {
    Source::Embedded(files) => files.to_vec(),
    Source::Folder(folder) => read(Path::new(folder))
        .unwrap_or_else(|error| panic!("this development build needs its templates in {folder}: {error}")),
});

fn read(folder: &Path) -> io::Result<Vec<TemplateFile>> {
    let mut files = Vec::new();
    for path in listing::paths_below(folder)? {
        let text = fs::read_to_string(folder.join(&path))?;
        files.push((&*path.leak(), &*text.leak()));
    }
    Ok(files)
}

/// Returns the built-in templates and plain scripts, which `--templates` can override.
pub(super) fn templates() -> impl Iterator<Item = TemplateFile> {
    FILES.iter().copied().filter(|(path, _)| script::is_plain(path) || is_jinja(path))
}

fn is_jinja(path: &str) -> bool {
    path.rsplit('.').next() == Some("j2")
}

/// Returns the text of a file by its path below `templates`.
///
/// # Panics
/// If there is no such file. Callers pass literals.
#[must_use]
pub(crate) fn built_in_file(path: &str) -> &'static str {
    let Ok(position) = FILES.binary_search_by_key(&path, |(known, _)| known) else {
        panic!("templates/{path} does not exist");
    };
    FILES[position].1
}
