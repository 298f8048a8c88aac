//! Follows the tasks of a deployment, and sends the events.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use rancher_topology::topology::Replacement;
use serde_json::Value;

use super::activity::{self, NodeLine, NodeOutput};
use super::report::{Activity, Event, Listener, Plan, State, Task};
use super::survey::Survey;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::{NodeRequest, Remarks, decode};
use crate::remote::{Host, Nodes, SILENCE, locked};

/// The time between two updates of the progress on a terminal.
pub(super) const TICK: Duration = Duration::from_millis(250);

/// Stands for a node in the progress of a build.
const BUILDER: &str = "(local)";

const NO_ANSWER_YET: &str = "waiting for its answer";

/// The time between two lines about the same wait.
const REMINDER: Duration = Duration::from_secs(30);

const HOW_TO_END: &str = "Ctrl-C ends the wait, and the same command finishes the rest";

pub(super) struct Progress {
    listener: Arc<Listener>,
    inner: Mutex<Seen>,
}

#[derive(Default)]
pub(super) struct Seen {
    pub(super) tasks: Vec<Task>,
    pub(super) notes: Vec<String>,
    pub(super) removed_images: Vec<String>,
    /// The notes of the nodes that the user has got. A node repeats a note in each request that finds its cause.
    shown_notes: BTreeSet<String>,
    /// The work that is going on, by its node.
    running: BTreeMap<String, Running>,
    /// The time of the last line about work that is going on.
    reminded: Option<Instant>,
    /// True once the user has read how to end a wait.
    has_shown_hint: bool,
}

impl Seen {
    /// Adds the hint about Ctrl-C to the first line about a wait. A job outlives Ctrl-C, so its line has its own.
    fn with_hint(&mut self, line: &str) -> String {
        if line.contains(". To end it") || std::mem::replace(&mut self.has_shown_hint, true) {
            return line.to_owned();
        }
        format!("{line}. {HOW_TO_END}")
    }

    fn activities(&self) -> Vec<Activity> {
        self.running.iter().map(|(node, running)| running.activity(node)).collect()
    }
}

struct Running {
    start: Instant,
    /// The time at which the description last changed.
    changed: Instant,
    line: NodeLine,
}

impl Running {
    fn new(description: &str) -> Self {
        let now = Instant::now();
        Self { start: now, changed: now, line: NodeLine::plain(description) }
    }

    fn activity(&self, node: &str) -> Activity {
        let unchanged_for = self.changed.elapsed();
        Activity {
            node: node.to_owned(),
            description: self.line.description.clone(),
            elapsed: self.start.elapsed(),
            unchanged_for,
            is_slow: self.line.is_wait || unchanged_for >= SILENCE,
            remedy: self.line.remedy.clone(),
        }
    }
}

impl Progress {
    pub(super) fn new(listener: Arc<Listener>) -> Self {
        Self { listener, inner: Mutex::default() }
    }

    /// The plan has the notes of the survey.
    pub(super) fn expect(&self, plan: &Plan, survey: &Survey) {
        let mut seen = locked(&self.inner);
        seen.tasks.clone_from(&plan.tasks);
        for machine in &survey.machines {
            seen.shown_notes
                .extend(machine.state.notes.iter().map(|note| format!("{}: {note}", machine.host.name)));
        }
        drop(seen);
        (self.listener)(Event::Planned(plan));
    }

    pub(super) fn notice(&self, text: &str) {
        (self.listener)(Event::Notice(&activity::of_notice(text.trim_end())));
    }

    /// Shows a build or a push. `work` passes Docker's output to `docker_line`.
    pub(super) fn docker<T, E>(
        &self,
        description: &str,
        work: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        (self.listener)(Event::DockerStarted);
        let result = self.during(BUILDER, description, work);
        (self.listener)(Event::DockerEnded(if result.is_ok() { State::Done } else { State::Failed }));
        result
    }

    pub(super) fn docker_line(&self, line: &str) {
        (self.listener)(Event::Notice(&format!("  {line}")));
        if let Some(description) = activity::of_build(line) {
            self.detail(BUILDER, &description);
        }
    }

    pub(super) fn with_hint(&self, line: &str) -> String {
        locked(&self.inner).with_hint(line)
    }

    pub(super) fn take(&self) -> Seen {
        std::mem::take(&mut locked(&self.inner))
    }

    /// Shows some work as that of a node, unless the node has work already.
    pub(super) fn during<R>(&self, node: &str, detail: &str, work: impl FnOnce() -> R) -> R {
        let mut seen = locked(&self.inner);
        let is_new = !seen.running.contains_key(node);
        seen.running.entry(node.to_owned()).or_insert_with(|| Running::new(detail));
        drop(seen);
        let result = work();
        if is_new {
            let mut seen = locked(&self.inner);
            seen.running.remove(node);
            // The lock keeps an older list from arriving after this one.
            (self.listener)(Event::Activities(&seen.activities()));
            drop(seen);
            (self.listener)(Event::Working(""));
        }
        result
    }

    /// Runs some work as the task with this action, in the step with this number, of each of these nodes.
    /// The first node shows its progress.
    pub(super) fn task<T, E>(
        &self,
        number: usize,
        action: &str,
        nodes: &[&str],
        work: impl FnOnce() -> Result<T, E>,
    ) -> Result<T, E> {
        let start = Instant::now();
        let node = nodes.first().copied().unwrap_or_default();
        let description = locked(&self.inner)
            .tasks
            .iter()
            .find(|task| task.step == number && task.action == action && task.node == node)
            .map(|task| task.description.clone());
        let result = self.during(node, description.as_deref().unwrap_or(NO_ANSWER_YET), || {
            self.tick();
            work()
        });
        let state = if result.is_ok() { State::Done } else { State::Failed };
        for task in &mut locked(&self.inner).tasks {
            if task.step == number && task.action == action && nodes.contains(&task.node.as_str()) {
                task.finish(state, start.elapsed().as_secs_f64());
                (self.listener)(Event::Finished(task));
            }
        }
        result
    }

    /// Sends a request to `host`, and shows its output as the progress of the node `owner`.
    pub(super) fn ask<R: NodeRequest>(
        &self,
        nodes: &dyn Nodes,
        host: &Host,
        request: &R,
        owner: &str,
    ) -> Result<R::Reply, Problem> {
        decode(self.follow(host, owner, |on_line| nodes.send(host, request, on_line))?)
    }

    /// Shows the output and the notes of a call to `host` as those of the node `owner`.
    pub(super) fn follow(
        &self,
        host: &Host,
        owner: &str,
        call: impl FnOnce(&dyn Fn(&str)) -> Result<Value, Problem>,
    ) -> Result<Value, Problem> {
        self.during(owner, NO_ANSWER_YET, || {
            let output = RefCell::new(NodeOutput::default());
            let result = call(&|text| {
                if let Some(line) = output.borrow_mut().read(text) {
                    self.update(owner, line);
                }
            });
            let remarks: Remarks = match &result {
                Ok(reply) => decode(reply.clone()).unwrap_or_default(),
                Err(problem) => problem.partial_reply(),
            };
            self.show_notes(host, remarks.notes);
            result
        })
    }

    /// Changes the way of a container in the remaining tasks of its node.
    pub(super) fn correct_replacement(
        &self,
        node: &str,
        container: &str,
        correct: impl Fn(Replacement) -> Replacement,
    ) {
        let mut seen = locked(&self.inner);
        for task in seen.tasks.iter_mut().filter(|task| task.node == node && task.state == State::Planned) {
            for service in task.services.iter_mut().filter(|service| service.name == container) {
                service.replacement = service.replacement.map(&correct);
            }
        }
    }

    /// Passes the notes of a node on to the user, unless the plan or an earlier request has shown them.
    pub(super) fn show_notes(&self, host: &Host, notes: Vec<String>) {
        for note in notes {
            let text = format!("{}: {note}", host.name);
            if locked(&self.inner).shown_notes.insert(text.clone()) {
                self.note(text);
            }
        }
    }

    /// Says what a node is doing now.
    pub(super) fn detail(&self, node: &str, description: &str) {
        self.update(node, NodeLine::plain(description));
    }

    /// A line about a wait is an event at once.
    fn update(&self, node: &str, line: NodeLine) {
        let mut seen = locked(&self.inner);
        let Some(running) = seen.running.get_mut(node) else { return };
        if running.line.description != line.description {
            running.changed = Instant::now();
        }
        running.line = line;
        if running.line.is_wait {
            let text = format!("{node}, {} s: {}", running.start.elapsed().as_secs(), running.line);
            (self.listener)(Event::Waiting(&seen.with_hint(&text)));
            (self.listener)(Event::Activities(&seen.activities()));
            seen.reminded = Some(Instant::now());
        }
    }

    pub(super) fn note(&self, text: String) {
        let mut seen = locked(&self.inner);
        (self.listener)(Event::Note(&text));
        seen.notes.push(text);
    }

    pub(super) fn removed(&self, images: Vec<String>) {
        locked(&self.inner).removed_images.extend(images);
    }

    /// Sends all running work, and a line about the work that has run longest.
    pub(super) fn tick(&self) {
        let mut seen = locked(&self.inner);
        let Some((node, Running { start, line, .. })) =
            seen.running.iter().min_by_key(|(_, running)| running.start)
        else {
            return;
        };
        let others = if seen.running.len() > 1 {
            format!(" and {} more", seen.running.len() - 1)
        } else {
            String::new()
        };
        let line = format!("{node}{others}, {} s: {line}", start.elapsed().as_secs());
        let is_due = match seen.reminded {
            Some(time) if time > *start => time.elapsed() >= REMINDER,
            _ => start.elapsed() >= SILENCE,
        };
        if is_due {
            (self.listener)(Event::Slow(&seen.with_hint(&line)));
            seen.reminded = Some(Instant::now());
        }
        (self.listener)(Event::Working(&line));
        (self.listener)(Event::Activities(&seen.activities()));
    }
}

#[test]
fn a_build_is_an_activity_and_its_output_stays_in_notices() {
    let (sender, events) = std::sync::mpsc::channel();
    let progress = Progress::new(Arc::new(move |event| {
        let text = match event {
            Event::Activities([activity]) => format!("{}: {}", activity.node, activity.description),
            Event::Working(_) | Event::Slow(_) => return,
            _ => format!("{event:?}"),
        };
        sender.send(text).unwrap();
    }));
    let result = progress.docker("building", || {
        progress.docker_line("Step 2/3 : RUN make");
        progress.docker_line("make: waiting for `cc a.c`");
        progress.tick();
        Err::<(), ()>(())
    });
    assert!(result.is_err());
    assert_eq!(
        events.try_iter().collect::<Vec<_>>(),
        [
            "DockerStarted",
            r#"Notice("  Step 2/3 : RUN make")"#,
            r#"Notice("  make: waiting for `cc a.c`")"#,
            "(local): building [2/3] RUN make",
            "Activities([])",
            "DockerEnded(Failed)",
        ]
    );
}
