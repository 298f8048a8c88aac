//! Resolves the kernel parameters of containers and of nodes.

use super::{Resolver, words};
use crate::diagnostic::Span;
use crate::document::{self, Spanned};
use crate::scalar::Key;
use crate::topology::Known;

/// The folders of `/proc/sys`. Source: the kernel's "Documentation for /proc/sys".
const GROUPS: [&str; 9] = ["abi", "debug", "dev", "fs", "kernel", "net", "sunrpc", "user", "vm"];

impl Resolver<'_> {
    pub(super) fn sysctls(&mut self, spec: &document::Service) -> Vec<(Key, String)> {
        for (key, value) in spec.sysctls.iter().filter(|_| spec.is_container()) {
            if words::is_namespaced(key) {
                self.check_sysctl_value(key, value);
            } else {
                let message = format!("a container cannot set `{}`", key.value);
                self.wrong_option(key.span, message, "move it to the `sysctls` of the pool, under `nodes`");
            }
        }
        spec.sysctls.iter().map(|(key, value)| (key.value.clone(), value.trim().to_owned())).collect()
    }

    pub(in crate::resolve) fn node_sysctls(&mut self, spec: &document::Pool) -> Vec<(Key, Known<String>)> {
        for (key, value) in &spec.sysctls {
            if self.check_sysctl_name(key, key.span) {
                self.check_sysctl_value(key, value);
            }
        }
        let all = spec.sysctls.iter();
        all.map(|(key, value)| (key.value.clone(), Known::stated(value.trim().to_owned()))).collect()
    }

    /// Returns whether a text can be the name of a kernel parameter, and reports it if not.
    pub(in crate::resolve) fn check_sysctl_name(&mut self, name: &str, span: Span) -> bool {
        let is_known = name.split_once('.').is_some_and(|(group, _)| GROUPS.contains(&group));
        let is_valid = is_known && name.split('.').all(words::is_plain);
        if !is_valid {
            let message = format!("`{name}` is not the name of a kernel parameter");
            self.wrong_option(span, message, "write a name as `sysctl -a` prints it: `vm.swappiness`");
        }
        is_valid
    }

    fn check_sysctl_value(&mut self, key: &Spanned<Key>, value: &str) {
        if value.trim().is_empty() || value.contains(char::is_control) {
            let message = format!("`{}` has no valid value", key.value);
            self.wrong_option(key.span, message, "write `NAME: VALUE` on one line");
        }
    }
}
