//! `rancher-gen serve`.
//!
//! One thread has the topology and answers all questions. The threads of `http` pass requests to it, and the thread of
//! `live` passes the state of the nodes.

mod http;
mod live;
mod watch;

use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::exit::Exit;
use crate::output::map::{Live, Page, Served};
use crate::report;
use crate::template::Templates;
use rancher_topology::lint::Report;

use super::Failure;
use super::connection::ConnectionArgs;
use super::input::{Input, Text};
use super::project::SourceArgs;
use super::remote::{locked, quoted};
use watch::Watch;

/// The pause between two looks at the files.
const TICK: Duration = Duration::from_millis(20);

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen serve cluster.yaml
  rancher-gen serve cluster.yaml --live --port 9000

The page updates when you save the file. While the file has errors, the page
shows them above the last good map. The server changes nothing, and listens on
127.0.0.1 only; other users of this machine can open it too. From another
machine, forward the port: ssh -L 8400:127.0.0.1:8400 HOST

The Files tab opens the files that `render` would write, except those that can
contain the value of a secret.")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// The port; 0 chooses a free one [default: 8400, or a free one if that is taken]
    #[arg(long)]
    port: Option<u16>,
    /// Show the health and the version of each instance, as `status` reports them
    #[arg(long)]
    live: bool,
    #[command(flatten)]
    sources: SourceArgs,
    #[command(flatten)]
    connection: ConnectionArgs,
}

enum Event {
    Request(Request, Sender<Result<String, String>>),
    Live(Live),
}

enum Request {
    Page,
    Answer(String),
    /// The number that changes with the page.
    Version,
}

/// The state that outlasts a version of the file.
struct Server<'a> {
    args: &'a Args,
    events: Receiver<Event>,
    served: Served,
    watch: Watch,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let Some(file) = args.input.file() else {
        return Err(Failure::said(
            Exit::Usage,
            "`serve` follows a file, so it cannot read the standard input",
        ));
    };
    let (sender, events) = channel();
    let served = Served {
        file: quoted(&file.to_string_lossy()),
        // An open page must also notice a server that was started again.
        version: u64::from(std::process::id()) << 20,
        live: args.live.then(Live::default),
        ..Served::default()
    };
    let mut server = Server { args, events, served, watch: Watch::new(file) };
    let report = server.load()?;
    let current = Mutex::new(report.topology.clone().filter(|_| args.live).map(Arc::new));
    if let Some(topology) = &*locked(&current) {
        args.connection.open(&args.input, topology)?;
    }
    let port = http::listen(args.port, sender.clone())?;
    super::print(&format!(
        "the map of {} is at http://127.0.0.1:{port}/; Ctrl-C stops the server\n",
        file.display()
    ))?;
    std::thread::scope(|scope| {
        if args.live {
            scope.spawn(|| live::follow(&args.input, &args.connection, &current, &sender));
        }
        let (templates, mut report) = (Templates::embedded(), report);
        while let Some(next) = Page::served(&report, &templates).and_then(|page| server.serve(&page)) {
            report = next;
            *locked(&current) = report.topology.clone().filter(|_| args.live).map(Arc::new);
        }
        *locked(&current) = None;
    });
    Ok(Exit::Done)
}

impl Server<'_> {
    /// Reads and checks the file. The report has a topology.
    fn load(&mut self) -> Result<Report, Failure> {
        let project = self.args.sources.project(&self.args.input);
        let Text { source, broken } = self.args.input.text()?;
        let report = self.args.input.look(&source, broken, Some(&project));
        self.watch.follow(project.take_paths());
        if report.topology.is_none() { Err(Failure::Topology(source, report.findings)) } else { Ok(report) }
    }

    /// Answers requests until the file has another good version, and returns that.
    fn serve(&mut self, page: &Page<'_>) -> Option<Report> {
        loop {
            match self.events.recv_timeout(TICK) {
                Ok(Event::Request(request, reply)) => {
                    let _ = reply.send(self.answer(page, request));
                }
                Ok(Event::Live(live)) if self.served.live.as_ref() != Some(&live) => {
                    self.served.live = Some(live);
                    self.served.version += 1;
                }
                Ok(Event::Live(_)) | Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return None,
            }
            if self.watch.has_changed() {
                let loaded = self.load();
                self.served.errors = loaded.as_ref().err().map(|failure| match failure {
                    Failure::Topology(source, findings) => report::human(source, findings, false),
                    _ => failure.message(),
                });
                self.served.version += 1;
                if let Ok(report) = loaded {
                    return Some(report);
                }
            }
        }
    }

    fn answer(&self, page: &Page<'_>, request: Request) -> Result<String, String> {
        match request {
            Request::Version => Ok(self.served.version.to_string()),
            Request::Page => page.html(Some(&self.served)).map_err(|error| error.to_string()),
            Request::Answer(question) => Ok(page.json(&question, self.served.live.as_ref())),
        }
    }
}
