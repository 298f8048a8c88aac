//! Takes nodes out of classic load balancers and target groups, and puts them back.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;
use serde_json::Value;

use super::applied::{Applied, Deployment};
use super::cli::Cli;
use crate::cli::remote::{Host, locked, on_all};

pub(in crate::cli) struct AwsBalancers {
    cli: Arc<dyn Cli>,
    groups: Vec<Group>,
    /// The nodes with a member of an `active-passive` service. A passive member fails the health check on purpose.
    may_be_passive: BTreeSet<Ipv4Addr>,
    /// Two nodes must not each count on the other one.
    leaving: Mutex<()>,
}

/// A classic load balancer, or a target group.
struct Group {
    /// The name in messages. For a classic load balancer, it is the name in AWS.
    name: String,
    /// The ARN of a target group.
    arn: Option<String>,
    /// The instance of each node.
    members: BTreeMap<Ipv4Addr, String>,
    /// The longest time that a target keeps its connections, in seconds.
    drain_time: u64,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Serving,
    Draining,
    /// It is registered, and has not passed the health check.
    Waiting,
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
        let groups = deployment.load_balancers.iter().map(|row| Group {
            name: row.name.clone(),
            arn: row.target_group.clone(),
            members: members(row.nodes.iter().filter_map(|name| addresses.get(name).copied()), instances),
            drain_time: row.drain_timeout.unwrap_or(CLASSIC_DRAIN_TIME),
        });
        Self::new(cli, topology, groups.collect())
    }

    /// Fails if a load balancer is not applied, or if the CLI may not read it.
    pub(super) fn of_outputs(
        cli: Arc<dyn Cli>,
        topology: &Topology,
        applied: &Applied,
    ) -> Result<Self, String> {
        let of =
            |nodes: &[NodeId]| members(nodes.iter().map(|node| topology[*node].address), &applied.instances);
        let mut groups = Vec::new();
        for balancer in topology.load_balancers.iter().filter(|own| own.haproxy.is_none()) {
            let missing =
                || format!("the load balancer {} is not applied as the file describes it", balancer.name);
            let output = applied.load_balancers.get(balancer.name.as_str()).ok_or_else(missing)?;
            if !balancer.kind.is_v2() {
                let name = output.name.clone();
                groups.push(Group {
                    name,
                    arn: None,
                    members: of(&balancer.targets),
                    drain_time: CLASSIC_DRAIN_TIME,
                });
                continue;
            }
            for group in balancer.target_groups() {
                groups.push(Group {
                    name: format!("{}:{}", balancer.name, group.key()),
                    arn: Some(output.target_group_arns.get(&group.key()).ok_or_else(missing)?.clone()),
                    members: of(&group.targets),
                    drain_time: balancer.drain_timeout.milliseconds / 1_000,
                });
            }
        }
        let all = Self::new(cli, topology, groups);
        all.groups.first().map(|group| all.states(group)).transpose()?;
        Ok(all)
    }

    fn new(cli: Arc<dyn Cli>, topology: &Topology, groups: Vec<Group>) -> Self {
        let passive = topology.services.iter().filter(|service| *service.active_passive);
        let may_be_passive =
            passive.flat_map(|service| &service.placement).map(|node| topology[*node].address).collect();
        Self { cli, groups, may_be_passive, leaving: Mutex::default() }
    }

    /// Takes a node out, and waits until its connections are closed.
    ///
    /// The only serving node of a group stays, because its return would make the interruption longer.
    pub(in crate::cli) fn deregister(&self, host: &Host) -> Result<(), String> {
        let mut left = Vec::new();
        let turn = locked(&self.leaving);
        for (group, id) in
            self.groups.iter().filter_map(|group| Some((group, group.members.get(&host.address)?)))
        {
            let states = self.states(group)?;
            if states.contains_key(id)
                && states.iter().any(|(other, state)| other != id && *state == State::Serving)
            {
                self.change(group, id, ["deregister-instances-from-load-balancer", "deregister-targets"])?;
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

    /// Puts these nodes back if they are out, and waits until they get requests. With `is_strict`, all of these
    /// nodes have to pass the health check.
    pub(in crate::cli) fn register(&self, hosts: &[&Host], is_strict: bool) -> Result<(), String> {
        on_all(&self.groups, |group| self.register_in(group, hosts, is_strict)).into_iter().collect()
    }

    fn register_in(&self, group: &Group, hosts: &[&Host], is_strict: bool) -> Result<(), String> {
        let mut own: Vec<(&Host, &String)> =
            hosts.iter().filter_map(|host| Some((*host, group.members.get(&host.address)?))).collect();
        if own.is_empty() {
            return Ok(());
        }
        let mut states = self.states(group)?;
        let is_out = |id: &String| matches!(states.get(id), None | Some(State::Draining));
        own.retain(|(_, id)| is_strict || is_out(id));
        for (_, id) in own.iter().filter(|(_, id)| is_out(id)) {
            self.change(group, id, ["register-instances-with-load-balancer", "register-targets"])?;
        }
        // A Network Load Balancer can take minutes to register a target.
        let mut tries = if group.arn.is_some() { 100 } else { 30 };
        loop {
            let is_served = states.values().any(|state| *state == State::Serving);
            let waiting = own.iter().find(|(host, id)| {
                states.get(*id) != Some(&State::Serving)
                    && !(is_served && self.may_be_passive.contains(&host.address))
            });
            let Some((host, _)) = waiting else { return Ok(()) };
            if tries == 0 {
                // Another node can have the active member.
                if !is_strict
                    || self.may_be_passive.contains(&host.address) && own.len() < group.members.len()
                {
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
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let Some(arn) = &group.arn else {
            let answer: Value =
                self.cli.ask(&["elb", "describe-instance-health", "--load-balancer-name", &group.name])?;
            let state = |one: &Value| match one["State"].as_str() {
                Some("InService") if text(&one["Description"]).contains("deregistration") => State::Draining,
                Some("InService") => State::Serving,
                _ => State::Waiting,
            };
            let all = answer["InstanceStates"].as_array().into_iter().flatten();
            return Ok(all.map(|one| (text(&one["InstanceId"]), state(one))).collect());
        };
        let answer: Value = self.cli.ask(&["elbv2", "describe-target-health", "--target-group-arn", arn])?;
        let state = |one: &Value| match one["TargetHealth"]["State"].as_str() {
            Some("healthy") => State::Serving,
            Some("draining" | "unhealthy.draining") => State::Draining,
            _ => State::Waiting,
        };
        let all = answer["TargetHealthDescriptions"].as_array().into_iter().flatten();
        Ok(all.map(|one| (text(&one["Target"]["Id"]), state(one))).collect())
    }
}

fn members(
    nodes: impl Iterator<Item = Ipv4Addr>,
    instances: &BTreeMap<Ipv4Addr, String>,
) -> BTreeMap<Ipv4Addr, String> {
    nodes.filter_map(|address| Some((address, instances.get(&address)?.clone()))).collect()
}
