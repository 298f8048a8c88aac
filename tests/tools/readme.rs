//! The commands in the manual print what the pages show.
//!
//! Each page runs in its own empty folder, with the path of the repository in `$REPO`:
//!
//! - A code block with `file=NAME` after its language is saved under that name.
//! - In a `console` block, each line that starts with `$ ` runs in a new shell. Other blocks do not run here.
//!   A `console trial` block needs nodes, so `tests/machines/trial/manual.rs` runs it.
//! - A command must exit with 0, unless it has a comment that ends with `exits N`.
//! - The lines below a command are its stdout and stderr. Without such lines, the output is not compared.
//!
//! `UPDATE=1 cargo test --features tool-tests readme::` rewrites the output in the pages, but not the exit codes.
//! To show the output of a new command, put any placeholder line below it first.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::sync::PoisonError;

use similar::TextDiff;

use crate::support::examples::top;
use crate::support::fixtures::readme::{CodeBlock, PAGES, code_blocks, pages, stated_exit_code};

#[test]
fn commands_print_what_the_pages_show() {
    let _guard = PAGES.lock().unwrap_or_else(PoisonError::into_inner);
    let named = ["README.md", "docs/getting-started/tour.md", "docs/troubleshooting.md"];
    let mut problems = Vec::new();
    for page in pages(&named, "docs") {
        let shown = fs::read_to_string(&page).unwrap();
        match with_current_output(&shown) {
            Err(problem) => problems.push(format!("{}: {problem}", page.display())),
            Ok(current) if current == shown => {}
            Ok(current) if std::env::var_os("UPDATE").is_some() => fs::write(&page, current).unwrap(),
            Ok(current) => {
                let diff = TextDiff::from_lines(shown.as_str(), current.as_str()).unified_diff().to_string();
                let update = "UPDATE=1 cargo test --features tool-tests readme::";
                problems.push(format!("{} is not current; run: {update}\n{diff}", page.display()));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn stale_output_and_wrong_exit_codes_are_detected() {
    let page = "```text file=a\nnew\n```\n```console\n$ cat a\nold\n$ cat a; false  # exits 1\n```\n";
    assert_eq!(with_current_output(page).unwrap(), page.replace("old", "new"));
    assert!(with_current_output("```console\n$ false\n```\n").is_err());
}

/// Runs the commands of a page, and returns the page with their output in place of the output that it shows.
fn with_current_output(page: &str) -> Result<String, String> {
    let folder = tempfile::tempdir().unwrap();
    let mut current = String::new();
    let mut copied_to = 0;
    for block in code_blocks(page) {
        if block.info == "console" {
            current.push_str(&page[copied_to..block.range.start]);
            current.push_str(&run_block(&block, folder.path())?);
            copied_to = block.range.end;
        } else if let Some(name) = block.file_name() {
            fs::write(folder.path().join(name), block.text).unwrap();
        }
    }
    Ok(current + &page[copied_to..])
}

/// Runs a `console` block, and returns its current text.
fn run_block(block: &CodeBlock<'_>, folder: &Path) -> Result<String, String> {
    let mut current = String::new();
    for (command, shown) in block.commands() {
        let printed = run(command, folder)?;
        current.extend(["$ ", command, "\n"]);
        if !shown.is_empty() {
            current.extend(printed.lines().flat_map(|line| [line.trim_end(), "\n"]));
        }
    }
    Ok(current)
}

/// Returns the output of a command, or an error if its exit code is not the documented one.
fn run(command: &str, folder: &Path) -> Result<String, String> {
    let programs = Path::new(env!("CARGO_BIN_EXE_rancher-gen")).parent().unwrap();
    let output = Command::new("bash")
        .args(["-o", "pipefail", "-c", &format!("exec 2>&1; {command}")])
        .current_dir(folder)
        .env_clear()
        .env("PATH", format!("{}:{}", programs.display(), std::env::var("PATH").unwrap()))
        .env("REPO", top())
        // Without a state, commands start the AWS CLI. It must find no account.
        .envs([("AWS_PROFILE", "missing-in-tests"), ("AWS_EC2_METADATA_DISABLED", "true")])
        .output()
        .unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    let expected = stated_exit_code(command);
    if output.status.code() == Some(expected) {
        Ok(printed)
    } else {
        Err(format!("`{command}` should exit with {expected} ({})\n{printed}", output.status))
    }
}
