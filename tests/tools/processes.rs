//! ShellCheck accepts the scripts of a node with host processes.

use crate::support::cli::assert_says;
use crate::support::examples::{onto, rendered};
use crate::support::fixtures::processes::{STORE, topology};
use crate::support::tools::{program, run};

#[test]
fn the_scripts_of_a_node_pass_shellcheck() {
    let folder = tempfile::tempdir().unwrap();
    let mixed = format!("{STORE}\n  box: {{image: 'a:1', placement: n, health: {{probe: {{tcp: 80}}}}}}");
    for text in [topology("none", STORE), topology("docker-29", &mixed)] {
        onto(&rendered(&text).tree, folder.path());
        run(program("shellcheck")
            .current_dir(folder.path().join("nodes/n-1"))
            .args(["installer/health.sh", "probe.sh"]));
    }
}

#[test]
fn a_missing_owner_of_a_certificate_stops_the_installer_before_any_change() {
    let folder = tempfile::tempdir().unwrap();
    let text = topology("none", "  a: {run: a, placement: n, certificate: {folder: /a, owner: absent}}");
    onto(&rendered(&text).tree, folder.path());
    let script = "mkdir image && ! nodes/n-1/install.sh --root image 2>&1 && rmdir image";
    let told = run(program("bash").args(["-c", script]).current_dir(folder.path()));
    assert_says(&told, "needs the user or group absent");
}
