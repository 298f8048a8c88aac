//! The text output of `simulate` without `--fail`.

use crate::answers::failure::smallest;
use rancher_topology::failure::{Search, Simulation};

use crate::cli::table::{narrow_table, note};

pub(super) fn human(simulation: &Simulation<'_>, search: &Search) -> String {
    let mut rows: Vec<[String; 4]> = Vec::new();
    for answer in &search.answers {
        let (kind, name) = smallest::subject(simulation, answer.subject);
        let mut subject = Some((kind.replace('-', " "), name));
        for row in smallest::rows(simulation, answer) {
            let (kind, name) = subject.take().unwrap_or_default();
            rows.push([kind, name, row.size, row.text]);
        }
    }
    let mut out = narrow_table(["OUTAGE OF", "", "FAILURES", "CAUSED BY"], &rows);
    out.push_str(&narrow_table(["FAILURE OF", "", "TAKES DOWN"], &smallest::singles(simulation, search)));
    out.extend(smallest::notes(simulation, search).iter().map(|text| note(text)));
    out.truncate(out.trim_end().len());
    out.push('\n');
    out
}
