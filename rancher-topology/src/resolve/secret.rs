//! Detects plaintext secrets in environment variables, commands and configuration files.

use crate::diagnostic::Diagnostic;
use crate::document::Document;

/// Removes the `literal-secret` errors that an `allow` entry accepts from `errors`, and returns them.
pub(super) fn take_accepted(document: &Document, errors: &mut Vec<Diagnostic>) -> Vec<Diagnostic> {
    let mut allowances = if errors.is_empty() { Vec::new() } else { document.allowances() };
    allowances.retain(|allow| allow.id.as_str() == "literal-secret");
    let is_accepted = |error: &mut Diagnostic| {
        let Some(place) = error.labels.first().map(|label| label.span) else { return false };
        allowances.iter().any(|allow| allow.id.as_str() == error.id && allow.holds_at(place))
            // No output can log in to a registry with a literal password.
            && document.registries.values().all(|login| login.password.span != place)
    };
    errors.extract_if(.., is_accepted).collect()
}

/// Returns whether a variable contains a secret, judging by its name or the form of its value.
pub(crate) fn in_variable(name: &str, text: &str) -> bool {
    (names_a_secret(name) && is_value_of(name, text)) || embeds_password(text)
}

/// The setting of a configuration file that has a secret as its value: `requirepass hunter2`, `password = "hunter2"`.
pub(crate) fn in_file(text: &str) -> Option<&str> {
    text.lines().map(str::trim).filter(|line| !line.starts_with(['#', ';', '/'])).find_map(|line| {
        let end = line.find(|c: char| c.is_whitespace() || matches!(c, '=' | ':'))?;
        let name = line[..end].trim_matches(['"', '\'', '{']);
        let value = line[end..].trim_start_matches([' ', '\t', '=', ':']).trim_end_matches([',', ';']);
        // A path, a variable of some program, or a section.
        let is_other = value
            .trim_start_matches(['"', '\''])
            .starts_with(['/', '{', '[', '<', '%', '|', '>', '!', '&', '*', '#']);
        let is_secret = names_a_secret(name) && is_value_of(name, value) && !is_other;
        (is_secret || embeds_password(value)).then_some(name)
    })
}

/// Returns whether a command contains a secret, as an option's value or embedded in an argument.
pub(crate) fn in_command(command: &[String]) -> bool {
    let words: Vec<&str> = command.iter().flat_map(|word| word.split_whitespace()).collect();
    let given =
        |at: usize| words.get(at + 1).is_some_and(|next| !next.starts_with('-') && is_value_of("", next));
    let in_option = words.iter().enumerate().any(|(at, word)| {
        let is_name =
            |option: &&str| option.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
        let option = word.strip_prefix('-').map(|option| option.trim_start_matches('-')).filter(is_name);
        option.is_some_and(|option| names_a_secret(option) && !is_switch(option)) && given(at)
    });
    command.iter().any(|word| embeds_password(word)) || in_option || short_option(&words, given)
}

/// Returns whether the last word of a name indicates a secret. `DB_PASSWORD`, `api-key` and `PGPASSWORD` match;
/// `TOKEN_TTL` and `PASSWORD_FILE` do not.
fn names_a_secret(name: &str) -> bool {
    let name = in_capitals(name);
    let last = name.rsplit('_').next().unwrap_or_default();
    let words = ["PASS", "PWD", "PW", "PASSPHRASE", "SECRET", "TOKEN", "CREDENTIAL", "CREDENTIALS"];
    let whole = ["REDIS_AUTH", "REDISCLI_AUTH", "REQUIREPASS", "MASTERAUTH"];
    let ends = ["PASSWORD", "PASSWD", "PRIVATE_KEY", "ACCESS_KEY", "API_KEY", "SECRET_KEY"];
    words.contains(&last) || whole.contains(&name.as_str()) || ends.iter().any(|end| name.ends_with(end))
}

/// Returns the help for a variable that contains a secret.
pub(super) fn remedy(variable: &str) -> String {
    if names_a_secret(variable) {
        let name = named_after(variable);
        format!(
            "write `{variable}: {{secret: {name}}}` and pass the value with `deploy --secrets FILE`. A client and its server need the same secret"
        )
    } else {
        "write `${{ secret NAME }}` in place of the password, or `${{ secret NAME url }}` in a URL".to_owned()
    }
}

/// Returns the help for a build argument that contains a secret.
pub(crate) fn remedy_in_build(argument: &str) -> String {
    let name = named_after(argument);
    format!(
        "remove the argument, write `secrets: [{name}]` under `build`, and read it in the Dockerfile with \
         `RUN --mount=type=secret,id={name}`"
    )
}

/// Returns whether a URL in a text has a password, or a token as its user or in its query.
pub(crate) fn in_url(text: &str) -> bool {
    text.contains("://")
        && (embeds_password(text.split('#').next().unwrap_or(text)) || has_token_as_user(text))
}

/// Returns whether a text has a secret that needs no name to be recognised.
pub(crate) fn shows_itself(text: &str) -> bool {
    in_url(text) || text.split([' ', '=', ':', '/']).chain([text]).any(has_known_form)
}

/// GitHub and others accept `https://TOKEN@host`. The key in a DSN of Sentry is public.
fn has_token_as_user(text: &str) -> bool {
    text.split("://").skip(1).any(|rest| {
        let (authority, path) = rest.split_once('/').unwrap_or((rest, ""));
        let Some((user, _)) = authority.rsplit_once('@') else { return false };
        let is_sentry = path.parse::<u64>().is_ok();
        has_known_form(user) || (is_random(user) && !is_sentry)
    })
}

fn in_capitals(name: &str) -> String {
    name.trim_start_matches('-').to_ascii_uppercase().replace(['-', '.'], "_")
}

/// Derives a valid secret name from a variable name.
pub(crate) fn named_after(variable: &str) -> String {
    let name = variable.replace(|c: char| !c.is_ascii_alphanumeric(), "_").to_ascii_uppercase();
    let name = name.trim_start_matches(|c: char| !c.is_ascii_alphabetic());
    if name.is_empty() { "NAME" } else { name }.to_owned()
}

fn is_among(word: &str, list: &str) -> bool {
    list.split(' ').any(|own| own == word)
}

/// Like [`names_a_secret`], and also true for less certain names: `APP_KEY`, `DBPASS` and `DB_PASSWORD_2`.
pub(crate) fn suggests_one(name: &str) -> bool {
    const VARIANTS: &str = "B64 BASE BASE64 DEV HEX NEW OLD ONLY PREVIOUS PROD PRODUCTION READ STAGING VALUE";
    const KEYS: &str = "ACCESS ACCOUNT ADMIN AES API APP APPLICATION AUTH CIPHER CLIENT COOKIE CRYPT CRYPTO CSRF \
                        DEPLOY DERIVATION DETERMINISTIC ENC ENCRYPT ENCRYPTION GOSSIP HMAC JWT LICENCE LICENSE MASTER \
                        NONCE PRIVATE ROLE ROOT SECRET SECURITY SESSION SHARED SIGNING UNSEAL WEBHOOK";
    const CODES: &str = "ACCESS ADMIN AUTH INVITE PASS PIN SECRET SECURITY";
    const ENDS: [&str; 5] = ["PASSPHRASE", "PW", "PWD", "SECRET", "TOKEN"];
    let name = in_capitals(name);
    let mut words: Vec<&str> = name.split('_').collect();
    while words.last().is_some_and(|last| is_among(last, VARIANTS) || last.parse::<u8>().is_ok()) {
        words.pop();
    }
    let (before, last) = match words[..] {
        [] | ["PWD" | "OLDPWD"] => return false,
        [last] => ("", last),
        [.., before, last] => (before, last),
    };
    // The two words can be joined, as in `loginAuthCode`.
    let ends_in = |kinds: &str, end: &str| match last.strip_suffix(end) {
        Some("") => is_among(before, kinds),
        start => start.is_some_and(|start| kinds.split(' ').any(|kind| start.ends_with(kind))),
    };
    names_a_secret(&words.join("_"))
        || ends_in(KEYS, "KEY")
        || ends_in(KEYS, "KEYS")
        || ends_in(CODES, "CODE")
        || is_among(last, "PASSWORDS PEPPER PSK SALT")
        || matches!((before, last), ("ERLANG", "COOKIE") | ("PLEX", "CLAIM"))
        || ENDS.iter().any(|end| last.ends_with(end))
        || (last.ends_with("PASS")
            && !is_among(last, "ASKPASS BYPASS COMPASS HIGHPASS LOWPASS MULTIPASS OVERPASS"))
}

/// The reason to take the value of a setting for a secret.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// The name says so, or the value has the form of a known secret.
    Strong,
    /// The value looks random, and the name has a related word.
    Weak,
}

/// Returns whether a setting probably contains a secret, by its name and its value.
pub(crate) fn is_possible(name: &str, value: &str) -> bool {
    evidence(name, value).is_some()
}

/// Like [`is_possible`], with the reason.
pub(crate) fn evidence(name: &str, value: &str) -> Option<Evidence> {
    const RELATED: &str =
        "AUTH COOKIE CREDENTIALS ENCRYPT KEY KEYS PASSWORD SECRET SECRETS SEED TOKEN TOKENS";
    const PUBLIC: &str = "ALGORITHM ANON ARN AUTHORIZED DIGEST FINGERPRINT GPG HASH HASHED HEADER HOST ID KMS NAME \
                          PREFIX PUB PUBLIC PUBLISHABLE SHA1 SHA2 SHA256 SITE TYPE USER USERNAME";
    if (has_known_form(value) || has_token_as_user(value)) && !has_secret_reference(value) {
        return Some(Evidence::Strong);
    }
    let capitals = in_capitals(name);
    let has = |list: &str| capitals.split('_').any(|word| is_among(word, list));
    let is_word = is_among(&value.to_ascii_lowercase(), "auto disabled enabled none null optional required");
    let is_count = value.parse::<u16>().is_ok();
    if !is_value_of(name, value) || value.contains("${") || value.contains("{{") || is_word || is_count {
        return None;
    }
    let is_switch = is_switch(&capitals.to_ascii_lowercase().replace('_', "-"));
    // `NEO4J_AUTH` is `USER/PASSWORD`.
    let is_login = capitals.ends_with("NEO4J_AUTH") && value.contains('/');
    let is_public = ["PUBLIC", "PUBLISHABLE"].iter().any(|word| capitals.contains(&format!("{word}_")));
    if (suggests_one(name) && !is_switch && !is_public) || is_login {
        return Some(Evidence::Strong);
    }
    (has(RELATED) && !has(PUBLIC) && is_random(value)).then_some(Evidence::Weak)
}

/// Returns whether a value has a long run in which letters and digits alternate often.
pub(crate) fn is_random(value: &str) -> bool {
    let changes = |run: &str| {
        run.as_bytes().windows(2).filter(|two| two[0].is_ascii_digit() != two[1].is_ascii_digit()).count()
    };
    let mut runs = value.split(|c: char| !c.is_ascii_alphanumeric() && !"+/-".contains(c));
    !value.contains(['$', ' ', '.']) && runs.any(|run| run.len() >= 16 && changes(run) >= 4)
}

/// Returns whether a value is a private key, or a token or webhook of a provider that marks them.
/// Source of the prefixes: the default rules of gitleaks, `config/gitleaks.toml`.
fn has_known_form(value: &str) -> bool {
    let starts = ["ghp_", "ghs_", "github_pat_", "glpat-", "glrt-", "hvs.", "sk_live_", "xoxb-", "xoxp-"];
    let parts = ["PRIVATE KEY-----", "hooks.slack.com/services/T", "discord.com/api/webhooks/"];
    !value.contains('$')
        && value.len() > 20
        && (starts.iter().any(|start| value.starts_with(start))
            || parts.iter().any(|part| value.contains(part)))
}

/// Returns whether an option is a flag that takes no value: `--no-password`.
fn is_switch(option: &str) -> bool {
    let first = option.split('-').next().unwrap_or_default();
    ["no", "ask", "use", "enable", "disable", "allow", "skip", "require", "prompt"].contains(&first)
}

/// Returns false for an empty value, a switch, and a variable: `$PASSWORD`, also in the quotes of a shell.
fn is_literal(value: &str) -> bool {
    let value = value.trim_start_matches(['"', '\'']);
    let switches = ["yes", "no", "true", "false", "on", "off", "0", "1"];
    !value.is_empty()
        && !value.starts_with('$')
        && !has_secret_reference(value)
        && !switches.iter().any(|switch| value.eq_ignore_ascii_case(switch))
}

/// Returns whether a text has `${{ secret NAME }}`, or ends in its start because it was split at spaces.
pub(super) fn has_secret_reference(text: &str) -> bool {
    let is_secret =
        |rest: &str| rest.is_empty() || rest.trim_start().to_ascii_lowercase().starts_with("secret");
    text.split("${{").skip(1).any(is_secret)
}

/// Returns whether `value` is the secret itself, and does not only say where the secret is.
fn is_value_of(name: &str, value: &str) -> bool {
    let value = value.trim_matches(['"', '\'']);
    // nginx's `proxy_pass` and its relatives take the address of a server.
    let passes = ["PROXY_PASS", "FASTCGI_PASS", "UWSGI_PASS", "GRPC_PASS"];
    let is_server = passes.iter().any(|end| in_capitals(name).ends_with(end))
        && value.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    is_literal(value) && !is_server && !is_location(value)
}

/// Returns whether a value is a URL, an ARN, a path or a file name.
pub(crate) fn is_location(value: &str) -> bool {
    let is_plain = |text: &str| text.chars().all(|c| c.is_ascii_alphanumeric() || "/._-".contains(c));
    let is_lower_case =
        |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_lowercase() || "._-".contains(c));
    let path = value.strip_prefix("file:").or_else(|| value.strip_prefix('@')).unwrap_or(value);
    // A key in Base64 can start with a slash too, but hardly with a folder in lower case.
    let below = ["/", "./", "../", "~/"].iter().find_map(|start| path.strip_prefix(start));
    let is_path = below.and_then(|rest| rest.split_once('/')).is_some_and(|(first, _)| is_lower_case(first));
    let endings = [".crt", ".json", ".jks", ".key", ".p12", ".pem", ".pfx", ".txt", ".yaml", ".yml"];
    let is_file = endings.iter().any(|ending| path.ends_with(ending));
    let is_url =
        value.split_once("://").is_some_and(|(scheme, _)| is_lower_case(&scheme.replace(['+', '3'], "")));
    let is_in_google_cloud = value.starts_with("projects/") && value.contains("/secrets/");
    let is_name = is_url || value.starts_with("arn:aws") || value.starts_with("unix:/") || is_in_google_cloud;
    (is_name && !value.contains(char::is_whitespace) && !has_known_form(value))
        || ((is_path || is_file) && is_plain(path.trim_start_matches('~')))
}

/// Returns whether `text` embeds a password in a URL, a data source name or a `NAME=VALUE` setting.
fn embeds_password(text: &str) -> bool {
    let in_user = |user: &str| {
        // The colon of `${USER:-shop}` does not start the password.
        let rest =
            user.strip_prefix("${").and_then(|rest| rest.split_once('}')).map_or(user, |(_, rest)| rest);
        rest.split_once(':').is_some_and(|(_, password)| is_literal(password))
    };
    let in_url = text.split("://").skip(1).any(|rest| {
        let authority = rest.split(['/', '?', '#', ' ']).next().unwrap_or_default();
        authority.rsplit_once('@').is_some_and(|(user, _)| in_user(user))
    });
    // The form of Go's drivers: `user:password@tcp(host:3306)/name`.
    let in_source = ["@tcp(", "@unix("].iter().any(|network| {
        let user = text.split_once(network).map(|(before, _)| before);
        user.is_some_and(|user| in_user(user.rsplit(' ').next().unwrap_or_default()))
    });
    let in_setting = text.split(['?', '&', ';', ' ', '\n']).any(|setting| {
        setting.split_once('=').is_some_and(|(name, value)| names_a_secret(name) && is_value_of(name, value))
    });
    in_url || in_source || in_setting
}

/// Returns whether a short option passes a password: `mysql -pWORD`, `redis-cli -a WORD`.
///
/// Source: MySQL Reference Manual, "Command Options for Connecting to the Server"; `redis-cli --help`.
fn short_option(words: &[&str], given: impl Fn(usize) -> bool) -> bool {
    let mysql =
        ["mysql", "mysqldump", "mysqladmin", "mysqlcheck", "mariadb", "mariadb-dump", "mariadb-admin"];
    let mut program = "";
    words.iter().enumerate().any(|(at, word)| {
        let name = word.rsplit('/').next().unwrap_or_default();
        if mysql.contains(&name) || name == "redis-cli" {
            program = name;
        }
        match program {
            "" => false,
            "redis-cli" => *word == "-a" && given(at),
            _ => word.strip_prefix("-p").is_some_and(is_literal),
        }
    })
}

#[cfg(test)]
mod tests {
    use super::{in_command, in_file};

    #[test]
    fn settings_with_secrets_are_found_and_names_of_files_and_variables_are_not() {
        for (text, name) in [
            ("a 1\nrequirepass hunter2\n", Some("requirepass")),
            ("[db]\n  password = \"hunter2\"", Some("password")),
            ("{\"api-key\": \"x1\",", Some("api-key")),
            ("url: postgres://app:hunter2@db/shop", Some("url")),
            ("# password: hunter2\n; token = x\n// secret: y", None),
            (
                "password_file: /run/secret\npassword: ${PASSWORD}\ntoken: /run/token\nsecret:\n  name: x",
                None,
            ),
            (
                "proxy_set_header X-Token $http_token;\npassword_encryption = scram-sha-256\nssl_password off",
                None,
            ),
        ] {
            assert_eq!(in_file(text), name, "{text}");
        }
    }

    #[test]
    fn a_variable_in_a_shell_command_is_not_a_secret() {
        let shell = |text: &str| in_command(&["sh".to_owned(), "-c".to_owned(), text.to_owned()]);
        assert!(!shell("exec redis-server --requirepass \"$PASSWORD\" --masterauth '${PASSWORD}'"));
        assert!(!shell("PGPASSWORD=\"$PASSWORD\" psql"));
        assert!(shell("exec redis-server --requirepass \"hunter2\""));
        assert!(shell("PGPASSWORD='hunter2' psql"));
    }
}
