//! systemd accepts the rendered units, and their commands work.

use std::fs;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::Command;

use rancher_gen::tree::Tree;

use crate::support::examples::{AS_WRITTEN, HARDENED, file, onto, rendered, top, without_docs};
use crate::support::fixtures::systemd::{modern, settings, two_owners, unit, values};
use crate::support::lab::{Lab, script};
use crate::support::netns::BACK_ENDS;
use crate::support::tools::{program, run};
use crate::support::wait::eventually;

#[test]
fn systemd_accepts_every_unit_as_it_is_installed() {
    for (text, nodes) in [(AS_WRITTEN, 3), (HARDENED, 3), (&modern(), 3), (&two_owners(), 1)] {
        let folder = tempfile::tempdir().unwrap();
        let out = folder.path().join("out");
        onto(&rendered(text).tree, &out);
        for number in 1..=nodes {
            let root = folder.path().join(format!("root-{number}"));
            for programs in ["usr/bin/docker", "usr/local/bin/docker-compose", "bin/bash"] {
                let path = root.join(programs);
                script(path.parent().unwrap(), path.file_name().unwrap().to_str().unwrap(), "#!/bin/sh\n");
            }
            run(program("bash")
                .arg(out.join(format!("nodes/mgmt-host-{number}/install.sh")))
                .arg("--root")
                .arg(&root));
            // Add systemd's standard units and a stub for Docker.
            fs::create_dir_all(root.join("usr/lib/systemd")).unwrap();
            run(program("cp").args(["-a", "/usr/lib/systemd/system"]).arg(root.join("usr/lib/systemd")));
            fs::write(
                root.join("usr/lib/systemd/system/docker.service"),
                "[Service]\nExecStart=/usr/bin/docker\n",
            )
            .unwrap();
            let mut units: Vec<_> = fs::read_dir(root.join("etc/systemd/system"))
                .unwrap()
                .map(|entry| entry.unwrap().file_name())
                .filter(|name| name.to_str().unwrap().starts_with("rancher-gen-"))
                .filter(|name| root.join("etc/systemd/system").join(name).is_file())
                .collect();
            assert!(units.len() >= 4);
            units.push("docker.service".into());
            let output = program("systemd-analyze")
                .args(["verify", "--man=no", "--root"])
                .arg(&root)
                .args(&units)
                .output()
                .unwrap();
            let stderr = String::from_utf8_lossy(&output.stderr);
            // systemd only warns about unknown settings.
            assert!(output.status.success() && stderr.is_empty(), "{stderr}");
        }
    }
}

/// Writes `containers.sh` into a folder, and returns a unit's command with that path.
fn with_script(command: &str, tree: &Tree, folder: &Path) -> String {
    script(folder, "containers.sh", file(tree, "nodes/mgmt-host-1/installer/containers.sh"));
    command.replace("/etc/rancher-gen", folder.to_str().unwrap())
}

#[test]
fn the_script_of_rke2_stops_only_containerd_and_the_kubelet() {
    let folder = tempfile::tempdir().unwrap();
    let mut children = ["containerd", "kubelet", "containerd-shim"].map(|name| {
        fs::copy("/bin/sleep", folder.path().join(name)).unwrap();
        // Another thread's child can hold the new file open for a moment.
        let mut child = None;
        eventually("a start", || {
            child = Command::new(folder.path().join(name)).arg("600").spawn().ok();
            child.is_some()
        });
        child.unwrap()
    });
    let ids: String = children.iter().map(|child| child.id().to_string() + "\n").collect();
    fs::write(folder.path().join("cgroup.procs"), ids).unwrap();
    run(program("sh").arg(top().join("templates/kubernetes/stop-children.sh")).arg(folder.path()));
    let [containerd, kubelet, shim] = &mut children;
    assert_eq!([containerd, kubelet].map(|child| child.wait().unwrap().signal()), [Some(15); 2]);
    shim.kill().unwrap();
    assert_eq!(shim.wait().unwrap().signal(), Some(9));
}

#[test]
fn only_containers_that_docker_would_start_at_boot_get_another_restart_policy() {
    let tree = without_docs(HARDENED).tree;
    let all = settings(unit(&tree, "rancher-gen-rancher-ha.service"));
    let folder = tempfile::tempdir().unwrap();
    let command = &all.iter().filter(|(_, name, _)| name == "ExecStartPre").nth(1).unwrap().2;
    let command = with_script(command, &tree, folder.path());
    for (policy, updated) in
        [("always", true), ("unless-stopped", false), ("on-failure", false), ("no", false)]
    {
        let log = folder.path().join(policy);
        let docker =
            format!("#!/bin/bash\necho \"$*\" >>{}\n[ $1 != inspect ] || echo {policy}\n", log.display());
        script(folder.path(), "docker", &docker);
        let path = format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap());
        run(program("bash").args(["-c", command.trim_start_matches('-')]).env("PATH", path));
        let log = fs::read_to_string(log).unwrap();
        assert!(log.starts_with("stop rancher-ha\n"), "{log}");
        assert_eq!(log.contains("update --restart=unless-stopped rancher-ha\n"), updated, "{policy}: {log}");
    }
}

#[test]
fn the_unit_exits_when_any_network_owner_exits() {
    let tree = without_docs(&two_owners()).tree;
    let unit = unit(&tree, "rancher-gen-rancher-ha.service");
    let (_, _, command) = settings(unit).into_iter().find(|(_, name, _)| name == "ExecStart").unwrap();
    assert!(command.ends_with(" rancher-ha-parent second-parent"), "{command}");
    let folder = tempfile::tempdir().unwrap();
    // The second owner exits while the first keeps running.
    script(
        folder.path(),
        "docker",
        "#!/bin/bash\n[ \"$*\" = 'wait second-parent' ] || { sleep 30; exec touch \"$0.first\"; }\nsleep 0.2; touch \"$0.second\"\n",
    );
    let line = with_script(&command, &tree, folder.path());
    Command::new("setsid")
        .args(["--wait", "bash", "-c", &format!("exec {line}")])
        .env("PATH", format!("{}:{}", folder.path().display(), std::env::var("PATH").unwrap()))
        .status()
        .unwrap();
    let has_exited = |owner| folder.path().join("docker").with_extension(owner).exists();
    assert_eq!(["first", "second"].map(has_exited), [false, true]);
    // Kill the remaining processes, as systemd would.
    for line in run(program("ps").args(["-eo", "pid,args"])).lines() {
        if line.contains("sleep 30") {
            let pid = line.split_whitespace().next().unwrap();
            let own = fs::read_to_string(format!("/proc/{pid}/environ")).unwrap_or_default();
            if own.contains(folder.path().to_str().unwrap()) {
                let _ = program("kill").arg(pid).status();
            }
        }
    }
}

#[test]
fn the_loader_works_within_the_sandbox_of_its_unit() {
    for back_end in BACK_ENDS {
        let lab = Lab::new(back_end);
        let tree = without_docs(HARDENED).tree;
        let unit = unit(&tree, "rancher-gen-firewall.service");
        let families = values(unit, "RestrictAddressFamilies");
        let trace = lab.folder().join("trace");
        let status = lab
            .on_node("strace")
            .args([
                "-f",
                "-qq",
                "-e",
                "trace=socket,openat,open,creat,mkdir,rename,renameat,renameat2,unlink,unlinkat",
                "-o",
            ])
            .arg(&trace)
            .arg("bash")
            .arg(lab.rendered("firewall.sh"))
            .arg("start")
            .status()
            .unwrap();
        assert!(status.success());
        let text = fs::read_to_string(&trace).unwrap();
        let mut sockets = 0;
        for line in text.lines() {
            if let Some((_, rest)) = line.split_once(" socket(") {
                sockets += 1;
                let family = rest.split(',').next().unwrap().replace("AF_LOCAL", "AF_UNIX");
                assert!(families.contains(&family), "{line}");
            }
            // ProtectSystem=full and ProtectHome make these paths read-only.
            let writes = ["O_WRONLY", "O_RDWR", "O_CREAT", "mkdir(", "rename", "unlink", "creat("];
            if writes.iter().any(|word| line.contains(word)) && !line.contains("= -1") {
                for shut in ["\"/usr", "\"/boot", "\"/etc", "\"/home", "\"/root", "\"/efi"] {
                    assert!(!line.contains(shut), "{line}");
                }
            }
        }
        assert!(sockets > 0 && Path::new(&lab.state()).exists());
    }
}
