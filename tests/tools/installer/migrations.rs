//! The format of the records, and the migrations of the nodes in tests/stored.

use super::Node;
use crate::support::examples::top;

/// `look` and `alter` are whole runs of the installer. The first one only reads, and both print the last deployment.
const RUNS: &str = r#"
last() { last_deployment number result version || echo none; }
ACTIONS[look]='0 last reads' ACTIONS[alter]='0 last changes'
look() { (main --look); }
alter() { (main --alter); }
disk() { find etc var -type f -exec sha256sum {} + | sort; }
has_present_format() { [ "$(<$FORMAT_RECORD)" = ${#MIGRATIONS[@]} ] && echo present; }
"#;

/// Returns a node with the records in an archive, which a command prints.
fn stored_node(command: &str) -> Node {
    let node = Node::new();
    node.run(&format!("(cd '{}' && {command}) | tar -x || exit", top().join("tests/stored").display()));
    node.write("installer/ports.list", "web tcp 80 80 all\n");
    node
}

#[test]
fn each_stored_node_is_read_without_a_change_and_then_migrates() {
    // The sample, its last deployment, and the files that the migrations change.
    for (sample, deployment, changed) in [
        ("zcat 0.1.0/node.tar.gz", "none", "format"),
        ("zcat 0.1.1/node.tar.gz", "none", "folder/install.sh format"),
        ("zcat 0.1.2/node.tar.gz", "none", "folder/install.sh format history"),
        ("zcat 0.1.4/node.tar.gz", "2\tdone\t2", "format history"),
        ("tar -xzOf 0.1.6/server.tar.gz ./records.tar", "2\tdone\t2", "format"),
    ] {
        stored_node(sample).check(
            &format!("{RUNS}\ndisk >before; json=$(tail -qn1 $HISTORY 2>/dev/null)"),
            &[
                ("look; disk | diff - before; ls run", deployment),
                ("alter", deployment),
                ("has_present_format", "present"),
                ("disk | grep -vxFf before | sed 's|.*lib/rancher-gen/||' | sort | xargs", changed),
                (r#"[ "$(tail -qn1 $HISTORY 2>/dev/null)" = "$json" ] && echo same"#, "same"),
                // An interruption came before the number was written.
                ("disk >after; rm $FORMAT_RECORD; alter; disk | diff - after", deployment),
            ],
        );
    }
}

#[test]
fn a_migration_that_fails_is_continued_by_the_next_run() {
    stored_node("zcat 0.1.4/node.tar.gz").check(
        RUNS,
        &[
            ("mkdir $HISTORY.new; alter; cat $FORMAT_RECORD", "…history cannot be written…\n3"),
            ("look", "2\tdone\t2"),
            (
                "rmdir $HISTORY.new; alter; has_present_format; stat -c %a $HISTORY",
                "2\tdone\t2\npresent\n600",
            ),
        ],
    );
}

#[test]
fn the_number_waits_for_a_complete_folder_and_for_room_on_the_disk() {
    stored_node("zcat 0.1.2/node.tar.gz").check(
        RUNS,
        &[
            ("mkdir $FORMAT_RECORD.new; alter; rmdir $FORMAT_RECORD.new", "none"),
            ("rm $HERE/installer/ports.list; alter; cat $FORMAT_RECORD", "none\n2"),
            (
                "echo 'db tcp 80 80 unknown' >$HERE/installer/ports.list; alter; has_present_format",
                "none\npresent",
            ),
            ("cat $KEPT_PORTS", "db tcp 80 80 unknown"),
        ],
    );
}

#[test]
fn a_later_or_damaged_format_is_refused_and_the_lock_is_still_released() {
    let refusal = "install.sh: a later rancher-gen has written the records…format 99…Update rancher-gen";
    Node::new().check(
        RUNS,
        &[
            ("alter; ls var/lib", "none"),
            ("write_file $FORMAT_RECORD 99; look", refusal),
            ("alter", refusal),
            ("(main --holder a --status); read_lock && echo held", &format!("{refusal}\nheld")),
            ("(main --holder a --unlock); read_lock || echo free; cat $FORMAT_RECORD", "free\n99"),
            ("write_file $FORMAT_RECORD x; alter", "install.sh: …/format is damaged…"),
        ],
    );
}

#[test]
fn the_migrations_convert_each_record_also_for_a_dry_run() {
    let node = Node::new();
    node.write("installer/ports.list", "db tcp 80 80 unknown\nweb tcp 81 81 all\n");
    node.write("var/lib/rancher-gen/folder/healthy", "");
    node.write(
        "var/lib/rancher-gen/taken-over",
        "network\x1fshop\x1f--ip-range=invalid Prefix\x1f--internal\n",
    );
    node.write(
        "var/lib/rancher-gen/history",
        concat!(
            r#"{"versions":[{"topology":"\"version\":9"}],"deployments":[{"number":8,"images":{"version":"a:1"},"#,
            r#""is-rollback":true,"result":"done","version":5},{"number":7,"version":4}]}"#,
            "\n"
        ),
    );
    let converted = "network shop --internal\ndb tcp 80 80 unknown\n8\t5\t8";
    node.check(
        r#"show() { take_over_records | tr "$US" ' '; cat $KEPT_PORTS; last_deployment number version rollback-to; }"#,
        &[
            ("DRY=yes; migrate_records; show", converted),
            ("grep -c invalid $TAKEN; ls $KEPT_FOLDER; wc -l <$HISTORY", "1\nhealthy\n1"),
            ("migrate_records", ""),
            ("show", converted),
        ],
    );
}
