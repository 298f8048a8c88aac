//! Reads the lists of planted mistakes, and applies a mistake to the correct file. tests/data/mistakes has the format.

use std::fmt::Write as _;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

use itertools::Itertools as _;

use crate::support::examples::top;

/// The mistakes for one topology file.
pub struct MistakeList {
    pub correct_file: PathBuf,
    pub mistakes: Vec<Mistake>,
}

impl MistakeList {
    pub fn read(path: &Path) -> Self {
        let text = fs::read_to_string(path).unwrap();
        let mut blocks = text.split("\n\n== ");
        let correct_file = top().join(blocks.next().unwrap().trim_start_matches("file: "));
        Self { correct_file, mistakes: blocks.map(Mistake::parse).collect() }
    }
}

pub struct Mistake {
    pub title: String,
    /// The lines of the hunks, and the `@@` between them.
    diff: Vec<String>,
}

impl Mistake {
    fn parse(block: &str) -> Self {
        let mut lines = block.lines().map(str::to_owned);
        let title = lines.next().unwrap();
        // `harm` and `source` are for readers.
        Self { title, diff: lines.skip(2).collect() }
    }

    /// Applies the hunks to the text of the correct file.
    pub fn plant(&self, correct: &str) -> Planted {
        let mut hunks: Vec<(usize, usize, &[String])> = Vec::new();
        for hunk in self.diff.split(|line| line == "@@") {
            let old = hunk.iter().filter(|line| !line.starts_with('+')).map(|line| &line[1..]).join("\n");
            let found =
                format!("\n{correct}").match_indices(&format!("\n{old}\n")).map(|(at, _)| at).collect_vec();
            assert_eq!(found.len(), 1, "{old}");
            hunks.push((found[0], found[0] + old.len() + 1, hunk));
        }
        let (mut planted, mut copied) = (Planted { text: String::new(), changes: Vec::new() }, 0);
        for (start, end, hunk) in hunks.into_iter().sorted() {
            planted.text += &correct[copied..start];
            for run in hunk.chunk_by(|line, next| line.starts_with(' ') == next.starts_with(' ')) {
                let start = planted.text.len();
                for line in run.iter().filter(|line| !line.starts_with('-')) {
                    writeln!(planted.text, "{}", &line[1..]).unwrap();
                }
                if !run[0].starts_with(' ') {
                    planted.changes.push(start..planted.text.len());
                }
            }
            copied = end;
        }
        planted.text += &correct[copied..];
        planted
    }
}

/// A file with a mistake in it.
pub struct Planted {
    pub text: String,
    /// The new lines. A range is empty where lines were only removed.
    pub changes: Vec<Range<usize>>,
}
