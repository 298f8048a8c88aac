//! Tables for the small functions.

use super::Node;

#[test]
fn options_set_the_action_and_its_operands() {
    let setup = r#"show() { read_options "$@"; echo "$ACTION/${OPERANDS[*]-}/$DRY/$DRY_RUN/$LEFT"; }; usage() { echo usage; exit; }"#;
    Node::new().check(
        setup,
        &[
            ("show", "install////"),
            ("show --status", "status//yes//"),
            ("show --moved db '/a b' --dry-run", "moved/db /a b/yes/yes/"),
            ("show --leave a --leave b", "install//// a b"),
            ("show --moved db", "usage"),
            ("show --leave", "usage"),
            ("show --way-back soon", "usage"),
            ("show --root / && live && echo live", "install////\nlive"),
            ("show --root ~/none 2>&1 | tail -n1", "install.sh: --root needs a folder that is there"),
            ("(read_options --leave db --force; store_options); recall_options; echo $LEFT $FORCE", "db yes"),
        ],
    );
}

#[test]
fn files_are_written_whole_and_never_in_a_dry_run() {
    Node::new().check(
        "",
        &[
            ("write_private a/b 'x y' z; stat -c %a a/b; cat a/b; ls a", "600\nx y\nz\nb"),
            ("write_file ./c; wc -c <c", "0"),
            ("append_lines ./d 1; append_lines ./d 2 3; filter_lines ./d sed /2/d; cat d", "1\n3"),
            ("filter_lines ./d sed d; ls d", "ls: cannot access…"),
            ("sync() { false; }; write_file a/b new", "…a/b cannot be written…"),
            ("cat a/b; ls a", "x y\nz\nb"),
            ("DRY=yes; write_file a/b new; filter_lines a/b sed d; run rm a/b; cat a/b", "rm a/b\nx y\nz"),
            (
                "run sh -c 'echo no; false'; echo on",
                "sh -c echo no; false\ninstall.sh: this failed: sh -c echo no; false: no",
            ),
            ("attempt false; echo on", "false\non"),
            (
                "gone() { echo Cannot connect to the Docker daemon; false; }; (attempt gone; echo on); explain_doubt x",
                "gone\nx: Docker does not answer…",
            ),
            ("exec 8>lock; change ls /dev/fd/8", "ls: cannot access…"),
        ],
    );
}

#[test]
fn the_times_of_docker_are_those_of_date() {
    let setup = r#"compare() { to_epoch "$1"; to_utc "$1"; [ "$EPOCH $UTC_TIME" = "$(date -ud "$1" '+%s %F %T')" ] || echo "$1"; }"#;
    Node::new().check(
        setup,
        &[
            ("for day in {1970,2000,2024,2026,2100}-{01-01,02-28,03-01,08-09,12-31} 2028-02-29; do compare ${day}T08:09:59.9Z; done", ""),
            ("compare 0001-01-01T00:00:00Z; compare 2026-06-01T00:30:00+02:00; compare 'Mon 2026-06-01 09:08:00 UTC'", ""),
        ],
    );
}

#[test]
fn a_long_wait_says_what_it_is_for_and_how_to_end_it() {
    let node = Node::new();
    node.write("etc/systemd/system/rancher-gen-job@migrate.service", "");
    node.check(
        "until_announced() { until grep -q waiting out; do sleep 0.05; done; }",
        &[
            // A program that runs on in the background keeps the pipe.
            ("SILENCE=3600; waiting_for x '' eval 'mkfifo go; (exec >&- 2>&-; read -r <go) &' | cat; echo >go", ""),
            ("SILENCE=3600; waiting_for x '' false; echo $?", "1"),
            ("SILENCE=0.1; waiting_for 'the copy' '' until_announced >out; cat out", "waiting for the copy. Ctrl-C ends…"),
            (
                "exec 5>>$LOCK; flock 5; echo 4711 >$LOCK; : >out; (exec 5>&-; lock_installer >out) & until_announced; cat out",
                "…To end it, run on n-1: kill 4711",
            ),
            (
                "systemctl() { echo ActiveState=activating; }; announce_other_run",
                "waiting for the job migrate, …To end it, run on n-1: systemctl stop rancher-gen-job@migrate.service",
            ),
        ],
    );
}

#[test]
fn only_one_deployment_holds_the_lock() {
    Node::new().check(
        r#"as() { read_options --holder "$@"; respect_lock; echo ok; }"#,
        &[
            ("as a --lock", "install.sh: this deployment has lost the lock…"),
            ("as a --inspect --dry-run; as b --inspect --dry-run", "ok\nok"),
            ("as a --inspect; as a --pull", "ok\nok"),
            ("as a --lock --planning; read_lock; echo $LOCK_STATE", "ok\nplanning"),
            ("as a --lock; read_lock; echo $LOCK_STATE", "ok\nchanging"),
            ("as b --inspect", "install.sh: a deployment by a holds the lock…"),
            ("respect_lock", "install.sh: a deployment by a holds the lock…"),
            ("main --holder a --unlock --dry-run; read_lock && echo $LOCK_HOLDER", "a"),
            ("as a --lock --lease 0; as b --inspect", "ok\nok"),
        ],
    );
}

#[test]
fn any_text_is_reported_as_json() {
    let printed = Node::new().run(
        r#"WITH_RESULT=yes; report changed true; report_row data 'a"b' 'c\d' $'e\tf\ng\001'; say '  note: ü' >/dev/null; print_result"#,
    );
    let result: serde_json::Value = serde_json::from_str(printed.strip_prefix("result ").unwrap()).unwrap();
    assert_eq!(
        result,
        serde_json::json!({"changed": true, "data": [["a\"b", "c\\d", "e\tf\ng"]], "notes": ["ü"]})
    );
}

#[test]
fn ranges_names_and_versions_are_compared() {
    Node::new().check(
        r#"is() { if "$@"; then echo yes; else echo no; fi; }; NAMES=('shop_db shop-db db')"#,
        &[
            ("is ranges_overlap 10.0.0.0/16 10.0.255.0/24", "yes"),
            ("is ranges_overlap 10.0.0.0/24 10.0.1.0/24", "no"),
            ("is ranges_overlap fd00::/64 10.0.0.0/8", "no"),
            ("service_of shop_db; service_of web_12; service_of web_x", "shop-db\nweb\nweb_x"),
            ("project_of My.Stack", "rancher-gen-my-stack"),
            ("is has_line $'ab\\nc' a; is has_line $'ab\\nc' c", "no\nyes"),
            ("ENGINE=20.10; apt-cache() { printf 'd | %s | x\\n' 5:20.100.1 20.10.24+dfsg1; }; apt_version d", "20.10.24+dfsg1"),
            ("is has_other_target web/a $'web/a x in\\nweb/b y out\\napi/c z in'", "no"),
            ("is has_other_target web/a $'web/a x in\\nweb/b y in'", "yes"),
            ("mode_of $ETC/x.sh; echo $FILE_MODE; mode_of /etc/profile.d/x.sh; echo $FILE_MODE", "755\n644"),
        ],
    );
}

#[test]
fn a_service_waits_for_its_job_on_any_node() {
    let node = Node::new();
    node.write("installer/jobs.list", "migrate\tv2\tonce\t\nbackup\tv1\tscheduled\t\n");
    node.write("installer/waits.list", "web\tmigrate\tv2\tn-1\nworker\tseed\tv1\tn-2\n");
    node.check(
        "",
        &[
            ("due_jobs; open_waits", "migrate\nweb migrate n-1\nworker seed n-2"),
            ("SUCCEEDED='seed migrate'; open_waits", "web migrate n-1"),
            ("JOB_OPTION=skip-jobs; open_waits", ""),
            ("write_file $JOBS/migrate/succeeded v1 v2; due_jobs; open_waits", "worker seed n-2"),
            ("JOB_OPTION=hold; open_waits", "web migrate n-1\nworker seed n-2"),
        ],
    );
}

#[test]
fn docker_answers_or_lacks_something_or_cannot_tell() {
    let setup = r#"docker() { echo found; printf '%s\n' "${@:2}" >&2; return "$1"; }; ask() { try_docker "$@"; echo "$? $ANSWER"; }"#;
    Node::new().check(
        setup,
        &[
            ("ask 0 'WARNING: Error loading config file'", "0 found"),
            ("ask 1 'WARNING: Error loading config file: unexpected EOF' 'Error: No such container: a'", "1 found"),
            ("ask 1 'Error: No such container: web'", "1 found"),
            ("ask 1 'error: no such object: web'", "1 found"),
            ("ask 1 'Error response from daemon: network web not found'", "1 found"),
            ("ask 125 'flag provided but not defined: -f'", "1 found"),
            ("ask 1 'dial unix /var/run/docker.sock: connect: no such file or directory'", "2"),
            ("ask 1 'Error: No such container: web' 'Cannot connect to the Docker daemon'", "2"),
            ("ask 1 'Error response from daemon: devmapper: Unknown device 1f'", "1 found"),
            ("ask 1 'Error response from daemon: open /var/lib/docker/overlay2/1f/lower: too many open files'", "2"),
            ("ask 137", "2"),
            // The caller ignores the exit code of the subshell.
            ("names=$(ask_docker 1 broken | cat); change echo changed", ""),
            ("explain_doubt test", "test: Docker does not answer…Docker says: broken"),
        ],
    );
}

#[test]
fn old_versions_give_whole_answers() {
    let setup = r#"
docker() {
    for name in "${@:2}"; do
        if [[ $name == gone* ]]; then echo "Error: No such container: $name" >&2 && return 1; fi
        echo "$name"
    done
}
systemctl() { [[ $* != *' Id '* ]] || echo Id=web.service; echo Result=success; [[ $* != *NRestarts* ]]; }
"#;
    Node::new().check(
        setup,
        &[
            ("try_docker inspect a gone b gone2 c; echo $? $ANSWER", "1 a b c"),
            ("try_docker inspect a gone; echo $? $ANSWER", "1 a"),
            ("try_systemd show -p Result -p NRestarts web; echo $? $ANSWER", "0 Result=success"),
            ("systemctl() { false; }; try_systemd show -p Result web; echo $?", "1"),
        ],
    );
}
