//! The JSON Schema of a topology file.
//!
//! The schema is derived from the types. The reader also accepts quoted numbers, keywords in any letter case, and a
//! single value for a list. [`Forms`] adds these forms to every part of the schema.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use indexmap::IndexMap;
use schemars::transform::{Transform, transform_subschemas};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde_json::{Map, Value, json};

use super::{ConfigFile, Document, Environment, Health, Host, Network, Probe, Restart, SecretFile};
use crate::scalar::{Key, Name, Publish, Text, Traffic, Ulimit};

/// A whole number in quotes, as templates and spreadsheets write it.
const WHOLE_NUMBER: &str = r"^([1-9][0-9]*|0*[0-7])(\.0*)?(e\+?[0-9]+)?$";

/// The port pattern that the types use, and its replacement that enforces the upper limit.
const PORT: &str = "[1-9][0-9]{0,4}";
const PORT_TO_65535: &str =
    "([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5])";

const IP_ADDRESS: &str = r"^([0-9]{1,3}(\.[0-9]{1,3}){3}|[0-9a-fA-F:.]*:[0-9a-fA-F:.]*)$";

/// Booleans of YAML 1.1.
const BOOLEAN: &str = "^(true|yes|on|y|false|no|off|n)$";

/// Returns the JSON Schema (2020-12) of the topology file, for completion and validation in editors.
#[must_use]
pub fn schema() -> Schema {
    let mut schema = schemars::schema_for!(Document);
    Forms.transform(&mut schema);
    // Without quotes, these texts can look like numbers and booleans.
    for text in ["Name", "Text", "Reason", "Peer", "Connection"] {
        if let Some(kind) = schema.pointer_mut(&format!("/$defs/{text}/type")) {
            *kind = json!(["string", "number", "boolean"]);
        }
    }
    for (number, least, most) in [("FileMode", 400, 777), ("FileOwner", 0, u32::MAX - 1)] {
        if let Some(kind) = schema.pointer_mut(&format!("/$defs/{number}")).and_then(Value::as_object_mut) {
            kind.insert("type".to_owned(), json!(["string", "integer"]));
            kind.insert("minimum".to_owned(), least.into());
            kind.insert("maximum".to_owned(), most.into());
        }
    }
    if let Some(owner) = schema.pointer_mut("/$defs/FileOwner").and_then(Value::as_object_mut) {
        also(owner, "boolean");
    }
    schema.insert("required".to_owned(), json!(["name"]));
    // Only `kubernetes` and `domain` can give a load balancer its targets and listeners.
    let whole = json!({ "type": "object", "required": ["targets", "listeners"] });
    schema.insert("if".to_owned(), json!({ "not": { "required": ["kubernetes"] } }));
    schema.insert(
        "then".to_owned(),
        json!({ "properties": { "load-balancers": { "properties": { "sites": true }, "additionalProperties": whole } } }),
    );
    let extensions = json!({ "^x-": true });
    if let Some(service) = schema.pointer_mut("/$defs/Service").and_then(Value::as_object_mut) {
        service.insert("patternProperties".to_owned(), extensions.clone());
    }
    schema.insert("patternProperties".to_owned(), extensions);
    schema
}

/// Environment variables: a mapping, or a list of `KEY=VALUE`.
pub(super) fn variables(generator: &mut SchemaGenerator) -> Schema {
    pairs::<Environment>(generator, &json!({ "type": "string", "pattern": r"^[^\x00-\x1f\x7f-\x9f=]+=" }))
}

/// Labels: a mapping, or a list of `KEY=VALUE`, where the value can be missing.
pub(super) fn labels(generator: &mut SchemaGenerator) -> Schema {
    let label = r"^[^\x00-\x1f\x7f-\x9f=]+(=|$)";
    pairs::<String>(generator, &json!({ "type": ["string", "number", "boolean"], "pattern": label }))
}

fn pairs<T: JsonSchema>(generator: &mut SchemaGenerator, text: &Value) -> Schema {
    let mapping = generator.subschema_for::<IndexMap<Key, T>>();
    let value = generator.subschema_for::<T>();
    json_schema!({ "anyOf": [mapping, { "type": "array", "items": { "anyOf": [
        text,
        { "type": "object", "additionalProperties": value, "minProperties": 1, "maxProperties": 1 },
        {
            "type": "object",
            "properties": { "name": { "type": "string" }, "value": value },
            "required": ["name", "value"],
            "additionalProperties": false,
        },
    ] } }] })
}

/// Published ports, each also in Compose's long form.
pub(super) fn publish(generator: &mut SchemaGenerator) -> Schema {
    let port = json!({ "type": ["string", "integer"], "pattern": format!("^0*{PORT}$") });
    json_schema!({ "type": "array", "items": { "anyOf": [generator.subschema_for::<Publish>(), {
        "type": "object",
        "properties": {
            "target": port,
            "published": port,
            "host_ip": { "type": "string", "pattern": IP_ADDRESS },
            "protocol": { "type": "string", "pattern": "^(tcp|udp)$" },
            "mode": true,
            "name": true,
            "app_protocol": true,
        },
        "required": ["target", "published"],
        "additionalProperties": false,
    }] } })
}

/// Volumes, each also in Compose's long form.
pub(super) fn volumes(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "array", "items": { "anyOf": [{ "type": "string" }, {
        "type": "object",
        "properties": {
            "type": { "type": "string", "pattern": "^(bind|volume)$" },
            "volume": { "type": "object", "additionalProperties": false },
            "source": { "type": "string" },
            "target": { "type": "string" },
            "read_only": { "type": "boolean" },
            "bind": {
                "type": "object",
                "properties": { "create_host_path": { "const": true }, "selinux": { "enum": ["z", "Z"] } },
                "additionalProperties": false,
            },
        },
        "required": ["source", "target"],
        "additionalProperties": false,
    }] } })
}

/// A health check, or its short forms.
pub(super) fn health(generator: &mut SchemaGenerator) -> Schema {
    let word = json!({ "type": "string", "pattern": "^(image|none|/.*)$" });
    json_schema!({ "anyOf": [generator.subschema_for::<Health>(), word, { "type": "null" }] })
}

/// A probe, the one of the image, or a path.
pub(super) fn probe(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [generator.subschema_for::<Probe>(), { "type": "string", "pattern": "^(image|/.*)$" }] })
}

/// A restart policy, also with a limit.
pub(super) fn restart(generator: &mut SchemaGenerator) -> Schema {
    let limited = json!({ "type": "string", "pattern": format!("^on-failure:(0|{PORT})$") });
    json_schema!({ "anyOf": [generator.subschema_for::<Restart>(), limited, { "type": "null" }] })
}

/// Secret files, each also as the name of its secret.
pub(super) fn secrets(generator: &mut SchemaGenerator) -> Schema {
    let forms = [generator.subschema_for::<Name>(), generator.subschema_for::<SecretFile>()];
    json_schema!({ "type": "array", "items": { "anyOf": forms } })
}

/// The secrets of a build, each also as its name.
pub(super) fn build_secrets(generator: &mut SchemaGenerator) -> Schema {
    let forms = [generator.subschema_for::<Name>(), generator.subschema_for::<super::BuildSecret>()];
    json_schema!({ "type": "array", "items": { "anyOf": forms } })
}

/// A build, or only its context.
pub(super) fn build(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [generator.subschema_for::<super::Build>(), { "type": "string" }] })
}

/// The tool for deployments, also under its second name.
pub(super) fn deploy(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [{ "const": "ansible" }, generator.subschema_for::<Option<super::Deploy>>()] })
}

/// A backup, its schedule, or `none`.
pub(super) fn backup(generator: &mut SchemaGenerator) -> Schema {
    let forms = [
        generator.subschema_for::<super::Backup>(),
        generator.subschema_for::<crate::scalar::Schedule>(),
        json_schema!({ "const": super::or_none::NONE }),
    ];
    json_schema!({ "anyOf": forms })
}

/// A value that has to be a secret.
pub(super) fn secret(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "properties": { "secret": generator.subschema_for::<Name>() },
        "required": ["secret"],
        "additionalProperties": false,
    })
}

pub(super) fn text_or_secret(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [generator.subschema_for::<Text>(), secret(generator)] })
}

/// Ulimits, each also with a soft and a hard limit.
pub(super) fn ulimits(generator: &mut SchemaGenerator) -> Schema {
    let limit = generator.subschema_for::<Ulimit>();
    json_schema!({ "type": "object", "additionalProperties": { "anyOf": [limit, {
        "type": "object",
        "properties": { "soft": limit, "hard": limit },
        "required": ["soft", "hard"],
        "additionalProperties": false,
    }] } })
}

/// Extra hosts: a list, or a mapping from their names.
pub(super) fn hosts(generator: &mut SchemaGenerator) -> Schema {
    let list = generator.subschema_for::<Vec<String>>();
    json_schema!({ "anyOf": [list, generator.subschema_for::<IndexMap<Key, String>>()] })
}

/// Configuration files: a list, or a mapping from their paths.
pub(super) fn files(generator: &mut SchemaGenerator) -> Schema {
    let list = json!({ "type": "array", "items": generator.subschema_for::<ConfigFile>() });
    let mut rest = ConfigFile::json_schema(generator);
    rest.remove("required");
    if let Some(properties) = rest.get_mut("properties").and_then(Value::as_object_mut) {
        properties.remove("path");
    }
    json_schema!({ "anyOf": [list, {
        "type": "object",
        "patternProperties": { "^/": { "anyOf": [{ "type": "string" }, rest] } },
        "additionalProperties": false,
    }] })
}

/// The ports of a rule: at least one.
pub(super) fn ports(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "array", "items": generator.subschema_for::<Traffic>(), "minItems": 1 })
}

/// An address for each subnet, or a single address if there is only one subnet.
pub(super) fn first_address(generator: &mut SchemaGenerator) -> Schema {
    let address = generator.subschema_for::<Ipv4Addr>();
    json_schema!({ "anyOf": [generator.subschema_for::<IndexMap<Name, Ipv4Addr>>(), address] })
}

/// A network, or only its `service-network`.
pub(super) fn network(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [generator.subschema_for::<Network>(), {
        "type": "object",
        "properties": { "service-network": generator.subschema_for::<super::network::Cidr>() },
        "required": ["service-network"],
        "additionalProperties": false,
    }] })
}

/// A certificate authority, or only its directory.
pub(super) fn acme(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({ "anyOf": [generator.subschema_for::<super::Acme>(), { "type": "string", "pattern": "^https://" }] })
}

/// A mesh, or only its kind.
pub(super) fn mesh(generator: &mut SchemaGenerator) -> Schema {
    let forms = [generator.subschema_for::<super::NodeMesh>(), generator.subschema_for::<super::MeshKind>()];
    json_schema!({ "anyOf": forms })
}

/// The nodes of a pool, each also as its address.
pub(super) fn named_hosts(generator: &mut SchemaGenerator) -> Schema {
    let forms = [generator.subschema_for::<Host>(), host_address(generator)];
    json_schema!({ "type": "object", "additionalProperties": { "anyOf": forms } })
}

/// The address of a node, also with its prefix length.
pub(super) fn host_address(_: &mut SchemaGenerator) -> Schema {
    json_schema!({ "type": "string", "pattern": r"^([0-9]{1,3}\.){3}[0-9]{1,3}(/[0-9]{1,2})?$" })
}

/// The public addresses of a node, each also with its prefix length.
pub(super) fn ip_addresses(_: &mut SchemaGenerator) -> Schema {
    let pattern = IP_ADDRESS.replace('$', "(/[0-9]{1,3})?$");
    json_schema!({ "type": "array", "items": { "type": "string", "pattern": pattern } })
}

/// Adds the other forms of a value to its schema.
struct Forms;

impl Transform for Forms {
    fn transform(&mut self, schema: &mut Schema) {
        transform_subschemas(self, schema);
        let Some(object) = schema.as_object_mut() else { return };
        if object.get("format").is_some_and(|format| format == "ipv4") {
            object.insert("pattern".to_owned(), r"^([0-9]{1,3}\.){3}[0-9]{1,3}$".into());
        }
        if let Some(Value::String(pattern)) = object.get_mut("pattern") {
            *pattern = in_any_form(&pattern.replace(PORT, PORT_TO_65535));
        }
        let is = |kind: &str| types(object).contains(&kind);
        if is("integer") && is("string") {
            // A port.
            object.insert("minimum".to_owned(), 1.into());
            object.insert("maximum".to_owned(), u16::MAX.into());
        } else if is("integer") {
            also_text(object, WHOLE_NUMBER);
        } else if is("boolean") && !is("string") {
            also_text(object, BOOLEAN);
        } else if is("string")
            && !object.contains_key("pattern")
            && !object.contains_key("format")
            && !object.contains_key("const")
        {
            also(object, "number");
            also(object, "boolean");
        } else if is("array") {
            if !object.contains_key("minItems") {
                also(object, "null");
            }
            let list: Map<String, Value> = ["type", "items", "minItems"]
                .into_iter()
                .filter_map(|key| object.remove_entry(key))
                .collect();
            let one = list.get("items").cloned().unwrap_or_default();
            object.insert("anyOf".to_owned(), json!([one, list]));
        } else if is("object") && !object.contains_key("required") && !object.contains_key("minProperties") {
            also(object, "null");
        } else if let Some(mut words) = keywords(object) {
            // Programs that write YAML 1.1 turn `no` into `false`.
            let no = words.iter().any(|word| word == "no").then(|| "false".to_owned());
            words.extend(no.clone());
            let pattern =
                in_any_form(&format!("^({})$", words.join("|").replace('.', r"\.").replace('-', "[-_ ]")));
            let mut forms = vec![
                json!({ "oneOf": object.remove("oneOf") }),
                json!({ "type": "string", "pattern": pattern }),
            ];
            forms.extend(no.map(|_| json!({ "const": false })));
            object.insert("anyOf".to_owned(), forms.into());
        }
    }
}

fn types(object: &Map<String, Value>) -> Vec<&str> {
    match object.get("type") {
        Some(Value::String(kind)) => vec![kind],
        Some(Value::Array(kinds)) => kinds.iter().filter_map(Value::as_str).collect(),
        _ => Vec::new(),
    }
}

fn also(object: &mut Map<String, Value>, kind: &str) {
    let kinds: BTreeSet<&str> = types(object).into_iter().chain([kind]).collect();
    let kinds = json!(kinds);
    object.insert("type".to_owned(), kinds);
}

fn also_text(object: &mut Map<String, Value>, pattern: &str) {
    also(object, "string");
    object.insert("pattern".to_owned(), in_any_form(pattern).into());
}

/// The keywords of a schema that lists nothing else.
fn keywords(object: &Map<String, Value>) -> Option<Vec<String>> {
    let listed = object.get("oneOf")?.as_array()?;
    listed.iter().map(|one| one.get("const")?.as_str().map(str::to_owned)).collect()
}

/// Extends a pattern to accept any letter case and surrounding whitespace.
fn in_any_form(pattern: &str) -> String {
    let (mut out, mut in_class, mut is_escaped) = (String::new(), false, false);
    for c in pattern.chars() {
        match c {
            _ if is_escaped => out.push(c),
            '^' if !in_class => out.push_str(r"^\s*"),
            '$' if !in_class => out.push_str(r"\s*$"),
            c if c.is_ascii_alphabetic() && !in_class => {
                out.extend(['[', c.to_ascii_lowercase(), c.to_ascii_uppercase(), ']']);
            }
            c => out.push(c),
        }
        in_class = !is_escaped && (c == '[' || (in_class && c != ']')) || is_escaped && in_class;
        is_escaped = !is_escaped && c == '\\';
    }
    out
}

#[cfg(test)]
mod tests {
    use super::in_any_form;

    #[test]
    fn patterns_keep_their_classes_and_escapes() {
        assert_eq!(in_any_form(r"^a[b\]c]\s+(d)$"), r"^\s*[aA][b\]c]\s+([dD])\s*$");
    }
}
