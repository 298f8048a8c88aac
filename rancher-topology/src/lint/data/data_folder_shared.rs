//! Two database servers that write to the same folder on a node.

use std::collections::BTreeMap;

use crate::diagnostic::{MOST_PLACES, Severity, Span};
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{Kept, Server, data_folders};
use crate::topology::{NodeId, ServiceId};

pub(super) const LINT: Lint = Lint {
    id: "data-folder-shared",
    severity: Severity::Error,
    summary: "Two database servers store their data in the same folder on a node.",
    reason: "A database server needs exclusive access to its files. Most servers lock the folder, so the second one \
             does not start. Servers without a lock corrupt the data. Replicas on the same node also need separate \
             folders.",
    source: "MySQL Reference Manual, \"Running Multiple MySQL Instances on One Machine\"; PostgreSQL documentation, \
             \"Starting the Database Server\": postmaster.pid.",
    bad: "\
services:
  shop-db: {image: mysql:8.4.3, placement: node-1, volumes: \"/srv/db:/var/lib/mysql\"}
  blog-db: {image: mysql:8.4.3, placement: node-1, volumes: \"/srv/db:/var/lib/mysql\"}
",
    good: "\
services:
  shop-db: {image: mysql:8.4.3, placement: node-1, volumes: \"/srv/shop-db:/var/lib/mysql\"}
  blog-db: {image: mysql:8.4.3, placement: node-1, volumes: \"/srv/blog-db:/var/lib/mysql\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut writers: BTreeMap<String, Vec<(ServiceId, Span)>> = BTreeMap::new();
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        if !Server::of(cx.topology, id).is_some_and(|server| server.has_single_writer()) {
            continue;
        }
        let Some((_, written)) = cx.document.services.get_index(id.position()) else { continue };
        let mut own = BTreeMap::new();
        for folder in data_folders(cx.topology, id) {
            if let Kept::Volume(position, on_node) = folder.kept
                && let Some(volume) = written.volumes.get(position)
            {
                own.entry(on_node).or_insert(volume.span);
            }
        }
        for (folder, span) in own {
            writers.entry(folder).or_default().push((id, span));
        }
    }
    for (folder, writers) in writers {
        let mut on: BTreeMap<NodeId, Vec<(ServiceId, Span)>> = BTreeMap::new();
        for (id, span) in writers {
            for node in &cx.topology[id].placement {
                on.entry(*node).or_default().push((id, span));
            }
        }
        let Some((node, writers)) =
            on.into_iter().max_by_key(|(node, writers)| (writers.len(), std::cmp::Reverse(*node)))
        else {
            continue;
        };
        let [(first, place), others @ ..] = &writers[..] else { continue };
        if others.is_empty() {
            continue;
        }
        let name = |id: &ServiceId| &cx.topology[*id].name;
        let node = &cx.topology[node].name;
        let finding = LINT.finding(
            format!("{} database servers on `{node}` store their data in `{folder}`", writers.len()),
            others[0].1,
        );
        let finding = finding.here(format!("`{}` has its data there", name(&others[0].0)));
        let finding = if others[0].0 == *first {
            finding.help("place one container on each node")
        } else {
            finding.help(format!("give `{}` a separate folder", name(&others[0].0)))
        };
        let more = std::iter::once((first, place)).chain(others[1..].iter().map(|(id, place)| (id, place)));
        let more = more.filter(|(_, place)| **place != others[0].1);
        let more = more.map(|(id, place)| (*place, format!("`{}` also has its data there", name(id))));
        findings.push(
            finding.why("the servers lock each other out, or destroy the data").also_up_to(MOST_PLACES, more),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn only_servers_that_share_a_folder_are_reported() {
        let found = |one: &str, two: &str| {
            let text = complete(&format!("services:\n  one: {{{one}}}\n  two: {{{two}}}\n"));
            let report = crate::validate(&text);
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            report.findings.iter().filter(|finding| finding.id == "data-folder-shared").count()
        };
        let redis = |node: &str, folder: &str| {
            format!("image: 'redis:7.4.1', placement: {node}, volumes: ['/srv/{folder}:/data']")
        };
        assert_eq!(found(&redis("node", "a"), &redis("node-2", "a")), 1);
        assert_eq!(found(&redis("node-1", "a"), &redis("node-2", "a")), 0, "different machines");
        assert_eq!(found(&redis("node", "a"), &redis("node", "b")), 0);
        let twice = redis("node-1", "a") + ", scale: 2, naming: numbered";
        assert_eq!(found(&twice, &redis("node-1", "b")), 1, "two containers of one service");
        let backup = "image: 'lab/backup:1.0', placement: node, volumes: ['/srv/a:/data']";
        assert_eq!(found(&redis("node", "a"), backup), 0);
        let above = "image: 'mongo:7.0.1', placement: node, volumes: ['/srv:/data']";
        let below = "image: 'mongo:7.0.1', placement: node, volumes: ['/srv/db:/data/db']";
        assert_eq!(found(above, below), 0, "Docker mounts an anonymous volume on /data/db");
    }
}
