//! Compares the image that an engine shows for a container with the image that the topology names.
//!
//! Docker shows the name that the container was created from, with two exceptions. `docker ps` omits the digest unless
//! it runs with `--no-trunc` (moby pull request 30848). It shows the image ID if the tag has moved to another image.

use crate::scalar::Image;

/// Returns whether both names refer to the same image, or `None` if the names are not enough to decide.
pub(super) fn is_same(live: &str, model: &str) -> Option<bool> {
    let (shown, meant) = (Image::of(live), Image::of(model));
    if let Some(id) = id(live) {
        // With containerd's image store, the ID of an image is its digest.
        let digest = meant.digest.and_then(|digest| digest.strip_prefix("sha256:"));
        return digest.is_some_and(|digest| digest.starts_with(id)).then_some(true);
    }
    if shown.digest.is_some() && shown.digest == meant.digest {
        return Some(true);
    }
    if place(&shown) != place(&meant) {
        return Some(false);
    }
    let tag = meant.tag.unwrap_or("latest");
    match (shown.digest, meant.digest) {
        (Some(_), Some(_)) => Some(false),
        (None, None) => Some(shown.tag.unwrap_or("latest") == tag),
        // Without a digest, the topology means whatever the tag names.
        (Some(_), None) => shown.tag.map(|shown| shown == tag),
        (None, Some(_)) => shown.tag.zip(meant.tag).and_then(|(shown, tag)| (shown != tag).then_some(false)),
    }
}

/// Returns the digits if `live` is a full or 12-digit image ID.
fn id(live: &str) -> Option<&str> {
    let digits = live.strip_prefix("sha256:");
    let is_hex = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte));
    let is_id = |text: &&str| (text.len() == 64 || text.len() == 12) && is_hex(text);
    digits.or(Some(live)).filter(is_id)
}

/// The registry and the path. Docker Hub is the default registry, and `library` the default folder there
/// (distribution/reference, `normalize.go`).
fn place<'a>(image: &Image<'a>) -> (&'a str, &'a str) {
    let path = image.path();
    let host = image.repository.strip_suffix(path).unwrap_or_default().trim_end_matches('/');
    match host {
        "" | "docker.io" | "index.docker.io" => ("docker.io", path.trim_prefix("library/")),
        host => (host, path),
    }
}

#[cfg(test)]
mod tests {
    use super::is_same;

    #[test]
    fn other_spellings_of_a_name_are_the_same_image() {
        let digest = |digit: &str| format!("sha256:{}", digit.repeat(64));
        let (a, b) = (digest("a"), digest("b"));
        let cases = [
            ("redis", "redis:latest", Some(true)),
            ("docker.io/library/redis:7.4", "redis:7.4", Some(true)),
            ("index.docker.io/redis:7.4", "library/redis:7.4", Some(true)),
            ("docker.io/grafana/loki:3", "grafana/loki:3", Some(true)),
            ("lab:5000/redis:7.4", "lab:5000/redis:7.4", Some(true)),
            ("lab:5000/redis", "lab:5000/redis:latest", Some(true)),
            (&format!("redis:7.4@{a}"), &format!("redis@{a}"), Some(true)),
            (&format!("mirror.example.com/redis@{a}"), &format!("redis:7.4@{a}"), Some(true)),
            (&format!("redis:7.4@{a}"), "redis:7.4", Some(true)),
            (&format!("redis:latest@{a}"), "redis", Some(true)),
            (&a, &format!("redis:7.4@{a}"), Some(true)),
            ("aaaaaaaaaaaa", &format!("redis@{a}"), Some(true)),
            // `docker ps` leaves the digest out, or shows an ID.
            ("redis:7.4", &format!("redis:7.4@{a}"), None),
            ("redis", &format!("redis@{a}"), None),
            ("redis", &format!("redis:7.4@{a}"), None),
            (&format!("redis@{a}"), "redis:7.4", None),
            ("3f57d9401f8d", "redis:7.4", None),
            (&b, &format!("redis:7.4@{a}"), None),
            ("redis:7.2", "redis:7.4", Some(false)),
            ("redis", "redis:7.4", Some(false)),
            ("redis:7.2", &format!("redis:7.4@{a}"), Some(false)),
            (&format!("redis:7.4@{b}"), &format!("redis:7.4@{a}"), Some(false)),
            ("lab:5000/redis:7.4", "redis:7.4", Some(false)),
            ("lab:5000/library/redis:7.4", "lab:5000/redis:7.4", Some(false)),
            ("other/redis:7.4", "redis:7.4", Some(false)),
        ];
        for (live, model, expected) in cases {
            assert_eq!(is_same(live, model), expected, "{live} and {model}");
        }
    }
}
