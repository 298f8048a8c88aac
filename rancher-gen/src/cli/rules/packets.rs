//! `rancher-gen reach --rules … --packets`: the verdict for each packet of a list.

use std::collections::BTreeSet;
use std::path::Path;

use crate::exit::Exit;
use crate::read;
use rancher_topology::netfilter::{Filter, Verdict};

use super::{ChainName, Host};
use crate::cli::Failure;

/// Prints one verdict per packet, in input order. Scripts read these words, so they are the same as in JSON.
pub(in crate::cli) fn run(
    path: &Path,
    host: &Host,
    chain: ChainName,
    packets: &Path,
    as_json: bool,
) -> Result<Exit, Failure> {
    let rules = super::read(path, host, &mut BTreeSet::new())?;
    let (_, packets) = super::file(packets, |text| read::packets::read(text, rules.rules.family))?;
    let verdicts = Filter::verdicts(&rules.rules, &rules.facts, chain.hook(), &packets);
    let is_unsure = verdicts.contains(&Verdict::Possible);
    let text = if as_json {
        crate::cli::json(&verdicts.iter().map(ToString::to_string).collect::<Vec<_>>())
    } else {
        verdicts.into_iter().map(|verdict| verdict.to_string() + "\n").collect()
    };
    crate::cli::print(&text)?;
    if is_unsure {
        rules.tell_why(path, chain);
    }
    Ok(Exit::Done)
}
