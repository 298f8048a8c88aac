//! `--secrets` with files that the real age and sops have encrypted. A stand-in for ssh keeps what a node would get.

use std::fs;

use crate::support::cli::assert_says;
use crate::support::examples::top;
use crate::support::fixtures::containers::app;
use crate::support::tools::{program, run};

const START: &str = r#"
printf '#!/bin/sh\n[ "$1" = -V ] || tar -xzO secrets.env >>sent\nexit 255\n' | install -D /dev/stdin bin/ssh
age-keygen -o key 2>/dev/null && age-keygen -o other 2>/dev/null
export SOPS_AGE_KEY_FILE=key SOPS_AGE_RECIPIENTS=$(age-keygen -y key)
deploy() { "$0" deploy topology.yaml --dry-run --secrets "$1" 2>&1 || true; }
"#;

/// Runs a script beside the file `plain`. `Ok` has the line that the node gets, and `Err` a part of the message.
#[track_caller]
fn check(plain: &str, script: &str, expected: Result<&str, &str>) {
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path();
    fs::write(here.join("plain"), plain).unwrap();
    fs::write(here.join("topology.yaml"), app("29", "image: 'a:1', secrets: [A]")).unwrap();
    let path =
        format!("{}/bin:{}/.tools/bin:{}", here.display(), top().display(), std::env::var("PATH").unwrap());
    let mut bash = program("bash");
    bash.args(["-ec", &format!("{START}{script}"), env!("CARGO_BIN_EXE_rancher-gen")]);
    let printed = run(bash.current_dir(here).env_clear().env("HOME", here).env("PATH", path));
    assert_eq!(fs::read_to_string(here.join("sent")).ok().as_deref(), expected.ok(), "{script}\n{printed}");
    assert_says(&printed, expected.err().unwrap_or_default());
    assert!(!printed.contains("hunter"), "{printed}");
}

#[test]
fn age_decrypts_with_each_kind_of_key() {
    let sent = Ok("A=hunter2\n");
    for (script, expected) in [
        ("deploy file", sent),
        ("age -a -e -i key plain | SOPS_AGE_KEY_FILE= SOPS_AGE_KEY=$(cat key) deploy -", sent),
        ("install -D key .config/sops/age/keys.txt; SOPS_AGE_KEY_FILE= deploy file", sent),
        (
            "mkdir .ssh; ssh-keygen -qN '' -t ed25519 -f .ssh/id_ed25519; age -R .ssh/*.pub plain | SOPS_AGE_KEY_FILE= deploy -",
            sent,
        ),
        ("SOPS_AGE_KEY_FILE=other deploy file", Err("file: age cannot decrypt it with other")),
        ("SOPS_AGE_KEY_FILE= deploy file", Err("without a key")),
        ("truncate -s -1 file; deploy file", Err("age cannot decrypt it")),
        ("PATH=$PWD/bin deploy file", Err("Install age")),
    ] {
        check("A=hunter2\n", &format!("age -e -i key plain >file; {script}"), expected);
    }
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn sops_changes_no_value_unnoticed() {
    for (format, plain, then, expected) in [
        ("yaml", "# a\nsecrets: {A: '0123'}", "", Ok("A=0123\n")),
        ("json", r#"{"A": "{{ a\n\\n"}"#, "", Ok("A=\"{{ a\n\\\\n\"\n")),
        ("dotenv", "# a\nA='hunter 2'\n", "", Ok("A=\"hunter 2\"\n")),
        ("dotenv", "A=a\\nb\n", "", Ok("A=\"a\nb\"\n")),
        ("binary", "A=hunter2\n", "", Ok("A=hunter2\n")),
        ("yaml", "A: 0123", "", Err("A is not text")),
        ("yaml", "A: 2026-01-01", "", Err("as a date")),
        ("yaml", "A: hunter2", "SOPS_AGE_KEY_FILE=other", Err("sops has no key")),
        ("dotenv", "A=a\n", "echo B=hunter2 >>file;", Err("sops cannot decrypt it")),
        ("dotenv", "A=a\n", "sed -i /^sops/d file;", Err("not a complete file")),
    ] {
        let script =
            format!("sops -e --input-type {format} --output-type {format} plain >file; {then} deploy file");
        check(plain, &script, expected);
    }
}
