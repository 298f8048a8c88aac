//! `rancher-gen validate` and `explain`: output formats, exit codes and `--fix`.

use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;

use serde_json::Value;

use crate::support::cli::{Ran, rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::HARDENED;
use crate::support::fixtures::validate::{GOOD, REFUSED, WARNED, WRONG};

/// SARIF describes every lint with its example, which takes seconds without optimisation.
const FORMATS: &[&str] = if cfg!(feature = "slow-tests") {
    &["human", "json", "sarif", "github"]
} else {
    &["human", "json", "github"]
};

fn validate(folder: &Path, arguments: &[&str]) -> Ran {
    rancher_gen(folder, &[&["validate"], arguments].concat())
}

fn folder(text: &str) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("cluster.yaml"), text).unwrap();
    folder
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_exit_code_reflects_the_worst_finding() {
    let cases: [(&str, &[&str], i32); 11] = [
        (GOOD, &[], 0),
        (GOOD, &["--deny", "note"], 0),
        (WARNED, &[], 0),
        (WARNED, &["--deny", "error"], 0),
        (WARNED, &["--deny", "warning"], 1),
        (WARNED, &["--deny", "warnings"], 1),
        (WARNED, &["--deny", "notes"], 1),
        (WRONG, &[], 1),
        (REFUSED, &[], 3),
        (REFUSED, &["--deny", "warnings"], 3),
        ("name: [", &[], 3),
    ];
    for &format in FORMATS {
        for (text, arguments, code) in cases {
            let folder = folder(text);
            let ran = validate(folder.path(), &[&["cluster.yaml", "--format", format], arguments].concat());
            assert_eq!(ran.code, Some(code), "{format} {arguments:?} {text}\n{}{}", ran.out, ran.err);
            assert_eq!(ran.err, "", "{format}");
        }
    }
    let folder = folder(GOOD);
    assert_eq!(validate(folder.path(), &["absent.yaml"]).code, Some(4));
    assert_eq!(validate(folder.path(), &["cluster.yaml", "--diff"]).code, Some(2));
    assert_eq!(validate(folder.path(), &["cluster.yaml", "--format", "xml"]).code, Some(2));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn an_unchecked_lint_is_reported_and_exits_5() {
    let unknown = HARDENED
        .edited_once("engine: docker-1.10.3\n", "engine: docker-1.10.3\n    instance-type: zz9.large\n");
    let run = |format: &str, more: &[&str]| {
        let arguments = [&["validate", "-", "--format", format], more].concat();
        rancher_gen_fed(Path::new("."), &arguments, &unknown)
    };
    for &format in FORMATS {
        let ran = run(format, &[]);
        assert_eq!(ran.code, Some(5), "{format}\n{}", ran.out);
        assert!(ran.out.contains("the memory of `zz9.large` is not known"), "{}", ran.out);
    }
    let human = run("human", &["--deny", "notes"]);
    assert_eq!(human.code, Some(5));
    assert!(human.out.starts_with("allowed[rancher-1-database-version] <stdin>:74:13: "), "{}", human.out);
    assert!(human.out.ends_with("<stdin>: no findings; 2 allowed; 1 lint not checked\n"), "{}", human.out);
    let sarif: Value = serde_json::from_str(&run("sarif", &[]).out).unwrap();
    let suppression = &sarif["runs"][0]["results"][0]["suppressions"][0];
    assert_eq!(suppression["kind"], "inSource");
    assert!(suppression["justification"].as_str().unwrap().contains("migration"), "{suppression}");
}

#[test]
fn human_output_shows_the_location_and_help() {
    let folder = folder(WRONG);
    let expected = "\
error[unknown-lint]: there is no lint called `host-bitz`
 --> cluster.yaml:2:9
  |
2 | allow: {host-bitz: Why not}
  |         ^^^^^^^^^
  |
  = help: did you mean `host-bits`?

cluster.yaml: 1 error
`rancher-gen explain unknown-lint` shows details
";
    assert_eq!(validate(folder.path(), &["cluster.yaml"]).out, expected);
    fs::write(folder.path().join("cluster.yaml"), GOOD).unwrap();
    assert_eq!(validate(folder.path(), &["cluster.yaml"]).out, "cluster.yaml: no findings\n");
}

#[test]
fn undecodable_or_empty_input_is_an_error_in_every_format() {
    for bytes in [&b""[..], b"\xff\xfe\0n\0a", b"# nothing\n", b"name: \xff\n", b"\0\0\0"] {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("cluster.yaml"), bytes).unwrap();
        for &format in FORMATS {
            let ran = validate(folder.path(), &["cluster.yaml", "--format", format]);
            assert_eq!(ran.code, Some(3), "{format} {bytes:?}\n{}{}", ran.out, ran.err);
            assert!(ran.out.contains("error"), "{format} {bytes:?}\n{}", ran.out);
        }
        assert_eq!(validate(folder.path(), &["cluster.yaml", "--fix"]).code, Some(3), "{bytes:?}");
        assert_eq!(fs::read(folder.path().join("cluster.yaml")).unwrap(), bytes);
    }
}

#[test]
fn many_unchecked_lints_are_summarised_in_one_line() {
    let folder = folder("");
    let run = |format: &str| validate(folder.path(), &["cluster.yaml", "--format", format]).out;
    let all = serde_json::from_str::<Value>(&run("json")).unwrap()["unchecked"].as_array().unwrap().len();
    assert!(all > 50);
    let output = format!("{all} lints could not run: the errors have to be fixed first");
    let github = run("github");
    let annotation = format!("::warning file=cluster.yaml,title=not checked::{output}");
    assert_eq!(github.lines().skip(1).collect::<Vec<_>>(), [annotation]);
    let human = run("human");
    assert!(
        human.contains(&format!("1 error; {all} lints not checked until the errors are fixed")),
        "{human}"
    );
    assert_eq!(human.matches(" lints ").count(), 1, "{human}");
}

#[test]
fn annotations_escape_the_file_name() {
    let folder = tempfile::tempdir().unwrap();
    let name = "a'\"b,c:d%\ne.yaml";
    fs::write(folder.path().join(name), WRONG).unwrap();
    let ran = validate(folder.path(), &[name, "--format", "github"]);
    assert_eq!(
        ran.out,
        "::error file=a'\"b%2Cc%3Ad%25%0Ae.yaml,line=2,endLine=2,col=9,endColumn=17,title=unknown-lint::there is no \
         lint called `host-bitz`%0AHelp: did you mean `host-bits`?\n"
    );
    let sarif: Value =
        serde_json::from_str(&validate(folder.path(), &[name, "--format", "sarif"]).out).unwrap();
    let place = &sarif["runs"][0]["results"][0]["locations"][0]["physicalLocation"];
    assert_eq!(place["artifactLocation"]["uri"], "a%27%22b%2Cc%3Ad%25%0Ae.yaml");
}

#[test]
fn fixes_keep_comments_and_a_second_run_changes_nothing() {
    let folder = folder(WARNED);
    let file = folder.path().join("cluster.yaml");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
    symlink("cluster.yaml", folder.path().join("link.yaml")).unwrap();
    let diff = validate(folder.path(), &["link.yaml", "--fix", "--diff"]);
    assert_eq!(diff.code, Some(1));
    assert!(diff.out.starts_with("--- a/link.yaml\n+++ b/link.yaml\n"), "{}", diff.out);
    assert_eq!(fs::read_to_string(&file).unwrap(), WARNED, "--diff writes nothing");

    let ran = validate(folder.path(), &["link.yaml", "--fix"]);
    assert_eq!(ran.code, Some(0));
    assert_eq!(
        (ran.out.as_str(), ran.err.as_str()),
        ("link.yaml: no findings\n", "link.yaml: 1 finding fixed\n")
    );
    let fixed = WARNED.edited("{unused-allow: \"An émigré 🦀 wants it\"}", "{}");
    assert_eq!(fs::read_to_string(&file).unwrap(), fixed);
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o640);
    assert!(fs::symlink_metadata(folder.path().join("link.yaml")).unwrap().is_symlink());
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2, "nothing is left beside it");

    let before = fs::metadata(&file).unwrap().modified().unwrap();
    let again = validate(folder.path(), &["link.yaml", "--fix"]);
    assert_eq!((again.code, again.err.as_str()), (Some(0), "link.yaml: 0 findings fixed\n"));
    assert_eq!(fs::metadata(&file).unwrap().modified().unwrap(), before);
    assert_eq!(validate(folder.path(), &["link.yaml", "--fix", "--diff"]).code, Some(0));
}

#[test]
fn fix_diff_reports_errors_that_prevent_resolving() {
    let half = REFUSED.edited("subnets: {}", "subnets: {a: {cidr: 10.1.0.0/24}}");
    for (text, repaired, error) in
        [("name: [", 0, "error[yaml-syntax]"), (&half, 1, "error[subnet-outside-network]"), ("", 0, "error[")]
    {
        let folder = folder(text);
        let ran = validate(folder.path(), &["cluster.yaml", "--fix", "--diff"]);
        assert_eq!(ran.code, Some(3), "{text}\n{}{}", ran.out, ran.err);
        assert_eq!(ran.out.is_empty(), repaired == 0, "{}", ran.out);
        assert!(ran.err.contains(&format!("cluster.yaml: {repaired} finding")), "{}", ran.err);
        assert!(ran.err.contains(error), "{text}\n{}", ran.err);
        assert_eq!(fs::read_to_string(folder.path().join("cluster.yaml")).unwrap(), text);
    }
}

#[test]
fn a_fix_that_causes_an_error_is_skipped_and_reported() {
    let folder = folder(
        "\
name: x
allow:
  port-conflict: Left behind
  world-open: &why Left behind too
  etcd-size: Left behind as well
title: *why
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
",
    );
    let ran = validate(folder.path(), &["cluster.yaml", "--fix"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    assert_eq!(
        ran.err,
        "cluster.yaml: 2 findings fixed\n1 finding not fixed (unused-allow): the fix would cause new errors\n"
    );
    assert!(ran.out.contains("`world-open` finds nothing here"), "{}", ran.out);
    assert!(!ran.out.contains("`--fix` can fix"), "{}", ran.out);
    let text = fs::read_to_string(folder.path().join("cluster.yaml")).unwrap();
    assert!(text.contains("allow:\n  world-open: &why Left behind too\ntitle:"), "{text}");
}

#[test]
fn fixes_of_the_standard_input_go_to_the_standard_output() {
    let ran = rancher_gen_fed(Path::new("."), &["validate", "-", "--fix"], WARNED);
    assert!(
        ran.out.starts_with("# A small cluster.\n") && ran.out.ends_with("# Behind it.\n"),
        "{}",
        ran.out
    );
    assert_eq!(ran.err, "<stdin>: no findings\n<stdin>: 1 finding fixed\n");
}

#[test]
fn a_fix_writes_utf_8_and_keeps_the_line_ends_of_the_file() {
    let windows = |text: &str| -> Vec<u8> {
        "\u{FEFF}".encode_utf16().chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect()
    };
    let lines = WARNED.replace('\n', "\r\n");
    let repaired = String::from_utf8(fixed(WARNED.as_bytes())).unwrap();
    assert!(repaired.starts_with("# A small") && repaired.contains("allow: {}"), "{repaired}");
    assert_eq!(fixed(format!("\u{FEFF}{WARNED}").as_bytes()), repaired.as_bytes());
    assert_eq!(fixed(&windows(&lines)), repaired.replace('\n', "\r\n").as_bytes());
}

#[test]
fn another_encoding_is_named_as_the_cause() {
    let folder = tempfile::tempdir().unwrap();
    let unmarked: Vec<u8> = WARNED.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [&unmarked[..], b"# caf\xE9\n"] {
        fs::write(folder.path().join("file"), bytes).unwrap();
        for command in [&["validate", "file"][..], &["rules", "open", "file"]] {
            let ran = crate::support::cli::rancher_gen(folder.path(), command);
            let printed = ran.out + &ran.err;
            assert!(
                ran.code != Some(0) && printed.contains("file:1") && printed.contains("as UTF-8"),
                "{printed}"
            );
        }
    }
}

/// A file after `--fix`.
fn fixed(bytes: &[u8]) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("cluster.yaml");
    fs::write(&file, bytes).unwrap();
    let ran = validate(folder.path(), &["cluster.yaml", "--fix"]);
    assert_eq!(ran.code, Some(0), "{ran:?}");
    fs::read(file).unwrap()
}

#[test]
fn render_reports_findings_and_continues_unless_they_are_denied() {
    let folder = folder(WARNED);
    let render = |more: &[&str]| {
        rancher_gen(folder.path(), &[&["render", "cluster.yaml", "--out", "out"], more].concat())
    };
    let denied = render(&["--deny", "warnings"]);
    assert_eq!(denied.code, Some(1));
    assert!(
        denied.err.contains("warning[unused-allow]") && denied.err.contains("nothing was written"),
        "{}",
        denied.err
    );
    assert!(!folder.path().join("out").exists());
    let done = render(&[]);
    assert_eq!(done.code, Some(0));
    assert_eq!(done.err.matches("warning[unused-allow]").count(), 1, "{}", done.err);
    let check = render(&["--check", "--deny", "error"]);
    assert_eq!((check.code, check.out.as_str()), (Some(0), ""));
    assert_eq!(render(&["--check", "--deny", "warning"]).code, Some(1));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn explain_lists_and_describes_every_lint() {
    let list = rancher_gen(Path::new("."), &["explain"]);
    assert_eq!(list.code, Some(0));
    for lint in rancher_topology::validate::lints() {
        assert!(list.out.contains(&format!("    {} ", lint.id)), "{}", list.out);
        let output = rancher_gen(Path::new("."), &["explain", lint.id]);
        assert_eq!(output.code, Some(0));
        assert!(
            output.out.contains(&format!("[{}]: ", lint.id)),
            "its example is shown with its finding: {}",
            output.out
        );
        let (words, _) = output.out.split_once("\nAn example:\n").unwrap();
        for line in words.lines() {
            assert!(line.chars().count() <= 100 || !line.contains(' '), "{line}");
        }
    }
    let wrong = rancher_gen(Path::new("."), &["explain", "host-bit"]);
    assert_eq!(wrong.code, Some(2));
    assert!(wrong.err.contains("did you mean `host-bits`?"), "{}", wrong.err);
    let loud = rancher_gen(Path::new("."), &["explain", "WORLD-OPEN"]);
    assert!(loud.err.contains("did you mean `world-open`?"), "{}", loud.err);
}

#[test]
fn a_file_with_only_a_name_lacks_its_nodes() {
    let findings = rancher_topology::validate::validate("name: shop").findings;
    assert_eq!(findings[0].message, "`nodes` is missing");
}

#[test]
fn a_fix_that_would_be_skipped_is_not_offered() {
    let text = "name: a
nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}
allow:
  port-conflict: Left behind
  unused-rule: &why Small
title: *why
";
    let project = crate::support::fixtures::haproxy::Project::new(text);
    assert!(project.run("validate t.yaml").contains("`--fix` can fix 1 of them"));
    assert!(project.run("validate t.yaml --fix").contains("1 finding fixed"));
}
