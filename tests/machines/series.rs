//! The seed and the length of a series of random accidents. CONTRIBUTING.md describes the variables.

use std::io::Write as _;

pub(crate) struct Series {
    pub(crate) seed: u64,
    pub(crate) length: usize,
    /// False for the short series of `--all`, in which each kind of accident happens once.
    pub(crate) is_long: bool,
}

impl Series {
    /// Reads the variables, and prints the values that repeat the series.
    pub(crate) fn chosen(seed: u64, short_length: usize, long_length: usize) -> Self {
        let seed = std::env::var("ACCIDENTS_SEED").map_or(seed, |text| text.parse().unwrap());
        let (length, is_long) = match std::env::var("ACCIDENTS").as_deref() {
            Ok("long") => (long_length, true),
            Ok(number) => (number.parse().unwrap(), true),
            Err(_) => (short_length, false),
        };
        let repetition = if is_long { format!(" ACCIDENTS={length}") } else { String::new() };
        // Unlike `eprintln`, this appears at once, also if the test passes.
        let _ = writeln!(std::io::stderr(), "to repeat this series: ACCIDENTS_SEED={seed}{repetition}");
        Self { seed, length, is_long }
    }
}
