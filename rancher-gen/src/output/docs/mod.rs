//! The cluster's handbook in Markdown. For Rancher 1.x, the main page has the layout of the Rancher wiki page.
//!
//! ```text
//! docs/README.md        the sites, services, machines and DNS records
//! docs/access.md        the open ports, with their reasons and their encryption
//! docs/failures.md      the effects of lost nodes, zones and links
//! docs/data.md          the stored data, its copies and its backups
//! docs/runbook.md       the commands for releases, repairs and alerts
//! docs/configuration.md the wiki page's sections, tables and commands, with a diagram
//! docs/assumptions.md   the defaults, with their reasons
//! docs/kubernetes.md    the runbooks of a cluster of Kubernetes
//! docs/nodes/NAME.md    a node: its containers, listeners, tunnels and firewall rules
//! docs/topology.mmd     the diagram alone
//! mkdocs/mkdocs.yml     the settings that turn these pages into a site
//! ```
//!
//! `map` adds `docs/map.svg` and `docs/index.html`.
//!
//! If a stated value differs from the derived one, the page prints the stated value and lists the difference. Flows,
//! rules and tunnels all come from `rancher_topology`.

mod assumptions;
mod diagram;
mod endpoints;
mod groups;
mod handbook;
mod kubernetes;
mod listeners;
pub(super) mod many;
mod node;
mod page;
mod reach;
mod stack;

use rancher_topology::topology::NodeId;

pub(super) use assumptions::defaults;

use super::{Context, Output, RenderError, Rendering};

/// The `docs` output.
#[derive(Debug)]
pub(crate) struct Docs;

impl Output for Docs {
    fn name(&self) -> &'static str {
        "docs"
    }

    fn is_deployed(&self) -> bool {
        false
    }

    fn cluster(&self, cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
        let picture = diagram::diagram(cx.topology, cx.flows);
        out.template(cx, "docs/topology.mmd", "docs/topology.mmd.j2", &picture)?;
        let picture = cx.templates.part("docs/topology.mmd.j2", &picture)?;
        let shared = cx.once(|| node::Shared::of(cx))?;
        let (pages, overview) = handbook::render(cx, out)?;
        let page = page::page(cx, &shared.reach, picture, pages, overview);
        out.template(cx, "docs/README.md", "docs/README.md.j2", &page)?;
        if pages.configuration {
            out.template(cx, "docs/configuration.md", "docs/configuration.md.j2", &page)?;
        }
        kubernetes::render(cx, out)?;
        out.template(cx, "docs/assumptions.md", "docs/assumptions.md.j2", &assumptions::assumptions(cx))
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        // When a single node is rendered, its page would link to pages that do not exist.
        if cx.standalone {
            return Ok(());
        }
        let shared = cx.once(|| node::Shared::of(cx))?;
        let path = format!("docs/nodes/{}.md", cx.topology[node].name);
        out.template(cx, &path, "docs/node.md.j2", &shared.page(cx.topology, node))
    }
}
