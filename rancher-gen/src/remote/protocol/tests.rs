//! The installer and the replies agree on their keys. A misspelt key would otherwise pass for a fact that is absent.

#![allow(clippy::unwrap_used)]

use std::collections::BTreeSet;

use serde::Serialize;

use super::{acme, backups, balancer, encode, failure, images, installation, jobs, kubernetes, lock, moves};
use super::{mesh, records, reports};
use crate::template::Templates;

fn keys(reply: &impl Serialize) -> BTreeSet<String> {
    encode(reply).as_object().unwrap().keys().cloned().collect()
}

fn installer_without_comments() -> String {
    let script = Templates::embedded().render("install/install.sh.j2", &()).unwrap();
    script.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n")
}

fn is_key(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|character| character.is_ascii_lowercase() || character == '-')
}

#[test]
fn the_installer_reports_exactly_the_keys_of_the_replies() {
    let code = installer_without_comments();
    let words: Vec<&str> = code.split_whitespace().collect();
    let functions = ["report", "report_string", "report_item", "report_text", "report_row", "report_file"];
    let calls = words.windows(2).filter(|pair| functions.contains(&pair[0]) && is_key(pair[1]));
    let mut reported: BTreeSet<String> = calls.map(|pair| pair[1].to_owned()).collect();
    // A process that starts, restarts or reloads is reported under the name of that action.
    reported.insert("reloads".to_owned());
    // Only the playbook and update.py read the paths of the files that go.
    reported.remove("remove");

    let replies = [
        keys(&failure::Failure::default()),
        keys(&reports::Inspection::default()),
        keys(&reports::HealthReport::default()),
        keys(&reports::VisitedSites::default()),
        keys(&images::PulledImages::default()),
        keys(&images::FetchedBuild::default()),
        keys(&images::StoredLayers::default()),
        keys(&installation::Installed::default()),
        keys(&installation::BesideReport::default()),
        keys(&jobs::ProgramOutput::default()),
        keys(&jobs::InstalledComposeFile::default()),
        keys(&jobs::PreparedOneOff::default()),
        keys(&moves::FolderSize::default()),
        keys(&moves::RoomForFolder::default()),
        keys(&moves::FolderChecksum::default()),
        keys(&balancer::ReturnedTarget::default()),
        keys(&backups::BackupList::default()),
        keys(&backups::StillStopped::default()),
        keys(&mesh::ProvidedKey::default()),
        keys(&super::members::ChangedMembers::default()),
        keys(&super::members::MemberKey::default()),
        keys(&acme::AccountKey::default()),
        keys(&records::WrittenRecords::default()),
    ];
    let mut read: BTreeSet<String> = replies.into_iter().flatten().collect();
    // It comes from the standard error.
    read.remove("message");
    assert_eq!(reported, read);
}

#[test]
fn the_installer_reports_exactly_the_keys_of_the_inner_objects() {
    let code = installer_without_comments().replace("\\\"", "\"");
    let mut reported = BTreeSet::new();
    for line in code.lines() {
        if ["facts", "fields", "names+=", "report lock"].iter().any(|mark| line.contains(mark)) {
            let quoted = line.split("\":").filter_map(|text| Some(text.rsplit_once('"')?.1));
            reported.extend(quoted.filter(|word| is_key(word)).map(str::to_owned));
        }
    }
    let objects = [
        keys(&kubernetes::Member::default()),
        keys(&kubernetes::Registered::default()),
        keys(&jobs::JobState::default()),
        keys(&backups::Retention::default()),
        keys(&backups::Snapshot::default()),
        keys(&lock::Lock { holder: String::new(), seconds: 0 }),
    ];
    assert_eq!(reported, objects.into_iter().flatten().collect());
}
