//! Tables for the promises of a node, and for images on their way to the disk.

use super::Node;

const SHOW: &str = r#"show() { printf %s "$PROBLEM_LINES" | tr '\t' '|'; }"#;

#[test]
fn a_folder_is_the_recorded_one_or_a_problem() {
    let node = Node::new();
    node.write("installer/data", "db\t~/disk/db\n");
    let setup = r#"ENGINE=none; mountpoint() { [ -e ~/mounted ]; }
        judge() { printf 'db\tdb\t%s\t%s\tunit\n' ~/disk/db "$1" >$ETC/guarded.list; check_data; show; }"#;
    node.check(
        &format!("{SHOW}\n{setup}"),
        &[
            ("mkdir -p $ETC disk/db; touch disk/db/rows; record_data; record_identities; judge own", ""),
            ("mv disk real; judge own", "problem|data|db|the data of db in ~/disk/db is gone…deploy FILE --leave db"),
            ("mkdir -p $ETC/backups/db; ENVIRONMENT=live judge own", "…: rancher-gen restore FILE --environment live db"),
            ("judge member", "…copy from the other members: rancher-gen deploy FILE"),
            ("judge mount", ""),
            ("mkdir -p disk/db; touch disk/db/new; judge own", "problem|data|db|the data of db in … was replaced…"),
            // Patroni replaces the folder of a replica.
            ("judge member", ""),
            ("printf '#a ~/disk\nb ~/disk ext4 noauto\nc ~/dis ext4 nofail\n' >$FSTAB; judge mount", ""),
            ("printf 'a ~/disk/ ext4 nofail' >$FSTAB; judge mount", "…is not mounted…run there: mount ~/disk"),
            (
                "mkdir -p $UNITS/a.target.wants; echo Where=~/disk >$UNITS/a.target.wants/a.mount; FSTAB=none judge mount",
                "…is not mounted…run there: systemctl start ~/disk",
            ),
            // The files below a missing disk never become the data.
            ("record_identities; is_lost ~/disk/db && echo lost", "lost"),
            ("rm -r disk; mv real disk; judge own", ""),
            // An identity with whole seconds.
            (r"sed -i 's/\.[0-9]*\t/\t/' $IDENTITIES; judge own", ""),
            (
                r#"real=$(identity_of disk); stat() { command stat "${@/.9W/W}"; }; [ "$(identity_of disk)" = "$real" ] || echo differs"#,
                "",
            ),
        ],
    );
}

#[test]
fn a_copy_is_the_data_and_a_folder_without_files_has_nothing_to_lose() {
    let node = Node::new();
    node.write("installer/data", "web\t~/disk/uploads\nweb\t~/disk/exports\n");
    node.write("etc/rancher-gen/guard.sh", "");
    node.write("etc/rancher-gen/backups/web/backup.conf", "");
    // The kernel's clock for files advances in steps.
    let setup = r#"ENGINE=none ACCEPTED_COPIES=~/accepted
        states() { echo $(for name in uploads exports; do state_of_data ~/disk/$name ~/disk/$name; done); }
        copy() { rm -rf disk; sleep 0.05; cp "$1" real disk; }
        advice() { check_data; cut -f3,4 <<<"$ADVICE_LINES" | xargs; }"#;
    node.check(
        setup,
        &[
            ("mkdir -p disk/{uploads,exports}; sleep 0.05; touch disk/uploads/1; record_data; record_identities; states", "recorded recorded"),
            ("mv disk real; states; advice", "empty copied\nweb repairs"),
            ("copy -a; states; advice", "copied copied"),
            ("copy -r; states", "replaced copied"),
            // Docker has filled a new volume from an image.
            ("sleep 2; copy -r; touch -d @$(($(date +%s) - 1)) disk/uploads/1; states", "replaced copied"),
            ("copy -a; touch disk/exports/1; accept_files ~/disk/exports ~/disk/exports; states", "copied recorded"),
            ("rm -r disk/exports; states; advice", "copied empty\nweb discards"),
            ("rm -r disk; advice", "web repairs web:~/disk/exports repairs"),
            ("copy -a; accept_files ~/disk/uploads ~/disk/uploads; states; advice", "recorded empty\nweb discards - looks"),
        ],
    );
}

#[test]
fn a_machine_with_another_address_or_id_can_be_a_copy() {
    Node::new().check(
        &format!("{SHOW}\nip() {{ echo \"$HAS\"; }}; judge() {{ check_machine; show; }}; HAS=yes"),
        &[
            ("echo 1 >$MACHINE_ID; record_machine; judge", ""),
            ("HAS='' judge", "problem|machine|-|this machine lacks the address 10.0.0.1…"),
            ("ip() { false; }; judge", ""),
            ("echo 2 >$MACHINE_ID; judge", "problem|machine|-|this machine has another machine-id…"),
            ("HAS=''; record_machine; judge", ""),
        ],
    );
}

#[test]
fn a_container_that_has_the_only_copy_comes_first() {
    let setup = r#"mkdir -p full empty; touch full/rows; judge() { check_containers db /srv/db $1 "db$TAB/srv/db$TAB$2" && echo unreported; show; }"#;
    Node::new().check(
        &format!("{SHOW}\n{setup}"),
        &[
            ("judge recorded empty", "problem|mount|db|db does not see the data…docker restart db"),
            ("judge replaced full", "problem|mount|db|db still has its data…cp -aT full /root/db-data"),
            ("judge empty full", "problem|mount|db|db still has its data…"),
            ("judge empty empty", "unreported"),
            ("judge unmounted full", "unreported"),
        ],
    );
}

#[test]
fn the_firewall_and_the_timers_are_checked() {
    let setup = r#"firewall() { write_file $FIREWALL "printf '%s\n' $(printf '%q ' "$@")"; check_firewall; show; }
        repaired() { WITH_RESULT=yes; write_file $FIREWALL_REPAIRED $(($(date +%s) - $1)); firewall 'IPv4: loaded'; echo "${RESULT_LISTS[problems]:+warns}"; }
        timer() { write_file $UNITS/rancher-gen-$1.timer; systemctl() { echo $STATUS; }; check_timers; show; rm $UNITS/*.timer; }"#;
    Node::new().check(
        &format!("{SHOW}\n{setup}"),
        &[
            ("firewall 'IPv4: loaded' 'IPv6: loaded'", ""),
            (
                "firewall 'IPv4: loaded' 'IPv6: not loaded'",
                "problem|firewall|-|the firewall is not loaded…deploy FILE",
            ),
            ("firewall 'IPv4: loaded, but the jump'", "problem|firewall|-|another program has changed…"),
            ("firewall 'IPv4: loaded' 'open for an update'", ""),
            ("repaired 5", "problem|gap|firewall|the firewall was gone…warns"),
            ("repaired 5000", "warns"),
            ("repaired 90000", ""),
            ("STATUS=active timer acme", ""),
            ("STATUS=inactive timer acme", "…not renewed…systemctl start rancher-gen-acme.timer"),
            ("STATUS=failed timer job@backup-db", "…db gets no backups…"),
            ("write_file $PAUSED backup-db; STATUS=inactive timer job@backup-db", ""),
        ],
    );
}

#[test]
fn kills_for_memory_are_named() {
    let setup = r#"INSTALLED_CONTAINERS=web; FACTS[web]='c0ffee|image'
        killed() { # SECONDS CONSTRAINT GROUP
            line="[ $(($(cut -d. -f1 /proc/uptime) - $1)).5] oom-kill:constraint=CONSTRAINT_$2,nodemask=(null),cpuset=/,mems_allowed=0,oom_memcg=$3,task_memcg=$3,task=x,pid=1,uid=0"
            dmesg() { echo "$line"; }; check_memory_kills; show
        }
        available() { printf 'MemTotal: 1000 kB\nMemAvailable: %s kB\n' $1 >meminfo; dmesg() { :; }; MEMORY_INFO=meminfo check_memory; show; }"#;
    Node::new().check(
        &format!("{SHOW}\n{setup}"),
        &[
            (
                "killed 1 MEMCG /system.slice/docker-c0ffee.scope",
                "problem|memory|web|…web had reached its memory limit…and deploy…there: systemd-cgtop -m -n 1",
            ),
            ("killed 1 NONE /docker/c0ffee", "…the node had no more memory…"),
            ("killed 1 NONE /user.slice", ""),
            ("available 100", ""),
            ("available 99", "problem|memory|-|only 9% of its memory is available…"),
        ],
    );
}

#[test]
fn a_new_term_begins_without_a_remembered_backup() {
    Node::new().check(
        r#"COMPARISONS=~; begin() { record_terms db "$1"; cut -d: -f1-3 $BACKUPS/db/maker; }"#,
        &[
            ("begin a:1:-", "a:1:0"),
            ("echo a:1:7:n:m >$BACKUPS/db/maker; begin 'a:1:- b:1:3'", "a:1:7"),
            ("begin 'a:4:- a:1:7'", "a:4:0"),
        ],
    );
}

#[test]
fn a_container_has_to_run_the_recorded_build() {
    let setup = r#"write_file $ETC/guard.sh; write_file $RUNNING_BUILDS 'web id-1 build-1'; BUILD_OF=([id-2]=build-1 [id-3]=build-3)
        runs() { FACTS[web]="c|shop:1 $1"; check_builds; show; }"#;
    Node::new().check(
        &format!("{SHOW}\n{setup}"),
        &[
            ("runs id-1; runs id-2", ""),
            ("runs id-3", "problem|version|web|web runs another build of shop:1…deploy FILE"),
            ("write_history {} 'number=8 result=done version=5'; runs id-3", "…rollback FILE --to 5"),
            ("write_history {} 'number=8 result=done'; runs id-3", "…: rancher-gen deploy FILE"),
            (
                "write_history {} 'number=9 result=partial rollback-to=5'; runs id-3",
                "…: rancher-gen rollback FILE --to 5",
            ),
            (
                "rm $ETC/guard.sh; WITH_RESULT=yes; runs id-1; echo ${RESULT_LISTS[problems]}",
                "[\"record\"…an earlier release…",
            ),
        ],
    );
}

#[test]
fn after_a_rollback_the_advice_keeps_that_version() {
    let firewall = |line: &str| {
        format!("write_file $FIREWALL 'echo {line}'; check_firewall; echo ${{RESULT_LISTS[problems]}}")
    };
    Node::new().check(
        "WITH_RESULT=yes",
        &[
            ("command_to_install_again", "rancher-gen deploy FILE"),
            (
                "printf 'summary number=9 result=partial rollback-to=5\nhistory {}\n' | write_records; command_to_install_again",
                "rancher-gen rollback FILE --to 5",
            ),
            ("last_deployment number; last_deployment version || tail -n1 $HISTORY", "9\n{}"),
            (&firewall("192.0.2.1 is allowed until the next deployment"), "…exception: rancher-gen rollback FILE --to 5…"),
            (&firewall("a change waits"), "…To finish it: rancher-gen rollback FILE --to 5…"),
        ],
    );
}

#[test]
fn an_image_that_a_power_loss_has_cut_arrives_again() {
    let setup = r#"ENGINE=29; sync_disk_of() { echo synced; }
        docker() {
            case $1 in
            images) echo $IMAGES | xargs -rn1 ;; inspect) echo pulled ;; info) echo ~ ;; save) [ -z "${DAMAGED-}" ] ;;
            esac
        }"#;
    Node::new().check(
        setup,
        &[
            ("IMAGES=old begin_transfer web:1; end_transfer web:1 | uniq; ls $STATE", "synced"),
            // Only the installer was killed.
            ("IMAGES=old begin_transfer; IMAGES='old loaded' discard_cut_transfer | uniq; ls $STATE", "synced"),
            (
                "IMAGES=old begin_transfer web:1; rm $TRANSFER_OF_THIS_BOOT; IMAGES='old loaded' discard_cut_transfer",
                "docker rmi loaded\n  docker rmi pulled",
            ),
            ("begin_transfer; DAMAGED=yes end_transfer web:1", "…docker rmi web:1…a power loss has damaged…"),
            ("forget_cut_transfer; DAMAGED=yes end_transfer web:1 | uniq", "synced"),
        ],
    );
}

#[test]
fn an_image_in_the_store_of_containerd_needs_its_layers() {
    let setup = r#"docker() {
            case $1 in info) echo "$STORE" ;; inspect) printf '%s\n' a b b ;; save) tar -c blobs ;; esac
        }
        with() { mkdir -p blobs/sha256; (cd blobs/sha256; touch "$@"); has_all_layers id && echo whole; }
        STORE='[[driver-type io.containerd.snapshotter.v1]]'"#;
    Node::new().check(
        setup,
        &[
            ("with manifest", ""),
            ("STORE=overlay2 with manifest", "whole"),
            ("with config a", ""),
            ("with b", "whole"),
        ],
    );
}
