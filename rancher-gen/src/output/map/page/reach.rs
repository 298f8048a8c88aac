//! The answer of `reach` on the page.

use super::Page;
use super::panel::{Block, Cell, Form, Panel, Tone};
use crate::answers::InvalidQuestion;
use crate::answers::reach::{self, Detail, Group, OneWay, Said};
use crate::output::map::rows::{Row, Subject};

/// The most groups of ports and pairs on a panel.
const MOST_GROUPS: usize = 12;

const fn tone(verdict: Said) -> Tone {
    match verdict {
        Said::Admitted => Tone::Good,
        Said::Possible => Tone::Doubt,
        Said::Refused => Tone::Bad,
    }
}

impl Page<'_> {
    pub(super) fn reach(&self, from: &str, to: &str, port: Option<&str>) -> Result<Panel, InvalidQuestion> {
        let mut answer =
            reach::ask(&self.analysis, from, to, port.map(reach::port).transpose()?, Detail::BestPath)?;
        // The first group is drawn, so it has to be one that decides.
        let verdict = answer.verdict;
        answer.answers.sort_by_key(|group| group.verdict != verdict);
        let is_mixed = answer.answers.iter().any(|group| group.verdict != verdict);
        let title = match (verdict, is_mixed) {
            (Said::Admitted, false) => "Yes",
            (Said::Admitted, true) => "Yes, in part",
            (Said::Possible, _) => "Unknown before deployment",
            (Said::Refused, false) => "No",
            (Said::Refused, true) => "No, only in part",
        };
        let card = |group: &Group| {
            let way = group.ways.first()?;
            let path = self.path(group, way, [from, to]);
            Some(Block {
                tone: tone(group.verdict),
                path,
                ..Block::new(Form::Card, &group.headline, steps(group, way))
            })
        };
        let more = answer.answers.len().checked_sub(MOST_GROUPS).filter(|more| *more > 0);
        let more = more.map(|more| format!("The command lists {more} more answers."));
        let notes = Block::notes(
            more.into_iter()
                .chain(answer.note.map(|note| format!("Note: {}", note.replace('\n', " "))))
                .chain(answer.remarks.iter().map(|remark| format!("Note: {remark}."))),
        );
        let blocks = answer.answers.iter().take(MOST_GROUPS).filter_map(card).chain([notes]);
        let is_asked = |row: &Row| {
            let word = row.word.as_deref();
            word == Some(from) && row.subject != Subject::ToInternet
                || word == Some(to) && row.subject != Subject::FromInternet
                || row.domains.contains(to)
                || row.redirects.contains(to)
        };
        let rows = self.map.rows.iter().enumerate().filter(|(_, row)| is_asked(row));
        let marks = rows.map(|(position, _)| (format!("r{position}"), "selected")).collect();
        Ok(Panel { tone: tone(verdict), marks, ..Panel::new(title, blocks) })
    }
}

/// Describes a path hop by hop, followed by the lines that would open it.
fn steps(group: &Group, way: &OneWay) -> Vec<Vec<Cell>> {
    if group.ports.is_none() {
        return vec![vec![Cell::message(&group.reason)]];
    }
    let mut rows = vec![vec![Cell::from(&way.description)]];
    for hop in &way.hops {
        rows.push(vec![Cell::Code { code: format!("{}: {}", hop.kind, hop.line) }]);
        rows.extend(hop.remarks("line ").into_iter().map(|text| vec![Cell::message(text)]));
    }
    for change in &way.changes {
        let line = change.place.map_or_else(String::new, |place| format!(" (line {})", place.line));
        let mut row = vec![
            Cell::message(format!("To allow it, add to {}{line}:", change.to)),
            Cell::Code { code: change.line.clone() },
        ];
        if !change.with.is_empty() {
            row.extend(["and, to keep what it has now:".into(), Cell::Code { code: change.with.join("\n") }]);
        }
        rows.push(row);
    }
    rows.extend(way.notes.iter().map(|note| vec![Cell::message(format!("Note: {note}"))]));
    rows
}
