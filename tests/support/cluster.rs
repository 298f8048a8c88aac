//! Several complete machines in a network of their own: systemd, ssh and Docker, an operator and a stranger.
//!
//! The recipes `tests/recipes/debian-*` build the systems that they boot from.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use super::cli::assert_says;
use super::examples::top;
use super::netns::Namespace;
use super::tools::{feed, installed, program, run};
use super::wait::eventually;

/// Who else is in the network of the machines. Addresses have a prefix length: `10.50.1.70/24`.
pub struct People {
    pub operator: &'static str,
    pub stranger: &'static str,
}

/// The system on the disks of a cluster's machines.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum System {
    /// It has Docker, and the images `lab/servers:1`, `lab/idle:1` and `lab/volume:1`.
    Debian12,
    Debian12WithoutDocker,
    /// Docker, HAProxy, keepalived and the servers of `examples/patroni` are in its package repository.
    Debian13,
    /// It has Docker with the containerd image store, and no images.
    DebianUnstable,
}

impl System {
    fn folder(self) -> PathBuf {
        installed(match self {
            Self::Debian12 | Self::Debian12WithoutDocker => "debian-12",
            Self::Debian13 => "debian-13",
            Self::DebianUnstable => "debian-unstable",
        })
    }
}

pub struct Cluster {
    system: System,
    pub machines: BTreeMap<String, Machine>,
    pub operator: Namespace,
    pub stranger: Namespace,
    /// The folder in `.tools` with the operator's Ansible.
    pub ansible: &'static str,
    /// Further variables for the operator's `rancher-gen`.
    pub variables: Vec<(&'static str, String)>,
    /// True for a lab about something else than the defaults. Unless it decides itself, it has no container firewall, backups
    /// or alerts, and a failed deployment stays in place.
    pub makes_decisions: bool,
    wire: Namespace,
    folder: Memory,
    sockets: tempfile::TempDir,
}

/// A temporary folder in memory. Servers wait for the disk at each write, and a simulated power loss loses nothing anyway.
struct Memory {
    folder: tempfile::TempDir,
    /// It frees the memory when its input closes, so also if the test is killed.
    guard: Child,
}

impl Memory {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        run(program("mount").args(["-t", "tmpfs", "-o", "mode=700", "tmpfs"]).arg(folder.path()));
        let free = r#"trap '' INT TERM; read -r _; umount --lazy "$0""#;
        let guard =
            program("sh").args(["-c", free]).arg(folder.path()).stdin(Stdio::piped()).spawn().unwrap();
        Self { folder, guard }
    }

    fn path(&self) -> &Path {
        self.folder.path()
    }
}

impl Drop for Memory {
    fn drop(&mut self) {
        // Waiting closes the input.
        let _ = self.guard.wait();
    }
}

pub struct Machine {
    name: String,
    system: System,
    folder: PathBuf,
    pub network: Namespace,
    process: Option<Child>,
    has_loop_disk: bool,
    is_frozen: AtomicBool,
    /// The folder behind a [`Disk::Large`].
    large_disk: Option<tempfile::TempDir>,
}

/// The file system of a machine that has one for itself alone.
#[derive(Clone, Copy)]
pub enum Disk {
    /// A power loss keeps everything that was written.
    Memory,
    /// A power loss drops the page cache.
    Loop,
    /// It is on the disk of this computer, so it can take more than the memory, and has no size of its own.
    Large,
}

/// A machine with a hung disk could not be switched off, so a test that fails resumes it too.
pub struct HungDisk(Command);

impl Drop for HungDisk {
    fn drop(&mut self) {
        let _ = self.0.output();
    }
}

impl Cluster {
    /// Boots machines with Debian 12 and Docker, with these names and addresses.
    pub fn new(people: &People, machines: &[(&str, &str)]) -> Self {
        Self::with_system(System::Debian12, people, machines)
    }

    pub fn with_system(system: System, people: &People, machines: &[(&str, &str)]) -> Self {
        let folder = Memory::new();
        let [wire, operator, stranger] = ["wire", "operator", "stranger"].map(Namespace::new);
        wire.ip("link add br0 type bridge");
        wire.ip("link set br0 up");
        let mut cluster = Self {
            system,
            machines: BTreeMap::new(),
            operator,
            stranger,
            ansible: "newest",
            variables: Vec::new(),
            makes_decisions: true,
            wire,
            folder,
            sockets: tempfile::tempdir().unwrap(),
        };
        // The host keys are temporary. The default key exchange takes much more CPU time.
        let config = format!(
            "User root\nIdentityFile {}\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR\n\
             KexAlgorithms curve25519-sha256\n",
            system.folder().join("key").display()
        );
        fs::write(cluster.folder.path().join("ssh_config"), config).unwrap();
        cluster.connect(&cluster.operator, people.operator, "operator");
        cluster.connect(&cluster.stranger, people.stranger, "stranger");
        for (name, address) in machines {
            cluster.boot(name, address, cluster.desk().join(name), Disk::Memory);
        }
        for machine in cluster.machines.values() {
            machine.wait_until_up();
        }
        cluster
    }

    fn connect(&self, network: &Namespace, address: &str, port: &str) {
        network.cable("eth0", &self.wire, port);
        network.address("eth0", address);
        self.wire.ip(&format!("link set {port} master br0"));
    }

    /// Boots one machine more, and waits until it is up.
    pub fn add(&mut self, name: &str, address: &str) {
        self.boot(name, address, self.desk().join(name), Disk::Memory);
        self.machines[name].wait_until_up();
    }

    /// Like [`Self::add`], with another system than the other machines.
    pub fn add_with_system(&mut self, system: System, name: &str, address: &str) {
        let usual = std::mem::replace(&mut self.system, system);
        self.add(name, address);
        self.system = usual;
        let mut config = fs::File::options().append(true).open(self.desk().join("ssh_config")).unwrap();
        writeln!(config, "IdentityFile {}", system.folder().join("key").display()).unwrap();
    }

    /// Like [`Self::add`], with a file system for this machine alone, which [`Self::leave_room`] can fill.
    pub fn add_with_own_disk(&mut self, name: &str, address: &str, kind: Disk) {
        let disk = self.desk().join(name);
        let large_disk = matches!(kind, Disk::Large).then(|| tempfile::tempdir_in("/var/tmp").unwrap());
        match &large_disk {
            Some(folder) => run(program("mount").args(["--mkdir", "--bind"]).arg(folder.path()).arg(&disk)),
            None => run(program("mount").args(["--mkdir", "-t", "tmpfs", "tmpfs"]).arg(&disk)),
        };
        self.boot(name, address, disk.join("machine"), kind);
        self.machines.get_mut(name).unwrap().large_disk = large_disk;
        self.machines[name].wait_until_up();
    }

    /// Takes a snapshot of a running machine with [`Disk::Loop`]. It replaces the earlier snapshot.
    pub fn take_snapshot(&self, machine: &str) {
        run(self.machines[machine].loop_disk("save").arg(self.desk().join("snapshot")));
    }

    /// Boots a machine with [`Disk::Loop`] from that snapshot, which can be of another machine.
    pub fn boot_snapshot(&mut self, machine: &str) {
        self.load_snapshot(machine);
        self.on(machine);
    }

    /// Like [`Self::boot_snapshot`], and leaves the machine off.
    pub fn load_snapshot(&mut self, machine: &str) {
        self.machines.get_mut(machine).unwrap().off();
        run(self.machines[machine].loop_disk("load").arg(self.desk().join("snapshot")));
        self.remove_bridges(machine);
    }

    /// Lets each write to a [`Disk::Loop`] wait, until the result is dropped.
    pub fn hang_disk(&self, machine: &str) -> HungDisk {
        run(&mut self.machines[machine].loop_disk("hang"));
        HungDisk(self.machines[machine].loop_disk("resume"))
    }

    /// Resizes a machine's own disk so that some bytes are free, or plenty.
    pub fn leave_room(&self, machine: &str, bytes: Option<u64>) {
        if self.machines[machine].has_loop_disk {
            run(self.machines[machine].loop_disk("room").args(bytes.map(|bytes| bytes.to_string())));
            return;
        }
        let disk = self.desk().join(machine);
        // The kernel refuses the size if the machine has written more meanwhile.
        eventually("the new size of a disk", || {
            let used = run(program("df").args(["-B1", "--output=used"]).arg(&disk));
            let used: u64 = used.split_whitespace().last().unwrap().parse().unwrap();
            let options = format!("remount,size={}", used + bytes.unwrap_or(8 << 30));
            program("mount").args(["-o", &options]).arg(&disk).output().unwrap().status.success()
        });
    }

    fn boot(&mut self, name: &str, address: &str, folder: PathBuf, disk: Disk) {
        let network = Namespace::new(name);
        self.connect(&network, address, name);
        let mut machine = Machine {
            name: name.to_owned(),
            system: self.system,
            folder,
            network,
            process: None,
            has_loop_disk: matches!(disk, Disk::Loop),
            is_frozen: AtomicBool::new(false),
            large_disk: None,
        };
        machine.on();
        self.machines.insert(name.to_owned(), machine);
    }

    /// Runs a command on a machine.
    #[track_caller]
    pub fn run(&self, machine: &str, command: &str) -> String {
        run(&mut self.machines[machine].command(command)).trim_end().to_owned()
    }

    /// Waits until a command succeeds on a machine.
    #[track_caller]
    pub fn wait_for(&self, machine: &str, command: &str) {
        self.machines[machine].wait_for(command);
    }

    /// Copies a rendered tree to `/root/rendered` of a machine, and returns the path of the machine's `install.sh` there.
    #[track_caller]
    pub fn copy(&self, machine: &str, rendered: &Path) -> String {
        let mut tar =
            program("tar").arg("-C").arg(rendered).args(["-c", "."]).stdout(Stdio::piped()).spawn().unwrap();
        let unpack = "rm -rf /root/rendered && mkdir /root/rendered && tar -C /root/rendered -x";
        let status =
            self.machines[machine].command(unpack).stdin(tar.stdout.take().unwrap()).status().unwrap();
        assert!(tar.wait().unwrap().success() && status.success());
        format!("/root/rendered/nodes/{machine}/install.sh")
    }

    /// Makes an image on a machine that runs a script with the servers of `lab/servers:1`. Equal scripts give equal builds.
    #[track_caller]
    pub fn build(&self, machine: &str, image: &str, script: &str) {
        let container = "docker create --entrypoint /script lab/servers:1 true";
        let command = format!(
            "id=$({container}) && cat >/tmp/script && chmod +x /tmp/script && touch -d @1 /tmp/script && docker cp /tmp/script $id:/script && \
             docker commit $id {image} && docker rm $id"
        );
        feed(&mut self.machines[machine].command(&command), script);
    }

    /// Lets a machine install the packages of a recipe.
    pub fn offer(&self, machine: &str, recipe: &str) {
        self.run(
            machine,
            &format!("echo 'deb [trusted=yes] file:{} ./' >>/etc/apt/sources.list", on_machines(recipe)),
        );
    }

    /// Gives a machine the client of Docker 29, and Compose 5.
    pub fn use_newest_client(&self, machine: &str) {
        for (tool, path) in [
            ("docker-newest/docker", "bin/docker"),
            ("bin/docker-compose-5", "libexec/docker/cli-plugins/docker-compose"),
        ] {
            let mut install = self.machines[machine].command(&format!("install /dev/stdin /usr/{path}"));
            run(install.stdin(fs::File::open(installed(tool)).unwrap()));
        }
        assert_says(&self.run(machine, "docker --version"), "version 29.");
    }

    /// Cuts the power of a machine. Its disk stays.
    pub fn off(&mut self, machine: &str) {
        let machine = self.machines.get_mut(machine).unwrap();
        let loses_cache = machine.has_loop_disk && machine.process.is_some();
        if loses_cache {
            run(&mut machine.loop_disk("cut"));
        }
        machine.off();
        if loses_cache {
            run(&mut machine.loop_disk("recover"));
        }
    }

    /// Switches a machine on and waits until it is up.
    pub fn on(&mut self, machine: &str) {
        let machine = self.machines.get_mut(machine).unwrap();
        machine.on();
        machine.wait_until_up();
    }

    /// Switches a machine on, and waits only for ssh. The boot of a voter does not end without a majority.
    pub fn on_without_majority(&mut self, machine: &str) {
        let machine = self.machines.get_mut(machine).unwrap();
        machine.on();
        machine.wait_for("systemctl is-active ssh ssh.socket");
    }

    /// Switches a machine on, and gives it its address only when a command succeeds there.
    pub fn on_with_late_address(&mut self, machine: &str, address: &str, command: &str) {
        let machine = self.machines.get_mut(machine).unwrap();
        machine.network.ip("-4 address flush dev eth0");
        machine.on();
        machine.wait_for(command);
        machine.network.address("eth0", address);
        machine.wait_until_up();
    }

    /// Gives a machine that is off a new disk, and switches it on.
    pub fn wipe(&mut self, machine: &str) {
        fs::remove_dir_all(&self.machines[machine].folder).unwrap();
        self.remove_bridges(machine);
        self.on(machine);
    }

    /// The engine on another disk does not know the bridges of the old one.
    fn remove_bridges(&self, machine: &str) {
        let remove =
            "for link in $(ls /sys/class/net | grep -e ^br- -e ^docker); do ip link delete $link; done";
        run(self.machines[machine].network.command("sh").args(["-c", remove]));
    }

    /// Gives a machine a new disk and a network without firewall rules.
    pub fn replace(&mut self, name: &str, address: &str) {
        let folder = self.machines.remove(name).unwrap().folder.clone();
        fs::remove_dir_all(folder).unwrap();
        // The kernel removes the old cable in the background.
        let _ = self.wire.command("ip").args(["link", "delete", name]).output();
        self.add(name, address);
        for network in self.machines.values().map(|machine| &machine.network).chain([&self.operator]) {
            network.ip("neighbour flush all");
        }
    }

    /// Destroys a machine of [`Self::add_with_own_disk`], and frees the memory of its disk.
    pub fn discard(&mut self, name: &str) {
        self.machines.remove(name);
        run(program("umount").args(["--lazy", "--recursive"]).arg(self.desk().join(name)));
    }

    /// Returns the folder in which the operator works.
    pub fn desk(&self) -> &Path {
        self.folder.path()
    }

    /// Stores a topology as the operator's `topology.yaml`.
    pub fn write(&self, topology: &str) {
        fs::write(self.desk().join("topology.yaml"), topology).unwrap();
    }

    /// Returns the operator's `rancher-gen` with a subcommand, `topology.yaml` and further words.
    pub fn rancher_gen(&self, words: &str) -> Command {
        let keeps_failure =
            self.makes_decisions && words.starts_with("deploy") && !words.contains("rollback");
        if self.makes_decisions {
            self.write_decisions(&[("container-firewall", "off"), ("backups", "none"), ("alerts", "none")]);
        }
        let mut words = words.split_whitespace().chain(keeps_failure.then_some("--no-rollback"));
        let mut command = self.operator.command(env!("CARGO_BIN_EXE_rancher-gen"));
        command.args(words.next()).args(["topology.yaml", "--ssh-config", "ssh_config"]).args(words);
        command.envs(self.variables.clone()).current_dir(self.desk()).stdin(Stdio::null());
        command
    }

    /// Gives the file these keys in place of the earlier decisions, unless it has them itself.
    pub fn write_decisions(&self, keys: &[(&str, &str)]) {
        const MARK: &str = " # decided for the lab\n";
        let Ok(text) = fs::read_to_string(self.desk().join("topology.yaml")) else { return };
        let own: String = text.split_inclusive('\n').filter(|line| !line.ends_with(MARK)).collect();
        let mut decided = String::new();
        for (key, value) in keys {
            if !own.lines().any(|line| line.trim_start().starts_with(&format!("{key}:"))) {
                decided.extend([key, ": ", value, MARK]);
            }
        }
        decided += &own;
        if decided != text {
            self.write(&decided);
        }
    }

    /// Runs [`Self::rancher_gen`], which must end with this code. Returns its standard output and its standard error.
    #[track_caller]
    pub fn ends_with(&self, code: i32, words: &str) -> String {
        let output = self.rancher_gen(words).output().unwrap();
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        if std::env::var_os("SHOW").is_some() {
            let _ = writeln!(std::io::stderr(), "$ rancher-gen {words}\n{printed}");
        }
        assert_eq!(output.status.code(), Some(code), "{words}\n{printed}");
        // Advice repeats these options, which the caller has not typed.
        printed.replace(" --ssh-config ssh_config", "").replace(" --no-rollback", "")
    }

    /// Deploys a topology, which must succeed; what it printed.
    #[track_caller]
    pub fn deploy(&self, topology: &str, options: &str) -> String {
        self.write(topology);
        self.ends_with(0, &format!("deploy --yes {options}"))
    }

    /// Deploys a topology, which must fail with a message; what it printed.
    #[track_caller]
    pub fn deploy_fails(&self, topology: &str, options: &str, message: &str) -> String {
        self.write(topology);
        let printed = self.ends_with(1, &format!("deploy --yes {options}"));
        assert_says(&printed, message);
        printed
    }

    /// Runs the rendered playbook, which must fail with a message; what it printed.
    #[track_caller]
    pub fn refused(&self, rendered: &Path, words: &[&str], message: &str) -> String {
        let output = self.play(rendered, words);
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(!output.status.success(), "{printed}");
        assert_says(&printed, message);
        printed
    }

    /// Runs the rendered playbook as the operator.
    pub fn play(&self, rendered: &Path, words: &[&str]) -> Output {
        self.playbook(rendered, words).output().unwrap()
    }

    /// Starts the rendered playbook as the operator.
    pub fn start(&self, rendered: &Path, words: &[&str]) -> Child {
        self.playbook(rendered, words).stdout(Stdio::null()).spawn().unwrap()
    }

    fn playbook(&self, rendered: &Path, words: &[&str]) -> Command {
        let mut command =
            self.operator.command(installed(self.ansible).join("bin/ansible-playbook").to_str().unwrap());
        command
            .current_dir(rendered.join("ansible"))
            .arg("site.yaml")
            // The host keys are temporary. The default key exchange takes much more CPU time.
            .args([
                "-e",
                "ansible_ssh_common_args='-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null \
                 -o KexAlgorithms=curve25519-sha256'",
            ])
            .args(words)
            .env("HOME", self.folder.path())
            .env("ANSIBLE_PRIVATE_KEY_FILE", self.system.folder().join("key"))
            // A connection that outlives the playbook could lead to a machine that is off by now.
            .env("ANSIBLE_SSH_CONTROL_PATH_DIR", tempfile::tempdir_in(&self.sockets).unwrap().keep())
            .env("ANSIBLE_REMOTE_USER", "root");
        command
    }

    /// Runs the rendered playbook, which must succeed; what it printed.
    #[track_caller]
    pub fn update(&self, rendered: &Path, words: &[&str]) -> String {
        let output = self.play(rendered, words);
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(output.status.success(), "{printed}\n{}", String::from_utf8_lossy(&output.stderr));
        printed
    }
}

/// Returns the path at which the machines find the folder of a recipe.
pub fn on_machines(recipe: &str) -> String {
    format!("/tools/{}", installed(recipe).canonicalize().unwrap().file_name().unwrap().display())
}

impl Machine {
    /// A shell command that runs on it as root.
    pub fn command(&self, command: &str) -> Command {
        let mut enter = Command::new(top().join("tests/support/cluster/enter"));
        enter.arg(&self.folder).args(["bash", "-c", command]);
        enter
    }

    /// Returns the id that its first process has outside.
    pub fn first_process(&self) -> String {
        fs::read_to_string(self.folder.join("pid")).unwrap().trim().to_owned()
    }

    /// Stops all its processes, as a hypervisor that pauses it does, or lets them go on.
    pub fn set_frozen(&self, is_frozen: bool) {
        // `boot` names the control group after the folder.
        let freeze = r#"echo "$2" >"$(awk '$3 == "cgroup2" { print $2; exit }' /proc/mounts)/${1//[!a-z0-9]/-}/cgroup.freeze""#;
        let value = if is_frozen { "1" } else { "0" };
        run(program("bash").args(["-c", freeze, "freeze"]).arg(&self.folder).arg(value));
        self.is_frozen.store(is_frozen, Ordering::Relaxed);
    }

    fn loop_disk(&self, action: &str) -> Command {
        let mut command = Command::new(top().join("tests/support/cluster/loop-disk"));
        command.arg(action).arg(&self.folder);
        command
    }

    fn on(&mut self) {
        if self.has_loop_disk && !self.folder.exists() {
            run(self.loop_disk("new").arg(self.system.folder()));
        }
        self.network.ip("link set eth0 up");
        let child = Command::new(top().join("tests/support/cluster/boot"))
            .arg(self.system.folder())
            .arg(&self.folder)
            .args([&self.network.name, &self.name])
            .args((self.system == System::Debian12WithoutDocker).then_some("--without-docker"))
            .stdin(Stdio::null())
            .spawn()
            .unwrap();
        self.process = Some(child);
    }

    fn wait_until_up(&self) {
        self.wait_for("systemctl is-system-running | grep -x -e running -e degraded");
    }

    #[track_caller]
    fn wait_for(&self, command: &str) {
        eventually(&format!("`{command}` on {}", self.name), || {
            self.command(command).output().unwrap().status.success()
        });
    }

    fn off(&mut self) {
        let Some(mut process) = self.process.take() else { return };
        // During a reboot, it has no process 1 for a while.
        while matches!(process.try_wait(), Ok(None)) {
            if let Ok(pid) = fs::read_to_string(self.folder.join("pid")) {
                let _ = program("kill").args(["-9", pid.trim()]).output();
            }
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
        // A real kernel forgets its rules.
        let _ = self.network.command("nft").args(["flush", "ruleset"]).output();
        // Sockets that cannot close keep a dead container's interface for a minute, with the address of its successor.
        let remove =
            "for link in $(ls /sys/class/net | grep ^veth); do ip link delete $link; done; conntrack -F";
        let _ = self.network.command("sh").args(["-c", remove]).output();
        // The address would go on answering in the namespace.
        self.network.ip("link set eth0 down");
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        // `boot` is in the control group too, and a frozen one would never end.
        if self.is_frozen.load(Ordering::Relaxed) {
            self.set_frozen(false);
        }
        self.off();
    }
}
