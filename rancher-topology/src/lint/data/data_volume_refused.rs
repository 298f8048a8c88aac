//! A volume that prevents a server from starting.

use crate::diagnostic::{Edit, Severity};
use crate::lint::edit::take_out;
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::product::{Server, data_folders};

pub(super) const LINT: Lint = Lint {
    id: "data-volume-refused",
    severity: Severity::Warning,
    summary: "A server does not start because a volume is mounted on the data folder of older versions.",
    reason: "Since version 18, the PostgreSQL images store data in one folder per major version under \
             `/var/lib/postgresql`. If a volume is mounted on the old folder `/var/lib/postgresql/data`, a new server \
             assumes that it holds data of an older version and exits. Mount one volume on `/var/lib/postgresql` \
             instead.",
    source: "docker-library/postgres, docker-entrypoint.sh and pull request 1259.",
    bad: "\
services:
  db: {image: postgres:18.1, placement: node-1, volumes: \"/srv/db:/var/lib/postgresql/data\"}
",
    good: "\
services:
  db: {image: postgres:18.1, placement: node-1, volumes: \"/srv/db:/var/lib/postgresql\"}
",
    found: Found::Whole(check),
    inputs: &[Input::Machines, Input::OwnKeys("allow command entrypoint env-file environment")],
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        let Some((name, written)) = cx.document.services.get_index(id.position()) else { continue };
        let Some(server) = Server::of(cx.topology, id) else { continue };
        for folder in data_folders(cx.topology, id) {
            let Some(old) = folder.refused.and_then(|position| written.volumes.get(position)) else {
                continue;
            };
            let mut parts = old.split(':');
            let (Some(on_node), Some(target)) = (parts.next(), parts.next()) else { continue };
            let (step, edit) = if folder.kept.is_lasting() {
                let edit = take_out(["services", &name.value], "volumes", &written.volumes, old.span);
                (format!("remove `{}`", old.value), edit)
            } else {
                let volume = format!("{on_node}:{}", folder.mount);
                (format!("replace `{}` with `{volume}`", old.value), Edit::replace(old.span, volume))
            };
            let upgrade = server.upgrade().map_or_else(String::new, |how| {
                format!("; if `{on_node}` has data of an older version, {how}")
            });
            findings.push(
                LINT.finding(
                    format!("`{}` does not start with a volume on `{target}`", name.value),
                    old.span,
                )
                .here("the image refuses this volume")
                .why(format!("this version stores its data in `{}`", folder.path))
                .help(format!("{step}{upgrade}"))
                .suggest(vec![edit]),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::fix::Editor;
    use crate::validate::complete;

    /// The volumes after the fix, or `None` without a finding.
    fn fixed(service: &str) -> Option<Vec<String>> {
        let text = complete(&format!("services: {{db: {{placement: node-1, {service}}}}}\n"));
        let report = crate::validate(&text);
        let found: Vec<_> =
            report.findings.iter().filter(|finding| finding.id.starts_with("data-")).collect();
        let finding = match found[..] {
            [] => return None,
            [one] => one,
            _ => panic!("{service}: {found:#?}"),
        };
        assert_eq!(finding.id, "data-volume-refused", "{service}");
        assert!(finding.help.as_ref().unwrap().contains("pg_dumpall"), "{finding:#?}");
        let fixed = Editor::new(&text).unwrap().apply(&[finding.fix.as_ref().unwrap()]).unwrap();
        let after = crate::validate(&fixed);
        assert!(!after.findings.iter().any(|finding| finding.id.starts_with("data-")), "{fixed}");
        let topology = after.topology.unwrap();
        Some(topology[topology.service_ids().next().unwrap()].volumes.clone())
    }

    #[test]
    fn the_old_folder_is_reported_while_a_volume_is_there() {
        let right = Some(vec!["/srv/pg:/var/lib/postgresql".to_owned()]);
        for image in ["postgres:18", "postgres", "postgis/postgis:18-3.6", "postgres:19.1"] {
            for volumes in [
                "/srv/pg:/var/lib/postgresql/data",
                "/srv/pg:/var/lib/postgresql/data/', '/srv/pg:/var/lib/postgresql",
                "/srv/pg:/var/lib/postgresql', '/srv/old:/var/lib/postgresql/data:ro",
            ] {
                assert_eq!(
                    fixed(&format!("image: '{image}', volumes: ['{volumes}']")),
                    right,
                    "{image} {volumes}"
                );
            }
        }
    }

    #[test]
    fn the_old_folder_may_hold_the_data_if_a_setting_says_so() {
        let volume = "volumes: '/srv/pg:/var/lib/postgresql/data'";
        assert_eq!(fixed(&format!("image: 'postgres:17', {volume}")), None);
        let set = "environment: {PGDATA: /var/lib/postgresql/data}";
        assert_eq!(fixed(&format!("image: 'postgres:18', {volume}, {set}")), None);
    }
}
