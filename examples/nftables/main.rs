//! Prints the inbound firewall of a node for nftables: `cargo run --example nftables -- FILE NODE | nft -f -`.

use std::error::Error;
use std::io::{self, Write as _};

use rancher_gen::Project;

mod ruleset;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [file, node] = &arguments[..] else { return Err("usage: nftables FILE NODE".into()) };
    let topology = Project::open(file)?.validate(None).into_valid()?;
    let node = topology.node_named(node).ok_or("the file has no such node")?;
    io::stdout().write_all(ruleset::inbound(&topology, node).as_bytes())?;
    Ok(())
}
