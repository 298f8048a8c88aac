//! Tables for the warnings about the operating system.

use super::Node;

const SETUP: &str = r#"WITH_RESULT=yes
    timeout() { "${@:2}"; }
    sshd() { tr , '\n' <<<"port 22,${SSHD-}"; }
    systemd-detect-virt() { [ -n "${IN_CONTAINER-}" ]; }
    timedatectl() { echo "NTPSynchronized=${SYNCHRONISED-yes}"; }
    apt-get() { echo "${UPGRADES-}"; }
    allow() { mkdir -p $ETC/iptables; echo "-A RANCHER-GEN-HOST $* -m comment --comment ssh -j RETURN" >$ETC/iptables/rules.v4; }
    warnings() { check_upkeep; echo "${RESULT_LISTS[problems]-}"; }"#;

#[test]
fn passwords_are_named_only_on_a_public_port() {
    let warning = "…sshd accepts passwords on port 22…";
    Node::new().check(
        SETUP,
        &[
            ("allow -p tcp --dport 22; SSHD='passwordauthentication yes' warnings", warning),
            (
                "SSHD='passwordauthentication no,usepam yes,kbdinteractiveauthentication yes' warnings",
                warning,
            ),
            ("SSHD='passwordauthentication no,usepam yes,kbdinteractiveauthentication no' warnings", ""),
            ("SSHD='passwordauthentication yes,authenticationmethods publickey' warnings", ""),
            ("SSHD='passwordauthentication yes,authenticationmethods publickey password' warnings", warning),
            ("SSHD='passwordauthentication yes' HOLDER=deployment warnings", ""),
            ("allow -s 198.51.100.0/24 -p tcp --dport 22; SSHD='passwordauthentication yes' warnings", ""),
        ],
    );
}

#[test]
fn the_clock_and_security_updates_are_named() {
    let security = "Inst libssl3 [3.0.15-1] (3.0.17-1 Debian-Security:12/stable-security [amd64])";
    let other = "Inst selinux-security [1] (2 Debian:12.9/stable [all])";
    Node::new().check(
        SETUP,
        &[
            ("SYNCHRONISED=no warnings", "…the clock is not synchronised…"),
            ("SYNCHRONISED=no IN_CONTAINER=yes warnings", ""),
            (
                &format!("UPGRADES='{other}\n{security}' warnings"),
                "…update: 1, such as libssl3…reboot FILE --upgrade --if-needed…",
            ),
            (&format!("UPGRADES='{other}' warnings"), ""),
        ],
    );
}

#[test]
fn a_process_with_a_replaced_program_needs_a_reboot() {
    let setup = r#"INSTALLED_PROCESSES=db CONTROL_GROUPS=~/groups PROCESS_FILES=~/processes
        process_setting() { echo db.service; }; property() { echo /db; }
        mkdir -p ~/groups/db ~/processes/8; printf '7\n8\n' >~/groups/db/cgroup.procs
        maps() { echo "1-2 $1 0 08:01 5 $2" >~/processes/8/maps; warnings; runs_replaced_files && echo reboot; }"#;
    Node::new().check(
        &format!("{SETUP}\n{setup}"),
        &[
            (
                "maps r-xp '/usr/bin/postgres (deleted)'",
                "…db still runs the earlier /usr/bin/postgres…\nreboot",
            ),
            (
                "INSTALLED_PROCESSES= COMPOSE=docker maps r-xp '/usr/bin/dockerd (deleted)'",
                "…docker still runs the earlier /usr/bin/dockerd…\nreboot",
            ),
            ("maps r-xp /usr/bin/postgres", ""),
            ("maps r--p '/usr/lib/locale/locale-archive (deleted)'", ""),
            ("maps rwxs '/dev/zero (deleted)'", ""),
        ],
    );
}

#[test]
fn a_time_service_starts_only_where_none_runs() {
    let setup = r#"SYNCHRONISES_CLOCK=yes TIMESYNCD=~/timesyncd STILL=yes DRY=yes
        command() { [ -n "${HAS_CHRONY-}" ]; }
        timedatectl() { if [[ $* == *CanNTP* ]]; then tr , '\n' <<<"$SERVICE"; else echo "NTPSynchronized=${SYNCHRONISED-no}"; fi; }
        decide() { lacks_time_service && echo install; start_time_service; }"#;
    Node::new().check(
        &format!("{SETUP}\n{setup}"),
        &[
            ("SERVICE=CanNTP=no,NTP=no decide", "install\n  timedatectl set-ntp true"),
            ("SERVICE=CanNTP=yes,NTP=no HAS_CHRONY=yes decide", "timedatectl set-ntp true"),
            ("SERVICE=CanNTP=yes,NTP=yes HAS_CHRONY=yes decide", ""),
            ("SERVICE=CanNTP=no,NTP=no HAS_CHRONY=yes decide", ""),
            ("SERVICE=CanNTP=no,NTP=no SYNCHRONISED=yes decide", ""),
            ("SERVICE=CanNTP=no,NTP=no IN_CONTAINER=yes decide", ""),
            ("SERVICE=CanNTP=no,NTP=no SYNCHRONISES_CLOCK= decide", ""),
        ],
    );
}
