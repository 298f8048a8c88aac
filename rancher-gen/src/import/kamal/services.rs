//! Converts each role and each accessory to a service.

use std::collections::BTreeSet;

use rancher_topology::foreign::SITES;

use super::containers::DOCKER_NETWORKS;
use super::read::merge;
use super::remarks::leave_out_rest;
use super::servers::POOL;
use super::{Converter, Service, duration, set_written};
use crate::import::compose::{Kind, Map, Value};
use crate::import::frame::{RESERVED, valid_name};

/// The top-level keys that apply to each role.
const SHARED: [&str; 9] = [
    "env",
    "labels",
    "logging",
    "volumes",
    "proxy",
    "asset_path",
    "stop_timeout",
    "drain_timeout",
    "deploy_timeout",
];

impl Converter<'_> {
    pub(super) fn roles_and_accessories(&mut self, config: &mut Value, primary_role: &str) {
        let mut shared = Value::default();
        for key in SHARED {
            shared.set(key, config.take(key));
        }
        let mut template = self.image_and_build(config);
        if let Some(boot) = config.get_mut("boot") {
            set_written(&mut template, "update-delay", duration(boot.take("wait")));
        }
        let allows_empty_roles = config.take("allow_empty_roles").is_true();
        for (key, role) in within("web", config.take("servers")).entries() {
            let mut role = within("hosts", role.clone());
            let servers = self.servers.add(&role.take("hosts"), &self.deployment.login);
            if servers.is_empty() && allows_empty_roles {
                self.files.leave_out(role.place, format!("the role `{key}`: it has no server"));
            } else if self.files.expand(shared.size() + template.size(), role.place) {
                let mut service = self.new_service(key, &role, servers, None);
                merge(&mut service.new, template.clone());
                self.role(&mut service, role, &shared, key == primary_role);
                self.services.push(service);
            }
        }
        if !self.services.is_empty() && self.services.iter().all(|service| service.key != primary_role) {
            let text = format!(
                "the primary role `{primary_role}` has no server. Name another one as `primary_role`"
            );
            self.files.error(config.place, text);
        }
        if matches!(config["accessories"].kind, Kind::Map(_)) {
            for (key, accessory) in config.take("accessories").entries() {
                self.accessory(key, accessory.clone(), &shared);
            }
        }
        if !self.services.iter().any(|service| service.is_role() && service.has_proxy) {
            for key in ["proxy", "asset_path"] {
                if !shared[key].is_null() && !shared[key].is_false() {
                    self.files.leave_out(shared[key].place, format!("`{key}`: no role is behind the proxy"));
                }
            }
        }
    }

    /// The name differs from an accessory's `container`, so that Kamal's can stay as the way back.
    fn new_service(
        &mut self,
        key: &str,
        old: &Value,
        servers: BTreeSet<usize>,
        container: Option<&str>,
    ) -> Service {
        if servers.is_empty() {
            let text =
                format!("`{key}` has no server. If a destination has it, name that file after deploy.yml");
            self.files.error(old.place, text);
        }
        let name = valid_name(&self.deployment.service(key), |name| {
            RESERVED.contains(&name)
                || name == SITES
                || name == POOL
                || container == Some(name)
                || self.services.iter().chain(&self.finished).any(|service| service.name == name)
        });
        let new = old.with_fields(&[("restart", "unless-stopped")]);
        Service {
            key: key.to_owned(),
            name,
            deployments: vec![self.deployment.name.clone()],
            container: container.map(str::to_owned),
            has_proxy: false,
            servers,
            new,
        }
    }

    fn role(&mut self, service: &mut Service, mut role: Value, shared: &Value, is_primary: bool) {
        let own_proxy = role.take("proxy");
        let has_proxy =
            !own_proxy.is_false() && (is_primary && !shared["proxy"].is_false() || !own_proxy.is_null());
        let mut inherited = |key: &str| {
            let (mut value, own) = (shared[key].clone(), role.take(key));
            if !own.is_null() {
                merge(&mut value, own);
            }
            value
        };
        self.labels(service, &inherited("labels"));
        self.logging(service, inherited("logging"));
        let (assets, mut stop_timeout) = (inherited("asset_path"), inherited("stop_timeout"));
        if stop_timeout.is_null() && !has_proxy {
            // No proxy drains a worker, so Kamal gives it that time to stop.
            stop_timeout = role.with(shared["drain_timeout"].text().unwrap_or("30"));
        }
        set_written(&mut service.new, "stop-grace-period", duration(stop_timeout));
        self.command(service, &role.take("cmd"));
        self.environment(service, [shared["env"].clone(), role.take("env")]);
        self.volumes(service, &shared["volumes"]);
        self.docker_options(service, &role.take("options"));
        if has_proxy {
            let mut proxy = shared["proxy"].clone();
            if !own_proxy.is_null() && !own_proxy.is_true() {
                merge(&mut proxy, own_proxy);
            }
            self.proxy(service, proxy, shared);
            service.new.set("update", role.with("start-first"));
            if let Some(path) = assets.text().and_then(|text| text.split(':').next()) {
                service.new.set("assets", assets.with(path));
            }
        } else {
            self.wait_for_worker(service, &shared["deploy_timeout"]);
        }
        leave_out_rest(&format!("servers.{}", service.key), &role, self.files);
    }

    /// Kamal waits `deploy_timeout` for Docker's health check, which can also be in the image.
    fn wait_for_worker(&mut self, service: &mut Service, deploy_timeout: &Value) {
        let timeout = duration(deploy_timeout.clone());
        let Some(time) = timeout.text() else { return };
        let name = &service.name;
        match service.new.get_mut("health") {
            Some(health) if health["start-period"].is_null() => health.set("start-period", timeout),
            Some(_) => {
                let text = format!(
                    "`deploy` waits for the start period and the retries of `{name}`, in place of `deploy_timeout`"
                );
                self.files.doubt(timeout.place, text);
            }
            None => {
                let text = format!(
                    "if the image has a HEALTHCHECK, `{name}` needs `health: {{probe: image, start-period: {time}}}` to keep its `deploy_timeout`"
                );
                self.files.doubt(timeout.place, text);
            }
        }
    }

    fn accessory(&mut self, key: &str, mut accessory: Value, shared: &Value) {
        let default_name = format!("{}-{key}", self.deployment.application);
        let container = accessory.take_text_or("service", &default_name);
        let mut servers = self.servers_of_accessory(&mut accessory);
        // Kamal boots no accessory whose container exists already.
        for earlier in
            self.finished.iter_mut().filter(|earlier| earlier.container.as_ref() == Some(&container))
        {
            if !earlier.servers.is_disjoint(&servers) {
                let text = format!(
                    "{} shares the container {container}, which has the settings of `{}`",
                    self.deployment.name, earlier.name
                );
                self.files.doubt(accessory.place, text);
                earlier.deployments.push(self.deployment.name.clone());
                servers = &servers - &earlier.servers;
                if servers.is_empty() {
                    return;
                }
            }
        }
        let mut service = self.new_service(key, &accessory, servers, Some(&container));

        let (mut image, registry) = (accessory.take("image"), accessory.take("registry"));
        if let Some(server) = registry["server"].text() {
            image = image.with(format!("{server}/{}", image.word()));
        }
        set_written(&mut service.new, "image", image);
        self.login(registry);
        let port = accessory.take("port");
        for port in port.items() {
            let text = port.word();
            service.new.push(
                "publish",
                if text.contains(':') { port.clone() } else { port.with(format!("{text}:{text}")) },
            );
        }
        let network = accessory.take_text_or("network", "kamal");
        if network != "kamal" {
            self.join_network(&mut service, &accessory.with(network.as_str()));
        }
        let mut further_networks = accessory["options"]["network"].items().iter().map(Value::word);
        if !DOCKER_NETWORKS.contains(&network.as_str())
            && !further_networks.any(|name| DOCKER_NETWORKS.contains(&name))
        {
            service.new.push("aliases", accessory.with(container.as_str()));
        }
        self.logging(&mut service, shared["logging"].clone());
        self.labels(&mut service, &accessory.take("labels"));
        self.command(&mut service, &accessory.take("cmd"));
        self.environment(&mut service, [accessory.take("env")]);
        self.volumes(&mut service, &accessory.take("volumes"));
        self.directories(&mut service, &accessory.take("directories"), &container);
        self.project_files(&mut service, &accessory.take("files"));
        self.docker_options(&mut service, &accessory.take("options"));
        let proxy = accessory.take("proxy");
        if proxy.is_true() || proxy.entries().next().is_some() {
            self.proxy(&mut service, proxy, shared);
            // Kamal never runs two containers of an accessory.
            service.new.set("update", accessory.with("stop-first"));
        }
        leave_out_rest(&format!("accessories.{key}"), &accessory, self.files);
        self.services.push(service);
    }

    fn servers_of_accessory(&mut self, accessory: &mut Value) -> BTreeSet<usize> {
        let mut singular_or_plural =
            |key: &str| [accessory.take(key).items(), accessory.take(&format!("{key}s")).items()].concat();
        let mut servers = self.servers.add(&Value::new(singular_or_plural("host")), &self.deployment.login);
        for name in singular_or_plural("role") {
            match self.services.iter().find(|service| service.is_role() && service.key == name.word()) {
                Some(role) => servers.extend(&role.servers),
                None => {
                    self.files.leave_out(name.place, format!("the role `{}`: it has no server", name.word()));
                }
            }
        }
        for tag in singular_or_plural("tag") {
            servers.extend(self.servers.with_tag(tag.word()));
        }
        servers
    }
}

/// Unfolds a list that is short for `{key: list}`.
fn within(key: &str, value: Value) -> Value {
    match value.kind {
        Kind::Map(_) | Kind::Null => value,
        Kind::List(_) | Kind::Text(_) => value.with(Map::from([(key.to_owned(), value.clone())])),
    }
}
