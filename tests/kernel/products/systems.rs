//! The installer follows the facts of an operating system.

use std::fs;

use crate::support::examples::{HARDENED, top};
use crate::support::fixtures::haproxy::CLUSTER;
use crate::support::fixtures::products::on;
use crate::support::lab::script;
use crate::support::machine;
use crate::support::machine::Machine;
use crate::support::tools::{program, run};

#[test]
fn enterprise_linux_10_gets_the_modules_of_the_running_kernel_first() {
    let machine = Machine::new();
    machine.lab.node.address("eth0", "10.0.1.10/24");
    let bin = machine.path("bin");
    let node = |os: &str| {
        let out = machine.path(os);
        machine::rendered(&on(os).replace("docker-29", "none"), &[], None, &out);
        out.join("nodes/n-1")
    };
    let (nine, ten) = (node("rocky-9"), node("rocky-10"));
    let asks = |node| machine.done(node, &["--dry-run"]).contains("kernel-modules-extra");
    script(&bin, "modprobe", "#!/bin/bash\n");
    assert!(!asks(&ten));
    script(&bin, "modprobe", "#!/bin/bash\nexit 1\n");
    script(&bin, "dnf", "#!/bin/bash\necho \"dnf $*\" >&2\nexit 1\n");
    assert_eq!([asks(&nine), asks(&ten)], [false, true]);
    let kernel = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap();
    let told = machine.refused(&ten, &[]);
    assert!(told.contains(&format!("dnf -qy install kernel-modules-extra-{kernel}")), "{told}");
    assert!(told.contains("reboot") && !machine.firewall_is_loaded());
}

#[test]
fn selinux_allows_all_ports_only_where_haproxy_runs() {
    let machine = Machine::new();
    machine.lab.node.address("eth0", "10.99.0.21/23");
    let lb = machine::rendered(CLUSTER, &[], None, &machine.out()).with_file_name("lb-1");
    // No package is installed, so a dry run does not look for units.
    script(&machine.path("bin"), "dpkg-query", "#!/bin/bash\n");
    assert!(!fs::read_to_string(lb.with_file_name("db-1").join("node.conf")).unwrap().contains("SELINUX"));
    for (answer, expected) in
        [("echo \"$1 --> off\"", true), ("echo \"$1 --> on\"", false), ("exit 1", false)]
    {
        script(&machine.path("bin"), "getsebool", &format!("#!/bin/bash\n{answer}\n"));
        let told = machine.done(&lb, &["--dry-run", "--force"]);
        assert_eq!(told.contains("setsebool -P haproxy_connect_any on"), expected, "{told}");
    }
}

#[test]
fn an_enabled_ufw_gets_a_note_and_stops_nothing() {
    let machine = Machine::new();
    let node = machine::rendered(HARDENED, &[], None, &machine.out());
    let active =
        |policy| format!("Status: active\nLogging: on (low)\nDefault: {policy} (incoming), allow (outgoing)");
    for (status, expected) in
        [("Status: inactive".to_owned(), false), (active("allow"), false), (active("deny"), true)]
    {
        let ufw = format!("#!/bin/bash\n[ \"$1\" = status ] || kill $PPID\necho '{status}'\n");
        script(&machine.path("bin"), "ufw", &ufw);
        assert_eq!(
            machine.done(&node, &["--dry-run"]).contains("  note: ufw is enabled"),
            expected,
            "{status}"
        );
    }
    machine.done(&node, &["--no-way-back"]);
    run(machine.command("bash").args(["/etc/rancher-gen/iptables/firewall.sh", "start"]));
    assert!(machine.firewall_is_loaded());
}

/// The real apt, with a root folder of its own and no sources.
#[test]
fn apt_waits_for_its_lists_and_reports_other_errors_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let commands = r#"
        set -euo pipefail
        . "$1"
        mkdir -p var/lib/apt/lists/partial var/lib/dpkg var/cache/apt etc/apt
        touch etc/apt/sources.list var/lib/dpkg/status
        mkfifo held
        python3 -c 'import fcntl, signal; f = open("var/lib/apt/lists/lock", "w"); fcntl.lockf(f, fcntl.LOCK_EX); print(flush=True); signal.alarm(120); signal.pause()' >held &
        read -r <held
        sleep() { echo waited; kill $!; wait $! || true; }
        apt_get -qq update
        apt_get -qq unknown 2>&1 || echo "status $?"
    "#;
    fs::write(folder.path().join("apt.conf"), format!("Dir \"{}/\";\n", folder.path().display())).unwrap();
    let printed = run(program("bash")
        .current_dir(folder.path())
        .env("APT_CONFIG", folder.path().join("apt.conf"))
        .args(["-c", commands, "-"])
        .arg(top().join("templates/install/apt.sh")));
    assert!(
        printed.starts_with("waited\n") && printed.ends_with("operation unknown\nstatus 100\n"),
        "{printed}"
    );
}
