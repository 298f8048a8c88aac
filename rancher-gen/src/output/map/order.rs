//! The order of the rows: clients above their servers, with short arrows.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;

use super::edges::Traffic;
use super::rows::Subject;

/// The most rows that move together.
const BLOCK: usize = 8;

/// The search stops after this many rounds over all rows, or this many rows in all rounds.
const ROUNDS: usize = 30;
const STEPS: usize = 5_000;

/// `subjects` is sorted.
pub(super) fn ordered(
    topology: &Topology,
    mut subjects: Vec<Subject>,
    between: &BTreeMap<(Subject, Subject), Traffic>,
) -> Vec<Subject> {
    let position = |subject: &Subject| subjects.binary_search(subject).ok();
    // The declared flows of a client decide its position, whatever else the rules allow it.
    let declared: BTreeSet<Subject> =
        between.iter().filter(|(_, own)| !own.flows.is_empty()).map(|((from, _), _)| *from).collect();
    let deciding =
        between.iter().filter(|((from, _), own)| !own.flows.is_empty() || !declared.contains(from));
    let edges: Vec<(usize, usize)> =
        deciding.filter_map(|((from, to), _)| Some((position(from)?, position(to)?))).collect();
    let order = arranged(&sections(&subjects, &edges), &edges);
    subjects =
        order.into_iter().map(|one| subjects[one]).filter(|one| !matches!(one, Subject::Mesh(_))).collect();
    // Tunnels come below the service that they carry.
    for id in topology.mesh_ids().collect::<Vec<_>>().into_iter().rev() {
        let carried = subjects.iter().position(|one| *one == Subject::Service(topology[id].carries));
        subjects.insert(carried.map_or(subjects.len(), |position| position + 1), Subject::Mesh(id));
    }
    subjects
}

/// Numbers the parts of the map: the application, services without flows, the nodes with their administrators, and
/// servers outside.
fn sections(subjects: &[Subject], edges: &[(usize, usize)]) -> Vec<u8> {
    let is_pool = |one: usize| matches!(subjects[one], Subject::Pool(_));
    let mut all: Vec<u8> = (0..subjects.len())
        .map(|one| if subjects[one].is_outside() { 3 } else { 1 + u8::from(is_pool(one)) })
        .collect();
    for (from, to) in edges.iter().copied() {
        if !is_pool(from) {
            all[from] = all[from].min(if is_pool(to) && subjects[from].is_outside() { 2 } else { 0 });
        }
        if !is_pool(to) && !subjects[to].is_outside() {
            all[to] = 0;
        }
    }
    all
}

/// Returns the rows by section. Within one, an arrow points up only if it closes a cycle.
fn arranged(sections: &[u8], edges: &[(usize, usize)]) -> Vec<usize> {
    let mut order = clients_first(sections.len(), edges);
    order.sort_by_key(|row| sections[*row]);
    let mut positions = vec![0; order.len()];
    for (position, row) in order.iter().enumerate() {
        positions[*row] = position;
    }
    // Linked rows never pass each other. So a step down changes the length of a row's arrows by a constant.
    let (mut pull, mut below) = (vec![0_isize; order.len()], vec![BTreeSet::new(); order.len()]);
    for (from, to) in edges.iter().copied() {
        let (upper, lower) = if positions[from] < positions[to] { (from, to) } else { (to, from) };
        pull[upper] -= 1;
        pull[lower] += 1;
        below[upper].insert(lower);
    }
    let may_pass =
        |upper: usize, lower: usize| sections[upper] == sections[lower] && !below[upper].contains(&lower);
    for _ in 0..ROUNDS.min(STEPS / order.len().max(1)) {
        let swaps =
            (1..order.len()).filter(|border| swap_blocks(&mut order, *border, &pull, may_pass)).count();
        if swaps == 0 {
            break;
        }
    }
    order
}

/// Swaps some rows above `border` with some rows below it, if that shortens the arrows.
fn swap_blocks(
    order: &mut [usize],
    border: usize,
    pull: &[isize],
    may_pass: impl Fn(usize, usize) -> bool,
) -> bool {
    let (mut upper_pull, mut end) = (0, order.len().min(border + BLOCK));
    for (upper_count, start) in (1..).zip((border.saturating_sub(BLOCK)..border).rev()) {
        upper_pull += pull[order[start]];
        end = (border..end).find(|lower| !may_pass(order[start], order[*lower])).unwrap_or(end);
        let mut lower_pull = 0;
        for (lower_count, last) in (1..).zip(border..end) {
            lower_pull += pull[order[last]];
            // Two rows that are equally good either way keep the order of their kinds and of the file.
            let is_tie = start + 1 == last && upper_pull == lower_pull && order[last] < order[start];
            if is_tie || lower_count * upper_pull < upper_count * lower_pull {
                order[start..=last].rotate_left(border - start);
                return true;
            }
        }
    }
    false
}

/// Sorts topologically, depth first from the earliest row, so that the rows of one chain stay together.
fn clients_first(count: usize, edges: &[(usize, usize)]) -> Vec<usize> {
    let (mut servers, mut is_server) = (vec![Vec::new(); count], vec![false; count]);
    for (from, to) in edges.iter().copied() {
        servers[from].push(to);
        is_server[to] = true;
    }
    let (mut seen, mut finished) = (vec![false; count], Vec::new());
    // The last row to finish comes first, so the search starts at the end. It enters a cycle at its earliest row.
    let starts = (0..count).rev().filter(|row| !is_server[*row]).chain(0..count);
    for start in starts {
        let mut path = if std::mem::replace(&mut seen[start], true) { Vec::new() } else { vec![start] };
        while let Some(row) = path.last().copied() {
            match servers[row].pop() {
                Some(next) if !std::mem::replace(&mut seen[next], true) => path.push(next),
                Some(_) => {}
                None => finished.extend(path.pop()),
            }
        }
    }
    finished.reverse();
    finished
}

#[cfg(test)]
mod tests {
    use super::{arranged, clients_first};

    fn length(order: &[usize], edges: &[(usize, usize)]) -> usize {
        let position = |row| order.iter().position(|one| *one == row).unwrap_or_default();
        edges.iter().map(|(from, to)| position(*from).abs_diff(position(*to))).sum()
    }

    #[test]
    fn a_second_client_stands_next_to_its_server() {
        // 0 → 2 → 3 → 4 is the application, and the worker 1 uses only its database.
        assert_eq!(arranged(&[0; 5], &[(0, 2), (1, 4), (2, 3), (3, 4)]), [0, 2, 3, 1, 4]);
        assert_eq!(arranged(&[0; 5], &[(0, 4), (1, 2), (2, 3), (3, 4)]), [1, 2, 3, 0, 4]);
    }

    #[test]
    fn arrows_point_down_and_never_grow() {
        let mut random = fastrand::Rng::with_seed(30);
        for _ in 0..200 {
            let mut rank: Vec<usize> = (0..random.usize(2..25)).collect();
            random.shuffle(&mut rank);
            let pairs =
                (0..random.usize(..40)).map(|_| (random.usize(..rank.len()), random.usize(..rank.len())));
            let edges: Vec<_> = pairs.filter(|(from, to)| rank[*from] < rank[*to]).collect();
            let order = arranged(&vec![0; rank.len()], &edges);
            let position = |row| order.iter().position(|one| *one == row);
            assert!((0..rank.len()).all(|row| position(row).is_some()) && order.len() == rank.len());
            assert!(edges.iter().all(|(from, to)| position(*from) < position(*to)), "{edges:?}");
            assert!(length(&order, &edges) <= length(&clients_first(rank.len(), &edges), &edges));
        }
    }
}
