//! The keys and values that people guess, where the value shows what they mean.

use super::Forms;
use super::correction::Correction;
use super::nodes::is_host_name;
use crate::diagnostic::{Diagnostic, Edit};
use crate::document::decode::truth;
use crate::document::source::NodeId;
use crate::document::words::{list, word};

/// The guesses for `clients`. In nginx and other proxies, `allow` names them.
const CLIENTS: &[&str] =
    &["allow", "access", "allow-from", "allow_from", "from", "only", "only-from", "traffic-from"];

impl Forms<'_> {
    pub(super) fn correct_guesses(&mut self) {
        self.correct_mesh_as_network();
        self.correct_network_without_subnets();
        self.correct_placements();
        self.refuse_misplaced_backup_keys();
        for endpoint in self.values("endpoints") {
            self.correct_name_as_addresses(endpoint);
        }
        for service in self.values("services") {
            self.correct_default_in_image(service);
            self.refuse_secrets_as_variables(service);
            self.correct_probe(service);
            self.correct_volumes_as_mapping(service);
            if self.has(service, "Service", "domain") {
                self.convert(service, &["tls"], |forms, value| {
                    Some(Correction::to([("https", truth(forms.text(value)?)?.to_string())]).for_review())
                });
            }
            self.correct_mounts_in_files(service);
            self.refuse_jobs_within(service);
            self.correct_schedules(service);
            self.correct_allowed_clients(service);
        }
    }

    fn correct_mesh_as_network(&mut self) {
        let root = self.tree.root;
        let Some((position, network)) = self.find(root, &["network"]) else { return };
        let kind = match self.tree.entries(network) {
            Some([(_, only_value)]) => self.text(*only_value),
            _ => self.text(network),
        };
        if kind == Some("wireguard") && self.find(root, &["mesh"]).is_none() {
            let key = self.span(self.entry(root, position).0);
            let error = Diagnostic::error("wrong-value", "`network` does not set up WireGuard", key)
                .help(" at the top level, in place of `network`");
            self.correct(
                root,
                position,
                error,
                Correction::to([("mesh", "wireguard".to_owned())]).for_review(),
            );
        }
    }

    /// A provider's private network is one range. On AWS, the subnets are the user's choice.
    fn correct_network_without_subnets(&mut self) -> Option<()> {
        let network = self.at(&["network"])?;
        let (position, range) = self.find(network, &["cidr"])?;
        let range: ipnet::Ipv4Net = self.text(range)?.trim().parse().ok()?;
        if self.has(network, "Network", "subnets") || self.has(network, "Network", "provider") {
            return None;
        }
        let key = self.span(self.entry(network, position).0);
        let subnets = format!("{{main: {{cidr: {}}}}}", range.trunc());
        let value = self.value_from(&subnets, key)?;
        self.supply(network, "subnets", self.kind(value).clone());
        let error = Diagnostic::error("missing-key", "`subnets` is missing", key)
            .help(format!("write `subnets: {subnets}`"))
            .suggest(vec![Edit::set(None, ["network", "subnets"], subnets)]);
        self.corrected.insert(key, error);
        Some(())
    }

    fn correct_allowed_clients(&mut self, service: NodeId) {
        let Some((position, value)) = self.find(service, CLIENTS) else { return };
        let Some(names) = self.texts(value).filter(|names| !names.is_empty()) else { return };
        if names.iter().all(|name| self.at(&["endpoints", name]).is_some())
            && self.find(service, &["domain"]).is_some()
            && self.find(service, &["clients"]).is_none()
        {
            let correction = Correction::to([("clients", list(names))]).for_review();
            let key = self.entry(service, position).0;
            let error = if self.text(key) == Some("allow") {
                Diagnostic::error(
                    "wrong-value",
                    "`allow` accepts findings, and limits no visitors",
                    self.span(key),
                )
            } else {
                self.unknown_key(service, position)
            };
            self.correct(service, position, error, correction);
        }
    }

    /// `cron` usually means `schedule`, but that would turn the server itself into a job.
    fn refuse_jobs_within(&mut self, service: NodeId) {
        let Some((position, value)) = self.find(service, &["cron", "crontab"]) else { return };
        if self.text(value).is_some() && self.find(service, &["domain"]).is_none() {
            return;
        }
        let error = self.unknown_key(service, position).help(
            "each job is a separate service: add `NAME: {image: …, command: …, schedule: …, scale: 1}` under `services`",
        );
        self.report_and_replace(service, position, error, &[]);
    }

    /// `secrets` mounts files, so a mapping from variables to secrets belongs under `environment`.
    fn refuse_secrets_as_variables(&mut self, service: NodeId) -> Option<()> {
        let (position, secrets) = self.find(service, &["secrets"])?;
        let mut variables = Vec::new();
        for (variable, secret) in self.tree.entries(secrets).filter(|entries| !entries.is_empty())? {
            let variable = self.text(*variable).filter(|name| !name.contains(char::is_lowercase))?;
            // A path asks for a file. Any other text can be the password itself, which no message may repeat.
            if self.path(*secret).is_some() {
                return None;
            }
            variables.push(format!("{0}: {{secret: {0}}}", word(variable)));
        }
        let key = self.span(self.entry(service, position).0);
        let error = Diagnostic::error("wrong-value", "`secrets` mounts files, and sets no variables", key)
            .help(format!(
                "write `{}` under `environment` instead. A client and its server need the same secret",
                variables.join("` and `")
            ));
        self.report_and_replace(service, position, error, &[]);
        Some(())
    }

    /// Compose's `${TAG:-1.2}` shows its value. A service without a valid image would get no other finding.
    fn correct_default_in_image(&mut self, service: NodeId) -> Option<()> {
        let (position, value) = self.find(service, &["image"])?;
        let (before, rest) = self.text(value)?.split_once("${")?;
        let (variable, after) = rest.split_once('}')?;
        let image = [before, variable.split_once(":-")?.1, after].concat();
        if image.contains('$') {
            return None;
        }
        let error =
            Diagnostic::error("image-name", "nothing replaces variables in `image`", self.span(value))
                .help(". A pipeline can set another tag with `deploy --image`");
        self.correct(service, position, error, Correction::to([("image", word(&image))]).for_review());
        Some(())
    }

    fn correct_name_as_addresses(&mut self, endpoint: NodeId) {
        let Some((position, value)) = self.find(endpoint, &["addresses", "address"]) else { return };
        let Some(name) = self.text(value).filter(|name| name.contains('.') && is_host_name(name)) else {
            return;
        };
        // A firewall needs the addresses of a client.
        if self.find(endpoint, &["host", "traffic-to"]).is_none()
            && self.find(endpoint, &["port", "ports"]).is_some()
        {
            let error = Diagnostic::error(
                "wrong-value",
                format!("`{name}` is a name, and not an address"),
                self.span(value),
            );
            self.correct(endpoint, position, error, Correction::to([("host", word(name))]).for_review());
        }
    }

    fn correct_volumes_as_mapping(&mut self, service: NodeId) -> Option<()> {
        const KEYS_OF_ONE_VOLUME: &[&str] = &[
            "source",
            "target",
            "host",
            "container",
            "from",
            "to",
            "local",
            "remote",
            "path",
            "mount",
            "mountPath",
        ];
        let (position, volumes) = self.find(service, &["volumes"])?;
        if self.find(volumes, KEYS_OF_ONE_VOLUME).is_some() {
            return None;
        }
        let mut items = Vec::new();
        for (name, path) in self.tree.entries(volumes).filter(|entries| !entries.is_empty())? {
            items.push(format!("{}:{}", self.text(*name)?, self.path(*path)?));
        }
        let key = self.span(self.entry(service, position).0);
        let correction = Correction::to([("volumes", list(items.iter().map(String::as_str)))]);
        self.correct(
            service,
            position,
            Diagnostic::error("wrong-value", "`volumes` is a list", key),
            correction.for_review(),
        );
        Some(())
    }

    fn correct_mounts_in_files(&mut self, service: NodeId) {
        let Some((position, value)) = self.find(service, &["files"]) else { return };
        let Some(mounts) = self.mounts(value).filter(|mounts| !mounts.is_empty()) else { return };
        let mut files = Vec::new();
        for (source, path) in mounts {
            let source = source.trim_start_matches("./");
            let is_path =
                path.starts_with('/') && !path.starts_with("//") && !path.contains([':', '*', '\n']);
            if source.is_empty() || source.starts_with('/') || !is_path {
                return;
            }
            files.push(format!("{{path: {}, source: {}}}", word(path), word(source)));
        }
        let key = self.span(self.entry(service, position).0);
        let error =
            Diagnostic::error("wrong-value", "each of the `files` needs a `path` and a `source`", key);
        self.correct(
            service,
            position,
            error,
            Correction::to([("files", format!("[{}]", files.join(", ")))]).for_review(),
        );
    }

    /// Returns the pairs in Kamal's `[SOURCE:PATH]`, or in `{SOURCE: PATH}`.
    fn mounts(&self, files: NodeId) -> Option<Vec<(&str, &str)>> {
        let Some(entries) = self.tree.entries(files) else {
            return self
                .texts(files)?
                .into_iter()
                .map(|text| text.trim_end_matches(":ro").split_once(':'))
                .collect();
        };
        let mut pairs = Vec::new();
        for (source, path) in entries {
            // A plain word is a key of a single file, such as `path`.
            let source = self.text(*source).filter(|source| source.contains(['.', '/']))?;
            pairs.push((source, self.text(*path)?));
        }
        Some(pairs)
    }
}
