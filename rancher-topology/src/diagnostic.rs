//! Diagnostics as data: the problem, its location, its consequence and the remedy.
//!
//! Locations are byte ranges in the topology file. Colours, widths and line numbers are left to the caller.

use std::fmt;

use serde::Serialize;

/// The maximum number of errors that one run lists.
pub(crate) const MOST_MISTAKES: usize = 200;

/// The maximum number of similar locations that one finding shows.
pub(crate) const MOST_PLACES: usize = 6;

/// A range of bytes in the topology file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize)]
pub struct Span {
    /// The first byte.
    pub start: usize,
    /// The byte after the last one.
    pub end: usize,
}

impl Span {
    /// Returns whether `other` is inside this span or equal to it.
    #[must_use]
    pub const fn contains(self, other: Self) -> bool {
        self.start <= other.start && other.end <= self.end
    }

    /// Returns the span from the start of `self` to the end of `last`.
    #[must_use]
    pub const fn to(self, last: Self) -> Self {
        Self { start: self.start, end: last.end }
    }
}

/// The severity of a diagnostic.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// // The worst comes first.
/// assert_eq!([Severity::Note, Severity::Error].iter().min(), Some(&Severity::Error));
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// The file is invalid, or the cluster would not work, lose data, leak something or get a false answer.
    /// Nothing is rendered or deployed.
    Error,
    /// The cluster loses no data and leaks nothing unasked. It can be unavailable, fail loudly, or have a risk that the
    /// file asks for.
    Warning,
    /// Worth knowing.
    Note,
}

impl std::fmt::Display for Severity {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.pad(self.as_str())
    }
}

impl Severity {
    /// Returns `error`, `warning` or `note`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Error => "error",
            Self::Warning => "warning",
            Self::Note => "note",
        }
    }
}

/// A location in the topology file, with a short explanation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Label {
    /// The location.
    pub span: Span,
    /// The explanation. It may be empty if the message is enough.
    pub text: String,
}

/// One problem in a topology file.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let text = "name: shop\nnetwork: {name: lab, cidr: 10.0.0.1/16, subnets: {}}\n";
/// let finding = &validate(text).findings[0];
/// assert_eq!((finding.id, finding.severity), ("host-bits", Severity::Error));
/// let span = finding.labels[0].span;
/// assert_eq!(&text[span.start..span.end], "10.0.0.1/16");
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Diagnostic {
    /// The stable id of this kind of problem, in kebab case.
    pub id: &'static str,
    /// The severity.
    pub severity: Severity,
    /// The problem, in one line: lower case, no full stop.
    pub message: String,
    /// The locations, starting with the primary one. Empty only if the problem concerns the whole file.
    pub labels: Vec<Label>,
    /// The cause or consequence, unless the message makes it clear.
    pub why: Option<String>,
    /// The remedy.
    pub help: Option<String>,
    /// The edits that fix the problem, if there are any.
    pub fix: Option<Fix>,
}

/// Edits to the topology file that together fix one problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct Fix {
    /// The edits; none overlaps another.
    pub edits: Vec<Edit>,
    /// Indicates whether a fix can be applied automatically.
    pub applicability: Applicability,
}

/// Indicates whether a fix can be applied automatically.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Applicability {
    /// The fix does not change the cluster, or it is the only possible correction.
    Safe,
    /// The fix needs a review.
    Suggested,
}

/// A single change to the topology file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Edit {
    /// Replaces a value or a key. If the range is a key with its value, the new text is such an entry too.
    Replace {
        /// The text to replace.
        span: Span,
        /// The new text.
        text: String,
    },
    /// Inserts list items or mapping entries after an existing item. If that item has its own line, so do the new ones.
    Insert {
        /// The existing item. For a mapping entry, the span covers key and value.
        after: Span,
        /// The new items in order, each as one line of YAML.
        items: Vec<String>,
    },
    /// Removes a list item or mapping entry, and its line if nothing else is on it.
    Remove {
        /// The item. For a mapping entry, the span covers key and value.
        span: Span,
    },
    /// Sets or replaces the value of a key. Missing keys are created.
    Set {
        /// The mapping that the path of keys starts in; the whole document if `None`.
        within: Option<Span>,
        /// The path: `scale` of a service, or `security-groups`, `web`, `inbound`.
        keys: Vec<String>,
        /// The value as YAML in one line.
        value: String,
    },
    /// Appends items to a list. Missing keys are created, and a single value becomes the first item.
    Append {
        /// The mapping that the path of keys starts in; the whole document if `None`.
        within: Option<Span>,
        /// The path to the list.
        keys: Vec<String>,
        /// The new items, each as YAML in one line.
        items: Vec<String>,
    },
}

impl Edit {
    /// Replaces a value. The new text gets quotes where it needs them.
    pub fn replace(span: Span, text: impl Into<String>) -> Self {
        Self::Replace { span, text: text.into() }
    }

    /// Sets the value at a path of keys.
    pub fn set<'k>(
        within: Option<Span>,
        keys: impl IntoIterator<Item = &'k str>,
        value: impl Into<String>,
    ) -> Self {
        let keys = keys.into_iter().map(str::to_owned).collect();
        Self::Set { within, keys, value: value.into() }
    }

    /// Adds items to the list at a path of keys.
    pub fn append<'k>(
        within: Option<Span>,
        keys: impl IntoIterator<Item = &'k str>,
        items: impl IntoIterator<Item = String>,
    ) -> Self {
        let keys = keys.into_iter().map(str::to_owned).collect();
        Self::Append { within, keys, items: items.into_iter().collect() }
    }
}

impl Diagnostic {
    /// Creates an error with its primary location.
    #[must_use]
    pub fn error(id: &'static str, message: impl Into<String>, span: Span) -> Self {
        Self::new(id, Severity::Error, message, span)
    }

    /// Creates an error about values that have no text.
    pub(crate) fn without_location(id: &'static str, message: &str) -> Self {
        Self { labels: Vec::new(), ..Self::error(id, message, Span::default()) }
    }

    /// Creates a diagnostic with its primary location.
    #[must_use]
    pub fn new(id: &'static str, severity: Severity, message: impl Into<String>, span: Span) -> Self {
        Self {
            id,
            severity,
            message: message.into(),
            labels: vec![Label { span, text: String::new() }],
            why: None,
            help: None,
            fix: None,
        }
    }

    /// Sets the text of the primary label.
    #[must_use]
    pub fn here(mut self, text: impl Into<String>) -> Self {
        if let Some(first) = self.labels.first_mut() {
            first.text = text.into();
        }
        self
    }

    /// Makes one case of a lint a warning: something breaks, but nothing is lost or exposed.
    pub(crate) fn warning_if(mut self, is_such_a_case: bool) -> Self {
        if is_such_a_case {
            self.severity = Severity::Warning;
        }
        self
    }

    /// Makes this finding of a lint for errors a warning.
    pub(crate) fn into_warning(self) -> Self {
        self.warning_if(true)
    }

    /// Adds a secondary label.
    #[must_use]
    pub fn also(mut self, span: Span, text: impl Into<String>) -> Self {
        self.labels.push(Label { span, text: text.into() });
        self
    }

    /// Adds labels up to a total of `labels`. The last label mentions how many were omitted.
    pub(crate) fn also_up_to(
        mut self,
        labels: usize,
        places: impl IntoIterator<Item = (Span, String)>,
    ) -> Self {
        let mut left_out = 0_usize;
        for (span, text) in places {
            if self.labels.len() < labels {
                self = self.also(span, text);
            } else {
                left_out += 1;
            }
        }
        if left_out > 0
            && let Some(last) = self.labels.last_mut()
        {
            last.text = format!("{}, and {left_out} more", last.text);
        }
        self
    }

    /// Sets the cause or consequence.
    #[must_use]
    pub fn why(mut self, text: impl Into<String>) -> Self {
        self.why = Some(text.into());
        self
    }

    /// Sets the remedy.
    #[must_use]
    pub fn help(mut self, text: impl Into<String>) -> Self {
        self.help = Some(text.into());
        self
    }

    /// Attaches a fix that can be applied automatically.
    #[must_use]
    pub fn fix(mut self, edits: Vec<Edit>) -> Self {
        self.fix = Some(Fix { edits, applicability: Applicability::Safe });
        self
    }

    /// Attaches a fix that needs a review.
    #[must_use]
    pub fn suggest(mut self, edits: Vec<Edit>) -> Self {
        self.fix = Some(Fix { edits, applicability: Applicability::Suggested });
        self
    }

    /// Sets the remedy if `text` is `Some`.
    pub(crate) fn maybe_help(mut self, text: Option<String>) -> Self {
        self.help = text.or(self.help);
        self
    }
}

/// Prints the message.
impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Diagnostic {}

/// Returns the known name that is closest to a mistyped one, if any is close enough.
///
/// The Damerau–Levenshtein distance may be a third of the length, with a limit between one and three. Letter case is
/// ignored.
#[must_use]
pub fn nearest<'a>(wrong: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let wrong = wrong.to_lowercase();
    let length = wrong.chars().count();
    let limit = (length / 3).clamp(1, 3);
    known
        .into_iter()
        .filter(|name| name.chars().count().abs_diff(length) <= limit)
        .map(|name| (strsim::damerau_levenshtein(&wrong, &name.to_lowercase()), name))
        .filter(|(distance, _)| *distance <= limit)
        .min()
        .map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn only_similar_names_are_suggested() {
        let known = ["load-balancers", "nodes", "services"];
        assert_eq!(nearest("load-blancers", known), Some("load-balancers"));
        assert_eq!(nearest("node", known), Some("nodes"));
        assert_eq!(nearest("zookeeper", known), None);
        assert_eq!(nearest("", known), None);
        assert_eq!(nearest("LOAD-BALANCERS", known), Some("load-balancers"));
        assert_eq!(nearest("mgmt-hots", ["Mgmt-Host"]), Some("Mgmt-Host"));
    }
}
