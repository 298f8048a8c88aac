//! Loads the rendered rules and sets with both iptables back ends.

use std::fmt::Write as _;

use rancher_gen::output::{Rendered, Selection, render};
use rancher_gen::template::Templates;

use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED, file, topology};
use crate::support::fixtures::firewall::fleet;
use crate::support::netns::Namespace;
use crate::support::tools::{feed, run};

/// The restore command for each address family and back end.
const RESTORE: [(&str, &str); 4] = [
    ("v4", "iptables-nft-restore"),
    ("v4", "iptables-legacy-restore"),
    ("v6", "ip6tables-nft-restore"),
    ("v6", "ip6tables-legacy-restore"),
];

/// Renders the firewall in the form that the installer loads.
fn firewall(text: &str) -> Rendered {
    let only = Selection { only: vec!["iptables", "install"], node: None };
    render(&topology(text), &Templates::embedded(), &only).unwrap()
}

fn load_sets(namespace: &Namespace, tree: &Rendered) {
    for (path, set) in tree.tree.iter() {
        if path.to_string().ends_with(".ipset") {
            feed(namespace.command("ipset").arg("restore"), &set.contents);
        }
    }
}

#[test]
fn both_back_ends_load_the_rules_of_every_node() {
    let namespace = Namespace::new("files");
    for text in [AS_WRITTEN, HARDENED, &fleet(1), &fleet(300)] {
        let tree = firewall(text);
        load_sets(&namespace, &tree);
        let mut files = 0;
        for (path, rules) in tree.tree.iter() {
            let path = path.to_string();
            // All nodes of the fleet have the same rules, so the first node is enough.
            if path.contains("/node-") && !path.contains("/node-1/") {
                continue;
            }
            for (_, program) in RESTORE.iter().filter(|(family, _)| path.ends_with(&format!(".{family}"))) {
                feed(namespace.command(program).args(["--test", "--noflush"]), &rules.contents);
                feed(namespace.command(program).arg("--noflush"), &rules.contents);
                files += 1;
            }
        }
        assert!(files >= 4);
        run(namespace.command("iptables-nft").args(["-t", "mangle", "-F"]));
        run(namespace.command("iptables-legacy").args(["-t", "mangle", "-F"]));
        if text.contains("fleet") {
            run(namespace.command("ipset").arg("destroy"));
        }
    }
}

#[test]
fn five_thousand_nodes_become_one_complete_set() {
    let namespace = Namespace::new("fleet");
    let tree = firewall(&fleet(5_000));
    let set = file(&tree.tree, "cluster/iptables/rgen-members.ipset");
    feed(namespace.command("ipset").arg("restore"), set);
    for (family, program) in RESTORE {
        feed(
            namespace.command(program).arg("--noflush"),
            file(&tree.tree, &format!("nodes/node-5000/iptables/chains.{family}")),
        );
    }
    let rules = file(&tree.tree, "nodes/node-5000/iptables/chains.v4");
    assert_eq!(rules.matches("--match-set rgen-members src").count(), 2, "{rules}");
    let asked = |address: &str| {
        namespace.command("ipset").args(["-q", "test", "rgen-members", address]).status().unwrap().success()
    };
    // 10.0.1.7 and the 4,999 that follow it.
    for (address, member) in [
        ("10.0.1.6", false),
        ("10.0.1.7", true),
        ("10.0.10.4", true),
        ("10.0.20.142", true),
        ("10.0.20.143", false),
    ] {
        assert_eq!(asked(address), member, "{address}");
    }
}

#[test]
fn a_set_of_five_thousand_addresses_loads() {
    // Every second address, so that no ranges can be merged.
    let namespace = Namespace::new("large");
    let mut pools = String::new();
    for number in 0..5_000_u32 {
        let (third, fourth) = (number / 125, 2 * (number % 125) + 4);
        let _ = write!(
            pools,
            "\n  other-{number}: {{first-address: {{all: 10.0.{third}.{fourth}}}, os: debian-12, engine: docker-24.0, groups: members}}"
        );
    }
    let text = fleet(1)
        .edited("10.0.1.7", "10.0.200.7")
        .edited("\nsecurity-groups:", &format!("{pools}\nsecurity-groups:"));
    let tree = firewall(&text);
    let set = file(&tree.tree, "cluster/iptables/rgen-members.ipset");
    assert_eq!(set.matches("\nadd ").count(), 5_001);
    feed(namespace.command("ipset").arg("restore"), set);
    let list = run(namespace.command("ipset").args(["list", "-t", "rgen-members"]));
    assert!(list.contains("Number of entries: 5001"), "{list}");
}

/// The comments of a rule set as `iptables-save` prints them.
fn comments(saved: &str) -> Vec<String> {
    let mut found = Vec::new();
    for line in saved.lines().filter(|line| line.starts_with("-A RANCHER-GEN-HOST")) {
        let Some((_, rest)) = line.split_once("--comment ") else { continue };
        let mut word = String::new();
        let mut chars = rest.chars();
        let quoted = rest.starts_with('"');
        if quoted {
            chars.next();
        }
        while let Some(c) = chars.next() {
            match c {
                '\\' => word.extend(chars.next()),
                '"' if quoted => break,
                ' ' if !quoted => break,
                c => word.push(c),
            }
        }
        found.push(word);
    }
    found
}

#[test]
fn a_purpose_with_special_characters_round_trips() {
    let purposes = [
        "say \"hello\" 'there'".to_owned(),
        "back\\slash \\\" and \\n".into(),
        "100 % ${HOME} $(id) `id` %i %%".into(),
        "🦀".repeat(50),
        "-j ACCEPT".into(),
        "!".into(),
        "# nothing".into(),
        " blanks at both ends ".into(),
        "COMMIT".into(),
        "*mangle".into(),
        "\u{e9}\u{5d0}\u{4e2d}".into(),
        "\\".into(),
        "\"".into(),
    ];
    let mut rules = String::new();
    for (number, purpose) in purposes.iter().enumerate() {
        let quoted = serde_json::to_string(purpose).unwrap();
        let _ =
            writeln!(rules, "      - {{port: {}/tcp, from: 10.0.0.0/24, purpose: {quoted}}}", number + 100);
        let _ =
            writeln!(rules, "      - {{port: {}/tcp, from: \"fd00::/64\", purpose: {quoted}}}", number + 100);
    }
    let long = "a".repeat(63);
    let text = (fleet(300)
        + &rules
        + &format!("      - {{port: 99/tcp, from: self, purpose: {}}}\n", "🦀".repeat(50)))
        .edited("members", &long);
    let tree = firewall(&text);
    let namespace = Namespace::new("purposes");
    load_sets(&namespace, &tree);
    for (family, program) in RESTORE {
        let rules = file(&tree.tree, &format!("nodes/node-1/iptables/chains.{family}"));
        feed(namespace.command(program).arg("--test"), rules);
        feed(namespace.command(program).arg("--noflush"), rules);
        let saved = run(namespace.command(&program.replace("restore", "save")).args(["-t", "mangle"]));
        let found = comments(&saved);
        let own: Vec<&String> = found.iter().filter(|comment| purposes.contains(comment)).collect();
        assert_eq!(own, purposes.iter().collect::<Vec<_>>(), "{program}\n{saved}");
        if family == "v4" {
            // 200 bytes, ` from ` and the name exceed the comment limit, so the text is cut at a character boundary.
            let cut = found
                .iter()
                .find(|comment| comment.starts_with("🦀") && comment.contains(" from aaa"))
                .unwrap();
            assert!(cut.ends_with("a…") && cut.len() <= 255, "{} {cut}", cut.len());
        }
    }
}
