//! The lines that a gate adds to a frontend of `haproxy.cfg`. They are in no rendered file: `deploy` sends them.
//!
//! They use no name of the configuration around them, which can be of any release. `templates/node/changes/proxy/gates.sh` inserts them.

use rancher_topology::Topology;
use rancher_topology::rollout::{Gate, GateRule};
use rancher_topology::topology::RuleSettings;

use super::denied_paths;
use super::routes::method_and_text;
use crate::quote::{self, Unquotable};
use crate::tree::digest;

/// The lines of one gate.
struct GateLines {
    /// The start of the names of its variables and conditions.
    prefix: String,
    /// They come before the rules of the frontend.
    first: Vec<String>,
    /// They come after these rules, which can need the header with the password too.
    last: Vec<String>,
}

/// Returns a row for each line: the frontend, `first` or `last`, and the text, with tabs between them.
///
/// The names in the lines depend on the whole gate, so a node can merge the gates of several deployments line by line.
pub(crate) fn rows(running: &Topology, gate: &Gate) -> Result<Vec<String>, Unquotable> {
    let id = digest(GateLines::of(gate, "gate")?.first.concat().as_bytes());
    let GateLines { first, last, .. } = GateLines::of(gate, &format!("gate_{}", &id[..8]))?;
    let frontend = format!("{}:{}:frontend", running[gate.balancer].name, gate.port);
    let mut rows = Vec::new();
    for (place, lines) in [("first", first), ("last", last)] {
        rows.extend(lines.iter().map(|line| format!("{frontend}\t{place}\t{line}")));
    }
    Ok(rows)
}

impl GateLines {
    fn of(gate: &Gate, prefix: &str) -> Result<Self, Unquotable> {
        let mut first = vec![
            format!(r"http-request set-var(txn.{prefix}_host) 'req.hdr(Host),lower,regsub(:\d*$,),rtrim(.)'"),
            format!("http-request set-var(txn.{prefix}_client) src"),
        ];
        for range in &gate.trusted_proxies {
            first.push(format!(
                "http-request set-var(txn.{prefix}_client) req.hdr_ip(X-Forwarded-For,-1) if {{ src {range} }}"
            ));
        }
        let mut lines = Self { prefix: prefix.to_owned(), first, last: Vec::new() };
        for (number, rule) in (1..).zip(&gate.rules) {
            lines.add_condition(number, rule)?;
            lines.add_restrictions(number, &rule.settings)?;
        }
        Ok(lines)
    }

    fn add_condition(&mut self, number: usize, rule: &GateRule) -> Result<(), Unquotable> {
        let prefix = &self.prefix;
        let mut conditions = vec![format!("!{{ var(txn.{prefix}_rule) -m found }}")];
        if rule.was_secure {
            conditions.push("{ req.hdr(X-Forwarded-Proto) -i https }".to_owned());
        }
        let host = format!("var(txn.{prefix}_host)");
        for (kind, sample, patterns) in [("host", host.as_str(), &rule.hosts), ("path", "path", &rule.paths)]
        {
            let name = format!("{prefix}_{kind}_{number}");
            for pattern in patterns {
                let (method, text) = method_and_text(pattern);
                self.first.push(format!("acl {name} {sample} -m {method} -- {}", quote::haproxy(&text)?));
            }
            if !patterns.is_empty() {
                conditions.push(name);
            }
        }
        self.first.push(format!(
            "http-request set-var(txn.{prefix}_rule) int({number}) if {}",
            conditions.join(" ")
        ));
        Ok(())
    }

    /// The order and the answers are the same as in `requests.cfg.j2`.
    fn add_restrictions(&mut self, number: usize, settings: &RuleSettings) -> Result<(), Unquotable> {
        let prefix = &self.prefix;
        let rule = format!("{{ var(txn.{prefix}_rule) -m int {number} }}");
        for range in settings.client_ranges() {
            self.first.push(format!("acl {prefix}_client_{number} var(txn.{prefix}_client) -m ip {range}"));
        }
        if !settings.clients.is_empty() {
            self.first.push(format!("http-request deny if {rule} !{prefix}_client_{number}"));
        }
        self.first
            .extend(denied_paths::lines(&settings.denied_paths).iter().map(|line| format!("{line} {rule}")));
        if let Some(path) = settings.passwords_path() {
            let is_known = format!("{prefix}_password_{number}");
            self.first.extend([
                format!("http-request set-var(txn.password) http_auth_pass,url_enc if {rule}"),
                format!("acl {is_known} http_auth_user,concat(:,txn.password) -m str -f {}", copy_of(&path)),
                format!(
                    "http-request auth realm Restricted if {rule} !{is_known} || {rule} !{{ http_auth_pass -m len 1: }}"
                ),
            ]);
            self.last.push(format!("http-request del-header Authorization if {rule}"));
        }
        if settings.is_in_maintenance {
            let mut closed = rule;
            for range in settings.maintenance_ranges() {
                self.first
                    .push(format!("acl {prefix}_exempt_{number} var(txn.{prefix}_client) -m ip {range}"));
            }
            if !settings.maintenance_clients.is_empty() {
                closed = format!("{closed} !{prefix}_exempt_{number}");
            }
            let body = match &settings.maintenance_page {
                Some(page) => format!("file {}", copy_of(&page.path())),
                None => format!("string {}", quote::haproxy(RuleSettings::MAINTENANCE_PAGE)?),
            };
            self.first.push(format!(
                "http-request return status 503 content-type 'text/html; charset=utf-8' {body} \
                 hdr Retry-After 120 hdr Cache-Control no-store if {closed}"
            ));
        }
        Ok(())
    }
}

/// A gate has copies of its pages and passwords, because the installed version can lack them.
fn copy_of(path: &str) -> String {
    path.replacen("/etc/haproxy/", "/etc/haproxy/gates/", 1)
}
