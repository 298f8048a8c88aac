//! Hides secrets in the output of a build. `templates/secrets/mask.sh` does the same on the nodes, and both are tested with one table.

use std::fmt::Write as _;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use regex_lite::{Regex, RegexBuilder};

/// A shorter line of a secret, such as a bracket of JSON, would garble the output.
const SHORTEST_LINE: usize = 4;
const SHORTEST_IN_BASE64: usize = 8;

/// The forms of some values: as they are, and encoded for URLs, JSON, HTML, shells or Base64.
pub(in crate::deploy) struct Mask(Vec<Regex>);

impl Mask {
    pub(in crate::deploy) fn of<'v>(
        values: impl IntoIterator<Item = &'v str>,
    ) -> Result<Self, regex_lite::Error> {
        let mut texts = Vec::new();
        for value in values {
            texts.extend(value.lines().map(|line| line.trim().to_owned()));
            if value.len() >= SHORTEST_IN_BASE64 && !value.contains('\n') {
                texts.extend((0..3).map(|bytes_before| in_base64(value, bytes_before)));
            }
        }
        texts.retain(|text| text.len() >= SHORTEST_LINE);
        // One secret can be a part of another.
        texts.sort_by_key(|text| std::cmp::Reverse(text.len()));
        let compile = |text: &String| {
            let pattern: String = text.chars().map(forms_of).collect();
            RegexBuilder::new(&pattern).size_limit(usize::MAX).build()
        };
        Ok(Self(texts.iter().map(compile).collect::<Result<_, _>>()?))
    }

    pub(in crate::deploy) fn apply(&self, text: &str) -> String {
        self.0.iter().fold(text.to_owned(), |text, pattern| pattern.replace_all(&text, "***").into_owned())
    }
}

/// Leaves out the signs at both ends that also have bits of the neighbours, such as the user of an HTTP login.
fn in_base64(value: &str, bytes_before: usize) -> String {
    let encoded = BASE64_STANDARD.encode("x".repeat(bytes_before) + value);
    encoded[(bytes_before * 8).div_ceil(6)..(bytes_before + value.len()) * 8 / 6].to_owned()
}

/// Programs encode different signs, so each sign can have any of its forms.
fn forms_of(sign: char) -> String {
    if sign.is_ascii_alphanumeric() {
        return sign.to_string();
    }
    let mut encoded = String::new();
    for byte in sign.to_string().bytes() {
        let _ = write!(encoded, r"(?i:%(?:25)?{byte:02x}|\\+x{byte:02x})");
    }
    encoded.push('|');
    for unit in sign.encode_utf16(&mut [0; 2]) {
        let _ = write!(encoded, r"(?i:\\+u{unit:04x})");
    }
    let other = match sign {
        ' ' => r"|\+",
        '\t' => r"|\\t",
        '\'' => r"|'\\''|&#?[0-9a-z]+;",
        '"' | '<' | '>' | '&' => "|&#?[0-9a-z]+;",
        '+' => "|-",
        '/' => "|_",
        _ => "",
    };
    format!(r"(?:{encoded}{other}|\\*\x{{{:x}}})", u32::from(sign))
}

#[test]
fn a_value_is_masked_in_each_encoding() {
    let table = include_str!("../../../../tests/data/masks.tsv");
    for row in table.lines().filter(|row| !row.starts_with('#')) {
        let [value, text, masked] = row.split('\t').collect::<Vec<_>>()[..] else { panic!("{row}") };
        assert_eq!(Mask::of([value]).unwrap().apply(text), masked, "{row}");
    }
}
