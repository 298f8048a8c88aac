//! Accidents between deployments. After each one, the promises hold again, or an alert names the broken one and its command repairs it.
//!
//! The judges are the client, a stranger who scans the nodes, and the receiver of the alerts.

use std::collections::BTreeSet;
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use fastrand::Rng;

use super::client::rows;
use super::lab::{Lab, chosen_program};
use super::site::{CLOSED_PORT, IMAGE, NODES, Site};
use super::{judge, tell};
use crate::series::Series;
use crate::support::cluster::Disk;
use crate::support::tools::run;
use crate::support::wait::eventually;
use crate::support::webhook::Webhook;

const BOTH: [&str; 2] = ["n1", "n2"];

/// ssh, the notes of the watchers, and a container.
const CLOSED_PORTS: [u16; 3] = [22, 9909, CLOSED_PORT];

/// Moves the folder of `files` to a disk that a boot finds only without the file /etc/late.
/// These machines make no units from fstab.
const SECOND_DISK: &str = "mkdir /srv/volume && mv /srv/files /srv/volume && mkdir /srv/files &&
    echo '/srv/volume/files /srv/files none bind,nofail 0 0' >>/etc/fstab &&
    printf '%s\\n' [Unit] Before=docker.service ConditionPathExists=!/etc/late [Service] Type=oneshot 'ExecStart=mount /srv/files' \
        [Install] WantedBy=multi-user.target >/etc/systemd/system/attach.service &&
    systemctl enable --now attach && sync -f /etc";

/// An accident happens on a node, and returns the kinds of the alerts that have to name it.
type Accident = fn(&mut Days, &'static str) -> &'static [&'static str];

const ACCIDENTS: [(&str, Accident); 14] = [
    ("all rules are flushed", |days, node| {
        run(days.lab.cluster.machines[node].network.command("nft").args(["flush", "ruleset"]));
        &["docker", "gap"]
    }),
    ("a chain is flushed", |days, node| days.on(node, "iptables -t mangle -F RANCHER-GEN-HOST", &["gap"])),
    ("a rule accepts all", |days, node| {
        days.on(node, "iptables -t mangle -I PREROUTING -j ACCEPT", &["gap"])
    }),
    ("the volumes are pruned", Days::prune),
    ("Docker restarts", |days, node| days.on(node, "systemctl restart docker", &[])),
    ("Docker is upgraded", Days::upgrade_docker),
    ("a disk is late", Days::boot_without_disk),
    ("a container crashes", |days, node| {
        days.on(node, "kill -9 $(docker inspect -f {{.State.Pid}} web)", &["service"])
    }),
    ("a container is killed", |days, node| days.on(node, "docker kill side", &["service"])),
    ("the power fails", |days, node| {
        days.power_cycle(node);
        &[]
    }),
    ("a tag moves before a boot", Days::move_tag),
    ("a timer is stopped", |days, _| {
        days.on("n2", "systemctl stop rancher-gen-job@backup-db.timer", &["timer"])
    }),
    ("a skipped node returns", Days::skip_node),
    ("an ordinary day", Days::ordinary_day),
];

struct Days {
    lab: Lab,
    site: Site,
    hook: Webhook,
    /// The number of messages that were judged.
    judged_messages: usize,
}

/// An alert about the begin of a problem.
struct Alert {
    node: String,
    kind: String,
    text: String,
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn after_an_accident_the_promises_hold_again_or_an_alert_names_it() {
    let series = Series::chosen(1, ACCIDENTS.len(), ACCIDENTS.len());
    let mut random = Rng::with_seed(series.seed);
    let mut days = Days::new();
    let mut upcoming = Vec::new();
    for count in 1..=series.length {
        if upcoming.is_empty() {
            upcoming = ACCIDENTS.to_vec();
            random.shuffle(&mut upcoming);
        }
        let (title, accident) = upcoming.pop().unwrap();
        let (began, node) = (Instant::now(), random.choice(BOTH).unwrap());
        tell(&format!("{count}: {title}, {node}"));
        let expected = accident(&mut days, node);
        days.judge(expected);
        tell(&format!("{count}: ok after {:.0?}", began.elapsed()));
    }
}

impl Days {
    fn new() -> Self {
        let mut site = Site { has_backups: true, ..Site::on(&BOTH) };
        let lab = Lab::with_disks(Disk::Loop, chosen_program(), &site);
        let hook = lab.cluster.webhook("10.50.1.70:8065");
        site.webhook = Some(hook.secrets());
        lab.cluster.run("n2", SECOND_DISK);
        let mut days = Self { lab, site, hook, judged_messages: 0 };
        days.operate("deploy");
        // A month later, the packages of this deployment are on the disk.
        for node in BOTH {
            days.lab.cluster.run(node, "sync -f /etc");
        }
        days.judge(&[]);
        days
    }

    fn on(&self, node: &str, command: &str, expected: &'static [&'static str]) -> &'static [&'static str] {
        self.lab.cluster.run(node, command);
        expected
    }

    #[track_caller]
    fn operate(&mut self, words: &str) {
        let ended = self.lab.run(&self.site, words, None);
        assert!(ended.is_success, "{words}\n{}", ended.message);
    }

    fn power_cycle(&mut self, node: &str) {
        self.lab.cluster.off(node);
        self.lab.cluster.on(node);
    }

    /// The backup comes after the last write, so that the advised restore has to bring back every confirmed one.
    fn prune(&mut self, _: &'static str) -> &'static [&'static str] {
        let prune = "docker stop db && systemctl start rancher-gen-job@backup-db && docker system prune -f --volumes &&
            systemctl restart docker && systemctl start rancher-gen-managed.target && ! systemctl start rancher-gen-job@backup-db";
        self.on("n2", prune, &["data", "job", "service"])
    }

    /// No other engine runs on this system. The client and Compose change, and the daemons restart as their packages do it.
    fn upgrade_docker(&mut self, node: &'static str) -> &'static [&'static str] {
        self.lab.cluster.use_newest_client(node);
        self.on(node, "sync -f /etc && systemctl daemon-reload && systemctl restart containerd docker", &[])
    }

    fn boot_without_disk(&mut self, _: &'static str) -> &'static [&'static str] {
        self.lab.cluster.run("n2", "touch /etc/late && sync -f /etc");
        self.power_cycle("n2");
        eventually("the other store", || rows(&self.lab.cluster.stranger, "db", "n2").is_some());
        self.on("n2", "rm /etc/late && sync -f /etc && test -z \"$(ls -A /srv/files)\"", &["data", "service"])
    }

    fn move_tag(&mut self, node: &'static str) -> &'static [&'static str] {
        let rebuild = format!(
            "docker commit -c \"LABEL build=$RANDOM\" $(docker create --name source {IMAGE} sh) {IMAGE} && docker rm source"
        );
        self.lab.cluster.run(node, &format!("{rebuild} && sync -f /var/lib/docker"));
        self.power_cycle(node);
        &["version"]
    }

    fn skip_node(&mut self, _: &'static str) -> &'static [&'static str] {
        self.lab.cluster.off("n1");
        self.site.web.version += 1;
        // The job runs on n1, so `web` could not wait for it.
        self.site.job = None;
        self.operate("deploy --skip n1 --interrupt web");
        self.lab.cluster.on("n1");
        &["version"]
    }

    /// The watchers run at each minute meanwhile, and must stay quiet.
    fn ordinary_day(&mut self, node: &'static str) -> &'static [&'static str] {
        self.site.web.version += 1;
        self.site.job = Some(self.site.web.version);
        self.operate("deploy");
        self.lab.cluster.ends_with(0, "run backup-db");
        self.lab.cluster.run(node, "systemctl start rancher-gen-alerts.service");
        self.operate(&format!("reboot {node} --interrupt db,files"));
        &[]
    }

    fn judge(&mut self, expected: &[&str]) {
        // Nobody does anything for the firewall.
        eventually("closed ports", || self.open_ports().is_empty());
        if expected.is_empty() {
            eventually("a healthy cluster", || self.status_is_good());
        } else {
            // The rounds below follow each other at once, so they would see a start that a minute outlasts.
            self.await_started_containers();
        }

        let alerts = self.new_alerts();
        let kinds: BTreeSet<&str> = alerts.iter().map(|alert| alert.kind.as_str()).collect();
        let texts: Vec<&str> = alerts.iter().map(|alert| alert.text.as_str()).collect();
        for text in &texts {
            tell(&format!("    {text}"));
        }
        assert_eq!(Vec::from_iter(kinds), expected, "{texts:#?}");
        if expected.iter().any(|kind| !["gap", "service"].contains(kind)) {
            self.lab.cluster.ends_with(1, "status");
        }
        self.follow(&alerts);

        eventually("a healthy cluster", || self.status_is_good());
        let since = Instant::now();
        self.lab.client.calls();
        let calls = self.lab.client.calls();
        let mut findings = judge::versions(&calls, &self.site, since);
        for (store, node) in &self.site.stores {
            findings.extend(judge::writes(
                &calls,
                store,
                rows(&self.lab.cluster.stranger, store, node).as_deref(),
            ));
            findings.extend(judge::takes_writes(&calls, store, since));
        }
        assert!(findings.is_empty() && self.open_ports().is_empty(), "{findings:#?}");
        self.let_hours_pass();
    }

    fn await_started_containers(&self) {
        for node in BOTH {
            self.lab.cluster.wait_for(node, "! systemctl list-jobs | grep rancher-gen-person");
            self.lab
                .cluster
                .wait_for(node, "/etc/rancher-gen/alerts/install.sh --health | grep -x 'healthy: web'");
        }
    }

    fn status_is_good(&self) -> bool {
        self.lab.cluster.rancher_gen("status").output().unwrap().status.success()
    }

    fn open_ports(&self) -> Vec<SocketAddr> {
        self.lab.cluster.stranger.inside(|| {
            let sockets = NODES[..2].iter().flat_map(|(_, address)| {
                CLOSED_PORTS.map(|port| SocketAddr::new(address.parse().unwrap(), port))
            });
            sockets
                .filter(|socket| TcpStream::connect_timeout(socket, Duration::from_millis(200)).is_ok())
                .collect()
        })
    }

    /// Three rounds end the grace after a boot, and three more confirm a problem.
    fn new_alerts(&mut self) -> Vec<Alert> {
        self.lab.cluster.watch(&["n2", "n1"], 6);
        let messages = self.hook.messages();
        let mut alerts = Vec::new();
        for alert in
            messages[self.judged_messages..].iter().flat_map(|message| message["alerts"].as_array().unwrap())
        {
            let [state, node, kind, text] =
                ["state", "node", "kind", "text"].map(|key| alert[key].as_str().unwrap().to_owned());
            if state == "problem" {
                alerts.push(Alert { node, kind, text });
            }
        }
        alerts
    }

    /// Runs the commands of the alerts as they are written.
    fn follow(&mut self, alerts: &[Alert]) {
        let mut done = BTreeSet::new();
        for Alert { node, kind, text } in alerts {
            let command = match kind.as_str() {
                // These alerts lead to the logs. With a second one about the data, that one has the repair.
                "service" if alerts.len() == 1 => "rancher-gen deploy FILE",
                "service" | "job" => continue,
                _ => text.rsplit_once(": ").unwrap().1,
            };
            if !done.insert((node, command)) {
                continue;
            }
            if let Some(words) = command.strip_prefix("rancher-gen ") {
                self.operate(&words.replace(" FILE", ""));
            } else {
                self.lab.cluster.run(node, command);
            }
        }
        if alerts.iter().any(|alert| alert.kind == "job") {
            self.lab.cluster.ends_with(0, "run backup-db");
        }
    }

    /// Ends the open problems and the memory of past events. Otherwise a crash or a gap would count for the next accident too.
    fn let_hours_pass(&mut self) {
        for node in BOTH {
            let forget = "systemctl stop rancher-gen-alerts.timer rancher-gen-alerts.service && rm -f /run/rancher-gen-firewall/repaired &&
                { ! docker inspect -f {{.RestartCount}} web | grep -qvx 0 || docker restart web; }";
            self.lab.cluster.run(node, forget);
        }
        for node in BOTH {
            let reset = "rm -f {/run/rancher-gen-alerts,/var/lib/rancher-gen/alerts}/records && sync -f /etc &&
                printf 'round\\t%s\\t%s\\tchecked\\n' $HOSTNAME $(cut -d. -f1 /proc/uptime) >/run/rancher-gen-alerts/note";
            self.lab.cluster.run(node, reset);
        }
        for node in BOTH {
            self.lab.cluster.run(node, "systemctl start rancher-gen-alerts.timer");
        }
        self.judged_messages = self.hook.messages().len();
    }
}
