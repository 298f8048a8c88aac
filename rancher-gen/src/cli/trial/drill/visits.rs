//! Asks the sites as an outside client.

use base64::Engine as _;
use rancher_topology::topology::NodeId;

use super::Context;
use crate::cli::remote::on_all;
use crate::cli::trial::Trial;
use crate::cli::trial::clients::outer_address;
use crate::cli::trial::sites::Site;

pub(super) struct Visit {
    /// The status of HTTP, `open` for TCP, or nothing.
    pub(super) status: String,
    pub(super) works: bool,
    /// The URL with its status, or with the reason why there is none.
    pub(super) text: String,
}

/// Returns a visit for each site, in their order.
pub(super) fn all(context: &Context<'_>, trial: &Trial) -> Vec<Visit> {
    let positions: Vec<usize> = (0..context.sites.len()).collect();
    on_all(&positions, |position| request(context, trial, *position, &context.sites[*position].url, None))
}

/// Requests a URL as the client of the site at a position. Without a `proxy`, DNS chooses one.
pub(super) fn request(
    context: &Context<'_>,
    trial: &Trial,
    position: usize,
    url: &str,
    proxy: Option<NodeId>,
) -> Visit {
    let Context { topology, sites, secrets, usual_statuses, .. } = context;
    let site = &sites[position];
    let mut options = login(secrets, site);
    options.extend(site.visitor.map(|visitor| format!("header = \"X-Forwarded-For: {visitor}\"\n")));
    let mut subject = url.to_owned();
    if let Some(node) = proxy {
        options = format!("{options}connect-to = \"::{}:\"\n", outer_address(topology, node));
        subject = format!("{url} at {}", topology[node].name);
    }
    match trial.ask_internet_with(&["visit", &site.client.to_string(), url], options.as_bytes()) {
        Ok(status) => {
            let works = works(&status, usual_statuses.get(position).unwrap_or(&status));
            let verb = if status == "open" { "is" } else { "answers" };
            Visit { works, text: format!("{subject} {verb} {status}"), status }
        }
        Err(failure) => {
            let message = failure.to_string();
            let reason = message.lines().last().unwrap_or_default().trim();
            Visit {
                status: String::new(),
                works: false,
                text: format!("{subject} does not answer: {reason}"),
            }
        }
    }
}

/// An API can well answer 404 at `/`, but a page must not begin to.
fn works(status: &str, usual_status: &str) -> bool {
    !status.starts_with('5') && (!status.starts_with('4') || status == usual_status)
}

/// Returns curl's option for a site with a password. Without it, the proxy would answer in place of the application.
fn login(secrets: &crate::deploy::Secrets, site: &Site<'_>) -> String {
    let Some((user, secret)) = site.rule.and_then(|rule| rule.settings.users.first()) else {
        return String::new();
    };
    let pair = format!("{user}:{}", secrets.value(secret).unwrap_or_default());
    format!("header = \"Authorization: Basic {}\"\n", base64::engine::general_purpose::STANDARD.encode(pair))
}
