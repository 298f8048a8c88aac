//! The key `disposable`.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::topology::{Service, writable_volumes};

impl Resolver<'_> {
    /// Resolves the key after the products, because a product can add data folders.
    pub(super) fn disposable(&mut self, services: &mut [Service]) {
        for (service, spec) in services.iter_mut().zip(self.document.services.values()) {
            for entry in &spec.disposable {
                let path = entry.trim_end_matches('/');
                if writable_volumes(service).any(|(source, _)| source == path) {
                    service.disposable.push(path.to_owned());
                } else {
                    let kind = if service.is_container() { "writable volume" } else { "data folder" };
                    let message = format!("`{}` is not a {kind} of `{}`", entry.value, service.name);
                    self.error(Diagnostic::error("volume", message, entry.span).help(help(service, path)));
                }
            }
        }
    }
}

fn help(service: &Service, entry: &str) -> String {
    let is_meant =
        |(source, target): &(&str, &str)| entry.split(':').any(|part| part == *source || part == *target);
    if let Some((source, _)) = writable_volumes(service).find(is_meant) {
        return format!("write the source of the volume: `{source}`");
    }
    let sources: Vec<String> = writable_volumes(service).map(|(source, _)| format!("`{source}`")).collect();
    if sources.is_empty() {
        "remove the entry from `disposable`".to_owned()
    } else {
        format!("write {}, or remove the entry from `disposable`", sources.join(" or "))
    }
}
