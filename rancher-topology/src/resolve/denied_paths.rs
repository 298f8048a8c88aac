//! Resolves `deny-paths`, and refuses an entry that would leave its path open.

use std::collections::BTreeMap;
use std::path::Path;

use itertools::Itertools as _;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document;
use crate::topology::domain_routes::accepts;
use crate::topology::{Listener, ListenerRule, Topology};

/// Returns the closed paths as a visitor sends them.
///
/// With `strip-path`, a user can mean the visitor's path or the server's path, so both are closed.
pub(super) fn of_rule(spec: &document::ListenerRule, stripped_prefix: Option<&str>) -> Vec<String> {
    let paths = spec.deny_paths.iter().filter_map(|written| plain_path(written.as_str()));
    paths.flat_map(|path| readings(path, stripped_prefix)).sorted().dedup().collect()
}

fn readings(path: &str, stripped_prefix: Option<&str>) -> Vec<String> {
    ["", stripped_prefix.unwrap_or_default()].map(|prefix| format!("{prefix}{path}")).into()
}

/// Returns a path without a final `/` or `/*`, or `None` if it is not a plain path below the root.
fn plain_path(written: &str) -> Option<&str> {
    let path = written.trim().trim_end_matches("/*").trim_end_matches('/');
    let is_plain = |segment: &str| {
        segment.contains(|sign| sign != '.')
            && segment.chars().all(|sign| sign.is_ascii_alphanumeric() || "-_.~@".contains(sign))
    };
    path.strip_prefix('/')?.split('/').all(is_plain).then_some(path)
}

/// Returns a host and a path that an earlier rule forwards, although the rule at `position` denies `path`.
fn way_around(listener: &Listener, position: usize, path: &str) -> Option<String> {
    for host in listener.rules[position].host_patterns() {
        let earlier = || listener.rules[..position].iter().filter(|rule| rule.has_host(host));
        let below =
            earlier().flat_map(|rule| &rule.paths).map(|pattern| pattern.trim_end_matches(['*', '/']));
        for request in std::iter::once(path).chain(below.filter(|start| Path::new(start).starts_with(path))) {
            // The pattern `/a/*` does not take `/a` itself.
            let takes_some =
                |rule: &&ListenerRule| rule.takes(host, request) || rule.takes(host, &format!("{request}/"));
            if earlier().find(takes_some).is_some_and(|first| !first.settings.denies(request)) {
                return Some(format!("{}{request}", host.trim_start_matches('*')));
            }
        }
    }
    None
}

impl Resolver<'_> {
    pub(super) fn check_denied_paths(&mut self, topology: &Topology) {
        // A site has a rule for each path of its domains, and one of them has to get the requests.
        let mut entries: BTreeMap<Span, Entry<'_>> = BTreeMap::new();
        for (balancer, written) in topology.load_balancers.iter().zip(self.document.load_balancers.values()) {
            for (listener, written) in balancer.listeners.iter().zip(&written.listeners) {
                for (position, written) in written.rules.iter().enumerate().take(listener.rules.len()) {
                    for path in &written.deny_paths {
                        let entry = entries.entry(path.span).or_default();
                        entry.path = plain_path(path.as_str());
                        entry.add_rule(listener, position);
                    }
                }
            }
        }
        for (span, entry) in entries {
            let Some(path) = entry.path else {
                self.error(
                    Diagnostic::error("wrong-value", "`deny-paths` takes plain paths below `/`", span)
                        .why("an entry also closes everything below it, and has no wildcard or query")
                        .help("use letters, digits and `-_.~@`: `deny-paths: /metrics`. To close the whole site, write `maintenance: true`"),
                );
                continue;
            };
            let (open, why, help) = match &entry.way_around {
                Some(open) => (
                    open.as_str(),
                    "another service or rule gets these requests",
                    "write the path into `deny-paths` there too",
                ),
                None if entry.has_requests || self.lost.values => continue,
                None => (
                    path,
                    "the requests for this path do not come here",
                    "write the whole path, as a visitor sends it",
                ),
            };
            self.error(
                Diagnostic::error("wrong-value", format!("{open} would stay open"), span).why(why).help(help),
            );
        }
    }
}

/// A written path, with what its rules do to it.
#[derive(Default)]
struct Entry<'d> {
    path: Option<&'d str>,
    has_requests: bool,
    way_around: Option<String>,
}

impl Entry<'_> {
    fn add_rule(&mut self, listener: &Listener, position: usize) {
        let rule = &listener.rules[position];
        for path in self.path.map_or_default(|path| readings(path, rule.settings.stripped_prefix.as_deref()))
        {
            if accepts(&rule.paths, &path) {
                self.has_requests = true;
                self.way_around = self.way_around.take().or_else(|| way_around(listener, position, &path));
            }
        }
    }
}
