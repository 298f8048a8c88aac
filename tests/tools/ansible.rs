//! The playbook against a stand-in for ssh.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use crate::support::examples::{onto, rendered};
use crate::support::tools::installed;

#[test]
fn ssh_notices_a_lost_node_and_the_playbook_prints_its_message() {
    let folder = tempfile::tempdir().unwrap();
    let (out, ssh) = (folder.path().join("rendered"), folder.path().join("ssh"));
    onto(&rendered(include_str!("../data/cluster/pair.yaml")).tree, &out);
    fs::write(&ssh, "#!/bin/sh\necho \"$*\" >\"$0.log\"\necho 'No route to host' >&2\nexit 255\n").unwrap();
    fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).unwrap();
    for version in ["ansible-oldest", "newest"] {
        let output = Command::new(installed(&format!("{version}/bin/ansible-playbook")))
            .current_dir(out.join("ansible"))
            .args(["site.yaml", "--limit", "n-1"])
            .env("HOME", folder.path())
            .env("LC_ALL", "C.UTF-8")
            .env("ANSIBLE_SSH_EXECUTABLE", &ssh)
            .output()
            .unwrap();
        let printed =
            String::from_utf8_lossy(&output.stdout).split_whitespace().collect::<Vec<_>>().join(" ");
        let (_, advice) = printed.split_once("could not be copied").unwrap_or_else(|| panic!("{output:?}"));
        assert!(!output.status.success() && advice.contains("No route to host"), "{version}: {printed}");
        let options = fs::read_to_string(ssh.with_extension("log")).unwrap();
        assert!(options.contains("ServerAliveInterval=") && options.contains("ControlPersist="), "{options}");
    }
}
