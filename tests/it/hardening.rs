//! The findings about a container's access to its node, and about limits and versions that the file does not show.

use crate::support::edit::Edit as _;

const NODE: &str = "name: club
nodes: {app: {os: debian-13, engine: docker-29, hosts: {club-1: 203.0.113.17}}}
services:
  web: {image: 'web:1.0.0', environment: {KEY: {secret: KEY}}}
";

const PHP: &str = "image: 'board:1.0.0', listen: 9000, volumes: 'pages:/srv/site'";
const NGINX: &str = "}\n  front: {image: 'nginx:1.29.1', traffic-to: other, volumes: 'pages:/srv/site:ro'";

fn has_finding(file: &str, id: &str) -> bool {
    let report = rancher_topology::validate(file);
    assert!(report.topology.is_some(), "{file}\n{:?}", report.findings);
    report.findings.iter().any(|finding| finding.id == id)
}

#[test]
fn each_setting_has_its_finding_and_its_harmless_form_has_none() {
    let tool = |keys: &str| format!("image: 'tool:1.0.0', {keys}");
    let cases = [
        ("secrets-mounted", tool("volumes: '/var/lib/:/host:ro'"), tool("volumes: '/var/lib/tool:/host:ro'")),
        (
            "secrets-mounted",
            tool("volumes: '/etc:/host:ro', user: '0:0'"),
            tool("volumes: '/etc:/host:ro', user: '65534'"),
        ),
        (
            "secrets-mounted",
            tool("volumes: '/etc:/host'"),
            tool("volumes: '/etc:/host', environment: {KEY: {secret: KEY}}"),
        ),
        ("weak-isolation", tool("pid: host"), tool("ipc: private")),
        (
            "weak-isolation",
            tool("security-opt: 'seccomp=unconfined'"),
            tool("security-opt: 'no-new-privileges:true'"),
        ),
        ("volume-hides-release", format!("{PHP}{NGINX}"), format!("{PHP}{NGINX}").edited("pages", "uploads")),
        (
            "volume-hides-release",
            format!("{PHP}{NGINX}"),
            format!("{PHP}{NGINX}").edited("board", "wordpress"),
        ),
    ];
    for (id, bad, good) in cases {
        let file = |keys: &str| format!("{NODE}  other: {{{keys}}}\n");
        assert!(has_finding(&file(&bad), id), "{bad}");
        assert!(!has_finding(&file(&good), id), "{good}");
    }
}

#[test]
fn a_later_system_is_no_misspelling() {
    for (system, help) in
        [("debian-14", "`os: other`"), ("ubuntu-28.04", "`os: other`"), ("debain-13", "`debian-13`")]
    {
        let report = rancher_topology::validate(&NODE.edited("debian-13", system));
        assert!(
            report.findings[0].help.as_ref().unwrap().contains(help),
            "{system}: {:?}",
            report.findings[0]
        );
    }
}
