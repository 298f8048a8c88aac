//! Edits the text of a test's input. `str::replace` would do nothing once that text has changed, and the test would still pass.

pub trait Edit {
    /// Replaces each occurrence of `old`, and fails without one.
    fn edited(&self, old: &str, new: &str) -> String;

    /// Replaces the first occurrence of `old`, and fails without one.
    fn edited_once(&self, old: &str, new: &str) -> String;
}

impl Edit for str {
    #[track_caller]
    fn edited(&self, old: &str, new: &str) -> String {
        with_match(self, old).replace(old, new)
    }

    #[track_caller]
    fn edited_once(&self, old: &str, new: &str) -> String {
        with_match(self, old).replacen(old, new, 1)
    }
}

#[track_caller]
fn with_match<'t>(text: &'t str, old: &str) -> &'t str {
    assert!(text.contains(old), "{old:?} is not in:\n{text}");
    text
}
