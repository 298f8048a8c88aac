//! Kernel parameters of a pool, limits of a host process, and the owners of folders.

use crate::support::cli::assert_says;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::containers::{app, findings};
use crate::support::fixtures::processes::{topology, with_files};

fn lines(text: &str, path: &str) -> Vec<String> {
    let tree = rendered(text).tree;
    let all = tree.get(&format!("nodes/n-1/{path}")).map_or_default(|file| file.contents.to_string());
    all.lines().filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
}

#[test]
fn a_pool_sets_kernel_parameters() {
    let pool = |sysctls: &str| topology(&format!("none, sysctls: {sysctls}"), "");
    for form in
        ["{vm.swappiness: 1, net.ipv4.tcp_rmem: 1 2 3}", "[vm.swappiness=1, net.ipv4.tcp_rmem= 1 2 3]"]
    {
        assert_eq!(lines(&pool(form), "sysctl.conf"), ["vm.swappiness = 1", "net.ipv4.tcp_rmem = 1 2 3"]);
    }
    for wrong in ["{swappiness: 1}", "{wm.swappiness: 1}", "{vm../../x: 1}", "{vm.a b: 1}", "{net.*: 1}"] {
        assert_says(&findings(&pool(wrong)), "is not the name of a kernel parameter");
    }
    assert_says(&findings(&pool(r#"{vm.swappiness: "1\nvm.other = 2"}"#)), "has no valid value");
    for keys in ["image: 'a:1'", "run: a"] {
        let found = findings(&app("29", &format!("{keys}, sysctls: {{vm.swappiness: 1}}")));
        assert_says(&found, "pool, under `nodes`");
    }
}

#[test]
fn a_host_process_has_limits() {
    let limits = "ulimits: {nofile: {soft: 1024, hard: 9000}, memlock: -1}, mem-limit: 1g, cpus: 1.5, \
                  stop-signal: INT, stop-grace-period: 2m";
    let new = topology("none", &format!("  a: {{run: a, placement: n, {limits}}}"));
    let unit = "systemd/rancher-gen-run@a.service";
    assert_says(
        &lines(&new, unit).join(" "),
        "LimitNOFILE=1024:9000 LimitMEMLOCK=infinity MemoryMax=1073741824 CPUQuota=150% KillSignal=SIGINT \
         TimeoutStopSec=120000ms",
    );
    assert_says(
        &lines(&new.edited("debian-12", "centos-7"), unit).join(" "),
        "LimitNOFILE=9000 LimitMEMLOCK=infinity MemoryLimit=1073741824",
    );
    let definition = |text: &str| {
        let tree = rendered(text).tree;
        let settings = file(&tree, "nodes/n-1/processes/a/settings");
        settings.lines().find(|line| line.starts_with("definition")).unwrap().to_owned()
    };
    assert_ne!(definition(&new), definition(&new.edited("9000", "9001")));
    assert_says(&with_files(&new, "", "show one").out, "nofile=1024:9000");
    assert_says(&findings(&app("29", "run: a, cap-drop: NET_ADMIN")), "add a drop-in to `files`");
}

#[test]
fn only_writable_folders_get_an_owner() {
    let volumes = "volumes: ['/srv/a:/a', '/srv/b:/b:ro', 'cc:/c', '/srv:/d', '/run/x.sock:/e', '/etc/f.conf:/f.conf', \
                   '/var/log:/g', '/root/.ssh:/i', '/var/log/app:/h']";
    let folders =
        |keys: &str| lines(&app("29", &format!("image: 'a:1', {volumes}, {keys}")), "installer/folders");
    assert_eq!(folders("user: '5:6'"), ["5:6\t/srv/a\tapp", "5:6\t/var/log/app\tapp"]);
    assert_eq!(folders("user: '5:6', volume-owner: 7")[0], "7:0\t/srv/a\tapp");
    let nested = app("29", "image: 'a:1', user: '5', volumes: ['/srv/a/logs:/b', '/srv/a:/a']");
    assert_eq!(lines(&nested, "installer/folders"), ["5:0\t/srv/a\tapp", "5:0\t/srv/a/logs\tapp"]);
    for keys in ["user: nginx", "user: root", "stdin: false"] {
        assert_eq!(folders(keys), [""; 0], "{keys}");
    }
    for (keys, message) in [
        ("image: 'a:1', volumes: '/srv/a:/a', volume-owner: nginx", "must be a numeric id"),
        ("image: 'a:1', volumes: 'data:/a:ro', volume-owner: 7", "without a writable folder or named volume"),
        ("run: a, volume-owner: 7", "does not work for a host process"),
    ] {
        assert_says(&findings(&app("29", keys)), message);
    }
}

#[test]
fn a_host_process_gets_only_capabilities_that_work_in_its_sandbox() {
    for (keys, message) in [
        ("unit: chrony, cap-add: SYS_TIME", "does not work for the unit of a package"),
        ("run: a, cap-add: [NET_RAW, SYS_MODULE]", "does not work with `SYS_MODULE` in the sandbox"),
        ("run: a, user: nobody, cap-add: SETUID", "can become root on its node"),
        ("run: a, privileged: true, cap-add: SYS_PTRACE", "can become root on its node"),
        ("run: a, cap-add: NET_ADMIN", "can change the node's firewall"),
    ] {
        assert_says(&findings(&app("29", keys)), message);
    }
    let text = app("29", "run: a, user: nobody, listen: 80, cap-add: sys_time");
    let unit = lines(&text, "systemd/rancher-gen-run@app.service");
    for expected in
        ["AmbientCapabilities=CAP_NET_BIND_SERVICE CAP_SYS_TIME", "CapabilityBoundingSet=CAP_SYS_TIME"]
    {
        assert!(unit.iter().any(|line| line == expected), "{unit:?}");
    }
}
