//! The real `unattended-upgrades` with a repository of security updates, and the start of a time service.

use std::fs;
use std::net::TcpListener;

use super::{SERVER, server};
use crate::support::cli::assert_says;
use crate::support::webhook::Webhook;

const SERVICES: &str = "
alerts: {webhook: {secret: HOOK}, traffic-to: 'admins:8065'}
services:
  store: {product: etcd, unit: etcd, packages: [etcd-server, etcd-client], health: {probe: {tcp: 2379}}}
  proxy: {unit: haproxy, packages: haproxy}
  engine: {unit: docker}
";

/// The machine looks like a server whose clock is wrong. The stand-in for the time service sets no clock.
const WRONG_CLOCK: &str = r#"set -e
    printf '#!/bin/sh\nexit 1\n' | install /dev/stdin /usr/local/bin/systemd-detect-virt
    printf '#!/bin/bash\n/usr/bin/timedatectl "$@" | sed s/NTPSynchronized=yes/NTPSynchronized=no/; exit $PIPESTATUS\n' | install /dev/stdin /usr/local/bin/timedatectl
    mkdir /etc/systemd/system/systemd-timesyncd.service.d
    printf '%s\n' [Unit] ConditionVirtualization= [Service] Type=simple WatchdogSec=0 BusName= ExecStart= 'ExecStart=/bin/sleep infinity' \
        >/etc/systemd/system/systemd-timesyncd.service.d/stand-in.conf
    systemctl unmask systemd-timesyncd apt-daily.timer apt-daily-upgrade.timer
    systemctl disable apt-daily.timer apt-daily-upgrade.timer"#;

/// Publishes the installed packages again, with a higher version.
const PUBLISH_UPDATES: &str = r#"set -e; mkdir /var/security && cd /var/security
    for package in etcd-server docker.io containerd liblua5.4-0; do
        dpkg-deb -R /var/packages/$package.deb $package && sed -i '/^Version:/s/$/+sec1/' $package/DEBIAN/control
        dpkg-deb -Znone -b $package $package.deb >/dev/null && rm -r $package && dpkg-deb -f $package.deb
        printf 'Filename: %s\nSize: %s\nSHA256: %s\n\n' $package.deb $(stat -c %s $package.deb) $(sha256sum <$package.deb | cut -d' ' -f1)
    done >Packages
    printf 'Origin: Debian\nLabel: Debian-Security\nSuite: stable-security\nCodename: trixie-security\nDate: %s\nSHA256:\n %s %s Packages\n' \
        "$(date -uR)" $(sha256sum <Packages | cut -d' ' -f1) $(stat -c %s Packages) >Release
    echo 'deb [trusted=yes] file:/var/security ./' >>/etc/apt/sources.list
    rm -f /var/lib/apt/periodic/*"#;

const UPDATED: &str = "dpkg-query -W -f '${Package} ${Version}\\n' | awk '/sec1$/ { print $1 }' | xargs";
const RUNNING: &str = "systemctl show -P MainPID etcd docker containerd";

#[test]
fn updates_restart_no_voter_and_a_pending_restart_is_an_alert() {
    let cluster = server();
    let hook = Webhook::new(cluster.operator.inside(|| TcpListener::bind("203.0.113.200:8065").unwrap()));
    fs::write(cluster.desk().join("secrets"), hook.secrets()).unwrap();
    cluster.run("s1", WRONG_CLOCK);
    let file = format!("{SERVER}{SERVICES}");
    cluster.deploy(&file, "--secrets secrets");
    assert_eq!(cluster.run("s1", "timedatectl show -P NTP"), "yes");
    cluster.run(
        "s1",
        "for timer in apt-daily apt-daily-upgrade; do systemctl is-active $timer.timer || exit; done",
    );
    cluster.run("s1", "systemctl stop apt-daily-upgrade.timer");
    assert_says(&cluster.ends_with(1, "status"), "No security update is installed");
    cluster.deploy(&file, "");
    assert!(cluster.deploy(&file, "").starts_with("nothing to do"));
    cluster.watch(&["s1"], 3);
    assert_eq!(hook.texts(), [""; 0]);

    let before = cluster.run("s1", RUNNING);
    cluster.run("s1", PUBLISH_UPDATES);
    cluster.run("s1", "systemctl start apt-daily.service && systemctl start apt-daily-upgrade.service");
    assert_eq!(cluster.run("s1", UPDATED), "liblua5.4-0");
    assert_eq!(cluster.run("s1", RUNNING), before);

    cluster.run("s1", "touch /run/reboot-required");
    cluster.watch(&["s1"], 4);
    let alerts = hook.texts().concat();
    assert_says(&alerts, "s1: an update needs a reboot");
    assert_says(&alerts, "s1: proxy still runs the earlier /usr/lib/");
    assert_says(&alerts, "would restart services: containerd, docker.io, etcd-server");
    assert_says(&alerts, "rancher-gen reboot FILE --upgrade --if-needed");
    assert_says(&cluster.ends_with(0, "status"), "s1: an update needs a reboot");

    cluster.ends_with(0, "reboot --upgrade --if-needed --yes");
    assert_eq!(cluster.run("s1", UPDATED), "containerd docker.io etcd-server liblua5.4-0");
    cluster.watch(&["s1"], 7);
    assert_eq!(hook.texts().concat().matches("RESOLVED").count(), 3, "{:?}", hook.texts());

    // A forgotten machine goes on updating.
    cluster.ends_with(0, "uninstall --yes");
    assert_eq!(cluster.run("s1", "apt-config shell IS_ON APT::Periodic::Unattended-Upgrade"), "IS_ON='1'");
}
