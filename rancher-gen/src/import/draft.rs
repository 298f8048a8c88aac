//! Turns the converted services into a valid topology. `validate` is the judge: each value that it refuses is removed,
//! and listed with the line that it came from.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexMap;
use rancher_topology::Span;
use rancher_topology::document::{ContainerFirewall, read};
use rancher_topology::prelude::{Diagnostic, Document, Layout, Severity, Topology, validate};
use rancher_topology::validate::lint;

use super::compose::{Files, Kind, Place, Value, split};
use super::frame::Built;
use crate::error::Error;
use crate::exit::Exit;

/// One removal can cause the next error, but no long chain of them.
const MOST_ROUNDS: usize = 8;

/// The keys whose values are removed only as a whole.
const WHOLE: [&str; 3] = ["command", "entrypoint", "probe"];

/// The keys in which the import guesses values. Another value without a line, such as a new volume, has to stay.
const GUESSED: [&str; 2] = ["listen", "traffic-to"];

/// Fewer variables are easier to read in each service than under an anchor.
const FEWEST_SHARED: usize = 3;

const REASON: &str = "imported as it was; not reviewed yet";

pub(super) struct Checked {
    pub(super) document: Document,
    pub(super) layout: Layout,
    pub(super) topology: Topology,
}

/// `root` has the sections, with `services` first. `frame` returns the rest of the file for these services.
pub(super) fn check(
    mut root: Value,
    layout: &Layout,
    frame: impl Fn(&Value, &mut Layout) -> Built<Document>,
    files: &mut Files,
) -> Result<Checked, Error> {
    let mut rounds = 1..MOST_ROUNDS;
    let mut closed = BTreeSet::new();
    let mut is_firewall_unusable = false;
    loop {
        let mut layout = layout.clone();
        let failure = |error: Box<dyn std::error::Error>| Error::said(Exit::Topology, error.to_string());
        let mut frame = frame(&root["services"], &mut layout).map_err(failure)?;
        close(&mut frame, &closed).map_err(failure)?;
        if is_firewall_unusable {
            frame.container_firewall = Some(ContainerFirewall::Off.into());
        }
        let mut text = Text { out: frame.to_yaml(), entries: Vec::new() };
        text.write(&root, None, 0);
        let report = validate(&text.out);
        let errors: Vec<&Diagnostic> =
            report.findings.iter().filter(|own| own.severity == Severity::Error).collect();
        if let Some(error) = errors.iter().find(|error| error.id == "container-firewall")
            && !is_firewall_unusable
        {
            files.doubt(None, format!("{}. So the file has `container-firewall: off`", error.message));
            is_firewall_unusable = true;
            continue;
        }
        if rounds.next().is_some()
            && (find_private_ports(&text, &errors, &mut closed, files)
                || repair(&mut root, &text, &errors, files))
        {
            continue;
        }
        files.check()?;
        let place = |error: &Diagnostic| text.entry(error.labels.first()?.span)?.place;
        let (Some(document), Some(topology)) = (read(&text.out).document, report.topology) else {
            for error in errors {
                files.error(place(error), described(error));
            }
            return Err(files.failure());
        };
        for error in errors {
            files.doubt(
                place(error),
                format!("{}. `validate` shows how to fix the error {}", error.message, error.id),
            );
        }
        share_variables(&root["services"], &mut layout, files);
        return Ok(Checked { document, layout, topology });
    }
}

/// Adds the entries of `traffic-to` that would open a database or the like to the internet. Returns whether any is new.
fn find_private_ports(
    text: &Text,
    errors: &[&Diagnostic],
    closed: &mut BTreeSet<String>,
    files: &mut Files,
) -> bool {
    let known = closed.len();
    for error in errors.iter().filter(|error| error.id == "world-open") {
        // The endpoints are in the frame, which has no entries.
        for label in error.labels.iter().filter(|label| text.entry(label.span).is_none()) {
            let server = text.out[label.span.start..label.span.end].trim_matches(['"', '\'']);
            if closed.insert(server.to_owned()) {
                files.doubt(
                    None,
                    format!(
                        "`{server}` stays closed to hosts outside this file, because otherwise {}. If it has clients there, list it \
                         in an endpoint with their addresses before you deploy",
                        error.message
                    ),
                );
            }
        }
    }
    closed.len() > known
}

/// Moves entries from the endpoints to the pools, because an imported client on another node can use the published port.
fn close(frame: &mut Document, closed: &BTreeSet<String>) -> Built<()> {
    const USUAL_TRAFFIC: [&str; 3] = ["internet:80", "internet:443", "internet:123/udp"];
    frame.endpoints.retain(|_, endpoint| {
        endpoint.value.traffic_to.0.retain(|server| !closed.contains(&server.to.to_string()));
        !endpoint.traffic_to.is_empty()
    });
    let nodes: usize = frame.nodes.values().map(|pool| pool.hosts.len().max(1)).sum();
    if closed.is_empty() || nodes == 1 {
        return Ok(());
    }
    for pool in frame.nodes.values_mut() {
        let servers = closed.iter().map(String::as_str).chain(USUAL_TRAFFIC);
        pool.value.traffic_to = Some(servers.map(str::parse).collect::<Result<_, _>>()?);
    }
    Ok(())
}

fn described(error: &Diagnostic) -> String {
    error.help.as_ref().map_or_else(|| error.message.clone(), |help| format!("{}: {help}", error.message))
}

/// Quotes a text for YAML. A NUL character stays, so that `validate` reports it.
pub(super) fn quoted(text: &str) -> String {
    crate::quote::yaml(text).unwrap_or_else(|_| serde_json::Value::from(text).to_string())
}

/// The draft as YAML, with the location of each entry and item.
struct Text {
    out: String,
    /// Ordered by their starts.
    entries: Vec<Entry>,
}

struct Entry {
    span: Span,
    place: Option<Place>,
    parent: Option<usize>,
    /// The position among the children of the parent.
    position: usize,
}

impl Text {
    /// Writes the children of a value, each on a new line.
    fn write(&mut self, value: &Value, parent: Option<usize>, depth: usize) {
        let children: Vec<(Option<&str>, &Value)> = match &value.kind {
            Kind::Null => return,
            Kind::Text(text) => return self.out.push_str(&quoted(text)),
            Kind::List(items) => items.iter().map(|item| (None, item)).collect(),
            Kind::Map(_) => value.entries().map(|(key, child)| (Some(key), child)).collect(),
        };
        if children.is_empty() {
            self.out.push_str(if matches!(value.kind, Kind::List(_)) { "[]" } else { "{}" });
        }
        for (position, (key, child)) in children.into_iter().enumerate() {
            self.out.push('\n');
            self.out.extend(std::iter::repeat_n(' ', depth));
            let (own, start) = (self.entries.len(), self.out.len());
            self.entries.push(Entry {
                span: Span { start, end: start },
                place: child.place,
                parent,
                position,
            });
            self.out += &key.map_or_else(|| "- ".to_owned(), |key| quoted(key) + ": ");
            self.write(child, Some(own), depth + 1);
            self.entries[own].span.end = self.out.len();
            if depth >= 2 && key.is_some_and(|key| WHOLE.contains(&key)) {
                self.entries.truncate(own + 1);
            }
        }
    }

    /// Returns the innermost entry around a span.
    fn entry(&self, span: Span) -> Option<&Entry> {
        let last = self.entries.partition_point(|entry| entry.span.start <= span.start).checked_sub(1)?;
        self.outwards(&self.entries[last]).find(|entry| entry.span.contains(span))
    }

    fn outwards<'t>(&'t self, entry: &'t Entry) -> impl Iterator<Item = &'t Entry> {
        std::iter::successors(Some(entry), |entry| entry.parent.map(|parent| &self.entries[parent]))
    }

    /// Returns the positions that lead to an entry: of its section, its service, its key, and so on.
    fn path(&self, entry: &Entry) -> Vec<usize> {
        let mut path: Vec<usize> = self.outwards(entry).map(|own| own.position).collect();
        path.reverse();
        path
    }
}

/// Removes or accepts the causes of errors. Returns whether anything changed.
fn repair(root: &mut Value, text: &Text, errors: &[&Diagnostic], files: &mut Files) -> bool {
    // Only the user knows whether data may be lost, so these errors stay in the result.
    const LOST_DATA: [&str; 5] = [
        "data-divided",
        "data-folder-shared",
        "data-partly-in-container",
        "data-under-host-name",
        "data-without-volume",
    ];
    let (mut removed, mut accepted) = (BTreeMap::new(), Vec::new());
    for error in errors.iter().filter(|error| !LOST_DATA.contains(&error.id)) {
        let entries: Vec<&Entry> = error.labels.iter().filter_map(|label| text.entry(label.span)).collect();
        let mut keys =
            entries.iter().map(|entry| (text.path(entry), entry.place)).filter(|(path, _)| path.len() > 2);
        let can_stay = error.id != "literal-secret"
            && lint(error.id).is_some_and(rancher_topology::lint::Lint::can_be_allowed);
        let is_guess = |(path, place): &(Vec<usize>, Option<Place>)| {
            place.is_none() && key_at(root, path).is_some_and(|key| GUESSED.contains(&key))
        };
        match (keys.clone().find(is_guess), keys.next()) {
            // Nothing of the project is lost with a guess.
            (Some((path, _)), _) if can_stay => drop(removed.insert(path, (None, *error))),
            _ if can_stay => accepted
                .push((text.entry(error.labels.first().map_or_else(Span::default, |own| own.span)), *error)),
            (_, Some((path, place))) => drop(removed.insert(path, (place, *error))),
            _ => {}
        }
    }
    let mut changed = false;
    // An error can go away with a value that is removed.
    for (entry, error) in accepted.into_iter().filter(|_| removed.is_empty()) {
        files.doubt(
            entry.and_then(|own| own.place),
            format!("{}. The file accepts this error with `allow`", error.message),
        );
        let service =
            entry.map(|own| text.path(own)).filter(|path| path.len() > 1 && path[0] == 0).map(|path| path[1]);
        let owner = match service {
            Some(position) => root.get_mut("services").and_then(Value::map_mut).map(|all| &mut all[position]),
            None => Some(&mut *root),
        };
        if let Some(owner) = owner {
            let mut allow = owner.take("allow");
            allow.set(error.id, Value::new(REASON));
            owner.set("allow", allow);
            changed = true;
        }
    }
    for (path, (place, error)) in removed.into_iter().rev() {
        let mut names = Vec::new();
        remove(root, &path, &mut names);
        let [_, owner, key, ..] = &names[..] else { continue };
        if key == "image" {
            files.error(place, format!("{}. Correct `image`, or set its variables", error.message));
            return false;
        } else if is_protection(&names[2..]) && error.id != "container-option" {
            files.error(
                place,
                format!("`{key}` protects `{owner}`, so it cannot be left out. {}", described(error)),
            );
            return false;
        } else if place.is_some() {
            let part = if path.len() > 3 { "a part of " } else { "" };
            files.leave_out(place, format!("{part}`{key}` of `{owner}`: {}", described(error)));
        } else if key == "traffic-to" {
            // The client then depends on a port that is open to everyone, and the findings advise closing that port.
            let text = format!(
                "`{owner}` has no `traffic-to` for a likely connection, because {}. Add it before you narrow the endpoint `visitors`, or the firewall cuts it off",
                error.message
            );
            files.doubt(None, text);
        }
        changed = true;
    }
    changed
}

/// Returns the key of a service that a path leads through.
fn key_at<'v>(root: &'v Value, path: &[usize]) -> Option<&'v str> {
    let (_, section) = root.entries().nth(*path.first()?)?;
    let (_, service) = section.entries().nth(*path.get(1)?)?;
    Some(service.entries().nth(*path.get(2)?)?.0)
}

/// Returns whether a container would be more exposed without the value under these keys.
fn is_protection(keys: &[String]) -> bool {
    const OF_PROXIES: [&str; 5] = ["allow", "auth", "deny", "middleware", "whitelist"];
    match keys {
        [key, label] if key == "labels" => {
            OF_PROXIES.iter().any(|word| label.to_ascii_lowercase().contains(word))
        }
        [key, ..] => ["cap-drop", "internal", "read-only", "secret-labels", "security-opt", "user"]
            .contains(&key.as_str()),
        [] => false,
    }
}

/// Removes the value at a path, and collects the keys on the way. A list that becomes empty goes too.
fn remove(value: &mut Value, path: &[usize], names: &mut Vec<String>) {
    let Some((position, rest)) = path.split_first() else { return };
    match &mut value.kind {
        Kind::List(items) if rest.is_empty() => drop(items.remove(*position)),
        Kind::List(items) => remove(&mut items[*position], rest, names),
        Kind::Map(entries) => {
            let Some((key, child)) = entries.get_index_mut(*position) else { return };
            names.push(key.clone());
            remove(child, rest, names);
            if rest.is_empty() || matches!(&child.kind, Kind::List(items) if items.is_empty()) {
                entries.shift_remove_index(*position);
            }
        }
        _ => {}
    }
}

/// Gives the variables that services have from one env file or anchor an anchor again.
fn share_variables(services: &Value, layout: &mut Layout, files: &Files) {
    let mut users: IndexMap<(Place, &str), Vec<&str>> = IndexMap::new();
    // An `allow` of a service does not cover an anchor.
    for (name, service) in services.entries().filter(|(_, service)| service["allow"].is_null()) {
        for (key, place) in
            service["environment"].entries().filter_map(|(key, value)| Some((key, value.place?)))
        {
            users.entry((place, key)).or_default().push(name);
        }
    }
    let mut groups: IndexMap<(&str, Vec<&str>), Vec<&str>> = IndexMap::new();
    for ((place, key), names) in users.into_iter().filter(|(_, names)| names.len() > 1) {
        groups.entry((files.name_of(place), names)).or_default().push(key);
    }
    for ((file, names), keys) in groups.into_iter().filter(|(_, keys)| keys.len() >= FEWEST_SHARED) {
        let stem = split(file).1.strip_suffix(".env").filter(|stem| !stem.is_empty());
        layout.share_variables(&format!("{}-env", stem.unwrap_or(names[0])), &names, &keys);
    }
}
