//! The ways in which people guess the probe of a health check.

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::{Diagnostic, Edit};
use crate::document::source::NodeId;
use crate::document::words::word;

impl Forms<'_> {
    pub(super) fn correct_probe(&mut self, service: NodeId) {
        let Some((position, health)) = self.find(service, &["health"]) else { return };
        if let Some(command) = self.text(health).filter(|text| is_command(text)) {
            let line = format!("health: {{probe: {{command: {}}}}}", word(command));
            // The help does not repeat the command, which can have a password.
            let error = Diagnostic::error(
                "wrong-value",
                "a command has to be the `probe` of the check",
                self.span(health),
            )
            .help("write `health: {probe: {command: \"COMMAND\"}}`");
            self.report_and_replace(service, position, error, &[line]);
        } else if self.find(health, &["port"]).is_some() {
            self.correct_path_with_port(health);
        } else {
            self.convert(health, &["path"], |forms, path| {
                Some(Correction::to([("probe", word(forms.path(path)?))]))
            });
        }
    }

    fn correct_path_with_port(&mut self, health: NodeId) -> Option<()> {
        let (position, path) = self.find(health, &["path"])?;
        let (port_position, port) = self.find(health, &["port"])?;
        if self.find(health, &["probe"]).is_some() {
            return None;
        }
        let number: u16 = self.text(port)?.parse().ok()?;
        let probe = format!("{{http: {{port: {number}, path: {}}}}}", word(self.path(path)?));
        let mut correction = Correction::to([("probe", probe)]).for_review();
        let key = self.span(self.entry(health, port_position).0);
        // An alias has its anchor's location.
        if self.span(port).start < key.end {
            return None;
        }
        correction.other_edits.push(Edit::Remove { span: key.to(self.span(port)) });
        let error = self.unknown_key(health, position).help(" in place of `path` and `port`");
        self.correct(health, position, error, correction);
        self.replace_entry(health, port_position, &[]);
        Some(())
    }
}

/// A single word can be a misspelt `none`, and `GET /up` or `tcp 80` are other probes.
fn is_command(text: &str) -> bool {
    let program = text.split(' ').next().unwrap_or_default();
    program.starts_with(|sign: char| sign.is_ascii_lowercase())
        && !program.contains(':')
        && !matches!(program, "tcp" | "http" | "https" | "get" | "port")
        && text.trim().contains([' ', '_'])
}
