//! Looks for the words of the product table in the command and the environment of a service.

use itertools::Itertools as _;

/// `command` and `environment` as one lowercase text with normalised whitespace.
#[derive(Debug)]
pub(super) struct Words(String);

impl Words {
    /// Joins the words of a command and the variables, each as `NAME=VALUE`.
    pub(super) fn of<'w>(words: impl Iterator<Item = &'w str>) -> Self {
        let words = words.map(|word| normal(if word.is_empty() { "\"\"" } else { word }));
        Self(words.fold(String::new(), |text, word| text + " " + &word))
    }

    /// Returns whether the text contains a word of the table: an option, a setting with its value, or a name prefix.
    ///
    /// `NAME=!VALUE` matches a setting whose values are all different from `VALUE`.
    pub(super) fn contain(&self, word: &str) -> bool {
        let word = normal(word);
        match word.split_once("=!") {
            Some((name, missing)) => self.0.match_indices(&format!("{name}=")).any(|(at, found)| {
                let value = self.0[at + found.len()..].split(' ').next().unwrap_or_default();
                value.split([',', '[', ']', '"', '\'']).all(|one| one != missing)
            }),
            None => self.0.match_indices(&word).any(|(at, _)| {
                starts_there(&self.0[..at], &word) && ends_there(&self.0[at + word.len()..], &word)
            }),
        }
    }
}

/// `consul-server` does not contain the option `-server`.
fn starts_there(before: &str, word: &str) -> bool {
    if word.starts_with('-') {
        return before.trim_end_matches('-').ends_with([' ', '"', '\'']);
    }
    // Elasticsearch has `-Ediscovery.type=single-node`.
    !word.starts_with(char::is_alphanumeric)
        || !before.ends_with(char::is_alphanumeric)
        || before.ends_with(" -e")
}

/// Only a plain name matches as a prefix: `wsrep` matches `wsrep_on`.
fn ends_there(after: &str, word: &str) -> bool {
    let is_whole = (word.starts_with('-') || word.contains('=')) && word.ends_with(char::is_alphanumeric);
    !is_whole || !after.starts_with(|c: char| c.is_alphanumeric() || matches!(c, '-' | '_' | '.' | ','))
}

fn normal(text: &str) -> String {
    let text = text.split_whitespace().join(" ").to_lowercase();
    [":", "=", ","]
        .iter()
        .fold(text, |text, mark| text.replace(&format!(" {mark}"), mark).replace(&format!("{mark} "), mark))
}

#[cfg(test)]
mod tests {
    use super::Words;

    #[test]
    fn words_are_compared_whole() {
        for (words, word) in [
            (&["agent", "-dev"][..], "-dev"),
            (&["agent", "--dev"], "-dev"),
            (&["sh", "-c", "exec consul agent -server -ui"], "-server"),
            (&["agent", "-bootstrap-expect=3"], "-bootstrap-expect"),
            (&["CONSUL_LOCAL_CONFIG={\"server\" : true, \"x\": 1}"], "\"server\":true"),
            (&["-Ediscovery.type=single-node"], "discovery.type=single-node"),
            (&["KAFKA_PROCESS_ROLES=controller"], "ROLES=controller"),
            (&["--wsrep-on=ON"], "wsrep"),
            (&["redis-server", "--save", ""], "--save \"\""),
            (&["redis-server", "--save", "--appendonly", "no"], "--save --"),
            (&["node.roles=data,ingest"], "node.roles=!master"),
            (&["-Enode.roles=[ ]"], "node.roles=!master"),
        ] {
            assert!(Words::of(words.iter().copied()).contain(word), "{words:?}: {word}");
        }
        for (words, word) in [
            (&["agent", "-datacenter=eu-dev"][..], "-dev"),
            (&["VAULT_ADDR=http://vault-dev:8200"], "-dev"),
            (&["agent", "-retry-join=consul-server"], "-server"),
            (&["agent", "-server-port=8300"], "-server"),
            (&["etcd", "--name=gateway"], "gateway start"),
            (&["discovery.type=single-node-x"], "discovery.type=single-node"),
            (&["node.roles=data,master"], "node.roles=!master"),
            (&["node.roles=data, master"], "node.roles=!master"),
            (&["cluster.name=a"], "node.roles=!master"),
            (&["NAME=craft"], "raft"),
        ] {
            assert!(!Words::of(words.iter().copied()).contain(word), "{words:?}: {word}");
        }
    }
}
