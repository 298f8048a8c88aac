//! The arguments of Kamal's `docker run`: the command, variables, labels and further options.

use rancher_topology::document::compose::{Support, service_key};
use rancher_topology::foreign::{HEALTH_KEYS, HEALTH_TIMEOUT, literal, secret_name};

use super::remarks::leave_out_rest;
use super::{Converter, Service, duration, set_below};
use crate::import::compose::{Kind, Map, Value, words};
use crate::import::secrets::is_secret;

/// The options of `docker run` whose key has another name. The others have the names of Compose.
const RENAMED: [(&str, &str); 9] = [
    ("add-host", "extra-hosts"),
    ("device", "devices"),
    ("dns-option", "dns-opt"),
    ("interactive", "stdin"),
    ("memory", "mem-limit"),
    ("memory-reservation", "mem-reservation"),
    ("memory-swap", "memswap-limit"),
    ("sysctl", "sysctls"),
    ("workdir", "working-dir"),
];

/// Each engine has these networks, and they have no names for containers.
pub(super) const DOCKER_NETWORKS: [&str; 3] = ["bridge", "host", "none"];

impl Converter<'_> {
    pub(super) fn command(&mut self, service: &mut Service, command: &Value) {
        if command.is_null() {
            return;
        }
        let Some(words) = command.text().and_then(plain_words) else {
            // Without its command, a worker would run the image's web server.
            let text =
                "the server's shell splits this `cmd`. Write one command, or `sh -c 'FIRST && SECOND'`";
            return self.files.error(command.place, text);
        };
        if command.word().contains(['$', '`', '~', '#']) {
            let text = format!(
                "the server's shell no longer reads `$`, `~`, `#` and backticks in the `cmd` of `{}`",
                service.key
            );
            self.files.doubt(command.place, text);
        }
        for word in self.secrets.command(&words, &service.name) {
            service.new.push("command", command.with(word));
        }
    }

    /// A later section overrides an earlier one. A clear value wins over any secret, as `--env` does over `--env-file`.
    pub(super) fn environment(&mut self, service: &mut Service, sections: impl IntoIterator<Item = Value>) {
        let (mut variables, mut clear) = (Map::new(), Map::new());
        for mut section in sections {
            let has_parts = section.entries().any(|(key, _)| matches!(key, "clear" | "secret" | "tags"));
            let mut values = if has_parts { section.take("clear") } else { std::mem::take(&mut section) };
            match values.map_mut() {
                Some(values) => clear.append(values),
                None => leave_out_rest("env.clear", &values, self.files),
            }
            for entry in section.take("secret").items() {
                let (variable, secret) = entry.word().split_once(':').unwrap_or((entry.word(), entry.word()));
                variables.insert(
                    variable.to_owned(),
                    entry.with_fields(&[("secret", &self.deployment.secret(secret))]),
                );
            }
            leave_out_rest("env", &section, self.files);
        }
        for (name, value) in clear {
            if matches!(value.kind, Kind::List(_) | Kind::Map(_)) {
                self.files.leave_out(value.place, format!("the variable {name}: its value is no text"));
            } else if value.word().trim().is_empty() {
                variables.shift_remove(&name);
                self.files.doubt(value.place, format!("{name} is empty, so it stays unset, as in Kamal"));
            } else if value.word().contains("${")
                && (is_secret(&name, value.word()) || value.word().contains('@'))
            {
                // As the value of a secret, this text would be a password that every reader of the project knows.
                let secret = self.deployment.secret(&secret_name(&name));
                self.secrets.reserve(&secret);
                let text = format!(
                    "the server's shell no longer expands {name}. Pass its whole value as the secret {secret}"
                );
                self.files.doubt(value.place, text);
                variables.insert(name, value.with_fields(&[("secret", &secret)]));
            } else {
                if value.word().contains('\n') {
                    self.files
                        .doubt(value.place, format!("{name} now has line breaks, where Kamal passes `\\n`"));
                }
                let converted = self.secrets.variable(&name, &value, &service.name);
                variables.insert(name, converted);
            }
        }
        service.new.set("environment", Value::new(variables));
    }

    pub(super) fn labels(&mut self, service: &mut Service, labels: &Value) {
        if labels.entries().next().is_none() {
            return leave_out_rest("labels", labels, self.files);
        }
        for (name, value) in labels.entries() {
            match self.secrets.label(name, value.word(), &service.name) {
                Some(text) => set_below(&mut service.new, "secret-labels", name, value.with(text)),
                None => set_below(&mut service.new, "labels", name, value.with(literal(value.word()))),
            }
        }
    }

    pub(super) fn logging(&mut self, service: &mut Service, logging: Value) {
        // Without its secret, the driver would keep the container from starting.
        let with_secret =
            logging["options"].entries().find(|(name, value)| self.secrets.is_in(name, value.word()));
        match with_secret {
            Some((name, value)) => {
                let text = format!(
                    "`logging`: {name} has a secret. Configure this driver in Docker's daemon.json, and write `logging: {{}}`"
                );
                self.files.leave_out(value.place, text);
            }
            None if logging.is_null() => {}
            None => service.new.set("logging", logging),
        }
    }

    pub(super) fn join_network(&mut self, service: &mut Service, network: &Value) {
        if !DOCKER_NETWORKS.contains(&network.word()) {
            self.bridges.insert(
                network.word().to_owned(),
                network.with_fields(&[("existing", "true"), ("create", "true")]),
            );
        }
        service.new.push("network", network.clone());
    }

    pub(super) fn docker_options(&mut self, service: &mut Service, options: &Value) {
        if options.entries().next().is_none() {
            return leave_out_rest("options", options, self.files);
        }
        let is_role = service.is_role();
        for (option, value) in options.entries() {
            // Kamal passes an option without a value as a flag.
            let value = &if value.is_null() { value.with("true") } else { value.clone() };
            let new = &mut service.new;
            if let Some(key) = health_key_for(option) {
                if options["health-cmd"].is_null() {
                    set_below(new, "health", "probe", value.with("image"));
                }
                set_below(new, "health", key, value.clone());
                continue;
            }
            match option {
                "volume" => self.volumes(service, value),
                "publish" => value.items().iter().for_each(|port| new.push("publish", port.clone())),
                "network-alias" => value.items().iter().for_each(|name| new.push("aliases", name.clone())),
                "network" => {
                    for network in value.items().iter().filter(|network| network.word() != "kamal") {
                        // Docker's own networks combine with no other.
                        if service.new["network"].is_null() && !DOCKER_NETWORKS.contains(&network.word()) {
                            service.new.push("network", network.with("default"));
                        }
                        self.join_network(service, network);
                    }
                }
                "entrypoint" => new.push("entrypoint", value.clone()),
                "env-file" => {
                    new.set("env-file", value.clone());
                    let text = "`docker run` took the values in this file literally, and Compose does not. \
                                If a value has `$`, `#`, quotes or outer spaces, use a copy of the file that puts it into single quotes. \
                                A secret of the same name now wins over the file";
                    self.files.doubt(value.place, text);
                }
                "gpus" => new.set("gpus", value.clone()),
                "stop-timeout" if new["stop-grace-period"].is_null() => {
                    new.set("stop-grace-period", duration(value.clone()));
                }
                // `deploy` updates accessories too, so a pull each time would upgrade them with every release.
                "pull" if value.word() == "always" && !is_role => {
                    let text = format!(
                        "`kamal accessory reboot {}` pulled the newest image. That command is now `deploy --pull {}`",
                        service.key, service.name
                    );
                    self.files.doubt(value.place, text);
                }
                "ulimit" => value.items().iter().for_each(|limit| add_ulimit(new, limit)),
                "health-cmd" => {
                    let mut probe = value.with(Map::new());
                    let words = ["/bin/sh", "-c", value.word()].map(str::to_owned);
                    for word in self.secrets.command(&words, &service.name) {
                        probe.push("command", value.with(word));
                    }
                    set_below(new, "health", "probe", probe);
                    set_below(
                        new,
                        "health",
                        "timeout",
                        value.with(options["health-timeout"].text().unwrap_or(HEALTH_TIMEOUT)),
                    );
                }
                _ => match key_for(option) {
                    Some(key) => new.set(key, value.clone()),
                    None => leave_out_rest(&format!("options.{option}"), value, self.files),
                },
            }
        }
    }
}

/// Splits a command as a shell does. `None` if a quote is open, or if it is more than one command.
pub(super) fn plain_words(command: &str) -> Option<Vec<String>> {
    let (words, is_cut) = words(&command.replace("\\\n", ""))?;
    if is_cut { None } else { Some(words) }
}

fn health_key_for(option: &str) -> Option<&'static str> {
    let in_compose = option.strip_prefix("health-")?.replace('-', "_");
    HEALTH_KEYS.iter().find(|(name, _)| *name == in_compose).map(|(_, key)| *key)
}

fn key_for(option: &str) -> Option<&str> {
    if let Some((_, key)) = RENAMED.iter().find(|(name, _)| *name == option) {
        return Some(key);
    }
    if matches!(service_key(option)?.support, Support::Same) { Some(option) } else { None }
}

/// Converts `NAME=LIMIT` or `NAME=SOFT:HARD`.
fn add_ulimit(service: &mut Value, limit: &Value) {
    let (name, amounts) = limit.word().split_once('=').unwrap_or((limit.word(), ""));
    let value = match amounts.split_once(':') {
        Some((soft, hard)) => limit.with_fields(&[("soft", soft), ("hard", hard)]),
        None => limit.with(amounts),
    };
    set_below(service, "ulimits", name, value);
}
