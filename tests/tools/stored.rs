//! Today's program opens the topology files, the rendered tree and the Terraform state that each release has left.

use std::fs;
use std::path::Path;

use tempfile::TempDir;

use crate::support::cli::rancher_gen;
use crate::support::examples::{ALLOW, HARDENED, terraform_tree};
use crate::support::fixtures::stored::samples;
use crate::support::terraform::Folder;
use crate::support::tools::{NEWEST_RELEASE, installed, program, released_program, run};

fn shell(folder: &Path, script: &str, operands: &[&Path]) -> String {
    run(program("bash").args(["-ec", script, "bash"]).args(operands).current_dir(folder))
}

fn unpack(sample: &Path) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    shell(folder.path(), r#"tar -xzf "$1""#, &[sample]);
    folder
}

/// Returns a working directory with the Terraform files of a rendered folder.
fn terraform_of(rendered: &Path) -> Folder {
    let folder = Folder::new(&terraform_tree(HARDENED));
    shell(folder.path(), r#"rm -r ./* && cp -aT "$1/terraform" ."#, &[rendered]);
    folder
}

#[test]
fn stored_topology_files_render() {
    let record = |sample: &Path| {
        let pack = r#"tar -czf "$1" --exclude=rendered --exclude='*.md' --exclude='*.rs' ./*/ init.yaml"#;
        shell(&installed("released").join(NEWEST_RELEASE).join("examples"), pack, &[sample]);
    };
    for sample in samples("topologies.tar.gz", NEWEST_RELEASE, record) {
        let folder = unpack(&sample);
        let files = shell(folder.path(), "ls init.yaml */topology.yaml rancher-1-ha-aws/*.yaml", &[]);
        assert!(files.lines().count() > 12, "{files}");
        for (number, file) in files.lines().enumerate() {
            // The wiki's cluster has errors on purpose, and two examples of Kubernetes have to decide something new.
            let allow = match file {
                "rancher-1-ha-aws/as-written.yaml" => ALLOW,
                "rancher-k3s-aws/topology.yaml" => "allow: {kubernetes-secrets: It is running.}\n",
                "rancher-rke2/topology.yaml" => "allow: {kubernetes-snapshots: We copy them.}\n",
                _ => "",
            };
            let path = folder.path().join(file);
            fs::write(&path, fs::read_to_string(&path).unwrap() + allow).unwrap();
            let ran = rancher_gen(folder.path(), &["render", file, "--out", &format!("out-{number}")]);
            assert_eq!(ran.code, Some(0), "{file}: {}", ran.err);
        }
    }
}

#[test]
fn a_stored_tree_is_updated_without_force_and_its_state_keeps_every_resource() {
    let record = |sample: &Path| {
        let folder = tempfile::tempdir().unwrap();
        let file = installed("released").join(NEWEST_RELEASE).join("examples/rancher-1-ha-aws/hardened.yaml");
        let render = r#"cp "$1" topology.yaml && "$2" render topology.yaml --out rendered"#;
        shell(folder.path(), render, &[&file, &released_program(NEWEST_RELEASE)]);
        let terraform = terraform_of(&folder.path().join("rendered"));
        terraform.applied(&[]);
        let pack = r#"cp "$1/terraform.tfstate" rendered/terraform && tar -czf "$2" topology.yaml rendered"#;
        shell(folder.path(), pack, &[terraform.path(), sample]);
    };
    for sample in samples("project.tar.gz", NEWEST_RELEASE, record) {
        let folder = unpack(&sample);
        let state = folder.path().join("rendered/terraform/terraform.tfstate");
        let stored_state = fs::read_to_string(&state).unwrap();
        for options in [[].as_slice(), &["--check"]] {
            let words = [["render", "topology.yaml", "--out", "rendered"].as_slice(), options].concat();
            let ran = rancher_gen(folder.path(), &words);
            assert_eq!(ran.code, Some(0), "{}{}", ran.out, ran.err);
        }
        assert_eq!(fs::read_to_string(&state).unwrap(), stored_state);

        let plan = terraform_of(&folder.path().join("rendered")).changes();
        let changes = plan["resource_changes"].as_array().unwrap();
        let with_action = |action: &str| -> Vec<String> {
            let found =
                changes.iter().filter(|change| change["change"]["actions"].to_string().contains(action));
            found.map(|change| change["address"].to_string()).collect()
        };
        assert_eq!(with_action("delete"), [""; 0]);
        assert!(with_action("no-op").len() > 20, "{:?}", with_action("create"));
    }
}
