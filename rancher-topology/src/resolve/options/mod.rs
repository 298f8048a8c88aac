//! Resolves and checks the values of container options.

mod places;
mod plain;
mod secrets;
mod sysctls;
mod words;

pub(super) use words::{are_volume_modes, is_volume_name};

use super::Resolver;
use crate::diagnostic::{Diagnostic, Edit, Span, nearest};
use crate::document::{self, Spanned};
use crate::scalar::{Duration, FileOwner, Memory, Name, Ulimit};
use crate::topology::{ContainerOptions, Known};

/// The smallest memory limit that Docker accepts.
const LEAST_MEMORY: Memory = Memory { bytes: 6 << 20 };

impl Resolver<'_> {
    pub(super) fn options(&mut self, name: &Spanned<Name>, spec: &document::Service) -> ContainerOptions {
        self.check_memory(spec);
        let is_platform =
            |text: &str| matches!(text.split('/').count(), 2 | 3) && text.split('/').all(words::is_plain);
        let on_node = "write the absolute path of a file on the node; or move the variables to `environment`, and \
                       write each password as `{secret: NAME}`";
        let security = "write `no-new-privileges`, `apparmor:PROFILE`, `label:OPTION`, `seccomp:unconfined` or \
                        `seccomp:/FILE/ON/THE/NODE`";
        ContainerOptions {
            entrypoint: self.entrypoint(name, spec),
            hostname: spec.hostname.as_ref().map(|text| text.trim().to_owned()),
            env_files: self.checked("env-file", &spec.env_file, |path| path.starts_with('/'), on_node),
            cap_add: self.capabilities(&spec.cap_add),
            cap_drop: self.capabilities(&spec.cap_drop),
            security_opt: self.checked(
                "security-opt",
                &spec.security_opt,
                words::is_security_option,
                security,
            ),
            read_only: spec.read_only.as_ref().is_some_and(|flag| flag.value),
            mem_limit: spec.mem_limit.as_deref().copied(),
            mem_reservation: spec.mem_reservation.as_deref().copied(),
            shm_size: spec.shm_size.as_deref().copied(),
            cpus: spec.cpus.as_deref().copied(),
            ulimits: self.ulimits(spec),
            sysctls: self.sysctls(spec),
            extra_hosts: self.extra_hosts(&spec.extra_hosts),
            member_hosts: 0,
            remote_hosts: Vec::new(),
            secret_labels: spec.secret_labels.keys().map(|key| key.value.clone()).collect(),
            stop_signal: spec.stop_signal.as_ref().and_then(|signal| {
                let name = format!("SIG{}", signal.trim().to_ascii_uppercase().trim_start_matches("SIG"));
                self.one_of("stop signal", name, signal.span, words::SIGNALS)
            }),
            stop_grace_period: spec.stop_grace_period.as_ref().and_then(|time| self.grace_period(time)),
            platform: self
                .checked(
                    "platform",
                    spec.platform.as_slice(),
                    is_platform,
                    "write `linux/amd64` or `linux/arm64`",
                )
                .pop(),
            runtime: self
                .checked(
                    "runtime",
                    spec.runtime.as_slice(),
                    words::is_plain,
                    "write a name that `docker info` lists",
                )
                .pop(),
            secrets: self.secret_files(spec),
            volume_owner: self.volume_owner(spec),
            needed_open_files: None,
            container_name: spec.container_name.as_deref().filter(|own| **own != name.value).cloned(),
            aliases: spec.aliases.iter().map(|alias| alias.value.clone()).collect(),
            addresses: self
                .checked(
                    "address",
                    &spec.address,
                    plain::is_address,
                    "write an IPv4 or IPv6 address: `172.22.1.254`",
                )
                .iter()
                .flat_map(|address| address.parse())
                .collect(),
            restart_limit: spec.restart_limit.as_deref().copied().filter(|limit| *limit > 0),
            without_health_check: spec.health.as_ref().is_some_and(|health| health.is_off()),
            plain: self.plain_options(spec),
        }
    }

    fn volume_owner(&mut self, spec: &document::Service) -> Option<Known<FileOwner>> {
        if spec.volume_owner.is_some() {
            return Some(self.owner(spec.volume_owner.as_ref(), spec));
        }
        let user = spec.user.as_ref()?.trim().parse::<FileOwner>().ok()?;
        let has_folder = spec.volumes.iter().any(|volume| volume.starts_with('/'));
        (has_folder && user.name().is_none() && user != FileOwner::default())
            .then(|| Known::or(None, || user, "the user of the containers has to write to the folders"))
    }

    fn wrong_option(&mut self, span: Span, message: impl Into<String>, help: impl Into<String>) {
        self.error(Diagnostic::error("wrong-value", message, span).help(help));
    }

    /// Returns the valid values without duplicates, which Compose rejects, and reports the other values.
    fn checked(
        &mut self,
        key: &str,
        values: &[Spanned<String>],
        is_valid: impl Fn(&str) -> bool,
        help: &str,
    ) -> Vec<String> {
        let mut valid = indexmap::IndexSet::new();
        for value in values {
            let text = value.trim();
            if is_valid(text) && !text.contains(char::is_control) {
                valid.insert(text.to_owned());
            } else {
                self.wrong_option(
                    value.span,
                    format!("`{}` is not valid in `{key}`", text.escape_debug()),
                    help,
                );
            }
        }
        valid.into_iter().collect()
    }

    /// Returns `word` if it is in the space-separated list `known`.
    fn one_of(&mut self, what: &str, word: String, span: Span, known: &str) -> Option<String> {
        if known.split(' ').any(|other| other == word) {
            return Some(word);
        }
        let error =
            Diagnostic::error("unknown-word", format!("unknown {what} `{}`", word.escape_debug()), span);
        self.error(match nearest(&word, known.split(' ')) {
            Some(near) => {
                error.help(format!("did you mean `{near}`?")).suggest(vec![Edit::replace(span, near)])
            }
            None => error.help(format!("valid values: {}", known.replace(' ', ", "))),
        });
        None
    }

    fn entrypoint(&mut self, name: &Spanned<Name>, spec: &document::Service) -> Option<Vec<String>> {
        let written = spec.entrypoint.as_ref()?;
        self.check_arguments(&Spanned::new(name.value.clone(), written.span), written);
        if written.iter().any(|word| !word.is_empty()) {
            return Some(written.value.clone());
        }
        if spec.command.is_empty() && !self.lost.values {
            let help = "add `command`: an `entrypoint` also removes the command of the image";
            self.wrong_option(written.span, "the container has no program to run", help);
        }
        Some(Vec::new())
    }

    /// Checks the command of a health check. `name` has the location of the check.
    pub(super) fn check_health_command(&mut self, name: &Spanned<Name>, arguments: &[String]) {
        self.check_arguments(name, arguments);
        if matches!(arguments.first().map(|word| word.trim()), None | Some("" | "NONE" | "CMD-SHELL")) {
            let help = "write a list of arguments or one shell script, or remove `health`";
            self.wrong_option(name.span, "the health check has no program to run", help);
        }
    }

    fn check_arguments(&mut self, name: &Spanned<Name>, arguments: &[String]) {
        self.check_command(name, arguments);
        self.without_nul("command", name.span, arguments);
        let is_variable = |rest: &str| {
            rest.starts_with(|c: char| c.is_ascii_alphabetic() || "{(".contains(c)) && !rest.starts_with("{{")
        };
        if arguments.iter().any(|word| word.split("$$").skip(1).any(is_variable)) {
            let help = "write one `$`: unlike Compose, a topology file passes it on unchanged";
            self.wrong_option(name.span, "a shell would read `$$` as its process id", help);
        }
    }

    fn capabilities(&mut self, written: &[Spanned<String>]) -> Vec<String> {
        let known = written.iter().filter_map(|one| {
            let name = one.trim().to_ascii_uppercase().trim_start_matches("CAP_").to_owned();
            self.one_of("capability", name, one.span, words::CAPABILITIES)
        });
        known.collect::<indexmap::IndexSet<_>>().into_iter().collect()
    }

    fn check_memory(&mut self, spec: &document::Service) {
        for limit in
            spec.mem_limit.iter().chain(&spec.mem_reservation).filter(|limit| limit.value < LEAST_MEMORY)
        {
            let message = format!("{} bytes are below Docker's minimum of {LEAST_MEMORY}", limit.bytes);
            self.wrong_option(limit.span, message, "write a larger amount, with its unit: `512m`");
        }
        if let (Some(limit), Some(reserved)) = (&spec.mem_limit, &spec.mem_reservation)
            && reserved.value > limit.value
        {
            let help = format!("write `{}` or less", limit.value);
            self.wrong_option(reserved.span, "`mem-reservation` is above `mem-limit`", help);
        }
    }

    /// Rounds up to seconds, which are Docker's unit.
    fn grace_period(&mut self, time: &Spanned<Duration>) -> Option<Duration> {
        if time.milliseconds > 24 * 3_600_000 {
            self.wrong_option(time.span, "`stop-grace-period` is too long", "write `24h` or less");
            return None;
        }
        Some(Duration { milliseconds: time.milliseconds.next_multiple_of(1_000) })
    }

    pub(super) fn ulimit_name(&mut self, name: String, span: Span) -> Option<String> {
        self.one_of("ulimit", name, span, words::ULIMITS)
    }

    fn ulimits(&mut self, spec: &document::Service) -> Vec<(String, Ulimit)> {
        let mut all: Vec<(String, Ulimit)> = Vec::new();
        for (key, limit) in &spec.ulimits {
            let Some(name) = self.ulimit_name(key.to_ascii_lowercase(), key.span) else {
                continue;
            };
            if all.iter().any(|(other, _)| *other == name) {
                self.wrong_option(key.span, format!("`{name}` is set twice"), "keep one of them");
            } else if name == "nofile" && limit.hard == -1 {
                // Source: setrlimit(2), EPERM above `fs.nr_open`.
                self.wrong_option(key.span, "Linux always limits open files", "write `nofile: 1048576`");
            }
            all.push((name, *limit));
        }
        all
    }

    fn extra_hosts(&mut self, written: &[Spanned<String>]) -> Vec<(String, String)> {
        let mut all = indexmap::IndexMap::new();
        for entry in written {
            let Some((name, address)) = words::extra_host(entry) else {
                let message = format!("`{}` is not a host name with an address", entry.escape_debug());
                self.wrong_option(
                    entry.span,
                    message,
                    "write `NAME:10.0.1.10`, or `NAME:host-gateway` for the node",
                );
                continue;
            };
            if all.insert(name, address).is_some() {
                self.wrong_option(entry.span, "this host name has two entries", "keep one of them");
            }
        }
        all.into_iter().collect()
    }
}
