//! Compresses the stored answers. They repeat the same rules, hops and causes, and shrink to about a tenth.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;

use super::panel::Panel;

/// The JSON that is compressed at once. Only after that is its size known.
const PART: usize = 128 << 10;

#[derive(Default)]
pub(super) struct Pack {
    questions: BTreeSet<String>,
    /// Each is a JSON list of questions with their answers, in zlib's format and then in Base64.
    parts: Vec<String>,
    /// The entries of the next part.
    json: String,
}

impl Pack {
    pub(super) fn add(&mut self, question: String, answer: &Panel) {
        self.json.push(if self.json.is_empty() { '[' } else { ',' });
        self.json.push_str(&serde_json::to_string(&(&question, answer)).unwrap_or_default());
        self.questions.insert(question);
        if self.json.len() > PART {
            self.compress();
        }
    }

    pub(super) fn compress(&mut self) {
        if !self.json.is_empty() {
            let json = std::mem::take(&mut self.json) + "]";
            self.parts.push(STANDARD.encode(compress_to_vec_zlib(json.as_bytes(), 6)));
        }
    }

    pub(super) fn has(&self, question: &str) -> bool {
        self.questions.contains(question)
    }

    /// Returns the size of the compressed parts.
    pub(super) fn bytes(&self) -> usize {
        self.parts.iter().map(String::len).sum()
    }

    pub(super) fn finish(mut self) -> Vec<String> {
        self.compress();
        self.parts
    }
}
