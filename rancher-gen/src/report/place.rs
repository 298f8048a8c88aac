//! Converts byte offsets to lines and columns for all report formats.

use rancher_topology::Span;
use schemars::JsonSchema;
use serde::Serialize;

/// A position in a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
pub struct Position {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters (Unicode scalar values), from 1.
    pub column: usize,
    /// The byte offset, from 0. A leading byte order mark is not counted.
    pub byte: usize,
}

/// The distance in bytes between precomputed character counts.
const BLOCK: usize = 256;

/// A line index of a text. The cost of a lookup does not depend on the length of the line.
#[derive(Debug)]
pub struct Lines<'t> {
    text: &'t str,
    starts: Vec<usize>,
    /// The counts at the start of each block.
    counted: Vec<Counted>,
}

/// The number of characters and UTF-16 code units that start before a byte offset.
#[derive(Debug, Clone, Copy, Default)]
struct Counted {
    characters: usize,
    utf16: usize,
}

impl Counted {
    fn and(self, bytes: &[u8]) -> Self {
        if bytes.is_ascii() {
            return Self { characters: self.characters + bytes.len(), utf16: self.utf16 + bytes.len() };
        }
        // Every byte except a continuation byte starts a character. A four-byte character needs two UTF-16 code units.
        let characters = bytes.iter().filter(|byte| **byte & 0xC0 != 0x80).count();
        let of_two_units = bytes.iter().filter(|byte| **byte >= 0xF0).count();
        Self { characters: self.characters + characters, utf16: self.utf16 + characters + of_two_units }
    }
}

impl<'t> Lines<'t> {
    /// Indexes a text. Lines end at `\n`.
    #[must_use]
    pub fn of(text: &'t str) -> Self {
        let starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
        let blocks = text.as_bytes().chunks(BLOCK);
        let counted = blocks.scan(Counted::default(), |before, block| {
            let own = *before;
            *before = own.and(block);
            Some(own)
        });
        Self { text, starts, counted: counted.collect() }
    }

    /// The number of the line that a byte is in, from 1.
    pub(super) fn number(&self, byte: usize) -> usize {
        self.starts.partition_point(|start| *start <= byte)
    }

    /// The bytes of a line, its line end included.
    pub(super) fn line(&self, number: usize) -> std::ops::Range<usize> {
        self.starts[number - 1]..self.starts.get(number).copied().unwrap_or(self.text.len())
    }

    /// Clamps a span to the text and to character boundaries, and trims trailing whitespace.
    #[must_use]
    pub fn exact(&self, span: Span) -> Span {
        let start = self.boundary(span.start);
        let end = self.boundary(span.end).max(start);
        Span { start, end: start + self.text[start..end].trim_end().len() }
    }

    /// Returns the start and the exclusive end of a span, without trailing whitespace.
    #[must_use]
    pub fn range(&self, span: Span) -> (Position, Position) {
        let span = self.exact(span);
        (self.position(span.start), self.position(span.end))
    }

    /// Returns the start and the exclusive end of a span, with trailing whitespace. Use this for replacements.
    #[must_use]
    pub fn points(&self, span: Span) -> (Position, Position) {
        let start = self.boundary(span.start);
        (self.position(start), self.position(self.boundary(span.end).max(start)))
    }

    /// Returns the 1-based column in UTF-16 code units.
    pub(crate) fn utf16_column(&self, position: Position) -> usize {
        let start = self.counted(self.starts[position.line - 1]);
        1 + self.counted(position.byte).utf16 - start.utf16
    }

    fn boundary(&self, byte: usize) -> usize {
        self.text.floor_char_boundary(byte)
    }

    fn position(&self, byte: usize) -> Position {
        let line = self.number(byte);
        let start = self.counted(self.starts[line - 1]);
        Position { line, column: 1 + self.counted(byte).characters - start.characters, byte }
    }

    fn counted(&self, byte: usize) -> Counted {
        let block = (byte / BLOCK).min(self.counted.len().saturating_sub(1));
        let before = self.counted.get(block).copied().unwrap_or_default();
        before.and(&self.text.as_bytes()[block * BLOCK..byte])
    }
}

#[cfg(test)]
mod tests {
    use super::Lines;
    use rancher_topology::Span;

    #[test]
    fn columns_count_characters_or_utf_16_units() {
        let text = "a\né🦀x: 1  \n";
        let lines = Lines::of(text);
        let at = text.len() - 6;
        let (start, end) = lines.range(Span { start: at - 1, end: text.len() });
        assert_eq!((start.line, start.column, start.byte), (2, 3, 8));
        assert_eq!((end.line, end.column), (2, 7));
        assert_eq!(lines.utf16_column(start), 4);
        let (start, end) = lines.range(Span { start: 3, end: 9000 });
        assert_eq!((start.byte, end.line, end.column), (2, 2, 7));
        // For every character of a long text, the index agrees with counting from the start of the line.
        let long = "aé🦀\u{301}\nx".repeat(300);
        let lines = Lines::of(&long);
        for (at, _) in long.char_indices() {
            let before = long[..at].rsplit('\n').next().unwrap_or_default();
            let (start, _) = lines.points(Span { start: at, end: at });
            assert_eq!(start.column, 1 + before.chars().count());
            assert_eq!(lines.utf16_column(start), 1 + before.encode_utf16().count());
        }
        let (start, end) = Lines::of("").range(Span { start: 1, end: 2 });
        assert_eq!((start.line, start.column, end.line, end.column), (1, 1, 1, 1));
    }
}
