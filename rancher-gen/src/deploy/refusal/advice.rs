//! The commands that refusals and the status advise, with their effects.

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

use super::Consent;
use crate::answers::command::Command;
use crate::remote::protocol::state::{AdviceEffect, NodeAdvice};

/// A command that can help. `Display` prints it in one line, after its purpose.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Advice {
    /// The words before the command. If the command discards something, they say what.
    pub purpose: String,
    /// The effect of the command.
    pub effect: AdviceEffect,
    /// The command, and the place to run it.
    pub action: AdvisedAction,
}

/// The command of an [`Advice`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum AdvisedAction {
    /// A call of `rancher-gen`. `FILE` stands for the topology file, with the options that lead to its nodes.
    Run(String),
    /// A command for root on a node.
    #[non_exhaustive]
    RunOnNode {
        /// The name of the node.
        node: String,
        /// The line for its shell.
        command: String,
    },
    /// An option to add to the refused command.
    Add(#[schemars(with = "String")] Consent),
}

impl Advice {
    /// Advises a subcommand of `rancher-gen`. `words` follow the file.
    pub(in crate::deploy) fn run(
        purpose: &str,
        effect: AdviceEffect,
        subcommand: &str,
        words: &[&str],
    ) -> Self {
        let command = Command::new(subcommand).with(words).line("FILE");
        Self { purpose: purpose.to_owned(), effect, action: AdvisedAction::Run(command) }
    }

    pub(in crate::deploy) fn on_node(purpose: &str, effect: AdviceEffect, node: &str, command: &str) -> Self {
        let action = AdvisedAction::RunOnNode { node: node.to_owned(), command: command.to_owned() };
        Self { purpose: purpose.to_owned(), effect, action }
    }

    pub(in crate::deploy) fn add(purpose: &str, effect: AdviceEffect, consent: Consent) -> Self {
        Self { purpose: purpose.to_owned(), effect, action: AdvisedAction::Add(consent) }
    }

    /// The first advice wherever the next one would harm something that still runs.
    pub(in crate::deploy) fn look_first() -> Self {
        Self::run("To see what runs now", AdviceEffect::Looks, "status", &[])
    }

    pub(in crate::deploy) fn of_node(
        node: &str,
        NodeAdvice { purpose, command, effect, .. }: &NodeAdvice,
    ) -> Self {
        if command.starts_with("rancher-gen ") {
            Self { purpose: purpose.clone(), effect: *effect, action: AdvisedAction::Run(command.clone()) }
        } else {
            Self::on_node(purpose, *effect, node, command)
        }
    }
}

impl fmt::Display for Advice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.action {
            AdvisedAction::Run(command) | AdvisedAction::RunOnNode { command, .. } => {
                write!(f, "{}: {command}", self.purpose)
            }
            AdvisedAction::Add(consent) => write!(f, "{}, add: {consent}", self.purpose),
        }
    }
}
