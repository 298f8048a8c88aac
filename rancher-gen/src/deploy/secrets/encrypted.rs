//! Files of sops and age, which these programs decrypt. The result stays in memory.
//!
//! Their messages can quote a value or a key, so none of them is shown.

use std::env;
use std::io::Write as _;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use serde_json::{Map, Value};

use super::line;

/// The exit code of sops if no key fits.
const NO_KEY: i32 = 128;

/// The start of a file of age with a passphrase, in binary and in Base64.
const WITH_PASSPHRASE: [&str; 2] =
    ["age-encryption.org/v1\n-> scrypt ", "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IHNjcnlw"];

const VALUE_OF_SOPS: &str = "ENC[AES256_GCM,";

/// Returns whether a file is one of sops or age, without running them.
pub(super) fn is_encrypted(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    is_of_age(text.trim_start()) || text.contains(VALUE_OF_SOPS)
}

fn is_of_age(text: &str) -> bool {
    text.starts_with("age-encryption.org/") || text.starts_with("-----BEGIN AGE ENCRYPTED FILE-----")
}

/// Returns the contents in a form that `--secrets` reads, or `None` if the file is not encrypted.
pub(super) fn decrypt(bytes: &[u8]) -> Result<Option<Vec<u8>>, String> {
    let text = String::from_utf8_lossy(bytes);
    let text = text.trim_start();
    if is_of_age(text) {
        return age(bytes, WITH_PASSPHRASE.iter().any(|start| text.contains(start))).map(Some);
    }
    let has_line = |start| text.lines().any(|line| line.starts_with(start));
    let format = match text {
        _ if !text.contains(VALUE_OF_SOPS) => return Ok(None),
        _ if has_line("sops_mac=") => "dotenv",
        _ if has_line("sops:") => "yaml",
        _ if text.starts_with('{') && text.contains("\"sops\"") => "json",
        _ => {
            return Err("it has values of sops, but is not a complete file of sops in YAML, JSON or dotenv"
                .to_owned());
        }
    };
    if text.contains(",type:time]") {
        return Err(
            "sops has read a value as a date, and changed it. Write it again in quotes, with: sops edit FILE"
                .to_owned(),
        );
    }
    sops(bytes, format).map(|text| Some(text.into_bytes()))
}

fn sops(bytes: &[u8], format: &str) -> Result<String, String> {
    // The other formats lose the types, or write a line break as `\n`.
    let output = run(
        Command::new("sops").args(["--decrypt", "--input-type", format, "--output-type", "json"]),
        bytes,
        "",
    )?;
    let values = serde_json::from_slice::<Map<String, Value>>(&output.stdout).ok();
    let Some(values) = values.filter(|_| output.status.success()) else {
        let reason =
            if output.status.code() == Some(NO_KEY) { "has no key for it" } else { "cannot decrypt it" };
        return Err(format!("sops {reason}. For the details, run: sops --decrypt FILE"));
    };
    // sops stores a file with an unknown extension as one value.
    if let ("json", 1, Some(Value::String(whole))) = (format, values.len(), values.get("data")) {
        return Ok(whole.clone());
    }
    let entries = values.iter().flat_map(|(name, value)| match (name.as_str(), value) {
        ("secrets" | "certificates", Value::Object(inner)) => inner.iter().collect(),
        _ => vec![(name, value)],
    });
    let lines = entries.map(|(name, value)| match value.as_str() {
        // sops keeps the quotes of such a line in its value.
        Some(text) if format == "dotenv" && (text.starts_with(['"', '\'']) || !text.contains('\n')) => Ok(format!("{name}={text}\n")),
        Some(text) if text.strip_suffix('\n').is_some_and(|own| !own.contains('\n')) => {
            Err(format!("the line break after the value of {name} would become a part of it. Write the value in quotes"))
        }
        Some(text) => Ok(line(name, text)),
        None => Err(format!(
            "{name} is not text, and sops changes such values: 0123 becomes 83. Write it again in quotes, with: sops edit FILE"
        )),
    });
    lines.collect()
}

/// age has no default for its keys, so those of sops apply.
fn age(bytes: &[u8], has_passphrase: bool) -> Result<Vec<u8>, String> {
    let mut command = Command::new("age");
    command.arg("--decrypt");
    let key = env::var("SOPS_AGE_KEY").unwrap_or_default();
    let mut problem = "without its passphrase, which it asks for on a terminal".to_owned();
    if !has_passphrase {
        let files = if key.is_empty() { key_files() } else { vec!["-".into()] };
        let names: Vec<_> = files.iter().map(|path| path.to_string_lossy()).collect();
        let tried = match &names[..] {
            [] => "without a key".to_owned(),
            _ if key.is_empty() => format!("with {}", names.join(", ")),
            _ => "with SOPS_AGE_KEY".to_owned(),
        };
        problem =
            format!("{tried}. Put a key for it into SOPS_AGE_KEY, or the key's path into SOPS_AGE_KEY_FILE");
        for path in &files {
            command.arg("--identity").arg(path);
        }
    }
    let output = run(&mut command, bytes, &key)?;
    if output.status.success() { Ok(output.stdout) } else { Err(format!("age cannot decrypt it {problem}")) }
}

fn key_files() -> Vec<PathBuf> {
    let path = |name| env::var_os(name).filter(|own| !own.is_empty()).map(PathBuf::from);
    if let Some(chosen) = path("SOPS_AGE_KEY_FILE") {
        return vec![chosen];
    }
    let at_home = |name| Some(path("HOME")?.join(name));
    let of_sops =
        path("XDG_CONFIG_HOME").or_else(|| at_home(".config")).map(|own| own.join("sops/age/keys.txt"));
    // On macOS, sops looks here unless XDG_CONFIG_HOME is set. Source: sops, age/keysource.go.
    let of_sops_on_macos = at_home("Library/Application Support/sops/age/keys.txt");
    [of_sops, of_sops_on_macos, at_home(".ssh/id_ed25519"), at_home(".ssh/id_rsa")]
        .into_iter()
        .flatten()
        .filter(|own| own.exists())
        .collect()
}

/// Runs a program on a copy of the encrypted bytes, which can have come from a pipe.
fn run(command: &mut Command, encrypted: &[u8], input: &str) -> Result<Output, String> {
    let program = command.get_program().to_string_lossy().into_owned();
    let file = tempfile::NamedTempFile::new().and_then(|mut file| file.write_all(encrypted).map(|()| file));
    let file = file.map_err(|error| format!("its copy for {program} cannot be written: {error}"))?;
    let child =
        command.arg(file.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn();
    let output = child.and_then(|mut child| {
        // A program that ends early closes the pipe, and its exit code says more.
        let _ = child.stdin.take().map(|mut pipe| pipe.write_all(input.as_bytes()));
        child.wait_with_output()
    });
    output.map_err(|error| {
        format!("it is encrypted, and `{program}` cannot be started: {error}. Install {program}")
    })
}
