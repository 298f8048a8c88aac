//! Connections through the system's `ssh`, with the user's configuration.

use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, OnceLock};
use std::time::Duration;

use itertools::Itertools as _;

use crate::exit::Exit;

use super::{Connection, Error, Host, Output, Script, locked, login, on_all, quoted, spawn};

/// The exit code of `ssh` for its own errors.
const NO_CONNECTION: i32 = 255;

/// Several connections cannot share one prompt, so `ssh` asks nothing. It gives up on a silent node after 30 seconds.
const OPTIONS: [&str; 4] =
    ["BatchMode=yes", "ConnectTimeout=30", "ServerAliveInterval=5", "ServerAliveCountMax=6"];

/// A machine whose disk hangs can accept a connection, and never finish the login.
const PROMPT_LOGIN: Duration = Duration::from_secs(20);

/// The options before the path of a control socket.
const SHARED: [&str; 5] = ["-o", "ControlMaster=auto", "-o", "ControlPersist=60", "-S"];

pub(super) struct Ssh {
    user: Option<String>,
    config: Option<PathBuf>,
    /// False before OpenSSH 7.6, which refuses the option `RemoteCommand`.
    knows_remote_command: bool,
    /// The control sockets, through which all calls of a node share one connection.
    sockets: OnceLock<Option<tempfile::TempDir>>,
    /// The control socket of each jump host.
    jumps: Mutex<BTreeMap<String, Option<PathBuf>>>,
}

impl Ssh {
    pub(super) fn new(user: Option<String>, config: Option<PathBuf>) -> Result<Self, Error> {
        let version = Command::new("ssh").arg("-V").output().map_err(|error| {
            Error::said(Exit::Io, format!("`ssh` cannot be started: {error}"))
                .and("install the OpenSSH client; on Debian: apt-get install openssh-client")
        })?;
        let knows_remote_command =
            !matches!(version.stderr.strip_prefix(b"OpenSSH_7."), Some([b'0'..=b'5', ..]));
        if let Some((path, Err(error))) = config.as_ref().map(|path| (path, std::fs::File::open(path))) {
            return Err(Error::io(path.display(), &error));
        }
        Ok(Self { user, config, knows_remote_command, sockets: OnceLock::new(), jumps: Mutex::default() })
    }

    fn socket(&self, name: &str) -> Option<PathBuf> {
        // The path of a socket has at most 104 bytes, and `TMPDIR` can be longer. Windows has no control sockets.
        let create =
            || tempfile::Builder::new().prefix("rancher-gen-").tempdir_in("/tmp").ok().filter(|_| cfg!(unix));
        Some(self.sockets.get_or_init(create).as_ref()?.path().join(name))
    }

    /// Returns `ssh` with the options that every connection has.
    fn program(&self, user: Option<&str>) -> Command {
        let mut ssh = Command::new("ssh");
        if let Some(config) = &self.config {
            ssh.arg("-F").arg(config);
        }
        ssh.args(OPTIONS.iter().flat_map(|option| ["-o", option]));
        if self.knows_remote_command {
            // ssh would refuse our command beside one from the user's configuration.
            ssh.args(["-o", "RemoteCommand=none"]);
        }
        ssh.args(self.user.as_deref().or(user).into_iter().flat_map(|user| ["-l", user]));
        ssh
    }

    pub(super) fn configured(&self, destination: &str) -> Option<(String, u16)> {
        let printed = self.program(None).args(["-G", destination]).output().ok()?.stdout;
        let printed = String::from_utf8_lossy(&printed);
        let value = |key| printed.lines().find_map(|line| line.strip_prefix(key));
        Some((value("hostname ")?.to_owned(), value("port ")?.parse().ok()?))
    }

    /// Returns the option that leads through a jump host.
    ///
    /// `-J` would pass none of our options on, and open a connection for each node. sshd drops connections while more
    /// than ten of them log in (sshd_config(5), `MaxStartups`), so all nodes share one.
    fn proxy(&self, jump: &str, reconnects: bool) -> String {
        let mut proxy = self.program(None);
        let socket = (!reconnects).then(|| {
            let mut jumps = locked(&self.jumps);
            let name = format!("jump-{}", jumps.len());
            jumps.entry(jump.to_owned()).or_insert_with(|| self.connect(jump, &name)).clone()
        });
        proxy.args(["-o", "ControlMaster=no", "-S"]).arg(socket.flatten().unwrap_or_else(|| "none".into()));
        let mut words = proxy.get_args().map(|word| quoted(&word.to_string_lossy()).replace('%', "%%"));
        format!("ProxyCommand=ssh {} -W %h:%p {}", words.join(" "), quoted(jump))
    }

    /// Opens a connection in the background, and returns its socket. If that fails, the next `ssh` reports the reason.
    fn connect(&self, jump: &str, name: &str) -> Option<PathBuf> {
        let (socket, mut ssh) = (self.socket(name)?, self.program(None));
        ssh.args(SHARED).arg(&socket).args(["-f", "-N", jump]);
        run_silently(&mut ssh)?;
        Some(socket)
    }

    /// Returns `ssh` with all arguments but the remote command. `mode` has the options that say what its streams are.
    fn command(&self, host: &Host, reconnects: bool, mode: &[&str]) -> Command {
        let mut ssh = self.program(host.user);
        match (!reconnects).then(|| self.socket(&host.address.to_string())).flatten() {
            Some(socket) => ssh.args(SHARED).arg(socket),
            None => ssh.args(["-o", "ControlPath=none"]),
        };
        if let Some(jump) = &host.jump {
            // Only the bastion's own firewall needs a new connection to the bastion.
            ssh.arg("-o").arg(self.proxy(jump, reconnects && host.is_bastion));
        }
        ssh.args(mode).arg(&host.destination);
        ssh
    }

    fn start(&self, host: &Host, script: &str, reconnects: bool, input: Stdio) -> Result<Child, String> {
        let mut ssh = self.command(host, reconnects, &["-T"]);
        ssh.arg(login::command(script, &[1, 2]));
        launch(ssh.stdin(input).stdout(Stdio::piped()).stderr(Stdio::piped()))
    }
}

impl Connection for Ssh {
    fn run(&self, host: &Host, script: &Script<'_>) -> Result<Output, String> {
        let child = self.start(host, &script.text, script.reconnects, Stdio::piped())?;
        finish(host, child, script.input, script.on_line)
    }

    fn run_promptly(&self, host: &Host, script: &Script<'_>) -> Result<Output, String> {
        let child = self.start(host, &script.text, script.reconnects, Stdio::piped())?;
        // The shared connection has the pipes too, so it has to end.
        let disconnect = || _ = self.socket(&host.address.to_string()).map(|socket| close(&socket));
        finish_unless_silent(host, child, script.input, script.on_line, Some(&disconnect))
    }

    fn pipe(&self, from: (&Host, &str), to: (&Host, &str), _: &str) -> Result<[Output; 2], String> {
        let mut sender = self.start(from.0, from.1, false, Stdio::null())?;
        if let Err(printed) = sender.stdout.as_mut().map_or(Ok(()), login::skip_greeting) {
            sender.stdout = None;
            let stderr = not_started(&printed, &finish(from.0, sender, &[], &|_| {})?.stderr);
            return Ok([Output { stderr, ..Output::default() }, Output::default()]);
        }
        let receiver =
            self.start(to.0, to.1, false, sender.stdout.take().map_or_else(Stdio::null, Stdio::from));
        let received = receiver.and_then(|receiver| finish(to.0, receiver, &[], &|_| {}));
        let sent = finish(from.0, sender, &[], &|_| {});
        Ok([sent?, received?])
    }

    fn feed(&self, host: &Host, script: &str, input: std::fs::File) -> Result<Output, String> {
        finish(host, self.start(host, script, false, input.into())?, &[], &|_| {})
    }

    fn attach(&self, host: &Host, script: &str, input: Stdio, has_terminal: bool) -> Result<Child, String> {
        let mut ssh = self.command(host, true, &[if has_terminal { "-t" } else { "-T" }]);
        if has_terminal {
            return launch(ssh.arg(login::command(script, &[])).stdin(input));
        }
        let mut child = launch(ssh.arg(login::command(script, &[1])).stdin(input).stdout(Stdio::piped()))?;
        let Some(Err(printed)) = child.stdout.as_mut().map(login::skip_greeting) else { return Ok(child) };
        let _ = child.wait();
        Err(not_started(&printed, ""))
    }

    fn tunnel(&self, host: &Host, server: SocketAddr) -> Result<Child, String> {
        launch(
            self.command(host, false, &["-W", &server.to_string()])
                .stdin(Stdio::piped())
                .stdout(Stdio::piped()),
        )
    }
}

impl Drop for Ssh {
    fn drop(&mut self) {
        let Some(Some(folder)) = self.sockets.get() else { return };
        let sockets: Vec<_> = std::fs::read_dir(folder).into_iter().flatten().flatten().collect();
        on_all(&sockets, |socket| close(&socket.path()));
    }
}

fn close(socket: &Path) -> Option<ExitStatus> {
    run_silently(Command::new("ssh").args(["-F", "none", "-O", "exit", "-S"]).arg(socket).arg("node"))
}

fn launch(ssh: &mut Command) -> Result<Child, String> {
    spawn(ssh).map_err(|error| format!("`ssh` cannot be started: {error}"))
}

fn run_silently(ssh: &mut Command) -> Option<ExitStatus> {
    spawn(ssh.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null())).ok()?.wait().ok()
}

/// Describes a login that ended before the script, for example because of sudo or a forced command.
fn not_started(stdout: &str, stderr: &str) -> String {
    let printed = format!("{}\n{stderr}", stdout.trim());
    match printed.trim() {
        "" => "the command was not started".to_owned(),
        printed => format!("the command was not started: {printed}"),
    }
}

/// Feeds a running `ssh`, and waits until it ends.
fn finish(host: &Host, child: Child, input: &[u8], on_line: &dyn Fn(&str)) -> Result<Output, String> {
    finish_unless_silent(host, child, input, on_line, None)
}

/// With `disconnect`, it gives up if the script has not started after [`PROMPT_LOGIN`].
fn finish_unless_silent(
    host: &Host,
    mut child: Child,
    input: &[u8],
    on_line: &dyn Fn(&str),
    disconnect: Option<&(dyn Fn() + Sync)>,
) -> Result<Output, String> {
    let mut is_silent = false;
    let (mut stdout, mut stderr) = (String::new(), Vec::new());
    let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
    let started = std::thread::scope(|scope| {
        // A script that ends early closes the pipe. Its exit code tells more than that error.
        scope.spawn(|| pipes.0.map(|mut pipe| pipe.write_all(input)));
        scope.spawn(|| pipes.2.map(|mut pipe| pipe.read_to_end(&mut stderr)));
        let (during_login, end_of_login) = mpsc::channel::<()>();
        if let Some(disconnect) = disconnect {
            let (child, is_silent) = (&mut child, &mut is_silent);
            scope.spawn(move || {
                *is_silent = end_of_login.recv_timeout(PROMPT_LOGIN) == Err(RecvTimeoutError::Timeout);
                if *is_silent {
                    let _ = child.kill();
                    disconnect();
                }
            });
        }
        let Some(mut pipe) = pipes.1.map(BufReader::new) else { return Ok(()) };
        login::skip_greeting(&mut pipe)?;
        drop(during_login);
        for line in pipe.split(b'\n').map_while(Result::ok) {
            let line = String::from_utf8_lossy(&line);
            on_line(&line);
            stdout.extend([&*line, "\n"]);
        }
        Ok::<(), String>(())
    });
    let status = child.wait().map_err(|error| format!("`ssh` failed: {error}"))?;
    if is_silent {
        let seconds = PROMPT_LOGIN.as_secs();
        return Err(format!("no login within {seconds} s. It can be off or cut off, or its disk can hang"));
    }
    let stderr = login::without_greeting(&String::from_utf8_lossy(&stderr)).replace('\r', "");
    if status.code().is_none_or(|code| code == NO_CONNECTION) {
        return Err(reason(host, &stderr));
    }
    Ok(match started {
        Ok(()) => Output { succeeded: status.success(), stdout, stderr },
        Err(printed) => Output { stderr: not_started(&printed, &stderr), ..Output::default() },
    })
}

/// Returns the last words of `ssh`, with the remedy for the usual first mistakes.
fn reason(host: &Host, stderr: &str) -> String {
    let lines: Vec<&str> = stderr.lines().filter(|line| !line.trim().is_empty()).collect();
    let said = lines[lines.len().saturating_sub(2)..].join(" ");
    let address = &host.destination;
    if stderr.contains("Host key verification failed") {
        format!("{said} Log in once with `ssh {address}`, and check its key")
    } else if stderr.contains("Permission denied") {
        format!("{said} Choose the user with --user, and add the key to your agent or to ~/.ssh/config")
    } else if said.is_empty() {
        "the connection ended".to_owned()
    } else {
        said
    }
}
