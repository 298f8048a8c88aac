//! Text that does not mean what it seems to: references of other tools, and secrets. Also text that is too long.
//!
//! `places` lists the texts that a program reads, and `other_keys` the rest. `resolve/secret` judges names and values. No value is changed.

mod doubled_dollar;
mod literal_placeholder;
mod other_keys;
mod path_as_text;
mod placeholder;
mod places;
mod possible_secret;
mod secret_encoding;
mod secret_file_access;
mod secret_in_command;
mod secret_in_quotes;
mod secret_not_variable;
mod shell;
mod text_too_long;
mod unknown_tag;
mod unset_secret;

use super::Family;

/// Lints about the text of variables, commands, labels and files.
pub(super) const FAMILY: Family = Family {
    name: "Text",
    lints: &[
        &literal_placeholder::LINT,
        &path_as_text::LINT,
        &secret_not_variable::LINT,
        &doubled_dollar::LINT,
        &unset_secret::LINT,
        &secret_in_quotes::LINT,
        &secret_encoding::LINT,
        &secret_in_command::LINT,
        &secret_file_access::LINT,
        &unknown_tag::LINT,
        &possible_secret::LINT,
        &text_too_long::LINT,
    ],
};
