//! Interrupted restores. A restore gives up writes on purpose, so it has its own rule: whenever `db` answers, both of its
//! folders are those of the backup, or both are the later ones.

use super::client::rows;
use super::faults::Fault;
use super::lab::{Lab, chosen_program};
use super::points::{Moment, Point};
use super::site::Site;
use crate::support::wait::eventually;

const ROWS: &str = "/var/lib/docker/volumes/rows/_data";

/// The actions `--backup` of a restore on the node with the data.
const STAGE: usize = 2;
const REPLACE: usize = 4;

fn mark(lab: &Lab, text: &str) {
    lab.cluster.run("n2", &format!("echo {text} | tee -a {ROWS}/rows >/srv/marks/mark"));
}

/// Returns the mark of the data that serves.
fn served(lab: &Lab) -> Option<String> {
    let rows = rows(&lab.cluster.stranger, "db", "n2")?;
    let last = rows.into_iter().rfind(|line| line.starts_with("mark-")).unwrap_or_default();
    assert_eq!(lab.cluster.run("n2", "docker exec db cat /marks/mark"), last);
    Some(last)
}

#[test]
fn half_restored_data_never_serves_and_the_present_data_stays() {
    let site = Site { has_backups: true, job: Some(1), ..Site::on(&["n1", "n2"]) };
    let mut lab = Lab::new(chosen_program(), &site);
    mark(&lab, "mark-saved");
    lab.cluster.ends_with(0, "run backup-db");
    let (power, mut refusals) = (Fault::Reboot(vec!["n2".into()]), 0);
    let accidents = [
        (STAGE, Moment::Before, Fault::FullDisk("n2".into())),
        (STAGE, Moment::Call(3), Fault::KilledInstaller),
        (REPLACE, Moment::Before, Fault::KilledDeploy),
        (REPLACE, Moment::Call(14), power.clone()),
        (REPLACE, Moment::Call(20), power.clone()),
        (REPLACE, Moment::Call(26), power),
    ];
    for (number, (turn, moment, fault)) in accidents.into_iter().enumerate() {
        let present = format!("mark-{number}");
        mark(&lab, &present);
        let ended = lab.run(
            &site,
            "restore db",
            Some((&Point { turn, ..Point::new("n2", "backup", moment) }, &fault)),
        );
        assert!(ended.fired.is_some() && !ended.is_success, "{}", ended.message);
        assert!(served(&lab).is_none_or(|own| own == present), "{:?}", ended.fired);
        let retreat = lab.run(&site, "deploy", None);
        let expected = if retreat.is_success {
            &present
        } else {
            assert!(retreat.message.contains("A restore of db was interrupted"), "{}", retreat.message);
            refusals += 1;
            let again = lab.run(&site, "restore db", None);
            assert!(again.is_success, "{}", again.message);
            lab.cluster.run(
                "n2",
                &format!(
                    "grep -qx {present} {ROWS}.before-*/rows && grep -qx {present} /srv/marks.before-*/mark"
                ),
            );
            "mark-saved"
        };
        eventually("db", || served(&lab).is_some());
        assert_eq!(served(&lab).as_deref(), Some(expected));
        lab.verdict(&present);
    }
    assert!(refusals >= 2, "too few accidents have hit the exchange of the folders");
}
