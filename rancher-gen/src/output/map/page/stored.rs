//! The questions that `docs/index.html` answers by itself. docs/concepts/map.md states these limits.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::Page;
use super::pack::pack;
use crate::output::map::rows::Subject;
use crate::parallel;

/// The most rows, columns and flows with details.
const MOST_DETAILS: usize = 1_000;

/// Failures and paths fill the page until it has this size; the last part can add 20 KB.
/// In a larger page, they get [`LEAST_BYTES`].
const MOST_BYTES: usize = 270_000;
const LEAST_BYTES: usize = 30_000;

/// The time for one failure or path grows with the size of the cluster. This is the most for their number times that size.
const MOST_WORK: usize = 80_000;

/// Three failures at once are stored only if so few things can fail.
const MOST_FOR_TRIPLES: usize = 6;

/// The answers about so many domains come before those about flows.
const MOST_EARLY_DOMAINS: usize = 20;

/// The most questions that a thread answers and compresses together. Smaller batches compress less well.
const MOST_PER_BATCH: usize = 48;

impl Page<'_> {
    /// `rest` is the size of the page without its answers.
    pub(super) fn stored(&self, rest: usize) -> Vec<String> {
        let map = &self.map;
        let ids = (map.rows.iter().map(|row| row.id.clone()))
            .chain(map.columns.all.iter().map(|column| column.id.clone()))
            .chain(map.edges.iter().map(|edge| map.flow_id(edge)));
        let tabs = ["connections", "failures", "findings", "files"].map(|tab| format!("tab={tab}"));
        let details = ids.take(MOST_DETAILS).map(|id| format!("about={id}"));
        let always: Vec<String> = tabs.into_iter().chain([String::new()]).chain(details).collect();
        let mut parts = self.packed(&always, usize::MAX);
        let room =
            MOST_BYTES.saturating_sub(rest + parts.iter().map(String::len).sum::<usize>()).max(LEAST_BYTES);
        let mut seen = BTreeSet::new();
        let questions = self.questions().filter(|question| seen.insert(question.clone()));
        let most_questions = MOST_WORK / (self.size() + self.domains().len());
        parts.extend(self.packed(&questions.take(most_questions).collect::<Vec<_>>(), room));
        parts
    }

    /// Answers the questions until their parts exceed `room`. The result does not depend on the number of threads.
    fn packed(&self, questions: &[String], room: usize) -> Vec<String> {
        let batches: Vec<_> =
            questions.chunks(questions.len().div_ceil(4).clamp(1, MOST_PER_BATCH)).enumerate().collect();
        let sizes: Vec<AtomicUsize> = batches.iter().map(|_| AtomicUsize::new(0)).collect();
        let parts = parallel::map(&batches, |&(position, batch)| {
            // Earlier batches may still grow, so this saves only work whose result is certain to be dropped.
            let has_room =
                || sizes[..=position].iter().map(|size| size.load(Ordering::Relaxed)).sum::<usize>() <= room;
            let mut remaining =
                pack(batch.iter().filter_map(|question| Some((question, self.answer(question, None)?))));
            let mut parts = Vec::new();
            while has_room()
                && let Some(part) = remaining.next()
            {
                sizes[position].fetch_add(part.len(), Ordering::Relaxed);
                parts.push(part);
            }
            parts
        });
        let mut used = 0;
        let fits = |part: &String| {
            let before = used;
            used += part.len();
            before <= room
        };
        parts.into_iter().flatten().take_while(fits).collect()
    }

    /// Returns the number of nodes, instances and flows.
    pub(super) fn size(&self) -> usize {
        let topology = self.analysis.topology;
        (topology.nodes.len() + topology.instances.len() + self.analysis.flows.flow_ids().count()).max(1)
    }

    /// Lists the failures and paths, the most useful first.
    fn questions(&self) -> impl Iterator<Item = String> {
        let map = &self.map;
        let zones = map.columns.zones.iter().filter_map(|zone| Some(zone.name.as_ref()?.1.as_str()));
        let units: Vec<&str> =
            zones.chain(map.columns.all.iter().map(|column| column.failure.as_str())).collect();
        let few = if units.len() > MOST_FOR_TRIPLES { Vec::new() } else { units.clone() };
        let singles = sets(units.clone(), 1).map(fail);
        let flows = map.edges.iter().filter_map(|edge| self.path_question(edge.from, edge.to));
        let rows =
            map.rows.iter().filter_map(|row| self.failure_word(row.subject)).map(|word| fail(vec![&word]));
        let examples = self.search().into_iter().flat_map(|search| self.examples(search));
        let pairs = (0..map.rows.len()).flat_map(|from| (0..map.rows.len()).map(move |to| (from, to)));
        let pairs = pairs.filter_map(|(from, to)| self.path_question(from, to));
        let domains = self.domains();
        let visits: Vec<String> = domains
            .iter()
            .take(MOST_EARLY_DOMAINS)
            .map(|domain| format!("from=internet&to={domain}"))
            .collect();
        let clients = map.rows.iter().filter(|row| !matches!(row.subject, Subject::Balancer(_)));
        let clients = clients.filter_map(|row| row.word.as_deref());
        let other_visits = clients.flat_map(move |from| {
            domains.iter().map(|domain| format!("from={from}&to={domain}")).collect::<Vec<_>>()
        });
        singles
            .chain(visits)
            .chain(examples)
            .chain(flows)
            .chain(rows)
            .chain(sets(units, 2).map(fail))
            .chain(pairs)
            .chain(self.partition_words().into_iter().map(|word| fail(vec![&word])))
            .chain(other_visits)
            .chain(sets(few, 3).map(fail))
    }

    /// Returns the question whether one row reaches another. A row reaches itself only if it has several members.
    pub(super) fn path_question(&self, from: usize, to: usize) -> Option<String> {
        let (client, server) = (&self.map.rows[from], &self.map.rows[to]);
        let (from, to) = (client.word.as_ref()?, server.word.as_ref()?);
        (from != to || client.cells.values().sum::<usize>() > 1).then(|| format!("from={from}&to={to}"))
    }
}

/// Returns the question about some failures. The script sorts them too.
pub(super) fn fail(mut words: Vec<&str>) -> String {
    words.sort_unstable();
    format!("fail={}", words.join(","))
}

/// Lists all subsets with `size` members.
fn sets<'u>(all: Vec<&'u str>, size: usize) -> Box<dyn Iterator<Item = Vec<&'u str>> + 'u> {
    match size {
        0 | 1 => Box::new(all.into_iter().map(|one| vec![one])),
        _ => Box::new((1..all.len()).flat_map(move |last| {
            let word = all[last];
            sets(all[..last].to_vec(), size - 1).map(move |set| [set, vec![word]].concat())
        })),
    }
}

#[cfg(test)]
mod tests {
    use super::Page;
    use crate::template::Templates;

    #[test]
    fn the_stored_parts_end_with_the_first_one_that_exceeds_the_room() {
        let report = rancher_topology::validate::validate(
            "name: a\nnodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}",
        );
        let templates = Templates::embedded();
        let page = Page::rendered(&report, &templates, None).unwrap();
        let questions: Vec<_> = (1..200).map(|port| format!("from=internet&to=a&port={port}")).collect();
        let all = page.packed(&questions, usize::MAX);
        assert_eq!(all.len(), 5);
        for count in 1..all.len() {
            let size = all[..count].concat().len();
            assert_eq!(page.packed(&questions, size - 1), all[..count]);
            assert_eq!(page.packed(&questions, size), all[..=count]);
        }
    }
}
