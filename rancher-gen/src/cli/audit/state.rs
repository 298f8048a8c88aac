//! Compares the security groups and other resources in a Terraform state with the topology.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use crate::exit::Exit;
use crate::output::terraform::described_address;
use crate::read::terraform;
use crate::report::Source;
use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::audit::{self, ResourceDifference};
use rancher_topology::document::Provider;
use rancher_topology::flow::FlowGraph;
use rancher_topology::policy::SecurityPolicy;
use rancher_topology::topology::Described;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

use super::{Answer, groups};
use crate::cli::{Compared, Failure, input};

/// The drift of a Terraform state.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Printed {
    /// The input file.
    live: String,
    result: Compared,
    /// Security groups of the topology that are not in this state.
    missing_groups: Vec<String>,
    /// Security groups that the topology does not have.
    unknown_groups: Vec<String>,
    /// Traffic that security groups treat differently from the topology.
    differences: Vec<groups::Printed>,
    resources: Vec<Resource>,
    /// Parts of the input that were not understood.
    notes: Vec<String>,
    /// The addresses of resources that do not affect traffic.
    not_compared: Vec<String>,
}

/// A difference between a resource and the topology.
#[derive(Serialize, JsonSchema)]
struct Resource {
    /// `missing`, `unknown` or `differs`.
    kind: &'static str,
    /// `network`, `subnet`, `NAT gateway`, `VPC endpoint`, `role`, `instance`, `load balancer`, `database`, `host name`,
    /// `certificate`, `data disk`, `disk attachment`, `snapshot schedule`, `log bucket`, `log expiry`, `flow log`,
    /// `request log` or `log group`.
    resource: &'static str,
    /// The name in the topology, or else in the state.
    name: String,
    /// The attribute that differs. Null for a missing or unknown resource, as are `live` and `model`.
    what: Option<&'static str>,
    live: Option<Data>,
    model: Option<Data>,
    /// True if `model` is a default that the topology file does not set.
    assumed: bool,
    /// The resource's address in the state.
    place: Option<String>,
    /// A description of the difference.
    message: String,
}

/// A value.
#[derive(Serialize, JsonSchema)]
#[serde(untagged)]
enum Data {
    Number(u64),
    Flag(bool),
    Word(String),
    Words(Vec<String>),
}

pub(super) fn audit(topology: &Topology, live: &Source) -> Result<Answer, Failure> {
    let mut read = input::parsed(live, terraform::read)?;
    if *topology.network.provider != Provider::Aws {
        let message =
            format!("{}: cannot compare a Terraform state with a topology that is not on AWS", live.name);
        return Err(Failure::said(Exit::Usage, message)
            .and("audit the nodes' rule sets and containers instead, or set `provider: aws` if the network is a VPC"));
    }
    let managed = terraform::managed(&live.text);
    let owner = managed.get("terraform_data.environment").and_then(|(_, values)| values["input"].as_str());
    if let Some(owner) = owner.filter(|&own| topology.environment.as_deref() != Some(own)) {
        return Err(Failure::said(
            Exit::Usage,
            format!("{}: this is the state of the environment {owner}", live.name),
        )
        .and(format!("to compare it, write --environment {owner}")));
    }
    let policy = SecurityPolicy::of(topology, &FlowGraph::of(topology));
    let compared = audit::groups(&policy, &read.groups);
    let resources = audit::resources(topology, &policy, &read.resources);
    let existing = topology.existing_groups();
    let partly = compared.partly.iter().filter(|name| !existing.contains_key(*name));
    let partly = partly.map(|name| format!("the group {name} is a data source, so it may have more rules"));
    let notes: Vec<String> = read.notes.into_iter().chain(resources.unclear).chain(partly).collect();
    let mut resources: Vec<Resource> = resources.differences.iter().map(resource).collect();
    resources.extend(described(topology, &managed, &mut read.aside));
    let exit = match (compared.is_equal() && resources.is_empty(), notes.is_empty()) {
        (false, _) => Exit::No,
        (true, true) => Exit::Done,
        (true, false) => Exit::Uncertain,
    };
    let verdict = match exit {
        Exit::Done => "matches the topology",
        Exit::No => "differs from the topology",
        _ => "may differ from the topology",
    };
    let mut human = format!("{}: the state {verdict}\n", live.name);
    human.push_str(&groups::human(&compared));
    if !resources.is_empty() {
        human.push('\n');
    }
    for one in &resources {
        let _ = writeln!(human, "{}", one.message);
    }
    if !read.aside.is_empty() {
        let aside = read.aside.join(", ");
        let _ = writeln!(human, "\nnot compared, because they do not affect traffic: {aside}");
    }
    if let Some(vpc) = &topology.network.id {
        let groups = existing.values().map(|id| format!("the rules of {id}"));
        let others: Vec<String> = std::iter::once(format!("the routes of {vpc}")).chain(groups).collect();
        let _ =
            writeln!(human, "\nnot compared, because another configuration owns them: {}", others.join(", "));
        read.aside.extend(others);
    }
    let messages = notes.iter().map(|note| format!("{}: not understood: {note}", live.name)).collect();
    let printed = Printed {
        live: live.name.clone(),
        result: Compared::of(exit),
        missing_groups: compared.missing,
        unknown_groups: compared.unknown,
        differences: compared.differences.iter().map(groups::printed).collect(),
        resources,
        notes,
        not_compared: read.aside,
    };
    Ok(Answer { human, notes: messages, printed: super::Printed::State(printed), exit })
}

/// Compares the resources that are described by rows, and takes them off the list `aside`.
fn described(
    topology: &Topology,
    managed: &BTreeMap<String, (String, Value)>,
    aside: &mut Vec<String>,
) -> Vec<Resource> {
    let (mut found, mut compared) = (Vec::new(), BTreeSet::new());
    let mut all = topology.described();
    // A record is compared as a host name.
    all.retain(|own| own.address.resource != "aws_route53_record");
    // `audit::resources` has reported the missing ones.
    let is_present = |own: &Described| managed.contains_key(&described_address(&own.address));
    all.extend(topology.described_in_part().into_iter().filter(is_present));
    for own in &all {
        let (resource, name) = (own.kind, &own.name);
        let missing = || Resource {
            kind: "missing",
            resource,
            name: name.clone(),
            what: None,
            live: None,
            model: None,
            assumed: false,
            place: None,
            message: format!("the {resource} {name} is missing from this state"),
        };
        let Some((place, values)) = managed.get(&described_address(&own.address)) else {
            found.push(missing());
            continue;
        };
        compared.insert(place);
        found.extend(audit::attributes(own, values).into_iter().map(|one| Resource {
            kind: "differs",
            message: format!(
                "{resource} {name}: {}: {}, expected {} ({place})",
                one.title, one.live, one.model
            ),
            what: Some(one.title),
            live: Some(Data::Word(one.live)),
            model: Some(Data::Word(one.model)),
            place: Some(place.clone()),
            ..missing()
        }));
    }
    aside.retain(|place| !compared.contains(place));
    found
}

/// Returns the kind of a difference and its description.
fn words(one: &ResourceDifference) -> (&'static str, String) {
    match one {
        ResourceDifference::Missing { kind, name } => {
            ("missing", format!("the {} {name} is missing from this state", kind.as_str()))
        }
        ResourceDifference::Unknown { kind, name, place } => {
            ("unknown", format!("the {} {name} is not in the topology ({place})", kind.as_str()))
        }
        ResourceDifference::Differs { kind, name, fact, live, model, assumed, place } => {
            let (thing, fact) = (kind.as_str(), fact.as_str());
            let values = match (live, model) {
                _ if *assumed => format!("{live}, expected the default {model}"),
                (audit::Value::All(live), audit::Value::All(model)) if live.len() + model.len() > 2 => {
                    several(live, model)
                }
                _ => format!("{live}, expected {model}"),
            };
            ("differs", format!("{thing} {name}: {fact}: {values} ({place})"))
        }
        _ => ("other", String::new()),
    }
}

/// Lists the unexpected and the missing items of a set.
fn several(live: &BTreeSet<audit::Item>, model: &BTreeSet<audit::Item>) -> String {
    let list =
        |these: &BTreeSet<audit::Item>, those: &BTreeSet<audit::Item>| these.difference(those).join(", ");
    let (more, less) = (list(live, model), list(model, live));
    let more = (!more.is_empty()).then(|| format!("unexpected {more}"));
    let less = (!less.is_empty()).then(|| format!("missing {less}"));
    more.into_iter().chain(less).join("; ")
}

fn resource(one: &ResourceDifference) -> Resource {
    let (kind, message) = words(one);
    let (thing, name, place) = match one {
        ResourceDifference::Missing { kind, name } => (kind.as_str(), name.as_str(), None),
        ResourceDifference::Unknown { kind, name, place }
        | ResourceDifference::Differs { kind, name, place, .. } => {
            (kind.as_str(), name.as_str(), Some(place.clone()))
        }
        _ => ("", "", None),
    };
    let (what, live, model, assumed) = match one {
        ResourceDifference::Differs { fact, live, model, assumed, .. } => {
            (Some(fact.as_str()), Some(Data::of(live)), Some(Data::of(model)), *assumed)
        }
        _ => (None, None, None, false),
    };
    Resource { kind, resource: thing, name: name.to_owned(), what, live, model, assumed, place, message }
}

impl Data {
    fn of(value: &audit::Value) -> Self {
        match value {
            audit::Value::Number(number) => Self::Number(*number),
            audit::Value::Flag(flag) => Self::Flag(*flag),
            audit::Value::All(items) => Self::Words(items.iter().map(ToString::to_string).collect()),
            word => Self::Word(word.to_string()),
        }
    }
}
