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
            ("SSHD=$'passwordauthentication yes\\nauthenticationmethods any' warnings", warning),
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
                "INSTALLED_PROCESSES= INSTALLED_CONTAINERS=web maps r-xp '/usr/bin/dockerd (deleted)'",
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

#[test]
fn a_user_depends_on_a_password_unless_a_key_is_enough() {
    let setup = r#"getent() { echo "$2:x:1000:1000::$HERE/home:/bin/sh"; }
        sshd() {
            local passwords=yes
            if [[ $* == *'-oPasswordAuthentication no'* && -z ${MATCH-} ]]; then passwords=no; fi
            printf '%s\n' 'usepam yes' {password,kbdinteractive}"authentication $passwords" 'authorizedkeysfile .ssh/none %h/%u.keys' "${MORE-}"
        }
        decide() { mkdir -p $HERE/home; echo "${KEY-}" >$HERE/home/$1.keys; if depends_on_password $1; then echo depends; fi; }"#;
    Node::new().check(
        setup,
        &[
            ("decide anna", "depends"),
            ("KEY='ssh-ed25519 AAAA' decide anna", ""),
            ("KEY='# ssh-ed25519 AAAA' decide anna", "depends"),
            (r#"KEY='no-pty,command="exit 142" ssh-ed25519 AAAA' decide anna"#, "depends"),
            ("KEY='ssh-rsa AAAA' MORE='authenticationmethods publickey,keyboard-interactive:pam' decide anna", "depends"),
            ("KEY='ssh-rsa AAAA' MORE='authenticationmethods publickey,password publickey' decide anna", ""),
            ("MATCH=yes decide anna", ""),
            ("MORE='allowusers bert' decide anna", ""),
            ("MORE=$'allowusers bert\\nallowusers an*@10.0.0.1' decide anna", "depends"),
            ("MORE='permitrootlogin without-password' decide root", ""),
            ("MORE='permitrootlogin yes' decide root", "depends"),
        ],
    );
}

#[test]
fn an_sshd_that_cannot_be_restricted_is_a_note() {
    let setup = r#"ALLOWS_ONLY_KEYS=yes; mkdir -p ${SSHD_CONFIG%/*}; : >$SHADOW
        decide() { echo "$1" >$SSHD_CONFIG; report_logins; echo "${RESULT[restricts-logins]-}"; }"#;
    let include = "decide 'Include sshd_config.d/*.conf'";
    Node::new().check(
        &format!("{SETUP}\n{setup}"),
        &[
            (&format!("SSHD='passwordauthentication yes' {include}"), "true"),
            (&format!("SSHD='passwordauthentication no' {include}"), ""),
            ("SSHD='passwordauthentication yes' decide 'Port 22'", "note: sshd keeps its passwords…"),
            ("sshd() { return 255; }; decide ''", "note: it is unknown whether sshd accepts passwords…"),
        ],
    );
}

#[test]
fn a_held_update_is_an_alert_if_the_advised_command_installs_it() {
    let setup = r#"mkdir -p $KEPT_FOLDER ${APT_SETTINGS%/*}; echo ENGINE=26 >$KEPT_FOLDER/node.conf; printf '    "%s";\n' docker etcd >$APT_SETTINGS
        held() { rm -f $KNOWN_UPDATES; UPGRADES="Inst $1 [1] ($2 Debian-Security:13/stable-security [amd64])" held_security_updates; }"#;
    Node::new().check(
        &format!("{SETUP}\n{setup}"),
        &[
            ("held etcd-server 3.5.16-5", "etcd-server"),
            ("held python3-etcd 0.4.5-7", ""),
            ("held docker.io 26.1.5+dfsg1-10", "docker.io"),
            ("held docker.io 28.2.2-0ubuntu1", ""),
        ],
    );
}
