//! Reads a user's folder of templates.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use super::{TemplateError, files, script};
use crate::text::decode;

/// The contents of the folder, by the names under which templates are rendered.
#[derive(Default)]
pub(super) struct Folder {
    pub(super) files: BTreeMap<String, PathBuf>,
    pub(super) templates: BTreeMap<String, String>,
}

/// Returns the paths at which a folder can override a built-in file.
pub(super) fn override_paths() -> BTreeSet<String> {
    files::templates()
        .flat_map(|(path, _)| [path.to_owned(), script::template_name(path).into_owned()])
        .collect()
}

pub(super) fn read(folder: &Path) -> Result<Folder, TemplateError> {
    std::fs::read_dir(folder)
        .map_err(|source| TemplateError::Unreadable { path: folder.to_owned(), source })?;
    let (mut contents, mut problems) = (Folder::default(), Vec::new());
    for name in override_paths() {
        let path = folder.join(&name);
        let Some(text) = read_file(&path)? else { continue };
        let template = script::template_name(&name).into_owned();
        if contents.files.insert(template.clone(), path.clone()).is_some() {
            return Err(invalid(
                &path,
                "the file without `.j2` overrides the same script: remove one of them",
            ));
        }
        let missing = script::missing_functions(&template, &text);
        if !missing.is_empty() {
            problems.push(format!("{}: it does not define `{}`", path.display(), missing.join("`, `")));
        }
        contents.templates.insert(template, script::template(&name, &text).into_owned());
    }
    if !problems.is_empty() {
        return Err(TemplateError::Outdated { problems });
    }
    Ok(contents)
}

fn read_file(path: &Path) -> Result<Option<String>, TemplateError> {
    let decoded = match std::fs::read(path) {
        Ok(bytes) => decode(&bytes),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(TemplateError::Unreadable { path: path.to_owned(), source }),
    };
    if decoded.invalid.is_some() {
        return Err(invalid(path, "not saved as UTF-8"));
    }
    Ok(Some(decoded.text))
}

fn invalid(path: &Path, reason: &str) -> TemplateError {
    TemplateError::Unreadable {
        path: path.to_owned(),
        source: io::Error::new(io::ErrorKind::InvalidData, reason),
    }
}
