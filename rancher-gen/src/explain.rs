//! The documentation of lints, the built-in ones and your own.

pub use crate::report::lint_page::markdown;
