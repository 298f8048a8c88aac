//! minijinja templates with automatic quoting.
//!
//! Every string that a template prints is quoted for its format, which [`Format::of`] derives from the template's name.
//! A template cannot turn this off. Only Rust code can, by passing a checked value as [`Raw`].

mod files;
mod folder;
mod listing;
mod protections;
mod script;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Serde, Value};
use minijinja::{AutoEscape, Environment, ErrorKind, State, UndefinedBehavior};
use rancher_topology::diagnostic::nearest;
use rancher_topology::scalar::Key;
use serde::Serialize;
use thiserror::Error;

pub(crate) use self::files::built_in_file;
use crate::quote::{self, Format, Unquotable};

/// The templates of all outputs, compiled on first use.
#[derive(Debug)]
pub struct Templates {
    environment: Environment<'static>,
    /// It judges the results of the user's templates.
    built_in: Environment<'static>,
    /// The paths of the user's templates, by the names under which they are rendered.
    user_files: BTreeMap<String, PathBuf>,
}

/// An error from loading or rendering a template.
#[derive(Error)]
#[non_exhaustive]
pub enum TemplateError {
    /// The template's format cannot represent a value.
    #[error("template {template}, line {line}")]
    Unquotable {
        /// The template.
        template: String,
        /// The line number in the template.
        line: usize,
        /// The value and the reason.
        source: Unquotable,
    },
    /// The template is invalid.
    #[error("template {template} cannot be rendered")]
    Broken {
        /// The template.
        template: String,
        /// The error from minijinja.
        source: minijinja::Error,
    },
    /// A custom template or its folder cannot be read.
    #[error("cannot read templates from {}", path.display())]
    Unreadable {
        /// The folder or file.
        path: PathBuf,
        /// The I/O error.
        source: std::io::Error,
    },
    /// A custom script lacks a function, or the result of a custom template lacks a protection.
    #[error(
        "these templates do not fit this version:\n  {}\nReplace them with copies of the current templates, and repeat your edits there",
        problems.join("\n  ")
    )]
    #[non_exhaustive]
    Outdated {
        /// Each names a file and its problem.
        problems: Vec<String>,
    },
}

/// A `main` prints this form of its error, so it is the message.
impl std::fmt::Debug for TemplateError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&crate::causes::with_causes(self))
    }
}

/// A value that is printed without quoting: a number, an address, a validated name or a string literal.
#[derive(Debug, Clone, Serialize)]
#[serde(transparent)]
pub struct Raw(Value);

impl Raw {
    fn unchecked(text: String) -> Self {
        Self(Value::from_safe_string(text))
    }

    pub(crate) fn as_str(&self) -> &str {
        self.0.as_str().unwrap_or_default()
    }

    /// Wraps a name. The characters of a [`rancher_topology::scalar::Name`] are safe in every format.
    #[must_use]
    pub fn name(name: &rancher_topology::scalar::Name) -> Self {
        Self::unchecked(name.to_string())
    }

    /// Wraps a number, an address, a CIDR block or another [`Numeric`] value.
    #[must_use]
    #[expect(clippy::needless_pass_by_value, reason = "numbers and addresses are copied everywhere else too")]
    pub fn number(number: impl Numeric) -> Self {
        Self::unchecked(number.to_string())
    }

    /// Wraps a string literal.
    #[must_use]
    pub fn word(word: &'static str) -> Self {
        Self::unchecked(word.to_owned())
    }

    /// Wraps a value as JSON for a `script` element of HTML.
    pub(crate) fn json(value: &impl Serialize) -> Self {
        Self::unchecked(quote::script_json(value))
    }

    /// Concatenates pieces, and quotes each [`Piece::Value`].
    ///
    /// # Errors
    /// Fails if the format cannot represent a value.
    pub(crate) fn quoted(format: Format, pieces: &[Piece<'_>]) -> Result<Self, Unquotable> {
        let mut out = String::new();
        for piece in pieces {
            match piece {
                Piece::Word(word) => out.push_str(word),
                Piece::Name(name) => out.push_str(name.as_str()),
                Piece::Checked(text) => out.push_str(text),
                Piece::Value(value) => out.push_str(&format.quote(value)?),
            }
        }
        Ok(Self::unchecked(out))
    }

    /// The name of an environment variable as a key in a compose file. Compose interpolates values only.
    pub(crate) fn variable(name: &Key) -> Result<Self, Unquotable> {
        match Self::identifier(name) {
            Some(plain) if !rancher_topology::foreign::is_yaml_keyword(name) => Ok(plain),
            _ => Self::key(name),
        }
    }

    /// Any other key in a compose file.
    pub(crate) fn key(key: &str) -> Result<Self, Unquotable> {
        Self::quoted(Format::Yaml, &[Piece::Value(key)])
    }

    /// Labels in a compose file.
    pub(crate) fn labels(all: Vec<(String, String)>) -> Result<Vec<(Self, String)>, Unquotable> {
        all.into_iter().map(|(key, value)| Ok((Self::key(&key)?, value))).collect()
    }

    /// Wraps an identifier: a letter or `_`, then letters, digits, `_` and `-`. Returns `None` for other text.
    #[must_use]
    pub fn identifier(text: &str) -> Option<Self> {
        let first = text.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_');
        let rest = text.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_' || b == b'-');
        (first && rest).then(|| Self::unchecked(text.to_owned()))
    }
}

/// A piece of [`Raw::quoted`].
#[derive(Debug, Clone, Copy)]
pub(crate) enum Piece<'a> {
    /// A string literal.
    Word(&'static str),
    /// A name, which is safe in every format.
    Name(&'a rancher_topology::scalar::Name),
    /// Text that this crate built from literals, names, numbers and addresses only.
    Checked(&'a str),
    /// A value, which is quoted.
    Value(&'a str),
}

/// A type whose `Display` output has only letters, digits, `.`, `:`, `/` and `-`.
pub trait Numeric: std::fmt::Display {}

macro_rules! numeric {
    ($($type:ty),*) => { $(impl Numeric for $type {})* };
}
numeric!(
    u16,
    u32,
    u64,
    usize,
    std::net::Ipv4Addr,
    std::net::IpAddr,
    std::net::SocketAddr,
    ipnet::Ipv4Net,
    ipnet::IpNet,
    rancher_topology::scalar::PortRange,
    rancher_topology::scalar::Protocol,
    rancher_topology::scalar::Version
);

impl Templates {
    /// Returns the built-in templates.
    #[must_use]
    pub fn embedded() -> Self {
        let mut environment = environment();
        // Most commands need few of the templates, so each is compiled at its first use.
        environment.set_loader(|name| {
            let found = files::templates()
                .find(|(path, _)| name.starts_with(path) && script::template_name(path) == name);
            Ok(found.map(|(path, text)| script::template(path, text).into_owned()))
        });
        Self { built_in: environment.clone(), environment, user_files: BTreeMap::new() }
    }

    /// Returns the built-in templates, overridden by the files of the same name in `dir`.
    /// A template `NAME.sh.j2` also overrides the plain script `NAME.sh`.
    ///
    /// # Errors
    /// Fails if the folder or a template in it cannot be read, a template does not parse, or a script lacks a function.
    pub fn from_dir(dir: &Path) -> Result<Self, TemplateError> {
        let folder = folder::read(dir)?;
        let mut templates = Self { user_files: folder.files, ..Self::embedded() };
        for (name, text) in folder.templates {
            let added = templates.environment.add_template_owned(name.clone(), text);
            added.map_err(|source| TemplateError::Broken { template: name, source })?;
        }
        Ok(templates)
    }

    /// Returns the files and folders in `dir` that override no template, each with a similar known path if there is one.
    /// Hidden files are left out.
    #[must_use]
    pub fn ignored(&self, dir: &Path) -> BTreeMap<PathBuf, Option<&str>> {
        let paths = files::templates().flat_map(|(name, _)| Path::new(name).ancestors());
        let overrides: BTreeSet<PathBuf> = folder::override_paths().iter().map(PathBuf::from).collect();
        let known: BTreeSet<&Path> = paths.collect();
        let names = || known.iter().copied().filter_map(Path::to_str);
        let mut all = BTreeMap::new();
        for folder in &known {
            for entry in std::fs::read_dir(dir.join(folder)).into_iter().flatten().flatten() {
                let file = entry.file_name().to_string_lossy().into_owned();
                let path = folder.join(&file);
                if !file.starts_with('.') && !known.contains(path.as_path()) && !overrides.contains(&path) {
                    let elsewhere = || names().find(|name| Path::new(name).ends_with(&file));
                    all.insert(entry.path(), nearest(&path.to_string_lossy(), names()).or_else(elsewhere));
                }
            }
        }
        all
    }

    /// Renders a fragment for another template of the same format, which prints it without quoting it again.
    ///
    /// # Errors
    /// As [`Templates::render`].
    pub(crate) fn part(&self, name: &str, view: &impl Serialize) -> Result<Raw, TemplateError> {
        self.render(name, view).map(Raw::unchecked)
    }

    /// Renders a template.
    ///
    /// # Errors
    /// Fails if the format cannot represent a value, if the template is invalid, or if a custom template leaves out a protection.
    pub fn render(&self, name: &str, view: &impl Serialize) -> Result<String, TemplateError> {
        self.render_value(name, &Value::from(Serde(view)))
    }

    fn render_value(&self, name: &str, view: &Value) -> Result<String, TemplateError> {
        let render_in = |environment: &Environment<'_>| {
            let result = environment.get_template(name).and_then(|template| template.render(view.clone()));
            result.map_err(|error| typed(name, error))
        };
        let result = render_in(&self.environment)?;
        let Some(templates) = protections::of(name).next().map(|first| first.templates) else {
            return Ok(result);
        };
        let is_part = |file: &str| templates.iter().any(|template| file.starts_with(template));
        let files = self.user_files.iter().filter(|(file, _)| is_part(file));
        let files: Vec<String> = files.map(|(_, path)| path.display().to_string()).collect();
        if files.is_empty() {
            return Ok(result);
        }
        let built_in_result = render_in(&self.built_in)?;
        let lost: Vec<_> = protections::of(name)
            .filter(|protection| protection.is_lost(&built_in_result, &result))
            .collect();
        if lost.is_empty() {
            return Ok(result);
        }
        let problems = lost.iter().map(|protection| {
            format!(
                "{}: its result lacks `{}`, so {}",
                files.join(" or "),
                protection.text.trim(),
                protection.loss
            )
        });
        Err(TemplateError::Outdated { problems: problems.collect() })
    }
}

/// Converts a minijinja error, and extracts an [`Unquotable`] from its causes if there is one.
fn typed(name: &str, error: minijinja::Error) -> TemplateError {
    let template = error.name().unwrap_or(name).to_owned();
    let line = error.line().unwrap_or(0);
    let mut cause: Option<&(dyn std::error::Error + 'static)> = Some(&error);
    while let Some(inner) = cause {
        if let Some(unquotable) = inner.downcast_ref::<Unquotable>() {
            return TemplateError::Unquotable { template, line, source: unquotable.clone() };
        }
        cause = inner.source();
    }
    TemplateError::Broken { template, source: error }
}

fn environment() -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_syntax(
        SyntaxConfig::builder()
            .trim_blocks(true)
            .lstrip_blocks(true)
            .keep_trailing_newline(true)
            .build()
            .unwrap_or_default(),
    );
    // The output of macros and blocks is already quoted. A custom auto-escape mode keeps it from being quoted twice.
    environment.set_auto_escape_callback(|_| AutoEscape::Custom("format".into()));
    environment.set_formatter(|out, state, value| {
        out.write_str(&printed(state, value)?).map_err(minijinja::Error::from)
    });
    for bypass in ["safe", "escape", "e", "tojson", "urlencode"] {
        environment.remove_filter(bypass);
    }
    environment.add_filter("comment", |text: &str| Value::from_safe_string(quote::comment(text)));
    environment.add_filter("value", |text: &str| filtered(quote::systemd_value(text)));
    environment.add_filter("text", |text: &str| filtered(quote::markdown_text(text)));
    environment.add_filter("code", |text: &str| filtered(code(text)));
    environment
}

/// Formats a Markdown code span. Its fence is longer than any run of backticks in it (CommonMark 0.31, "Code spans").
fn code(text: &str) -> Result<String, Unquotable> {
    quote::markdown_cell(text)?;
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest + 1);
    let pad =
        if text.starts_with('`') || text.ends_with('`') || (text.starts_with(' ') && text.ends_with(' ')) {
            " "
        } else {
            ""
        };
    // A table's cell ends at a bare pipe even inside a code span.
    Ok(format!("{fence}{pad}{}{pad}{fence}", text.replace('|', "\\|")))
}

fn filtered(quoted: Result<String, Unquotable>) -> Result<Value, minijinja::Error> {
    quoted.map(Value::from_safe_string).map_err(unquotable)
}

fn unquotable(error: Unquotable) -> minijinja::Error {
    minijinja::Error::new(ErrorKind::InvalidOperation, "the format cannot represent a value")
        .with_source(error)
}

fn printed<'v>(state: &State<'_, '_>, value: &'v Value) -> Result<Cow<'v, str>, minijinja::Error> {
    let wrong = |what| minijinja::Error::new(ErrorKind::InvalidOperation, what);
    if let Some(text) = value.as_str() {
        if value.is_safe() {
            return Ok(text.into());
        }
        let format =
            Format::of(state.name()).ok_or_else(|| wrong("the template has an unknown file extension"))?;
        return format.quote(text).map(Cow::Owned).map_err(unquotable);
    }
    match value.kind() {
        minijinja::value::ValueKind::Number => Ok(value.to_string().into()),
        // minijinja prints `True`, like Python. All our formats need `true`.
        minijinja::value::ValueKind::Bool => Ok(value.is_true().to_string().into()),
        _ => Err(wrong("only strings, numbers and booleans can be printed")),
    }
}

#[cfg(test)]
mod tests {
    use super::{TemplateError, Templates, environment};
    use minijinja::context;

    fn render(name: &'static str, source: &'static str, value: &str) -> Result<String, TemplateError> {
        let mut environment = environment();
        environment
            .add_template(name, source)
            .map_err(|source| TemplateError::Broken { template: name.into(), source })?;
        Templates { environment, ..Templates::embedded() }.render(name, &context! { value })
    }

    #[test]
    fn the_template_name_selects_the_quoting() {
        let value = "a \"${b}\" 100% $c";
        assert_eq!(
            render("compose/x.yaml.j2", "{{ value }}", value).unwrap(),
            "\"a \\\"$${b}\\\" 100% $$c\""
        );
        assert_eq!(render("terraform/x.tf.j2", "{{ value }}", value).unwrap(), "\"a \\\"$${b}\\\" 100% $c\"");
        assert_eq!(
            render("systemd/x.service.j2", "{{ value }}", value).unwrap(),
            "\"a \\\"$${b}\\\" 100%% $$c\""
        );
        assert_eq!(render("install/x.sh.j2", "{{ value }}", value).unwrap(), "'a \"${b}\" 100% $c'");
    }

    #[test]
    fn templates_cannot_bypass_quoting() {
        for source in ["{{ value|safe }}", "{{ value|tojson }}", "{{ value|escape }}", "{{ value|e }}"] {
            assert!(render("terraform/x.tf.j2", source, "${x}").is_err(), "{source}");
        }
        for source in [
            "{% autoescape false %}{{ value }}{% endautoescape %}",
            "{{ value ~ '' }}",
            "{% set a = value %}{{ a }}",
            "{{ [value]|join }}",
        ] {
            assert_eq!(render("terraform/x.tf.j2", source, "${x}").unwrap(), "\"$${x}\"", "{source}");
        }
    }

    #[test]
    fn an_unquotable_value_is_a_typed_error() {
        let error = render("iptables/rules.v4.j2", "\n{{ value }}", "two\nlines").unwrap_err();
        assert!(matches!(error, TemplateError::Unquotable { line: 2, .. }), "{error:?}");
        assert!(render("x.unknown.j2", "{{ value }}", "a").is_err());
        assert!(render("terraform/x.tf.j2", "{{ valeu }}", "a").is_err());
    }
}
