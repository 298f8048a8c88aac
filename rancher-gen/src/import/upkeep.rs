//! What `init --from` warns of on a new server. The first deployment corrects them, and `status` asks again.

use super::host::Remote;
use crate::remote::Script;
use crate::template::built_in_file;

const QUESTIONS: &str = r#"
export LC_ALL=C PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
if command -v sshd >/dev/null; then sshd_accepts_passwords; echo "passwords $?"; fi
if has_unsynchronised_clock; then echo clock; fi
set -o pipefail
waiting_security_updates | sed 's/^/update /'
"#;

/// Returns the warnings about a host, which has this name in the topology.
pub(super) fn warnings(remote: &Remote, node: &str) -> Vec<String> {
    let script = Script::new(built_in_file("node/facts/upkeep.sh").to_owned() + QUESTIONS);
    let output = match remote.connection.run(&remote.host, &script) {
        Ok(output) => output,
        Err(reason) => {
            return vec![format!("{node}: sshd, the clock and updates were not checked: {reason}")];
        }
    };
    let answers = output.stdout;
    let mut warnings = Vec::new();
    if answers.lines().any(|line| line == "passwords 0") {
        warnings.push(format!(
            "{node}: sshd accepts passwords, and this file opens its port to the internet. `deploy` tries to turn them off, and \
             proves a login with your key"
        ));
    }
    if answers.lines().any(|line| line == "passwords 2") {
        warnings.push(format!(
            "{node}: it is unknown whether sshd accepts passwords. To see why, run there: sshd -T"
        ));
    }
    if answers.lines().any(|line| line == "clock") {
        warnings.push(format!(
            "{node}: the clock is not synchronised, and certificates and backups depend on it. `deploy` starts a time service if none runs"
        ));
    }
    let packages: Vec<&str> = answers.lines().filter_map(|line| line.strip_prefix("update ")).collect();
    if let Some(first) = packages.first() {
        warnings.push(format!(
            "{node}: packages with a security update: {}, such as {first}. To install them, run there: apt-get dist-upgrade",
            packages.len()
        ));
    }
    if !output.succeeded {
        let reason = output.stderr.lines().last().unwrap_or("apt has failed or taken too long");
        warnings.push(format!("{node}: the check of sshd, the clock and updates is incomplete: {reason}"));
    }
    warnings
}
