//! A server that can move to another node while its data stays.

use crate::diagnostic::{Edit, Severity};
use crate::fix::list;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{Kept, data_folders};

pub(super) const LINT: Lint = Lint {
    id: "data-left-behind",
    severity: Severity::Warning,
    summary: "A server that stores data on its node can move to another node.",
    reason: "If `scale` is below the number of nodes, a container can move between nodes. A volume is a folder on one \
             node, so the data stays behind and the server starts with an empty folder. If every node mounts the same \
             network storage there, allow this finding.",
    source: "Docker documentation, \"Bind mounts\"; Rancher 1.x documentation, \"Scheduling services\".",
    bad: "\
services:
  db: {image: mysql:8.4.3, placement: node, scale: 1, volumes: \"/srv/db:/var/lib/mysql\"}
",
    good: "\
services:
  db: {image: mysql:8.4.3, placement: node-1, scale: 1, volumes: \"/srv/db:/var/lib/mysql\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        let service = &cx.topology[id];
        let Some((_, written)) = cx.document.services.get_index(id.position()) else { continue };
        let Some(scale) = written.scale.as_ref().filter(|scale| scale.value < service.eligible) else {
            continue;
        };
        let stored = data_folders(cx.topology, id).into_iter().find_map(|folder| match folder.kept {
            Kept::Volume(position, on_node) => Some((written.volumes.get(position)?.span, on_node)),
            _ => None,
        });
        let Some((volume, on_node)) = stored else { continue };
        let nodes: Vec<&str> =
            service.placement.iter().map(|node| cx.topology[*node].name.as_str()).collect();
        let placement =
            if let [node] = nodes[..] { crate::fix::word(node) } else { list(nodes.iter().copied()) };
        let key = |key| ["services", service.name.as_str(), key];
        let mut edits = vec![Edit::set(None, key("placement"), placement.clone())];
        if !written.observed_on.is_empty() {
            let positions: Vec<String> = (1..=nodes.len()).map(|position| position.to_string()).collect();
            edits.push(Edit::set(None, key("observed-on"), format!("[{}]", positions.join(", "))));
        }
        findings.push(
            LINT.finding(format!("`{}` can move to a node without its data", service.name), scale.span)
                .here(format!("{} of {} nodes run it", scale.value, service.eligible))
                .also(volume, "the data stays on the node")
                .why(format!("on another node, `{on_node}` is empty"))
                .help(format!("write `placement: {placement}`"))
                .suggest(edits),
        );
    }
}
