//! The rendered files of a node. They are all that a simulated node knows of its topology.

use std::collections::BTreeMap;
use std::sync::Arc;

/// The contents of files, by their paths in the node's folder.
pub(in crate::deploy) type Files = BTreeMap<String, Arc<str>>;

/// Returns the files whose paths start with a prefix.
pub(super) fn below(files: &Files, prefix: &str) -> Files {
    let matching = files.iter().filter(|(path, _)| path.starts_with(prefix));
    matching.map(|(path, text)| (path.clone(), Arc::clone(text))).collect()
}

/// Returns the columns of each line of a list.
pub(super) fn rows<'f>(files: &'f Files, list: &str) -> Vec<Vec<&'f str>> {
    let Some(text) = files.get(list) else { return Vec::new() };
    text.lines().map(|line| line.split('\t').collect()).collect()
}

/// Returns the rest of the line of a file that starts with a key.
pub(super) fn value<'f>(files: &'f Files, file: &str, key: &str) -> Option<&'f str> {
    let rest = files.get(file)?.lines().find_map(|line| line.strip_prefix(key))?;
    Some(rest.trim_matches(['\'', '"']))
}

/// Returns the lines of each service in `compose.yaml`.
pub(super) fn definitions(files: &Files) -> BTreeMap<String, String> {
    let mut definitions = BTreeMap::<String, String>::new();
    let Some(text) = files.get("compose.yaml") else { return definitions };
    let mut name = "";
    for line in text.lines().skip_while(|line| *line != "services:").skip(1) {
        if !line.starts_with(' ') {
            break;
        }
        if !line.starts_with("   ") {
            name = line.trim().trim_end_matches(':').trim_matches('"');
        }
        definitions.entry(name.to_owned()).or_default().push_str(line);
    }
    definitions
}

/// Returns the image in the definition of a container, or an empty text.
pub(in crate::deploy) fn image_in(definition: &str) -> String {
    let Some((_, rest)) = definition.split_once("image: ") else { return String::new() };
    rest.split_whitespace().next().unwrap_or_default().trim_matches('"').to_owned()
}

/// Returns the image of a job, or an empty text for a host command.
pub(super) fn image_of_job(files: &Files, job: &str) -> String {
    match files.get(&format!("compose.job@{job}.yaml")) {
        Some(text) => image_in(text),
        None => String::new(),
    }
}
