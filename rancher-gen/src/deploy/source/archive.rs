//! The archive of `docker save` without the layers that a node has.

use std::collections::BTreeSet;
use std::io::{self, Read, Seek, Write};
use std::path::PathBuf;

use flate2::Compression;
use flate2::write::GzEncoder;
use serde::Deserialize;

/// An entry of `manifest.json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    layers: Vec<PathBuf>,
}

/// Counts the layers that a node with some images has. Docker finds a layer only by the whole chain below it.
pub(in crate::deploy) fn known_layers(layers: &[String], images: &[Vec<String>]) -> usize {
    let common =
        |other: &Vec<String>| layers.iter().zip(other).take_while(|(own, other)| own == other).count();
    images.iter().map(common).max().unwrap_or(0)
}

/// Compresses an archive, and leaves out the lowest layers.
pub(super) fn without_layers(mut saved: impl Read + Seek, known: usize, out: impl Write) -> io::Result<()> {
    let (mut manifests, mut links) = (Vec::<Manifest>::new(), Vec::new());
    saved.rewind()?;
    for entry in tar::Archive::new(&mut saved).entries_with_seek()? {
        let entry = entry?;
        let path = entry.path()?.into_owned();
        if let Some(target) = entry.link_name()? {
            links.push((path, target.strip_prefix("..").unwrap_or(&target).to_owned()));
        } else if path.as_os_str() == "manifest.json" {
            manifests = serde_json::from_reader(entry)?;
        }
    }
    let (lower, upper) =
        manifests.first().and_then(|own| own.layers.split_at_checked(known)).unwrap_or_default();
    // A layer can repeat. Docker before 25 saves the repetition as a link to `../ID/layer.tar`.
    let linked = links.iter().filter(|(path, _)| upper.contains(path)).map(|(_, target)| target);
    let needed: BTreeSet<&PathBuf> = upper.iter().chain(linked).collect();
    saved.rewind()?;
    let mut thin = tar::Builder::new(GzEncoder::new(out, Compression::fast()));
    for entry in tar::Archive::new(saved).entries_with_seek()? {
        let entry = entry?;
        let path = entry.path()?.into_owned();
        if !lower.contains(&path) || needed.contains(&path) {
            thin.append_data(&mut entry.header().clone(), path, entry)?;
        }
    }
    thin.into_inner()?.finish().map(drop)
}

#[test]
fn only_a_common_start_is_known() {
    let layers = |text: &str| text.chars().map(String::from).collect::<Vec<_>>();
    assert_eq!(known_layers(&layers("abcd"), &["xbcd", "abxd", "a", ""].map(layers)), 2);
}

#[test]
fn a_known_layer_stays_if_a_new_one_repeats_it() -> io::Result<()> {
    let mut saved = tar::Builder::new(Vec::new());
    let mut header = tar::Header::new_gnu();
    let manifest = r#"[{"Layers": ["a/l", "b/l", "c/l", "d/l", "c/l"]}]"#;
    for (path, text) in [("manifest.json", manifest), ("a/l", ""), ("b/l", ""), ("c/l", "")] {
        header.set_size(text.len() as u64);
        saved.append_data(&mut header, path, text.as_bytes())?;
    }
    header.set_entry_type(tar::EntryType::Symlink);
    saved.append_link(&mut header, "d/l", "../b/l")?;
    let mut thin = Vec::new();
    without_layers(io::Cursor::new(saved.into_inner()?), 3, &mut thin)?;
    let mut thin = tar::Archive::new(flate2::read::GzDecoder::new(&thin[..]));
    let paths = thin.entries()?.map(|entry| Ok(entry?.path()?.display().to_string()));
    assert_eq!(paths.collect::<io::Result<Vec<_>>>()?, ["manifest.json", "b/l", "c/l", "d/l"]);
    Ok(())
}
