//! The answers of `simulate` on the page.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::failure::{
    Cut, Durability, Failure, Outcome, Search, Simulation, SmallestFailures, Thing,
};

use super::Page;
use super::panel::{Block, Cell, Form, Panel, Tone, cells};
use super::partitions::question_of_words;
use super::stored::fail;
use crate::answers::InvalidQuestion;
use crate::answers::failure::verdict::{self, Availability};
use crate::answers::failure::{outcome, partition, smallest, words, writes};
use crate::output::map::rows::Subject;
use crate::output::map::words::part;

/// The page searches for the smallest failures of a cluster up to this size. Only the tab of `serve` goes further.
const MOST_SIZE: usize = 5_000;

/// The failure sets that the page tries for all components together.
const BUDGET: usize = 200_000;

/// The largest failure set that gets a link.
const MOST_IN_A_LINK: usize = 32;

impl Page<'_> {
    pub(super) fn failed(&self, names: &str) -> Result<Panel, InvalidQuestion> {
        let (topology, simulation) = (self.analysis.topology, self.analysis.simulation());
        let result = question_of_words(names).answer(simulation)?;
        let lost = outcome::lost(simulation, &result);
        let title = verdict::headline(simulation, &result, lost.len());
        let members = outcome::members(topology, &result).into_iter().filter(|own| own.left < own.of);
        let blocks = [
            Block {
                tone: Tone::Bad,
                ..Block::table("Lost", &["Component", "Why"], lost.into_iter().map(cells))
            },
            Block {
                tone: Tone::Bad,
                ..Block::table(
                    "Proxies that accept visitors, but cannot serve them",
                    &["On", "Entry point"],
                    partition::failing_proxies(simulation, &result).into_iter().map(cells),
                )
            },
            Block::table(
                "Instances that cannot work",
                &["Service", "On", "Why"],
                partition::stranded(simulation, &result).into_iter().map(cells),
            ),
            Block::table(
                "Split quorums",
                &["Service", "Kept by"],
                partition::quorum_sides(simulation, &result).into_iter().map(cells),
            ),
            Block::table(
                "Failover",
                &["Component", "Clients are briefly interrupted if"],
                outcome::failovers(simulation, &result).into_iter().map(cells),
            ),
            Block::table(
                "Confirmed writes",
                &["Of", "Verdict", "Why"],
                writes::rows(simulation, &result)
                    .into_iter()
                    .map(|[name, verdict, why]| vec![name.into(), verdict.into(), Cell::message(why)]),
            ),
            Block::notes(outcome::notes(simulation, &result)),
            Block::table(
                "Instances left",
                &["Service", "Left", "State"],
                members.map(|own| cells([own.name, part(own.left, own.of), own.state])),
            ),
        ];
        let tone = match Availability::of(simulation, &result) {
            Availability::Whole if verdict::durability(simulation, &result) == Durability::Kept => Tone::Good,
            Availability::Lost => Tone::Bad,
            _ => Tone::Doubt,
        };
        let mut panel = Panel { tone, ..Panel::new(title, blocks) };
        self.mark_partitions(&result, &mut panel);
        self.mark_nodes(simulation, &result, &mut panel);
        self.mark_rows(simulation, &result, &mut panel);
        Ok(panel)
    }

    fn mark_nodes(&self, simulation: &Simulation<'_>, result: &Outcome, panel: &mut Panel) {
        let columns = &self.map.columns;
        let zones = result.failures.iter().filter(|one| matches!(one, Failure::Zone(_)));
        let zones: BTreeSet<&str> = zones.map(|one| simulation.failure_name(*one)).collect();
        for (position, zone) in columns.zones.iter().enumerate() {
            if zone.name.as_ref().is_some_and(|(name, _)| zones.contains(name.as_str())) {
                panel.marks.push((format!("z{position}"), "off"));
            }
        }
        let mut down: BTreeMap<usize, usize> = BTreeMap::new();
        for thing in result.losses.keys() {
            if let Thing::Node(node) = thing {
                *down.entry(columns.of_node(*node)).or_default() += 1;
            }
        }
        for (column, count) in down {
            let all = columns.all[column].nodes.len();
            panel.marks.push((format!("c{column}"), if count == all { "off" } else { "partly" }));
            let text = if all == 1 { "down".to_owned() } else { format!("{} down", part(count, all)) };
            panel.texts.push((format!("t{column}"), text));
        }
    }

    fn mark_rows(&self, simulation: &Simulation<'_>, result: &Outcome, panel: &mut Panel) {
        let topology = self.analysis.topology;
        let mut lost_rows = BTreeSet::new();
        for (position, row) in self.map.rows.iter().enumerate() {
            let parts: Vec<Thing> = match row.subject {
                Subject::Service(id) => vec![Thing::Service(id)],
                Subject::Database(id) => vec![Thing::Database(id)],
                Subject::Mesh(id) => topology[id].services.iter().copied().map(Thing::Service).collect(),
                // A load balancer is of no use without the servers behind its listeners.
                Subject::Balancer(id) if !result.losses.contains_key(&Thing::LoadBalancer(id)) => {
                    let entries = simulation.entry_ids().filter(|one| simulation.entry(*one).balancer == id);
                    entries
                        .filter(|one| !simulation.entry(*one).servers.is_empty())
                        .map(Thing::Entry)
                        .collect()
                }
                Subject::Balancer(id) => vec![Thing::LoadBalancer(id)],
                _ => Vec::new(),
            };
            let losses: Vec<bool> =
                parts.iter().filter_map(|thing| Some(result.losses.get(thing)?.certain)).collect();
            let nodes = row.subject.nodes(topology);
            let up = nodes.iter().filter(|node| !result.losses.contains_key(&Thing::Node(**node))).count();
            let (mut left, mut is_in_doubt) = (up, false);
            for stranded in
                result.stranded.iter().filter(|stranded| row.subject == Subject::Service(stranded.service))
            {
                left -= if stranded.certain { stranded.nodes.len() } else { 0 };
                is_in_doubt |= !stranded.certain;
            }
            let mut failing = result.split.failing_proxies.iter();
            is_in_doubt |=
                failing.any(|proxy| row.subject == Subject::Balancer(simulation.entry(proxy.entry).balancer));
            let (class, text) = match losses.as_slice() {
                [] if is_in_doubt => ("doubt", "may fail partly".to_owned()),
                [] if left == nodes.len() => continue,
                [] if left == 0 && matches!(row.subject, Subject::Service(id) if topology[id].is_job()) => {
                    ("doubt", "cannot run".to_owned())
                }
                [] => ("reduced", format!("{} left", part(left, nodes.len()))),
                _ if losses.contains(&false) => ("doubt", "may be lost".to_owned()),
                _ if losses.len() < parts.len() => ("doubt", "partly lost".to_owned()),
                _ => ("lost", "lost".to_owned()),
            };
            lost_rows.extend((class == "lost").then_some(position));
            panel.marks.push((format!("r{position}"), class));
            panel.texts.push((format!("s{position}"), text));
        }
        // Flows are in the order of the graph in both lists.
        let mut lost = result.lost_flows.iter().peekable();
        let flows = self.analysis.flows;
        let lost: BTreeSet<_> =
            flows.flow_ids().filter(|id| lost.next_if_eq(&&flows[*id]).is_some()).collect();
        for (position, edge) in self.map.edges.iter().enumerate() {
            // A server without its quorum can still accept connections, but it cannot serve them.
            let flows = &edge.traffic.flows;
            if lost_rows.contains(&edge.to) || !flows.is_empty() && flows.iter().all(|id| lost.contains(id)) {
                panel.marks.push((format!("e{position}"), "cut"));
            }
        }
    }

    pub(super) fn search(&self) -> Option<&Search> {
        let search = || {
            let budget = BUDGET / self.map.rows.len().max(1);
            (self.size() <= MOST_SIZE).then(|| self.analysis.simulation().search_losses(budget))
        };
        self.search.get_or_init(search).as_ref()
    }

    pub(super) fn smallest_failures(&self) -> Option<Panel> {
        let simulation = self.analysis.simulation();
        let whole = (self.is_served && self.search().is_none_or(Search::is_partial))
            .then(|| simulation.search_losses(Simulation::BUDGET));
        let search = whole.as_ref().or(self.search())?;
        let rows = search.answers.iter().flat_map(|answer| {
            let (kind, name) = smallest::subject(simulation, answer.subject);
            let row = self.subject_of(answer).and_then(|subject| self.map.positions.get(&subject));
            let name =
                row.map_or_else(|| Cell::from(&name), |row| Cell::about(&name, &self.map.rows[*row].id));
            self.causes(answer)
                .into_iter()
                .map(move |row| [vec![name.clone(), kind.replace('-', " ").into()], row].concat())
        });
        let mut singles: Vec<_> = search.singles.iter().zip(smallest::singles(simulation, search)).collect();
        singles.sort_by_key(|(single, _)| single.outcome.nothing_is_lost());
        let singles = singles.into_iter().map(|(single, [kind, names, loses])| {
            vec![kind.into(), Cell::link(names, self.question_of(&single.failures[..1])), loses.into()]
        });
        let blocks = [
            Block::table("One failure", &["Kind", "Failure of", "Takes down"], singles),
            Block::notes(smallest::notes(simulation, search)),
            self.partitions(),
            Block::table(
                "The smallest failures that cause each outage",
                &["Outage of", "Kind", "Failures", "Caused by"],
                rows,
            ),
        ];
        Some(Panel::new("Failures", blocks))
    }

    /// Returns the smallest failures of one row.
    pub(super) fn weak_points(&self, subject: Subject) -> Vec<Block> {
        let heading = "Smallest failures that take it down";
        if self.failure_word(subject).is_none() {
            return Vec::new();
        }
        let Some(search) = self.search() else {
            return vec![Block::new(
                Form::Text,
                heading,
                [vec![Cell::link("Failures", "tab=failures".to_owned())]],
            )];
        };
        let block = |answer: &SmallestFailures| {
            let (_, name) = smallest::subject(self.analysis.simulation(), answer.subject);
            let heading = if matches!(subject, Subject::Balancer(_)) {
                &format!("Smallest failures that take {name} down")
            } else {
                heading
            };
            Block::table(heading, &["Failures", "Caused by"], self.causes(answer))
        };
        search.answers.iter().filter(|answer| self.subject_of(answer) == Some(subject)).map(block).collect()
    }

    /// Returns the size and the description of each family of failure sets, with a link to one of them.
    fn causes(&self, answer: &SmallestFailures) -> Vec<Vec<Cell>> {
        let row = |row: smallest::Row<'_>| {
            let question = row.cut.and_then(|cut| self.example(cut));
            vec![
                row.size.into(),
                question.map_or_else(|| Cell::from(&row.text), |question| Cell::link(&row.text, question)),
            ]
        };
        smallest::rows(self.analysis.simulation(), answer).into_iter().map(row).collect()
    }

    /// Returns the questions behind the links of [`Self::causes`].
    pub(super) fn examples(&self, search: &Search) -> Vec<String> {
        let rows =
            search.answers.iter().flat_map(|answer| smallest::rows(self.analysis.simulation(), answer));
        rows.filter_map(|row| self.example(row.cut?)).collect()
    }

    fn example(&self, cut: &Cut) -> Option<String> {
        let chosen = cut.choices.iter().flat_map(|choice| choice.of.iter().take(choice.count));
        let failures: Vec<Failure> = chosen.filter_map(|alike| alike.first().copied()).collect();
        (1..=MOST_IN_A_LINK).contains(&failures.len()).then(|| self.question_of(&failures))
    }

    fn question_of(&self, failures: &[Failure]) -> String {
        let word = |one: &Failure| {
            self.words.failure(words::failure_kind(*one), self.analysis.simulation().failure_name(*one))
        };
        fail(failures.iter().map(word).collect::<Vec<_>>().iter().map(String::as_str).collect())
    }

    fn subject_of(&self, answer: &SmallestFailures) -> Option<Subject> {
        let (topology, simulation) = (self.analysis.topology, self.analysis.simulation());
        Some(match answer.subject.thing(simulation)? {
            Thing::Service(id) => {
                Subject::of(topology, rancher_topology::flow::FlowEndpoint::Service(id), Subject::ToInternet)
            }
            Thing::Database(id) => Subject::Database(id),
            Thing::Entry(id) => Subject::Balancer(simulation.entry(id).balancer),
            _ => return None,
        })
    }

    /// Returns the word that switches a row off.
    pub(super) fn failure_word(&self, subject: Subject) -> Option<String> {
        let topology = self.analysis.topology;
        let (kind, name) = subject.named(topology);
        match subject {
            Subject::Service(id) if topology[id].is_job() => None,
            Subject::Service(_) | Subject::Database(_) | Subject::Balancer(_) => {
                Some(self.words.failure(kind, &name))
            }
            Subject::Mesh(_) => Some(self.words.failure("service", &name)),
            _ => None,
        }
    }
}
