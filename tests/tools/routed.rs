//! The rendered unit never replaces Docker's existing settings.

use std::fs;

use crate::support::examples::{onto, rendered};
use crate::support::fixtures::routed::topology;
use crate::support::tools::program;

#[test]
fn existing_docker_settings_are_never_replaced() {
    let folder = tempfile::tempdir().unwrap();
    onto(&rendered(&topology("docker-28.5.2")).tree, &folder.path().join("out"));
    let own = folder.path().join("machine/etc/docker/daemon.json");
    fs::create_dir_all(own.parent().unwrap()).unwrap();
    let install = |words: &[&str]| {
        let script = folder.path().join("out/nodes/app/install.sh");
        let root = folder.path().join("machine");
        let output = program("bash").arg(script).arg("--root").arg(root).args(words).output().unwrap();
        let messages = [output.stdout, output.stderr].concat();
        (output.status.code(), String::from_utf8(messages).unwrap())
    };
    let (code, messages) = install(&[]);
    assert_eq!(code, Some(0), "{messages}");
    assert!(fs::read_to_string(&own).unwrap().contains("\"allow-direct-routing\": true"));
    assert_eq!(install(&["--uninstall", "--accept", "firewall-removal"]).0, Some(0));
    assert!(!own.exists());

    let data = "{\"data-root\": \"/srv/docker\"}\n";
    fs::write(&own, data).unwrap();
    let (code, messages) = install(&["--force"]);
    assert_eq!(code, Some(1), "{messages}");
    assert!(messages.contains("add \"allow-direct-routing\": true"), "{messages}");
    assert_eq!(fs::read_to_string(&own).unwrap(), data);

    let data = "{\"data-root\": \"/srv/docker\", \"allow-direct-routing\" : true}\n";
    fs::write(&own, data).unwrap();
    for words in [&[][..], &["--force"], &["--uninstall", "--force"]] {
        let (code, messages) = install(words);
        assert_eq!(code, Some(0), "{messages}");
        assert_eq!(fs::read_to_string(&own).unwrap(), data);
    }
}
