//! Reads the value of a named setting from a command, a variable or a file, in the syntax of any product.

use super::configuration::folded;
use crate::document::{CheckedSetting, Meaning};

/// Returns the value of a setting in a text. The last one counts, but numbered settings form one list, and so do the names
/// of the masters that a Sentinel watches.
pub(super) fn words_of(text: &str, name: &str, row: &CheckedSetting) -> Vec<String> {
    let mut words = Vec::new();
    for line in text.replace("\\\n", " ").lines().map(str::trim).filter(|line| !line.starts_with(['#', ';']))
    {
        let Some(values) = words_after(line, name) else { continue };
        if !name.ends_with('.') && row.holds != Meaning::Shared {
            words.clear();
        }
        if matches!(row.holds, Meaning::Voters | Meaning::Seeds | Meaning::Listener) {
            words.extend(values);
        } else {
            words.extend(values.into_iter().nth(row.word.map_or(0, |position| position.get() - 1)));
        }
    }
    words
}

/// Returns a word after the name of a setting in a line, counted from 0.
pub(crate) fn word_after(line: &str, name: &str, position: usize) -> Option<String> {
    words_after(line, name)?.into_iter().nth(position)
}

/// Returns the words from the name of a setting up to the next option or comment.
fn words_after(line: &str, name: &str) -> Option<Vec<String>> {
    // Redis has addresses such as `-::1`.
    let is_next_option =
        |word: &str| word.starts_with('-') && word.trim_start_matches('-').starts_with(char::is_alphabetic);
    // `1 = rabbit@a` is one entry, and a reference to a secret is one word.
    let rest = after_name(line, name)?.replace(" = ", "=").replace("${{ secret ", "$");
    let words = rest.split([' ', '\t', ',', ';', '&', '"', '\'', '[', ']']).filter(|word| !word.is_empty());
    Some(
        words
            .take_while(|word| !word.starts_with('#') && !is_next_option(word))
            .map(|word| word.trim_end_matches('}').to_owned())
            .collect(),
    )
}

/// Returns the rest of a line after the name of a setting. For a numbered setting, it starts with the number.
fn after_name<'l>(line: &'l str, name: &str) -> Option<&'l str> {
    let wanted = folded(name.trim_start_matches('-'));
    folded(line).match_indices(&wanted).find_map(|(at, _)| {
        let (before, after) = (&line[..at], &line[at + wanted.len()..]);
        // `--name` is no part of `--cluster-name`, nor `node.id` of `my.node.id`. Variables have prefixes.
        let is_start = if name.starts_with('-') {
            before.ends_with('-') && !before.trim_end_matches('-').ends_with(char::is_alphanumeric)
        } else if name.chars().all(|c| c.is_ascii_lowercase()) {
            // A plain word is the end of many other names: `tls-port`, `REDIS_PORT`.
            before.trim_end_matches('-').is_empty() || before.ends_with(" --") || before.ends_with(" -c ")
        } else {
            let prefix = before.rsplit(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default();
            // Bitnami's variables have a second word in front.
            !before.ends_with(|c: char| c.is_alphanumeric() || c == '.')
                && prefix.replace("_CFG_", "_").matches('_').count() <= 1
        };
        // Java has the value directly behind the name: `-Xmx2g`.
        if name.starts_with("-X") {
            return is_start.then_some(after);
        }
        if name.ends_with('.') {
            return (is_start && after.starts_with(|c: char| c.is_ascii_digit())).then_some(after);
        }
        let is_end = after.starts_with([' ', '\t', '=', ':', '"', '\'']);
        (is_start && is_end).then(|| after.trim_start_matches([' ', '\t', '=', ':', '"', '\'']))
    })
}

#[cfg(test)]
mod tests {
    use super::{CheckedSetting, Meaning, words_of};
    use crate::document::OneOrMany;

    #[test]
    fn a_value_is_read_in_every_syntax() {
        for (text, name, holds, expected) in [
            ("KAFKA_CFG_NODE_ID=7", "node.id", Meaning::Id, "7"),
            ("node.id=1\n# node.id=3\nnode.id = 2", "node.id", Meaning::Id, "2"),
            ("etcd --cluster-name a --name b --data-dir /x", "--name", Meaning::Id, "b"),
            ("CONFIG={\"bootstrap_expect\": 3}", "bootstrap_expect", Meaning::Founders, "3"),
            ("JVMFLAGS=-Xms1g -Xmx2g", "-Xmx", Meaning::Memory, "2g"),
            ("port 0\ntls-port 6379", "port", Meaning::Listener, "0"),
            ("CONFLUENT_METRICS_CLUSTER_ID=a", "CLUSTER_ID", Meaning::Shared, ""),
            ("quorum.voters=1@a,\\\n  2@b", "quorum.voters", Meaning::Voters, "1@a 2@b"),
            ("bind 127.0.0.1 -::1 10.0.0.1", "bind", Meaning::Listener, "127.0.0.1 -::1 10.0.0.1"),
            ("my.node.id=1", "node.id", Meaning::Id, ""),
            (
                "--initial-cluster a=http://x,b=http://y --other z",
                "--initial-cluster",
                Meaning::Voters,
                "a=http://x b=http://y",
            ),
            ("ETCD_INITIAL_CLUSTER_STATE=new", "ETCD_INITIAL_CLUSTER", Meaning::Voters, ""),
            ("server.1=a:1\nserver.2 = b:1", "server.", Meaning::Voters, "1=a:1 2=b:1"),
            ("ZOO_SERVER_ID=1", "server.", Meaning::Voters, ""),
        ] {
            let row = CheckedSetting {
                set_by: OneOrMany::default(),
                holds,
                word: None,
                in_clients: OneOrMany::default(),
                unless: OneOrMany::default(),
                role: OneOrMany::default(),
            };
            assert_eq!(words_of(text, name, &row).join(" "), expected, "{text}");
        }
    }
}
