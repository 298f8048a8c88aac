//! What `init --from` warns of on a new server. After a deployment, `status` asks the same.

use super::host::Remote;
use crate::remote::Script;
use crate::template::built_in_file;

const QUESTIONS: &str = r#"
export LC_ALL=C PATH="$PATH:/usr/local/sbin:/usr/sbin:/sbin"
if sshd_accepts_passwords; then echo passwords; fi
if has_unsynchronised_clock; then echo clock; fi
waiting_security_updates | sed 's/^/update /'
"#;

/// Returns the warnings about a host, which has this name in the topology.
pub(super) fn warnings(remote: &Remote, node: &str) -> Vec<String> {
    let script = Script::new(built_in_file("node/facts/upkeep.sh").to_owned() + QUESTIONS);
    let answers = match remote.connection.run(&remote.host, &script) {
        Ok(output) => output.stdout,
        Err(reason) => {
            return vec![format!("{node}: sshd, the clock and updates were not checked: {reason}")];
        }
    };
    let mut warnings = Vec::new();
    if answers.lines().any(|line| line == "passwords") {
        warnings.push(format!(
            "{node}: sshd accepts passwords, and this file opens its port to the internet. Check that your key works, write \
             `PasswordAuthentication no` and `KbdInteractiveAuthentication no` into /etc/ssh/sshd_config.d/00-keys.conf, and reload sshd"
        ));
    }
    if answers.lines().any(|line| line == "clock") {
        warnings.push(format!(
            "{node}: the clock is not synchronised, and certificates and backups depend on it. To see why, run there: timedatectl"
        ));
    }
    let packages: Vec<&str> = answers.lines().filter_map(|line| line.strip_prefix("update ")).collect();
    if let Some(first) = packages.first() {
        warnings.push(format!(
            "{node}: packages with a security update: {}, such as {first}. To install them, run there: apt-get dist-upgrade",
            packages.len()
        ));
    }
    warnings
}
