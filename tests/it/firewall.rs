//! The rendered rules suit old versions of iptables.

use crate::support::examples::{HARDENED, without_docs};

/// Features that CentOS 7 lacks, each with the version that introduced it.
///
/// Sources: the release notes of iptables (<https://www.netfilter.org/projects/iptables/>: 1.6.0, 1.6.2) and of ipset
/// (its ChangeLog), `ip6tables-restore(8)` and `iptables(8)` of 1.4.21, systemd's NEWS, bash's CHANGES (4.3 to 5.1), git's
/// and iproute2's man pages of kernel 3.10.
const TOO_NEW: [(&str, &str); 21] = [
    ("iptables-restore -w", "1.6.2"),
    ("iptables-restore --wait", "1.6.2"),
    ("--wait-interval", "iptables 1.6.0"),
    ("-w 1", "iptables 1.6.0: -w takes no seconds before"),
    ("-w 5", "iptables 1.6.0: -w takes no seconds before"),
    ("-m cgroup --path", "iptables 1.6.0"),
    ("--random-fully", "iptables 1.6.2"),
    ("bucketsize", "ipset 7.7"),
    ("initval", "ipset 7.7"),
    ("--wildcard", "ipset 7.4"),
    ("ip -j", "iproute2 4.14"),
    ("ip -br", "iproute2 4.1"),
    ("enable --now", "systemd 220"),
    ("disable --now", "systemd 220"),
    ("systemd-run --wait", "systemd 232"),
    ("--collect", "systemd 236"),
    ("wait -n", "bash 4.3"),
    ("local -n", "bash 4.3"),
    ("declare -n", "bash 4.3"),
    ("mapfile -d", "bash 4.4"),
    ("EPOCHSECONDS", "bash 5.0"),
];

#[test]
fn scripts_and_rules_are_compatible_with_centos_7() {
    let tree = without_docs(HARDENED).tree;
    let mut read = 0;
    for (path, file) in tree.iter() {
        let path = path.to_string();
        if !path.contains("/mgmt-host-1/") || path.contains("compose") {
            continue;
        }
        read += 1;
        for (number, line) in file.contents.lines().enumerate() {
            for (words, since) in TOO_NEW {
                assert!(
                    !line.contains(words),
                    "{path}:{}: {words} is known since {since}\n{line}",
                    number + 1
                );
            }
        }
        if path.ends_with(".sh") {
            old_bash_can_read(&path, &file.contents);
        }
    }
    assert!(read > 10);
}

#[test]
fn the_scripts_of_backups_and_alerts_are_compatible_with_bash_4_2() {
    for name in ["backup/backup.sh.j2", "alerts/watch.sh.j2"] {
        let text = rancher_gen::template::Templates::embedded().render(name, &()).unwrap();
        assert_eq!(TOO_NEW.iter().find(|(words, _)| text.contains(words)), None, "{name}");
        old_bash_can_read(name, &text);
    }
}

/// bash 4.2: no `${x@Q}` (4.4), and under `set -u` an empty array is unset, so it is expanded as `${a[@]+"${a[@]}"}`.
fn old_bash_can_read(path: &str, text: &str) {
    for (number, line) in text.lines().enumerate() {
        let transformed = line.split("${").skip(1).any(|rest| {
            let name: String = rest.chars().take_while(|c| c.is_ascii_alphanumeric() || *c == '_').collect();
            rest[name.len()..].starts_with('@') && !name.is_empty()
        });
        assert!(!transformed, "{path}:{}: ${{x@…}} is known since bash 4.4\n{line}", number + 1);
        for (position, _) in line.match_indices("[@]}\"") {
            let begin = line[..position].rfind("\"${").unwrap();
            let name = &line[begin + 3..position];
            // The keys and the length of an empty array are no error.
            let guarded = name.starts_with(['!', '#']) || line[..begin].ends_with(&format!("${{{name}[@]+"));
            // The array is initialised with elements, or the line is marked `# never empty`.
            let made_full = text.contains(&format!(" {name}=(/")) || text.contains(&format!(" {name}=(s"));
            let never_empty = line.contains("# never empty") || made_full;
            assert!(guarded || never_empty, "{path}:{}: {name} may be empty\n{line}", number + 1);
        }
    }
}
