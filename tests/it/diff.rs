//! Command-line tests of `rancher-gen diff` for topologies.

use std::fs;

use serde_json::{Value, json};

use crate::support::cli::{rancher_gen, rancher_gen_fed};
use crate::support::edit::Edit as _;
use crate::support::fixtures::diff::diff;

const OLD: &str = "
name: small
network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {box: {count: 3, first-address: {a: 10.0.1.10}, os: debian-12, engine: docker-27.3.1, interfaces: eth0, groups: [open]}}
security-groups:
  open:
    inbound: [{port: 22/tcp, from: 10.0.1.0/24, purpose: ssh}, {port: 2379/tcp, from: self, purpose: etcd}]
services:
  etcd: {image: 'quay.io/coreos/etcd:v3.5.17', placement: box, network: host, listen: [2379], quorum: majority, traffic-to: etcd}
";

#[test]
fn changes_are_described_by_their_effect() {
    let new =
        OLD.edited("22/tcp, from: 10.0.1.0/24", "22/tcp, from: 10.0.0.0/16").edited("count: 3", "count: 5");
    let ran = diff(OLD, &new, &[]);
    assert_eq!(ran.code, Some(1), "{}", ran.err);
    let expected = "\
the topologies differ

traffic that is now allowed
  2379/tcp from box-4 and box-5 (new) to box-1, box-2 and box-3, where etcd
      listens
    for example tcp 10.0.1.13 → 10.0.1.10:2379
  22/tcp from box-4 and box-5 (new); 10.0.0.0/24, 10.0.2.0-10.0.255.255 to
      box-1, box-2 and box-3
    for example tcp 10.0.1.13 → 10.0.1.10:22
  2379/tcp from box-1, box-2 and box-3; box-4 and box-5 (new) to box-4 and
      box-5 (new), where etcd listens
    for example tcp 10.0.1.10 → 10.0.1.13:2379
  22/tcp from box-1, box-2 and box-3; box-4 and box-5 (new);
      10.0.0.0-10.0.1.9, 10.0.1.15-10.0.255.255 to box-4 and box-5 (new)
    for example tcp 10.0.1.10 → 10.0.1.13:22
  any from box-4 and box-5 (new) to internet; 10.0.0.0-10.0.1.9,
      10.0.1.15-10.0.255.255
    for example tcp 10.0.1.13 → 1.0.0.1:1

traffic that may now be allowed
  any from box-4 and box-5 (new) to 10.1.0.0-10.255.255.255, 100.64.0.0/10,
      172.16.0.0/12, 192.168.0.0/16
    for example tcp 10.0.1.13 → 10.1.0.1:1

placement
  node added: box-4, box-5
  service grows: etcd: now on box-4, box-5

quorum
  etcd: needs 3 of 5 (survives 2 failures), was 2 of 3 (survives 1 failure)

addresses
  node box-4 added: 10.0.1.13 in a
  node box-5 added: 10.0.1.14 in a

outputs
";
    let (text, outputs) = ran.out.split_at(ran.out.find("\noutputs\n").unwrap() + "\noutputs\n".len());
    assert_eq!(text, expected, "{}", ran.out);
    assert!(outputs.contains("iptables: 6 changed: nodes/box-1/iptables/"), "{outputs}");

    let markdown = diff(OLD, &new, &["--format", "markdown"]).out;
    assert!(
        markdown.starts_with(
            "**Topology**: the topologies differ\n\n### traffic that is now allowed\n\n- `2379/tcp"
        ),
        "{markdown}"
    );
    assert!(markdown.contains("- `etcd: needs 3 of 5"), "{markdown}");
}

#[test]
fn the_exit_code_says_whether_anything_changes() {
    let same = diff(OLD, &format!("# a comment more\n{OLD}"), &[]);
    assert_eq!((same.code, same.out.as_str()), (Some(0), "nothing changes\n"), "{}", same.err);
    // Rendered files can change even if traffic does not.
    let image = diff(OLD, &OLD.edited("v3.5.17", "v3.5.18"), &[]);
    assert_eq!(image.code, Some(1));
    assert!(image.out.contains("compose: 6 changed"), "{}", image.out);
    assert!(!image.out.contains("traffic"), "{}", image.out);
    let broken = diff(OLD, &OLD.edited("count: 3", "count: three"), &[]);
    assert_eq!(broken.code, Some(3));
    assert!(broken.err.contains("new.yaml:4:"), "{}", broken.err);
    assert_eq!(diff(OLD, OLD, &["--chain", "INPUT"]).code, Some(2));
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("new.yaml"), OLD).unwrap();
    let piped = rancher_gen_fed(folder.path(), &["diff", "-", "new.yaml"], OLD);
    assert_eq!(piped.code, Some(0), "{}", piped.err);
    assert_eq!(rancher_gen(folder.path(), &["diff", "gone.yaml", "new.yaml"]).code, Some(4));
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn data_that_a_service_no_longer_finds_or_reads_is_named() {
    let with = |db: &str| format!("{OLD}  db: {{{db}}}\n");
    let old = with("image: 'postgres:16', placement: box-1, volumes: '/srv/db:/var/lib/postgresql/data'");
    let stored = |old: &str, new: &str| {
        let ran = diff(old, new, &["--format", "json"]);
        let printed: Value = serde_json::from_str(&ran.out).unwrap_or_else(|_| panic!("{}", ran.err));
        printed["data"].as_array().unwrap().clone()
    };
    for (from, to, change, message) in [
        (
            "box-1",
            "box-2",
            "other node",
            "db moves from box-1 to box-2; its data in /srv/db stays on box-1: stop the old container and copy it to box-2 \
             before the new one starts",
        ),
        (
            "/srv/db",
            "/srv/pg",
            "other folder",
            "db now looks for its data in /srv/pg; the data stays in /srv/db: stop the old container and copy the data before \
             the new one starts",
        ),
        (
            "postgres:16",
            "postgres:17",
            "other version",
            "db changes from postgres:16 to postgres:17, which does not start with its data in /srv/db: save it with \
             pg_dumpall in the old version, move the old files away, and load the dump into the new server",
        ),
        (
            ", volumes: '/srv/db:/var/lib/postgresql/data'",
            "",
            "other folder",
            "db has no volume for its data any more; the data stays in /srv/db: mount this folder again",
        ),
    ] {
        let new = with(&old[OLD.len() + "  db: {".len()..old.len() - 2].replace(from, to));
        let expected = json!({"service": "db", "change": change, "folder": "/srv/db", "message": message});
        assert_eq!(stored(&old, &new), [expected], "{to}");
    }
    let moved = old.edited("placement: box-1", "placement: box-2");
    let text = diff(&old, &moved, &[]).out;
    assert!(text.contains("\nstored data\n  db moves from box-1 to box-2; its data in /srv/db"), "{text}");
    let markdown = diff(&old, &moved, &["--format", "markdown"]).out;
    assert!(markdown.contains("\n### stored data\n\n- `db moves from box-1 to box-2;"), "{markdown}");

    assert!(stored(&old, &old.edited("postgres:16", "postgres:16.4")).is_empty(), "the same files");
    // Nothing is known about this image, but it writes to a folder of its node.
    let own = with(
        "image: 'shop/db:1', placement: box-1, volumes: ['/srv/db:/data', '/srv/db.conf:/etc/db.conf:ro', '/run/x:/run/x']",
    );
    let [moved] = &stored(&own, &own.edited("box-1", "box-2"))[..] else { panic!("one folder has data") };
    assert_eq!((&moved["folder"], &moved["change"]), (&json!("/srv/db"), &json!("other node")));
    let [moved] = &stored(&own, &own.edited("/srv/db:", "/srv/new:"))[..] else {
        panic!("one folder has data")
    };
    assert_eq!((&moved["folder"], &moved["change"]), (&json!("/srv/db"), &json!("other folder")));

    let web = with("image: 'nginx:1.27', placement: box-1");
    assert!(stored(&web, &web.edited("box-1", "box-2")).is_empty(), "nothing is stored");
}

#[test]
fn recreated_containers_are_listed() {
    let image = diff(OLD, &OLD.edited("v3.5.17", "v3.5.18"), &[]);
    let text = "\nrecreated containers\n  etcd on box-1, box-2, box-3\n";
    assert!(image.out.contains(text), "{}", image.out);

    // A tree whose containers are on Docker's default bridge moves to the network of the services.
    let allow = "allow: {data-without-volume: A test, product-peers: A test}";
    let web = |network: &str| format!("{OLD}  web: {{image: 'web:1', placement: box-1{network}}}\n{allow}");
    let folder = tempfile::tempdir().unwrap();
    let render = |network: &str, arguments: &[&str]| {
        fs::write(folder.path().join("small.yaml"), web(network)).unwrap();
        rancher_gen(folder.path(), &[&["render", "small.yaml", "--out", "out"], arguments].concat()).err
    };
    assert!(!render(", network: bridge", &[]).contains("will recreate"));
    for arguments in [&["--diff"][..], &[]] {
        let text = render("", arguments);
        assert!(text.contains("note: install.sh will recreate containers: web on box-1\n"), "{text}");
    }
    assert!(!render("", &[]).contains("will recreate"));
}
