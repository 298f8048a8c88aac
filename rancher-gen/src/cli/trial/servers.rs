//! The servers outside the cluster that a trial replaces: the certificate authority, the storage and the webhook.

use rancher_topology::Topology;

use super::clients::is_in_cluster;

/// `templates/trial/web.py` has the same name.
pub(super) const ALERTS_HOST: &str = "alerts.trial.test";

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Server {
    /// A name or an address.
    pub(super) host: String,
    pub(super) port: u16,
    pub(super) kind: ServerKind,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum ServerKind {
    Authority { directory: String },
    Web { has_tls: bool },
    Sftp { user: String },
}

/// Returns the servers under the names that the file has for them. One that the cluster runs itself is not replaced.
pub(super) fn of(topology: &Topology) -> Vec<Server> {
    let mut servers =
        vec![Server { host: ALERTS_HOST.to_owned(), port: 443, kind: ServerKind::Web { has_tls: true } }];
    if let Some(acme) = &topology.acme {
        let (host, port, path) = split(acme.directory.trim_start_matches("https://"), 443);
        servers.push(Server { host, port, kind: ServerKind::Authority { directory: format!("/{path}") } });
    }
    if let Some(backup) = topology.all_backups().first() {
        servers.extend(storage(&backup.repository));
    }
    // For a bucket of AWS, pgBackRest uses the host of the region.
    for archive in topology.all_backups().iter().filter_map(|backup| backup.archive.as_ref()) {
        if !servers.iter().any(|server| server.host.eq_ignore_ascii_case(&archive.host)) {
            let kind = ServerKind::Web { has_tls: true };
            servers.push(Server { host: archive.host.clone(), port: archive.port, kind });
        }
    }
    let domains = topology.domains();
    servers.retain(|server| {
        !domains.contains_key(&server.host)
            && !server.host.parse().is_ok_and(|address| is_in_cluster(topology, address))
    });
    servers
}

/// Returns the servers of a repository as restic takes it. A folder has none.
fn storage(repository: &str) -> Vec<Server> {
    if let Some(place) = repository.strip_prefix("sftp:") {
        // Only the form of a URL has a port. In the other one, the colon comes before the path.
        let login = place.strip_prefix("//").unwrap_or_else(|| place.split(':').next().unwrap_or_default());
        let (user, server) = login.split_once('@').unwrap_or_default();
        let (host, port, _) = split(server, 22);
        return vec![Server { host, port, kind: ServerKind::Sftp { user: user.to_owned() } }];
    }
    let Some(url) = repository.strip_prefix("s3:") else { return Vec::new() };
    let has_tls = !url.starts_with("http://");
    let (host, port, _) = split(
        url.trim_start_matches("http://").trim_start_matches("https://"),
        if has_tls { 443 } else { 80 },
    );
    let mut hosts = vec![host.clone()];
    // restic's client turns to these names of AWS, and takes us-east-1 for a bucket that states no region.
    if let Some(region) = host.strip_circumfix("s3.", "amazonaws.com") {
        for region in [region, "us-east-1."].into_iter().filter(|region| !region.is_empty()) {
            hosts.push(format!("s3.dualstack.{region}amazonaws.com"));
        }
    }
    hosts.into_iter().map(|host| Server { host, port, kind: ServerKind::Web { has_tls } }).collect()
}

/// Splits `HOST[:PORT][/PATH]`.
fn split(text: &str, usual_port: u16) -> (String, u16, &str) {
    let (server, path) = text.split_once('/').unwrap_or((text, ""));
    let (host, port) = server.split_once(':').unwrap_or((server, ""));
    (host.to_ascii_lowercase(), port.parse().unwrap_or(usual_port), path)
}

#[test]
fn each_form_of_a_repository_has_its_server() {
    for (repository, expected) in [
        ("/mnt/backups/shop/db", ""),
        ("sftp:u1@box.example.com:shop/db", r#"box.example.com:22 Sftp { user: "u1" }"#),
        ("sftp://u1@192.0.2.7:23/shop/db", r#"192.0.2.7:23 Sftp { user: "u1" }"#),
        ("s3:https://S3.example.com/bucket/db", "s3.example.com:443 Web { has_tls: true }"),
        ("s3:http://10.1.1.1:9000/bucket/db", "10.1.1.1:9000 Web { has_tls: false }"),
        ("s3:s3.amazonaws.com/bucket/db", "s3.dualstack.us-east-1.amazonaws.com:443 Web { has_tls: true }"),
    ] {
        let last =
            storage(repository).pop().map(|Server { host, port, kind }| format!("{host}:{port} {kind:?}"));
        assert_eq!(last.unwrap_or_default(), expected);
    }
}
