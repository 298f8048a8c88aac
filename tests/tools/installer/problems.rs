//! Tables for the list of problems that `status` and the alerts share.

use super::Node;

const SHOW: &str = r#"show() { printf %s "$PROBLEM_LINES" | tr '\t' '|'; }"#;

#[test]
fn services_are_judged_without_quoting_their_output() {
    let setup = r#"INSTALLED_CONTAINERS=web PRESENT_CONTAINERS=web
        judge() { ACTION=status FACTS[web]="id|image|1|$2|||$1|false|0|always|$(date -ud "-$3 sec" +%FT%TZ)|false|"; report_services; report_crashes; show; }"#;
    Node::new().check(
        &format!("{SHOW}\n{setup}"),
        &[
            ("write_file $ETC/health.sh 'exit 0'; judge true 0 600", ""),
            // health.sh succeeds for a stopped container.
            ("judge false 0 600", "problem|service|web|web is not healthy: it ended with exit code 0"),
            (
                "JUST_NOW=500; judge true 1 10",
                "problem|service|web|web is not healthy: it was restarted after a crash",
            ),
            ("judge true 1 600", ""),
            (
                "write_file $ETC/health.sh 'echo wrong password hunter2; exit 1'; judge true 0 600",
                "problem|service|web|web is not healthy: its health check fails",
            ),
        ],
    );
}

#[test]
fn a_job_is_judged_by_its_last_run() {
    let setup = r#"write_file $UNITS/rancher-gen-job@dump.service 'started dump v1'; read_installed
        last() { write_file $JOBS/dump/last "$*"; report_jobs; show; }"#;
    Node::new().check(
        &format!("{SHOW}\n{setup}"),
        &[
            ("report_jobs; show", ""),
            ("last v1 1 0", ""),
            ("last v1 1 10", "problem|job|dump|job dump: its last run ended with exit code 10"),
            ("last v1 1", "…was interrupted…"),
            ("has_timed_out() { :; }; last v1 1 143", "…`time-limit`"),
            ("job_is_running() { :; }; last v1 1", "undecided|job|dump"),
            ("last v0 1 1", ""),
            ("touch $UNITS/rancher-gen-job@dump.timer; last v0 1 1", "…exit code 1"),
            ("job_is_running() { :; }; echo v1 1 7 >$JOBS/dump/previous; last v1 2", "…exit code 7"),
            ("write_file $PAUSED dump; last v1 1 0", "…its timer is stopped…"),
        ],
    );
}

#[test]
fn disks_certificates_the_lock_and_the_watcher_are_checked() {
    let setup = r#"issue() {
        mkdir -p "${1%/*}"
        openssl req -x509 -newkey ed25519 -nodes -keyout /dev/null -subj /CN=a -days "$2" -out "$1" 2>/dev/null
    }"#;
    Node::new().check(&format!("{SHOW}\n{setup}"), &[
        ("FULL_PERCENT=0; check_disks; show", "problem|disk|/|the disk at / is …% full…"),
        (
            r"df() { printf '%s\n' 'Use% IUse% Mounted on' ' 89% - /' ' 90% 1% /a b' ' 90% 1% /a b' '5% 100% /c'; }; check_disks; show",
            "problem|disk|/a b|the disk at /a b is 90% full\nproblem|disk|/c|the disk at /c has used 100% of its inodes",
        ),
        ("issue $CERTIFICATES/db/tls.crt 13; report_details; show", "problem|certificate|db|…only until 2…"),
        ("issue $CERTIFICATES/db/tls.crt 15; report_details; show", ""),
        (
            "listed() { echo ~/haproxy/certs/WILD.pem; }; issue $(listed) 1; check_proxy_certificates; show",
            "problem|certificate|WILD|…",
        ),
        // A placeholder is no valid certificate, whatever its date.
        (
            r#"write_file $ACME "printf 'a.test\tpending\t-\tlog\nb.test\tvalid\t-\t\n'"; report_acme; show; rm $ACME"#,
            "problem|domain|a.test|the certificate of a.test has the state pending",
        ),
        ("write_file $DEPLOYMENT me 99999999999 /; list_problems", "locked"),
        ("write_file $DEPLOYMENT me 1 /; list_problems", ""),
        ("write_history {} 'number=9 result=done'; list_problems | tr '\t' '|'; rm $HISTORY", "deployment|9|done|"),
        ("write_file $ETC/processes/haproxy/settings 'maintenance\ta.test'; sites_in_maintenance; rm -r $ETC/processes", "a.test"),
        (
            "mkdir $ETC/alerts; write_file $UNITS/rancher-gen-alerts.timer; check_watcher; show",
            "problem|alerts|…systemctl start rancher-gen-alerts.timer",
        ),
        (
            "write_file ~/alerts/node.conf WEBHOOK=HOOK; read_lists; SECRET_VALUES[HOOK]=hooks.test/a; alert_urls_are_valid",
            "install.sh: the secret HOOK of `alerts` is not a URL…",
        ),
    ]);
}
