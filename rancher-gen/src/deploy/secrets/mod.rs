//! The values of `--secrets`: lines of `NAME=VALUE`, or the YAML that the playbook reads.
//!
//! No message quotes a value, or a line that could be part of one.

mod encrypted;

pub(super) mod mask;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::exit::Exit;
use crate::output::compose;
use rancher_topology::Topology;
use rancher_topology::document::MOST_BYTES;
use rancher_topology::topology::{Backups, NodeId};
use saphyr_parser::{Event, Parser, ScalarStyle};

use self::encrypted::decrypt;
use crate::error::Error;
use crate::input;

/// New values by the names of their secrets. Nodes keep the values that they have of other secrets.
#[derive(Default)]
pub struct Secrets {
    values: BTreeMap<String, String>,
    /// The real paths of the files that were not encrypted.
    plain_files: Vec<PathBuf>,
    /// True if the nodes get their secrets elsewhere.
    is_for_builds: bool,
    /// The lines for the storage of another environment. No node keeps them.
    other_storage: String,
}

/// The entries of a file: the line, and the name with its value or the problem.
type Entries = Vec<(usize, Result<(String, String), &'static str>)>;

const NO_ASSIGNMENT: &str = "expected NAME=VALUE. A value of several lines needs quotes";

impl Secrets {
    /// Sets the value of a secret.
    pub fn insert(&mut self, name: impl Into<String>, value: impl Into<String>) {
        self.values.insert(name.into(), value.into());
    }

    /// Reads files, or the standard input for `-`. The value in a later file wins. It runs `sops` or `age` for
    /// their files.
    ///
    /// # Errors
    /// Names the lines that cannot be read, without their values.
    pub fn read(paths: &[PathBuf]) -> Result<Self, Error> {
        let (mut values, mut plain_files, mut problems) = (BTreeMap::new(), Vec::new(), Vec::new());
        for path in paths {
            let (name, bytes) = input::bytes(path, MOST_BYTES as u64 + 1)?;
            let file = match decrypt(&bytes) {
                Ok(None) => {
                    plain_files.extend(path.canonicalize().ok().filter(|real| real.is_file()));
                    input::decoded(name, bytes)
                }
                Ok(Some(plain)) => input::decoded(format!("{name} (decrypted)"), plain),
                Err(problem) => {
                    problems.push(format!("{name}: {problem}"));
                    continue;
                }
            };
            let name = &file.source.name;
            if file.broken.is_some() {
                problems.push(format!("{name}: it is too large, or not text. Save it as UTF-8"));
                continue;
            }
            let entries = entries(&file.source.text);
            // A secret manager that fails prints nothing, and the nodes would keep their old values.
            if entries.is_empty() {
                problems.push(format!(
                    "{name}: it has no secret. If a program writes it, check that it succeeded"
                ));
            }
            let mut own = BTreeMap::new();
            for (line, entry) in entries {
                match entry {
                    Ok((secret, value))
                        if own.insert(secret.clone(), value.clone()).is_some_and(|other| other != value) =>
                    {
                        problems.push(format!(
                            "{name}:{line}: {secret} has another value above. Remove one of the two"
                        ));
                    }
                    Ok((name, value)) => drop(values.insert(name, value)),
                    Err(problem) => problems.push(format!("{name}:{line}: {problem}")),
                }
            }
        }
        if problems.is_empty() {
            return Ok(Self { values, plain_files, ..Self::default() });
        }
        Err(problems.into_iter().fold(Error::said(Exit::Topology, "the secrets cannot be read"), Error::and))
    }

    /// Fails if a build could copy an unencrypted file into its image. The contexts start in `folder`.
    pub(crate) fn check_builds(&self, topology: &Topology, folder: &Path) -> Result<(), Error> {
        if topology.services.iter().all(|service| service.build().is_none()) {
            return Ok(());
        }
        // Only the first deployment needs `--secrets`, and the file stays in the project afterwards.
        let usual_file = folder.join("secrets.env").canonicalize().ok().filter(|path| {
            path.is_file() && std::fs::read(path).is_ok_and(|bytes| !encrypted::is_encrypted(&bytes))
        });
        for service in &topology.services {
            let Some(spec) = service.build() else { continue };
            let found = self
                .plain_files
                .iter()
                .chain(&usual_file)
                .find_map(|file| super::build_context::exposed(spec, folder, file));
            let Some((file, list)) = found else { continue };
            let (name, file, list) = (&service.name, file.display(), list.display());
            let problem = format!("the secrets in {file} could end up in the image of {name}");
            return Err(Error::said(Exit::No, problem)
                .and(format!("add the line `{file}` at the end of {list}"))
                .and("or move the file out of the build's context, or encrypt it with sops or age"));
        }
        Ok(())
    }

    /// Keeps all values from the nodes. Returns the names that only nodes would use, which therefore have no effect.
    pub(crate) fn limit_to_builds(&mut self, topology: &Topology) -> Vec<String> {
        self.is_for_builds = true;
        let (of_nodes, of_builds) = (used_by_nodes(topology), used_by_builds(topology));
        of_nodes.difference(&of_builds).filter(|name| self.values.contains_key(*name)).cloned().collect()
    }

    /// Takes the password and the login of the backups from the secrets of another environment, and nothing else. They serve
    /// only for [`Source::Environment`](crate::deploy::Source::Environment), and no node keeps them.
    ///
    /// # Errors
    /// Fails if `other` has none of them.
    pub fn use_for_other_storage(&mut self, other: &Self) -> Result<(), Error> {
        let names = Backups::SECRETS;
        // A service can have its own, with a suffix.
        let of_backups = other.values.iter().filter(|(name, _)| {
            names.iter().any(|usual| name.starts_with(usual))
                && name.bytes().all(|sign| sign.is_ascii_alphanumeric() || sign == b'_')
        });
        self.other_storage = of_backups.map(|(name, value)| line(name, value)).collect();
        if self.other_storage.is_empty() {
            return Err(Error::said(Exit::Usage, format!("--from-secrets has none of {}", names.join(", "))));
        }
        self.plain_files.extend_from_slice(&other.plain_files);
        Ok(())
    }

    pub(super) fn only(&self, names: &BTreeSet<String>) -> Self {
        let mut values = self.values.clone();
        values.retain(|name, _| names.contains(name));
        Self { values, is_for_builds: self.is_for_builds, ..Self::default() }
    }

    pub(super) fn lines_for_other_storage(&self) -> &str {
        &self.other_storage
    }

    #[must_use]
    pub(crate) fn value(&self, name: &str) -> Option<&str> {
        self.values.get(name).map(String::as_str)
    }

    /// Returns the names that a node or a build needs.
    #[must_use]
    pub(crate) fn used_names(topology: &Topology) -> BTreeSet<String> {
        let mut used = used_by_nodes(topology);
        used.append(&mut used_by_builds(topology));
        used
    }

    /// Returns the names that no node and no build needs. A typing error would otherwise look like a changed secret.
    #[must_use]
    pub fn unused(&self, topology: &Topology) -> Vec<&str> {
        let used = Self::used_names(topology);
        // The last line of wrapped Base64 looks like a name without a value.
        let unused = self.values.iter().filter(|(name, _)| !used.contains(*name));
        unused.map(|(name, value)| if value.is_empty() { "a line that ends in `=`" } else { name }).collect()
    }

    /// Returns the lines of `secrets.env` for the secrets that a node needs.
    pub(super) fn lines_for(&self, topology: &Topology, node: NodeId) -> String {
        if self.is_for_builds {
            return String::new();
        }
        let names = compose::secrets(topology, node);
        names.iter().filter_map(|name| Some(line(name.as_str(), self.values.get(name.as_str())?))).collect()
    }
}

pub(super) fn used_by_nodes(topology: &Topology) -> BTreeSet<String> {
    let names = topology.node_ids().flat_map(|node| compose::secrets(topology, node));
    names.map(|name| name.to_string()).collect()
}

fn used_by_builds(topology: &Topology) -> BTreeSet<String> {
    let builds = topology.services.iter().filter_map(|service| service.build());
    builds.flat_map(|build| build.secrets.values()).map(ToString::to_string).collect()
}

/// Quotes a value as the playbook does, so that a node of the playbook sees no change.
fn line(name: &str, value: &str) -> String {
    if !matches!(value, "" | "=")
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._:/+=@%,-".contains(&byte))
    {
        return format!("{name}={value}\n");
    }
    let escaped = ['\\', '"', '$', '`']
        .iter()
        .fold(value.to_owned(), |text, sign| text.replace(*sign, &format!("\\{sign}")));
    format!("{name}=\"{escaped}\"\n")
}

fn entries(text: &str) -> Entries {
    let text = text.replace("\r\n", "\n");
    let first = text.lines().map(str::trim).find(|line| !line.is_empty() && !line.starts_with(['#', ';']));
    let entries = match first {
        None => Vec::new(),
        Some(line) if line.starts_with("$ANSIBLE_VAULT") => {
            vec![(1, Err("it is encrypted. Use: ansible-vault view FILE | rancher-gen deploy --secrets - …"))]
        }
        Some(line) if assignment(line).is_none() && (line.contains(':') || line.starts_with(['{', '-'])) => {
            yaml(&text)
        }
        Some(_) => assignments(&text),
    };
    let checked = |(name, value): (String, String)| {
        if value.contains(['\r', '\0']) {
            return Err("the value has a carriage return or a NUL character, which a node cannot store");
        }
        Ok((name, value))
    };
    entries.into_iter().map(|(line, entry)| (line, entry.and_then(checked))).collect()
}

/// Splits a text that starts with `NAME=` or `export NAME=` into the name and the rest.
fn assignment(text: &str) -> Option<(&str, &str)> {
    let blank = [' ', '\t'];
    let text = text.trim_start_matches(blank);
    let text = text
        .strip_prefix("export")
        .filter(|rest| rest.starts_with(blank))
        .unwrap_or(text)
        .trim_start_matches(blank);
    let (name, rest) = text.split_at(text.find(|one: char| !one.is_ascii_alphanumeric() && one != '_')?);
    let rest = rest.trim_start_matches(blank).strip_prefix('=')?;
    name.starts_with(|one: char| !one.is_ascii_digit()).then_some((name, rest))
}

/// Reads the format of `secrets.env`, as `templates/secrets/read.sh` does.
fn assignments(text: &str) -> Entries {
    let (mut entries, mut rest, mut number) = (Vec::new(), text, 1);
    while !rest.is_empty() {
        let line = rest.split('\n').next().unwrap_or_default();
        let mut after = &rest[line.len()..];
        if !line.trim().is_empty() && !line.trim_start().starts_with(['#', ';']) {
            let entry = assignment(rest).ok_or(NO_ASSIGNMENT);
            let entry = entry.and_then(|(name, text)| {
                let value;
                (value, after) = read_value(text);
                Ok((name.to_owned(), value?))
            });
            entries.push((number, entry));
        }
        let after = after.trim_prefix('\n');
        number += rest[..rest.len() - after.len()].matches('\n').count();
        rest = after;
    }
    entries
}

/// Returns the value at the start of a text, and the text from the end of the value's last line.
fn read_value(text: &str) -> (Result<String, &'static str>, &str) {
    fn split_line(text: &str) -> (&str, &str) {
        let (line, rest) = text.split_at(text.find('\n').unwrap_or(text.len()));
        (line.trim_end_matches([' ', '\t']), rest)
    }
    let (written, text) = (split_line(text).0, text.trim_start_matches([' ', '\t']));
    let Some(quote) = text.chars().next().filter(|first| matches!(first, '"' | '\'')) else {
        let (line, rest) = split_line(text);
        let value = if written.contains(" #") || written.contains("\t#") {
            Err(
                "it is unclear whether # starts a comment. Put the value in quotes, or the comment on a line of its own",
            )
        } else if line == "=" {
            // The last line of wrapped Base64.
            Err(NO_ASSIGNMENT)
        } else if line.contains('\\') {
            Err("a backslash would be lost. Put the value in single quotes")
        } else {
            Ok(line.to_owned())
        };
        return (value, rest);
    };
    let (mut value, mut signs) = (String::new(), text[1..].chars());
    loop {
        match signs.next() {
            None => return (Err("the quote is not closed"), ""),
            Some(sign) if sign == quote => break,
            Some('\\') if quote == '"' => match signs.next() {
                Some(sign @ ('"' | '\\' | '$' | '`')) => value.push(sign),
                None | Some('\n') => {}
                Some(sign) => value.extend(['\\', sign]),
            },
            Some(sign) => value.push(sign),
        }
    }
    let (more, rest) = split_line(signs.as_str());
    let problem = "text follows the closing quote. Check the quotes, and put a comment on a line of its own";
    (if more.is_empty() { Ok(value) } else { Err(problem) }, rest)
}

/// Reads YAML or JSON with the values below `secrets` and `certificates`, or at the top. Each scalar is text.
fn yaml(text: &str) -> Entries {
    let (mut entries, mut depth, mut key) = (Vec::new(), 0, None::<String>);
    for event in Parser::new_from_str(text) {
        let (event, line) = match event {
            Ok((event, span)) => (event, span.start.line()),
            Err(error) => {
                return vec![(error.marker().line(), Err("this is neither YAML nor lines of NAME=VALUE"))];
            }
        };
        match event {
            Event::MappingStart(..) if depth == 0 => depth = 1,
            Event::MappingStart(..)
                if depth == 1 && matches!(key.take().as_deref(), Some("secrets" | "certificates")) =>
            {
                depth = 2;
            }
            Event::MappingEnd => depth -= 1,
            Event::Scalar(text, style, _, tag) if depth > 0 => match key.take() {
                None => key = Some(text.into_owned()),
                Some(name) => {
                    let tag = tag.as_ref().map(|tag| tag.suffix.as_str());
                    entries.push((line, yaml_value(&text, style, tag).map(|value| (name, value))));
                }
            },
            Event::Scalar(..) | Event::MappingStart(..) | Event::SequenceStart(..) | Event::Alias(_) => {
                entries.push((line, Err("expected `NAME: VALUE`, at the top or below `secrets`")));
                break;
            }
            _ => {}
        }
    }
    entries
}

fn yaml_value(text: &str, style: ScalarStyle, tag: Option<&str>) -> Result<String, &'static str> {
    match tag {
        Some("vault") => {
            Err("the value is encrypted. Encrypt the whole file instead, and pipe `ansible-vault view FILE`")
        }
        Some(tag) if !matches!(tag, "unsafe" | "str") => {
            Err("the value has a YAML tag. If `!` belongs to it, use quotes")
        }
        None if text.contains("{{") => Err(
            "only Ansible expands `{{ }}`. Write the value itself, or `!unsafe` before it if the braces belong to it",
        ),
        None if style == ScalarStyle::Plain && matches!(text, "" | "~" | "null") => {
            Err("the value is missing")
        }
        _ if text.strip_suffix('\n').is_some_and(|line| !line.contains('\n')) => {
            Err("the line break after the value would become a part of it. Write it in quotes, or use `|-`")
        }
        _ => Ok(text.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::{Secrets, entries, line};

    #[test]
    fn each_form_gives_the_value() {
        for (text, value) in [
            ("# comment\n\nA=x:y\n", "x:y"),
            ("export A = a b \r\n", "a b"),
            ("A='a \\ \"b\"\nc'", "a \\ \"b\"\nc"),
            ("A=\"\\$x \\n \\\"\"\n", "$x \\n \""),
            ("secrets:\n  A: 0123\n", "0123"),
            ("---\ncertificates: {A: !unsafe '{{ x }}'}", "{{ x }}"),
            ("{\n\"A\": \"a=b\"}", "a=b"),
            ("A: |\n  a\n  b\n", "a\nb\n"),
        ] {
            let found: Vec<_> = entries(text).into_iter().map(|(_, entry)| entry).collect();
            assert_eq!(found, [Ok(("A".to_owned(), value.to_owned()))], "{text}");
        }
    }

    #[test]
    fn a_problem_has_its_line() {
        for (text, number, problem) in [
            ("A='a\nb'\nB=x # y\n", 3, "starts a comment"),
            ("A=1\nB=\"open\nC=2", 2, "not closed"),
            ("A= # fill in", 1, "starts a comment"),
            ("A=abcd\nefg==\n", 2, "several lines"),
            ("A=a\\b", 1, "backslash"),
            ("A='a'b", 1, "closing quote"),
            ("A=1\nhunter2\n", 2, "NAME=VALUE"),
            ("$ANSIBLE_VAULT;1.1;AES256\n3132", 1, "ansible-vault view"),
            ("secrets:\n  A: !vault x", 2, "encrypted"),
            ("secrets:\n  A: \"{{ lookup('env', 'A') }}\"", 2, "only Ansible"),
            ("secrets:\n  A: [x]", 2, "NAME: VALUE"),
            ("B: x\nA: null", 2, "missing"),
            ("A: \"x\\r\"", 1, "carriage return"),
        ] {
            let found = entries(text).into_iter().find_map(|(line, entry)| Some((line, entry.err()?)));
            assert!(
                found.is_some_and(|(line, said)| line == number && said.contains(problem)),
                "{text}: {found:?}"
            );
        }
    }

    #[test]
    fn a_quoted_value_is_read_back() {
        let (mut random, signs) =
            (fastrand::Rng::with_seed(1), ['a', 'ü', ' ', '\n', '"', '\'', '\\', '$', '`', '#', '=', ':']);
        for _ in 0..2_000 {
            let value: String = (0..random.usize(..8)).map(|_| signs[random.usize(..signs.len())]).collect();
            assert_eq!(entries(&line("A", &value)), [(1, Ok(("A".to_owned(), value)))]);
        }
    }

    #[test]
    fn plain_secrets_must_be_hidden_from_builds() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| std::fs::write(folder.path().join(name), text).unwrap();
        let text = "{name: shop, nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}, services: {app: {build: .}}}";
        let topology = rancher_topology::load(text).unwrap();
        write("secrets.env", "A=b");
        let secrets = Secrets::read(&[folder.path().join("secrets.env")]).unwrap();
        let check = || secrets.check_builds(&topology, folder.path());
        assert!(check().unwrap_err().to_string().contains("secrets.env could end up in the image of app"));
        let without_option = || Secrets::default().check_builds(&topology, folder.path());
        assert!(without_option().is_err());
        write("secrets.env", "age-encryption.org/v1");
        assert!(without_option().is_ok());
        write(".dockerignore", "*.env");
        assert!(check().is_ok());
        write("Dockerfile.dockerignore", "log");
        assert!(check().is_err());
    }
}
