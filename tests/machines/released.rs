//! Today's playbook and `deploy` take over the nodes that a released version installed.

use std::fs;
use std::process::Command;

use rancher_gen::deploy::{Obstacle, Refusal};

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::fixtures::released::assert_keeps_keys;
use crate::support::tools::{released_program, run};

/// A container with a configuration file and a secret, a host process, and data on a node that only the record knows.
const MORE: &str =
    "  web: {placement: n-1, image: 'lab/idle:1', restart: unless-stopped, environment: {KEY: {secret: KEY}},
        files: [{path: /etc/web.conf, text: 'port 80'}]}
  agent: {placement: n-1, run: [/usr/bin/sleep, infinity]}
  far: {placement: n-2, image: 'lab/idle:1', volumes: ['/srv/far:/data']}
";

#[test]
fn a_node_of_0_1_1_keeps_its_data_its_processes_and_its_record() {
    let mut pair = Pair::new(1);
    let topology = format!("{PAIR}{MORE}");
    let options = ["--limit", "n-1,localhost", "-e", r#"{"secrets": {"KEY": "value"}}"#];
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("pair.yaml"), &topology).unwrap();
    run(Command::new(released_program("0.1.1"))
        .args(["render", "pair.yaml", "--out", "out"])
        .current_dir(folder.path()));
    // The playbook of 0.1.1 fails with ansible-core 2.19 and later.
    pair.cluster.ansible = "ansible-oldest";
    pair.cluster.update(&folder.path().join("out"), &options);
    pair.cluster.ansible = "newest";

    let on_node = |command: &str| pair.cluster.run("n-1", command);
    on_node("for name in db notes; do docker exec $name sh -c 'echo kept >/data/file' || exit; done");
    let containers =
        "docker inspect -f '{{.Name}} {{.Id}} {{.State.StartedAt}}' db notes web && pgrep -x dockerd";
    let before = on_node(containers);

    let alone = topology.replace("count: 2", "count: 1").replace("placement: n-2", "placement: n-1");
    pair.cluster.refused(&pair.render(&alone), &options, "far moves from n-2 to n-1");

    pair.cluster.deploy_fails(&alone, "", "far has data in /srv/far on n-2");
    let printed = pair.cluster.deploy(&topology, "--skip n-2");
    assert!(!printed.contains("stay available"), "{printed}");
    assert_eq!(on_node(containers), before);
    // The host process has restarted once, for its sandbox.
    let processes = &format!("{containers} && pgrep -fx '/usr/bin/sleep infinity'");
    let before = on_node(processes);

    // The new container gives the installer work, even if both versions render the same files.
    let more = format!("{topology}  extra: {{placement: n-1, image: 'lab/idle:1'}}\n");
    pair.cluster.update(&pair.render(&more), &options);
    assert_eq!(on_node(processes), before);
    assert_eq!(
        on_node(
            "docker exec extra true && docker exec db cat /data/file && docker exec notes cat /data/file"
        ),
        "kept\nkept"
    );
}

/// A migration has replaced the installer in the kept folder, which still has the files of that release.
#[test]
fn a_node_with_a_renewed_installer_goes_back_after_a_failed_update() {
    for version in ["0.1.1", "0.1.2"] {
        let (pair, folder) = (Pair::new(1), tempfile::tempdir().unwrap());
        let on_node = |command: &str| pair.cluster.run("n-1", command);
        fs::write(folder.path().join("pair.yaml"), PAIR).unwrap();
        run(Command::new(released_program(version))
            .args(["render", "pair.yaml", "--out", "out"])
            .current_dir(folder.path()));
        let install = pair.cluster.copy("n-1", &folder.path().join("out"));
        on_node(&format!("{install} --no-way-back"));
        on_node("for name in db notes; do docker exec $name sh -c 'echo kept >/data/file' || exit; done");

        let broken =
            format!("{PAIR}  broken: {{placement: n-1, image: 'lab/servers:1', command: 'false'}}\n");
        let install = pair.cluster.copy("n-1", &pair.render(&broken));
        let kept = "/var/lib/rancher-gen/folder/install.sh";
        on_node(&format!("! {install} --no-way-back && cmp {install} {kept}"));
        on_node(&format!("{kept} --no-way-back && {kept} --health && ! docker inspect broken"));
        assert_eq!(
            on_node("docker exec db cat /data/file && docker exec notes cat /data/file"),
            "kept\nkept"
        );
    }
}

/// A database, a migration that counts its runs there, two replicas with a secret, and a host process.
fn versioned(version: u8) -> String {
    let head = PAIR.split_once("services:").unwrap().0;
    let environment = format!("environment: {{VERSION: '{version}', KEY: {{secret: KEY}}}}");
    format!(
        "{head}services:
  db: {{placement: n-1, image: 'lab/servers:1', volumes: '/srv/db:/data', listen: 6379, health: {{probe: {{tcp: 6379}}}},
    command: 'redis-server --protected-mode no --dir /data --appendonly yes'}}
  migrate: {{placement: n-1, image: 'lab/servers:1', job: true, after: db, {environment}, command: 'redis-cli -h db incr runs'}}
  web: {{placement: n, image: 'lab/servers:1', after: migrate, {environment}, files: {{/version: {{text: '{version}'}}}},
    command: 'python3 -m http.server 80', stop-signal: KILL, publish: '8080:80', health: {{probe: {{http: {{port: 80, path: /version}}}}}}}}
  agent: {{placement: n-2, run: [/usr/bin/python3, -m, http.server, '9000'], user: nobody, {environment},
    listen: 9000, health: {{probe: {{http: {{port: 9000, path: /}}}}}}}}
"
    )
}

#[test]
fn a_cluster_of_0_1_2_is_deployed_without_a_restart_and_rolled_back() {
    take_over_cluster_of("0.1.2");
}

#[test]
fn a_cluster_of_0_1_4_is_deployed_without_a_restart_and_rolled_back() {
    take_over_cluster_of("0.1.4");
}

#[test]
fn a_cluster_of_0_1_6_is_deployed_without_a_restart_and_rolled_back() {
    take_over_cluster_of("0.1.6");
}

/// Saves the survey of a dry run with a released program, and asserts that today's program plans that action from it.
pub(crate) fn assert_replays(cluster: &Cluster, version: &str, words: &str, action: &str) {
    // No earlier release saves a survey.
    if version < "0.1.4" {
        return;
    }
    run_released(cluster, version, &format!("{words} --dry-run --save-survey survey.json"));
    let survey = fs::read_to_string(cluster.desk().join("survey.json")).unwrap();
    let plan = rancher_gen::deploy::replay(&survey).unwrap();
    // An earlier release did not ask for these decisions.
    let is_new = |obstacle: &Obstacle| matches!(obstacle.refusal, Refusal::NoBackup | Refusal::NoAlerts);
    assert!(
        plan.obstacles.iter().all(is_new) && plan.tasks.iter().any(|task| task.action == action),
        "{plan}"
    );
}

/// Runs a command of a released program, which must succeed.
#[track_caller]
pub(crate) fn run_released(cluster: &Cluster, version: &str, words: &str) -> String {
    run(&mut released_command(cluster, version, words))
}

pub(crate) fn released_command(cluster: &Cluster, version: &str, words: &str) -> std::process::Command {
    cluster.write_decisions(&[]);
    let mut command = cluster.operator.command(released_program(version).to_str().unwrap());
    let mut words = words.split(' ');
    command.args(words.next()).args(["topology.yaml", "--ssh-config", "ssh_config"]).args(words);
    command.envs(cluster.variables.clone()).current_dir(cluster.desk());
    command
}

fn take_over_cluster_of(version: &str) {
    let cluster = Pair::new(2).cluster;
    let released = |words: &str| run_released(&cluster, version, words);
    let assert_json = |words: &str, before: &str| {
        let after = run(&mut cluster.rancher_gen(&format!("{words} --format json")));
        let [before, after] = [before, &after].map(|text| serde_json::from_str(text).unwrap());
        assert_keeps_keys(words, &before, &after);
    };
    let agent = "$(systemctl show --value -p MainPID rancher-gen-run@agent)";
    let state = || {
        let web = "docker exec web sh -c 'echo $VERSION $KEY $(cat /version)'";
        let process = format!("grep -zE '^(KEY|VERSION)=' /proc/{agent}/environ | sort -z | xargs -0");
        [("n-1", "docker exec db redis-cli get runs"), ("n-1", web), ("n-2", web), ("n-2", &process)]
            .map(|(node, command)| cluster.run(node, command))
    };
    let starts = || {
        let inspect = "pgrep -x dockerd && docker inspect -f '{{.Name}} {{.Id}} {{.State.StartedAt}}'";
        [("n-1", "db"), ("n-1", "web"), ("n-2", "web")]
            .map(|(node, container)| cluster.run(node, &format!("{inspect} {container}")))
    };

    fs::write(cluster.desk().join("secrets.env"), "KEY=value\n").unwrap();
    cluster.write(&versioned(1));
    released("deploy --yes --secrets secrets.env");
    cluster.write(&versioned(2));
    assert_replays(&cluster, version, "deploy", "run-job");
    let deployed = released("deploy --yes --format json");
    assert_replays(&cluster, version, "rollback", "install");
    let (status, rollback) = (released("status --format json"), released("rollback --dry-run --format json"));
    let before = starts();

    assert_json("status", &status);
    assert_json("rollback --dry-run", &rollback);
    assert_eq!(cluster.run("n-1", "ls /var/lib/rancher-gen | grep -cx format || true"), "0");
    // Only the host process restarts, and the plan says why.
    assert_says(&cluster.ends_with(0, "deploy --yes"), "sandbox");
    cluster.run("n-1", "[ -s /var/lib/rancher-gen/format ]");
    assert_eq!(starts(), before);
    assert_eq!(state(), ["2", "2 value 2", "2 value 2", "KEY=value VERSION=2"]);
    assert_says(&cluster.ends_with(0, "deploy --yes"), "nothing to do");

    // The decisions that today's program asks for have made a third version.
    cluster.ends_with(0, "rollback --to 1 --yes");
    assert_eq!(state(), ["2", "1 value 1", "1 value 1", "KEY=value VERSION=1"]);

    cluster.write(&versioned(3));
    assert_json("deploy --yes", &deployed);
    assert_eq!(state(), ["3", "3 value 3", "3 value 3", "KEY=value VERSION=3"]);
    assert_eq!(starts()[0], before[0], "the database is the same in all versions");
}
