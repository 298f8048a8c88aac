//! Parsers for the output of other programs. They return data; `rancher-topology` analyses it.
//!
//! Unsupported input is always reported: as a [`Note`] if the analysis can treat it as unknown, or else as an error.

pub mod docker;
mod docker_json;
mod docker_options;
pub mod host;
mod icmp_names;
pub mod ip_address;
mod ip_route;
pub mod ipset;
pub mod iptables;
mod nft;
pub mod packets;
mod pasted;
mod service_names;
mod sockets;
pub mod systemctl;
pub mod terraform;

pub use iptables::Note;

use rancher_topology::Span;

/// The note for a truncated last line.
const CUT: &str = "the last line has no newline, so the text may be cut off";

/// Returns the number of the last line if it lacks a newline, which suggests a truncated text.
fn cut_line(text: &str) -> Option<usize> {
    (!text.is_empty() && !text.ends_with('\n')).then(|| text.split('\n').count())
}

/// Returns each line with its number, from 1, and its span.
fn lines(text: &str) -> impl Iterator<Item = (usize, &str, Span)> {
    let mut start = 0;
    text.split('\n').enumerate().map(move |(at, line)| {
        let span = Span { start, end: start + line.len() };
        start = span.end + 1;
        (at + 1, line, span)
    })
}
