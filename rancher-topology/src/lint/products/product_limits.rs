//! A kernel parameter or a process limit that is too low for a product.

use std::collections::BTreeSet;

use super::{product_of, servers};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{OPEN_FILES, rank};

pub(super) const LINT: Lint = Lint {
    id: "product-limits",
    severity: Severity::Warning,
    summary: "A kernel parameter or a process limit is too low for a server.",
    reason: "A member of an Elasticsearch or OpenSearch cluster exits at startup if `vm.max_map_count` has the \
             kernel's default. A container cannot set such a parameter, so it is set on the pool. The pool and \
             the service get these values by default, so this lint reports a lower value in the file.",
    source: "The columns `sysctls` and `ulimits` of each product, and its sources: `rancher-gen products NAME`.",
    bad: "\
services:
  search: {image: elasticsearch:9.2.1, placement: node, volumes: \"search:/usr/share/elasticsearch/data\"}
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes, sysctls: {vm.max_map_count: 65530}}
",
    good: "\
services:
  search: {image: elasticsearch:9.2.1, placement: node, volumes: \"search:/usr/share/elasticsearch/data\"}
nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut reported = BTreeSet::new();
    for (_, needs, written) in servers(cx) {
        let (service, title) = (needs.service, &needs.facts.title);
        let mut report = |thing: [&str; 2], key: &str, name: &str, least: i64, value: i64| {
            let least = if least < 0 { "no limit".to_owned() } else { format!("at least {least}") };
            findings.push(
                LINT.finding(format!("`{}` needs a higher `{name}`", service.name), product_of(written))
                    .why(format!("{title} needs {least}, and does not start with less"))
                    .help(format!(
                        "write `{key}: {{{name}: {value}}}` in `{}` under `{}`",
                        thing[1], thing[0]
                    ))
                    .suggest(vec![Edit::set(None, [thing[0], thing[1], key, name], value.to_string())]),
            );
        };
        for row in needs.limits(&needs.facts.sysctls) {
            let (name, Some(least)) = (row.name.as_str(), row.least) else { continue };
            for pool in service.placement.iter().map(|node| cx.topology.pool_of(*node)) {
                let set = pool.sysctls.iter().find(|(own, _)| own.as_str() == name);
                let is_low = set.is_none_or(|(_, value)| value.parse().is_ok_and(|value: i64| value < least));
                if is_low && reported.insert((&pool.name, name)) {
                    report(["nodes", &pool.name], "sysctls", name, least, row.value);
                }
            }
        }
        for row in needs.limits(&needs.facts.ulimits) {
            let name = row.name.as_str();
            let set = service.options.ulimits.iter().find(|(own, _)| own == name);
            let Some(least) = row.least else { continue };
            if set.map_or(name != OPEN_FILES, |(_, limit)| rank(limit.hard) < rank(least)) {
                report(["services", &service.name], "ulimits", name, least, row.value);
            }
        }
    }
}
