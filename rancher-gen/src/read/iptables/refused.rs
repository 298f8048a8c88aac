//! Common mistakes in handwritten rules, for which `iptables-restore` refuses the whole file.
//!
//! The list is not complete. `tests/kernel/open_ports.rs` compares it with both back ends of iptables.

use super::options::{Given, Options, Word, all, is_of_protocol, module_of, module_with};
use super::{CHAINS, Note};

const REFUSES: &str = "`iptables-restore` refuses this file";

/// Returns the note for a line that cannot be loaded.
pub(super) fn note(line: usize, reason: &str) -> Note {
    Note { line, text: format!("{REFUSES}: {reason}") }
}

/// Returns whether a note is about a line that cannot be loaded.
pub(in crate::read) fn is_refusal(note: &Note) -> bool {
    note.text.starts_with(REFUSES)
}

/// A rule and its place.
pub(super) struct Written<'r> {
    pub(super) table: &'r str,
    pub(super) chain: &'r str,
    pub(super) words: &'r [Word],
    pub(super) options: &'r Options,
    /// Returns whether an earlier line declares a chain.
    pub(super) is_declared: &'r dyn Fn(&str) -> bool,
}

/// Targets that work only in one table, with the built-in chains in which they work.
const TARGETS: [(&str, &str, &[&str]); 5] = [
    ("DNAT", "nat", &["PREROUTING", "OUTPUT"]),
    ("REDIRECT", "nat", &["PREROUTING", "OUTPUT"]),
    ("SNAT", "nat", &["POSTROUTING", "INPUT"]),
    ("MASQUERADE", "nat", &["POSTROUTING"]),
    ("REJECT", "filter", &["INPUT", "FORWARD", "OUTPUT"]),
];

const WITH_PORTS: [&str; 5] = ["tcp", "udp", "udplite", "sctp", "dccp"];

impl Written<'_> {
    /// Returns the reason why the rule cannot be loaded.
    pub(super) fn refusal(&self) -> Option<String> {
        let given = all(self.words);
        self.chain()
            .or_else(|| self.syntax(&given))
            .or_else(|| self.order(&given))
            .or_else(|| given.iter().find_map(|one| self.value(one)))
            .or_else(|| self.target())
    }

    fn chain(&self) -> Option<String> {
        let Self { table, chain, .. } = self;
        let lacks: &[&str] = match *table {
            "filter" | "security" => &["PREROUTING", "POSTROUTING"],
            "nat" => &["FORWARD"],
            "raw" => &["INPUT", "FORWARD", "POSTROUTING"],
            _ => &[],
        };
        (lacks.contains(chain) && !(self.is_declared)(chain))
            .then(|| format!("table `{table}` has no chain `{chain}`"))
    }

    fn syntax(&self, given: &[Given]) -> Option<String> {
        let is = |word: &Word, text: &str| !word.quoted && word.text == text;
        if self
            .words
            .windows(2)
            .any(|two| two[1].text.starts_with('#') && !two[1].quoted && !two[0].text.starts_with('-'))
        {
            return Some("a comment needs a line of its own".to_owned());
        }
        if self.words.windows(2).any(|two| is(&two[0], "!") && !two[1].text.starts_with('-')) {
            return Some("write `!` before the option, not before its value".to_owned());
        }
        let count = |name: &str| given.iter().filter(|one| one.name == name).count();
        let twice = ["-s", "-d", "-i", "-o", "-p", "-j"].into_iter().find(|name| count(name) > 1);
        let in_module = self.options.modules.iter().find_map(|(_, all)| {
            ["--dport", "--sport"]
                .into_iter()
                .find(|name| all.iter().filter(|one| one.name == *name).count() > 1)
        });
        twice.or(in_module).map(|name| format!("a rule can have only one `{name}`"))
    }

    /// An option is known only after the `-m` or `-p` that loads its module.
    fn order(&self, given: &[Given]) -> Option<String> {
        let mut loaded: Vec<String> = Vec::new();
        for one in given {
            let name = one.name.as_str();
            let has = |modules: &[&str]| loaded.iter().any(|own| modules.contains(&own.as_str()));
            if name == "-m" || name == "-p" || "--match".starts_with(name) || "--protocol".starts_with(name) {
                loaded.extend(one.value().map(|word| module_of(&word.to_ascii_lowercase())));
            } else if let Some(module) = module_with(name).filter(|module| !has(&[module])) {
                return Some(format!("`{name}` needs `-m {module}` before it"));
            } else if matches!(name, "--syn" | "--tcp-flags") && !has(&["tcp"]) {
                return Some(format!("`{name}` needs `-p tcp` before it"));
            } else if is_of_protocol(name)
                && name.ends_with("port")
                && !has(&WITH_PORTS)
                && !has(&["multiport"])
            {
                return Some(format!("`{name}` needs `-p tcp` or `-p udp` before it"));
            }
        }
        self.options.modules.iter().find_map(|(module, all)| match module.as_str() {
            "tcp" | "udp" if self.protocol() != *module => Some(format!("`-m {module}` needs `-p {module}`")),
            "multiport" if !self.has_ports() => Some("`-m multiport` needs `-p tcp` or `-p udp`".to_owned()),
            "multiport" if all.len() > 1 && all.iter().all(|one| one.name.ends_with("ports")) => {
                Some("each list of ports needs its own `-m multiport`".to_owned())
            }
            "hashlimit" if !all.iter().any(|one| one.name.starts_with("--hashlimit-n")) => {
                Some("`-m hashlimit` needs `--hashlimit-name`".to_owned())
            }
            "owner" if matches!(self.chain, "INPUT" | "FORWARD" | "PREROUTING") => {
                Some("`-m owner` works only for outgoing packets".to_owned())
            }
            _ => None,
        })
    }

    fn value(&self, given: &Given) -> Option<String> {
        let (name, chain) = (given.name.as_str(), self.chain);
        let value = given.values.first()?;
        let is_numeric = value.chars().all(|c| c.is_ascii_digit() || ",:-".contains(c));
        let is_range = || {
            let ends: Result<Vec<u16>, _> =
                value.split(':').filter(|end| !end.is_empty()).map(str::parse).collect();
            ends.is_ok_and(|ends| ends.is_sorted())
        };
        let has_list = self.options.modules.iter().any(|(module, _)| module == "multiport");
        Some(match name {
            "--dport" | "--sport" if is_numeric && !has_list && !is_range() => {
                format!(
                    "`{value}` is no port or range; write `FIRST:LAST`, or use `-m multiport {name}s` for a list"
                )
            }
            "--dports" | "--sports" if value.split([',', ':']).count() > 15 => {
                "a list can have 15 ports, and a range takes two of them".to_owned()
            }
            "--state" | "--ctstate" | "--dports" | "--sports" if given.values.len() > 1 => {
                format!("the list after `{name}` cannot contain spaces")
            }
            "-o" if matches!(chain, "INPUT" | "PREROUTING") => format!("`-o` does not work in {chain}"),
            "-i" if matches!(chain, "OUTPUT" | "POSTROUTING") => format!("`-i` does not work in {chain}"),
            "-i" | "-o" if value.len() > 15 => {
                "the name of an interface has at most 15 characters".to_owned()
            }
            "--reject-with" if value == "tcp-reset" && self.protocol() != "tcp" => {
                "`tcp-reset` needs `-p tcp`".to_owned()
            }
            "--to-ports" | "--to-port" if !self.has_ports() && !self.protocol().starts_with("icmp") => {
                "a new port needs `-p tcp` or `-p udp`".to_owned()
            }
            "--to" | "--to-destination" if value.matches(':').count() == 1 && !self.has_ports() => {
                "a new port needs `-p tcp` or `-p udp`".to_owned()
            }
            _ => return None,
        })
    }

    fn target(&self) -> Option<String> {
        let (name, _, goes) = self.options.target.as_ref().filter(|(name, ..)| !(self.is_declared)(name))?;
        // Any other word in capitals can be an extension.
        let is_chain = *goes || name.contains(|c: char| c.is_lowercase() || c == '-');
        if is_chain || matches!(name.as_str(), "ALLOW" | "DENY" | "BLOCK") {
            return Some(format!("`{name}` is neither a target nor a declared chain"));
        }
        if name == "DROP" && self.table == "nat" {
            return Some("`DROP` does not work in table `nat`".to_owned());
        }
        let (_, table, chains) = TARGETS.iter().find(|(own, ..)| own == name)?;
        let is_misplaced =
            self.table != *table || (CHAINS.contains(&self.chain) && !chains.contains(&self.chain));
        is_misplaced.then(|| format!("`{name}` works only in table `{table}`, in {}", chains.join(" and ")))
    }

    fn protocol(&self) -> String {
        let given = self.options.own.iter().find(|own| matches!(own.name.as_str(), "-p" | "--protocol"));
        given.and_then(Given::value).map_or_default(|word| module_of(&word.to_ascii_lowercase()))
    }

    fn has_ports(&self) -> bool {
        WITH_PORTS.contains(&self.protocol().as_str())
    }
}
