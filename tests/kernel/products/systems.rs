//! The facts of an operating system reach the units, the installer and Terraform.

use crate::support::fixtures::products::on;
use crate::support::lab::script;
use crate::support::machine;
use crate::support::machine::Machine;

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
    let kernel = std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap();
    let told = machine.refused(&ten, &[]);
    assert!(told.contains(&format!("dnf -qy install kernel-modules-extra-{kernel}")), "{told}");
    assert!(told.contains("reboot") && !machine.firewall_is_loaded());
}
