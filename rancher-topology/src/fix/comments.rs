//! Keeps the comments inside a text that an edit rewrites. They move to the lines above it.

use super::removal::line_start;
use super::{Editor, Replacement};
use crate::diagnostic::Span;
use crate::document::source::Kind;

impl Editor<'_> {
    /// Returns the insertion of the comments that a replacement would drop. `None` if it drops none.
    pub(super) fn comments_above(&self, change: &Replacement) -> Option<Replacement> {
        let comments = self.comments_in(change.span);
        if comments.is_empty() {
            return None;
        }
        let mut start = line_start(self.text, change.span.start);
        // A text with several lines can end on that line. The scalars are in file order.
        for scalar in self.scalars().rev() {
            if scalar.start < start && start < scalar.end {
                start = line_start(self.text, scalar.start);
            }
        }
        // A byte order mark has to stay first.
        let line = self.text[start..].trim_start_matches('\u{FEFF}');
        let start = self.text.len() - line.len();
        let indent = &line[..line.len() - line.trim_start_matches(' ').len()];
        let text = comments.into_iter().flat_map(|comment| [indent, comment, self.line_break()]).collect();
        Some(Replacement { span: Span { start, end: start }, text })
    }

    fn scalars(&self) -> impl DoubleEndedIterator<Item = Span> {
        self.tree.nodes.iter().filter(|node| matches!(node.kind, Kind::Scalar { .. })).map(|node| node.span)
    }

    fn comments_in(&self, span: Span) -> Vec<&str> {
        let mut comments = Vec::new();
        if !self.at(span).contains('#') {
            return comments;
        }
        let overlapping = self.scalars().filter(|own| own.start < span.end && span.start < own.end);
        let mut start = span.start;
        // Between the scalars, a `#` can only begin a comment.
        for scalar in overlapping.chain([Span { start: span.end, end: span.end }]) {
            for line in self.at(Span { start, end: scalar.start }).lines() {
                comments.extend(line.find('#').map(|sign| line[sign..].trim_end()));
            }
            start = scalar.end;
        }
        comments
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::{complete, mend};

    #[test]
    fn a_fix_keeps_the_comments_inside_the_block_that_it_rewrites() {
        let text = complete(
            "\
services:
  web:
    image: nginx:1.29.1
    placement: node
    # above
    healthcheck: # beside the key
      # The image has curl.
      test: [CMD, curl, 'http://localhost/#top'] # not wget
      interval: 10s # last
",
        );
        let expected =
            "    # above\n    # beside the key\n    # The image has curl.\n    # not wget\n    health: ";
        let mended = mend(&text).text;
        assert!(mended.contains(expected), "{mended}");
        assert!(mended.contains("interval: 10s} # last\n"), "{mended}");
        assert_eq!(mended.matches("#top").count(), 1, "{mended}");
        assert_eq!(mend(&text.replace('\n', "\r\n")).text, mended.replace('\n', "\r\n"));
    }

    #[test]
    fn a_comment_moves_neither_into_a_text_nor_away_with_the_last_item() {
        let text = complete(
            "\
allow: {
  # ticket 12
  world-open: Left behind
  }
services:
  web: {placement: node, title: 'long
    text', image: 'nginx:1.29.1', healthcheck: {test: [CMD, curl], # why
      interval: 10s}}
",
        );
        let mended = mend(&text).text;
        let expected =
            "# ticket 12\nallow: {}\nservices:\n  # why\n  web: {placement: node, title: 'long\n    text', ";
        assert!(mended.starts_with(expected), "{mended}");
    }
}
