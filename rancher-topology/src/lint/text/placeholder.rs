//! The placeholders of other tools: `${NAME}`, `$NAME`, `$(command)`, `{{ name }}` and `<%= code %>`.
//!
//! Source: Compose Specification, "Interpolation"; POSIX, "Word Expansions"; Jinja, "Variables"; Ruby, class ERB.

use std::ops::Range;

use crate::scalar::interpolation::{Part, parts};

/// A part of a text that another tool would replace.
pub(super) struct Placeholder<'t> {
    pub(super) range: Range<usize>,
    pub(super) form: Form<'t>,
    /// `true` for Compose's escape, `$$NAME`.
    pub(super) is_doubled: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form<'t> {
    /// `$NAME`, `${NAME}`, or Kubernetes' `$(NAME)`. `modifier` is the rest in the braces, such as `:-default`.
    Variable { name: &'t str, modifier: &'t str },
    /// `$(command)`, or a whole value in backticks.
    Command(&'t str),
    /// `{{ name }}`, or `{secret: NAME}` within a text. Contains the text between the braces.
    Template(&'t str),
    /// `${{ env.NAME }}`, where the word is not one of this program. Contains the text between the braces.
    Expression(&'t str),
    /// `<%= code %>`, which Kamal evaluates. Contains the code.
    Erb(&'t str),
}

/// The longest placeholder. The limit keeps the search linear in texts with brackets that are never closed.
const LONGEST: usize = 200;

/// Returns the placeholders of a text, except in password hashes and in the references of this program.
pub(super) fn placeholders(text: &str) -> Vec<Placeholder<'_>> {
    if let Some(command) = text.strip_circumfix('`', '`')
        && is_command(command)
    {
        return vec![Placeholder { range: 0..text.len(), form: Form::Command(command), is_doubled: false }];
    }
    let (mut all, mut start, mut free) = (Vec::new(), 0, 0);
    for (written, part) in parts(text) {
        let signs = written.match_indices(['$', '{', '<']).filter(|_| matches!(part, Part::Literal));
        for at in signs.map(|(at, _)| start + at) {
            if at < free {
                continue;
            }
            let rest = &text[at..];
            let is_doubled = rest.starts_with("$$") && !rest.starts_with("$${{");
            if let Some(length) = hash(&text[..at], rest) {
                free = at + length;
            } else if let Some((length, form)) = read(&rest[usize::from(is_doubled)..]) {
                free = at + usize::from(is_doubled) + length;
                all.push(Placeholder { range: at..free, form, is_doubled });
            }
        }
        start += written.len();
    }
    all
}

/// Reads the placeholder at the start of a text, and returns it with its length.
fn read(text: &str) -> Option<(usize, Form<'_>)> {
    let between = |open: &str, close: &str| {
        let rest = text.strip_prefix(open)?;
        let mut places = rest.char_indices().take_while(|(at, c)| *at < LONGEST && *c != '\n');
        let (end, _) = places.find(|(at, _)| rest[*at..].starts_with(close))?;
        Some((open.len() + end + close.len(), &rest[..end]))
    };
    if let Some((length, inner)) = between("${{", "}}") {
        Some((length, Form::Expression(inner.trim())))
    } else if let Some((length, inner)) = between("{{", "}}") {
        Some((length, Form::Template(inner.trim_matches([' ', '-']))))
    } else if let Some((length, code)) = between("<%=", "%>") {
        Some((length, Form::Erb(code.trim())))
    } else if let Some((length, _)) = between("{secret: ", "}") {
        Some((length, Form::Template(&text[1..length - 1])))
    } else if let Some((length, inner)) = between("${", "}") {
        let inner = inner.trim_start();
        let name = identifier(inner)?;
        Some((length, Form::Variable { name, modifier: inner[name.len()..].trim_end() }))
    } else if let Some((length, inner)) = between("$(", ")") {
        if identifier(inner) == Some(inner) && is_upper_case(inner) {
            return Some((length, Form::Variable { name: inner, modifier: "" }));
        }
        is_command(inner.trim()).then_some((length, Form::Command(inner.trim())))
    } else {
        let name = identifier(text.strip_prefix('$')?)?;
        Some((1 + name.len(), Form::Variable { name, modifier: "" }))
    }
}

/// Returns the name of a shell variable at the start of a text.
pub(super) fn identifier(text: &str) -> Option<&str> {
    let end = text.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(text.len());
    (end > 0 && !text.starts_with(|c: char| c.is_ascii_digit())).then(|| &text[..end])
}

/// Returns whether a name looks like that of an environment variable. Those of nginx and PHP are in lower case.
pub(super) fn is_upper_case(name: &str) -> bool {
    name.len() > 1 && name.starts_with(char::is_uppercase) && !name.contains(char::is_lowercase)
}

fn is_command(text: &str) -> bool {
    let program = text.split(' ').next().unwrap_or_default();
    let is_program =
        program.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "/._-".contains(c));
    text.starts_with('<')
        || ["date", "hostname", "nproc", "pwd", "uuidgen", "whoami"].contains(&text)
        || (is_program && text.contains(' ') && !text.contains('`'))
}

/// Returns the length of the rest of a password hash whose first `$` starts `rest`.
///
/// Source: crypt(5); the PHC string format; Django's hashers; PostgreSQL's `pg_authid`.
pub(super) fn hash(before: &str, rest: &str) -> Option<usize> {
    let schemes = [
        "apr1", "argon2", "bcrypt", "gy$", "md5", "pbkdf2", "scrypt", "sha1$", "y$", "A$0", "H$", "P$", "S$",
    ];
    let body = rest.strip_prefix('$')?;
    let body = body.trim_prefix('$');
    let is_number =
        matches!(body.as_bytes(), [b'1'..=b'9', b'$', ..] | [b'2', b'a' | b'b' | b'x' | b'y', b'$', ..]);
    let follows_scheme = ["SHA-256", "SHA-1", "_sha256", "_sha1", "argon2", "bcrypt"];
    let is_hash = is_number
        || schemes.iter().any(|scheme| body.starts_with(scheme))
        || follows_scheme.iter().any(|scheme| before.ends_with(scheme));
    is_hash.then(|| rest.find(|c: char| c.is_whitespace() || "\"'@".contains(c)).unwrap_or(rest.len()))
}
