//! The decisions of `backup.sh`, and the ages that the installer reports.

use super::Node;
use crate::support::examples::top;

#[test]
fn only_a_comparable_backup_of_the_same_data_replaces_an_old_one() {
    let setup = format!(
        ". {0}/repository.sh; . {0}/room.sh; KEEP_DAYS=1
        gone() {{ printf '%s\\n' \"$@\" | expired | paste -sd' '; }}
        df() {{ printf '%s\\n' heading '204800 51200 /' \"$second\"; }}",
        top().join("templates/backup").display()
    );
    Node::new().check(
        &setup,
        &[
            ("gone '900000 a x 50' '890000 b x 50' '880000 c x 50' '800000 d x 50' '1 e x 500'", "d e"),
            ("gone '900000 a new 50' '800000 b new 50' '700000 c new 50' '1 d old 50'", "c"),
            ("gone '900000 a x 5' '800000 b x 5' '700000 c x 51'", ""),
            ("gone '900000 a 0e1 5' '2 b 0e2 5' '1 c 0e2 5'", ""),
            ("second='204800 51200 /srv' short_of_room 30000 / 30000 /srv", ""),
            (
                "second='204800 51200 /' short_of_room 30000 / 30000 /srv",
                "/ has 50 MiB free, and needs 69 MiB",
            ),
            ("REPOSITORY=sftp:u@box:a/b sftp_command key", "ssh -i key -p 22 … u@box -s sftp"),
            ("REPOSITORY=sftp://u@box:23/a sftp_command key", "ssh -i key -p 23 … u@box -s sftp"),
        ],
    );
}

#[test]
fn an_old_backup_and_a_missing_first_one_are_problems() {
    let node = Node::new();
    node.write("etc/rancher-gen/backups/db/backup.conf", "REPOSITORY='/my place' OVERDUE=7200");
    let setup = r#"mkdir -p $BACKUPS/db
        found() { touch -d "$1" $ETC/backups/db/*; echo "$(date -d "$2" +%s) $3" >$BACKUPS/db/last; check_backups; cut -f4 <<<"$PROBLEM_LINES"; }"#;
    node.check(
        setup,
        &[
            ("found -9days -1hour '/my place'", ""),
            ("found now -3hours '/my place'", "the last backup of db is 3 hours old"),
            ("found now -3hours /other", ""),
            ("found -3hours now /other", "db has never had a backup"),
        ],
    );
}
