//! Quotes strings so that each format's parser reads back the original value.
//!
//! There is one function per format. If a format cannot represent a value, the function returns [`Unquotable`] instead
//! of changing it. Comments are the only exception: see [`comment`].
//!
//! ```
//! assert_eq!(rancher_gen::quote::sh("it's")?, r"'it'\''s'");
//! # Ok::<(), rancher_gen::quote::Unquotable>(())
//! ```

mod github;
mod haproxy;
mod hcl;
mod iptables;
mod markdown;
mod markup;
mod mermaid;
pub(crate) mod shell;
mod systemd;
mod uri;
mod yaml;

pub use github::{github_data, github_property};
pub use haproxy::{haproxy, keepalived};
pub use hcl::hcl;
pub(crate) use iptables::iptables_comment;
pub use markdown::{markdown_cell, markdown_text};
pub(crate) use markup::{markup, script_json};
pub use mermaid::{dot, mermaid};
pub use shell::{sh, sql};
pub(crate) use systemd::{systemd_path, systemd_variable};
pub use systemd::{systemd_value, systemd_word};
pub use uri::uri;
pub use yaml::{compose, yaml};

use thiserror::Error;

/// A value that a format cannot represent.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{value:?} cannot be written in {format}: {reason}")]
pub struct Unquotable {
    /// The format.
    pub format: &'static str,
    /// The value.
    pub value: String,
    /// The reason why the format cannot represent the value.
    pub reason: &'static str,
}

impl Unquotable {
    fn new(format: &'static str, value: &str, reason: &'static str) -> Self {
        Self { format, value: value.to_owned(), reason }
    }
}

/// The format of a rendered file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Format {
    /// A compose file: YAML whose values docker-compose interpolates once more.
    Compose,
    /// Plain YAML, without interpolation.
    Yaml,
    /// Terraform's language.
    Hcl,
    /// A POSIX shell's words.
    Shell,
    /// systemd's unit files.
    Systemd,
    /// iptables-restore's input.
    Iptables,
    /// GitHub flavoured Markdown.
    Markdown,
    /// Mermaid's labels.
    Mermaid,
    /// SQL as MariaDB and MySQL read it.
    Sql,
    /// The words of `haproxy.cfg`.
    Haproxy,
    /// The words of `keepalived.conf`.
    Keepalived,
    /// Text and attribute values in HTML and SVG.
    Html,
}

impl Format {
    /// Returns a template's format, based on the file extension before `.j2`.
    #[must_use]
    pub fn of(template: &str) -> Option<Self> {
        let file = template.strip_suffix(".j2")?;
        let ending = file.rsplit_once('.').map_or(file, |(_, ending)| ending);
        Some(match ending {
            "yaml" | "yml" if file.starts_with("compose/") || file.starts_with("rancher/") => Self::Compose,
            "yaml" | "yml" => Self::Yaml,
            "cfg" | "state" if file.starts_with("haproxy/") => Self::Haproxy,
            "conf" if file.starts_with("keepalived/") => Self::Keepalived,
            "tf" => Self::Hcl,
            "sh" | "conf" | "example" => Self::Shell,
            "service" | "socket" | "target" | "timer" => Self::Systemd,
            "v4" | "v6" | "ipset" => Self::Iptables,
            "html" | "svg" => Self::Html,
            "md" => Self::Markdown,
            "mmd" => Self::Mermaid,
            "sql" => Self::Sql,
            _ => return None,
        })
    }

    /// Quotes a string for this format.
    ///
    /// # Errors
    /// Fails if the format cannot represent the string.
    pub fn quote(self, value: &str) -> Result<String, Unquotable> {
        match self {
            Self::Compose => compose(value),
            Self::Yaml => yaml(value),
            Self::Hcl => hcl(value),
            Self::Shell => sh(value),
            Self::Systemd => systemd_word(value),
            Self::Iptables => iptables_comment(value),
            Self::Markdown => markdown_cell(value),
            Self::Mermaid => mermaid(value),
            Self::Sql => sql(value),
            Self::Html => Ok(markup(value)),
            Self::Haproxy => haproxy(value),
            Self::Keepalived => keepalived(value),
        }
    }
}

/// Makes a value safe for a one-line `#` comment.
///
/// No parser reads a comment back, so unsafe characters become spaces: line breaks, text direction controls, and
/// characters that parsers reject.
#[must_use]
pub fn comment(value: &str) -> String {
    value.chars().map(|c| if needs_number(c) { ' ' } else { c }).collect()
}

/// Returns whether a parser or editor might interpret `c`. Such characters get a numeric escape if the format has one.
fn needs_number(c: char) -> bool {
    c.is_control()
        || matches!(c, '\u{2028}' | '\u{2029}' | '\u{FEFF}' | '\u{200E}' | '\u{200F}' | '\u{202A}'..='\u{202E}' | '\u{2066}'..='\u{2069}')
        || is_noncharacter(c)
}

/// Returns whether `c` is a Unicode noncharacter. Some parsers reject those as invalid text.
fn is_noncharacter(c: char) -> bool {
    (c as u32) & 0xFFFE == 0xFFFE || matches!(c, '\u{FDD0}'..='\u{FDEF}')
}
