//! Settings whose values do not fit the members of their cluster.

mod voters;

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::document::{CheckedSetting, Meaning};
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{
    HOSTNAME, MemberValue, client_values, member_values, named_or_recognised, services_with,
};
use crate::topology::{Membership, NodeId, ServiceId};

macro_rules! with_id {
    ($id:literal) => {
        concat!(
            "\
products:
  ring:
    title: Ring
    checked-settings: {set-by: RING_ID, holds: id}
services:
  store: {image: ring:1.2.0, product: ring, placement: node, environment: {RING_ID: ",
            $id,
            "}}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "product-members",
    severity: Severity::Error,
    summary: "An id, a list of voters or a number of copies does not fit the members of a cluster.",
    reason: "`simulate` and the plans count the nodes in `placement`, but the servers count by their own settings. Members \
             with the same id form no majority, a voter that is missing from the list does not vote, and three copies \
             need three members. The lint compares the values that each member gets in its variables, command and \
             files. It skips values that a script computes. A number that only works while all members are up is a \
             warning.",
    source: "The column `checked-settings` of each product, and its sources: `rancher-gen products NAME`.",
    bad: with_id!("1"),
    good: with_id!("\"${{ index }}\""),
    instead_of: &["undeclared-connection"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The members of one cluster, with the values of their settings.
struct Cluster<'a> {
    cx: &'a Context<'a>,
    /// The node of each voter, with its service.
    voters: Vec<(ServiceId, NodeId)>,
    settings: Vec<Setting<'a>>,
}

struct Setting<'a> {
    row: &'a CheckedSetting,
    /// The number of members that have the row's role.
    members: usize,
    values: Vec<MemberValue<'a>>,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        let Some(cluster) = Cluster::starting_with(cx, id) else { continue };
        findings.found.extend(cluster.repeated_host_name(id));
        for setting in &cluster.settings {
            match setting.row.holds {
                Meaning::Id => findings.found.extend(cluster.repeated_id(setting)),
                Meaning::Shared => findings.found.extend(cluster.differing_value(setting)),
                Meaning::Voters | Meaning::Seeds => {
                    findings.found.extend(voters::findings(&cluster, setting));
                }
                Meaning::Zone => findings.found.extend(cluster.wrong_zone(setting)),
                Meaning::Listener | Meaning::Memory | Meaning::File | Meaning::DataFolder => {}
                Meaning::Founders | Meaning::Copies | Meaning::Required | Meaning::RequiredOthers => {
                    findings
                        .found
                        .extend(once_for_each_place(setting, |value| cluster.wrong_number(setting, value)));
                }
            }
        }
    }
}

/// Returns the first finding for each written setting, so that a pool's nodes do not repeat it.
fn once_for_each_place(
    setting: &Setting<'_>,
    mut finding_of: impl FnMut(&MemberValue<'_>) -> Option<Diagnostic>,
) -> Vec<Diagnostic> {
    let places = setting.values.chunk_by(|one, other| {
        (one.service, one.source, one.name) == (other.service, other.source, other.name)
    });
    places
        .filter_map(|values| values.iter().filter(|value| value.is_final()).find_map(&mut finding_of))
        .collect()
}

impl<'a> Cluster<'a> {
    /// Returns `None` for the later services of a cluster, and for servers that are independent.
    fn starting_with(cx: &'a Context<'a>, id: ServiceId) -> Option<Self> {
        let topology = cx.topology;
        let services =
            topology[id].product.as_ref().map_or(std::slice::from_ref(&id), |product| &product.members);
        if services[0] != id || services.len() == 1 && topology[id].has_independent_instances() {
            return None;
        }
        let mut settings = Vec::new();
        for row in &named_or_recognised(topology, id)?.checked_settings {
            // Without `product`, other services can be members too, so only the ids are certain.
            if row.holds.is_about_service() || topology[id].product.is_none() && row.holds != Meaning::Id {
                continue;
            }
            let services = services_with(topology, id, row);
            let members = services.iter().map(|service| topology[*service].placement.len()).sum();
            let mut values = member_values(topology, &services, row);
            if !values.is_empty() {
                values.extend(client_values(topology, &services, row));
            }
            settings.push(Setting { row, members, values });
        }
        let voting =
            services.iter().filter(|service| topology[**service].product.iter().any(Membership::is_voter));
        let voters =
            voting.flat_map(|service| topology[*service].placement.iter().map(|node| (*service, *node)));
        Some(Self { cx, voters: voters.collect(), settings })
    }

    fn values(&self, meaning: Meaning) -> impl Iterator<Item = &MemberValue<'a>> {
        let settings = self.settings.iter().filter(move |setting| setting.row.holds == meaning);
        settings.flat_map(|setting| &setting.values).filter(|value| value.is_final())
    }

    /// Reports one `hostname` for all members, if they find each other by that name.
    fn repeated_host_name(&self, id: ServiceId) -> Option<Diagnostic> {
        let (topology, name) =
            (self.cx.topology, self.cx.document.services[id.position()].hostname.as_ref()?);
        let uses_host_names =
            topology[id].product.as_ref()?.facts.member_names.iter().any(|word| word.as_str() == HOSTNAME);
        let [first, .., last] = topology[id].placement[..] else { return None };
        (uses_host_names && first != last && topology.text_on(first, name) == topology.text_on(last, name))
            .then(|| {
                LINT.finding(
                    format!("all members of `{}` have the same host name", topology[id].name),
                    name.span,
                )
                .why("the members tell each other apart by their host names")
                .help("write `${{ node }}`")
            })
    }

    fn repeated_id(&self, setting: &Setting<'_>) -> Option<Diagnostic> {
        let mut owners: BTreeMap<&str, &MemberValue<'_>> = BTreeMap::new();
        for value in setting.values.iter().filter(|value| value.is_final()) {
            let id = value.words[0].as_str();
            let first = *owners.entry(id).or_insert(value);
            if (first.service, first.node) == (value.service, value.node) {
                continue;
            }
            let help = if first.service != value.service {
                "give each service its own range of ids, such as `10${{ index }}`"
            } else if self.cx.topology[first.node].pool != self.cx.topology[value.node].pool {
                "`${{ index }}` starts at 1 in each pool: put the members into one pool, or write `${{ node }}` if names are allowed"
            } else {
                "write `${{ index }}` in the value, which differs on each node"
            };
            let message =
                format!("{} and {} both have the id `{id}`", self.member(first), self.member(value));
            let finding = LINT
                .finding(message, self.place(value))
                .why(format!("the members tell each other apart by `{}`, so they count as one", value.name));
            return Some(self.with_other_place(finding, first, "the same id").help(help));
        }
        None
    }

    /// The message leaves out the values, because a cookie is a secret.
    fn differing_value(&self, setting: &Setting<'_>) -> Option<Diagnostic> {
        let first = setting.values.first()?;
        // A client or another directive may name only some of the masters that a Sentinel watches.
        let differs = |value: &&MemberValue<'_>| {
            value.is_final() == first.is_final() && value.words.iter().any(|word| !first.words.contains(word))
        };
        let other = setting.values.iter().find(differs)?;
        let is_of_client = setting.row.in_clients.iter().any(|name| name.as_str() == other.name);
        let message = if (first.service, first.node) == (other.service, other.node) {
            format!(
                "`{}` and `{}` of `{}` have different values",
                first.name, other.name, self.cx.topology[first.service].name
            )
        } else {
            format!(
                "{} and {} have different values for `{}`",
                self.member(first),
                self.member(other),
                first.name
            )
        };
        let finding = LINT
            .finding(message, self.place(other))
            .why("the value identifies the cluster, so they do not find each other")
            .help("write the same value everywhere, without a reference to the node");
        Some(self.with_other_place(finding, first, "the other value").warning_if(is_of_client))
    }

    fn wrong_zone(&self, setting: &Setting<'_>) -> Option<Diagnostic> {
        let mut zone_of_rack = BTreeMap::new();
        let mut rack_of_zone = BTreeMap::new();
        for value in setting.values.iter().filter(|value| value.is_final()) {
            let (zone, rack) = (self.cx.topology[value.node].zone.as_ref()?, &value.words[0]);
            zone_of_rack.entry(rack).or_insert_with(BTreeSet::new).insert(zone);
            rack_of_zone.entry(zone).or_insert_with(BTreeSet::new).insert(rack);
        }
        let follows_zones = zone_of_rack.values().all(|zones| zones.len() == 1)
            && rack_of_zone.values().all(|racks| racks.len() == 1);
        if follows_zones || rack_of_zone.len() < 2 {
            return None;
        }
        let value = setting.values.first()?;
        let message = format!(
            "`{}` of `{}` does not follow the zones",
            value.name, self.cx.topology[value.service].name
        );
        let finding = LINT.finding(message, self.place(value)).why(
            "the copies are spread over its values, so one zone can get several copies of the same data",
        );
        Some(finding.help("write `${{ zone }}`").into_warning())
    }

    fn wrong_number(&self, setting: &Setting<'_>, value: &MemberValue<'_>) -> Option<Diagnostic> {
        let (number, members) = (value.number()?, setting.members);
        let (name, service) = (value.name, &self.cx.topology[value.service].name);
        let size = format!("has {members} member{}", if members == 1 { "" } else { "s" });
        let finding = |limit: &str| {
            let finding =
                LINT.finding(format!("`{name}` is {number}, but `{service}` {limit}"), self.place(value));
            finding.also(super::super::placement::size_of(self.cx, value.service), size.clone())
        };
        match setting.row.holds {
            Meaning::Copies if number > members => Some(
                finding(&size)
                    .why("each copy needs its own member, so nothing with that many copies can be created")
                    .help(format!("run at least {number} members, or keep fewer copies")),
            ),
            Meaning::Founders if number > members => Some(
                finding(&size)
                    .why("the members wait for more founders for ever")
                    .help(format!("write {members}")),
            ),
            Meaning::Founders if (1..=members / 2).contains(&number) => Some(
                finding(&size)
                    .why("that is no majority, so two groups of members can each found a cluster")
                    .help(format!("write {members}"))
                    .into_warning(),
            ),
            Meaning::Required | Meaning::RequiredOthers => {
                let needed = number + usize::from(setting.row.holds == Meaning::RequiredOthers);
                let earlier = self.settings.iter().take_while(|other| !std::ptr::eq(other.row, setting.row));
                let of_copies = earlier.last().filter(|other| other.row.holds == Meaning::Copies);
                let copies = of_copies
                    .iter()
                    .flat_map(|other| &other.values)
                    .filter_map(|copies| Some((copies.number()?, copies)));
                let fewest = copies.min_by_key(|(copies, _)| *copies).filter(|(copies, _)| *copies < members);
                let available = fewest.map_or(members, |(copies, _)| copies);
                if needed < available || needed < 2 {
                    return None;
                }
                let finding = match fewest {
                    Some((copies, other)) => self.with_other_place(
                        finding(&format!("keeps {copies} copies")),
                        other,
                        "the number of copies",
                    ),
                    None => finding(&size),
                };
                let why = if needed > available {
                    format!("it waits for {needed} members, which never answer")
                } else {
                    format!("it waits for all {needed}, so one failed member stops it")
                };
                let help = format!("write a smaller number, or raise the other one to {}", needed + 1);
                Some(finding.why(why).help(help).warning_if(needed == available))
            }
            _ => None,
        }
    }

    fn member(&self, value: &MemberValue<'_>) -> String {
        format!("`{}` on `{}`", self.cx.topology[value.service].name, self.cx.topology[value.node].name)
    }

    fn place(&self, value: &MemberValue<'_>) -> Span {
        super::place_of(self.cx, value.service, value.source)
    }

    fn with_other_place(&self, finding: Diagnostic, other: &MemberValue<'_>, label: &str) -> Diagnostic {
        let place = self.place(other);
        if finding.labels[0].span == place { finding } else { finding.also(place, label) }
    }
}

#[cfg(test)]
mod tests;
