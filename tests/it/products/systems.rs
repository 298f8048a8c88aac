//! The facts of an operating system reach the rendered files and the findings.

use crate::support::edit::Edit as _;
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
        let loads = |engine| rancher_topology::load(&on(os).edited("docker-29", engine)).is_ok();
        assert_eq!(["docker-19.03", "docker-20.10", "none"].map(loads), [has_v1, true, true], "{os}");
    }
}

#[test]
fn a_version_of_docker_without_a_package_is_a_warning() {
    for (os, with, without) in [
        ("debian-12", "20.10 20.10.24 23 29 1.12.6", "19.03 20.10.23"),
        ("debian-13", "26 26.1.5 28 28.1.0 29", "20.10 26.0 26.1.4 27 28.0.4"),
        ("ubuntu-22.04", "20.10 20.10.12 24", "19.03 20.10.7"),
        ("ubuntu-24.04", "24.0 26", "23 25"),
        ("ubuntu-26.04", "29 29.1 29.4.0", "28.5 29.2"),
        ("centos-7", "19.03 26 26.1.4", "27 29"),
        ("rocky-9", "20.10 29", "19.03"),
        ("alma-10", "28", "26"),
        ("rhel-9", "27", "24"),
        ("rhel-10", "28 29", "27 28.3"),
        ("other, systemd: 254", "19.03 29", ""),
    ] {
        for (versions, expected) in [(with, false), (without, true)] {
            for version in versions.split_whitespace() {
                let report =
                    rancher_topology::validate(&on(os).edited("docker-29", &format!("docker-{version}")));
                assert!(report.topology.is_some(), "{os} {version}");
                assert_eq!(
                    report.findings.iter().any(|one| one.id == "engine-package"),
                    expected,
                    "{os} {version}"
                );
            }
        }
    }
    let help = |os, engine| finding(&on(os).edited("docker-29", engine), "no package").help.unwrap();
    assert_eq!(
        help("debian-13", "docker-27"),
        "choose docker-28.1 or later, or the system's own docker-26.1.5"
    );
    assert_eq!(help("centos-7", "docker-27"), "choose docker-19.03 to docker-26.1");
}
