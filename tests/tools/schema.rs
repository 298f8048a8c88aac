//! Checks that the JSON Schema accepts exactly the topology files that the program can read.

use rancher_topology::document::{read, schema};
use serde_json::{Value, json};

use crate::support::cli::rancher_gen;
use crate::support::edit::Edit as _;
use crate::support::examples::{AS_WRITTEN, HARDENED};
use crate::support::tools::{feed, python};

/// A Python script that prints, for each document, whether the schema accepts it.
const ACCEPTS: &str = "
import json, sys, yaml
from jsonschema import Draft202012Validator
asked = json.load(sys.stdin)
Draft202012Validator.check_schema(asked['schema'])
validator = Draft202012Validator(asked['schema'])
load = getattr(yaml, 'CSafeLoader', yaml.SafeLoader)
print(json.dumps([validator.is_valid(yaml.load(text, load) if isinstance(text, str) else text) for text in asked['documents']]))
";

fn accepted(documents: &[Value]) -> Vec<bool> {
    let asked = json!({ "schema": schema(), "documents": documents }).to_string();
    serde_json::from_str(&feed(python().args(["-c", ACCEPTS]), &asked)).unwrap()
}

#[test]
fn the_schema_accepts_the_examples_and_rejects_a_typo() {
    let folder = tempfile::tempdir().unwrap();
    let starter = rancher_gen(folder.path(), &["init", "-"]).out;
    let wrong = AS_WRITTEN.edited("count: 3 ", "cuont: 3 ");
    let documents = [AS_WRITTEN, HARDENED, &starter, &wrong].map(Value::from);
    assert_eq!(accepted(&documents), [true, true, true, false]);
    let printed: Value = serde_json::from_str(&rancher_gen(folder.path(), &["schema"]).out).unwrap();
    assert_eq!(schema().to_value(), printed);
}

/// A topology with values of every kind.
fn sample() -> Value {
    json!({
        "name": "x",
        "network": {
            "name": "lab", "provider": "aws", "cidr": "10.0.0.0/16",
            "subnets": { "a": { "cidr": "10.0.1.0/24", "zone": "a", "title": "first" } },
        },
        "nodes": { "box": {
            "count": 2, "first-address": { "a": "10.0.1.10" }, "os": "debian-13", "engine": "docker-29",
            "groups": ["g"], "public-address": true, "container-networks": ["172.17.0.0/16"],
        } },
        "security-groups": { "g": {
            "inbound": [{ "port": "22/tcp", "from": "internet", "purpose": "ssh", "optional": false }],
            "outbound": [{ "port": "any", "to": ["internet"] }],
        } },
        "databases": { "db": { "engine": "mysql-8.4", "port": 3306, "storage": 20 } },
        "load-balancers": { "front": {
            "targets": "box", "scheme": "internal", "health-check": "HTTP:80/ping", "idle-timeout": "60s",
            "listeners": [{ "listen": "443/https", "forward": "80/http" }],
        } },
        "services": { "web": {
            "image": "nginx:1.29.1", "placement": ["box"], "command": ["nginx", "-g"], "scale": 1,
            "publish": ["80:80", { "target": 81, "published": "8081", "protocol": "tcp", "mode": "host" }],
            "volumes": [
                "/srv/a:/a",
                { "type": "bind", "source": "/srv", "target": "/data", "read_only": true, "bind": {} },
            ],
            "files": [{ "path": "/etc/a.conf", "text": "a", "mode": "0644", "owner": "1:2" }, { "path": "/b", "source": "b" }],
            "logging": { "driver": "json-file", "options": { "max-size": "10m" } },
            "expose": [81], "listen": ["80"], "restart": "no",
            "traffic-to": ["db:3306", { "to": "db", "scope": "every-node" }],
            "health": { "probe": { "http": { "port": 80, "path": "/" } }, "interval": "5s", "unhealthy": 3 },
            "environment": { "A": "1", "B": { "secret": "B" } }, "labels": { "c.d": "e" },
        } },
        "assert": ["internet can reach box on 80"],
    })
}

/// The JSON pointers of all values in a value.
fn places(value: &Value, here: &str, all: &mut Vec<String>) {
    let mut inside = |key: &str, value| {
        let place = format!("{here}/{key}");
        all.push(place.clone());
        places(value, &place, all);
    };
    match value {
        Value::Object(entries) => entries.iter().for_each(|(key, value)| inside(key, value)),
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(at, value)| inside(&at.to_string(), value));
        }
        _ => {}
    }
}

/// Returns valid and invalid variations of a value.
fn others(value: &Value) -> Vec<Value> {
    let mut others = vec![json!([value]), json!([]), json!({}), json!({ "a": value }), json!([[value]])];
    for word in ["", "0", "1", "3.0", "010", "1.5", "yes", "Off", "AWS", "x", "two words", "a=b", "é", "a\nb"]
    {
        others.push(word.into());
    }
    for word in [
        "80/TCP",
        "65535",
        "65536/tcp",
        "80-81",
        "81 – 82/udp",
        "ICMP",
        "10.0.0.0/8",
        "10.0.0.1",
        "5m",
        "1m30s",
        "80:80",
        "db:0",
    ] {
        others.push(word.into());
    }
    others.extend([Value::Null, true.into(), false.into(), 0.into(), 7.into(), 70_000.into(), 1.5.into()]);
    let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    others.extend(
        [text.clone(), text.to_uppercase(), format!(" {text} "), format!("{text}x")].map(Value::from),
    );
    others
}

#[test]
fn the_schema_accepts_the_forms_that_the_reader_accepts() {
    let sample = sample();
    assert!(read(&sample.to_string()).diagnostics.is_empty(), "{:?}", read(&sample.to_string()).diagnostics);
    let mut all = Vec::new();
    places(&sample, "", &mut all);
    let mut documents = Vec::new();
    for place in &all {
        // The validator is slow, so it gets only the section of this place and the required ones.
        let mut sections = sample.clone();
        let section = place.split('/').nth(1).unwrap();
        sections
            .as_object_mut()
            .unwrap()
            .retain(|key, _| [section, "name", "network", "nodes"].contains(&key.as_str()));
        assert!(read(&sections.to_string()).diagnostics.is_empty(), "{place}");
        for other in others(sample.pointer(place).unwrap()) {
            let mut document = sections.clone();
            *document.pointer_mut(place).unwrap() = other.clone();
            documents.push((place, other, document));
        }
    }
    let texts: Vec<Value> = documents.iter().map(|(.., document)| document.clone()).collect();
    let mut wrong = Vec::new();
    for ((place, other, document), accepts) in documents.iter().zip(accepted(&texts)) {
        let refused = read(&document.to_string()).diagnostics;
        if accepts != refused.is_empty() {
            let reader = refused.first().map_or("accepted", |first| first.message.as_str());
            wrong.push(format!("{place}: {other}: schema {accepts}, reader: {reader}"));
        }
    }
    assert!(wrong.is_empty(), "{} of {}\n{}", wrong.len(), documents.len(), wrong.join("\n"));
}
