//! A placeholder of another tool that nothing replaces.

use super::other_keys::other_texts;
use super::placeholder::{Form, Placeholder, identifier, is_upper_case, placeholders};
use super::places::{Kind, Place, check_places};
use super::shell::{Quoting, Reader, quoting};
use crate::diagnostic::{Diagnostic, Severity};
use crate::document::{Environment, WrittenKey, templates};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::resolve::secret;
use crate::scalar::interpolation::{Part, misspelt, parts};

pub(super) const LINT: Lint = Lint {
    id: "literal-placeholder",
    severity: Severity::Error,
    summary: "A Compose, shell or template placeholder reaches the program as literal text.",
    reason: "Nothing replaces `${NAME}`, `$NAME`, `$(command)`, `{{ name }}` or ERB in a topology file, and a command runs \
             without a shell unless it starts one. The placeholder itself then becomes the password, without any error. \
             In a configuration file, only the values of secrets are checked. If the program expands the text itself, \
             accept the finding with `allow`. A placeholder for an ordinary value is only a warning.",
    source: "Compose Specification, \"Interpolation\"; Dockerfile reference, \"Shell and exec form\".",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {DB_PASSWORD: '${DB_PASSWORD}'}}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {DB_PASSWORD: {secret: DB_PASSWORD}}}
",
    found: Found::Whole(check),
    // A program can expand a variable that a wrong value was meant to define.
    inputs: &[Input::OwnKeysOutsideEnvironment("command entrypoint env-file environment")],
    ..Lint::DEFAULTS
};

/// Topics of MQTT and subjects of NATS that start with `$`.
const TOPICS: [&str; 6] = ["CONTROL", "JS", "KV", "MQTT", "SRV", "SYS"];
/// Keywords and functions of Go's templates, which Docker and others take as options.
const OF_GO: &str = "and define else end eq if index join json len lower normalize not or print printf println \
                     range split template title upper with";
/// The references that have no argument.
const OWN: [&str; 4] = ["node", "address", "index", "zone"];

/// A placeholder that stays literal.
struct Literal<'t> {
    /// The position of its text in the place.
    position: usize,
    written: &'t str,
    at: Placeholder<'t>,
    meant: Meant,
    is_for_secret: bool,
}

/// The author's likely intention.
enum Meant {
    /// The value of a secret, with the encoding that its place needs.
    Secret(String, Option<&'static str>),
    Text(String),
    Unknown,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    check_places(cx, findings, look);
    for (key, text) in other_texts(cx.document) {
        let Some(written) = first_in_other_key(key, text) else { continue };
        let message =
            format!("`{}` stays literal text in `{}`", written.replace('`', "'"), key.name().escape_debug());
        findings.push(
            LINT.finding(message, text.span)
                .why("nothing replaces variables or references in this key")
                .help(or_generate(
                    "write the value itself. Values that differ belong under `environments`",
                    written,
                ))
                .warning_if(!secret::suggests_one(key.name())),
        );
    }
}

/// Adds the way to keep a placeholder to a help that gives it up.
fn or_generate(help: &str, placeholder: &str) -> String {
    match templates::advice(placeholder) {
        Some(advice) => format!("{help}. {advice}"),
        None => help.to_owned(),
    }
}

fn first_in_other_key<'t>(key: &WrittenKey, text: &'t str) -> Option<&'t str> {
    let is_reference = |part: &Part<'_>| matches!(part, Part::Own(_) | Part::Members(_) | Part::Secret(_));
    // `reference-not-expanded` has the references in options, and the other keys expand them.
    let knows_references = [
        "logging options",
        "nodes * sysctls",
        "registries",
        "kubernetes server-config",
        "kubernetes agent-config",
        "kubernetes rancher values",
    ];
    if !knows_references.iter().any(|path| key.is_below(path))
        && let Some((written, _)) = parts(text).find(|(_, part)| is_reference(part))
    {
        return Some(written);
    }
    let stays = |at: &Placeholder<'_>| match at.form {
        Form::Variable { name, .. } => is_upper_case(name),
        Form::Template(inner) => is_template(inner),
        Form::Command(_) | Form::Expression(_) | Form::Erb(_) => true,
    };
    placeholders(text).into_iter().find(stays).map(|at| &text[at.range])
}

fn look(place: &Place<'_>) -> Option<Diagnostic> {
    let mut all = Vec::new();
    for (position, (text, reader)) in place.texts.iter().enumerate() {
        let found = placeholders(text);
        let quoting = if *reader == Reader::Shell && !found.is_empty() { quoting(text) } else { Vec::new() };
        let key = match place.kind {
            Kind::Command => position.checked_sub(1).map_or("", |before| place.texts[before].0),
            _ => place.name,
        };
        let passes_on =
            ["envsubst", "| erb", "eval", "sed", "grep", "<<"].iter().any(|word| text.contains(word));
        for at in found {
            let site = Site { place, text, key, at: &at };
            let stays = match reader {
                Reader::Nobody => site.stays_in_value(),
                Reader::Shell => site.stays_in_script(&quoting, passes_on),
                Reader::Settings => site.stays_in_file(),
                Reader::Other => false,
            };
            if stays {
                let meant = site.meant();
                let is_for_secret = matches!(meant, Meant::Secret(..)) || site.holds_a_secret();
                all.push(Literal { position, written: &text[at.range.clone()], meant, at, is_for_secret });
            }
        }
    }
    let first = all.first()?;
    // That value has an error already.
    if matches!(place.kind, Kind::Variable | Kind::BuildArgument)
        && secret::in_variable(place.name, place.texts[0].0)
    {
        return None;
    }
    // The error has to name a placeholder that causes it.
    let worst = all.iter().find(|literal| literal.is_for_secret).unwrap_or(first);
    let mut finding = finding(place, worst, &all).warning_if(!worst.is_for_secret);
    if let Some(help) = finding.help.as_mut().filter(|_| worst.is_for_secret && place.kind == Kind::Variable)
    {
        help.push_str(
            ". A database that already runs has the placeholder as its password, so change that first",
        );
    }
    Some(finding)
}

fn finding(place: &Place<'_>, first: &Literal<'_>, all: &[Literal<'_>]) -> Diagnostic {
    let (text, reader) = place.texts[first.position];
    let message = format!("`{}` stays literal text in {}", first.written.replace('`', "'"), place.title());
    let why = match (first.at.form, place.kind, reader) {
        (Form::Template(_) | Form::Expression(_) | Form::Erb(_), ..) => "a topology file is not a template",
        (_, _, Reader::Shell) => "a shell expands nothing between single quotes",
        (_, Kind::Command, _) => "no shell reads this argument, and Compose does not replace variables in it",
        (_, Kind::File, _) => "the program gets the file as it is written",
        _ => "unlike a compose file, a topology file takes no variables from `.env` or the shell",
    };
    let finding = LINT.finding(message, place.span).why(why);
    if place.kind == Kind::BuildArgument {
        return finding.help(help_in_build(place.name, first));
    }
    if reader == Reader::Shell && matches!(first.at.form, Form::Variable { .. }) {
        return finding.help(format!("write double quotes: `\"{}\"`", first.written));
    }
    if let (Meant::Secret(name, _), Kind::Variable) = (&first.meant, place.kind)
        && first.written == text
    {
        let value = format!("{{secret: {name}}}");
        let help =
            format!("write `{}: {value}`, and pass the value with `deploy --secrets FILE`", place.name);
        return place
            .with_value(value)
            .into_iter()
            .fold(finding.help(help), |own, edit| own.suggest(vec![edit]));
    }
    let help = match (first.replacement(), first.at.form) {
        _ if place.kind == Kind::Setting => "write the value itself".to_owned(),
        (Some(new), _) if new.is_empty() => "write the value itself, or remove the placeholder".to_owned(),
        (Some(new), _) => format!("write `{}` in its place", new.escape_debug()),
        (None, Form::Command(_) | Form::Variable { .. }) if place.kind == Kind::Command => {
            "write the value itself, or start a shell: `[sh, -c, 'exec PROGRAM ARGUMENTS']`".to_owned()
        }
        (None, _) if place.kind == Kind::Label => "write the value itself".to_owned(),
        (None, _) => {
            or_generate("write the value itself, or `${{ secret NAME }}` for a secret", first.written)
        }
    };
    let edit = replaced(place, all).and_then(|texts| place.with_texts(&texts));
    edit.into_iter().fold(finding.help(help), |own, edit| own.suggest(vec![edit]))
}

/// A build has its own secrets, and only one reference.
fn help_in_build(argument: &str, literal: &Literal<'_>) -> String {
    let names = format!("{argument} {}", literal.written).to_ascii_uppercase();
    let mut words = names.split(|sign: char| !sign.is_ascii_alphanumeric());
    if matches!(literal.meant, Meant::Secret(..)) {
        secret::remedy_in_build(argument)
    } else if words.any(|word| matches!(word, "COMMIT" | "REV" | "REVISION" | "SHA")) {
        "write `${{ commit }}` for the Git commit of the source".to_owned()
    } else {
        or_generate(
            "write the value itself, or `${{ commit }}` for the Git commit of the source",
            literal.written,
        )
    }
}

/// Returns the texts of a place without placeholders, if each has a replacement.
fn replaced(place: &Place<'_>, all: &[Literal<'_>]) -> Option<Vec<String>> {
    let mut rest = all.iter().peekable();
    let mut texts = Vec::new();
    for (position, (text, _)) in place.texts.iter().enumerate() {
        let (mut new, mut end) = (String::new(), 0);
        while let Some(one) = rest.next_if(|one| one.position == position) {
            new += &text[end..one.at.range.start];
            new += &one.replacement()?;
            end = one.at.range.end;
        }
        texts.push(new + &text[end..]);
    }
    Some(texts)
}

impl Literal<'_> {
    fn replacement(&self) -> Option<String> {
        match &self.meant {
            Meant::Secret(name, Some(encoding)) => Some(format!("${{{{ secret {name} {encoding} }}}}")),
            Meant::Secret(name, None) => Some(format!("${{{{ secret {name} }}}}")),
            Meant::Text(text) => Some(text.clone()),
            Meant::Unknown => None,
        }
    }
}

/// A placeholder in its surroundings.
struct Site<'s> {
    place: &'s Place<'s>,
    text: &'s str,
    /// The name of the variable or label, or the preceding argument.
    key: &'s str,
    at: &'s Placeholder<'s>,
}

impl Site<'_> {
    /// Returns the end of the line before the placeholder.
    fn before(&self) -> &str {
        let before = &self.text[..self.at.range.start];
        let last = before.char_indices().rev().take_while(|(_, c)| *c != '\n').take(200).last();
        &before[last.map_or(before.len(), |(at, _)| at)..]
    }

    fn after(&self) -> &str {
        &self.text[self.at.range.end..]
    }

    /// Returns the name of the setting that has the placeholder as its value.
    fn setting(&self) -> &str {
        if self.at.range.start == 0 {
            let is_name = self.place.kind != Kind::Command || self.key.starts_with('-');
            return if is_name { self.key } else { "" };
        }
        let before = self.before().trim_end_matches([' ', '\t', '=', ':', '"', '\'']);
        before.rsplit(|c: char| !c.is_ascii_alphanumeric() && !"_-.".contains(c)).next().unwrap_or_default()
    }

    /// Returns the part of a URL between `://` and the placeholder.
    fn in_url(&self) -> Option<&str> {
        self.before().rsplit(char::is_whitespace).next()?.rsplit_once("://").map(|(_, rest)| rest)
    }

    fn holds_a_secret(&self) -> bool {
        let is_password =
            self.in_url().is_some_and(|start| start.ends_with(':')) && self.after().starts_with('@');
        is_password || (secret::suggests_one(self.setting()) && !self.setting().ends_with("_pass"))
    }

    fn stays_in_value(&self) -> bool {
        let written = &self.text[self.at.range.clone()];
        match self.at.form {
            Form::Variable { name, modifier } => {
                let has_brackets = !written.ends_with(name);
                let follows_word = self.before().ends_with(|c: char| c.is_ascii_alphanumeric() || c == '\\');
                let is_topic = TOPICS.contains(&name) && self.after().starts_with(['/', '.']);
                let is_of_compose =
                    modifier.is_empty() || modifier.trim_start_matches(':').starts_with(['-', '?', '+']);
                let is_likely = is_upper_case(name) || self.holds_a_secret() || secret::suggests_one(name);
                // Spring and Log4j expand `${a.b}` and `${NAME:default}` themselves.
                if has_brackets {
                    (is_of_compose && (is_likely || !modifier.is_empty() || OWN.contains(&name)))
                        || (name == "secret" && modifier.starts_with([' ', ':', '.']))
                        || (is_of_compose && self.place.owner.variable(name).is_some())
                } else {
                    self.place.owner.variable(name).is_some()
                        || (is_likely && !is_topic && (!follows_word || self.before() == "-p"))
                }
            }
            Form::Command(_) | Form::Erb(_) => true,
            Form::Template(inner) => is_template(inner),
            // `reference-not-expanded` has the misspelt ones. Others can be meant for a CI system.
            Form::Expression(_) => {
                self.holds_a_secret() && !self.before().ends_with('$') && misspelt(written).next().is_none()
            }
        }
    }

    fn stays_in_script(&self, quoting: &[Quoting], passes_on: bool) -> bool {
        match self.at.form {
            _ if self.place.kind == Kind::File || quoting[self.at.range.start] == Quoting::Ignored => false,
            Form::Variable { name, .. } => {
                quoting[self.at.range.start] == Quoting::Single
                    && self.before().ends_with('\'')
                    && self.after().starts_with('\'')
                    && self.place.owner.variable(name).is_some()
                    && !passes_on
            }
            Form::Command(_) => false,
            Form::Template(_) | Form::Expression(_) | Form::Erb(_) => !passes_on && self.stays_in_value(),
        }
    }

    /// Many programs expand their own files, so only a secret counts, and only if it has no source.
    fn stays_in_file(&self) -> bool {
        let is_comment = self.before().trim_start().starts_with(['#', ';'])
            || self.before().trim_start().starts_with("//");
        let owner = &self.place.owner;
        !is_comment
            && self.holds_a_secret()
            && match self.at.form {
                Form::Variable { name, .. } => {
                    // Redis expands nothing. Source: its `redis.conf`.
                    let never_expands = matches!(self.setting(), "requirepass" | "masterauth");
                    let can_be_set = owner.has_other_variables || owner.variable(name).is_some();
                    is_upper_case(name) && self.stays_in_value() && (never_expands || !can_be_set)
                }
                // Rails evaluates its own settings, such as `database.yml`.
                Form::Erb(_) => false,
                _ => self.stays_in_value(),
            }
    }

    fn meant(&self) -> Meant {
        let is_whole = self.at.range.len() == self.text.len();
        // The strings of these formats have the escapes of JSON.
        let has_strings = self.place.kind == Kind::File
            && matches!(self.place.name.rsplit('.').next(), Some("json" | "yaml" | "yml" | "toml"));
        let is_in_string = has_strings && self.before().matches('"').count() % 2 == 1;
        let encoding = self.in_url().map(|_| "url").or(is_in_string.then_some("json"));
        let secret = |name: &str| match self.place.kind {
            Kind::Label => Meant::Unknown,
            _ => Meant::Secret(secret::named_after(name), encoding),
        };
        let (name, modifier) = match self.at.form {
            Form::Variable { name: "secret", modifier } if !modifier.is_empty() => {
                return secret(last_name(modifier));
            }
            // Compose takes it from the shell of the host.
            Form::Variable { name: "HOSTNAME", .. } if self.place.owner.variable("HOSTNAME").is_none() => {
                ("node", "")
            }
            Form::Variable { name, modifier } => (name, modifier),
            Form::Erb(code) => match code.split(['"', '\'']).nth(1) {
                Some(variable) if code.starts_with("ENV") => (variable, ""),
                _ => return Meant::Unknown,
            },
            Form::Command("hostname") | Form::Template("node.name" | "hostname" | "inventory_hostname") => {
                ("node", "")
            }
            Form::Command(command) => match command.split_once("/run/secrets/") {
                Some((_, file)) if identifier(file).is_some() => return secret(file),
                _ if self.holds_a_secret() && is_whole => return secret(self.setting()),
                _ => return Meant::Unknown,
            },
            Form::Template(inner) | Form::Expression(inner) if inner.starts_with("secret") => {
                return secret(last_name(inner));
            }
            Form::Template(inner) | Form::Expression(inner) => (last_name(inner), ""),
        };
        if let Some(name) = self.place.owner.secret_in(name) {
            return secret(name);
        }
        let own = match self.place.owner.variable(name) {
            Some(Environment::Literal(text)) if placeholders(text).is_empty() => Some(text.as_str()),
            _ => None,
        };
        let default = modifier.trim_start_matches(':').strip_prefix('-').filter(|text| !text.contains('$'));
        if OWN.contains(&name) {
            Meant::Text(format!("${{{{ {name} }}}}"))
        } else if own.is_none() && (self.holds_a_secret() || secret::suggests_one(name)) {
            secret(name)
        } else {
            own.or(default).map_or(Meant::Unknown, |text| Meant::Text(text.to_owned()))
        }
    }
}

/// Returns whether the text between double braces is for Jinja or Helm. Go's templates in options start with a dot,
/// a keyword, or a function such as Consul's `GetPrivateIP`.
fn is_template(inner: &str) -> bool {
    let Some(name) = identifier(inner) else { return inner.starts_with(".Values.") };
    let rest = inner[name.len()..].trim_start();
    let is_of_go = OF_GO.split(' ').any(|word| word == name) && inner != "index";
    let is_name = !name.contains(char::is_uppercase) || is_upper_case(name);
    matches!(name, "secret" | "members")
        || (is_name && !is_of_go && (rest.is_empty() || rest.starts_with(['|', '(', '[', '.'])))
}

/// Returns the last name before a filter: `DB_PASSWORD` for `lookup('env', 'DB_PASSWORD') | trim`.
fn last_name(expression: &str) -> &str {
    let start = expression.split('|').next().unwrap_or_default();
    start
        .rsplit(|c: char| !c.is_ascii_alphanumeric() && c != '_')
        .find(|word| !word.is_empty())
        .unwrap_or("NAME")
}
