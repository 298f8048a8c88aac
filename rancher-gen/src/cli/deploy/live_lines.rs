//! The lines at the bottom of a terminal: one for each node that works, or for the build.

use crate::deploy::Activity;
use console::{Term, truncate_str};
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

use super::terminal;

/// The rows that stay free for the last lasting lines.
const FREE_ROWS: usize = 3;

/// Nothing is drawn without running work, so questions and summaries have the terminal to themselves.
#[derive(Default)]
pub(super) struct LiveLines {
    /// One bar has all lines, so that they change together.
    bar: Option<ProgressBar>,
}

impl LiveLines {
    pub(super) fn show(&mut self, activities: &[Activity]) {
        if self.yield_to_prompt() {
            return;
        }
        if activities.is_empty() {
            if let Some(bar) = self.bar.take() {
                bar.finish_and_clear();
            }
            return;
        }
        let (height, width) = Term::stderr().size();
        let lines = layout(activities, height.into(), width.into());
        self.bar.get_or_insert_with(new_bar).set_message(lines.join("\n"));
    }

    /// Lets `print` write lasting lines above the live ones.
    pub(super) fn above(&mut self, print: impl FnOnce()) {
        self.yield_to_prompt();
        match &self.bar {
            Some(bar) => bar.suspend(print),
            None => print(),
        }
    }

    /// Returns true while another program asks for a password, such as the `ssh` of the user's `ProxyJump`.
    /// The prompt has moved the cursor, so the present lines can no longer be erased.
    fn yield_to_prompt(&mut self) -> bool {
        let is_asking = terminal::hides_input();
        if is_asking && let Some(bar) = self.bar.take() {
            bar.set_draw_target(ProgressDrawTarget::hidden());
        }
        is_asking
    }
}

fn new_bar() -> ProgressBar {
    // The cursor rests in a line of its own, where a prompt or `^C` overwrites nothing.
    let style = ProgressStyle::with_template("{msg}\n ").unwrap_or_else(|_| ProgressStyle::default_spinner());
    ProgressBar::no_length().with_style(style)
}

/// Returns lines that neither wrap nor scroll.
fn layout(activities: &[Activity], height: usize, width: usize) -> Vec<String> {
    let rows = height.saturating_sub(FREE_ROWS).max(2);
    let shown = if activities.len() > rows { &activities[..rows - 1] } else { activities };
    let name_width = shown.iter().map(|activity| activity.node.len()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for Activity { node, elapsed, description, .. } in shown {
        lines.push(format!("{node:<name_width$} {:>3} s  {description}", elapsed.as_secs()));
    }
    if shown.len() < activities.len() {
        lines.push(format!("and {} more", activities.len() - shown.len()));
    }
    lines.iter().map(|line| truncate_str(line, width.max(2) - 1, "…").into_owned()).collect()
}

#[test]
fn the_lines_fit_the_terminal() {
    let activities =
        ["db", "web-1", "web-2", "web-3"].map(|node| super::log_lines::slow(node, "pulling shop:2", 7));
    assert_eq!(
        layout(&activities, 7, 80),
        [
            "db      7 s  pulling shop:2",
            "web-1   7 s  pulling shop:2",
            "web-2   7 s  pulling shop:2",
            "web-3   7 s  pulling shop:2",
        ]
    );
    assert_eq!(layout(&activities, 6, 22), ["db      7 s  pulling…", "web-1   7 s  pulling…", "and 2 more"]);
    assert_eq!(layout(&activities, 0, 0), ["…", "…"]);
}
