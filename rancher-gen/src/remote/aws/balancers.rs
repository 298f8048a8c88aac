//! Takes nodes out of classic load balancers and target groups, and puts them back.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use rancher_topology::Topology;
use rancher_topology::flow::{PortOwner, bindings_at};
use rancher_topology::scalar::ListenerPort;
use rancher_topology::topology::{LoadBalancer, NodeId, TargetGroup};

use super::applied::{Applied, Deployment};
use super::cli::Cli;
use super::target_health::{ClassicHealth, State, TargetGroupHealth};
use crate::remote::{Host, locked, on_all};

pub(crate) struct AwsBalancers {
    cli: Arc<dyn Cli>,
    groups: Vec<Group>,
    /// Two nodes must not each count on the other one.
    leaving: Mutex<()>,
}

/// A classic load balancer, or a target group.
struct Group {
    /// The name in messages. For a classic load balancer, it is the name in AWS.
    name: String,
    /// The ARN of a target group.
    arn: Option<String>,
    /// The instance of each node that can be registered.
    members: BTreeMap<Ipv4Addr, String>,
    /// The targets of the version that is being installed. In a rollback, Terraform has applied others.
    targets: BTreeMap<Ipv4Addr, Role>,
    /// The nodes that served requests until this deployment took them out.
    out: Mutex<BTreeSet<Ipv4Addr>>,
    /// The longest time that a target keeps its connections, in seconds.
    drain_time: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Serves,
    /// An `active-passive` service answers. A passive member fails the health check on purpose.
    MayBePassive,
}

/// The targets that have to pass the health check when they return.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MustPass {
    None,
    /// Those that served requests before this deployment took them out.
    AsBefore,
    All,
}

/// The value of `connection_draining_timeout` in the rendered Terraform.
const CLASSIC_DRAIN_TIME: u64 = 300;

impl AwsBalancers {
    pub(super) fn of_deployment(
        cli: Arc<dyn Cli>,
        topology: &Topology,
        deployment: &Deployment,
        instances: &BTreeMap<Ipv4Addr, String>,
    ) -> Self {
        let addresses: BTreeMap<&String, Ipv4Addr> =
            deployment.nodes.iter().map(|node| (&node.name, node.address)).collect();
        let groups = deployment.load_balancers.iter().map(|row| {
            let all =
                || aws_balancers(topology).flat_map(|own| own.target_groups().map(move |group| (own, group)));
            let is_named = |(own, group): &(&LoadBalancer, &TargetGroup)| name_of(own, group) == row.name;
            // A renamed load balancer, or a classic one with its prefix, has a name that the topology lacks.
            let is_known = all().any(|own| is_named(&own));
            let groups = all().filter(|own| !is_known || is_named(own)).map(|(_, group)| group);
            let nodes = row.nodes.iter().filter_map(|name| addresses.get(name));
            Group {
                name: row.name.clone(),
                arn: row.target_group.clone(),
                members: nodes
                    .filter_map(|address| Some((*address, instances.get(address)?.clone())))
                    .collect(),
                targets: targets(topology, groups),
                out: Mutex::default(),
                drain_time: row.drain_timeout.unwrap_or(CLASSIC_DRAIN_TIME),
            }
        });
        Self { cli, groups: groups.collect(), leaving: Mutex::default() }
    }

    /// Fails if a load balancer is not applied, or if the CLI may not read it.
    pub(super) fn of_outputs(
        cli: Arc<dyn Cli>,
        topology: &Topology,
        applied: &Applied,
    ) -> Result<Self, String> {
        let mut groups = Vec::new();
        let mut add = |name, arn, targets, drain_time| {
            let members = applied.instances.clone();
            groups.push(Group { name, arn, members, targets, out: Mutex::default(), drain_time });
        };
        for balancer in aws_balancers(topology) {
            let missing =
                || format!("the load balancer {} is not applied as the file describes it", balancer.name);
            let output = applied.load_balancers.get(balancer.name.as_str()).ok_or_else(missing)?;
            if !balancer.kind.is_v2() {
                add(
                    output.name.clone(),
                    None,
                    targets(topology, balancer.target_groups()),
                    CLASSIC_DRAIN_TIME,
                );
                continue;
            }
            for group in balancer.target_groups() {
                let arn = output.target_group_arns.get(&group.key()).ok_or_else(missing)?.clone();
                let drain_time = balancer.drain_timeout.milliseconds / 1_000;
                add(name_of(balancer, group), Some(arn), targets(topology, [group]), drain_time);
            }
        }
        let all = Self { cli, groups, leaving: Mutex::default() };
        all.groups.first().map(|group| all.states(group)).transpose()?;
        Ok(all)
    }

    /// Returns a reason for each of these nodes that no other target can stand in for, although the topology has one.
    pub(crate) fn without_spare(&self, hosts: &[&Host]) -> Result<Vec<String>, String> {
        let check = |group: &Group| {
            let serves = |host: &&&Host| group.targets.get(&host.address) != Some(&Role::MayBePassive);
            let is_only_target = |host: &&Host| group.targets.keys().eq([&host.address]);
            if hosts.iter().all(is_only_target) {
                return Ok(None);
            }
            let mut states = self.states(group)?;
            states.retain(|_, state| *state == State::Serving);
            let is_serving =
                |host: &&&Host| group.members.get(&host.address).is_some_and(|id| states.contains_key(id));
            let only = hosts
                .iter()
                .filter(serves)
                .find(is_serving)
                .filter(|host| states.len() == 1 && !is_only_target(host));
            Ok(only.map(|host| format!("{} is the only healthy target of {}", host.name, group.name)))
        };
        on_all(&self.groups, check).into_iter().filter_map(Result::transpose).collect()
    }

    /// Takes a node out, and waits until its connections are closed.
    ///
    /// The only serving node of a group stays, because its return would make the interruption longer.
    pub(crate) fn deregister(&self, host: &Host) -> Result<(), String> {
        let mut left = Vec::new();
        let turn = locked(&self.leaving);
        for (group, id) in
            self.groups.iter().filter_map(|group| Some((group, group.members.get(&host.address)?)))
        {
            let states = self.states(group)?;
            let Some(own) = states.get(id) else { continue };
            if states.iter().any(|(other, state)| other != id && *state == State::Serving) {
                self.change(group, id, ["deregister-instances-from-load-balancer", "deregister-targets"])?;
                locked(&group.out).extend((*own == State::Serving).then_some(host.address));
                left.push((group, id));
            }
        }
        drop(turn);
        for (group, id) in left {
            self.cli.wait_for(group.drain_time + 120, || {
                Ok(!matches!(self.states(group)?.get(id), Some(State::Serving | State::Draining)))
            })?;
        }
        Ok(())
    }

    /// Puts these nodes back if they are out, and waits until they get requests.
    pub(crate) fn register(&self, hosts: &[&Host], must_pass: MustPass) -> Result<(), String> {
        on_all(&self.groups, |group| self.register_in(group, hosts, must_pass)).into_iter().collect()
    }

    fn register_in(&self, group: &Group, hosts: &[&Host], must_pass: MustPass) -> Result<(), String> {
        let has_served = locked(&group.out).clone();
        let belongs =
            |host: &&&Host| group.targets.contains_key(&host.address) || has_served.contains(&host.address);
        let mut own: Vec<(&Host, &String)> = hosts
            .iter()
            .filter(belongs)
            .filter_map(|host| Some((*host, group.members.get(&host.address)?)))
            .collect();
        if own.is_empty() {
            return Ok(());
        }
        let mut states = self.states(group)?;
        let is_out = |id: &String| matches!(states.get(id), None | Some(State::Draining));
        for (_, id) in own.iter().filter(|(_, id)| is_out(id)) {
            self.change(group, id, ["register-instances-with-load-balancer", "register-targets"])?;
        }
        own.retain(|(host, id)| {
            group.targets.contains_key(&host.address)
                && match must_pass {
                    MustPass::None => is_out(id),
                    MustPass::AsBefore => has_served.contains(&host.address),
                    MustPass::All => true,
                }
        });
        let may_be_passive = |host: &Host| group.targets.get(&host.address) == Some(&Role::MayBePassive);
        // A Network Load Balancer can take minutes to register a target.
        let mut tries = if group.arn.is_some() { 100 } else { 30 };
        loop {
            let is_served = states.values().any(|state| *state == State::Serving);
            let waiting = own.iter().find(|(host, id)| match states.get(*id) {
                Some(State::Serving) => false,
                Some(State::Failing) => !(is_served && may_be_passive(host)),
                _ => true,
            });
            let Some((host, _)) = waiting else { return Ok(()) };
            if tries == 0 {
                // Another node can have the active member.
                if must_pass == MustPass::None || may_be_passive(host) && own.len() < group.targets.len() {
                    return Ok(());
                }
                return Err(format!(
                    "{} fails the health check of the load balancer {}, and gets no requests.\n\
                     Compare `health-check` of the load balancer with the service",
                    host.name, group.name
                ));
            }
            tries -= 1;
            self.cli.pause(std::time::Duration::from_secs(3));
            states = self.states(group)?;
        }
    }

    /// Calls one of two actions: that of classic load balancers, or that of target groups.
    fn change(&self, group: &Group, id: &str, [classic, other]: [&str; 2]) -> Result<(), String> {
        let target = format!("Id={id}");
        let words = match &group.arn {
            None => ["elb", classic, "--load-balancer-name", &group.name, "--instances", id],
            Some(arn) => ["elbv2", other, "--target-group-arn", arn, "--targets", &target],
        };
        self.cli.call(&words, &[]).map(drop)
    }

    /// Returns the state of each registered instance.
    fn states(&self, group: &Group) -> Result<BTreeMap<String, State>, String> {
        let Some(arn) = &group.arn else {
            let words = ["elb", "describe-instance-health", "--load-balancer-name", &group.name];
            return self.cli.ask(&words).map(ClassicHealth::states);
        };
        let words = ["elbv2", "describe-target-health", "--target-group-arn", arn];
        self.cli.ask(&words).map(TargetGroupHealth::states)
    }
}

fn aws_balancers(topology: &Topology) -> impl Iterator<Item = &LoadBalancer> {
    topology.load_balancers.iter().filter(|own| own.haproxy.is_none())
}

fn name_of(balancer: &LoadBalancer, group: &TargetGroup) -> String {
    format!("{}:{}", balancer.name, group.key())
}

fn targets<'t>(
    topology: &Topology,
    groups: impl IntoIterator<Item = &'t TargetGroup>,
) -> BTreeMap<Ipv4Addr, Role> {
    let mut all = BTreeMap::new();
    for group in groups {
        for node in &group.targets {
            let known = all.entry(topology[*node].address).or_insert(Role::Serves);
            if has_passive_members(topology, group, *node) {
                *known = Role::MayBePassive;
            }
        }
    }
    all
}

/// Returns whether an `active-passive` service answers the requests or the health check of a group on a node.
fn has_passive_members(topology: &Topology, group: &TargetGroup, node: NodeId) -> bool {
    let check = ListenerPort { port: group.health_check.port, protocol: group.health_check.protocol };
    let mut bindings = group
        .forward
        .sockets()
        .chain(check.sockets())
        .flat_map(|ports| bindings_at(topology, topology[node].pool, ports));
    bindings.any(|binding| match binding.by {
        PortOwner::Host(service) | PortOwner::Published { service, .. } => {
            *topology[service].active_passive && topology[service].placement.contains(&node)
        }
        PortOwner::Tunnel(_) | PortOwner::Node => false,
    })
}
