//! Moves secret values out of the texts of a project. The values stay the same, or the data could not be opened.

use std::collections::{BTreeSet, HashMap, HashSet};
use std::fmt::Write as _;
use std::ops::Range;

use indexmap::IndexMap;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use rancher_topology::foreign::{self, literal};

use super::compose::{Project, Value, words};

/// A shorter value is too likely to be a part of another text by chance.
const SHORTEST: usize = 6;

#[derive(Default)]
pub(super) struct Secrets {
    /// The names of the values that the topology refers to.
    used: IndexMap<String, String>,
    /// The number of values that asked for each name.
    taken: HashMap<String, usize>,
    /// The secret values of the current project, each with the name that suits it best.
    known: HashMap<String, String>,
    /// The lengths of the known values that are searched in all texts, by their first bytes.
    searched: HashMap<[u8; SHORTEST], BTreeSet<usize>>,
    /// The shorter ones, which count only after some options.
    short: HashSet<String>,
}

/// The place of a secret in a list of arguments, and the name of its setting.
type Found<'t> = (usize, Range<usize>, &'t str);

impl Secrets {
    /// Finds the secret values of a project, before its texts are converted.
    pub(super) fn learn(&mut self, project: &Project) {
        self.known.clear();
        let mut public: HashSet<&str> = HashSet::from([&project.name, "password", "secret"]);
        for (name, value) in &project.variables.written {
            if is_secret(name, value.word()) || is_generated(value.word()) {
                self.know(value.word(), name);
            }
        }
        for (name, service) in project.file["services"].entries() {
            public.insert(name);
            for key in ["image", "container_name", "volumes"] {
                service[key].each_text(&mut |text| public.extend(text.split(['/', ':', '.'])));
            }
            for (key, value) in service["environment"].entries() {
                let running = project.variables.running.get(key).map_or("", String::as_str);
                let value = value.text().filter(|own| !own.is_empty()).unwrap_or(running);
                if is_secret(key, value) {
                    self.know(value, key);
                } else if !is_generated(value)
                    && ["USER", "NAME", "DB", "DATABASE", "HOST", "TYPE"]
                        .iter()
                        .any(|end| key.to_ascii_uppercase().ends_with(end))
                {
                    public.insert(value);
                }
            }
        }
        for (_, service) in project.file["services"].entries() {
            for (key, value) in service["environment"].entries() {
                self.know_within(&[value.word().to_owned()], key);
            }
            for command in [&service["command"], &service["entrypoint"], &service["healthcheck"]["test"]] {
                self.know_within(&arguments(command), "COMMAND");
            }
        }
        self.searched.clear();
        self.short.clear();
        for value in self.known.keys().filter(|value| !public.contains(value.as_str())) {
            if let Some(start) = value.as_bytes().first_chunk() {
                self.searched.entry(*start).or_default().insert(value.len());
            } else {
                self.short.insert(value.clone());
            }
        }
    }

    fn know(&mut self, value: &str, name: &str) {
        self.known.entry(one_line(value).to_owned()).or_insert_with(|| name.to_owned());
    }

    fn know_within(&mut self, texts: &[String], owner: &str) {
        for (at, range, name) in found(texts) {
            let (value, name) = (
                &texts[at][range],
                if name.is_empty() { format!("{owner}_PASSWORD") } else { name.to_owned() },
            );
            for value in decoded(value).as_deref().into_iter().chain([value]) {
                self.know(value, &name);
            }
        }
    }

    /// Returns true if a value was first found in this variable. Its secret can have another spelling or a prefix.
    pub(super) fn comes_from(&self, value: &str, variable: &str) -> bool {
        self.known.get(one_line(value)).is_some_and(|name| name == variable)
    }

    /// Keeps a name free whose value is not in the input.
    pub(super) fn reserve(&mut self, name: &str) {
        self.taken.insert(name.to_owned(), 1);
    }

    /// Returns the name of a value. A name that another value has gets the service as its prefix.
    pub(super) fn name(&mut self, value: &str, wanted: &str, service: &str) -> String {
        if let Some(name) = self.used.get(value) {
            return name.clone();
        }
        let mut name = foreign::secret_name(self.known.get(value).map_or(wanted, String::as_str));
        if self.taken.contains_key(&name) {
            name = foreign::secret_name(&format!("{service}_{name}"));
        }
        name.truncate(50);
        while let Some(count) = self.taken.get_mut(&name) {
            *count += 1;
            name = format!("{name}_{count}");
        }
        self.taken.insert(name.clone(), 1);
        self.used.insert(value.to_owned(), name.clone());
        name
    }

    /// Returns the value of a variable in a topology.
    pub(super) fn variable(&mut self, key: &str, value: &Value, service: &str) -> Value {
        let text = value.word();
        if !is_secret(key, text) {
            let converted = self.replaced(&[text.to_owned()], key, service).concat();
            let only = converted.strip_prefix("${{ secret ").and_then(|rest| rest.strip_suffix(" }}"));
            if let Some(name) = only.filter(|name| !name.contains(' ')) {
                return value.with_fields(&[("secret", name)]);
            } else if !foreign::has_secret(key, &converted) {
                return value.with(converted);
            }
        }
        let name = self.name(one_line(text), key, service);
        if one_line(text) == text {
            value.with_fields(&[("secret", &name)])
        } else {
            value.with(reference(&name) + "\n")
        }
    }

    /// Returns the value of a label in `secret-labels`, or `None` if it has no secret.
    pub(super) fn label(&mut self, key: &str, text: &str, service: &str) -> Option<String> {
        let marks = ["$apr1$", "$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$argon2", "{SHA}"];
        // Caddy takes bcrypt in Base64.
        let has_hash = marks.iter().any(|mark| text.contains(mark))
            || text.starts_with("JDJ")
            || ["auth.users", ".authorization"].iter().any(|end| key.to_ascii_lowercase().ends_with(end))
                && !text.is_empty();
        if has_hash || foreign::has_secret(key, text) {
            let wanted = key.trim_start_matches("traefik.http.middlewares.");
            return Some(
                reference(&self.name(one_line(text), wanted, service)) + &text[one_line(text).len()..],
            );
        }
        self.is_in(key, text).then(|| self.replaced(&[text.to_owned()], key, service).concat())
    }

    /// Returns the arguments of a command in a topology.
    pub(super) fn command(&mut self, words: &[String], service: &str) -> Vec<String> {
        let mut converted = self.replaced(words, "COMMAND", service);
        // If only `validate` sees the secret, its whole argument becomes one.
        if foreign::command_has_secret(&converted) {
            for at in 0..words.len() {
                if foreign::command_has_secret(&converted[at.saturating_sub(1)..=at]) {
                    converted[at] = reference(&self.name(&words[at], "COMMAND", service));
                }
            }
        }
        converted
    }

    /// Returns whether a setting that cannot refer to a secret has one.
    pub(super) fn is_in(&self, key: &str, text: &str) -> bool {
        foreign::has_secret(key, text) || self.occurrences(text).next().is_some()
    }

    /// An image keeps its build arguments, so a doubtful one counts as a secret.
    pub(super) fn is_in_build_argument(&self, name: &str, text: &str) -> bool {
        let is_login = name.ends_with("_AUTH") || is_package_login(name, text);
        is_login || self.is_in(name, text) || !found(&[text.to_owned()]).is_empty()
    }

    /// Returns whether any text of a value has a known secret.
    pub(super) fn is_within(&self, value: &Value) -> bool {
        let mut found = false;
        value.each_text(&mut |text| found |= self.occurrences(text).next().is_some());
        found
    }

    /// Returns the known values that are whole words of a text, or follow a short option.
    fn occurrences<'t>(&'t self, text: &'t str) -> impl Iterator<Item = Range<usize>> + 't {
        let bytes = text.as_bytes();
        let is_inside = move |at: usize| bytes.get(at).is_some_and(u8::is_ascii_alphanumeric);
        let starts = (0..bytes.len())
            .filter(move |at| *at == 0 || !is_inside(at - 1) || *at >= 2 && bytes[at - 2] == b'-');
        starts.filter_map(move |at| {
            let lengths = self.searched.get(bytes[at..].first_chunk::<SHORTEST>()?)?;
            let mut ranges =
                lengths.iter().rev().map(|length| at..at + length).filter(|range| !is_inside(range.end));
            ranges.find(|range| text.get(range.clone()).is_some_and(|value| self.known.contains_key(value)))
        })
    }

    /// Returns the short known values after an option that can take a password. After `-p`, a number is a port.
    fn after_options<'t>(&self, texts: &'t [String]) -> Vec<Found<'t>> {
        let (mut all, mut follows_option) = (Vec::new(), false);
        for (at, text) in texts.iter().enumerate().filter(|_| !self.short.is_empty()) {
            let mut start = 0;
            for part in text.split_inclusive([' ', '"', '\'', ';']) {
                let word = part.trim_end_matches([' ', '"', '\'', ';']);
                if follows_option && self.short.contains(word) && word.parse::<u16>().is_err() {
                    all.push((at, start..start + word.len(), ""));
                }
                follows_option = if word.is_empty() {
                    follows_option
                } else {
                    ["-p", "-P", "-a", "-w", "-W"].contains(&word)
                };
                start += part.len();
            }
        }
        all
    }

    /// Returns texts with a reference for each secret. All other text stays literal.
    pub(super) fn replaced(&mut self, texts: &[String], owner: &str, service: &str) -> Vec<String> {
        let mut all = found(texts);
        all.extend(self.after_options(texts));
        for (at, text) in texts.iter().enumerate() {
            all.extend(self.occurrences(text).map(|range| (at, range, "")));
        }
        all.sort_by_key(|(at, range, _)| (*at, range.start, std::cmp::Reverse(range.end)));
        let mut all = all.into_iter().peekable();
        let convert = |(at, text): (usize, &String)| {
            let (mut out, mut done) = (String::new(), 0);
            while let Some((_, range, name)) = all.next_if(|(own, ..)| *own == at) {
                let Some(before) = text.get(done..range.start) else { continue };
                // A dollar sign before a reference would escape it.
                let before = before.trim_end_matches('$');
                let value = &text[done + before.len()..range.end];
                let is_in_url = text[..range.start].contains("://") && text[range.end..].starts_with('@');
                let plain = if is_in_url { decoded(value) } else { None };
                let wanted = self.known.get(value).cloned();
                let wanted = wanted.as_deref().unwrap_or(if name.is_empty() { owner } else { name });
                let name = self.name(plain.as_deref().unwrap_or(value), wanted, service);
                let name = if plain.is_some() { name + " url" } else { name };
                out.extend([literal(before), reference(&name)]);
                done = range.end;
            }
            out + &literal(&text[done..])
        };
        texts.iter().enumerate().map(convert).collect()
    }

    /// Returns the names that occur in a topology file, with their values.
    pub(super) fn within<'s>(&'s self, topology: &str) -> Vec<(&'s str, &'s str)> {
        let words: HashSet<&str> =
            topology.split(|sign: char| !sign.is_ascii_alphanumeric() && sign != '_').collect();
        let all = self.used.iter().map(|(value, name)| (name.as_str(), value.as_str()));
        all.filter(|(name, _)| words.contains(name)).collect()
    }
}

/// Returns the file for `deploy --secrets` and the playbook.
pub(super) fn file(secrets: &[(&str, &str)]) -> String {
    let mut text =
        "# The values for `rancher-gen deploy --secrets`. Keep this file out of Git.\nsecrets:\n".to_owned();
    for (name, value) in secrets {
        let tag = if ["{{", "{%", "{#"].iter().any(|mark| value.contains(mark)) { "!unsafe " } else { "" };
        let _ = writeln!(text, "  {name}: {tag}{}", super::draft::quoted(value));
    }
    text
}

fn reference(name: &str) -> String {
    format!("${{{{ secret {name} }}}}")
}

/// Returns the password of a URL without its escapes, such as `%40`, if the encoding `url` gives the same text again.
fn decoded(value: &str) -> Option<String> {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'.').remove(b'_').remove(b'~').remove(b'-');
    let plain = percent_decode_str(value).decode_utf8().ok()?;
    let is_same = utf8_percent_encode(&plain, ESCAPED).to_string() == value;
    (is_same && !plain.contains(char::is_control)).then(|| plain.into_owned())
}

/// Drops the line break after a single line, which the readers of secrets take for a mistake.
fn one_line(value: &str) -> &str {
    value.strip_suffix('\n').filter(|line| !line.is_empty() && !line.contains('\n')).unwrap_or(value)
}

fn arguments(command: &Value) -> Vec<String> {
    match command.text() {
        Some(text) => words(text).map_or_else(Vec::new, |(words, _)| words),
        None => command.items().iter().map(|word| word.word().to_owned()).collect(),
    }
}

/// Returns whether a variable is a secret as a whole. A false match costs little, so this takes more names than
/// `validate` does.
pub(super) fn is_secret(name: &str, value: &str) -> bool {
    const ENDS: [&str; 8] = ["_KEY", "_KEY_BASE", "SALT", "_HASH", "_SHA2", "_COOKIE", "_SEED", "DBROOT"];
    const SWITCHES: [&str; 11] =
        ["", "0", "1", "true", "false", "yes", "no", "on", "off", "none", "disabled"];
    let capitals = name.to_ascii_uppercase().replace(['.', '-'], "_");
    // A claim of OpenID Connect is the name of a field, and no token.
    let is_token = value.starts_with("claim-") || value.contains(|sign: char| sign.is_ascii_digit());
    let is_named = foreign::suggests_secret(name)
        || is_package_login(name, value)
        || capitals.ends_with("_CLAIM") && is_token
        || ENDS.iter().any(|end| capitals.ends_with(end)) && value.parse::<u16>().is_err();
    // The address of a webhook ends with its token.
    let token =
        value.split_once("://").and_then(|(_, rest)| rest.rsplit_once('/')).map_or("", |(_, last)| last);
    if capitals.contains("HOOK")
        && token.len() >= 12
        && token.contains(|letter: char| letter.is_ascii_digit() || letter.is_ascii_uppercase())
    {
        return true;
    }
    is_named
        && !capitals.contains("PUBLIC")
        && !SWITCHES.iter().any(|word| word.eq_ignore_ascii_case(value.trim()))
        && !foreign::is_location(value)
}

/// Package managers take their logins under names that suggest no secret. `SMTP_AUTH: login` only names a method.
fn is_package_login(name: &str, value: &str) -> bool {
    let is_method =
        value.chars().all(|sign| sign.is_ascii_alphabetic() || "-_".contains(sign)) || value.len() == 1;
    name.ends_with("_AUTH") && !is_method || name.starts_with("BUNDLE_") && name.contains("__")
}

/// Returns whether a variable with the value of a secret can be unrelated to it, as with `replace-me` in sample settings.
pub(super) fn can_match_by_chance(name: &str, value: &str) -> bool {
    !is_secret(name, value) && !foreign::has_secret(name, value) && !is_generated(value)
}

/// Returns whether a value looks as if a generator of passwords has made it. Words with a few digits do not.
fn is_generated(value: &str) -> bool {
    const SHORTEST_GENERATED: usize = 16;
    if value.len() < SHORTEST_GENERATED || value.contains([' ', '.']) || foreign::is_location(value) {
        return false;
    }
    let is_uuid = value.len() == 36 && value.chars().all(|sign| sign.is_ascii_hexdigit() || sign == '-');
    let changes_case = |pair: &&[u8]| pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase();
    let changes_of_case = value.as_bytes().windows(2).filter(changes_case).count();
    is_uuid || value.split('-').any(foreign::is_random) || changes_of_case * 6 >= value.len()
}

/// Finds secrets by the text around them: in a URL, in `NAME=VALUE`, and after an option.
fn found(texts: &[String]) -> Vec<Found<'_>> {
    let (mut all, mut previous, mut program) = (Vec::new(), "", "");
    for (at, text) in texts.iter().enumerate() {
        all.extend(in_json(text).chain(in_defaults(text)).map(|(range, name)| (at, range, name)));
        let mut start = 0;
        for part in text.split_inclusive([' ', '\t', '\n', '?', '&', ';']) {
            let word = part.trim_end_matches([' ', '\t', '\n', '?', '&', ';']);
            let is_option = previous.starts_with('-') && !previous.contains('=') || previous.ends_with(':');
            // The name of a setting, the start of its value, and whether that value ends only with the argument.
            let setting = match (program, previous, word.split_once('=')) {
                _ if word.is_empty() => None,
                ("curl", "-u" | "--user", _) => {
                    word.find(':').map(|colon| ("HTTP_PASSWORD", start + colon + 1, start == 0))
                }
                ("redis-cli" | "valkey-cli", "-a", _) => Some(("REDIS_PASSWORD", start, start == 0)),
                _ if program.starts_with('m') && word.starts_with("-p") => {
                    Some(("MYSQL_PASSWORD", start + 2, start == 0))
                }
                _ if is_option
                    && !word.starts_with('-')
                    && foreign::suggests_secret(previous.trim_matches([':', '"'])) =>
                {
                    Some((previous.trim_matches([':', '"']), start, start == 0))
                }
                (_, _, Some((name, _))) => Some((
                    name.trim_start_matches(['"', '\'']),
                    start + name.len() + 1,
                    start == 0 && name.starts_with("--"),
                )),
                _ => None,
            };
            if let Some((name, from, is_whole)) = setting.filter(|(name, ..)| foreign::suggests_secret(name))
            {
                let range = value_at(text, from, is_whole && !text.contains(" -"));
                let value = &text[range.clone()];
                if foreign::has_secret(name, value) && !foreign::is_location(value) {
                    all.push((at, range, name));
                }
            }
            all.extend(in_login(word).map(|range| (at, start + range.start..start + range.end, "")));
            let name = word.rsplit('/').next().unwrap_or_default();
            if [
                "curl",
                "mysql",
                "mysqladmin",
                "mysqldump",
                "mariadb",
                "mariadb-admin",
                "redis-cli",
                "valkey-cli",
            ]
            .contains(&name)
            {
                program = name;
            }
            previous = if word.is_empty() { previous } else { word };
            start += part.len();
        }
    }
    all
}

/// Returns the value that starts at a position, without its quotes.
fn value_at(text: &str, start: usize, is_whole: bool) -> Range<usize> {
    let rest = &text[start..];
    match rest
        .chars()
        .next()
        .filter(|first| matches!(first, '"' | '\''))
        .and_then(|quote| rest[1..].find(quote))
    {
        Some(length) => start + 1..start + 1 + length,
        None if is_whole => start..start + one_line(rest).len(),
        None => start..start + rest.find([' ', '\t', '\n', '&', ';', '"', '\'']).unwrap_or(rest.len()),
    }
}

/// Returns the secret of `scheme://user:password@host`, of `scheme://key@host`, or of Go's `user:password@tcp(host)`.
fn in_login(word: &str) -> Option<Range<usize>> {
    const SHORTEST_KEY: usize = 16;
    let start = word.find("://").map(|at| at + 3).or_else(|| word.contains("@tcp(").then_some(0))?;
    let authority = word[start..].split('/').next()?;
    // If no port follows the colon, a slash belongs to the password.
    let has_slash = !authority.contains(['@', '['])
        && authority.split_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_err());
    let login = if has_slash { &word[start..] } else { authority }.rsplit_once('@')?.0;
    let Some((user, password)) = login.split_once(':') else {
        let is_key = login.len() >= SHORTEST_KEY && login.bytes().all(|sign| sign.is_ascii_alphanumeric());
        return is_key.then(|| start..start + login.len());
    };
    (!password.is_empty() && !password.starts_with('$') && !user.starts_with('$'))
        .then(|| start + user.len() + 1..start + login.len())
}

/// Returns the secrets of `"name":"value"`, each with its name.
fn in_json(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    text.match_indices("\":\"").filter_map(move |(at, _)| {
        let (name, range) = (text[..at].rsplit('"').next()?, value_at(text, at + 2, false));
        is_secret(name, &text[range.clone()]).then_some((range, name))
    })
}

/// Returns the secrets of a shell's `${NAME:-value}`, each with its name.
fn in_defaults(text: &str) -> impl Iterator<Item = (Range<usize>, &str)> {
    text.match_indices("${").filter_map(move |(at, _)| {
        let inner = text[at + 2..].split('$').next()?.split_once('}')?.0;
        let (name, value) = inner.split_once(['-', '='])?;
        let (name, end) = (name.trim_end_matches(':'), at + 2 + inner.len());
        let is_plain = !name.contains([':', '?', '+']) && !value.contains(['"', '\'']);
        (is_plain && is_secret(name, value)).then(|| (end - value.len()..end, name))
    })
}
