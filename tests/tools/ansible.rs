//! The playbook against stand-ins for ssh and for the installer.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use crate::support::cli::assert_says;
use crate::support::examples::{onto, rendered};
use crate::support::tools::installed;

const VERSIONS: [&str; 2] = ["ansible-oldest", "newest"];

/// Two replicas. Both nodes are folders on this machine.
const WEB: &str = "name: web
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
nodes: {n: {count: 2, first-address: {lan: 10.50.1.11}, os: debian-12, engine: docker-20.10.24}}
services:
  web: {placement: n, image: 'web:1'}
";

/// Runs the playbook with this script in place of each node's installer. Returns its success and its output.
fn play(version: &str, topology: &str, folder: &Path, installer: &str, words: &[&str]) -> (bool, String) {
    let out = folder.join("rendered");
    onto(&rendered(topology).tree, &out);
    for node in ["n-1", "n-2"] {
        let log = format!("echo {node} \"${{@:3}}\" >>{}/calls; node={node}\n", folder.display());
        fs::write(out.join(format!("nodes/{node}/install.sh")), log + installer).unwrap();
        fs::write(out.join(format!("nodes/{node}/probe.sh")), "").unwrap();
    }
    // The health check runs on another node than `inventory_hostname`.
    let own = format!("{}/{{{{ node | default(inventory_hostname) }}}}", folder.display());
    let variables = serde_json::json!({
        "ansible_connection": "local",
        "ansible_python_interpreter": "/usr/bin/python3",
        "state_folder": own,
        "new_secrets": format!("{own}.env"),
    });
    let output = Command::new(installed(&format!("{version}/bin/ansible-playbook")))
        .current_dir(out.join("ansible"))
        .args(["site.yaml", "-e", &variables.to_string()])
        .args(words)
        .env("HOME", folder)
        .env("LC_ALL", "C.UTF-8")
        .output()
        .unwrap();
    (output.status.success(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[test]
fn the_lock_of_a_deployment_stops_the_playbook_before_any_change() {
    let folder = tempfile::tempdir().unwrap();
    let installer = r#"[ $node = n-1 ] || lock='"lock":{"holder":"ann@{{ laptop }}","seconds":42}'; echo "result {$lock}""#;
    let (succeeded, printed) = play(VERSIONS[0], WEB, folder.path(), installer, &[]);
    assert!(!succeeded, "{printed}");
    assert_says(&printed, "`rancher-gen deploy` holds the lock on n-2: ann@{{ laptop }}");
    let calls = fs::read_to_string(folder.path().join("calls")).unwrap();
    assert!(calls.lines().all(|call| call.ends_with("--inspect --result")), "{calls}");
}

#[test]
fn a_peer_outside_the_limit_answers_with_its_kept_installer() {
    let topology = WEB.replace("image:", "container-name: shop, image:");
    let installer = r#"echo 'result {"installed":true,"was-healthy":true,"health":[["shop",null]]}'"#;
    for (version, answer, expected) in [
        (
            VERSIONS[0],
            r#"echo 'result {"installed":true,"health":[["shop","it ended"]]}'; exit 1"#,
            Some("web is not healthy on n-2: it ended"),
        ),
        (VERSIONS[1], installer, None),
        (VERSIONS[1], "exit 2", Some("web cannot be checked on n-2")),
    ] {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir_all(folder.path().join("n-2/folder")).unwrap();
        fs::write(folder.path().join("n-2/folder/install.sh"), answer).unwrap();
        let (succeeded, printed) = play(version, &topology, folder.path(), installer, &["--limit", "n-1"]);
        assert_eq!(succeeded, expected.is_none(), "{printed}");
        assert_says(&printed, expected.unwrap_or("Finish the update"));
    }
}

#[test]
fn a_node_that_cannot_store_the_files_says_why() {
    let folder = tempfile::tempdir().unwrap();
    // The archive has to be larger than the buffer of a pipe.
    let mut random = fastrand::Rng::with_seed(1);
    let installer: String = (0..200_000).map(|_| random.alphanumeric()).collect();
    let words = ["--limit", "n-1", "-e", "update_folder=/dev/null/update"];
    let (succeeded, printed) = play("newest", WEB, folder.path(), &installer, &words);
    assert!(!succeeded, "{printed}");
    assert_says(&printed, "Not a directory");
    assert_says(&printed, "Repair the node");
}

#[test]
fn ssh_notices_a_lost_node_and_the_playbook_prints_the_message_of_ssh_or_sudo() {
    let folder = tempfile::tempdir().unwrap();
    let (out, ssh) = (folder.path().join("rendered"), folder.path().join("ssh"));
    onto(&rendered(include_str!("../data/cluster/pair.yaml")).tree, &out);
    let failures = [
        (
            "echo 'No route to host {{ 1 + 1 }}' >&2; exit 255",
            ["No route to host {{ 1 + 1 }}", "Repair the node"],
        ),
        ("echo 'sudo: a password is required' >&2; exit 1", ["Missing sudo password", "Add -K"]),
    ];
    for (version, (failure, messages)) in
        VERSIONS.into_iter().flat_map(|version| failures.map(|row| (version, row)))
    {
        fs::write(&ssh, format!("#!/bin/sh\necho \"$*\" >\"$0.log\"\n{failure}\n")).unwrap();
        fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).unwrap();
        let output = Command::new(installed(&format!("{version}/bin/ansible-playbook")))
            .current_dir(out.join("ansible"))
            .args([
                "site.yaml",
                "--limit",
                "n-1",
                "-b",
                "-e",
                "ansible_user=admin",
                "-e",
                "ansible_python_interpreter=python3",
            ])
            .env("HOME", folder.path())
            .env("LC_ALL", "C.UTF-8")
            .env("ANSIBLE_SSH_EXECUTABLE", &ssh)
            .output()
            .unwrap();
        let printed =
            String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
        let (_, advice) = printed.split_once("could not be copied").unwrap_or_else(|| panic!("{output:?}"));
        assert!(!output.status.success(), "{version}: {printed}");
        assert!(messages.iter().all(|message| advice.contains(message)), "{version}: {printed}");
        let options = fs::read_to_string(ssh.with_extension("log")).unwrap();
        assert!(options.contains("ServerAliveInterval=") && options.contains("ControlPersist="), "{options}");
    }
}

#[test]
fn the_message_of_an_unreachable_peer_is_no_template() {
    let folder = tempfile::tempdir().unwrap();
    // The call for n-1 runs here. The message for n-2 would fail the playbook in another way if it were evaluated.
    let script = "#!/bin/bash\n[[ $* == *10.50.1.12* ]] || exec sh -c \"${!#}\"\necho 'gone {{ 1 / 0 }}' >&2; exit 255\n";
    let ssh = folder.path().join("ssh");
    fs::write(&ssh, script).unwrap();
    fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).unwrap();
    let connection = format!("ansible_connection=ssh ansible_ssh_executable={}", ssh.display());
    let installer = r#"echo 'result {"installed":true,"was-healthy":true,"health":[["web",null]]}'"#;
    for version in VERSIONS {
        let folder = tempfile::tempdir().unwrap();
        let (_, printed) =
            play(version, WEB, folder.path(), installer, &["--limit", "n-1", "-e", &connection]);
        assert_says(&printed, "The update stops before n-1");
    }
}
