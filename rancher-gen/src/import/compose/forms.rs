//! One form for each key of a service, and the merging of files.
//!
//! Sources: Compose Specification, "Services" and "Merge and override".

use indexmap::IndexMap;
use itertools::Itertools as _;
use rancher_topology::topology::Build;

use super::files::{Files, joined};
use super::value::{Kind, Map, Tag, Value};

/// The keys whose lists are one value: a later file replaces them, and their items can repeat.
const COMMANDS: [&str; 3] = ["command", "entrypoint", "test"];

const PROPAGATION: &str = "shared slave private rshared rslave rprivate";

/// Gives each key of a file its long form. `folder` leads from the project's folder to that of the file's paths.
pub(super) fn unfold(file: &mut Value, folder: &str, files: &mut Files) {
    for (name, service) in file.get_mut("services").and_then(Value::map_mut).into_iter().flatten() {
        if !matches!(service.kind, Kind::Map(_) | Kind::Null) {
            files.error(
                service.place,
                format!("`{name}` is no service. Write its keys below it: `image: NAME`"),
            );
        }
        for (key, value) in service.map_mut().into_iter().flatten().filter(|(_, value)| !value.is_null()) {
            if key == "volumes" {
                note_unknown_modes(value, files);
                note_required_paths(name, value, files);
            }
            match unfolded(key, value, folder) {
                Ok(Some(kind)) => value.kind = kind,
                Ok(None) => {}
                Err((wrong, form)) => {
                    files.error(wrong.place, format!("`{key}` cannot have this value. Write {form}"));
                }
            }
            if !COMMANDS.contains(&key.as_str()) {
                drop_repeated(value);
            }
        }
    }
    for section in ["secrets", "configs"] {
        for entry in
            file.get_mut(section).and_then(Value::map_mut).into_iter().flat_map(|all| all.values_mut())
        {
            if let Some(Value { kind: Kind::Text(path), .. }) = entry.get_mut("file") {
                *path = joined(folder, path);
            }
        }
    }
}

/// A value that Compose rejects, and the form to write.
type Wrong<'v> = (&'v Value, &'static str);

fn unfolded<'v>(key: &str, value: &'v Value, folder: &str) -> Result<Option<Kind>, Wrong<'v>> {
    let is_map = matches!(value.kind, Kind::Map(_));
    let each = |unfold: &dyn Fn(&Value) -> Option<Value>, form| {
        let items = value.items().iter().map(|item| unfold(item).filter(|_| !is_map).ok_or((item, form)));
        items.collect::<Result<Vec<_>, _>>().map(Kind::List)
    };
    let keyed = |entry: &dyn Fn(&str, &Value) -> (String, Value), form| {
        let entries = value.items().iter().map(|item| Ok(entry(item.text().ok_or((item, form))?, item)));
        entries.collect::<Result<Map, _>>().map(Kind::Map)
    };
    let pair = |text: &str, item: &Value| match text.split_once('=') {
        Some((name, text)) => (name.to_owned(), item.with(text)),
        None => (text.to_owned(), item.with(Kind::Null)),
    };
    Ok(Some(match key {
        "environment" | "labels" | "sysctls" if is_map => {
            let nested = value.entries().find(|(_, own)| matches!(own.kind, Kind::List(_) | Kind::Map(_)));
            return nested.map_or(Ok(None), |(_, own)| Err((own, "the value in quotes")));
        }
        "environment" | "labels" | "sysctls" => {
            keyed(&pair, "`- NAME=VALUE`, or `NAME: VALUE` without a dash")?
        }
        "depends_on" | "networks" if !is_map => {
            keyed(&|name, item| (name.to_owned(), item.with(Kind::Null)), "a list of names")?
        }
        "extra_hosts" if is_map => {
            let hosts = value.entries().flat_map(|(name, all)| {
                all.items().iter().map(move |own| own.with(format!("{name}:{}", own.word())))
            });
            Kind::List(hosts.collect())
        }
        "build" => {
            let mut long = if is_map {
                value.clone()
            } else {
                value.with_fields(&[("context", value.text().ok_or((value, "a folder"))?)])
            };
            let context = &long["context"];
            // An override file without a context keeps that of the first file.
            if !folder.is_empty() && !Build::is_url(context.word()) {
                long.set("context", value.with(joined(folder, context.word())));
            }
            if let Some(args) = unfolded("environment", &value["args"], folder)? {
                long.set("args", value["args"].with(args));
            }
            long.kind
        }
        "dns" | "dns_opt" | "dns_search" | "tmpfs" => Kind::List(value.items().to_vec()),
        "env_file" | "label_file" => each(&|item| file_entry(item, folder), "a path, or a list of paths")?,
        "ports" => each(&port, "a list of ports: `- \"8080:80\"`")?,
        "volumes" => each(&|item| mount(item, folder), "a list of mounts: `- SOURCE:/TARGET`")?,
        "secrets" => each(&|item| reference(item, "/run/secrets"), "a list of names")?,
        "configs" => each(&|item| reference(item, "/"), "a list of names")?,
        "devices" => each(&device, "a list of devices: `- /dev/dri:/dev/dri`")?,
        _ => return Ok(None),
    }))
}

fn file_entry(item: &Value, folder: &str) -> Option<Value> {
    let mut long = item.clone();
    long.set("path", item.with(joined(folder, item.text().or(item["path"].text())?)));
    Some(long)
}

/// Returns `{host_ip, published, container, protocol}`, in which the first two can be empty.
fn port(item: &Value) -> Option<Value> {
    let (address, published, target, protocol) = match item.text() {
        Some(text) => {
            let (ports, protocol) = text.split_once('/').unwrap_or((text, ""));
            let mut parts = ports.rsplitn(3, ':');
            let (target, published) = (parts.next()?, parts.next().unwrap_or_default());
            (parts.next().unwrap_or_default(), published, target, protocol)
        }
        None => (
            item["host_ip"].word(),
            item["published"].word(),
            item["target"].text()?,
            item["protocol"].word(),
        ),
    };
    let address = address.trim_matches(['[', ']']);
    let protocol = if protocol.is_empty() { "tcp".to_owned() } else { protocol.to_ascii_lowercase() };
    let is_range = |text: &str| text.splitn(2, '-').all(|port| port.parse::<u16>().is_ok());
    let is_valid = is_range(target)
        && (published.is_empty() || is_range(published))
        && (address.is_empty() || address.parse::<std::net::IpAddr>().is_ok());
    let fields =
        [("host_ip", address), ("published", published), ("container", target), ("protocol", &protocol)];
    is_valid.then(|| item.with_fields(&fields))
}

/// Returns `{type, source, target, options}`. The path of a bind mount starts in the project's folder.
fn mount(item: &Value, folder: &str) -> Option<Value> {
    let (kind, source, target, options) = if let Some(text) = item.text() {
        let (source, target, options) = match text.split(':').collect::<Vec<_>>()[..] {
            [target] => ("", target, ""),
            [source, target] if !source.is_empty() => (source, target, ""),
            [source, target, options] if !source.is_empty() => (source, target, options),
            _ => return None,
        };
        let kind = if source.starts_with(['.', '/', '~']) { "bind" } else { "volume" };
        (kind, source, target, modes(options, kind))
    } else {
        let flag = |value: &Value, word: &str| value.is_true().then(|| word.to_owned());
        let setting = |value: &Value, start: &str| Some(format!("{start}{}", value.text()?));
        let mode = item["tmpfs"]["mode"].text().map(|mode| format!("mode={}", octal(mode)));
        let options = [
            flag(&item["read_only"], "ro"),
            setting(&item["bind"]["selinux"], ""),
            setting(&item["bind"]["propagation"], ""),
            flag(&item["volume"]["nocopy"], "nocopy"),
            setting(&item["volume"]["subpath"], "subpath="),
            setting(&item["tmpfs"]["size"], "size="),
            mode,
        ];
        let options: Vec<String> = options.into_iter().flatten().collect();
        (item["type"].text().unwrap_or("volume"), item["source"].word(), item["target"].word(), options)
    };
    if target.is_empty() {
        return None;
    }
    // These options are the default.
    let is_needed = |option: &&String| !matches!(option.as_str(), "" | "rw");
    let options = options.iter().filter(is_needed).cloned().join(",");
    let source = if kind == "bind" { joined(folder, source) } else { source.to_owned() };
    let fields =
        [("type", kind), ("source", &source), ("target", &joined("/", target)), ("options", &options)];
    // The other keys stay, so that the conversion can list the unknown ones.
    let mut long = item.clone();
    for (key, text) in fields {
        long.set(key, item.with(text));
    }
    Some(long)
}

/// Returns the modes of a mount in the short form. Compose takes the last of each kind, and ignores unknown ones.
fn modes(written: &str, kind: &str) -> Vec<String> {
    let own = if kind == "bind" { PROPAGATION } else { "nocopy" };
    let last = |known: &str| written.rsplit(',').find(|mode| known.split(' ').any(|own| own == *mode));
    ["ro rw", "z Z", own].into_iter().filter_map(last).map(str::to_owned).collect()
}

/// Lists the modes that Compose ignores. Their author may believe that `:readonly` protects a mount.
fn note_unknown_modes(mounts: &Value, files: &mut Files) {
    // The last three have an effect only in old versions of Docker Desktop.
    let known = || {
        PROPAGATION.split(' ').chain([
            "",
            "ro",
            "rw",
            "z",
            "Z",
            "nocopy",
            "cached",
            "consistent",
            "delegated",
        ])
    };
    for item in mounts.items() {
        let [_, target, written] = item.word().split(':').collect::<Vec<_>>()[..] else { continue };
        let is_read_only = modes(written, "").iter().any(|mode| mode == "ro");
        let result = if is_read_only { "" } else { ", so the mount is writable. Write `ro` to protect it" };
        for mode in written.split(',').filter(|mode| known().all(|own| own != *mode)) {
            files.doubt(
                item.place,
                format!("Compose ignores the unknown mode `{mode}` of the mount at {target}{result}"),
            );
        }
    }
}

/// A topology has only the short form of a mount. With that form, Docker creates a missing path.
fn note_required_paths(service: &str, mounts: &Value, files: &mut Files) {
    for mount in mounts.items().iter().filter(|mount| mount["type"].word() == "bind") {
        let creates = &mount["bind"]["create_host_path"];
        if creates.is_null() {
            files.doubt(
                None,
                "if the source of a mount with `type: bind` is missing on a new node, it becomes an empty folder",
            );
        } else if !creates.is_true() {
            files.leave_out(
                creates.place,
                format!("`volumes.bind.create_host_path` of `{service}`: a missing folder is created"),
            );
        }
    }
}

/// Returns the octal digits of a mode. Without a leading zero, YAML reads the number as decimal.
pub(in crate::import) fn octal(mode: &str) -> String {
    match mode.parse::<u32>() {
        Ok(bits) if !mode.starts_with('0') => format!("0{bits:o}"),
        _ => mode.replace('o', ""),
    }
}

/// Returns an entry of `secrets` or `configs` with its absolute `target`.
fn reference(item: &Value, folder: &str) -> Option<Value> {
    let (mut long, source) = (item.clone(), item.text().or(item["source"].text())?);
    long.set("source", item.with(source));
    long.set("target", item.with(joined(folder, item["target"].text().unwrap_or(source))));
    Some(long)
}

fn device(item: &Value) -> Option<Value> {
    let Some(source) = item["source"].text() else { return item.text().map(|_| item.clone()) };
    let target = item["target"].text().unwrap_or(source);
    Some(item.with(format!("{source}:{target}:{}", item["permissions"].text().unwrap_or("rwm"))))
}

/// Keeps the last of the items that mean the same thing, at the position of the first.
fn drop_repeated(list: &mut Value) {
    let Kind::List(items) = &mut list.kind else { return };
    let identity = |item: &Value| {
        let own = [item, &item["target"], &item["path"], &item["subnet"]].into_iter().find_map(Value::text);
        let mut all = own.unwrap_or_default().to_owned();
        if own.is_none() {
            item.each_text(&mut |text| all.extend([text, "\n"]));
        }
        all
    };
    let unique: IndexMap<String, Value> = items.drain(..).map(|item| (identity(&item), item)).collect();
    items.extend(unique.into_values());
}

/// Merges the value of a later file into `base`. `key` is the key of both.
pub(super) fn merge(base: &mut Value, later: Value, key: &str) {
    let drivers = (base["driver"].text(), later["driver"].text());
    let has_other_driver = key == "logging" && matches!(drivers, (Some(old), Some(new)) if old != new);
    if later.tag == Some(Tag::Override)
        || has_other_driver
        || COMMANDS.contains(&key) && !matches!(later.kind, Kind::Map(_))
    {
        *base = later;
        return;
    }
    match (&mut base.kind, later.kind) {
        (Kind::Map(own), Kind::Map(others)) => {
            for (name, value) in others {
                match own.get_mut(&name) {
                    _ if value.tag == Some(Tag::Reset) => drop(own.shift_remove(&name)),
                    Some(old) if key != "environment" => merge(old, value, &name),
                    _ => drop(own.insert(name, value)),
                }
            }
        }
        (Kind::List(own), Kind::List(others)) => {
            own.extend(others);
            drop_repeated(base);
        }
        (_, Kind::Null) => {}
        (_, kind) => *base = Value { kind, place: later.place, tag: None },
    }
}

/// Splits a command as Compose does. The flag is true if Compose drops its end, from a shell operator on.
/// Source: go-shellwords, `Parse`.
pub(in crate::import) fn words(command: &str) -> Option<(Vec<String>, bool)> {
    let (mut words, mut word, mut quote) = (Vec::new(), None::<String>, None);
    let mut signs = command.chars();
    while let Some(sign) = signs.next() {
        match (quote, sign) {
            (None | Some('"' | '`' | ')'), '\\') => word.get_or_insert_default().push(signs.next()?),
            (None, ' ' | '\t' | '\r' | '\n') => words.extend(word.take()),
            (None, ';' | '&' | '|' | '<' | '>') => {
                // The number in `2>` belongs to the operator.
                words.extend(
                    word.filter(|word| sign != '>' || !word.starts_with(|own: char| own.is_ascii_digit())),
                );
                return Some((words, true));
            }
            (None, '"' | '\'') => {
                word.get_or_insert_default();
                quote = Some(sign);
            }
            (Some(open @ ('"' | '\'')), _) if sign == open => quote = None,
            _ => {
                // A command substitution stays one word, with its signs.
                quote = match (quote, sign) {
                    (None, '`') => Some('`'),
                    (None, '(') => Some(')'),
                    (Some(end), _) if sign == end => None,
                    _ => quote,
                };
                word.get_or_insert_default().push(sign);
            }
        }
    }
    words.extend(word);
    quote.is_none().then_some((words, false))
}
