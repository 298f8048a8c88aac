//! sshd, as a client with a password sees it.

use super::{SERVER, server};
use crate::support::cli::assert_says;
use crate::support::cluster::Cluster;
use crate::support::wait::eventually;

const FILE: &str = "services: {idle: {run: [sleep, infinity]}}\n";
const INSTALLER: &str = "/var/lib/rancher-gen/folder/install.sh";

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
    assert_says(
        &cluster.deploy(&file, options),
        "s1 still accepts passwords, because no login without them was proven",
    );
    assert_eq!(takes_password(&cluster, "bert"), [true; 2]);
    cluster.run("s1", "rm -r /etc/systemd/system/ssh.service.d && systemctl daemon-reload");

    // The operator's connection ends before the confirmation, or the power fails.
    cluster.run("s1", &format!("{INSTALLER} --logins restrict --way-back 15"));
    assert_eq!(takes_password(&cluster, "bert"), [false; 2]);
    eventually("the timed rollback", || logs_in(&cluster, "bert", "password"));
    assert_says(&cluster.run("s1", &format!("! {INSTALLER} --logins confirm 2>&1")), "too late");
    cluster.run("s1", &format!("{INSTALLER} --logins restrict"));
    cluster.off("s1");
    cluster.on("s1");
    assert_eq!(takes_password(&cluster, "bert"), [true; 2]);

    assert_says(&cluster.deploy(&file, options), "on s1, bert can no longer log in");
    cluster.off("s1");
    cluster.on("s1");
    assert_eq!(takes_password(&cluster, "bert"), [false; 2]);
    assert_eq!(takes_password(&cluster, "upload"), [true, false]);
    assert!(logs_in(&cluster, "anna", "publickey"));
    assert!(cluster.deploy(&file, "--user admin").starts_with("nothing to do"));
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
