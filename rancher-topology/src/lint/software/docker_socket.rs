//! An unprivileged container that mounts the Docker socket.

use std::path::Path;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "docker-socket",
    severity: Severity::Note,
    summary: "A container that is not `privileged` mounts the Docker socket, or a folder that contains it.",
    reason: "With the socket, a container can start another container that mounts the node's root folder. This gives \
             it root access to the node, regardless of its own settings. `:ro` does not help: it prevents deleting the \
             socket, not connecting to it. `weak-isolation` reports a `privileged` service instead.",
    source: "Docker documentation, \"Docker daemon attack surface\".",
    bad: "\
services:
  agent: {image: agent:1.4.2, placement: node, volumes: \"/var/run/docker.sock:/var/run/docker.sock:ro\"}
",
    good: "\
services:
  agent: {image: agent:1.4.2, placement: node, volumes: \"/var/lib/agent:/var/lib/agent\"}
",
    found: Found::Whole(check),
    inputs: &[],
    ..Lint::DEFAULTS
};

const SOCKETS: [&str; 2] = ["/run/docker.sock", "/var/run/docker.sock"];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (name, service) in cx.document.services.iter().filter(|(_, service)| !service.privileged) {
        let mount = |paths: &[&str]| {
            service.volumes.iter().find(|volume| {
                let source = volume.split_once(':').map(|(source, _)| Path::new(source));
                paths.iter().any(|path| source == Some(Path::new(path)))
            })
        };
        let (volume, remedy) = match (mount(&SOCKETS), mount(&crate::topology::Service::DOCKER_FOLDERS)) {
            (Some(volume), _) => (volume, "use a socket proxy that permits only the required API calls"),
            (None, Some(volume)) => {
                (volume, "this folder contains the socket: mount only the required subfolders")
            }
            (None, None) => continue,
        };
        findings.push(
            LINT.finding(format!("`{}` has root access to the node", name.value), volume.span)
                .here("through the Docker socket, even with `:ro`")
                .why("it can start a container that mounts the node's root folder")
                .help(format!("{remedy}, or allow this finding if the service needs full access")),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn privileged_services_are_not_reported() {
        let text = super::LINT.bad.replace("placement: node", "placement: node, privileged: true");
        let report = crate::validate(&complete(&text));
        assert!(report.topology.is_some(), "{report:#?}");
        assert!(report.findings.iter().all(|f| f.id != "docker-socket"), "{report:#?}");
    }
}
