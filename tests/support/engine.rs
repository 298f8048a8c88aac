//! A private Docker engine in its own network namespace, with locally built images.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

use super::examples::file;
use super::netns::Namespace;
use super::tools::{installed, program, run};
use rancher_gen::tree::Tree;

/// Docker 20.10 of Debian 12, with Compose 2.26. Dropping it stops the daemon and removes its data.
pub struct Engine {
    daemon: Child,
    folder: tempfile::TempDir,
    pub network: Namespace,
}

impl Engine {
    pub fn new() -> Self {
        let (network, folder) = (Namespace::new("engine"), tempfile::tempdir().unwrap());
        let path = |name: &str| folder.path().join(name);
        // `ip netns exec` would hide the cgroups.
        let daemon = program("nsenter")
            .arg(format!("--net=/run/netns/{}", network.name))
            .args(["dockerd", "--data-root"])
            .arg(path("data"))
            .arg("--exec-root")
            .arg(path("run"))
            .arg("--pidfile")
            .arg(path("pid"))
            .arg("--host")
            .arg(format!("unix://{}", path("socket").display()))
            .env("PATH", programs())
            .stderr(fs::File::create(path("log")).unwrap())
            .spawn()
            .unwrap();
        let plugins = path("config/cli-plugins");
        fs::create_dir_all(&plugins).unwrap();
        std::os::unix::fs::symlink(installed("bin/docker-compose-2"), plugins.join("docker-compose"))
            .unwrap();
        let engine = Self { daemon, folder, network };
        engine.wait(&["version"], |output| output.status.success());
        engine
    }

    /// Returns a command whose Docker client uses this engine.
    pub fn command(&self, name: &str) -> Command {
        let mut command = Command::new(name);
        command
            .env("PATH", programs())
            .env("DOCKER_HOST", format!("unix://{}", self.folder.path().join("socket").display()))
            .env("DOCKER_CONFIG", self.folder.path().join("config"));
        command
    }

    #[track_caller]
    pub fn docker(&self, arguments: &[&str]) -> String {
        run(self.command("docker").args(arguments)).trim().to_owned()
    }

    /// Repeats a command until its output is as expected.
    #[track_caller]
    pub fn wait(&self, arguments: &[&str], expected: impl Fn(&Output) -> bool) {
        for _ in 0..600 {
            let output = self.command("docker").args(arguments).output().unwrap();
            if expected(&output) {
                return;
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        let output = self.command("docker").args(arguments).output().unwrap();
        let log = fs::read_to_string(self.folder.path().join("log")).unwrap();
        panic!("docker {arguments:?}: {output:?}\n{log}");
    }

    /// Builds an image with only `/busybox`, a `/data` volume, and optionally bash with its libraries.
    pub fn image(&self, name: &str, bash: bool) {
        let root = tempfile::tempdir_in(self.folder.path()).unwrap();
        fs::copy(installed("docker/bin/busybox"), root.path().join("busybox")).unwrap();
        if bash {
            let libraries = run(program("ldd").arg("/bin/bash"));
            let files = libraries.split_whitespace().filter(|word| word.starts_with('/'));
            for file in files.chain(["/bin/bash"]) {
                let target = root.path().join(&file[1..]);
                fs::create_dir_all(target.parent().unwrap()).unwrap();
                fs::copy(file, target).unwrap();
            }
        }
        self.import(root.path(), name);
    }

    /// Builds an image from a folder, with a `/data` volume.
    pub fn import(&self, root: &Path, name: &str) {
        let archive = self.folder.path().join("image.tar");
        run(program("tar").arg("-C").arg(root).arg("-cf").arg(&archive).arg("."));
        self.docker(&["import", "--change", "VOLUME /data", archive.to_str().unwrap(), name]);
    }

    /// Writes a node's files like the installer, but into a temporary folder.
    pub fn install(&self, tree: &Tree, node: &str) -> PathBuf {
        let etc = self.folder.path().join("etc");
        fs::create_dir_all(&etc).unwrap();
        let prefix = format!("nodes/{node}/");
        for (path, file) in tree.iter() {
            let path = path.as_str().replace("/installer/", "/");
            if let Some(name) = path.strip_prefix(&prefix).filter(|name| !name.contains('/')) {
                fs::write(etc.join(name), self.here(&file.contents)).unwrap();
            }
        }
        etc
    }

    /// Replaces a node's paths in `text` with the paths of this test.
    fn here(&self, text: &str) -> String {
        let etc = self.folder.path().join("etc");
        text.replace("/etc/rancher-gen", etc.to_str().unwrap())
            .replace("/var/lib/rancher-gen", self.folder.path().join("state").to_str().unwrap())
            .replace("/usr/bin/docker", "docker")
    }

    /// Runs the commands of a unit, as `systemctl start` or `stop` does. One that begins with `-` may fail.
    #[track_caller]
    pub fn run_unit(&self, unit: &str, settings: &[&str]) {
        let joined = unit.replace("\\\n", " ");
        for line in joined.lines() {
            let Some((setting, command)) = line.split_once('=') else { continue };
            if !settings.contains(&setting) {
                continue;
            }
            let may_fail = command.starts_with('-');
            let command = self.here(command.trim_start_matches('-')).replace("$$", "$");
            let output = self.command("bash").args(["-c", &command]).output().unwrap();
            assert!(output.status.success() || may_fail, "{command}: {output:?}");
        }
    }

    /// Creates the network that the services of a node share.
    #[track_caller]
    pub fn create_network(&self, tree: &Tree, node: &str) {
        let unit = file(tree, &format!("nodes/{node}/systemd/rancher-gen-network@services.service"));
        let etc = self.folder.path().join("etc");
        fs::create_dir_all(&etc).unwrap();
        fs::write(etc.join("containers.sh"), file(tree, &format!("nodes/{node}/installer/containers.sh")))
            .unwrap();
        self.run_unit(unit, &["ExecStart"]);
    }

    /// Starts a node's script in the background.
    pub fn start(&self, script: &Path) -> Child {
        self.command("bash").arg(script).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap()
    }
}

impl Drop for Engine {
    fn drop(&mut self) {
        let containers = self.command("docker").args(["ps", "-aq"]).output().unwrap().stdout;
        for container in String::from_utf8_lossy(&containers).lines() {
            let _ = self.command("docker").args(["rm", "-f", container]).output();
        }
        let _ = program("kill").arg(self.daemon.id().to_string()).status();
        let _ = self.daemon.wait();
        // Docker mounts this namespace for containers with `network: host`.
        let _ = program("umount").arg(self.folder.path().join("run/netns/default")).output();
    }
}

/// Returns PATH with the engine's programs first.
fn programs() -> OsString {
    let own = ["docker/usr/sbin", "docker/usr/bin"].map(installed);
    let all = std::env::var_os("PATH").unwrap_or_default();
    std::env::join_paths(own.into_iter().chain(std::env::split_paths(&all))).unwrap()
}
