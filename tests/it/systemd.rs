//! The systemd units suit the node's systemd version, and start in order.

use crate::support::examples::{AS_WRITTEN, HARDENED, without_docs};
use crate::support::fixtures::systemd::{modern, settings, two_owners, unit, values};

/// Unit settings with the systemd version that introduced them. Source: systemd's NEWS. 0 means older than on any
/// supported system (CentOS 7 has 219).
const SINCE: [(&str, &str, u16); 54] = [
    ("Unit", "Description", 0),
    ("Unit", "Documentation", 0),
    ("Unit", "Wants", 0),
    ("Unit", "Requires", 0),
    ("Unit", "After", 0),
    ("Unit", "Before", 0),
    ("Unit", "Conflicts", 0),
    ("Unit", "PartOf", 0),
    ("Unit", "OnFailure", 0),
    ("Unit", "DefaultDependencies", 0),
    ("Unit", "AssertPathExists", 218),
    ("Unit", "StartLimitIntervalSec", 230),
    ("Service", "Type", 0),
    ("Service", "LimitNOFILE", 0),
    ("Service", "RemainAfterExit", 0),
    ("Service", "Environment", 0),
    ("Service", "EnvironmentFile", 0),
    ("Service", "ExecStartPre", 0),
    ("Service", "ExecStart", 0),
    ("Service", "ExecReload", 0),
    ("Service", "ExecStop", 0),
    ("Service", "ExecStopPost", 0),
    ("Service", "Restart", 0),
    ("Service", "RestartSec", 0),
    ("Service", "StartLimitInterval", 0),
    ("Service", "TimeoutStartSec", 188),
    ("Service", "SyslogLevel", 0),
    ("Service", "LogLevelMax", 236),
    ("Service", "PrivateTmp", 0),
    ("Service", "NoNewPrivileges", 187),
    ("Service", "RestrictAddressFamilies", 211),
    ("Service", "CapabilityBoundingSet", 0),
    ("Service", "SystemCallFilter", 187),
    ("Service", "SystemCallErrorNumber", 209),
    ("Service", "RestrictRealtime", 231),
    ("Service", "ProtectKernelModules", 232),
    ("Service", "ProtectKernelTunables", 232),
    ("Service", "RestrictNamespaces", 233),
    ("Service", "ProtectHome", 214),
    ("Service", "ProtectSystem", 214),
    ("Service", "PrivateUsers", 232),
    ("Service", "ProtectControlGroups", 232),
    ("Service", "ReadWritePaths", 231),
    ("Service", "LockPersonality", 235),
    ("Service", "ProtectHostname", 242),
    ("Service", "RestrictSUIDSGID", 242),
    ("Service", "ProtectKernelLogs", 244),
    ("Service", "ProtectClock", 245),
    ("Service", "ExecCondition", 243),
    ("Timer", "OnActiveSec", 0),
    ("Timer", "OnBootSec", 0),
    ("Timer", "OnUnitActiveSec", 0),
    ("Timer", "AccuracySec", 209),
    ("Install", "WantedBy", 0),
];

/// Values that came later than their setting.
const VALUES_SINCE: [(&str, &str, u16); 5] = [
    ("ProtectSystem", "full", 214),
    ("ProtectSystem", "strict", 232),
    ("ProtectHome", "tmpfs", 239),
    ("Type", "exec", 240),
    ("Type", "notify-reload", 253),
];

#[test]
fn units_use_only_settings_that_their_systemd_supports() {
    for (text, version) in [(AS_WRITTEN, 219), (HARDENED, 219), (&two_owners(), 219), (&modern(), 252)] {
        let tree = without_docs(text).tree;
        let mut read = 0;
        for (path, unit) in tree.iter().filter(|(path, _)| path.to_string().contains("/systemd/")) {
            read += 1;
            for (section, name, value) in settings(&unit.contents) {
                let row = SINCE.iter().find(|row| (row.0, row.1) == (&*section, &*name));
                let (_, _, since) =
                    row.unwrap_or_else(|| panic!("{path}: no version is known of [{section}] {name}="));
                assert!(
                    *since <= version,
                    "{path}: {name}= is known since {since}, and the node has {version}"
                );
                for (_, of, since) in VALUES_SINCE.iter().filter(|row| row.0 == name && row.1 == value) {
                    assert!(*since <= version, "{path}: {name}={of} is known since {since}");
                }
                // systemd 219 reads lines of 2048 bytes (LINE_MAX), and takes the rest for another line.
                assert!(unit.contents.lines().all(|line| line.len() < 2_048), "{path}");
            }
            // Restart= with Type=oneshot is refused before 244.
            if values(&unit.contents, "Type") == ["oneshot"] {
                assert!(values(&unit.contents, "Restart").is_empty(), "{path}");
            }
            // The setting changed its name and its section with 230.
            let limits =
                settings(&unit.contents).into_iter().filter(|(_, name, _)| name.starts_with("StartLimit"));
            for (section, name, _) in limits {
                let expected = if version < 230 {
                    ("Service", "StartLimitInterval")
                } else {
                    ("Unit", "StartLimitIntervalSec")
                };
                assert_eq!((&*section, &*name), expected, "{path}");
            }
        }
        assert!(read > 15);
    }
}

#[test]
fn no_setting_has_a_trailing_comment() {
    for text in [AS_WRITTEN, HARDENED, &modern(), &two_owners()] {
        let tree = without_docs(text).tree;
        for (path, unit) in tree.iter().filter(|(path, _)| path.to_string().contains("/systemd/")) {
            for (_, name, value) in settings(&unit.contents) {
                let unquoted: String = value.split('\'').step_by(2).collect();
                assert!(!unquoted.contains('#'), "{path}: {name}={value}");
            }
        }
    }
}

#[test]
fn the_firewall_comes_before_the_engine_and_the_engine_before_its_containers() {
    for text in [HARDENED, &modern()] {
        let tree = without_docs(text).tree;
        let firewall = unit(&tree, "rancher-gen-firewall.service");
        assert_eq!(values(firewall, "Before"), ["docker.service"]);
        assert_eq!(values(firewall, "WantedBy"), ["multi-user.target"]);
        // The unit runs only `start`, which schedules no rollback. Stopping it leaves the rules loaded.
        assert_eq!(settings(firewall).iter().filter(|(_, name, _)| name.starts_with("Exec")).count(), 2);
        for name in ["ExecStart", "ExecReload"] {
            assert_eq!(
                values(firewall, name).join(" "),
                "/bin/bash /etc/rancher-gen/iptables/firewall.sh start"
            );
        }
        assert_eq!(values(firewall, "RemainAfterExit"), ["yes"], "or the engine could not require it");
        // The loader runs after the services that would flush its rules, so that its rules come last.
        for other in ["firewalld.service", "iptables.service", "ip6tables.service", "network-online.target"] {
            assert!(values(firewall, "After").contains(&other.to_owned()));
        }
        // Docker does not start without the firewall.
        let drop_in = unit(&tree, "docker.service.d/10-rancher-gen-firewall.conf");
        assert_eq!(values(drop_in, "Requires"), ["rancher-gen-firewall.service"]);
        assert_eq!(values(drop_in, "After"), ["rancher-gen-firewall.service"]);
        for name in ["rancher-gen-person.service", "rancher-gen-rancher-ha.service"] {
            assert_eq!(values(unit(&tree, name), "Requires"), ["docker.service"]);
            assert!(values(unit(&tree, name), "After").contains(&"docker.service".to_owned()));
        }
    }
}

#[test]
fn a_unit_requires_exactly_the_secrets_that_it_uses() {
    let tree = without_docs(HARDENED).tree;
    let of = |name: &str| values(unit(&tree, name), "AssertPathExists");
    assert_eq!(
        of("rancher-gen-person.service"),
        [
            "/var/lib/rancher/etc/server.conf",
            "/var/lib/rancher/etc/secrets.conf",
            "/var/lib/rancher/etc/server/encryption.key"
        ]
    );
    // It removes the containers of static mode, whose file Compose reads only with its secrets.
    let optional = values(unit(&tree, "rancher-gen-person.service"), "EnvironmentFile");
    assert_eq!(optional, ["-/etc/rancher-gen/secrets.env"]);
    assert!(of("rancher-gen-rancher-ha.service").contains(&"/etc/rancher-gen/secrets.env".to_owned()));
    assert_eq!(
        values(unit(&tree, "rancher-gen-rancher-ha.service"), "EnvironmentFile"),
        ["/etc/rancher-gen/secrets.env"]
    );
}
