//! A bucket that one environment writes and another one uses.

use std::collections::BTreeMap;

use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::lint::{Found, Lint};
use crate::scalar::{Bucket, Storage};
use crate::topology::Topology;

pub(super) const LINT: Lint = Lint {
    id: "shared-bucket",
    severity: Severity::Error,
    summary: "One environment can write to a bucket that another one uses.",
    reason: "An environment inherits the buckets of the shared part. A test in staging could then overwrite or delete \
             the objects of production, or read its data. Buckets that both environments only read are not reported. \
             The lint also checks the storage of `backups`, because a node can delete all backups in its bucket or \
             SFTP account.",
    source: "The keys `read-buckets`, `write-buckets` and `backups` of the environments in the file.",
    bad: "\
network: {name: lab, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
security-groups: {}
nodes:
  node: {first-address: 10.0.1.10, os: debian-13, engine: docker-29, access: {write-buckets: uploads}}
environments:
  production: {}
  staging: {}
",
    good: "\
network: {name: lab, provider: aws, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24, zone: eu-west-1a}}}
security-groups: {}
nodes:
  node: {first-address: 10.0.1.10, os: debian-13, engine: docker-29, access: {write-buckets: uploads}}
environments:
  production: {}
  staging: {nodes: {node: {access: {write-buckets: staging-uploads}}}}
",
    found: Found::Afterwards,
    ..Lint::DEFAULTS
};

/// The buckets of a topology, each with a pool that uses it, and with true if a pool writes to it.
fn buckets(topology: &Topology) -> BTreeMap<&Bucket, (Span, bool)> {
    let pools = || topology.pools.iter().filter_map(|pool| Some((pool.access.as_ref()?, pool.span)));
    let read = pools().flat_map(|(own, span)| own.read_buckets.iter().map(move |name| (name, (span, false))));
    let written =
        pools().flat_map(|(own, span)| own.write_buckets.iter().map(move |name| (name, (span, true))));
    read.chain(written).collect()
}

pub(super) fn check([first, second]: [&Topology; 2], both: &str) -> Vec<Diagnostic> {
    let others = buckets(first);
    let shared = buckets(second).into_iter().filter(|(name, (_, writes))| {
        others.get(name).is_some_and(|(_, other_writes)| *writes || *other_writes)
    });
    let finding = |(name, (span, _)): (&Bucket, (Span, bool))| {
        LINT.finding(format!("{both} both use the bucket `{name}`, with write access"), span)
            .why("one environment can change the objects that the other one relies on")
            .help("name another bucket under `access` in one of the environments")
    };
    shared.map(finding).chain(shared_backups(first, second, both)).collect()
}

fn shared_backups(first: &Topology, second: &Topology, both: &str) -> Option<Diagnostic> {
    let backups = second.backups.as_ref()?;
    let reach = backups.to.reach();
    if first.backups.as_ref()?.to.reach() != reach {
        return None;
    }
    // On AWS, the bucket is part of the pools' `access`, which has its own finding.
    if let Storage::Aws(bucket) = &backups.to.storage
        && buckets(first).contains_key(bucket)
        && buckets(second).contains_key(bucket)
    {
        return None;
    }
    let why = if backups.to.is_folder() {
        "if it is a network file system, one environment can delete the backups of the other one"
    } else {
        "one environment can delete the backups of the other one"
    };
    let finding = LINT.finding(format!("{both} both store their backups in {reach}"), backups.span).why(why);
    Some(finding.help("write another `backups: {to: …}` in one of the environments"))
}
