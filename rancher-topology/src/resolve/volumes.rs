//! Checks the volumes of a service. Each error proposes the form that the user probably meant.

use super::Resolver;
use super::options::{are_volume_modes, is_volume_name};
use crate::diagnostic::{Diagnostic, Edit};
use crate::document::Spanned;
use crate::scalar::Name;
use crate::topology::mounted::{as_config_file, is_beside, is_read_only};

impl Resolver<'_> {
    pub(super) fn volumes(&mut self, service: &Name, spec: &[Spanned<String>]) -> Vec<String> {
        for volume in spec {
            let mut parts = volume.split(':');
            let (source, target, mode) =
                (parts.next().unwrap_or_default(), parts.next().unwrap_or_default(), parts.next());
            let plain = !volume.contains(|c: char| c.is_control());
            if !plain
                || !(source.starts_with('/') || (is_volume_name(source) && !is_beside(source)))
                || !target.starts_with('/')
                || !mode.is_none_or(|modes| are_volume_modes(modes, source))
                || parts.next().is_some()
            {
                let error = Diagnostic::error(
                    "volume",
                    format!("`{}` is not a valid volume", volume.escape_debug()),
                    volume.span,
                );
                let is_of_project =
                    is_beside(source) || source.starts_with("./") && source != "./" && is_read_only(volume);
                self.error(if plain && target.starts_with('/') && is_of_project {
                    let (file, edits) = as_config_file(service, spec, volume, target.trim_end_matches('/'), source);
                    error
                        .why(
                            "a volume mounts a path on the node, but this path is relative to the \
                             topology file",
                        )
                        .help(format!("write the file as `files: [{file}]`"))
                        .suggest(edits)
                } else if plain && target.starts_with('/') && source.starts_with(['.', '~']) {
                    relative_folder(error, service, volume)
                } else if plain && source.starts_with('/') && !volume.contains(':') {
                    let folder =
                        source.trim_end_matches('/').replace(|c: char| !c.is_ascii_alphanumeric(), "-");
                    let named = format!("{service}{folder}:{source}");
                    error.help(format!("give the volume a name: `{named}`"))
                } else if target.starts_with('/')
                    && source.len() == 1
                    && source.starts_with(char::is_alphanumeric)
                {
                    error
                        .why("the name of a volume needs at least two characters")
                        .help(format!("write a longer name: `{service}-{}`", volume.escape_debug()))
                } else {
                    error.help(
                        "write `/on/the/node:/in/the/container` or `VOLUME:/in/the/container`; \
                         append `:ro` for a read-only mount, `:z` or `:Z` for an SELinux label, or both: `:ro,z`",
                    )
                });
            }
        }
        spec.iter().map(|volume| volume.value.clone()).collect()
    }
}

/// Completes the error for a folder of the user's machine. Its help depends on who writes to the folder.
fn relative_folder(error: Diagnostic, service: &Name, volume: &Spanned<String>) -> Diagnostic {
    let error = error
        .why("a volume is on the node. Only `files` brings a folder of the project there, and read-only");
    let (source, rest) = volume.split_once(':').unwrap_or_default();
    let target = rest.split(':').next().unwrap_or_default();
    let folder = source.trim_start_matches(['.', '~', '/']).trim_end_matches('/');
    if folder.is_empty() || is_read_only(volume) {
        let folder = if folder.is_empty() { "." } else { folder };
        return error.help(format!(
            "put the folder into the image: remove this volume, write `build: .` in place of `image`, and a Dockerfile \
             with `FROM` that image and `COPY {folder} {target}`. For a few text files, write `files: {{{target}/NAME: {{source: {folder}/NAME}}}}`"
        ));
    }
    let name = folder.replace(|sign: char| !sign.is_ascii_alphanumeric(), "-");
    let named = format!("{service}-{name}:{rest}");
    error
        .help(format!(
            "for data that the service writes, write `{named}`, which starts empty, or an absolute path on the node. For files of your project, write `files: {{{target}: {{source: {source}}}}}`"
        ))
        .suggest(vec![Edit::replace(volume.span, named)])
}
