//! The reasons why a deployment must not start.

mod advice;
mod consent;
#[cfg(test)]
pub(super) mod generated;
#[cfg(test)]
mod one_risk;
mod table;

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

pub use crate::remote::protocol::state::AdviceEffect;
pub use advice::{Advice, AdvisedAction};
pub use consent::Consent;
pub use table::Refusal;

/// The purpose of an option that accepts a risk without any remedy.
pub(super) const IN_SPITE_OF_THIS: &str = "To go on in spite of this";

/// A reason why a deployment must not start. `Display` prints it with its advice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Obstacle {
    /// Its kind, such as `data-gone`. docs/reference/refusals.md lists the ids.
    pub id: String,
    /// The same kind, as a value to match.
    #[serde(skip)]
    pub refusal: Refusal,
    /// The problem, and its remedy.
    pub reason: String,
    /// The option that accepts it, such as `--leave db`, if there is one.
    #[schemars(with = "Option<String>")]
    pub option: Option<Consent>,
    /// The commands and options that help, the safest one first.
    pub advice: Vec<Advice>,
}

impl Obstacle {
    pub(super) fn new(refusal: Refusal, reason: impl Into<String>) -> Self {
        Self { id: refusal.id().to_owned(), refusal, reason: reason.into(), option: None, advice: Vec::new() }
    }

    /// The safest advice comes first. Programs print `reason` and then `option`, so the commands before the first option
    /// are a part of the reason too.
    pub(super) fn advising(mut self, advice: Advice) -> Self {
        if let AdvisedAction::Add(consent) = &advice.action {
            self.option.get_or_insert_with(|| consent.clone());
        } else if self.option.is_none() {
            self.reason = format!("{}\n{advice}", self.reason);
        }
        self.advice.push(advice);
        self
    }

    /// For a command that can discard the data of a running service, which is never the first advice.
    pub(super) fn advising_with_care(self, advice: Advice) -> Self {
        if advice.effect == AdviceEffect::Discards && self.advice.is_empty() {
            return self.advising(Advice::look_first()).advising(advice);
        }
        self.advising(advice)
    }

    /// Advises an option with its usual effect.
    pub(super) fn unless(self, purpose: &str, consent: Consent) -> Self {
        self.advising(Advice::add(purpose, consent.effect(), consent))
    }

    /// Advises a deployment in place of each option that the refused command lacks. A program can still pass `option`.
    pub(super) fn leave_to_deploy(&mut self, is_lacking: impl Fn(&Consent) -> bool) {
        for advice in &mut self.advice {
            if let AdvisedAction::Add(consent) = &advice.action
                && is_lacking(consent)
            {
                advice.action = AdvisedAction::Run(format!("rancher-gen deploy FILE {consent}"));
                advice.purpose.push_str(", deploy the file");
            }
        }
    }

    /// Advises `--accept` with its own id.
    pub(super) fn unless_accepted(self, purpose: &str) -> Self {
        let consent = Consent::Accept(vec![self.id.clone()]);
        self.unless(purpose, consent)
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.reason)?;
        for line in self.advice.iter().map(ToString::to_string) {
            if !self.reason.contains(&line) {
                write!(f, "\n{line}")?;
            }
        }
        Ok(())
    }
}
