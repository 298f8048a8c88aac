//! Asks each private site as a stranger without a password.

use rancher_topology::topology::Haproxy;

use super::{Check, CheckKind, Context, Finding};
use crate::cli::trial::sites::{self, Site};

pub(super) fn check(context: &Context<'_>) -> Vec<Check> {
    let mut checks = Vec::new();
    for site in &context.sites {
        let Some(expected) = site.rule.and_then(|rule| rule.settings.refusal_for(site.passer_by.into()))
        else {
            continue;
        };
        // No rule applies to this path.
        if !site.url.ends_with(Haproxy::READY_PATH) {
            checks.push(Check {
                kind: CheckKind::Guard,
                subject: site.url.clone(),
                finding: ask(context, site, expected),
            });
        }
    }
    checks
}

/// Each proxy has its own configuration, so each is asked.
fn ask(context: &Context<'_>, site: &Site<'_>, expected: u16) -> Finding {
    let Site { url, passer_by, .. } = site;
    let proxies = context.topology[site.balancer].haproxy.iter();
    for address in proxies.flat_map(|proxy| sites::addresses(context.topology, proxy)) {
        let options = format!("connect-to = \"::{address}:\"\n");
        match context.trial.ask_internet_with(&["visit", &passer_by.to_string(), url], options.as_bytes()) {
            Ok(status) if status == expected.to_string() => {}
            Ok(status) => {
                return Finding::differs(&format!(
                    "{url} at {address} answers {status} in place of {expected}"
                ));
            }
            Err(_) => return Finding::unconfirmed(format!("{url} does not answer at {address}")),
        }
    }
    Finding::ok(format!("{url} answers {expected}"))
}
