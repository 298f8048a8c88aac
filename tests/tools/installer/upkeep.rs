//! Tables for the warnings about the operating system.

use super::Node;

const SETUP: &str = r#"WITH_RESULT=yes
    timeout() { "${@:2}"; }
    sshd() { tr , '\n' <<<"Port 22,${SSHD-PasswordAuthentication no},KbdInteractiveAuthentication no"; }
    systemd-detect-virt() { [ -n "${IN_CONTAINER-}" ]; }
    timedatectl() { echo "NTPSynchronized=${SYNCHRONISED-yes}"; }
    apt-get() { :; }
    allow() { mkdir -p $ETC/iptables; echo "-A RANCHER-GEN-HOST $* -m comment --comment ssh -j RETURN" >$ETC/iptables/chains.v4; }
    warnings() { check_upkeep; echo "${RESULT_LISTS[problems]-}"; }"#;

/// The real apt, with lists of its own. `lists PACKAGE INSTALLED ARCHIVE=VERSION...` replaces them.
const APT: &str = r#"unset -f apt-get; export APT_CONFIG=~/apt.conf
    echo "Dir \"~/apt/\"; Dir::State::status \"~/apt/status\"; APT::Sandbox::User \"$(id -un)\";" >$APT_CONFIG
    declare -A RELEASES=([security]='Debian stable-security' [point]='Debian stable' [ubuntu]='Ubuntu noble-updates' [vendor]='Docker stable')
    lists() {
        local entry folder origin suite
        rm -rf ~/apt $KNOWN_UPDATES; mkdir -p ~/apt/{etc/apt/{apt.conf,preferences,sources.list}.d,var/{lib/apt/lists,cache/apt/archives}/partial}
        printf 'Package: %s\nStatus: install ok installed\nVersion: %s\nArchitecture: all\n' $1 $2 >~/apt/status
        for entry in "${@:3}"; do
            folder=~/apt/${entry%=*}; mkdir $folder; read -r origin suite <<<"${RELEASES[${entry%=*}]}"
            printf 'Package: %s\nVersion: %s\nArchitecture: all\nFilename: a.deb\nSize: 1\n' $1 ${entry#*=} >$folder/Packages
            printf 'Origin: %s\nSuite: %s\nDate: Mon, 01 Jan 2024 00:00:00 UTC\nSHA256:\n %s %s Packages\n' $origin $suite \
                $(sha256sum <$folder/Packages | cut -c-64) $(wc -c <$folder/Packages) >$folder/Release
            echo "deb [trusted=yes] file:$folder ./" >>~/apt/etc/apt/sources.list
        done
        apt-get -qq update
    }"#;

#[test]
fn without_ssh_deployments_passwords_are_named_only_on_a_public_port() {
    let warning = "…sshd accepts passwords on port 22…";
    Node::new().check(
        SETUP,
        &[
            ("allow -p tcp --dport 22; SSHD='passwordauthentication yes' warnings", warning),
            ("SSHD='PasswordAuthentication yes' warnings", warning),
            (
                "SSHD='PasswordAuthentication no,UsePAM yes,KbdInteractiveAuthentication yes' warnings",
                warning,
            ),
            ("SSHD='passwordauthentication no,usepam yes' warnings", ""),
            ("SSHD='PasswordAuthentication yes,AuthenticationMethods publickey' warnings", ""),
            ("SSHD='passwordauthentication yes,authenticationmethods publickey password' warnings", warning),
            ("SSHD='passwordauthentication yes,authenticationmethods any' warnings", warning),
            ("SSHD='passwordauthentication yes' HOLDER=deployment warnings", ""),
            ("allow -s 198.51.100.0/24 -p tcp --dport 22; SSHD='passwordauthentication yes' warnings", ""),
            (
                "mkdir -p $KEPT_FOLDER; echo ALLOWS_ONLY_KEYS=yes >$KEPT_FOLDER/node.conf; SSHD='passwordauthentication yes' warnings",
                "…sshd accepts passwords, because…",
            ),
            (
                "SSHD='Passwords yes' warnings",
                "…it is unknown whether sshd accepts passwords…",
            ),
        ],
    );
}

#[test]
fn the_clock_and_security_updates_are_named() {
    let warning = "…update: 1, such as libssl3. To…reboot FILE --upgrade --if-needed…";
    Node::new().check(
        &format!("{SETUP}\n{APT}"),
        &[
            ("lists libssl3 3.1 point=3.1; SYNCHRONISED=no warnings", "…the clock is not synchronised…"),
            ("SYNCHRONISED=no IN_CONTAINER=yes warnings", ""),
            ("lists libssl3 3.1 security=3.2; warnings", warning),
            ("lists libssl3 3.1 security=3.2 point=3.10; warnings", warning),
            ("lists libssl3 3.2 security=3.2 point=3.3; warnings", ""),
            ("lists libssl3 3.2 security=3.1 point=3.3; warnings", ""),
            ("lists selinux-security 1 point=2; warnings", ""),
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
    let setup = r#"TIMESYNCD=~/timesyncd STILL=yes DRY=yes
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
        ],
    );
}

/// A lab compares the other kinds of users with the real sshd.
#[test]
fn only_a_user_who_can_log_in_is_locked_out() {
    let setup = r#"SUDO_USER=admin; mkdir -p $PAM_SETTINGS; printf '%s\n' 'root:hash' 'anna:hash' 'bert:!' >$SHADOW
        getent() { echo "$2:x:1000:1000::$HERE/home:${LOGIN_SHELL-/bin/sh}"; }
        sshd() {
            local passwords=yes
            if [[ $* == *'-oPasswordAuthentication no'* ]]; then passwords=no; fi
            printf '%s\n' 'UsePAM yes' 'PubkeyAuthentication yes' {Password,KbdInteractive}"Authentication $passwords" "${MORE-}"
        }
        decide() { echo "auth required ${MODULE-pam_unix}.so" >$PAM_SETTINGS/sshd; why_locked_out $1 addr=192.0.2.1; }"#;
    let second_factor = "AuthenticationMethods publickey,keyboard-interactive:pam";
    Node::new().check(
        setup,
        &[
            ("decide anna", "anna has no key…"),
            ("MORE='AllowUsers bert' decide anna", ""),
            ("MORE=$'AllowUsers bert\\nAllowUsers an*@10.0.0.1' decide anna", "anna has no key…"),
            ("MORE='PermitRootLogin prohibit-password' decide root", ""),
            ("MORE='PermitRootLogin yes' decide root", "root has no key…"),
            ("decide bert", ""),
            ("MODULE=pam_oath decide bert", "bert has no key…"),
            ("MODULE=pam_oath LOGIN_SHELL=/usr/sbin/nologin decide bert", ""),
            ("decide admin", ""),
            (&format!("MORE='{second_factor}' decide admin"), "admin needs a second factor…"),
            (&format!("MORE='{second_factor}' decide bert"), ""),
            (
                &format!("MORE=$'{second_factor}\\nTrustedUserCAKeys /ca' decide bert"),
                "bert needs a second factor…",
            ),
        ],
    );
}

#[test]
fn a_node_gets_the_drop_in_only_if_that_ends_its_passwords() {
    // Like sshd, the stand-in takes the first of its options.
    let setup = r#"ALLOWS_ONLY_KEYS=yes; : >$SHADOW
        sshd() { [[ ${2-} == *' no' ]] && echo PasswordAuthentication no || echo "PasswordAuthentication ${ON-yes}"; echo KbdInteractiveAuthentication no; }
        decide() {
            rm -rf ~/etc/ssh; mkdir -p ${SSHD_DROP_IN%/*}; printf "$1" >$SSHD_CONFIG; echo PasswordAuthentication=yes >${SSHD_DROP_IN%/*}/${2-50.conf}
            report_logins; echo "${RESULT[restricts-logins]-}"
        }
        mkdir -p ~/etc/ssh; INCLUDE='Include sshd_config.d/*.conf\n'"#;
    let no_include = "note: sshd accepts passwords…begin ~/etc/ssh/sshd_config with: Include…";
    Node::new().check(
        &format!("{SETUP}\n{setup}"),
        &[
            (r#"decide "$INCLUDE""#, "true"),
            (r#"decide "${INCLUDE}PasswordAuthentication yes""#, "true"),
            (r#"ON=no decide "$INCLUDE""#, ""),
            (
                r#"decide "$INCLUDE" 00-provider.conf"#,
                "note: …because of ~/etc/ssh/sshd_config.d/00-provider.conf. sshd reads…",
            ),
            (
                r#"decide "  passwordauthentication yes # ours\n$INCLUDE""#,
                "note: …because of ~/etc/ssh/sshd_config. sshd reads…",
            ),
            ("decide 'Port 22'", no_include),
            (r#"decide "Match User anna\n$INCLUDE""#, no_include),
            ("sshd() { return 255; }; decide ''", "note: it is unknown whether sshd accepts passwords…"),
            ("sshd() { echo Port 22; }; decide ''", "note: it is unknown whether sshd accepts passwords…"),
        ],
    );
}

#[test]
fn a_held_update_is_an_alert_if_the_advised_command_installs_it() {
    let setup = r#"mkdir -p $KEPT_FOLDER ${APT_SETTINGS%/*}; echo ENGINE=26 >$KEPT_FOLDER/node.conf; printf '    "%s";\n' docker etcd >$APT_SETTINGS
        held() { lists "$@"; held_updates; }"#;
    Node::new().check(
        &format!("{SETUP}\n{APT}\n{setup}"),
        &[
            ("held etcd-server 3.5.16-4 security=3.5.16-5", "etcd-server"),
            ("held etcd-server 3.5.16-4 security=3.5.16-5 point=3.5.17-1", "etcd-server"),
            ("held etcd-server 3.5.16-4 point=3.5.17-1", "etcd-server"),
            ("held etcd-server 3.5.16-4 ubuntu=3.5.17-1", "etcd-server"),
            ("held etcd-server 3.5.16-4 point=3.5.16-4 vendor=3.6.0", ""),
            ("held python3-etcd 0.4.5-6 security=0.4.5-7", ""),
            ("held docker.io 26.1.5-9 security=28.2.2-1", ""),
            ("held docker.io 26.1.5-9 security=26.1.5-10 ubuntu=28.2.2-1", "docker.io"),
        ],
    );
}
