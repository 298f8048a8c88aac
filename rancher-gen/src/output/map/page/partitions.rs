//! Network partitions on the page. Under `fail`, they are written as `isolate:NAME` and `cut:NAME/NAME`.

use std::collections::BTreeSet;

use rancher_topology::failure::{Location, Outcome, Partition};

use super::Page;
use super::panel::{Block, Cell, Panel};
use super::stored::fail;
use crate::answers::failure::{Question, outcome, partition, verdict};

/// The page offers the links between so many zones or columns. More would give a long list.
const MOST_FOR_LINKS: usize = 5;

/// The page offers the isolation of so many zones and columns.
const MOST_ISOLATED: usize = 20;

/// Converts the words under `fail`.
pub(super) fn question_of_words(words: &str) -> Question {
    let mut question = Question::default();
    for word in words.split(',') {
        match word.split_once(':') {
            Some(("isolate", name)) => question.isolate.push(name.to_owned()),
            Some(("cut", link)) => question.cut.push(link.to_owned()),
            _ => question.fail.push(word.to_owned()),
        }
    }
    question
}

impl Page<'_> {
    /// Returns the words for the partitions that the page offers.
    pub(super) fn partition_words(&self) -> Vec<String> {
        if self.analysis.topology.nodes.len() < 2 {
            return Vec::new();
        }
        let columns = &self.map.columns;
        let mut zones: Vec<&str> =
            columns.zones.iter().filter_map(|zone| Some(zone.name.as_ref()?.1.as_str())).collect();
        if columns.zones.len() < 2 {
            zones.clear();
        }
        let nodes: Vec<&str> = columns.all.iter().map(|column| column.failure.as_str()).collect();
        let isolated = zones.iter().chain(&nodes).take(MOST_ISOLATED);
        let mut words: Vec<String> = isolated.map(|name| format!("isolate:{name}")).collect();
        let ends = if zones.len() > 1 { zones } else { nodes };
        // With two ends, the cut link is an isolation.
        if (3..=MOST_FOR_LINKS).contains(&ends.len()) {
            for (position, first) in ends.iter().enumerate() {
                words.extend(ends[position + 1..].iter().map(|second| format!("cut:{first}/{second}")));
            }
        }
        words
    }

    /// Returns the table of the offered partitions with their effects.
    pub(super) fn partitions(&self) -> Block {
        let simulation = self.analysis.simulation();
        let mut rows = Vec::new();
        for word in self.partition_words() {
            let Ok(result) = question_of_words(&word).answer(simulation) else { continue };
            let effect = verdict::effect(simulation, &result, outcome::lost(simulation, &result).len());
            rows.push(vec![
                Cell::link(verdict::event(simulation, &result), fail(vec![&word])),
                effect.into(),
            ]);
        }
        Block::table("One partition", &["Partition", "Effect"], rows)
    }

    /// Labels the columns of the nodes that a partition names.
    pub(super) fn mark_partitions(&self, result: &Outcome, panel: &mut Panel) {
        let (topology, simulation) = (self.analysis.topology, self.analysis.simulation());
        let mut marked: BTreeSet<usize> =
            result.nodes_down().map(|node| self.map.columns.of_node(node)).collect();
        for partition in &result.split.partitions {
            let locations = partition::locations(partition);
            let label = if matches!(partition, Partition::Cut(..)) { "link cut" } else { "isolated" };
            for node in topology.node_ids() {
                let zone = simulation.zone_of(node).map(Location::Zone);
                let is_in_zone = zone.is_some_and(|zone| locations.contains(&zone));
                let column = self.map.columns.of_node(node);
                if (is_in_zone || locations.contains(&Location::Node(node))) && marked.insert(column) {
                    let is_whole = is_in_zone || self.map.columns.all[column].nodes.len() == 1;
                    panel.marks.push((format!("c{column}"), "partly"));
                    panel.texts.push((
                        format!("t{column}"),
                        if is_whole { label.to_owned() } else { format!("partly {label}") },
                    ));
                }
            }
        }
    }
}
