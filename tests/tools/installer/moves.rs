//! The actions of a move, on real folders.

use std::fs;

use super::Node;
use crate::support::tools::program;

/// `db` writes to `~/old`, and runs until it is stopped. `act` runs the installer.
const DOCKER: &str = r#"
docker() {
    echo "docker $*" >>calls
    case $* in
    'ps -aq') echo id ;;
    stop*) touch stopped ;;
    start*) rm stopped ;;
    rm*) mkdir removed ;;
    inspect*'{{$id}}'*) [ -e stopped ] || echo 'id ~/old' ;;
    inspect*'{{$name}}'*) echo '/db ~/old' ;;
    'inspect -f {{.Name}} db') echo /db ;;
    esac
}
act() { (main "$@"); }
"#;

/// Returns a node on which `db` and `web` are installed.
fn with_db() -> Node {
    let node = Node::new();
    node.write("old/rows", "1\n");
    node.write("var/lib/rancher-gen/node", "n-1\n");
    node.write("var/lib/rancher-gen/data", "db\t~/old\n");
    node.write("etc/systemd/system/rancher-gen-managed.target", "Wants=rancher-gen-person.service\n");
    node.write(
        "etc/systemd/system/rancher-gen-person.service",
        "ExecStop=compose -f ~/etc/rancher-gen/compose.yaml stop\n",
    );
    node.write(
        "etc/rancher-gen/compose.yaml",
        "    container_name: \"db\"\n      - \"~/old:/data\"\n    container_name: \"web\"\n      - \"~/site:/site:ro\"\n",
    );
    node
}

/// Asserts that lines with these words come in this order.
#[track_caller]
fn assert_order(trace: &str, steps: &[&[&str]]) {
    let mut lines = trace.lines();
    for words in steps {
        assert!(
            lines.any(|line| words.iter().all(|word| line.contains(word))),
            "no {words:?} in its place:\n{trace}"
        );
    }
}

/// Runs commands, and returns the system calls that decide what a power loss leaves.
fn traced(node: &Node, commands: &str) -> String {
    let calls = "trace=/^(rename|unlink|mkdir),write,fsync,syncfs,sync";
    let mut strace = program("strace");
    node.output(
        strace
            .args(["-fyqq", "-s0", "-e", "signal=none", "-e", calls, "-o", "trace", "bash"])
            .args(node.arguments(commands)),
    );
    let trace = fs::read_to_string(node.path("trace")).unwrap().replace(&node.placed("~"), "~");
    // Each file is on the disk before it gets its name, and its name before the next file does.
    let lines: Vec<&str> = trace.lines().filter(|line| !line.contains("= -1")).collect();
    for (position, line) in lines.iter().enumerate().filter(|(_, line)| line.contains(" rename")) {
        let from = line.split('"').nth(1).unwrap();
        let before = lines[..position].iter().rfind(|line| line.contains(&format!("<{from}>")));
        assert!(before.is_some_and(|line| line.contains("fsync(")), "{from} is not synced\n{trace}");
        let folder = format!("<{}>", from.rsplit_once('/').unwrap().0);
        let is_staged = from.ends_with(".rancher-gen-new");
        let mut after =
            lines[position + 1..].iter().take_while(|line| is_staged || !line.contains(" rename"));
        assert!(
            after.any(|line| line.contains("fsync(") && line.contains(&folder)),
            "{folder} is not synced\n{trace}"
        );
    }
    trace
}

#[test]
fn each_record_follows_what_it_records_onto_the_disk() {
    let node = with_db();
    let commands = "act --send ~/old | cat >archive && act --receive ~/new <archive && act --received db ~/new && act --moved db ~/old --copy 7";
    let trace = traced(&node, &format!("{DOCKER}{commands}"));
    assert_order(
        &trace,
        &[
            &["rename", "/copies\""],
            &["write", "~/new/rows"],
            &["syncfs", "~/new"],
            &["rename", "/left\""],
            &["rename", "/copies\""],
            &["rename", "person.service.d/"],
            &["mkdir", "removed"],
            &[" sync()"],
            &["rename", "/copies\""],
            &["unlink", "rancher-gen/data\""],
            &["fsync", "<~/var/lib/rancher-gen>"],
        ],
    );
    assert_eq!(
        node.run("cat new/rows $COPIES; list_data"),
        "1\ncomplete\t~/new\nstale\t~/old\t7\nleft\tdb\t~/new"
    );
    let fence = node.run("cat $UNITS/*.d/*");
    assert!(fence.contains("\nExecStart=\nExecStart=-/usr/bin/env docker start web\n"), "{fence}");
}

#[test]
fn the_claim_and_the_mark_of_an_unfinished_run_are_on_the_disk_before_the_files() {
    let node = Node::new();
    node.write("compose.yaml", "services: {}\n");
    node.write("installer/data", "db\t/srv/db\n");
    let trace = traced(&node, "main --any-host");
    let renamed =
        ["/data\"", "/installed\"", "/unfinished\"", "/compose.yaml\""].map(|name| ["rename", name]);
    assert_order(&trace, &renamed.each_ref().map(|words| &words[..]));
}

#[test]
fn the_old_node_keeps_its_data_if_that_can_have_changed() {
    for (accident, message) in [
        ("rm stopped", "db started again"),
        ("echo 2 >old/rows", "~/old has changed since its copy began"),
        ("rm $SENT", "n-1 has restarted since the copy"),
        ("touch $UNITS/rancher-gen-person.service.d", "cannot be written"),
    ] {
        let commands = format!(
            "act --send ~/old | cat >archive; {accident}; act --moved db ~/old; list_data; ls -d removed"
        );
        with_db().check(DOCKER, &[(&commands, &format!("…{message}…\nused\tdb\t~/old\nls: cannot access…"))]);
    }
}

#[test]
fn a_failed_copy_leaves_nothing_and_earlier_data_stays() {
    with_db().check(
        DOCKER,
        &[
            ("seq 99999 >old/rows; act --send ~/old | cat >archive; act --resume; tail -n1 calls", "docker start id"),
            (
                "mkdir new; echo x >new/earlier; head -c 20000 archive | act --receive ~/new",
                "…~/new could not be written",
            ),
            ("ls new new.before-*/; cat $COPIES", "new:\n\nnew.before-…earlier\nstale\t~/new"),
            ("touch new/half; record_copy ~/new partial; act --receive ~/new <archive; ls new; ls -d new.before-* | wc -l", "rows\n1"),
            ("act --send ~/new", "install.sh: n-1 does not have the newest data in ~/new"),
            ("act --receive ~/old <archive", "install.sh: a service on n-1 uses ~/old already"),
            ("act --receive ~/a/b --dry-run --result", "result {\"room\":[\"/…]}"),
        ],
    );
}

#[test]
fn a_copy_has_the_extended_attributes_and_the_exact_times() {
    let commands = r#"python3 -c 'import os; os.setxattr("old/rows", "user.key", b"value")'; touch -d @1.25 old/rows
act --send ~/old | cat >archive; act --receive ~/new <archive
python3 -c 'import os; print(os.getxattr("new/rows", "user.key"), os.stat("new/rows").st_mtime)'"#;
    with_db().check(DOCKER, &[(commands, "b'value' 1.25")]);
}

#[test]
fn the_checksum_notices_each_kind_of_difference() {
    let setup = r#"
mkdir -p a/sub a/lost+found; echo 1 >$'a/odd\nname'; ln -s x a/link; truncate -s 1M a/sparse
differs() { rm -rf b; cp -a a b; (cd b && eval "$1"); if [ "$(checksum a)" = "$(checksum b)" ]; then echo same; else echo differs; fi; }
"#;
    Node::new().check(
        setup,
        &[
            ("differs 'touch sub; rmdir lost+found'", "same"),
            ("differs 'echo 2 >odd*'", "differs"),
            ("differs 'rmdir sub'", "differs"),
            ("differs 'chmod 700 .'", "differs"),
            ("differs 'ln -sf y link'", "differs"),
            ("differs 'truncate -s 1K sparse'", "differs"),
        ],
    );
}

#[test]
fn nothing_starts_on_an_old_copy() {
    let node = with_db();
    node.write("installer/data", "db\t~/old\n");
    node.write(
        "var/lib/rancher-gen/cluster.json",
        r#"{"data": ["n-2\tdb\t~/old", "n-1\tdb\t~/old", "n-2\tup\t~/site"]}"#,
    );
    node.check(
        "hand() { refuse_moved_data <<<$1; echo handed; }",
        &[
            ("unfinished_moves; hand ~/old", "handed"),
            ("hand ~/site", "…~/site has moved to another node…--leave up…"),
            ("LEFT=' up'; hand ~/site", "handed"),
            // A move without a line in `copies`.
            ("rm $STATE/data; list_data; hand ~/old", "used\tdb\t~/old\n…--leave db…"),
            ("record_copy ~/old stale; list_data; hand ~/old", "install.sh: nothing was changed…--leave db…"),
            ("FORCE=yes; refuse_old_data", "…the data of db in ~/old has moved to another node since…"),
            ("record_copy ~/old partial; refuse_old_data", "…is an incomplete copy…"),
            ("HELD=db; refuse_old_data; record_data; list_data; cat $COPIES", "partial\t~/old"),
            ("LEFT=' db'; refuse_old_data; record_data; list_data; state_of_copy ~/old", "used\tdb\t~/old"),
            ("HELD=db; record_data; list_data", "used\tdb\t~/old"),
            (
                "record_received x ~/x; forget_unused_data; list_data; cat $COPIES",
                "used\tdb\t~/old\nstale\t~/x",
            ),
        ],
    );
}

#[test]
fn a_copy_fails_if_tar_drops_an_attribute() {
    Node::new().check(
        r#"tar() { echo "tar: $WARNING" >&2; }; copy() { WARNING=$1 unpack "$HERE/new" --numeric-owner 2>/dev/null; echo $?; }"#,
        &[("copy 'setxattrat: Cannot set user.meta'", "1"), ("copy 'time stamp is in the future'", "0")],
    );
}
