//! Tables for the judgement of a service.

use super::Node;

/// `judge RESTARTS STATE SECONDS` checks the container `web`, which started so many seconds ago.
/// `STATE` is `RUNNING|RESTARTING|CODE|POLICY`, and `EVENTS` has the answer of `docker events`.
const JUDGE: &str = r#"
EVENTS=''
docker() { printf "$EVENTS"; }
judge() {
    local started=0001-01-01T00:00:00Z
    if [ "$3" != never ]; then started=$(date -ud "-$3 sec" +%FT%TZ); fi
    FACTS[web]="id|image|1|$1|||$2|$started|false|"
    if looked_well web; then echo healthy; else echo "$WHY"; fi
}
up='true|false|0|always'
"#;

#[test]
fn a_container_is_healthy_if_it_runs_or_is_a_task_that_is_done() {
    Node::new().check(
        JUDGE,
        &[
            ("judge 0 $up 600", "healthy"),
            ("STEADY=500; judge 0 $up 0", "it runs for less than 500 s"),
            (
                "judge 9 'true|true|3|always' 600",
                "it ended with exit code 3, and Docker starts it again and again",
            ),
            ("judge 0 'false|false|0|always' 600", "it ended with exit code 0"),
            ("judge 0 'false|false|0|on-failure' 600", "healthy"),
            ("judge 0 'false|false|0|no' never", "it was not started"),
            (
                "write_file $STOPPED id; judge 0 'false|false|0|no' 600; rm $STOPPED",
                "it was stopped for a copy of its data",
            ),
            ("write_file $ETC/health.sh 'exit 2'; judge 0 'false|false|0|no' 600", "healthy"),
            (
                "write_file $ETC/health.sh 'exit 1'; judge 0 'false|false|0|no' 600",
                "it ended with exit code 0",
            ),
        ],
    );
}

#[test]
fn a_container_that_crashes_every_minute_is_not_healthy_in_between() {
    Node::new().check(
        JUDGE,
        &[
            (
                r"EVENTS='100 start\n160 die\n161 start\n'; judge 2 $up 50",
                "it keeps crashing: after 2 restarts, it has to run for 120 s",
            ),
            (r"EVENTS='100 start\n160 die\n161 start\n'; judge 2 $up 121", "healthy"),
            (r"EVENTS='100 start\n160 die\n161 start\n'; judge 1 $up 50", "healthy"),
            // It crashed at its start until its server was there.
            (r"EVENTS='1 start\n90 die\n100 start\n101 die\n130 start\n'; judge 8 $up 6", "healthy"),
            (r"EVENTS='100 start\n500 die\n501 start\n'; judge 8 $up 6", "healthy"),
            // Docker has forgotten the earlier start.
            (r"EVENTS='160 die\n161 start\n'; judge 2 $up 50", "healthy"),
            (r"EVENTS='160 die\n161 start\n'; judge 3 $up 50", "it keeps crashing…"),
            (r"journalctl() { printf '%s x\n' 10.2 14.5 61.7; }; previous_run_of_unit u", "47"),
        ],
    );
}

#[test]
fn a_busy_container_is_not_restarted_for_its_new_files() {
    // The first `$1` checks end with the command `$2`, and each takes 5 s.
    let setup = r#"
find_outdated() { OUTDATED=web; }
sleep() { :; }
FACT[pid]=1 FACT[health]=''
is_well() { SECONDS=$((SECONDS + 5)) checks=$((checks + 1)); [ "$checks" -gt "$failures" ] || health_of web; }
repair() { checks=0 failures=$1; write_file $ETC/health.sh "$2"; restart_broken; echo end; }
"#;
    Node::new().check(
        setup,
        &[
            ("repair 6 'exit $RANCHER_GEN_TIMEOUT_CODE'", "end"),
            ("repair 99 'exit $RANCHER_GEN_TIMEOUT_CODE'", "docker restart web\nend"),
            ("repair 6 'echo its database does not answer within 5 s; exit 1'", "docker restart web\nend"),
            ("IS_BUSY=yes; repair 6 'exit 1'", "docker restart web\nend"),
        ],
    );
}

#[test]
fn the_container_from_before_the_change_does_not_count() {
    let node = Node::new();
    node.write("systemd/rancher-gen-managed.target", "Wants=rancher-gen-person.service\n");
    node.write("systemd/rancher-gen-person.service", "");
    node.write("systemd/rancher-gen-waiting@person.service", "");
    node.write("start.person.sh", "declare -A waiting=(\n    ['db cache']='web worker'\n)\n");
    // The unit works for three rounds, and the container is `$NEXT` after that.
    let setup = r#"
MODE=managed PATIENCE=3600 HOLDER=x naps=0
read_stacks
sleep() { naps=$((naps + 1)); if [ "$naps" = 9 ]; then SECONDS=$((SECONDS + 9000)); fi; }
systemctl() { if [ "$naps" -lt "${ROUNDS-3}" ]; then echo ActiveState=active; fi; }
journalctl() { echo 'unhealthy: db'; }
look_at() { FACTS[web]="old|image|1|0|||true|false|0|always|2020-01-01T00:00:00Z|false|"; [ "$naps" -lt 3 ] || FACTS[web]=${NEXT-${FACTS[web]}}; }
update() { write_file "$UNFINISHED"; expect_replacements; finish_unless_replacing; (wait_until_healthy web && echo "round $naps") | grep -v waiting.for; ls "$STATE"; }
"#;
    node.check(
        setup,
        &[
            ("update", "round 3"),
            (
                "NEXT='new|image|1|4|||true|true|1|always|2020-01-01T00:00:00Z|false|'; update",
                "…not healthy: web: it ended with exit code 1…:",
            ),
            ("ROUNDS=99; update", "…not healthy: web: it waits for its turn…unhealthy: db\nunfinished"),
        ],
    );
}

#[test]
fn the_output_of_other_programs_is_masked_in_an_action_that_needs_no_secrets() {
    let setup = r#"
write_file "$SECRETS_FILE" TOKEN=correct-horse
leak() { echo refused correct-horse; return 1; }
docker() { leak >&2; }; timeout() { leak; }; journalctl() { [ "$1" = --sync ] || leak; }; ask_api() { leak; }
FACT[pid]=1 FACT[health]=unhealthy
"#;
    Node::new().check(
        setup,
        &[
            ("explain web crashed", "…refused ***"),
            ("run docker start web", "…this failed: docker start web: refused ***…"),
            (
                r#"facts_of() { :; }; FACTS[web]=known
FACT+=([running]=false [restarting]=false [code]=127 [policy]=always [restarts]=0 [started]=2020 [id]=a)
FACT[out_of_memory]=false FACT[error]=$(leak); looked_well web; echo "$WHY""#,
                "it ended with exit code 127: refused ***",
            ),
            (r#"health_of web; echo "$WHY""#, "its health check fails: refused ***"),
            (
                r#"export -f leak; write_file $ETC/health.sh leak; health_of web; echo "$WHY""#,
                "its health check fails: refused ***",
            ),
            ("last_revision() { :; }; PATIENCE=0; wait_for_release app own old 0 1", "…refused ***…"),
            (
                "write_file $SECRETS_FILE 'TOKEN=correct-horse # new'; leak | without_secrets",
                "not shown, because the secrets to mask cannot be read: …on a line of its own",
            ),
            (
                "write_file $SECRETS_FILE OTHER=secret 'TOKEN=correct-horse # new'; job_log migrate 20",
                "not shown, because the secrets to mask cannot be read: …secrets.env:2: …",
            ),
            (
                "write_file $SECRETS_FILE broken; read_secrets $SECRETS_FILE; : | without_secrets; echo end",
                "end",
            ),
            (
                "rm $SECRETS_FILE; read_secrets $SECRETS_FILE; leak | without_secrets",
                "not shown, …secrets.env: it is missing, or this user may not read it",
            ),
        ],
    );
}

#[test]
fn a_value_is_masked_in_each_encoding() {
    let table = include_str!("../../data/masks.tsv").lines().filter(|row| !row.starts_with('#'));
    let quoted = |text: &str| format!("'{}'", text.replace('\'', r"'\''"));
    let mut cases = Vec::new();
    for row in table {
        let [value, text, masked] = row.split('\t').collect::<Vec<_>>()[..] else { panic!("{row}") };
        cases.push((format!("mask_values {} <<<{}", quoted(value), quoted(text)), masked));
    }
    Node::new().check("", &Vec::from_iter(cases.iter().map(|(command, masked)| (command.as_str(), *masked))));
}

#[test]
fn a_dependency_is_explained_if_it_keeps_restarting_or_failed_before_this_run() {
    let setup = r#"
systemctl() {
    case $* in
    *Requires*web) echo Requires=share ;;
    *SubState*share) echo "SubState=$SHARE" ;;
    *) false ;;
    esac
}
journalctl() { [[ $* == *--since* || $* == --sync ]] || echo 'no route'; }
"#;
    let explained = "install.sh: web requires share, which has failed. Its last lines:\n    no route";
    Node::new().check(
        setup,
        &[
            ("SHARE=failed; explain_dependencies web", explained),
            ("SHARE=auto-restart; explain_dependencies web", explained),
            ("SHARE=dead; explain_dependencies web; echo end", "end"),
        ],
    );
}
