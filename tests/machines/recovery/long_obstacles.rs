//! Locks, dumps and jobs that are in the way.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Child, Stdio};

use super::shop::Shop;
use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::tools::feed;

const JOBS: &str = r#"  migrate: {image: "lab/servers:1", traffic-to: db, command: [sh, -c, "echo 1"], job: true}
  nightly: {image: "lab/servers:1", traffic-to: db, command: [sleep, "999"], stop-signal: SIGKILL, schedule: "@yearly"}
  web: {image: "lab/servers:1", traffic-to: db, command: [sleep, "9991"], stop-signal: SIGKILL, after: migrate}
"#;

/// Starts a command, and returns when it has printed a text.
fn start_until(shop: &Shop, words: &str, text: &str) -> Child {
    shop.cluster.write(&shop.topology(&shop.nodes, shop.db_node));
    let mut child =
        shop.cluster.rancher_gen(words).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut output = BufReader::new(child.stdout.take().unwrap());
    let mut printed = String::new();
    while !printed.contains(text) {
        assert_ne!(output.read_line(&mut printed).unwrap(), 0, "{printed}\n{}", finish(child).1);
    }
    std::thread::spawn(move || std::io::copy(&mut output, &mut std::io::sink()));
    child
}

/// Returns whether the command has succeeded, and its errors.
fn finish(mut child: Child) -> (bool, String) {
    let mut errors = String::new();
    child.stderr.take().unwrap().read_to_string(&mut errors).unwrap();
    (child.wait().unwrap().success(), errors)
}

#[test]
fn a_job_waits_for_a_dump_a_restore_for_a_job_and_a_lock_can_be_taken() {
    let mut shop = Shop::new(&["d1"]);
    JOBS.clone_into(&mut shop.more);
    shop.start();
    shop.save();
    assert!(!shop.ends_with(0, "run backup-db").contains("checked now"));

    // This dump takes until the file is gone.
    let slow = "#!/bin/sh\nwhile [ -e /tmp/slow ]; do sleep 1; done\nexec /tmp/pg_dump \"$@\"\n";
    let install = "docker exec -i db sh -c 'touch /tmp/slow; cd /usr/lib/postgresql/15/bin; mv pg_dump /tmp; install /dev/stdin pg_dump'";
    feed(&mut shop.cluster.machines["d1"].command(install), slow);
    shop.cluster.run("d1", "systemctl start --no-block rancher-gen-job@backup-db");
    shop.cluster.wait_for("d1", "[ -e /var/lib/rancher-gen/backups/db/new/dump ]");
    shop.more = JOBS.edited("echo 1", "echo 2").edited("9991", "9992");
    assert_says(
        &shop.ends_with(0, "deploy --dry-run"),
        "the job migrate first waits for the end of that dump",
    );
    let former = start_until(&shop, "deploy --yes --rollback-on-failure", "To end the dump instead");
    assert_says(&shop.cluster.run("d1", "bash /var/lib/rancher-gen/folder/install.sh --problems"), "locked");

    // The former holder finishes its job, and neither replaces `web` nor rolls back.
    assert_says(&shop.ends_with(1, "restart web --yes"), "add: --take-lock");
    shop.more = JOBS.edited("echo 1", "echo 2").edited("9991", "9993");
    shop.cluster.write(&shop.topology(&["d1"], "d1"));
    let taker = shop.cluster.rancher_gen("deploy --yes --take-lock").stderr(Stdio::piped()).spawn().unwrap();
    shop.cluster.wait_for("d1", "grep -x planning /run/rancher-gen-deployment");
    assert!(
        !shop.cluster.run("d1", "bash /var/lib/rancher-gen/folder/install.sh --problems").contains("locked")
    );
    shop.cluster.run("d1", "docker exec db rm /tmp/slow");
    let (has_succeeded, errors) = finish(former);
    assert!(!has_succeeded && errors.contains("Nothing was rolled back"), "{errors}");
    let (has_succeeded, errors) = finish(taker);
    assert!(has_succeeded, "{errors}");
    let command = |shop: &Shop| shop.cluster.run("d1", "docker inspect -f '{{.Config.Cmd}}' web");
    assert_says(&command(&shop), "9993");
    shop.cluster.wait_for(
        "d1",
        "! systemctl -q is-active rancher-gen-job@backup-db && [ ! -e /var/lib/rancher-gen/backups/db/new ]",
    );
    assert_says(&shop.ends_with(0, "run backup-db"), "checked now");
    let saved = shop.rows.clone();

    shop.write();
    shop.cluster.run("d1", "systemctl start --no-block rancher-gen-job@nightly");
    let restore = start_until(&shop, "restore db --yes", "waiting for the job nightly to end");
    shop.cluster.run("d1", "docker exec web true && systemctl stop rancher-gen-job@nightly");
    let (has_succeeded, errors) = finish(restore);
    assert!(has_succeeded, "{errors}");
    shop.expect(&saved);

    // The file still has the release that the rollback has undone.
    shop.ends_with(0, "rollback --yes --to 1");
    assert_says(&shop.ends_with(0, "restart web --yes"), "keeps the version that the rollback");
    assert_says(&command(&shop), "9991");
}
