//! The IAM policy for whoever runs Terraform. It has one statement for each scope of `permissions`, because IAM limits its size.

use std::collections::BTreeMap;

use indexmap::IndexSet;
use rancher_topology::Topology;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{Database, Listener, partition};
use serde_json::{Value, json};

use super::permissions::{ROWS, Scope, listeners};
use super::setup;
use crate::output::{RenderError, Rendering};
use crate::tree::Mode;

/// The most characters of a managed policy, without white space.
const LONGEST: usize = 6_144;

/// The pattern for the 26 characters that Terraform appends to the prefix of a name.
const SUFFIX: &str = "??????????????????????????";

pub(super) fn render(topology: &Topology, region: &str, out: &mut Rendering) -> Result<(), RenderError> {
    let mut scopes: BTreeMap<Scope, [IndexSet<String>; 2]> = BTreeMap::new();
    for row in ROWS.iter().filter(|row| (row.applies)(topology)) {
        let place = match row.service {
            "s3" => ":",
            "iam" => ":*",
            _ => "*:*",
        };
        let start = format!("arn:{}:{}:{place}", partition(region).0, row.service);
        for (scope, own_actions, fixed) in row.grants {
            let [actions, resources] = scopes.entry(*scope).or_default();
            actions.extend(own_actions.split(' ').map(|action| format!("{}:{action}", row.service)));
            let ends =
                fixed.split_whitespace().map(str::to_owned).chain(named(topology, *scope, row.service));
            resources.extend(ends.map(|end| format!("{start}:{end}")));
            if *scope == Scope::OwnKey {
                resources.extend(super::kms_key(topology));
            }
        }
    }
    let statements = scopes.into_iter().map(|(scope, [actions, resources])| {
        let resources = if resources.is_empty() { json!("*") } else { one_or_many(resources) };
        let mut statement = json!({"Sid": format!("{scope:?}"), "Effect": "Allow", "Resource": resources});
        statement["Action"] = actions.into_iter().collect();
        if let Some(condition) = condition(topology, region, scope) {
            statement["Condition"] = condition;
        }
        statement
    });
    let policy = json!({"Version": "2012-10-17", "Statement": statements.collect::<Value>()});
    if policy.to_string().len() > LONGEST {
        out.note("terraform: terraform-policy.json is too long for one managed policy. Divide its statements between two");
    }
    out.file("terraform/terraform-policy.json", format!("{policy:#}\n"), Mode::Plain)
}

fn one_or_many(items: impl IntoIterator<Item = String>) -> Value {
    let all: Vec<String> = items.into_iter().collect();
    if let [one] = &all[..] { json!(one) } else { json!(all) }
}

/// Returns the topology's present and former names.
fn names(topology: &Topology) -> impl Iterator<Item = &Name> {
    std::iter::once(&topology.name).chain(&topology.renamed_from)
}

/// Returns the last part of the ARNs that depend on the topology.
fn named(topology: &Topology, scope: Scope, service: &str) -> Vec<String> {
    let databases = topology.databases.iter();
    match (scope, service) {
        (Scope::Interfaces, _) => {
            topology.existing_groups().values().map(|id| format!("security-group/{id}")).collect()
        }
        (Scope::CachePasswords, _) => {
            databases.filter_map(|own| Some(format!("parameter/*/{}", own.password.as_ref()?))).collect()
        }
        (Scope::Unclaimed, "rds" | "elasticache") => databases
            .filter(|own| own.create_as.is_cache() == (service == "elasticache"))
            .flat_map(|own| of_database(topology, own))
            .collect(),
        (Scope::Unclaimed, "logs") => {
            // A renamed database keeps its identifier, and so do its log groups.
            let prefix = topology.unique_prefix() + &topology.name_prefix();
            databases
                .filter(|database| !database.create_as.is_cache())
                .flat_map(|database| database.renamed_from.iter().chain([&database.name]))
                .map(|name| format!("log-group:/aws/rds/instance/{prefix}{}/*", name.to_ascii_lowercase()))
                .collect()
        }
        (Scope::Unclaimed, "s3") => {
            // A bucket keeps the name that it got before the topology had environments, or a name without that of the topology.
            let prefixes = names(topology).flat_map(|name| {
                [topology.environment.as_deref(), None].map(|own| setup::bucket_prefix(name, own))
            });
            if !setup::is_rendered(topology) {
                return prefixes.map(|own| own + "logs-*").collect();
            }
            let unnamed = format!("rancher-gen-{SUFFIX}");
            prefixes.map(|own| own + "*").chain([format!("{unnamed}/*"), unnamed]).collect()
        }
        _ => Vec::new(),
    }
}

/// These services cannot limit tagging to new resources. The names keep the policy from claiming another team's database.
fn of_database(topology: &Topology, database: &Database) -> Vec<String> {
    let plain = database.name.to_ascii_lowercase();
    let name = format!("{}{}{plain}", topology.unique_prefix(), topology.name_prefix());
    let mut all = vec![format!("snapshot:{name}-final*")];
    if database.create_as.is_cache() {
        all.extend([
            format!("replicationgroup:{name}"),
            format!("cluster:{name}-00?"),
            format!("subnetgroup:{name}-subnets"),
        ]);
    } else {
        all.extend([format!("db:{name}"), format!("subgrp:{name}-subnets"), format!("pg:{plain}-{SUFFIX}")]);
    }
    if database.password.is_some() {
        all.extend([format!("user:{name}"), format!("usergroup:{name}")]);
    }
    all
}

fn condition(topology: &Topology, region: &str, scope: Scope) -> Option<Value> {
    const REQUIRED: &str = "StringEquals";
    const IF_PRESENT: &str = "StringEqualsIfExists";

    let tags = |of_topology: &str, of_environment: &str| {
        let mut all = json!({of_topology: {"aws:ResourceTag/Topology": one_or_many(names(topology).map(Name::to_string))}});
        if let Some(name) = topology.environment.as_deref() {
            all[of_environment]["aws:ResourceTag/Environment"] = json!(name);
        }
        all
    };
    Some(match scope {
        Scope::Own => tags(REQUIRED, REQUIRED),
        // A module does not set the provider's default tags.
        Scope::TagVolumes if !topology.network.terraform_module => tags(REQUIRED, IF_PRESENT),
        Scope::TagVolumes | Scope::Unclaimed | Scope::Disassociate => tags(IF_PRESENT, IF_PRESENT),
        Scope::TagNewEc2 => json!({"Null": {"ec2:CreateAction": "false"}}),
        Scope::TagNewElb => json!({"Null": {"elasticloadbalancing:CreateAction": "false"}}),
        Scope::DiskKeys => json!({REQUIRED: {"kms:ViaService": format!("ec2.{region}.amazonaws.com")}}),
        Scope::OwnKey => {
            // ElastiCache also needs the name of DAX. Source: its User Guide, "At-Rest Encryption in ElastiCache".
            let services = ["rds", "elasticache", "dax", "s3", "ssm"]
                .map(|name| format!("{name}.{region}.amazonaws.com"));
            json!({REQUIRED: {"kms:ViaService": services}})
        }
        Scope::Records => {
            let inside = topology.network.domains().into_iter().map(|domain| format!("*.{domain}"));
            // `_*` would also match the validation records of all subdomains.
            let validation = listeners(topology)
                .flat_map(Listener::issued)
                .map(|own| format!("_{}.{}", "?".repeat(32), own.name));
            let all: IndexSet<String> =
                inside.chain(topology.domains().into_keys()).chain(validation).collect();
            json!({"ForAllValues:StringLike": {
                "route53:ChangeResourceRecordSetsNormalizedRecordNames": one_or_many(all),
                "route53:ChangeResourceRecordSetsRecordTypes": ["A", "CNAME"],
            }})
        }
        _ => return None,
    })
}
