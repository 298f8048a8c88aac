//! Three machines with the site, the operator's commands, and the findings of the judge.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::{Duration, Instant};

use super::client::{Calls, Client, rows};
use super::faults::Fault;
use super::judge::{self, Excuses};
use super::plan::Plan;
use super::points::{Point, Points};
use super::site::{IMAGE, NODES, Site};
use crate::support::cluster::{Cluster, Disk, People, on_machines};
use crate::support::tools::feed;
use crate::support::wait::eventually;

pub(super) struct Lab {
    pub(super) cluster: Cluster,
    pub(super) client: Client,
    pub(super) program: PathBuf,
    /// The site of the last command that succeeded.
    pub(super) site: Site,
    pub(super) excuses: Excuses,
    pub(super) findings: Vec<String>,
    points: Points,
    /// The time up to which rule 3 was checked.
    judged: Instant,
    /// The commands since the last verdict, with their points and their output.
    log: String,
    log_began: Instant,
}

/// The end of a command.
pub(super) struct Ended {
    pub(super) is_success: bool,
    pub(super) message: String,
    pub(super) plan: Option<Plan>,
    /// The point at which the fault was injected, with the call there.
    pub(super) fired: Option<String>,
    time: Instant,
    /// The time from which the fault was gone.
    repaired: Instant,
}

impl Ended {
    /// True if the command has failed, and says that all nodes run the earlier version again.
    pub(super) fn is_rolled_back(&self) -> bool {
        let rollback = self.plan.as_ref().and_then(|plan| plan.rollback.as_ref());
        rollback.is_some_and(|own| ["done", "unchanged"].contains(&own.result.as_str()))
            && !self.message.contains("only partly")
    }

    /// Waits until a site answers after a boot, without any further command. Rule 2 applies from then on.
    pub(super) fn await_boot(&mut self, client: &Client, site: &Site) {
        eventually("the services after a boot", || {
            self.time = Instant::now();
            let answers =
                |one: &Calls| one.all.iter().all(|call| call.began < self.time || call.answer.is_some());
            client.calls().iter().all(|one| site.version(one.service, one.node).is_none() || answers(one))
        });
    }
}

/// Returns the program under test.
pub(super) fn chosen_program() -> PathBuf {
    let chosen = std::env::var_os("ACCIDENTS_PROGRAM");
    chosen.map_or(env!("CARGO_BIN_EXE_rancher-gen").into(), |path| fs::canonicalize(path).unwrap())
}

/// Gives a new machine the image and the shims.
fn prepare(cluster: &Cluster, node: &str) {
    let build = format!(
        "mkdir -p /tmp/image/bin && cd /tmp/image && install /dev/stdin server && cp {}/bin/busybox bin && \
             for name in sh nc sleep cat sync wc; do ln -s busybox bin/$name; done && tar --mtime=@1 --sort=name -c . | docker import - {IMAGE}",
        on_machines("docker")
    );
    feed(&mut cluster.machines[node].command(&build), include_str!("scripts/server"));
    cluster.offer(node, "restic");
    Points::install_shims(cluster, node);
    cluster.run(node, "sync -f /var/lib/docker");
}

impl Lab {
    /// Boots the machines, and deploys a site.
    pub(super) fn new(program: PathBuf, site: &Site) -> Self {
        Self::with_disks(Disk::Memory, program, site)
    }

    pub(super) fn with_disks(disk: Disk, program: PathBuf, site: &Site) -> Self {
        let mut cluster = Cluster::new(&People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" }, &[]);
        cluster.makes_decisions = false;
        for (name, address) in NODES {
            cluster.add_with_own_disk(name, &format!("{address}/24"), disk);
            prepare(&cluster, name);
        }
        let mut lab = Self {
            client: Client::new(&cluster.stranger),
            points: Points::new(&cluster),
            cluster,
            program,
            site: site.clone(),
            excuses: Excuses::default(),
            findings: Vec::new(),
            judged: Instant::now(),
            log: String::new(),
            log_began: Instant::now(),
        };
        let ended = lab.run(site, "deploy", None);
        lab.judge(site, &ended);
        lab.verdict("the first deployment");
        lab
    }

    /// Runs `deploy` or `rollback` with options on a site's files. It injects a fault at a point, and repairs it afterwards.
    pub(super) fn run(&mut self, site: &Site, words: &str, trap: Option<(&Point, &Fault)>) -> Ended {
        let desk = self.cluster.desk().to_owned();
        let is_released = self.program != chosen_program();
        self.cluster.write(&if is_released { site.released_file().to_string() } else { site.topology() });
        // The judge looks at the state that an accident leaves. A separate operation tests `--rollback-on-failure`.
        let keeps_failure = !is_released && words.starts_with("deploy") && !words.contains("rollback");
        fs::write(desk.join("secrets.env"), site.secrets()).unwrap();
        self.note(&format!("$ rancher-gen {words}    # {site:?}"));
        let mut child = (self.cluster.operator.command(self.program.to_str().unwrap()))
            .args(words.split_whitespace().take(1))
            .args(["topology.yaml", "--ssh-config", "ssh_config", "--yes", "--format", "json"])
            .args(words.split_whitespace().skip(1))
            .args(words.starts_with("deploy").then_some("--secrets=secrets.env"))
            .args(keeps_failure.then_some("--no-rollback"))
            .env("PATH", format!("{}:{}", self.points.folder.display(), std::env::var("PATH").unwrap()))
            .current_dir(&desk)
            .process_group(0)
            .stdin(Stdio::null())
            .stdout(File::create(desk.join("plan")).unwrap())
            .stderr(File::create(desk.join("message")).unwrap())
            .spawn()
            .unwrap();
        self.points.begin_command();
        let (began, mut fired) = (Instant::now(), None);
        let status = loop {
            if let Some(status) = child.try_wait().unwrap() {
                break status;
            }
            // As in `eventually`, the limit only ends a test that has failed.
            if began.elapsed() > Duration::from_secs(600) {
                self.findings.push(format!("`{words}` does not end"));
                child.kill().unwrap();
                break child.wait().unwrap();
            }
            let Some(waiting) = self.points.next() else { continue };
            let name = format!("{} {}", waiting.point, waiting.call).trim_end().to_owned();
            self.note(&format!("  {name}"));
            if let Some((_, fault)) =
                trap.filter(|(target, _)| fired.is_none() && waiting.point.reaches(target))
            {
                self.note(&format!("  !!! {fault:?}"));
                fired = Some((name, fault, Instant::now()));
                fault.inject(&mut self.cluster, &child, &waiting);
            }
        };
        let time = Instant::now();
        let message = fs::read_to_string(desk.join("message")).unwrap();
        self.note(&format!("{status}\n{message}"));
        let plan: Option<Plan> = serde_json::from_slice(&fs::read(desk.join("plan")).unwrap()).ok();
        let plans = std::iter::successors(plan.as_ref(), |plan| plan.rollback.as_deref());
        self.excuses.plans.extend(plans.filter(|plan| plan.result != "refused").cloned());
        if let Some((_, fault, injected)) = &fired {
            fault.repair(&mut self.cluster);
            // The client writes to whatever runs now, before the next command can stop it.
            self.client.calls();
            let nodes = fault.dark_nodes().to_vec();
            self.excuses.darkness.extend((!nodes.is_empty()).then(|| (*injected..Instant::now(), nodes)));
        }
        Ended {
            is_success: status.success(),
            message,
            plan,
            fired: fired.map(|(name, ..)| name),
            time,
            repaired: Instant::now(),
        }
    }

    /// Returns the JSON of a command that changes nothing.
    pub(super) fn ask(&self, words: &str) -> serde_json::Value {
        let mut command = self.cluster.operator.command(self.program.to_str().unwrap());
        let output = command
            .args(words.split(' '))
            .arg("--format=json")
            .current_dir(self.cluster.desk())
            .output()
            .unwrap();
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"))
    }

    /// Replaces a machine with an empty one. Its stores must not start until the operator has restored their data.
    pub(super) fn replace(&mut self, node: &'static str) {
        let (began, site) = (Instant::now(), self.site.clone());
        self.cluster.off(node);
        let disk = self.cluster.desk().join(node).join("machine");
        let stores = [
            (
                "db",
                "docker/volumes/rows/_data",
                "docker volume create rows && cd /var/lib/docker/volumes/rows/_data",
            ),
            ("files", "disk/srv/files", "mkdir /srv/files && cd /srv/files"),
        ];
        let stores = stores.into_iter().filter(|(name, ..)| site.stores[name] == node);
        let saved: Vec<_> = stores
            .map(|(name, folder, create)| {
                (name, create, fs::read_to_string(disk.join(folder).join("rows")).unwrap())
            })
            .collect();
        self.cluster.wipe(node);
        prepare(&self.cluster, node);
        self.client.calls();
        self.excuses.darkness.push((began..Instant::now(), vec![node.to_owned()]));
        for (name, create, rows) in saved {
            let ended = self.run(&site, "deploy --force", None);
            let is_refused = !ended.is_success && ended.message.contains(&format!("add: --leave {name}"));
            self.findings.extend((!is_refused).then(|| format!("{name} was not refused without its data")));
            feed(
                &mut self.cluster.machines[node].command(&format!("{create} && cat >rows && sync -f .")),
                &rows,
            );
        }
    }

    /// Applies all rules after the last command of an operation, which should have installed a site.
    pub(super) fn judge(&mut self, site: &Site, ended: &Ended) {
        if !ended.is_success && !ended.is_rolled_back() {
            self.findings.push("the operation did not succeed".to_owned());
            return;
        }
        let calls = self.client.calls();
        self.findings.extend(judge::versions(&calls, site, ended.time));
        self.findings.extend(
            site.stores.keys().filter_map(|store| judge::takes_writes(&calls, store, ended.repaired)),
        );
        self.judge_running(site);
    }

    /// Applies rules 1 and 3. The data has to be where this site has it.
    pub(super) fn judge_running(&mut self, site: &Site) {
        let now = Instant::now();
        let calls = self.client.calls();
        for (store, node) in &site.stores {
            let rows = rows(&self.cluster.stranger, store, node);
            self.findings.extend(judge::writes(&calls, store, rows.as_deref()));
        }
        self.findings.extend(judge::interruptions(&calls, &std::mem::take(&mut self.excuses), self.judged));
        (self.site, self.judged) = (site.clone(), now);
    }

    /// Fails with the findings and the log, if there are findings.
    #[track_caller]
    pub(super) fn verdict(&mut self, title: &str) {
        let log = std::mem::take(&mut self.log);
        assert!(self.findings.is_empty(), "{log}\n{title}\n{}", self.findings.join("\n"));
        if std::env::var_os("SHOW").is_some() {
            super::tell(&log);
        }
        self.log_began = self.judged;
    }

    fn note(&mut self, text: &str) {
        let _ = writeln!(self.log, "{:5.1} s  {text}", self.log_began.elapsed().as_secs_f64());
    }
}
