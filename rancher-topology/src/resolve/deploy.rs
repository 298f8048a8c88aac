//! The tool that brings rendered files to the nodes.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{Deploy, Provider};
use crate::topology::Known;

impl Resolver<'_> {
    pub(super) fn deploy(&mut self, provider: Provider) -> Known<Deploy> {
        let Some(stated) = &self.document.deploy else {
            return match provider {
                Provider::Aws => Known::assumed(Deploy::SystemsManager, "nodes on AWS install themselves"),
                Provider::Plain => Known::assumed(Deploy::Ssh, "the nodes exist already"),
            };
        };
        if stated.value == Deploy::SystemsManager && provider != Provider::Aws {
            self.error(
                Diagnostic::error("wrong-value", "Systems Manager needs nodes on AWS", stated.span)
                    .help("use `ssh`, unless the network is meant to have `provider: aws`"),
            );
        }
        Known::stated(stated.value)
    }
}
