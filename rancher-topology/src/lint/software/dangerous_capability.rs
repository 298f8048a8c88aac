//! A capability that lets a service take over its node.

use crate::diagnostic::Severity;
use crate::lint::edit::take_out;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "dangerous-capability",
    severity: Severity::Warning,
    summary: "A service has a capability that lets it take over its node.",
    reason: "`ALL`, `SYS_ADMIN`, `SYS_MODULE`, `SYS_RAWIO` and `DAC_READ_SEARCH` give access to the node's kernel or \
             files. In the host network, `NET_ADMIN` lets a container change the node's firewall, which the results \
             of `reach` rely on. A host process becomes root with `CHOWN`, `DAC_OVERRIDE`, `FOWNER`, `SETFCAP`, `SETGID`, \
             `SETUID` or `SYS_PTRACE`. If the program needs the capability, allow this finding.",
    source: "capabilities(7); open_by_handle_at(2).",
    bad: "\
services:
  vpn: {image: vpn:1.4.2, placement: node, cap-add: [NET_ADMIN, SYS_MODULE]}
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
    for ((name, written), id) in cx.document.services.iter().zip(cx.topology.service_ids()) {
        let is_on_host = cx.topology.is_in_host_network(id);
        for capability in &written.cap_add {
            let power = match capability.trim().to_ascii_uppercase().trim_start_matches("CAP_") {
                "ALL" | "SYS_MODULE" => "load code into the node's kernel",
                "SYS_ADMIN" => "mount file systems and administer the node's kernel",
                "SYS_RAWIO" => "access the node's hardware directly",
                "DAC_READ_SEARCH" => "read files of the node outside its volumes",
                "NET_ADMIN" if is_on_host => "change the node's firewall",
                "CHOWN" | "DAC_OVERRIDE" | "FOWNER" | "SETFCAP" | "SETGID" | "SETUID" | "SYS_PTRACE"
                    if !written.is_container() =>
                {
                    "become root on its node"
                }
                _ => continue,
            };
            findings.push(
                LINT.finding(format!("`{}` can {power}", name.value), capability.span)
                    .here("through this capability")
                    .why("an intruder in the service gets the same access")
                    .help("remove the capability, or allow this finding if the program needs it")
                    .suggest(vec![take_out(
                        ["services", name],
                        "cap-add",
                        &written.cap_add,
                        capability.span,
                    )]),
            );
        }
    }
}
