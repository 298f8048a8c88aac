//! The actions of `install.sh`, and the scripts that call them.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use super::{Bundle, Connection, Host, Problem, Reply, Script, locked, quoted, random_id};

/// The seconds after which a node that only has to report counts as stuck, for example because Docker hangs.
const REPORT_TIME: u32 = 240;

const UNPACK: &str = include_str!("unpack.sh");

#[derive(Debug, Clone, Copy)]
pub enum Action<'a> {
    /// Reports the state, takes no lock, and leaves no files.
    Status(&'a Bundle),
    /// Reports the state and what the bundle would change. A deployment takes the lock, and keeps the files.
    Inspect(&'a Bundle),
    /// Takes the lock of a node that has left the topology or has rebooted, and reports its state.
    Claim(&'a Bundle),
    Renew,
    /// Releases the lock of this deployment, or that of another holder who is known to be gone.
    Unlock(Option<&'a str>),
    Health,
    Pull,
    /// Fetches the build that a tag names now, and leaves the local tag as it is.
    Fetch(&'a str),
    /// Installs Docker if the node lacks it, and reports the layers of all images.
    Layers,
    /// Loads an archive for an image, and fails unless the result is this build.
    Load(&'a str, &'a str, &'a Path),
    /// Like `Load`, with the archive from another node.
    LoadFrom(&'a str, &'a str, &'a Host),
    Open,
    /// Starts the new version of a container beside it, and gives it the clients until an installation or a restart has ended.
    StandIn(&'a str),
    /// With a list of the jobs that have succeeded, it runs none, and services that wait for another one stay as they are.
    /// So do the services in the second list, even if the new files lack them.
    Install(Option<&'a [String]>, &'a [String]),
    /// Installs a server of Kubernetes with these options. The lists are those of `Install`, if there are jobs.
    Start(&'a [&'a str], Option<&'a [String]>, &'a [String]),
    /// Runs an action of `--kubernetes`.
    Kubernetes(&'a str),
    /// Runs an action of `--kubernetes` on the installed version. It takes no lock, and leaves no files.
    Ask(&'a Bundle, &'a str),
    /// Waits until the node's servers of a job accept connections.
    AwaitServers(&'a str),
    /// Runs a job of the new files, after these jobs have succeeded.
    Job(&'a str, &'a [String]),
    /// Runs an installed job. It takes no lock, and leaves no files.
    Run(&'a Bundle, &'a str),
    /// Sends a test message from an installed reporter. It takes no lock, and leaves no files.
    TestAlert(&'a Bundle),
    /// Keeps the new firewall, through a new connection, and installs the rest.
    Confirm,
    /// Brings the earlier firewall back.
    Revert,
    Restart,
    Uninstall,
    /// Does a piece of work of `--maintain`.
    Maintain(&'a str),
    /// Answers, and then reboots. The node has no lock until the next `Claim`.
    Reboot,
    /// Reports `changed` if the node has booted since this run took its lock. Fails if it will not.
    HasBooted,
    /// Tries the connections to other nodes. The differences from the topology are the reply's notes.
    Probe,
    /// Stores lines with records.
    Record(&'a str),
    /// Checks that a folder could be sent, and reports its size.
    CanSend(&'a str),
    /// Checks that a folder could be received, and reports the room for it.
    CanReceive(&'a str),
    /// Reports a digest of a folder's contents.
    Checksum(&'a str),
    /// Records that a service's folder has arrived, with the id of the copy.
    Received(&'a str, &'a str, &'a str),
    /// Keeps a service from starting again, and gives up its folder for the copy with this id.
    Moved(&'a str, &'a str, &'a str),
    /// Starts the services that were stopped for a copy.
    Resume,
    /// Takes a target out of this node's `haproxy`, and waits up to some seconds for its sessions.
    Drain(Ipv4Addr, u64),
    /// Returns a target, and waits up to some seconds for its health check.
    Undrain(Ipv4Addr, u64),
    /// Runs an action of `--backup`, which is one text with its operands.
    Backup(&'a str),
    /// Lists the backups of a service. It takes no lock, installs nothing, and leaves no files.
    Backups(&'a Bundle, &'a str),
    /// Reports the key of the ACME account, and first creates it if the node has none.
    ExportKey,
    ImportKey(&'a str),
    /// Orders the certificates that are missing or due, and reports the state of all.
    Order,
}

/// The nodes of a cluster. Tests replace them with a simulation.
pub trait Nodes: Sync {
    /// Runs an action. `on_line` receives its output for people.
    fn watch(&self, host: &Host, action: Action<'_>, on_line: &dyn Fn(&str)) -> Result<Reply, Problem>;

    /// Stops the users of a folder, and copies it to another node.
    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Reply, Problem>;

    fn call(&self, host: &Host, action: Action<'_>) -> Result<Reply, Problem> {
        self.watch(host, action, &|_| {})
    }

    /// The time between two renewals of the locks.
    fn renewal(&self) -> Duration {
        Duration::MAX
    }
}

/// The real nodes.
pub struct Installer<'c> {
    connection: &'c dyn Connection,
    /// The folder of this run on each node. It is in memory, because it holds secrets.
    folder: String,
    /// The name under which this run holds the locks. `None` if it changes nothing.
    holder: Option<String>,
    /// The nodes mix it into the digests of secrets, so that these can be compared only within this run.
    salt: String,
    /// Options of `install.sh` for each action.
    options: Vec<String>,
    /// The nodes that reboot. The wait for one of them would delay the renewal of the other locks.
    away: Mutex<BTreeSet<Ipv4Addr>>,
}

impl<'c> Installer<'c> {
    pub fn new(connection: &'c dyn Connection, holder: Option<String>, mut options: Vec<String>) -> Self {
        options.extend(["--lease".to_owned(), connection.lease().to_string()]);
        let folder = format!("/run/rancher-gen-deployment.{}", &random_id()[..16]);
        Self { connection, folder, holder, salt: random_id(), options, away: Mutex::default() }
    }

    fn command(&self, host: &Host, holder: Option<&str>, words: &[&str]) -> String {
        let folder = &self.folder;
        let mut text =
            format!("bash {folder}/nodes/{}/install.sh --secrets {folder}/secrets.env", quoted(&host.name));
        let holder = holder.into_iter().flat_map(|holder| ["--holder", holder]);
        for word in holder.chain(self.options.iter().map(String::as_str)).chain(words.iter().copied()) {
            let _ = write!(text, " {}", quoted(word));
        }
        text
    }

    fn pipe(&self, from: (&Host, &str), to: (&Host, &str), data: &str) -> Result<Reply, Problem> {
        let [sent, received] = self.connection.pipe(from, to, data).map_err(Problem::Unreachable)?;
        if !sent.succeeded {
            return Err(Problem::failed(format!("{}{}", received.stderr, sent.stderr).trim_end()));
        }
        Reply::read(&received)
    }

    fn script(&self, host: &Host, action: Action<'_>) -> String {
        let (folder, holder) = (&self.folder, self.holder.as_deref());
        let with = |holder: Option<&str>, words: &[&str]| {
            self.command(host, holder, &[words, &["--result"]].concat())
        };
        let preparation = self.connection.preparation(host, action, folder);
        // A reboot removes the folder, and the lock with it.
        let call = |words: &[&str]| {
            let lost =
                "this deployment has lost its files and its lock here. The node has probably restarted";
            format!("[ -d {folder} ] || {{ echo {lost} >&2; exit 1; }}; {preparation}{}", with(holder, words))
        };
        let stuck = format!(
            "echo it did not report within {REPORT_TIME} s. Check whether Docker and systemd answer there"
        );
        let report = |command: String| {
            format!("timeout {REPORT_TIME} {command}; code=$?; [ $code != 124 ] || {stuck} >&2; exit $code")
        };
        let after = |words: &[&str], jobs: &[String]| {
            let succeeded = jobs.iter().flat_map(|job| ["--succeeded", job]);
            call(&words.iter().copied().chain(succeeded).collect::<Vec<_>>())
        };
        let hold = |options: &[&str], jobs: Option<&[String]>, kept: &[String]| {
            let kept = kept.iter().flat_map(|name| ["--keep", name]);
            after(
                &kept.chain(jobs.map(|_| "--hold")).chain(options.iter().copied()).collect::<Vec<_>>(),
                jobs.unwrap_or_default(),
            )
        };
        let unpacked = |holder: Option<&str>, command: String| {
            let cleanup =
                if holder.is_none() { format!("trap 'rm -rf {folder}' EXIT; ") } else { String::new() };
            format!(
                "{UNPACK}{cleanup}umask 022; mkdir -p -m 700 {folder} && unpack {folder} || exit; {preparation}{command}"
            )
        };
        let unpack = |holder: Option<&str>, action: &str| unpacked(holder, report(with(holder, &[action])));
        match action {
            Action::Status(_) => unpack(None, "--status"),
            Action::Inspect(_) => unpack(holder, "--inspect"),
            Action::Claim(_) => unpack(holder, "--status"),
            Action::Renew => call(&["--lock"]),
            Action::Unlock(other) => {
                format!("trap 'rm -rf {folder}' EXIT; {}", with(other.or(holder), &["--unlock"]))
            }
            Action::Health => report(with(holder, &["--health"])),
            Action::Pull => call(&["--pull"]),
            Action::Fetch(image) => call(&["--fetch", image]),
            Action::Layers => call(&["--layers"]),
            Action::Load(image, build, _) | Action::LoadFrom(image, build, _) => {
                call(&["--load", image, build])
            }
            Action::Open => call(&["--open"]),
            Action::Install(jobs, kept) => hold(&[], jobs, kept),
            Action::Start(options, jobs, kept) => hold(options, jobs, kept),
            Action::StandIn(name) => call(&["--stand-in", name]),
            Action::Kubernetes(action) => call(&["--kubernetes", action]),
            Action::Ask(_, action) => unpacked(None, with(None, &["--kubernetes", action])),
            Action::AwaitServers(job) => call(&["--await-servers", job]),
            Action::Job(job, jobs) => after(&["--job", job], jobs),
            Action::Run(_, job) => unpacked(None, with(None, &["--run", job])),
            Action::TestAlert(_) => unpack(None, "--test-alert"),
            Action::Confirm => call(&["--confirm"]),
            Action::Revert => call(&["--revert"]),
            Action::Restart => call(&["--restart"]),
            Action::Uninstall => call(&["--uninstall"]),
            Action::Maintain(work @ "look") => report(with(holder, &["--maintain", work])),
            Action::Maintain(work) => call(&["--maintain", work]),
            // The agent of Systems Manager has to upload the answer and to report the end first.
            Action::Reboot if self.connection.systems_manager().is_some() => {
                call(&["--maintain", "reboot=15"])
            }
            Action::Reboot => call(&["--maintain", "reboot=2"]),
            Action::HasBooted => {
                let check = with(holder, &["--maintain", "rebooting"]);
                format!(r#"if [ -d {folder} ]; then {check}; else echo 'result {{"changed":true}}'; fi"#)
            }
            Action::Probe => format!("bash {folder}/nodes/{}/probe.sh", quoted(&host.name)),
            Action::Record(_) => call(&["--record"]),
            Action::CanSend(data) => call(&["--send", data, "--dry-run"]),
            Action::CanReceive(data) => call(&["--receive", data, "--dry-run"]),
            Action::Checksum(data) => call(&["--checksum", data]),
            Action::Received(service, data, id) => call(&["--received", service, data, "--copy", id]),
            Action::Moved(service, data, id) => call(&["--moved", service, data, "--copy", id]),
            Action::Backup(words) => call(&["--backup", words]),
            Action::Backups(_, service) => {
                unpacked(None, with(None, &["--dry-run", "--backup", &format!("list {service}")]))
            }
            Action::ExportKey => call(&["--acme", "export-key"]),
            Action::ImportKey(_) => call(&["--acme", "import-key"]),
            Action::Order => call(&["--acme", "order"]),
            Action::Resume => call(&["--resume"]),
            Action::Drain(target, seconds) => call(&["--drain", &target.to_string(), &seconds.to_string()]),
            Action::Undrain(target, seconds) => {
                call(&["--undrain", &target.to_string(), &seconds.to_string()])
            }
        }
    }
}

impl Nodes for Installer<'_> {
    fn watch(&self, host: &Host, action: Action<'_>, on_line: &dyn Fn(&str)) -> Result<Reply, Problem> {
        match action {
            Action::Reboot => drop(locked(&self.away).insert(host.address)),
            Action::Claim(_) => drop(locked(&self.away).remove(&host.address)),
            Action::Renew if locked(&self.away).contains(&host.address) => return Ok(Reply::default()),
            _ => {}
        }
        let input = match action {
            Action::Status(bundle)
            | Action::Inspect(bundle)
            | Action::Claim(bundle)
            | Action::TestAlert(bundle)
            | Action::Ask(bundle, _)
            | Action::Backups(bundle, _)
            | Action::Run(bundle, _) => bundle
                .archive(host, &self.salt)
                .map_err(|error| Problem::failed(format!("its files cannot be packed: {error}")))?,
            Action::Record(lines) | Action::ImportKey(lines) => lines.into(),
            Action::Load(.., path) => {
                let file = std::fs::File::open(path)
                    .map_err(|error| Problem::failed(format!("{}: {error}", path.display())))?;
                let output = self.connection.feed(host, &self.script(host, action), file);
                return Reply::read(&output.map_err(Problem::Unreachable)?);
            }
            Action::LoadFrom(image, build, from) => {
                let save = self.command(from, self.holder.as_deref(), &["--save", build]);
                return self.pipe((from, &save), (host, &self.script(host, action)), image);
            }
            _ => Vec::new(),
        };
        let reconnects = matches!(action, Action::Confirm | Action::HasBooted);
        let script = Script { text: self.script(host, action), input: &input, reconnects, on_line };
        let output = self.connection.run(host, &script).map_err(Problem::Unreachable)?;
        match (action, Reply::read(&output)) {
            (Action::Probe, _) => {
                let differences = output.stdout.lines().filter(|_| !output.succeeded);
                Ok(Reply { notes: differences.map(str::to_owned).collect(), ..Reply::default() })
            }
            // The exit code repeats what the reply says.
            (Action::Health, Err(Problem::Failed { message, reply })) if message.is_empty() => Ok(*reply),
            (_, reply) => reply,
        }
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Reply, Problem> {
        let send = self.command(from, self.holder.as_deref(), &["--send", folder]);
        let receive = self.command(to, self.holder.as_deref(), &["--receive", folder, "--result"]);
        self.pipe((from, &send), (to, &receive), folder)
    }

    fn renewal(&self) -> Duration {
        Duration::from_secs(self.connection.lease() / 4)
    }
}
