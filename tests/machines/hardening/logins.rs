//! sshd, as a client with a password sees it.

use std::fmt::Write as _;

use super::{SERVER, server};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::examples::{onto, without_docs};
use crate::support::wait::eventually;

const FILE: &str = "services: {idle: {run: [sleep, infinity]}}\n";

/// `admin` deploys, `anna` also has a key, `bert` has only a password, and `upload` has an exception.
/// cloud-init writes such a drop-in.
const USERS: &str = "set -e
    for user in admin anna bert upload; do useradd -m $user; echo $user:correct-horse | chpasswd; done
    for user in admin anna; do cp -r /root/.ssh /home/$user; chown -R $user /home/$user; done
    echo 'admin ALL=NOPASSWD: ALL' >/etc/sudoers.d/admin
    printf 'PasswordAuthentication yes\\nKbdInteractiveAuthentication yes\\n' >/etc/ssh/sshd_config.d/50-cloud-init.conf
    printf 'Match User upload\\nPasswordAuthentication yes\\n' >>/etc/ssh/sshd_config
    systemctl reload ssh";

/// With this drop-in, no key works while the passwords are off.
const BREAK_KEYS: &str = r"set -e; mkdir /etc/systemd/system/ssh.service.d
    echo 'if [ -e /run/rancher-gen-logins/sshd.conf ]; then chmod 0 /home/admin/.ssh; else chmod 700 /home/admin/.ssh; fi' >/root/break
    printf '[Service]\nExecReload=/bin/sh /root/break\n' >/etc/systemd/system/ssh.service.d/break.conf
    systemctl daemon-reload";

fn logs_in(cluster: &Cluster, user: &str, method: &str) -> bool {
    let script = format!(
        "printf '#!/bin/sh\\necho correct-horse\\n' >askpass && chmod +x askpass && SSH_ASKPASS=./askpass SSH_ASKPASS_REQUIRE=force \
         ssh -F ssh_config -o PreferredAuthentications={method} -l {user} 203.0.113.11 true"
    );
    cluster
        .operator
        .command("bash")
        .args(["-c", &script])
        .current_dir(cluster.desk())
        .output()
        .unwrap()
        .status
        .success()
}

fn takes_password(cluster: &Cluster, user: &str) -> [bool; 2] {
    ["password", "keyboard-interactive"].map(|method| logs_in(cluster, user, method))
}

#[test]
fn passwords_end_only_after_a_proof_and_with_consent() {
    let mut cluster = server();
    cluster.run("s1", USERS);
    let file = format!("{SERVER}{FILE}").replace("docker-26", "none");
    eventually("both kinds of passwords", || takes_password(&cluster, "bert") == [true; 2]);

    let refusal = cluster.deploy_fails(&file, "--user admin", "On s1, bert could no longer log in");
    assert_says(&refusal, "--accept password-users");
    cluster.run("s1", "test ! -e /etc/rancher-gen");

    cluster.run("s1", BREAK_KEYS);
    let options = "--user admin --accept password-users";
    cluster.deploy_fails(&file, options, "s1 still accepts passwords, because no new login has proven");
    assert_eq!(takes_password(&cluster, "bert"), [true; 2]);
    cluster.run("s1", "rm -r /etc/systemd/system/ssh.service.d && systemctl daemon-reload");

    // The operator's connection ends before the confirmation, or the power fails.
    let rendered = cluster.desk().join("rendered");
    onto(&without_docs(&file).tree, &rendered);
    let installer = cluster.copy("s1", &rendered);
    cluster.run("s1", &format!("{installer} --logins restrict --way-back 15"));
    assert_eq!(takes_password(&cluster, "bert"), [false; 2]);
    eventually("the timed rollback", || logs_in(&cluster, "bert", "password"));
    assert_says(&cluster.run("s1", &format!("! {installer} --logins confirm 2>&1")), "too late");
    cluster.run("s1", &format!("{installer} --logins restrict"));
    cluster.off("s1");
    cluster.on("s1");
    assert_eq!(takes_password(&cluster, "bert"), [true; 2]);

    let printed = cluster.deploy(&file, options);
    assert_says(&printed, "on s1, bert can no longer log in");
    assert_says(&printed, "turns off ssh passwords except for upload");
    cluster.off("s1");
    cluster.on("s1");
    assert_eq!(takes_password(&cluster, "bert"), [false; 2]);
    assert_eq!(takes_password(&cluster, "upload"), [true, false]);
    assert!(logs_in(&cluster, "anna", "publickey"));
    assert!(cluster.deploy(&file, "--user admin").starts_with("nothing to do"));
    let warning = "sshd accepts the password of upload, because of a `Match` block in /etc/ssh/sshd_config";
    assert_says(&cluster.ends_with(0, "status"), warning);
}

/// Each user has a password and a key, and then a command that runs in the home folder. The last field is true if that costs the login.
const KINDS_OF_USERS: [(&str, &str, bool); 13] = [
    ("plain", "true", false),
    ("umask", "chmod -R g+w .ssh", false),
    ("writable", "chmod o+w .", true),
    ("unreadable", "chown root .ssh/*; chmod 600 .ssh/*", true),
    ("damaged", "sed -i 's/AAAA..../AAAA/' .ssh/authorized_keys", true),
    ("elsewhere", r#"sed -i 's/^/from="192.0.2.9" /' .ssh/authorized_keys"#, true),
    ("expired", r#"sed -i 's/^/expiry-time="20200101" /' .ssh/authorized_keys"#, true),
    (
        "revoked",
        "cp .ssh/authorized_keys /etc/ssh/revoked; block 'User revoked' 'RevokedKeys /etc/ssh/revoked'",
        true,
    ),
    ("keyless", "block 'User keyless' 'PubkeyAuthentication no'", true),
    ("algorithm", "block 'User algorithm' 'PubkeyAcceptedAlgorithms ecdsa-sha2-nistp521'", true),
    ("code", r#"usermod -p '*' code; block 'Group code' "$CODE""#, true),
    ("remote", r#"usermod -p '*' remote; block 'User remote Address 10.9.*,203.0.113.0/24' "$CODE""#, true),
    (
        "excepted",
        r#"usermod -p '*' excepted; block 'User excepted' "$CODE" 'KbdInteractiveAuthentication yes'"#,
        false,
    ),
];

#[test]
fn the_refusal_names_exactly_the_users_whom_sshd_then_rejects() {
    let cluster = server();
    let mut script = r#"set -e; CODE='AuthenticationMethods publickey,keyboard-interactive'
        block() { printf '%s\n' "Match $1" "${@:2}" >>/etc/ssh/sshd_config; }
        echo 'KbdInteractiveAuthentication yes' >/etc/ssh/sshd_config.d/60-codes.conf
        echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/00-provider.conf
        # Otherwise sshd would soon drop each connection of the client that it has rejected.
        echo 'PerSourcePenalties no' >/etc/ssh/sshd_config.d/70-penalties.conf
        sed -i '1i auth sufficient pam_succeed_if.so quiet user in code:remote:excepted' /etc/pam.d/sshd
        "#
    .to_owned();
    for (user, command, _) in KINDS_OF_USERS {
        let _ = writeln!(
            script,
            "useradd -m {user}; echo {user}:correct-horse | chpasswd; cd ~{user}; cp -r /root/.ssh .; chown -R {user}: .; {command}"
        );
    }
    cluster.run("s1", &(script + "systemctl reload ssh"));
    let has_login = |user| logs_in(&cluster, user, "publickey,keyboard-interactive,password");
    for (user, ..) in KINDS_OF_USERS {
        eventually(user, || has_login(user));
    }

    // The provider's file comes before the drop-in, so no step could end the passwords.
    let file = format!("{SERVER}{FILE}").replace("docker-26", "none");
    assert!(!cluster.deploy(&file, "").contains("turns off ssh passwords"));
    let warning = "sshd accepts passwords, because of /etc/ssh/sshd_config.d/00-provider.conf";
    assert_says(&cluster.ends_with(0, "status"), warning);
    cluster.run("s1", "cd /etc/ssh/sshd_config.d && mv 00-provider.conf 01-provider.conf");

    let refusal = cluster.deploy_fails(&file, "", "could no longer log in");
    assert_says(&refusal, "another user owns /home/writable or can write there");
    cluster.deploy(&file, "--accept password-users");
    // The first sentence shortens a long list, so the names come from the indented reasons below it.
    let reasons = refusal.split_once("On s1,").unwrap().1.split_once("Give them a key").unwrap().0;
    let is_named =
        |user: &str| reasons.contains(&format!("/home/{user}")) || reasons.contains(&format!("  {user} "));
    for (user, _, is_locked_out) in KINDS_OF_USERS {
        assert_eq!((is_named(user), !has_login(user)), (is_locked_out, is_locked_out), "{user}\n{refusal}");
    }
    assert!(!cluster.ends_with(0, "status").contains("sshd"));
}

/// Ubuntu starts sshd in this way.
#[test]
fn an_sshd_behind_a_socket_is_restricted_too() {
    let cluster = server();
    cluster.run("s1", USERS);
    cluster.run("s1", "systemctl disable --now ssh.service && systemctl enable --now ssh.socket");
    eventually("both kinds of passwords", || takes_password(&cluster, "anna") == [true; 2]);
    let file = format!("{SERVER}{FILE}").replace("docker-26", "none");
    assert!(!cluster.deploy(&file, "--accept password-users").contains("note:"));
    assert_eq!(takes_password(&cluster, "anna"), [false; 2]);
    assert!(logs_in(&cluster, "anna", "publickey"));
}
