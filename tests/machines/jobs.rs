//! A migration between a database and two replicas, and jobs with a schedule.

use std::fs;
use std::process::{Command, Stdio};

use crate::pair::{PAIR, Pair};
use crate::support::cli::assert_says;

/// The migration counts its runs in the database. `web` has its version in a variable and in a file. The worker has
/// the setting of the database in its name.
fn topology(version: u8, ending: &str, database: u8) -> String {
    let head = PAIR.split_once("services:").unwrap().0;
    let environment = format!("environment: {{VERSION: '{version}', KEY: {{secret: KEY}}}}");
    format!(
        "{head}services:
  db: {{placement: n-1, image: 'lab/servers:1', volumes: '/srv/db:/data', listen: 6379, health: {{probe: {{tcp: 6379}}}},
    command: 'redis-server --protected-mode no --dir /data --appendonly yes --appendfsync always --hz {database}'}}
  migrate: {{placement: n-1, image: 'lab/servers:1', job: true, after: db, {environment},
    command: [sh, -c, 'redis-cli -h db incr runs && echo \"the key is $KEY\" && {ending}']}}
  web: {{placement: n, image: 'lab/idle:1', entrypoint: [env], command: [bash, /script],
    after: migrate, {environment}, files: {{/version: {{text: '{version}'}}}}}}
  worker-{database}: {{placement: n-1, image: 'lab/idle:1', after: migrate}}
  once: {{placement: n-2, image: 'lab/servers:1', restart: 'no', command: ['true']}}
  hang: {{placement: n-2, run: [sleep, infinity], schedule: '0 0 29 feb *', time-limit: 1s}}
  leap: {{placement: n-1, image: 'lab/servers:1', schedule: '0 0 29 feb *', restart: 'on-failure:1', command: [sh, -c, 'echo leaping; exit 4']}}
  tick: {{placement: n-2, run: [sh, -c, '[ $(id -un) = nobody ] && echo tock'], user: nobody, schedule: '* * * * *'}}
"
    )
}

/// Runs a script in a new container, with the script as its input. Returns the standard output and the standard error.
#[track_caller]
fn one_off(pair: &Pair, service: &str, script: &str, code: i32) -> (String, String) {
    let path = pair.cluster.desk().join("script");
    fs::write(&path, script).unwrap();
    let mut command = pair.cluster.rancher_gen(&format!("run {service} -- sh"));
    let output = command.stdin(fs::File::open(path).unwrap()).output().unwrap();
    let [printed, notes] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    assert_eq!(output.status.code(), Some(code), "{printed}{notes}");
    (printed, notes)
}

/// The migration to version 2 has failed, and `web` is held on a node that has the new compose file.
fn one_off_commands_work_after_a_failed_migration(pair: &Pair) {
    let (printed, notes) =
        one_off(pair, "migrate", "echo $VERSION $KEY $(redis-cli -h db get runs); exit 7", 7);
    assert_eq!(printed, "2 second 3\n");
    assert_says(&notes, "this runs on n-1, in a new container of the image lab/servers:1");
    assert!(!notes.contains("second"), "{notes}");
    let version = "echo $VERSION $KEY $(cat /version)";
    assert_eq!(one_off(pair, "web", version, 0).0, "1 first 1\n");
    assert_says(&one_off(pair, "db", "true", 0).1, "db is running, and also writes to /srv/db");

    pair.cluster.run("n-2", "docker stop -t 0 web");
    assert_says(
        &pair.cluster.ends_with(1, "exec web --node n-2 -- true"),
        "rancher-gen run topology.yaml web -- COMMAND",
    );
    assert_eq!(one_off(pair, "web --node n-2", version, 0).0, "1 first 1\n");
    assert_eq!(pair.cluster.run("n-2", "docker ps -q --filter name=web"), "");
    pair.cluster.run("n-2", "docker start web");
    assert_says(&pair.cluster.ends_with(2, "run tick -- true"), "has no container");

    let mark = "/var/lib/rancher-gen/backups/db/restoring";
    pair.cluster.run("n-1", &format!("mkdir -p $(dirname {mark}) && touch {mark}"));
    assert_says(&pair.cluster.ends_with(1, "run db -- true"), "its restore is unfinished");
    pair.cluster.run("n-1", &format!("rm -r $(dirname {mark}) && ! ls /run | grep one-off"));

    // It does not answer to the name of the service, and goes with its connection.
    let mut command = pair.cluster.rancher_gen("run db -- sleep 600");
    let mut client = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let container = "$(docker ps -q --filter name=one-off)";
    pair.cluster.wait_for("n-1", &format!("[ -n \"{container}\" ]"));
    let networks = format!("docker inspect -f '{{{{json .NetworkSettings.Networks}}}}' {container}");
    assert!(!pair.cluster.run("n-1", &networks).contains("\"db\""));
    pair.cluster.run("n-1", "docker stop db");
    assert_says(&pair.cluster.ends_with(1, "deploy --dry-run"), "but the one-off container");
    pair.cluster.run("n-1", "docker start db");
    assert!(Command::new("kill").arg(client.id().to_string()).status().unwrap().success());
    assert!(!client.wait().unwrap().success());
    for node in ["n-1", "n-2"] {
        pair.cluster.wait_for(node, "! { docker ps -a; ls /run; } | grep one-off");
    }
}

#[test]
fn a_migration_runs_once_before_the_replicas_and_timers_run_the_other_jobs() {
    let mut pair = Pair::new(2);
    let web = "docker exec web sh -c 'echo $VERSION $KEY $(cat /version)'";
    let state = |pair: &Pair| {
        let runs = pair.cluster.run("n-1", "docker exec db redis-cli get runs");
        [runs, pair.cluster.run("n-1", web), pair.cluster.run("n-2", web)].join(", ")
    };
    let install = |pair: &Pair, node: &str, topology: &str, key: &str| {
        let script = pair.cluster.copy(node, &pair.render(topology));
        format!("{script} --no-way-back --secrets $(echo KEY={key} >/root/key; echo /root/key)")
    };
    for key in ["first", "second"] {
        fs::write(pair.cluster.desk().join(key), format!("KEY={key}\n")).unwrap();
    }

    let first = topology(1, "true", 10);
    let by_hand = pair.cluster.run("n-2", &install(&pair, "n-2", &first, "first"));
    assert_says(&by_hand, "still to do: web waits for the job migrate on n-1");
    assert_eq!(pair.cluster.run("n-2", "docker ps -aq --filter name=web"), "");
    pair.cluster.write(&first);
    assert_eq!(one_off(&pair, "web --node n-2", "echo $VERSION $KEY", 0).0, "1 first\n");
    assert_says(&pair.cluster.ends_with(1, "run web -- true"), "web is not installed on n-1");
    assert_says(&pair.cluster.deploy(&first, "--secrets first"), "holds back web");
    let logins = || {
        pair.cluster
            .run("n-2", "journalctl --sync; journalctl -u ssh | grep -c Accepted")
            .parse::<u8>()
            .unwrap()
    };
    let before = logins();
    assert_says(&pair.cluster.deploy(&first, ""), "nothing to do");
    assert_eq!(logins(), before + 1);
    assert_eq!(pair.cluster.run("n-2", "docker inspect -f '{{.State.Status}}' once"), "exited");
    assert_eq!(state(&pair), "1, 1 first 1, 1 first 1");

    // The second failure follows a change of the database on the node of a replica.
    for database in [10, 20] {
        let broken = topology(2, "exit 3", database);
        let printed =
            pair.cluster.deploy_fails(&broken, "--secrets second", "migrate ended with exit code 3");
        assert_says(&printed, "the key is ***");
        assert_eq!(printed.contains("rancher-gen rollback"), database == 20, "{printed}");
    }
    one_off_commands_work_after_a_failed_migration(&pair);
    pair.cluster.off("n-1");
    pair.cluster.on("n-1");
    pair.cluster.wait_for(
        "n-1",
        "systemctl is-active rancher-gen-person && docker exec db redis-cli get runs | grep -x 3",
    );
    assert_eq!(state(&pair), "3, 1 first 1, 1 first 1");
    let workers =
        |pair: &Pair| pair.cluster.run("n-1", "docker ps --filter name=worker --format '{{.Names}}'");
    assert_eq!(workers(&pair), "worker-10");

    let third = topology(3, "until [ $(redis-cli -h db exists go) = 1 ]; do sleep 1; done", 20);
    let refused = pair.cluster.run("n-2", &format!("! {} 2>&1", install(&pair, "n-2", &third, "second")));
    assert_says(&refused, "nothing was changed: web waits for the job migrate on n-1");
    // The installer ends as with a lost connection, and the migration runs on.
    let job = install(&pair, "n-1", &third, "second");
    let running =
        "until docker exec db redis-cli get runs | grep -qx 4; do kill -0 $! || exit; sleep 1; done";
    pair.cluster.run("n-1", &format!("setsid {job} --job migrate >&2 & {running}; kill -HUP -- -$!"));
    let again = format!(
        "{job} --job migrate | {{ read -r line; docker exec db redis-cli set go 1; echo $line; cat; }}"
    );
    assert_says(
        &pair.cluster.run("n-1", &again),
        "systemctl stop rancher-gen-job@migrate.service n-1: this version of the job migrate has succeeded",
    );
    assert_says(&pair.cluster.deploy(&third, "--secrets second"), "removes worker-10");
    assert_eq!(workers(&pair), "worker-20");
    assert_eq!(state(&pair), "4, 3 second 3, 3 second 3");
    pair.cluster.ends_with(0, "rollback --yes");
    assert_eq!(state(&pair), "4, 1 second 1, 1 second 1");
    pair.cluster.write(&first);

    pair.cluster.wait_for("n-2", "journalctl -t tick -o cat | grep -x tock");
    assert_says(&pair.cluster.ends_with(0, "status"), "leap n-1 1 - job, has not run yet");
    assert_says(&pair.cluster.ends_with(0, "run tick"), "n-2 | tock n-2: tick has succeeded");
    assert_says(&pair.cluster.ends_with(1, "run hang"), "the job hang did not end within 1s");
    assert_says(&pair.cluster.ends_with(1, "run leap"), "exit code 4, and starts again");
    assert_eq!(pair.cluster.run("n-1", "journalctl -t leap -o cat | grep -cx leaping"), "2");
    let status = pair.cluster.ends_with(1, "status");
    assert_says(&status, "its last run ended with exit code 4");
    assert_says(&status, "its last run was stopped at its `time-limit`");
}
