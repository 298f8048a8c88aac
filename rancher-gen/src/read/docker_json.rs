//! The fields that Docker prints for a container. Source: Docker Engine API, ContainerInspect and ContainerList.
//!
//! An `Option` is a field that Docker can omit. A `Value` is one whose unknown forms become a note.

use indexmap::IndexMap;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The bindings of each port of a container, such as `80/tcp`.
type Ports = IndexMap<String, Option<Vec<Binding>>>;

/// An item of `docker inspect`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Inspected {
    pub(super) id: Option<String>,
    name: String,
    pub(super) config: Config,
    pub(super) state: State,
    #[serde(default)]
    pub(super) host_config: HostConfig,
    #[serde(default)]
    pub(super) network_settings: NetworkSettings,
}

impl Inspected {
    pub(super) fn name(&self) -> &str {
        self.name.trim_start_matches('/')
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Config {
    pub(super) image: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct State {
    #[serde(default)]
    pub(super) status: Value,
    pub(super) running: Option<bool>,
    pub(super) exit_code: Option<i64>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct HostConfig {
    #[serde(default)]
    pub(super) network_mode: Value,
    pub(super) port_bindings: Option<Ports>,
    pub(super) publish_all_ports: Option<bool>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct NetworkSettings {
    pub(super) ports: Option<Ports>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Binding {
    pub(super) host_ip: Option<String>,
    pub(super) host_port: Option<String>,
}

/// A line of `docker ps --format json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Listed {
    pub(super) names: String,
    pub(super) image: String,
    #[serde(default)]
    pub(super) state: Value,
    #[serde(default)]
    pub(super) status: Value,
    pub(super) ports: Option<String>,
    pub(super) networks: Option<String>,
    pub(super) labels: Option<String>,
}
