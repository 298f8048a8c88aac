//! Resolves the keys of a host process, and rejects keys that have no effect on its kind of service.

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Environment, Naming, OnChange, Restart, Spanned};
use crate::scalar::FileOwner;
use crate::topology::sandbox::KNOWN_UNITS;
use crate::topology::{Known, Logging, Process, Runtime, Service, ServiceNetwork, StartedBy, contains};

/// The types of units that are not services. Source: systemd.unit(5).
const OTHER_UNITS: [&str; 10] =
    ["automount", "device", "mount", "path", "scope", "slice", "socket", "swap", "target", "timer"];

/// Units that a login needs. A host process starts only after the firewall, and stops when it leaves the topology.
const FOR_LOGIN: [&str; 7] =
    ["ssh", "sshd", "dbus", "network", "networking", "NetworkManager", "amazon-ssm-agent"];

impl Resolver<'_> {
    /// Turns a service with `unit` or `run` into a host process.
    pub(super) fn with_process(&mut self, mut service: Service, spec: &document::Service) -> Service {
        self.check_kind(&service, spec);
        let unit = match (&spec.unit, &spec.run) {
            (None, None) => return service,
            (Some(unit), _) => {
                // systemd refuses `Restart=always` in a unit of the type `oneshot` (systemd.service(5)).
                service.restart =
                    Known::or(spec.restart, || Restart::OnFailure, "a process that fails should start again");
                self.unit(unit)
            }
            (None, Some(run)) => {
                service.restart =
                    Known::or(spec.restart, Restart::default, "the process should keep running");
                service.command.clone_from(&run.0);
                self.check_run(&service, run.span);
                format!("rancher-gen-run@{}.service", service.name)
            }
        };
        self.check_process(&service, spec);
        let on_change = spec.on_change.as_ref().map(|way| way.value);
        service.runtime = Runtime::Process(Process {
            unit,
            is_packaged: spec.unit.is_some(),
            packages: spec.packages.iter().map(|package| self.package(package)).collect(),
            on_change: Known::or(on_change, OnChange::default, "not every program can reload its files"),
            data: spec.data.iter().map(|folder| self.data_folder(folder)).collect(),
            is_in_pods: false,
        });
        service.network = ServiceNetwork::Host;

        service.started_by = StartedBy::Person;
        service.publish.clear();
        service.logging = Known::stated(Logging::default());
        service.quorum =
            Known::or(spec.quorum, Default::default, "the processes need no consensus, so one is enough");
        service.active_passive =
            Known::or(spec.active_passive, || false, "all processes are active at the same time");
        service
    }

    fn check_kind(&mut self, service: &Service, spec: &document::Service) {
        let name = &service.name;
        let kinds = [
            ("image", spec.has_image().then_some(spec.image.span)),
            ("build", first(&spec.build).filter(|_| !spec.has_image())),
            ("unit", first(&spec.unit)),
            ("run", first(&spec.run)),
        ];
        let mut kinds = kinds.into_iter().filter_map(|(key, span)| Some((key, span?)));
        let Some((one, place)) = kinds.next() else { return };
        if let Some((other, span)) = kinds.next() {
            return self.error(
                Diagnostic::error("service-kind", format!("`{name}` has both `{one}` and `{other}`"), span)
                    .also(place, format!("`{one}` is set here"))
                    .help("keep one: `image` for a container, `unit` for the unit of a package, `run` for a command"),
            );
        }
        let (kind, keys) = if spec.is_container() {
            ("container", process_keys(spec))
        } else {
            ("host process", container_keys(spec, service.span, Self::has_sandbox(spec)))
        };
        for (key, span, help) in keys {
            let Some(span) = span else { continue };
            let message = format!("`{key}` has no effect on the {kind} `{name}`");
            self.error(Diagnostic::error("service-kind", message, span).help(help));
        }
    }

    fn has_sandbox(spec: &document::Service) -> bool {
        let is_known = |unit: &str| {
            KNOWN_UNITS.contains(&format!("{}.service", unit.trim().trim_end_matches(".service")).as_str())
        };
        spec.unit.as_ref().is_none_or(|unit| is_known(unit))
    }

    fn invalid(&mut self, value: &Spanned<String>, what: &str, help: &str) {
        let message = format!("`{}` is not a valid {what}", value.escape_debug());
        self.error(Diagnostic::error("wrong-value", message, value.span).help(help));
    }

    pub(super) fn user(&mut self, user: &Spanned<String>) -> String {
        if user.trim().parse::<FileOwner>().is_err() {
            self.invalid(
                user,
                "user",
                "write a name or a number, with an optional group: `postgres` or `\"999:999\"`",
            );
        }
        user.trim().to_owned()
    }

    fn unit(&mut self, unit: &Spanned<String>) -> String {
        let name = unit.trim();
        let name = name.trim_suffix(".service");
        let is_other = name.rsplit_once('.').is_some_and(|(_, kind)| OTHER_UNITS.contains(&kind));
        if !is_word(name, "_.@-") || name.ends_with('@') || name.matches('@').count() > 1 || is_other {
            self.invalid(
                unit,
                "service unit",
                "write the name of one service, as in `etcd` or `postgresql@15-main`",
            );
        } else if FOR_LOGIN.contains(&name) || name.starts_with("systemd-") {
            self.invalid(unit, "unit for a host process", "remove the service: a failed firewall or an uninstall would stop this unit and could lock you out");
        } else if name.starts_with("rancher-gen-") {
            self.invalid(
                unit,
                "unit for a host process",
                "remove the service: the rendered files already manage this unit",
            );
        }
        format!("{name}.service")
    }

    fn package(&mut self, package: &Spanned<String>) -> String {
        let name = package.trim();
        // `apt-get install NAME-` removes the package (apt-get(8)).
        if !is_word(name, "_.+-") || name.ends_with('-') {
            self.invalid(
                package,
                "package name",
                "write a list of names without versions: `[etcd-server, etcd-client]`",
            );
        }
        name.to_owned()
    }

    fn data_folder(&mut self, folder: &Spanned<String>) -> String {
        let path = folder.trim().trim_end_matches('/');
        let is_plain = |rest: &str| rest.split('/').all(|part| !matches!(part, "" | "." | ".."));
        if !path.strip_prefix('/').is_some_and(is_plain)
            || path.contains(|c: char| c.is_control() || c == ':')
        {
            self.invalid(
                folder,
                "data folder",
                "write an absolute path without `..` or a colon: `/var/lib/agent`",
            );
        }
        path.to_owned()
    }

    fn check_run(&mut self, service: &Service, span: Span) {
        self.check_command(&Spanned::new(service.name.clone(), span), &service.command);
        self.without_nul("command", span, &service.command);
        let program = service.command.first().cloned().unwrap_or_default();
        let is_path =
            program.strip_prefix('/').is_some_and(|rest| is_word(rest, "_.+@-/") && !rest.ends_with('/'));
        if !is_path && !is_word(&program, "_.+-") {
            let help =
                "begin with a name or an absolute path, without spaces: `run: [/usr/bin/agent, --verbose]`";
            self.invalid(&Spanned::new(program, span), "program", help);
        }
    }

    fn check_process(&mut self, service: &Service, spec: &document::Service) {
        if let Some(scale) = spec.scale.as_ref().filter(|_| service.placement.len() > service.eligible) {
            let message = format!("`{}` would run twice on a node", service.name);
            self.error(
                Diagnostic::error("instance-count", message, scale.span)
                    .why("a unit runs once on a node")
                    .help(format!("write at most `scale: {}`, or add nodes", service.eligible)),
            );
        }
        // systemd ignores other variables. Source: `env_name_is_valid` and `env_value_is_valid` in its `env-util.c`.
        for (name, value) in &spec.environment {
            let is_known = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '=');
            if !name.chars().all(is_known) || name.starts_with(|c: char| c.is_ascii_digit()) {
                let message = format!("systemd does not pass on the variable `{}`", name.value);
                self.error(
                    Diagnostic::error("variable-name", message, name.span)
                        .help("use only letters, digits and `_`, and do not begin with a digit"),
                );
            }
            if let Environment::Literal(text) = &value.value
                && text.contains(|c: char| c.is_control() && !matches!(c, '\n' | '\t' | '\0'))
            {
                let help = "remove the control characters, or put the text into `files`";
                self.invalid(&Spanned::new(text.clone(), value.span), "value for a host process", help);
            }
        }
        let files = spec.files.iter().map(|file| &file.path);
        for path in files.chain(spec.certificate.iter().map(|own| &own.folder)) {
            if is_of_installer(path) {
                self.invalid(
                    path,
                    "path for a host process",
                    "choose another path: this one belongs to `install.sh`",
                );
            }
        }
    }
}

/// Returns whether `install.sh` writes this path. Other drop-ins for the rendered units are free.
fn is_of_installer(path: &str) -> bool {
    ["/etc/rancher-gen", "/var/lib/rancher-gen"].iter().any(|own| contains(own, path))
        || path.strip_prefix("/etc/systemd/system/").is_some_and(|name| {
            name.ends_with(Process::DROP_IN)
                || name.ends_with(Process::DATA_DROP_IN)
                || (name.starts_with("rancher-gen-") && !name.contains('/'))
        })
}

/// A key, its location if it is written, and the advice for the other kind of service.
type Written = (&'static str, Option<Span>, &'static str);

fn process_keys(spec: &document::Service) -> Vec<Written> {
    vec![
        ("packages", first(&spec.packages), "remove the key, and install the packages in the image"),
        (
            "on-change",
            first(&spec.on_change),
            "remove the key: a container gets its changed files by a restart",
        ),
        ("data", first(&spec.data), "mount the folder: `volumes: /srv/data:/data`"),
    ]
}

fn container_keys(spec: &document::Service, name: Span, has_sandbox: bool) -> Vec<Written> {
    let remove = "remove the key";
    let network = "remove the key: a host process uses the network of its node";
    let ports = "list the ports under `listen`";
    vec![
        (
            "command",
            (!spec.command.is_empty()).then_some(name),
            "write the whole command as `run`, without `unit`",
        ),
        ("naming", (spec.naming != Naming::Plain).then_some(name), remove),
        ("started-by", first(&spec.started_by), "remove the key: systemd starts a host process"),
        ("network", spec.network.as_ref().and_then(first), network),
        ("network-of", first(&spec.network_of), network),
        ("publish", first(&spec.publish), ports),
        ("expose", first(&spec.expose), ports),
        ("volumes", first(&spec.volumes), "remove the key, and list the folders with data under `data`"),
        ("tmpfs", first(&spec.tmpfs), remove),
        ("assets", first(&spec.assets), "remove the key: assets come from an image"),
        ("logging", first(&spec.logging), "remove the key: a host process writes to the journal"),
        (
            "privileged",
            (spec.privileged && !has_sandbox).then_some(name),
            "remove the key, and write `user: root` if the process needs it",
        ),
        ("stdin", spec.stdin.then_some(name), remove),
    ]
}

/// Returns the location of the first value.
pub(super) fn first<'v, T: 'v>(values: impl IntoIterator<Item = &'v Spanned<T>>) -> Option<Span> {
    values.into_iter().next().map(|value| value.span)
}

/// Returns whether `text` begins with a letter or digit, and has no other characters than these and `signs`.
fn is_word(text: &str, signs: &str) -> bool {
    text.len() <= 200
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || signs.contains(c))
}
