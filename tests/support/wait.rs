//! Waiting for a condition on a machine or in a server.

use std::time::{Duration, Instant};

/// Waits until a condition holds. The limit only ends a test that has failed, so it is far above what a busy machine needs.
#[track_caller]
pub fn eventually(what: &str, mut holds: impl FnMut() -> bool) {
    let start = Instant::now();
    while !holds() {
        assert!(start.elapsed() < Duration::from_secs(600), "waited in vain for {what}");
        // Each try starts programs, which take CPU time from the thing that it waits for.
        std::thread::sleep((start.elapsed() / 5).clamp(Duration::from_millis(100), Duration::from_secs(2)));
    }
}
