//! The files that a call brings to a node.

use std::sync::{Arc, LazyLock};

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::template::Templates;
use crate::tree::{Mode, Tree};

use super::{Host, quoted};

/// A node's rendered folder with the files that nodes share, at their paths in the rendered tree.
#[derive(Debug, Clone, Default)]
pub(crate) struct Bundle {
    /// The path, the contents and the permissions of each file.
    pub files: Vec<(String, Arc<str>, u32)>,
    /// The lines of `secrets.env` with new values.
    pub secrets: String,
}

impl Bundle {
    /// Returns the files that install a node.
    pub(crate) fn of(tree: &Tree, host: &Host) -> Self {
        let folder = format!("nodes/{}/", host.name);
        let files = tree.below(&folder).chain(tree.below("cluster/"));
        let mode = |mode: Mode| if mode == Mode::Executable { 0o755 } else { 0o644 };
        let files = files.map(|(path, file)| (path.to_string(), Arc::clone(&file.contents), mode(file.mode)));
        Self { files: files.collect(), secrets: String::new() }
    }

    /// Returns a folder with nothing but `install.sh`. It can report on a node, whichever version is installed there.
    pub(crate) fn bare(host: &Host) -> Self {
        // The built-in template takes no values, so it cannot fail.
        static SCRIPT: LazyLock<Arc<str>> = LazyLock::new(|| {
            Templates::embedded().render("install/install.sh.j2", &()).unwrap_or_default().into()
        });
        let name = host.name.split('@').next().unwrap_or_default();
        let environment = quoted(host.environment.as_deref().unwrap_or_default());
        let mut settings = format!(
            "NODE={}\nADDRESSES={}\nMODES=managed\nENVIRONMENT={environment}\n",
            quoted(name),
            host.node_address()
        );
        settings.extend(host.mesh_address.map(|_| format!("MACHINE_ADDRESS={}\n", host.address)));
        let mut bundle = Self::default();
        bundle.add(host, "install.sh", Arc::clone(&SCRIPT), 0o755);
        bundle.add(host, "node.conf", settings.into(), 0o644);
        bundle
    }

    /// Adds a file to the node's folder.
    pub(crate) fn add(&mut self, host: &Host, name: &str, contents: Arc<str>, mode: u32) {
        self.files.push((format!("nodes/{}/{name}", host.name), contents, mode));
    }

    /// Takes a file out of the node's folder.
    pub(super) fn remove(&mut self, host: &Host, name: &str) -> Option<Arc<str>> {
        let wanted = format!("nodes/{}/{name}", host.name);
        let position = self.files.iter().position(|(path, ..)| *path == wanted)?;
        Some(self.files.remove(position).1)
    }

    /// Returns a compressed tar archive of the files, with the secrets in `secrets.env`.
    pub(super) fn archive(&self, host: &Host, salt: &str) -> std::io::Result<Vec<u8>> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
        let files = self.files.iter().map(|(path, contents, mode)| (path.as_str(), &**contents, *mode));
        let salt_path = format!("nodes/{}/salt", host.name);
        for (path, contents, mode) in
            files.chain([(salt_path.as_str(), salt, 0o600), ("secrets.env", self.secrets.as_str(), 0o600)])
        {
            let mut header = tar::Header::new_gnu();
            header.set_entry_type(tar::EntryType::Regular);
            header.set_size(contents.len() as u64);
            header.set_mode(mode);
            header.set_uid(0);
            header.set_gid(0);
            archive.append_data(&mut header, path, contents.as_bytes())?;
        }
        archive.into_inner()?.finish()
    }
}
