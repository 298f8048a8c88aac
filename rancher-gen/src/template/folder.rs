//! Reads a user's folder of templates.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use super::edits::{OldCopy, Scripts};
use super::released::Released;
use super::{TemplateError, files, script};
use crate::text::decode;

/// A file that overrides a built-in template.
#[derive(Debug)]
pub(super) struct UserFile {
    pub(super) path: PathBuf,
    /// False if it is exactly the file of a release.
    pub(super) is_edited: bool,
}

/// The contents of the folder, by the names under which templates are rendered.
#[derive(Default)]
pub(super) struct Folder {
    pub(super) files: BTreeMap<String, UserFile>,
    pub(super) templates: BTreeMap<String, String>,
}

/// Returns the paths at which a folder can override a built-in file. The former paths of scripts are among them.
pub(super) fn override_paths() -> BTreeSet<String> {
    let present = files::templates().map(|(path, _)| script::template_name(path).into_owned());
    let mut paths = BTreeSet::new();
    for template in present.chain(Released::read().templates().map(str::to_owned)) {
        if script::is_script(&template) {
            paths.insert(template.trim_end_matches(".j2").to_owned());
        }
        paths.insert(template);
    }
    paths
}

pub(super) fn read(folder: &Path) -> Result<Folder, TemplateError> {
    std::fs::read_dir(folder)
        .map_err(|source| TemplateError::Unreadable { path: folder.to_owned(), source })?;
    let released = Released::read();
    let (mut contents, mut scripts, mut problems) = (Folder::default(), Scripts::built_in(), Vec::new());
    for name in override_paths() {
        let path = folder.join(&name);
        let Some(text) = read_file(&path)? else { continue };
        let template = script::template_name(&name).into_owned();
        let file = UserFile { path: path.clone(), is_edited: !released.is_unedited(&template, &text) };
        let is_edited = file.is_edited;
        if contents.files.insert(template.clone(), file).is_some() {
            return Err(invalid(
                &path,
                "the file without `.j2` overrides the same script: remove one of them",
            ));
        }
        if script::is_script(&template) {
            // The built-in scripts have all that it does, and the corrections since.
            if !is_edited {
                continue;
            }
            let own_text = script::own_text(&name, &text)
                .map_err(|source| TemplateError::Broken { template: name.clone(), source })?;
            if let Some(copy) = OldCopy::of(&released, &template, &own_text) {
                let found = scripts.apply(&released, &copy);
                problems.extend(found.iter().map(|problem| format!("{}: {problem}", path.display())));
                continue;
            }
        }
        contents.templates.insert(template, script::template(&name, &text).into_owned());
    }
    for (path, text) in scripts.edited() {
        let template = script::template(path, &text).into_owned();
        if contents.templates.insert(script::template_name(path).into_owned(), template).is_some() {
            problems.push(format!(
                "{}: an older copy has edits that belong in this file",
                folder.join(path).display()
            ));
        }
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
