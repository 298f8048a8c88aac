//! Runs the commands of a page of the manual in a trial, and compares their output with the page.
//!
//! The rules of `tests/tools/readme.rs` apply, with these differences for a `console trial` block:
//!
//! - `page.sh` leads its commands into the trial.
//! - The lines below a command have to be in the output, in their order. `…` marks lines that are left out, but never a warning.
//! - A line that starts with a step or with a node can be anywhere, because nodes work at the same time.
//! - Times, sizes and ids are not compared.
//!
//! The test prints all outputs. To renew a page, copy from there.

use std::collections::VecDeque;
use std::fs;

use regex::Regex;

use super::laptop::Laptop;
use crate::support::examples::top;
use crate::support::fixtures::readme::{code_blocks, stated_exit_code};
use crate::support::tools::run;

/// The parts of an output that differ between two runs.
const VARYING: [&str; 7] = [
    r"[0-9]{4}-[0-9]{2}-[0-9]{2}([T ][0-9]{2}:[0-9]{2}(:[0-9]{2})?)?",
    r"[0-9.]+ (s|min|B|kB|MB|KiB|MiB)(?-u:\b)",
    // The columns CLUSTER/NODE/MACHINE and DATA of a backup.
    r"[0-9a-f]{8}/[^ ]+/[0-9a-f]{4} [0-9a-f]{4}",
    // Commits, backups and trials.
    r"(?-u:\b)([0-9a-f]{12}|[0-9a-f]{8})(?-u:\b)",
    r"(127\.0\.0\.1:|=@|before-restore-)[0-9TZ-]+",
    r"/[^ =]*/state/",
    r"Docker [0-9.]+",
];

pub(super) struct Page {
    pub(super) laptop: Laptop,
    /// The commands that have not run yet.
    commands: VecDeque<ShownCommand>,
    differences: Vec<String>,
}

struct ShownCommand {
    line: String,
    /// `None` for a command without nodes. It runs only for its effects on the files, and `readme::` checks its result.
    output: Option<Vec<String>>,
}

impl Page {
    /// Reads a page below `docs`, and saves its files.
    pub(super) fn open(name: &str) -> Self {
        let (laptop, mut commands) = (Laptop::with_installed_packages(), VecDeque::new());
        let text = fs::read_to_string(top().join("docs").join(name)).unwrap();
        for block in code_blocks(&text) {
            if let Some(file) = block.file_name() {
                laptop.write(file, block.text);
            } else if block.info.starts_with("console") {
                for (line, shown) in block.commands() {
                    let shown = shown.into_iter().map(str::to_owned).collect();
                    let output = if block.info == "console trial" { Some(shown) } else { None };
                    commands.push_back(ShownCommand { line: line.to_owned(), output });
                }
            }
        }
        Self { laptop, commands, differences: Vec::new() }
    }

    /// Does something that the page only describes in words.
    #[track_caller]
    pub(super) fn prepare(&self, line: &str) -> String {
        run(&mut self.shell(line))
    }

    /// Runs the page up to the next command that contains `text`, and stops before it.
    #[track_caller]
    pub(super) fn run_until(&mut self, text: &str) {
        let count = self.commands.iter().position(|command| command.line.contains(text)).expect(text);
        self.run_commands(count);
    }

    /// Runs the rest of the page.
    #[track_caller]
    pub(super) fn finish(mut self) {
        self.run_commands(self.commands.len());
        assert!(self.differences.is_empty(), "the page is not current:\n{}", self.differences.join("\n"));
    }

    #[track_caller]
    #[expect(clippy::print_stdout, reason = "the outputs are there to be copied into the page")]
    fn run_commands(&mut self, count: usize) {
        for ShownCommand { line, output } in self.commands.drain(..count).collect::<Vec<_>>() {
            let result = self.shell(&line).output().unwrap();
            let Some(shown) = output else { continue };
            let mut printed = String::from_utf8_lossy(&result.stdout).into_owned();
            if !line.contains("trial") {
                printed = printed.replace(" --trial", "");
            }
            println!("$ {line}\n{printed}");
            assert_eq!(result.status.code(), Some(stated_exit_code(&line)), "{line}");
            let differences = differences(&shown, &printed);
            self.differences.extend(differences.iter().map(|difference| format!("`{line}` {difference}")));
        }
    }

    /// The history names the machine, so its name is the same in each run.
    fn shell(&self, line: &str) -> std::process::Command {
        let mut command = self.laptop.shell("exec unshare --uts bash -o pipefail -c \"$SCRIPT\"");
        let start = "exec 2>&1; echo laptop >/proc/sys/kernel/hostname";
        command.env("SCRIPT", [start, include_str!("page.sh"), line].join("\n"));
        command.env_remove("GITHUB_ACTOR").env_remove("GITLAB_USER_LOGIN");
        command
    }
}

fn differences(shown: &[String], printed: &str) -> Vec<String> {
    let varying = Regex::new(&VARYING.join("|")).unwrap();
    let concurrent = Regex::new(r"^ *(\[[0-9]+/|[a-z-]+[0-9]+( +\||:) )").unwrap();
    let constant_part = |text: &str| {
        varying.replace_all(&text.split_whitespace().collect::<Vec<_>>().join(" "), "_").into_owned()
    };
    let (page, output) = (constant_part(&shown.join("\n")), constant_part(printed));
    let (mut differences, mut rest) = (Vec::new(), output.as_str());
    // `--yes` has replaced the question.
    for line in shown.iter().filter(|line| line.trim() != "…" && !line.starts_with("Run these steps? [y/N]"))
    {
        let wanted = constant_part(line);
        if !output.contains(&wanted) {
            differences.push(format!("has not printed: {line}"));
        } else if !concurrent.is_match(line) {
            match rest.split_once(&wanted) {
                Some((_, after)) => rest = after,
                None => differences.push(format!("has printed earlier: {line}")),
            }
        }
    }
    let is_warning = |line: &&str| line.contains("warning: ") || line.starts_with("warning[");
    for warning in
        printed.lines().filter(is_warning).filter(|warning| !page.contains(&constant_part(warning)))
    {
        differences.push(format!("has also printed: {warning}"));
    }
    differences
}

#[test]
fn a_word_the_order_and_a_warning_count_and_a_time_does_not() {
    let shown =
        ["web 1.0.0 2026-12-30 21:10:05", "…", "[1/2] a", "[2/2] b", "done in 46 s"].map(String::from);
    let same = "web  1.0.0  2027-01-02 03:04:05\nnote: more\n[2/2] b\n[1/2] a\ndone in 9 s\n";
    for (printed, expected) in [
        (same.to_owned(), ""),
        (same.replace("done", "ready"), "has not printed: done in 46 s"),
        ("done in 9 s\n".to_owned() + &same.replace("done", "ready"), "has printed earlier: done in 46 s"),
        (same.replace("note", "warning"), "has also printed: warning: more"),
    ] {
        assert_eq!(differences(&shown, &printed).join("\n"), expected);
    }
}
