//! The text of a deployment: its plan, a line for each finished task, the running work, and its end.

use std::io::IsTerminal as _;
use std::sync::{Arc, Mutex};
use std::time::Instant;

use crate::deploy::{Activity, Certificate, Cluster, End, Event, Plan, Report, State};
use crate::exit::Exit;
use rancher_topology::Topology;

use super::live_lines::LiveLines;
use super::log_lines::LogLines;
use super::options::CommonArgs;
use super::terminal;
use crate::cli::advice::same_command;
use crate::cli::remote::locked;
use crate::cli::simulate::words::listed;
use crate::cli::table::paragraph;
use crate::cli::{Failure, Format, json, print, tell};

/// The starts of Docker's own warnings, which matter after a successful build too.
const DOCKER_WARNINGS: [&str; 2] = ["  WARNING: ", "  [Warning] "];

/// A cluster whose events go to the terminal.
pub(in crate::cli) struct Run<'a> {
    pub(in crate::cli) cluster: Cluster<'a>,
    pub(in crate::cli) kind: Kind,
    /// The question before the steps.
    pub(super) question: String,
    args: &'a CommonArgs,
    printer: Arc<Mutex<Printer>>,
}

/// The work that the messages name.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::cli) enum Kind {
    Deployment,
    Rollback,
    Restore,
    Undo,
    Upgrade,
}

impl Kind {
    const fn name(self) -> &'static str {
        match self {
            Self::Deployment => "the deployment",
            Self::Rollback => "the rollback",
            Self::Restore | Self::Undo => "the restore",
            Self::Upgrade => "the upgrade",
        }
    }
}

struct Printer {
    format: Format,
    /// `None` if the output is a log.
    live: Option<LiveLines>,
    log: LogLines,
    /// The time of the last lasting line.
    last_line: Instant,
    /// The lines of the running build or push.
    docker_output: Option<Vec<String>>,
    /// The number of steps, and the length of the longest name of a node.
    size: (usize, usize),
    /// The start, moved by the time that the user took to confirm.
    start: Instant,
}

impl<'a> Run<'a> {
    pub(in crate::cli) fn new(args: &'a CommonArgs, topology: &'a Topology) -> Result<Self, Failure> {
        let printer = Arc::new(Mutex::new(Printer::new(args.format)));
        let shared = Arc::clone(&printer);
        let access = args.connection.access(&args.input, topology)?;
        let cluster = Cluster::open(topology, access, move |event| locked(&shared).show(event))?;
        terminal::on_interruption("no service was changed".to_owned());
        let question = "Run these steps?".to_owned();
        Ok(Self { cluster, kind: Kind::Deployment, question, args, printer })
    }

    pub(in crate::cli) fn confirm(&self, plan: &Plan, moves_data: bool) -> Result<bool, Failure> {
        let asked = Instant::now();
        let starts = self.args.yes || !plan.changes_nodes() || terminal::confirm(&self.question)?;
        locked(&self.printer).start += asked.elapsed();
        if starts {
            terminal::on_interruption(interrupted(self.kind, self.cluster.lease(), moves_data));
        }
        Ok(starts)
    }

    pub(in crate::cli) fn finish(&self, report: &Report) -> Result<Exit, Failure> {
        self.finish_with(report, |report, seconds| summary(self.kind, report, seconds))
    }

    /// `summary` gets the report and the seconds.
    pub(super) fn finish_with(
        &self,
        report: &Report,
        summary: impl Fn(&Report, u64) -> String,
    ) -> Result<Exit, Failure> {
        let mut printer = locked(&self.printer);
        let summary = summary(report, printer.start.elapsed().as_secs());
        if !report.certificates.is_empty() {
            let gap = if report.plan.tasks.is_empty() && report.plan.notes.is_empty() { "" } else { "\n" };
            printer.line(&format!("{gap}{}", Certificate::tables(&report.certificates)));
        }
        if report.is_success() {
            printer.line(&summary);
        } else {
            tell(&summary);
        }
        if self.args.format == Format::Json {
            print(&json(report))?;
        }
        Ok(if report.is_success() { Exit::Done } else { Exit::No })
    }
}

impl Printer {
    fn new(format: Format) -> Self {
        // A program such as `tee` writes its lines later, into the middle of the live ones.
        let is_live = std::io::stderr().is_terminal()
            && (format == Format::Json || std::io::stdout().is_terminal())
            && std::env::var_os("TERM").is_some_and(|term| term != "dumb")
            && !terminal::hides_input();
        Self {
            format,
            live: if is_live { Some(LiveLines::default()) } else { None },
            log: LogLines::default(),
            last_line: Instant::now(),
            docker_output: None,
            size: (0, 0),
            start: Instant::now(),
        }
    }

    fn show(&mut self, event: Event<'_>) {
        match event {
            Event::Planned(plan) => {
                let width = plan.tasks.iter().map(|task| task.node.len()).max().unwrap_or(0);
                self.size = (plan.tasks.last().map_or(0, |task| task.step), width);
                self.line(&plan.to_string());
            }
            Event::Finished(task) => {
                let ((steps, width), seconds) = (self.size, task.seconds.unwrap_or_default());
                let word = if task.state == State::Done { "done" } else { "FAILED" };
                self.line(&format!(
                    "[{}/{steps}] {:<width$}  {}: {word} ({seconds:.1} s)\n",
                    task.step, task.node, task.description
                ));
            }
            Event::Note(text) if text.contains('\n') => {
                self.line(&format!("note: {}\n", text.replace('\n', "\n      ")));
            }
            Event::Note(text) => self.line(&paragraph("note: ", text)),
            Event::Notice(text) => match &mut self.docker_output {
                Some(lines) if text.starts_with("  ") => lines.push(format!("{text}\n")),
                _ => self.message(&format!("{text}\n")),
            },
            Event::DockerStarted => self.docker_output = Some(Vec::new()),
            Event::DockerEnded(state) => self.show_docker_output(state),
            Event::Activities(activities) => self.show_activities(activities),
            Event::RollingBack(report) => {
                self.message(
                    &(error("the deployment has stopped", &report.errors, "") + "\nrolling back\n\n"),
                );
            }
            _ => {}
        }
    }

    fn show_activities(&mut self, activities: &[Activity]) {
        self.log.forget_ended_work(activities);
        let mut lines = Vec::new();
        match &mut self.live {
            // Before its first line, Docker can ask about the host key of a remote builder.
            Some(_) if self.docker_output.as_ref().is_some_and(Vec::is_empty) => return,
            Some(live) => live.show(activities),
            None => lines = self.log.changes(activities, self.last_line.elapsed()),
        }
        if self.docker_output.is_some() {
            // The standard output starts with the plan.
            self.message(&lines.concat());
        } else {
            lines.extend(self.log.remedies(activities));
            self.line(&lines.concat());
        }
    }

    fn show_docker_output(&mut self, state: State) {
        let mut lines = self.docker_output.take().unwrap_or_default();
        if state == State::Done {
            lines.retain(|line| DOCKER_WARNINGS.iter().any(|start| line.starts_with(start)));
        }
        self.message(&lines.concat());
    }

    /// Prints to the standard output, unless that is for JSON.
    fn line(&mut self, text: &str) {
        if self.format == Format::Json {
            self.message(text);
        } else {
            self.write(text, |text| drop(print(text)));
        }
    }

    /// Prints to the standard error.
    fn message(&mut self, text: &str) {
        self.write(text, tell);
    }

    fn write(&mut self, text: &str, to_stream: fn(&str)) {
        if text.is_empty() {
            return;
        }
        self.last_line = Instant::now();
        match &mut self.live {
            Some(live) => live.above(|| to_stream(text)),
            None => to_stream(text),
        }
    }
}

/// Returns the advice after Ctrl-C. `lease` is the lifetime of the locks in seconds.
fn interrupted(kind: Kind, lease: u64, moves: bool) -> String {
    let stopped = match kind {
        Kind::Restore | Kind::Undo | Kind::Upgrade => {
            "\n  The clients, the jobs and the backups can be stopped now, and stay so until it is finished."
        }
        _ if moves => {
            "\n  A service whose data moves can be stopped now, and stays so until the next deployment."
        }
        _ => "",
    };
    format!(
        "{} is unfinished, and a node can still be working on its step{stopped}
  To see what runs now: rancher-gen status FILE
  On another machine, wait up to {lease} s for the locks.
  Run the same command again to finish the rest: {}",
        kind.name(),
        same_command()
    )
}

const DRY_RUN: &str = "this is a dry run, so nothing was changed\n";

pub(super) fn summary(kind: Kind, report: &Report, seconds: u64) -> String {
    let removed = match &report.removed_images[..] {
        [] => String::new(),
        images => format!("removed old images: {}\n", listed(images)),
    };
    match (report.result, &report.rollback) {
        _ if report.lacks_certificates => error(
            "the services run the new version, but certificates are missing",
            &report.errors,
            "Authorities limit failed orders. So correct the cause first, and then run the same command again.",
        ),
        _ if report.lacks_record => {
            error("the services run this version, but the bucket has not recorded it", &report.errors, "")
        }
        // The order of a certificate is a task, but no change of a node.
        (End::Unchanged, _) if report.plan.tasks.iter().any(|task| task.state == State::Planned) => {
            DRY_RUN.to_owned()
        }
        (End::Unchanged, _) if !report.certificates.is_empty() || report.plan.resumes_backups => {
            format!("{removed}no service has changed: {}\n", healthy(report))
        }
        (End::Unchanged, _) => format!("{removed}nothing to do: {}\n", healthy(report)),
        (End::Planned, _) => DRY_RUN.to_owned(),
        (End::Done, _) => format!("{removed}done in {seconds} s: {}\n", healthy(report)),
        (End::Refused, _) if report.errors.is_empty() => "nothing was changed\n".to_owned(),
        (End::Refused, _) => refusal(kind, &report.errors),
        (_, Some(rollback)) if rollback.is_success() && !report.not_restored.is_empty() => {
            let silent = format!(
                "{} did not answer, and can have the version that failed.",
                listed(&report.not_restored)
            );
            error(
                "the deployment has failed, and was only partly rolled back",
                &[silent, lasting(report)],
                "When all nodes answer again, run: rancher-gen rollback FILE",
            )
        }
        (_, Some(rollback)) if rollback.is_success() => {
            let head = format!("the deployment has failed, and was rolled back: {}", healthy(rollback));
            error(&head, &[lasting(report)], "The file still describes the version that failed.")
        }
        (_, Some(rollback)) => {
            let advice = format!(
                "{}To see what runs now: rancher-gen status FILE\nTo try the rollback again: rancher-gen rollback FILE",
                lasting(report)
            );
            error("the deployment has failed, and so has its rollback", &rollback.errors, &advice)
        }
        (_, None) if matches!(kind, Kind::Restore | Kind::Undo | Kind::Upgrade) => {
            let advice = format!(
                "Correct the cause, and run the same command again: {}\n{}",
                same_command(),
                retreat(kind, report)
            );
            error(&format!("{} has stopped", kind.name()), &report.errors, &advice)
        }
        (_, None) => {
            let again = "Correct the cause, and run the same command again: it finishes the rest.";
            let back =
                "\nTo go back to the last version that was healthy everywhere: rancher-gen rollback FILE";
            error(
                &format!("{} has stopped", kind.name()),
                &report.errors,
                &format!("{again}{}", if report.can_roll_back { back } else { "" }),
            )
        }
    }
}

/// Returns the way to give a restore or an upgrade up. `deploy` would install the new database, or a release that was rolled back.
fn retreat(kind: Kind, report: &Report) -> String {
    match (kind, report.plan.last_rollback) {
        // In a new cluster nothing was stopped, and `deploy` would start an empty database.
        _ if report.plan.last_deployment.is_none() => String::new(),
        // The files can be of either version.
        (Kind::Undo, _) => "To see what runs now: rancher-gen status FILE".to_owned(),
        (Kind::Upgrade, _) => {
            "While the data is unchanged, this starts the old version again: rancher-gen rollback FILE"
                .to_owned()
        }
        (_, Some(number)) => {
            format!(
                "To start any stopped services on the data that they have now: rancher-gen rollback FILE --to {number}"
            )
        }
        (_, None) => {
            "To start any stopped services on the data that they have now: rancher-gen deploy FILE".to_owned()
        }
    }
}

/// Returns the text for work that has obstacles.
pub(in crate::cli) fn refusal(kind: Kind, reasons: &[String]) -> String {
    error(&format!("{} cannot start, and nothing was changed", kind.name()), reasons, "")
}

fn healthy(Report { nodes, certificates, .. }: &Report) -> String {
    let but = if certificates.iter().all(Certificate::is_valid) {
        ""
    } else {
        ", but not all certificates are ready"
    };
    format!("all services on {nodes} {} are healthy{but}", if *nodes == 1 { "node" } else { "nodes" })
}

fn lasting(report: &Report) -> String {
    if report.lasting.is_empty() {
        String::new()
    } else {
        format!("These changes stay:\n  {}\n", report.lasting.join("\n  "))
    }
}

pub(super) fn error(head: &str, reasons: &[String], advice: &str) -> String {
    let lines = reasons.iter().flat_map(|reason| reason.lines()).chain(advice.lines());
    lines.fold(format!("error: {head}\n"), |text, line| text + "  " + line + "\n")
}
