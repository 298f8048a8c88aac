//! The members of a host process, as its machines report them.

use super::Machine;
use crate::remote::protocol::members::ListedMember;

/// Returns the members of a service as a machine sees them. It is empty unless the machine has a majority, or leads.
pub(in crate::deploy) fn listed_by<'m>(machine: &'m Machine, service: &str) -> Vec<&'m ListedMember> {
    machine.state.members.iter().filter(|member| member.service == service).collect()
}

/// Returns the longest of these lists. A deposed leader can still report itself, but no replica follows it.
pub(in crate::deploy) fn current_members<'m>(
    machines: &'m [Machine],
    service: &str,
) -> Vec<&'m ListedMember> {
    machines.iter().map(|machine| listed_by(machine, service)).max_by_key(Vec::len).unwrap_or_default()
}
