//! Programs that were written against the released API build and run.

#[path = "../released/names.rs"]
#[expect(deprecated, reason = "it uses the released names")]
mod names;
#[path = "../released/program.rs"]
#[expect(deprecated, reason = "it uses the released names")]
mod program;

use crate::support::fixtures::released::SMALL;

#[test]
fn a_program_written_against_the_released_api_builds_and_runs() {
    let inventory = program::inventory(SMALL);
    assert_eq!(inventory.containers.len(), 1, "the containers of both nodes have one name");
    let web = &inventory.containers["web"];
    for line in ["image nginx:1.27.2", "port 80:80 80", "listens 80/tcp", "LOG_LEVEL=info", "label team=shop"]
    {
        assert!(web.iter().any(|own| own == line), "{line} is missing in {web:#?}");
    }
    assert!(inventory.flows.iter().any(|flow| flow.starts_with("box internet 443/tcp direct stated")));
    assert!(inventory.answers.contains(&"internet to box: No".to_owned()), "{:#?}", inventory.answers);
    let folder = tempfile::tempdir().unwrap();
    assert!(program::write(SMALL, &folder.path().join("out")).unwrap() > 10);
    let formats = program::formats(SMALL).unwrap();
    assert!(formats[0].contains("\"findings\"") && formats[1].contains("\"runs\""));
    assert!(formats[3].contains("nginx:1.27.2") && formats[5].contains("name: small"));
    assert_eq!(formats[6..], ["'it'\\''s'", "\"a: b\"", "012345"]);
}
