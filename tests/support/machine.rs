//! A test machine for the installer, with private copies of /etc, /var/lib and /run, and a systemd stub that logs
//! calls.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use super::examples::{firewall_off, topology};
use super::lab::{Lab, script};
use super::netns::BackEnd;
use super::tools::{program, run};
use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use rancher_gen::tree::{Options, write};

/// The type, mode and contents of each file in a folder.
pub type Snapshot = BTreeMap<PathBuf, (u32, String)>;

pub fn snapshot(folder: &Path) -> Snapshot {
    fn walk(folder: &Path, root: &Path, found: &mut Snapshot) {
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            let about = fs::symlink_metadata(&path).unwrap();
            let contents = if about.is_symlink() {
                fs::read_link(&path).unwrap().display().to_string()
            } else if about.is_dir() {
                walk(&path, root, found);
                String::new()
            } else {
                String::from_utf8_lossy(&fs::read(&path).unwrap()).into_owned()
            };
            found.insert(path.strip_prefix(root).unwrap().to_owned(), (about.permissions().mode(), contents));
        }
    }
    let mut found = Snapshot::new();
    walk(folder, folder, &mut found);
    found
}

/// Renders a topology, or one node of it, or some of its outputs. The stubs cannot run the container firewall.
pub fn rendered(document: &str, only: &[&'static str], node: Option<&str>, out: &Path) -> PathBuf {
    let topology = topology(&firewall_off(document));
    let node = node.map(|name| topology.node_ids().find(|id| topology[*id].name.as_str() == name).unwrap());
    let selection = Selection { only: only.to_vec(), node };
    let tree = render(&topology, &Templates::embedded(), &selection).unwrap().tree;
    write(&tree, out, &Options { force: true, scope: &|_, _| true }).unwrap();
    out.join("nodes/mgmt-host-1")
}

/// Files in /var/lib/rancher/etc that the example's units need and the operator must provide.
pub const SECRETS: [&str; 2] = ["secrets.conf", "server/encryption.key"];

/// The options of `install.sh` that leave nothing behind.
pub const UNINSTALL: [&str; 3] = ["--uninstall", "--accept", "firewall-removal"];

pub struct Machine {
    pub lab: Lab,
    folder: tempfile::TempDir,
}

impl Machine {
    pub fn new() -> Self {
        let machine = Self { lab: Lab::new(BackEnd::Nft), folder: tempfile::tempdir().unwrap() };
        for folder in ["var-lib", "run/systemd/system", "active", "bin", "hidden"] {
            fs::create_dir_all(machine.path(folder)).unwrap();
        }
        run(program("cp").args(["-a", "/etc"]).arg(machine.path("etc")));
        let _ = fs::remove_dir_all(machine.path("etc/docker"));
        fs::create_dir_all(machine.path("etc/systemd/system")).unwrap();
        // The installer would try to install the package for security updates.
        symlink("/dev/null", machine.path("etc/systemd/system/apt-daily-upgrade.timer")).unwrap();
        // The real systemctl manages the links. Calls that need a running systemd are only logged.
        let systemctl = program("systemctl").get_program().to_owned();
        let text = format!(
            "#!/bin/bash\nquiet=\nif [ \"$1\" = -q ]; then quiet=yes; shift; fi\n\
             case $1 in --root=*) exec {real} \"$@\" 2>/dev/null ;; esac\n\
             [ -n \"$quiet\" ] || echo \"$*\" >>{log}\n\
             if [ \"$2\" = --no-block ]; then set -- \"$1\" \"$3\"; fi\n\
             case $1 in\n\
             is-enabled) exec {real} -q --root=/ \"$@\" ;;\n\
             enable|disable) exec {real} --root=/ \"$@\" 2>/dev/null ;;\n\
             is-active) [ -e {active}/\"$2\" ] || exit 3 ;;\n\
             start) cd /etc/systemd/system && [ -e \"$2\" ] && touch {active}/\"$2\" &&\n\
             for unit in $(sed -n s/^Wants=//p \"$2\"); do touch {active}/$unit; done ;;\n\
             stop) cd {active} && /bin/rm -f \"$2\" $(sed -n s/^Wants=//p /etc/systemd/system/\"$2\" 2>/dev/null) ;;\n\
             esac\n",
            real = systemctl.to_str().unwrap(),
            log = machine.path("log").display(),
            active = machine.path("active").display(),
        );
        script(&machine.path("bin"), "systemctl", &text);
        let noted = |name: &str| {
            format!(
                "#!/bin/bash\n[ \"$1\" = version ] || echo \"{name} $*\" >>{}\n",
                machine.path("log").display()
            )
        };
        script(&machine.path("bin"), "docker-compose", &noted("docker-compose"));
        // All containers run. The cluster manager has started only its parent container so far.
        machine.docker("");
        script(&machine.path("bin"), "nsenter", "#!/bin/bash\n");
        for path in SECRETS {
            let path = machine.path("var-lib/rancher/etc").join(path);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, "").unwrap();
        }
        script(
            &machine.path("bin"),
            "systemd-run",
            &format!("{}shift\n\"$@\" </dev/null >/dev/null 2>&1 &\n", noted("systemd-run")),
        );
        machine
    }

    /// Installs a Docker stub. `answers` are shell `case` branches that override the default: all containers run.
    /// In a branch, `state FIELDS [VOLUMES]` answers `look_at` of the installer.
    pub fn docker(&self, answers: &str) {
        let text = format!(
            "#!/bin/bash\nnames=(\"${{@:5}}\")\n\
             state() {{ for name in \"${{names[@]}}\"; do echo \"/$name|id|image|1|0||${{2-}}|$1\"; done; }}\n\
             case $* in rm* | stop* | update* | restart* | pull* | 'network rm'*) echo \"docker $*\" >>{} ;; esac\n\
             case $* in\n{answers}\
             *State.Running*Policy*) state 'true|false|0|always|2020-01-01T00:00:00Z|false|' ;;\n\
             'inspect rancher-ha-parent' | 'inspect --type=image'*) ;;\n*State.Pid*) echo 1 ;;\ninspect\\ -f*) ;;\ninspect*) echo 'Error: No such object' >&2; exit 1 ;;\nesac\n",
            self.path("log").display()
        );
        script(&self.path("bin"), "docker", &text);
    }

    /// Provides the secret that the example needs in static mode.
    pub fn with_secret(self) -> Self {
        fs::create_dir_all(self.path("etc/rancher-gen")).unwrap();
        fs::write(self.path("etc/rancher-gen/secrets.env"), "CATTLE_DB_CATTLE_PASSWORD=x\n").unwrap();
        self
    }

    pub fn path(&self, below: &str) -> PathBuf {
        self.folder.path().join(below)
    }

    /// Returns the mounts that hide the host's own `docker`. In an overlay, the device 0:0 stands for a deleted file.
    fn hide_docker(&self) -> String {
        let hidden = self.path("hidden").display().to_string();
        let folders: BTreeSet<_> = std::env::split_paths(&self.lab.path)
            .chain(["/usr/bin".into()])
            .filter_map(|folder| folder.canonicalize().ok())
            .filter(|folder| folder.join("docker").is_file() && folder != Path::new("/usr/local/bin"))
            .collect();
        let hide = |folder: &PathBuf| {
            let folder = folder.display();
            format!(
                "mount -t tmpfs tmpfs {hidden} && mknod {hidden}/docker c 0 0 && \
                 mount -t overlay -o lowerdir={hidden}:{folder} overlay {folder} && "
            )
        };
        folders.iter().map(hide).collect()
    }

    /// A program that runs on the machine.
    pub fn command(&self, program: &str) -> Command {
        let mounts = ["etc:/etc", "var-lib:/var/lib", "run:/run", "bin:/usr/local/bin"].map(|pair| {
            let (from, to) = pair.split_once(':').unwrap();
            format!("mount --bind {} {to} && ", self.path(from).display())
        });
        let mut command = self.lab.node.command("unshare");
        let mut path = self.path("bin").into_os_string();
        path.push(":");
        path.push(&self.lab.path);
        command.args([
            "-m",
            "bash",
            "-c",
            &(self.hide_docker() + &mounts.concat() + "exec \"$@\""),
            "-",
            program,
        ]);
        command.env("PATH", path);
        command
    }

    pub fn install(&self, node: &Path, words: &[&str]) -> Output {
        self.command("bash").arg(node.join("install.sh")).args(words).output().unwrap()
    }

    /// Runs the installer, expects success, and returns its output.
    #[track_caller]
    pub fn done(&self, node: &Path, words: &[&str]) -> String {
        let output = self.install(node, words);
        let told =
            String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "install.sh {}: {}\n{told}", words.join(" "), output.status);
        told
    }

    /// Runs the installer, expects failure, and returns the error.
    #[track_caller]
    pub fn refused(&self, node: &Path, words: &[&str]) -> String {
        let output = self.install(node, words);
        let told = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!(output.status.code(), Some(1), "install.sh {}\n{told}", words.join(" "));
        told
    }

    /// Returns the calls to systemd and Compose since the last call of this method.
    pub fn log(&self) -> Vec<String> {
        let log = fs::read_to_string(self.path("log")).unwrap_or_default();
        let _ = fs::remove_file(self.path("log"));
        log.lines().map(str::to_owned).collect()
    }

    /// Returns a snapshot of all files that an installation can change.
    pub fn state(&self) -> Snapshot {
        let mut all = snapshot(self.folder.path());
        let ours = ["etc/rancher-gen", "etc/systemd", "etc/profile.d", "var-lib"];
        // Skip the firewall loader's state, which `firewall_loader` tests, and the copy of the installed folder.
        let others = ["var-lib/rancher-gen/firewall", "var-lib/rancher-gen/folder"];
        let is_in = |path: &Path, folders: &[&str]| folders.iter().any(|folder| path.starts_with(folder));
        all.retain(|path, _| is_in(path, &ours) && !is_in(path, &others));
        all
    }

    #[track_caller]
    pub fn is_as(&self, before: &Snapshot, when: &str) {
        let now = self.state();
        let differs = |path: &&PathBuf| now.get(*path) != before.get(*path);
        let all: Vec<&PathBuf> = now.keys().chain(before.keys()).filter(differs).collect();
        assert!(all.is_empty(), "{when}: {all:?}");
    }

    pub fn enabled(&self) -> Vec<String> {
        let mut names = Vec::new();
        for wants in ["multi-user.target.wants", "timers.target.wants"] {
            let Ok(links) = fs::read_dir(self.path("etc/systemd/system").join(wants)) else { continue };
            names.extend(links.map(|link| link.unwrap().file_name().into_string().unwrap()));
        }
        names.retain(|name| name.starts_with("rancher-gen"));
        names.sort();
        names
    }

    pub fn firewall_is_loaded(&self) -> bool {
        let status = self.command("bash").args(["/etc/rancher-gen/iptables/firewall.sh", "status"]).output();
        status.unwrap().status.success()
    }

    pub fn out(&self) -> PathBuf {
        self.path("rendered")
    }
}

/// Makes a program kill the installer, with its subshells, at the start of its n-th call. Queries with `-q` do not count.
pub fn deadly(machine: &Machine, name: &str, call: usize) {
    let count = machine.path("count");
    let _ = fs::remove_file(&count);
    let mortal = machine.path("bin").join(name);
    let real = machine.path("real").join(name);
    fs::create_dir_all(machine.path("real")).unwrap();
    if mortal.exists() {
        fs::rename(&mortal, &real).unwrap();
    } else {
        symlink(program(name).get_program(), &real).unwrap();
    }
    let text = format!(
        "#!/bin/bash\n[ \"$1\" != -q ] || exec {1} \"$@\"\necho >>{0}\nif [ \"$(wc -l <{0})\" = {call} ]; then\n\
         pid=$PPID; while grep -qa install.sh /proc/$pid/cmdline; do all=\"$pid ${{all-}}\"; pid=$(($(ps -o ppid= -p $pid))); done\n\
         kill -9 $all $PPID; exit 1; fi\nexec {1} \"$@\"\n",
        count.display(),
        real.display()
    );
    script(&machine.path("bin"), name, &text);
}

/// Runs the installer and asserts that it was killed.
#[track_caller]
pub fn killed(machine: &Machine, node: &Path, words: &[&str], name: &str) {
    let output = machine.install(node, words);
    let told = String::from_utf8_lossy(&output.stdout);
    assert!(
        !output.status.success(),
        "no call of {name} killed it, of {}\n{told}",
        fs::read_to_string(machine.path("count")).unwrap().len()
    );
    let (mortal, real) = (machine.path("bin").join(name), machine.path("real").join(name));
    if real.is_symlink() {
        fs::remove_file(real).unwrap();
        fs::remove_file(mortal).unwrap();
    } else {
        fs::rename(real, mortal).unwrap();
    }
}
