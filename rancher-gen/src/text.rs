//! Turns the bytes of a file into text.

/// The text of a file, without a byte order mark.
pub(crate) struct Decoded {
    pub(crate) text: String,
    /// The offset in `text` of the first bytes that are no text.
    pub(crate) invalid: Option<usize>,
}

/// Reads UTF-8, and UTF-16 with a byte order mark.
pub(crate) fn decode(bytes: &[u8]) -> Decoded {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    // UTF-32, and UTF-16 without the mark, decode to a text with zeros in it.
    let invalid = text.find(|sign| sign == '\0' || (is_malformed && sign == char::REPLACEMENT_CHARACTER));
    Decoded { text: text.into_owned(), invalid }
}

#[test]
fn other_encodings_are_invalid_from_their_first_wrong_byte() {
    for (bytes, expected) in [
        (&b"caf\xC3\xA9"[..], Ok("café")),
        (b"\xEF\xBB\xBFcaf\xC3\xA9", Ok("café")),
        (b"\xFF\xFEa\0\xE9\0", Ok("aé")),
        (b"\xFE\xFF\0a\0\xE9", Ok("aé")),
        ("a\u{FFFD}".as_bytes(), Ok("a\u{FFFD}")),
        (b"caf\xE9", Err(3)),
        (b"\xFF\xFEa\0b", Err(1)),
        (b"a\0b\0", Err(1)),
        (b"\xFF\xFE\0\0a\0\0\0", Err(0)),
    ] {
        let Decoded { text, invalid } = decode(bytes);
        assert_eq!(invalid.map_or(Ok(text.as_str()), Err), expected, "{bytes:?}");
    }
}
