//! A container that gives up a part of its separation from the node.

use crate::diagnostic::{Severity, Span};
use crate::document::Service;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "weak-isolation",
    severity: Severity::Note,
    summary: "A container is `privileged`, shares the node's processes, or runs without a security profile.",
    reason: "Each of these settings removes a barrier between an intruder in the container and the node. `privileged` gives \
             root access to the node. If the program needs the setting, allow this finding.",
    source: "Docker Docs, \"Runtime privilege and Linux capabilities\" and \"Seccomp security profiles for Docker\".",
    bad: "\
services:
  vpn: {image: vpn:1.4.2, placement: node, privileged: true}
",
    good: "\
services:
  vpn: {image: vpn:1.4.2, placement: node, cap-add: [NET_ADMIN]}
",
    found: Found::Whole(check),
    inputs: &[],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    // Rancher 1 has no other way to run.
    if cx.topology.rancher_1.is_some() {
        return;
    }
    // The file only describes a container that another program starts.
    for (name, service) in cx
        .document
        .services
        .iter()
        .filter(|(_, service)| service.is_container() && service.started_by.is_none())
    {
        let Some((setting, effect, span)) = weakest_setting(service, name.span) else { continue };
        findings.push(
            LINT.finding(format!("`{}` has `{setting}`", name.value), span)
                .why(format!("an intruder in the container {effect}"))
                .help("remove the setting, or allow this finding if the program needs it"),
        );
    }
}

fn weakest_setting(service: &Service, name: Span) -> Option<(String, &'static str, Span)> {
    if service.privileged {
        return Some(("privileged".to_owned(), "has root access to the node", name));
    }
    let namespaces = [
        ("pid", &service.pid, "sees all processes of the node, and can end them as root"),
        ("ipc", &service.ipc, "can use the shared memory of the node's processes"),
    ];
    for (key, mode, effect) in namespaces {
        if let Some(mode) = mode.as_ref().filter(|mode| mode.as_str() == "host") {
            return Some((format!("{key}: host"), effect, mode.span));
        }
    }
    let option = service.security_opt.iter().find(|option| {
        matches!(option.split_once([':', '=']), Some((_, "unconfined") | ("label", "disable")))
    })?;
    Some((option.value.clone(), "can use more of the node's kernel", option.span))
}
