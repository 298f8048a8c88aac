//! Fixes of rules that have a list of ports.
//!
//! Each port in the list counts as a separate rule, located at that port. These rules share the rest of their text, so
//! a fix for one port must not change the shared part.

use std::collections::BTreeSet;

use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::document::Document;

/// The locations of the ports and peers of rules with a port list.
#[derive(Default)]
pub(super) struct PortLists {
    ports: BTreeSet<Span>,
    peers: BTreeSet<Span>,
}

impl PortLists {
    pub(super) fn of(document: &Document) -> Self {
        let mut lists = Self::default();
        for group in document.security_groups.values() {
            let inbound = group.inbound.iter().map(|rule| (rule.span, rule.port.span, &rule.from));
            let outbound = group.outbound.iter().flatten().map(|rule| (rule.span, rule.port.span, &rule.to));
            for (_, port, peers) in inbound.chain(outbound).filter(|(rule, port, _)| rule == port) {
                lists.ports.insert(port);
                lists.peers.extend(peers.into_iter().map(|peer| peer.span));
            }
        }
        lists
    }

    /// Removes each fix that would change the rules of other ports too, and says what to do instead.
    pub(super) fn check_fixes(&self, findings: &mut [Diagnostic]) {
        for finding in findings {
            // Removing the port removes its rule. The other ports still need the peers.
            if let Some(fix) = &mut finding.fix
                && fix
                    .edits
                    .iter()
                    .any(|edit| matches!(edit, Edit::Remove { span } if self.ports.contains(span)))
            {
                fix.edits.retain(|edit| !matches!(edit, Edit::Remove { span } if self.peers.contains(span)));
            }
            let is_shared = |edit: &Edit| match edit {
                Edit::Replace { span, .. } | Edit::Remove { span } => self.peers.contains(span),
                // A whole rule cannot be inserted into a list of ports.
                Edit::Insert { after, .. } => self.peers.contains(after) || self.ports.contains(after),
                Edit::Set { within, .. } | Edit::Append { within, .. } => {
                    within.is_some_and(|rule| self.ports.contains(&rule))
                }
            };
            if finding.fix.as_ref().is_some_and(|fix| fix.edits.iter().any(is_shared)) {
                finding.fix = None;
                let first = finding.help.take().map_or_default(|help| format!("{help}; "));
                finding.help = Some(format!("{first}first move this port to a separate rule"));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::fix::Editor;
    use crate::validate::{complete, validate};

    #[test]
    fn an_unused_port_is_deleted_from_its_list() {
        for peers in ["self", "[self, 10.0.1.0/24]"] {
            let rule = |port: &str| {
                complete(&format!(
                    "security-groups: {{nodes: {{inbound: [{{port: {port}, from: {peers}}}]}}}}\n\
                     services: {{web: {{image: 'nginx:1.27.2', placement: node, publish: ['80:80'], traffic-to: web}}}}\n"
                ))
            };
            let text = rule("[80, 443]");
            let report = validate(&text);
            let unused: Vec<_> = report.findings.iter().filter(|one| one.id == "unused-rule").collect();
            let [one] = unused[..] else { panic!("{peers}: {:#?}", report.findings) };
            let fix = one.fix.as_ref().unwrap_or_else(|| panic!("{one:#?}"));
            assert_eq!(Editor::new(&text).unwrap().apply(&[fix]).unwrap(), rule("[80]"));
            assert!(!one.help.as_ref().unwrap().contains("separate rule"), "{one:#?}");
        }
    }
}
