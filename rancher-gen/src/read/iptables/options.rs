//! Splits a rule into words, and assigns each option to its module.

use rancher_topology::packet::Family;

use super::values;

/// A word of a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Word {
    pub(super) text: String,
    /// A quoted word is always a value, even if it looks like an option.
    pub(super) quoted: bool,
}

impl Word {
    /// Returns the family that this word restricts a rule to, if any.
    pub(super) fn family(&self) -> Option<Family> {
        if self.quoted { None } else { family(&self.text) }
    }
}

fn family(name: &str) -> Option<Family> {
    match name {
        "-4" | "--ipv4" => Some(Family::V4),
        "-6" | "--ipv6" => Some(Family::V6),
        _ => None,
    }
}

/// Splits a line into words. Double quotes protect spaces, and a backslash inside them escapes one character.
pub(super) fn words(line: &str) -> Result<Vec<Word>, &'static str> {
    let mut words = Vec::new();
    let mut chars = line.chars().peekable();
    loop {
        while chars.next_if(|c| c.is_whitespace()).is_some() {}
        let mut word = Word { text: String::new(), quoted: false };
        if chars.peek().is_none() {
            return Ok(words);
        }
        while let Some(c) = chars.next_if(|c| !c.is_whitespace()) {
            if c != '"' {
                word.text.push(c);
                continue;
            }
            word.quoted = true;
            loop {
                match chars.next() {
                    Some('"') => break,
                    Some('\\') => word.text.extend(chars.next()),
                    Some(c) => word.text.push(c),
                    None => return Err("a quote is not closed"),
                }
            }
        }
        words.push(word);
    }
}

/// The options of a rule, in its order.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Options {
    /// The families that the rule is restricted to. Empty means any.
    pub(super) families: Vec<Family>,
    /// The options that belong to no module.
    pub(super) own: Vec<Given>,
    /// The match modules with their options. An implicit protocol match is listed under the protocol's name.
    pub(super) modules: Vec<(String, Vec<Given>)>,
    /// The target's name and options, and true for a goto (`-g`).
    pub(super) target: Option<(String, Vec<Given>, bool)>,
}

/// An option with its values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Given {
    pub(super) negated: bool,
    /// The name as written: `--dport`.
    pub(super) name: String,
    pub(super) values: Vec<String>,
}

impl Given {
    /// Returns true if the next word is always a value: `iptables-save` prints `--comment -j` without quotes.
    fn awaits_text(&self) -> bool {
        const TEXTS: [&str; 23] = [
            "-i",
            "--in-interface",
            "-o",
            "--out-interface",
            "--comment",
            "--log-prefix",
            "--nflog-prefix",
            "--ulog-prefix",
            "--string",
            "--hex-string",
            "--helper",
            "--led-trigger-id",
            "--selctx",
            "--name",
            "--hashlimit-name",
            "--label",
            "--rateest-name",
            "--rateest",
            "--rateest1",
            "--rateest2",
            "--nfacct-name",
            "--path",
            "--genre",
        ];
        self.values.is_empty() && TEXTS.contains(&self.name.as_str())
    }

    fn is_port_list(&self) -> bool {
        let is_port =
            matches!(self.name.as_str(), "--sport" | "--dport" | "--source-port" | "--destination-port");
        is_port && self.value().is_some_and(|ports| ports.contains(','))
    }

    /// The only value.
    pub(super) fn value(&self) -> Option<&str> {
        match self.values.as_slice() {
            [only] => Some(only),
            _ => None,
        }
    }
}

impl std::fmt::Display for Given {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(if self.negated { "! " } else { "" })?;
        f.write_str(&self.name)?;
        self.values.iter().try_for_each(|value| write!(f, " {value}"))
    }
}

/// Returns true for an option of iptables itself.
fn is_own(name: &str) -> bool {
    matches!(
        name,
        "-s" | "--source"
            | "--src"
            | "-d"
            | "--destination"
            | "--dst"
            | "-i"
            | "--in-interface"
            | "-o"
            | "--out-interface"
            | "-p"
            | "--protocol"
            | "-f"
            | "--fragment"
            | "-c"
            | "--set-counters"
    )
}

impl Options {
    pub(super) fn of(words: &[Word]) -> Self {
        let mut options = Self::default();
        // An option belongs to the match or target that was named last, unless only the other one has it.
        let mut follows_target = false;
        // The module of the last `-m`. A protocol's module can come after it without one.
        let mut named = None;
        for mut given in all(words) {
            // The `policy` module has a separate `--proto` option.
            let is_other = options.modules.last().is_none_or(|(module, _)| module != "policy");
            if let Some(name) = whole(&given.name).filter(|_| is_other) {
                name.clone_into(&mut given.name);
            }
            if let Some(family) = family(&given.name) {
                options.families.push(family);
                continue;
            }
            match given.name.as_str() {
                "-m" | "--match" => {
                    follows_target = false;
                    named = Some(options.modules.len());
                    options.modules.push((given.values.first().cloned().unwrap_or_default(), Vec::new()));
                }
                "-j" | "--jump" | "-g" | "--goto" => {
                    follows_target = true;
                    let goes = given.name == "-g" || given.name == "--goto";
                    options.target =
                        Some((given.values.first().cloned().unwrap_or_default(), Vec::new(), goes));
                }
                name if is_own(name) => options.own.push(given),
                name if is_of_protocol(name) => match options.modules.last_mut() {
                    // Here `--dport` abbreviates `--dports`.
                    Some((module, of_module)) if module == "multiport" && given.is_port_list() => {
                        of_module.push(Given { name: format!("{}s", given.name), ..given });
                    }
                    _ => options.of_protocol(given),
                },
                _ => {
                    if let Some((_, of_target, _)) = &mut options.target
                        && is_of_target(&given.name).unwrap_or(follows_target)
                    {
                        of_target.push(given);
                    } else if let Some(position) = options.owner_of(&given).or(named) {
                        options.modules[position].1.push(given);
                    } else {
                        options.of_protocol(given);
                    }
                }
            }
        }
        options
    }

    /// Returns the position of the last module that a common option belongs to.
    fn owner_of(&self, given: &Given) -> Option<usize> {
        let module = module_with(&given.name)?;
        self.modules.iter().rposition(|(name, _)| name == module)
    }

    /// Returns the match option that also sets the packet's mark, if any (`net/netfilter/xt_socket.c`).
    pub(super) fn marks(&self) -> Option<String> {
        let all = self.modules.iter().flat_map(|(_, given)| given);
        all.map(|given| &given.name)
            .find(|name| name.len() > 3 && "--restore-skmark".starts_with(*name))
            .cloned()
    }

    /// Returns an unknown option that may be the rule's missing target, such as `-jDROP`.
    pub(super) fn may_have_target(&self) -> Option<String> {
        let (_, given) = self.modules.iter().find(|(name, _)| name.is_empty())?;
        given.first().filter(|_| self.target.is_none()).map(ToString::to_string)
    }

    /// Adds an option to the protocol's module. It may follow options of other modules or of the target, because
    /// `getopt` tries all loaded modules.
    fn of_protocol(&mut self, given: Given) {
        let protocol = self.own.iter().find(|own| matches!(own.name.as_str(), "-p" | "--protocol"));
        let protocol = protocol.and_then(|own| own.values.first()).map_or_default(|word| module_of(word));
        let is_named = |(name, _): &&mut (String, Vec<Given>)| PROTOCOLS.contains(&name.as_str());
        match self.modules.iter_mut().rfind(is_named) {
            Some((_, of_module)) => of_module.push(given),
            None => self.modules.push((protocol, vec![given])),
        }
    }
}

/// Returns true for a common option of targets, and false for a common option of matches.
fn is_of_target(name: &str) -> Option<bool> {
    const OF_TARGETS: [&str; 7] =
        ["--to-", "--reject-with", "--log-", "--nflog-", "--set-mark", "--set-xmark", "--notrack"];
    const OF_MATCHES: [&str; 9] = [
        "--comment",
        "--state",
        "--ctstate",
        "--dports",
        "--sports",
        "--limit",
        "--match-set",
        "--src-range",
        "--dst-range",
    ];
    let is_among = |prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
    is_among(&OF_TARGETS).then_some(true).or_else(|| is_among(&OF_MATCHES).then_some(false))
}

/// Returns the module of a common option that no other module has.
pub(super) fn module_with(option: &str) -> Option<&'static str> {
    Some(match option {
        "--state" => "state",
        "--ctstate" => "conntrack",
        "--dports" | "--sports" | "--ports" | "--destination-ports" | "--source-ports" => "multiport",
        "--comment" => "comment",
        "--limit" | "--limit-burst" => "limit",
        "--src-range" | "--dst-range" => "iprange",
        "--mac-source" => "mac",
        "--match-set" => "set",
        _ if option.starts_with("--hashlimit-") => "hashlimit",
        _ if option.starts_with("--connlimit-") => "connlimit",
        _ => return None,
    })
}

/// Returns the module for a protocol name or number.
pub(super) fn module_of(word: &str) -> String {
    let name = match values::protocol(word) {
        Some(1) => "icmp",
        Some(6) => "tcp",
        Some(17) => "udp",
        Some(33) => "dccp",
        Some(58) => "icmp6",
        Some(132) => "sctp",
        Some(136) => "udplite",
        _ => word,
    };
    name.to_owned()
}

/// The modules of protocols.
const PROTOCOLS: [&str; 9] =
    ["tcp", "udp", "udplite", "sctp", "dccp", "icmp", "icmp6", "icmpv6", "ipv6-icmp"];

/// Returns true for an option that only protocol modules have.
pub(super) fn is_of_protocol(name: &str) -> bool {
    matches!(
        name,
        "--sport"
            | "--source-port"
            | "--dport"
            | "--destination-port"
            | "--tcp-flags"
            | "--syn"
            | "--tcp-option"
            | "--icmp-type"
            | "--icmpv6-type"
            | "--chunk-types"
            | "--dccp-types"
            | "--dccp-option"
    )
}

/// Returns the options of a rule in their order.
pub(super) fn all(words: &[Word]) -> Vec<Given> {
    let mut all: Vec<Given> = Vec::new();
    let mut negated = false;
    let is_option = |word: &Word| {
        let begins = !word.quoted && word.text.len() > 1 && word.text.starts_with('-');
        begins && (!is_number(&word.text) || word.family().is_some())
    };
    let mut words = words.iter().peekable();
    while let Some(word) = words.next() {
        if !word.quoted && word.text == "!" {
            let before_option = words.peek().is_some_and(|next| is_option(next));
            match all.last_mut() {
                // Old syntax: `-s ! 10.0.0.1`.
                Some(last) if !before_option && last.values.is_empty() => last.negated = true,
                _ => negated = true,
            }
        } else if is_option(word) && !all.last().is_some_and(Given::awaits_text) {
            // `--dport=22` is `--dport 22`.
            let (name, value) = match word.text.split_once('=') {
                Some((name, value)) if name.starts_with("--") => (name, Some(value)),
                _ => (word.text.as_str(), None),
            };
            let values = value.map(str::to_owned).into_iter().collect();
            all.push(Given { negated: std::mem::take(&mut negated), name: name.to_owned(), values });
        } else if let Some(last) = all.last_mut() {
            last.values.push(word.text.clone());
        } else {
            all.push(Given { negated: false, name: word.text.clone(), values: Vec::new() });
        }
    }
    all
}

/// Expands an abbreviated option name, like `getopt_long`.
fn whole(name: &str) -> Option<&'static str> {
    const NAMES: [&str; 11] = [
        "--destination",
        "--destination-port",
        "--fragment",
        "--goto",
        "--in-interface",
        "--jump",
        "--match",
        "--out-interface",
        "--protocol",
        "--source",
        "--source-port",
    ];
    let mut longer = NAMES.into_iter().filter(|long| long.starts_with(name));
    match (longer.next(), longer.next()) {
        (only, None) if name.len() > 4 => only,
        _ => None,
    }
}

fn is_number(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| rest.bytes().all(|b| b.is_ascii_digit()))
}
