//! Host processes with `install.sh` and the playbook.

use crate::support::cli::assert_says;
use crate::support::cluster::{Cluster, People, System};
use crate::support::edit::Edit as _;
use crate::support::examples::{onto, rendered_with_firewall_off};
use crate::support::fixtures::processes::{topology, with_files};

const INSTALL: &str = "/root/rendered/nodes/n-1/install.sh";

/// Makes an installer give up early on an unhealthy service.
const IMPATIENT: &str = "echo PATIENCE=5 >>/root/rendered/nodes/n-1/node.conf";

const LOG: &str = "cat /var/lib/ledger/log";

const LEDGER: &str = "  ledger:
    unit: ledger
    packages: ledger
    placement: n-1
    data: /var/lib/ledger
    environment: {LEVEL: high, TOKEN: {secret: LEDGER_TOKEN}}
    health: {probe: {command: [test, -s, /var/lib/ledger/log]}}
    files:
      /etc/ledger.conf: {text: 'one ${{ members ledger \"{node}\" }}', owner: 'ledger:ledger', mode: 0600}
      /etc/ledger.extra: extra
";

struct Site {
    cluster: Cluster,
    folder: tempfile::TempDir,
}

impl Site {
    fn new(system: System, count: usize) -> Self {
        let people = People { operator: "10.50.1.70/24", stranger: "10.50.1.99/24" };
        let cluster = Cluster::with_system(
            system,
            &people,
            &[("n-1", "10.50.1.11/24"), ("n-2", "10.50.1.12/24")][..count],
        );
        Self { cluster, folder: tempfile::tempdir().unwrap() }
    }

    /// The machines can install `ledger`, have its secret, and record calls of `docker`.
    fn with_package(count: usize) -> Self {
        let site = Self::new(System::Debian12WithoutDocker, count);
        for node in site.cluster.machines.keys() {
            site.cluster.run(node, include_str!("../data/processes/package.sh"));
            site.cluster.run(node, "mkdir /etc/rancher-gen && printf 'OTHER=hidden\\nLEDGER_TOKEN=\"a b\"\\n' >/etc/rancher-gen/secrets.env");
            site.cluster.run(node, "echo 'touch /called' >/usr/bin/docker && chmod +x /usr/bin/docker");
        }
        site
    }

    #[track_caller]
    fn run(&self, command: &str) -> String {
        self.cluster.run("n-1", &format!("exec 2>&1; {command}"))
    }

    /// Copies the rendered files to the machines, with shorter waits.
    fn copy(&self, engine: &str, services: &str) {
        onto(&rendered_with_firewall_off(&topology(engine, services)).tree, self.folder.path());
        for node in self.cluster.machines.keys() {
            let install = self.cluster.copy(node, self.folder.path());
            self.cluster.run(
                node,
                &format!(
                    "sed -i 's/^STEADY=.*/STEADY=2/; s/^QUORUM_PATIENCE=.*/QUORUM_PATIENCE=3/' {install}"
                ),
            );
        }
    }

    #[track_caller]
    fn install(&self, services: &str) -> String {
        self.copy("none", services);
        self.run(&format!("{INSTALL} --no-way-back"))
    }
}

#[test]
fn a_package_starts_with_our_settings_and_gets_its_own_back() {
    let site = Site::with_package(1);
    site.copy("none", LEDGER);
    site.run("echo 'exit 0' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d");
    assert_says(&site.run(&format!("{INSTALL} --dry-run && ! id ledger")), "without starting them: ledger");
    site.run(&format!("{INSTALL} --pull && ! systemctl is-enabled ledger && ! systemctl is-active ledger"));
    assert_eq!(site.run("cat /var/ledger/main /usr/sbin/policy-rc.d"), "off\nexit 0");

    let early = "/run/systemd/system/ledger.service.d";
    site.run(&format!("mkdir -p {early} && printf '[Unit]\\nBefore=network.target\\n' >{early}/early.conf"));
    assert_says(
        &site.run(&format!("systemctl daemon-reload && ! {INSTALL}")),
        "starts before network.target",
    );
    site.run(&format!("rm -r {early} && systemctl daemon-reload"));

    site.run("echo edited >/etc/ledger.conf");
    assert_says(&site.run(&format!("! {INSTALL}")), "nothing was changed: /etc/ledger.conf install.sh:");
    // Without the copy, only dpkg knows that the file is unchanged.
    site.run("echo packaged >/etc/ledger.conf && rm /var/lib/rancher-gen/originals/etc/ledger.conf");
    assert_says(&site.run(&format!("{INSTALL} --diff && {INSTALL} --confirm")), "-packaged +one n-1");
    assert_eq!(site.run(LOG), "start one n-1 high a b");
    assert_eq!(
        site.run("stat -c '%U:%G %a' /etc/ledger.conf; systemctl is-enabled ledger"),
        "ledger:ledger 600\nenabled"
    );
    let environment = site.run("cat /proc/$(systemctl show --value -p MainPID ledger)/environ");
    assert!(environment.contains("PATH=") && !environment.contains("hidden"), "{environment}");
    assert_eq!(site.run(INSTALL), "n-1: nothing to do");
    assert_eq!(site.run(&format!("{INSTALL} --data")), "used\tledger\t/var/lib/ledger");
    site.run(&format!(
        "{INSTALL} --health && systemctl start rancher-gen-health && mv /var/lib/ledger/{{log,kept}}"
    ));
    assert_says(&site.run(&format!("! {INSTALL} --health")), "not healthy: ledger: its health check fails");

    let audit = || {
        with_files(
            &topology("none", LEDGER),
            &site.run("systemctl show --all '*.service'"),
            "audit one two --node n-1",
        )
    };
    assert_eq!(audit().out, "two: the host processes of n-1 match the topology\n");
    site.run("systemctl stop ledger");
    assert_says(&audit().out, "ledger.service has ActiveState=inactive, expected active");
    site.run("systemctl start ledger");

    site.run(&format!(
        "{INSTALL} --uninstall && ! systemctl is-enabled ledger && ! systemctl is-active ledger"
    ));
    assert_eq!(
        site.run("cat /etc/ledger.{conf,extra}; cat /var/lib/ledger/kept"),
        "packaged\ngenerated\nstart one n-1 high a b"
    );
    assert_eq!(site.run("ls -d /called /var/lib/rancher-gen/{originals,processes} /etc/systemd/system/ledger* 2>/dev/null; true"), "");
}

#[test]
fn only_a_change_restarts_or_reloads() {
    let site = Site::with_package(1);
    let more = LEDGER.edited("placement: n-1", "placement: [n-1, n-2]");
    site.install(LEDGER);
    assert_says(&site.install(&more), "ledger is not restarted");
    site.run(&format!("echo LEDGER_TOKEN=new >/run/new && {INSTALL} --secrets /run/new"));
    site.install(&format!("{more}    on-change: reload"));
    site.install(&format!("{LEDGER}    on-change: reload"));
    assert_eq!(
        site.run(LOG),
        "start one n-1 high a b\nstart one n-1,n-2 high new\nstart one n-1,n-2 high new\nreload one n-1"
    );

    assert_says(&site.install(""), "the data of ledger stays in /var/lib/ledger");
    site.run("! systemctl is-active ledger && grep packaged /etc/ledger.conf && test -s /var/lib/ledger/log -a ! -e /called");
    assert_eq!(site.run(INSTALL), "n-1: nothing to do");
}

#[test]
fn an_interrupted_update_goes_on_and_a_broken_one_goes_back() {
    let site = Site::with_package(1);
    site.install(LEDGER);
    site.copy("none", &LEDGER.edited("'one", "'broken"));
    site.run(&format!(
        "sed 's/^    change_containers$/exit 9/' {INSTALL} >{INSTALL}.cut; ! bash {INSTALL}.cut"
    ));
    site.run("grep broken /etc/ledger.conf && systemctl is-active ledger && echo PATIENCE=4 >>/root/rendered/nodes/n-1/node.conf");
    let failed = site.run(&format!("! {INSTALL}"));
    assert_says(&failed, "not healthy: ledger: it ended with status 3");
    assert_says(&failed, "broken n-1");
    site.run("/var/lib/rancher-gen/folder/install.sh");
    assert_eq!(site.run("systemctl is-active ledger; cat /etc/ledger.conf"), "active\none n-1");
}

#[test]
fn commands_get_their_text_unchanged_and_start_around_containers() {
    let pieces = ["\\", "\"", "'", "$HOME", "${x}", "%n", "`", " ", "\n", "\t", "#", ";", "é"];
    let texts: Vec<String> = pieces
        .iter()
        .flat_map(|one| pieces.iter().chain([&""]).map(move |other| format!("{one}{other}")))
        .collect();
    let variables: Vec<String> =
        texts.iter().enumerate().map(|(at, text)| format!("V{at:03}={text}")).collect();
    let script = "for v in ${!V*}; do set -- \"$@\" \"${!v}\"; done; printf '%s|' $USER \"$@\" >/tmp/got; exec sleep infinity";
    let run = [&["bash", "-c", script, "bash"].map(str::to_owned)[..], &texts].concat();
    let services = format!(
        "  late: {{run: 'python3 -m http.server 8000', placement: n-1, after: box, listen: 8000, health: {{probe: {{tcp: 8000}}}}}}
  box: {{image: 'lab/servers:1', command: sleep infinity, placement: n-1, after: early}}
  early: {{run: {}, environment: {}, user: nobody, placement: n-1}}",
        serde_json::json!(run),
        serde_json::json!(variables),
    );
    let mut site = Site::new(System::Debian12, 1);
    site.copy("docker-20.10.24", &services);
    site.run(&format!("{INSTALL} --no-way-back"));
    let got = "cat /proc/$(systemctl show --value -p MainPID rancher-gen-run@early)/root/tmp/got";
    assert_eq!(site.run(got), format!("nobody|{0}|{0}|", texts.join("|")));
    let in_order = "for unit in firewall run@early person run@late; do \
                    systemctl show --value -p ActiveEnterTimestampMonotonic rancher-gen-$unit; done | sort -cnu";
    site.run(in_order);
    site.cluster.off("n-1");
    site.cluster.on("n-1");
    site.run(in_order);
}

#[test]
fn a_new_quorum_is_installed_node_by_node() {
    let site = Site::new(System::Debian12WithoutDocker, 2);
    let services = "  etcd:
    unit: etcd
    packages: etcd-server
    placement: [n-1, n-2]
    quorum: majority
    listen: 2379-2380
    health: {probe: {http: {port: 2379, path: /health}}}
    environment:
      ETCD_NAME: ${{ node }}
      ETCD_LISTEN_PEER_URLS: http://${{ address }}:2380
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://${{ address }}:2380
      ETCD_INITIAL_CLUSTER: ${{ members etcd '{node}=http://{address}:2380' }}
  client: {run: sleep infinity, placement: n-1, after: etcd}";
    site.copy("none", services);
    assert_says(&site.run(&format!("{INSTALL} --no-way-back")), "Not healthy yet: etcd client");
    site.run(&format!("! {INSTALL} --health && test ! -e /var/lib/rancher-gen/folder/healthy"));
    site.cluster.run("n-2", "/root/rendered/nodes/n-2/install.sh --no-way-back");
    site.run(&format!("{INSTALL} --restart && {INSTALL} --health"));

    // A renamed member belongs to a running quorum, so it has to be healthy, also in a repeated run.
    site.copy(
        "none",
        "  store: {unit: etcd, placement: [n-1, n-2], quorum: majority, listen: 9, health: {probe: {tcp: 9}}}",
    );
    site.run(IMPATIENT);
    for _ in 0..2 {
        assert_says(&site.run(&format!("! {INSTALL} --no-way-back")), "not healthy: store");
    }
}

#[test]
fn the_playbook_moves_data_only_on_request_and_keeps_its_owner() {
    let site = Site::with_package(2);
    site.install(LEDGER);
    // The user of the package gets another number there.
    site.cluster.run("n-2", "useradd --system first && rm /usr/bin/docker");
    site.copy("none", &LEDGER.edited("placement: n-1", "placement: n-2"));
    site.cluster.refused(site.folder.path(), &["--limit", "n-1,n-2"], "ledger moves from n-1 to n-2");
    site.cluster.update(site.folder.path(), &["--limit", "n-1,n-2", "-e", "move=ledger"]);
    assert_eq!(site.cluster.run("n-2", LOG), "start one n-1 high a b\nstart one n-2 high a b");
    site.run("! systemctl is-active ledger");
}

const BOX: &str =
    "  box: {image: 'lab/servers:1', command: sleep infinity, placement: n-1, stop-signal: KILL}";

#[test]
fn repeated_restarts_leave_the_services_running() {
    let site = Site::new(System::Debian12, 1);
    site.copy("docker-20.10.24", BOX);
    site.run(&format!("{INSTALL} --no-way-back"));
    // A slow machine would not reach five starts in the default ten seconds.
    site.run("echo DefaultStartLimitIntervalSec=1h >>/etc/systemd/system.conf && systemctl daemon-reexec");
    for unit in ["person", "firewall"] {
        let restart = format!("systemctl restart --job-mode=ignore-dependencies rancher-gen-{unit}");
        site.run(&format!("for _ in $(seq 6); do {restart} || exit; done"));
    }
    site.run("docker exec box true");
}

#[test]
fn a_unit_that_cannot_start_names_its_failed_dependency() {
    let mut unexplained = Vec::new();
    for (unit, service, option) in [
        ("rancher-gen-person", BOX, "--no-way-back"),
        ("docker", BOX, "--layers"),
        ("own", "  own: {unit: own, placement: n-1}", "--no-way-back"),
        ("rancher-gen-job@once", "  once: {run: sleep 0, placement: n-1, job: true}", "--no-way-back"),
    ] {
        let site = Site::new(System::Debian12, 1);
        site.copy(if service == BOX { "docker-20.10.24" } else { "none" }, service);
        site.run(&format!(
            r"cd /etc/systemd/system && mkdir -p {unit}.service.d
            printf '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >own.service
            needs() {{ printf '[Unit]\nRequires=%s\nAfter=%s\n' $1 $1; }}
            needs storage.target >{unit}.service.d/own.conf
            needs 'file\x2dshare.service' >storage.target
            printf '[Unit]\nRequires=storage.target\n[Service]\nType=oneshot\nExecStart=/bin/false\n' >'file\x2dshare.service'
            systemctl daemon-reload && systemctl stop docker.socket docker"
        ));
        let output = site.run(&format!("{IMPATIENT} && ! {INSTALL} {option}"));
        if !output.contains(&format!(r"{unit}.service requires file\x2dshare.service, which has failed"))
            || !output.contains("share.service: Main process exited")
        {
            unexplained.push(format!("{unit}:\n{output}"));
        }
    }
    assert!(unexplained.is_empty(), "{}", unexplained.join("\n\n"));
}

#[test]
fn an_engine_that_cannot_start_shows_its_own_error() {
    let site = Site::new(System::Debian12, 1);
    site.copy("docker-20.10.24", BOX);
    site.run("systemctl stop docker.socket docker && echo '{,' >/etc/docker/daemon.json");
    let output = site.run(&format!("! {INSTALL} --layers --result"));
    assert_says(&output, "daemon.json: invalid character");
    assert_says(output.lines().last().unwrap(), "this failed: systemctl start docker");
}

#[test]
fn a_health_command_runs_in_the_same_folder_for_the_installer_as_for_the_timer() {
    let site = Site::new(System::Debian12, 1);
    site.copy(
        "none",
        "  own: {run: sleep infinity, placement: n-1, health: {probe: {command: [test, ., -ef, /]}}}",
    );
    site.run(&format!("cd /root && {INSTALL} --no-way-back && {INSTALL} --health"));
}

#[test]
fn the_log_of_a_failed_restart_has_no_secrets() {
    let site = Site::new(System::Debian12, 1);
    site.run("echo TOKEN=correct-horse >/root/secrets.env && echo 'exec sleep infinity' >/opt/own");
    site.copy("none", "  own: {run: sh /opt/own, placement: n-1, environment: {TOKEN: {secret: TOKEN}}}");
    site.run(&format!("{INSTALL} --no-way-back --secrets /root/secrets.env"));
    // The journal can lose the unit of a process that ends at once.
    site.run("echo 'echo refused $TOKEN; sleep 0.5; exit 1' >/opt/own");
    site.run(IMPATIENT);
    for work in ["restart=own", "wait"] {
        let output = site.run(&format!("! {INSTALL} --maintain {work}"));
        assert!(output.contains("refused ***") && !output.contains("correct-horse"), "{work}: {output}");
    }
}
