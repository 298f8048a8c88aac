//! Narrow options, and the identities of machines, data, images and secrets.

use super::Node;

/// Prints a list of the result.
const LISTED: &str = r#"WITH_RESULT=yes; listed_as() { echo "${RESULT_LISTS[$1]-none}"; }"#;

#[test]
fn an_option_accepts_only_its_own_refusal() {
    let setup = "refused() { for id in ufw edited-files missing-mount ufw; do refuses $id; done; listed_as refusals; }";
    Node::new().check(
        &format!("{LISTED}; {setup}"),
        &[
            ("refused", r#""ufw","edited-files","missing-mount""#),
            ("read_options --accept ufw --accept missing-mount; refused", r#""edited-files""#),
            ("read_options --force; refused", r#""missing-mount""#),
            ("read_options --accept edited", "install.sh: --accept needs one of: edited-files …"),
            ("read_options --accept", "install.sh: --accept needs one of: …"),
            (
                "(read_options --accept ufw; store_options); read_options --accept edited-files; recall_options; refused",
                r#""missing-mount""#,
            ),
            ("for id in $REFUSAL_IDS; do usage 2>&1 | grep -q \"^ *$id \" || echo $id; done", ""),
            ("HERE=$STATE/update/nodes/n; refuses ufw; die no", "install.sh: no\nThe playbook and update.py have no…"),
        ],
    );
}

#[test]
fn a_read_only_mount_needs_a_source() {
    let refusal = "…web mounts ~/site read-only, but it does not exist…--accept missing-mount";
    Node::new().check(
        "NEEDED_CONTAINERS=web; MOUNTS=(web:/site:read-only:~/site)",
        &[
            ("FORCE=yes; check_mounts", refusal),
            ("MOUNTS+=(db:/a:data:~/site-2); check_mounts", refusal),
            ("ACCEPTED=' missing-mount'; check_mounts", "note: web mounts…"),
            ("MOUNTS+=(db:/a:data:~/site); check_mounts", ""),
            ("MOUNTS+=(db:/a:data:~/site/inner); check_mounts", ""),
            ("NEW=('0  ~/site/index.html'); check_mounts", ""),
            ("NEEDED_CONTAINERS=''; check_mounts", ""),
            ("MOUNTS=(web:/a:read-only:volume web:/b:read-only:/var/run/docker.sock); check_mounts", ""),
            ("touch disk.sh; check_mounts || echo later; check_mounts finally", &format!("later{refusal}")),
            ("mkdir site; check_mounts finally", ""),
        ],
    );
}

#[test]
fn a_machine_reports_who_it_is() {
    let setup = r#"PRODUCT_ID=~/uuid; ip() { printf '1: a inet %s x\n' 127.0.0.1/8 10.0.0.1/24 10.9.0.1/32; }
        value() { report_machine; echo "${RESULT[$1]-none}"; }; mkdir -p $STATE/folder $ETC/iptables"#;
    Node::new().check(
        &format!("{LISTED}; {setup}"),
        &[
            (
                "value machine; listed_as addresses; value installed-address",
                "none\n\"10.0.0.1\",\"10.9.0.1\"\nnone",
            ),
            (
                "echo 1 >$MACHINE_ID; for id in a A b; do echo $id >uuid; value machine; done | uniq | wc -l",
                "2",
            ),
            ("echo ADDRESSES=10.0.0.7 >$STATE/folder/node.conf; value installed-address", "\"10.0.0.7\""),
            ("echo ADDRESSES=10.0.0.8 >$ETC/iptables/firewall.conf; value installed-address", "\"10.0.0.8\""),
        ],
    );
}

#[test]
fn data_is_lost_if_an_empty_folder_has_replaced_its_own() {
    let node = Node::new();
    node.write("installer/data", "db\t~/db\n");
    let setup = "state() { report_empty_data; report_lost_data; echo $(listed_as empty-data) $(listed_as lost-data); }";
    let (empty, lost) = (r#""~/db" none"#, r#""~/db" "~/db""#);
    node.check(
        &format!("{LISTED}; {setup}"),
        &[
            ("record_data; record_identities; state", empty),
            ("mkdir -p db/lost+found db/inner; touch db/lost+found/1; record_identities; state", empty),
            ("touch db/inner/rows; state", "none none"),
            ("rm db/inner/rows; refuse_lost_data; state", empty),
            ("mv db disk; state", lost),
            ("mkdir db; write_records <<<installed; state", lost),
            (
                "FORCE=yes; refuse_lost_data",
                "…the data of db in ~/db is gone. To start without it, add: --leave db…",
            ),
            ("refuse_lost_data other; HELD=db refuse_lost_data; ACTION=inspect refuse_lost_data", ""),
            ("touch db/restored; state; rm db/restored", "none none"),
            ("LEFT=' db'; refuse_lost_data; record_data; record_identities; state", empty),
            ("rmdir db; drop_claims ~/db; record_data; state", empty),
        ],
    );
}

#[test]
fn a_volume_is_empty_only_if_that_is_known() {
    Node::new().check(
        r#"volume() { has_no_data v && echo empty; }; docker() { if [[ $SAYS == '"'* ]]; then echo "$SAYS"; else echo "$SAYS" >&2; false; fi; }"#,
        &[
            ("SAYS='Error: No such volume: v' volume", "empty"),
            ("SAYS='Cannot connect to the Docker daemon' volume", ""),
            (r#"SAYS='"Driver": "local", "Mountpoint": "~/run"' volume"#, "empty"),
            (r#"SAYS='"Driver": "local", "Mountpoint": "~"' volume"#, ""),
            (r#"SAYS='"Driver": "local", "Mountpoint": "~/run", "device": ":/nfs"' volume"#, ""),
            ("docker_is_stopped() { true; }; volume", ""),
            ("command() { false; }; volume", "empty"),
        ],
    );
}

#[test]
fn expected_data_holds_its_services_back() {
    let node = Node::new();
    node.write("installer/data", "db\t~/db\ncache\t~/cache\nnew\t~/new\n");
    node.write("installer/needs.list", "db\tdb\nweb\tdb\nnew\tnew\n");
    node.write("installer/jobs.list", "migrate\t1\tonce\tdb\n");
    node.check(
        "NEW=(x); pass() { hold_waiting; record_data >/dev/null; echo $HELD / $(claims | cut -f1); }",
        &[
            ("printf 'expect %s\n' ~/db ~/cache | write_records; pass", "db web / cache new"),
            ("pass; data_missing_for migrate", "db web / cache new\ndb"),
            (
                "report_health || echo fails",
                "not healthy: db: …rancher-gen deploy FILE --leave db\nnot healthy: web: …fails",
            ),
            ("mkdir db; touch db/rows; waits_for_data; rm db/rows", ""),
            ("LEFT=' db'; pass; report_health", "/ db cache new"),
            ("record_expected ~/db; pass", "/ db cache new"),
        ],
    );
}

#[test]
fn a_job_is_due_again_until_it_has_succeeded() {
    let node = Node::new();
    node.write("installer/jobs.list", "migrate\tv2\tonce\t\n");
    node.write("var/lib/rancher-gen/jobs/migrate/succeeded", "v1\nv2\n");
    node.check(
        "",
        &[
            ("due_jobs", ""),
            ("printf 'rerun %s\n' migrate migrate other | write_records; due_jobs", "migrate"),
            (
                "echo v2 >>$JOBS/migrate/succeeded; due_jobs; sed -i s/v2/v1/ installer/jobs.list; due_jobs",
                "",
            ),
            ("write_records <<<rerun", "install.sh: expected `rerun JOB`…"),
        ],
    );
}

#[test]
fn images_are_found_under_the_names_that_docker_lists() {
    Node::new().check(
        "short() { shorten $1; echo $SHORT_NAME $(repository_of $1); }",
        &[
            ("short web", "web:latest web"),
            ("short docker.io/library/redis:7", "redis:7 docker.io/library/redis"),
            ("short host:5000/web", "host:5000/web:latest host:5000/web"),
            ("short host:5000/web:1@sha256:ab", "host:5000/web@sha256:ab host:5000/web"),
            (
                "printf 'build %s\n' 'a 01' 'b 02' 'a 03 a@sha256:4' | write_records; cat pins",
                "b 02\na 03 a@sha256:4",
            ),
            ("write_records <<<'build a'", "install.sh: expected `build IMAGE BUILD…"),
        ],
    );
}

#[test]
fn secrets_are_compared_by_salted_digests() {
    let node = Node::new();
    node.write("etc/rancher-gen/secrets.env", "KEY=first\nUNUSED=x\n");
    node.write("etc/rancher-gen/secrets.env.example", "# as NAME=VALUE\nKEY=\n");
    let setup = r"SECRETS=('person KEY' '- KEY') NEW_SECRETS=~/new
        offer() { echo KEY=$1 >new; load_secrets; report_new_secrets; }
        rotate() { for value; do (offer $value; install_secrets >/dev/null); done; }";
    let sum = node.run(r"printf 'pepper\0KEY\0first\0' | sha256sum | cut -c-8");
    let row = format!(r#"["KEY","{sum}"]"#);
    node.check(
        &format!("{LISTED}; {setup}"),
        &[
            ("offer first; listed_as secret-digests", "none"),
            ("echo pepper >salt; report_installed_secrets; listed_as secret-digests", &row),
            ("rotate second; offer \"'first'\"; listed_as secret-digests", &row),
            ("offer first; listed_as reverted-secrets", "\"KEY\""),
            ("offer third; listed_as reverted-secrets", "none"),
            ("stat -c %a $FORMER_SECRETS; grep first $FORMER_SECRETS", "600"),
            ("rotate first; offer first; listed_as reverted-secrets", "none"),
            ("rotate 1 2 3 4 5 6; offer first; listed_as reverted-secrets", "none"),
        ],
    );
}
