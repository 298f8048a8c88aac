//! Questions to the user, and the advice after Ctrl-C.

use std::io::{BufRead as _, BufReader, IsTerminal as _};
use std::sync::{Mutex, mpsc};
use std::time::Duration;

use crate::exit::Exit;

use crate::cli::remote::locked;
use crate::cli::{Failure, tell};

/// The text for an interruption at this time.
static ADVICE: Mutex<String> = Mutex::new(String::new());

/// The nodes are locked during a question, so it has a time limit.
const MINUTES_TO_ANSWER: u64 = 5;

/// Asks on the terminal, because the standard input can have carried the secrets.
pub(super) fn confirm(question: &str) -> Result<bool, Failure> {
    let terminal = std::fs::File::open(if cfg!(windows) { "CONIN$" } else { "/dev/tty" });
    let Some(terminal) = terminal.ok().filter(|_| std::io::stderr().is_terminal()) else {
        return Err(Failure::said(
            Exit::Usage,
            "nothing was changed, because there is no terminal to confirm it",
        )
        .and("to go on without a question, add --yes"));
    };
    tell(&format!("{question} [y/N] "));
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let mut line = String::new();
        let _ = sender.send(BufReader::new(terminal).read_line(&mut line).map(|_| line));
    });
    let Ok(answer) = receiver.recv_timeout(Duration::from_secs(MINUTES_TO_ANSWER * 60)) else {
        tell("\n");
        let problem = format!(
            "nothing was changed, because the question had no answer for {MINUTES_TO_ANSWER} minutes"
        );
        return Err(Failure::said(Exit::No, problem));
    };
    let answer = answer.map_err(|error| Failure::io("the terminal", &error))?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Returns true if the terminal does not echo its input, as during a prompt for a password.
pub(super) fn hides_input() -> bool {
    use rustix::termios::{LocalModes, tcgetattr};

    tcgetattr(std::io::stderr()).is_ok_and(|settings| !settings.local_modes.contains(LocalModes::ECHO))
}

/// From now on, SIGINT and SIGTERM print this text before they end the program.
///
/// The locks stay, because a node can still be working on its step.
pub(in crate::cli) fn on_interruption(advice: String) {
    let earlier = std::mem::replace(&mut *locked(&ADVICE), advice);
    if earlier.is_empty() {
        watch_signals();
    }
}

fn watch_signals() {
    use signal_hook::consts::{SIGINT, SIGTERM};

    let Ok(mut signals) = signal_hook::iterator::Signals::new([SIGINT, SIGTERM]) else { return };
    std::thread::spawn(move || {
        for signal in signals.forever() {
            // Ctrl-C also ends `ssh`. Other threads must not report that as a failure of the nodes.
            let _stderr = std::io::stderr().lock();
            tell(&format!("\ninterrupted: {}\n", locked(&ADVICE)));
            let _ = signal_hook::low_level::emulate_default_handler(signal);
        }
    });
}
