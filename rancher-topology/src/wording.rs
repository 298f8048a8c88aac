//! Joins names as the built-in findings do, for the messages of your own lints and outputs.

use std::borrow::Borrow;

/// Joins words as `a, b and c`.
#[must_use]
pub fn with_and<T: Borrow<str>>(words: &[T]) -> String {
    match words.split_last() {
        Some((last, before)) if !before.is_empty() => format!("{} and {}", before.join(", "), last.borrow()),
        _ => words.concat(),
    }
}

/// Joins words into at most `most` items. The last item of a longer list counts the rest: `a, b and 9 more`.
#[must_use]
pub fn with_and_at_most<T: Borrow<str>>(words: &[T], most: usize) -> String {
    if words.len() <= most {
        return with_and(words);
    }
    let (shown, rest) = words.split_at(most.saturating_sub(1));
    format!("{} and {} more", shown.join(", "), rest.len())
}

/// Formats a count with a regular noun: `1 node`, `2 nodes`.
pub(crate) fn count_of<N: std::fmt::Display + PartialEq + From<u8> + Copy>(count: N, noun: &str) -> String {
    format!("{count} {noun}{}", if count == N::from(1) { "" } else { "s" })
}

/// Splits a text into words that could be names.
pub(crate) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c))
}

#[cfg(test)]
mod tests {
    use super::with_and_at_most;

    #[test]
    fn a_long_list_counts_the_words_that_it_leaves_out() {
        let words = ["a", "b", "c", "d"];
        for (length, expected) in ["", "a", "a and b", "a, b and c", "a, b and 2 more"].iter().enumerate() {
            assert_eq!(with_and_at_most(&words[..length], 3), *expected);
        }
    }
}
