//! Following the helps ends without findings: never in a circle, and never with a port that is more open than was meant.

use std::collections::BTreeSet;

use rancher_topology::fix::Editor;
use rancher_topology::flow::FlowEndpoint;
use rancher_topology::lint::Report;
use rancher_topology::policy::host_policies;
use rancher_topology::validate::{complete, lints};
use rancher_topology::{Applicability, Diagnostic, Edit, Fix, validate};

use crate::fixes::needs_a_choice;

/// Returns the edit of a finding. Without one, a help that begins with `write KEY: VALUE` is copied into its item.
fn edit_of(report: &Report, finding: &Diagnostic) -> Option<Fix> {
    if finding.fix.is_some() {
        return finding.fix.clone();
    }
    let (line, rest) = finding.help.as_ref()?.strip_prefix("write `")?.split_once('`')?;
    let (key, value) = line.split_once(": ")?;
    let is_complete = rest.is_empty() && !value.contains(['…']) && !value.contains(char::is_uppercase);
    let place = finding.labels.first()?.span;
    let item = report.definitions.iter().find(|item| item.contains(place)).filter(|_| is_complete)?;
    let section = report.text[..item.start].lines().rfind(|line| line.starts_with(char::is_alphabetic))?;
    let name = report.text[item.start..].split(':').next()?;
    let edits = vec![Edit::set(None, [section.trim_end_matches(':'), name, key], value)];
    Some(Fix { edits, applicability: Applicability::Suggested })
}

/// Applies one help after another, and returns the report that has none left to apply.
fn followed(example: &str) -> Result<Report, String> {
    let mut text = example.to_owned();
    let mut seen = BTreeSet::new();
    while seen.insert(text.clone()) && seen.len() < 40 {
        let report = validate(&text);
        let editor = Editor::new(&text).ok();
        let next =
            report.findings.iter().find_map(|finding| editor.as_ref()?.apply(&[&edit_of(&report, finding)?]));
        match next {
            Some(next) => text = next,
            None => return Ok(report),
        }
    }
    Err(format!("the helps lead in a circle:\n{text}"))
}

/// Returns the ports that anyone on the internet may use, by the rules of the nodes and by the declared flows.
fn public_ports(report: &Report) -> BTreeSet<String> {
    let (Some(topology), Some(flows), Some(policy)) = (&report.topology, &report.flows, &report.policy)
    else {
        return BTreeSet::new();
    };
    let mut ports: BTreeSet<String> =
        flows.from(FlowEndpoint::Internet).map(|flow| flow.ports.to_string()).collect();
    for host in host_policies(topology, policy) {
        let for_everyone =
            host.rules.iter().filter(|rule| rule.peers.networks.iter().any(|range| range.prefix_len() == 0));
        ports.extend(for_everyone.map(|rule| rule.traffic.to_string()));
    }
    ports
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_helps_of_each_example_lead_to_no_findings() {
    let mut wrong = Vec::new();
    for lint in lints() {
        let example = complete(lint.bad);
        let report = match followed(&example) {
            Ok(report) => report,
            Err(circle) => {
                wrong.push(format!("`{}`: {circle}", lint.id));
                continue;
            }
        };
        // Only the example's own question can remain, if nobody but the user can answer it.
        for left in report.findings.iter().filter(|left| left.id != lint.id || !needs_a_choice(lint.id)) {
            wrong.push(format!("`{}` ends with `{}`: {}", lint.id, left.id, left.message));
        }
        let mut meant = public_ports(&validate(&example));
        meant.extend(public_ports(&validate(&complete(lint.good))));
        for port in public_ports(&report).difference(&meant) {
            wrong.push(format!("`{}` ends with {port} open to the internet", lint.id));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_help_that_adds_to_the_value_of_an_anchor_repeats_that_value() {
    let help = |own_keys: &str| {
        let report = validate(&complete(&format!(
            "x-app: &app {{image: 'app:1.0.0', placement: node, traffic-to: ['internet:443', {{to: cache, scope: own-node}}]}}
services:
  cache: {{image: 'cache:1.0.0', placement: node, listen: 7000}}
  web: {{<<: *app, environment: {{SMTP_URL: 'smtp://mail.example.net:587'}}{own_keys}}}
"
        )));
        report
            .findings
            .into_iter()
            .find(|finding| finding.id == "undeclared-connection")
            .unwrap()
            .help
            .unwrap()
    };
    let advice = "add `internet:587` to `traffic-to` of `web`";
    assert_eq!(help(", traffic-to: 'internet:443'"), advice);
    assert_eq!(
        help(""),
        format!(
            "{advice}. `web` has `traffic-to` from an anchor, and its own key replaces that value, \
             so repeat `internet:443`, `{{to: cache, scope: own-node}}` there"
        )
    );
}
