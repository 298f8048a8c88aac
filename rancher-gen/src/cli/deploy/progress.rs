//! The output while a deployment runs: a line for each finished task, and on a terminal one for the running tasks.

use std::collections::BTreeMap;
use std::io::{IsTerminal as _, Write as _};
use std::sync::Mutex;
use std::time::Instant;

use super::words::{State, Task};
use crate::cli::remote::{Action, Host, Nodes, Reply, locked};
use crate::cli::table::paragraph;

/// The width of the line that is overwritten. It must not wrap.
const WIDTH: usize = 79;

pub(super) struct Progress {
    /// Writes a text for people.
    say: fn(&str),
    is_live: bool,
    inner: Mutex<Seen>,
}

#[derive(Default)]
pub(super) struct Seen {
    pub(super) tasks: Vec<Task>,
    pub(super) notes: Vec<String>,
    pub(super) removed_images: Vec<String>,
    /// The start and the last output of each running task, by its node.
    running: BTreeMap<String, (Instant, String)>,
    /// The time of the last line about a task that still runs.
    reminded: Option<Instant>,
}

impl Progress {
    pub(super) fn new(say: fn(&str)) -> Self {
        let is_live =
            std::io::stderr().is_terminal() && std::env::var_os("TERM").is_some_and(|term| term != "dumb");
        Self { say, is_live, inner: Mutex::default() }
    }

    pub(super) fn expect(&self, tasks: Vec<Task>) {
        locked(&self.inner).tasks = tasks;
    }

    pub(super) fn take(&self) -> Seen {
        std::mem::take(&mut locked(&self.inner))
    }

    /// Runs the part of the step at a position on a node.
    pub(super) fn task<E>(
        &self,
        position: usize,
        node: &str,
        work: &dyn Fn() -> Result<(), E>,
    ) -> Result<(), E> {
        let start = Instant::now();
        locked(&self.inner).running.insert(node.to_owned(), (start, String::new()));
        self.tick();
        let result = work();
        let mut seen = locked(&self.inner);
        seen.running.remove(node);
        let steps = seen.tasks.last().map_or(0, |task| task.step);
        let width = seen.tasks.iter().map(|task| task.node.len()).max().unwrap_or(0);
        if let Some(task) = seen.tasks.iter_mut().find(|task| task.step == position + 1 && task.node == node)
        {
            let seconds = (start.elapsed().as_secs_f64() * 10.0).round() / 10.0;
            let (state, word) =
                if result.is_ok() { (State::Done, "done") } else { (State::Failed, "FAILED") };
            (task.state, task.seconds) = (state, Some(seconds));
            self.line(&format!(
                "[{}/{steps}] {node:<width$}  {}: {word} ({seconds:.1} s)\n",
                task.step, task.description
            ));
        }
        result
    }

    /// Runs an action on `host`, and shows its output as the progress of the task of `owner`.
    pub(super) fn call(
        &self,
        nodes: &dyn Nodes,
        host: &Host,
        action: Action<'_>,
        owner: &Host,
    ) -> Result<Reply, String> {
        let reply = nodes.watch(host, action, &|line| self.detail(&owner.name, line));
        reply.map_err(|problem| problem.of(&host.name))
    }

    /// Takes a line of a node's output.
    pub(super) fn detail(&self, node: &str, line: &str) {
        if let Some((_, detail)) =
            locked(&self.inner).running.get_mut(node).filter(|_| !line.starts_with("result "))
        {
            *detail = line
                .trim()
                .trim_start_matches(&format!("{node}: "))
                .chars()
                .filter(|one| !one.is_control())
                .collect();
        }
    }

    pub(super) fn note(&self, text: String) {
        let mut seen = locked(&self.inner);
        self.line(&if text.contains('\n') {
            format!("note: {}\n", text.replace('\n', "\n      "))
        } else {
            paragraph("note: ", &text)
        });
        seen.notes.push(text);
    }

    pub(super) fn removed(&self, images: Vec<String>) {
        locked(&self.inner).removed_images.extend(images);
    }

    /// Shows the task that has run longest. Without a terminal, it prints a line every half minute.
    pub(super) fn tick(&self) {
        let mut seen = locked(&self.inner);
        let Some((node, (start, detail))) = seen.running.iter().min_by_key(|(_, (start, _))| *start) else {
            return;
        };
        let others = if seen.running.len() > 1 {
            format!(" and {} more", seen.running.len() - 1)
        } else {
            String::new()
        };
        let line = format!("{node}{others}, {} s: {detail}", start.elapsed().as_secs());
        self.overwrite(&line.chars().take(WIDTH).collect::<String>());
        if !self.is_live && seen.reminded.map_or(*start, |time| time.max(*start)).elapsed().as_secs() >= 30 {
            seen.reminded = Some(Instant::now());
            (self.say)(&format!("still running: {line}\n"));
        }
    }

    fn line(&self, text: &str) {
        self.overwrite("");
        (self.say)(text);
    }

    fn overwrite(&self, text: &str) {
        if self.is_live {
            let _ = write!(std::io::stderr(), "\r{:WIDTH$}\r{text}", "");
        }
    }
}
