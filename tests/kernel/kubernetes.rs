//! The first boot of Kubernetes on AWS. Scripts that note their calls take the place of the AWS CLI and of `install.sh`.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use crate::support::examples::{file, rendered};
use crate::support::netns::Namespace;

const AWS: &str = r#"case $* in
*'/kubernetes/founder -') cat "$BUCKET_FOLDER/founder" ;;
*/kubernetes/founder) cat >"$BUCKET_FOLDER/founder" ;;
esac"#;

const INSTALLER: &str = r#"[ "$3" = --pull ] && exit; echo "install.sh ${*:3}"; [ -z "$FAILS" ]"#;

fn write_script(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, format!("#!/bin/bash\n{text}\n")).unwrap();
    fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
}

#[test]
fn only_the_first_machine_of_the_first_server_founds_the_cluster() {
    let tree = rendered(include_str!("../../examples/rancher-rke2-aws/topology.yaml")).tree;
    let (folder, network) = (tempfile::tempdir().unwrap(), Namespace::new("node"));
    let marker = file(&tree, "terraform/setup.tf").split("key     = \"kubernetes/founder\"").nth(1).unwrap();
    fs::write(folder.path().join("founder"), marker.split('"').nth(1).unwrap()).unwrap();
    write_script(&folder.path().join("bin/aws"), AWS);
    for (machine, node, address, fails, option) in [
        ("second", "server-2", "10.50.2.11", "", "--no-wait"),
        ("first", "server-1", "10.50.1.11", "yes", "--found"),
        ("first", "server-1", "10.50.1.11", "", "--found"),
        ("successor", "server-1", "10.50.1.11", "", "--no-wait"),
    ] {
        let disk = folder.path().join(machine);
        let script = ["/var/lib/rancher-gen", "/run"]
            .iter()
            .fold(file(&tree, "terraform/node.sh").to_owned(), |text, path| {
                text.replace(&format!("={path}"), &format!("={}", disk.display()))
            });
        write_script(&disk.join("terraform/node.sh"), &script);
        write_script(&disk.join(format!("nodes/{node}/install.sh")), INSTALLER);
        let settings = format!("nodes/{node}/kubernetes.conf");
        fs::write(disk.join(&settings), file(&tree, &settings)).unwrap();
        fs::write(disk.join("terraform/data"), "").unwrap();
        fs::write(
            disk.join("terraform/node.conf"),
            format!("NODE={node} ADDRESS={address} BUCKET=b SECRETS="),
        )
        .unwrap();
        let mut command = network.command(disk.join("terraform/node.sh").to_str().unwrap());
        command
            .arg("first-boot")
            .env("BUCKET_FOLDER", folder.path())
            .env("FAILS", fails)
            .env("AWS_EC2_METADATA_DISABLED", "true");
        let output = command
            .env("PATH", format!("{}/bin:/usr/sbin:/usr/bin", folder.path().display()))
            .output()
            .unwrap();
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert_eq!(
            printed.lines().next(),
            Some(&*format!("install.sh --no-way-back {option}")),
            "{machine}: {printed}"
        );
        assert_eq!(output.status.success(), fails.is_empty(), "{printed}");
    }
}
