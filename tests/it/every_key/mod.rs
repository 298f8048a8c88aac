//! Walks the JSON Schema: each key, at each place where it may stand, has an effect or gives a finding.
//!
//! The files in `tests/data/every-key/` have the places. `values.yaml` has the values to try, and the exceptions with their reasons.

mod schema;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use rancher_gen::output::{Selection, render_report};
use rancher_gen::template::Templates;
use rancher_topology::document::{read, read_in};
use rancher_topology::failure::{Failure, Simulation};
use rancher_topology::lint::Report;
use rancher_topology::topology::Sources;
use rancher_topology::validate::validate_with;
use serde_json::{Value, json};

use crate::support::examples::despite_errors;
use crate::support::examples::top;

static TEMPLATES: LazyLock<Templates> = LazyLock::new(Templates::embedded);
static VALUES: LazyLock<Value> = LazyLock::new(|| schema::json_of(&data("values")));

/// Each must give a finding in any key, except where a program expands it.
const VARIABLE: &str = "${SOME_VALUE}";
const SECRET: &str = "https://deploy:k7Vq2xR9mTz4@git.example.com/shop";

fn data(name: &str) -> String {
    std::fs::read_to_string(top().join(format!("tests/data/every-key/{name}.yaml"))).unwrap()
}

fn validated(file: &Value) -> Report {
    struct AnyFile;
    impl Sources for AnyFile {
        fn is_outside(&self, _: &str) -> bool {
            false
        }

        fn read(&self, path: &str) -> std::io::Result<Vec<u8>> {
            Ok(format!("the text of {path}\n").into_bytes())
        }
    }
    despite_errors(validate_with(&file.to_string(), &AnyFile))
}

/// The findings without their locations, which each edit moves.
fn findings(report: &Report) -> BTreeSet<(&'static str, String)> {
    report.findings.iter().map(|finding| (finding.id, finding.message.clone())).collect()
}

/// The outputs, and `answers`. The cheap ones come first, because one difference is enough.
/// The docs repeat most keys, so they count only for prose.
/// Without `install`, an output has its plain form, which leaves out some keys.
const RESULTS: [&str; 8] =
    ["answers", "compose", "iptables", "systemd", "terraform", "rancher", "probe", WITH_INSTALLER];
const WITH_INSTALLER: &str = "compose iptables systemd install ansible";

fn result(report: &Report, name: &'static str) -> String {
    if name == "answers" {
        let (topology, flows) = (report.topology.as_ref().unwrap(), report.flows.as_ref().unwrap());
        // The location of a flow moves with each edit.
        let rows = flows.flows().map(|flow| {
            (
                flow.client.name(topology),
                flow.server.name(topology),
                flow.ports,
                &flow.route,
                flow.scope,
                flow.reason,
            )
        });
        let simulation = Simulation::with_flows(topology, flows);
        let zones: Vec<_> =
            simulation.zone_ids().map(|zone| simulation.failure_name(Failure::Zone(zone))).collect();
        return format!("{:?} {zones:?} {:?}", rows.collect::<Vec<_>>(), simulation.search_losses(50));
    }
    let rendered =
        match render_report(report, &TEMPLATES, &Selection { only: name.split(' ').collect(), node: None }) {
            Ok(rendered) => rendered.unwrap(),
            Err(error) => return error.to_string(),
        };
    let mut text = rendered.notes.concat();
    // The page has the text of the topology file.
    for (path, file) in rendered.tree.iter().filter(|(path, _)| !path.as_str().ends_with("index.html")) {
        text.extend([path.as_str(), &file.contents]);
    }
    text
}

/// A topology with its findings and results.
struct Base {
    file: Value,
    findings: BTreeSet<(&'static str, String)>,
    report: Report,
    results: RefCell<BTreeMap<&'static str, String>>,
}

impl Base {
    fn new(file: Value) -> Self {
        let report = validated(&file);
        assert!(report.topology.is_some(), "{:?} in {file}", findings(&report));
        Self { findings: findings(&report), report, results: RefCell::default(), file }
    }

    fn with(&self, place: &str, key: &str, value: &Value) -> Value {
        let mut file = self.file.clone();
        file.pointer_mut(place).unwrap()[key] = value.clone();
        file
    }

    fn differs_in(&self, name: &'static str, other: &Report) -> bool {
        *self.results.borrow_mut().entry(name).or_insert_with(|| result(&self.report, name))
            != result(other, name)
    }

    fn has_new_finding(&self, report: &Report) -> bool {
        !findings(report).is_subset(&self.findings)
    }
}

#[derive(Default)]
struct Walk {
    name: &'static str,
    faults: Vec<String>,
    /// The keys as `Type.key`: those that were tried, and those that had an effect.
    tried: BTreeSet<String>,
    effective: BTreeSet<String>,
    used_exceptions: BTreeSet<String>,
    places: usize,
}

impl Walk {
    fn of(name: &'static str, text: &str) -> Self {
        let mut walk = Self { name, ..Self::default() };
        walk.visit(&Base::new(schema::json_of(text)), "", "Document");
        walk
    }

    fn visit(&mut self, base: &Base, place: &str, kind: &str) {
        for (key, property) in schema::properties(kind) {
            let id = format!("{kind}.{key}");
            if key == "allow" || self.is_exception("skipped", &id, place) {
                continue;
            }
            self.tried.insert(id.clone());
            let inner = format!("{place}/{key}");
            let written = base.file.pointer(&inner).map(|value| schema::places(property, value, &inner));
            // A section has an effect if its keys have one.
            if let Some(places) = written.filter(|places| !places.is_empty()) {
                self.effective.insert(id);
                for (place, kind) in places {
                    self.visit(base, &place, &kind);
                }
            } else {
                self.try_key(base, place, kind, key, property);
            }
        }
    }

    fn try_key(&mut self, base: &Base, place: &str, kind: &str, key: &str, property: &Value) {
        let (id, inner) = (format!("{kind}.{key}"), format!("{place}/{key}"));
        if self.is_exception("places", &id, &inner) {
            return;
        }
        self.places += 1;
        let listed = VALUES["values"][kind].get(key).or_else(|| VALUES["values"]["any"].get(key));
        let values =
            listed.map_or_else(|| schema::listed_values(property), |all| all.as_array().unwrap().clone());
        let (mut is_reported, mut is_tried) = (false, false);
        for value in values.iter().filter(|value| base.file.pointer(&inner) != Some(value)) {
            let file = base.with(place, key, value);
            let report = validated(&file);
            // Such an error is about the test's value, and says nothing about the key.
            if report.findings.iter().any(|finding| finding.id == "unknown-name")
                || !read(&file.to_string()).diagnostics.is_empty()
            {
                continue;
            }
            is_tried = true;
            crate::written::check_json(&read(&file.to_string()).document.unwrap());
            is_reported |= base.has_new_finding(&report);
            if report.topology.is_none() {
                continue;
            }
            let is_prose = VALUES["prose"]
                .as_array()
                .unwrap()
                .iter()
                .any(|prose| prose == key || prose == kind || *prose == id);
            let has_effect = is_prose && base.differs_in("docs", &report)
                || RESULTS.iter().any(|name| base.differs_in(name, &report));
            let places = schema::places(property, value, &inner);
            if !has_effect && places.is_empty() {
                continue;
            }
            self.effective.extend(has_effect.then(|| id.clone()));
            self.try_environments(base, place, key, value);
            if places.is_empty() {
                return self.try_texts(base, place, &id, key, value);
            }
            if !report.findings.iter().any(|finding| finding.id == "no-effect") {
                let base = Base::new(file);
                for (place, kind) in &places {
                    self.visit(&base, place, kind);
                }
            }
            if has_effect {
                return;
            }
        }
        let (list, fault) = if is_tried {
            ("silent", "has no effect and no finding")
        } else {
            ("unfit", "has no value that fits")
        };
        if !is_reported && !self.is_exception(list, &id, &inner) {
            self.faults.push(format!("{}: {inner} {fault}", self.name));
        }
    }

    /// The key means the same in an environment, and in an environment's override of a shared block.
    fn try_environments(&mut self, base: &Base, place: &str, key: &str, value: &Value) {
        let path: Vec<&str> = place.split('/').skip(1).chain([key]).collect();
        let is_merged = base.file.pointer(&format!("{place}/{key}")).is_some_and(Value::is_object);
        if is_merged || path.iter().any(|part| part.parse::<usize>().is_ok() || part.contains('~')) {
            return;
        }
        let nested =
            |path: &[&str]| path.iter().rev().fold(value.clone(), |inner, key| json!({ *key: inner }));
        let mut file = base.file.clone();
        file["environments"] = json!({ "staging": nested(&path) });
        let mut forms = vec![("an environment", file.to_string())];
        if let [section @ ("services" | "nodes"), item, rest @ ..] = &path[..] {
            let shared = std::mem::replace(&mut file[section][item], "ALIAS".into());
            file["environments"] = json!({ "staging": { "x-shared": nested(rest) } });
            let others = file.to_string().replace("\"ALIAS\"", "{<<: *shared}");
            forms.push(("a shared block", format!("{{x-shared: &shared {shared}, {}", &others[1..])));
        }
        let as_data = |document: Option<_>| {
            document.map(|document: rancher_topology::Document| schema::json_of(&document.to_yaml()))
        };
        let expected = as_data(read(&base.with(place, key, value).to_string()).document);
        for (form, text) in forms {
            // An environment replaces a `probe` as a whole, so a part of one is an error.
            let merged = read_in(&text, Some("staging"));
            if merged.diagnostics.is_empty() && as_data(merged.document) != expected {
                self.faults.push(format!("{}: {place}/{key} is lost in {form}", self.name));
            }
        }
    }

    fn try_texts(&mut self, base: &Base, place: &str, id: &str, key: &str, value: &Value) {
        let with_variable = schema::with_text(value, &|text| format!("{text}/{VARIABLE}"));
        let with_secret = schema::with_text(value, &|_| SECRET.to_owned());
        let own = findings(&validated(&base.with(place, key, value)));
        for (what, changed) in [("variable", with_variable), ("secret", with_secret)] {
            if changed != *value
                && findings(&validated(&base.with(place, key, &changed))).is_subset(&own)
                && !self.is_exception(what, id, place)
            {
                self.faults.push(format!("{}: a {what} in {place}/{key} gives no finding", self.name));
            }
        }
    }

    /// An exception names `Type.key`, `Type`, or `FILE:PATH`. Each one has its reason as its value.
    fn is_exception(&mut self, list: &str, id: &str, path: &str) -> bool {
        let kind = id.split('.').next().unwrap();
        let path = format!("{}:{path}", self.name);
        let exceptions = VALUES["exceptions"][list].as_object().unwrap();
        let found =
            exceptions.keys().find(|names| names.split(' ').any(|name| [id, kind, &path].contains(&name)));
        self.used_exceptions.extend(found.cloned());
        found.is_some()
    }
}

#[test]
#[cfg_attr(not(feature = "slow-tests"), ignore = "slow")]
fn each_key_has_an_effect_or_a_finding_at_each_place() {
    let files = ["servers", "database", "balancers", "aws", "kubernetes", "kubernetes-aws", "rancher"]
        .map(|name| (name, data(name)));
    let walks: Vec<Walk> = std::thread::scope(|scope| {
        let threads: Vec<_> = files.iter().map(|(name, text)| scope.spawn(|| Walk::of(name, text))).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });

    let mut faults: Vec<String> = walks.iter().flat_map(|walk| walk.faults.clone()).collect();
    let is_in =
        |set: fn(&Walk) -> &BTreeSet<String>, id: &String| walks.iter().any(|walk| set(walk).contains(id));
    let mut last = Walk::default();
    for id in schema::all_keys().iter().filter(|id| !id.split('.').any(|part| part == "allow")) {
        if !is_in(|walk| &walk.effective, id)
            && !["skipped", "places", "silent", "findings"].iter().any(|list| last.is_exception(list, id, ""))
        {
            let fault = if is_in(|walk| &walk.tried, id) { "has no effect anywhere" } else { "has no place" };
            faults.push(format!("{id} {fault}"));
        }
    }
    for names in
        VALUES["exceptions"].as_object().unwrap().values().flat_map(|list| list.as_object().unwrap().keys())
    {
        if !is_in(|walk| &walk.used_exceptions, names) && !last.used_exceptions.contains(names) {
            faults.push(format!("the exception for {names} is not needed"));
        }
    }
    println!(
        "{} keys at {} places",
        schema::all_keys().len(),
        walks.iter().map(|walk| walk.places).sum::<usize>()
    );
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}
