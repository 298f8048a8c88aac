//! A small tool as users write them, written against the API of 0.1.3. It has to build and run with every later version.
//!
//! Nothing here is adapted to a changed API: if it no longer builds, the API broke. The new enums and structs of this
//! version are `#[non_exhaustive]` or have private fields, so `0.1.1/fields.rs` is still complete.

use std::error::Error;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Sender;

use rancher_gen::deploy::{
    Access, Cluster, Consent, DeploymentResult, End, Event, Maintenance, Options, Plan, Reboot, Secrets,
    State, Version, plan,
};
use rancher_gen::import;
use rancher_gen::template::Templates;
use rancher_topology::rollout::initial_secrets;

/// A topology file with listed hosts, a domain, a build, a job and backups.
pub(crate) const SITE: &str = "
name: shop
nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: {address: 10.0.0.2, public: 203.0.113.17}, shop-2: 10.0.0.3}}}
endpoints: {admins: {addresses: 10.0.9.0/24, traffic-to: 'app:22'}}
backups: {to: 'sftp:backup@example.com:shop'}
services:
  migrate: {build: &build {context: app, args: {RUBY: '3.4'}}, placement: shop-1, job: true, traffic-to: db}
  web: {build: *build, placement: shop-1, after: migrate, domain: shop.example.com, listen: 3000, health: /up, traffic-to: db}
  db: {image: 'postgres:17.6', product: postgresql, placement: shop-2, volumes: 'db:/var/lib/postgresql/data', backup: '@daily',
    environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}
";

/// Describes a topology file in lines.
pub(crate) fn describe(text: &str) -> Result<Vec<String>, Box<dyn Error>> {
    let version = Version::load(text, None, None)?;
    let (topology, mut lines) = (version.topology(), Vec::new());
    for id in topology.service_ids() {
        let (service, name) = (&topology[id], &topology[id].name);
        if let Some(build) = &service.build {
            lines.push(format!(
                "{name} is built from {}/{} with {:?}",
                build.context, build.dockerfile, build.args
            ));
        }
        if service.starts_first() {
            lines.push(format!("{name} starts first"));
        }
        lines.extend(
            service.derived_ports.iter().map(|port| format!("{name} gets the port {}", port.host.first())),
        );
        lines
            .extend(initial_secrets(topology, id).iter().map(|secret| format!("{name} reads {secret} once")));
    }
    let mut secrets = Secrets::default();
    secrets.insert("DB_PASSWORD", "value");
    secrets.insert("TYPO", "value");
    lines.extend(secrets.unused(topology).iter().map(|name| format!("{name} is unused")));
    Ok(lines)
}

/// Plans an update without the nodes, and accepts the moves of data that it asks for.
pub(crate) fn update(old: &str, new: &str) -> Result<Vec<String>, Box<dyn Error>> {
    let (old, new) = (Version::load(old, None, None)?, Version::load(new, None, None)?);
    let (mut options, mut lines) = (Options::default(), Vec::new());
    for obstacle in plan(&old, &new, &options).obstacles {
        if let Some(Consent::Move(service)) = obstacle.option {
            lines.push(format!("{service} has to move"));
            options.moves.push(service);
        }
    }
    let accepted = plan(&old, &new, &options);
    lines.push(format!("{} obstacles", accepted.obstacles.len()));
    lines.extend(
        accepted.interruptions.iter().map(|interruption| format!("{} is interrupted", interruption.name)),
    );
    let planned = accepted.tasks.iter().filter(|task| task.state == State::Planned);
    lines.extend(planned.map(|task| format!("{} {}", task.action, task.node)));
    Ok(lines)
}

/// Imports a compose file for one node. Returns the topology file and the names of its secrets.
pub(crate) fn import_project(file: &Path) -> Result<(String, Vec<String>), Box<dyn Error>> {
    let mut options = import::Options::default();
    options.paths.push(file.display().to_string());
    options.nodes.push(("box".parse()?, "10.0.1.10/24".parse()?));
    options.variables.insert("TAG".into(), "1.4.2".into());
    options.project_name = Some("shop".to_owned());
    options.folder = file.parent().ok_or("no folder")?.into();
    let imported = import::import(&options)?;
    assert!(
        imported.report.topology.is_some() && imported.secrets_file.is_some() && !imported.has_placeholder
    );
    Ok((imported.text, imported.secrets))
}

/// Deploys a topology file, reboots the nodes that need it, and goes back to the version before.
pub(crate) fn operate(
    text: &str,
    ssh_config: &Path,
    log: Sender<String>,
) -> Result<Vec<String>, Box<dyn Error>> {
    let version = Version::load(text, None, None)?;
    let mut access = Access::default();
    access.ssh_config = Some(ssh_config.to_owned());
    let cluster = Cluster::open(version.topology(), access, move |event| {
        let _ = match event {
            Event::Finished(task) => log.send(format!("{}: {}", task.node, task.description)),
            Event::Note(text) | Event::Notice(text) => log.send(text.to_owned()),
            _ => Ok(()),
        };
    })?;
    let mut options = Options::default();
    options.rollback_on_failure = true;
    let confirm = |plan: &Plan| Ok(plan.stays_available());
    let report = cluster.deploy(&version, &Secrets::read(&[])?, &options, confirm)?;
    if matches!(report.result, End::Refused | End::Failed) {
        return Err(report.errors.join("\n").into());
    }
    let mut lines: Vec<_> =
        report.certificates.iter().map(|own| format!("{} {}", own.domain, own.is_valid())).collect();
    let mut reboot = Reboot::default();
    reboot.if_needed = true;
    assert!(
        cluster.maintain(&version, &Maintenance::Reboot(reboot), &Options::default(), confirm)?.is_success()
    );
    let earlier = cluster.earlier(None, None, &Arc::new(Templates::embedded()))?;
    assert!(cluster.roll_back(&earlier, &Options::default(), confirm)?.is_success());
    let done =
        cluster.history()?.into_iter().filter(|deployment| deployment.result == DeploymentResult::Done);
    lines.extend(
        done.map(|deployment| {
            format!("{} {:?} {:?}", deployment.number, deployment.commit, deployment.builds)
        }),
    );
    Ok(lines)
}
