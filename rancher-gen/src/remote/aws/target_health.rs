//! The answers of the load balancers about their instances.

use std::collections::BTreeMap;

use serde::Deserialize;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Serving,
    Draining,
    /// It is registered, and the health check has no result yet.
    Starting,
    Failing,
}

/// The answer of `aws elb describe-instance-health`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct ClassicHealth {
    instance_states: Vec<InstanceState>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct InstanceState {
    instance_id: String,
    state: String,
    reason_code: Option<String>,
    description: Option<String>,
}

impl ClassicHealth {
    /// Returns the state of each instance, by its id.
    pub(super) fn states(self) -> BTreeMap<String, State> {
        let mut states = BTreeMap::new();
        for InstanceState { instance_id, state, reason_code, description } in self.instance_states {
            let state = match state.as_str() {
                // Only this text tells a draining instance from a serving one.
                "InService" if description.is_some_and(|text| text.contains("deregistration")) => {
                    State::Draining
                }
                "InService" => State::Serving,
                _ if reason_code.as_deref() == Some("ELB") => State::Starting,
                _ => State::Failing,
            };
            states.insert(instance_id, state);
        }
        states
    }
}

/// The answer of `aws elbv2 describe-target-health`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct TargetGroupHealth {
    target_health_descriptions: Vec<TargetDescription>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TargetDescription {
    target: Target,
    target_health: TargetHealth,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Target {
    id: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct TargetHealth {
    state: String,
}

impl TargetGroupHealth {
    /// Returns the state of each instance, by its id.
    pub(super) fn states(self) -> BTreeMap<String, State> {
        let mut states = BTreeMap::new();
        for TargetDescription { target, target_health } in self.target_health_descriptions {
            let state = match target_health.state.as_str() {
                "healthy" => State::Serving,
                "draining" | "unhealthy.draining" => State::Draining,
                "initial" => State::Starting,
                _ => State::Failing,
            };
            states.insert(target.id, state);
        }
        states
    }
}
