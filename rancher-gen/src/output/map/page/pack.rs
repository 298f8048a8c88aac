//! Compresses the stored answers. They repeat the same rules, hops and causes, and shrink to about a tenth.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use miniz_oxide::deflate::compress_to_vec_zlib;

use super::panel::Panel;

/// The JSON that is compressed at once. Only after that is its size known.
const PART: usize = 128 << 10;

/// Higher levels take much longer, and save little.
const LEVEL: u8 = 4;

/// Returns JSON lists of questions with their answers, each in zlib's format and then in Base64.
pub(super) fn pack<'q>(
    mut answers: impl Iterator<Item = (&'q String, Panel)>,
) -> impl Iterator<Item = String> {
    std::iter::from_fn(move || {
        let mut json = Vec::new();
        while json.len() <= PART
            && let Some(answer) = answers.next()
        {
            json.push(if json.is_empty() { b'[' } else { b',' });
            serde_json::to_writer(&mut json, &answer).ok()?;
        }
        (!json.is_empty()).then(|| {
            json.push(b']');
            STANDARD.encode(compress_to_vec_zlib(&json, LEVEL))
        })
    })
}
