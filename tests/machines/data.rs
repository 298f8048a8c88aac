//! The playbook starts no service without its data, unless the operator says so.

use crate::pair::{PAIR, Pair};
use crate::support::edit::Edit as _;

#[test]
fn data_is_found_whatever_happened_before() {
    let mut pair = Pair::new(2);
    pair.cluster.ansible = "ansible-oldest";
    let cluster = &pair.cluster;
    let moved = PAIR.edited("db: {placement: n-1", "db: {placement: n-2");
    let question = "db moves from n-1 to n-2";

    // The released version recorded nothing.
    pair.install_released(PAIR);
    cluster.refused(&pair.render(&moved), &[], question);
    let listed = cluster.run("n-1", &(cluster.copy("n-1", &pair.render(PAIR)) + " --data"));
    assert_eq!(listed, "used\tdb\t/srv/db\nused\tnotes\tan anonymous volume");

    // Another container has the folder on the new node, so nothing changes.
    let out = pair.render(&moved);
    cluster.run("n-2", "touch /srv/db; docker run -d --name other -v /srv/db:/file lab/idle:1");
    cluster.refused(&out, &["-e", "move=db"], "db needs /srv/db, but the container other has it");
    assert_ne!(cluster.run("n-1", "docker ps -q --filter name=^db$"), "");

    // The update stops when the old node no longer has the service, and the new one does not have it yet.
    cluster.run("n-2", "docker rm -f other; rm /srv/db; mkdir /srv/db; mount -t tmpfs -o ro tmpfs /srv/db");
    cluster.refused(&out, &["-e", "move=db"], "/srv/db could not be copied to n-2");
    assert_eq!(cluster.run("n-1", "docker ps -aq --filter name=^db$"), "");
    assert_eq!(cluster.run("n-2", "umount /srv/db; docker ps -aq"), "");
    cluster.update(&out, &["-e", "move=db"]);
    assert_eq!(cluster.run("n-2", "docker exec db cat /data/file"), "kept");

    // Nodes with new names keep their data.
    pair.cluster.ansible = "newest";
    let cluster = &pair.cluster;
    let renamed = |topology: &str| topology.replace("{n: ", "{m: ").replace(": n-", ": m-");
    cluster.update(&pair.render(&renamed(&moved)), &[]);
    assert_eq!(cluster.run("n-2", "docker exec db cat /data/file"), "kept");

    // The data moves back, and the earlier folder stays under another name.
    cluster.run("n-2", "echo changed >/srv/db/file; sed -i '1i echo Welcome' /root/.bashrc");
    let out = pair.render(&renamed(PAIR));
    cluster.refused(&out, &["-e", "move=db", "--limit", "m-1"], "without --limit");
    cluster.update(&out, &["-e", "move=db"]);
    assert_eq!(
        cluster.run("n-1", "docker exec db cat /data/file; cat /srv/db.before-*/file"),
        "changed\nkept"
    );
}
