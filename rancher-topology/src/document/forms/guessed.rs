//! The keys and values that people guess, where the value shows what they mean.

use std::collections::HashSet;

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::{Diagnostic, Edit};
use crate::document::source::NodeId;
use crate::document::words::{list, word};

/// With other values, these keys can mean a domain or a number of replicas.
const PLACEMENT: &[&str] = &["host", "hosts", "node", "nodes", "on", "pool", "runs-on", "server", "servers"];

impl Forms<'_> {
    pub(super) fn correct_guesses(&mut self) {
        self.correct_mesh_as_network();
        self.correct_network_without_subnets();
        let places = self.names_of_pools_and_nodes();
        for service in self.values("services") {
            self.correct_placement(service, &places);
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
            let error = Diagnostic::error("wrong-value", "`network` does not set up WireGuard", key);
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

    /// In nginx and other proxies, `allow` names the clients.
    fn correct_allowed_clients(&mut self, service: NodeId) {
        let Some((position, value)) = self.find(service, &["allow"]) else { return };
        let Some(names) = self.texts(value).filter(|names| !names.is_empty()) else { return };
        if names.iter().all(|name| self.at(&["endpoints", name]).is_some())
            && self.find(service, &["domain"]).is_some()
            && self.find(service, &["clients"]).is_none()
        {
            let correction = Correction::to([("clients", list(names))]).for_review();
            let key = self.span(self.entry(service, position).0);
            let error =
                Diagnostic::error("wrong-value", "`allow` accepts findings, and limits no visitors", key);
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

    fn names_of_pools_and_nodes(&self) -> HashSet<String> {
        let hosts = self.values("nodes").into_iter().filter_map(|pool| self.find(pool, &["hosts"]));
        let mut names = HashSet::new();
        for (_, mapping) in hosts.chain(self.section("nodes")) {
            for (name, _) in self.tree.entries(mapping).unwrap_or_default() {
                names.extend(self.text(*name).map(str::to_owned));
            }
        }
        names
    }

    /// The fix renames only the key, so a list keeps its comments.
    fn correct_placement(&mut self, service: NodeId, places: &HashSet<String>) {
        let guesses: Vec<_> = PLACEMENT.iter().filter_map(|key| self.find(service, &[key])).collect();
        let ([(position, value)], None) = (&guesses[..], self.find(service, &["placement"])) else { return };
        let names = self.texts(*value).unwrap_or_default();
        if names == ["all"] && !places.contains("all") {
            let pools =
                self.section("nodes").and_then(|(_, pools)| self.tree.entries(pools)).unwrap_or_default();
            let pools = list(pools.iter().filter_map(|(name, _)| self.text(*name)));
            let error = self.unknown_key(service, *position);
            return self.correct(
                service,
                *position,
                error,
                Correction::to([("placement", pools)]).for_review(),
            );
        }
        if names.is_empty() || !names.iter().all(|name| places.contains(*name)) {
            return;
        }
        let entry = format!("placement: {}", list(names));
        let key = self.span(self.entry(service, *position).0);
        let error = self.unknown_key(service, *position).help("write `placement`");
        self.report_and_replace(
            service,
            *position,
            error.fix(vec![Edit::replace(key, "placement")]),
            &[entry],
        );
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

#[test]
fn no_guess_is_a_key_of_a_service() {
    let schema = crate::document::schema().to_value();
    let keys = &schema["$defs"]["Service"]["properties"];
    assert!(keys.get("placement").is_some());
    assert_eq!(PLACEMENT.iter().find(|guess| keys.get(**guess).is_some()), None);
}
