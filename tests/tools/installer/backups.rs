//! The decisions of `backup.sh`, and the ages that the installer reports.

use super::Node;
use crate::support::examples::top;

#[test]
fn only_a_comparable_backup_of_the_same_data_replaces_an_old_one() {
    // Each backup is DAY ID DATA BYTES, and CLUSTER and TERM unless they are `a` and 2.
    let setup = r#"KEEP_DAYS=2 OVERDUE=$((3 * 86400))
        gone() { printf '%s\n' "$@" | awk '{ print $1 * 86400, $2, $3, $4, 0, "dump", $5 ? $5 : "a", $6 == "" ? 2 : $6 }' | expired | paste -sd' '; }"#;
    check(
        setup,
        &[
            ("gone '9 a x 50' '8 b x 50' '7 c x 50' '6 d x 50' '5 e x 500'", "d e"),
            ("gone '9 a x 50' '6 b x 50' '5 c x 50'", "c"),
            (
                "record proven $((5 * 86400)); gone '9 a x 50' '6 b x 50' '5 c x 50' '4 d x 50'; rm work/proven",
                "d",
            ),
            ("gone '9 a x 5' '6 b x 5' '5 c x 51'", ""),
            // The data was replaced, or has come by a restore or a move.
            ("gone '9 a new 50' '8 b new 50' '6 c new 50' '5 d new 50' '4 e old 50'", "c"),
            ("gone '9 a moved 50 a 3' '8 b moved 50 a 3' '6 c new 50' '5 d new 50' '4 e old 50'", "c"),
            ("gone '9 a new 50 - 0' '8 b new 50 - 0' '6 c new 50 - 0' '5 d old 50 - 0'", "c"),
            ("gone '9 a 0e1 5' '6 b 0e2 5' '5 c 0e2 5'", ""),
            ("gone '9 a new 50' '8 b new 50' '6 c old 50 a 1'", "c"),
            ("gone '9 a newer 50' '8 b new 50' '6 c old 50 a 1'", ""),
            // The backups without `made-by`, and of the cluster that a drill has read.
            ("gone '9 a x 50' '8 b x 50' '6 c x 50 - 0' '5 d old 50 - 0'", "c"),
            ("gone '9 a x 50' '8 b x 50' '6 c x 50 production 1'", ""),
            // The clock jumps.
            ("gone '400 a x 50' '9 b x 50' '8 c x 50' '7 d x 50'", ""),
            ("gone '9 a x 50' '400 b x 50' '8 c x 50' '7 d x 50'", ""),
            ("gone '9 a x 50' '1 b x 50' '8 c x 50' '7 d x 50'", ""),
            ("gone '9 a x 50' '11 b x 50' '8 c x 50' '7 d x 50'", ""),
            ("gone '9 a x 50' '8 b x 50' '6 c x 50' '400 d x 50'", "c d"),
        ],
    );
}

#[test]
fn the_own_backups_come_first_in_the_order_of_their_making() {
    let setup = r#"snapshots() {
            echo '"tags":["backup=9:d:1:1:dump"],"short_id":"released"'
            echo '"tags":["backup=8:d:1:1:dump","made-by=a:1:1:n-1:m"],"short_id":"first"'
            echo '"tags":["made-by=a:1:2:n-1:m","backup=3:d:1:1:dump"],"short_id":"second"'
            echo '"tags":["backup=7:d:1:1:dump","made-by=a:1:10:n-1:m"],"short_id":"late"'
            echo '"tags":["backup=2:d:1:1:dump","made-by=a:4:1:n-2:m"],"short_id":"moved"'
            echo '"tags":["backup=6:d:1:1:dump","made-by=drill:9:1:n-1:m"],"short_id":"drill"'
            echo '"tags":["unfinished=1"],"short_id":"unfinished"'
        }
        with() { echo "$1" >work/terms; }
        own() { list_backups | own_backups | cut -d' ' -f2 | paste -sd' '; }"#;
    check(
        setup,
        &[
            ("own", "released"),
            ("with 'a:4:- a:1:2'; list_backups | sed -n 4p", "9 released d 1 1 dump - 0 0 - - other"),
            ("with 'a:1:-'; next_maker \"$(list_backups)\"", "a:1:11:…"),
            ("with 'a:5:- a:4:-'; next_maker \"$(list_backups)\"", "a:5:1:…"),
            ("with 'a:1:-'; refuse_after_takeover \"$(list_backups)\"", "backup.sh: n-2 has taken db over…"),
            ("with 'a:4:-'; refuse_after_takeover \"$(list_backups)\"", ""),
            (
                r#"record_maker a:4:1:n-2:m; refuse_after_takeover "$(list_backups)"; cat comparisons/db"#,
                "current",
            ),
            // The disk has gone back to the time before the last backup.
            (
                r#"node_name() { echo n-2; }; record_maker a:1:9:n-2:m; (refuse_after_takeover "$(list_backups)"); cat comparisons/db"#,
                "backup.sh: db has backups that are later than its data…rancher-gen status FILE\nbehind",
            ),
            (r#"with 'a:5:- a:4:0'; refuse_after_takeover "$(list_backups)""#, ""),
            (r#"with 'a:4:-'; record_maker a:1:9:n-2:clone; refuse_after_takeover "$(list_backups)""#, ""),
            ("with 'a:4:-'; report_jump 1 \"$(list_backups)\"", "warning: the clock has jumped…"),
            ("with 'a:4:-'; report_jump 2 \"$(list_backups)\"", ""),
        ],
    );
}

#[test]
fn restic_gets_its_options_and_its_messages_are_plain() {
    check(
        r#"df() { printf '%s\n' heading '204800 51200 /' "$second"; }"#,
        &[
            ("second='204800 51200 /srv' short_of_room 30000 / 30000 /srv", ""),
            (
                "second='204800 51200 /' short_of_room 30000 / 30000 /srv",
                "/ has 50 MiB free, and needs 69 MiB",
            ),
            ("second='204800 51200 /srv 9000 449' short_of_room 0 / 0 /srv", "/srv has only 449 inodes free"),
            ("second='204800 51200 /srv 0 0' short_of_room 0 / 0 /srv", ""),
            ("REPOSITORY=sftp:u@box:a/b sftp_command key", "ssh -i key -p 22 … u@box -s sftp"),
            ("REPOSITORY=sftp://u@box:23/a sftp_command key", "ssh -i key -p 23 … u@box -s sftp"),
            ("restic() { echo $AWS_DEFAULT_REGION; }; BACKUP_PASSWORD=a REGION=fr-par with_restic", "fr-par"),
            (
                "EXCLUDED=('*.part' /cache); exclusions '/a [1]'",
                "--exclude=/a \\[1\\]/**/*.part\n--exclude=/a \\[1\\]/cache",
            ),
            (
                r#"plain_messages <<<'{"message_type":"exit_error","code":10,"message":"Fatal: no \"config\"\nSecond"}'"#,
                "Fatal: no \"config\"\nSecond",
            ),
            (
                "printf 'Save(<data/%s>) returned error, retrying after %s: full\\n' 1a2b3c 1s 4d5e6f 2.5s | plain_messages",
                "Save(<data/1a2b3c>) returned error, retrying after 1s: full",
            ),
        ],
    );
}

/// Like [`Node::check`], with the functions of `backup.sh` for the folders `a/data` and `b/data`.
#[track_caller]
pub(super) fn check(setup: &str, table: &[(&str, &str)]) {
    let start = format!(
        "cd {}; . backup/backup.sh; cd ~; HERE=~ COMPARISONS=~/comparisons SERVICE=db REPOSITORY=box WORK=~/work METHOD=running FOLDERS=(~/a/data ~/b/data)
        mkdir -p work a/data b/data",
        top().join("templates").display()
    );
    Node::new().check(&format!("{start}\n{setup}"), table);
}

#[test]
fn a_received_file_a_local_repository_and_a_load_stop_at_the_reserve() {
    let setup = r#"df() { echo; for path in "${@:3}"; do if [ -e ~/full ]; then echo 204800 0 $path; else echo 204800 51200 $path; fi; done; }
        fill() { touch ~/full; sleep 60; }
        gzip() { fill; }; snapshot() { fill; }; load_dump() { fill; }
        make_room() { rm ~/full; echo pruned; }
        wait_for_service() { :; }; on_server() { [ $1 != active ] && echo "$1" >>~/scripts || echo active; }
        trap 'rm -f ~/full' EXIT"#;
    check(
        setup,
        &[
            ("(receive </dev/null); ls work", "…the work was stopped…cannot be stored in ~/work"),
            (
                "REPOSITORY=~/a store_or_make_room row mark ~/b/data",
                "…pruned\npruned\n…seems to be full…the work was stopped…",
            ),
            (
                "echo id >work/staged; SCRIPTS[discard]=drop; (METHOD=in-place load); cat scripts",
                "…the work was stopped…keeps its current data\ndiscard",
            ),
        ],
    );
}

#[test]
fn the_disk_of_each_folder_needs_room_for_that_folder() {
    // Each path is a disk with 50 MiB free, including a reserve of 10 MiB.
    let setup = r#"df() { echo; for path in "${@:3}"; do if [ -e $path/full ]; then echo 204800 0 $path; else echo 204800 51200 $path; fi; done; }
        read_repository() { printf '%s\t-\t%s\n' ~/b/data $b ~/a/data $a; }
        mountpoint() { [ "$2" = "${mount-}" ]; }
        size_of() { echo 20000; }
        unpack() { [ -z "${fills-}" ] || { touch $fills/full; sleep 60; }; }
        try() { a=$1 b=$2; trap 'end_guarded; rm -f {a,b,b/data}/full' EXIT; build_scratch "1 id x 1 $((a + b)) $(kind_of_backup)" 50 ${3-}; echo built; }"#;
    check(
        setup,
        &[
            ("try 30000 30000", "built"),
            ("read_repository() { false; }; try 1 1", "…the backup id of db cannot be restored"),
            ("read_repository() { false; }; METHOD=dump try 1 1", "built"),
            ("try 1 45000", "…no room…~/b has 50 MiB free, and needs 54 MiB"),
            ("FOLDERS=(~/a/renamed); METHOD=dump try 45000 0", "…no room…~/a has…"),
            ("mount=~/b/data try 1 30000", "built"),
            ("mount=~/b/data try 1 30000 restore", "…no room…~/b has 50 MiB free, and needs 59 MiB"),
            ("touch b/data/full; mount=~/b/data try 1 20001 restore", "…no room…~/b/data has 0 MiB…"),
            ("METHOD=in-place try 1 45000", "built"),
            ("METHOD=in-place try 1 45000 restore", "…no room…~/b/data has…"),
            ("fills=b try 1 1", "…the work was stopped…~/b has 0 MiB…"),
        ],
    );
}

#[test]
fn a_scratch_copy_lacks_a_memory_limit_only_if_the_kernel_has_none() {
    check(
        "docker() { if [ $1 = info ]; then echo $limits; else echo reason; $update; fi; }",
        &[
            ("limits=true update=true limit_memory 50; echo starts", "starts"),
            ("limits=true update=false limit_memory 50; echo starts", "…was not started…: reason"),
            ("limits=false update=true limit_memory 50; echo starts", "starts"),
        ],
    );
}

#[test]
fn only_a_complete_dump_is_stored() {
    let setup = r#"METHOD=dump; SCRIPTS[facts]='grep -x end "$1"'; exec 3>&1
        on_server() { [ $1 != dump ] || eval "$dump"; }
        short_of_room() { :; }
        open_repository() { :; }
        date() { echo 7; }
        with_restic() { printf '%s ' "${*:2:1}" >&3; }
        next_maker() { echo -:0:1:n:m; }
        check_with_restic() { echo check; }
        snapshots() { printf '%s\n' '"backup=7:a:1:1:dump" "made-by=-:0:1:n:m" "short_id":"b"' '"unfinished='$(writer)'-1" "short_id":"c"'; }"#;
    let refusal = "backup.sh: the dump of db has failed or is incomplete, and no backup was stored";
    check(
        setup,
        &[
            (
                "dump='echo end' save",
                "backup tag the backup of db (4 B) is in box\nforget no check has proven…now\ncheck",
            ),
            ("dump='echo cut' save", refusal),
            ("dump='echo end; false' save", refusal),
            ("dump=true save", refusal),
        ],
    );
}

/// restic 0.14 prints these messages.
#[test]
fn a_vanished_file_and_a_passing_lock_do_not_fail_a_backup() {
    let setup = r#"sleep() { :; }
        with_restic() { :; }
        snapshot() {
            if [ -e locked ]; then rm locked; echo 'unable to create lock in backend: repository is already locked by PID 7' >&2; return 1; fi
            printf '%s\n' "error: lstat /a/upload: $cause" 'Warning: at least one source file could not be read' >&2
            return $status
        }
        try() { store_folders mark /a; echo "code $?"; }
        cause='no such file or directory' status=3"#;
    check(
        setup,
        &[
            ("try", "code 0"),
            ("cause='input/output error' try", "…input/output error…code 3"),
            ("status=1 try", "…code 1"),
            ("touch locked; try", "…waiting for another run of restic…code 0"),
            ("touch locked; LOCK_MINUTES=0 try", "…Wait for its end…PID 7…code 1"),
        ],
    );
}

#[test]
fn a_job_that_falls_due_during_a_stopped_copy_runs_afterwards() {
    let setup = r#"CONTAINER=db GRACE=1 OTHER_WRITERS=(tidy.timer)
        docker() { :; }
        systemctl() {
            case $1 in
            is-active) if [[ $2 == *.timer && ! -e stopped ]]; then echo active; else echo inactive; fi ;;
            show) echo "NextElapseUSecRealtime=$(date -u -d "$due" '+%a %F %T UTC')" ;;
            stop) touch stopped ;;
            *) echo "$*" ;;
            esac
        }
        copy() { rm -f stopped; pause_service >/dev/null; resume_service | paste -sd,; }"#;
    check(
        setup,
        &[
            ("due=+1hour copy", "start tidy.timer"),
            ("due=now copy", "start tidy.timer,start --no-block tidy.service"),
        ],
    );
}

#[test]
fn a_copy_that_stops_other_services_waits_for_their_backups() {
    let setup = r#"beside() { # the mode of the other backup
            exec 3>writers.lock && flock "$1" 3
            (exec 3>&-; flock() { [[ " $* " != *' -n '* ]] || command flock "$@"; }; lock_writers; echo locked) | paste -sd,
            exec 3>&-
        }"#;
    let waits = "…waiting for the backup of another service,locked";
    check(
        setup,
        &[("beside -s", "locked"), ("beside -x", waits), ("OTHER_WRITERS=(worker); beside -s", waits)],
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
            ("found now +5minutes '/my place'", ""),
            ("found now +1year '/my place'", "the clock has jumped…"),
            ("found now -3hours /other", ""),
            ("found -3hours now /other", "db has never had a backup"),
        ],
    );
}

#[test]
fn the_notes_of_a_restore_keep_their_lines_and_an_old_restic_is_refused() {
    let setup = r#"mkdir -p $HERE/backups; restic() { echo "restic $number compiled with go"; }"#;
    Node::new().check(
        setup,
        &[
            (
                r"printf 'other\nnote: a\n    b\nother\n    c\nnote: d\n' | notes_in | tr '\0' '|'",
                "a\n    b|d|",
            ),
            ("number=0.14.0 restic_is_usable; number=1.0.0 restic_is_usable", ""),
            (
                "number=0.12.1 restic_is_usable",
                "install.sh: backups need restic 0.14 or later, and this is 0.12.1…",
            ),
            ("mkdir -p $ETC/backups; ACTION=inspect number=0.12.1 restic_is_usable", "note: backups need…"),
        ],
    );
}

#[test]
fn a_repeated_restore_keeps_and_names_the_data_from_before_its_first_attempt() {
    Node::new().check(
        "set_aside() { mkdir $1; record_aside db /srv/db ~/$1; note_aside db /srv/db ~/$1; }",
        &[
            ("set_aside first", "…the earlier data of db is in ~/first, until you remove it…brings it back"),
            (
                "set_aside second",
                "…the earlier data of db is in ~/first…since the interrupted restore is in ~/second…",
            ),
            (
                "rmdir first; set_aside third",
                "…the earlier data of db is in ~/third, until you remove it…brings it back",
            ),
        ],
    );
}

#[test]
fn only_a_repository_that_does_not_exist_counts_as_empty() {
    Node::new().check(
        r#"judge() { lacks_repository "Fatal: unable to open config file: $1" && echo empty; }"#,
        &[
            ("judge 'Lstat: file does not exist'", "empty"),
            ("judge 'stat /srv/db/config: no such file or directory'", "empty"),
            ("judge 'Stat: The specified key does not exist.'", "empty"),
            ("judge 'Stat: The Access Key Id you provided does not exist in our records.'", ""),
            ("judge 'Stat: Access Denied.'", ""),
        ],
    );
}
