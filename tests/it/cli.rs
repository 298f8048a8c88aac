//! Tests of the command line.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::support::cli::{Ran, rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::examples::{ALLOW, AS_WRITTEN, HARDENED};
use crate::support::fixtures::cli::folder;
use crate::support::tree::on_disk;

fn render(folder: &Path, more: &[&str]) -> Ran {
    rancher_gen(folder, &[&["render", "cluster.yaml", "--out", "out"], more].concat())
}

#[test]
fn a_second_render_changes_nothing() {
    let folder = folder();
    let first = render(folder.path(), &[]);
    assert_eq!((first.code, first.out.as_str()), (Some(0), ""), "{}", first.err);
    assert!(first.err.contains("0 unchanged, 0 removed"), "{}", first.err);
    assert!(first.err.contains("note: docker-1.10.3 does not support health checks"), "{}", first.err);
    let before = on_disk(&folder.path().join("out"));
    let second = render(folder.path(), &[]);
    assert!(second.err.contains(" 0 written, ") && second.err.contains(" 0 removed"), "{}", second.err);
    assert_eq!(on_disk(&folder.path().join("out")), before);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn check_and_diff_report_differences_and_write_nothing() {
    let folder = folder();
    let nothing_yet = render(folder.path(), &["--check"]);
    assert_eq!(nothing_yet.code, Some(1));
    assert!(nothing_yet.out.contains("missing  nodes/mgmt-host-1/compose.yaml\n"), "{}", nothing_yet.out);
    assert!(!folder.path().join("out").exists());

    render(folder.path(), &[]);
    let same = render(folder.path(), &["--check"]);
    assert_eq!((same.code, same.out.as_str()), (Some(0), ""));
    assert_eq!(render(folder.path(), &["--diff"]).code, Some(0));

    let edited = folder.path().join("out/nodes/mgmt-host-2/compose.yaml");
    let text = fs::read_to_string(&edited).unwrap();
    fs::write(&edited, text.edited("privileged: true", "privileged: false")).unwrap();
    let differs = render(folder.path(), &["--check"]);
    assert_eq!((differs.code, differs.out.as_str()), (Some(1), "changed  nodes/mgmt-host-2/compose.yaml\n"));
    let diff = render(folder.path(), &["--diff"]);
    assert_eq!(diff.code, Some(1));
    assert!(diff.out.contains("-    privileged: false\n+    privileged: true\n"), "{}", diff.out);
    assert!(!diff.out.contains('\u{1b}'), "no colours in a pipe");
}

#[test]
fn an_edited_file_is_overwritten_only_with_force() {
    let folder = folder();
    render(folder.path(), &[]);
    let file = folder.path().join("out/nodes/mgmt-host-1/compose.yaml");
    let rendered = fs::read_to_string(&file).unwrap();
    fs::write(&file, "mine\n").unwrap();
    fs::write(
        folder.path().join("cluster.yaml"),
        AS_WRITTEN.edited("purpose: ssh", "purpose: shell") + ALLOW,
    )
    .unwrap();
    let kept = render(folder.path(), &[]);
    assert_eq!(kept.code, Some(4));
    assert!(
        kept.err.contains("nodes/mgmt-host-1/compose.yaml was edited since it was rendered"),
        "{}",
        kept.err
    );
    assert!(kept.err.contains("--force"), "{}", kept.err);
    assert_eq!(fs::read_to_string(&file).unwrap(), "mine\n");
    let rules = fs::read_to_string(folder.path().join("out/nodes/mgmt-host-1/iptables/chains.v4")).unwrap();
    assert!(rules.contains("\"ssh\"") && !rules.contains("\"shell\""), "all or nothing");
    assert_eq!(render(folder.path(), &["--force"]).code, Some(0));
    assert_eq!(fs::read_to_string(&file).unwrap(), rendered);
}

#[test]
fn a_partial_render_keeps_the_other_files() {
    let folder = folder();
    let out = folder.path().join("out");
    let only = render(folder.path(), &["--only", "iptables"]);
    assert_eq!(only.code, Some(0), "{}", only.err);
    let files = on_disk(&out);
    let own = ["/iptables/", "/profile.d/", "/README.md"];
    let other = files.keys().find(|path| !own.iter().any(|folder| path.contains(folder)));
    assert_eq!(other, None);
    assert_eq!(render(folder.path(), &["--only", "compose", "--node", "mgmt-host-2"]).code, Some(0));
    let more = on_disk(&out);
    assert!(files.keys().all(|path| more.contains_key(path)));
    assert!(more.contains_key("nodes/mgmt-host-2/compose.yaml"));
    assert!(!more.contains_key("nodes/mgmt-host-1/compose.yaml"));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn the_files_of_a_removed_node_are_deleted() {
    let folder = folder();
    render(folder.path(), &[]);
    fs::write(folder.path().join("cluster.yaml"), AS_WRITTEN.edited("count: 3 ", "count: 1 ") + ALLOW)
        .unwrap();
    assert_eq!(render(folder.path(), &[]).code, Some(0));
    let files = on_disk(&folder.path().join("out"));
    assert!(!files.keys().any(|path| path.contains("mgmt-host-2")), "{files:?}");
    assert!(!folder.path().join("out/nodes/mgmt-host-2").exists());
}

#[test]
fn invalid_arguments_exit_2_with_a_suggestion() {
    let folder = folder();
    let node = render(folder.path(), &["--node", "mgmt-hots-2"]);
    assert_eq!(node.code, Some(2));
    assert!(node.err.contains("did you mean `mgmt-host-2`?"), "{}", node.err);
    let output = render(folder.path(), &["--only", "compos"]);
    assert_eq!(output.code, Some(2));
    assert!(output.err.contains("'compose'"), "{}", output.err);
    for wrong in [&["render", "cluster.yaml"][..], &["rendr"], &["render", "--out", "x"], &["show"]] {
        assert_eq!(rancher_gen(folder.path(), wrong).code, Some(2), "{wrong:?}");
    }
    assert!(!folder.path().join("out").exists());
}

#[test]
fn an_invalid_topology_exits_3_and_writes_nothing() {
    let folder = folder();
    fs::write(folder.path().join("cluster.yaml"), AS_WRITTEN.edited("count: 3 ", "cuont: 3 ")).unwrap();
    let bad = render(folder.path(), &[]);
    assert_eq!(bad.code, Some(3));
    let expected = "\
error[unknown-key]: unknown key `cuont`
  --> cluster.yaml:26:5
   |
26 |     cuont: 3 # one of 1, 3, 5; everything else follows from it
   |     ^^^^^
   |
   = help: did you mean `count`?
";
    assert!(bad.err.contains(expected), "{}", bad.err);
    assert!(bad.err.contains("error[rancher-1-moving-tag]"), "every mistake in one run: {}", bad.err);
    assert!(!folder.path().join("out").exists());
    fs::write(folder.path().join("cluster.yaml"), b"name: \xff\n").unwrap();
    let no_text = render(folder.path(), &[]);
    assert_eq!(no_text.code, Some(3));
    assert!(no_text.err.contains("cluster.yaml:1:7"), "{}", no_text.err);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn io_errors_exit_4() {
    let folder = folder();
    for wrong in ["absent.yaml", "."] {
        let ran = rancher_gen(folder.path(), &["render", wrong, "--out", "out"]);
        assert_eq!(ran.code, Some(4), "{}", ran.err);
        assert!(ran.err.starts_with(&format!("error: {wrong}: ")), "{}", ran.err);
    }
    fs::write(folder.path().join("out"), "a file").unwrap();
    assert_eq!(render(folder.path(), &[]).code, Some(4));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_topology_is_read_from_the_standard_input() {
    let folder = tempfile::tempdir().unwrap();
    let ran = rancher_gen_fed(folder.path(), &["render", "-", "--out", "out"], HARDENED);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    let bad = rancher_gen_fed(folder.path(), &["show", "-"], "nmae: x\n");
    assert_eq!(bad.code, Some(3));
    assert!(bad.err.contains("--> <stdin>:1:1"), "{}", bad.err);
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn templates_can_be_replaced_and_a_broken_one_is_named() {
    let folder = folder();
    fs::create_dir_all(folder.path().join("mine/iptables")).unwrap();
    let template = folder.path().join("mine/iptables/firewall.conf.j2");
    fs::write(&template, "# ours\nNODE={{ node }}\n").unwrap();
    let ran = render(folder.path(), &["--templates", "mine"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
    let conf =
        fs::read_to_string(folder.path().join("out/nodes/mgmt-host-1/iptables/firewall.conf")).unwrap();
    assert_eq!(conf, "# ours\nNODE=mgmt-host-1\n");
    for broken in ["{{ node", "{{ nobody }}"] {
        fs::write(&template, broken).unwrap();
        let ran = render(folder.path(), &["--templates", "mine"]);
        assert_eq!(ran.code, Some(4), "{}", ran.err);
        assert!(ran.err.contains("iptables/firewall.conf.j2"), "{}", ran.err);
    }
    assert_eq!(render(folder.path(), &["--templates", "absent"]).code, Some(4));
}

#[test]
fn init_writes_a_clean_topology_and_never_overwrites() {
    let folder = tempfile::tempdir().unwrap();
    let printed = rancher_gen(folder.path(), &["init", "-"]);
    assert_eq!(printed.code, Some(0), "{}", printed.err);
    for (arguments, file) in
        [(&["init"][..], "topology.yaml"), (&["init", "clusters/prod.yaml"], "clusters/prod.yaml")]
    {
        assert_eq!(rancher_gen(folder.path(), arguments).code, Some(0));
        let again = rancher_gen(folder.path(), arguments);
        assert_eq!(again.code, Some(4), "an existing file is kept");
        assert_eq!(fs::read_to_string(folder.path().join(file)).unwrap(), printed.out);
    }
    let report = rancher_gen(folder.path(), &["validate", "topology.yaml", "--format", "json"]).out;
    let report: serde_json::Value = serde_json::from_str(&report).unwrap();
    for list in ["findings", "allowed", "unchecked"] {
        assert_eq!(report[list], serde_json::json!([]), "{list}");
    }
    let ran = rancher_gen(folder.path(), &["render", "topology.yaml", "--out", "out", "--deny", "notes"]);
    assert_eq!(ran.code, Some(0), "{}", ran.err);
}

#[test]
fn a_closed_pipe_does_not_change_the_exit_code() {
    let folder = folder();
    let changed = AS_WRITTEN.edited("port: 22/tcp", "port: 23/tcp") + ALLOW;
    fs::write(folder.path().join("changed.yaml"), changed).unwrap();
    let without_reader = |args: &[&str]| {
        let mut child = Command::new(env!("CARGO_BIN_EXE_rancher-gen"))
            .args(args)
            .current_dir(folder.path())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        drop(child.stdout.take());
        child.wait_with_output().unwrap().status.code()
    };
    assert_eq!(without_reader(&["show", "cluster.yaml"]), Some(0));
    assert_eq!(without_reader(&["diff", "cluster.yaml", "changed.yaml"]), Some(1));
}

#[test]
fn every_command_has_help_with_examples() {
    let folder = tempfile::tempdir().unwrap();
    for command in ["render", "validate", "explain", "show", "flows", "init", "schema"] {
        let ran = rancher_gen(folder.path(), &[command, "--help"]);
        assert_eq!(ran.code, Some(0));
        assert!(ran.out.contains("Examples:\n  rancher-gen "), "{}", ran.out);
    }
    assert!(
        rancher_gen(folder.path(), &["--help"]).out.contains("3  the topology or another input is invalid")
    );
}

#[test]
fn render_summarises_findings_by_kind_and_validate_prints_them_in_full() {
    let folder = tempfile::tempdir().unwrap();
    let run = |words: &[&str]| rancher_gen(folder.path(), words);
    run(&["init", "web.yaml"]);
    let file = folder.path().join("web.yaml");
    let socket = "/var/run/docker.sock:/var/run/docker.sock";
    let text = std::fs::read_to_string(&file)
        .unwrap()
        .edited("volumes: \"/srv/cache:/data\"", &format!("volumes: [/srv/cache:/data, {socket}]"))
        .edited("    image: registry", &format!("    volumes: {socket}\n    image: registry"));
    std::fs::write(&file, &text).unwrap();
    let summary = run(&["render", "web.yaml", "--out", "out"]).err;
    assert_eq!(summary.matches("note[").count(), 1, "{summary}");
    assert!(summary.contains("(and 1") && !summary.contains("-->"), "{summary}");
    assert!(summary.contains("`rancher-gen validate web.yaml`"), "{summary}");
    let full = run(&["validate", "web.yaml"]);
    assert_eq!((full.out + &full.err).matches("-->").count(), 2);

    std::fs::write(&file, text.edited("6379:6379", "8080:6379")).unwrap();
    let errors = run(&["render", "web.yaml", "--out", "out"]).err;
    assert!(errors.contains("error[port-conflict]") && errors.contains("-->"), "{errors}");
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn a_diff_for_many_new_nodes_has_a_short_summary() {
    let folder = tempfile::tempdir().unwrap();
    let run = |words: &[&str]| rancher_gen(folder.path(), words);
    run(&["init", "web.yaml"]);
    run(&["render", "web.yaml", "--out", "out"]);
    let file = folder.path().join("web.yaml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap().edited("count: 3", "count: 12")).unwrap();
    let diff = run(&["render", "web.yaml", "--out", "out", "--diff"]);
    for line in
        ["add     all files of 9 nodes\n", "change  nodes/*/iptables/chains.v4 of web-1, web-2, web-3\n"]
    {
        assert!(diff.err.contains(line), "{}", diff.err);
    }
    assert!(diff.err.lines().count() < 30 && diff.out.starts_with("--- "), "{}", diff.err);
}

#[test]
fn misnamed_templates_get_a_warning() {
    let folder = folder();
    for file in ["docs/node.md.j2", "docs/node.md", "iptable/a", "firewall.conf.j2", ".git/HEAD"] {
        let path = folder.path().join("mine").join(file);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, "text\n").unwrap();
    }
    let ran = render(folder.path(), &["--templates", "mine"]);
    assert_eq!((ran.code, ran.err.matches(" is ignored").count()), (Some(0), 3), "{}", ran.err);
    for near in ["docs/node.md.j2", "iptables", "iptables/firewall.conf.j2"] {
        assert!(ran.err.contains(&format!("did you mean mine/{near}?")), "{}", ran.err);
    }
}

#[test]
fn the_short_help_leaves_out_the_options_that_override_a_refusal() {
    let help = |flag| rancher_gen(&std::env::temp_dir(), &["deploy", flag]).out;
    let (short, long) = (help("-h"), help("--help"));
    let overrides = long.split_once("Options that override a refusal:").unwrap().1;
    for option in ["--accept <", "--force", "--leave <", "--skip <", "--take-lock"] {
        assert!(overrides.contains(option) && !short.contains(option), "{option}");
    }
    assert!(short.contains("--secrets <") && !overrides.contains("--secrets <"));
}
