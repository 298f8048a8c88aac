//! The facts of an operating system reach the units, the installer and Terraform.

use crate::support::examples;
use crate::support::examples::rendered;
use crate::support::fixtures::products::{finding, on};

#[test]
fn the_stated_systemd_decides_the_directives() {
    for (version, expected) in [(244, false), (245, true)] {
        let tree = rendered(&on(&format!("Other, systemd: {version}"))).tree;
        let unit = examples::file(&tree, "nodes/n-1/systemd/rancher-gen-firewall.service");
        assert_eq!(unit.contains("ProtectClock"), expected);
    }
    assert_eq!(finding(&on("other"), "version of systemd").id, "missing-key");
    assert_eq!(finding(&on("other, systemd: 218"), "too old").id, "wrong-value");
    assert_eq!(finding(&on("rhel-9, systemd: 252"), "no effect").id, "wrong-value");
}

#[test]
fn docker_before_20_10_needs_cgroup_v1() {
    for (os, has_v1) in
        [("ubuntu-26.04", false), ("alma-10", false), ("other, systemd: 258", false), ("ubuntu-22.04", true)]
    {
        let loads = |engine| rancher_topology::load(&on(os).replace("docker-29", engine)).is_ok();
        assert_eq!(["docker-19.03", "docker-20.10", "none"].map(loads), [has_v1, true, true], "{os}");
    }
}
